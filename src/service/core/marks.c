#include "marks.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "store/gallery/kinds.h"

#define MARKS_ERASED_PREFIX  "erased/"
#define MARKS_EXPIRED_PREFIX "expired/"
/* Of the subject's pseudonym, in an item's name. */
#define MARKS_NAME_BYTES 16
/* A mark names so many encounters, each by so many bytes of its pseudonym. */
#define MARKS_ENCOUNTERS    16
#define MARKS_ENCOUNTER_LEN 8
#define MARKS_MEMORY        4096

static_assert(REQUESTS_OWNER_LEN == sizeof(uint32_t) + KEYS_PSEUDONYM_LEN);

const char *const marks_operations[MARKS_OPERATIONS] = {
	"DeleteSubject", "DeleteEncounter", AUDIT_ERASURE,
	"MergeSubjects", "MoveEncounter",   "UpdateEncounterGalleries",
};
#define MARKS_FIRST_MOVE 3

/* A subject's mark, with the memory that it points to. */
struct mark {
	Biomatch__Node__V1__ErasureMark message;
	uint8_t encounters[MARKS_ENCOUNTERS * MARKS_ENCOUNTER_LEN];
	uint8_t owner[REQUESTS_OWNER_LEN];
	char hex[2 * MARKS_NAME_BYTES + 1], name[ITEM_NAME_LEN];
	int64_t gallery_created_ms;
};

/* A damaged mark counts as an erasure of the person now, so that it lets nobody back in. */
static int marks_load(const struct service *service, struct db_txn *txn, const char *gallery,
		      const uint8_t pseudonym[KEYS_PSEUDONYM_LEN], struct mark *out)
{
	ProtobufCBinaryData *encounters = &out->message.encounters;
	ProtobufCMessage *stored = NULL;
	struct gallery_info info;
	struct arena arena;
	int error = gallery_find_in(txn, gallery, &info);

	if (error)
		return error;
	*out = (struct mark){.message = BIOMATCH__NODE__V1__ERASURE_MARK__INIT,
			     .gallery_created_ms = info.created_ms};
	bytes_put_be32(out->owner, info.id);
	memcpy(out->owner + sizeof(info.id), pseudonym, KEYS_PSEUDONYM_LEN);
	bytes_to_hex(pseudonym, MARKS_NAME_BYTES, out->hex);
	snprintf(out->name, sizeof(out->name), MARKS_ERASED_PREFIX "%s", out->hex);
	arena_init(&arena, MARKS_MEMORY);
	error = items_get(service, txn, out->name, out->message.base.descriptor, &arena, &stored);
	if (stored) {
		out->message = *(const Biomatch__Node__V1__ErasureMark *)stored;
		out->message.base.n_unknown_fields = 0;
		encounters->len = MIN(encounters->len, sizeof(out->encounters));
		if (encounters->len)
			memcpy(out->encounters, encounters->data, encounters->len);
	}
	encounters->data = out->encounters;
	arena_deinit(&arena);
	if (error != BM_ECORRUPT)
		return error;
	out->message.person_ms = out->message.picture_ms = clock_wall_ms();
	return txn->error;
}

static int marks_load_id(const struct service *service, struct db_txn *txn,
			 struct gallery_target subject, struct mark *out)
{
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];

	return audit_pseudonym(service->options.keys, subject.gallery, subject.subject, NULL,
			       pseudonym)
		       ?: marks_load(service, txn, subject.gallery, pseudonym, out);
}

static int marks_store(const struct service *service, struct db_txn *txn, const struct mark *mark)
{
	return items_put_message(service, txn, mark->name, mark->owner, 1, &mark->message.base);
}

static bool marks_has_encounter(const struct mark *mark, const uint8_t *pseudonym)
{
	for (size_t at = 0; at < mark->message.encounters.len; at += MARKS_ENCOUNTER_LEN) {
		if (!memcmp(mark->encounters + at, pseudonym, MARKS_ENCOUNTER_LEN))
			return true;
	}
	return false;
}

