/* The live page's figures in a terminal, read from the operators' port. */
#include <curses.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/parse.h"
#include "cli/cli.h"
#include "cli/core/fetch.h"
#include "roll.h"
#include "traffic.h"

#define PERIOD_MS  2000
#define KEPT       31 /* readings: a minute */
#define AGE_LEN    32
#define MAX_ROWS   512
#define DEFAULT_AT "127.0.0.1:8444"

#define REDRAW ('L' & 0x1f) /* Ctrl-L, as in other programs */

enum colour { GOOD = 1, WARN, BAD };

/* The newest reading is the last. */
struct screen {
	struct reading readings[KEPT];
	size_t n;
	json_t *status; /* the page /status; NULL if it could not be fetched or read */
	int error;      /* of the last attempt */
	char host[PARSE_HOST_MAX + 1];
	uint16_t port;
	const char *at;
};

/* How calls ended: in the last minute, and since the daemon's start. */
struct ends {
	double answered, refused, failed;
};

struct row {
	char site[READING_LABEL_MAX], class[READING_LABEL_MAX];
	double connections, last;
	struct ends recent, total;
	int rank; /* the worst first */
};

static const struct {
	const char *name;
	int colour;
} states[] = {{"failing", BAD}, {"refusing", WARN}, {"connected", GOOD}, {"away", 0}};

static const struct reading *top_newest(const struct screen *screen)
{
	return &screen->readings[screen->n - 1];
}

static void top_forget(struct screen *screen, size_t n)
{
	for (size_t i = 0; i < n; i++)
		reading_deinit(&screen->readings[i]);
	screen->n -= n;
	memmove(screen->readings, screen->readings + n, screen->n * sizeof(screen->readings[0]));
}

/* After a restart, the counters begin at 0. */
static bool top_same_process(const struct screen *screen, const struct reading *now)
{
	static const char name[] = "process_start_time_seconds";

	return reading_sum(top_newest(screen), name, NULL) == reading_sum(now, name, NULL);
}

static void top_read_status(struct screen *screen)
{
	char *text;
	bool ok;

	json_decref(screen->status);
	screen->status = NULL;
	if (fetch_page(screen->host, screen->port, "/status", PERIOD_MS, &text, &ok))
		return;
	if (ok)
		screen->status = json_loads(text, 0, NULL);
	free(text);
}

static void top_read(struct screen *screen)
{
	struct reading now;

	screen->error = fetch_samples(screen->host, screen->port, "/live", PERIOD_MS, &now);
	if (screen->error)
		return;
	if (screen->n && !top_same_process(screen, &now))
		top_forget(screen, screen->n);
	if (screen->n == KEPT)
		top_forget(screen, 1);
	screen->readings[screen->n++] = now;
	top_read_status(screen);
}

static double top_minutes(const struct screen *screen)
{
	return (double)(top_newest(screen)->uptime_ms - screen->readings[0].uptime_ms) / 60000;
}

static double top_growth(const struct screen *screen, const char *name, const char *const *wanted)
{
	return reading_sum(top_newest(screen), name, wanted) -
	       reading_sum(&screen->readings[0], name, wanted);
}

static struct ends top_ends_of(const struct reading *reading, const struct row *who)
{
	static const char *const faults[] = {"INTERNAL", "UNAVAILABLE", "DATA_LOSS", "UNKNOWN"};
	static const char name[] = "biomatch_estate_calls_total";
	const char *wanted[] = {"site", who->site, "class", who->class, "status", "OK", NULL};
	struct ends ends = {.answered = reading_sum(reading, name, wanted)};

	for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
		wanted[5] = faults[i];
		ends.failed += reading_sum(reading, name, wanted);
	}
	wanted[4] = NULL;
	ends.refused = reading_sum(reading, name, wanted) - ends.answered - ends.failed;
	return ends;
}

