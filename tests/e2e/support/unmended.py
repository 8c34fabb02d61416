#!build/venv/bin/python3 -B
"""unmended.py BUILD_DIR [FAULT...]: takes mends out of the daemon, one by one, and plays seeded games until the fault shows."""
import os
import re
import shutil
import subprocess
import sys

from harness import BUILD, ROOT

FOLDER = os.path.relpath(BUILD, ROOT) + "/unmended"
STEPS = int(os.environ.get("STEPS", 30000))
# For each fault: its sources, each with a text and its replacement.
FAULTS = {
    "follower-derives": [("store/gallery/write/primitive.c", "change->replica->result != CHANGE_LEFT_UNKNOWN", "false"),
                         ("store/gallery/write/primitive.c", " && !remove_is_superseded(txn, change)", "")],
    "both-lead": [("store/writer/role.c", "{WRITER_LEADS, WRITER_YIELD, WRITER_FOLLOWS, WRITER_SUPERSEDED},", "")],
    "write-in-parts": [("service/replication/standby/follow.c", "writer_is_new_write(&follow->held.entries[follow->held.n - 1], &entry)", "true")],
    "merge-forgets": [("store/gallery/people/person.c", "kind->merge == MERGE_ENDS ||", "true ||")],
    "late-picture-wins": [("service/enrolment/admission/newest.c", "!call->admission->targets->rules.supersede || has->is_held", "true")],
    "two-become-one": [("service/enrolment/admission/admission.c", "!claim->compared || claim_matched(claim) ||", "true ||")],
    "twin-after-cut-over": [("service/matching/decide/naming.c", "error == BM_ENOREFERENCE && contest->lacks_templates", "false")],
    "follower-rotates-at-once": [("store/writer/follow.c", "error = error ? error : ended;",
                                  "for (bool more = many; !ended && more;) ended = gallery_maintain(writer->store, txn, &more); error = error ?: ended;")],
    "late-template": [("service/enrolment/models/staging_offers.c", "staging_add_owner(job, change->to.gallery, change->to.subject);", ";"),
                      ("service/enrolment/models/staging_offers.c", "has passed. */\n\tstaging_miss(staging);", "*/")],
    "damage-stops-retention": [("store/gallery/people/expiry.c", ": expiry_name(store, txn, due, out);", ": expiry_name(store, txn, due, out) ? BM_EIO : 0;")],
    "search-passes-damage": [("store/gallery/search/scan.c", "scan_doubt(scan, scan->seeks[i], number, row);", ";")],
    "nothing-salvaged": [("store/gallery/people/dump.c", "!snapshot->store->salvages", "true")],
    "restore-without-trace": [("daemon/offline_restore.c", "audit_fork_note(&txn, &r->fork);", "")],
    "damaged-backup-is-good": [("service/audit/admin/backup.c", "error || !fsck.faults || salvage", "true")],
    "restored-store-leads": [("store/changes/standing.c", "CHANGES_RESTORED_PAIRED : CHANGES_RESTORED_ALONE", "CHANGES_NO_DOUBT : CHANGES_NO_DOUBT")],
    "histories-not-compared": [("service/replication/standby/rank.c", "if (!own->since_ms ||",
                                "return own->since_ms && peer->since_ms > own->since_ms; if (!own->since_ms ||")],
    "renewed-is-listed": [("service/enrolment/renewals/renewals_feature.c", "has->encounters[i].enrolled_ms > note->noted_ms", "false")],
    "disguised-duplicate": [("service/enrolment/admission/doubles.c", "return blocking_is_of_duplicate(b, target->gallery);", "return false;")],
    "chain-unchecked": [("store/backup/write.c", "!error && i < w->links.n;", "false;")],
    "backup-takes-reserve": [("base/disk.c", ">= reserve + len)", ">= len)")],
    "large-pages": [("store/gallery/segments/segment_codes.c", "value.len == plane->len",
                     "value.len == plane->len && (txn->writes || (uintptr_t)(value.data + VECTOR_OFFSET) % 64 == 0)")],
}
# The impostor's game finds these. 90de61d or 7c83d6b has each of the first group.
LOOPHOLES = {
    "second-matcher": [("service/enrolment/admission/admission.c", "(target->rules.stores_other_face && !is_stranger)", "!is_stranger")],
    "set-aside-not-compared": [("service/enrolment/admission/further.c", "!further_has(with, except, true)", "!further_has(with, except, false)")],
    "duplicate-forgotten": [("service/enrolment/admission/doubles.c", "error = doubles_recall(call, txn, target);", ";"),
                            ("service/enrolment/admission/doubles.c", "error = doubles_check_barred(call, txn, target);", ";")],
    "junior-makes-look-alikes": [("service/enrolment/admission/doubles.c", "*((Biomatch__V1__LookAlikes *)pair)->case_id", "true")],
    "attack-refers-nobody": [("service/matching/standing/standing.c", "if (probe->is_clear_attack)", "if (false)")],
    "attempts-for-each-gate": [("service/matching/standing/attempts.c", "attempts_sole_subject(call) && !call->purpose->attempts.by_endpoint", "false")],
    "ids-not-shared": [("service/matching/standing/referrals.c", ".is_shared = true", ".is_shared = false")],
    "writes-ignore-referrals": [("service/enrolment/admission/earlier.c", "standing_check(call, txn, target->gallery, write->subject, after_ms)", "0")],
    "kiosk-enrols-anybody": [("service/enrolment/admission/matched.c", "int result = BM_ENODOCUMENT;", "int result = 0;")],
    "stranger-joins-case": [("service/cases/opening.c", "likeness != REMEMBERED_OTHER", "found")],
    "verdict-stores-nothing": [("service/cases/effects.c", "if (!case_allows(*decided))", "if (true)")],
    "resent-write-is-new": [("service/enrolment/admission/earlier.c", "c->write->state == WRITE_STATE(APPLIED)", "false")],
    "one-officer-makes-duplicate": [("service/enrolment/admission/doubles.c", "target->is_vouched = !claim_matched(&claim);", "")],
    "merge-passes-bar": [("service/enrolment/admission/doubles.c", "is_new && write->from.n ?", "false ?")],
    "enrol-clears-attack": [("service/cases/effects.c", "!is_enrolled && !linked && !other.gallery", "true")],
    "junior-erases-finding": [("service/matching/standing/erasure.c", "officer ? officer->rank : 0", "officer ? officer->rank : 99")],
    "merge-frees-id": [("service/enrolment/admission/reserved.c", "return for_ms ?", "return false ?")],
    # Each of these takes the guard off a way that is meant for honest people.
    "new-document-sheds-referral": [("service/matching/standing/links.c", "else if (!*error)", "else if (false)")],
    "one-officer-replaces-file": [("service/cases/verdict.c", "needs_second_officer || verdict->request.finding == FINDING(FILE_WRONG)",
                                   "needs_second_officer")],
    "junior-withdraws-attack": [("service/cases/casework.c", "message->finding == FINDING(ATTACK))", "false)")],
    "refused-face-frees-id": [("service/cases/holder.c", "!error && frees &&", "!error &&")],
    "undo-clears-every-camera": [("service/cases/undo_camera.c", "!unshared_is_from(referral, undo->request->endpoint)", "false")],
    "new-picture-is-a-repeat": [("service/matching/standing/same_request.c", "{hash, sizeof(hash)}};", "{hash, 0}};")],
}
# The unlucky traveller's game finds these. 7c83d6b has all but the last.
HARDSHIPS = {
    "renewal-is-barred": [("service/cases/case_checks.c", "!policy_new_documents(call->policy->policy, message->gallery)", "true")],
    "file-is-never-wrong": [("service/cases/case_checks.c", "write->kind != WRITE_KIND(ENROL)", "true")],
    "lift-leaves-blocks": [("service/cases/referral_rpcs.c", "subject, SCOPES_ALL)", "subject, SCOPES_ALL & ~SCOPE(WRITES))")],
    "wrong-key-stays": [("service/cases/casework.c", "!call->purpose->own_reviews", "true")],
    "swap-costs-a-week": [("service/cases/holder.c", "!error && frees &&", "false &&")],
    "wrong-lane-refers": [("service/cases/effects.c", "decided->finding != FINDING(TURNED_AWAY)", "true")],
    "kiosk-opens-no-case": [("service/matching/decide/dead_ends.c", "!referral.reason || !dead_ends_open_cases(call)", "true")],
    "changed-face-unlisted": [("service/enrolment/renewals/renewals_feature.c", "!renewal_face_has_changed(decided)", "true")],
    "repeat-is-an-attempt": [("service/matching/standing/same_request.c", "{hash, sizeof(hash)}};", "{(void *)&(int64_t){clock_monotonic_ns()}, 8}};")],
    "torn-file-is-an-attempt": [("service/matching/standing/attempts.c", "return has_unreadable;", "return false;")],
    "kiosk-swap-needs-two-visits": [("service/matching/standing/blocking.c", "matter == CASE_OF_APPLICATION", "false")],
}
FAULTS.update(LOOPHOLES, **HARDSHIPS)


