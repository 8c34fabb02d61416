"""A channel to each address, made again when the certificate, key or CA is renewed, or when the address has not answered."""
from __future__ import annotations

import contextlib
import math
import os
import pathlib
import ssl
import threading
import time
from typing import Iterable, Iterator

import grpc

from .errors import Error

OPTIONS = [
    ("grpc.enable_retries", 0),  # gRPC's own know nothing of reasons
    ("grpc.max_send_message_length", 64 << 20),
    ("grpc.max_receive_message_length", 256 << 20),
    ("grpc.keepalive_time_ms", 20000),  # finds a dead connection before the next traveller does
    ("grpc.keepalive_timeout_ms", 5000),
    ("grpc.http2.ping_timeout_ms", 5000),  # newer versions of grpcio wait this long for the ping's answer, by default a minute
    ("grpc.keepalive_permit_without_calls", 1),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.initial_reconnect_backoff_ms", 200),
    ("grpc.max_reconnect_backoff_ms", 2000),
    ("grpc.use_local_subchannel_pool", 1),  # or a new channel would inherit the connection of a failed one
]
# The age in seconds at which a channel without an answer is replaced. A slow handshake gets time to finish.
_REPLACED_AT = {grpc.StatusCode.UNAVAILABLE: 0.2, grpc.StatusCode.DEADLINE_EXCEEDED: 4.0}


class _Link:
    """A channel. Each running call is a user, and so is Channels until it replaces the channel.

    A failed channel would recover too late, because gRPC and TCP pause ever longer.
    """

    def __init__(self, channel: grpc.Channel, pair: list[bytes]) -> None:
        self.channel, self.pair, self.users = channel, pair, 1
        self.refused = False
        self.first_used = self.expires = math.inf

    def note(self, error: Error | None) -> None:
        self.expires = self.first_used + _REPLACED_AT.get(error.code, math.inf) if error and not error.reason else math.inf
        if error and (error.reason == "PEER_IDENTITY" or not error.reason and error.code is grpc.StatusCode.UNAVAILABLE):
            self.refused = True


class Channels:
    """files are the paths of the CA, the private key and the certificate."""

    def __init__(self, targets: Iterable[str], files: tuple[str, str, str]) -> None:
        self._files, self._lock, self._closed = [pathlib.Path(os.fsdecode(file)) for file in files], threading.RLock(), False
        self._stamp = self._stamp_files()
        self._ca, *self._newest = self._read_files()
        self._accepted = self._newest  # the last key and certificate that worked
        self._open = {target: self._connect(target, self._newest) for target in targets}
        self._former: set[_Link] = set()

    def __getitem__(self, target: str) -> grpc.Channel:
        return self._open[target].channel

    @contextlib.contextmanager
    def use(self) -> Iterator[dict[str, grpc.Channel]]:
        """The channels of the newest files, by address. No renewal closes them before the block ends."""
        with contextlib.ExitStack() as scope:
            yield {target: scope.enter_context(self._link(target)).channel for target in self._open}

    @contextlib.contextmanager
    def _link(self, target: str) -> Iterator[_Link]:
        """The channel to one address, which stays open until the block ends."""
        with self._lock:
            link = self._refresh(target)
            link.users += 1
            link.first_used = min(link.first_used, time.monotonic())
        try:
            yield link
        finally:
            self._release(link)

    def _needs_trial(self, target: str, return_after: float) -> bool:
        """Whether the address has a new pair that no service has accepted yet. A refused pair gets further trials."""
        with self._lock:
            link = self._open[target]
            if link.pair != self._newest and (link.refused or time.monotonic() - link.first_used >= return_after):
                self._replace(target, self._newest)
            return self._refresh(target).pair == self._newest != self._accepted

    def _accept(self, link: _Link) -> None:
        with self._lock:
            if link.pair == self._newest:
                self._accepted = link.pair

    def _refresh(self, target: str) -> _Link:
        self.renew(0)
        link = self._open[target]
        if link.refused and link.pair != self._accepted:
            self._replace(target, self._accepted)
        elif time.monotonic() >= link.expires:
            self._replace(target, link.pair)
        return self._open[target]

    def renew(self, grace: float) -> None:
        """Uses changed files once they fit each other. Former channels stay for grace seconds, and while they are in use."""
        with self._lock:
            try:
                stamp = self._stamp_files()
                if self._closed or stamp == self._stamp:
                    return
                (ca, key, cert), contents = self._files, self._read_files()
                ssl.create_default_context(cafile=ca).load_cert_chain(cert, key, password="")
                if stamp != self._stamp_files():
                    return  # the check may have seen other contents
            except OSError:
                return  # a renewal is half done
            self._stamp, self._ca, self._newest = stamp, contents[0], contents[1:]
            for target in self._open:
                self._replace(target, self._newest, grace)

    def close(self) -> None:
        with self._lock:
            self._closed = True
            links = [*self._open.values(), *self._former]
        for link in links:
            link.channel.close()

    def _replace(self, target: str, pair: list[bytes], grace: float = 0) -> None:
        if self._closed:
            return
        former, self._open[target] = self._open[target], self._connect(target, pair)
        self._former.add(former)
        timer = threading.Timer(grace, self._release, [former])
        timer.daemon = True
        timer.start()

    def _release(self, link: _Link) -> None:
        with self._lock:
            link.users -= 1
            if link.users:
                return
            self._former.remove(link)
        threading.Thread(target=link.channel.close, daemon=True).start()  # it waits for writes that may be stuck

    def _stamp_files(self) -> list[tuple[int, int, int]]:
        return [(status.st_ino, status.st_size, status.st_ctime_ns) for status in map(os.stat, self._files)]

    def _read_files(self) -> list[bytes]:
        return [file.read_bytes() for file in self._files]

    def _connect(self, target: str, pair: list[bytes]) -> _Link:
        # An office's http_proxy and https_proxy are for the web. Only grpc_proxy is meant for these calls.
        options = OPTIONS + [("grpc.enable_http_proxy", int(bool(os.environ.get("grpc_proxy"))))]
        return _Link(grpc.secure_channel(target, grpc.ssl_channel_credentials(self._ca, *pair), options), pair)
