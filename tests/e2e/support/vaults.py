"""The vault of docs/recovery.md#copy-the-backups-to-a-vault: a folder behind a real sshd on loopback."""
from __future__ import annotations

import os
import pwd
import shutil
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness import ROOT, own_port, run, wait_for

SERVER = Path(ROOT, "build/sshd")


def make_key(path: str) -> None:
    done = run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path)
    assert done.returncode == 0, done


class Vault:
    def __init__(self, case: unittest.TestCase) -> None:
        """For root, sshd would need a user and a folder of its own, so it then runs as the user of PostgreSQL."""
        self.top, self.port = Path(case.enterContext(tempfile.TemporaryDirectory(prefix="biomatch-vault-"))), own_port(case)
        self.user = pwd.getpwuid(os.geteuid()) if os.geteuid() else pwd.getpwnam("postgres")
        self.dir = self.top / "the vault's 保管庫"
        self.dir.mkdir()
        (self.top / "authorized_keys").touch()
        make_key(str(self.top / "host"))
        options = {"ListenAddress": "127.0.0.1:%d" % self.port, "HostKey": self.top / "host", "AuthorizedKeysFile": self.top / "authorized_keys",
                   "StrictModes": "no", "PidFile": "none", "KexAlgorithms": "curve25519-sha256"}
        for helper, option in ("sshd-session", "SshdSessionPath"), ("sshd-auth", "SshdAuthPath"):  # since OpenSSH 9.8 and 10
            if (SERVER / "usr/lib/openssh" / helper).exists():
                options[option] = shutil.copy(SERVER / "usr/lib/openssh" / helper, self.top)
        program = shutil.copy(SERVER / "usr/sbin/sshd", self.top)
        for path in self.top, *self.top.iterdir():
            os.chown(path, self.user.pw_uid, -1)
        self.process = subprocess.Popen([program, "-D", "-f", "/dev/null", "-E", self.top / "log", *("-o%s=%s" % one for one in options.items())],
                                        stdin=subprocess.DEVNULL, user=self.user.pw_uid, cwd=self.top, env={})
        case.addCleanup(self.stop)
        wait_for(self.listens, "sshd")
        self.destination = "ssh://%s@127.0.0.1:%d%s" % (self.user.pw_name, self.port, self.dir)

    def listens(self) -> bool:
        assert self.process.poll() is None, (self.top / "log").read_text()
        with socket.socket() as probe:
            return not probe.connect_ex(("127.0.0.1", self.port))

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()

    def admit(self, key: Path) -> None:
        with open(self.top / "authorized_keys", "a", encoding="utf-8") as file:
            file.write(key.read_text())

    def force(self, key: Path, command: str) -> None:
        """Admits only this key, and runs this command in place of each that it asks for."""
        (self.top / "authorized_keys").write_text('command="%s" %s' % (command.replace('"', r'\"'), key.read_text()))

    def connections(self) -> int:
        return (self.top / "log").read_text().count("Accepted publickey")

    def files(self, pattern: str = "**/*") -> dict[str, bytes]:
        return {str(path.relative_to(self.dir)): path.read_bytes() for path in sorted(self.dir.glob(pattern)) if path.is_file()}
