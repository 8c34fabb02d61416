/*
 * Cases as the store has them.
 *
 * The items "case/ID" are packed messages, "case-image/ID" the pictures. A case that is decided
 * moves to "case-decided/ID", so that the few that wait are found without the many that do not. An
 * id begins with the time at which its case is erased, so that the first in order is the first to
 * go. All kinds belong to the subjects that the case names (store/gallery/records/kinds.c).
 */
#include "cases.h"

#include <stdio.h>

#include "base/clock.h"
#include "sequel.h"
#include "service/core/audit_entry.h"
#include "service/core/items.h"
#include "service/enrolment/admission/pending.h"
#include "service/matching/rates/correction.h"
#include "service/matching/standing/blocking.h"

#define CASE_PREFIX    "case/"
#define DECIDED_PREFIX "case-decided/"
/* The photograph that an applicant brought is a further picture of its case. */
#define PHOTO_PREFIX    CASE_IMAGE_PREFIX "brought-"
#define CASE_SUFFIX_LEN sizeof("-4294967295")

static void case_item_name(const char *prefix, const char *id, char out[GALLERY_ITEM_MAX + 1])
{
	snprintf(out, GALLERY_ITEM_MAX + 1, "%s%.*s", prefix, CASE_ID_LEN, id);
}

/* By enum case_set. */
static const char *const case_prefixes[] = {CASE_PREFIX, DECIDED_PREFIX};
#define CASE_SETS (sizeof(case_prefixes) / sizeof(case_prefixes[0]))

static const char *case_prefix(const Biomatch__V1__Case *message)
{
	return message->decided_at || message->closed_at ? DECIDED_PREFIX : CASE_PREFIX;
}

bool case_id_of_item(struct bytes name, char id[CASE_ID_LEN + 1])
{
	for (size_t i = 0; i < CASE_SETS; i++) {
		const size_t len = strlen(case_prefixes[i]);

		if (name.len != len + CASE_ID_LEN || memcmp(name.data, case_prefixes[i], len) != 0)
			continue;
		memcpy(id, name.data + len, CASE_ID_LEN);
		id[CASE_ID_LEN] = '\0';
		return true;
	}
	return false;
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
	if (error)
		return error;
	*out = (Biomatch__V1__Case *)message;
	return sequel_show(service, arena, *out);
}

int case_read_if(struct service_call *call, struct db_txn *txn, const char *id,
		 bool (*wants)(const void *ctx, const Biomatch__V1__Case *message), const void *ctx,
		 Biomatch__V1__Case **out)
{
	Biomatch__V1__Case *message;
	struct arena arena = {0};
	int error = case_read(call->service, txn, &arena, id, &message);

	*out = NULL;
	if (!error) {
		message->state = case_state(message, clock_wall_ms());
		if (wants(ctx, message))
			error = case_read(call->service, txn, &call->arena, id, out);
	}
	arena_deinit(&arena);
	return error == BM_ECASE || error == BM_ECORRUPT ? txn->error : error;
}

/* The first capture's picture has the name under which earlier versions keep the only one. */
static const char *case_image_suffix(uint32_t capture, char out[CASE_SUFFIX_LEN])
{
	snprintf(out, CASE_SUFFIX_LEN, "-%u", capture);
	return capture > 1 ? out : "";
}

