/*
 * Cases as the store has them.
 *
 * The items "case/ID" are packed messages, "case-image/ID" the pictures. A case that is decided
 * moves to "case-decided/ID", so that the few that wait are found without the many that do not. An
 * id begins with the time at which its case is erased, so that the first in order is the first to
 * go. All kinds belong to the subjects that the case names (store/gallery/kinds.c).
 */
#include "cases.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

#include "base/clock.h"
#include "service/core/audit_entry.h"
#include "service/core/items.h"
#include "service/core/times.h"
#include "service/decide/report.h"
#include "service/rates/correction.h"

#define CASE_PREFIX    "case/"
#define DECIDED_PREFIX "case-decided/"
#define IMAGE_PREFIX   "case-image/"
#define TIME_LEN       12
/* The photograph that an applicant brought is a further picture of its case. */
#define PHOTO_PREFIX IMAGE_PREFIX "brought-"
/* Subjects that a case names beside its own. */
#define CASE_CANDIDATES 16
#define CASE_MEMORY     ((size_t)1 << 20)

/* What an outcome opens. */
struct opened_case {
	struct outcome_change change;
	Biomatch__V1__Case *message;
	struct bytes image, photograph; /* of no length for none */
};

static int case_make_id(int64_t erase_ms, char out[CASE_ID_LEN + 1])
{
	uint64_t random;

	if (getrandom(&random, sizeof(random), 0) != (ssize_t)sizeof(random))
		return BM_EIO;
	snprintf(out, CASE_ID_LEN + 1, "%0*" PRIx64 "-%016" PRIx64, TIME_LEN, (uint64_t)erase_ms,
		 random);
	return 0;
}

static void case_item_name(const char *prefix, const char *id, char out[GALLERY_ITEM_MAX + 1])
{
	snprintf(out, GALLERY_ITEM_MAX + 1, "%s%.*s", prefix, CASE_ID_LEN, id);
}

/* When the case of an id is erased. */
static int64_t case_erase_ms(const char *id)
{
	char time[TIME_LEN + 1];

	snprintf(time, sizeof(time), "%.*s", TIME_LEN, id);
	return (int64_t)strtoull(time, NULL, 16);
}

/* By enum case_set. */
static const char *const case_prefixes[] = {CASE_PREFIX, DECIDED_PREFIX};
#define CASE_SETS (sizeof(case_prefixes) / sizeof(case_prefixes[0]))

static const char *case_prefix(const Biomatch__V1__Case *message)
{
	return message->decided_at || message->closed_at ? DECIDED_PREFIX : CASE_PREFIX;
}

int case_read(const struct service *service, struct db_txn *txn, struct arena *arena,
	      const char *id, Biomatch__V1__Case **out)
{
	char name[GALLERY_ITEM_MAX + 1];
	ProtobufCMessage *message;
	struct bytes packed = {0};
	int error = strlen(id) == CASE_ID_LEN ? 0 : BM_ECASE;

	for (size_t i = 0; !error && !packed.data && i < CASE_SETS; i++) {
		case_item_name(case_prefixes[i], id, name);
		error = gallery_item(service->options.store, txn, name, arena, &packed);
	}
	if (!error && !packed.data)
		error = BM_ECASE;
	if (!error)
		error = wire_unpack(&biomatch__v1__case__descriptor, arena, packed, &message);
	if (!error)
		*out = (Biomatch__V1__Case *)message;
	return error;
}

int case_read_image(const struct service *service, struct db_txn *txn, struct arena *arena,
		    const char *id, struct bytes *out)
{
	char name[GALLERY_ITEM_MAX + 1];

	case_item_name(IMAGE_PREFIX, id, name);
	return gallery_item(service->options.store, txn, name, arena, out);
}

int case_read_photograph(const struct service *service, struct db_txn *txn, struct arena *arena,
			 const char *id, struct bytes *out)
{
	char name[GALLERY_ITEM_MAX + 1];

	case_item_name(PHOTO_PREFIX, id, name);
	return gallery_item(service->options.store, txn, name, arena, out);
}

