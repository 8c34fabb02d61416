/* Only a node itself signs its log. Another node prompts it to, and waits for the checkpoint. */
#include <poll.h>
#include <sys/param.h>

#include "base/clock.h"
#include "evidence.h"

/* A node signs at its next tick, within a second. */
#define SIGNING_WAIT_NS  (5 * CLOCK_NS_PER_SEC)
#define SIGNING_PAUSE_MS 250

struct signing {
	struct service_call *call;
	const char *node;
	uint64_t wanted; /* the log's last entry when the call came */
	struct bytes checkpoint;
	bool is_signed, is_away;
};

static int signing_take(void *ctx, struct bytes packed)
{
	struct signing *signing = ctx;
	const char *copy =
		arena_strndup(&signing->call->arena, (const char *)packed.data, packed.len);

	signing->checkpoint = (struct bytes){(const uint8_t *)copy, packed.len};
	return copy ? AUDIT_PAGE_FULL : BM_ENOMEM;
}

static int signing_find_newest(struct signing *signing, struct db_txn *txn,
			       const struct copies_use *use)
{
	char *operation = (char *)(uintptr_t)AUDIT_CHECKPOINT;
	const struct audit_filter filter = {.from_ms = INT64_MIN,
					    .before_ms = INT64_MAX,
					    .operations = &operation,
					    .n_operations = 1};
	struct audit_search search = {.filter = &filter,
				      .take = signing_take,
				      .ctx = signing,
				      .newest_first = true,
				      .max_looks = UINT64_MAX,
				      .until_ns = CLOCK_FOREVER};
	uint64_t first, last = 0;
	const int error = audit_range(txn, &first, &last) ?: audit_search(txn, &search);

	signing->wanted = signing->wanted ?: MAX(last, 1);
	signing->is_signed = use->is_current && search.next >= signing->wanted;
	signing->is_away = !use->is_current || use->is_retired;
	return error;
}

static int signing_look(struct signing *signing)
{
	struct evidence *evidence;
	size_t i = 0;
	int error = evidence_open(signing->call, EVIDENCE_ALL, &evidence)
			    ?: evidence_find(evidence, signing->node, &i);

	if (!error)
		error = signing_find_newest(signing, evidence->logs.at[i].txn, &evidence->uses[i]);
	evidence_close(evidence);
	return error;
}

int evidence_have_signed(struct service_call *call, const char *node, struct bytes *checkpoint,
			 bool *is_earlier)
{
	const int64_t now_ns = clock_monotonic_ns();
	const int64_t end_ns =
		now_ns + MIN(SIGNING_WAIT_NS, (call->client.deadline_ns - now_ns) / 2);
	struct signing signing = {.call = call, .node = node};
	int error = signing_look(&signing);

	if (!error && !signing.is_signed && !signing.is_away)
		signing.is_away = sharedlog_prompt(call->service->options.cluster.log,
						   SHAREDLOG_SIGN, end_ns) != 0;
	while (!error && !signing.is_signed && !signing.is_away && clock_monotonic_ns() < end_ns) {
		(void)poll(NULL, 0, SIGNING_PAUSE_MS);
		error = signing_look(&signing);
	}
	*checkpoint = signing.checkpoint;
	*is_earlier = !signing.is_signed;
	return error;
}
