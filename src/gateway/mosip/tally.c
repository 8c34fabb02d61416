#include "tally.h"

#include <stdatomic.h>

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

		all += n;
		if (n)
			fprintf(out,
				"biomatch_mosip_answers_total{operation=\"%s\",failure=\"%u\"} "
				"%lu\n",
				job_kind_name(kind), i, n);
	}
	return all;
}

void mosip_tally_render(FILE *out, size_t waiting, bool is_connected)
{
	unsigned long all[JOB_KINDS + 1];

	fputs("# HELP biomatch_mosip_answers_total Answers by operation and MOSIP's failure "
	      "reason, 0 for none.\n"
	      "# TYPE biomatch_mosip_answers_total counter\n",
	      out);
	for (unsigned i = 0; i <= JOB_KINDS; i++)
		all[i] = mosip_tally_write(out, (enum job_kind)i);
	fputs("# HELP biomatch_mosip_answer_seconds From the arrival of a request to its answer.\n"
	      "# TYPE biomatch_mosip_answer_seconds summary\n",
	      out);
	for (unsigned i = 0; i <= JOB_KINDS; i++) {
		const char *name = job_kind_name((enum job_kind)i);
		unsigned long ns = atomic_load_explicit(&mosip_tallies[i].ns, memory_order_relaxed);

		if (all[i])
			fprintf(out,
				"biomatch_mosip_answer_seconds_sum{operation=\"%s\"} %.6f\n"
				"biomatch_mosip_answer_seconds_count{operation=\"%s\"} %lu\n",
				name, (double)ns / 1e9, name, all[i]);
	}
	fprintf(out,
		"# HELP biomatch_mosip_jobs Requests that are not answered yet.\n"
		"# TYPE biomatch_mosip_jobs gauge\n"
		"biomatch_mosip_jobs %zu\n"
		"# HELP biomatch_mosip_connected Whether there is a connection to the broker.\n"
		"# TYPE biomatch_mosip_connected gauge\n"
		"biomatch_mosip_connected %d\n",
		waiting, is_connected);
}
