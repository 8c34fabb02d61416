/* Reads a list of officers, and checks each row against the policy and the other rows. */
#include <ctype.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/text/csv.h"
#include "base/text/spelling.h"
#include "cli/core/headings.h"
#include "cli/core/subject_cell.h"
#include "policy/posts.h"
#include "staff.h"

enum { STAFF_NAME, STAFF_ID, STAFF_RANK, STAFF_SENIOR, STAFF_SITE, STAFF_COLUMNS };

static const char *const staff_headings[STAFF_COLUMNS][12] = {
	{"name", "officer", "full name", "officer name", "姓名", "中文姓名"},
	{"staff-id", "staff no", "staff number", "service number", "employee id", "upn", "職員編號",
	 "員工編號", "职员编号", "员工编号"},
	{"rank", "職級", "职级"},
	{"senior", "主管"},
	{"site", "location", "control point", "地點", "地点", "管制站"},
};

void staff_refuse(struct staff_row *row, const char *format, ...)
{
	char text[2 * sizeof(row->fault)];
	va_list args;

	if (*row->fault)
		return;
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	text_clean(text, row->fault, sizeof(row->fault));
}

static bool staff_is_among(const char *text, const char *const *words)
{
	while (*words && strcasecmp(text, *words) != 0)
		words++;
	return *words;
}

/* Returns whether a cell is a sum, as in "Lo Wu Total", or a remark. Sum is also part of names. */
static bool staff_is_summary(const char *name)
{
	static const char *const whole[] = {"sum", "count", "average", "all",  "vacant",
					    "n/a", "tbc",   "tbd",     "空缺", NULL};
	static const char *const words[] = {"total", "totals", "subtotal", "headcount", NULL};
	static const char *const parts[] = {":",    "合計", "合计", "總計", "总计", "小計",
					    "小计", "共計", "共计", "總數", "总数", "人數",
					    "人数", "合共", "汇总", NULL};
	static const char between[] = " 0123456789!\"#$%&'()*+,-./;<=>@[\\]^_`{|}~";
	char copy[SPELLING_MAX], *rest;
	const char *word;

	for (const char *const *part = parts; *part; part++) {
		if (strstr(name, *part))
			return true;
	}
	snprintf(copy, sizeof(copy), "%s", name);
	word = strtok_r(copy, between, &rest);
	if (!word || staff_is_among(name, whole))
		return true;
	while (word && !staff_is_among(word, words))
		word = strtok_r(NULL, between, &rest);
	return word;
}

static void staff_read_name(struct staff_row *row, const char *name)
{
	text_clean(name, row->person.name, sizeof(row->person.name));
	if (!*name)
		staff_refuse(row, "the row has no name");
	else if (strlen(name) >= sizeof(row->person.name))
		staff_refuse(
			row,
			"the name is longer than 64 bytes, or 21 Chinese characters; shorten it");
	else if (strchr(name, '?') || strstr(name, "\xef\xbf\xbd"))
		staff_refuse(row, "the name has lost characters; save the list as CSV UTF-8");
	else if (strchr("#=", *name))
		staff_refuse(row,
			     "the name is a formula or its error; write the name into the cell");
	else if (staff_is_summary(name))
		staff_refuse(row, "this looks like a total or a remark; remove the row, or write "
				  "the person's full name");
}

static void staff_read_id(struct staff_row *row, const char *id)
{
	char message[256];

	if (!*id)
		return;
	if (subject_cell_is_spoilt(id, false, message, sizeof(message)))
		staff_refuse(row, "the staff id is wrong: %s", message);
	else if (!cert_staff_id_valid(id))
		staff_refuse(row,
			     "the staff id \"%.64s\" must be up to 255 characters of ASCII, "
			     "without spaces, $ and /",
			     id);
	else
		text_clean(id, row->person.staff_id, sizeof(row->person.staff_id));
}

/* A title stays in the certificate, so that its rank follows the policy. */
static void staff_read_rank(const struct staff *staff, struct staff_row *row, const char *title,
			    const char *senior)
{
	static const char *const yes[] = {"yes", "y", "true", "1", "x", "senior", "是", "✓", NULL};
	static const char *const no[] = {"", "no", "n", "false", "0", "-", "否", NULL};
	bool is_senior = staff_is_among(senior, yes);
	uint32_t rank;

	if (!is_senior && !staff_is_among(senior, no))
		staff_refuse(row, "\"%.64s\" in the column senior is neither yes nor no", senior);
	if (strlen(title) < sizeof(row->person.title) &&
	    policy_read_rank(staff->run.policy, title, &rank)) {
		text_clean(title, row->person.title, sizeof(row->person.title));
	} else if (!*title || !strcasecmp(title, "senior")) {
		rank = is_senior || *title ? staff->senior_rank : staff->senior_rank > 1;
		snprintf(row->person.title, sizeof(row->person.title), "%u", rank);
	} else {
		staff_refuse(
			row,
			"the rank \"%.64s\" is neither a number from 0 to 99 nor in the policy's "
			"ranks; add it there, or ignore the column with --column=rank=",
			title);
		return;
	}
	if (*senior && is_senior != (rank >= staff->senior_rank))
		staff_refuse(row,
			     "the columns rank and senior disagree: seniors have rank %u or more",
			     staff->senior_rank);
}

