"""A line between two machines, which a game can cut."""
import contextlib
import select
import socket
import threading


class Line:
    """Forwards connections on loopback. Once it has brought `left` more bytes to those who called, it is cut."""

    def __init__(self, place, family, address):
        self.family, self.address, self.left = family, address, float("inf")
        self.listener, self.ends, self.is_closing = socket.create_server(("127.0.0.1", 0)), {}, False
        self.port, self.lock = self.listener.getsockname()[1], threading.Lock()
        self.thread = threading.Thread(target=self.forward)
        self.thread.start()
        place.addCleanup(self.close)

    def close(self):
        self.is_closing = True
        self.listener.shutdown(socket.SHUT_RD)  # wakes the thread
        self.thread.join()
        self.cut()
        self.listener.close()

    def cut(self, after=0):
        with self.lock:
            self.left = after
            while self.ends and not after:
                self.hang_up(next(iter(self.ends)))

    @contextlib.contextmanager
    def interrupted(self):
        left = self.left
        self.cut()
        yield
        self.cut(left)

    def hang_up(self, one):
        other, _ = self.ends.pop(one)
        del self.ends[other]
        for end in (one, other):
            with end, contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)  # a close alone would wait for the thread's select

    def connect(self):
        caller, called = self.listener.accept()[0], socket.socket(self.family)
        self.ends.update({caller: (called, False), called: (caller, True)})
        for one in (caller, called)[:1 + (self.family == socket.AF_INET)]:
            one.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if not self.left or called.connect_ex(self.address):
            self.hang_up(caller)

    def carry(self, one):
        other, is_answer = self.ends[one]
        try:
            data = one.recv(min(self.left, 1 << 16) if is_answer else 1 << 16)
            other.sendall(data)
        except OSError:
            data = b""
        self.left -= len(data) * is_answer
        if not data:
            self.hang_up(one)
        while self.ends and not self.left:
            self.hang_up(next(iter(self.ends)))

    def forward(self):
        while not self.is_closing:
            with contextlib.suppress(OSError, ValueError):  # an end was closed meanwhile
                for one in select.select([self.listener, *self.ends], [], [], 0.1)[0]:
                    with self.lock:
                        if one is self.listener:
                            self.connect()
                        elif one in self.ends:
                            self.carry(one)
