#include "alike.h"

#include <stdlib.h>
#include <sys/param.h>

/* Each side of one question has at most this many files, and about this many bytes. */
#define ALIKE_BLOCK       512
#define ALIKE_BLOCK_BYTES ((size_t)1500000)
/* Of the files that show an item's face, this many are remembered, since some may be left out. */
#define ALIKE_PARTNERS 8

#define ALIKE_WIRE(name) BIOMATCH__V1__LIKENESS__LIKENESS_##name

static const struct method alike_method = {WIRE_RPC(EnrolmentService, CompareFiles),
					   .missing_is_no = true};

struct alike_file {
	struct item *item;
	const struct item *partners[ALIKE_PARTNERS];
	size_t n_partners;
};

struct alike_run {
	const struct plan *plan;
	struct folder_worker *worker;
	struct alike_file *files; /* the new ones first, then those that are stored or erased */
	ProtobufCBinaryData *examined;
	size_t n, n_new;
};

/* Of a subject's two files with one picture, the one that the list dates later is sent. */
static bool alike_goes_first(const struct item *a, const struct item *b)
{
	return item_listed_s(a) != item_listed_s(b) ? item_listed_s(a) > item_listed_s(b) : a < b;
}

/* Notes what it means for a new file that another file of the import is like it. */
static void alike_note(const struct plan *plan, struct alike_file *file, const struct item *other,
		       bool is_same_picture)
{
	struct item *item = file->item;
	const bool is_erased = other->outcome == OUTCOME_ERASED;
	const bool is_stored = !is_erased && !item_is_new(other);

	if (!item_is_new(item))
		return;
	if (plan_is_one_subject(plan, item->subject, other->subject)) {
		if (is_same_picture && (is_erased || is_stored || alike_goes_first(other, item)) &&
		    !(item->original && item->original->outcome == OUTCOME_ERASED))
			item->original = other;
	} else if (is_same_picture) {
		item_note_alike(item,
				!is_stored && item_id_extends(other->subject, item->subject)
					? ALIKE_ORIGINAL
					: ALIKE_COPY,
				other->subject);
	} else if (file->n_partners < ALIKE_PARTNERS) {
		file->partners[file->n_partners++] = other;
	}
}

/* Compares the block that begins at one file with the block that begins at another. */
static void alike_compare_blocks(struct alike_run *run, size_t one, size_t other, size_t block)
{
	Biomatch__V1__CompareFilesRequest request = BIOMATCH__V1__COMPARE_FILES_REQUEST__INIT;
	const struct options *o = &run->worker->folder->cli->options;
	const size_t rows = MIN(block, run->n - one), columns = MIN(block, run->n - other);
	const Biomatch__V1__CompareFilesResponse *r;
	struct folder_answer a;

	request.purpose = (char *)o->purpose;
	request.gallery = o->args[0];
	request.files = run->examined + one;
	request.n_files = rows;
	request.other_files = run->examined + other;
	request.n_other_files = one == other ? 0 : columns;
	a = folder_ask(run->worker, &alike_method, &request.base);
	if (a.error || a.status.code != GRPC_OK) {
		folder_give_up(run->worker, &a);
		return;
	}
	r = WIRE_AS(CompareFilesResponse, a.reply);
	if (r->likenesses.len != rows * columns) {
		folder_stop_file(run->worker->folder, "compare the files", BM_EPROTO);
		return;
	}
	for (size_t i = 0; i < rows * columns; i++) {
		struct alike_file *x = &run->files[one + i / columns];
		struct alike_file *y = &run->files[other + i % columns];
		const uint8_t likeness = r->likenesses.data[i];

		if (!likeness)
			continue;
		alike_note(run->plan, x, y->item, likeness == ALIKE_WIRE(SAME_PICTURE));
		alike_note(run->plan, y, x->item, likeness == ALIKE_WIRE(SAME_PICTURE));
	}
}

static void alike_gather(struct alike_run *run, struct item *items, size_t n, bool are_new)
{
	for (struct item *item = items; item < items + n; item++) {
		const bool counts = item->outcome == OUTCOME_NOT_DONE ||
				    item->outcome == OUTCOME_EXISTS ||
				    item->outcome == OUTCOME_ERASED;

		if (!counts || !item->examined.len || item->has_no_face ||
		    item_is_new(item) != are_new)
			continue;
		run->examined[run->n] = item->examined;
		run->files[run->n++].item = item;
	}
}

static void alike_compare_files(struct alike_run *run, struct item *items, size_t n)
{
	size_t longest = 1, block;

	alike_gather(run, items, n, true);
	run->n_new = run->n;
	alike_gather(run, items, n, false);
	for (size_t i = 0; i < run->n; i++)
		longest = MAX(longest, run->examined[i].len);
	block = MAX(MIN(ALIKE_BLOCK, ALIKE_BLOCK_BYTES / longest), 1);
	for (size_t one = 0; run->n > 1 && one < run->n_new; one += block) {
		for (size_t other = one; other < run->n && folder_goes_on(run->worker->folder);
		     other += block)
			alike_compare_blocks(run, one, other, block);
	}
}

