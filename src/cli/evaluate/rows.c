/* Goes through the results in the order of the list. */
#include <inttypes.h>

#include "base/text/spelling.h"
#include "evaluation.h"
#include "policy/step/step.h"

static bool rows_sides_differ(const struct result *a, const struct result *b)
{
	return a->decision != b->decision ||
	       (result_ends_through(a) != result_ends_through(b) &&
		(a->step == NEXT_STEP(GO_ON) || b->step == NEXT_STEP(GO_ON)));
}

static bool rows_is_listed(const struct evaluation *e, const struct pair *pair,
			   enum listing_kind kind)
{
	const bool passes = result_passes(pair->results);

	if (*pair->fault)
		return kind == LISTING_SKIPPED;
	switch (kind) {
	case LISTING_FORMER:
		return pair->former_differs;
	case LISTING_SECOND:
		return e->n_sides > 1 && rows_sides_differ(&pair->results[0], &pair->results[1]);
	case LISTING_IMPOSTORS:
		return pair->is_impostor && passes;
	case LISTING_STRANGERS:
		return pair->results->crossed_rows[CROSSING_STRANGER];
	case LISTING_MISLABELLED:
		return pair->results->is_mislabelled;
	case LISTING_SUSPECTS:
		return pair->results->crossed_rows[CROSSING_SUSPECT];
	case LISTING_STOPPED:
		return !pair->is_impostor && !passes;
	default:
		return false;
	}
}

static int rows_list(struct evaluation *e, const struct pair *pair, struct bytes packed)
{
	for (enum listing_kind kind = LISTING_FORMER; kind < LISTINGS; kind++) {
		struct listing *listing = &e->listings[kind];

		if (!rows_is_listed(e, pair, kind) || ++listing->all > LISTING_ROWS)
			continue;
		listing->rows[listing->n] = pair_copy(packed, &e->arena);
		if (!listing->rows[listing->n++])
			return BM_ENOMEM;
	}
	return 0;
}

static void rows_write_header(const struct evaluation *e, FILE *out)
{
	fputs(CSV_BYTE_ORDER_MARK
	      "row,subject,capture,reference,impostor,decision,reason,score,strangers_matched,",
	      out);
	if (e->n_sides > 1)
		fputs("second_decision,second_reason,second_score,second_strangers_matched,second_"
		      "differs,",
		      out);
	fputs("former,former_differs,", out);
	/* The prefix keeps a heading like "score" apart from ours. */
	for (size_t i = 0; i < e->n_columns; i++) {
		char heading[SPELLING_MAX];

		snprintf(heading, sizeof(heading), "by_%s", e->columns[i].heading);
		csv_write_text(out, heading, ',');
	}
	fprintf(out, "message,step,traveller,%sprobably_mislabelled\r\n",
		e->n_sides > 1 ? "second_step,second_traveller," : "");
}

static void rows_write_result(const struct pair *pair, const struct result *result, FILE *out)
{
	if (*pair->fault) {
		fprintf(out, "SKIPPED,%s,,,", pair->fault);
		return;
	}
	fprintf(out, "%s,%s,",
		!result->decision ? "ERROR"
				  : enum_text(&biomatch__v1__decision__descriptor,
					      (int)result->decision, "DECISION_"),
		result->decision == BIOMATCH__V1__DECISION__DECISION_NO_MATCH ? "" : result->stop);
	if (result->band)
		fprintf(out, "%.4f", (double)result->score);
	fprintf(out, ",%" PRIu32 ",", result->strangers);
}

static void rows_write_pair(const struct evaluation *e, const struct pair *pair, FILE *out)
{
	fprintf(out, "%" PRIu64 ",", pair->row);
	csv_write_text(out, pair->cells[ROSTER_SUBJECT], ',');
	csv_write_text(out, pair->cells[ROSTER_FILE], ',');
	csv_write_text(out, pair->cells[ROSTER_REFERENCE], ',');
	fputs(pair->is_impostor ? "yes," : ",", out);
	for (size_t side = 0; side < e->n_sides; side++)
		rows_write_result(pair, &pair->results[side], out);
	if (e->n_sides > 1)
		fputs(rows_is_listed(e, pair, LISTING_SECOND) ? "yes," : ",", out);
	csv_write_text(out, pair->cells[ROSTER_FORMER], ',');
	fputs(rows_is_listed(e, pair, LISTING_FORMER) ? "yes," : ",", out);
	for (size_t i = 0; i < e->n_columns; i++)
		csv_write_text(out, pair->cells[e->columns[i].cell], ',');
	csv_write_text(out, pair->message, ',');
	for (const struct result *r = pair->results; r < pair->results + e->n_sides; r++)
		fprintf(out, "%s,%s,",
			r->step ? enum_text(&biomatch__v1__step__descriptor, (int)r->step, "STEP_")
				: "",
			r->traveller);
	fputs(pair->results->is_mislabelled ? "yes\r\n" : "\r\n", out);
}

int rows_write(struct evaluation *e, FILE *out)
{
	const uint8_t *key;
	struct bytes packed;
	struct pair pair;
	int error;

	rows_write_header(e, out);
	while (!(error = sorter_next(e->done, &key, &packed)) && key) {
		pair_unpack(packed, &pair);
		rows_write_pair(e, &pair, out);
		if (!*pair.fault && pair.former == WORD_UNKNOWN && !e->unknown_former++)
			text_clean(pair.cells[ROSTER_FORMER], e->unknown_word,
				   sizeof(e->unknown_word));
		error = rows_list(e, &pair, packed);
		if (error)
			break;
	}
	return error;
}
