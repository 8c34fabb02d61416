#include "withdrawal.h"

#include "base/clock.h"
#include "effects.h"
#include "service/enrolment/admission/former.h"
#include "service/enrolment/admission/wrong_file.h"

/* A counter's SAME also allows its next Enrol. ENROL at a gate allows nothing. */
bool withdrawal_is_possible(const struct service_call *call, const Biomatch__V1__Case *decided)
{
	const struct policy_purpose *purpose =
		policy_find(call->policy->policy, decided->opened_for);

	if (!*decided->subject_id || decided->is_pair || !case_allows(decided) ||
	    (case_is_of_gate(decided) && decided->finding != FINDING(SAME)))
		return false;
	return decided->write || decided->n_former || decided->face.len ||
	       (purpose && policy_has_operation(purpose, POLICY_ENROL));
}

/* Without a list of former pictures, nothing shows which ones a merge has brought. */
static bool withdrawal_is_blind(const Biomatch__V1__Case *decided)
{
	if (decided->n_former)
		return false;
	return decided->write ? decided->write->kind == WRITE_KIND(MERGE)
			      : decided->face.len && decided->n_candidates;
}

/*
 * An id without a picture in use is compared with those that are set aside. So it is referred, and
 * a registrar has that long to move or erase them.
 */
struct withdrawal withdrawal_foresee(const Biomatch__V1__Case *decided,
				     const struct gallery_faces *has)
{
	const int64_t keep_ms = case_id_ms(decided->case_id) - case_ms(decided->opened_at);
	struct withdrawal out = {.puts_back = decided->finding == FINDING(FILE_WRONG)};
	bool has_holder = out.puts_back;

	for (size_t i = 0; i < has->n; i++) {
		const struct gallery_encounter *one = &has->encounters[i];

		if (one->expires_ms <= clock_earliest_ms())
			continue;
		if (wrong_file_is_since(decided, has->gallery, one)) {
			out.sets_aside = true;
		} else if (!one->inactive || former_find(decided, has->gallery, one)) {
			has_holder = true;
			out.puts_back |= one->inactive;
		}
	}
	if ((out.sets_aside && !has_holder) || withdrawal_is_blind(decided))
		out.refer_seconds = decided->refer_seconds ?: (uint32_t)(keep_ms / 1000);
	return out;
}

static int withdrawal_list(struct service_call *call, Biomatch__V1__ReviewCaseResponse *out)
{
	const Biomatch__V1__Case *message = out->reviewed;

	out->encounters_since =
		call_alloc(call, (message->n_set_aside + 1) * sizeof(*out->encounters_since));
	for (size_t i = 0; out->encounters_since && i < message->n_set_aside; i++) {
		if (!strcmp(message->set_aside[i]->gallery, message->gallery))
			out->encounters_since[out->n_encounters_since++] =
				message->set_aside[i]->encounter_id;
	}
	return out->encounters_since ? 0 : BM_ENOMEM;
}

int withdrawal_apply(struct service_call *call, struct db_txn *txn,
		     Biomatch__V1__ReviewCaseResponse *out)
{
	Biomatch__V1__Case *message = out->reviewed;
	struct gallery_faces has;
	uint32_t seconds;
	int error = gallery_faces(call->service->options.store, txn, message->gallery,
				  message->subject_id, &call->arena, &has);

	if (error)
		return error;
	seconds = withdrawal_foresee(message, &has).refer_seconds;
	error = wrong_file_withdraw(call, txn, message) ?: withdrawal_list(call, out);
	/* An adverse finding at a gate has referred the id already. */
	if (error || !seconds ||
	    (case_is_of_gate(message) && message->refer_seconds && effects_is_adverse(message)))
		return error;
	return effects_refer(call, txn, message, BIOMATCH__V1__REASON__REASON_UNSPECIFIED,
			     INT64_C(1000) * seconds);
}
