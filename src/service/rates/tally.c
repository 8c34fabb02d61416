#include "tally.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"

#define TALLY_REST_MS 10000
/* Kinds of verifications between two writes; more are not counted. */
#define TALLY_CELLS 1000

/* Cells that the writer has, until they are on disk. */
struct tally_load {
	struct writer_job job;
	struct tally *tally; /* NULL for the last load, which frees itself */
	struct ledger_cell *cells;
	bool is_written; /* in the transaction under way; the writer's thread */
};

struct tally {
	struct service *service;
	pthread_mutex_t lock; /* what follows */
	pthread_cond_t idle;
	struct ledger_cell *cells;
	size_t n;
	bool under_way; /* the writer has the load */
	struct tally_load load;
	int64_t due_ns; /* the ticking thread's */
};

int tally_open(struct service *service, struct tally **out)
{
	struct tally *tally = calloc(1, sizeof(*tally));

	if (!tally)
		return BM_ENOMEM;
	tally->service = service;
	tally->due_ns = clock_monotonic_ns() + TALLY_REST_MS * CLOCK_NS_PER_MS;
	pthread_mutex_init(&tally->lock, NULL);
	pthread_cond_init(&tally->idle, NULL);
	*out = tally;
	return 0;
}

static void tally_free_cells(struct ledger_cell *cells)
{
	while (cells) {
		struct ledger_cell *next = cells->next;

		free(cells);
		cells = next;
	}
}

static struct ledger_cell *tally_find(struct ledger_cell *cells, const struct ledger_kind *kind)
{
	while (cells && !ledger_same_kind(&cells->kind, kind))
		cells = cells->next;
	return cells;
}

/* Under the lock: the counts of a kind; NULL for none. */
static struct rates_cell *tally_counts(struct tally *tally, const struct ledger_kind *kind)
{
	struct ledger_cell *cell = tally_find(tally->cells, kind);

	if (cell)
		return &cell->counts;
	cell = tally->n < TALLY_CELLS ? calloc(1, sizeof(*cell)) : NULL;
	if (!cell)
		return NULL;
	cell->kind = *kind;
	cell->next = tally->cells;
	tally->cells = cell;
	tally->n++;
	return &cell->counts;
}

/* Under the lock. */
static void tally_put(struct tally *tally, const struct ledger_kind *kind,
		      const struct trial *trial, const struct trial_place *strangers, size_t n)
{
	struct rates_cell *counts = tally_counts(tally, kind);
	const struct trial_place *claim = &trial->claim;

	if (!counts)
		return;
	counts->totals[trial->total]++;
	if (trial->is_compared)
		rates_count(counts, RATES_GENUINE, claim->person, claim->place, claim->accepted, 1);
	if (trial->n_strangers)
		counts->allowed += trial->allowed / (double)trial->n_strangers * (double)n;
	for (size_t i = 0; i < n; i++) {
		const struct trial_place *met = &strangers[i];

		rates_count(counts, RATES_STRANGERS, claim->person, met->place, met->accepted, 1);
		rates_count(counts, RATES_REFERENCES, met->person, met->place, met->accepted, 1);
	}
}

void tally_count(struct service_call *call, const struct trial *trial)
{
	struct tally *tally = call->service->tally;
	struct ledger_kind kind;

	if (!*trial->month || ledger_find_kind(call, trial->month, &kind))
		return;
	pthread_mutex_lock(&tally->lock);
	tally_put(tally, &kind, trial, trial->strangers, trial->n_strangers);
	for (size_t i = 0; i < TRIAL_GROUPS; i++) {
		const struct trial_group *group = &trial->groups[i];

		if (!group->attribute)
			continue;
		ledger_narrow_kind(&kind, group);
		tally_put(tally, &kind, trial, group->strangers, group->n_strangers);
	}
	pthread_mutex_unlock(&tally->lock);
}

void tally_count_kind(struct tally *tally, const struct ledger_kind *kind,
		      const struct trial *trial)
{
	pthread_mutex_lock(&tally->lock);
	tally_put(tally, kind, trial, trial->strangers, trial->n_strangers);
	pthread_mutex_unlock(&tally->lock);
}

