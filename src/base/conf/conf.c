#include "conf.h"

#include <ctype.h>
#include <errno.h>
#include <openssl/objects.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/certname.h"
#include "base/crls.h"
#include "base/parse.h"
#include "machine.h"
#include "table.h"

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
		{"purpose",
		 c->follow.leader ? "" : c->follow.purpose}, /* the leader can choose it */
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

	if (!strcmp(c->store.log, "local"))
		return 0;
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

static int conf_check_names(const struct conf_table *l)
{
	char wrong[CERTNAME_MAX];

	if (!certname_check_rules(((const struct conf *)l->values)->server.endpoint_names, wrong))
		return 0;
	return conf_refuse(l, "server", "endpoint_names", "server.endpoint_names: %s", wrong);
}

/*
 * Kubernetes leaves a volume with root, and lets the pod's group write there. The store needs a
 * directory of its own user, so it is made one level below.
 */
static int conf_enter_volume(const struct conf_table *l)
{
	struct conf *c = l->values;
	char inner[PATH_MAX], *path;
	struct stat st;

	if (stat(c->store.path, &st) || st.st_uid || !(st.st_mode & S_IWGRP) ||
	    st.st_mode & S_ISVTX)
		return 0;
	snprintf(inner, sizeof(inner), "%.4000s/data.mdb", c->store.path);
	if (!access(inner, F_OK))
		return 0;
	snprintf(inner, sizeof(inner), "%.4000s/store", c->store.path);
	if (!geteuid() && access(inner, F_OK))
		return 0;
	/* Some storage drivers open it to the group again at each mount. */
	if ((mkdir(inner, 0700) && errno != EEXIST) || chmod(inner, 0700))
		return conf_refuse(l, "store", "path",
				   "store.path: %.120s: %s; run as the user that owns it", inner,
				   strerror(errno));
	path = strdup(inner);
	if (!path)
		return BM_ENOMEM;
	free(c->store.path);
	c->store.path = path;
	return 0;
}

static int conf_check_field(const struct conf_table *l, const char *key, const char *field)
{
	ASN1_OBJECT *object = OBJ_txt2obj(strcmp(field, CERTNAME_UPN) ? field : SN_ms_upn, 0);
	const bool is_known = object != NULL;

	ASN1_OBJECT_free(object);
	return is_known
		       ? 0
		       : conf_refuse(
				 l, "officers", key,
				 "officers.%s: \"%.64s\" is no field of a certificate; write it as "
				 "'openssl x509 -subject' prints it, or as an OID",
				 key, field);
}

static int conf_check_fields(const struct conf_table *l, const char *key, const char *list)
{
	char field[CERTNAME_MAX];
	int error = 0;

	while (!error && certname_next_field(&list, field))
		error = conf_check_field(l, key, field);
	return error;
}

static int conf_check_oidc(const struct conf_table *l)
{
	const struct conf *c = l->values;
	const char *issuer = c->officers.oidc.issuer;

	if (!issuer && (c->officers.oidc.client_id || c->officers.oidc.client_secret))
		return conf_refuse(l, "officers.oidc", "client_id",
				   "officers.oidc needs issuer, the provider's https address");
	if (!issuer)
		return 0;
	if (strncmp(issuer, "https://", 8) != 0 || strpbrk(issuer, " ?#") ||
	    strstr(issuer, "/.well-known/"))
		return conf_refuse(l, "officers.oidc", "issuer",
				   "officers.oidc.issuer must be an https address, exactly as the "
				   "\"issuer\" in the provider's openid-configuration");
	if (!c->officers.oidc.client_id)
		return conf_refuse(l, "officers.oidc", "issuer",
				   "officers.oidc.issuer needs officers.oidc.client_id; register a "
				   "client with the provider");
	if (!strstr(c->officers.oidc.scope, "openid"))
		return conf_refuse(l, "officers.oidc", "scope",
				   "officers.oidc.scope must contain openid");
	return 0;
}

#define CONF_SUBJECT "{subject}"

