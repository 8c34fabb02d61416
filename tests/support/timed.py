"""timed.py FILE COMMAND...: runs a command, writes its processor seconds to the file, and ends with its status.

Unlike time(1), this counts orphans, such as PostgreSQL and the face workers of a killed daemon.
"""
import ctypes
import os
import signal
import sys

PR_SET_CHILD_SUBREAPER = 36

path, *command = sys.argv[1:]
if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0):
    sys.exit("timed: this kernel does not let a process adopt orphans")
try:
    child = os.posix_spawnp(command[0], command, os.environ, setsigdef=(signal.SIGPIPE, signal.SIGXFSZ))  # Python ignores both.
except OSError as error:
    sys.exit("it does not start: %s" % error)
signal.signal(signal.SIGABRT, lambda number, _: os.kill(child, number))  # tests/run asks a test that hangs for its stacks.
while (ended := os.wait())[0] != child:
    pass
with open(path, "w", encoding="utf-8") as file:
    print(os.times().children_user + os.times().children_system, file=file)
status = os.waitstatus_to_exitcode(ended[1])
sys.exit(status if status >= 0 else 128 - status)
