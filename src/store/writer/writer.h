/*
 * The writer: one thread, one write transaction at a time, many jobs in each.
 * A job's done callback runs after the commit that holds it is on disk, and
 * only then may anybody be told.
 *
 * A job may carry a request key. The first job with a key is remembered with
 * its reply for 24 hours in the same transaction; a later one with the same key
 * and digest gets that reply and changes nothing, one with another digest gets
 * BM_EREUSED, one whose reply was erased with a subject BM_EERASED.
 *
 * Where several daemons share a log, jobs that change what all of them hold are marked as shared.
 * They are made once that log has them durably; their repetition is known on every node. All other
 * jobs stay here, and go on while the log cannot be reached.
 *
 * Thread: submit from any; apply and done run on the writer thread.
 * Errors: BM_EBUSY when the queue is full, BM_EDRAIN once closing, BM_EREADONLY
 * after a failed commit; a job's own error undoes that job alone.
 * Owns: a job belongs to the writer from submit until done.
 */
#ifndef STORE_WRITER_WRITER_H
#define STORE_WRITER_WRITER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "biomatch/error.h"
#include "store/changes/changes.h"
#include "store/changes/requests.h"
#include "store/db/db.h"
#include "store/gallery/gallery.h"
#include "store/keys/keys.h"

struct writer;
struct sharedlog;
struct sharedlog_node;

/* How a job takes part in the writer's pace (pace.h). */
enum writer_job_kind {
	WRITER_PLAIN,  /* never waits for others, and makes none wait */
	WRITER_URGENT, /* a person waits for it */
	WRITER_BULK,   /* yields to urgent jobs */
};

struct writer_job {
	struct writer_job *next;      /* the writer's */
	struct writer_runner *runner; /* writer_run's */

	/* Makes the changes. Sets reply where there is a request key. */
	int (*apply)(struct writer_job *job, struct gallery_store *store, struct db_txn *txn);
	/* Told the outcome: 0 once durable. The job is the caller's again. */
	void (*done)(struct writer_job *job, int error);

	enum writer_job_kind kind;
	bool shared;      /* changes galleries */
	bool has_request; /* apply may clear it, so that its reply is not remembered */
	struct requests_id id;
	/*
	 * Set by apply and borrowed until done; for a repeated request set by the
	 * writer to the first answer, valid until done returns.
	 */
	struct bytes reply;
	/* The subjects that the reply names; set by apply and borrowed until done. */
	const struct requests_owner *owners;
	size_t n_owners;
	bool repeated;        /* reply is the first answer */
	int64_t deadline_ns;  /* monotonic; a job not begun by then is BM_EDEADLINE */
	int64_t submitted_ns; /* the writer's */
	/*
	 * If not 0, the caller can do without this job, which has no request key. It then waits for
	 * a shared log until this monotonic time at most, and ends with BM_ELOG; a commit that is
	 * under way may still succeed. The writer lowers the time, or clears it if every job needs
	 * the log.
	 */
	int64_t optional_ns;
};

struct writer_options {
	unsigned capacity;             /* jobs waiting */
	unsigned max_group;            /* jobs in one commit */
	struct changes_limits changes; /* what the change log keeps */
	bool follows; /* another daemon's changes, unless it was promoted (docs/machines.md) */
	uint32_t max_age_ms; /* then: reads trust the galleries so long */
	/* May be NULL. It gets the last change at first, and then each time before it is answered.
	 */
	void (*on_disk)(void *ctx, struct changes_place head);
	void *ctx;
};

int writer_open(struct db *db, struct gallery_store *store, const struct keys *keys,
		const struct writer_options *options, struct writer **out) BM_MUST_CHECK;
/*
 * Finishes the jobs already submitted, then ends the thread. Every call of writer_submit must have
 * returned: who submits has ended before.
 */
void writer_close(struct writer *writer);

/*
 * Returns whether urgent jobs are coming, so that long work should take small steps. Writer's
 * thread only.
 */
bool writer_is_gentle(const struct writer *writer);

