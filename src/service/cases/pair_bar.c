#include "pair_bar.h"

#include <sys/param.h>

#include "store/gallery/faces.h"

/*
 * Finds when an id's first picture was taken; 0 if that is not known. A file without a date counts
 * as captured at the moment of its enrolment, which a camera's picture never is.
 */
static int pair_bar_find_first(struct service_call *call, struct db_txn *txn, const char *gallery,
			       const char *subject, int64_t *out)
{
	struct gallery_faces faces;
	const int error = gallery_faces(call->service->options.store, txn, gallery, subject,
					&call->arena, &faces);

	*out = !error && faces.n ? INT64_MAX : 0;
	for (size_t i = 0; *out && i < faces.n; i++) {
		const struct gallery_encounter *one = &faces.encounters[i];

		*out = one->captured_ms == one->enrolled_ms ? 0 : MIN(*out, one->captured_ms);
	}
	return error;
}

static int pair_bar_by_dates(struct service_call *call, struct db_txn *txn,
			     const Biomatch__V1__Case *pair, protobuf_c_boolean *is_candidate)
{
	int64_t subject_ms = 0, candidate_ms = 0;
	const int error =
		pair_bar_find_first(call, txn, pair->gallery, pair->subject_id, &subject_ms)
			?: pair_bar_find_first(call, txn, pair->gallery, pair->candidates[0],
					       &candidate_ms);

	*is_candidate = candidate_ms > subject_ms;
	if (error || (subject_ms && candidate_ms && subject_ms != candidate_ms))
		return error;
	return call_fail(call, BM_EMISSING, "barred_id",
			 "the pictures' dates do not show which id is the later one; name the id "
			 "to bar, the case's subject or its candidate (by command: --bar=ID)");
}

static int pair_bar_note_for_entry(struct service_call *call, const Biomatch__V1__Case *pair,
				   bool is_candidate)
{
	const char **other = call_alloc(call, sizeof(*other));

	if (!other)
		return BM_ENOMEM;
	call->request.subject = is_candidate ? pair->candidates[0] : pair->subject_id;
	*other = is_candidate ? pair->subject_id : pair->candidates[0];
	call->request.subjects = other;
	return 0;
}

int pair_bar_choose(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *message,
		    const char *named)
{
	Biomatch__V1__CaseOpinion *opinion = message->opinions[message->n_opinions - 1];
	const bool bars =
		case_matter(message) == CASE_OF_DUPLICATE && opinion->finding == FINDING(SAME);
	const bool has_choice = bars && message->is_pair && !case_is_merged_pair(message);
	int error = 0;

	opinion->bars_candidate = has_choice && !strcmp(named, message->candidates[0]);
	if (*named && !opinion->bars_candidate &&
	    (!bars || strcmp(named, message->subject_id) != 0))
		return call_fail(call, BM_EINVAL, "barred_id",
				 has_choice ? "it is neither of the case's two ids"
					    : "only SAME about two ids on file has a choice");
	if (!has_choice)
		return 0;
	/* A review that confirms SAME keeps its id. */
	if (!*named && message->finding != FINDING(SAME))
		error = pair_bar_by_dates(call, txn, message, &opinion->bars_candidate);
	return error ?: pair_bar_note_for_entry(call, message, opinion->bars_candidate);
}

void pair_bar_turn(Biomatch__V1__Case *pair)
{
	char *subject = pair->subject_id;

	pair->subject_id = pair->candidates[0];
	pair->candidates[0] = subject;
	pair->n_set_aside = 0;
	for (size_t i = 0; i < pair->n_opinions; i++) {
		Biomatch__V1__CaseOpinion *one = pair->opinions[i];

		one->bars_candidate = one->finding == FINDING(SAME) && !one->bars_candidate;
	}
}
