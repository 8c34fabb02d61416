/* Configurations: what holds by default, how values are read, why files are refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/conf/conf.h"
#include "base/conf/machine.h"
#include "base/file.h"
#include "tempdir.h"

/* A directory in which every path of a configuration can be found. */
struct place {
	char dir[64], path[96];
};

static const char *const files[] = {"pki/server.pem", "pki/server.key", "pki/ca.pem",   "store.key",
				    "audit.key",      "policy.yaml",    "biomatch-face"};

/* Enough to start from, as the first lines of every file; what follows is line 5. */
#define PATHS                                                                                      \
	"face: {pack: pack, program: biomatch-face}\n"                                             \
	"store:\n"                                                                                 \
	"  path: store\n"                                                                          \
	"\n"

static void make_file(const struct place *place, const char *name, const char *text, unsigned mode)
{
	char path[160];

	snprintf(path, sizeof(path), "%s/%s", place->dir, name);
	unlink(path);
	assert_int_equal(file_write_new(path, text, strlen(text), mode), 0);
}

static void make_dir(const struct place *place, const char *name)
{
	char path[160];

	snprintf(path, sizeof(path), "%s/%s", place->dir, name);
	assert_int_equal(mkdir(path, 0700), 0);
}

static int setup(void **state)
{
	struct place *place = calloc(1, sizeof(*place));

	assert_non_null(place);
	assert_int_equal(tempdir_make(TEMPDIR_DISK, place->dir), 0);
	snprintf(place->path, sizeof(place->path), "%s/b.yaml", place->dir);
	make_dir(place, "pki");
	make_dir(place, "pack");
	make_dir(place, "store");
	make_dir(place, "credentials");
	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++)
		make_file(place, files[i], "", 0700);
	unsetenv("CREDENTIALS_DIRECTORY");
	*state = place;
	return 0;
}

static int teardown(void **state)
{
	struct place *place = *state;

	assert_int_equal(tempdir_remove(place->dir), 0);
	free(place);
	return 0;
}

static int open_text(const struct place *place, const char *text, struct conf **out,
		     char message[CONF_MESSAGE_LEN])
{
	make_file(place, "b.yaml", text, 0600);
	return conf_open(place->path, out, message);
}

static struct conf *open_good(const struct place *place, const char *text)
{
	char message[CONF_MESSAGE_LEN];
	struct conf *conf;

	if (open_text(place, text, &conf, message))
		fail_msg("%s", message);
	return conf;
}

static void assert_in_dir(const struct place *place, const char *path, const char *name)
{
	char expected[160];

	snprintf(expected, sizeof(expected), "%s/%s", place->dir, name);
	assert_string_equal(path, expected);
}

/* A default never contradicts a limit that was set. */
static void test_limits_follow_a_lower_total(void **state)
{
	struct conf *c = open_good(*state, PATHS "server:\n  max_total_bytes: 32MiB\n");

	assert_int_equal(c->server.max_connection_bytes, 32u << 20);
	assert_int_equal(c->server.max_message, 32u << 20);
	conf_close(c);
}

static void test_defaults(void **state)
{
	const struct place *place = *state;
	struct conf *c = open_good(place, PATHS);

	assert_string_equal(c->server.listen, "0.0.0.0:8443");
	assert_in_dir(place, c->server.certificate, "pki/server.pem");
	assert_in_dir(place, c->server.private_key, "pki/server.key");
	assert_in_dir(place, c->server.client_ca, "pki/ca.pem");
	assert_in_range(c->server.threads, 2, 64);
	assert_int_equal(c->server.max_message, 54u << 20);
	assert_int_equal(c->server.max_connection_bytes, 72u << 20);
	assert_int_equal(c->server.handshake, 5000);
	assert_int_equal(c->server.idle, 600000);
	assert_true(c->server.reflection);
	assert_in_dir(place, c->store.path, "store");
	assert_true(c->store.map_size >= UINT64_C(64) << 30);
	assert_in_dir(place, c->store.key, "store.key");
	assert_in_range(c->face.workers, 1, 256);
	assert_int_equal(c->match.scanners, c->face.workers);
	assert_string_equal(c->match.kernel, "auto");
	assert_in_dir(place, c->policy.file, "policy.yaml");
	assert_int_equal(c->log.level, LOG_LEVEL_INFO);
	conf_close(c);
}

