#!build/venv/bin/python3 -B
# Build: release
"""The audit log as lines of JSON: without a gap across restarts, and through rsyslog into a SIEM."""
import glob
import json
import os
import pwd
import re
import shlex
import shutil
import signal
import socket
import subprocess
import threading
import unittest

import support  # noqa: F401
from audit_place import AuditPlace
from harness import BUILD, ROOT, WAIT, needs, wait_for
from messages import admin
from served import ADMIN, read


def sequences(text):
    """The numbers of the whole lines."""
    return [json.loads(line)["sequence"] for line in text.split("\n")[:-1]]


class Following(AuditPlace):
    def spawn(self, *command):
        with open(self.path("errors"), "a", encoding="utf-8") as errors:
            process = subprocess.Popen(command, stdout=errors, stderr=errors)
        self.addCleanup(lambda: (process.kill(), process.wait()))
        return process

    def text(self, name):
        return read(self.path(name)).decode() if os.path.exists(self.path(name)) else ""

    def stopped(self):
        """The causes for which the daemon says that a feed has stopped."""
        return re.findall(r'(?m)^biomatch_audit_feed_stopped.*cause="(\w+)"', self.daemon.page("/metrics")[1])

    def once(self, *options, **more):
        return self.online("audit", "follow", "--once", "--cursor=" + self.path("cursor"), *options, **more)


