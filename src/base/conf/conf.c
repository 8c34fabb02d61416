#include "conf.h"

#include <stddef.h>
#include <string.h>

#include "base/parse.h"
#include "table.h"

#define OPTION(section, key, kind, ...)                                                            \
	{                                                                                          \
#section, #key, CONF_##kind, offsetof(struct conf, section.key), __VA_ARGS__       \
	}

static const struct conf_option options[] = {
	OPTION(server, listen, LISTEN, "0.0.0.0:8443", NULL, NULL),
	OPTION(server, certificate, FILE_PATH, "pki/server.pem", NULL, NULL),
	OPTION(server, private_key, FILE_PATH, "pki/server.key", NULL, NULL),
	OPTION(server, client_ca, FILE_PATH, "pki/ca.pem", NULL, NULL),
	OPTION(server, crl, FILE_MAYBE, "", NULL, NULL),
	OPTION(server, threads, COUNT, "2", "1", "64"),
	OPTION(server, max_connections, COUNT, "4096", "1", "100000"),
	OPTION(server, max_streams, COUNT, "64", "1", "1000"),
	OPTION(server, max_message, SIZE, "21MiB", "64KiB", "64MiB"),
	OPTION(server, max_connection_bytes, SIZE, "64MiB", "64KiB", "1GiB"),
	OPTION(server, max_total_bytes, SIZE, "1GiB", "64KiB", "64GiB"),
	OPTION(server, connection_share, COUNT, "5", "1", "100"),
	OPTION(server, handshake, DURATION, "5s", "100ms", "1m"),
	OPTION(server, idle, DURATION, "10m", "1s", "7d"),
	OPTION(server, request, DURATION, "30s", "100ms", "10m"),
	OPTION(server, stall, DURATION, "30s", "100ms", "10m"),
	OPTION(server, drain, DURATION, "20s", "0s", "10m"),
	OPTION(server, queue, COUNT, "256", "1", "65536"),
	OPTION(server, wait, DURATION, "250ms", "10ms", "10m"),
	OPTION(server, reflection, BOOL, "true", NULL, NULL),
	OPTION(ops, listen, LISTEN, "127.0.0.1:8444", NULL, NULL),
	OPTION(ops, names, TEXT_MAYBE, "", NULL, NULL),
	OPTION(officers, listen, LISTEN_MAYBE, "", NULL, NULL),
	OPTION(officers, purpose, TEXT, "casework", NULL, NULL),
	OPTION(store, path, DIR_WRITE, "/var/lib/biomatchd", NULL, NULL),
	OPTION(store, map_size, SIZE, "64GiB", "16MiB", "64TiB"),
	OPTION(store, key, KEY_PATH, "store.key", NULL, NULL),
	OPTION(store, queue, COUNT, "1024", "1", "65536"),
	OPTION(store, max_group, COUNT, "256", "1", "4096"),
	OPTION(store, scrub, BOOL, "true", NULL, NULL),
	OPTION(store, log, TEXT, "local", NULL, NULL),
	OPTION(store.postgresql, conninfo, TEXT_MAYBE, "", NULL, NULL),
	OPTION(store.postgresql, node, TEXT_MAYBE, "", NULL, NULL),
	OPTION(store.postgresql, max_group, COUNT, "256", "1", "1024"),
	OPTION(store.postgresql, patience, DURATION, "5s", "500ms", "1m"),
	OPTION(store.postgresql, max_age, DURATION, "40s", "3s", "1d"),
	OPTION(store.postgresql, allow_single, BOOL, "false", NULL, NULL),
	OPTION(store.postgresql, peers, TEXT_MAYBE, "", NULL, NULL),
	OPTION(store.postgresql, share_from, COUNT, "1000000", "1", "4000000000"),
	OPTION(store.postgresql, dated_key, FILE_MAYBE, "", NULL, NULL),
	OPTION(store.postgresql, erase_within, DURATION, "30d", "1h", "40d"),
	OPTION(face, pack, DIR_READ, NULL, NULL, NULL),
	OPTION(face, staged, PATH_MAYBE, "", NULL, NULL),
	OPTION(face, staged_workers, COUNT, "1", "1", "256"),
	OPTION(face, program, PROGRAM, "/usr/local/libexec/biomatch-face", NULL, NULL),
	OPTION(face, workers, COUNT_CPU, "auto", "1", "256"),
	OPTION(face, start, DURATION, "30s", "1s", "10m"),
	OPTION(face, run, DURATION, "5s", "100ms", "1m"),
	OPTION(face, max_memory, SIZE, "4GiB", "512MiB", "64GiB"),
	OPTION(face, max_resident, SIZE, "1GiB", "256MiB", "64GiB"),
	OPTION(face, precision, TEXT, "auto", NULL, NULL),
	OPTION(match, readers, COUNT, "2", "1", "64"),
	OPTION(match, scanners, COUNT_CPU, "auto", "1", "256"),
	OPTION(match, kernel, TEXT, "auto", NULL, NULL),
	OPTION(policy, file, FILE_PATH, "policy.yaml", NULL, NULL),
	OPTION(policy, activation, TEXT, "file", NULL, NULL),
	OPTION(documents, csca, PATH_MAYBE, "", NULL, NULL),
	OPTION(documents, crl, PATH_MAYBE, "", NULL, NULL),
	OPTION(documents, revocation, RULES, "", NULL, NULL),
	OPTION(documents, sha1, RULES, "", NULL, NULL),
	OPTION(audit, key, KEY_PATH, "audit.key", NULL, NULL),
	OPTION(audit, checkpoint, DURATION, "10m", "1s", "1d"),
	OPTION(audit, replicate, TEXT, "behind", NULL, NULL),
	OPTION(audit, unshipped, COUNT, "100000", "1000", "100000000"),
	OPTION(follow, leader, TEXT_MAYBE, "", NULL, NULL),
	OPTION(follow, certificate, FILE_MAYBE, "", NULL, NULL),
	OPTION(follow, private_key, FILE_MAYBE, "", NULL, NULL),
	OPTION(follow, ca, FILE_MAYBE, "", NULL, NULL),
	OPTION(follow, server_name, TEXT_MAYBE, "", NULL, NULL),
	OPTION(follow, purpose, TEXT_MAYBE, "", NULL, NULL),
	OPTION(follow, max_age, DURATION, "10s", "2s", "1d"),
	OPTION(changes, age, DURATION, "7d", "1m", "40d"),
	OPTION(changes, entries, COUNT, "1000000", "1", "1000000000"),
	OPTION(log, level, LEVEL, "info", NULL, NULL),
};