static void test_values(void **state)
{
	struct conf *c = open_good(*state, PATHS "server:\n"
						 "  listen: '[::1]:0'\n"
						 "  threads: 3\n"
						 "  max_message: 65536\n"
						 "  max_total_bytes: 2GiB\n"
						 "  drain: 0s\n"
						 "  idle: 7d\n"
						 "  reflection: false\n"
						 "log: {level: debug}\n"
						 "match: {kernel: portable, scanners: 9}\n");

	assert_string_equal(c->server.listen, "[::1]:0");
	assert_int_equal(c->server.threads, 3);
	assert_int_equal(c->server.max_message, 65536);
	assert_true(c->server.max_total_bytes == UINT64_C(2) << 30);
	assert_int_equal(c->server.drain, 0);
	assert_int_equal(c->server.idle, 7 * 86400 * 1000);
	assert_false(c->server.reflection);
	assert_int_equal(c->log.level, LOG_LEVEL_DEBUG);
	assert_string_equal(c->match.kernel, "portable");
	assert_int_equal(c->match.scanners, 9);
	conf_close(c);
}

/* Files or directories, and words with exceptions, which another reads. */
static void test_documents(void **state)
{
	struct conf *c = open_good(*state, PATHS "documents:\n"
						 "  csca: pki\n"
						 "  crl: pki/ca.pem\n"
						 "  revocation: {default: soft, DE: hard}\n"
						 "  sha1: refer\n");

	assert_in_dir(*state, c->documents.csca, "pki");
	assert_in_dir(*state, c->documents.crl, "pki/ca.pem");
	assert_string_equal(c->documents.revocation, "default=soft DE=hard");
	assert_string_equal(c->documents.sha1, "refer");
	conf_close(c);
	c = open_good(*state, PATHS);
	assert_null(c->documents.csca);
	assert_null(c->documents.revocation);
	conf_close(c);
}

/* A section inside another. */
static void test_log(void **state)
{
	struct conf *c = open_good(*state, PATHS "  log: postgresql\n"
						 "  postgresql:\n"
						 "    conninfo: host=a,b\n"
						 "      dbname=c\n"
						 "    node: hall-1\n"
						 "    patience: 2s\n"
						 "    peers: a:1, [::1]:8443,b:65535\n");

	assert_string_equal(c->store.log, "postgresql");
	assert_string_equal(c->store.postgresql.conninfo, "host=a,b dbname=c");
	assert_string_equal(c->store.postgresql.node, "hall-1");
	assert_int_equal(c->store.postgresql.patience, 2000);
	assert_int_equal(c->store.postgresql.max_group, 256);
	assert_false(c->store.postgresql.allow_single);
	assert_string_equal(c->store.postgresql.peers, "a:1, [::1]:8443,b:65535");
	assert_int_equal(c->store.postgresql.share_from, 1000000);
	assert_null(c->store.postgresql.dated_key);
	conf_close(c);
	c = open_good(*state, PATHS);
	assert_string_equal(c->store.log, "local");
	assert_string_equal(c->audit.replicate, "behind");
	assert_null(c->store.postgresql.conninfo);
	conf_close(c);
}

static void test_key_comes_from_systemd(void **state)
{
	const struct place *place = *state;
	char dir[160], message[CONF_MESSAGE_LEN];
	struct conf *c;

	snprintf(dir, sizeof(dir), "%s/credentials", place->dir);
	assert_int_equal(setenv("CREDENTIALS_DIRECTORY", dir, 1), 0);
	assert_int_equal(open_text(place, PATHS, &c, message), BM_ECONF);
	assert_non_null(strstr(message, "store.key: "));
	assert_non_null(strstr(message, "credentials/store.key: No such file"));
	make_file(place, "credentials/store.key", "", 0600);
	make_file(place, "credentials/audit.key", "", 0600);
	c = open_good(place, PATHS);
	assert_in_dir(place, c->store.key, "credentials/store.key");
	assert_in_dir(place, c->audit.key, "credentials/audit.key");
	conf_close(c);
	/* What the file says comes first. */
	c = open_good(place, "face: {pack: pack, program: biomatch-face}\n"
			     "store: {path: store, key: store.key}\n");
	assert_in_dir(place, c->store.key, "store.key");
	conf_close(c);
}

