#include "store/gallery/named.h"

#include <stdlib.h>

#include "store/gallery/records/catalog.h"
#include "store/gallery/records/subjects.h"

static int named_by_owner(const void *a, const void *b)
{
	return memcmp(a, b, REQUESTS_OWNER_LEN);
}

/* So that one subject's rows fit behind those that there are. */
static int named_make_room(struct arena *arena, struct gallery_named *named, size_t *room,
			   size_t subjects)
{
	uint64_t *rows;

	if (named->n + GALLERY_MAX_ENCOUNTERS <= *room)
		return 0;
	*room = 2 * named->n + subjects + GALLERY_MAX_ENCOUNTERS;
	rows = arena_alloc(arena, *room * sizeof(*rows));
	if (!rows)
		return BM_ENOMEM;
	if (named->n)
		memcpy(rows, named->rows, named->n * sizeof(*rows));
	named->rows = rows;
	return 0;
}

/* Of two captures of one moment, the one that was enrolled later comes first. */
static int named_by_capture(const void *a, const void *b)
{
	const struct stored_encounter *x = *(const struct stored_encounter *const *)a;
	const struct stored_encounter *y = *(const struct stored_encounter *const *)b;

	if (capture_ms(x->capture) == capture_ms(y->capture))
		return (x < y) - (x > y);
	return capture_ms(x->capture) < capture_ms(y->capture) ? 1 : -1;
}

static void named_add(const struct gallery_record *gallery, const struct subject *subject,
		      unsigned most, int64_t now_ms, struct gallery_named *named)
{
	const struct stored_encounter *in_use[GALLERY_MAX_ENCOUNTERS];
	size_t n = 0;

	for (uint16_t i = 0; i < subject->n; i++) {
		const struct stored_encounter *encounter = &subject->encounters[i];

		if (encounter_row(gallery, encounter) && encounter->expires_ms > now_ms &&
		    !enrolment_is_inactive(encounter->enrolment))
			in_use[n++] = encounter;
	}
	if (n > most)
		qsort(in_use, n, sizeof(*in_use), named_by_capture);
	for (size_t i = 0; i < n && i < most; i++)
		named->rows[named->n++] = encounter_row(gallery, in_use[i]);
	named->subjects += n > 0;
}

int gallery_named_rows(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		       uint8_t (*subjects)[REQUESTS_OWNER_LEN], size_t n, unsigned most,
		       int64_t now_ms, struct arena *arena, struct gallery_named *out)
{
	const struct gallery_record record = catalog_record(gallery);
	struct subject subject;
	size_t room = 0;
	int error = 0;

	*out = (struct gallery_named){0};
	qsort(subjects, n, sizeof(*subjects), named_by_owner);
	for (size_t i = 0; !error && i < n; i++) {
		if (i && !named_by_owner(subjects[i - 1], subjects[i]))
			continue;
		error = named_make_room(arena, out, &room, n - i);
		if (!error)
			error = subject_recover(&snapshot->txn, gallery->id,
						subjects[i] + sizeof(gallery->id), &subject);
		if (!error)
			named_add(&record, &subject, most, now_ms, out);
		if (error == BM_ENOREFERENCE || error == BM_ECORRUPT)
			error = snapshot->txn.error;
	}
	return error;
}
