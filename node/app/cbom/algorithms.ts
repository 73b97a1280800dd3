/**
 * The cryptographic algorithms of a ledger. `test/cli/cbom.test.ts` reads the code and fails if it uses one that is missing
 * here, and if one here is not in use any more.
 */

export interface Algorithm {
  readonly primitive:
    | 'signature'
    | 'kem'
    | 'key-agree'
    | 'hash'
    | 'mac'
    | 'kdf'
    | 'ae'
    | 'block-cipher'
    | 'drbg'
  readonly functions: readonly string[]
  readonly standard: string
  readonly oid?: string
  /** What tells it from its siblings, such as the length of its keys. */
  readonly parameterSet?: string
  readonly curve?: string
  readonly mode?: 'gcm' | 'cbc'
  /** Strength in bits against classical computers. */
  readonly bits?: number
  /** The category of NIST for quantum computers: 1 as hard as AES-128, 5 as AES-256; 0 if they break it. */
  readonly level?: 0 | 1 | 2 | 3 | 4 | 5
  readonly use: string
  /** What it means that quantum computers break it. */
  readonly risk?: string
  /** Libraries that implement it. This package has a verifier of its own. */
  readonly by: readonly string[]
}

const SIGN = ['keygen', 'sign', 'verify']
const ENCRYPT = ['encrypt', 'decrypt']
const OPENSSL = ['openssl']