/* The subjects that a case names: with each of them it is erased. */
static int case_owners(const struct service *service, struct db_txn *txn, struct arena *arena,
		       const Biomatch__V1__Case *message, uint8_t **out)
{
	const struct gallery_store *store = service->options.store;
	uint8_t *owners =
		arena_alloc(arena, (1 + message->n_candidates) * (size_t)REQUESTS_OWNER_LEN);
	int error =
		owners ? gallery_owner(store, txn, message->gallery, message->subject_id, owners)
		       : BM_ENOMEM;

	for (size_t i = 0; !error && i < message->n_candidates; i++)
		error = gallery_owner(store, txn, message->gallery, message->candidates[i],
				      owners + (i + 1) * REQUESTS_OWNER_LEN);
	*out = owners;
	return error;
}

static int case_write_item(const struct service *service, struct db_txn *txn, struct arena *arena,
			   const char *prefix, const Biomatch__V1__Case *message,
			   struct bytes content)
{
	char name[ITEM_NAME_LEN];
	uint8_t *owners;
	int error = case_owners(service, txn, arena, message, &owners);

	case_item_name(prefix, message->case_id, name);
	return error ? error
		     : items_put(service, txn, name, owners, 1 + message->n_candidates, content);
}

static int case_remove_item(const struct service *service, struct db_txn *txn, const char *prefix,
			    const char *id)
{
	char name[ITEM_NAME_LEN];

	case_item_name(prefix, id, name);
	return items_remove(service, txn, name);
}

int case_write(const struct service *service, struct db_txn *txn, struct arena *arena,
	       const Biomatch__V1__Case *message)
{
	uint8_t *packed;
	size_t len;
	int error = wire_pack(&message->base, &packed, &len);

	if (error)
		return error;
	if (strcmp(case_prefix(message), CASE_PREFIX) != 0)
		error = case_remove_item(service, txn, CASE_PREFIX, message->case_id);
	if (!error)
		error = case_write_item(service, txn, arena, case_prefix(message), message,
					(struct bytes){packed, len});
	bytes_wipe(packed, len);
	free(packed);
	return error;
}

/* Sets an id to "" if its subject has been erased since a search found them. */
static int case_forget_erased(const struct service *service, struct db_txn *txn,
			      const char *gallery, char **subject)
{
	struct gallery_encounter none;
	int error = gallery_encounter_in(service->options.store, txn, gallery, *subject, "", &none);

	if (error == BM_ENOREFERENCE)
		*subject = (char *)(uintptr_t) "";
	return error == BM_ENOREFERENCE || error == BM_ENOENCOUNTER || error == BM_ECORRUPT
		       ? txn->error
		       : error;
}

/* The people of an application were found in an earlier snapshot. */
static int case_check_found(const struct service_call *call, struct db_txn *txn,
			    Biomatch__V1__Case *message)
{
	int error = 0;

	if (*message->subject_id && message->subject_id != call->request.subject)
		error = case_forget_erased(call->service, txn, message->gallery,
					   &message->subject_id);
	if (error || !message->n_candidates)
		return error;
	error = case_forget_erased(call->service, txn, message->gallery, message->candidates);
	message->n_candidates = *message->candidates[0] != '\0';
	return error;
}

static int case_write_opened(struct service_call *call, struct db_txn *txn,
			     const struct outcome_change *change)
{
	const struct opened_case *opened = (const struct opened_case *)change;
	int error =
		opened->message->is_application ? case_check_found(call, txn, opened->message) : 0;

	if (!error)
		error = case_write(call->service, txn, &call->arena, opened->message);
	if (!error && opened->photograph.len)
		error = case_write_item(call->service, txn, &call->arena, PHOTO_PREFIX,
					opened->message, opened->photograph);
	if (!error && opened->image.len)
		error = case_write_item(call->service, txn, &call->arena, IMAGE_PREFIX,
					opened->message, opened->image);
	return error;
}

