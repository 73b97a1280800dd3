"""What the hooks of all SDKs share: jobs, executions, and that no failure reaches the program."""

from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import functools
import inspect
import math
import os
import platform
import re
import sys
import threading
import time
import uuid
import weakref
from collections import Counter, deque
from contextvars import ContextVar
from pathlib import Path
from typing import Any, Callable, Iterable, Iterator, Mapping, NamedTuple, Sequence, TypeVar, cast

from . import _client
from ._events import time_text
from ._sender import Complete, Record, log
from ._secrets import for_log, without_secrets
from ._watch import watch
from .circuit import Circuit, Gate, Unsupported, qubits_of, result_hash, sha256

F = TypeVar("F", bound=Callable[..., Any])

#: Counts of a result that a record lists, the most frequent first.
_COUNTS_MAX = 64
#: Expectation values that a record lists.
_VALUES_MAX = 64
#: Results that a record has room for.
_BITS = re.compile("[01 ]{1,512}")
#: Longer sources are recorded by their hash.
_SOURCE_MAX = 20_000
_CIRCUITS_MAX = 256
#: An execution with more does not list them all. The hashes still tell its circuits apart.
_ANGLES_MAX = 1_000
_RECORDS_MAX = 1_000
_SETTINGS_MAX = 100
_TEXT_MAX = 1_000

_job: ContextVar["Job | None"] = ContextVar("qat_audit_job", default=None)
#: The jobs that run, for threads: they do not inherit the variable above.
_running: list["Job"] = []
_program: "Job | None" = None
_failures: set[str] = set()


@contextlib.contextmanager
def never_raise() -> Iterator[None]:
    """Logs each kind of failure once."""
    try:
        yield
    except Exception as error:  # noqa: BLE001
        kind = f"{type(error).__name__}: {error}"
        if kind not in _failures and len(_failures) < 100:
            _failures.add(kind)
            log.warning("A record is missing or incomplete: %s", for_log(kind))


class Job:
    """A hybrid job: one id for a classical program and what it runs on quantum computers."""

    def __init__(self, name: str, parent: "Job | None" = None) -> None:
        self.id = str(uuid.uuid4())
        self.name = name
        self.parent = parent
        self.executions = 0
        #: Hashes of what is recorded once for the whole job.
        self.recorded: set[str] = set()
        #: The newest ones. A long loop has too many for the memory.
        self.records: deque[Record] = deque(maxlen=_RECORDS_MAX)

    def record(self, kind: str, data: dict[str, Any], complete: Complete | None = None) -> None:
        self.records.append(_client.record(kind, self.id, {"job": self.id, **data}, complete))

    def start(self, began: float | None = None) -> None:
        """began: in seconds since 1970, if not now."""
        about = {"parent": self.parent.id} if self.parent else {}
        sdk = {"name": "python", "version": platform.python_version()}
        data = {"name": self.name[:_TEXT_MAX] or "(no name)", **about, "sdk": sdk}

        def complete(event: dict[str, Any]) -> None:
            if began is not None:
                event["time"] = time_text(began)
            if _client.is_changed():
                event["data"]["changed"] = True

        self.record("job.started", data, complete)

    def end(self, error: BaseException | None) -> None:
        self.record("job.ended", {**outcome_of(error, "error"), "executions": self.executions})

    def _repr_html_(self) -> str:
        return "".join(record._repr_html_() for record in self.records)


@contextlib.contextmanager
def hybrid_job(name: str) -> Iterator[Job]:
    """Records the start and the end of a job. What runs within belongs to it."""
    job = Job(name, _job.get())
    token = _job.set(job)
    _running.append(job)
    with never_raise():
        job.start()
    error: BaseException | None = None
    try:
        yield job
    except BaseException as raised:
        error = raised
        raise
    finally:
        _job.reset(token)
        _running.remove(job)
        with never_raise():
            job.end(error)
        # Without this, the frame and the error would keep each other alive.
        del error


