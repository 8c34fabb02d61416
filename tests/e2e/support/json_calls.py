"""A daemon that accepts JSON, and the unary methods of its protos."""
import base64
import contextlib
import http.client
import ssl
from typing import Any

from google.protobuf import descriptor_pb2, message_factory

from harness import ROOT, WAIT
from served import Served, read

Json = dict[str, Any]
TYPE = {"Content-Type": "application/json"}
FILES = descriptor_pb2.FileDescriptorSet.FromString(read(ROOT + "/build/gen/descriptor_set.pb")).file
MESSAGES = message_factory.GetMessages(FILES)
UNARY = {f"/{file.package}.{service.name}/{method.name}": (MESSAGES[method.input_type[1:]], MESSAGES[method.output_type[1:]])
         for file in FILES for service in file.service for method in service.method if not method.client_streaming and not method.server_streaming}


def image(data: bytes) -> Json:
    return {"image": {"data": base64.b64encode(data).decode()}}


class JsonServed(Served):
    workers = 1
    server = ""

    def configuration(self, more: str = "") -> str:
        return super().configuration(more).replace("server:\n", "server:\n" + self.server)

    def connect(self) -> http.client.HTTPSConnection:
        """The lane's connection of HTTP/1.1. It names no protocol in the handshake."""
        context = ssl.create_default_context(cafile=self.path("pki/ca.pem"))
        context.load_cert_chain(self.path("pki/lane.pem"), self.path("pki/lane.key"))
        connection = http.client.HTTPSConnection("127.0.0.1", self.daemon.port, context=context, timeout=WAIT)
        connection.connect()
        return self.enterContext(contextlib.closing(connection))