void tally_add(struct tally *tally, const struct ledger_kind *kind, const struct rates_cell *more)
{
	struct rates_cell *counts;

	pthread_mutex_lock(&tally->lock);
	counts = tally_counts(tally, kind);
	if (counts)
		rates_add(counts, more);
	pthread_mutex_unlock(&tally->lock);
}

static int tally_apply(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	struct tally_load *load = (void *)job;
	int error = 0;

	(void)store;
	for (const struct ledger_cell *cell = load->cells; cell && !error; cell = cell->next)
		error = ledger_add(txn, cell);
	load->is_written = !error;
	return error;
}

/* What could not be written is counted on, and written with the rest. */
static void tally_take_back(struct tally *tally, struct ledger_cell *cells)
{
	while (cells) {
		struct ledger_cell *next = cells->next,
				   *same = tally_find(tally->cells, &cells->kind);

		if (same) {
			rates_add(&same->counts, &cells->counts);
			free(cells);
		} else {
			cells->next = tally->cells;
			tally->cells = cells;
			tally->n++;
		}
		cells = next;
	}
}

static void tally_done(struct writer_job *job, int error)
{
	struct tally_load *load = (void *)job;
	struct tally *tally = load->tally;

	if (error)
		log_error("rates_not_written", "reason=%s", bm_error_reason(error));
	if (!tally) {
		tally_free_cells(load->cells);
		free(load);
		return;
	}
	pthread_mutex_lock(&tally->lock);
	if (error)
		tally_take_back(tally, load->cells);
	else
		tally_free_cells(load->cells);
	load->cells = NULL;
	tally->under_way = false;
	pthread_cond_signal(&tally->idle);
	pthread_mutex_unlock(&tally->lock);
}

/* Under the lock: all cells go to a load. */
static void tally_fill(struct tally *tally, struct tally_load *load)
{
	*load = (struct tally_load){
		.job = {.apply = tally_apply, .done = tally_done, .deadline_ns = CLOCK_FOREVER},
		.tally = load == &tally->load ? tally : NULL,
		.cells = tally->cells,
	};
	tally->cells = NULL;
	tally->n = 0;
}

static void tally_submit(struct writer *writer, struct tally_load *load)
{
	int error = writer_submit(writer, &load->job);

	if (error)
		tally_done(&load->job, error);
}

void tally_tick(struct tally *tally)
{
	int64_t now = clock_monotonic_ns();
	bool begins;

	if (now < tally->due_ns)
		return;
	tally->due_ns = now + TALLY_REST_MS * CLOCK_NS_PER_MS;
	pthread_mutex_lock(&tally->lock);
	begins = tally->cells && !tally->under_way;
	if (begins) {
		tally_fill(tally, &tally->load);
		tally->under_way = true;
	}
	pthread_mutex_unlock(&tally->lock);
	if (begins)
		tally_submit(tally->service->options.writer, &tally->load);
}

void tally_close(struct tally *tally)
{
	struct tally_load *last;

	if (!tally)
		return;
	pthread_mutex_lock(&tally->lock);
	while (tally->under_way)
		pthread_cond_wait(&tally->idle, &tally->lock);
	last = tally->cells ? calloc(1, sizeof(*last)) : NULL;
	if (last)
		tally_fill(tally, last);
	pthread_mutex_unlock(&tally->lock);
	if (last)
		tally_submit(tally->service->options.writer, last);
	tally_free_cells(tally->cells);
	pthread_cond_destroy(&tally->idle);
	pthread_mutex_destroy(&tally->lock);
	free(tally);
}

int tally_read(struct service_call *call, struct db_txn *txn, const char *month,
	       Biomatch__V1__GetErrorRatesResponse *out)
{
	struct tally *tally = call->service->tally;
	const struct ledger_cell *lists[2] = {0};
	int error;

	pthread_mutex_lock(&tally->lock);
	lists[0] = tally->cells;
	if (tally->under_way && !tally->load.is_written)
		lists[1] = tally->load.cells;
	error = ledger_list(call, txn, month, 2 * TALLY_CELLS, out);
	for (int i = 0; i < 2; i++) {
		for (const struct ledger_cell *cell = lists[i]; cell && !error; cell = cell->next) {
			if (!strcmp(cell->kind.month, month))
				error = ledger_list_more(call, cell, out);
		}
	}
	pthread_mutex_unlock(&tally->lock);
	return error;
}