def outcome_of(error: BaseException | None, member: str) -> dict[str, Any]:
    if error is None or (isinstance(error, SystemExit) and error.code in (None, 0)):
        return {"outcome": "success"}
    if isinstance(error, (KeyboardInterrupt, asyncio.CancelledError)):
        return {"outcome": "cancelled"}
    # What is left of a secret that was cut could not be recognised later.
    return {"outcome": "failure", member: without_secrets(f"{type(error).__name__}: {error}")[:_TEXT_MAX]}


def current_job(began: float | None = None) -> Job:
    """Outside of all jobs, the program itself is one. It starts with what it does first, which may have begun before."""
    global _program
    job = _job.get()
    if job is None and _running and threading.current_thread() is not threading.main_thread():
        job = _running[-1]
    if job is not None:
        return job
    if _program is None:
        script = Path(sys.argv[0]).name if sys.argv else ""
        _program = Job("notebook" if "ipykernel" in sys.modules else script if script not in ("", "-c") else "python")
        _program.start(began)
        _client.at_end.append(_end_program)
    return _program


def _end_program() -> None:
    if _program is not None:
        # Python keeps the error that ended a program here. A notebook goes on after errors.
        _program.end(None if hasattr(sys, "ps1") else getattr(sys, "last_value", None))


def audited(function: F) -> F:
    """Decorator: each call of the function is a hybrid job."""
    if inspect.iscoroutinefunction(function):

        @functools.wraps(function)
        async def call_async(*args: Any, **options: Any) -> Any:
            with hybrid_job(function.__qualname__):
                return await function(*args, **options)

        return cast(F, call_async)

    @functools.wraps(function)
    def call(*args: Any, **options: Any) -> Any:
        with hybrid_job(getattr(function, "__qualname__", type(function).__name__)):
            return function(*args, **options)

    return cast(F, call)


def settings(given: Any, prefix: str = "") -> dict[str, str | float | bool]:
    """Options by name, such as `resilience.zne.factors`. Only values that another run would have, too."""
    found: dict[str, str | float | bool] = {}
    if dataclasses.is_dataclass(given) and not isinstance(given, type):
        given = {field.name: getattr(given, field.name, None) for field in dataclasses.fields(given)}
    if not isinstance(given, Mapping):
        return found
    for key, value in given.items():
        name = f"{prefix}{key}"[:128]
        if isinstance(value, (bool, str)) or (isinstance(value, (int, float)) and abs(value) < 2**53):
            found[name] = short(value) if isinstance(value, str) else value
        elif isinstance(value, (int, float)):
            found[name] = str(value)
        elif isinstance(value, (list, tuple)) and all(isinstance(one, (str, int, float)) for one in value):
            found[name] = short(", ".join(map(str, value)))
        else:
            found.update(settings(value, f"{name}."))
    return {name: value for name, value in list(found.items())[:_SETTINGS_MAX] if value != ""}


def short(text: str) -> str:
    """Long texts by their hash."""
    return text if len(text) <= _TEXT_MAX else f"sha256:{sha256(text)}"


class Ran(NamedTuple):
    """A circuit that ran."""

    name: str | None
    read: Callable[[], Circuit]
    #: The circuit as the SDK writes it, for those that have no canonical text.
    text: Callable[[], str]
    #: Whether it has parameters, for which each run has its own values.
    has_parameters: bool = False


#: Executions whose result nobody has asked for.
_open: "weakref.WeakSet[Execution]" = weakref.WeakSet()


def _leave_all() -> None:
    for execution in list(_open):
        execution.left()