Biomatch__V1__CaseState case_state(const Biomatch__V1__Case *message, int64_t now_ms)
{
	int64_t by_ms = 0, until_ms = 0;

	if (message->decided_at)
		return BIOMATCH__V1__CASE_STATE__CASE_STATE_DECIDED;
	if (message->closed_at)
		return BIOMATCH__V1__CASE_STATE__CASE_STATE_CLOSED;
	if (!message->decide_by || wire_time_ms(message->decide_by, &by_ms) || now_ms >= by_ms)
		return BIOMATCH__V1__CASE_STATE__CASE_STATE_EXPIRED;
	return message->claimed_until && !wire_time_ms(message->claimed_until, &until_ms) &&
			       now_ms < until_ms
		       ? BIOMATCH__V1__CASE_STATE__CASE_STATE_CLAIMED
		       : BIOMATCH__V1__CASE_STATE__CASE_STATE_OPEN;
}

int case_look(const struct service *service, struct db_txn *txn, Biomatch__V1__Case *message,
	      int64_t now_ms)
{
	struct gallery_encounter none;
	int error = message->n_candidates || message->is_application
			    ? 0
			    : gallery_encounter_in(service->options.store, txn, message->gallery,
						   message->subject_id, "", &none);

	message->state = case_state(message, now_ms);
	message->nobody_on_file = error == BM_ENOREFERENCE;
	return error == BM_ENOREFERENCE || error == BM_ENOENCOUNTER || error == BM_ECORRUPT
		       ? txn->error
		       : error;
}

/* The facts that every case has; its picture where the purpose keeps it. */
static int case_fill(struct service_call *call, const struct probe *probe,
		     struct opened_case *opened)
{
	const struct policy_cases *cases = &call->purpose->cases;
	Biomatch__V1__Case *message = opened->message;
	int64_t now_ms = clock_wall_ms();

	message->case_id = call_alloc(call, CASE_ID_LEN + 1);
	if (!message->case_id)
		return BM_ENOMEM;
	message->opened_for = (char *)(uintptr_t)call->request.purpose;
	message->endpoint = call->client.uri;
	message->gallery = (char *)(uintptr_t)call->request.galleries[0];
	message->subject_id = (char *)(uintptr_t)call->request.subject;
	message->min_rank = cases->min_rank;
	message->opened_at = time_to_wire(call, now_ms);
	message->decide_by = time_to_wire(call, now_ms + (int64_t)cases->within_ms);
	if (cases->keep_image && probe && probe->picture.len <= GALLERY_IMAGE_MAX)
		opened->image = probe->picture;
	message->has_image = opened->image.len;
	if (!message->opened_at || !message->decide_by)
		return BM_ENOMEM;
	return case_make_id(now_ms + (int64_t)cases->keep_ms, message->case_id);
}

static void case_fill_application(const struct service_call *call, const struct referral *referral,
				  struct opened_case *opened)
{
	Biomatch__V1__Case *message = opened->message;
	const struct bytes photograph = referral->photograph->picture;

	message->is_application = true;
	if (call->purpose->cases.keep_image && photograph.len <= GALLERY_IMAGE_MAX)
		opened->photograph = photograph;
	message->has_photograph = opened->photograph.len != 0;
}

static int case_name_candidates(struct service_call *call, const struct referral *referral,
				Biomatch__V1__Case *message)
{
	const size_t n =
		referral->n_candidates < CASE_CANDIDATES ? referral->n_candidates : CASE_CANDIDATES;

	message->candidates = call_alloc(call, (n + 1) * sizeof(*message->candidates));
	if (!message->candidates)
		return BM_ENOMEM;
	for (size_t i = 0; i < n; i++)
		message->candidates[i] = referral->candidates[i]->subject_id;
	message->n_candidates = n;
	return 0;
}

