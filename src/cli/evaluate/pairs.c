/* Turns the rows of the list into pairs. */
#include <time.h>

#include "base/text/date.h"
#include "base/text/id_form.h"
#include "base/text/spelling.h"
#include "cli/core/folder.h"
#include "evaluation.h"

#define PAIRS_DAY_S 86400

/* The texts of a pair that are not in its row. */
struct pairs_texts {
	char frames[SPELLING_MAX], age[16], months[3][16];
};

static void pairs_add_frame(struct pair *pair, const char *file)
{
	if (*file && pair->n_frames < POLICY_MAX_FRAMES)
		pair->cells[pair_frame_cell(pair->n_frames++)] = file;
}

static void pairs_read_files(const struct roster_row *row, struct pair *pair,
			     char room[SPELLING_MAX])
{
	char *rest = room, *file;

	snprintf(room, SPELLING_MAX, "%s", row->written[ROSTER_FILE]);
	while ((file = strsep(&rest, "|;\r\n"))) {
		for (size_t len = strlen(file); len && file[len - 1] == ' '; len--)
			file[len - 1] = '\0';
		pairs_add_frame(pair, file + strspn(file, " "));
	}
	for (size_t i = 1; i < POLICY_MAX_FRAMES; i++)
		pairs_add_frame(pair, row->written[pair_frame_cell(i)]);
	pair->cells[ROSTER_REFERENCE] = row->written[ROSTER_REFERENCE];
	if (!pair->n_frames || !*pair->cells[ROSTER_REFERENCE])
		pair_skip(pair, "FILE_MISSING", "the row names no %s",
			  pair->n_frames ? "reference" : "capture");
}

static int pairs_count_years(time_t from, time_t to)
{
	struct tm a, b;

	if (!localtime_r(&from, &a) || !localtime_r(&to, &b))
		return -1;
	return b.tm_year - a.tm_year - (32 * b.tm_mon + b.tm_mday < 32 * a.tm_mon + a.tm_mday);
}

/* Both ages count at the capture, so an old log is judged as on its own day. */
static void pairs_read_ages(const struct roster_row *row, struct pair *pair, char room[16])
{
	const int64_t captured_s = row->dated ? row->captured_s : time(NULL);
	const char *stated = row->plain[ROSTER_AGE];
	double age = pairs_count_years(row->born_s, captured_s);

	pair->age = pair->reference_days = -1;
	if (*row->plain[ROSTER_ISSUED] && row->issued_s > captured_s + PAIRS_DAY_S)
		pair_skip(pair, "DATE_INVALID", "the reference's date \"%s\" is after the capture",
			  row->plain[ROSTER_ISSUED]);
	else if (*row->plain[ROSTER_ISSUED])
		pair->reference_days =
			(int)((date_local_clock(captured_s) + 1 - date_local_clock(row->issued_s)) /
			      PAIRS_DAY_S);
	/* A text like "18 to 29" names a group, and states no age. */
	if (*stated ? !words_number(stated, &age) : !*row->plain[ROSTER_BORN])
		return;
	if (age < 0 || age > POLICY_MAX_AGE) {
		pair_skip(pair, "AGE_INVALID", "the age is %g; it must be from 0 to %d", age,
			  POLICY_MAX_AGE);
		return;
	}
	pair->age = (int)age;
	snprintf(room, 16, "%d", pair->age);
	pair->cells[ROSTER_AGE] = room;
}

/* The results by a column of dates are shown by month. */
static void pairs_name_month(struct pair *pair, size_t cell, time_t at, char room[16])
{
	struct tm day;

	if (*pair->cells[cell] && localtime_r(&at, &day) && strftime(room, 16, "%Y-%m", &day))
		pair->cells[cell] = room;
}

/* Returns whether the cell says anything. */
static bool pairs_read_label(const struct evaluation *e, struct pair *pair, size_t cell)
{
	const enum word word = words_impostor(pair->cells[cell], cell == ROSTER_IMPOSTOR);

	pair->is_impostor |= word == WORD_YES;
	if (word == WORD_UNKNOWN)
		pair_skip(pair, "LABEL_INVALID",
			  "\"%.40s\" under \"%.40s\" does not say whether this is an impostor; "
			  "write yes or no, or turn the column off with --column=%s=",
			  pair->cells[cell], roster_heading(e->roster, cell),
			  roster_name(e->roster, cell));
	return word != WORD_NONE;
}

/* Spellings of one id are one person. The gallery's pattern does not apply: a log may have
 * pseudonyms. */
static uint64_t pairs_name_person(const struct side *side, const struct pair *pair)
{
	const char *subject = pair->cells[ROSTER_SUBJECT];
	char id[SPELLING_MAX];

	if (!*subject)
		return words_checksum(pair->cells[ROSTER_REFERENCE]);
	snprintf(id, sizeof(id), "%s", subject);
	return words_checksum(id_rule_apply(&side->ids, id) ? id : subject);
}

static int pairs_visit(void *ctx, const struct roster_row *row)
{
	struct evaluation *e = ctx;
	struct pair pair = {.row = row->number};
	struct pairs_texts texts;
	bool is_labelled;

	if (folder_interrupted())
		return BM_ECANCELLED;
	for (size_t i = 0; i < PAIR_CELLS; i++)
		pair.cells[i] = i < CSV_MAX_WANTED ? row->plain[i] : "";
	if (row->fault)
		pair_skip(&pair, roster_reason(row->fault), "%s", row->message);
	pairs_read_files(row, &pair, texts.frames);
	pairs_read_ages(row, &pair, texts.age);
	is_labelled = pairs_read_label(e, &pair, ROSTER_IMPOSTOR);
	is_labelled |= pairs_read_label(e, &pair, ROSTER_SAME);
	if (*pair.fault)
		return pair_sort_by_row(e->done, &pair);
	pairs_name_month(&pair, ROSTER_CAPTURED, row->captured_s, texts.months[0]);
	pairs_name_month(&pair, ROSTER_ISSUED, row->issued_s, texts.months[1]);
	pairs_name_month(&pair, ROSTER_BORN, row->born_s, texts.months[2]);
	pair.former = words_passed(pair.cells[ROSTER_FORMER], &e->cli->options);
	pair.person = pairs_name_person(e->sides, &pair);
	if (*pair.cells[ROSTER_TRANSACTION])
		pair.transaction = words_checksum(pair.cells[ROSTER_TRANSACTION]);
	e->n_waiting++;
	e->unlabelled += !is_labelled;
	return columns_survey(e, &pair) ?: pair_sort_by_person(e->waiting, &pair);
}

int pairs_read(struct evaluation *e)
{
	return roster_each(e->roster, pairs_visit, e) ?: columns_settle(e);
}
