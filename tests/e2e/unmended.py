#!/usr/bin/python3 -B
"""unmended.py BUILD_DIR [FAULT...]: takes mends out of the daemon, one by one, and plays seeded games until the fault shows."""
import os
import subprocess
import sys
import unittest.mock

import harness
import seeded_test
from seeded import sites

GAMES = 60
# For each fault: its source, and the texts there that are replaced.
FAULTS = {
    "follower-derives": ("store/gallery/primitive.c", [("change->replica->result != CHANGE_LEFT_UNKNOWN", "false"),
                                                       (" && !remove_is_superseded(txn, change)", "")]),
    "both-lead": ("store/writer/role.c", [("{WRITER_LEADS, WRITER_YIELD, WRITER_FOLLOWS, WRITER_SUPERSEDED},", "")]),
    "write-in-parts": ("service/standby/follow.c",
                       [("!entry->continues && held->n && held->entries[held->n - 1].time_ms != entry->time_ms", "held->n")]),
    "merge-forgets": ("store/gallery/person.c", [("kind->merge == MERGE_ENDS ||", "true ||")]),
    "late-picture-wins": ("service/register/newest.c", [("!call->purpose->supersede || has->is_held", "true")]),
    "two-become-one": ("service/register/further.c", [("!further_differs(further))", "true)")]),
    "twin-after-cut-over": ("service/decide/naming.c", [("error == BM_ENOREFERENCE && contest->lacks_templates", "false")]),
}


def build(fault):
    """Returns a folder with the daemon that has the fault."""
    source, changes = FAULTS[fault]
    with open("src/" + source, encoding="utf-8") as file:
        text = file.read()
    for old, new in changes:
        assert text.count(old) == 1, "%s no longer has %r once" % (source, old)
        text = text.replace(old, new)
    folder = os.path.relpath(harness.BUILD) + "/unmended"
    os.makedirs(folder, exist_ok=True)
    with open(folder + "/source.c", "w", encoding="utf-8") as file:
        file.write(text)
    subprocess.run(["make", "-s", "UNMENDED=src/" + os.path.dirname(source), folder + "/biomatchd"], check=True, stdout=subprocess.DEVNULL)
    os.renames(folder + "/biomatchd", "%s/%s/biomatchd" % (folder, fault))
    return os.path.abspath("%s/%s" % (folder, fault))


def is_found(fault):
    """The steps that fail have to pass with the mend."""
    programs = build(fault)
    for seed in range(seeded_test.SEED, seeded_test.SEED + GAMES):
        kind, steps_of = seeded_test.drawn(seed, seeded_test.GAME_STEPS)
        with unittest.mock.patch.object(sites, "PROGRAMS", programs):
            steps, found = seeded_test.play(kind, steps_of)
        if found:
            _, also_with_mend = seeded_test.play(kind, lambda _: steps)
            verdict, line = "NOT THE CAUSE of a failure" if also_with_mend else "found", found.strip().splitlines()[-1][:200]
            print("%s: %s by seed %d, step %d, %r\n    %s" % (fault, verdict, seed, len(steps), steps[-1:], line), flush=True)
            return not also_with_mend
    print("%s: NOT FOUND in %d games" % (fault, GAMES), flush=True)
    return False


if __name__ == "__main__":
    os.chdir(harness.ROOT)
    harness.WAIT = 30
    sys.exit(not all([is_found(fault) for fault in sys.argv[1:] or FAULTS]))
