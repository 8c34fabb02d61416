"""What an operator sees: the live page in Chromium, and a program in a terminal."""
import contextlib
import fcntl
import json
import os
import pty
import re
import select
import struct
import subprocess
import termios
import time

from harness import BUILD, ROOT, WAIT, run

LOOKS = BUILD + "/page"


def look_at(daemon, verdict, *only, looks=LOOKS):
    """What Chromium shows of a daemon once the page has come to the verdict; pictures of it go to the folder looks."""
    os.makedirs(looks, exist_ok=True)
    done = run("node", os.path.join(ROOT, "tests/e2e/support/page.mjs"), "http://127.0.0.1:%d/" % daemon.ops_port(),
               looks, str(WAIT), verdict, *only)
    assert done.returncode == 0, done.stderr
    return {look["name"]: look for look in json.loads(done.stdout)}


class Terminal:
    """A program in a terminal, and all that it wrote."""

    def __init__(self, case, *command, columns=80):
        self.controller, device = pty.openpty()
        case.addCleanup(os.close, self.controller)
        fcntl.ioctl(device, termios.TIOCSWINSZ, struct.pack("HHHH", 24, columns, 0, 0))
        self.process = subprocess.Popen(command, stdin=device, stdout=device, stderr=device,
                                        env={**os.environ, "TERM": "xterm-256color"}, start_new_session=True)
        case.addCleanup(lambda: self.process.poll() is None and (self.process.kill(), self.process.wait()))
        os.close(device)
        self.raw = ""

    def text(self):
        """What was written, each way of moving the cursor being a space."""
        return re.sub(r"\s+", " ", re.sub(r"\x1b(\[[0-9;?]*[A-Za-z]|\([B0]|[=>78])", " ", self.raw))

    def read(self):
        if select.select([self.controller], [], [], 0.1)[0]:
            with contextlib.suppress(OSError):  # the program has ended
                self.raw += os.read(self.controller, 65536).decode(errors="replace")

    def wait_for(self, pattern):
        end = time.monotonic() + WAIT
        while not re.search(pattern, self.text()):
            if time.monotonic() > end:
                raise AssertionError("waited in vain for %s in: %s" % (pattern, self.text()))
            self.read()

    def show(self, pattern):
        """Has the screen read and drawn anew, whole, until it shows the pattern."""
        end = time.monotonic() + WAIT
        while not re.search(pattern, self.text()):
            if time.monotonic() > end:
                raise AssertionError("waited in vain for %s in: %s" % (pattern, self.text()))
            self.raw = ""
            self.press(" \f")
            while re.search(r"FAILED .* 0 $", self.text()) is None and time.monotonic() < end:
                self.read()

    def press(self, key):
        os.write(self.controller, key.encode())

    def end(self):
        while self.process.poll() is None:
            self.read()
        self.read()
        return self.process.returncode