#define WRITER_MESSAGE_MAX 256
struct writer_sharing {
	unsigned max_group;               /* jobs in one commit of the log */
	uint32_t patience_ms, max_age_ms; /* jobs wait so long for it; reads trust it so long */
	bool decisions_too; /* all jobs are made once the log has them, not only the shared ones */
	/* Entries of the audit log that the shared one may lack; beyond, every job is BM_ELOG. */
	uint64_t max_unshipped;
	bool lacks_dated_key; /* so this node follows a log, but begins none */
};
/*
 * Has shared jobs go through a log, before there are any, and follows it from here on. Of the
 * changes that the log has, the store keeps the last ones alone. The log is
 * the writer's until writer_close. One that cannot be reached is tried again and again. Until
 * then shared jobs are BM_ELOG, and so are all others if the store knows no earlier contact. If the
 * store does not fit the log, message says what to do.
 */
int writer_share(struct writer *writer, struct sharedlog *log, const struct writer_sharing *options,
		 char message[WRITER_MESSAGE_MAX]) BM_MUST_CHECK;

/* What a daemon is to others that hold the same galleries; nodes of a shared log all lead. */
enum writer_role {
	WRITER_LEADS,
	WRITER_FOLLOWS,
	WRITER_SUPERSEDED, /* has lost the lead, and has no peer configured that it could follow */
	WRITER_STARTING, /* led before its start, and does not know yet whether its peer does now */
	WRITER_PROMOTED, /* leads as soon as the old leader knows, or cannot be reached */
	/* writer_role reports the first of these as starting, and the others as superseded. */
	WRITER_RESTORED,  /* starts with a restored store that had a peer */
	WRITER_DOUBTED,   /* the same, and no standby has vouched for the store */
	WRITER_WENT_BACK, /* lacks changes of its own epoch */
};
#define WRITER_ROLES "leader", "standby", "superseded", "starting", "promoted"
/* What changes the role; role.c has the table. The caller stores what has to outlive a restart. */
enum writer_event {
	WRITER_PROMOTE,   /* a promotion is on disk */
	WRITER_CONFIRM,   /* the peer does not lead, or cannot be reached */
	WRITER_YIELD,     /* the peer has taken the lead after this daemon */
	WRITER_FALL_BACK, /* the peer has changes of this epoch that this store lacks */
	WRITER_VOUCH,     /* the standby has nothing that this store lacks */
};
enum writer_role writer_role(const struct writer *writer);
/* Any thread. An event for which the role has no transition changes nothing. */
void writer_change_role(struct writer *writer, enum writer_event event);
/* Whether the daemon leads, or will unless its peer does. */
bool writer_claims_lead(const struct writer *writer);
/* Whether it still has to hear from its peer before it leads. */
bool writer_is_unsettled(const struct writer *writer);
/*
 * 0, or why this daemon may not change the galleries: BM_EFOLLOWER, BM_ESUPERSEDED, BM_EWENTBACK,
 * BM_EUNSETTLED.
 */
int writer_may_change(const struct writer *writer);
/*
 * 0, or why this daemon may not answer from its galleries: BM_ESTALE, BM_ESUPERSEDED,
 * BM_EWENTBACK, BM_EUNSETTLED, BM_ELOGSTALE, BM_ELOGDIVERGED.
 */
int writer_may_read(const struct writer *writer);
/*
 * Applies the next changes of a followed log, inside a job. Of many, most rows become segments
 * without having been written one by one.
 *
 * *n becomes the number that were applied. With `may_cut`, the batch ends with the write that
 * spends the budget (budget.h). It also ends before a rotation whose predecessor is unfinished
 * here. If that is the first change, the result is BM_EREENCODING, and the caller tries again
 * later.
 */
int writer_follow(struct writer *writer, struct db_txn *txn, const struct changes_entry *entries,
		  bool may_cut, size_t *n) BM_MUST_CHECK;
/* Returns whether a followed change begins another write than the change before it. */
bool writer_is_new_write(const struct changes_entry *before, const struct changes_entry *entry);
/* A standby has all that its leader has; and how long ago that was, -1 if not since it began to
 * follow. */
void writer_set_fresh(struct writer *writer);
int64_t writer_age_ms(const struct writer *writer);
/* The log or the leader could not be reached. The contact from before the start counts now. */
void writer_set_lost(struct writer *writer);
void writer_set_max_age(struct writer *writer, uint32_t max_age_ms);
/* While writer_may_read allows reads: how much longer it does so without a contact. */
int64_t writer_reads_left_ms(const struct writer *writer);

/* When a node or a standby last had all changes. All is 0 for any other daemon. */
struct writer_contact {
	bool is_cut_off; /* it may be missing changes now */
	bool is_known;   /* otherwise it must catch up before it answers */
	int64_t at_ns;   /* monotonic */
	int64_t age_ms;
	uint32_t max_age_ms; /* as configured */
};
struct writer_contact writer_contact(const struct writer *writer);
/*
 * These allow reads up to a greater age, until the next contact. A job calls the first in its
 * transaction, and the second after the commit.
 */
