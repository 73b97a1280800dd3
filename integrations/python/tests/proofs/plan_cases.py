"""Prints what the rules encrypt in each case of a file, for a comparison with `qat log`."""

import json
import sys
from pathlib import Path

from qat_audit import MalformedError
from qat_audit._sealing.rules import plan_for, read_rules


def answer(case):
    try:
        plan = plan_for(case["event"], read_rules(case["rules"]))
    except MalformedError:
        return "refused"
    return [plan.data_subject, plan.pseudonym, *sorted(plan.pointers)] if plan else "clear"


print(json.dumps([answer(case) for case in json.loads(Path(sys.argv[1]).read_bytes())]))
