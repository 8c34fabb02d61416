#include <stdio.h>
#include <stdlib.h>

#include "catalog.h"
#include "expiry.h"
#include "handle.h"
#include "hold.h"
#include "image.h"
#include "item.h"
#include "order.h"
#include "record.h"
#include "row.h"
#include "segment_codes.h"
#include "staged.h"
#include "subjects.h"
#include "tally.h"

/* A check under way. */
struct check {
	struct gallery_store *store;
	struct db_txn *txn;
	struct arena arena; /* of a picture */
	void (*report)(void *ctx, const char *fault);
	void *ctx;
	uint64_t faults;
	bool has_expiry;   /* the store is of a version that has the order */
	uint64_t expiring; /* encounters that have a place in it */
};

static void check_report(struct check *check, const char *gallery, const char *what)
{
	char text[200];

	snprintf(text, sizeof(text), "gallery %.64s: %s", gallery, what);
	check->report(check->ctx, text);
}

static void check_fault(struct check *check, const char *gallery, const char *what)
{
	check->faults++;
	check_report(check, gallery, what);
}

/* Reports what a reader stumbled over; the check goes on behind it. */
static void note_damage(struct check *check, const char *gallery, const char *what)
{
	if (check->txn->error != BM_ECORRUPT)
		return;
	check->txn->error = 0;
	check_fault(check, gallery, what);
}

/* Every encounter that expires has its place in the order, where no hold keeps it. */
static void check_expiry_of(struct check *check, const struct gallery_record *gallery,
			    const struct subject *subject)
{
	for (uint16_t i = 0; check->has_expiry && !subject->is_held && i < subject->n; i++) {
		if (subject->encounters[i].expires_ms == GALLERY_NEVER)
			continue;
		check->expiring++;
		if (!expiry_has(check->txn, gallery->id, subject, &subject->encounters[i]))
			check_fault(check, gallery->name,
				    "an encounter is not in the order of expiry");
	}
}

/* What a gallery's record counts. */
struct counts {
	uint64_t subjects, encounters, held, images, staged;
};

/* Every picture can be unsealed, as its encounter's. */
static void check_images(struct check *check, const struct gallery_record *gallery,
			 const struct subject *subject, struct counts *counts)
{
	for (uint16_t i = 0; i < subject->n; i++) {
		struct bytes picture;
		int error = image_read(check->store, check->txn, gallery->id, subject->pseudonym,
				       &subject->encounters[i], &check->arena, &picture);

		counts->images += error != BM_ENOIMAGE;
		if (error == BM_ECORRUPT)
			check_fault(check, gallery->name, "a kept picture is damaged");
		else if (error && error != BM_ENOIMAGE)
			check->txn->error = error;
		arena_reset(&check->arena);
	}
}

/* Every encounter's row is there, whole, and the subject's. Returns how many have one. */
static unsigned check_templates(struct check *check, const struct gallery_record *gallery,
				const struct subject *subject)
{
	unsigned n = 0;
	struct row row;

	for (uint16_t i = 0; i < subject->n; i++) {
		uint64_t at = encounter_row(gallery, &subject->encounters[i]);
		int error;

		if (!at && gallery->is_staged)
			continue;
		n++;
		error = row_read(check->txn, gallery, at, &row);
		if (error == BM_ECORRUPT) {
			check->txn->error = 0;
			check_fault(check, gallery->name, "a template is missing or damaged");
		} else if (!error &&
			   memcmp(row.facts.subject, subject->pseudonym, KEYS_PSEUDONYM_LEN)) {
			check_fault(check, gallery->name, "a template belongs to another subject");
		}
	}
	return n;
}

static void check_subject(struct check *check, const struct gallery_record *gallery,
			  const uint8_t *pseudonym, struct counts *counts)
{
	const struct gallery_record view = staged_view(gallery);
	struct subject subject;
	struct holds holds;

	if (subject_read(check->txn, gallery->id, pseudonym, &subject)) {
		check_fault(check, gallery->name, "a subject record is damaged");
		return;
	}
	counts->subjects += subject.n > 0;
	counts->encounters += subject.n;
	counts->held += subject.is_held;
	if (holds_read(check->txn, gallery->id, pseudonym, &holds))
		check_fault(check, gallery->name, "a record of legal holds is damaged");
	check_expiry_of(check, gallery, &subject);
	check_images(check, gallery, &subject, counts);
	(void)check_templates(check, gallery, &subject);
	if (view.set)
		counts->staged += check_templates(check, &view, &subject);
}

