/** Finds the secrets, keys and certificates that qat.yaml names. It knows no feature, and goes by the names of the settings. */
import { isAbsolute, relative, resolve, sep } from 'node:path'
import { isObject, type Json } from '../../src/json.ts'
import { readConfigFile } from './layout.ts'

const FILE_SETTING = /^(?:file|\w+File|ca|cert|keys?|logKey|roots)$/

/**
 * Paths within `dir` are relative to it, and others are absolute. There are none if qat.yaml cannot be read.
 * @param except the name of a setting to leave out
 */
export async function namedFiles(dir: string, except?: string): Promise<string[]> {
  const config = await readConfigFile(dir).catch(() => undefined)
  return filesIn(config?.value ?? null, '', except).map((file) => {
    const path = resolve(dir, file)
    const within = relative(dir, path)
    return within.startsWith(`..${sep}`) || isAbsolute(within) ? path : within
  })
}

function filesIn(value: Json, setting: string, except: string | undefined): string[] {
  if (setting === except) return []
  if (Array.isArray(value)) return value.flatMap((each) => filesIn(each, setting, except))
  if (isObject(value)) return Object.entries(value).flatMap(([name, each]) => filesIn(each!, name, except))
  if (typeof value !== 'string') return []
  if (FILE_SETTING.test(setting)) return [value]
  // The address of a mirror or a broker has such options as ?tokenFile=FILE.
  const options = [...new URLSearchParams(value.split('?')[1])]
  return options.flatMap(([name, file]) => (name.endsWith('File') ? [file] : []))
}
