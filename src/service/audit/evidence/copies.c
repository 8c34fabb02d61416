#include "copies.h"

#include <dirent.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/timed_lock.h"
#include "copy.h"
#include "pruning.h"
#include "service/cluster.h"

#define COPIES_PASS_NS (3 * CLOCK_NS_PER_SEC)
/* A call does not wait for a copy that lacks more entries than this. */
#define COPIES_FAR_BEHIND 100000

struct copy {
	char node[AUDIT_NODE_LEN];
	struct sharedlog_node chain; /* as last listed; all zeros if it was not */
	struct db *db;
	uint64_t last;
	unsigned users;
	bool is_broken, was_remade;
	bool is_of_other_log; /* that is why it last broke */
	int error;            /* of the last step */
	struct copies_reach reach;
	/*
	 * The node's latest commit ended after beat_after_ns. The commit before it ended after
	 * shipped_ns, so the latest one began later, and knew every decision up to that time.
	 */
	int64_t beat_after_ns, shipped_ns;
};

struct audit_copies {
	struct service *service;
	struct timed_lock pass;
	pthread_mutex_t lock; /* of all below; the thread of a pass may read without it */
	bool are_too_many;
	struct copies_reach listed; /* when the last listing began */
	uint64_t own_id;
	struct copy at[AUDIT_MAX_LOGS - 1];
	size_t n;
};

static const char *copies_folder(const struct audit_copies *copies)
{
	return db_path(copies->service->options.db);
}

/* Adds a node that is new. Returns NULL for this node itself, or if there is no room. */
static struct copy *copies_find(struct audit_copies *copies, const char *node)
{
	struct copy *copy = copies->at;

	if (!strcmp(node, copies->service->options.cluster.node))
		return NULL;
	for (; copy < copies->at + copies->n; copy++) {
		if (!strcmp(copy->node, node))
			return copy;
	}
	if (copies->n == AUDIT_MAX_LOGS - 1 || strlen(node) >= sizeof(copy->node)) {
		copies->are_too_many = true;
		return NULL;
	}
	copies->n++;
	strcpy(copy->node, node);
	copy->reach.before_ns = copy->beat_after_ns = copy->shipped_ns = COPIES_NEVER;
	return copy;
}

static void copies_note_chain(const struct audit_copies *copies, struct copy *copy,
			      const struct sharedlog_node *chain)
{
	if (chain->seen_us != copy->chain.seen_us) {
		copy->shipped_ns = copy->beat_after_ns;
		copy->beat_after_ns = copies->listed.before_ns;
	}
	copy->chain = *chain;
}

static void copies_note_listing(struct audit_copies *copies, const struct sharedlog_node *chains,
				size_t n)
{
	bool is_listed[AUDIT_MAX_LOGS] = {0};

	for (const struct sharedlog_node *chain = chains; chain < chains + n; chain++) {
		struct copy *copy = copies_find(copies, chain->name);

		if (copy) {
			copies_note_chain(copies, copy, chain);
			is_listed[copy - copies->at] = true;
		} else if (chain->is_own) {
			copies->own_id = chain->id;
		}
	}
	for (size_t i = 0; i < copies->n; i++) {
		if (!is_listed[i])
			copies->at[i].chain = (struct sharedlog_node){0};
	}
}

static int copies_list(struct audit_copies *copies, int64_t deadline_ns)
{
	const struct service_options *options = &copies->service->options;
	const struct copies_reach now = {writer_position(options->writer), clock_monotonic_ns()};
	struct sharedlog_node chains[SHAREDLOG_MAX_NODES + 1];
	struct writer_log_stat log;
	size_t n;

	writer_log_stat(options->writer, &log);
	if (!log.connected || chains_list(options->cluster.log, deadline_ns, chains, &n))
		return BM_ELOG;
	pthread_mutex_lock(&copies->lock);
	copies_note_listing(copies, chains, n);
	copies->listed = now;
	pthread_mutex_unlock(&copies->lock);
	return 0;
}

/* The copy may be all that is left of the node's former log. */
static int copies_keep_former(struct audit_copies *copies, const char *node)
{
	char former[AUDIT_NODE_LEN];
	const int error = copy_set_aside(copies_folder(copies), node, former);

	pthread_mutex_lock(&copies->lock);
	if (!error)
		(void)copies_find(copies, former);
	pthread_mutex_unlock(&copies->lock);
	return error;
}

/* Empties a broken copy once no call uses it, if the shared log can fill it again. */
static int copies_discard(struct audit_copies *copies, struct copy *copy)
{
	struct db *db = copy->db;
	bool is_due;

	pthread_mutex_lock(&copies->lock);
	is_due = copy->is_broken && !copy->users && copy->chain.id;
	if (is_due) {
		copy->db = NULL;
		copy->is_broken = false;
		copy->was_remade = true;
		copy->reach = (struct copies_reach){0, COPIES_NEVER};
	}
	pthread_mutex_unlock(&copies->lock);
	if (!is_due)
		return 0;
	log_warning("audit_copy_remade", "node=%s", copy->node);
	db_close(db);
	return copy->is_of_other_log ? copies_keep_former(copies, copy->node)
				     : copy_remove(copies_folder(copies), copy->node);
}