/* Without an estate, "North Hall" becomes north-hall. */
static void staff_name_site(struct staff_row *row, const char *site)
{
	char uri[POLICY_URI_LEN];

	for (size_t i = 0; site[i] && i + 1 < sizeof(row->site); i++)
		row->site[i] = (char)(site[i] == ' ' ? '-' : tolower((unsigned char)site[i]));
	snprintf(uri, sizeof(uri), CERTNAME_SCHEME "d/%s/c/1", row->site);
	if (strlen(site) >= sizeof(row->site) || !certname_is_endpoint(uri))
		staff_refuse(row,
			     "the site \"%.64s\" must be up to 63 letters of ASCII, digits, "
			     "spaces, '-', '_' or '.'",
			     site);
}

static void staff_read_site(const struct staff *staff, struct staff_row *row, const char *site)
{
	const struct policy *policy = staff->run.policy;
	struct policy_post post;

	if (!policy_has_estate(policy)) {
		staff_name_site(row, site);
		return;
	}
	for (size_t at = 0; policy_next_post(policy, clock_wall_ms(), &at, &post);) {
		if (!strcmp(post.site, site) || (!*row->site && spelling_alike(post.site, site)))
			snprintf(row->site, sizeof(row->site), "%s", post.site);
	}
	if (!*row->site)
		staff_refuse(row, "the estate has no site \"%.64s\"; spell it as the policy does",
			     site);
}

static void staff_read_cells(const struct staff *staff, const struct csv_row *cells,
			     struct staff_row *row)
{
	char plain[STAFF_COLUMNS][SPELLING_MAX];

	if (cells->fault)
		staff_refuse(row, "%s", csv_fault_text(cells->fault));
	for (int c = 0; c < STAFF_COLUMNS; c++) {
		if (spelling_plain(cells->cells[c], plain[c], SPELLING_MAX) ||
		    strchr(cells->cells[c], '\n'))
			staff_refuse(row, "the cell \"%s\" is too long, or has several lines",
				     staff_headings[c][0]);
	}
	if (*row->fault)
		return;
	staff_read_name(row, plain[STAFF_NAME]);
	staff_read_id(row, plain[STAFF_ID]);
	staff_read_rank(staff, row, plain[STAFF_RANK], plain[STAFF_SENIOR]);
	if (*plain[STAFF_SITE])
		staff_read_site(staff, row, plain[STAFF_SITE]);
}

/* Nothing says which of a person's two rows is right, so neither is certified. */
static void staff_refuse_twice(struct staff_row *row, const struct staff_row *other)
{
	staff_refuse(row,
		     "row %zu has the same officer; remove one row, or give namesakes different "
		     "staff ids",
		     other->number);
}

static int staff_add_row(void *ctx, const struct csv_row *cells)
{
	struct staff *staff = ctx;
	struct staff_row *rows = reallocarray(staff->rows, staff->n + 1, sizeof(*rows)), *row;

	if (!rows)
		return BM_ENOMEM;
	staff->rows = rows;
	row = &rows[staff->n++];
	*row = (struct staff_row){.number = cells->number};
	staff_read_cells(staff, cells, row);
	for (struct staff_row *other = rows; other < row; other++) {
		if (cert_same_person(&row->person, &other->person)) {
			staff_refuse_twice(row, other);
			staff_refuse_twice(other, row);
		}
	}
	return 0;
}

/* An unknown heading would otherwise cost the seniors their rank in silence. */
static void staff_print_unused(const struct csv *csv)
{
	const char *heading;
	int column;

	for (size_t i = 0; (heading = csv_heading(csv, i, &column)); i++) {
		if (column < 0 && *heading)
			print_fact("not used", "the column \"%s\"", heading);
	}
}

int staff_read_list(struct staff *staff)
{
	const struct cli *cli = staff->run.cli;
	const struct options *o = &cli->options;
	struct csv_format format = {.n = STAFF_COLUMNS, .encoding = o->encoding};
	const char *chosen[STAFF_COLUMNS][2], *wrong;
	char message[CSV_MESSAGE_LEN] = "out of memory";
	struct csv *csv = NULL;
	int error;

	for (int c = 0; c < STAFF_COLUMNS; c++)
		format.columns[c] = (struct csv_column){staff_headings[c], c == STAFF_NAME};
	wrong = headings_choose(
		&o->columns,
		"--column is NAME=HEADING, where NAME is name, staff-id, rank, senior or site",
		&format, chosen);
	if (wrong)
		return cli_fail(cli, EXIT_USAGE, &(struct failure){.message = wrong});
	error = csv_open(o->args[0], &format, &csv, message);
	if (!error)
		error = csv_each(csv, staff_add_row, staff);
	if (!error && !o->json)
		staff_print_unused(csv);
	csv_close(csv);
	if (error)
		return cli_fail(
			cli, EXIT_LOCAL,
			&(struct failure){.message = message,
					  .hint = "the list needs a column name, and may have "
						  "staff id, rank, senior and site; --column and "
						  "--encoding describe other lists"});
	return staff->n ? EXIT_DONE
			: cert_fail(cli, o->args[0], "has no rows below its header", NULL);
}
