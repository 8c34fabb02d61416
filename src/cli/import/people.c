#include "people.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/scratch.h"

/* From this many files that differ, the summary names the subject. */
#define PEOPLE_SEVERAL 2
/* After this many referred files without a match, the subject's other files are skipped. */
#define PEOPLE_ENOUGH 4

struct people_row {
	struct item *item;
	bool is_learnt; /* its outcome is counted in its person */
};

int people_open(struct people *people, size_t most)
{
	*people = (struct people){
		.table = scratch_open(), .firsts = scratch_open(), .slots = 2 * most + 1};
	if (!people->table || !people->firsts ||
	    ftruncate(fileno(people->table), (off_t)(people->slots * sizeof(struct person))))
		return BM_EIO;
	return 0;
}

void people_close(struct people *people)
{
	if (people->table)
		fclose(people->table);
	if (people->firsts)
		fclose(people->firsts);
	free(people->rows);
}

/* Finds the person and their place in the table. A name that it lacks gets a free slot. */
static int people_find(const struct people *people, const char *subject, struct person *out,
		       off_t *place)
{
	const uint64_t hash = bytes_checksum(subject, strlen(subject)) | UINT64_C(1) << 63;

	errno = EIO;
	for (size_t i = 0; i < people->slots; i++) {
		*place = (off_t)((hash % people->slots + i) % people->slots * sizeof(*out));
		if (pread(fileno(people->table), out, sizeof(*out), *place) != sizeof(*out))
			break;
		if (!out->hash || out->hash == hash) {
			const bool is_known = out->hash;

			out->hash = hash;
			return is_known ? 0 : BM_ENOREFERENCE;
		}
	}
	return BM_EIO;
}

/*
 * A person's newest picture comes first, because the service refers the second of two faces that
 * differ, and the gates need the newest. Those that follow it in time are the likeliest to match.
 */
static int people_compare_rows(const void *left, const void *right)
{
	const struct item *a = ((const struct people_row *)left)->item;
	const struct item *b = ((const struct people_row *)right)->item;
	const int order = strcmp(a->subject, b->subject);

	if (order)
		return order;
	if (item_listed_s(a) != item_listed_s(b))
		return item_listed_s(a) > item_listed_s(b) ? -1 : 1;
	/* An undated picture counts as today's once it is stored, and would keep a dated one out.
	 */
	if ((a->dated == DATED_TODAY) != (b->dated == DATED_TODAY))
		return a->dated == DATED_TODAY ? 1 : -1;
	return (a > b) - (a < b);
}

int people_begin(struct people *people, struct item *items, size_t n)
{
	free(people->rows);
	people->n_rows = 0;
	people->rows = calloc(n + 1, sizeof(*people->rows));
	if (!people->rows)
		return BM_ENOMEM;
	for (size_t i = 0; i < n; i++) {
		if (*items[i].subject && !items[i].original &&
		    (items[i].outcome == OUTCOME_NOT_DONE || items[i].outcome == OUTCOME_EXISTS))
			people->rows[people->n_rows++].item = &items[i];
	}
	qsort(people->rows, people->n_rows, sizeof(*people->rows), people_compare_rows);
	return 0;
}

/* A run that is repeated must not send the files that the first one has skipped. */
static bool people_is_new(const struct people_row *rows, size_t n)
{
	bool has_stored = false, has_waited = false;

	for (size_t i = 0; i < n; i++) {
		const struct item *item = rows[i].item;

		if (item->on_file == ON_FILE_NOTHING)
			return true;
		has_stored |= item->outcome == OUTCOME_EXISTS;
		has_waited |= item->outcome == OUTCOME_NOT_DONE && item->on_file == ON_FILE_SIBLING;
	}
	return has_stored && has_waited;
}