static int case_open_about(struct service_call *call, const struct referral *referral,
			   struct bytes face)
{
	struct outcome *outcome = &call->outcome;
	struct opened_case *opened;
	struct db_room room;
	int error;

	if (!(call->purpose->cases.open >> referral->kind & 1))
		return 0;
	/*
	 * The endpoint sees that there is no case, and calls an officer as without them: a standby
	 * opens none.
	 */
	db_room(call->service->options.db, &room);
	if (!db_room_grows(&room) || writer_may_change(call->service->options.writer))
		return 0;
	opened = call_alloc(call, sizeof(*opened));
	if (!opened)
		return BM_ENOMEM;
	opened->message = call_message(call, &biomatch__v1__case__descriptor);
	error = opened->message ? case_fill(call, referral->probe, opened) : BM_ENOMEM;
	if (!error)
		error = case_name_candidates(call, referral, opened->message);
	if (error)
		return error;
	if (referral->photograph)
		case_fill_application(call, referral, opened);
	opened->message->reason = report_reason(outcome->reason);
	opened->message->face = (ProtobufCBinaryData){face.len, (uint8_t *)(uintptr_t)face.data};
	if (referral->subject) {
		opened->message->gallery = (char *)(uintptr_t)referral->gallery;
		opened->message->subject_id = (char *)(uintptr_t)referral->subject;
	}
	opened->message->trial = correction_seal(call);
	opened->change.apply = case_write_opened;
	outcome->change = &opened->change;
	outcome->case_id = *referral->case_id = opened->message->case_id;
	return 0;
}

int case_open(struct service_call *call, const struct referral *referral)
{
	return case_open_about(call, referral, (struct bytes){0});
}

/* Whether a case is about a face, and is or can still be decided. */
static bool case_settles_face(const Biomatch__V1__Case *message, struct bytes face)
{
	return message->face.len == face.len && !memcmp(message->face.data, face.data, face.len) &&
	       message->finding != BIOMATCH__V1__CASE_FINDING__CASE_FINDING_UNDECIDED &&
	       case_state(message, clock_wall_ms()) != BIOMATCH__V1__CASE_STATE__CASE_STATE_EXPIRED;
}

/* Such a case among those of an owner under a prefix, in the call's memory; else *out stays. */
static int case_find_face(struct service_call *call, struct db_txn *txn, const uint8_t *owner,
			  const char *prefix, struct bytes face, Biomatch__V1__Case **out)
{
	char name[GALLERY_ITEM_MAX + 1];
	const char *id = name + strlen(prefix);
	int error = 0;

	case_item_name(prefix, "", name);
	while (!error && !*out && gallery_next_item_of(txn, owner, prefix, name)) {
		Biomatch__V1__Case *message;
		struct arena arena;

		arena_init(&arena, CASE_MEMORY);
		error = case_read(call->service, txn, &arena, id, &message);
		if (!error && case_settles_face(message, face))
			error = case_read(call->service, txn, &call->arena, id, out);
		arena_deinit(&arena);
	}
	return error ? error : txn->error;
}

int case_open_face(struct service_call *call, struct db_txn *txn, const struct referral *referral,
		   struct bytes face, bool *is_same)
{
	uint8_t owner[REQUESTS_OWNER_LEN];
	Biomatch__V1__Case *former = NULL;
	int error = gallery_owner(call->service->options.store, txn, referral->gallery,
				  referral->subject, owner);

	for (size_t i = 0; !error && i < CASE_SETS; i++)
		error = case_find_face(call, txn, owner, case_prefixes[i], face, &former);
	if (error || !former)
		return error ? error : case_open_about(call, referral, face);
	*is_same = former->finding == BIOMATCH__V1__CASE_FINDING__CASE_FINDING_SAME;
	call->outcome.case_id = *referral->case_id = former->case_id;
	return 0;
}

