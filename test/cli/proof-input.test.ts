/** Archives of proofs: which ones `qat verify` reads, and which ones it rejects before it verifies anything. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import { type Zippable, zipSync } from 'fflate'
import { inflate, readProof } from '../../node/client/proof-input.ts'
import { BACKUP_MAGIC } from '../../node/store/transfer/backup-file.ts'
import { fromBase64, utf8 } from '../../src/bytes.ts'
import { BUNDLE_FILES } from '../../src/light/bundle.ts'
import { SET_FILE } from '../../src/light/handed-proof.ts'
import { proofSetOf } from '../../src/light/proof-set.ts'
import { readZip } from '../../src/light/zip.ts'
import { exampleBundle } from '../light/fixture.ts'
import { scratch } from './run-qat.ts'

const ENTRY = 'entry.dsse.json'
const CONTENT = utf8('{"a":1}'.repeat(20))
const FILES = { [ENTRY]: CONTENT, [BUNDLE_FILES.proof]: CONTENT }

/** Where the two headers of the first file have its checksum, followed by the packed size and the size. */
const LOCAL_SUMS = 14
const centralSums = (archive: Buffer) => archive.readUInt32LE(archive.length - 6) + 16

describe('an archive with a proof', () => {
  const { path } = scratch()
  const reading = async (archive: Uint8Array) => {
    await writeFile(path('proof.zip'), archive)
    return readProof(path('proof.zip'))
  }
  /** Makes an archive and changes its bytes. */
  const changed = (change: (archive: Buffer) => unknown, files: Zippable = FILES, level: 0 | 6 = 6) => {
    const archive = Buffer.from(zipSync(files, { level }))
    const other = change(archive)
    return other instanceof Uint8Array ? other : archive
  }

  it('is read if it is packed or stored, in a folder or not', async () => {
    await reading(zipSync(FILES, { level: 0 }))
    await reading(zipSync(FILES, { level: 6 }))
    await reading(zipSync({ proof: FILES }))
  })

  it('is told from other files of a ledger, which need another command', async () => {
    for (const bytes of [BACKUP_MAGIC, utf8('log example.org+1234'), utf8('<!doctype html>')]) {
      await assert.rejects(
        reading(bytes),
        /is not a proof[\s\S]+give the whole directory[\s\S]+qat audit --backup/,
      )
    }
  })

  it('may hold each file once', async () => {
    await assert.rejects(reading(zipSync({ 'a/policy': CONTENT, 'b/policy': CONTENT })), /several proofs/)
  })

  it('is rejected with two kinds of proofs, of which readers could choose either', async () => {
    const { entry, proof, records } = await exampleBundle()
    const set = proofSetOf({ entry, proof, policy: CONTENT, records: records! })
    await reading(zipSync({ [SET_FILE]: set }))
    for (const also of [BUNDLE_FILES.entry, BUNDLE_FILES.proof])
      await assert.rejects(
        reading(zipSync({ [SET_FILE]: set, [also]: CONTENT })),
        /holds both proofs\.json and/,
      )
  })

  it('is not unpacked for files with other names, such as those of object members', async () => {
    await assert.rejects(reading(zipSync({ constructor: CONTENT })), /lacks the file entry\.dsse\.json/)
  })

  it('is rejected if a file is larger or smaller than its headers say', async () => {
    for (const level of [0, 6] as const) {
      for (const more of [-1, 1]) {
        const archive = changed(
          (bytes) => {
            const size = CONTENT.length + more
            const sum = crc32(CONTENT.subarray(0, size))
            for (const at of [LOCAL_SUMS, centralSums(bytes)]) {
              bytes.writeUInt32LE(sum, at)
              bytes.writeUInt32LE(size, at + 8)
            }
          },
          FILES,
          level,
        )
        await assert.rejects(reading(archive), /does not match its size and checksum/)
      }
    }
  })

  it('is rejected if its descriptions disagree, or if readers could find other files in it', async () => {
    const put = (at: (bytes: Buffer) => number, value: number) => (bytes: Buffer) => {
      bytes[at(bytes)] = value
    }
    const cases: [RegExp, Uint8Array][] = [
      [/two descriptions/, changed(put(() => LOCAL_SUMS, 0))],
      [/two descriptions/, changed(put(() => LOCAL_SUMS + 8, 0))],
      [/two descriptions/, changed(put(centralSums, 0))],
      [/two descriptions/, changed(put(() => 30, 0x45))],
      [/cut off|other data/, changed((bytes) => Buffer.concat([bytes, Buffer.from('more')]))],
      [/cut off|other data/, changed((bytes) => bytes.subarray(0, -1))],
      [/directory is corrupt/, changed((bytes) => Buffer.concat([Buffer.from('PK__'), bytes]))],
      [/directory is corrupt/, changed(put((bytes) => bytes.length - 12, 1))],
      // All offsets count the data before the first file.
      [
        /other data precedes its files/,
        changed((bytes) => {
          for (const at of [centralSums(bytes) + 26, bytes.length - 6])
            bytes.writeUInt32LE(bytes.readUInt32LE(at) + 4, at)
          return Buffer.concat([Buffer.from('PK__'), bytes])
        }),
      ],
      [
        /does not match its size and checksum/,
        changed((bytes) => (bytes[bytes.indexOf(CONTENT)]! ^= 1), FILES, 0),
      ],
      // Both headers of the first file say that it is compressed with bzip2, and in the next case that it is encrypted.
      [
        /cannot be read: .* is compressed by method 12\. Pack the files again/,
        changed((bytes) => {
          bytes[8] = 12
          bytes[centralSums(bytes) - 6] = 12
        }),
      ],
      [
        /is encrypted/,
        changed((bytes) => {
          bytes[6]! |= 1
          bytes[centralSums(bytes) - 8]! |= 1
        }),
      ],
      [
        /does not end where the next file starts/,
        changed((bytes) => {
          for (const at of [LOCAL_SUMS, centralSums(bytes)]) bytes[at + 4]! -= 1
        }),
      ],
      [
        /same name/,
        changed(
          (bytes) => Buffer.from(bytes.toString('latin1').replaceAll('twin2.dsse', 'entry.dsse'), 'latin1'),
          { 'entry.dsse': CONTENT, 'twin2.dsse': CONTENT },
        ),
      ],
    ]
    for (const [reason, archive] of cases) await assert.rejects(reading(archive), reason)
  })

  it('may come from a program that writes to a pipe', () => {
    for (const [archive, names] of [
      [INFO_ZIP, ['a/', 'a/extra.txt', 'a/policy']],
      [GO, ['policy']],
    ] as const) {
      const files = readZip(fromBase64(archive), inflate)
      assert.deepEqual(
        files.map(({ name }) => name),
        names,
      )
      for (const file of files) assert.equal(file.unpack().length, file.size)
    }
  })
})

