/* How a write begins and ends the links between one person's ids (standing/links.h). */
#include "checks.h"
#include "service/core/ids.h"
#include "service/matching/standing/erasure.h"
#include "service/matching/standing/links.h"

static int linking_matches(struct service_call *call, struct db_txn *txn,
			   const struct admission_target *target, const struct linked_id *linked,
			   bool *out)
{
	int error = 0;

	*out = false;
	for (; linked; linked = linked->next) {
		struct gallery_target place;
		size_t at = 0;

		while (!*out && ids_next_sharing(call, txn, linked->id.gallery, linked->id.subject,
						 &at, &place, &error))
			error = further_matches(call, txn, target, &place, out);
	}
	return error;
}

/*
 * An id that has lost its face may get another holder, who is not linked. A mismatch alone does not
 * prove that, so the id keeps its referrals unless officers have found its picture wrong.
 */
static int linking_end_former(struct service_call *call, struct db_txn *txn,
			      const struct admission_target *target)
{
	const struct gallery_target id = {target->gallery, call->admission->subject};
	struct gallery_target active;
	struct linked_id *linked;
	bool is_same;
	int error = links_read(call, txn, id.gallery, id.subject, &linked);

	if (error || !linked)
		return error;
	error = further_find_elsewhere(call, txn, target, &active);
	if (error || active.gallery)
		return error;
	error = linking_matches(call, txn, target, linked, &is_same);
	if (error || is_same)
		return error;
	for (; !error && !target->corrects_file && linked; linked = linked->next)
		error = erasure_pass_on(call, txn, linked->id, id, false);
	return error ?: links_end(call, txn, id.gallery, id.subject, NULL);
}

int linking_apply(struct service_call *call, struct db_txn *txn,
		  const struct admission_target *target)
{
	const struct admission *write = call->admission;
	int error = 0;

	if (!write->probe && !write->from.n)
		return 0;
	if (!further_has_reference(&target->has))
		error = linking_end_former(call, txn, target);
	for (const struct history *h = target->history; !error && h; h = h->next) {
		if (h->message->finding == FINDING(NEW_DOCUMENT) &&
		    earlier_is_about(write, target, h->message))
			error = links_begin(call, txn, h->message);
	}
	return error;
}
