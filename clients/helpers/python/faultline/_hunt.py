"""Runs `faultline hunt` from a test."""

from __future__ import annotations

import contextlib
import inspect
import json
import os
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

from faultline._client import Client

# Seconds in which an interrupted hunt must have removed its containers.
_CLEANUP_TIME = 60
# This variable is set in the programs that a hunt starts.
_INSIDE_HUNT = "FAULTLINE_INSIDE_HUNT"
# The lines of progress begin with this. The other lines of the command's standard error explain a failure.
_PROGRESS = "[faultline] "


class HuntError(Exception):
    """The hunt could not be performed, for example because Docker is missing."""


def hunt(
    program: type[Client] | str,
    *,
    system: str,
    version: str | Mapping[str, str] = "",
    image: str | Mapping[str, str] = "",
    only: Sequence[str] = (),
    time: str = "",
    known: str | os.PathLike[str] = "",
    args: Sequence[str] = (),
) -> dict[str, Any]:
    """Searches a program for bugs. Raises AssertionError unless it is valid, and otherwise returns hunt.json.

    Args:
        program: a subclass of Operations, Lock or Cache at the top level of a module, or a shell command.
            It runs in other processes, which do not have the test's fixtures and mocks.
        system: such as "postgres" or "redis+postgres".
        version: that of the store, or of each store by its name.
        image: your own container image of the store, or of each store by its name.
        only: the operations to test, as a finding prints them.
        time: how long to search at most, such as "5m".
        known: a file of accepted findings.
        args: further flags of `faultline hunt`.
    """
    __tracebackhide__ = True  # pytest then ends its traceback in the test
    if os.environ.get(_INSIDE_HUNT):
        raise HuntError("hunt() was called while the program was imported; call it within a test function")
    repeated = {"system": system, "version": version, "image": image, "known": os.fspath(known), "args": args}
    flags = {
        "client": program if isinstance(program, str) else _command_for(program),
        "system": system,
        "version": _by_store(version),
        "image": _by_store(image),
        "only": only if isinstance(only, str) else ",".join(only),
        "for": time,
        "known": os.fspath(known),
        "caller": "python:" + _as_source(program, repeated),
    }
    given = [f"--{name}={value}" for name, value in flags.items() if value]
    code, output, errors = _run([_executable(), "hunt", *given, *args])
    if code not in (0, 1, 2) or not output:
        raise HuntError(errors or f"faultline has ended with the exit code {code}")
    result: dict[str, Any] = json.loads(output)
    if code != 0:
        raise AssertionError(result["text"])
    print(result["text"])
    if result["gaps"]:
        _show_gaps(result["gaps"])
    return result


def run_command() -> None:
    """Replaces this process by the command faultline."""
    os.execv(_executable(), ["faultline", *sys.argv[1:]])


def _executable() -> str:
    return str(Path(__file__).parent / "bin" / "faultline")


def _by_store(value: str | Mapping[str, str]) -> str:
    if isinstance(value, Mapping):
        return ",".join(f"{store}={own}" for store, own in value.items())
    return value


def _as_source(program: type[Client] | str, keywords: Mapping[str, object]) -> str:
    """Returns the arguments of a call, as a test would write them."""
    first = repr(program) if isinstance(program, str) else program.__qualname__
    others = [f"{name}={json.dumps(value, default=str)}" for name, value in keywords.items() if value]
    return ", ".join([first, *others])


def _command_for(program: type[Client]) -> str:
    if not isinstance(program, type) or "<locals>" in program.__qualname__:
        raise HuntError(f"other processes cannot import {program!r}; pass a class at the top level of a module")
    file = Path(inspect.getfile(program)).absolute()
    path = file.parent if file.stem == "__init__" else file.with_suffix("")
    names = tuple(program.__module__.split("."))
    if path.parts[-len(names) :] != names:  # as with __main__
        names = (path.name,)
    command = [_short(Path(sys.executable)), "-m", "faultline", ".".join(names) + ":" + program.__qualname__]
    root = path.parents[len(names) - 1]
    if root != Path.cwd():
        command.append(_short(root))
    return shlex.join(command)


def _short(path: Path) -> str:
    return str(path.relative_to(Path.cwd()) if path.is_relative_to(Path.cwd()) else path)


def _run(command: list[str]) -> tuple[int, bytes, str]:
    """Returns the exit code and both outputs. The command stops if its input ends, so it cannot outlive the test."""
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path), _INSIDE_HUNT: "1"}
    with tempfile.TemporaryFile() as output:
        pipe = subprocess.PIPE
        process = subprocess.Popen(command, stdin=pipe, stdout=output, stderr=pipe, env=environment)
        try:
            errors = _follow(process.stderr or [])
        except BaseException:  # Ctrl-C, or the timeout of a test
            _show(_PROGRESS + "stopping the hunt, and removing its containers")
            _finish(process)
            output.seek(0)
            with contextlib.suppress(ValueError):  # a hunt that had not begun has no result
                _show(json.load(output)["text"])
            raise
        _finish(process)
        output.seek(0)
        return process.returncode, output.read(), errors


def _follow(lines: Iterable[bytes]) -> str:
    """Shows the lines of progress as they come, and returns the other lines."""
    errors = []
    for line in lines:
        text = line.decode(errors="replace").rstrip()
        if text.startswith(_PROGRESS):
            _show(text)
        else:
            errors.append(text)
    return "\n".join(errors).strip()


def _finish(process: subprocess.Popen[bytes]) -> None:
    """Ends the input of the command, and waits for its end."""
    try:
        process.communicate(timeout=_CLEANUP_TIME)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()
        _show(_PROGRESS + "the hunt did not stop in time; `faultline doctor` lists the containers that it has left")


def _plugin() -> Any:
    """Returns the plugin for pytest if a test is running under it, and otherwise None."""
    plugin = sys.modules.get("_faultline_pytest")
    return plugin if plugin and plugin.in_test() else None


def _show(text: str) -> None:
    if plugin := _plugin():
        plugin.show(text)
    else:
        print(text, file=sys.stderr, flush=True)


def _show_gaps(gaps: list[str]) -> None:
    if plugin := _plugin():
        plugin.add_gaps(gaps)
    else:
        _show("\n".join(_PROGRESS + gap for gap in gaps))
