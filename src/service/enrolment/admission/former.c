#include "former.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "checks.h"
#include "service/core/ids.h"

static int former_note_faces(struct service_call *call, const struct gallery_faces *faces,
			     Biomatch__V1__Case *decided)
{
	Biomatch__V1__FormerPicture **all =
		call_alloc(call, (decided->n_former + faces->n + 1) * sizeof(*all));

	if (!all)
		return BM_ENOMEM;
	for (size_t i = 0; i < decided->n_former; i++)
		all[i] = decided->former[i];
	decided->former = all;
	for (struct gallery_encounter *e = faces->encounters; e < faces->encounters + faces->n;
	     e++) {
		Biomatch__V1__FormerPicture *entry;

		if (e->inactive)
			continue;
		entry = call_message(call, &biomatch__v1__former_picture__descriptor);
		if (!entry)
			return BM_ENOMEM;
		entry->gallery = (char *)(uintptr_t)faces->gallery;
		entry->encounter_id = e->id;
		entry->enrolled_ms = e->enrolled_ms;
		entry->expires_ms = e->expires_ms;
		all[decided->n_former++] = entry;
	}
	return 0;
}

/* A damaged record must not keep its case from being decided. */
int former_note(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *decided)
{
	struct gallery_target place;
	size_t at = 0;
	int error = 0;

	decided->n_former = 0;
	while (ids_next_sharing(call, txn, decided->gallery, decided->subject_id, &at, &place,
				&error)) {
		struct gallery_faces faces;

		error = further_load(call, txn, place.gallery, place.subject, &faces)
				?: former_note_faces(call, &faces, decided);
		if (error == BM_ECORRUPT)
			error = txn->error;
	}
	return error;
}

static void former_name_copy(const char *id, int64_t enrolled_ms,
			     char out[GALLERY_ENCOUNTER_MAX + 1])
{
	snprintf(out, GALLERY_ENCOUNTER_MAX + 1, "former-%016" PRIx64,
		 bytes_checksum(id, strlen(id)) ^ (uint64_t)enrolled_ms);
}

/* An update keeps the encounter's id, but its new picture has a new time of enrolment. */
const Biomatch__V1__FormerPicture *former_find(const Biomatch__V1__Case *decided,
					       const char *gallery,
					       const struct gallery_encounter *one)
{
	for (size_t i = 0; i < decided->n_former; i++) {
		const Biomatch__V1__FormerPicture *entry = decided->former[i];
		char copy[GALLERY_ENCOUNTER_MAX + 1];

		if (entry->enrolled_ms != one->enrolled_ms || strcmp(entry->gallery, gallery) != 0)
			continue;
		former_name_copy(entry->encounter_id, entry->enrolled_ms, copy);
		if (!strcmp(one->id, entry->encounter_id) || !strcmp(one->id, copy))
			return entry;
	}
	return NULL;
}

int64_t former_end_ms(const struct history *cases, const char *gallery,
		      const struct gallery_encounter *one)
{
	int64_t end_ms = 0;

	for (; cases; cases = cases->next) {
		if (case_allows(cases->message) && former_find(cases->message, gallery, one))
			end_ms = MAX(end_ms, case_id_ms(cases->message->case_id));
	}
	return end_ms && MIN(end_ms, one->expires_ms) > clock_earliest_ms() ? end_ms : 0;
}

bool former_is_in_way(const struct admission *write)
{
	const struct admission_target *target = write->targets;

	for (size_t i = 0; write->probe && i < target->has.n; i++) {
		const struct gallery_encounter *one = &target->has.encounters[i];
		const bool is_hit = write->kind == WRITE_KIND(UPDATE)
					    ? !strcmp(one->id, write->encounter.id)
					    : target->rules.supersede &&
						      !strcmp(one->type, write->encounter.type);

		if (is_hit && former_end_ms(target->history, target->gallery, one))
			return true;
	}
	return false;
}

/* This gets no audit entry: a replay would repeat it, but not the write that it makes room for. */
int former_retire(struct service_call *call, struct db_txn *txn, const struct gallery_faces *has,
		  const struct gallery_encounter *one, int64_t end_ms)
{
	struct gallery_change change = admission_deactivation(has->gallery, has->subject, *one);
	struct gallery_outcome made;

	if (one->inactive && one->expires_ms <= end_ms)
		return 0;
	change.encounter.expires_ms = MIN(one->expires_ms, end_ms);
	return gallery_apply(call->service->options.store, txn, &change, &made);
}

static int former_read_image(struct service_call *call, struct db_txn *txn,
			     const struct gallery_faces *has, const char *id, struct bytes *out)
{
	struct gallery_snapshot *snapshot =
		gallery_snapshot_of(call->service->options.store, txn, &call->arena);
	struct gallery_info gallery;
	int error = snapshot ? gallery_find(snapshot, has->gallery, &gallery) : BM_ENOMEM;

	if (!error)
		error = gallery_image(snapshot, &gallery, has->subject, id, &call->arena, out);
	if (error)
		*out = (struct bytes){0};
	return error == BM_ENOIMAGE || error == BM_ECORRUPT ? txn->error : error;
}

int former_copy(struct service_call *call, struct db_txn *txn)
{
	const struct admission_target *target = call->admission->targets;
	const struct gallery_faces *has = &target->has;
	const struct gallery_encounter *one =
		gallery_faces_find(has, call->admission->encounter.id);
	struct gallery_change change = admission_deactivation(has->gallery, has->subject, *one);
	struct gallery_store *store = call->service->options.store;
	struct gallery_outcome made;
	struct bytes image;
	int error;

	/* The update itself fails for a gallery of another model. */
	if (has->pack != call->pack)
		return 0;
	former_name_copy(one->id, one->enrolled_ms, change.encounter.id);
	change.kind = GALLERY_PUT;
	change.encounter.expires_ms =
		MIN(one->expires_ms, former_end_ms(target->history, has->gallery, one));
	change.embedding = has->templates + (size_t)(one - has->encounters) * has->pack->dim;
	change.dim = has->pack->dim;
	change.digest = has->pack->digest;
	error = former_read_image(call, txn, has, one->id, &image)
			?: gallery_apply(store, txn, &change, &made);
	if (error || !image.len)
		return error;
	change = (struct gallery_change){.kind = GALLERY_KEEP_IMAGE,
					 .gallery = has->gallery,
					 .subject = has->subject,
					 .image = image,
					 .now_ms = change.now_ms};
	former_name_copy(one->id, one->enrolled_ms, change.encounter.id);
	return gallery_apply(store, txn, &change, &made);
}
