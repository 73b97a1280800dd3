"""Checkpoint certificates and their times: section 8, and steps 3, 4 and 8 of section 9."""

from __future__ import annotations

from dataclasses import dataclass, replace

from .._errors import InvalidProofError, MalformedError, UndecidedError
from .encoding import shown
from .keys import SIGNATURE_BYTES
from .notes import Checkpoint, Note, SignatureLine
from .policy import ML_DSA, NoteKey, Policy

DAY_MS = 86_400_000
_YEAR_10000 = 253_402_300_800


@dataclass(frozen=True)
class Certificate:
    """The verified lines of a note. Times are seconds since 1970."""

    policy: Policy
    log_times: list[int]
    #: The earliest time of each ML-DSA witness.
    cosigners: dict[str, int]
    #: The Ed25519 witnesses that signed, by the names of their ML-DSA witnesses.
    ed25519: dict[str, str]

    def holds(self, quorum: str) -> bool:
        classical = {self.ed25519[name] for name in self.cosigners if name in self.ed25519}
        return bool(self.log_times) and self.policy.is_met(quorum, self.cosigners, classical)

    def _between(self, earliest: int, latest: int) -> Certificate:
        log_times = [time for time in self.log_times if earliest <= time <= latest]
        cosigners = {name: time for name, time in self.cosigners.items() if earliest <= time <= latest}
        return replace(self, log_times=log_times, cosigners=cosigners)

    def with_possible_times(self, earliest: int, now_ms: int) -> Certificate:
        ever = self._between(earliest, _YEAR_10000 - 1)
        if not ever.holds(self.policy.quorum):
            raise InvalidProofError("The certificate depends on a signature with an impossible time.", "bad-time")
        by_now = ever._between(earliest, (now_ms + DAY_MS) // 1000)
        if not by_now.holds(self.policy.quorum):
            raise after_now("The certificate")
        return by_now

    def recorded_by(self) -> int:
        counted = self.policy.within_quorum()
        times = sorted(time for name, time in self.cosigners.items() if name in counted)
        return times[len(times) // 2] if times else self.log_times[0]


def after_now(what: str) -> UndecidedError:
    return UndecidedError(f"{what} is more than a day ahead of this machine's clock. Check the clock.", "after-now")


def verify_certificate(policy: Policy, note: Note, quorum: str) -> Certificate:
    origin = note.checkpoint.origin
    logs = [key for key in policy.logs.values() if key.name == origin]
    if not logs:
        raise UndecidedError(f"The proof is of the ledger {shown(origin)}, which is not in the policy.", "wrong-origin")
    log_times = _signing_times([key for key in logs if key.type == ML_DSA], note)
    cosigners = {
        name: min(times)
        for name, key in policy.witnesses.items()
        if key.type == ML_DSA and (times := _signing_times([key], note))
    }
    twins = policy.ed25519_witnesses()
    ed25519 = {name: twin for name, twin in twins.items() if _signing_times([policy.witnesses[twin]], note)}
    advice = "Use the policy from the time of the proof, or get a proof for this policy."
    if not log_times:
        raise UndecidedError(f"No log key of the policy has signed the checkpoint. {advice}", "no-log-signature")
    certificate = Certificate(policy, log_times, cosigners, ed25519)
    if not certificate.holds(quorum):
        raise UndecidedError(f"The cosignatures do not satisfy the quorum {shown(quorum)}. {advice}", "quorum-not-met")
    return certificate


def _signing_times(keys: list[NoteKey], note: Note) -> list[int]:
    """Verifies every line that claims to be by one of these keys, in the order of the note."""
    lines = ((key, line) for line in note.lines for key in keys if (line.name, line.key_id) == (key.name, key.id))
    return [_verify_line(key, line, note.checkpoint) for key, line in lines]


def _verify_line(key: NoteKey, line: SignatureLine, checkpoint: Checkpoint) -> int:
    stamp, signature = line.signature[:8], line.signature[8:]
    time = int.from_bytes(stamp, "big")
    if key.type == ML_DSA and (time == 0 or len(signature) != SIGNATURE_BYTES["ML-DSA-44"]):
        raise MalformedError(f"The signature line of {shown(key.name)} has the wrong size, or the time 0.")
    if key.type == ML_DSA:
        tree = bytes(8) + checkpoint.tree.size.to_bytes(8, "big") + checkpoint.tree.root
        message = b"subtree/v1\n\0" + _sized(key.name) + stamp + _sized(checkpoint.origin) + tree
    else:
        message = f"cosignature/v1\ntime {time}\n{checkpoint.text}".encode()
    if not key.public_key.verifies(message, signature):
        raise InvalidProofError(f"The signature of {shown(key.name)} on the checkpoint is false.", "bad-signature")
    return time


def _sized(name: str) -> bytes:
    if len(name.encode()) > 255:
        raise MalformedError(f"The name {shown(name)} has more than 255 bytes.")
    return bytes([len(name.encode())]) + name.encode()
