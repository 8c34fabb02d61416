#include "conversion.h"

#include <stdlib.h>

#include "cases.h"
#include "service/matching/standing/blocking.h"

#define CONVERSION_AT_ONCE 64

struct conversion {
	/* The last case that is converted, and the last that the step under way has reached. */
	char done[CASE_ID_LEN + 1], reached[CASE_ID_LEN + 1];
	bool has_reached_end;
	atomic_bool is_over;
};

struct conversion *conversion_new(void)
{
	return calloc(1, sizeof(struct conversion));
}

/* A standby makes its pass once it leads, and a new node once the log has brought it a case. */
static bool conversion_is_due(void *ctx, struct db_txn *txn)
{
	const struct service *service = ctx;
	char id[CASE_ID_LEN + 1] = "";
	bool is_held;

	return !atomic_load(&service->conversion->is_over) &&
	       !writer_may_change(service->options.writer) &&
	       case_next(txn, CASES_ALL, id, &is_held);
}

static bool conversion_wants(const void *ctx, const Biomatch__V1__Case *message)
{
	(void)ctx;
	return !case_is_of_gate(message) || message->finding == FINDING(DIFFERENT);
}

/* A damaged subject must not hold up the others. */
static int conversion_of_case(struct service_call *call, struct db_txn *txn, const char *id)
{
	Biomatch__V1__Case *found;
	int error = case_read_if(call, txn, id, conversion_wants, NULL, &found);

	if (!error && found)
		error = blocking_convert(call, txn, found->gallery, found->subject_id);
	arena_reset(&call->arena);
	return error == BM_ECORRUPT || error == BM_ENOGALLERY ? txn->error : error;
}

static int conversion_step(struct job_step *step)
{
	/* Standing uses only a call's service, policy and memory. */
	struct service_call call = {.service = step->ctx, .policy = service_ref_policy(step->ctx)};
	struct conversion *state = call.service->conversion;
	unsigned n = 0;
	bool is_held;
	int error = 0;

	strcpy(state->reached, state->done);
	for (; !error && n < CONVERSION_AT_ONCE &&
	       case_next(step->txn, CASES_ALL, state->reached, &is_held);
	     n++)
		error = conversion_of_case(&call, step->txn, state->reached);
	step->more = n == CONVERSION_AT_ONCE;
	state->has_reached_end = !step->more;
	arena_deinit(&call.arena);
	policy_unref(call.policy);
	return error ?: step->txn->error;
}

static void conversion_done(void *ctx, int error)
{
	struct conversion *state = ((struct service *)ctx)->conversion;

	if (error)
		return;
	strcpy(state->done, state->reached);
	if (state->has_reached_end)
		atomic_store(&state->is_over, true);
}

const struct job conversion_job = {
	.name = "case_conversion",
	.place = JOB_SHARED,
	.is_due = conversion_is_due,
	.step = conversion_step,
	.done = conversion_done,
};
