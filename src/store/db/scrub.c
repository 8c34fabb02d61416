#include "scrub.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "env.h"
#include "free_list.h"
#include "scrub_state.h"
#include "tour.h"

/* Free pages that one step clears at most. */
#define STEP_PAGES 256
/*
 * Decisions wait for a step, and the pages of erasures are scattered. So a step takes this many,
 * and a share of those that are left.
 */
#define STEP_FEW_PAGES 32
#define STEP_SHARE     64
/* A step also clears as many pages as a pruning has just freed, up to this many. */
#define PACE_PAGES 2048
/* A shutdown waits for at most this many pages of the sweep. */
#define END_PAGES 8192
/*
 * LMDB writes pages before the commit once a transaction has 131,072 of them. It may then give some
 * back without listing them as freed by that transaction.
 */
#define SPILL_PAGES 65536
/* After a commit, this many of LMDB's buffers are zeroed at most. */
#define BUFFERS_MAX 128

/* Measures the file, and makes room for its pages in the sets. */
static int scrub_measure(struct scrub *s, MDB_envinfo *info)
{
	struct stat file;
	size_t pages;
	int rc = mdb_env_info(s->env, info);

	if (!rc && fstat(s->fd, &file))
		rc = errno;
	if (rc)
		return rc;
	pages = (size_t)file.st_size / s->page_size;
	if (pages <= info->me_last_pgno)
		pages = info->me_last_pgno + 1;
	for (size_t i = 0; !rc && i < SCRUB_SETS; i++)
		rc = page_set_reserve(&s->sets[i], pages);
	if (rc)
		return rc;
	/* Pages after the last one in use hold data of an aborted transaction. */
	for (size_t page = s->pages > info->me_last_pgno ? s->pages : info->me_last_pgno + 1;
	     page < pages; page++)
		page_set_add(&s->sets[SET_SWEEP], page);
	s->pages = pages;
	return 0;
}

typedef int scrub_taker(struct scrub *s, size_t page, void *ctx);

struct scrub_taking {
	struct scrub *s;
	scrub_taker *take;
	void *ctx;
};

static int scrub_each_listed(void *ctx, const struct free_entry *entry)
{
	const struct scrub_taking *taking = ctx;
	int rc = 0;

	for (size_t i = 0; !rc && i < entry->n; i++)
		rc = taking->take(taking->s, free_entry_page(entry, i), taking->ctx);
	return rc;
}

/* Returns the last commit. Only this thread writes, so that state needs no open transaction. */
static int scrub_last_state(const struct scrub *s, struct forest *out)
{
	MDB_txn *txn;
	const int rc = mdb_txn_begin(s->env, NULL, MDB_RDONLY, &txn);

	if (rc)
		return rc;
	*out = env_forest(s->db, txn);
	mdb_txn_abort(txn);
	return 0;
}

/* Calls take for the pages freed by transaction `first` or later, newest first. */
static int scrub_each_free(struct scrub *s, size_t first, scrub_taker *take, void *ctx)
{
	struct scrub_taking taking = {s, take, ctx};
	struct forest state;
	int rc = scrub_last_state(s, &state);

	if (!rc)
		rc = free_list_each(&state, first, FREE_NEWEST_FIRST, scrub_each_listed, &taking);
	return fault_of_free_list(s->db, rc);
}

static int scrub_take_freed(struct scrub *s, size_t page, void *ctx)
{
	(void)ctx;
	page_set_add(&s->sets[SET_FREED], page);
	page_set_add(&s->sets[SET_HELD], page);
	return 0;
}

static int scrub_take_held(struct scrub *s, size_t page, void *ctx)
{
	(void)ctx;
	page_set_add(&s->sets[SET_HELD], page);
	return 0;
}

