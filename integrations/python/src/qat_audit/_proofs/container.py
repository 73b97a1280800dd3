"""Finds the files of a proof in a directory, a ZIP archive or an HTML page: section 9."""

from __future__ import annotations

import stat
from pathlib import Path

from .._errors import MalformedError
from .archive import read_zip
from .encoding import array, canonical, check_size, from_base64, mapping, parse_json, reading, string, utf8
from .envelope import LEAF_BYTES_MAX
from .notes import NOTE_BYTES_MAX
from .policy import POLICY_BYTES_MAX
from .updates import UPDATES_BYTES_MAX

ENTRY, PATH, RECORDS, POLICY = "entry.dsse.json", "entry.tlog-proof", "entry.records.json", "policy"
SET, ANCHORS, COMPLETE = "proofs.json", "anchors.json", "complete.json"
UPDATES = ("policy-updates", *(f"policy-updates.{number}" for number in range(2, 17)))
LIMITS = {
    ENTRY: LEAF_BYTES_MAX,
    PATH: NOTE_BYTES_MAX,
    RECORDS: 196_608,
    POLICY: POLICY_BYTES_MAX,
    SET: 67_108_864,
    ANCHORS: 8_388_608,
    COMPLETE: 67_108_864,
    **dict.fromkeys(UPDATES, UPDATES_BYTES_MAX),
}
_CONTAINER_BYTES_MAX = 134_217_728


def read_file(path: Path, limit: int) -> bytes:
    with reading(str(path)):
        try:
            check_size(path.stat().st_size, limit)
            with path.open("rb") as file:
                data = file.read(limit + 1)
        except OSError as error:
            raise MalformedError(f"It cannot be read: {error.strerror}.", "file") from None
        check_size(len(data), limit)
    return data


def read_proof(path: Path) -> dict[str, bytes]:
    if not path.is_dir():
        data = read_file(path, _CONTAINER_BYTES_MAX)
        with reading(str(path)):
            return unpack(data)
    files = {}
    for name, limit in LIMITS.items():
        try:
            mode = (path / name).stat().st_mode
        except FileNotFoundError:
            continue
        except OSError as error:
            raise MalformedError(f"{path / name}: It cannot be read: {error.strerror}.", "file") from None
        # Opening a named pipe would block.
        if not stat.S_ISREG(mode):
            raise MalformedError(f"{path / name}: It is not a regular file.", "file")
        files[name] = read_file(path / name, limit)
    return files


def unpack(data: bytes) -> dict[str, bytes]:
    check_size(len(data), _CONTAINER_BYTES_MAX)
    return _unzip(data) if data.startswith(b"PK") else _read_page(data)


def _unzip(data: bytes) -> dict[str, bytes]:
    files, places = {}, set()
    for file in read_zip(data):
        directory, slash, rest = file.name.partition("/")
        name = rest if directory and slash else file.name
        if name in LIMITS:
            places.add(file.name.removesuffix(name))
            if len(places) > 1:
                raise MalformedError("The archive contains several proofs. Unpack it, and verify each directory.")
            with reading(name):
                check_size(file.size, LIMITS[name])
                files[name] = file.unpack()
    return files


def _read_page(data: bytes) -> dict[str, bytes]:
    element, closing, _ = data.partition(b'<script type="application/json" id="proofs">')[2].partition(b"</script>")
    if not closing:
        raise MalformedError("It is not a proof, or is cut off. Give a whole directory, a .zip or an .html file.")
    utf8(data)
    found = mapping(parse_json(element, _CONTAINER_BYTES_MAX), "The data of the page")
    files = {
        SET: canonical(mapping(found.get("proofs"), '"proofs"')),
        POLICY: string(found.get("policy"), '"policy"').encode(),
    }
    if isinstance(found.get("updates"), str):
        files[UPDATES[0]] = from_base64(found["updates"], '"updates"')
    for name, more in zip(UPDATES[1:], array(found.get("moreUpdates", []), '"moreUpdates"', 0, len(UPDATES) - 1)):
        files[name] = from_base64(more, '"moreUpdates"')
    if isinstance(found.get("anchors"), str):
        files[ANCHORS] = found["anchors"].encode()
    if "complete" in found:
        files[COMPLETE] = canonical(found["complete"])
    return files
