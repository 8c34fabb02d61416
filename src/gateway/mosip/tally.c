#include "tally.h"

#include <stdatomic.h>

#include "metrics.gen.h"

static struct {
	atomic_ulong answers[FAILURES], ns;
} mosip_tallies[JOB_KINDS + 1];

void mosip_tally_add(enum job_kind kind, enum failure failure, int64_t ns)
{
	atomic_fetch_add_explicit(&mosip_tallies[kind].answers[failure], 1, memory_order_relaxed);
	atomic_fetch_add_explicit(&mosip_tallies[kind].ns, (unsigned long)ns, memory_order_relaxed);
}

static unsigned long mosip_tally_write(FILE *out, enum job_kind kind)
{
	unsigned long all = 0;

	for (unsigned i = 0; i < FAILURES; i++) {
		unsigned long n =
			atomic_load_explicit(&mosip_tallies[kind].answers[i], memory_order_relaxed);
		char failure[12];

		all += n;
		snprintf(failure, sizeof(failure), "%u", i);
		if (n)
			metrics_write_sample(out, &metric_mosip_answers_total,
					     (const char *[]){job_kind_name(kind), failure},
					     (double)n);
	}
	return all;
}

void mosip_tally_render(FILE *out, size_t waiting, bool is_connected)
{
	unsigned long all[JOB_KINDS + 1];

	metrics_write_head(out, &metric_mosip_answers_total);
	for (unsigned i = 0; i <= JOB_KINDS; i++)
		all[i] = mosip_tally_write(out, (enum job_kind)i);
	metrics_write_head(out, &metric_mosip_answer_seconds);
	for (unsigned i = 0; i <= JOB_KINDS; i++) {
		const char *name = job_kind_name((enum job_kind)i);
		unsigned long ns = atomic_load_explicit(&mosip_tallies[i].ns, memory_order_relaxed);

		if (!all[i])
			continue;
		metrics_write_sample(out, &metric_mosip_answer_seconds_sum, &name,
				     (double)ns / 1e9);
		metrics_write_sample(out, &metric_mosip_answer_seconds_count, &name,
				     (double)all[i]);
	}
	metrics_write_value(out, &metric_mosip_jobs, (double)waiting);
	metrics_write_value(out, &metric_mosip_connected, is_connected);
}
