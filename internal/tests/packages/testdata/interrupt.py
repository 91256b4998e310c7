"""Runs a test runner on a terminal, presses Ctrl-C at the first finding, and prints what the terminal shows."""

import os
import pty
import re
import signal
import sys

# The shell outlives the runner, as that of a user does. Otherwise the terminal would close.
SHELL = 'trap : INT; "$@"; echo "the runner has ended with $?"; exec sleep 90'

shell, terminal = pty.fork()
if shell == 0:
    os.execvp("sh", ["sh", "-c", SHELL, "sh", *sys.argv[1:]])
shown = b""


def read_until(pattern: bytes) -> None:
    global shown
    while not re.search(pattern, shown):
        more = os.read(terminal, 4096)
        if not more:
            sys.exit("the terminal has closed")
        shown += more


try:
    read_until(rb"\[faultline\] .* bug, 1-")
    os.write(terminal, b"\x03")
    read_until(rb"summary: .*\n")
    read_until(rb"the runner has ended with \d+")
finally:
    print(shown.decode(errors="replace"))
    os.kill(shell, signal.SIGTERM)
