"""The tests' connections by grpcio.

On a busy machine, grpcio 1.51 can fail its own connect() with EINVAL. The daemon has seen no call then, so a blocking
call is sent again. Futures and streams cannot be sent again, so they wait for the connection of a new channel."""
import functools

import grpc


def is_own_failure(error):
    return error.details().startswith("failed to connect") and error.details().endswith(": Invalid argument")


class Unary:
    """A method with one request and one response."""

    def __init__(self, channel, method):
        self.with_call = functools.partial(channel.complete, method.with_call)
        self.future = functools.partial(channel.begin, method.future)

    def __call__(self, request, **options):
        return self.with_call(request, **options)[0]


class Channel:
    """It is used like grpc.secure_channel. If it is patient, every call waits until there is a connection."""

    def __init__(self, target, credentials, options=(), patient=False):
        self.plain, self.patient = grpc.secure_channel(target, credentials, options), patient
        self.is_new = True  # until its first call has ended
        self.close = self.plain.close

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def unary_unary(self, *arguments, **named):
        return Unary(self, self.plain.unary_unary(*arguments, **named))

    def unary_stream(self, *arguments, **named):
        return functools.partial(self.begin, self.plain.unary_stream(*arguments, **named))

    def stream_stream(self, *arguments, **named):
        return functools.partial(self.begin, self.plain.stream_stream(*arguments, **named))

    def note_end(self):
        self.is_new = False

    def begin(self, method, request, **options):
        call = method(request, **{"wait_for_ready": self.patient or self.is_new, **options})
        if self.is_new and not call.add_callback(self.note_end):
            self.note_end()
        return call

    def complete(self, method, request, **options):
        try:
            return method(request, **{"wait_for_ready": self.patient, **options})
        except grpc.RpcError as error:
            if not is_own_failure(error):
                raise
            return method(request, **{**options, "wait_for_ready": True})
        finally:
            self.note_end()