static uint64_t count_records(struct check *check, enum db_table table, uint32_t gallery)
{
	struct record_key key = row_key(gallery, 0);
	struct db_each each;
	uint64_t n = 0;

	db_each_open(check->txn, table, key_bytes(&key), sizeof(gallery), &each);
	while (db_each_next(&each))
		n++;
	db_each_close(&each);
	return n;
}

static void check_subjects(struct check *check, const struct gallery_record *gallery)
{
	struct counts counts = {0};
	struct db_each subjects;

	subject_each(check->txn, gallery->id, &subjects);
	while (db_each_next(&subjects))
		check_subject(check, gallery, subjects.key.data + 4, &counts);
	db_each_close(&subjects);
	if (counts.subjects != gallery->subjects)
		check_fault(check, gallery->name, "the number of subjects is wrong");
	if (counts.encounters != gallery->encounters)
		check_fault(check, gallery->name, "the number of encounters is wrong");
	if (counts.staged != gallery->staged.encounters)
		check_fault(check, gallery->name, "the number of staged templates is wrong");
	if (counts.held != gallery->held ||
	    counts.held != count_records(check, DB_HOLDS, gallery->id))
		check_fault(check, gallery->name,
			    "the number of subjects under legal hold is wrong");
	if (counts.images != count_records(check, DB_IMAGES, gallery->id))
		check_fault(check, gallery->name, "a kept picture belongs to no encounter");
}

static bool all_zero(const void *p, size_t len)
{
	const uint8_t *bytes = p;

	return !len || (!bytes[0] && !memcmp(bytes, bytes + 1, len - 1));
}

/* Nothing is left of a deleted row but its number. */
static bool is_erased(const struct row_facts *facts, const float *floats, size_t dim)
{
	struct row_facts left = {.row = facts->row};

	return !memcmp(facts, &left, sizeof(left)) && all_zero(floats, dim * sizeof(*floats));
}

/* Writes the codes that the rows should have, and looks at the deleted ones. */
static void encode_rows(struct check *check, const struct gallery_record *gallery,
			const struct segment *segment, uint8_t *signs, uint8_t *nibbles)
{
	struct segment_reader reader = segment_reader(check->txn, gallery, segment);
	struct row row;

	for (uint32_t at = 0; at < segment->head.rows && segment_row(&reader, at, &row); at++) {
		if (segment_is_live(segment, at)) {
			/* Anything else has no codes, and so none that agree. */
			if (row_is_unit(row.floats, gallery->dim))
				code_encode(row.floats, at, 1, gallery->dim, signs, nibbles);
		} else if (!is_erased(&row.facts, row.floats, gallery->dim)) {
			check_fault(check, gallery->name, "a deleted template is still there");
		}
	}
}

/* Codes have no checksum: they follow from the rows, and so do the damaged ones. */
static void check_planes(struct check *check, const struct gallery_record *gallery,
			 const struct segment *segment)
{
	size_t n_signs = code_sign_bytes(segment->head.rows, gallery->dim);
	size_t n_nibbles = code_nibble_bytes(segment->head.rows, gallery->dim);
	uint8_t *planes = calloc(1, n_signs + n_nibbles);

	if (!planes) {
		check->txn->error = BM_ENOMEM;
		return;
	}
	encode_rows(check, gallery, segment, planes, planes + n_signs);
	if (!segment_codes_agree(check->txn, gallery, segment, planes, planes + n_signs))
		check_fault(check, gallery->name, "codes and templates do not agree");
	note_damage(check, gallery->name, "a plane of a segment is missing or damaged");
	bytes_wipe(planes, n_signs + n_nibbles);
	free(planes);
}

