/*
 * The change log that several daemons share: entries of the same chain as in each one's own
 * change log, made durable by PostgreSQL (docs/machines.md). With them it keeps the answers to
 * request ids, and every daemon's audit log.
 *
 * A write is one transaction: sharedlog_lock, in which writers queue, sharedlog_add_* for what is
 * new, and sharedlog_commit. Where that doesn't end with 0, nobody knows yet whether it was made:
 * the next lock waits until it is decided, and then the log has it or not.
 *
 * Thread: one at a time. Nothing waits beyond its deadline, except the resolver of host names.
 * Errors: BM_ELOG for whatever kept the log from being read or written: the connection is closed
 * then, and sharedlog_error says why. BM_EBUSY from sharedlog_commit and sharedlog_await.
 * Owns: the connection; what is read is borrowed until the next read or lock but one.
 */
#ifndef STORE_SHAREDLOG_SHAREDLOG_H
#define STORE_SHAREDLOG_SHAREDLOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "biomatch/error.h"
#include "store/changes/changes.h"
#include "store/changes/requests.h"
#include "store/keys/keys.h"

/* Entries that are read at once at most, and with a lock; large ones are fewer. */
#define SHAREDLOG_MAX_ENTRIES 12288
#define SHAREDLOG_FEW_ENTRIES 512

/*
 * The last feature that this software knows. A release with new kinds of changes raises it, and may
 * write them once the log has that number. sharedlog_upgrade gives it to the log when every node
 * knows it. A node that does not know the log's feature refuses to take part.
 */
#define SHAREDLOG_FEATURE 2

struct sharedlog;

struct sharedlog_options {
	const char *conninfo;  /* as libpq reads it */
	const char *node;      /* this daemon's name, which no other has */
	bool allow_single;     /* also a server that acknowledges without a standby */
	struct keys *keys;     /* borrowed */
	const char *dated_key; /* the file that they have dated keys from; NULL for none */
	/* A waiting node ends sessions that have stalled for half of this time; 0 for never. */
	uint32_t patience_ms;
};

/* BM_EKEY where there is no dated key in the file. */
int sharedlog_open(const struct sharedlog_options *options, struct sharedlog **out) BM_MUST_CHECK;
void sharedlog_close(struct sharedlog *log);
/*
 * Connects if there is no connection, and takes part under the node's name. Returns BM_ELOGDIVERGED
 * if that name is retired, or if another daemon uses it.
 */
int sharedlog_connect(struct sharedlog *log, int64_t deadline_ns) BM_MUST_CHECK;
/* Returns whether that failed with BM_ELOG because a node before VERSION_OLDEST_PEER runs. */
bool sharedlog_has_met_old_node(const struct sharedlog *log);
/* Ends the connection, and with it a transaction that is not committed. */
void sharedlog_disconnect(struct sharedlog *log);
/* Why the connection was closed, or why each server refused it, in one line. */
#define SHAREDLOG_ERROR_MAX 1024
const char *sharedlog_error(const struct sharedlog *log);

/* Failed attempts under a name, which the daemons count together (docs/decisions.md#attempts). */
struct sharedlog_attempts {
	uint8_t name[KEYS_PSEUDONYM_LEN];
	uint64_t n;
	int64_t ends_ms; /* of the window; wall clock */
	bool from_zero;  /* of an addition: those before it do not count any more */
};

/* Where an audit log ends: AUDIT_HASH_LEN bytes of hash, none for an empty one. */
struct sharedlog_audit {
	uint64_t sequence;
	struct bytes hash;
};

/* What a daemon says of itself with each of its commits. */
struct sharedlog_description {
	bool is_ready;
	bool is_last;       /* the daemon stops, and answers no further call */
	int64_t age_ms;     /* since it had all that the log has */
	uint64_t audit_end; /* of its audit log */
};
void sharedlog_describe(struct sharedlog *log, const struct sharedlog_description *state);

#define SHAREDLOG_MAX_NODES 64
/* A node counts as silent after this long without a commit, and its posts as out of date. */
#define SHAREDLOG_SILENT_MS 10000

/* A daemon that shares the log, as it described itself with its last commit. */
struct sharedlog_node {
	char name[68], version[48];
	bool is_own, is_ready, is_retired;
	bool has_stopped;          /* in order, with that commit */
	uint64_t id;               /* nodes that joined earlier have lower ones */
	uint64_t applied;          /* its last change */
	int64_t seen_us;           /* the time of that commit, by the server's clock */
	int64_t age_ms, silent_ms; /* of its data, and of the description, when it was read */

