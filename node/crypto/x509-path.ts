/** Finds a certification path (RFC 5280 section 6) that was valid at a given time. What it cannot check, it does not accept. */
import { type KeyObject, X509Certificate } from 'node:crypto'
import { RsaSaPssParams } from '@peculiar/asn1-rsa'
import { AsnConvert } from '@peculiar/asn1-schema'
import {
  BasicConstraints,
  Certificate,
  ExtendedKeyUsage,
  id_ce_basicConstraints,
  id_ce_certificatePolicies,
  id_ce_extKeyUsage,
  id_ce_keyUsage,
  id_ce_nameConstraints,
  id_ce_policyConstraints,
  id_ce_subjectAltName,
  KeyUsage,
  KeyUsageFlags,
} from '@peculiar/asn1-x509'
import { formatInstant } from '../../src/json.ts'

export interface ReadCertificate {
  readonly x509: X509Certificate
  /** The subject on one line. */
  readonly name: string
  readonly fromMs: number
  readonly untilMs: number
  /** How many authorities may follow it in a path. Undefined if it may not issue certificates. */
  readonly pathLength: number | undefined
  readonly maySign: boolean
  readonly purposes: { readonly ids: readonly string[]; readonly isCritical: boolean } | undefined
  readonly isStronglySigned: boolean
  /** An extension that restricts its use, and that this code does not evaluate. */
  readonly unsupported: string | undefined
}

const UNDERSTOOD = [
  id_ce_basicConstraints,
  id_ce_keyUsage,
  id_ce_extKeyUsage,
  id_ce_subjectAltName,
  id_ce_certificatePolicies,
]
const CONSTRAINTS = [id_ce_nameConstraints, id_ce_policyConstraints]
const ANY_PURPOSE = '2.5.29.37.0'
/** RSA and ECDSA with SHA-256, SHA-384 or SHA-512, Ed25519, Ed448 and ML-DSA. */
const STRONG_SIGNATURE =
  /^(1\.2\.840\.113549\.1\.1\.1[123]|1\.2\.840\.10045\.4\.3\.[234]|1\.3\.101\.11[23]|2\.16\.840\.1\.101\.3\.4\.3\.1[789])$/
export const RSA_PSS = '1.2.840.113549.1.1.10'
export const DIGESTS: Readonly<Record<string, string>> = {
  '2.16.840.1.101.3.4.2.1': 'sha256',
  '2.16.840.1.101.3.4.2.2': 'sha384',
  '2.16.840.1.101.3.4.2.3': 'sha512',
}

/** Throws if the certificate is malformed. */
export function readCertificate(der: Uint8Array): ReadCertificate {
  const x509 = new X509Certificate(der)
  const { tbsCertificate, signatureAlgorithm } = AsnConvert.parse(x509.raw, Certificate)
  const { validity, extensions = [] } = tbsCertificate
  const find = (id: string) => extensions.find(({ extnID }) => extnID === id)
  const [basic, usage, purposes] = [id_ce_basicConstraints, id_ce_keyUsage, id_ce_extKeyUsage].map(find)
  const constraints = basic && AsnConvert.parse(basic.extnValue, BasicConstraints)
  const allows = (flags: number) =>
    !usage || (AsnConvert.parse(usage.extnValue, KeyUsage).toNumber() & flags) !== 0
  const mayIssue = constraints?.cA && allows(KeyUsageFlags.keyCertSign)
  const { algorithm, parameters } = signatureAlgorithm
  const isStrongPss =
    algorithm === RSA_PSS &&
    parameters &&
    DIGESTS[AsnConvert.parse(parameters, RsaSaPssParams).hashAlgorithm.algorithm]
  return {
    x509,
    name: (x509.subject ?? '').replaceAll('\n', ', '),
    fromMs: validity.notBefore.getTime().getTime(),
    untilMs: validity.notAfter.getTime().getTime(),
    pathLength: mayIssue ? (constraints.pathLenConstraint ?? Number.POSITIVE_INFINITY) : undefined,
    maySign: allows(KeyUsageFlags.digitalSignature | KeyUsageFlags.nonRepudiation),
    purposes: purposes && {
      ids: [...AsnConvert.parse(purposes.extnValue, ExtendedKeyUsage)],
      isCritical: purposes.critical,
    },
    isStronglySigned: STRONG_SIGNATURE.test(algorithm) || Boolean(isStrongPss),
    unsupported: extensions.find(
      ({ extnID, critical }) => CONSTRAINTS.includes(extnID) || (critical && !UNDERSTOOD.includes(extnID)),
    )?.extnID,
  }
}

export interface PathSearch {
  readonly trusted: readonly ReadCertificate[]
  readonly untrusted: readonly ReadCertificate[]
  readonly atMs: number
  /** The extended key usage that the issuers must not exclude. */
  readonly purpose: string
}

/** The shortest valid path from `leaf` to a trusted certificate, both included, or a sentence that says why there is none. */
export function findPath(leaf: ReadCertificate, search: PathSearch): readonly ReadCertificate[] | string {
  const { trusted, untrusted, atMs, purpose } = search
  const left = new Set([...trusted, ...untrusted])
  const paths = [[leaf]]
  let reason = `The X.509 certificate "${leaf.name}" does not lead to a given root.`
  // The list grows meanwhile, which makes this a breadth-first search.
  for (const path of paths) {
    const last = path.at(-1)!
    const isTrusted = trusted.some(({ x509 }) => x509.raw.equals(last.x509.raw))
    const fault =
      faultOf(last, atMs, isTrusted) ??
      (path.length > 1 ? issuerFault(last, path.length - 2, purpose) : undefined)
    if (fault) reason = `The X.509 certificate "${last.name}" ${fault}.`
    else if (isTrusted) return path
    else {
      for (const issuer of left) {
        const key = keyOf(issuer)
        if (!key || last.x509.issuer !== issuer.x509.subject || !last.x509.verify(key)) continue
        left.delete(issuer)
        paths.push([...path, issuer])
      }
    }
  }
  return reason
}

/** Undefined for a kind of key that this Node does not know. */
export function keyOf({ x509 }: ReadCertificate): KeyObject | undefined {
  try {
    return x509.publicKey
  } catch {
    return undefined
  }
}

function faultOf(certificate: ReadCertificate, atMs: number, isTrusted: boolean): string | undefined {
  const { fromMs, untilMs, unsupported, isStronglySigned } = certificate
  if (atMs < fromMs || atMs >= untilMs + 1_000) return `was not valid at ${formatInstant(atMs)}`
  if (unsupported) return `has the unsupported extension ${unsupported}`
  if ((keyOf(certificate)?.asymmetricKeyDetails?.modulusLength ?? 2_048) < 2_048)
    return 'has a key of less than 2,048 bits'
  // Nothing rests on the signature of a trusted certificate, and old roots have SHA-1.
  return isTrusted || isStronglySigned ? undefined : 'is signed with a weak or unknown algorithm'
}

function issuerFault(
  { pathLength, purposes }: ReadCertificate,
  below: number,
  purpose: string,
): string | undefined {
  if (pathLength === undefined || pathLength < below) return 'may not issue the certificates below it'
  const fits = !purposes || purposes.ids.includes(purpose) || purposes.ids.includes(ANY_PURPOSE)
  return fits ? undefined : 'is restricted to other purposes'
}
