#include "scrape_jobs.h"

#include <stdlib.h>

#include "metrics.gen.h"
#include "store/writer/budget.h"
#include "store/writer/jobs.h"

static void scrape_write_failing(const struct job_state *state, FILE *out)
{
	for (const struct job_fault *fault = state->faults; fault < state->faults + state->n_faults;
	     fault++)
		metrics_write_sample(out, &metric_job_failing,
				     (const char *[]){state->job->name, fault->gallery,
						      bm_error_reason(fault->error)},
				     1);
}

static void scrape_write_report(const struct jobs_report *report, FILE *out)
{
	const struct job_state *const end = report->states + report->n, *state;

	metrics_write_head(out, &metric_job_backlog);
	for (state = report->states; state < end; state++)
		metrics_write_sample(out, &metric_job_backlog, &state->job->name,
				     (double)state->backlog);
	metrics_write_head(out, &metric_job_failures_total);
	for (state = report->states; state < end; state++)
		metrics_write_sample(out, &metric_job_failures_total, &state->job->name,
				     (double)state->failures);
	metrics_write_head(out, &metric_job_last_success_seconds);
	for (state = report->states; state < end; state++)
		metrics_write_sample(out, &metric_job_last_success_seconds, &state->job->name,
				     (double)state->succeeded_ms / 1000);
	metrics_write_head(out, &metric_job_failing);
	for (state = report->states; state < end; state++)
		scrape_write_failing(state, out);
}

void scrape_write_jobs(const struct ops *ops, FILE *out)
{
	struct jobs_report *report = malloc(sizeof(*report));

	if (report && !jobs_report(writer_jobs(ops->writer), report))
		scrape_write_report(report, out);
	free(report);
	metrics_write_value(out, &metric_writer_largest_commit_pages,
			    (double)budget_largest_commit(ops->writer));
}