static bool copies_has_ended(const struct copy *copy)
{
	return copy->chain.is_retired || !copy->chain.id;
}

static void copies_note_step(struct audit_copies *copies, struct copy *copy,
			     const struct copy_step *step, int error)
{
	pthread_mutex_lock(&copies->lock);
	copy->db = step->db;
	copy->last = step->last;
	copy->error = error;
	if (!copy->is_broken)
		copy->is_of_other_log = error == BM_EAUDITOTHER;
	copy->is_broken |= error == BM_ECORRUPT || error == BM_EAUDITOTHER || error == BM_EREADONLY;
	if (!error && copy->last >= copy->chain.last) {
		copy->reach.position = copies->listed.position;
		if (copy->chain.is_retired)
			copy->reach = (struct copies_reach){UINT64_MAX, INT64_MAX};
		else if (!copy->chain.id)
			copy->reach.before_ns = copies->listed.before_ns;
		else if (copy->last >= copy->chain.written)
			copy->reach.before_ns = copy->shipped_ns;
	}
	pthread_mutex_unlock(&copies->lock);
}

/* Only the job passes `more`. It also keeps the copy up, which no call has to wait for. */
static int copies_advance(struct audit_copies *copies, struct copy *copy, int64_t deadline_ns,
			  bool *more)
{
	int error = copies_discard(copies, copy);
	struct copy_step step = {.db = copy->db,
				 .log = copies->service->options.cluster.log,
				 .chain = &copy->chain,
				 .deadline_ns = deadline_ns};

	if (!error && !step.db)
		error = copy_open(copies_folder(copies), copy->node, &step.db);
	if (!error && more)
		error = pruning_find_order(copies->service, copy->node, &step.kept_from)
				?: copy_keep_up(&step);
	if (!error)
		error = copy_fill(&step);
	copies_note_step(copies, copy, &step, error);
	if (more)
		*more |= step.more;
	return error;
}

/* A fault of one copy does not stop the others. */
static int copies_pass(struct audit_copies *copies, int64_t deadline_ns, bool *more)
{
	int error;

	if (!timed_lock_take(&copies->pass, deadline_ns))
		return BM_ELOG;
	error = copies_list(copies, deadline_ns);
	for (size_t i = 0; error != BM_ELOG && i < copies->n; i++) {
		const int failed = copies_advance(copies, &copies->at[i], deadline_ns, more);

		if (failed)
			error = failed;
	}
	timed_lock_release(&copies->pass);
	return error;
}

static int copies_run_job(struct job_step *step)
{
	const struct service *service = step->ctx;

	return copies_pass(service->audit_copies, clock_monotonic_ns() + COPIES_PASS_NS,
			   &step->more);
}

static uint64_t copies_lacking(const struct copy *copy)
{
	const struct sharedlog_node *chain = &copy->chain;

	return chain->last > copy->last ? chain->last - MAX(copy->last + 1, chain->first) + 1 : 0;
}

static uint64_t copies_count_backlog(void *ctx, struct db_txn *txn)
{
	struct audit_copies *copies = ((const struct service *)ctx)->audit_copies;
	uint64_t n = 0;

	(void)txn;
	pthread_mutex_lock(&copies->lock);
	for (size_t i = 0; i < copies->n; i++)
		n += copies_lacking(&copies->at[i]);
	pthread_mutex_unlock(&copies->lock);
	return n;
}

static bool copies_are_due(void *ctx, struct db_txn *txn)
{
	(void)ctx;
	(void)txn;
	return true;
}

const struct job copies_job = {
	.name = "audit_copies",
	.place = JOB_THREAD,
	.is_due = copies_are_due,
	.backlog = copies_count_backlog,
	.step = copies_run_job,
};

static bool copies_reaches(struct copies_reach reach, struct copies_reach wanted)
{
	return reach.position >= wanted.position && reach.before_ns >= wanted.before_ns;
}

static bool copies_is_awaited(const struct copy *copy, struct copies_reach wanted)
{
	const uint64_t lacking = copies_lacking(copy);

	if (copies_reaches(copy->reach, wanted) || copy->error || lacking > COPIES_FAR_BEHIND)
		return false;
	return lacking || copy->reach.position < wanted.position ||
	       copy->chain.silent_ms < SHAREDLOG_SILENT_MS;
}

static bool copies_are_awaited(struct audit_copies *copies, struct copies_reach wanted)
{
	bool is_awaited;

	pthread_mutex_lock(&copies->lock);
	is_awaited = !copies->own_id || !copies_reaches(copies->listed, wanted);
	for (size_t i = 0; i < copies->n; i++)
		is_awaited |= copies_is_awaited(&copies->at[i], wanted);
	pthread_mutex_unlock(&copies->lock);
	return is_awaited;
}

