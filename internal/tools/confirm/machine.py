"""Servers as child processes on loopback, and real file systems whose power can be cut."""

import contextlib
import fcntl
import os
import signal
import socket
import struct
import subprocess
import tempfile
import time
from pathlib import Path

# FS_IOC_SHUTDOWN with this flag stops all writes to the device at once. xfstests cut the power in this way.
SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2
# mkfs.xfs refuses less than 300 MB, and etcd reserves 128 MB for its logs. The image is a sparse file.
IMAGE_BYTES = 1 << 30
# A JVM on a busy machine needs this many seconds to start.
PATIENCE = 60


class NotTested(Exception):
    """The experiment could not be performed, so it says nothing about the defect."""


def wait_for(what, condition, seconds=PATIENCE, pause=0.02):
    """Returns the first true result of condition. A connection that fails counts as false."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            result = condition()
            if result:
                return result
        time.sleep(pause)
    raise NotTested(f"waited {seconds} s for {what}")


def free_ports(count):
    with contextlib.ExitStack() as stack:
        listeners = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [listener.getsockname()[1] for listener in listeners]


class Connection:
    """A TCP connection to a port on loopback."""

    def __init__(self, port, timeout=10):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")

    def read(self, count):
        data = self.input.read(count)
        if len(data) < count:
            raise ConnectionError("the server has closed the connection")
        return data

    def line(self):
        data = self.input.readline()
        if not data:
            raise ConnectionError("the server has closed the connection")
        return data.decode().rstrip("\r\n")


class Server:
    """A program that can be started many times. Its output is kept outside its data folder."""

    def __init__(self, machine, command):
        self.command = [str(word) for word in command]
        self.log_file = machine.folder() / "log"
        self.process = None
        machine.cleanup.callback(self.stop)

    def start(self, wrapper=(), flags=()):
        command = [*wrapper, *self.command, *flags]
        with self.log_file.open("wb") as log:
            self.process = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True
            )

    def running(self):
        return self.process is not None and self.process.poll() is None

    def send_signal(self, number):
        if self.running():
            os.killpg(self.process.pid, number)

    def stop(self, number=signal.SIGKILL):
        if self.running():
            self.send_signal(number)
            self.process.wait(PATIENCE)

    def log(self):
        return self.log_file.read_text(errors="replace")

    def exits_with(self, message, answers):
        """Starts the server, and reports whether it exits with the message before answers() is true."""
        self.start()
        wait_for("the server to answer or exit", lambda: not self.running() or answers())
        return self.has_exited_with(message)

    def has_exited_with(self, message):
        if self.running():
            return False
        if message not in self.log():
            raise NotTested(f"the server has exited for another reason: {self.log()[-500:]}")
        return True


class Disk:
    """A new ext4 or XFS with default options, in a loop image."""

    def __init__(self, machine):
        self.image = machine.folder() / "image"
        self.path = machine.folder()
        with self.image.open("wb") as image:
            image.truncate(IMAGE_BYTES)
        run(f"mkfs.{machine.file_system}", "-q", self.image)
        self.mount()
        machine.cleanup.callback(self.unmount)

    def mount(self):
        run("mount", "-o", "loop", self.image, self.path)

    def unmount(self):
        if self.path.is_mount():
            run("umount", self.path)

    def settle(self):
        """Makes everything durable, as half a minute without writes would."""
        run("sync", "--file-system", self.path)

    def cut_power(self, *servers):
        """Stops the servers and then the disk. So no server sees an error, or answers after the cut."""
        folder = os.open(self.path, os.O_RDONLY)
        for server in servers:
            server.send_signal(signal.SIGKILL)
        fcntl.ioctl(folder, SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
        os.close(folder)
        for server in servers:
            server.stop()
        run("umount", self.path)
        self.mount()


def run(*command):
    result = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE, check=False)
    if result.returncode != 0:
        raise NotTested(f"{command[0]} has failed: {result.stderr.strip()}")


class Machine:
    """Owns the folders, disks and servers of one attempt. They end with the ExitStack cleanup."""

    def __init__(self, cleanup, program, file_system):
        self.cleanup = cleanup
        self.program = program
        self.file_system = file_system

    def folder(self):
        return Path(self.cleanup.enter_context(tempfile.TemporaryDirectory(prefix="confirm-")))
