"""A place in which certificates are made, renewed and revoked by the commands that an office uses."""
import json

from harness import BUILD, ROOT, Place, run, wait_for

with open(ROOT + "/config/policy.yaml", encoding="utf-8") as shipped:
    POLICY = shipped.read()


class Office(Place):
    policy = POLICY

    def biomatch(self, *words, status=0):
        done = run(BUILD + "/biomatch", *words, cwd=self.dir)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def openssl(self, *words):
        done = run("openssl", *words, cwd=self.dir)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def renew(self, *words, status=0):
        return self.biomatch("renew", "--config=biomatchd.yaml", *words, status=status)

    def read(self, name):
        with open(self.path(name), "rb") as file:
            return file.read()

    def configure(self, server):
        self.write("biomatchd.yaml", self.configuration().replace("server:\n", "server:\n" + server, 1))

    def gets_in(self, daemon, name, key=None):
        return not run(BUILD + "/biomatch", "gallery", "list", "--purpose=administration", "--target=127.0.0.1:%d" % daemon.port,
                       "--ca=pki/ca.pem", "--cert=%s.pem" % name, "--key=%s.key" % (key or name), cwd=self.dir).returncode

    def listed(self, *words):
        return json.loads(self.biomatch("cert", "list", "pki/ca", "--json", *words))["certificates"]

    def states(self, name):
        return [row["state"] for row in self.listed() if row["name"] == name]

    def request(self, name, *more, key="ec"):
        curve = ["-pkeyopt", "ec_paramgen_curve:P-256"] * (key == "ec")
        self.openssl("req", "-new", "-newkey", key, *curve, "-noenc", "-keyout", name + ".key", "-out", name + ".csr", *more)

    def sign_elsewhere(self, name, subject, names="", ca="pki/ca"):
        """A certificate that is in no record."""
        self.request(name, "-subj", subject, *["-addext", "subjectAltName=" + names] * bool(names))
        self.openssl("x509", "-req", "-in", name + ".csr", "-CA", ca + ".pem", "-CAkey", ca + ".key", "-copy_extensions=copy",
                     "-days", "30", "-out", name + ".pem")

    def revoke(self, daemon, *names):
        before = daemon.events("certificates_taken")
        said = self.biomatch("cert", "revoke", "pki/ca", *names)
        wait_for(lambda: daemon.events("certificates_taken") > before, "the list")
        return said
