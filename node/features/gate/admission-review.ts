/** Requests and answers of a validating webhook: AdmissionReview of admission.k8s.io/v1. */

import { FormatError } from '../../../src/errors.ts'
import { type JsonObject, object, parseJson, text } from '../../../src/json.ts'
import { type AsOf, asOfText } from '../../../src/light/view-age.ts'
import { textAt } from '../../capture/members.ts'
import { imagesOf } from './images.ts'

const API = { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview' }
/** Each new image costs two events. */
const IMAGES_MAX = 100

export interface Review {
  readonly uid: string
  /** References of the images that the request brings. Those that the object already had are not asked about again. */
  readonly images: readonly string[]
  /** Nothing may be recorded. */
  readonly isTrial: boolean
}

export interface Verdict {
  readonly isAllowed: boolean
  readonly message: string
  /** About images that run only in warning mode, by an exception or as an emergency release. kubectl prints them. */
  readonly warnings: readonly string[]
  /** The places of the decisions in the ledger. */
  readonly entries: readonly number[]
  readonly asOf: AsOf
}

/** Throws FormatError. */
export function readReview(body: Uint8Array, bytesMax: number): Review {
  const review = object(parseJson(body, bytesMax), 'The request')
  if (review.apiVersion !== API.apiVersion || review.kind !== API.kind)
    throw new FormatError('bad-field', `The request must be an ${API.kind} of ${API.apiVersion}.`)
  const request = object(review.request, '"request"')
  const images = imagesOf(request.object)
  if (!images) {
    const kind = textAt(request, 'kind.kind') ?? 'This object'
    const message = `${kind} has no containers. Remove it from the rules of the ValidatingWebhookConfiguration.`
    throw new FormatError('bad-field', message)
  }
  // So that an object with an old image can still be scaled down, labelled and deleted.
  const known = imagesOf(request.oldObject) ?? []
  const added = images.filter((image) => !known.includes(image))
  if (added.length > IMAGES_MAX)
    throw new FormatError('too-large', `A request may contain at most ${IMAGES_MAX} different images.`)
  return { uid: text(request.uid, '"uid"', 256), images: added, isTrial: request.dryRun === true }
}

export function answerOf(uid: string, { isAllowed, message, warnings, entries, asOf }: Verdict): JsonObject {
  return {
    ...API,
    response: {
      uid,
      allowed: isAllowed,
      ...(!isAllowed && { status: { code: 403, reason: 'Forbidden', message } }),
      ...(warnings.length > 0 && { warnings: [...warnings] }),
      // In the audit log of the cluster.
      auditAnnotations: { ...(entries.length > 0 && { entries: entries.join(',') }), asOf: asOfText(asOf) },
    },
  }
}
