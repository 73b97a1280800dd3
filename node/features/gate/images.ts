/** The images that objects of Kubernetes run, and what their references say. */
import { isObject, type Json, type JsonObject } from '../../../src/json.ts'
import { at, objectsAt } from '../../capture/members.ts'

/** Where pods, cron jobs, other workloads and templates have the description of a pod. */
const POD_SPECS = ['spec.jobTemplate.spec.template.spec', 'spec.template.spec', 'template.spec', 'spec']
const CONTAINERS = ['initContainers', 'containers', 'ephemeralContainers']

export interface Image {
  /** With its registry, without tag and digest, such as `registry.example/app`. */
  readonly name: string
  /** `sha256:…`; undefined if the reference has none. */
  readonly digest?: string
}

/** A number after a colon is a port if a slash follows, and otherwise a tag. */
const REFERENCE =
  /^(?<name>(?:(?:[\w.-]+|\[[\da-f:]+\])(?::\d+)?\/)?[\da-z_.-]+(?:\/[\da-z_.-]+)*)(?::[\w.-]{1,128})?(?:@(?<digest>sha256:[0-9a-f]{64}))?$/
const REFERENCE_CHARS_MAX = 500
/** Stands in records for a reference that cannot be read. */
export const INVALID_NAME = '(invalid reference)'

/** Undefined if it is no reference to an image. */
export function readImage(reference: string): Image | undefined {
  const { name, digest } =
    (reference.length <= REFERENCE_CHARS_MAX && REFERENCE.exec(reference)?.groups) || {}
  if (name === undefined) return undefined
  return { name: withRegistry(name), ...(digest !== undefined && { digest }) }
}

/**
 * As runtimes complete it, so that no other spelling of a name leads to other rules. Only registries may have capital letters, so
 * `Acme/web` is an image of the host `acme`.
 */
function withRegistry(name: string): string {
  const [first, ...rest] = name.replace(/^index\.(?=docker\.io\/)/i, '').split('/')
  const isRegistry = rest.length > 0 && (/[.:A-Z]/.test(first!) || first === 'localhost')
  const [registry, path] = isRegistry
    ? [first!.toLowerCase().replace(/:0*443$/, ''), rest]
    : ['docker.io', [first, ...rest]]
  const isOfficial = registry === 'docker.io' && path.length === 1
  return [registry, ...(isOfficial ? ['library'] : []), ...path].join('/')
}

/** The references of all images that the object runs or mounts. Undefined if it describes no pod. */
export function imagesOf(found: Json | undefined): readonly string[] | undefined {
  const spec = POD_SPECS.map((path) => at(found, path)).find(isPodSpec)
  if (!spec) return undefined
  const containers = CONTAINERS.flatMap((name) => objectsAt(spec, name))
  const named = [
    ...containers.map(({ image }) => image),
    ...objectsAt(spec, 'volumes').map((volume) => at(volume, 'image.reference')),
  ]
  return [...new Set(named.filter((image) => typeof image === 'string'))]
}

const isPodSpec = (value: Json | undefined): value is JsonObject =>
  isObject(value) && Array.isArray(value.containers)
