/* Prints results for people: safe texts, tables, reasons, reports and receipts. */
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uniwidth.h>

#include "base/bytes.h"
#include "base/text/spelling.h"
#include "base/unicode.h"
#include "cli/cli.h"

#define TABLE_COLUMNS_MAX 32
#define CELL_MAX          160
#define FACT_WIDTH        13
#define SHA256_LEN        32

struct table {
	size_t columns, cells, room;
	char (*cell)[CELL_MAX];
};

size_t text_control(const char *text)
{
	uint32_t code;
	const size_t len =
		unicode_read((struct bytes){(const uint8_t *)text, strnlen(text, 4)}, &code);

	return unicode_is_control(code) ? len : 0;
}

void text_clean(const char *text, char *out, size_t room)
{
	size_t n = 0;

	while (*text && n + 1 < room) {
		size_t control = text_control(text);

		out[n++] = control ? '?' : *text;
		text += control ? control : 1;
	}
	/* Not half a character at the end. */
	while (n && *text && ((unsigned char)out[n - 1] & 0xc0) == 0x80)
		n--;
	if (n && *text && (unsigned char)out[n - 1] >= 0xc0)
		n--;
	out[n] = '\0';
}

const char *text_id(const char *id, char out[TEXT_ID_LEN])
{
	char cause[SPELLING_CAUSE_LEN], *p;

	if (!spelling_is_odd(id, cause))
		return id;
	p = stpcpy(out, "$'");
	for (; *id && p + sizeof("\\xff'") <= out + TEXT_ID_LEN; id++) {
		const unsigned char c = (unsigned char)*id;

		p += sprintf(p, c < ' ' || c > '~' || c == '\'' || c == '\\' ? "\\x%02x" : "%c", c);
	}
	strcpy(p, "'");
	return out;
}

/* Returns the columns that a text takes on a terminal. */
static size_t print_text_width(const char *text)
{
	return (size_t)u8_strwidth((const uint8_t *)text, UNICODE_UTF8);
}

struct table *table_new(size_t columns)
{
	struct table *table = calloc(1, sizeof(*table));

	assert(columns <= TABLE_COLUMNS_MAX);
	if (table)
		table->columns = columns;
	return table;
}

void table_free(struct table *table)
{
	if (table)
		free(table->cell);
	free(table);
}

static bool print_table_reserve(struct table *table)
{
	size_t want = table->cells + table->columns;
	void *larger;

	if (want <= table->room)
		return true;
	larger = realloc(table->cell, 2 * want * sizeof(*table->cell));
	if (!larger)
		return false;
	table->cell = larger;
	table->room = 2 * want;
	return true;
}

void table_add(struct table *table, ...)
{
	va_list args;

	if (!table || !print_table_reserve(table))
		return;
	va_start(args, table);
	for (size_t i = 0; i < table->columns; i++) {
		const char *text = va_arg(args, const char *);

		text_clean(text ? text : "", table->cell[table->cells++], CELL_MAX);
	}
	va_end(args);
}

static size_t print_column_width(const struct table *table, size_t column)
{
	size_t width = 0;

	for (size_t i = column; i < table->cells; i += table->columns) {
		size_t w = print_text_width(table->cell[i]);

		width = w > width ? w : width;
	}
	return width;
}

void table_print(struct table *table)
{
	size_t widths[TABLE_COLUMNS_MAX] = {0};

	if (!table || !table->columns)
		return;
	for (size_t column = 0; column < table->columns; column++)
		widths[column] = print_column_width(table, column);
	for (size_t i = 0; i < table->cells; i++) {
		size_t column = i % table->columns;
		bool last = column + 1 == table->columns;
		size_t pad = last ? 0 : widths[column] - print_text_width(table->cell[i]) + 2;

		printf("%s%*s%s", table->cell[i], (int)pad, "", last ? "\n" : "");
	}
}

void print_lines(const char *text, FILE *out)
{
	char line[1024], clean[1024];

	for (const char *end; text; text = end ? end + 1 : NULL) {
		end = strstr(text, "\n  ");
		snprintf(line, sizeof(line), "%.*s",
			 (int)(end ? (size_t)(end - text) : strlen(text)), text);
		text_clean(line, clean, sizeof(clean));
		fprintf(out, "%s%s", clean, end ? "\n" : "");
	}
}

void print_fact(const char *name, const char *format, ...)
{
	char text[2048], clean[2048]; /* an officer's note has up to 2,000 bytes */
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	text_clean(text, clean, sizeof(clean));
	printf("%-*s %s\n", FACT_WIDTH - 1, name, clean);
}