/* Limits that only make sense together. */
static int check_limits(const struct conf_table *l)
{
	const struct conf *c = l->values;

	if (c->server.max_connection_bytes < c->server.max_message)
		return conf_refuse(
			l, "server", "max_connection_bytes",
			"server.max_connection_bytes must hold a message of max_message");
	if (c->server.max_total_bytes < c->server.max_connection_bytes)
		return conf_refuse(l, "server", "max_total_bytes",
				   "server.max_total_bytes is less than max_connection_bytes");
	if (strcmp(c->face.precision, "auto") && strcmp(c->face.precision, "f32"))
		return conf_refuse(l, "face", "precision", "face.precision is \"auto\" or \"f32\"");
	if (strcmp(c->policy.activation, "file") && strcmp(c->policy.activation, "two_persons"))
		return conf_refuse(l, "policy", "activation",
				   "policy.activation is \"file\" or \"two_persons\"");
	return 0;
}

/* 0 where a text ends in a port behind a host. */
static int conf_check_address(const char *text, size_t len)
{
	const char *colon = memrchr(text, ':', len);
	char port[8] = "";
	uint64_t number;

	if (colon && colon > text && len - (size_t)(colon - text) <= sizeof(port))
		memcpy(port, colon + 1, len - (size_t)(colon - text) - 1);
	return parse_uint(port, 1, 65535, &number);
}

