#include "history.h"

#include <stdio.h>
#include <stdlib.h>

#include "service/core/feature.h"
#include "service/core/ids.h"
#include "service/core/items.h"

enum case_matter case_matter(const Biomatch__V1__Case *message)
{
	if (message->is_application)
		return CASE_OF_APPLICATION;
	if (!message->reason)
		return CASE_OF_DUPLICATE;
	return message->face.len ? CASE_OF_FACE : CASE_OF_GATE;
}

/* A duplicate is cleared only if every candidate is. */
bool case_allows(const Biomatch__V1__Case *message)
{
	const Biomatch__V1__CaseOpinion *last = case_last_opinion(message);

	if (case_matter(message) != CASE_OF_DUPLICATE)
		return message->finding == FINDING(SAME) || message->finding == FINDING(ENROL) ||
		       message->finding == FINDING(FILE_WRONG);
	for (size_t i = 0; last && i < last->n_candidate_findings; i++) {
		if (!case_clears_candidate(last->candidate_findings[i]))
			return false;
	}
	return case_clears_candidate(message->finding);
}

bool case_refuses(const Biomatch__V1__Case *message)
{
	if (case_matter(message) == CASE_OF_DUPLICATE)
		return message->finding == FINDING(SAME);
	return message->finding == FINDING(DIFFERENT) || message->finding == FINDING(ATTACK) ||
	       message->finding == FINDING(TURNED_AWAY);
}

bool case_is_contested(const Biomatch__V1__Case *message)
{
	Biomatch__V1__Case trial = *message;

	for (size_t i = 0; i < message->n_opinions; i++) {
		trial.finding = message->opinions[i]->finding;
		if (case_refuses(&trial))
			return true;
	}
	return false;
}

uint32_t case_highest_rank(const Biomatch__V1__Case *message)
{
	uint32_t rank = message->rank;

	for (size_t i = 0; i < message->n_opinions; i++) {
		if (message->opinions[i]->rank > rank)
			rank = message->opinions[i]->rank;
	}
	return rank;
}

int64_t case_ms(const Google__Protobuf__Timestamp *time)
{
	int64_t ms = 0;

	return !time || wire_time_ms(time, &ms) ? 0 : ms;
}

int64_t case_id_ms(const char *id)
{
	char time[ITEM_TIME_LEN + 1];

	snprintf(time, sizeof(time), "%.*s", ITEM_TIME_LEN, id);
	return (int64_t)strtoull(time, NULL, 16);
}

int64_t case_latest_ms(const Biomatch__V1__Case *message)
{
	return case_ms(message->joined_at ?: message->opened_at);
}

int64_t case_queued_ms(const Biomatch__V1__Case *message)
{
	return case_ms(message->offered_at ?: message->opened_at);
}

bool case_lists(char *const *list, size_t n, const char *text)
{
	for (size_t i = 0; i < n; i++) {
		if (!strcmp(list[i], text))
			return true;
	}
	return false;
}

static bool history_wants(const void *subject, const Biomatch__V1__Case *message)
{
	return !strcmp(message->subject_id, subject) &&
	       (case_matter(message) != CASE_OF_GATE || message->finding == FINDING(SAME) ||
		message->finding == FINDING(DIFFERENT));
}

int history_read(struct service_call *call, struct db_txn *txn, const char *gallery,
		 const char *subject, struct history **out)
{
	struct gallery_target place;
	size_t at = 0;
	int error = 0;

	*out = NULL;
	while (ids_next_sharing(call, txn, gallery, subject, &at, &place, &error))
		error = FEATURES_ASK(call->service, subject_cases, call, txn, &place, history_wants,
				     place.subject, out);
	return error;
}

int64_t history_time_ms(const Biomatch__V1__Case *message)
{
	if (message->decided_at && message->n_opinions)
		return case_ms(message->opinions[message->n_opinions - 1]->given_at);
	return case_ms(message->decided_at ?: message->opened_at);
}
