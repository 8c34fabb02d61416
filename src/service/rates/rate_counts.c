#include "rate_counts.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"

#define RATE_COUNTS_REST_MS 10000
/* Kinds of verifications between two writes; more are not counted. */
#define RATE_COUNTS_CELLS 1000

/* Cells that the writer has, until they are on disk. */
struct rate_counts_load {
	struct writer_job job;
	struct rate_counts *pending; /* NULL for the last load, which frees itself */
	struct rate_store_cell *cells;
	bool is_written; /* in the transaction under way; the writer's thread */
};

struct rate_counts {
	struct service *service;
	pthread_mutex_t lock; /* what follows */
	pthread_cond_t idle;
	struct rate_store_cell *cells;
	size_t n;
	bool under_way; /* the writer has the load */
	struct rate_counts_load load;
	int64_t due_ns; /* the ticking thread's */
};

int rate_counts_open(struct service *service, struct rate_counts **out)
{
	struct rate_counts *pending = calloc(1, sizeof(*pending));

	if (!pending)
		return BM_ENOMEM;
	pending->service = service;
	pending->due_ns = clock_monotonic_ns() + RATE_COUNTS_REST_MS * CLOCK_NS_PER_MS;
	pthread_mutex_init(&pending->lock, NULL);
	pthread_cond_init(&pending->idle, NULL);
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

static int rate_counts_apply(struct writer_job *job, struct gallery_store *store,
			     struct db_txn *txn)
{
	struct rate_counts_load *load = (void *)job;
	int error = 0;

	(void)store;
	for (const struct rate_store_cell *cell = load->cells; cell && !error; cell = cell->next)
		error = rate_store_add(txn, cell);
	load->is_written = !error;
	return error;
}

/* What could not be written is counted on, and written with the rest. */
static void rate_counts_take_back(struct rate_counts *pending, struct rate_store_cell *cells)
{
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
}

static void rate_counts_done(struct writer_job *job, int error)
{
	struct rate_counts_load *load = (void *)job;
	struct rate_counts *pending = load->pending;

	if (error)
		log_error("rates_not_written", "reason=%s", bm_error_reason(error));
	if (!pending) {
		rate_counts_free_cells(load->cells);
		free(load);
		return;
	}
	pthread_mutex_lock(&pending->lock);
	if (error)
		rate_counts_take_back(pending, load->cells);
	else
		rate_counts_free_cells(load->cells);
	load->cells = NULL;
	pending->under_way = false;
	pthread_cond_signal(&pending->idle);
	pthread_mutex_unlock(&pending->lock);
}

/* Under the lock: all cells go to a load. */
static void rate_counts_fill(struct rate_counts *pending, struct rate_counts_load *load)
{
	*load = (struct rate_counts_load){
		.job = {.apply = rate_counts_apply,
			.done = rate_counts_done,
			.deadline_ns = CLOCK_FOREVER},
		.pending = load == &pending->load ? pending : NULL,
		.cells = pending->cells,
	};
	pending->cells = NULL;
	pending->n = 0;
}

static void rate_counts_submit(struct writer *writer, struct rate_counts_load *load)
{
	int error = writer_submit(writer, &load->job);

	if (error)
		rate_counts_done(&load->job, error);
}

void rate_counts_tick(struct rate_counts *pending)
{
	int64_t now = clock_monotonic_ns();
	bool begins;

	if (now < pending->due_ns)
		return;
	pending->due_ns = now + RATE_COUNTS_REST_MS * CLOCK_NS_PER_MS;
	pthread_mutex_lock(&pending->lock);
	begins = pending->cells && !pending->under_way;
	if (begins) {
		rate_counts_fill(pending, &pending->load);
		pending->under_way = true;
	}
	pthread_mutex_unlock(&pending->lock);
	if (begins)
		rate_counts_submit(pending->service->options.writer, &pending->load);
}

void rate_counts_close(struct rate_counts *pending)
{
	struct rate_counts_load *last;

	if (!pending)
		return;
	pthread_mutex_lock(&pending->lock);
	while (pending->under_way)
		pthread_cond_wait(&pending->idle, &pending->lock);
	last = pending->cells ? calloc(1, sizeof(*last)) : NULL;
	if (last)
		rate_counts_fill(pending, last);
	pthread_mutex_unlock(&pending->lock);
	if (last)
		rate_counts_submit(pending->service->options.writer, last);
	rate_counts_free_cells(pending->cells);
	pthread_cond_destroy(&pending->idle);
	pthread_mutex_destroy(&pending->lock);
	free(pending);
}

int rate_counts_read(struct service_call *call, struct db_txn *txn, const char *month,
		     Biomatch__V1__GetErrorRatesResponse *out)
{
	struct rate_counts *pending = call->service->rate_counts;
	const struct rate_store_cell *lists[2] = {0};
	int error;

	pthread_mutex_lock(&pending->lock);
	lists[0] = pending->cells;
	if (pending->under_way && !pending->load.is_written)
		lists[1] = pending->load.cells;
	error = rate_store_list(call, txn, month, 2 * RATE_COUNTS_CELLS, out);
	for (int i = 0; i < 2; i++) {
		for (const struct rate_store_cell *cell = lists[i]; cell && !error;
		     cell = cell->next) {
			if (!strcmp(cell->kind.month, month))
				error = rate_store_list_more(call, cell, out);
		}
	}
	pthread_mutex_unlock(&pending->lock);
	return error;
}
