/*
 * The shared log as the files of this module see it.
 */
#ifndef STORE_SHAREDLOG_HANDLE_H
#define STORE_SHAREDLOG_HANDLE_H

#include "base/timed_lock.h"
#include "pg.h"
#include "servers.h"
#include "sharedlog.h"
#include "sweep.h"

/* Released nodes refuse any other version, so the steps in sharedlog.sql have their own numbers. */
#define SCHEMA_VERSION 1

/* The version of a retired node. Its row stays, because its audit entries refer to it. */
#define NODE_RETIRED "retired"
#define NODE_SEEN    "(extract(epoch FROM n.seen) * 1000000)::bigint"
/* Every list selects these columns of the node n. A clock that was set back hides no silence. */
#define NODE_COLUMNS                                                                               \
	"n.node, n.name, n.version, n.ready::int, n.applied, n.audited, n.audit_sequence, "        \
	"n.audit_hash, (extract(epoch FROM clock_timestamp() - n.fresh) * 1000)::bigint, "         \
	"(abs(extract(epoch FROM clock_timestamp() - n.seen)) * 1000)::bigint, " NODE_SEEN
/* Reads row i, in which NODE_COLUMNS begin at the column `at`. */
struct sharedlog_node node_of_row(const struct sharedlog *log, const PGresult *rows, int i, int at);
/* A running node commits every second. A watch looks this often, and waits this long for a row. */
#define NODE_STOPPED_MS 3000
#define NODE_LOOK_MS    50
#define NODE_ANSWER_NS  (3 * CLOCK_NS_PER_SEC)
/* The key of the advisory lock on the node's name in $1. */
#define NODE_LOCK "hashtext('biomatch'), hashtext($1::text)"

enum sharedlog_state {
	IDLE,
	LOCKED, /* in a transaction that holds the head */
	ENDING, /* its commit is under way */
};

/* What the next commit writes, as parameters of the functions in sharedlog.sql. */
struct additions {
	struct {
		struct pg_array epochs, times, hashes, owners, tags, bodies, proofs, wraps;
	} entries;
	struct {
		struct pg_array ids, times, digests, answers, owned, owners, tags, wraps;
	} requests;
	struct {
		struct pg_array owners, tags;
	} erasures;
	struct {
		struct pg_array names, numbers, ends, matched;
	} attempts;
	struct {
		struct pg_array bodies;
		uint64_t first;
		bool skips;
		uint8_t hash[CHANGES_HASH_LEN]; /* of the last one */
	} audit;
};

/* What was read or locked. */
struct reading {
	struct sharedlog_view view;
	PGresult *head, *entries, *requests, *attempts;
};

struct side {
	struct timed_lock lock;
	struct pg pg;
	int64_t quiet_ns; /* until then, no further failure is logged */
};

struct servers {
	pthread_mutex_t lock; /* of the list */
	struct servers_certificate list[SERVERS_MAX];
	size_t n;
	int64_t greeted_ms;
};
/* For pg.on_dial, with a struct servers. */
void servers_note(void *ctx, PGconn *conn);

struct sharedlog {
	struct sharedlog_options options;
	struct pg pg;
	struct side side;
	struct servers servers;
	struct sweep sweep;
	enum sharedlog_state state;
	_Atomic uint64_t node, audit_first, due_step;
	char node_text[21];        /* as in notifications */
	int64_t claimed_ns;        /* when the name was last known to be this daemon's alone */
	int64_t vouched_ns;        /* when this node last sent its time */
	int64_t looked_ns;         /* when a wait last looked for stalled sessions */
	bool has_met_old_node;     /* that is why the last connection was given up */
	int64_t old_node_quiet_ns; /* until then, no further old node is logged */
	pthread_mutex_t dated_lock;
	struct sharedlog_dated dated; /* of the last reading, for the thread that renews */
	_Atomic uint64_t dated_copy;  /* see cut_note_dated_copy */
	/* By this time, the oldest dated key here has to be forgotten; 0 if it is not known. */
	_Atomic int64_t final_ms;
	bool is_late; /* as last logged */
	struct sharedlog_description described;
	struct additions added;
	/* The last one, and the one before, which may still be in use. */
	struct reading readings[2], *reading;
	/* The transactions from which on counts have to be read now, and with the next look. */
	uint64_t attempts_since, attempts_next;
	uint64_t configured; /* when the server had last read its settings, as of the reading */
	int results;         /* of the commit under way, that have not come yet */
	bool proves;         /* so has the proof behind it */
};

/* A key under a dated one. */
#define DATED_WRAP_LEN (KEYS_MASTER_LEN + KEYS_SEAL_OVERHEAD)
/* Where the rows of a result have what is under such a key. */
struct dated_columns {
	int name, sealed, wrap, number;
};
/* Adds what is sealed under the store key, under a key of its own where the log has dated keys. */
void dated_add(struct sharedlog *log, struct bytes name, struct bytes sealed,
	       struct pg_array *bodies, struct pg_array *wraps);
/* Opens a row in its place, once; what is then there. */
int dated_open(struct sharedlog *log, const PGresult *rows, int i,
	       const struct dated_columns *at) BM_MUST_CHECK;
struct bytes dated_opened(const PGresult *rows, int i, const struct dated_columns *at);
/* Why a key could not be used. */
const char *dated_fault(int error);

/*
 * Runs one statement on the side connection, from any thread. Its commit does not wait for a
 * standby. The caller clears *out; `out` may be NULL. Every failure is BM_ELOG.
 */
int side_query(struct sharedlog *log, const char *command, const struct pg_params *params,
	       int64_t deadline_ns, PGresult **out) BM_MUST_CHECK;

/* Sets log->due_step. */
int schema_watch(struct sharedlog *log, int64_t deadline_ns) BM_MUST_CHECK;

/* Adds an audit entry to the rows for biomatch.append_audit. */
void chains_seal_row(const struct sharedlog *log, uint64_t sequence, struct bytes packed,
		     struct pg_array *rows);
/* Refuses a name that another daemon uses. If it has to watch, it extends the deadline. */
int chains_claim_name(struct sharedlog *log, int64_t *deadline_ns) BM_MUST_CHECK;
/* Closes the connection, notes why, and returns BM_ELOGDIVERGED. */
int chains_refuse_name(struct sharedlog *log, const char *why);

/* Fails if a node that is too old runs. If it has to watch, it extends the deadline. */
int old_nodes_refuse(struct sharedlog *log, int64_t *deadline_ns) BM_MUST_CHECK;
/* Logs such a node, once a minute. */
void old_nodes_report(struct sharedlog *log, const struct sharedlog_view *view);

/* Ends the sessions that lock rows of the log, and have waited for their node for too long. */
int stalled_end(const struct sharedlog *log, struct pg *pg, int64_t deadline_ns) BM_MUST_CHECK;
/* Lets every long wait of the log's connection do that. */
void stalled_watch(struct sharedlog *log);
/* Lets the next wait do so almost at once, until stalled_watch is called again. */
void stalled_look_early(struct sharedlog *log);
/* Ends such sessions even if nobody waits for them. Any thread; it uses the side connection. */
void stalled_end_abandoned(struct sharedlog *log, int64_t deadline_ns);

/* The error of an answer that had to come: one that has not come closes the connection, too. */
int sharedlog_must_end(struct sharedlog *log, int error) BM_MUST_CHECK;

#endif
