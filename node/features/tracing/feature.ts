/** Traces: shows in OpenTelemetry where the time of an event goes, from its sender to the certificate, on each node. */
import { join } from 'node:path'
import { Type } from 'typebox'
import { FILES, FolderError } from '../../folder/layout.ts'
import { feature } from '../../plugin/feature.ts'

const SEND_MS = 2_000

/** Throws FolderError. */
function checkUrl(dir: string, { url }: { readonly url: string }): void {
  if (URL.canParse(url)) return
  const message = `${join(dir, FILES.config)} is not usable: "tracing.url" must be an address such as http://127.0.0.1:4318/v1/traces.`
  throw new FolderError('folder-damaged', message)
}

export const tracing = feature({
  name: 'tracing',
  config: Type.Object(
    {
      url: Type.String({
        pattern: '^https?://[^/]',
        maxLength: 2_048,
        description: 'OTLP/HTTP endpoint, such as http://127.0.0.1:4318/v1/traces',
      }),
    },
    { additionalProperties: false, description: 'OpenTelemetry tracing of events' },
  ),
  check: checkUrl,
  async open(kernel, config) {
    if (!config) return {}
    checkUrl(kernel.dir, config)
    const [{ SpanExporter }, { Tracer }] = await Promise.all([import('./exporter.ts'), import('./tracer.ts')])
    const exporter = new SpanExporter(config.url, kernel)
    kernel.watchSteps(new Tracer(kernel.name, kernel.clock, (span) => exporter.add(span)))
    return {
      start(signal) {
        const stop = kernel.clock.every(SEND_MS, () => void exporter.send())
        signal.addEventListener('abort', stop, { once: true })
      },
      async reload(changed) {
        if (!changed) return undefined
        if (changed.url === exporter.url) return 'unchanged'
        checkUrl(kernel.dir, changed)
        return () => {
          exporter.url = changed.url
        }
      },
      close: () => exporter.close(),
    }
  },
})