export const ALGORITHMS: Readonly<Record<string, Algorithm>> = {
  'ML-DSA-44': {
    primitive: 'signature',
    functions: SIGN,
    standard: 'FIPS 204',
    oid: '2.16.840.1.101.3.4.3.17',
    parameterSet: '44',
    bits: 128,
    level: 2,
    use: 'checkpoint cosignatures; entries of submitters who choose it',
    by: ['openssl', '@noble/post-quantum', 'quantum-audit-trail'],
  },
  'ML-DSA-65': {
    primitive: 'signature',
    functions: SIGN,
    standard: 'FIPS 204',
    oid: '2.16.840.1.101.3.4.3.18',
    parameterSet: '65',
    bits: 192,
    level: 3,
    use: 'entries, blocks, votes, membership changes, link handshakes',
    by: ['openssl', '@noble/post-quantum', 'quantum-audit-trail'],
  },
  'ML-DSA-87': {
    primitive: 'signature',
    functions: SIGN,
    standard: 'FIPS 204',
    oid: '2.16.840.1.101.3.4.3.19',
    parameterSet: '87',
    bits: 256,
    level: 5,
    use: 'entries and membership changes of submitters and admins who choose it',
    by: ['openssl', '@noble/post-quantum', 'quantum-audit-trail'],
  },
  'ML-KEM-768': {
    primitive: 'kem',
    functions: ['keygen', 'encapsulate', 'decapsulate'],
    standard: 'FIPS 203',
    oid: '2.16.840.1.101.3.4.4.2',
    parameterSet: '768',
    bits: 192,
    level: 3,
    use: 'keys for links, TLS, encrypted fields and permits',
    by: ['openssl', '@noble/post-quantum'],
  },
  X25519: {
    primitive: 'key-agree',
    functions: ['keygen', 'keyderive'],
    standard: 'RFC 7748',
    oid: '1.3.101.110',
    curve: 'curve25519',
    bits: 128,
    level: 0,
    use: 'with ML-KEM-768 in links and TLS; alone in Noise, which opens links, and with older TLS clients',
    risk: 'Recorded traffic of TLS clients without ML-KEM-768 becomes readable. Link traffic does not.',
    by: ['openssl', '@libp2p/noise'],
  },
  Ed25519: {
    primitive: 'signature',
    functions: SIGN,
    standard: 'FIPS 186-5',
    oid: '1.3.101.112',
    curve: 'ed25519',
    bits: 128,
    level: 0,
    use: 'node identities in libp2p; with ML-DSA in hybrid certificates; tokens of other systems',
    risk:
      'A forger can impersonate a peer in libp2p, but not in the ML-DSA-65 handshake that follows. In ' +
      'certificates it never counts alone.',
    by: ['openssl', '@noble/curves', '@libp2p/crypto'],
  },
  ECDSA: {
    primitive: 'signature',
    functions: SIGN,
    standard: 'FIPS 186-5',
    oid: '1.2.840.10045.2.1',
    bits: 128,
    level: 0,
    use: 'TLS and KME certificates, time stamps, and tokens of other systems, with P-256, P-384 or P-521',
    risk:
      "A forger can impersonate a node's server, a KME or its client, and obtain their tokens and QKD " +
      'keys, or backdate a time stamp. Links are still protected by ML-KEM-768, and the ledger by ML-DSA signatures.',
    by: ['openssl', '@peculiar/x509', '@peculiar/asn1-x509', 'jose'],
  },
  RSA: {
    primitive: 'signature',
    functions: ['sign', 'verify'],
    standard: 'FIPS 186-5',
    oid: '1.2.840.113549.1.1.1',
    bits: 112,
    level: 0,
    use: 'tokens of identity providers and CI systems; AWS CloudTrail digests; TLS certificates; time stamps',
    risk: 'A forger can log in, submit events as a job, or backdate a time stamp. Earlier entries are not affected.',
    by: ['openssl', 'jose'],
  },
  'SHA-256': {
    primitive: 'hash',
    functions: ['digest'],
    standard: 'FIPS 180-4',
    oid: '2.16.840.1.101.3.4.2.1',
    parameterSet: '256',
    bits: 128,
    level: 2,
    use: 'the Merkle tree, ids of entries and keys, digests of files',
    by: ['openssl', '@noble/hashes'],
  },
  'SHA-224': {
    primitive: 'hash',
    functions: ['digest'],
    standard: 'FIPS 180-4',
    oid: '2.16.840.1.101.3.4.2.4',
    parameterSet: '224',
    bits: 112,
    level: 0,
    use: 'digests of artifacts at a gate; to select the certificate of an older time stamp',
    risk: 'It matters only for evidence that names an artifact by this digest.',
    by: OPENSSL,
  },
  'SHA-384': {
    primitive: 'hash',
    functions: ['digest'],
    standard: 'FIPS 180-4',
    oid: '2.16.840.1.101.3.4.2.2',
    parameterSet: '384',
    bits: 192,
    level: 4,
    use: 'TLS; third-party key files; digests of artifacts at a gate',
    by: OPENSSL,
  },
  'SHA-512': {
    primitive: 'hash',
    functions: ['digest'],
    standard: 'FIPS 180-4',
    oid: '2.16.840.1.101.3.4.2.3',
    parameterSet: '512',
    bits: 256,
    level: 5,
    use: 'link keys, seeds that are mixed with QKD keys, Ed25519; digests of artifacts at a gate',
    by: ['openssl', '@noble/hashes'],
  },
  'SHA-1': {
    primitive: 'hash',
    functions: ['digest'],
    standard: 'FIPS 180-4',
    oid: '1.3.14.3.2.26',
    parameterSet: '160',
    level: 0,
    use: 'in HMAC, to read encrypted third-party key files; digests of artifacts at a gate',
    risk: 'None for key files. Evidence that names an artifact by SHA-1 alone also matches a colliding file.',
    by: OPENSSL,
  },
  HMAC: {
    primitive: 'mac',
    functions: ['tag'],
    standard: 'FIPS 198-1',
    bits: 256,
    level: 5,
    use: 'webhook deliveries, permits, link key confirmation, hashes of data subjects in the erasure key store',
    by: ['openssl', '@noble/hashes'],
  },
  HKDF: {
    primitive: 'kdf',
    functions: ['keyderive'],
    standard: 'RFC 5869',
    bits: 256,
    level: 5,
    use: 'link keys from ML-KEM and QKD secrets; Ed25519 keys from the seeds of ML-DSA keys',
    by: ['openssl', '@noble/hashes'],
  },
  scrypt: {
    primitive: 'kdf',
    functions: ['keyderive'],
    standard: 'RFC 7914',
    oid: '1.3.6.1.4.1.11591.4.11',
    use: 'encrypts private keys on disk; as strong as the passphrase',
    by: OPENSSL,
  },
  PBKDF2: {
    primitive: 'kdf',
    functions: ['keyderive'],
    standard: 'RFC 8018',
    oid: '1.2.840.113549.1.5.12',
    use: 'reads encrypted third-party private keys; as strong as the passphrase',
    by: OPENSSL,
  },
  'AES-256-GCM': {
    primitive: 'ae',
    functions: ENCRYPT,
    standard: 'NIST SP 800-38D',
    oid: '2.16.840.1.101.3.4.1.46',
    parameterSet: '256',
    mode: 'gcm',
    bits: 256,
    level: 5,
    use: 'links, TLS, encrypted fields, stored QKD keys',
    by: OPENSSL,
  },
  'AES-128-GCM': {
    primitive: 'ae',
    functions: ENCRYPT,
    standard: 'NIST SP 800-38D',
    oid: '2.16.840.1.101.3.4.1.6',
    parameterSet: '128',
    mode: 'gcm',
    bits: 128,
    level: 1,
    use: 'TLS, if a client has nothing better',
    by: OPENSSL,
  },
  'AES-CBC': {
    primitive: 'block-cipher',
    functions: ENCRYPT,
    standard: 'NIST SP 800-38A',
    oid: '2.16.840.1.101.3.4.1.42',
    mode: 'cbc',
    bits: 256,
    level: 5,
    use: 'private keys on disk, with AES-256; also reads files with AES-128 and AES-192',
    by: OPENSSL,
  },
  'ChaCha20-Poly1305': {
    primitive: 'ae',
    functions: ENCRYPT,
    standard: 'RFC 8439',
    oid: '1.2.840.113549.1.9.16.3.18',
    bits: 256,
    level: 5,
    use: 'Noise, TLS',
    by: ['openssl', '@libp2p/noise'],
  },
  'Wegman-Carter': {
    primitive: 'mac',
    functions: ['tag'],
    standard: 'Wegman, Carter, JCSS 22, 265',
    bits: 128,
    level: 5,
    use: 'authenticates the classical channel of simulated QKD; information-theoretically secure',
    by: ['quantum-audit-trail'],
  },
  CTR_DRBG: {
    primitive: 'drbg',
    functions: ['generate'],
    standard: 'NIST SP 800-90A',
    bits: 256,
    level: 5,
    use: 'all keys, nonces and salts',
    by: OPENSSL,
  },
}

/** The row for an algorithm as certificates and keys name it: RSA-2048, ECDSA P-256, ecdsa-with-SHA256, sha256WithRSAEncryption. */
export function algorithmNamed(name: string): string | undefined {
  const names = [name, name.split(/[ -]/)[0]!, /RSA/i.exec(name)?.[0]].map((each) => each?.toLowerCase())
  return Object.keys(ALGORITHMS).find((each) => names.includes(each.toLowerCase()))
}