def build(fault):
    """Builds the daemon with the fault in FOLDER."""
    sources = {"src/" + source for source, _, _ in FAULTS[fault]}
    shutil.rmtree(FOLDER, ignore_errors=True)
    for source in sources:
        os.makedirs(os.path.dirname("%s/%s" % (FOLDER, source)), exist_ok=True)
        shutil.copy(source, "%s/%s" % (FOLDER, source))
    for source, old, new in FAULTS[fault]:
        with open("%s/src/%s" % (FOLDER, source), "r+", encoding="utf-8") as file:
            text = file.read()
            assert text.count(old) == 1, "%s no longer has %r once" % (source, old)
            file.seek(file.truncate(0))
            file.write(text.replace(old, new))
    subprocess.run(["make", "-s", "UNMENDED=" + " ".join(sources), FOLDER + "/biomatchd", FOLDER + "/inside.so"], check=True, stdout=subprocess.DEVNULL)


def play(*cases, **variables):
    return subprocess.run(["tests/e2e/daemon/seeded_test.py", BUILD, "--failfast", *("SeededTest." + case for case in cases)], capture_output=True, text=True,
                          check=False, env={"WAIT": "15", "SHORTEN_SECONDS": "0", "STEPS": str(STEPS), **os.environ, **variables})


def is_found(fault):
    """The steps that fail have to pass with the mend."""
    build(fault)
    cases = (["test_impostor_with_a_standby"] if fault in LOOPHOLES else ["test_unlucky_traveller_with_a_standby"] if fault in HARDSHIPS
             else ["test_every_step_with_a_standby", "test_drawn_games"])
    done = play(*cases, SEEDED_PROGRAMS=os.path.abspath(FOLDER))
    steps = re.search(r'^REPLAY="(.*?)"', done.stderr, re.S | re.M)
    if not steps:
        print("%s: NOT FOUND in %d steps\n%s" % (fault, STEPS, done.stderr), flush=True)
        return False
    is_cause = play(REPLAY=steps[1]).returncode == 0
    print("%s: %s; %s\n    %s" % (fault, "found" if is_cause else "NOT THE CAUSE of a failure", re.search("SEED=.* fails at.*", done.stdout)[0],
                                  done.stdout.strip().splitlines()[-1][:200]), flush=True)
    return is_cause


if __name__ == "__main__":
    os.chdir(ROOT)
    sys.exit(not all([is_found(fault) for fault in sys.argv[1:] or FAULTS]))
