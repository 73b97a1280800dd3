"""Records events in a Quantum Audit Trail, reads them, and verifies their proofs.

    import qat_audit as qat

    receipt = qat.log("com.example.deployed", "web@1.2")
    qat.verify(qat.prove(receipt.id), policy="policy")

It also has hooks that record quantum jobs, circuits and results:

    sampler = qat.audit(SamplerV2())        # one line for each object that runs circuits, or for its class
    with qat.hybrid_job("h2-energy"):
        sampler.run([circuit]).result()

Qiskit, Cirq, Amazon Braket, PennyLane and CUDA-Q are recorded. The hooks never wait for a node, and none of their
failures reaches the program.
"""

from __future__ import annotations

import importlib
from types import ModuleType
from typing import TypeVar

from ._audit_record import AuditRecord, RecordAction
from ._client import configure, flush
from ._errors import (
    InvalidProofError,
    MalformedError,
    MissingExtraError,
    NodeError,
    QatError,
    UnconfirmedError,
    UndecidedError,
)
from ._hooks import Job, audited, hybrid_job, never_raise
from ._log import Receipt, log
from ._proofs.questions import Question
from ._proofs.results import Completeness, ProofWarning, Verified, VerifiedEntry
from ._read import Entry, prove, query
from ._sender import Record
from ._verify import Proof, verify

__all__ = [
    "AuditRecord",
    "Completeness",
    "Entry",
    "InvalidProofError",
    "Job",
    "MalformedError",
    "MissingExtraError",
    "NodeError",
    "Proof",
    "ProofWarning",
    "QatError",
    "Question",
    "Receipt",
    "Record",
    "RecordAction",
    "UnconfirmedError",
    "UndecidedError",
    "Verified",
    "VerifiedEntry",
    "audit",
    "audited",
    "configure",
    "flush",
    "hybrid_job",
    "log",
    "prove",
    "query",
    "verify",
]

T = TypeVar("T")


#: The module with the hooks, by the package of an object's class.
_HOOKS = {
    "cirq": "cirq",
    "cirq_google": "cirq",
    "braket": "braket",
    "pennylane": "pennylane",
    "pennylane_lightning": "pennylane",
    "cudaq": "cudaq",
}


def audit(target: T) -> T:
    """Records all runs of an object, or of all objects of a class. Returns it, also if it cannot be recorded."""
    with never_raise():
        if isinstance(target, ModuleType):
            packages = [target.__name__]
        else:
            cls = target if isinstance(target, type) else type(target)
            packages = [base.__module__.split(".")[0] for base in cls.__mro__]
        name = next((_HOOKS[package] for package in packages if package in _HOOKS), "qiskit")
        importlib.import_module(f"{__name__}.{name}").audit(target)
    return target