/*
 * A name such as "E1001 - Copy" is no id that anybody has chosen. As a person of its own, that face
 * would still open the door after E1001 was erased.
 */
static void alike_withhold_copy(struct item *item)
{
	if (item->alike == ALIKE_ORIGINAL)
		item->alike = ALIKE_NONE;
	if (item->alike == ALIKE_COPY && item_is_new(item))
		item_end(item, OUTCOME_DUPLICATE, ITEM_PICTURE_COPIED,
			 "not stored as %s, because %s has the same picture; remove the wrong file",
			 item->subject, item->alike_subject);
}

/* A file that is left out gives its id no face, so it is no reason for a warning. */
static void alike_note_partners(const struct alike_file *file, bool is_list)
{
	struct item *item = file->item;

	for (size_t i = 0; item_is_new(item) && i < file->n_partners; i++) {
		const struct item *other = file->partners[i];

		if (other->outcome == OUTCOME_ERASED && !is_list &&
		    item_id_extends(item->subject, other->subject))
			item_end_extends_erased(item, other->subject);
		else if (other->outcome != OUTCOME_DUPLICATE)
			item_note_alike(item, ALIKE_FACE, other->subject);
	}
}

static void alike_warn(struct item *item, bool is_list)
{
	/* An earlier version may have stored a copy. Other pairs were named when they were stored.
	 */
	const bool is_stored_copy =
		!is_list && (item->outcome == OUTCOME_EXISTS || item->is_stored) &&
		item->alike == ALIKE_COPY && item_id_extends(item->subject, item->alike_subject);

	if (!item_is_new(item) && !is_stored_copy && item->outcome != OUTCOME_DUPLICATE)
		item->alike = ALIKE_NONE;
	if (!item->alike || *item->reason)
		return;
	if (is_stored_copy)
		item_warn(item, ITEM_PICTURE_SHARED,
			  "%s was stored earlier with the same picture as %s; if it is a copy, "
			  "delete that subject and this file",
			  item->subject, item->alike_subject);
	else if (item->alike == ALIKE_FACE)
		item_warn(item, ITEM_FACE_SHARED,
			  "%s has the same face as %s; unless they are twins, merge or delete one",
			  item->subject, item->alike_subject);
	else
		item_warn(item, ITEM_PICTURE_SHARED,
			  "%s has the same picture as %s; find out whose it is", item->subject,
			  item->alike_subject);
}

void alike_judge(const struct plan *plan, struct folder_worker *worker, struct item *items,
		 size_t n)
{
	const bool is_list = worker->folder->cli->options.list;
	struct alike_run run = {.plan = plan,
				.worker = worker,
				.files = calloc(n + 1, sizeof(*run.files)),
				.examined = calloc(n + 1, sizeof(*run.examined))};

	if (!run.files || !run.examined)
		folder_stop_file(worker->folder, "compare the files", BM_ENOMEM);
	else if (plan->compares)
		alike_compare_files(&run, items, n);
	if (!folder_goes_on(worker->folder))
		goto out;
	for (size_t i = 0; i < n; i++) {
		/* A placeholder that many people share is refused for having no face. */
		if (items[i].has_no_face)
			items[i].alike = ALIKE_NONE;
		if (!is_list)
			alike_withhold_copy(&items[i]);
	}
	for (size_t i = 0; i < run.n_new; i++)
		alike_note_partners(&run.files[i], is_list);
	for (size_t i = 0; i < n; i++)
		alike_warn(&items[i], is_list);
out:
	free(run.files);
	free(run.examined);
}

void alike_follow_originals(struct item *items, size_t n)
{
	for (struct item *item = items; item < items + n; item++) {
		const struct item *first = item->original;

		if (!first || item->outcome != OUTCOME_NOT_DONE)
			continue;
		while (first->outcome == OUTCOME_NOT_DONE && first->original)
			first = first->original;
		if (first->outcome == OUTCOME_CREATED || first->outcome == OUTCOME_READY ||
		    first->outcome == OUTCOME_EXISTS) {
			item->outcome = OUTCOME_EXISTS;
			memcpy(item->encounter, first->encounter, sizeof(item->encounter));
		} else if (first->outcome == OUTCOME_ERASED && first->erasure.is_found) {
			item->outcome = OUTCOME_ERASED;
			item->erasure = first->erasure;
		} else {
			item_end(item, first->outcome, first->reason, "%s", first->message);
		}
		item->sent = item->outcome != OUTCOME_NOT_DONE;
	}
}
