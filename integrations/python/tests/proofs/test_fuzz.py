"""Any input gives a verdict or a clear error. QAT_PROOF_SET is the directory of the shared set of proofs."""

import base64
import hashlib
import json
import os
import random
import unittest
from pathlib import Path

from answer_cases import answer, cases_in, options_of

import qat_audit as qat

SET = Path(os.environ["QAT_PROOF_SET"])
SEED = os.environ.get("QAT_FUZZ_SEED", "1")
ROUNDS = int(os.environ.get("QAT_FUZZ_ROUNDS", "3000"))
VALUES = [None, True, 0, -1, 1.5, 2**53 - 1, 10**400, "", "a", "\ud800", "\0", "A" * 44, [], [[]], ["a"], {}, {"a": 1}]
PIECES = [b"\n", b"\n\n", b"\r", b" ", b"\0", b"\xff" * 4, b'"', b"\\", b"[", b"{", b"9" * 5000, b"\xed\xa0\x80", b"PK"]


def compact(value):
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False).encode(errors="backslashreplace")


def mutate_bytes(rng, data):
    at = rng.choice([rng.randint(0, len(data)), rng.randint(0, 200), max(len(data) - rng.randint(0, 300), 0)])
    inserted = rng.choice([b"", rng.randbytes(1), rng.choice(PIECES), data[at : at + rng.randint(1, 4000)]])
    return data[:at] + inserted + data[at + rng.choice([0, len(inserted), rng.randint(1, 99), len(data)]) :]


def mutate_value(rng, value):
    if not isinstance(value, (dict, list)) or not value or rng.random() < 0.15:
        return rng.choice(VALUES)
    name = rng.choice(list(value) if isinstance(value, dict) else range(len(value)))
    if rng.random() < 0.1:
        del value[name]
    elif name == "payload":
        value[name] = base64.b64encode(mutate(rng, base64.b64decode(value[name]))).decode()
    else:
        value[name] = mutate_value(rng, value[name])
    return value


def mutate(rng, data):
    """Keeps most JSON well-formed, so that the change reaches the readers behind the parser."""
    if data.startswith((b"{", b"[")) and rng.random() < 0.8:
        return compact(mutate_value(rng, json.loads(data)))
    return mutate_bytes(rng, data)


class Fuzz(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cases = [case for case in cases_in(SET) if case["verdict"] == "valid"]

    def judge(self, proof, options):
        found = answer(proof, options)
        if found["verdict"] != "valid":
            self.assertTrue(found["message"].isprintable(), found)
            self.assertLess(len(found["message"]), 1000)
        return found

    def test_a_changed_proof_shows_no_other_entry(self):
        for number in range(ROUNDS):
            rng = random.Random(f"{SEED} proof {number}")
            case = rng.choice(self.cases)
            path, options = SET / case["proof"], options_of(SET, case)
            files = {file.name: file.read_bytes() for file in sorted(path.iterdir())} if path.is_dir() else {}
            with self.subTest(seed=SEED, number=number, case=case["name"]):
                if not files:
                    proof = mutate_bytes(rng, path.read_bytes())
                else:
                    proof = qat.Proof(files)
                    target = options if rng.random() < 0.2 else files
                    name = rng.choice([name for name, value in target.items() if isinstance(value, bytes)])
                    target[name] = mutate(rng, target[name])
                shown = {(entry["index"], entry["id"]) for entry in self.judge(proof, options).get("entries", [])}
                if "proofs.json" not in files:
                    self.assertLessEqual(shown, {(entry["index"], entry["id"]) for entry in case["entries"]})

    def test_any_payload_in_a_trusted_tree_gets_a_verdict(self):
        entries = (SET / case["proof"] / "entry.dsse.json" for case in self.cases)
        leaves = sorted({path.read_bytes() for path in entries if path.exists()})
        verdicts = set()
        for number in range(ROUNDS):
            rng = random.Random(f"{SEED} payload {number}")
            envelope = json.loads(rng.choice(leaves))
            payload = mutate(rng, base64.b64decode(envelope["payload"]))
            leaf = compact({**envelope, "payload": base64.b64encode(payload).decode()})
            checkpoint = b"sample\n1\n%b\n" % base64.b64encode(hashlib.sha256(b"\0" + leaf).digest())
            path = b"c2sp.org/tlog-proof@v1\nindex 0\n\n" + checkpoint + "\n— sample AAAAAAAA\n".encode()
            proof = qat.Proof({"entry.dsse.json": leaf, "entry.tlog-proof": path})
            with self.subTest(seed=SEED, number=number):
                verdicts.add(self.judge(proof, {"checkpoint": checkpoint})["verdict"])
        self.assertLessEqual({"valid", "invalid"}, verdicts)
