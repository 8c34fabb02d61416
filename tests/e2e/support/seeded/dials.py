"""The settings by which a game steers its daemons. dials.h explains them."""
import ctypes
import mmap
import os
import tempfile

ENDLESS = 1 << 60
NUMBERS = ("shift_ms", "wrong_ms", "moves", "is_former", "holds_second", "pauses_backup", "disk_left", "disk_size", "page_size", "resumed",
           "budget", "spoiled_bit")


class Dials(ctypes.Structure):
    _fields_ = [*((name, ctypes.c_int64) for name in NUMBERS), ("spoiled", ctypes.c_char * 32), ("disk", ctypes.c_char * 256)]

    def reset(self):
        ctypes.memset(ctypes.byref(self), 0, ctypes.sizeof(self))
        self.moves, self.budget = ENDLESS, 256


_file = tempfile.NamedTemporaryFile(prefix="biomatch-dials-", dir="/dev/shm")
_file.truncate(ctypes.sizeof(Dials))
os.environ["SEEDED_DIALS"] = _file.name
dials = Dials.from_buffer(mmap.mmap(_file.fileno(), 0))
