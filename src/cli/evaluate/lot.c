#include "lot.h"

#include <time.h>

#include "base/clock.h"

int lot_load(struct lot *lot)
{
	const uint64_t left = lot->e->n_waiting - lot->loaded,
		       size = left / ((left + LOT_ROWS - 1) / LOT_ROWS);

	arena_reset(&lot->arena);
	for (lot->n = 0; lot->n < left && lot->n < LOT_MAX_ROWS; lot->n++) {
		const uint8_t *key;
		const int error =
			lot->next.len ? 0 : sorter_next(lot->e->waiting, &key, &lot->next);
		struct pair *pair = error ? NULL : pair_copy(lot->next, &lot->arena);

		if (!pair)
			return error ? error : BM_ENOMEM;
		if (lot->n >= size && pair->person != lot->turns[lot->n - 1].pair->person)
			break;
		lot->turns[lot->n] = (struct turn){.pair = pair};
		lot->next.len = 0;
	}
	lot->loaded += lot->n;
	return 0;
}

static uint64_t lot_checksum(const struct lot *lot, struct pair *pair, size_t cell)
{
	struct probe file;
	uint64_t sum;

	if (*pair->fault || !pair_read_file(pair, lot->e->folder, cell, &file))
		return 0;
	/* Empty frames do not link two rows. */
	sum = file.len ? bytes_checksum(file.data, file.len) : pair->row;
	probe_free(&file);
	return sum;
}

void lot_read_files(struct folder_worker *worker, size_t at)
{
	struct lot *lot = lot_of(worker);
	struct turn *turn = &lot->turns[at];
	struct pair *pair = turn->pair;

	for (size_t i = 0; i < pair->n_frames; i++)
		turn->frames[i] = lot_checksum(lot, pair, pair_frame_cell(i));
	turn->reference = lot_checksum(lot, pair, ROSTER_REFERENCE);
	if (!*pair->cells[ROSTER_SUBJECT])
		pair->person = turn->reference;
	for (size_t i = 0; i < lot->e->n_columns; i++)
		turn->groups[i] = column_find(&lot->e->columns[i], pair);
}

bool turn_has_frame(const struct turn *turn, uint64_t file)
{
	for (size_t i = 0; i < POLICY_MAX_FRAMES && turn->frames[i]; i++) {
		if (turn->frames[i] == file)
			return true;
	}
	return false;
}

static int lot_order(const void *a, const void *b)
{
	const struct turn *x = a, *y = b;
	const uint64_t keys[][2] = {
		{x->pair->person, y->pair->person},
		{x->reference, y->reference},
		{(uint64_t)x->pair->reference_days, (uint64_t)y->pair->reference_days},
		{x->pair->is_impostor, y->pair->is_impostor},
		{x->frames[0], y->frames[0]},
		{x->pair->row, y->pair->row}};

	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
		if (keys[i][0] != keys[i][1])
			return keys[i][0] < keys[i][1] ? -1 : 1;
	}
	return 0;
}

/* A copy of the row's own reference is stopped whatever other rows do, so it is not shared. */
static bool lot_is_shared(const struct lot *lot, const struct turn *turn)
{
	if (turn_has_frame(turn, turn->reference))
		return false;
	for (size_t i = 0; i < turn->pair->n_frames; i++) {
		for (const struct turn *other = lot->turns; other < lot->turns + lot->n; other++) {
			if (other != turn && (other->reference == turn->frames[i] ||
					      turn_has_frame(other, turn->frames[i])))
				return true;
		}
	}
	return false;
}

int lot_drop_skipped(struct lot *lot)
{
	size_t kept = 0;
	int error = 0;

	for (size_t i = 0; !error && i < lot->n; i++) {
		if (*lot->turns[i].pair->fault)
			error = pair_sort_by_row(lot->e->done, lot->turns[i].pair);
		else
			lot->turns[kept++] = lot->turns[i];
	}
	lot->n = kept;
	return error;
}

int lot_arrange(struct lot *lot)
{
	const int error = lot_drop_skipped(lot);

	qsort(lot->turns, lot->n, sizeof(*lot->turns), lot_order);
	for (size_t i = 0; i < lot->n; i++)
		lot->turns[i].is_shared = lot_is_shared(lot, &lot->turns[i]);
	return error;
}

/* Returns the age with which a reference has to be enrolled, or 0 if no limit can apply to it. */
static int lot_relevant_days(const struct side *side, const struct pair *pair)
{
	const struct policy_reference_ages *limits = &side->purpose->max_reference_age;

	return side->verifies && limits->n &&
			       pair->reference_days >= (int)(limits->steps[0].ms / CLOCK_DAY_MS)
		       ? pair->reference_days
		       : 0;
}

/* A person with more references than Verify compares continues as another subject. */
static struct turn_state lot_place(struct lot *lot, size_t at)
{
	struct turn *turn = &lot->turns[at];
	const struct turn *last = at ? turn - 1 : NULL;

	if (last && last->pair->person == turn->pair->person) {
		if (last->reference == turn->reference &&
		    lot_relevant_days(lot_side(lot), last->pair) ==
			    lot_relevant_days(lot_side(lot), turn->pair))
			return last->on;
		if (last->on.slot + 1 < POLICY_MAX_REFERENCES)
			return (struct turn_state){.owner = turn,
						   .subject = last->on.subject,
						   .slot = last->on.slot + 1};
	}
	lot->subjects[lot->n_subjects] = at;
	return (struct turn_state){.owner = turn, .subject = lot->n_subjects++};
}

void lot_plan(struct lot *lot, size_t side)
{
	lot->side = side;
	lot->now_s = time(NULL);
	lot->n_subjects = 0;
	lot->slots = 1;
	for (size_t i = 0; i < lot->n; i++) {
		lot->turns[i].on = lot_place(lot, i);
		lot->slots += lot->turns[i].on.slot == lot->slots;
	}
	lot->subjects[lot->n_subjects] = lot->n;
}

void lot_forget(struct lot *lot)
{
	for (struct turn *turn = lot->turns; turn < lot->turns + lot->n; turn++) {
		bytes_discard(turn->on.capture.data, turn->on.capture.len);
		bytes_discard(turn->on.reference.data, turn->on.reference.len);
		turn->on = (struct turn_state){0};
	}
}
