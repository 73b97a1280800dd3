// Writes the pods of the cluster to a file, because the image has no kubectl. Takes the token's file and that file.
import { readFileSync, writeFileSync } from 'node:fs'

const [tokenFile, output] = process.argv.slice(-2)
const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env
const url = new URL(`https://${host.includes(':') ? `[${host}]` : host}:${port}/api/v1/pods?limit=250`)
const headers = { authorization: `Bearer ${readFileSync(tokenFile, 'utf8').trim()}` }

// Only these fields are kept: the arguments and variables of containers may be secrets.
const FIELDS = [
  ...['metadata', 'namespace', 'name', 'spec', 'containers', 'initContainers', 'ephemeralContainers'],
  ...['volumes', 'image', 'reference', 'status', 'phase', 'startTime', 'imageID'],
  ...['containerStatuses', 'initContainerStatuses', 'ephemeralContainerStatuses'],
  ...['state', 'waiting', 'running', 'terminated', 'startedAt'],
]

const pods = []
do {
  const response = await fetch(url, { headers, signal: AbortSignal.timeout(60_000) })
  if (!response.ok) {
    console.error(`The API server has not listed the pods: ${response.status} ${await response.text()}`)
    process.exit(1)
  }
  const { items, metadata } = await response.json()
  for (const pod of items) pods.push(JSON.stringify(pod, FIELDS))
  url.searchParams.set('continue', metadata.continue ?? '')
} while (url.searchParams.get('continue'))
writeFileSync(output, `{"kind":"PodList","items":[${pods.join(',')}]}`)
