"""A channel to each address, made again when the certificate, key or CA is renewed."""
from __future__ import annotations

import contextlib
import os
import pathlib
import ssl
import threading
from typing import Iterable, Iterator

import grpc

OPTIONS = [
    ("grpc.enable_retries", 0),  # gRPC's own know nothing of reasons
    ("grpc.max_send_message_length", 21 << 20),
    ("grpc.max_receive_message_length", 32 << 20),
    ("grpc.keepalive_time_ms", 20000),  # finds a dead connection before the next traveller does
    ("grpc.keepalive_timeout_ms", 5000),
    ("grpc.http2.ping_timeout_ms", 5000),  # newer versions of grpcio wait this long for the ping's answer, by default a minute
    ("grpc.keepalive_permit_without_calls", 1),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.initial_reconnect_backoff_ms", 200),
    ("grpc.max_reconnect_backoff_ms", 2000),
]


class _Generation:
    """The channels of one version of the files. Each running call is a user, and so is Channels until a renewal."""

    def __init__(self, channels: dict[str, grpc.Channel]) -> None:
        self.channels, self.users = channels, 1

    def close(self) -> None:
        for channel in self.channels.values():
            channel.close()


class Channels:
    """files are the paths of the CA, the private key and the certificate."""

    def __init__(self, targets: Iterable[str], files: tuple[str, str, str]) -> None:
        self._files, self._lock, self._closed = [pathlib.Path(os.fsdecode(file)) for file in files], threading.RLock(), False
        self._stamp = self._stamp_files()
        self._open = self._connect(targets)
        self._former: set[_Generation] = set()

    def __getitem__(self, target: str) -> grpc.Channel:
        return self._open.channels[target]

    @contextlib.contextmanager
    def use(self) -> Iterator[dict[str, grpc.Channel]]:
        """The channels of the newest files, by address. No renewal closes them before the block ends."""
        self.renew(0)
        with self._lock:
            generation = self._open
            generation.users += 1
        try:
            yield generation.channels
        finally:
            self._release(generation)

    def renew(self, grace: float) -> None:
        """Uses changed files once they fit each other. Former channels stay for grace seconds, and while they are in use."""
        with self._lock:
            former = self._open
            try:
                stamp = self._stamp_files()
                if self._closed or stamp == self._stamp:
                    return
                ca, key, cert = self._files
                ssl.create_default_context(cafile=ca).load_cert_chain(cert, key, password="")
                self._open, self._stamp = self._connect(former.channels), stamp
                self._former.add(former)
            except OSError:
                return  # a renewal is half done
        timer = threading.Timer(grace, self._release, [former])
        timer.daemon = True
        timer.start()

    def close(self) -> None:
        with self._lock:
            self._closed = True
            generations = [self._open, *self._former]
        for generation in generations:
            generation.close()

    def _release(self, generation: _Generation) -> None:
        with self._lock:
            generation.users -= 1
            if generation.users:
                return
            self._former.remove(generation)
        generation.close()

    def _stamp_files(self) -> list[tuple[int, int, int]]:
        return [(status.st_ino, status.st_size, status.st_ctime_ns) for status in map(os.stat, self._files)]

    def _connect(self, targets: Iterable[str]) -> _Generation:
        credentials = grpc.ssl_channel_credentials(*(file.read_bytes() for file in self._files))
        # An office's http_proxy and https_proxy are for the web. Only grpc_proxy is meant for these calls.
        options = OPTIONS + [("grpc.enable_http_proxy", int(bool(os.environ.get("grpc_proxy"))))]
        return _Generation({target: grpc.secure_channel(target, credentials, options) for target in targets})