int case_read_image(const struct service *service, struct db_txn *txn, struct arena *arena,
		    const char *id, uint32_t capture, struct bytes *out)
{
	char name[ITEM_NAME_LEN], suffix[CASE_SUFFIX_LEN];

	snprintf(name, sizeof(name), CASE_IMAGE_PREFIX "%.*s%s", CASE_ID_LEN, id,
		 case_image_suffix(capture, suffix));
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

/* Stores, replaces or removes an item of a case. */
static int case_write_item(const struct service *service, struct db_txn *txn, struct arena *arena,
			   const char *prefix, const char *suffix,
			   const Biomatch__V1__Case *message, struct bytes content)
{
	char name[ITEM_NAME_LEN];
	uint8_t *owners;

	snprintf(name, sizeof(name), "%s%.*s%s", prefix, CASE_ID_LEN, message->case_id, suffix);
	if (!content.len)
		return items_have(txn, name) ? items_remove(service, txn, name) : txn->error;
	return case_owners(service, txn, arena, message, &owners)
		       ?: items_put(service, txn, name, owners, 1 + message->n_candidates, content);
}

int case_write_image(const struct service *service, struct db_txn *txn, struct arena *arena,
		     const Biomatch__V1__Case *message, uint32_t capture, struct bytes image)
{
	char suffix[CASE_SUFFIX_LEN];

	return case_write_item(service, txn, arena, CASE_IMAGE_PREFIX,
			       case_image_suffix(capture, suffix), message, image);
}

int case_write_face(const struct service *service, struct db_txn *txn, struct arena *arena,
		    const Biomatch__V1__Case *message,
		    const Biomatch__Node__V1__RememberedFace *face, struct bytes picture)
{
	uint8_t *packed = NULL;
	size_t len = 0;
	int error = face ? wire_pack(&face->base, &packed, &len) : 0;

	if (error)
		return error;
	error = case_write_item(service, txn, arena, REMEMBERED_CASE_PREFIX, "", message,
				(struct bytes){packed, len});
	bytes_discard(packed, len);
	return error
		       ?: case_write_item(service, txn, arena, REMEMBERED_CASE_PREFIX,
					  PENDING_PICTURE, message, picture);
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
	if (!error && message->closed_at)
		error = case_write_face(service, txn, arena, message, NULL, (struct bytes){0});
	if (!error)
		error = case_write_item(service, txn, arena, case_prefix(message), "", message,
					(struct bytes){packed, len});
	bytes_discard(packed, len);
	return error;
}

int case_write_with(const struct service *service, struct db_txn *txn, struct arena *arena,
		    Biomatch__V1__Case *message, struct bytes image, struct bytes photograph)
{
	int error;

	message->has_image = image.len != 0;
	message->has_photograph = photograph.len != 0;
	error = case_write(service, txn, arena, message);
	if (!error)
		error = case_write_item(service, txn, arena, PHOTO_PREFIX, "", message, photograph);
	return error ? error : case_write_image(service, txn, arena, message, 0, image);
}

void case_join(struct service_call *call, Biomatch__V1__Case *message,
	       const Biomatch__V1__Case *now)
{
	message->joined++;
	message->joined_at = now->opened_at;
	message->needs_second_officer |= now->needs_second_officer;
	message->trial = correction_join(call, message->trial, now->trial);
}

const char *case_finding_name(Biomatch__V1__CaseFinding finding)
{
	const ProtobufCEnumValue *value = protobuf_c_enum_descriptor_get_value(
		&biomatch__v1__case_finding__descriptor, (int)finding);

	return finding && value ? value->name + strlen("CASE_FINDING_") : NULL;
}

Biomatch__V1__CaseState case_state(const Biomatch__V1__Case *message, int64_t now_ms)
{
	if (message->decided_at)
		return CASE_STATE(DECIDED);
	if (message->closed_at || case_is_merged_pair(message))
		return CASE_STATE(CLOSED);
	if (now_ms >= case_ms(message->decide_by))
		return CASE_STATE(EXPIRED);
	return now_ms < case_ms(message->claimed_until) ? CASE_STATE(CLAIMED) : CASE_STATE(OPEN);
}

/* A write blocks its id until the verdict, and an application keeps its photograph in doubt. */
static bool case_outlasts_wait(const Biomatch__V1__Case *message)
{
	return message->write || message->is_application;
}

bool case_is_queued(const Biomatch__V1__Case *message, int64_t now_ms)
{
	const Biomatch__V1__CaseState state = case_state(message, now_ms);

	if (state == CASE_STATE(EXPIRED))
		return case_outlasts_wait(message) && now_ms < case_id_ms(message->case_id);
	return case_waits(state) && !message->retrying;
}

int case_find_file(const struct service *service, struct db_txn *txn, Biomatch__V1__Case *message)
{
	bool is_enrolled = true;
	const int error = message->n_candidates || message->is_application
				  ? 0
				  : gallery_is_enrolled(service->options.store, txn,
							case_gallery_on_file(message),
							message->subject_id, &is_enrolled);

	message->nobody_on_file = !is_enrolled;
	return error == BM_ENOGALLERY ? txn->error : error;
}

Biomatch__V1__CaseState case_state_for_officer(const Biomatch__V1__Case *message)
{
	const int64_t now_ms = clock_wall_ms();
	const Biomatch__V1__CaseState state = case_state(message, now_ms);

	if (state != CASE_STATE(EXPIRED) ||
	    !(message->refer_seconds || case_outlasts_wait(message)))
		return state;
	return now_ms < case_ms(message->claimed_until) ? CASE_STATE(CLAIMED) : CASE_STATE(OPEN);
}

/* With an owner, only that person's cases count, and *is_held says nothing. */
static bool case_next_among(struct db_txn *txn, const uint8_t *owner, unsigned sets,
			    char id[CASE_ID_LEN + 1], bool *is_held)
{
	char name[ITEM_NAME_LEN], first[CASE_ID_LEN + 1] = "";

	for (size_t i = 0; i < CASE_SETS; i++) {
		const char *prefix = case_prefixes[i], *found = name + strlen(prefix);
		bool held = false, more;

		if (!(sets >> i & 1))
			continue;
		case_item_name(prefix, id, name);
		more = owner ? gallery_next_item_of(txn, owner, prefix, name)
			     : gallery_next_item(txn, prefix, name, &held);
		if (!more || (*first && strcmp(found, first) > 0))
			continue;
		snprintf(first, sizeof(first), "%.*s", CASE_ID_LEN, found);
		*is_held = held;
	}
	if (*first)
		strcpy(id, first);
	return *first;
}

bool case_next(struct db_txn *txn, unsigned sets, char id[CASE_ID_LEN + 1], bool *is_held)
{
	return case_next_among(txn, NULL, sets, id, is_held);
}

bool case_next_naming(struct db_txn *txn, const uint8_t owner[REQUESTS_OWNER_LEN], unsigned sets,
		      char id[CASE_ID_LEN + 1])
{
	bool is_held;

	return case_next_among(txn, owner, sets, id, &is_held);
}

int cases_of_subject(struct service_call *call, struct db_txn *txn,
		     const struct gallery_target *subject,
		     bool (*wants)(const void *ctx, const Biomatch__V1__Case *message),
		     const void *ctx, struct history **list)
{
	return cases_among(call, txn, CASES_ALL, subject, wants, ctx, list);
}

int cases_among(struct service_call *call, struct db_txn *txn, unsigned sets,
		const struct gallery_target *subject,
		bool (*wants)(const void *ctx, const Biomatch__V1__Case *message), const void *ctx,
		struct history **list)
{
	uint8_t owner[REQUESTS_OWNER_LEN];
	char id[CASE_ID_LEN + 1] = "";
	int error = gallery_owner(call->service->options.store, txn, subject->gallery,
				  subject->subject, owner);

	while (!error && case_next_naming(txn, owner, sets, id)) {
		struct history found = {.next = *list}, *copy;

		error = case_read_if(call, txn, id, wants, ctx, &found.message);
		if (!found.message)
			continue;
		found.message->state = case_state(found.message, clock_wall_ms());
		copy = call_alloc(call, sizeof(*copy));
		if (!copy)
			return BM_ENOMEM;
		*copy = found;
		*list = copy;
	}
	return error ? error : txn->error;
}

bool case_is_undecided(struct db_txn *txn, const char *id)
{
	char name[ITEM_NAME_LEN];

	case_item_name(CASE_PREFIX, id, name);
	return items_have(txn, name);
}

/* An id without its last digit sorts just before its case. */
bool case_is_held(struct db_txn *txn, const char *id)
{
	char at[CASE_ID_LEN + 1];
	bool is_held = false;

	snprintf(at, sizeof(at), "%.*s", CASE_ID_LEN - 1, id);
	return case_next(txn, CASES_WAITING, at, &is_held) && is_held;
}

bool case_subject_owner(struct db_txn *txn, const char *id, uint8_t out[REQUESTS_OWNER_LEN])
{
	char name[ITEM_NAME_LEN];
	size_t n = 0;

	for (size_t i = 0; !n && i < CASE_SETS; i++) {
		case_item_name(case_prefixes[i], id, name);
		if (gallery_item_owners(txn, name, (uint8_t(*)[REQUESTS_OWNER_LEN])out, 1, &n))
			return false;
	}
	return n != 0;
}

int case_leave_entry(const struct service *service, struct db_txn *txn,
		     const Biomatch__V1__Case *message, const char *operation)
{
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;

	entry.case_id = message->case_id;
	return audit_entry_leave(service, txn, operation, message->gallery, message->subject_id,
				 entry);
}

/* Removes every item whose name begins with the prefix and the id. */
static int case_remove_items(const struct service *service, struct db_txn *txn, const char *prefix,
			     const char *id)
{
	char first[ITEM_NAME_LEN], name[ITEM_NAME_LEN];
	int error;

	case_item_name(prefix, id, first);
	case_item_name(prefix, id, name);
	error = items_have(txn, name) ? items_remove(service, txn, name) : 0;
	while (!error && items_next(txn, first, name))
		error = items_remove(service, txn, name);
	return error ?: txn->error;
}

int case_erase_images(const struct service *service, struct db_txn *txn, const char *id)
{
	return case_remove_items(service, txn, CASE_IMAGE_PREFIX, id);
}

int case_erase(const struct service *service, struct db_txn *txn, const Biomatch__V1__Case *message)
{
	static const char *const prefixes[] = {(PHOTO_PREFIX),          CASE_IMAGE_PREFIX,
					       REMEMBERED_CASE_PREFIX,  BLOCKING_NOTE_PREFIX,
					       REFUSED_TEMPLATE_PREFIX, CASE_PREFIX,
					       DECIDED_PREFIX};
	int error = case_leave_entry(service, txn, message, "retention");

	for (size_t i = 0; !error && i < sizeof(prefixes) / sizeof(*prefixes); i++)
		error = case_remove_items(service, txn, prefixes[i], message->case_id);
	return error;
}
