"""`biomatch try`, started as a user starts it."""
import json
import os
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness import BUILD, WAIT, wait_for

SAMPLES = Path(BUILD).parent / "samples"
TRY = (BUILD + "/biomatch", "try")


class Tried(unittest.TestCase):
    """Has a home with an awkward name, and one running trial in it."""

    @classmethod
    def setUpClass(cls):
        cls.dir = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="biomatch-try-"))).resolve()
        cls.home = cls.dir / "Ann O'Neil \"$x\" \\ #1"
        cls.home.mkdir()
        unwanted = ("XDG_", "BIOMATCH_", "BROWSER", "DISPLAY", "WAYLAND_", "SSH_", "HF_H", "HUGGINGFACE_")
        cls.environment = {name: value for name, value in os.environ.items() if not name.startswith(unwanted)}
        cls.environment |= {"HOME": str(cls.home), "BIOMATCH_LIVENESS_MIRROR": "none"}
        cls.process, cls.about, cls.said = cls.start()

    @classmethod
    def start(cls, *arguments):
        """Returns the process, its description of itself, and the file of its other output."""
        place = Path(tempfile.mkdtemp(dir=cls.dir))
        with open(place / "out", "w") as out, open(place / "said", "w") as said:
            process = subprocess.Popen([*TRY, "--json", *arguments], env=cls.environment, cwd=cls.dir, stdout=out, stderr=said)
        cls.addClassCleanup(cls.stop, process)
        wait_for(lambda: (place / "out").read_text().endswith("\n") or process.poll() is not None, "the trial")
        printed = (place / "out").read_text()
        assert '"url"' in printed, printed + (place / "said").read_text()
        return process, json.loads(printed), place / "said"

    @staticmethod
    def stop(process):
        if process.returncode is None:
            process.send_signal(signal.SIGINT)
            try:
                assert process.wait(WAIT) == 0, process.returncode
            finally:
                process.kill()
