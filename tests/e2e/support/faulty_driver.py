"""The conformance driver of a client with deliberate faults. The arguments name the functions that build them in."""
import math
import sys
import types

import grpc
import python_driver
from biomatch import Client, Error, _router, calls, channels, client, errors, requests, streams


def writes_into_the_request():
    def build(kind, request, fields):
        request.request_id = "fixed"
        return request
    calls.build = _router.build = build


def drops_unknown_fields():
    def build(kind, request, fields):
        if isinstance(request, dict):
            request = {name: value for name, value in request.items() if name in kind.fields_by_name}
        message = requests.build(kind, request, fields)
        message.DiscardUnknownFields()
        return message
    calls.build = _router.build = build


def has_one_id():
    requests.uuid = types.SimpleNamespace(uuid4=lambda: "fixed")


def repeats_a_denial():
    errors.Denied.retryable = True


def repeats_nothing():
    Error.retryable = False


def reads_no_details():
    errors.read_details = lambda status: {}


def has_no_deadline():
    send = client._BlockingRouter._send
    client._BlockingRouter._send = lambda self, method, packed, timeout, metadata: send(self, method, packed, None, metadata)


def has_no_position():
    _router.Router._seen = lambda self: []


def asks_no_health():
    async def first(self, *_):
        return self._targets[0]
    _router.Router._first_serving = first


def never_returns():
    init = Client.__init__
    Client.__init__ = lambda self, *settings: init(self, *settings[:-1], math.inf)


def never_renews():
    channels.Channels.renew = lambda self, grace: None


def closes_at_a_renewal():
    channels.Channels._release = lambda self, link: link in self._open.values() or link.channel.close()


def waits_for_ever():
    streams.Stream._watch = lambda self: None


def hides_the_sources_error():
    streams.Stream.source_error = property(lambda self: None, lambda self, error: None)


def has_small_messages():
    connect = grpc.secure_channel
    grpc.secure_channel = lambda target, credentials, options: connect(target, credentials)


for fault in sys.argv[1:]:
    globals()[fault]()
python_driver.main(Client)
