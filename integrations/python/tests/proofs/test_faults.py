"""`log`, `query` and `prove` with a node that fails or lies. QAT_PROOF_SET is the directory of the shared set."""

import json
import os
import threading
import unittest
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from unittest.mock import patch

from answer_cases import cases_in

import qat_audit as qat

SET = Path(os.environ["QAT_PROOF_SET"])
CASES = {case["name"]: case for case in cases_in(SET)}
FINAL = {"result": {"id": "0" * 64, "index": 7, "status": "final"}}
PENDING = {"result": {"id": "0" * 64, "status": "pending"}}
CUT_OFF = "cut off"


def refusal(number, code):
    return {"error": {"code": number, "message": "Refused.", "data": {"code": code}}}


def bundle(name):
    files = {"entry": "entry.dsse.json", "proof": "entry.tlog-proof"}
    return {"result": {part: (SET / name / file).read_text(encoding="utf-8") for part, file in files.items()}}


class Faults(unittest.TestCase):
    def setUp(self):
        self.responses, self.requests = [], []
        test = self

        class Node(BaseHTTPRequestHandler):
            def do_POST(self):
                test.requests.append(json.loads(self.rfile.read(int(self.headers["content-length"])))["params"])
                response = test.responses.pop(0) if len(test.responses) > 1 else test.responses[0]
                body = json.dumps(response).encode()
                self.send_response(200)
                self.send_header("content-length", str(len(body) + (response is CUT_OFF)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass

        server = HTTPServer(("127.0.0.1", 0), Node)
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        environment = patch.dict(os.environ, QAT_RPC=f"http://127.0.0.1:{server.server_port}", QAT_TOKEN="of-the-test")
        environment.start()
        self.addCleanup(environment.stop)

    def test_log_retries_the_same_event(self):
        self.responses = [CUT_OFF, refusal(-32005, "unavailable"), PENDING, FINAL]
        receipt = qat.log("sample", "web", timeout=120)
        self.assertEqual([request["event"] for request in self.requests], [receipt.event] * 4)

    def test_log_says_when_the_outcome_is_unknown(self):
        for responses, timeout in (([PENDING], 0.3), ([CUT_OFF, refusal(-32004, "unauthorized")], 120), ([[]], 120)):
            self.responses = responses
            with self.assertRaises(qat.UnconfirmedError) as raised:
                qat.log("sample", "web", id="mine", timeout=timeout)
            self.assertEqual(raised.exception.event_id, "mine")

    def test_log_sends_no_invalid_event(self):
        for subject, data in (
            ("", None),
            ("web", float("nan")),
            ("web", {1}),
            ("web", "\ud800"),
            ("web", "x" * 70_000),
        ):
            with self.assertRaisesRegex(qat.MalformedError, "^The event"):
                qat.log("sample", subject, data)
        self.assertEqual(self.requests, [])

    def test_query_rejects_a_false_entry_and_endless_pages(self):
        envelope = json.loads(bundle("leaves/batch")["result"]["entry"])
        false_entry = {"id": "0" * 64, "index": 1, "status": "final", "entry": envelope}
        for page, message in (({"entries": [false_entry]}, "its id"), ({"entries": [], "next": "a"}, "repeats")):
            self.responses = [{"result": page}]
            with self.assertRaisesRegex(qat.NodeError, message):
                list(qat.query())

    def test_query_warns_once_of_mixed_batches(self):
        self.responses = [
            {"result": {"entries": [], "mixed": [9], "next": "a"}},
            {"result": {"entries": [], "mixed": [4]}},
        ]
        with self.assertLogs("qat_audit", "WARNING") as logged:
            self.assertEqual(list(qat.query()), [])
        [warning] = logged.output
        self.assertIn("mixed batches", warning)

    def test_prove_rejects_another_entry_and_a_false_certificate(self):
        case = CASES["certificates/two-of-three-cosigners"]
        self.responses = [bundle(case["name"])]
        with self.assertRaisesRegex(qat.NodeError, "another entry"):
            qat.prove("0" * 64)
        self.responses = [bundle("certificates/false-log-line"), {"result": {"updates": "AAA="}}]
        with self.assertRaisesRegex(qat.InvalidProofError, "signature"):
            qat.prove(case["entries"][0]["id"], policy=SET / case["policy"])