/* Each node of a cluster has its own sample. */
static double top_last_call(const struct reading *reading, const char *const *wanted)
{
	double last = 0;

	for (size_t i = 0; i < reading->n; i++) {
		const struct reading one = {.samples = &reading->samples[i], .n = 1};
		const double at = reading_sum(&one, "biomatch_estate_last_call_seconds", wanted);

		last = MAX(last, at);
	}
	return last;
}

static void top_fill_row(const struct screen *screen, struct row *row)
{
	const char *wanted[] = {"site", row->site, "class", row->class, NULL};
	struct ends before = top_ends_of(&screen->readings[0], row);

	row->total = top_ends_of(top_newest(screen), row);
	/* A sum over nodes falls when one of them restarts. */
	row->recent = (struct ends){MAX(row->total.answered - before.answered, 0),
				    MAX(row->total.refused - before.refused, 0),
				    MAX(row->total.failed - before.failed, 0)};
	row->connections = reading_sum(top_newest(screen), "biomatch_estate_connections", wanted);
	row->last = top_last_call(top_newest(screen), wanted);
	row->rank = row->recent.failed > 0    ? 0
		    : row->recent.refused > 0 ? 1
		    : row->connections > 0    ? 2
					      : 3;
}

static int top_compare_rows(const void *a, const void *b)
{
	const struct row *x = a, *y = b;
	int order = x->rank - y->rank;

	if (!order)
		order = strcmp(x->site, y->site);
	return order ? order : strcmp(x->class, y->class);
}

/* The sites and classes that have connected; those that have called have. */
static size_t top_list_rows(const struct screen *screen, struct row rows[MAX_ROWS])
{
	const struct reading *now = top_newest(screen);
	size_t n = 0;

	for (size_t i = 0; i < now->n && n < MAX_ROWS; i++) {
		size_t same = 0;

		if (strcmp(now->samples[i].name, "biomatch_estate_connections"))
			continue;
		reading_label(&now->samples[i], "site", rows[n].site);
		reading_label(&now->samples[i], "class", rows[n].class);
		while (strcmp(rows[same].site, rows[n].site) ||
		       strcmp(rows[same].class, rows[n].class))
			same++;
		if (same == n)
			top_fill_row(screen, &rows[n++]);
	}
	qsort(rows, n, sizeof(rows[0]), top_compare_rows);
	return n;
}

static const char *top_age(double seconds, char out[AGE_LEN])
{
	if (seconds >= 86400)
		snprintf(out, AGE_LEN, "%.0f d", seconds / 86400);
	else if (seconds >= 3600)
		snprintf(out, AGE_LEN, "%.0f h", seconds / 3600);
	else if (seconds >= 60)
		snprintf(out, AGE_LEN, "%.0f min", seconds / 60);
	else
		snprintf(out, AGE_LEN, "%.0f s", seconds < 0 ? 0 : seconds);
	return out;
}

/* What a line has beside the names of site and class, and the least that a site gets. */
#define FIGURES_WIDTH 56
#define SITE_LEAST    12

/* The widths of the two names: what they need, as far as the line has room. */
struct widths {
	int site, class;
};

static struct widths top_fit_names(const struct row *rows, size_t n)
{
	int room = (COLS < 80 ? 80 : COLS) - FIGURES_WIDTH;
	struct widths widths = {(int)strlen("SITE"), (int)strlen("CLASS")};

	for (size_t i = 0; i < n; i++) {
		int site = (int)strlen(rows[i].site), class = (int)strlen(rows[i].class);

		widths.site = site > widths.site ? site : widths.site;
		widths.class = class > widths.class ? class : widths.class;
	}
	if (widths.class > room - SITE_LEAST)
		widths.class = room - SITE_LEAST;
	if (widths.site > room - widths.class)
		widths.site = room - widths.class;
	return widths;
}

