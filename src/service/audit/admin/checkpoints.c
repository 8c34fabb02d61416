#include "checkpoints.h"

#include "base/clock.h"
#include "base/log.h"
#include "store/sharedlog/sharedlog.h"

static int checkpoints_sign(struct job_step *step)
{
	struct service *service = step->ctx;

	return audit_checkpoint(step->txn, service->options.keys, clock_wall_ms(),
				&service->checkpoint);
}

/* The log of the daemon leaves this machine: there the checkpoint witnesses the chain. */
static void checkpoints_signed(void *ctx, int error)
{
	const struct audit_receipt *head = &((struct service *)ctx)->checkpoint;
	char hash[2 * AUDIT_HASH_LEN + 1];

	if (error) {
		log_error("audit_checkpoint_failed", "reason=%s", bm_error_reason(error));
		return;
	}
	bytes_to_hex(head->hash, AUDIT_HASH_LEN, hash);
	log_notice("audit_checkpoint", "sequence=%llu hash=%s", (unsigned long long)head->sequence,
		   hash);
}

static const struct job checkpoints_job = {
	.name = "checkpoints",
	.place = JOB_WRITE,
	.step = checkpoints_sign,
	.done = checkpoints_signed,
};

/* A checkpoint on its way from the token to the writer. */
struct checkpoints_write {
	struct writer_job job; /* first */
	struct service *service;
	struct audit_draft draft;
};

static int checkpoints_append(struct writer_job *job, struct gallery_store *store,
			      struct db_txn *txn)
{
	struct checkpoints_write *write = (void *)job;

	(void)store;
	return audit_finish_checkpoint(txn, write->service->options.keys, clock_wall_ms(),
				       &write->draft, &write->service->checkpoint);
}

static int checkpoints_sign_in_token(struct job_step *step)
{
	struct checkpoints_write write = {
		.job = {.apply = checkpoints_append, .deadline_ns = CLOCK_FOREVER},
		.service = step->ctx,
	};
	const struct service_options *options = &write.service->options;
	int error =
		audit_draft_checkpoint(options->db, options->keys, clock_wall_ms(), &write.draft);

	if (error)
		return error;
	error = writer_run(options->writer, &write.job);
	/* A token that is away has its own alert. One that is too slow makes this job fail. */
	return error == BM_ETOKEN ? BM_EDEADLINE : error;
}

static const struct job checkpoints_token_job = {
	.name = "checkpoints",
	.place = JOB_THREAD,
	.step = checkpoints_sign_in_token,
	.done = checkpoints_signed,
};

static const struct job *checkpoints_job_of(const struct service *service)
{
	return keys_sign_in_token(service->options.keys) ? &checkpoints_token_job
							 : &checkpoints_job;
}

void checkpoints_start(struct service *service)
{
	jobs_add(service->jobs, checkpoints_job_of(service), service);
	jobs_set_interval(service->jobs, checkpoints_job_of(service),
			  service->options.checkpoint_ms);
}

void checkpoints_tick(struct service *service)
{
	struct sharedlog *log = service->options.cluster.log;

	if (log && sharedlog_take_prompt(log, SHAREDLOG_SIGN))
		jobs_wake(service->jobs, checkpoints_job_of(service));
}