/* SET_FREED has the listed pages that were not found yet. */
static int scrub_take_unclean(struct scrub *s, size_t page, void *ctx)
{
	const struct scrub_unclean *unclean = ctx;
	struct page_set *listed = &s->sets[SET_FREED];

	if (page_set_has(listed, page)) {
		page_set_remove(listed, page);
		page_set_add(&s->sets[SET_DIRTY], page);
	} else if (page >= unclean->from) {
		page_set_add(&s->sets[SET_SWEEP], page);
		s->needs_proof = !s->options.is_proven;
		s->proof.tree = s->proof.key_len = 0;
	}
	return listed->count || unclean->from != PAGE_NONE ? 0 : FREE_LIST_ENOUGH;
}

/* Finds pages in the free list. If there are none to find, the list is not read. */
static int scrub_find_unclean(struct scrub *s, struct scrub_unclean *unclean)
{
	page_set_move(&s->sets[SET_FREED], NULL);
	for (size_t i = 0; i < unclean->n; i++) {
		if (unclean->pages[i] < s->pages)
			page_set_add(&s->sets[SET_FREED], unclean->pages[i]);
	}
	return unclean->n || unclean->from != PAGE_NONE
		       ? scrub_each_free(s, 0, scrub_take_unclean, unclean)
		       : 0;
}

static int scrub_sweep_all(struct scrub *s)
{
	return scrub_find_unclean(s, &(struct scrub_unclean){.from = META_PAGES});
}

/* Sorts the pages that a commit has freed, and finds those that it has kept. */
static int scrub_sort_freed(struct scrub *s, size_t txn)
{
	int rc;

	page_set_move(&s->sets[SET_FREED], NULL);
	rc = scrub_each_free(s, txn, scrub_take_freed, NULL);
	return rc ? rc : scrub_walk_freed(s, txn - 1);
}

/*
 * Clears the pages that nested transactions allocated and freed again within one commit. LMDB has
 * written them, although no reader has ever seen them.
 */
static int scrub_clear_given_back(struct scrub *s)
{
	const struct page_set *left = &s->sets[SET_FREED];
	int rc = 0;

	for (size_t page = 0; !rc && (page = page_set_next(left, NULL, page)) != PAGE_NONE; page++)
		rc = scrub_clear_page(s, page);
	return rc;
}

static void scrub_include_spared(struct scrub *s)
{
	if (!s->wants_all)
		return;
	s->pace += s->sets[SET_SPARED].count;
	page_set_move(&s->sets[SET_SPARED], &s->sets[SET_SWEEP]);
	s->wants_all = false;
}

/*
 * LMDB uses the buffers of a commit's pages again as they are, so the unused parts of the next
 * pages would have to be cleared with a second write. A transaction that is aborted takes these
 * buffers for values of one page, and fills them with zeros. If that fails, the second write does
 * the work.
 */
static void scrub_zero_buffers(struct scrub *s)
{
	const size_t n = s->written + 4 < BUFFERS_MAX ? s->written + 4 : BUFFERS_MAX;
	MDB_val zeros = {s->page_size - PAGE_HEADER, s->zeros};
	MDB_dbi tables;
	MDB_txn *txn;
	int rc;

	if (mdb_txn_begin(s->env, NULL, 0, &txn))
		return;
	rc = mdb_dbi_open(txn, NULL, 0, &tables);
	for (uint8_t key = 0; !rc && key < n; key++)
		rc = mdb_put(txn, tables, &(MDB_val){sizeof(key), &key}, &zeros, MDB_NOOVERWRITE);
	mdb_txn_abort(txn);
}

static int scrub_follow_commit(struct scrub *s, size_t txn)
{
	int rc = txn == s->txn + 1 ? scrub_sort_freed(s, txn) : MDB_CORRUPTED;

	s->written = 0;
	if (!rc)
		rc = scrub_clear_given_back(s);
	if (!rc)
		rc = scrub_walk_written(s, txn);
	if (!rc && s->written > SPILL_PAGES)
		rc = scrub_sweep_all(s);
	if (rc)
		return rc;
	s->txn = txn;
	scrub_include_spared(s);
	scrub_zero_buffers(s);
	return 0;
}

void scrub_expect_commit(struct scrub *s)
{
	/* If this fails too, the file's modification time still shows that the note is stale. */
	(void)scrub_note_withdraw(s, false);
}

