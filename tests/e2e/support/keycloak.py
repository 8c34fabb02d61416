#!build/venv/bin/python3 -B
"""keycloak.py BUILD: the example of docs/operate.md#add-officers with a real Keycloak on loopback. Needs Java and Maven."""
import html
import json
import os
import re
import signal
import ssl
import subprocess
import time
import unittest
import urllib.parse
import urllib.request

import grpc

from casework import REFUSED
from desks import NOBODY_KNOWN, OFFICERS, PAGE, Desks, Office
from harness import ROOT, WAIT, own_port, run, wait_for
from messages import officers
from served import read

VERSION = "26.4.0"
ARCHIVE = "%s/build/downloads/keycloak-quarkus-dist-%s.tar.gz" % (ROOT, VERSION)
EXAMPLE = re.search(r"```yaml\n(officers:\n  oidc:\n[^`]*)", read(ROOT + "/docs/operate.md").decode())[1]
ROLE = "Senior Immigration Officer"
REALM = {
    "realm": "office", "enabled": True, "roles": {"realm": [{"name": ROLE}]},
    "clients": [{"clientId": "biomatch", "secret": "for tests", "redirectUris": [PAGE], "attributes": {
        "pkce.code.challenge.method": "S256", "oauth2.device.authorization.grant.enabled": "true", "post.logout.redirect.uris": PAGE}}],
    "users": [{"username": user, "enabled": True, "firstName": "Given", "lastName": "Family", "email": user + "@example.org",
               "realmRoles": [ROLE, "default-roles-office"], "credentials": [{"type": "password", "value": user}]}
              for user in ("early", "late")]}


class StopAtPage(urllib.request.HTTPRedirectHandler):
    def http_error_302(self, req, fp, code, msg, headers):
        return fp if headers["location"].startswith(PAGE) else super().http_error_302(req, fp, code, msg, headers)


class KeycloakTest(Office):
    begin, finish = Desks.begin, Desks.finish

    def configuration(self, more=""):
        self.port = own_port(self)
        self.write("oidc.secret", "for tests\n")
        return super().configuration(more + EXAMPLE.replace("login.example.org", "127.0.0.1:%d" % self.port) + "    ca: pki/ca.pem\n")

    def setUp(self):
        super().setUp()
        if not os.path.exists(ARCHIVE):
            subprocess.run(["mvn", "-B", "-q", "dependency:copy", "-DoutputDirectory=" + os.path.dirname(ARCHIVE),
                            "-Dartifact=org.keycloak:keycloak-quarkus-dist:%s:tar.gz" % VERSION], cwd=self.dir, check=True)
        os.makedirs(self.path("keycloak/data/import"))
        subprocess.run(["tar", "-xf", ARCHIVE, "--strip-components=1", "-C", self.path("keycloak")], check=True)
        self.write("keycloak/data/import/office-realm.json", json.dumps(REALM))
        server = subprocess.Popen(
            [self.path("keycloak/bin/kc.sh"), "start", "--import-realm", "--db=dev-file", "--cache=local", "--http-host=127.0.0.1",
             "--https-port=%d" % self.port, "--hostname=https://127.0.0.1:%d" % self.port,
             "--https-certificate-file=" + self.path("pki/server.pem"), "--https-certificate-key-file=" + self.path("pki/server.key")],
            stdout=subprocess.PIPE, text=True, start_new_session=True, env={**os.environ, "JAVA_OPTS_APPEND": "-XX:TieredStopAtLevel=1"})
        self.addCleanup(server.communicate)
        self.addCleanup(os.killpg, server.pid, signal.SIGKILL)
        log = ""
        for line in server.stdout:
            log += line
            if "Listening on" in line:
                break
        self.assertIn("Listening on", log)
        self.browser = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor(), StopAtPage,
            urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.path("pki/ca.pem"))))
        self.browser.addheaders = [("Accept", "text/html")]

    def visit(self, url, user="", **typed):
        """Fills in form after form in the desk's browser. Returns where it is sent; `asked` has the fields that were shown."""
        data, self.asked, typed = None, [], {"username": user, "password": user, "accept": "Yes", **typed}
        for _ in range(5):
            with self.browser.open(url, data, WAIT) as answer:
                page = answer.read().decode()
            action = re.search(r'<form[^>]*\saction="([^"]+)"', page)
            if not action:
                return answer.headers["location"]
            shown = re.findall(r'<(?:input|button)[^>]*\sname="(\w+)"', page)
            self.asked += shown
            fields = dict(re.findall(r'<input type="hidden"[^>]* name="(\w+)" value="([^"]*)"', page))
            fields.update((name, typed[name]) for name in shown if name in typed)
            url, data = urllib.parse.urljoin(answer.url, html.unescape(action[1])), urllib.parse.urlencode(fields).encode()
        raise AssertionError(page)

    def at_page(self, user, more="", **typed):
        begun = self.begin(self.desk)
        back = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.visit(begun.url + more, user, **typed)).query))
        self.redeem = lambda: self.finish(self.desk, begun.ticket, back)
        return self.redeem()

    def in_shell(self, user):
        with subprocess.Popen(self.command("admin", "sign-in"), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as shell:
            try:
                line = shell.stderr.readline()
                self.assertRegex(line, "^Open ")
                self.visit(line.split()[1], user, device_user_code=line.split()[-1])
                return [text.strip() for text in shell.communicate(timeout=WAIT)]
            finally:
                shell.kill()

    def test_a_day_at_a_shared_desk(self):
        early = self.at_page("early")
        self.assertEqual((early.officer.staff_id, early.officer.rank), ("early", 3))
        self.work(self.desk, "ClaimCase", session=early.session)
        out = self.desk.call(OFFICERS + "SignOut", officers.SignOutRequest(session=early.session), officers.SignOutResponse)
        self.assertEqual((self.visit(out.url), self.asked), (PAGE, []))
        self.refused(NOBODY_KNOWN, "OFFICER_UNKNOWN", "", self.work, self.desk, "ListCases", session=early.session)
        with self.assertRaisesRegex(grpc.RpcError, "invalid_grant: Code not valid"):
            self.redeem()

        late = self.at_page("late", "&kc_action=UPDATE_PROFILE", firstName="The", lastName="Director", email="late@example.org")
        self.assertLessEqual({"username", "password", "lastName"}, set(self.asked))
        self.assertEqual(late.officer.name, "late")

        # The late shift leaves without signing out. Its login must not serve the next person.
        left = time.time()
        wait_for(lambda: time.time() > left + 5, "the login to be older than any rounding of seconds")
        self.assertIn("has not asked who the officer is", self.in_shell("early")[1])
        sessions = {}
        for user in ("early", "late"):
            sessions[user], said = self.in_shell(user)
            self.assertEqual(said, "Signed in as %s, rank 3" % user)

        number = self.propose(self.endpoint("card", "admin/2", "--officer=FAMILY Given", "--staff-id=early")).version.number
        self.refused(REFUSED, "POLICY_OWN", "", self.approve, self.office, number, session=sessions["early"])
        self.approve(self.office, number, session=sessions["late"])
        self.work(self.desk, "ListCases", session=late.session)
        self.assertEqual(run(*self.command("admin", "end-sign-in", "late", "--purpose=office")).returncode, 0)
        self.refused(NOBODY_KNOWN, "OFFICER_UNKNOWN", "", self.work, self.desk, "ListCases", session=late.session)


if __name__ == "__main__":
    unittest.main(verbosity=2)