/* Returns whether it was added. An older loss displaces no newer one. */
static bool marks_add_encounter(struct mark *mark, const struct marks_loss *loss)
{
	size_t *len = &mark->message.encounters.len;

	if (loss->encounter.len < MARKS_ENCOUNTER_LEN ||
	    marks_has_encounter(mark, loss->encounter.data))
		return false;
	if (*len + MARKS_ENCOUNTER_LEN > sizeof(mark->encounters)) {
		if (loss->at_ms < mark->message.picture_ms)
			return false;
		*len -= MARKS_ENCOUNTER_LEN;
		memmove(mark->encounters, mark->encounters + MARKS_ENCOUNTER_LEN, *len);
	}
	memcpy(mark->encounters + *len, loss->encounter.data, MARKS_ENCOUNTER_LEN);
	*len += MARKS_ENCOUNTER_LEN;
	return true;
}

static int marks_put_expiry(const struct service *service, struct db_txn *txn,
			    const struct mark *mark, int64_t at_ms)
{
	char name[ITEM_NAME_LEN];

	items_name_timed(MARKS_EXPIRED_PREFIX, at_ms + GALLERY_MARK_MS, mark->hex, name);
	if (at_ms + GALLERY_MARK_MS <= clock_earliest_ms() || items_have(txn, name))
		return txn->error;
	/* The name says all, but an item needs a content. */
	return items_put(service, txn, name, mark->owner, 1, bytes_of_text("-"));
}

/* Without this time, a visitor who was once erased would count as erased after each expiry. */
static int marks_outdate(const struct service *service, struct db_txn *txn, struct mark *mark,
			 int64_t expired_ms)
{
	if (!mark->message.person_ms || expired_ms <= mark->message.expired_ms)
		return 0;
	mark->message.expired_ms = expired_ms;
	return marks_store(service, txn, mark);
}

static int marks_note_subject(const struct service *service, struct db_txn *txn,
			      const struct marks_loss *loss, const char *gallery,
			      ProtobufCBinaryData subject, bool is_old)
{
	struct mark mark;
	bool has_changed;
	int error;

	if (subject.len != KEYS_PSEUDONYM_LEN)
		return 0;
	error = marks_load(service, txn, gallery, subject.data, &mark);
	if (error || (is_old && loss->at_ms < mark.gallery_created_ms))
		return error == BM_ENOGALLERY ? 0 : error;
	if (loss->cause == MARKS_EXPIRED)
		return marks_put_expiry(service, txn, &mark, loss->at_ms)
			       ?: marks_outdate(service, txn, &mark, loss->at_ms);
	/* The entry's pseudonym of the encounter is that of its first gallery. */
	has_changed = !strcmp(gallery, loss->galleries[0]) && marks_add_encounter(&mark, loss);
	if (loss->at_ms > mark.message.picture_ms) {
		mark.message.picture_ms = loss->at_ms;
		mark.message.is_moved = loss->cause == MARKS_MOVED;
		has_changed = true;
	}
	if (!loss->subject_stays && loss->at_ms > mark.message.person_ms) {
		mark.message.person_ms = loss->at_ms;
		has_changed = true;
	}
	return has_changed ? marks_store(service, txn, &mark) : 0;
}

/* A change of galleries names the subject in each of them, also in those that have lost nothing. */
static int marks_note_loss(const struct service *service, struct db_txn *txn,
			   const struct marks_loss *loss, bool is_old)
{
	int error = 0;

	if (!loss->cause || !loss->n_galleries)
		return 0;
	if (!loss->n_left_galleries)
		return marks_note_subject(service, txn, loss, loss->galleries[0], loss->subject,
					  is_old);
	for (size_t i = 0; !error && i < MIN(loss->n_galleries, loss->n_named_subjects); i++) {
		for (size_t left = 0; !error && left < loss->n_left_galleries; left++) {
			if (!strcmp(loss->left_galleries[left], loss->galleries[i]))
				error = marks_note_subject(service, txn, loss, loss->galleries[i],
							   loss->named_subjects[i], is_old);
		}
	}
	return error;
}

int marks_note(const struct service *service, struct db_txn *txn, const struct marks_loss *loss)
{
	return marks_note_loss(service, txn, loss, false);
}

static enum marks_cause marks_cause_of(const Biomatch__V1__AuditEntry *entry)
{
	const char *method = audit_method(entry->operation);

	if (strcmp(entry->outcome, "DONE") != 0 ||
	    (!strcmp(method, "UpdateEncounterGalleries") && !entry->n_left_galleries))
		return MARKS_NONE;
	for (size_t i = 0; i < MARKS_OPERATIONS; i++) {
		if (strcmp(method, marks_operations[i]) != 0)
			continue;
		if (i >= MARKS_FIRST_MOVE)
			return MARKS_MOVED;
		/* A replay says so if it has repeated an expiry. */
		return entry->n_reasons && !strcmp(entry->reasons[0], bm_error_reason(BM_EEXPIRED))
			       ? MARKS_EXPIRED
			       : MARKS_DELETED;
	}
	return MARKS_NONE;
}

