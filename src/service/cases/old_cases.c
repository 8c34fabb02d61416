/* The jobs that erase cases when their time is over. */
#include "base/clock.h"
#include "offer.h"
#include "service/core/expiring.h"
#include "service/matching/standing/blocking.h"

#define OLD_CASES_AT_ONCE   8
#define OLD_CASES_STRAYS_MS (INT64_C(10) * 60 * 1000)

/* A senior who is asked to lift a referral has to see its cause. */
static bool old_cases_still_refers(struct db_txn *txn, const char *id)
{
	uint8_t owner[REQUESTS_OWNER_LEN];

	return case_subject_owner(txn, id, owner) && referrals_have_case(txn, owner, id);
}

/* Moves an id, "" at first, to the next case that is due, and that no hold or referral keeps. */
static bool old_cases_next(struct db_txn *txn, char id[CASE_ID_LEN + 1])
{
	bool is_held;

	while (case_next(txn, CASES_ALL, id, &is_held) && case_id_ms(id) <= clock_earliest_ms()) {
		if (!is_held && !old_cases_still_refers(txn, id))
			return true;
	}
	return false;
}

/* Moves a name, the prefix at first, to the next item whose time is over and that is not held. */
static bool old_cases_next_item(struct db_txn *txn, const char *prefix, char name[ITEM_NAME_LEN])
{
	char now[ITEM_NAME_LEN];
	bool is_held;

	items_name_timed(prefix, clock_earliest_ms(), "", now);
	while (gallery_next_item(txn, prefix, name, &is_held) && strcmp(name, now) < 0) {
		if (!is_held)
			return true;
	}
	return false;
}

static bool old_cases_are_due(void *ctx, struct db_txn *txn)
{
	char id[CASE_ID_LEN + 1] = "", name[ITEM_NAME_LEN] = OFFER_END_PREFIX;

	return !expiring_is_paused(ctx, txn) &&
	       (old_cases_next_item(txn, OFFER_END_PREFIX, name) || old_cases_next(txn, id));
}

/* The id says when a case ends, so a damaged one is erased on time, too. */
static int old_cases_erase(struct service *service, struct db_txn *txn, char *id)
{
	Biomatch__V1__Case unknown = {.case_id = id}, *message = &unknown;
	struct arena arena = {0};
	int error = case_read(service, txn, &arena, id, &message);

	if (!error || error == BM_ECORRUPT)
		error = case_erase(service, txn, message);
	arena_deinit(&arena);
	return error;
}

/* In a case that an earlier release stored, `retrying` stays set after an officer took it. */
static int old_cases_end_unneeded(struct service *service, struct db_txn *txn, const char *name)
{
	const size_t len = strlen(name), before = strlen(OFFER_END_PREFIX) + ITEM_TIME_LEN;
	Biomatch__V1__Case *message;
	struct arena arena = {0};
	int error = case_read(service, txn, &arena, len > before ? name + before : "", &message);

	if (!error && message->retrying && !*message->claimed_at && !message->n_opinions &&
	    !old_cases_still_refers(txn, message->case_id))
		error = case_erase(service, txn, message);
	arena_deinit(&arena);
	if (error && error != BM_ECASE && error != BM_ECORRUPT)
		return error;
	return items_remove(service, txn, name);
}

static int old_cases_step(struct job_step *step)
{
	char id[CASE_ID_LEN + 1] = "", name[ITEM_NAME_LEN] = OFFER_END_PREFIX;
	struct db_txn *txn = step->txn;
	unsigned n = 0;
	int error = 0;

	if (expiring_is_paused(step->ctx, txn))
		return txn->error;
	for (; !error && n < OLD_CASES_AT_ONCE && old_cases_next_item(txn, OFFER_END_PREFIX, name);
	     n++)
		error = old_cases_end_unneeded(step->ctx, txn, name);
	for (; !error && n < OLD_CASES_AT_ONCE && old_cases_next(txn, id); n++)
		error = old_cases_erase(step->ctx, txn, id);
	step->more = n == OLD_CASES_AT_ONCE;
	return error ?: txn->error;
}

const struct job old_cases_job = {
	.name = "old_cases",
	.place = JOB_SHARED,
	.is_due = old_cases_are_due,
	.step = old_cases_step,
};

/*
 * Earlier releases erased a case with its first picture only, so a store may have the other parts.
 */
static bool old_cases_next_stray(struct db_txn *txn, char name[ITEM_NAME_LEN])
{
	static const char *const prefixes[] = {CASE_IMAGE_PREFIX, BLOCKING_NOTE_PREFIX,
					       REFUSED_TEMPLATE_PREFIX, NULL};
	uint8_t owner[REQUESTS_OWNER_LEN];

	for (const char *const *prefix = prefixes; *prefix; prefix++) {
		strcpy(name, *prefix);
		while (old_cases_next_item(txn, *prefix, name)) {
			if (!case_subject_owner(txn, name + strlen(*prefix), owner))
				return !txn->error;
		}
	}
	return false;
}

static bool old_cases_have_strays(void *ctx, struct db_txn *txn)
{
	char name[ITEM_NAME_LEN];

	return !expiring_is_paused(ctx, txn) && old_cases_next_stray(txn, name);
}

static int old_cases_erase_stray(struct job_step *step)
{
	char name[ITEM_NAME_LEN];

	step->more =
		!expiring_is_paused(step->ctx, step->txn) && old_cases_next_stray(step->txn, name);
	return step->more ? items_remove(step->ctx, step->txn, name) : step->txn->error;
}

const struct job old_captures_job = {
	.name = "old_captures",
	.place = JOB_SHARED,
	.interval_ms = OLD_CASES_STRAYS_MS,
	.is_due = old_cases_have_strays,
	.step = old_cases_erase_stray,
};