int scrub_commit(struct scrub *s, size_t txn)
{
	MDB_envinfo info;
	int rc = scrub_measure(s, &info);

	/* One that changed nothing was not written. */
	if (!rc && info.me_last_txnid == txn && txn != s->txn)
		rc = scrub_follow_commit(s, txn);
	if (!rc)
		scrub_note_write(s, NOTE_IDLE);
	return rc;
}

void scrub_want_all(struct scrub *s)
{
	s->wants_all = true;
}

bool scrub_end(struct scrub *s)
{
	s->sweep_left = END_PAGES;
	if (s->sets[SET_SPARED].count <= STEP_PAGES)
		scrub_want_all(s);
	return s->sets[SET_DIRTY].count <= END_PAGES;
}

static int scrub_sync(struct scrub *s)
{
	if (s->wrote && fdatasync(s->fd))
		return errno;
	s->wrote = false;
	return 0;
}

/* While a long reader runs, the same pages stay held, and each commit adds those that it frees. */
static int scrub_hold(struct scrub *s, size_t after)
{
	int rc;

	if (after == s->held_after)
		return 0;
	page_set_move(&s->sets[SET_HELD], NULL);
	rc = scrub_each_free(s, after + 1, scrub_take_held, NULL);
	s->held_after = rc ? SIZE_MAX : after;
	return rc;
}

static size_t scrub_next(const struct scrub *s, enum scrub_set set, size_t from)
{
	return page_set_next(&s->sets[set], &s->sets[SET_HELD], from);
}

static bool scrub_has_work(const struct scrub *s)
{
	return scrub_next(s, SET_DIRTY, 0) != PAGE_NONE ||
	       (s->sweep_left && scrub_next(s, SET_SWEEP, 0) != PAGE_NONE);
}

/* Clears at most *left pages of a set, and subtracts their number from *left. */
static int scrub_clear_set(struct scrub *s, enum scrub_set set, size_t *left)
{
	for (size_t page = 0; *left && (page = scrub_next(s, set, page)) != PAGE_NONE; --*left) {
		const int rc = scrub_clear_page(s, page);

		if (rc)
			return rc;
		page_set_remove(&s->sets[set], page);
	}
	return 0;
}

static int scrub_prove_stop(struct tour *tour, const struct tour_stop *stop)
{
	const struct scrub *s = tour->ctx;

	for (size_t i = 0; stop->kind != TOUR_LOST && i < stop->n; i++) {
		if (page_set_has(&s->sets[SET_SWEEP], stop->first + i))
			return fault_note(s->db, FAULT_UNSAFE, TREE_FREE, stop->first + i);
	}
	return 0;
}

/* Reads at most *left pages of the tour, and subtracts their number from *left. */
static int scrub_prove(struct scrub *s, size_t *left)
{
	struct tour tour = {.visit = scrub_prove_stop,
			    .ctx = s,
			    .skips_plain_leaves = true,
			    .budget = *left,
			    .place = s->proof};
	int rc = scrub_last_state(s, &tour.forest);

	if (!rc)
		rc = tour_forest(&tour);
	s->proof = tour.place;
	s->needs_proof = rc != 0;
	*left = tour.budget;
	return rc == TOUR_PAUSED ? 0 : rc;
}

static int scrub_clear_some(struct scrub *s, bool gently)
{
	const size_t backlog = s->sets[SET_DIRTY].count + (gently ? 0 : s->sets[SET_SWEEP].count);
	size_t left = MIN(STEP_FEW_PAGES + backlog / STEP_SHARE, STEP_PAGES) +
		      (gently ? 0 : MIN(s->pace, PACE_PAGES));
	int rc = scrub_clear_set(s, SET_DIRTY, &left);

	s->pace = 0;
	if (left > s->sweep_left)
		left = s->sweep_left;
	s->sweep_left -= left;
	if (!rc)
		rc = s->needs_proof ? scrub_prove(s, &left) : scrub_clear_set(s, SET_SWEEP, &left);
	s->sweep_left += left;
	return rc;
}