void writer_store_extension(const struct writer *writer, struct db_txn *txn,
			    const struct writer_contact *outage, uint32_t max_age_ms);
void writer_extend(struct writer *writer, const struct writer_contact *outage, uint32_t max_age_ms);

int writer_submit(struct writer *writer, struct writer_job *job) BM_MUST_CHECK;
/* Submits a job, waits for it, and returns its outcome. It sets `done`. Not on the writer's thread.
 */
int writer_run(struct writer *writer, struct writer_job *job) BM_MUST_CHECK;

/*
 * How many changes of galleries this store has had: its place in the log, where daemons share one.
 * Whoever has seen an answer of this daemon has seen no later change. Any thread.
 */
uint64_t writer_position(const struct writer *writer);

/* A call that waits until this store has a change. */
struct writer_wait {
	struct writer_wait *next; /* the writer's */
	uint64_t position;
	int64_t until_ns; /* monotonic */
	/* Told the end, on the writer's thread: 0, or BM_EPOSITION when it took too long. */
	void (*over)(struct writer_wait *wait, int error);
};
/*
 * True where there is nothing to wait for: the change is here, or no other daemon could bring it.
 * Else the wait is the writer's until it is over; any thread.
 */
bool writer_await(struct writer *writer, struct writer_wait *wait) BM_MUST_CHECK;

/*
 * Reports the last change on disk after every commit, on the writer's thread and before its jobs
 * are done; it must not submit. After a call that sets it to NULL has returned, it is not called
 * any more.
 */
void writer_listen(struct writer *writer, void (*committed)(void *ctx, uint64_t position),
		   void *ctx);

/*
 * Failed attempts under a name are counted by all daemons together (docs/decisions.md#attempts).
 * One more has failed here, in a window that ends then by the wall clock, or the subject was
 * matched and the count begins anew. Any thread; nothing is waited for.
 */
void writer_share_attempt(struct writer *writer, const uint8_t name[KEYS_PSEUDONYM_LEN],
			  int64_t ends_ms, bool matched);
/*
 * Sends a name to the other daemons with the next exchange. Such names get only a quarter of the
 * buffer, so that they cannot push attempts out while the log is unreachable.
 */
void writer_share_name(struct writer *writer, const uint8_t name[KEYS_PSEUDONYM_LEN],
		       int64_t ends_ms);
/*
 * Reports the counts that other nodes have changed, on a thread of the writer's. After a call that
 * sets it to NULL has returned, it is not called any more.
 */
typedef void writer_counted(void *ctx, const uint8_t name[KEYS_PSEUDONYM_LEN], uint64_t n,
			    int64_t ends_ms);
void writer_listen_attempts(struct writer *writer, writer_counted *counted, void *ctx);

struct writer_stat {
	uint64_t jobs, commits, repeats; /* since start */
	unsigned waiting;
	int failed;       /* 0, or the error that made the store read-only */
	uint32_t late_ms; /* since the thread last came back from a step; 0 while idle */
};
void writer_stat(struct writer *writer, struct writer_stat *out);
/* Whether jobs wait for a thread that hangs. Takes no lock while all is well. */
bool writer_hangs(struct writer *writer);

struct writer_log_stat {
	bool is_shared; /* else the rest is 0 */
	bool connected, diverged;
	bool knows_head;        /* it was read over the present connection */
	uint64_t applied, head; /* changes: here, and in the log when it was last read */
	uint64_t audit;         /* this node's last audit entry that is in the log, too */
	int64_t age_ms;         /* since this node had all that the log has */
	int64_t overdue_ms;     /* see sharedlog_overdue_ms */
	uint64_t due_step;      /* see sharedlog_due_step */
};
void writer_log_stat(const struct writer *writer, struct writer_log_stat *out);
/*
 * Whether this daemon does all of its work. The other nodes see it with the next sign of life. Any
 * thread, as with writer_nodes.
 */
void writer_set_ready(struct writer *writer, bool is_ready);
/*
 * The daemons that share the log, this one first: what it knows of itself now, and what the others
 * last said. SHAREDLOG_MAX_NODES at most; returns how many.
 */
size_t writer_nodes(struct writer *writer, struct sharedlog_node *out);

#endif