class FollowTest(Following):
    def follow(self):
        return self.spawn(BUILD + "/biomatch", "audit", "follow", "--cursor=" + self.path("cursor"), "--out=" + self.path("lines"),
                          "--interval=20ms", *self.connection("auditor", "audit"))

    def catch_up(self):
        self.ask_about("ada", "bea")
        last = self.sign().sequence
        wait_for(lambda: last in sequences(self.text("lines")), "entry %d" % last)

    def test_lines_are_the_entries(self):
        self.ask_about(*("s%d" % n for n in range(1100)))
        receipt = self.sign()
        lines = [json.loads(line) for line in self.good(self.once()).splitlines()]
        self.assertEqual([line["sequence"] for line in lines], list(range(1, len(lines) + 1)))
        self.assertEqual([line["previous"] for line in lines[1:]], [line["hash"] for line in lines[:-1]])
        self.assertEqual(lines[receipt.sequence - 1]["hash"], receipt.hash.hex())
        self.assertEqual((lines[500]["outcome"], lines[500]["endpoint"]), ("REFUSED", "biomatch://example/hall/lane/1"))
        self.assertEqual(self.text("cursor"), "%(sequence)d:%(hash)s\n" % lines[-1])
        # The follower's own calls are in the log, but reading those entries leaves no further one.
        own = [json.loads(line) for line in self.good(self.once()).splitlines()]
        self.assertEqual([(line["sequence"], line["operation"]) for line in own], [(len(lines) + 1, ADMIN[1:] + "FollowAudit")])
        self.assertEqual(self.good(self.once()), "")
        self.assertEqual(sequences(self.good(self.online("audit", "follow", "--once", "--first=1000")))[0], 1000)

    def test_restarts_of_either_side(self):
        follower = self.follow()
        self.catch_up()
        self.fails(self.once(), 6, "another follower uses")
        for how in (signal.SIGTERM, signal.SIGKILL):
            self.end(how)
            self.begin()
            self.catch_up()
            follower.send_signal(how)
            self.assertEqual(follower.wait(WAIT), 0 if how == signal.SIGTERM else -how)
            self.ask_about("eve")
            follower = self.follow()
            self.catch_up()
        os.rename(self.path("lines"), self.path("lines.1"))
        self.catch_up()
        found = sequences(self.text("lines.1") + self.text("lines"))
        self.assertEqual(found, list(range(1, len(found) + 1)))

    def test_a_follower_that_died_in_a_line_repeats_nothing(self):
        out = "--out=" + self.path("lines")
        self.sign()
        self.good(self.once(out))
        cursor = self.text("cursor")
        self.ask_about("ada", "bea", "eve")
        self.good(self.once(out))
        whole = self.text("lines")
        self.write("cursor", cursor)
        self.write("lines", whole[:-100])
        self.good(self.once(out))
        self.assertTrue(self.text("lines").startswith(whole))
        self.assertEqual(sequences(self.text("lines")), list(range(1, whole.count("\n") + 2)))

    def test_a_gap_is_an_error(self):
        self.sign()
        self.good(self.once())
        self.end()
        shutil.copy(self.path("store/data.mdb"), self.path("old.mdb"))
        self.begin()
        self.ask_about("ada", "bea")
        self.good(self.once())
        cursor = self.text("cursor")
        self.good(self.archive())
        self.fails(self.once(), 4, r"were pruned.*the log has the entries \d+ to \d+.*AUDIT_PRUNED")
        self.fails(self.online("audit", "follow", "--first=1"), 4, "AUDIT_PRUNED")
        self.end()
        shutil.copy(self.path("old.mdb"), self.path("store/data.mdb"))
        self.begin()
        for _ in range(2):
            self.fails(self.once(), 4, "restored or replaced.*AUDIT_REPLACED")
            self.ask_about("ada", "bea", "eve", "fay")
        self.assertEqual(self.text("cursor"), cursor)

    def test_a_cursor_just_before_the_oldest_entry_continues(self):
        self.sign()
        self.good(self.once())
        self.good(self.once())
        self.good(self.archive())
        oldest = self.office.call(ADMIN + "ExportAudit", admin.ExportAuditRequest(purpose="office"), admin.ExportAuditResponse).oldest_entry
        self.assertEqual(int(self.text("cursor").split(":")[0]) + 1, oldest)
        self.assertEqual(sequences(self.good(self.once()))[0], oldest)

    def followers(self):
        return re.findall(r'(?m)^biomatch_audit_feed_age_seconds{endpoint="biomatch://example/(.*)"', self.daemon.page("/metrics")[1])

    def test_the_daemon_reports_a_feed_that_stops(self):
        self.sign()
        self.good(self.once())
        self.fails(self.once("--interval=10m", who="lane", purpose="gate"), 4, "PERMISSION_DENIED")
        self.assertEqual(self.followers(), [])
        feed = ["--interval=10m", "--out=" + self.path("lines"), "--sent=" + self.path("sent")]
        self.good(self.once(*feed))
        self.end()
        self.begin()
        self.assertEqual((self.followers(), self.stopped()), (["test/admin/1"], []))
        self.write("sent", "")
        for sent, causes in ((1000, ["unsent"]), (3000, [])):
            os.utime(self.path("lines"), (2000, 2000))
            os.utime(self.path("sent"), (sent, sent))
            self.good(self.once(*feed))
            self.assertEqual(self.stopped(), causes)
        self.write("cursor", "1:%s\n" % ("0" * 64))
        self.fails(self.once("--interval=10m"), 4, "AUDIT_REPLACED")
        self.assertEqual(self.stopped(), ["refused"])
        wait_for(lambda: "BiomatchAuditFeedStopped" in self.daemon.page("/status")[1], "the alert")
        os.remove(self.path("store/audit.followers"))
        wait_for(lambda: not self.followers(), "the follower to be forgotten")

    def test_a_new_certificate_is_used_at_once(self):
        self.follow()
        self.catch_up()
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/next"), "biomatch://example/test/auditor/2")
        for ending in (".pem", ".key"):
            os.rename(self.path("pki/next" + ending), self.path("pki/auditor" + ending))
            self.catch_up()
        wait_for(lambda: "test/auditor/2" in self.followers(), "a call with the new certificate")
        self.cert("endpoint", self.path("pki/ca"), self.path("pki/refused"), "biomatch://other/test/auditor/2")
        for ending in (".pem", ".key"):
            os.rename(self.path("pki/refused" + ending), self.path("pki/auditor" + ending))
        wait_for(lambda: self.daemon.events("peer_turned_away"), "the trial of the refused certificate")
        self.catch_up()

    def test_mistakes(self):
        self.fails(self.once(who="lane", purpose="gate"), 4, "PERMISSION_DENIED")
        self.fails(self.once("--first=999"), 4, "the log has the entries 1 to")
        self.fails(self.once("--out=" + self.path("missing/lines")), 6, "cannot write the entries")
        self.assertEqual(sequences(self.good(self.once()))[0], 1)
        self.write("cursor", "17\n")
        self.fails(self.once(), 6, "has no cursor; write SEQUENCE:HASH")
        os.remove(self.path("cursor"))
        self.end()
        self.fails(self.once(), 5, "biomatchd is running")


