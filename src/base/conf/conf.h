/*
 * The configuration: one YAML file, checked whole, then immutable.
 *
 * Thread: any, once open.
 * Errors: BM_ECONF with file, line and reason in the message; BM_ENOMEM.
 * Owns: all strings, until conf_close.
 */
#ifndef BASE_CONF_CONF_H
#define BASE_CONF_CONF_H

#include <stdbool.h>
#include <stdint.h>

#include "base/log.h"
#include "biomatch/error.h"

#define CONF_MESSAGE_LEN 512
/* The longest name of a node. */
#define CONF_NODE_MAX 64

/*
 * Fields carry the names of config/biomatchd.yaml, where each is explained. Paths
 * are absolute or as reachable from the working directory of conf_open.
 */
struct conf {
	struct {
		char *listen;
		char *certificate, *private_key, *client_ca;
		char *crl; /* NULL for none */
		unsigned threads;
		unsigned max_connections, max_streams;
		unsigned connection_share;                                   /* per cent */
		uint64_t max_message, max_connection_bytes, max_total_bytes; /* bytes */
		uint32_t handshake, idle, request, stall, drain, wait;       /* ms */
		unsigned queue;
		bool reflection;
	} server;
	struct {
		char *listen, *names;
	} ops;
	struct {
		char *listen; /* NULL: there is no page */
		char *purpose;
	} officers;
	struct {
		char *path;
		uint64_t map_size; /* bytes */
		char *key;
		unsigned queue, max_group;
		bool scrub;
		char *log; /* "local" or "postgresql" */
		struct {
			char *conninfo, *node; /* NULL where they are not set */
			unsigned max_group;
			uint32_t patience, max_age; /* ms */
			bool allow_single;
			char *peers;           /* NULL where it is not set */
			unsigned share_from;   /* references */
			char *dated_key;       /* NULL for none */
			uint32_t erase_within; /* ms */
		} postgresql;
	} store;
	struct {
		char *pack, *program, *precision;
		char *staged; /* the pack of a second model; NULL for none */
		unsigned workers, staged_workers;
		uint32_t start, run;   /* ms */
		uint64_t max_memory;   /* bytes */
		uint64_t max_resident; /* of no use any more; older files have it */
	} face;
	struct {
		unsigned readers, scanners;
		char *kernel;
	} match;
	struct {
		char *file, *activation; /* the latter "file" or "two_persons" */
	} policy;
	struct {
		char *csca, *crl;        /* files or directories; NULL for none */
		char *revocation, *sha1; /* "WORD" or "KEY=WORD ..."; NULL where it is not said */
	} documents;
	struct {
		char *key;
		uint32_t checkpoint; /* ms */
		char *replicate;     /* "behind" or "before" */
		unsigned unshipped;
	} audit;
	struct {
		char *leader; /* "host:port"; NULL for a daemon that leads */
		char *certificate, *private_key, *ca, *server_name,
			*purpose; /* NULL without leader */
		uint32_t max_age; /* ms */
	} follow;
	struct {
		uint32_t age; /* ms */
		unsigned entries;
	} changes;
	struct {
		enum log_level level;
	} log;
};

/*
 * Reads and checks a file, and that what it names exists and can be used by this
 * process. Relative paths start at the file's own directory.
 */
int conf_open(const char *path, struct conf **out, char message[CONF_MESSAGE_LEN]) BM_MUST_CHECK;
void conf_close(struct conf *conf);

#endif
