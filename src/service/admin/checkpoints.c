#include "checkpoints.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "store/audit/audit.h"

struct checkpoint_job {
	struct writer_job job;
	const struct keys *keys;
	struct audit_receipt head;
};

static int checkpoint_job_apply(struct writer_job *job, struct gallery_store *store,
				struct db_txn *txn)
{
	struct checkpoint_job *c = (void *)job;

	(void)store;
	return audit_checkpoint(txn, c->keys, clock_wall_ms(), &c->head);
}

/* The log of the daemon leaves this machine: there the checkpoint witnesses the chain. */
static void checkpoint_job_done(struct writer_job *job, int error)
{
	struct checkpoint_job *c = (void *)job;
	char hash[2 * AUDIT_HASH_LEN + 1];

	if (error) {
		log_error("audit_checkpoint_failed", "reason=%s", bm_error_reason(error));
	} else {
		bytes_to_hex(c->head.hash, AUDIT_HASH_LEN, hash);
		log_notice("audit_checkpoint", "sequence=%llu hash=%s",
			   (unsigned long long)c->head.sequence, hash);
	}
	free(c);
}

void audit_tick(struct service *service)
{
	int64_t now = clock_monotonic_ns();
	struct checkpoint_job *c;

	if (now < service->checkpoint_due_ns)
		return;
	service->checkpoint_due_ns = now + service->options.checkpoint_ms * CLOCK_NS_PER_MS;
	c = calloc(1, sizeof(*c));
	if (!c)
		return;
	c->keys = service->options.keys;
	c->job = (struct writer_job){.apply = checkpoint_job_apply,
				     .done = checkpoint_job_done,
				     .deadline_ns = CLOCK_FOREVER};
	/* A full or ending writer has its checkpoint next time. */
	if (writer_submit(service->options.writer, &c->job))
		free(c);
}
