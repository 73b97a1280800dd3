"""What `verify` does beyond the verdicts of the shared set, whose directory is QAT_PROOF_SET."""

import ast
import graphlib
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from datetime import datetime, timedelta, timezone
from pathlib import Path

from answer_cases import cases_in, options_of

import qat_audit as qat

SET = Path(os.environ["QAT_PROOF_SET"])
CASES = {case["name"]: case for case in cases_in(SET)}
NOON = datetime(2026, 1, 31, 12, tzinfo=timezone.utc)


def verify(name, **more):
    return qat.verify(SET / name, **options_of(SET, CASES[name]), **more)


class Verify(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.scratch = Path(directory.name)
        self.proof = shutil.copytree(SET / "records/first-entry-of-a-block", self.scratch / "proof")
        self.policy = SET / CASES["records/first-entry-of-a-block"]["policy"]

    def assert_fails(self, kind, code, message, *args, **options):
        with self.assertRaisesRegex(kind, message) as raised:
            qat.verify(*args, **options)
        self.assertEqual(raised.exception.code, code)

    def test_reports_the_entry(self):
        verified = verify("records/surplus-cosignature-long-before-the-seal")
        [entry] = verified.entries
        self.assertEqual((verified.origin, verified.completeness), ("audit.example/sample", None))
        self.assertEqual((entry.submitter, entry.team, entry.recorded_at), ("ci", "payments", NOON))
        self.assertEqual((entry.cosigners, entry.misdated), (["ada", "bob"], ["cy"]))
        self.assertEqual([event["data"] for event in entry.events], [{"outcome": "success"}])

    def test_trusts_nothing_from_the_proof(self):
        with self.assertRaisesRegex(TypeError, "policy= or checkpoint="):
            qat.verify(self.proof)
        shutil.copy(self.policy, self.proof / "policy")
        (self.proof / "link").symlink_to(self.policy)
        (self.scratch / "link").symlink_to(self.proof / "policy")
        for path in (self.proof / "policy", self.proof / "link", self.scratch / "link"):
            self.assert_fails(qat.UndecidedError, "no-trusted-policy", "part of the proof", self.proof, policy=path)

    def test_an_empty_list_of_keys_accepts_nobody(self):
        self.assert_fails(qat.UndecidedError, "unknown-key", "keys", self.proof, policy=self.policy, keys=[])

    def test_compares_the_question_and_the_period(self):
        asked = {"questions": [{"subject": "web"}], "period": (NOON, NOON + timedelta(seconds=12))}
        self.assertEqual(verify("completeness/subject", **asked).completeness.not_shown, [])
        self.assertEqual(verify("completeness/entries-that-are-not-shown").completeness.not_shown, [7, 15])
        for name, other, message in (
            ("completeness/subject", {"questions": [{"subject": "db"}]}, "other questions"),
            ("completeness/two-questions", {}, "other questions"),
            ("completeness/subject", {"period": (NOON, NOON + timedelta(seconds=11))}, "another period"),
            ("sets/one-entry", {}, "single entries"),
        ):
            with self.assertRaisesRegex(qat.InvalidProofError, message):
                verify(name, **{**asked, **other})
        with self.assertRaisesRegex(TypeError, "both"):
            verify("completeness/subject", questions=asked["questions"])

    def test_reads_a_question_as_qat_verify_does(self):
        web, end = [{"subject": "web"}], NOON + timedelta(seconds=12)
        self.assertEqual(verify("completeness/subject", questions=web, period=(NOON, None)).completeness.period[1], end)
        with self.assertRaisesRegex(qat.InvalidProofError, "from 2026-01-31T12:00:00") as raised:
            verify("completeness/subject", questions=web, period=(None, None))
        self.assertEqual(raised.exception.code, "other-question")
        # The mistakes of the caller do not make a proof false. For a literal star, the empty list would be complete.
        for questions in ([{"subject": "web*"}], [{"subjects": "web"}], [{"subject": ""}], [{}], [], web[0]):
            with self.subTest(questions), self.assertRaises((TypeError, ValueError)):
                verify("completeness/subject", questions=questions, period=(NOON, end))
        for period in ((end, NOON), ("2026-01", None), (NOON.date(), None)):
            with self.subTest(period), self.assertRaises((TypeError, ValueError)):
                verify("completeness/subject", questions=web, period=period)

    def test_says_what_keys_are(self):
        for keys in ("team.jwk", {"kty": "AKP"}):
            with self.assertRaisesRegex(TypeError, "list of JWKs"):
                qat.verify(self.proof, policy=self.policy, keys=keys)

    def test_refuses_masses_of_small_values_before_parsing_them(self):
        proof = qat.Proof({"proofs.json": b"[" + b"{}," * 200_000 + b"0]"})
        self.assert_fails(qat.MalformedError, "too-large", "more values", proof, policy=self.policy)

    def test_saves_no_directory_with_the_name_of_a_file(self):
        for name in ("proof.zip", "proof.HTML"):
            with self.assertRaisesRegex(ValueError, "qat prove"):
                qat.Proof({"proofs.json": b"{}"}).save(self.scratch / name)

    def test_names_a_file_that_it_cannot_use(self):
        self.assert_fails(qat.MalformedError, "file", "absent", self.scratch / "absent", policy=self.policy)
        self.assert_fails(qat.MalformedError, "file", "as bytes", self.proof, policy=self.policy.read_text())
        os.mkfifo(self.proof / "policy-updates")
        self.assert_fails(qat.MalformedError, "file", "not a regular file", self.proof, policy=self.policy)

    def test_refuses_huge_files_without_reading_them(self):
        for path, proof in ((self.scratch / "huge.zip",) * 2, (self.proof / "proofs.json", self.proof)):
            with path.open("wb") as file:
                file.truncate(2**36)
            self.assert_fails(qat.MalformedError, "too-large", path.name, proof, policy=self.policy)

    def test_saves_no_proof_over_another(self):
        with self.assertRaises(FileExistsError):
            qat.Proof({"proofs.json": b"{}"}).save(self.proof)

    def test_says_what_to_install(self):
        # -S leaves out all installed packages.
        program = "import qat_audit as qat; print(qat.audit.__name__); qat.verify('proof', policy='policy')"
        result = subprocess.run([sys.executable, "-S", "-c", program], capture_output=True, text=True, check=False)
        self.assertEqual(result.stdout, "audit\n")
        self.assertRegex(result.stderr, 'MissingExtraError: .*pip install "cryptography>=48"')


class Imports(unittest.TestCase):
    def test_modules_form_no_cycle(self):
        graph = {}
        for path in Path(qat.__file__).parent.rglob("*.py"):
            imports = [node for node in ast.walk(ast.parse(path.read_bytes())) if getattr(node, "level", 0)]
            graph[path.with_suffix("")] = {
                path.parents[node.level - 1].joinpath(*name.split("."))
                for node in imports
                for name in ([node.module] if node.module else [alias.name for alias in node.names])
            }
        self.assertIn(Path(qat.__file__).parent / "_sender", graph[Path(qat.__file__).parent / "_client"])
        graphlib.TopologicalSorter(graph).prepare()
