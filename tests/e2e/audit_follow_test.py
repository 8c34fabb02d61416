#!/usr/bin/python3 -B
"""The audit log as lines of JSON: without a gap across restarts, and through rsyslog into a SIEM."""
import json
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import threading
import unittest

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

    def listen(self):
        server = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(server.close)
        self.received = []

        def serve():
            for _ in range(2):
                with server.accept()[0] as connection, connection.makefile(encoding="utf-8") as lines:
                    for line in lines:
                        self.received.append(json.loads(line[line.index("{"):]))
        threading.Thread(target=serve, daemon=True).start()
        return server.getsockname()[1]

    def start_unit(self):
        os.mkdir(self.path("biomatch-audit"))
        for ending in (".pem", ".key"):
            os.rename(self.path("pki/auditor" + ending), self.path("pki/siem" + ending))
        unit = read(ROOT + "/systemd/biomatchd-audit.service").decode().replace("\\\n", " ")
        command = re.search(r"^ExecStart=/usr/local/bin/(.*)", unit, re.M)[1].replace("%d", self.path("pki"))
        command = command.replace("credential:", self.path("pki/"))
        self.spawn(*shlex.split(BUILD + "/" + re.sub("%[SL]", self.dir, command)), "--target=127.0.0.1:%d" % self.port, "--purpose=audit",
                   "--interval=20ms")

    def test_every_entry_arrives(self):
        shipped = read(ROOT + "/config/siem/rsyslog.conf").decode()
        self.assertIn('target="siem.example" port="514"', shipped)
        shipped = shipped.replace('"siem.example" port="514"', '"127.0.0.1" port="%d"' % self.listen()).replace("/var/log", self.dir)
        self.write("rsyslog.conf", 'global(workDirectory="%s")\n%s' % (self.dir, shipped))
        self.start_unit()
        for _ in range(2):
            self.ask_about("ada", "bea")
            rsyslog = self.spawn("rsyslogd", "-n", "-f", self.path("rsyslog.conf"), "-i", self.path("rsyslog.pid"))
            receipt = self.sign()
            wait_for(lambda: receipt.hash.hex() in [entry["hash"] for entry in self.received], "the entry in the SIEM")
            rsyslog.terminate()
            rsyslog.wait(WAIT)
        self.assertEqual(sorted({entry["sequence"] for entry in self.received})[:receipt.sequence], list(range(1, receipt.sequence + 1)))


if __name__ == "__main__":
    unittest.main(verbosity=2)