	/* Its audit log. Only the functions of chains.h read `first`. */
	uint64_t first, last;           /* the entries that are here; 0 for none */
	uint8_t hash[CHANGES_HASH_LEN]; /* of the last */
	uint64_t written;               /* the node's own last entry, when it began that commit */
	uint64_t audit_waiting;         /* the entries that it has yet to ship */
};

/* The dated key that new content is under, the oldest that is in use, and the age of the first. */
struct sharedlog_dated {
	uint64_t number, oldest;  /* 0 for a log without */
	int64_t since_ms, age_ms; /* of the newest, by the server's clock */
};

/* What the log holds. */
struct sharedlog_view {
	struct sharedlog_dated dated;
	bool is_begun; /* false for a log without a place yet; then nothing else counts */
	struct changes_place base; /* before its first entry */
	struct changes_place head;
	struct sharedlog_audit audit; /* of this node, as far as it is in the log */
	/* What follows the place that was asked for, in order and without a gap, up to the head. */
	struct changes_entry entries[SHAREDLOG_MAX_ENTRIES];
	size_t n;
	struct sharedlog_node nodes[SHAREDLOG_MAX_NODES]; /* this one first, the others by name */
	size_t n_nodes;
	bool needs_forgotten_key; /* it is from before this node replaced its dated key */
};
/* Reads what follows a place, at most max. It is durable once a commit after this has succeeded. */
int sharedlog_read(struct sharedlog *log, uint64_t after, size_t max, int64_t deadline_ns,
		   const struct sharedlog_view **out) BM_MUST_CHECK;
/* The same in a transaction that keeps others from writing; and whether requests were answered. */
int sharedlog_lock(struct sharedlog *log, uint64_t after, const struct requests_id *const *ids,
		   size_t n, int64_t deadline_ns, const struct sharedlog_view **out) BM_MUST_CHECK;
/* Reads when a change was written. The time is 0 if the log does not have that change. */
int sharedlog_read_time(struct sharedlog *log, uint64_t sequence, int64_t deadline_ns,
			int64_t *time_ms) BM_MUST_CHECK;
/* An answer that the last lock found; false for none. */
bool sharedlog_find_request(const struct sharedlog *log, const struct requests_id *id,
			    struct requests_record *out);

/*
 * Waits until there may be news: another daemon has written, or the connection has ended. False
 * where the descriptor can be read or the time is over first.
 */
bool sharedlog_listen(struct sharedlog *log, int wake_fd, int64_t deadline_ns);

/*
 * The counts that have changed, as of the last read or lock; false where there is no i-th. They
 * come again until they are noted.
 */
bool sharedlog_attempts(const struct sharedlog *log, size_t i, struct sharedlog_attempts *out);
void sharedlog_note_attempts(struct sharedlog *log);

/*
 * A step towards the next dated key once the last one is so old, and the end of those before it
 * here once nothing is under them; as of the last read or lock. Nothing for a log without.
 * A third of that age is allowed for the change.
 * BM_EIO where the file cannot be replaced. One further thread may call this.
 */
int sharedlog_renew(struct sharedlog *log, int64_t age_ms, int64_t deadline_ns) BM_MUST_CHECK;
/* Returns for how long a dated key may have been kept beyond its time, or 0. Any thread. */
int64_t sharedlog_overdue_ms(const struct sharedlog *log);

/* Deletes some expired answers and attempts, and pruned audit entries. Any thread. */
int sharedlog_tidy(struct sharedlog *log, int64_t deadline_ns) BM_MUST_CHECK;

/* Begins a log that has no place yet, at this one; nothing where another daemon did. */
int sharedlog_begin(struct sharedlog *log, const struct changes_place *base,
		    int64_t deadline_ns) BM_MUST_CHECK;

/*
 * What the next commit writes. Values are copied. An entry that fails for want of memory shows
 * with the commit.
 */
void sharedlog_add_entry(struct sharedlog *log, const struct changes_entry *entry,
			 const uint8_t *owner, struct bytes tag);
void sharedlog_add_request(struct sharedlog *log, const struct requests_record *record,
			   const struct requests_owner *owners, size_t n);