/* Returns what is wrong with the address of the office's register, or NULL. */
static const char *conf_find_link_fault(const char *url)
{
	const char *host = !strncasecmp(url, "https://", 8)  ? url + 8
			   : !strncasecmp(url, "http://", 7) ? url + 7
							     : NULL;
	const char *port;
	size_t len;

	if (!host)
		return "does not begin with https:// or http://";
	len = strcspn(host, "/?#");
	if (memchr(host, '{', len))
		return "has a placeholder in its host, so an id could lead to another server";
	if (memchr(host, '@', len))
		return "has a login, which every desk could read";
	if (!len || *host == ':')
		return "has no host";
	port = memrchr(host, ':', len);
	if (port && host[len - 1] != ']' && conf_check_address(host, len))
		return "has a port that is no number from 1 to 65535";
	if (!strstr(host, CONF_SUBJECT))
		return "has no place for the id";
	for (const char *c = host; *c; c++) {
		if (!strncmp(c, CONF_SUBJECT, strlen(CONF_SUBJECT)))
			c += strlen(CONF_SUBJECT) - 1;
		else if ((uint8_t)*c <= ' ' || strchr("{}\\", *c))
			return "has a space, a backslash or an unknown placeholder";
		/* Otherwise the id's first characters would complete the escape. */
		else if (*c == '%' && !(isxdigit((uint8_t)c[1]) && isxdigit((uint8_t)c[2])))
			return "has a % without two hexadecimal digits";
	}
	return NULL;
}

static int conf_check_link(const struct conf_table *l)
{
	const char *url = ((const struct conf *)l->values)->officers.register_url;
	const char *fault = url ? conf_find_link_fault(url) : NULL;

	return fault ? conf_refuse(l, "officers", "register_url",
				   "officers.register_url %s; write it like "
				   "https://register.example/people/" CONF_SUBJECT,
				   fault)
		     : 0;
}

static int conf_check(const struct conf_table *l)
{
	struct conf *c = l->values;
	const struct conf_machine machine =
		conf_machine_measure(c->store.map_size ? NULL : c->store.path);
	int error;

	c->has_auto_map = !c->store.map_size;
	conf_machine_fit(&machine, c);
	error = check_limits(l);
	if (!error)
		error = conf_check_names(l);
	if (!error)
		error = crls_name_own(c->server.client_ca, c->own_crl, sizeof(c->own_crl));
	if (!error)
		error = conf_enter_volume(l);
	if (!error)
		error = conf_check_follow(l);
	if (!error)
		error = conf_check_field(l, "name_field", c->officers.name_field);
	if (!error)
		error = conf_check_field(l, "rank_field", c->officers.rank_field);
	if (!error)
		error = conf_check_fields(l, "id_field", c->officers.id_field);
	if (!error)
		error = conf_check_oidc(l);
	if (!error)
		error = conf_check_link(l);
	return error ? error : conf_check_log(l);
}

static const struct conf_schema conf_schema = {
	.options = conf_rows,
	.size = sizeof(struct conf),
	.check = conf_check,
};

int conf_open(const char *path, struct conf **out, char message[CONF_MESSAGE_LEN])
{
	return conf_table_read(&conf_schema, path, (void **)out, message, CONF_MESSAGE_LEN);
}

int conf_open_for_restore(const char *path, struct conf **out, char message[CONF_MESSAGE_LEN])
{
	struct conf_schema schema = conf_schema;

	schema.may_lack = "dated_key";
	return conf_table_read(&schema, path, (void **)out, message, CONF_MESSAGE_LEN);
}

void conf_close(struct conf *conf)
{
	conf_table_free(&conf_schema, conf);
}

/* Returns the size of a value that is no text, or 0. */
static size_t conf_size_of(enum conf_kind kind)
{
	switch (kind) {
	case CONF_COUNT:
		return sizeof(unsigned);
	case CONF_SIZE:
		return sizeof(uint64_t);
	case CONF_DURATION:
		return sizeof(uint32_t);
	case CONF_BOOL:
		return sizeof(bool);
	case CONF_LEVEL:
		return sizeof(enum log_level);
	default:
		return 0;
	}
}

bool conf_differs(const struct conf_option *option, const struct conf *one,
		  const struct conf *other)
{
	const void *a = (const char *)one + option->offset;
	const void *b = (const char *)other + option->offset;
	const size_t size = conf_size_of(option->kind);

	if (size)
		return memcmp(a, b, size) != 0;
	return strcmp(*(char *const *)a ?: "", *(char *const *)b ?: "") != 0;
}

_Static_assert(CONF_MESSAGE_LEN >= YAML_MESSAGE_LEN, "the message is handed through");
