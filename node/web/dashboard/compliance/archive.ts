/** Packs files into a ZIP archive. The browser compresses them, so that the dashboard need not ship a compressor. */
import { Zip, ZipPassThrough } from 'fflate'

type Bytes = Uint8Array<ArrayBuffer>

const DEFLATE = 8

/** It computes the size and the checksum from the content that is pushed, and writes the compressed bytes instead. */
class Deflated extends ZipPassThrough {
  readonly #packed: Bytes

  constructor(name: string, packed: Bytes) {
    super(name)
    this.compression = DEFLATE
    this.#packed = packed
  }

  protected override process(): void {
    this.ondata(null, this.#packed, true)
  }
}

export async function archiveOf(files: Readonly<Record<string, Uint8Array>>): Promise<Blob> {
  const parts: Bytes[] = []
  const zip = new Zip((error, part) => {
    if (error) throw error
    parts.push(part as Bytes)
  })
  for (const [name, bytes] of Object.entries(files)) {
    const stream = new Blob([bytes as Bytes]).stream().pipeThrough(new CompressionStream('deflate-raw'))
    const file = new Deflated(name, new Uint8Array(await new Response(stream).arrayBuffer()))
    zip.add(file)
    file.push(bytes, true)
  }
  zip.end()
  return new Blob(parts, { type: 'application/zip' })
}