static void top_draw_row(const struct screen *screen, const struct row *row, struct widths widths)
{
	double calls = row->recent.answered + row->recent.refused + row->recent.failed;
	double span = top_minutes(screen), now_s = (double)top_newest(screen)->at_ms / 1000;
	char room[AGE_LEN];

	printw("%-*.*s %-*.*s ", widths.site, widths.site, row->site, widths.class, widths.class,
	       row->class);
	attron(COLOR_PAIR(states[row->rank].colour));
	printw("%-9s", states[row->rank].name);
	attroff(COLOR_PAIR(states[row->rank].colour));
	printw("%5.0f", row->connections);
	printw("%8s", row->last > 0 ? top_age(now_s - row->last, room) : "-");
	printw("%8.0f%9.0f%8.0f%7.0f\n", span > 0 ? calls / span : 0, row->total.answered,
	       row->total.refused, row->total.failed);
}

static int top_draw_estate(const struct screen *screen)
{
	struct row *rows = calloc(MAX_ROWS, sizeof(*rows));
	struct widths widths;
	size_t n;

	if (!rows)
		return BM_ENOMEM;
	n = top_list_rows(screen, rows);
	widths = top_fit_names(rows, n);
	attron(A_BOLD);
	printw("%-*s %-*s %-9s%5s%8s%8s%9s%8s%7s\n", widths.site, "SITE", widths.class, "CLASS",
	       "STATE", "CONN", "LAST", "PER MIN", "ANSWERED", "REFUSED", "FAILED");
	attroff(A_BOLD);
	for (size_t i = 0; i < n && getcury(stdscr) < LINES - 1; i++)
		top_draw_row(screen, &rows[i], widths);
	free(rows);
	return 0;
}

/* All pools that the daemon has, as on the live page. */
static void top_draw_pools(const struct reading *now)
{
	double down = reading_sum(now, "biomatch_face_workers_down", NULL);
	char pool[READING_LABEL_MAX];

	printw("busy");
	for (size_t i = 0; i < now->n; i++) {
		if (strcmp(now->samples[i].name, "biomatch_pool_threads"))
			continue;
		reading_label(&now->samples[i], "pool", pool);
		printw("  %s %.0f of %.0f", pool,
		       reading_sum(now, "biomatch_pool_busy",
				   (const char *const[]){"pool", pool, NULL}),
		       now->samples[i].value);
	}
	printw("  waiting %.0f", reading_sum(now, "biomatch_pool_waiting", NULL));
	if (down > 0) {
		attron(COLOR_PAIR(BAD));
		printw("  workers down %.0f", down);
		attroff(COLOR_PAIR(BAD));
	}
	printw("\n");
}

/* The mean of each stage in the last minute, in milliseconds. */
static void top_draw_stages(const struct screen *screen)
{
	static const char *const stages[] = {"queue", "decode", "detect",
					     "embed", "scan",   "commit"};

	printw("ms  ");
	for (size_t i = 0; i < sizeof(stages) / sizeof(stages[0]); i++) {
		const char *const wanted[] = {"stage", stages[i], NULL};
		double n = top_growth(screen, "biomatch_stage_seconds_count", wanted);
		double ms = 1000 * top_growth(screen, "biomatch_stage_seconds_sum", wanted) / n;

		if (n > 0)
			printw("  %s %.*f", stages[i], ms < 10 ? 2 : 0, ms);
		else
			printw("  %s -", stages[i]);
	}
	printw("\n");
}

static void top_draw_decisions(const struct reading *now)
{
	static const char *const decisions[] = {"MATCH", "NO_MATCH", "REFER"};

	printw("all ");
	for (size_t i = 0; i < sizeof(decisions) / sizeof(decisions[0]); i++) {
		const char *const wanted[] = {"decision", decisions[i], NULL};

		printw("  %s %.0f", decisions[i],
		       reading_sum(now, "biomatch_decisions_total", wanted));
	}
	printw("  references %.0f  audit log %.0f\n",
	       reading_sum(now, "biomatch_gallery_references", NULL),
	       reading_sum(now, "biomatch_audit_entries_total", NULL));
}

static const char *top_status_text(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text ? text : "";
}

