#!build/venv/bin/python3 -B
# Needs: postgres
# Build: release
"""No statement of a node reads more pages as PostgreSQL's tables grow.

The server logs what real nodes send. That is run again, in its order, on small and on hundredfold tables."""
import json
import re
import unittest
from pathlib import Path

import support  # noqa: F401
from daemons import Site
from harness import ROOT
from upkept import FIRST_SCHEMA, SCHEMA, Upkept

# More rows than one statement may read or delete.
SMALL = 1100
LOGGED = re.compile(r"LOG:  execute <unnamed>: (.*)\n(?:.*DETAIL:  parameters: (.*)\n)?")
# None of these rows is due for anything. Nodes 1 and 2 join later.
FILL = """SET session_replication_role = replica; SET synchronous_commit = off;
CREATE TEMP TABLE n AS SELECT i, sha256(int4send(i)) AS name, 1e15::bigint + i AS far FROM generate_series(1, %d) i ORDER BY i DESC;
INSERT INTO biomatch.entry SELECT -i, 1, 1, 1, name, name, '', name, NULL, name, 9 FROM n;
INSERT INTO biomatch.request SELECT name, far, name, name, name, 9 FROM n;
INSERT INTO biomatch.request_owner SELECT name, '', name FROM n;
INSERT INTO biomatch.audit SELECT node, far, name FROM n, generate_series(1, 2) node ORDER BY far;
INSERT INTO biomatch.attempt SELECT name, 1, far, -i FROM n;
ANALYZE;"""
NO_SCANS = "SET enable_seqscan = off"


class PagesTest(Upkept):
    policy = Upkept.policy.replace("keep_image: true, cases:", "keep_image: true, attempts: {limit: 5, window: 1h}, cases:")

    def logged(self):
        return [found for found in LOGGED.findall(Path(self.postgres.dir, "primary.log").read_text(encoding="utf-8")) if "biomatch." in found[0]]

    def unsent(self, statements):
        """Returns the functions, and the pieces of SQL in the sources, that no node has sent."""
        sources = "".join(path.read_text(encoding="utf-8") for path in Path(ROOT, "src/store/sharedlog").glob("*.[ch]"))
        pieces = [text for text in re.findall(r'"([^"\n]*)"', sources) if "biomatch." in text]
        sent = "\n".join({text for text, _ in statements})
        return [text for text in pieces + re.findall(r"FUNCTION (biomatch\.\w+\()", SCHEMA) if text not in sent]

    def play(self):
        a, b = self.bring_up_cut(2)
        for subject in "ada", "bea":
            self.enrol(b, subject)
        self.call(a, "Verify", purpose="gate", subject_id="ada", probe=self.face())
        self.call(a, "DeleteSubject", subject_id="bea")
        self.age_key()
        self.await_key(2, a, b)
        b.stop()
        self.assertEqual(a.ask("node", "retire", b.name).returncode, 0)
        position = self.back_up(a)
        self.confirm(a)
        self.await_cut(position)
        self.assertIn("operation backup", Site(self, "new").share().biomatchd(
            "--join=localhost:%d" % a.port, "--cert=" + self.path("pki/admin.pem"), "--key=" + self.path("pki/admin.key")).stderr)
        a.offline("--log-upgrade")
        a.stop()

    def pages(self, template, statements, settings):
        """Returns the most pages that each statement has read."""
        self.psql("DROP DATABASE IF EXISTS trial; CREATE DATABASE trial TEMPLATE %s STRATEGY file_copy" % template)
        script = "SET jit = off; %s;\n" % settings
        for text, parameters in statements:
            values = "(%s)" % re.sub(r"\$\d+ = ", "", parameters) if parameters else ""
            script += "PREPARE s AS %s; EXPLAIN (ANALYZE, BUFFERS, TIMING off, FORMAT json) EXECUTE s%s; DEALLOCATE s;\n" % (text, values)
        plans, most = re.findall(r"(?ms)^\[$.*?^\]$", self.psql(script, "trial")), {}
        for (text, _), plan in zip(statements, plans, strict=True):
            top = json.loads(plan)[0]["Plan"]
            most[text] = max(most.get(text, 0), top["Shared Hit Blocks"] + top["Shared Read Blocks"])
        return most

    def growing(self, statements, settings):
        small, large = (self.pages(template, statements, settings) for template in ("small", "large"))
        # The indexes are one level deeper.
        return {text: (small[text], large[text]) for text in small if large[text] > 1.5 * small[text] + 40}

    def test_pages_do_not_grow_with_the_tables(self):
        self.maxDiff = None
        self.psql("ALTER DATABASE postgres SET log_statement = 'all'")
        self.play()
        statements = self.logged()
        # The nodes had no audit entries to prune, and no face of an earlier version to sweep.
        statements += [(next(text for text, _ in statements if "prune_audit" in text), "1, 3"),
                       ("SELECT biomatch.erase($1::bigint[], $2::bytea[], '{}', '{}')", "'{-1}', '{proof}'")]
        # Only a node that is far ahead of a restored log asks this.
        statements += [("SELECT at_ms FROM biomatch.entry WHERE sequence = $1::bigint", "-1")]
        # Only the copy to the vault asks this.
        statements += [("SELECT has_sequence_privilege('biomatch.node_node_seq', 'SELECT')::int", "")]
        self.assertEqual(self.unsent(statements), [])
        self.postgres.set("autovacuum", "off")
        for name, rows in ("small", SMALL), ("large", 100 * SMALL):
            self.psql("CREATE DATABASE " + name)
            self.psql(FIRST_SCHEMA + FILL % rows, name)
        # The test sees the faults of the first schema.
        self.assertEqual(len(self.growing([next(one for one in statements if name in one[0])
                                           for name in ("begin_log", "begin_dated", "retire_dated", "forget")], "")), 2)
        for name in "small", "large":
            self.psql(SCHEMA[len(FIRST_SCHEMA):], name)
        for settings in NO_SCANS, NO_SCANS + "; SET plan_cache_mode = force_generic_plan":
            with self.subTest(settings):
                self.assertEqual(self.growing(statements, settings), {})


if __name__ == "__main__":
    unittest.main(verbosity=2)
