"""Tests against the node that QAT_RPC and QAT_TOKEN name. The file `policy` is older than a membership change."""

import os
import unittest
from datetime import datetime, timedelta, timezone
from unittest.mock import patch

import qat_audit as qat


class WithNode(unittest.TestCase):
    def test_records_an_event_once(self):
        time = datetime(2026, 1, 31, 13, tzinfo=timezone(timedelta(hours=1)))
        event = {"id": "once", "source": "//sample", "time": time, "attributes": {"run": 7}}
        first, again = (qat.log("sample.once", "é", {"n": 2**70}, **event) for _ in range(2))
        self.assertEqual((again.id, again.index, again.status), (first.id, first.index, "final"))
        self.assertEqual((first.duplicate, again.duplicate), (False, True))
        [entry] = qat.query(type="sample.once")
        [found] = entry.events
        self.assertEqual((found["time"], found["run"], found["data"]), ("2026-01-31T12:00:00Z", 7, {"n": 2**70}))
        with self.assertRaises(qat.NodeError) as raised:
            qat.log("sample.once", "other", **event)
        self.assertEqual(raised.exception.code, "event-conflict")

    def test_redacts_secrets(self):
        data = {"command": f"deploy --with {os.environ['QAT_TOKEN']}", "auth": "mfa"}
        receipt = qat.log("sample.secret", "web", data)
        [entry] = qat.query(type="sample.secret")
        self.assertEqual(entry.events[0]["data"], {"command": "deploy --with ***", "auth": "***"})
        self.assertEqual(receipt.event["data"], entry.events[0]["data"])
        self.assertEqual(qat.log("sample.plain", "web", {"auth": "mfa"}, redact=False).event["data"], {"auth": "mfa"})

    def test_pages_through_entries(self):
        ids = [qat.log("sample.page", f"item-{number}", wait="ordered").id for number in range(5)]
        with patch("qat_audit._read._PAGE", 2):
            entries = list(qat.query(subject="item-*", order="asc"))
            self.assertEqual([entry.id for entry in entries], ids)
            self.assertEqual([entry.id for entry in qat.query(type="sample.page", limit=3)], ids[:1:-1])
        time = entries[2].recorded_at
        expected = [entry.id for entry in entries if entry.recorded_at == time]
        found = qat.query(type="sample.page", submitter=entries[2].submitter, since=time, until=time, order="asc")
        self.assertEqual([entry.id for entry in found], expected)

    def test_proves_for_an_older_policy(self):
        receipt = qat.log("sample.proof", "web", wait="ordered")
        proof = qat.prove(receipt.id, policy="policy")
        self.assertIn("policy-updates", proof.files)
        proof.save("saved")
        [entry] = qat.verify("saved", policy="policy").entries
        self.assertEqual((entry.id, entry.events[0]["id"]), (receipt.id, receipt.event["id"]))
        self.assertNotIn("policy-updates", qat.prove(receipt.id).files)

    def test_refuses_mistaken_ids(self):
        with self.assertRaisesRegex(qat.MalformedError, '"id"'):
            qat.log("sample", "web", id="")
        with self.assertRaisesRegex(TypeError, "receipt.id"):
            qat.prove(7)

    def test_reports_refusals(self):
        with self.assertRaises(qat.NodeError) as raised:
            qat.prove("0" * 64)
        self.assertEqual(raised.exception.code, "not-found")
        with patch.dict(os.environ, QAT_TOKEN="wrong"), self.assertRaisesRegex(qat.NodeError, "QAT_TOKEN") as raised:
            qat.log("sample", "web")
        self.assertEqual(raised.exception.code, "unauthorized")


if __name__ == "__main__":
    unittest.main()