class Execution:
    """One call of a quantum computer or simulator. It is recorded when its result is there."""

    def __init__(
        self,
        *,
        provider: str,
        backend: dict[str, Any],
        submitted: float,
        options: Mapping[str, Any],
        circuits: Callable[[], Sequence[Ran]],
        results: Callable[[Any], list[dict[str, Any]]],
        provider_job: str | None = None,
        inputs: Callable[[], dict[str, str]] = dict,
        calibration: Callable[[Iterable[int]], dict[str, Any] | None] = lambda used: None,
        access: Callable[[], dict[str, str] | None] = lambda: None,
        usage: Callable[[], dict[str, Any]] = dict,
    ) -> None:
        """The functions are called in another thread, once the result is there.

        results: the `counts` and `shots` of each circuit, or its other results.
        inputs: what decides the results beside circuits and options, such as observables.
        access: `who` uses the machine, and the `credentialHash`, if it needs a credential.
        """
        self._job = current_job(submitted)
        self._job.executions += 1
        self._circuits = circuits
        self._calibration = calibration
        self._access = access
        self._results = results
        self._inputs = inputs
        self._usage = usage
        self._is_done = False
        self._error: BaseException | None = None
        self._process = os.getpid()
        self._options = options
        self._data: dict[str, Any] = {
            "provider": provider,
            "backend": backend,
            **({"providerJob": provider_job} if provider_job else {}),
            "submitted": time_text(submitted),
        }
        if _leave_all not in _client.at_end:
            # Before the program's own job ends.
            _client.at_end.insert(0, _leave_all)
        _open.add(self)

    def finished(self, result: Any) -> None:
        def complete(data: dict[str, Any]) -> None:
            found = self._results(result)
            data["resultHash"] = result_hash(found)
            first = found[0] if found else {}
            counts = first.get("counts") or {}
            if counts:
                data["shots"] = first.get("shots", sum(counts.values()))
                frequent = sorted(counts.items(), key=lambda item: (-item[1], item[0]))[:_COUNTS_MAX]
                if all(_BITS.fullmatch(bits) for bits, _ in frequent):
                    data["counts"] = dict(frequent)
            # As Qiskit, CUDA-Q and the others name them.
            values = _numbers_in(first.get("evs", first.get("expectation", first.get("values"))))
            if 0 < len(values) <= _VALUES_MAX:
                data["values"] = values

        self._record({"outcome": "success"}, complete)

    def failed(self, error: BaseException, is_final: bool = True) -> None:
        """is_final: whether the program cannot ask for the result again, as after a time-out."""
        self._error = error
        if is_final:
            self._record(outcome_of(error, "reason"))

    def left(self) -> None:
        """The program has ended, or dropped the job, without its result."""
        if self._process == os.getpid():
            self._record(outcome_of(self._error, "reason") if self._error else {"outcome": "unknown"})

    def _record(self, outcome: dict[str, Any], result: Callable[[dict[str, Any]], None] | None = None) -> None:
        if self._is_done:
            return
        self._is_done = True
        self._error = None
        _open.discard(self)
        finished = {} if outcome["outcome"] == "unknown" else {"finished": time_text()}

        def complete(event: dict[str, Any]) -> None:
            data = event["data"]
            options = dict(self._options)
            with never_raise():
                options.update(settings(self._inputs()))
            # Somebody could guess a short secret until the hash is the same.
            options = without_secrets(options)
            data.update(optionsHash=result_hash(options), options=options)
            if isinstance(options.get("shots"), int):
                data["shots"] = options["shots"]
            with never_raise():
                data["circuits"], gates = self._record_circuits()
                data.update(self._record_calibration(gates))
            with never_raise():
                access = self._access()
                if access:
                    self._record_once("access", {"backend": self._data["backend"]["name"], **access})
            if result is not None:
                with never_raise():
                    result(data)
            with never_raise():
                data.update(self._usage())

        with never_raise():
            self._job.record("execution", {**self._data, "circuits": [], **finished, **outcome}, complete)

    def _record_circuits(self) -> tuple[list[dict[str, Any]], Counter[int]]:
        """Returns what the execution says about its circuits, and the number of gates on each qubit that they use."""
        found = []
        gates: Counter[int] = Counter()
        angles = 0
        for name, read, text, has_parameters in self._circuits()[:_CIRCUITS_MAX]:
            about: dict[str, Any] = {"name": name[:_TEXT_MAX]} if name else {}
            try:
                circuit = read()
            except Exception as reason:  # noqa: BLE001
                if not isinstance(reason, Unsupported):
                    log.info("A circuit is recorded as the SDK writes it.", exc_info=True)
                with never_raise():
                    found.append({**about, **record_source(name or "circuit", text(), str(reason))})
                continue
            used: set[int] = set()
            for operation in circuit.operations:
                for qubit in qubits_of(operation):
                    used.add(qubit)
                    gates[qubit] += isinstance(operation, Gate)
            about.update(record_circuit(name or "circuit", circuit, has_parameters), qubits=sorted(used))
            angles += len(about.get("angles", []))
            if angles > _ANGLES_MAX:
                about.pop("angles", None)
            found.append(about)
        return found, gates

    def _record_calibration(self, gates: Counter[int]) -> dict[str, str]:
        """Once for each job, because a loop may run thousands of times between two calibrations."""
        calibration = self._calibration(gates)
        if not calibration or not calibration["qubits"]:
            return {}
        for qubit in calibration["qubits"]:
            qubit["gates"] = gates[qubit["qubit"]]
        return {
            "calibrationHash": self._record_once("qubits", {"backend": self._data["backend"]["name"], **calibration})
        }

    def _record_once(self, name: str, data: dict[str, Any]) -> str:
        """Returns the hash of the data."""
        found = result_hash(data)
        if found not in self._job.recorded:
            self._job.recorded.add(found)
            self._job.record(name, data)
        return found