/* Erases what the log has of an owner, as changes_erase does. */
void sharedlog_add_erasure(struct sharedlog *log, const uint8_t owner[CHANGES_OWNER_LEN],
			   struct bytes tag);
/* So many more attempts; one addition for each name. */
void sharedlog_add_attempts(struct sharedlog *log, const struct sharedlog_attempts *more);
/* The next entry of this node's audit log, as it is stored, and its hash. */
void sharedlog_add_audit(struct sharedlog *log, uint64_t sequence, struct bytes packed,
			 const uint8_t hash[]);
/* Allows a gap between the log's last audit entry of this node and the first that is added. */
void sharedlog_skip_audit(struct sharedlog *log);
/* This node's audit log begins with this entry now: sharedlog_tidy deletes those before. */
void sharedlog_prune_audit(struct sharedlog *log, uint64_t first);
/* Bytes added so far. */
size_t sharedlog_added(const struct sharedlog *log);
/* Forgets what was added. */
void sharedlog_clear(struct sharedlog *log);

/*
 * Commits what was added, behind the place that was locked, together with the news that this node
 * has applied the log up to `applied`. 0 once it is durable, and with it all that was read
 * before. BM_EBUSY where that is not known by the deadline: sharedlog_await waits on.
 */
int sharedlog_commit(struct sharedlog *log, uint64_t applied, int64_t deadline_ns) BM_MUST_CHECK;
/* The same without waiting for the end, which sharedlog_await brings. */
int sharedlog_begin_commit(struct sharedlog *log, uint64_t applied,
			   int64_t deadline_ns) BM_MUST_CHECK;
int sharedlog_await(struct sharedlog *log, int64_t deadline_ns) BM_MUST_CHECK;

/*
 * The entries of this node's audit log after a number, as they were added, in order. BM_ECORRUPT
 * for what this node did not seal.
 */
int sharedlog_read_audit(struct sharedlog *log, uint64_t after, int64_t deadline_ns,
			 int (*take)(void *ctx, uint64_t sequence, struct bytes packed), void *ctx,
			 size_t *n) BM_MUST_CHECK;

/* Asks all nodes, this one included, to do now what they do at intervals. Any thread. */
enum sharedlog_prompt {
	SHAREDLOG_SHIP = 1 << 0, /* copy the audit log */
	SHAREDLOG_SIGN = 1 << 1, /* end it with a checkpoint */
	SHAREDLOG_POST = 1 << 8, /* post the notices */
};
int sharedlog_prompt(struct sharedlog *log, enum sharedlog_prompt prompt,
		     int64_t deadline_ns) BM_MUST_CHECK;
/* Returns whether the prompt has come since the last call. Any thread. */
bool sharedlog_take_prompt(struct sharedlog *log, enum sharedlog_prompt prompt);

/* A dated key cannot be added later, so no log begins without one. These texts say so. */
#define SHAREDLOG_NEEDS_DATED                                                                      \
	"a new shared log needs a dated key, or erased people stay recoverable"
#define SHAREDLOG_MAKE_DATED                                                                       \
	"; make one with 'sudo -u biomatch biomatch cert key /var/lib/biomatchd/dated.key', and "  \
	"name it in store.postgresql.dated_key"

/* Whether libpq can read it; it is not used. */
int sharedlog_check(const char *conninfo, char message[256]) BM_MUST_CHECK;
/* The SQL that makes an empty log, and its execution by a role that may create schemas. */
const char *sharedlog_schema(void);
int sharedlog_init(const char *conninfo, int64_t deadline_ns, char message[256]) BM_MUST_CHECK;
/* The numbered steps of sharedlog.sql that a database lacked. */
struct sharedlog_steps {
	char *sql; /* NULL for none; the caller frees it, also after a failure */
	uint64_t first;
	bool is_owner; /* the role may act as the schema's owner; only then are they applied */
};
int sharedlog_take_steps(const char *conninfo, int64_t deadline_ns, char message[256],
			 struct sharedlog_steps *out) BM_MUST_CHECK;
/* Returns the first step that the database lacked at the last sharedlog_tidy, or 0. Any thread. */
uint64_t sharedlog_due_step(const struct sharedlog *log);
/* Raises the log's feature to this software's; BM_ELOG with the names of nodes that are behind. */
int sharedlog_upgrade(const char *conninfo, int64_t deadline_ns, char message[256]) BM_MUST_CHECK;

#endif
