#include "tally.h"

#include <stdatomic.h>

#include "metrics.gen.h"
#include "operations.h"
#include "tasks.h"

static const int tally_statuses[] = {200, 202, 204, 400, 401, 403, 404, 409, 500};

#define STATUSES (sizeof(tally_statuses) / sizeof(tally_statuses[0]))

/* The last one is for requests that mean no operation. */
static struct tally {
	atomic_ulong answers[STATUSES], ns;
} tallies[OPERATIONS + 1];

static struct tally *tally_of(const struct operation *operation)
{
	return &tallies[operation ? operation - operation_table : OPERATIONS];
}

void tally_add(const struct operation *operation, int status, int64_t ns)
{
	struct tally *tally = tally_of(operation);
	size_t i = 0;

	while (i < STATUSES - 1 && tally_statuses[i] != status)
		i++;
	atomic_fetch_add_explicit(&tally->answers[i], 1, memory_order_relaxed);
	atomic_fetch_add_explicit(&tally->ns, (unsigned long)ns, memory_order_relaxed);
}

static unsigned long tally_write_answers(FILE *out, const char *name, struct tally *tally)
{
	unsigned long all = 0;

	for (size_t i = 0; i < STATUSES; i++) {
		unsigned long n = atomic_load_explicit(&tally->answers[i], memory_order_relaxed);
		char status[12];

		all += n;
		snprintf(status, sizeof(status), "%d", tally_statuses[i]);
		if (n)
			metrics_write_sample(out, &metric_osia_answers_total,
					     (const char *[]){name, status}, (double)n);
	}
	return all;
}

static void tally_write_tasks(struct tasks *tasks, FILE *out)
{
	unsigned counts[TASK_STATES];

	tasks_count(tasks, counts);
	metrics_write_head(out, &metric_osia_tasks);
	for (int i = 0; i < TASK_STATES; i++)
		metrics_write_sample(out, &metric_osia_tasks,
				     (const char *[]){task_state_name((enum task_state)i)},
				     counts[i]);
}

void tally_render(struct tasks *tasks, FILE *out)
{
	unsigned long all[OPERATIONS + 1];

	metrics_write_head(out, &metric_osia_answers_total);
	for (size_t i = 0; i <= OPERATIONS; i++)
		all[i] = tally_write_answers(out, i < OPERATIONS ? operation_table[i].name : "none",
					     &tallies[i]);
	metrics_write_head(out, &metric_osia_answer_seconds);
	for (size_t i = 0; i < OPERATIONS; i++) {
		double seconds =
			(double)atomic_load_explicit(&tallies[i].ns, memory_order_relaxed) / 1e9;

		if (!all[i])
			continue;
		metrics_write_sample(out, &metric_osia_answer_seconds_sum, &operation_table[i].name,
				     seconds);
		metrics_write_sample(out, &metric_osia_answer_seconds_count,
				     &operation_table[i].name, (double)all[i]);
	}
	if (tasks)
		tally_write_tasks(tasks, out);
}
