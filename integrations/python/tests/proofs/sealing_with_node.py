"""Encryption against a node whose reader has `reader.key`. QAT_COMMAND runs `qat`, which decrypts and erases."""

import json
import os
import subprocess
import sys
import unittest
from contextlib import contextmanager
from pathlib import Path
from unittest.mock import patch

import qat_audit as qat
from qat_audit import _client, _rpc

RULES = [
    {"type": "shop.*", "seal": ["data.email"], "dataSubject": "data.customer"},
    {"source": "//ward", "seal": ["data.before", "data.after"], "dataSubject": "data.patient", "pseudonym": True},
]
ADMIN = ["--admin-key", os.environ["ADMIN_KEY_FILE"], "--yes"]


def command(line, *more):
    args = [*json.loads(os.environ["QAT_COMMAND"]), *line.split(), *more]
    return subprocess.run(args, stdout=subprocess.PIPE, text=True, check=True).stdout


def listed(patient):
    return command(f"query --data-subject {patient} --reader-key reader.key")


def change(patient, after="Zöliakie", **options):
    return qat.log("data.updated", None, {"actor": "lee", "patient": patient, "after": {"a/b": after}}, **options)


def in_new_process(code, *flags, **env):
    args = [sys.executable, *flags, "-c", f"import qat_audit as qat; {code}"]
    return subprocess.run(args, capture_output=True, text=True, env={**os.environ, **env}, check=False).stderr


def ask(method, **params):
    return _rpc.call(os.environ["QAT_RPC"], os.environ["QAT_TOKEN"], method, params)


@contextmanager
def requests(rules=None):
    """Yields the methods and parameters that are sent. `rules` replaces the node's response about the readers."""
    sent = []

    def call(rpc, token, method, params, *limits):
        sent.append((method, params))
        return rules if rules and method == "vault.rules" else _rpc.call(rpc, token, method, params, *limits)

    with patch("qat_audit._requests.call", call):
        yield sent


class Sealing(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        Path("ward.json").write_text(json.dumps(RULES), encoding="utf-16")
        os.environ.update(QAT_SEAL_RULES="ward.json", QAT_SOURCE="//ward", QAT_SPOOL="spool")
        command("policy pin test policy")

    def test_agrees_with_the_command(self):
        with requests() as sent:
            first, second = change("P-é100"), change("P-é100", 2**70)
        self.assertEqual([method for method, _ in sent].count("vault.keep"), 1)
        self.assertNotIn("liakie", str(sent))
        self.assertNotIn("P-é100", str([first.event, second.event]))
        command('log --source //ward --type data.read --subject - --data {"patient":"P-é100"}')
        self.assertEqual(len(list(qat.query(subject=first.event["subject"]))), 3)
        self.assertRegex(listed("P-é100"), f'(?s)a/b: none → {2**70}.*a/b: none → "Zöliakie"')

    def test_keeps_the_subject_without_a_pseudonym(self):
        receipt = qat.log("shop.ordered", "order-7", {"customer": 12, "E_Mails": ["a@example.org"]})
        self.assertEqual(receipt.event["subject"], "order-7")
        self.assertIn('data.E_Mails: ["a@example.org"]', command(f"privacy open {receipt.id} --reader-key reader.key"))

    def test_tells_duplicates_from_conflicts(self):
        self.assertEqual([change("P-200", id="twice").duplicate for _ in range(2)], [False, True])
        again = "qat.log('data.updated', None, {'actor': 'lee', 'patient': 'P-200', 'after': {'a/b': %r}}, id='twice')"
        self.assertEqual(in_new_process(f"assert {again % 'Zöliakie'}.duplicate"), "")
        self.assertIn("NodeError", in_new_process(again % "Asthma"))

    def test_forgets_its_key_at_an_erasure(self):
        before = change("P-300")
        command("privacy erase --data-subject P-300 --reason Request", *ADMIN)
        self.assertNotEqual(change("P-300", "Asthma").event["subject"], before.event["subject"])
        self.assertRegex(listed("P-300"), r'^INDEX.*\n.*\n.*"Asthma"\n$')

    def test_sends_nothing_if_a_rule_does_not_fit(self):
        with requests() as sent:
            self.assertRaisesRegex(qat.MalformedError, "does not name the person", change, None)
            self.assertRaisesRegex(qat.MalformedError, 'appears in "id"', change, "4711", id="patient/4711")
            self.assertRaisesRegex(qat.MalformedError, "no rule", change, "4711", source="//other")
            with patch.dict(os.environ, QAT_SEAL_RULES="absent.json"):
                self.assertRaisesRegex(qat.MalformedError, "absent.json", change, "4711")
        self.assertEqual(sent, [])

    def test_needs_the_extra_and_a_policy(self):
        log = "qat.log('data.lost', None, {'patient': 7})"
        self.assertRegex(in_new_process(log, "-S"), 'MissingExtraError.*"encrypt"')
        self.assertRegex(in_new_process(log, QAT_POLICIES="absent"), "UndecidedError.*qat policy pin")
        self.assertEqual(list(qat.query(type="data.lost")), [])
        self.assertEqual(in_new_process("qat.log('built', 'web', source='//ci')", "-S"), "")

    def test_verifies_the_readers(self):
        old = ask("vault.rules", since=0)
        command("privacy vault keygen --out second.key --public second.jwk")
        command("privacy vault set --reader privacy=reader.jwk --reader second=second.jwk --holder alpha", *ADMIN)
        receipt = change("P-400")
        self.assertIn("Zöliakie", command(f"privacy open {receipt.id} --reader-key second.key"))
        other = ask("entry.prove", id=receipt.id, since=0)
        lies = {
            "outdated": old,
            "another entry": {**old, "proof": other},
            "does not prove": {**old, "proof": {**old["proof"], "proof": other["proof"]}},
        }
        for reason, rules in lies.items():
            with self.subTest(reason), requests(rules) as sent:
                self.assertRaisesRegex(qat.InvalidProofError, reason, change, "P-401")
                self.assertNotIn("P-401", str(sent))

    def test_hooks_spool_only_ciphertext(self):
        with patch("qat_audit._sender.call", side_effect=ConnectionError), self.assertLogs("qat_audit") as logs:
            _client.record("job", "scan", {"patient": "P-500", "after": ("Asthma",)})
            unfit = _client.record("job", "scan", {"after": "Asthma"})
            self.assertFalse(qat.flush())
            [spooled] = Path("spool/python").glob("*.json")
            self.assertNotRegex(spooled.read_text() + str(logs.output), "P-500|Asthma")
        self.assertRegex(f"{unfit.status}: {unfit.error}", "refused.*does not name the person")
        self.assertFalse(qat.flush())
        self.assertIn('["Asthma"]', listed("P-500"))


if __name__ == "__main__":
    unittest.main()