@needs("rsyslog")
class SiemTest(Following):
    """The shipped unit's command and the shipped configuration of rsyslog, with a socket as the SIEM."""

    def setUp(self):
        super().setUp()
        self.received = []
        self.server = self.enterContext(socket.socket())
        self.server.bind(("127.0.0.1", 0))
        os.mkdir(self.path("biomatch-audit"), 0o750)
        for name in ("rsyslog.conf", "logrotate.conf"):
            self.write(name, read(ROOT + "/config/siem/" + name).decode().replace("/var/log", self.dir))
        shipped = self.text("rsyslog.conf")
        self.assertIn('target="siem.example" port="514"', shipped)
        shipped = shipped.replace('"siem.example" port="514"', '"127.0.0.1" port="%d"' % self.server.getsockname()[1])
        shipped = re.sub(r'([iI]nterval|IntervalMax)="(5|10)"', r'\1="1"', shipped)
        self.write("rsyslog.conf", 'global(workDirectory="%s")\n%s%s' % (self.dir, self.without_root(), shipped))

    def without_root(self):
        """As on Ubuntu, rsyslog gives up root, and may write /var/log. It reads the lines through their group."""
        if os.geteuid():
            return ""
        user = pwd.getpwnam("nobody")
        for name, mode in (("", 0o770), ("biomatch-audit", 0o2750)):
            os.chown(self.path(name), 0, user.pw_gid)
            os.chmod(self.path(name), mode)
        self.addCleanup(os.umask, os.umask(0o027))
        return "$PrivDropToUserID %d\n$PrivDropToGroupID %d\n" % (user.pw_uid, user.pw_gid)

    def listen(self, connections):
        def serve():
            for _ in range(connections):
                with self.server.accept()[0] as connection, connection.makefile(encoding="utf-8") as lines:
                    for line in lines:
                        self.received.append(json.loads(line[line.index("{"):]))
        self.server.listen()
        threading.Thread(target=serve, daemon=True).start()

    def rsyslog(self):
        return self.spawn("rsyslogd", "-n", "-f", self.path("rsyslog.conf"), "-iNONE")

    def start_unit(self):
        for ending in (".pem", ".key"):
            os.rename(self.path("pki/auditor" + ending), self.path("pki/siem" + ending))
        unit = read(ROOT + "/systemd/biomatchd-audit.service").decode().replace("\\\n", " ")
        self.assertNotIn("DynamicUser", unit, "only root could reach the lines")
        command = re.search(r"^ExecStart=/usr/local/bin/(.*)", unit, re.M)[1].replace("%d", self.path("pki"))
        command = command.replace("credential:", self.path("pki/"))
        self.spawn(*shlex.split(BUILD + "/" + re.sub("%[SL]", self.dir, command)), "--target=127.0.0.1:%d" % self.port, "--purpose=audit",
                   "--interval=20ms")

    def append(self, n):
        """Writes further lines, and returns when rsyslog has queued them."""
        with open(self.path("biomatch-audit/audit.jsonl"), "a", encoding="utf-8") as file:
            file.writelines(json.dumps({"sequence": self.written + i, "text": "x" * 600}) + "\n" for i in range(n))
        self.written += n
        last = b'"sequence": %d,' % (self.written - 1)
        wait_for(lambda: any(last in read(path) for path in sorted(glob.glob(self.path("biomatch-audit.0*")))[-2:]), "the queue")

    def may_rotate(self):
        script = re.search(r"(?s)firstaction(.*)endscript", self.text("logrotate.conf"))[1]
        return not subprocess.run(["sh", "-c", "sleep() { :; }" + script], stderr=subprocess.DEVNULL, check=False).returncode

    def test_a_backlog_is_noticed_and_survives_a_restart(self):
        self.written = 0
        rsyslog = self.rsyslog()
        self.append(20000)
        rsyslog.terminate()
        rsyslog.wait(WAIT)
        self.write("biomatch-audit.sent", "")
        os.chmod(self.path("biomatch-audit.sent"), 0o666)
        before = self.written
        self.rsyslog()
        wait_for(lambda: self.append(1) or self.written - before > len(self.text("biomatch-audit.sent")) + 3, "unconfirmed lines")
        self.assertFalse(self.may_rotate())
        self.listen(1)
        wait_for(lambda: {line["sequence"] for line in self.received} == set(range(self.written)), "every line")
        wait_for(self.may_rotate, "the confirmation")

    def test_every_entry_arrives(self):
        self.listen(2)
        self.start_unit()
        for _ in range(2):
            self.ask_about("ada", "bea")
            rsyslog = self.rsyslog()
            receipt = self.sign()
            wait_for(lambda: receipt.hash.hex() in [entry["hash"] for entry in self.received], "the entry in the SIEM")
            rsyslog.terminate()
            rsyslog.wait(WAIT)
        self.assertEqual(sorted({entry["sequence"] for entry in self.received})[:receipt.sequence], list(range(1, receipt.sequence + 1)))


if __name__ == "__main__":
    unittest.main(verbosity=2)