static int conf_check_peers(const struct conf_table *l)
{
	const char *at = ((const struct conf *)l->values)->store.postgresql.peers;

	while (at && *(at += strspn(at, ", "))) {
		size_t len = strcspn(at, ", ");

		if (conf_check_address(at, len))
			return conf_refuse(l, "store.postgresql", "peers",
					   "store.postgresql.peers: \"%.*s\" is not HOST:PORT",
					   len < 64 ? (int)len : 64, at);
		at += len;
	}
	return 0;
}

/* Whoever follows has to be told how. */
static int conf_check_follow(const struct conf_table *l)
{
	const struct conf *c = l->values;
	const struct {
		const char *key, *value;
	} needed[] = {
		{"certificate", c->follow.certificate},
		{"private_key", c->follow.private_key},
		{"ca", c->follow.ca},
		{"purpose", c->follow.purpose},
	};

	for (size_t i = 0; i < sizeof(needed) / sizeof(needed[0]); i++) {
		if (c->follow.leader && !needed[i].value)
			return conf_refuse(l, "follow", "leader", "follow.leader needs follow.%s",
					   needed[i].key);
		if (!c->follow.leader && needed[i].value)
			return conf_refuse(l, "follow", needed[i].key,
					   "follow.%s needs follow.leader", needed[i].key);
	}
	if (c->follow.leader && conf_check_address(c->follow.leader, strlen(c->follow.leader)))
		return conf_refuse(l, "follow", "leader",
				   "follow.leader: \"%.64s\" is not HOST:PORT", c->follow.leader);
	if (c->follow.leader && !strcmp(c->store.log, "postgresql"))
		return conf_refuse(l, "follow", "leader",
				   "follow.leader: the nodes of a shared log follow that; remove "
				   "follow.leader, or set store.log to local");
	return 0;
}

/* Daemons that share a log need names. */
static int conf_check_log(const struct conf_table *l)
{
	const struct conf *c = l->values;
	const char *node = c->store.postgresql.node;

	if (strcmp(c->audit.replicate, "behind") && strcmp(c->audit.replicate, "before"))
		return conf_refuse(l, "audit", "replicate",
				   "audit.replicate is \"behind\" or \"before\"");
	if (!strcmp(c->store.log, "local"))
		return 0;
	if (strcmp(c->store.log, "postgresql"))
		return conf_refuse(l, "store", "log", "store.log is \"local\" or \"postgresql\"");
	if (!c->store.postgresql.conninfo || !node)
		return conf_refuse(l, "store", "log",
				   "store.log: postgresql needs store.postgresql.%s",
				   node ? "conninfo" : "node");
	if (strlen(node) > CONF_NODE_MAX)
		return conf_refuse(l, "store.postgresql", "node",
				   "store.postgresql.node is longer than %d bytes", CONF_NODE_MAX);
	if (c->store.postgresql.dated_key && !strcmp(c->store.postgresql.dated_key, c->store.key))
		return conf_refuse(l, "store.postgresql", "dated_key",
				   "store.postgresql.dated_key is the file of the store key, which "
				   "would be replaced and lost; name a copy of it");
	return conf_check_peers(l);
}

static int conf_check(const struct conf_table *l)
{
	int error = check_limits(l);

	if (!error)
		error = conf_check_follow(l);
	return error ? error : conf_check_log(l);
}

static const struct conf_schema conf_schema = {
	.options = options,
	.n = sizeof(options) / sizeof(options[0]),
	.size = sizeof(struct conf),
	.check = conf_check,
};

int conf_open(const char *path, struct conf **out, char message[CONF_MESSAGE_LEN])
{
	return conf_table_read(&conf_schema, path, (void **)out, message);
}

void conf_close(struct conf *conf)
{
	conf_table_free(&conf_schema, conf);
}

_Static_assert(CONF_MESSAGE_LEN == YAML_MESSAGE_LEN, "the message is handed through");
