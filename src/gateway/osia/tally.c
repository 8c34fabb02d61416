#include "tally.h"

#include <stdatomic.h>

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

		all += n;
		if (n)
			fprintf(out,
				"biomatch_osia_answers_total{operation=\"%s\",status=\"%d\"} %lu\n",
				name, tally_statuses[i], n);
	}
	return all;
}

static void tally_write_tasks(struct tasks *tasks, FILE *out)
{
	unsigned counts[TASK_STATES];

	tasks_count(tasks, counts);
	fputs("# HELP biomatch_osia_tasks Requests with a callback, by state.\n"
	      "# TYPE biomatch_osia_tasks gauge\n",
	      out);
	for (int i = 0; i < TASK_STATES; i++)
		fprintf(out, "biomatch_osia_tasks{state=\"%s\"} %u\n",
			task_state_name((enum task_state)i), counts[i]);
}

void tally_render(struct tasks *tasks, FILE *out)
{
	unsigned long all[OPERATIONS + 1];

	fputs("# HELP biomatch_osia_answers_total Answers by operation and HTTP status.\n"
	      "# TYPE biomatch_osia_answers_total counter\n",
	      out);
	for (size_t i = 0; i <= OPERATIONS; i++)
		all[i] = tally_write_answers(out, i < OPERATIONS ? operation_table[i].name : "none",
					     &tallies[i]);
	fputs("# HELP biomatch_osia_answer_seconds From a whole request to its answer.\n"
	      "# TYPE biomatch_osia_answer_seconds summary\n",
	      out);
	for (size_t i = 0; i < OPERATIONS; i++) {
		double seconds =
			(double)atomic_load_explicit(&tallies[i].ns, memory_order_relaxed) / 1e9;

		if (all[i])
			fprintf(out,
				"biomatch_osia_answer_seconds_sum{operation=\"%s\"} %.6f\n"
				"biomatch_osia_answer_seconds_count{operation=\"%s\"} %lu\n",
				operation_table[i].name, seconds, operation_table[i].name, all[i]);
	}
	if (tasks)
		tally_write_tasks(tasks, out);
}