/* Why load balancers take this node out. */
static void top_draw_reasons(const json_t *reasons)
{
	for (size_t i = 0; i < json_array_size(reasons); i++)
		printw("%s%s",
		       i ? ", " : "  not ready: ", json_string_value(json_array_get(reasons, i)));
	printw("\n");
}

/* Returns how many alerts have the name of this one, or 0 if it is not the first of them. */
static size_t top_count_places(const json_t *alerts, size_t at)
{
	const char *name = top_status_text(json_array_get(alerts, at), "alert");
	size_t n = 0;

	for (size_t i = 0; i < json_array_size(alerts); i++) {
		if (strcmp(top_status_text(json_array_get(alerts, i), "alert"), name) != 0)
			continue;
		if (i < at)
			return 0;
		n++;
	}
	return n;
}

static void top_draw_problem(const json_t *alert, size_t places)
{
	const char *severity = top_status_text(alert, "severity");
	int colour = COLOR_PAIR(strcmp(severity, "critical") ? WARN : BAD);
	char line[512], count[32];

	if (!places)
		return;
	attron(colour);
	printw("%-9s", severity);
	attroff(colour);
	snprintf(count, sizeof(count), " (%zu places)", places);
	snprintf(line, sizeof(line), "%s%s: %s %s", top_status_text(alert, "alert"),
		 places > 1 ? count : "", top_status_text(alert, "summary"),
		 top_status_text(alert, "about"));
	printw("%.*s\n", COLS - 10, line);
}

/* What is wrong, as the daemon itself judges it. An alert is one problem, in however many places.
 */
static void top_draw_verdict(const struct screen *screen)
{
	const json_t *alerts = json_object_get(screen->status, "alerts");
	const json_t *traffic = json_object_get(screen->status, "traffic");
	const size_t stopped = traffic_count_stopped(traffic);
	char span[TRAFFIC_TEXT_LEN];
	int colour = GOOD;
	size_t n = 0;

	if (!alerts)
		return;
	for (size_t i = 0; i < json_array_size(alerts); i++)
		n += top_count_places(alerts, i) > 0;
	if (n)
		colour = BAD;
	else if (stopped)
		colour = WARN;
	else if (traffic && !roll_number(traffic, "passed"))
		colour = roll_number(traffic, "travellers") ? WARN : 0;
	attron(A_BOLD | COLOR_PAIR(colour));
	if (n)
		printw("%zu problem%s", n, n == 1 ? "" : "s");
	else if (stopped)
		printw("Most travellers are stopped at %zu site%s", stopped,
		       stopped == 1 ? "" : "s");
	else if (colour == GOOD)
		printw("All is well");
	else
		printw("%s %s", colour ? "Nobody has passed" : "No travellers",
		       traffic_describe_span(traffic, span));
	attroff(A_BOLD | COLOR_PAIR(colour));
	top_draw_reasons(json_object_get(screen->status, "reasons"));
	for (size_t i = 0; i < json_array_size(alerts) && getcury(stdscr) < LINES / 2; i++)
		top_draw_problem(json_array_get(alerts, i), top_count_places(alerts, i));
}

/* Draws a line for each element of every site's list with this name. */
static void top_draw_stops(const json_t *sites, const char *name,
			   typeof(traffic_describe_stop) *describe, int colour)
{
	char text[TRAFFIC_TEXT_LEN];

	attron(COLOR_PAIR(colour));
	for (size_t s = 0; s < json_array_size(sites); s++) {
		const json_t *site = json_array_get(sites, s), *list = json_object_get(site, name);

		for (size_t i = 0; i < json_array_size(list) && getcury(stdscr) < LINES / 2; i++)
			printw("%s\n", describe(site, json_array_get(list, i), text));
	}
	attroff(COLOR_PAIR(colour));
}