bool case_next(struct db_txn *txn, unsigned sets, char id[CASE_ID_LEN + 1], bool *is_held)
{
	char name[GALLERY_ITEM_MAX + 1], first[CASE_ID_LEN + 1] = "";

	for (size_t i = 0; i < CASE_SETS; i++) {
		const char *found = name + strlen(case_prefixes[i]);
		bool held;

		case_item_name(case_prefixes[i], id, name);
		if (!(sets >> i & 1) || !gallery_next_item(txn, case_prefixes[i], name, &held) ||
		    (*first && strcmp(found, first) > 0))
			continue;
		snprintf(first, sizeof(first), "%.*s", CASE_ID_LEN, found);
		*is_held = held;
	}
	if (*first)
		strcpy(id, first);
	return *first;
}

bool case_next_of(struct db_txn *txn, const uint8_t owner[REQUESTS_OWNER_LEN],
		  char id[CASE_ID_LEN + 1])
{
	char name[GALLERY_ITEM_MAX + 1];

	case_item_name(CASE_PREFIX, id, name);
	if (!gallery_next_item_of(txn, owner, CASE_PREFIX, name))
		return false;
	snprintf(id, CASE_ID_LEN + 1, "%.*s", CASE_ID_LEN, name + strlen(CASE_PREFIX));
	return true;
}

/* The first case that is due and that no legal hold keeps. */
static bool cases_next_due(struct db_txn *txn, int64_t now_ms, char id[CASE_ID_LEN + 1])
{
	bool is_held = true;

	while (is_held) {
		if (!case_next(txn, CASES_ALL, id, &is_held) || case_erase_ms(id) > now_ms)
			return false;
	}
	return true;
}

bool cases_are_due(struct db_txn *txn, int64_t now_ms)
{
	char id[CASE_ID_LEN + 1] = "";

	return cases_next_due(txn, now_ms, id);
}

int case_leave_entry(const struct service *service, struct db_txn *txn,
		     const Biomatch__V1__Case *message, const char *operation)
{
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;

	entry.case_id = message->case_id;
	return audit_entry_leave(service, txn, operation, message->gallery, message->subject_id,
				 entry);
}

/* The id says when a case ends, so a damaged one is erased on time, too. */
static int cases_erase_damaged(struct service *service, struct db_txn *txn, const char *id)
{
	static const char *const prefixes[] = {PHOTO_PREFIX, IMAGE_PREFIX, CASE_PREFIX,
					       DECIDED_PREFIX};
	const Biomatch__V1__Case unknown = {.case_id = (char *)(uintptr_t)id};
	int error = case_leave_entry(service, txn, &unknown, "retention");

	for (size_t i = 0; !error && i < sizeof(prefixes) / sizeof(*prefixes); i++)
		error = case_remove_item(service, txn, prefixes[i], id);
	return error;
}

static int cases_erase_one(struct service *service, struct db_txn *txn, const char *id)
{
	Biomatch__V1__Case *message;
	struct arena arena;
	int error;

	arena_init(&arena, CASE_MEMORY);
	error = case_read(service, txn, &arena, id, &message);
	if (!error)
		error = case_leave_entry(service, txn, message, "retention");
	if (!error && message->has_photograph)
		error = case_remove_item(service, txn, PHOTO_PREFIX, id);
	if (!error && message->has_image)
		error = case_remove_item(service, txn, IMAGE_PREFIX, id);
	if (!error)
		error = case_remove_item(service, txn, case_prefix(message), id);
	arena_deinit(&arena);
	return error == BM_ECORRUPT ? cases_erase_damaged(service, txn, id) : error;
}

int cases_erase_due(struct service *service, struct db_txn *txn, int64_t now_ms, unsigned max,
		    unsigned *erased)
{
	char id[CASE_ID_LEN + 1] = "";
	int error = 0;

	for (*erased = 0; !error && *erased < max && cases_next_due(txn, now_ms, id); ++*erased)
		error = cases_erase_one(service, txn, id);
	return error ? error : txn->error;
}