const char *enum_text(const ProtobufCEnumDescriptor *type, int value, const char *prefix)
{
	const ProtobufCEnumValue *known = protobuf_c_enum_descriptor_get_value(type, value);
	size_t skip = strlen(prefix);

	if (!known)
		return "?";
	return strncmp(known->name, prefix, skip) ? known->name : known->name + skip;
}

static const char *print_band_text(Biomatch__V1__ScoreBand band)
{
	return enum_text(&biomatch__v1__score_band__descriptor, (int)band, "SCORE_BAND_");
}

const char *reason_text(const char *reason)
{
	for (int code = -1; code > BM_EINTERNAL; code--) {
		if (!strcmp(bm_error_reason(code), reason))
			return bm_error_text(code);
	}
	return "";
}

void print_reason(const char *name, Biomatch__V1__Reason reason)
{
	const char *word = enum_text(&biomatch__v1__reason__descriptor, (int)reason, "REASON_");
	const char *text = reason_text(word);

	if (reason != BIOMATCH__V1__REASON__REASON_UNSPECIFIED)
		print_fact(name, "%s%s%s", word, *text ? ": " : "", text);
}

void print_hint(const Biomatch__V1__Hint *hint)
{
	if (hint && hint->n_texts)
		print_fact("hint", "%s", hint->texts[0]->text);
}

/* Calibrations begin at this false match rate. */
#define PRINT_LARGEST_FMR 0.1

/* A score beyond an end of the calibration has the rate of that end, which is only a bound. */
void print_raw(const Biomatch__V1__RawScore *raw)
{
	if (raw && raw->fmr >= PRINT_LARGEST_FMR)
		print_fact("score", "%.4f, threshold %.4f, usual for a stranger",
			   (double)raw->score, (double)raw->threshold);
	else if (raw)
		print_fact("score", "%.4f, threshold %.4f, reached by %s%.1e of strangers",
			   (double)raw->score, (double)raw->threshold,
			   raw->score >= raw->threshold ? "at most " : "", raw->fmr);
	if (raw && raw->deduction > 0)
		print_fact("neighbours", "explain %.4f of the score; the threshold includes that",
			   (double)raw->deduction);
}

const char *share_text(const Biomatch__V1__MeasuredShare *share, const char *none, char out[64])
{
	if (!share)
		return none;
	snprintf(out, 64, "%.3g %% (%.3g to %.3g)", 100 * share->rate, 100 * share->low,
		 100 * share->high);
	return out;
}

void print_basis(const Biomatch__V1__MatchBasis *basis, const char *rate_name)
{
	if (!basis)
		return;
	print_fact("strictness", "%s %g, calibration %s", rate_name, basis->target_rate,
		   basis->calibration_id);
	if (basis->small_gallery)
		print_fact("", "stricter than that, by the rule for small galleries");
	if (basis->refer_rate > 0)
		print_fact("refers up to", "%s %g", rate_name, basis->refer_rate);
	print_fact("compared", "%llu, model %s", (unsigned long long)basis->compared, basis->model);
}

static void print_liveness(const Biomatch__V1__Liveness *liveness)
{
	if (liveness && liveness->raw)
		print_fact("live", "%s: %.3f, threshold %.3f", liveness->live ? "yes" : "no",
			   (double)liveness->raw->score, (double)liveness->raw->threshold);
	else if (liveness && liveness->too_close)
		print_fact("live", "not judged: the picture is only %.1f times the face",
			   (double)liveness->room);
	else if (liveness && *liveness->not_judged)
		print_fact("live", "not judged: %s", liveness->not_judged);
	else if (liveness)
		print_fact("live", "%s%s", liveness->live ? "yes" : "no",
			   strcmp(liveness->judged_by, "camera") != 0 ? "" : ", says the camera");
}

/* What was asked of the picture and is not met. */
static void print_checks(const Biomatch__V1__ProbeReport *report)
{
	for (size_t i = 0; i < report->n_checks; i++) {
		const Biomatch__V1__QualityCheck *check = report->checks[i];

		if (check->value < check->minimum)
			print_fact(i ? "" : "to mend", "%s is %u, needs %u",
				   enum_text(&biomatch__v1__quality_component__descriptor,
					     (int)check->component, "QUALITY_COMPONENT_"),
				   check->value, check->minimum);
	}
}

void print_report(const char *name, const Biomatch__V1__ProbeReport *report)
{
	if (!report || !report->width)
		return;
	if (!report->n_faces) {
		print_fact(name, "%ux%u, no face", report->width, report->height);
		return;
	}
	print_fact(name, "%ux%u, %zu face%s, %.0f pixels between the eyes", report->width,
		   report->height, report->n_faces, report->n_faces == 1 ? "" : "s",
		   (double)report->faces[0]->inter_eye_distance);
	if (report->turned)
		print_fact("", "turned by %u degrees to be upright", report->turned);
	print_liveness(report->liveness);
	print_checks(report);
}