def _numbers_in(value: Any) -> list[float]:
    """Of lists in lists. Empty if anything else is in them, such as amplitudes."""
    if isinstance(value, (list, tuple)):
        parts = [_numbers_in(part) for part in value]
        return [number for part in parts for number in part] if all(parts) else []
    return [value] if isinstance(value, (int, float)) and abs(value) < 2**53 else []


#: By the job that the program got for a run.
_executions: "weakref.WeakKeyDictionary[Any, Execution]" = weakref.WeakKeyDictionary()


def follow(job: Any, execution: Execution) -> None:
    """Records the execution when the program asks the job for its result."""
    _executions[job] = execution
    weakref.finalize(job, execution.left).atexit = False
    watch(job, "result", _around_result)


def _around_result(job: Any, result: Callable[..., Any], args: tuple[Any, ...], options: dict[str, Any]) -> Any:
    execution = _executions.get(job)
    try:
        found = result(*args, **options)
    except BaseException as error:
        if execution:
            with never_raise():
                # After a time-out, the program may ask again.
                execution.failed(error, is_final=_has_ended(job))
        raise
    if execution:
        if found is None:
            with never_raise():
                execution.failed(RuntimeError("The job has no result."), is_final=_has_ended(job))
        else:
            execution.finished(found)
    return found


def _has_ended(job: Any) -> bool:
    if hasattr(job, "in_final_state"):
        return bool(job.in_final_state())
    return not hasattr(job, "state") or job.state() in ("COMPLETED", "FAILED", "CANCELLED")


def submit(execution: Callable[[Any, float], Execution], run: Callable[..., Any], *args: Any, **options: Any) -> Any:
    """Runs what returns a job, whose result comes later.

    execution: gets the job, or None if there is none, and when it was submitted.
    """
    submitted = time.time()
    try:
        job = run(*args, **options)
    except BaseException as error:
        with never_raise():
            execution(None, submitted).failed(error)
        raise
    with never_raise():
        follow(job, execution(job, submitted))
    return job


@contextlib.contextmanager
def recording(execution: Callable[[], Execution]) -> Iterator[Callable[[Any], None]]:
    """Records what runs within, which hands over its result."""
    made: Execution | None = None
    with never_raise():
        made = execution()

    def finished(result: Any) -> None:
        if made:
            made.finished(result)

    try:
        yield finished
    except BaseException as error:
        if made:
            made.failed(error)
        raise


