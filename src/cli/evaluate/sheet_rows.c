/* The page's listings of single rows. */
#include <inttypes.h>

#include "base/base64.h"
#include "cli/core/folder.h"
#include "cli/launch/launch.h"
#include "cli/report/chart.h"
#include "evaluation.h"

/* The first rows of each listing have pictures. Longer listings are folded. */
#define SHEET_PICTURED 25
#define SHEET_PIXELS   256
#define SHEET_BLOCK    3072

static void sheet_base64(FILE *out, const char *data, size_t len)
{
	char text[BASE64_TEXT_SIZE(SHEET_BLOCK)];

	for (size_t at = 0; at < len; at += SHEET_BLOCK) {
		const struct bytes block = {(const uint8_t *)data + at,
					    len - at < SHEET_BLOCK ? len - at : SHEET_BLOCK};

		base64_encode(block, BASE64_PADDED, text);
		fputs(text, out);
	}
}

/* The page gets a small copy without metadata, which a browser can show whatever the file's format.
 */
static void sheet_picture(const struct evaluation *e, const struct pair *pair, size_t cell,
			  FILE *out)
{
	struct pair copy = *pair;
	struct probe file;
	size_t len;
	char *bmp;

	if (folder_interrupted() || !pair_read_file(&copy, e->folder, cell, &file))
		return;
	if (!child_preview((struct bytes){file.data, file.len}, SHEET_PIXELS, &bmp, &len)) {
		fprintf(out, "<img alt=%s src=\"data:image/bmp;base64,",
			cell == ROSTER_FILE ? "capture" : "reference");
		sheet_base64(out, bmp, len);
		fputs("\">", out);
	}
	free(bmp);
	probe_free(&file);
}

static void sheet_name_result(const struct result *result, FILE *out)
{
	funnel_page_reason(out, result_name(result));
	if (result->step)
		return;
	fputs(", but the gate ended earlier: ", out);
	funnel_page_reason(out, result->traveller);
}

static void sheet_result(const struct pair *pair, enum listing_kind kind, FILE *out)
{
	if (*pair->fault)
		funnel_page_reason(out, pair->fault);
	else
		sheet_name_result(pair->results, out);
	fputs(pair->is_impostor ? " (impostor)" : "", out);
	if (!*pair->message)
		funnel_page_explanation(out, result_name(pair->results));
	fputs("<small class=means>", out);
	if (kind == LISTING_FORMER) {
		fputs("Formerly: ", out);
		plot_escape(out, pair->cells[ROSTER_FORMER]);
	} else if (kind == LISTING_SECOND) {
		fputs("Second run: ", out);
		sheet_name_result(&pair->results[1], out);
	}
	if (*pair->message && (kind == LISTING_FORMER || kind == LISTING_SECOND))
		fputs("<br>", out);
	plot_escape(out, pair->message);
	fputs("</small>", out);
}

static void sheet_row(const struct evaluation *e, enum listing_kind kind, size_t at, FILE *out)
{
	const struct pair *pair = e->listings[kind].rows[at];
	size_t cells[2] = {ROSTER_FILE};
	const uint64_t other = listing_other_row(kind, pair, &cells[1]);

	fprintf(out, "<tr><td>%" PRIu64, pair->row);
	for (size_t i = 0; i < 2; i++) {
		fputs("<td>", out);
		if (e->cli->options.pictures && at < SHEET_PICTURED && !*pair->fault)
			sheet_picture(e, pair, cells[i], out);
		plot_escape(out, pair->cells[cells[i]]);
	}
	fputs("<td>", out);
	if (other)
		fprintf(out, "Matches row %" PRIu64, other);
	else
		sheet_result(pair, kind, out);
	fputc('\n', out);
}

void sheet_listing(const struct evaluation *e, enum listing_kind kind, FILE *out)
{
	const struct listing *listing = &e->listings[kind];
	char count[32];

	if (!listing->n)
		return;
	chart_count(listing->all, count);
	fprintf(out, "<section class=long><h2>%s</h2>\n<p>%s</p>\n<details%s><summary>",
		listing_words[kind].title, listing_words[kind].text,
		listing->n <= SHEET_PICTURED ? " open" : "");
	if (listing->all > listing->n)
		fprintf(out, "The first %zu of %s rows; the CSV file has every row", listing->n,
			count);
	else
		fprintf(out, "%s row%s", count, listing->n == 1 ? "" : "s");
	fputs("</summary>\n<table "
	      "class=rows><thead><tr><th>Row<th>Capture<th>Reference<th>Result</thead><tbody>\n",
	      out);
	for (size_t i = 0; i < listing->n; i++)
		sheet_row(e, kind, i, out);
	fputs("</tbody></table></details></section>\n", out);
}
