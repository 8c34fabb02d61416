"""Reads and writes dumps and their envelope as docs/formats.md#dumps describes them, without the code of the daemon."""
import struct

from messages import dump


def unseal(sealed, private_key):
    """The envelope, by another implementation than the daemon's."""
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PublicKey
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM
    from cryptography.hazmat.primitives.kdf.hkdf import HKDF

    magic, ephemeral, rest = sealed[:18], sealed[18:50], sealed[50:]
    assert magic == b"biomatch-backup-1\n"
    key = serialization.load_pem_private_key(private_key, None)
    own = key.public_key().public_bytes(serialization.Encoding.Raw, serialization.PublicFormat.Raw)
    secret = HKDF(hashes.SHA256(), 32, ephemeral + own, b"biomatch backup v1").derive(
        key.exchange(X25519PublicKey.from_public_bytes(ephemeral)))
    chunks = [rest[at:at + 65552] for at in range(0, len(rest), 65552)]
    return b"".join(AESGCM(secret).decrypt(b"\0\0\0" + struct.pack(">QB", n, n + 1 == len(chunks)), chunk, None)
                    for n, chunk in enumerate(chunks))


def seal(path, stream, public_key):
    """What an owner of the public key could make: the envelope, with Python's cryptography."""
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM
    from cryptography.hazmat.primitives.kdf.hkdf import HKDF

    to, raw = serialization.load_pem_public_key(public_key), (serialization.Encoding.Raw, serialization.PublicFormat.Raw)
    one = X25519PrivateKey.generate()
    ephemeral = one.public_key().public_bytes(*raw)
    secret = HKDF(hashes.SHA256(), 32, ephemeral + to.public_bytes(*raw), b"biomatch backup v1").derive(one.exchange(to))
    chunks = [stream[at:at + 65536] for at in range(0, len(stream) + 1, 65536)]
    with open(path, "wb") as file:
        file.write(b"biomatch-backup-1\n" + ephemeral + b"".join(
            AESGCM(secret).encrypt(b"\0\0\0" + struct.pack(">QB", n, n + 1 == len(chunks)), chunk, None)
            for n, chunk in enumerate(chunks)))


def records(stream):
    """Every record with the place where its length stands."""
    at = 0
    while at < len(stream):
        size = struct.unpack(">I", stream[at:at + 4])[0]
        yield at, dump.DumpRecord.FromString(stream[at + 4:at + 4 + size])
        at += 4 + size
    assert at == len(stream)


def framed(record):
    packed = record.SerializeToString()
    return struct.pack(">I", len(packed)) + packed