static int people_learn(struct people *people, const struct item *item, struct person *person)
{
	const bool differs = !strcmp(item->reason, bm_error_reason(BM_EFACESDIFFER));

	/* The service names an open case of the subject only if the face has matched. */
	person->has_held_match |= item->outcome == OUTCOME_REFER &&
				  !strcmp(item->reason, bm_error_reason(BM_EEARLIER));
	person->referred += item->outcome == OUTCOME_REFER && differs;
	if (item->outcome != OUTCOME_CREATED && item->outcome != OUTCOME_EXISTS &&
	    item->outcome != OUTCOME_OUTDATED)
		return 0;
	person->mixed += differs;
	if (person->stored++ || !person->is_new)
		return 0;
	return fprintf(people->firsts, "%s%c%s%c", item->subject, 0, item->file, 0) < 0 ? BM_EIO
											: 0;
}

static bool people_has_match(const struct person *person)
{
	return person->stored > person->mixed + 1 || person->has_held_match;
}

/*
 * Returns how many of a person's files may be sent before their answers are known. A new person's
 * go one by one until one matches, so that a stranger's case does not hold a match up.
 */
static size_t people_allowance(const struct person *person)
{
	if (!person->stored && !person->referred)
		return 1;
	if (!person->is_new || !person->stored || person->mixed || people_has_match(person))
		return SIZE_MAX;
	return person->referred < PEOPLE_ENOUGH;
}

static bool people_release(const struct person *person, const struct people_row *rows, size_t n)
{
	const size_t allowance = people_allowance(person);
	size_t released = 0;

	for (size_t i = 0; i < n; i++) {
		struct item *item = rows[i].item;

		if (!allowance)
			item_end(item, OUTCOME_SKIPPED, "SUBJECT_MIXED",
				 "not sent, because the files of %s seem to show different people",
				 item->subject);
		item->waits = released == allowance;
		released += item->outcome == OUTCOME_NOT_DONE && !item->waits;
	}
	return released;
}

/* The rows are those of one person. */
static int people_advance(struct people *people, struct people_row *rows, size_t n, bool *any)
{
	struct person person;
	off_t place;
	int error = people_find(people, rows->item->subject, &person, &place);

	if (error == BM_ENOREFERENCE) {
		person.is_new = people_is_new(rows, n);
		people->n++;
		error = 0;
	}
	for (size_t i = 0; !error && i < n; i++) {
		if (rows[i].is_learnt || rows[i].item->outcome == OUTCOME_NOT_DONE)
			continue;
		rows[i].is_learnt = true;
		error = people_learn(people, rows[i].item, &person);
	}
	if (error)
		return error;
	*any |= people_release(&person, rows, n);
	errno = ENOSPC;
	return pwrite(fileno(people->table), &person, sizeof(person), place) == sizeof(person)
		       ? 0
		       : BM_EIO;
}

int people_next_round(struct people *people, bool *any)
{
	struct people_row *rows = people->rows;
	int error = 0;

	*any = false;
	for (size_t begin = 0, end = 0; !error && begin < people->n_rows; begin = end) {
		bool is_open = false;

		for (; end < people->n_rows &&
		       !strcmp(rows[end].item->subject, rows[begin].item->subject);
		     end++)
			is_open |= !rows[end].is_learnt;
		if (is_open)
			error = people_advance(people, rows + begin, end - begin, any);
	}
	return error;
}

/*
 * If the service stores other faces, it reports only those that are clearly not the subject's. A
 * file that it has stored in silence is then no proof of a match, so the majority decides.
 */
static bool people_is_mixed(const struct person *person)
{
	return person->mixed + person->referred >= PEOPLE_SEVERAL &&
	       (!people_has_match(person) || 2 * person->mixed >= person->stored);
}

int people_each_mixed(struct people *people,
		      int (*visit)(void *ctx, const char *subject, const char *first_file,
				   const struct person *person),
		      void *ctx)
{
	char *subject = NULL, *file = NULL;
	size_t subject_room = 0, file_room = 0;
	int error = fseek(people->firsts, 0, SEEK_SET) ? BM_EIO : 0;

	while (!error && getdelim(&subject, &subject_room, 0, people->firsts) > 0 &&
	       getdelim(&file, &file_room, 0, people->firsts) > 0) {
		struct person person;
		off_t place;

		error = people_find(people, subject, &person, &place);
		if (!error && people_is_mixed(&person))
			error = visit(ctx, subject, file, &person);
	}
	free(subject);
	free(file);
	return error ?: feof(people->firsts) ? 0 : BM_EIO;
}
