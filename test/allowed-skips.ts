/** The only tests that `.ci/run` lets a machine skip. Any other skipped test fails its suite. */
import type { AllowedSkip } from '../scripts/ci/suite.ts'

type Test = readonly [file: string, title: string]

const because = (reason: string, tests: readonly Test[]): AllowedSkip[] =>
  tests.map(([file, title]) => ({ file: `test/${file}.test.ts`, title, reason }))

export const ALLOWED_SKIPS: readonly AllowedSkip[] = [
  ...because('The public test data in ../shared is not part of a clone. A release requires the vectors.', [
    ['capture/cdevents', 'conformance samples of CDEvents'],
    ['capture/scans', 'reports of real scans'],
    ['gate/provenance.long', 'provenance from the public instance of Sigstore'],
    ['integration/cluster', 'the independent verifier'],
    ['integrations/files', 'schemas'],
    ['json', 'the vectors of RFC 8785'],
    ['ledger/event', 'what real senders send'],
    ['light/verify', 'agrees with a verifier that was written from the specifications only'],
    ['sources/preview', 'the examples of the FHIR specification'],
    ['vectors/acvp', 'ACVP ML-DSA (FIPS 204)'],
    ['vectors/merkle', 'vectors of transparency-dev/merkle'],
    ['vectors/rfc9881', 'RFC 9881 example keys'],
    ['vectors/tessera', 'a log written by tessera'],
  ]),
  ...because('It needs the right to mount a file system.', [
    ['archive/nodes.long', 'is recorded, read, backed up and restored'],
    ['integration/disk-full', 'steps down before there is no room, says why, and still answers'],
    ['integration/disk-full', 'does not delay the others'],
    ['integration/disk-full', 'takes part again by itself when there is room, and has missed nothing'],
    ['platform/durable-file', 'is overwritten in place if it is a mount point'],
    [
      'store/disk-full',
      'reports it, stays readable, refuses writes until it is reopened, and loses nothing acknowledged',
    ],
    ['store/disk-full', 'delays reads while it is reopened'],
    [
      'store/large-blocks',
      'says that the disk is full when a file does not fit, and goes on when there is room',
    ],
    ['store/replace-store', 'is built inside a mounted folder, and keeps the old one there'],
  ]),
  ...because('Only root may change the owner of a file.', [
    ['crypto/keyfile', 'reads a secret behind the links that Kubernetes makes'],
    ['platform/durable-file', 'keeps its owner and group when root replaces it'],
  ]),
  ...because('It needs the right to create network namespaces.', [
    ['ceremony/guide.long', 'leads four hosts to a ledger whose entry is proved offline'],
    ['ceremony/production.long', 'leads four teams to a gated pipeline that survives the loss of a node'],
  ]),
  ...because('It needs systemd-analyze.', [
    ['integrations/systemd', 'has an exposure of 2.0 at most, by systemd-analyze'],
  ]),
  ...because('It needs a Node older than 24 on the PATH.', [
    ['cli/launch', 'starts the new Node if the one on the PATH is old'],
  ]),
  ...because('It needs an openssl command of version 3.5 or newer, which Debian 12 lacks.', [
    ['long-term/tokens.long', 'accepts ML-DSA and Ed25519, with an OpenSSL that can sign with them'],
  ]),
]