static void test_paths_start_at_the_file(void **state)
{
	const struct place *place = *state;
	char text[CONF_MESSAGE_LEN], here[512];
	struct conf *c;

	snprintf(text, sizeof(text), PATHS "policy: {file: %s/policy.yaml}\n", place->dir);
	c = open_good(place, text);
	assert_in_dir(place, c->policy.file, "policy.yaml");
	conf_close(c);
	/* A file named without a directory: they start where we are. */
	assert_non_null(getcwd(here, sizeof(here)));
	assert_int_equal(chdir(place->dir), 0);
	assert_int_equal(conf_open("b.yaml", &c, text), 0);
	assert_int_equal(chdir(here), 0);
	assert_string_equal(c->server.certificate, "pki/server.pem");
	conf_close(c);
}

static const struct {
	unsigned line;
	const char *reason; /* part of it */
	const char *text;
} refused[] = {
	{1, "the file is empty", ""},
	{1, "must begin with a name", "- a\n"},
	{1, "face.pack: has no default", "store: {path: store}\n"},
	{5, "no section \"servers\"", PATHS "servers:\n  threads: 1\n"},
	{6, "section \"server\" has no option \"thread\"", PATHS "server:\n  thread: 1\n"},
	{6, "section \"log\" has no option \"threads\"", PATHS "log:\n  threads: 1\n"},
	{5, "needs options below it", PATHS "server: 8443\n"},
	{5, "needs options below it", PATHS "server: [listen]\n"},
	{6, "stands already", PATHS "server: {}\nserver: {}\n"},
	{6, "server.threads: \"8443x\" is not \"auto\" or a whole number from 1 to 64",
	 PATHS "server:\n  threads: 8443x\n"},
	{7, "server.threads: \"020\"", PATHS "server:\n  idle: 1m\n  threads: 020\n"},
	{6, "server.threads: \"1e3\"", PATHS "server:\n  threads: 1e3\n"},
	{6, "server.threads: \"0.5abc\"", PATHS "server:\n  threads: 0.5abc\n"},
	{6, "server.threads: \"-1\"", PATHS "server:\n  threads: -1\n"},
	{6, "server.threads: \"0\"", PATHS "server:\n  threads: 0\n"},
	{6, "server.threads: \"65\"", PATHS "server:\n  threads: 65\n"},
	{6, "server.threads: \"\"", PATHS "server:\n  threads:\n"},
	{6, "server.max_streams: \"auto\"", PATHS "server:\n  max_streams: auto\n"},
	{6, "server.threads: needs a single value", PATHS "server:\n  threads: [1]\n"},
	{6, "match.scanners: \"many\" is not \"auto\" or a whole number from 1 to 256",
	 PATHS "match:\n  scanners: many\n"},
	{6, "max_message: \"21MB\" is not \"auto\" or a size, as in 512MiB, from 64KiB to 64MiB",
	 PATHS "server:\n  max_message: 21MB\n"},
	{6, "max_message: \"1GiB\"", PATHS "server:\n  max_message: 1GiB\n"},
	{6, "max_total_bytes: \"99999999999999999999\"",
	 PATHS "server:\n  max_total_bytes: 99999999999999999999\n"},
	{6, "handshake: \"5\" is not a time, as in 500ms or 5s, from 100ms to 1m",
	 PATHS "server:\n  handshake: 5\n"},
	{6, "reflection: \"yes\"", PATHS "server:\n  reflection: yes\n"},
	{6, "level: \"verbose\"", PATHS "log:\n  level: verbose\n"},
	{6, "\"8443\" is not HOST:PORT", PATHS "server:\n  listen: 8443\n"},
	{6, "is not HOST:PORT", PATHS "server:\n  listen: ':8443'\n"},
	{6, "is not HOST:PORT", PATHS "server:\n  listen: localhost:http\n"},
	{6, "is not HOST:PORT", PATHS "server:\n  listen: localhost:65536\n"},
	{6, "server.certificate: /nonexistent: No such file",
	 PATHS "server:\n  certificate: /nonexistent\n"},
	{6, "server.client_ca: ", PATHS "server:\n  client_ca: pki\n"},
	{6, "policy.file: needs a path", PATHS "policy:\n  file: ''\n"},
	{2, "face.pack: ",
	 "face:\n  pack: policy.yaml\n  program: biomatch-face\nstore: {path: store}\n"},
	{3, "face.program: ", "face:\n  pack: pack\n  program: nothing\nstore: {path: store}\n"},
	{6, "max_connection_bytes must hold",
	 PATHS "server:\n  max_connection_bytes: 1MiB\n  max_message: 2MiB\n"},
	{6, "max_total_bytes is less",
	 PATHS "server:\n  max_total_bytes: 32MiB\n  max_connection_bytes: 64MiB\n"},
	{6, "follow.leader needs follow.certificate", PATHS "follow:\n  leader: a:1\n"},
	{6, "follow.purpose needs follow.leader", PATHS "follow:\n  purpose: standby\n"},
	{6, "follow.leader: \"a\" is not HOST:PORT",
	 PATHS "follow: {certificate: pki/server.pem, private_key: pki/server.pem, purpose: p,\n"
	       "  leader: a, ca: pki/server.pem}\n"},
	{6, "follow.max_age: \"1s\" is not a time", PATHS "follow:\n  max_age: 1s\n"},
	{8, "remove follow.leader, or set store.log to local",
	 PATHS "  log: postgresql\n  postgresql: {node: a, conninfo: b}\n"
	       "follow: {certificate: pki/server.pem, private_key: pki/server.pem, purpose: p,\n"
	       "  leader: 'a:1', ca: pki/server.pem}\n"},
	{6, "documents.csca: ", PATHS "documents:\n  csca: nowhere\n"},
	{6, "documents.revocation: needs a word", PATHS "documents:\n  revocation: [soft]\n"},
	{6, "documents.revocation: needs a word", PATHS "documents:\n  revocation: {DE: {a: b}}\n"},
	{6, "documents.sha1: needs a word", PATHS "documents:\n  sha1: {DE: 'a b=c'}\n"},
	{5, "store.log is \"local\" or \"postgresql\"", PATHS "  log: etcd\n"},
	{5, "needs store.postgresql.conninfo",
	 PATHS "  log: postgresql\n  postgresql: {node: a}\n"},
	{5, "needs store.postgresql.node",
	 PATHS "  log: postgresql\n  postgresql: {conninfo: a}\n"},
	{7, "name a copy of it",
	 PATHS
	 "  log: postgresql\n  postgresql: {conninfo: a, node: a,\n    dated_key: store.key}\n"},
	{7, "store.postgresql.peers: \"b\" is not HOST:PORT",
	 PATHS "  log: postgresql\n  postgresql: {conninfo: a, node: a,\n    peers: 'a:1, b'}\n"},
	{7, "store.postgresql.peers: \"b:0\" is not HOST:PORT",
	 PATHS "  log: postgresql\n  postgresql: {conninfo: a, node: a,\n    peers: 'b:0,a:1'}\n"},
	{6, "section \"store.postgresql\" has no option \"nodes\"",
	 PATHS "  postgresql:\n    nodes: 3\n"},
	{5, "section \"store.postgresql\" needs options", PATHS "  postgresql: a\n"},
	{6, "store.postgresql.max_age: \"1s\" is not a time",
	 PATHS "  postgresql:\n    max_age: 1s\n"},
	{5, "there is no section \"store.postgresql\"", PATHS "store.postgresql: {node: a}\n"},
};