/* The stopped sites come first. The other lines leave half of the screen to the tables. */
static void top_draw_traffic(const struct screen *screen)
{
	const json_t *traffic = json_object_get(screen->status, "traffic");
	const json_t *sites = json_object_get(traffic, "sites");
	char text[TRAFFIC_TEXT_LEN];

	top_draw_stops(sites, "stops", traffic_describe_stop, BAD);
	top_draw_stops(sites, "causes", traffic_describe_cause, WARN);
	if (roll_number(traffic, "travellers"))
		printw("%s\n", traffic_describe(traffic, NULL, text));
	for (size_t i = 0; json_array_size(sites) > 1 && i < json_array_size(sites); i++) {
		const json_t *site = json_array_get(sites, i);

		if (getcury(stdscr) < LINES / 2)
			printw("  %s: %s\n", roll_text(site, "site"),
			       traffic_describe(traffic, site, text));
	}
}

/* Who this is. */
static void top_draw_identity(const struct screen *screen)
{
	const char *time = top_status_text(screen->status, "time");
	const char *role = top_status_text(screen->status, "role");

	if (!strcmp(role, "leader"))
		role = "";
	if (strlen(time) > 16)
		printw("%s  deployment %s  %s%spolicy %s  %.5s UTC\n",
		       top_status_text(screen->status, "host"),
		       top_status_text(screen->status, "deployment"), role, *role ? "  " : "",
		       top_status_text(screen->status, "policy"), time + 11);
	if (*top_status_text(screen->status, "history"))
		printw("%s\n", top_status_text(screen->status, "history"));
}

/* Says if the table of sites lacks the figures of a node. */
static void top_draw_scope(const json_t *nodes)
{
	size_t n = 0;

	attron(COLOR_PAIR(WARN));
	if (!json_array_size(nodes))
		printw("The sites lack the calls of the other nodes");
	for (size_t i = 1; i < json_array_size(nodes); i++) {
		const json_t *node = json_array_get(nodes, i);

		if (!json_is_true(json_object_get(node, "reports")))
			printw("%s %s", n++ ? "," : "The sites lack the latest calls of",
			       top_status_text(node, "name"));
	}
	attroff(COLOR_PAIR(WARN));
}

/* The daemons that share a log, this one first. */
static void top_draw_nodes(const struct screen *screen)
{
	const json_t *nodes = json_object_get(screen->status, "nodes"), *node;
	char age[AGE_LEN];
	size_t i;

	if (!nodes)
		return;
	attron(A_BOLD);
	printw("%-24s %-9s%12s%10s%8s%13s\n", "NODE", "STATE", "POSITION", "BEHIND BY", "AGE",
	       "AUDIT WAITS");
	attroff(A_BOLD);
	json_array_foreach(nodes, i, node)
	{
		const char *state = top_status_text(node, "state");
		int colour = !strcmp(state, "serving")  ? GOOD
			     : !strcmp(state, "behind") ? WARN
							: BAD;

		if (getcury(stdscr) >= LINES - 4)
			break;
		printw("%-24.24s ", top_status_text(node, "name"));
		attron(COLOR_PAIR(colour));
		printw("%-9s", state);
		attroff(COLOR_PAIR(colour));
		printw("%12.0f%10.0f%8s%13.0f\n",
		       json_number_value(json_object_get(node, "position")),
		       json_number_value(json_object_get(node, "lag")),
		       top_age(json_number_value(json_object_get(node, "age")), age),
		       json_number_value(json_object_get(node, "audit_waiting")));
	}
	top_draw_scope(nodes);
	printw("\n");
}

/* How long a call takes. */
static const char *top_time(double seconds, char out[AGE_LEN])
{
	if (seconds < 1)
		snprintf(out, AGE_LEN, "%.0f ms", 1000 * seconds);
	else
		snprintf(out, AGE_LEN, "%.1f s", seconds);
	return out;
}

static void top_draw_hour(const struct screen *screen)
{
	const json_t *hour = json_object_get(screen->status, "hour");
	const json_t *p50 = json_object_get(hour, "p50"), *p99 = json_object_get(hour, "p99");
	char half[AGE_LEN], most[AGE_LEN];

	if (json_is_number(p50) && json_is_number(p99))
		printw("hour  Verify p50 %s  p99 %s\n", top_time(json_number_value(p50), half),
		       top_time(json_number_value(p99), most));
	else if (hour)
		printw("hour  no Verify\n");
}

