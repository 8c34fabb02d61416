#include "honest.h"

#include "base/log.h"
#include "scores.h"
#include "service/matching/decide/remembered.h"

static void honest_report(int error)
{
	if (error)
		log_warning("liveness_score_lost", "reason=%s", bm_error_reason(error));
}

/* Returns false if none of the endpoint's purposes learns a threshold. */
static bool honest_name_endpoint(const struct service_call *call, const char *uri,
				 char out[POLICY_ENDPOINT_LEN])
{
	struct policy_cameras cameras;
	size_t at = 0;

	return !policy_endpoint_name(uri, out) &&
	       policy_next_learner(call->policy->policy, out, &at, &cameras);
}

/*
 * Identifies the person by the subject who was claimed or found, or else by the hash of their
 * document.
 */
static struct bytes honest_person(const struct service_call *call)
{
	const struct outcome *outcome = &call->outcome;

	if (call->request.subject)
		return bytes_of_text(call->request.subject);
	if (outcome->n_scores && outcome->scores[0].subject)
		return bytes_of_text(outcome->scores[0].subject);
	for (const struct probe *probe = call->request.probes; probe; probe = probe->next) {
		const struct probe *first = probe->n_frames ? probe->frames : probe;

		if (probe->role == PROBE_GIVEN && first->hash)
			return (struct bytes){first->hash, AUDIT_HASH_LEN};
	}
	return bytes_of_text("");
}

/*
 * An enrolment counts if it has matched a document. The score of that comparison names no subject.
 */
static bool honest_has_matched(const Biomatch__V1__AuditEntry *entry)
{
	return !strcmp(entry->outcome, "MATCH") ||
	       (!strcmp(entry->outcome, "CREATED") && entry->n_scores &&
		!entry->scores[0]->subject.len);
}

/* Analyse does not count, since it sees many frames of one person and decides nothing. */
static bool honest_was_judged(const struct service_call *call)
{
	const Biomatch__V1__AuditLiveness *liveness = call->entry ? call->entry->liveness : NULL;

	return liveness && call->purpose && !call->purpose->rehearsal &&
	       call->rpc->operation != POLICY_ANALYSE && !strcmp(liveness->judged_by, "networks") &&
	       (!strcmp(liveness->result, "live") || !strcmp(liveness->result, "attack"));
}

void honest_note_call(struct service_call *call, int error)
{
	const Biomatch__V1__AuditLiveness *liveness;
	char endpoint[POLICY_ENDPOINT_LEN];
	struct score_source source;

	if (!honest_was_judged(call) || !honest_name_endpoint(call, call->client.uri, endpoint))
		return;
	liveness = call->entry->liveness;
	source = (struct score_source){liveness->networks, endpoint};
	if (call->purpose->pad_bpcer)
		honest_report(
			scores_count(call->service, source, liveness->score, liveness->threshold));
	if (!error && honest_has_matched(call->entry))
		honest_report(
			scores_add(call->service, source, honest_person(call), liveness->score));
}

static int honest_add_cleared(struct service_call *call, const Biomatch__V1__Case *decided,
			      const char *endpoint)
{
	const struct bytes photograph = {decided->photograph_digest.data,
					 decided->photograph_digest.len};
	Biomatch__Node__V1__RememberedFace *face;
	struct db_txn txn;
	int error = db_begin_read(call->service->options.db, &txn);

	if (error)
		return error;
	error = remembered_read(call, &txn, REMEMBERED_CASE_PREFIX, decided->case_id, &face);
	db_abort(&txn);
	if (error || !face || !*face->liveness_networks)
		return error;
	return scores_add(call->service, (struct score_source){face->liveness_networks, endpoint},
			  *decided->subject_id || !photograph.len
				  ? bytes_of_text(decided->subject_id)
				  : photograph,
			  face->liveness_score);
}

/* In the case of a duplicate, SAME is a finding against the applicant. */
void honest_note_case(struct service_call *call, const Biomatch__V1__Case *decided)
{
	char endpoint[POLICY_ENDPOINT_LEN];

	if (decided->finding == BIOMATCH__V1__CASE_FINDING__CASE_FINDING_SAME &&
	    decided->question != BIOMATCH__V1__CASE_QUESTION__CASE_QUESTION_DUPLICATE &&
	    !decided->is_pair && honest_name_endpoint(call, decided->endpoint, endpoint))
		honest_report(honest_add_cleared(call, decided, endpoint));
}
