#!build/venv/bin/python3 -B
# Build: release
"""`biomatch try --policy` as a supplier's CI uses it, and the names of the shipped policies. pages_test.py has the guide's test."""
import contextlib
import http.client
import json
import os
import signal
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

import yaml

import support  # noqa: F401
from harness import BUILD, FACEPLUGIN, ROOT, WAIT, own_port, run, wait_for

BIOMATCH = BUILD + "/biomatch"
BARE = """version: own-1
deployment: own
purposes:
  - {name: look, legal_basis: consent, classes: ["*"], operations: [list], galleries: [faces]}
  - {name: read, legal_basis: consent, classes: [ca], operations: [read], galleries: [faces]}
"""


class TryPolicyTest(unittest.TestCase):
    def setUp(self) -> None:
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.tmp = self.dir / "Ann's tmp"
        self.tmp.mkdir()
        foreign = "TARGET", "CA", "CERT", "KEY", "PROFILE", "PROFILES", "SERVER_NAME", "PURPOSE", "SESSION"
        self.environment = {**os.environ, "TMPDIR": self.tmp.name, "HOME": "/nonexistent", **{"BIOMATCH_" + name: "/real" for name in foreign}}

    def tearDown(self) -> None:
        self.assertEqual(list(self.tmp.iterdir()), [])

    def start(self, policy: str, *words: str) -> "subprocess.Popen[str]":
        process = self.enterContext(subprocess.Popen(
            [BIOMATCH, "try", "--no-browser", "--pack=" + FACEPLUGIN, "--policy=" + policy, *words], cwd=self.dir, env=self.environment,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        return process

    def line(self, process: "subprocess.Popen[str]") -> str:
        assert process.stdout
        return process.stdout.readline() or self.fail(process.communicate()[1])

    def end(self, process: "subprocess.Popen[str]", status: int, typed: str = "") -> str:
        printed, said = process.communicate(typed, WAIT)
        self.assertEqual(process.returncode, status, printed + said)
        return printed

    def test_the_command_has_the_streams_the_directory_and_the_status(self) -> None:
        (self.dir / "hongkong").write_text(BARE)
        script = 'cmp hongkong "$BIOMATCH_TRIAL/policy.yaml"; biomatch health >&2; biomatch health --profile=ca >&2; cat; echo "$@"; exit 42'
        self.assertEqual(self.end(self.start("hongkong", "--", "sh", "-ec", script, "sh", "-h", "--json", "--"), 42, "in\n"), "in\n-h --json --\n")

    def test_two_runs_at_once_end_as_a_shell_would(self) -> None:
        for process, status in (self.start("doors", "--", "./missing"), 127), (self.start("doors", "--", "/dev/null"), 126):
            self.assertEqual(self.end(process, status), "")

    def test_a_port_that_is_taken_during_the_start_is_given_up(self) -> None:
        port = own_port(self)
        with socket.socket() as other:
            other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            other.bind(("127.0.0.1", port))
            process = self.start("doors", "--service-port=%d" % port, "--", "biomatch", "health")
            wait_for(lambda: any(self.tmp.glob("*/biomatchd.log")), "the daemon's start")
            with contextlib.suppress(OSError):  # On a busy machine, the daemon may be first.
                other.listen()
            self.assertIn("SERVING", self.end(process, 0))

    def test_the_service_answers_until_a_signalled_command_has_ended(self) -> None:
        script = "trap 'biomatch gallery list; kill -PIPE $$' TERM; echo ready; while sleep 0.1; do :; done"
        process = self.start("doors", "--", "sh", "-c", script)
        self.line(process)
        process.terminate()
        self.assertIn("people", self.end(process, 128 + signal.SIGPIPE))

    def test_nothing_stays_after_an_early_signal_or_a_kill(self) -> None:
        process = self.start("example", "--", "sleep", "1000")
        wait_for(lambda: any(self.tmp.glob("*/ca.pem")), "the first key")
        process.terminate()
        self.end(process, 128 + signal.SIGTERM)
        process = self.start("doors", "--", "sh", "-c", "echo ready; exec sleep 1000")
        self.line(process)
        process.kill()
        self.end(process, -signal.SIGKILL)

    def test_each_class_connects_and_two_officers_decide(self) -> None:
        text = Path(ROOT, "config/hongkong.yaml").read_text().replace("name: casework", "name: review")
        (self.dir / "own.yaml").write_text(text)
        process = self.start("own.yaml", "--json")
        about = json.loads(self.line(process))

        def call(profile: str, *words: str) -> str:
            done = run(BIOMATCH, *words, "--profile=" + profile, env=about["environment"], cwd=about["folder"] + "/samples/people")
            return str(done.stdout + done.stderr)

        def page(method: str, path: str, body: str = "") -> str:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", about["port"], timeout=WAIT)) as connection:
                connection.request(method, "/officers/" + path, body, {"Authorization": "Bearer " + about["url"].split("#")[1]})
                return connection.getresponse().read().decode()

        for name in {name for purpose in yaml.safe_load(text)["purposes"] for name in purpose["classes"]}:
            self.assertIn("SERVING", call(name, "health"))
        enrol = "id-registration-counter", "enrol", "residents", "--purpose=id-first-application"
        self.assertIn("GO_ON", call(*enrol, "A1234563", "ada/02.jpg"))
        case = call(*enrol, "B1234563", "ada/01.jpg").split("WAIT_FOR_CASE")[1].split()[0]
        self.assertIn(case, page("POST", "biomatch.v1.CaseService/ListCases", json.dumps({"purpose": page("GET", "purpose")})))
        for officer in "officer", "second-officer":
            self.assertIn(case, call(officer, "cases", "next"))
            verdict = call(officer, "cases", "decide", case, "different")
        self.assertIn("DECIDED", verdict)
        process.send_signal(signal.SIGINT)
        self.end(process, 0)

    def test_the_printed_lines_connect(self) -> None:
        process, lines = self.start("doors"), ""
        while "Ctrl-C" not in (line := self.line(process)):
            lines += line if line.startswith(("unset", "export", "PATH")) else ""
        done = run("sh", "-ec", lines + "biomatch cases list --profile=officer", env=self.environment)
        self.assertEqual(done.returncode, 0, done.stderr)
        process.terminate()
        self.end(process, 0)

    def test_a_trial_does_not_default_to_the_installed_service(self) -> None:
        done = run(BIOMATCH, "policy", "close", "no-such-purpose", env={"BIOMATCH_TRIAL": str(self.dir)})
        self.assertEqual(done.returncode, 2)
        self.assertIn("would use the installed service", done.stderr)

    def test_commands_know_the_shipped_names(self) -> None:
        def said(*words: str) -> str:
            return str(run(BIOMATCH, *words, cwd=self.dir).stderr)

        evaluate = "evaluate", ROOT + "/config/sample/pairs.csv"
        for words in ("try",), evaluate, ("cert", "estate", "out"), ("policy", "close", "door"):
            self.assertIn("cards, doors, example or hongkong", said(*words, "--policy=hong"), words)
        self.assertIn('doors has no purpose "departure"', said(*evaluate, "--policy=hongkong", "--second-policy=doors", "--purpose=departure"))
        self.assertIn("a shipped policy is not changed", said("policy", "close", "no-such-purpose", "--policy=example"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
