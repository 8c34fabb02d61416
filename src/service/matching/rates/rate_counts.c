#include "rate_counts.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/log.h"

#define RATE_COUNTS_REST_MS 10000
/* Kinds of verifications between two writes; more are not counted. */
#define RATE_COUNTS_CELLS 1000

struct rate_counts {
	struct service *service;
	struct rate_store_cell *writing; /* in the transaction under way */
	pthread_mutex_t lock;            /* what follows */
	struct rate_store_cell *cells;
	size_t n;
};

int rate_counts_open(struct service *service, struct rate_counts **out)
{
	struct rate_counts *pending = calloc(1, sizeof(*pending));

	if (!pending)
		return BM_ENOMEM;
	pending->service = service;
	pthread_mutex_init(&pending->lock, NULL);
	rate_store_share(service, &rate_counts_job);
	*out = pending;
	return 0;
}

static void rate_counts_free_cells(struct rate_store_cell *cells)
{
	while (cells) {
		struct rate_store_cell *next = cells->next;

		free(cells);
		cells = next;
	}
}

static struct rate_store_cell *rate_counts_find(struct rate_store_cell *cells,
						const struct rate_store_kind *kind)
{
	while (cells && !rate_store_same_kind(&cells->kind, kind))
		cells = cells->next;
	return cells;
}

/* Under the lock: the counts of a kind; NULL for none. */
static struct rates_cell *rate_counts_counts(struct rate_counts *pending,
					     const struct rate_store_kind *kind)
{
	struct rate_store_cell *cell = rate_counts_find(pending->cells, kind);

	if (cell)
		return &cell->counts;
	cell = pending->n < RATE_COUNTS_CELLS ? calloc(1, sizeof(*cell)) : NULL;
	if (!cell)
		return NULL;
	cell->kind = *kind;
	cell->next = pending->cells;
	pending->cells = cell;
	pending->n++;
	return &cell->counts;
}

/* Under the lock. */
static void rate_counts_put(struct rate_counts *pending, const struct rate_store_kind *kind,
			    const struct rate_sample *trial,
			    const struct rate_sample_place *strangers, size_t n)
{
	struct rates_cell *counts = rate_counts_counts(pending, kind);
	const struct rate_sample_place *claim = &trial->claim;

	if (!counts)
		return;
	counts->totals[trial->total]++;
	if (trial->is_compared)
		rates_count(counts, RATES_GENUINE, claim->person, claim->place, claim->accepted, 1);
	if (trial->n_strangers)
		counts->allowed += trial->allowed / (double)trial->n_strangers * (double)n;
	for (size_t i = 0; i < n; i++) {
		const struct rate_sample_place *met = &strangers[i];

		rates_count(counts, RATES_STRANGERS, claim->person, met->place, met->accepted, 1);
		rates_count(counts, RATES_REFERENCES, met->person, met->place, met->accepted, 1);
	}
}

void rate_counts_count(struct service_call *call, const struct rate_sample *trial)
{
	struct rate_counts *pending = call->service->rate_counts;
	struct rate_store_kind kind;

	if (!*trial->month || rate_store_find_kind(call, trial->month, &kind))
		return;
	pthread_mutex_lock(&pending->lock);
	rate_counts_put(pending, &kind, trial, trial->strangers, trial->n_strangers);
	for (size_t i = 0; i < RATE_SAMPLE_GROUPS; i++) {
		const struct rate_sample_group *group = &trial->groups[i];

		if (!group->attribute)
			continue;
		rate_store_narrow_kind(&kind, group);
		rate_counts_put(pending, &kind, trial, group->strangers, group->n_strangers);
	}
	pthread_mutex_unlock(&pending->lock);
}

void rate_counts_count_kind(struct rate_counts *pending, const struct rate_store_kind *kind,
			    const struct rate_sample *trial)
{
	pthread_mutex_lock(&pending->lock);
	rate_counts_put(pending, kind, trial, trial->strangers, trial->n_strangers);
	pthread_mutex_unlock(&pending->lock);
}

void rate_counts_add(struct rate_counts *pending, const struct rate_store_kind *kind,
		     const struct rates_cell *more)
{
	struct rates_cell *counts;

	pthread_mutex_lock(&pending->lock);
	counts = rate_counts_counts(pending, kind);
	if (counts)
		rates_add(counts, more);
	pthread_mutex_unlock(&pending->lock);
}

/* What could not be written is counted on, and written with the rest. */
static void rate_counts_take_back(struct rate_counts *pending)
{
	struct rate_store_cell *cells = pending->writing;

	pending->writing = NULL;
	pthread_mutex_lock(&pending->lock);
	while (cells) {
		struct rate_store_cell *next = cells->next,
				       *same = rate_counts_find(pending->cells, &cells->kind);

		if (same) {
			rates_add(&same->counts, &cells->counts);
			free(cells);
		} else {
			cells->next = pending->cells;
			pending->cells = cells;
			pending->n++;
		}
		cells = next;
	}
	pthread_mutex_unlock(&pending->lock);
}

static uint64_t rate_counts_backlog(void *ctx, struct db_txn *txn)
{
	struct rate_counts *pending = ((struct service *)ctx)->rate_counts;
	size_t n;

	(void)txn;
	pthread_mutex_lock(&pending->lock);
	n = pending->n;
	pthread_mutex_unlock(&pending->lock);
	return n;
}

static int rate_counts_write(struct job_step *step)
{
	struct rate_counts *pending = ((struct service *)step->ctx)->rate_counts;
	int error = 0;

	ledger_begin(pending->service->ledger, LEDGER_RATES);
	pthread_mutex_lock(&pending->lock);
	pending->writing = pending->cells;
	pending->cells = NULL;
	pending->n = 0;
	pthread_mutex_unlock(&pending->lock);
	for (const struct rate_store_cell *cell = pending->writing; cell && !error;
	     cell = cell->next)
		error = rate_store_add(pending->service->ledger, step->txn, cell);
	/* A report in the same group must find the counts. */
	if (error)
		rate_counts_take_back(pending);
	return error;
}

static void rate_counts_written(void *ctx, int error)
{
	struct rate_counts *pending = ((struct service *)ctx)->rate_counts;

	if (error) {
		log_error("rates_not_written", "reason=%s", bm_error_reason(error));
		rate_counts_take_back(pending);
	}
	ledger_end(pending->service->ledger, LEDGER_RATES, error);
	rate_counts_free_cells(pending->writing);
	pending->writing = NULL;
}

const struct job rate_counts_job = {
	.name = "error_rates",
	.place = JOB_WRITE,
	.interval_ms = RATE_COUNTS_REST_MS,
	.backlog = rate_counts_backlog,
	.step = rate_counts_write,
	.done = rate_counts_written,
};

void rate_counts_close(struct rate_counts *pending)
{
	if (!pending)
		return;
	jobs_flush(pending->service->jobs, &rate_counts_job);
	rate_counts_free_cells(pending->cells);
	pthread_mutex_destroy(&pending->lock);
	free(pending);
}

int rate_counts_read(struct service_call *call, struct db_txn *txn, const char *month,
		     Biomatch__V1__GetErrorRatesResponse *out)
{
	struct rate_counts *pending = call->service->rate_counts;
	int error;

	pthread_mutex_lock(&pending->lock);
	error = rate_store_list(call, txn, month, 2 * RATE_COUNTS_CELLS, out);
	for (const struct rate_store_cell *cell = pending->cells; cell && !error;
	     cell = cell->next) {
		if (!strcmp(cell->kind.month, month))
			error = rate_store_list_more(call, cell, out);
	}
	pthread_mutex_unlock(&pending->lock);
	return error;
}