static void test_refused(void **state)
{
	const struct place *place = *state;

	for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
		char message[CONF_MESSAGE_LEN] = "";
		struct conf *conf;
		unsigned line = 0;
		int error = open_text(place, refused[i].text, &conf, message);

		if (error != BM_ECONF)
			fail_msg("case %zu (%s): %d", i, refused[i].reason, error);
		assert_memory_equal(message, place->path, strlen(place->path));
		assert_int_equal(sscanf(message + strlen(place->path), ":%u: ", &line), 1);
		if (!strstr(message, refused[i].reason) || line != refused[i].line)
			fail_msg("case %zu: %s", i, message);
	}
}

static void test_missing_file(void **state)
{
	char message[CONF_MESSAGE_LEN];
	struct conf *conf;

	(void)state;
	assert_int_equal(conf_open("/nonexistent.yaml", &conf, message), BM_ECONF);
	assert_non_null(strstr(message, "/nonexistent.yaml: cannot be read: No such file"));
}

static void test_auto_follows_the_machine(void **state)
{
	const uint64_t gib = UINT64_C(1) << 30;
	const struct {
		struct conf_machine machine;
		unsigned threads, workers, connections;
		uint64_t bytes, map;
	} cases[] = {
		{{1, 0, 0, 0}, 2, 1, 4096, gib, 64 * gib},
		{{2, 2 * gib, 65536, 20 * gib}, 2, 2, 4096, gib, 64 * gib},
		{{64, 256 * gib, 65536, 500 * gib + 4096}, 16, 64, 16384, 16 * gib, 500 * gib},
		{{1024, 8192 * gib, UINT64_MAX, 1024 * gib}, 64, 256, 100000, 64 * gib, 1024 * gib},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct conf c = {.match.scanners = 7};

		conf_machine_fit(&cases[i].machine, &c);
		assert_int_equal(c.server.threads, cases[i].threads);
		assert_int_equal(c.match.readers, cases[i].threads);
		assert_int_equal(c.face.workers, cases[i].workers);
		assert_int_equal(c.server.max_connections, cases[i].connections);
		assert_int_equal(c.least_connections, 4096);
		assert_int_equal(c.server.max_total_bytes, cases[i].bytes);
		assert_int_equal(c.store.map_size, cases[i].map);
		assert_int_equal(c.match.scanners, 7);
	}
}

