#include "checkpoints.h"

#include "base/clock.h"
#include "base/log.h"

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

const struct job checkpoints_job = {
	.name = "checkpoints",
	.place = JOB_WRITE,
	.step = checkpoints_sign,
	.done = checkpoints_signed,
};