def call(execution: Callable[[], Execution], run: Callable[..., Any], *args: Any, **options: Any) -> Any:
    """Runs what returns its result at once."""
    with recording(execution) as finished:
        result = run(*args, **options)
        finished(result)
    return result


def counts_of(shots: Any) -> dict[str, int]:
    """Counts the rows of an array of digits. NumPy does it fast, and lets the program go on meanwhile."""
    import numpy as np

    digits = np.ascontiguousarray(np.asarray(shots, np.uint8) + ord("0"))
    if digits.size == 0:
        return {}
    texts, times = np.unique(digits.view(f"S{digits.shape[1]}").ravel(), return_counts=True)
    return {text.decode("latin-1"): count for text, count in zip(texts.tolist(), times.tolist())}


#: Circuits that this program has recorded, by name and hash.
_recorded: set[tuple[str, str]] = set()
#: The first circuit of those that differ only in their angles, by name and hash of the text without angles.
_first: dict[tuple[str, str], str] = {}


def record_circuit(name: str, circuit: Circuit, has_parameters: bool = False) -> dict[str, Any]:
    """Records a version of a circuit, once for each program. Returns its hashes.

    A loop may run a circuit thousands of times, with other angles each time. These runs share one version, whose source
    has inputs in the place of angles, and `angles` has the values for them.
    """
    canonical = circuit.canonical_hash()
    angles = circuit.angles()
    if angles:
        source = circuit.qasm(has_inputs=True)
        hashes = {"sourceHash": sha256(source)}
        key = (name, hashes["sourceHash"])
        if has_parameters or key in _recorded or _first.setdefault(key, canonical) != canonical:
            reason = "Its angles are inputs. Each run has its own."
            _record_version(name, hashes, source, lambda: {"beyond": reason, "figures": circuit.figures()})
            return {**hashes, "canonicalHash": canonical, "angles": angles}
    source = circuit.qasm()
    hashes = {"sourceHash": sha256(source), "canonicalHash": canonical}
    _record_version(name, hashes, source, lambda: {"figures": circuit.figures()})
    return hashes


def record_source(name: str, source: str, reason: str) -> dict[str, str]:
    """Records a circuit that has no canonical text."""
    hashes = {"sourceHash": sha256(source)}
    _record_version(name, hashes, source, lambda: {"beyond": without_secrets(reason)[:_TEXT_MAX]})
    return hashes


def _record_version(name: str, hashes: dict[str, str], source: str, about: Callable[[], dict[str, Any]]) -> None:
    key = (name, hashes["sourceHash"])
    if key not in _recorded:
        _recorded.add(key)
        data = {**hashes, **about(), **({"source": source} if len(source) <= _SOURCE_MAX else {})}
        _client.record("circuit.version", name[:_TEXT_MAX], data, event_id=f"circuit:{result_hash([name, data])}")


def transpiled(before: Ran, after: Ran, passes: list[dict[str, Any]]) -> None:
    """Records which passes turned one circuit into another."""

    def complete(event: dict[str, Any]) -> None:
        name = before.name or "circuit"
        try:
            hashes = record_circuit(name, before.read(), before.has_parameters)
        except Unsupported as reason:
            hashes = record_source(name, before.text(), str(reason))
        event["data"]["sourceHash"] = hashes["sourceHash"]
        with contextlib.suppress(Unsupported):
            circuit = after.read()
            # The hash by which runs name it.
            event["data"]["transpiledHash"] = (
                sha256(circuit.qasm(has_inputs=True)) if after.has_parameters else circuit.canonical_hash()
            )

    current_job().record("transpilation", {"sourceHash": "", "passes": passes[:_CIRCUITS_MAX]}, complete)


def probability(value: float | None) -> float | None:
    """What providers call an error may be a little outside of 0 to 1, or not known."""
    return None if value is None or math.isnan(value) else min(1.0, max(0.0, float(value)))
