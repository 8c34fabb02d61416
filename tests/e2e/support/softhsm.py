"""A PKCS#11 token of SoftHSM in a test's own directory."""
import ctypes
import glob
import os
import signal
import subprocess
from unittest import mock

from harness import run, wait_for

PIN = "s3cret"
LIBRARY = "/usr/lib/softhsm/libsofthsm2.so"
CKA_CLASS, CKA_LABEL, CKA_DERIVE, CKO_PRIVATE_KEY, CKU_USER, READ_WRITE_SESSION = 0, 3, 0x10c, 3, 1, 6


class Token:
    """All programs that the case starts from now on find it."""

    def __init__(self, case):
        self.case = case
        os.mkdir(case.path("tokens"))
        case.write("softhsm.conf", "directories.tokendir = %s\n" % case.path("tokens"))
        case.write("pin", PIN + "\n")
        patch = mock.patch.dict(os.environ, SOFTHSM2_CONF=case.path("softhsm.conf"))
        patch.start()
        case.addCleanup(patch.stop)
        self.util("--init-token", "--free", "--label=the gate", "--so-pin=other")

    def util(self, *words):
        done = run("softhsm2-util", *words, "--pin=" + PIN, cwd=self.case.dir)
        self.case.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def move_in(self, file, label, *more):
        """Moves a key into the token, and returns its URI."""
        self.util("--import", file, "--token=the gate", "--label=" + label, "--id=" + label.encode().hex(), *more)
        os.remove(self.case.path(file))
        return "pkcs11:token=the%%20gate;object=%s?pin-source=%s" % (label, self.case.path("pin"))

    def allow_key_agreement(self, label):
        """softhsm2-util imports a private key for signatures alone."""
        number, library = ctypes.c_ulong, ctypes.CDLL(LIBRARY)

        def call(name, *arguments):
            self.case.assertEqual(getattr(library, name)(*(number(each) if isinstance(each, int) else each for each in arguments)), 0, name)

        def attributes(*pairs):
            return (number * (3 * len(pairs)))(*(word for kind, value in pairs for word in (kind, ctypes.addressof(value), ctypes.sizeof(value))))

        slots, n, session, key = (number * 2)(), number(2), number(), number()
        private, name, yes = number(CKO_PRIVATE_KEY), ctypes.create_string_buffer(label.encode(), len(label)), ctypes.c_bool(True)
        call("C_Initialize", None)
        call("C_GetSlotList", 1, slots, ctypes.byref(n))
        call("C_OpenSession", slots[0], READ_WRITE_SESSION, None, None, ctypes.byref(session))
        call("C_Login", session, CKU_USER, PIN.encode(), len(PIN))
        call("C_FindObjectsInit", session, attributes((CKA_CLASS, private), (CKA_LABEL, name)), 2)
        call("C_FindObjects", session, ctypes.byref(key), 1, ctypes.byref(n))
        call("C_FindObjectsFinal", session)
        call("C_SetAttributeValue", session, key, attributes((CKA_DERIVE, yes)), 1)
        call("C_Finalize", None)


class RemoteToken(Token):
    """The token behind p11-kit's server, where it can stop and hang like an HSM on the network. It is not started yet."""

    def __init__(self, case):
        super().__init__(case)
        self.server, self.socket = None, case.path("token.socket")
        os.environ["P11_KIT_SERVER_ADDRESS"] = "unix:path=" + self.socket
        case.addCleanup(self.stop)

    def move_in(self, file, label, *more):
        return super().move_in(file, label, *more) + "&module-path=" + glob.glob("/usr/lib/*/pkcs11/p11-kit-client.so")[0]

    def start(self):
        with open(self.case.path("token.log"), "a", encoding="utf-8") as log:
            self.server = subprocess.Popen(["p11-kit", "server", "-f", "-n", self.socket, "--provider", LIBRARY, "pkcs11:token=the%20gate"],
                                           stdout=log, stderr=log, start_new_session=True,
                                           env={**os.environ, "P11_KIT_DEBUG": "rpc", "XDG_RUNTIME_DIR": self.case.dir})
        wait_for(lambda: os.path.exists(self.socket), "the token's server")

    def logins(self):
        with open(self.case.path("token.log"), encoding="utf-8") as log:
            return log.read().count("Login: enter")

    def send(self, number):
        os.killpg(self.server.pid, number)

    def stop(self):
        """The socket goes first, because p11-kit's client leaks a connection that a dying server has accepted."""
        if self.server:
            os.unlink(self.socket)
            self.send(signal.SIGKILL)
            self.server.wait()
        self.server = None