/** Made by `zip -r - a` of Info-ZIP 3.0, and by Go's archive/zip. */
const INFO_ZIP =
  'UEsDBAoAAAAAAJqRkl0AAAAAAAAAAAAAAAACABwAYS9VVAkAA6N3JWujdyVrdXgLAAEEAAAAAAQAAAAAUEsDBBQACAAIAJqRkl0AAAAAAAAAAAMAAAALABwAYS9leHRyYS50eHRVVAkAA6N3JWujdyVrdXgLAAEEAAAAAAQAAAAAy8jkAgBQSwcIenpv7QUAAAADAAAAUEsDBBQACAAIAJqRkl0AAAAAAAAAACwBAAAIABwAYS9wb2xpY3lVVAkAA6N3JWujdyVrdXgLAAEEAAAAAAQAAAAAq6gYBcQCAFBLBwgTLUMbBwAAACwBAABQSwECHgMKAAAAAACakZJdAAAAAAAAAAAAAAAAAgAYAAAAAAAAABAA7UEAAAAAYS9VVAUAA6N3JWt1eAsAAQQAAAAABAAAAABQSwECHgMUAAgACACakZJdenpv7QUAAAADAAAACwAYAAAAAAABAAAApIE8AAAAYS9leHRyYS50eHRVVAUAA6N3JWt1eAsAAQQAAAAABAAAAABQSwECHgMUAAgACACakZJdEy1DGwcAAAAsAQAACAAYAAAAAAABAAAApIGWAAAAYS9wb2xpY3lVVAUAA6N3JWt1eAsAAQQAAAAABAAAAABQSwUGAAAAAAMAAwDnAAAA7wAAAAAA'
const GO =
  'UEsDBBQACAAIAAAAAAAAAAAAAAAAAAAAAAAGAAAAcG9saWN5ykjNyclXQCIBAQAA//9QSwcIgIj55Q4AAAARAAAAUEsBAhQAFAAIAAgAAAAAAICI+eUOAAAAEQAAAAYAAAAAAAAAAAAAAAAAAAAAAHBvbGljeVBLBQYAAAAAAQABADQAAABCAAAAAAA='