static int top_draw(const struct screen *screen)
{
	const struct reading *now = top_newest(screen);
	double up =
		(double)now->at_ms / 1000 - reading_sum(now, "process_start_time_seconds", NULL);
	char room[AGE_LEN];
	int error;

	erase();
	attron(A_BOLD);
	printw("biomatchd %s", screen->at);
	attroff(A_BOLD);
	printw("  up %s  connections %.0f", top_age(up, room),
	       reading_sum(now, "biomatch_connections", NULL));
	if (screen->error) {
		attron(COLOR_PAIR(BAD));
		printw("  no answer: %s", bm_error_text(screen->error));
		attroff(COLOR_PAIR(BAD));
	}
	printw("\n");
	top_draw_identity(screen);
	top_draw_verdict(screen);
	top_draw_hour(screen);
	top_draw_pools(now);
	top_draw_stages(screen);
	top_draw_decisions(now);
	top_draw_traffic(screen);
	printw("\n");
	top_draw_nodes(screen);
	error = top_draw_estate(screen);
	refresh();
	return error;
}

static int top_watch(struct screen *screen)
{
	int error = 0, key = ERR;

	initscr();
	cbreak();
	noecho();
	curs_set(0);
	keypad(stdscr, TRUE);
	timeout(PERIOD_MS);
	if (has_colors()) {
		start_color();
		use_default_colors();
		init_pair(GOOD, COLOR_GREEN, -1);
		init_pair(WARN, COLOR_YELLOW, -1);
		init_pair(BAD, COLOR_RED, -1);
	}
	while (!error && key != 'q') {
		error = top_draw(screen);
		key = error ? ERR : getch();
		if (key == ERR || key == ' ')
			top_read(screen);
		if (key == REDRAW)
			clearok(stdscr, TRUE);
	}
	endwin();
	return error;
}

static int top_refuse(const struct cli *cli, enum exit_code code, const char *at, const char *why)
{
	char message[256];

	snprintf(message, sizeof(message), "%.100s: %.100s", at, why);
	return cli_fail(cli, code, &(struct failure){.message = message});
}

static int top_refuse_port(const struct cli *cli, const struct screen *screen)
{
	return top_refuse(cli, EXIT_CONNECTION, screen->at,
			  screen->error == BM_EINVAL
				  ? "this is not a biomatchd operators' port; that is ops.listen"
				  : bm_error_text(screen->error));
}

/* The same facts for programs, once. */
static int top_print_json(const struct cli *cli, struct screen *screen)
{
	char *text;
	bool ok;

	screen->error = fetch_page(screen->host, screen->port, "/status", PERIOD_MS, &text, &ok);
	if (!screen->error) {
		screen->status = ok ? json_loads(text, 0, NULL) : NULL;
		screen->error = screen->status ? 0 : BM_EINVAL;
		free(text);
	}
	if (screen->error)
		return top_refuse_port(cli, screen);
	return json_tell(screen->status);
}

int run_top(struct cli *cli)
{
	struct screen screen = {.at = cli->options.n_args ? cli->options.args[0] : DEFAULT_AT};
	int result = EXIT_DONE;

	if (parse_address(screen.at, screen.host, &screen.port) || !*screen.host)
		return top_refuse(cli, EXIT_USAGE, screen.at, "not of the form host:port");
	if (cli->options.json)
		return top_print_json(cli, &screen);
	if (!isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO))
		return top_refuse(cli, EXIT_USAGE, "top",
				  "this is not a terminal; --json prints the state once");
	top_read(&screen);
	if (screen.error)
		return top_refuse_port(cli, &screen);
	if (top_watch(&screen))
		result = top_refuse(cli, EXIT_LOCAL, "top", bm_error_text(BM_ENOMEM));
	top_forget(&screen, screen.n);
	json_decref(screen.status);
	return result;
}
