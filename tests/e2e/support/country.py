"""A made-up state that signs passports."""
import hashlib
import os
import subprocess

from harness import run
from served import tlv

EXTENSIONS = {"csca": "basicConstraints=critical,CA:TRUE,pathlen:0\nkeyUsage=critical,keyCertSign,cRLSign\n",
              "signer": "keyUsage=critical,digitalSignature\n",
              # Its documentTypeList has CD and CS.
              "permits": "keyUsage=critical,digitalSignature\n2.23.136.1.1.6.2=DER:300d02010031081302434413024353\n",
              "lister": "keyUsage=critical,digitalSignature\nextendedKeyUsage=2.23.136.1.1.3\n"}


class Country:
    """A CSCA with its document signers, below a directory."""

    def __init__(self, directory, code="UT", days=30):
        self.dir, self.code, self.days = directory, code, days
        os.mkdir(directory)
        self.make("csca", "csca")
        self.make("signer", "signer", "-CA", self.path("csca.pem"), "-CAkey", self.path("csca.key"), "-CAcreateserial")

    def path(self, name):
        return os.path.join(self.dir, name)

    def openssl(self, *args):
        done = run("openssl", *args)
        assert done.returncode == 0, done.stderr

    def make(self, name, kind, *issuer):
        with open(self.path("extensions"), "w", encoding="ascii") as file:
            file.write(EXTENSIONS[kind])
        self.openssl("ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", self.path(name + ".key"))
        self.openssl("req", "-new", "-key", self.path(name + ".key"), "-subj", "/C=%s/CN=%s" % (self.code, name), "-out", self.path(name + ".csr"))
        self.openssl("x509", "-req", "-in", self.path(name + ".csr"), "-days", str(self.days), "-extfile", self.path("extensions"),
                     "-out", self.path(name + ".pem"), *(issuer or ("-signkey", self.path(name + ".key"))))

    def sign(self, data_group, signer="signer", dg1=b""):
        """The EF.SOD of a chip with this DG2, and this DG1."""
        hashes = b"".join(tlv("30", b"\x02\x01" + number, tlv("04", hashlib.sha256(group).digest()))
                          for number, group in ((b"\x01", dg1), (b"\x02", data_group)))
        lds = tlv("30", b"\x02\x01\x00", tlv("30", bytes.fromhex("0609608648016503040201")), tlv("30", hashes))
        return tlv("77", self.wrap("2.23.136.1.1.1", lds, signer))

    def list_masters(self, *countries):
        """A master list of these countries' CSCAs."""
        self.make("lister", "lister", "-CA", self.path("csca.pem"), "-CAkey", self.path("csca.key"), "-CAcreateserial")
        certificates = [subprocess.run(["openssl", "x509", "-in", country.path("csca.pem"), "-outform", "DER"], stdout=subprocess.PIPE,
                                       check=True).stdout for country in countries]
        return self.wrap("2.23.136.1.1.2", tlv("30", b"\x02\x01\x00", tlv("31", *certificates)), "lister")

    def wrap(self, kind, data, signer):
        """Data of a kind in a signed message."""
        return subprocess.run(
            ["openssl", "cms", "-sign", "-binary", "-nodetach", "-outform", "DER", "-md", "sha256", "-econtent_type", kind,
             "-signer", self.path(signer + ".pem"), "-inkey", self.path(signer + ".key")],
            input=data, stdout=subprocess.PIPE, check=True).stdout

    def list_revoked(self, *names, days=30):
        """crl.pem, with these signers in it."""
        with open(self.path("ca.cnf"), "w", encoding="utf-8") as file:
            file.write("[ca]\ndefault_ca=this\n[this]\ndatabase=%s\ndefault_md=sha256\ndefault_crl_days=%d\n" % (self.path("index"), days))
        open(self.path("index"), "a", encoding="ascii").close()
        ca = ("ca", "-config", self.path("ca.cnf"), "-cert", self.path("csca.pem"), "-keyfile", self.path("csca.key"))
        for name in names:
            self.openssl(*ca, "-revoke", self.path(name + ".pem"))
        self.openssl(*ca, "-gencrl", "-out", self.path("crl.new"))
        os.rename(self.path("crl.new"), self.path("crl.pem"))
