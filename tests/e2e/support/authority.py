"""An office's own PKI: a root, issuing CAs below it, their certificates and revocation lists."""
from __future__ import annotations

import datetime
import ipaddress
import os
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

PEM = serialization.Encoding.PEM


def day(offset: int) -> datetime.datetime:
    return datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(offset)


def key_text(key: Any) -> str:
    return key.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()).decode()


class Holder:
    """A key and its certificate. With a kind it is an endpoint of that class, and a server on loopback; without, a CA."""

    def __init__(self, issuer: Holder | None = None, kind: str = "", days: int = 30) -> None:
        self.key, self.serial = ec.generate_private_key(ec.SECP256R1()), x509.random_serial_number()
        self.name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "%x" % self.serial)])
        signer = issuer or self
        made = x509.CertificateBuilder(signer.name, self.name, self.key.public_key(), self.serial)
        made = made.not_valid_before(day(-2)).not_valid_after(day(days)).add_extension(x509.BasicConstraints(not kind, None), True)
        made = made.add_extension(x509.KeyUsage(True, False, False, False, False, not kind, not kind, False, False), True)
        made = made.add_extension(x509.SubjectKeyIdentifier.from_public_key(self.key.public_key()), False)
        made = made.add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.key.public_key()), False)
        if kind:
            made = made.add_extension(x509.SubjectAlternativeName([
                x509.UniformResourceIdentifier("biomatch://example/hall/%s/1" % kind), x509.DNSName("localhost"),
                x509.IPAddress(ipaddress.ip_address("127.0.0.1"))]), False)
        self.pem = made.sign(signer.key, hashes.SHA256()).public_bytes(PEM).decode()
        self.chain: str = self.pem + (issuer.chain if issuer else "")

    def save(self, path: str) -> None:
        for suffix, text in ((".pem", self.chain), (".key", key_text(self.key))):
            with open(os.open(path + suffix, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="ascii") as file:
                file.write(text)

    def revoke(self, *holders: Holder) -> str:
        """A revocation list."""
        made = x509.CertificateRevocationListBuilder().issuer_name(self.name).last_update(day(-1)).next_update(day(1))
        for holder in holders:
            made = made.add_revoked_certificate(x509.RevokedCertificateBuilder(holder.serial).revocation_date(day(-1)).build())
        return made.sign(self.key, hashes.SHA256()).public_bytes(PEM).decode()