void print_times(const Biomatch__V1__StageTimes *t, int64_t elapsed_us)
{
	if (t)
		print_fact("times (ms)",
			   "queue %.1f  decode %.1f  detect %.1f  align %.1f  embed %.1f  "
			   "match %.1f  round trip %.1f",
			   t->queue_us / 1e3, t->decode_us / 1e3, t->detect_us / 1e3,
			   t->align_us / 1e3, t->embed_us / 1e3, t->match_us / 1e3,
			   (double)elapsed_us / 1e3);
}

void receipt_format(const Biomatch__V1__Receipt *receipt, char out[RECEIPT_LEN + 1])
{
	char hash[2 * SHA256_LEN + 1];

	*out = '\0';
	if (!receipt || receipt->hash.len != SHA256_LEN)
		return;
	bytes_to_hex(receipt->hash.data, SHA256_LEN, hash);
	snprintf(out, RECEIPT_LEN + 1, "%llu:%s", (unsigned long long)receipt->sequence, hash);
}

void print_further(bool faces_differ, uint32_t superseded)
{
	if (superseded)
		print_fact("superseded", "%u", superseded);
	if (faces_differ)
		print_fact("warning", "FACES_DIFFER: the face is not the one that the subject had");
}

void print_receipt(const Biomatch__V1__Receipt *receipt)
{
	char text[RECEIPT_LEN + 1];

	receipt_format(receipt, text);
	if (*text)
		print_fact("receipt", "%s", text);
}

#define BAND(name) BIOMATCH__V1__SCORE_BAND__SCORE_BAND_##name

/*
 * Returns NULL if there is nothing to explain. Only a terminal gets an explanation, because scripts
 * cut the band from its line or its column, and may take the last line for a candidate.
 */
static const char *print_band_meaning(Biomatch__V1__ScoreBand band)
{
	static const char *const meanings[] = {
		[BAND(STRANGER)] = "as unlike as two strangers usually are",
		[BAND(BELOW)] = "more alike than strangers usually are, but below the threshold",
		[BAND(ABOVE)] = "above the threshold, but less alike than is usual for one person",
		[BAND(MATE)] = "as alike as two pictures of one person usually are",
	};

	return (unsigned)band <= BAND(MATE) && isatty(STDOUT_FILENO) ? meanings[band] : NULL;
}

void print_band(Biomatch__V1__ScoreBand band)
{
	const char *meaning = print_band_meaning(band);

	if (band != BAND(UNSPECIFIED))
		print_fact("band", "%s", print_band_text(band));
	if (meaning)
		print_fact("", "%s", meaning);
}

/* Explains each band of a table of candidates once. */
static void print_band_legend(Biomatch__V1__Candidate *const *candidates, size_t n)
{
	unsigned explained = 0;

	for (size_t i = 0; i < n; i++) {
		const Biomatch__V1__ScoreBand band = candidates[i]->band;
		const char *meaning = print_band_meaning(band);

		if (!meaning || explained >> band & 1)
			continue;
		printf("%s%s: %s\n", explained ? "" : "\n", print_band_text(band), meaning);
		explained |= 1u << band;
	}
}

void print_candidates(Biomatch__V1__Candidate *const *candidates, size_t n)
{
	struct table *table = table_new(6);

	table_add(table, "rank", "gallery", "subject", "encounter", "band", "score", NULL);
	for (size_t i = 0; i < n; i++) {
		const Biomatch__V1__Candidate *c = candidates[i];
		char rank[24], score[16] = "-", id[TEXT_ID_LEN];

		snprintf(rank, sizeof(rank), "%zu", i + 1);
		if (c->raw)
			snprintf(score, sizeof(score), "%.4f", (double)c->raw->score);
		table_add(table, rank, c->gallery, text_id(c->subject_id, id), c->encounter_id,
			  c->band ? print_band_text(c->band) : "-", score, NULL);
	}
	if (n)
		table_print(table);
	table_free(table);
	print_band_legend(candidates, n);
}

void print_coverage(struct cli *cli, const Biomatch__V1__Coverage *coverage)
{
	char text[1024];
	uint64_t sum;

	if (!coverage || !coverage->incomplete)
		return;
	text_clean(coverage->text, text, sizeof(text));
	sum = bytes_checksum(text, strlen(text));
	if (sum != cli->told_coverage)
		fprintf(stderr, "biomatch: the answer may be incomplete. %s\n", text);
	cli->told_coverage = sum;
}

void print_complete_from(const char *answer, const Google__Protobuf__Timestamp *from)
{
	char text[32];

	if (!from)
		return;
	time_format(from, text);
	fprintf(stderr, "biomatch: the %s is complete only from %s on\n", answer, text);
}
