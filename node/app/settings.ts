/** All settings of qat.yaml: those of the node, and those of its features. */
import { type TObject, type TSchema, Type } from 'typebox'
import { type ConfigFile, NodeSettings } from '../folder/config-file.ts'
import { checkConfig } from '../folder/layout.ts'
import { type Feature, schemaOf } from '../plugin/feature.ts'

/** The schema of the whole file, for help texts and editors. It loads the schemas of all features. */
export async function settingsOf(features: readonly Feature[]): Promise<TObject> {
  const own: Record<string, TSchema> = { ...NodeSettings.properties }
  for (const each of features) {
    const schema = await schemaOf(each)
    if (schema) own[each.name] = Type.Optional(schema)
  }
  return Type.Object(own, { additionalProperties: false })
}

/** Checks what `nodeSettings` does not: the names of all settings, and the features' sections. Throws FolderError. */
export type SettingsCheck = (file: ConfigFile) => Promise<void>

/** The check loads and compiles only the schemas of the sections that the file has. */
export function settingsCheck(dir: string, features: readonly Feature[]): SettingsCheck {
  const sections = features.flatMap(({ name, config }) => (config ? [name] : []))
  const names = [...Object.keys(NodeSettings.properties), ...sections]
  const Names = Type.Object(Object.fromEntries(names.map((name) => [name, Type.Optional(Type.Unknown())])), {
    additionalProperties: false,
  })
  return async (file) => {
    checkConfig(dir, () => file.check(Names))
    for (const each of features.filter(({ name }) => Object.hasOwn(file.value, name))) {
      const schema = await schemaOf(each)
      if (schema) checkConfig(dir, () => file.checkSection(each.name, schema))
    }
  }
}