/* A damaged row changes it, too, and has been reported. */
static void check_sum(struct check *check, const struct gallery_record *gallery)
{
	uint64_t sum = 0;

	if (check->store->version < 9 || check->faults || rows_sum(check->txn, gallery, &sum))
		return;
	if (sum != gallery->rows_sum)
		check_fault(check, gallery->name, "the sum of its rows is wrong");
}

/* Disorder that the next start repairs is reported, but is no fault: every row can be read. */
static void check_order(struct check *check, const struct gallery_record *gallery)
{
	struct segment segment;
	uint64_t from = 0;

	if (!order_find_misplaced(check->txn, gallery, &from, &segment))
		return;
	if (gallery->is_staged || catalog_is_ordered(check->txn, gallery))
		check_fault(check, gallery->name, "the rows of a segment are out of order");
	else
		check_report(check, gallery->name,
			     "a key rotation left its segments out of order; "
			     "the daemon repairs that when it starts");
}

/* The rows of tail and segments are as many as the encounters. */
static void check_rows(struct check *check, const struct gallery_record *gallery)
{
	uint64_t row = 0, live = 0, dead = 0, segments = 0,
		 tail = count_records(check, DB_TAIL, gallery->set);
	struct segment segment;

	while (segment_at_or_after(check->txn, gallery, row, &segment)) {
		uint32_t bits = 0;

		for (size_t w = 0; w < live_words(segment.head.rows); w++)
			bits += (uint32_t)__builtin_popcountll(segment.live[w]);
		if (bits != segment.head.live)
			check_fault(check, gallery->name,
				    "a segment's count of live rows is wrong");
		check_planes(check, gallery, &segment);
		live += bits;
		dead += segment.head.rows - bits;
		segments++;
		row = segment.head.last_row + 1;
	}
	check_order(check, gallery);
	note_damage(check, gallery->name, "a segment's head is damaged");
	if (tail != gallery->tail_rows || segments != gallery->segments ||
	    dead != gallery->dead_rows)
		check_fault(check, gallery->name, "the gallery's counters are wrong");
	if (tail + live != gallery->encounters)
		check_fault(check, gallery->name, "templates and encounters do not agree");
}

/* And no other has one. */
static void check_expiry(struct check *check)
{
	uint64_t places = 0, faults = 0;

	if (!check->has_expiry || expiry_check(check->txn, &places, &faults))
		return;
	if (faults || places != check->expiring)
		check_fault(check, "", "the order of expiry is damaged");
}

static void check_items(struct check *check)
{
	uint64_t faults = 0;

	if (!item_check(check->store, check->txn, &check->arena, &faults) && faults)
		check_fault(check, "", "an item beside the galleries is damaged");
	else if (check->store->version >= 11 && !tally_is_right(check->txn))
		check_fault(check, "", "the tally of items is wrong");
}

int gallery_check(struct gallery_snapshot *snapshot,
		  void (*report)(void *ctx, const char *fault_text), void *ctx, uint64_t *faults)
{
	struct check check = {.store = snapshot->store,
			      .txn = &snapshot->txn,
			      .report = report,
			      .ctx = ctx,
			      .has_expiry = snapshot->store->version >= 3};
	struct db_each galleries;

	arena_init(&check.arena, GALLERY_IMAGE_MAX + 64);
	db_each_open_all(&snapshot->txn, DB_GALLERIES, &galleries);
	while (db_each_next(&galleries)) {
		struct gallery_record gallery;

		if (gallery_record_load(galleries.key, galleries.value, &gallery)) {
			check_fault(&check, "", "a gallery record is damaged");
			continue;
		}
		check_subjects(&check, &gallery);
		check_rows(&check, &gallery);
		check_sum(&check, &gallery);
		gallery = staged_view(&gallery);
		if (gallery.set) {
			check_rows(&check, &gallery);
			check_sum(&check, &gallery);
		}
	}
	db_each_close(&galleries);
	check_expiry(&check);
	check_items(&check);
	arena_deinit(&check.arena);
	*faults = check.faults;
	return snapshot->txn.error;
}
