#!build/venv/bin/python3 -B
# Needs: debian-python
# Build: release
"""The conformance suite itself: it finds the faults of a client, and it runs with installed programs."""
import os
import re
import shutil
import sys
import tempfile
import unittest

import support  # noqa: F401
from conforming import SUITE, run_suite
from harness import BUILD, FACEPLUGIN, ROOT

DRIVER = [sys.executable, "-B", ROOT + "/tests/e2e/support/faulty_driver.py"]
ENVIRONMENT = {"PYTHONPATH": "%s/clients/python:%s/drivers" % (ROOT, SUITE)}
# Each client has faults that do not touch each other. For each fault: the cases that find it, and what they say.
# A timed case may fail earlier on a busy machine, so its text is not compared.
CLIENTS = [{
    "drops_unknown_fields": {"calls.unknown_field_is_sent": "got [0]", "streams.unknown_field_of_an_item_is_sent": "got [0]",
                             "dictionaries.mistakes_are_refused": "needs a refusal", "dictionaries.json_spelling_is_honoured_or_refused": "got [False]"},
    "has_one_id": {"calls.each_write_gets_its_own_id": "different ids", "streams.bulk_answers_every_item": "different ids"},
    "has_no_deadline": {"calls.each_try_has_a_deadline": "deadline is not"},
    "has_no_position": {"calls.highest_position_is_sent": "got [0, 0, 0, 0, 0]"},
    "never_returns": {"addresses.open_stream_stays_and_the_next_returns": ""},
    "never_renews": {"renewal.files_are_used_once_they_fit": "the certificates", "renewal.next_stream_uses_new_files": "the certificates"},
    "waits_for_ever": {"streams.more_frames_do_not_hide_silence": ""},
}, {
    "repeats_nothing": {"calls.retryable_errors_are_repeated": "ended the call", "calls.lost_answer_writes_once": ""},
    "reads_no_details": {"calls.error_has_reason_and_field": "got 'error 3 - -"},
    "has_small_messages": {"calls.large_messages_pass": "got 'error 8"},
    "asks_no_health": {"addresses.each_service_uses_the_first_that_serves": ""},
    "closes_at_a_renewal": {"renewal.walk_outlasts_a_renewal": ""},
    "hides_the_sources_error": {"streams.source_reports_its_own_error": "expected 'source'"},
}, {
    "writes_into_the_request": {"calls.each_write_gets_its_own_id": "has changed its caller's request"},
}, {
    "repeats_a_denial": {"calls.final_errors_are_not_repeated": "got 'ok"},
}]


class Suite(unittest.TestCase):
    def test_faults_are_found(self):
        for faults in CLIENTS:
            cases = {name: text for found in faults.values() for name, text in found.items()}
            done = run_suite("--build", BUILD, "--attempts=1", *("--only=" + name for name in cases), "--", *DRIVER, *faults, env=ENVIRONMENT)
            self.assertEqual(done.returncode, 1, done.stderr)
            for name, text in cases.items():
                self.assertRegex(done.stdout, "FAILED +%s: .*%s" % (name, re.escape(text)))

    def test_driver_that_does_nothing_does_not_conform(self):
        for driver, said in ((["sed", "-u", "s/.*/unsupported/"], "1 SKIPPED"), (["true"], "the driver has ended"),
                             (["sed", "d"], "printed nothing")):
            patience = ["--patience=0.1"] if said == "printed nothing" else []
            done = run_suite("--build", BUILD, "--only=decision_arrives", *patience, "--", *driver)
            self.assertEqual((done.returncode, said in done.stdout), (1, True), done.stdout + done.stderr)

    def test_installed_programs(self):
        with tempfile.TemporaryDirectory() as prefix:
            for path in "bin/biomatch", "sbin/biomatchd", "libexec/biomatch-face":
                os.mkdir(os.path.join(prefix, os.path.dirname(path)))
                shutil.copy(os.path.join(BUILD, os.path.basename(path)), os.path.join(prefix, path))
            words, environment = ["--only=decision_arrives", "--", *DRIVER], {**ENVIRONMENT, "PATH": prefix + "/bin:" + os.environ["PATH"]}
            done = run_suite(*words, env=environment)
            self.assertEqual((done.returncode, "--pack" in done.stderr), (2, True), done.stderr)
            shutil.copytree(FACEPLUGIN, prefix + "/share/biomatch/packs/" + os.path.basename(FACEPLUGIN))
            done = run_suite(*words, env=environment)
            self.assertEqual((done.returncode, done.stdout), (0, "ok      calls.decision_arrives\n1 ok\n"), done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
