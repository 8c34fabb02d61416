"""A PKCS#11 token of SoftHSM in a test's own directory."""
import ctypes
import os
from unittest import mock

from harness import run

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
