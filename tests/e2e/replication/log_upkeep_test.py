#!build/venv/bin/python3 -B
# Needs: postgres
"""The schema of a shared log changes under running nodes, and upkeep that fails or hangs stops no write."""
import unittest

import support  # noqa: F401
from harness import needs, wait_for
from released_sites import Left, LeftSite
from releases import PREVIOUS
from upkept import FIRST_SCHEMA, SCHEMA, Upkept, doctor

FAILING = 'biomatch_job_failing{name="%s",gallery="",reason="LOG_UNAVAILABLE"}'
DEFINITIONS = """SELECT pg_get_functiondef(oid), proowner::regrole, proacl FROM pg_proc WHERE pronamespace = 'biomatch'::regnamespace ORDER BY 1;
SELECT relname, relowner::regrole, relacl FROM pg_class WHERE relnamespace = 'biomatch'::regnamespace ORDER BY 1; TABLE biomatch.step;"""


class FailureTest(Upkept):
    def test_upkeep_that_hangs_or_fails_is_reported_and_stops_no_write(self):
        node, = self.bring_up(1)
        self.enrol(node, "before")
        self.psql("""CREATE FUNCTION hang() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(600); RETURN NULL; END';
            CREATE TRIGGER hang BEFORE UPDATE OF dated_oldest ON biomatch.meta EXECUTE FUNCTION hang();
            ALTER FUNCTION biomatch.forget RENAME TO away;""")
        self.age_key()
        # The retirement of the key hangs, and has not locked the head.
        wait_for(lambda: self.postgres.ask("SELECT 1 FROM pg_stat_activity, biomatch.head WHERE wait_event = 'PgSleep' "
                                           "FOR UPDATE OF head SKIP LOCKED"), "a free head")
        for job in "dated_key", "log_tidy":
            wait_for(lambda: FAILING % job in node.daemon.metrics(), job + " to fail")
            self.enrol(node, job)
        self.assertIn("dated_key fails with LOG_UNAVAILABLE", doctor(node))
        self.assertTrue(node.daemon.events("log_statement_failed"))
        self.assertEqual(node.daemon.events("log_lost"), 0)
        self.psql("CREATE OR REPLACE FUNCTION hang() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';"
                  "ALTER FUNCTION biomatch.away RENAME TO forget;")
        self.await_key(2, node)
        wait_for(lambda: not any("job_failing" in name for name in node.daemon.metrics()), "the jobs to recover")


@needs("former")
class SchemaTest(Left, Upkept):
    def role(self, name, database="postgres"):
        return self.postgres.conninfo(database).replace("user=postgres", "user=" + name)

    def test_steps_are_applied_or_printed_beside_nodes_of_both_versions(self):
        """1.4.0 has made the log in the first schema, and has enrolled one person at the node `old`. The previous release now runs that node."""
        self.unpack("1.4.0+3132311", "first_schema")
        self.environment = {}  # The dated key is replaced only if the nodes have the time of PostgreSQL.
        self.psql("CREATE ROLE keeper LOGIN CREATEROLE; ALTER DATABASE postgres OWNER TO keeper;"
                  "CREATE DATABASE applied OWNER keeper; CREATE DATABASE fresh OWNER keeper;")
        self.load_log("keeper")
        for database, schema in ("applied", FIRST_SCHEMA), ("fresh", SCHEMA):
            self.psql("SET ROLE keeper;" + schema, database)
        self.psql("CREATE ROLE daemon LOGIN IN ROLE biomatch_node")
        new = LeftSite(self, "new").share(conninfo=self.role("daemon"))
        old = LeftSite(self, "old", build=PREVIOUS).share(conninfo=self.role("daemon"))
        self.serve(new)
        new.confirm_clock()
        self.enrol(new, "ada")
        self.age_key()
        self.await_key(2, new)
        wait_for(lambda: new.daemon.metrics()["biomatch_log_due_step"], "the node to read the schema")
        self.assertRegex(doctor(new), "step 1 of the schema in PostgreSQL is due .*--log-upgrade")
        old.confirm_clock()
        self.serve(old)

        printed = new.biomatchd("--log-upgrade")
        self.assertEqual(printed.returncode, 0, printed)
        self.assertIn("step 1 of the schema is still due", printed.stderr)
        for _ in range(2):
            self.psql(printed.stdout)
        self.assertIn("all nodes can use", new.offline("--log-upgrade"))
        wait_for(lambda: not new.daemon.metrics()["biomatch_log_due_step"], "the node to see the steps")
        self.assertNotIn("of the schema", doctor(new))
        self.enrol(new, "bea")
        new.stop()
        old.stop()
        self.call(*self.serve(old), "DeleteSubject", subject_id="bea")
        self.age_key()
        self.await_key(3, old)

        self.assertIn("now has step 1", new.share(conninfo=self.role("keeper", "applied")).offline("--log-upgrade"))
        for database in "postgres", "applied":
            self.assertEqual(self.psql(DEFINITIONS, database), self.psql(DEFINITIONS, "fresh"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
