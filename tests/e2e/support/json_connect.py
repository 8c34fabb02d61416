"""json_connect.py URL PKI DESCRIPTORS <REQUEST: verifies with Connect's stock client, first with its defaults."""
import sys
from pathlib import Path

from connectrpc.client import ConnectClientSync
from connectrpc.codec import proto_json_codec
from connectrpc.errors import ConnectError
from connectrpc.method import IdempotencyLevel, MethodInfo, StreamType
from connectrpc.protocol import ProtocolType
from protobuf.wkt import FileDescriptorSet
from pyqwest import SyncClient, SyncHTTPTransport

url, pki, descriptors = sys.argv[1:]
registry = FileDescriptorSet.from_binary(Path(descriptors).read_bytes()).to_registry()
Request, Response = (registry.message("biomatch.v1." + name).type for name in ("VerifyRequest", "VerifyResponse"))
method = MethodInfo(name="Verify", service_name="biomatch.v1.MatchingService", input=Request, output=Response,
                    idempotency_level=IdempotencyLevel.UNKNOWN, stream_type=StreamType.UNARY)
ca, cert, key = (Path(pki, name).read_bytes() for name in ("ca.pem", "lane.pem", "lane.key"))
request = Request.from_json(sys.stdin.read())

with SyncHTTPTransport(tls_ca_cert=ca, tls_cert=cert, tls_key=key) as transport:
    for options in ({}, {"codec": proto_json_codec()}, {"protocol": ProtocolType.GRPC}):
        client = ConnectClientSync(url, http_client=SyncClient(transport), **options)
        print(client.execute_unary(request=request, method=method).to_json())
        try:
            client.execute_unary(request=Request(purpose="x" * (1 << 20)), method=method)
        except ConnectError as error:
            print(error.message)
