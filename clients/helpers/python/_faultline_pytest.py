"""The plugin through which pytest shows the progress of a hunt, and the gaps of a test that has passed.

pytest loads it in every project. So it does not import the package faultline, which a copied faultline.py may hide.
"""

from __future__ import annotations

import contextlib
import os
from typing import Any, TextIO

# The name of the section of a test's report. pytest-xdist passes sections on to the process that prints the summary.
_GAPS = "faultline gaps"

_terminal: TextIO | None = None
_test: Any = None
# Whether pytest's line with the name of the test still lacks its end.
_line_is_open = False


def pytest_configure(config: Any) -> None:
    """Keeps a copy of standard error, which pytest does not capture at this time."""
    global _terminal
    if _terminal and not _terminal.closed:  # a test has started another pytest in this process
        return
    with contextlib.suppress(OSError):  # standard error may be closed
        _terminal = os.fdopen(os.dup(2), "w", errors="replace")
        config.add_cleanup(_terminal.close)


def pytest_runtest_protocol(item: Any) -> None:
    global _test, _line_is_open
    _test = item
    _line_is_open = True


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """Lists the gaps. They are no warnings, since many projects turn warnings into failures."""
    for report in terminalreporter.getreports("passed"):
        for title, text in report.sections:
            if _GAPS in title:
                terminalreporter.section(f"faultline: gaps of {report.nodeid}", yellow=True)
                terminalreporter.line(text)


def in_test() -> bool:
    return _test is not None and _terminal is not None and not _terminal.closed


def show(text: str) -> None:
    """Prints a text at once, although pytest captures the output of the test."""
    global _line_is_open
    if _line_is_open:
        text = f"\n[faultline] {_test.nodeid}\n{text}"
    _line_is_open = False
    print(text, file=_terminal, flush=True)


def add_gaps(gaps: list[str]) -> None:
    _test.add_report_section("call", _GAPS, "\n".join(gaps))
