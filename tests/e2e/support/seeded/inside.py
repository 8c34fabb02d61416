"""A whole daemon inside the test's process, from the product's own objects. Only its face workers are replaced (inside.h)."""
import contextlib
import ctypes
import functools
import signal
from ctypes import POINTER, c_bool, c_char_p, c_double, c_int, c_size_t, c_void_p

from messages import rpc_status
from seeded.faces import Drawings
from seeded.sites import CALLERS, PROGRAMS, Player, State

TEXT = ctypes.create_string_buffer(1 << 20)


class Answer(ctypes.Structure):
    _fields_ = [("data", c_void_p), ("len", c_size_t), ("status", c_int)]


@functools.cache
def library():
    loaded = ctypes.CDLL(PROGRAMS + "/inside.so")
    for name, (result, *arguments) in {
        "open": (c_void_p, c_char_p, c_char_p, c_void_p, c_char_p), "close": (None, c_void_p), "kill": (None, c_void_p, c_int),
        "tick": (None, c_void_p), "hurry": (None, c_void_p), "reload": (None, c_void_p, c_char_p),
        "look": (None, c_void_p, c_void_p), "is_ready": (c_bool, c_void_p), "metrics": (c_int, c_void_p, c_char_p, c_size_t),
        "fsck": (c_bool, c_void_p, c_char_p), "send": (POINTER(Answer), c_void_p, c_char_p, c_char_p, c_char_p, c_size_t),
        "await": (c_bool, POINTER(Answer), c_int), "release": (None, POINTER(Answer)),
    }.items():
        function = getattr(loaded, "inside_" + name)
        function.restype, function.argtypes = result, arguments
    return loaded


@contextlib.contextmanager
def second_signal():
    """Ends a leader's wait for a standby that cannot come. The daemon looks for the signal on this thread."""
    before = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    signal.raise_signal(signal.SIGTERM)
    try:
        yield
    finally:
        signal.sigtimedwait([signal.SIGTERM], 0)
        signal.pthread_sigmask(signal.SIG_SETMASK, before)


class Inside(Player):
    faces = Drawings
    first_pause = 0.0006

    def open(self):
        pair = self.place.pair
        peer = pair.follower.daemon if pair.is_whole() else None
        daemon = library().inside_open(self.path("biomatchd.yaml").encode(), self.path("log").encode(), peer, TEXT)
        assert daemon, "%s did not start: %s" % (self.name, TEXT.value.decode())
        return daemon

    def close(self, daemon, how):
        if how == signal.SIGKILL:
            library().inside_kill(daemon, 0)
        pair = self.place.pair
        with contextlib.ExitStack() as stack:
            # Only a leader that stops in order has something left to send. Others would wait for the peer to hang up.
            for line in pair.lines() if pair.kind == "standby" and (self is pair.follower or how == signal.SIGKILL) else ():
                stack.enter_context(line.interrupted())
            if pair.kind == "standby" and not (pair.is_whole() and pair.follower.daemon):
                stack.enter_context(second_signal())
            library().inside_close(daemon)

    def die_over(self, moment, rpc, fields):
        library().inside_kill(self.daemon, moment)
        self.call(rpc, **fields)
        self.stop(signal.SIGKILL)

    def transmit(self, who, path, request):
        call = library().inside_send(self.daemon, path.encode(), CALLERS.get(who, who).encode(), request, len(request))

        def answer():
            if not library().inside_await(call, 50):
                self.place.until(lambda: library().inside_await(call, 50), path)
            ended = call.contents
            status, data = ended.status, ctypes.string_at(ended.data, ended.len)
            library().inside_release(call)
            return rpc_status.parse(data).reason if status else data
        return answer

    def tick(self):
        library().inside_tick(self.daemon)

    def hurry(self):
        library().inside_hurry(self.daemon)

    def reload(self):
        library().inside_reload(self.daemon, self.path("biomatchd.yaml").encode())

    def fsck(self):
        assert library().inside_fsck(self.daemon, TEXT), "the check at %s: %s" % (self.name, TEXT.value.decode())
        return TEXT.value.decode()

    def metrics_page(self):
        assert not library().inside_metrics(self.daemon, TEXT, len(TEXT))
        return TEXT.value.decode()

    def look(self):
        figures = (c_double * len(State._fields))()
        library().inside_look(self.daemon, figures)
        return State(*figures)

    def is_ready(self):
        return library().inside_is_ready(self.daemon)