/* The pauses grow, because each prompt makes all nodes commit, and a dead one never answers. */
void copies_await(struct audit_copies *copies, struct copies_reach wanted, int64_t deadline_ns)
{
	for (int pause_ms = 0; copies_are_awaited(copies, wanted); pause_ms++) {
		if (clock_poll_timeout(deadline_ns) <= 2 * pause_ms ||
		    (pause_ms && sharedlog_prompt(copies->service->options.cluster.log,
						  SHAREDLOG_SHIP, deadline_ns)))
			return;
		(void)poll(NULL, 0, pause_ms);
		if (copies_pass(copies, deadline_ns, NULL) == BM_ELOG)
			return;
	}
}

size_t copies_name_nodes(struct audit_copies *copies, char *out[AUDIT_MAX_LOGS])
{
	size_t n;

	/* Without the shared log, the copies on disk name the nodes. */
	(void)copies_pass(copies, clock_monotonic_ns() + CLOCK_NS_PER_SEC, NULL);
	out[0] = (char *)(uintptr_t)copies->service->options.cluster.node;
	pthread_mutex_lock(&copies->lock);
	for (n = 0; n < copies->n; n++)
		out[1 + n] = copies->at[n].node;
	pthread_mutex_unlock(&copies->lock);
	return 1 + n;
}

static int copies_compare_uses(const void *a, const void *b)
{
	const struct copies_use *x = a, *y = b;

	return (x->id > y->id) - (x->id < y->id) ?: strcmp(x->node, y->node);
}

bool copies_use(struct audit_copies *copies, struct copies_reach wanted,
		struct copies_use out[AUDIT_MAX_LOGS], size_t *n)
{
	const struct service_options *options = &copies->service->options;
	bool are_all;

	pthread_mutex_lock(&copies->lock);
	for (*n = 0; *n < copies->n; ++*n) {
		struct copy *copy = &copies->at[*n];

		out[*n] = (struct copies_use){.copy = copy,
					      .node = copy->node,
					      .db = copy->is_broken ? NULL : copy->db,
					      .id = copy->chain.id,
					      .before_ns = copy->reach.before_ns,
					      .is_current = copies_reaches(copy->reach, wanted),
					      .is_retired = copies_has_ended(copy)};
		copy->users += out[*n].db != NULL;
	}
	out[(*n)++] = (struct copies_use){.node = options->cluster.node,
					  .db = options->db,
					  .id = copies->own_id,
					  .before_ns = INT64_MAX,
					  .is_current = true};
	are_all = copies->own_id && copies_reaches(copies->listed, wanted) && !copies->are_too_many;
	pthread_mutex_unlock(&copies->lock);
	qsort(out, *n, sizeof(*out), copies_compare_uses);
	return are_all;
}

void copies_end_use(struct audit_copies *copies, const struct copies_use *use, bool is_damaged)
{
	if (!use->copy || !use->db)
		return;
	pthread_mutex_lock(&copies->lock);
	use->copy->users--;
	use->copy->is_broken |= is_damaged && use->id && !use->copy->was_remade;
	pthread_mutex_unlock(&copies->lock);
}

void service_each_copy(struct service *service,
		       int (*visit)(void *ctx, const char *node, struct db *copy), void *ctx)
{
	struct copies_use uses[AUDIT_MAX_LOGS];
	size_t n = 0;

	if (service->audit_copies)
		(void)copies_use(service->audit_copies, (struct copies_reach){0}, uses, &n);
	for (size_t i = 0; i < n; i++) {
		const int error =
			uses[i].copy && uses[i].db ? visit(ctx, uses[i].node, uses[i].db) : 0;

		copies_end_use(service->audit_copies, &uses[i], error == BM_ECORRUPT);
	}
}

/* The copies on disk answer even if the shared log is away. A pass mends one that does not open. */
static void copies_open_stored(struct audit_copies *copies)
{
	DIR *folder = opendir(copies_folder(copies));
	const struct dirent *file;
	char node[AUDIT_NODE_LEN];

	while (folder && (file = readdir(folder))) {
		struct copy *copy =
			audit_node_of_file(file->d_name, node) ? copies_find(copies, node) : NULL;

		if (copy)
			copy->is_broken =
				copy_open(copies_folder(copies), node, &copy->db) == BM_ECORRUPT;
	}
	if (folder)
		closedir(folder);
}

int copies_open(struct service *service, struct audit_copies **out)
{
	struct audit_copies *copies = calloc(1, sizeof(*copies));

	if (!copies)
		return BM_ENOMEM;
	copies->service = service;
	copies->listed.before_ns = COPIES_NEVER;
	pthread_mutex_init(&copies->lock, NULL);
	timed_lock_init(&copies->pass);
	copies_open_stored(copies);
	*out = copies;
	return 0;
}

void copies_close(struct audit_copies *copies)
{
	if (!copies)
		return;
	for (size_t i = 0; i < copies->n; i++)
		copy_close(copies->at[i].db);
	timed_lock_deinit(&copies->pass);
	pthread_mutex_destroy(&copies->lock);
	free(copies);
}