int marks_note_entry(const struct service *service, struct db_txn *txn,
		     const Biomatch__V1__AuditEntry *entry, bool is_old)
{
	struct marks_loss loss = {MARKS_LOSS_OF(entry), .cause = marks_cause_of(entry),
				  .subject_stays = entry->replay && entry->replay->subject_stays};

	if (!loss.cause || !entry->time || wire_time_ms(entry->time, &loss.at_ms))
		return 0;
	return marks_note_loss(service, txn, &loss, is_old);
}

int marks_note_expiry(const struct service *service, struct db_txn *txn,
		      struct gallery_target subject, int64_t at_ms, bool was_last)
{
	struct mark mark;
	int error = marks_load_id(service, txn, subject, &mark);

	if (!error && !was_last)
		error = marks_put_expiry(service, txn, &mark, at_ms);
	return error ?: marks_outdate(service, txn, &mark, at_ms);
}

int marks_keep_expiry(const struct service *service, struct db_txn *txn,
		      struct gallery_target subject)
{
	int64_t at_ms;
	struct mark mark;
	const int error = gallery_expired_at(service->options.store, txn, subject.gallery,
					     subject.subject, &at_ms);

	if (error || !at_ms)
		return error == BM_ENOGALLERY ? 0 : error;
	return marks_load_id(service, txn, subject, &mark)
		       ?: marks_put_expiry(service, txn, &mark, at_ms);
}

static const char *const marks_ending[] = {MARKS_EXPIRED_PREFIX, NULL};

static bool marks_have_ended(void *ctx, struct db_txn *txn)
{
	(void)ctx;
	return items_have_ended(txn, marks_ending);
}

static int marks_erase_ended(struct job_step *step)
{
	return items_erase_ended(step, marks_ending);
}

const struct job marks_expiry_job = {
	.name = "expiry_marks",
	.place = JOB_SHARED,
	.is_due = marks_have_ended,
	.step = marks_erase_ended,
};

int marks_read(const struct service *service, struct db_txn *txn, struct gallery_target subject,
	       const char *encounter, struct marks *out)
{
	char name[ITEM_NAME_LEN] = MARKS_EXPIRED_PREFIX, end[ITEM_TIME_LEN + 1] = "";
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	struct mark mark;
	int error = marks_load_id(service, txn, subject, &mark);

	if (error)
		return error;
	*out = (struct marks){.picture_ms = mark.message.picture_ms,
			      .is_moved = mark.message.is_moved};
	error = gallery_expired_at(service->options.store, txn, subject.gallery, subject.subject,
				   &out->expired_ms);
	while (!error && gallery_next_item_of(txn, mark.owner, MARKS_EXPIRED_PREFIX, name)) {
		memcpy(end, name + strlen(MARKS_EXPIRED_PREFIX), ITEM_TIME_LEN);
		out->expired_ms = MAX(out->expired_ms, strtoll(end, NULL, 16) - GALLERY_MARK_MS);
	}
	if (mark.message.person_ms >= MAX(mark.message.expired_ms, out->expired_ms))
		out->person_ms = mark.message.person_ms;
	if (!error && *encounter && mark.message.encounters.len) {
		error = audit_pseudonym(service->options.keys, subject.gallery, subject.subject,
					encounter, pseudonym);
		out->has_encounter = !error && marks_has_encounter(&mark, pseudonym);
	}
	return error ?: txn->error;
}

static int marks_name_missing(struct db_txn *txn, const char *gallery, char out[ITEM_NAME_LEN])
{
	struct gallery_info info;
	const int error = gallery_find_in(txn, gallery, &info);

	if (!error)
		kind_name_unmarked(info.id, out);
	return error;
}

int marks_are_missing(struct db_txn *txn, const char *gallery, bool *out)
{
	char name[ITEM_NAME_LEN];
	const int error = marks_name_missing(txn, gallery, name);

	*out = !error && items_have(txn, name);
	return error ?: txn->error;
}

int marks_accept_missing(const struct service *service, struct db_txn *txn, const char *gallery)
{
	char name[ITEM_NAME_LEN];

	return marks_name_missing(txn, gallery, name) ?: items_remove(service, txn, name);
}
