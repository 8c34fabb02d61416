#include "applications.h"

#include "dead_ends.h"
#include "remembered.h"
#include "service/core/feature.h"
#include "service/matching/standing/blocking.h"

static bool applications_has_photograph(const void *hash, const Biomatch__V1__Case *message)
{
	if (dead_ends_only_clears(message) && !case_refuses(message))
		return false;
	return case_same_digest(message->photograph_digest,
				(ProtobufCBinaryData){AUDIT_HASH_LEN, (uint8_t *)(uintptr_t)hash});
}

/* The case belongs to the id that was to be enrolled, to the applicant on file, or to nobody. */
static int applications_read(struct service_call *call, struct db_txn *txn,
			     const struct compare *compare, struct history **out)
{
	const char *searched = compare->morph.has_gallery ? call->purpose->morphs.gallery : NULL;
	const struct gallery_target places[] = {{call->request.galleries[0], call->request.subject},
						{searched, compare->morph.applicant},
						{searched, ""}};
	int error = 0;

	for (size_t i = 0; !error && i < sizeof(places) / sizeof(*places); i++) {
		if (places[i].gallery && places[i].subject)
			error = FEATURES_ASK(call->service, subject_cases, call, txn, &places[i],
					     applications_has_photograph, compare->reference.hash,
					     out);
	}
	while (!error && *out) {
		if (blocking_is_lifted(call, txn, (*out)->message))
			*out = (*out)->next;
		else
			out = &(*out)->next;
	}
	return error;
}

/* Finds the verdict about this face. A refusal comes first. */
static int applications_find_verdict(struct service_call *call, struct db_txn *txn,
				     const struct history *all, const struct probe *capture,
				     Biomatch__V1__Case **out)
{
	int error = 0;

	for (; !error && all && !(*out && case_refuses(*out)); all = all->next) {
		enum remembered_likeness likeness = REMEMBERED_UNKNOWN;

		if (case_allows(all->message) || case_refuses(all->message))
			error = remembered_compare(
				call, txn, REMEMBERED_CASE_PREFIX, all->message->case_id, capture,
				case_refuses(all->message) ? REMEMBERED_REFUSES : REMEMBERED_ADMITS,
				&likeness);
		if (likeness == REMEMBERED_SAME)
			*out = all->message;
	}
	return error;
}

/* A photograph stays in doubt until a verdict allows it. Another photograph is not affected. */
static bool applications_are_in_doubt(const struct history *all)
{
	int64_t allowed_ms = 0, doubted_ms = 0;

	for (; all; all = all->next) {
		int64_t *latest_ms = case_allows(all->message) ? &allowed_ms : &doubted_ms;

		if (history_time_ms(all->message) > *latest_ms)
			*latest_ms = history_time_ms(all->message);
	}
	return doubted_ms > allowed_ms;
}

static int applications_look_up(struct service_call *call, const struct compare *compare,
				struct history **all, Biomatch__V1__Case **decided)
{
	struct db_txn txn;
	int error = db_begin_read(call->service->options.db, &txn);

	if (error)
		return error;
	error = applications_read(call, &txn, compare, all)
			?: applications_find_verdict(call, &txn, *all, &compare->probe, decided);
	db_abort(&txn);
	return error;
}

int applications_recall(struct service_call *call, struct compare *compare,
			struct judgement *judged, char **case_id)
{
	Biomatch__V1__Case *decided = NULL;
	struct history *all = NULL;
	int error;

	if (!(call->purpose->cases.open & 1u << POLICY_CASE_UNCERTAIN) ||
	    !compare->reference.hash ||
	    (judged->decision != BIOMATCH__V1__DECISION__DECISION_MATCH &&
	     judged->finding != BM_EUNCERTAIN))
		return 0;
	error = applications_look_up(call, compare, &all, &decided);
	if (decided)
		call->outcome.case_id = *case_id = decided->case_id;
	if (decided && case_allows(decided)) {
		compare->morph.refers = false;
		judged->decision = BIOMATCH__V1__DECISION__DECISION_MATCH;
		judged->finding = 0;
	} else if (decided || applications_are_in_doubt(all)) {
		morph_doubt(&compare->morph, judged);
	}
	return error;
}

int applications_find_refusal(struct service_call *call, const struct compare *compare,
			      char **case_id)
{
	Biomatch__V1__Case *decided = NULL;
	struct history *all = NULL;
	int error;

	if (!compare->reference.hash)
		return 0;
	error = applications_look_up(call, compare, &all, &decided);
	if (decided && case_refuses(decided))
		call->outcome.case_id = *case_id = decided->case_id;
	return error;
}
