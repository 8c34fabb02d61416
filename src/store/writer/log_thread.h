/*
 * The thread between the writer and the shared log, as the files of this module see it.
 */
#ifndef STORE_WRITER_LOG_THREAD_H
#define STORE_WRITER_LOG_THREAD_H

#include <stdatomic.h>
#include <sys/eventfd.h>

#include "group.h"
#include "store/sharedlog/sharedlog.h"

/*
 * The intervals between two polls of the log, and between two heartbeats that prove the connection
 * current.
 */
#define LOOK_MS 100
#define BEAT_MS 1000

/* Changes of counts of attempts; while the log is away, of so many names. */
#define COUNTS_MAX 4096
struct counts {
	struct sharedlog_attempts list[COUNTS_MAX];
	size_t n;
};

struct log_thread {
	struct writer *writer;
	struct writer_sharing options;
	struct sharedlog *log;
	pthread_t thread;

	pthread_mutex_t lock; /* of all up to nodes_ns */
	int wake_fd;          /* can be read once there is work */
	struct job_queue queue;
	bool closing;
	struct counts waiting_counts;
	char trouble[SHAREDLOG_ERROR_MAX];
	struct sharedlog_node nodes[SHAREDLOG_MAX_NODES]; /* as they were read at nodes_ns */
	size_t n_nodes;
	int64_t nodes_ns;

	/* For others to read. */
	atomic_bool joined; /* store and log were compared since the start */
	atomic_int fault;   /* 0, or why this node can never follow again */
	atomic_bool connected, knows_head;
	atomic_bool is_ahead; /* of a log that went back */
	atomic_bool ready;    /* by the daemon's own word */
	_Atomic uint64_t head_sequence, audit_sequence;

	/* The thread holds this lock, except while it waits for the server or for work. */
	pthread_mutex_t group_lock;
	struct member *group; /* taken from the queue */
	unsigned n;

	/* The thread's own. */
	struct {
		const struct sharedlog_view *view; /* NULL for none */
		uint64_t after;
		int64_t asked_ns;
	} ahead;                   /* what was read while a round applied what comes before */
	struct counts sent_counts; /* with the commit under way */
	struct requests_record *known;
	bool must_settle; /* a commit is in doubt, if only from before the start */
	bool is_last;     /* this is the step before the thread ends */
	bool is_behind;   /* there is more to read or to bring than one commit takes */
	/* The disk is so slow that for so many rounds the writer's thread comes before the lock. */
	unsigned thread_first;
	int64_t beat_ns; /* the last */
	int error;       /* that kept this node from following, logged once */
	struct {
		unsigned n; /* since the node was last connected */
		uint64_t sum;
		int64_t ns;
	} told; /* the troubles that were logged, and the last of them */
};

int log_thread_place(struct log_thread *sharing, struct changes_place *out) BM_MUST_CHECK;

/* Returns whether the log lacks changes that any node has, or this node's dated key. */
bool went_back_shows(const struct sharedlog_view *view, const struct changes_place *place);
/*
 * Checks that before a connection is used. Returns BM_EWENTBACK if the node is now cut off, and
 * BM_EDIVERGED if the shorter log has another history.
 */
int went_back_check(struct log_thread *sharing, int64_t deadline_ns) BM_MUST_CHECK;

/* Both set the text of trouble.h. The second returns whether the caller should log it. */
void trouble_set(struct log_thread *sharing, const char *why);
bool trouble_note(struct log_thread *sharing, const char *why);

/*
 * Brings the store and the log together, before this node writes anything. BM_ELOG where the log
 * cannot be reached, and BM_EWENTBACK as above; any other error is for a person to mend.
 */
int log_thread_join(struct log_thread *sharing, char message[WRITER_MESSAGE_MAX]) BM_MUST_CHECK;

/*
 * Makes the log's copy of the audit log follow this store's again (audit_branch.c). Returns
 * BM_EAUDIT unless the two differ by a short branch.
 */
int audit_branch_mend(struct log_thread *sharing, uint64_t shared_end,
		      int64_t deadline_ns) BM_MUST_CHECK;

/* Ends the thread's sleep. Of an eventfd, this fails only where the thread is woken already. */
static inline void log_thread_wake(const struct log_thread *sharing)
{
	(void)eventfd_write(sharing->wake_fd, 1);
}

/* Limits the wait of an optional job. Returns BM_ELOG if the log has been silent for longer. */
int overdue_limit(const struct log_thread *sharing, struct writer_job *job) BM_MUST_CHECK;
/* Has the writer's thread look for overdue jobs at this time. Any thread. */
void overdue_watch(struct writer *writer, int64_t due_ns);

/* Attempts that the log does not have yet (counts.c): adds them to its next commit. */
bool log_thread_has_counts(struct log_thread *sharing);
void log_thread_add_counts(struct log_thread *sharing);
/* Tells what was read with the last look at the log. */
void log_thread_tell_counts(struct log_thread *sharing);

/* What the next commits say of this node, and what others have said (nodes.c). */
void log_thread_describe(struct log_thread *sharing);
void log_thread_note_nodes(struct log_thread *sharing, const struct sharedlog_view *view);

#endif