int scrub_step(struct scrub *s, size_t oldest, bool gently, bool *more)
{
	MDB_envinfo info;
	int rc = scrub_measure(s, &info);

	*more = false;
	/* After a commit that the sets do not know of, they would name pages that are in use. */
	if (!rc)
		rc = info.me_last_txnid == s->txn ? scrub_hold(s, oldest < s->txn ? oldest : s->txn)
						  : MDB_CORRUPTED;
	s->wants_all |= s->is_unknown;
	s->is_unknown = false;
	scrub_include_spared(s);
	if (rc || !scrub_has_work(s))
		return rc;
	/*
	 * The pages that the last commit has freed hold the state before it, by which scrub_open
	 * finds what that commit wrote. They are cleared once it need not look: when what the
	 * commit wrote is clean on disk.
	 */
	if (oldest >= s->txn)
		rc = scrub_sync(s);
	scrub_note_write(s, NOTE_CLEARING);
	if (!rc)
		rc = scrub_clear_some(s, gently);
	/* Otherwise the zeros of many steps would pile up, and the next commit would wait for all.
	 */
	if (!rc)
		rc = scrub_sync(s);
	if (rc) {
		scrub_expect_commit(s);
		return rc;
	}
	scrub_note_write(s, NOTE_IDLE);
	*more = scrub_has_work(s);
	return 0;
}

/*
 * Only the last commit can be unclean, because a commit begins only after the previous one is
 * clean. The previous commit's pages stay on disk until a step clears them, and by then the last
 * commit is clean, too.
 */
static int scrub_clear_last_commit(struct scrub *s)
{
	bool has_before = false;
	struct forest state;
	int rc = s->txn ? scrub_has_state(s, s->txn - 1, &has_before) : 0;

	if (!rc && has_before && !s->options.all) {
		rc = scrub_sort_freed(s, s->txn);
		if (rc == MDB_CORRUPTED)
			return 0;
	}
	if (!rc)
		rc = scrub_last_state(s, &state);
	if (rc)
		return rc;
	s->opening = &state;
	rc = scrub_walk_written(s, s->txn);
	s->opening = NULL;
	return rc;
}

static int scrub_begin(struct scrub *s)
{
	struct scrub_unclean unclean = {0};
	MDB_envinfo info;
	int rc = scrub_measure(s, &info);

	if (rc)
		return rc;
	s->txn = info.me_last_txnid;
	s->is_unknown = s->options.all || !scrub_note_read(s, &unclean);
	rc = scrub_note_withdraw(s, true);
	if (!rc && s->is_unknown)
		rc = scrub_clear_last_commit(s);
	if (!rc)
		rc = s->is_unknown ? scrub_sweep_all(s) : scrub_find_unclean(s, &unclean);
	if (!rc)
		scrub_note_write(s, NOTE_IDLE);
	return rc;
}

int scrub_open(struct db *db, const struct scrub_options *options, struct scrub **out)
{
	MDB_env *env = db->env;
	struct scrub *s = calloc(1, sizeof(*s));
	MDB_stat stat;
	int rc = s ? mdb_env_get_fd(env, &s->fd) : ENOMEM;

	if (!rc)
		rc = mdb_env_stat(env, &stat);
	if (!rc) {
		s->db = db;
		s->env = env;
		s->options = *options;
		s->page_size = stat.ms_psize;
		s->held_after = s->sweep_left = SIZE_MAX;
		/* A daemon that was killed may have written without a sync. */
		s->wrote = true;
		s->value = malloc(s->page_size);
		s->zeros = calloc(1, s->page_size);
		rc = s->value && s->zeros ? scrub_begin(s) : ENOMEM;
	}
	if (rc) {
		scrub_close(s);
		return rc;
	}
	*out = s;
	return 0;
}

void scrub_close(struct scrub *s)
{
	if (!s)
		return;
	if (s->is_noted && !scrub_sync(s))
		scrub_note_write(s, NOTE_DURABLE);
	for (unsigned i = 0; i < MAX_DEPTH; i++)
		free(s->level[i]);
	for (unsigned i = 0; i < SCRUB_SETS; i++)
		page_set_deinit(&s->sets[i]);
	free(s->value);
	free(s->zeros);
	free(s);
}