/* Fails for a new option with "auto" that machine.c does not know. */
static void test_every_auto_has_a_value(void **state)
{
	static const char zero[sizeof(uint64_t)];
	struct conf *c = open_good(*state, PATHS "  map_size: auto\n");

	for (const struct conf_option *o = conf_rows; o->section; o++) {
		if (o->min && !strcmp(o->standard, "auto"))
			assert_memory_not_equal((char *)c + o->offset, zero,
						o->kind == CONF_SIZE ? sizeof(uint64_t)
								     : sizeof(unsigned));
	}
	conf_close(c);
}

static void test_shipped_file_is_accepted(void **state)
{
	const struct place *place = *state;
	char command[512], message[CONF_MESSAGE_LEN];
	struct conf *c;

	snprintf(command, sizeof(command),
		 "sed -e 's|^  path: .*|  path: store|; s|^  pack: .*|  pack: pack|' "
		 "-e 's|^  #staged: .*|  staged: pack|; s|/usr/local/libexec/||' "
		 "-e 's/activation: file/activation: two_persons/' config/biomatchd.yaml >%s",
		 place->path);
	assert_int_equal(system(command), 0);
	if (conf_open(place->path, &c, message))
		fail_msg("%s", message);
	assert_in_dir(place, c->face.staged, "pack");
	assert_string_equal(c->policy.activation, "two_persons");
	conf_close(c);
}

static void test_all_unknown_options_are_listed(void **state)
{
	char message[CONF_MESSAGE_LEN],
		text[8192] = PATHS "  a: 1\n  postgresql: {b: 1}\nc: 1\nlog:\n";
	struct conf *conf;

	assert_int_equal(open_text(*state, text, &conf, message), BM_ECONF);
	assert_non_null(strstr(message, ":5: section \"store\" has no option \"a\"\n  "));
	assert_non_null(
		strstr(message, ":6: section \"store.postgresql\" has no option \"b\"\n  "));
	assert_non_null(strstr(message, ":7: there is no section \"c\""));
	for (int i = 0; i < 200; i++)
		snprintf(text + strlen(text), sizeof(text) - strlen(text), "  d%d: 1\n", i);
	assert_int_equal(open_text(*state, text, &conf, message), BM_ECONF);
	assert_string_equal(strrchr(message, '"'), "\"\n  ...");
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_defaults, setup, teardown),
		cmocka_unit_test_setup_teardown(test_limits_follow_a_lower_total, setup, teardown),
		cmocka_unit_test_setup_teardown(test_values, setup, teardown),
		cmocka_unit_test_setup_teardown(test_log, setup, teardown),
		cmocka_unit_test_setup_teardown(test_documents, setup, teardown),
		cmocka_unit_test_setup_teardown(test_key_comes_from_systemd, setup, teardown),
		cmocka_unit_test_setup_teardown(test_paths_start_at_the_file, setup, teardown),
		cmocka_unit_test_setup_teardown(test_refused, setup, teardown),
		cmocka_unit_test_setup_teardown(test_all_unknown_options_are_listed, setup,
						teardown),
		cmocka_unit_test(test_missing_file),
		cmocka_unit_test(test_auto_follows_the_machine),
		cmocka_unit_test_setup_teardown(test_every_auto_has_a_value, setup, teardown),
		cmocka_unit_test_setup_teardown(test_shipped_file_is_accepted, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
