/* report: the error rates and the travellers of a month. */
#include "monthly.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <time.h>

#include "base/file.h"
#include "base/memstream.h"
#include "base/utc.h"
#include "cli/command.h"
#include "copies.h"
#include "funnel.h"
#include "net/wire/wire.h"

static const struct method rates_method = {WIRE_RPC(AdminService, GetErrorRates)};

/* The last month that is over. */
static void monthly_last(char out[MONTH_LEN + 1])
{
	time_t now = time(NULL);
	char month[32] = "1970-02";
	struct tm tm;

	if (gmtime_r(&now, &tm))
		strftime(month, sizeof(month), "%Y-%m", &tm);
	month_before(month, 1, out);
}

static bool view_is(const struct view *view, enum view_by by, const char *name,
		    const Biomatch__V1__ErrorCounts *from)
{
	return view->by == by && !strcmp(view->name, name) && !strcmp(view->month, from->month) &&
	       !strcmp(view->model, from->model) &&
	       !strcmp(view->calibration, from->calibration_id) &&
	       !strcmp(view->staged, from->staged_model);
}

static struct view *monthly_view(struct monthly *monthly, enum view_by by, const char *name,
				 const Biomatch__V1__ErrorCounts *from)
{
	struct view *view;

	for (size_t i = 0; i < monthly->n; i++) {
		if (view_is(&monthly->views[i], by, name, from))
			return &monthly->views[i];
	}
	if (monthly->n == monthly->room) {
		size_t room = monthly->room ? 2 * monthly->room : 16;
		struct view *views = reallocarray(monthly->views, room, sizeof(*views));

		if (!views)
			return NULL;
		monthly->views = views;
		monthly->room = room;
	}
	view = &monthly->views[monthly->n++];
	*view = (struct view){.by = by, .targets = from->targets};
	snprintf(view->name, sizeof(view->name), "%s", name);
	snprintf(view->month, sizeof(view->month), "%s", from->month);
	snprintf(view->model, sizeof(view->model), "%s", from->model);
	snprintf(view->calibration, sizeof(view->calibration), "%s", from->calibration_id);
	snprintf(view->staged, sizeof(view->staged), "%s", from->staged_model);
	return view;
}

static int monthly_add_to(struct monthly *monthly, enum view_by by, const char *name,
			  const Biomatch__V1__ErrorCounts *from, const struct rates_cell *counts)
{
	struct view *view = monthly_view(monthly, by, name, from);

	if (!view)
		return BM_ENOMEM;
	rates_add(&view->counts, counts);
	return 0;
}

/* Groups of people are counted beside endpoints, not in addition to them. */
static int monthly_add_group(struct monthly *monthly, const Biomatch__V1__ErrorCounts *from,
			     const struct rates_cell *counts)
{
	for (enum view_by by = VIEW_AGE; by < VIEWS; by++) {
		if (!strcmp(from->attribute, view_names[by]))
			return monthly_add_to(monthly, by, from->group, from, counts);
	}
	return 0;
}

static int monthly_add(struct monthly *monthly, const Biomatch__V1__ErrorCounts *from)
{
	enum view_by last = strcmp(from->month, monthly->month) ? VIEW_CLASS : VIEW_PLACE;
	char place[160];
	const char *names[] = {"", from->endpoint_class, from->site, from->supplier, place};
	struct rates_cell counts;
	int error = rates_unpack((struct bytes){from->counts.data, from->counts.len}, &counts);

	counts.allowed = from->allowed;
	if (!error && *from->attribute)
		return monthly_add_group(monthly, from, &counts);
	snprintf(place, sizeof(place), "%s, %s", from->endpoint_class, from->site);
	for (enum view_by by = VIEW_ALL; !error && by <= last; by++) {
		if (by != VIEW_SUPPLIER || *from->supplier)
			error = monthly_add_to(monthly, by, names[by], from, &counts);
	}
	return error;
}

/* Those of several models are beside each other, trials behind decisions. */
static int monthly_order(const void *a, const void *b)
{
	const struct view *x = a, *y = b;
	int order = strcmp(x->month, y->month);

	if (!order)
		order = strcmp(x->staged, y->staged);
	if (!order)
		order = (int)x->by - (int)y->by;
	if (!order)
		order = strcmp(x->name, y->name);
	if (!order)
		order = strcmp(x->model, y->model);
	return order ? order : strcmp(x->calibration, y->calibration);
}

/* Nodes that share a log have the same ones. */
static int monthly_keep_cameras(struct monthly *monthly,
				const Biomatch__V1__GetErrorRatesResponse *response)
{
	if (monthly->cameras || !response->n_cameras)
		return 0;
	monthly->cameras = calloc(response->n_cameras, sizeof(*monthly->cameras));
	if (!monthly->cameras)
		return BM_ENOMEM;
	for (; monthly->n_cameras < response->n_cameras; monthly->n_cameras++) {
		const Biomatch__V1__CameraFinding *from = response->cameras[monthly->n_cameras];
		struct monthly_camera *to = &monthly->cameras[monthly->n_cameras];

		text_clean(from->camera, to->name, sizeof(to->name));
		text_clean(from->measure, to->measure, sizeof(to->measure));
		to->found[0] = '\0';
		if (from->found_at)
			utc_format_time(from->found_at->seconds, to->found);
		to->value = from->value;
		to->siblings = from->siblings;
	}
	return 0;
}

static json_t *monthly_names(char *const *names, size_t n)
{
	json_t *list = json_array();

	for (size_t i = 0; i < n && list; i++) {
		if (json_array_append_new(list, text_json(names[i]))) {
			json_decref(list);
			list = NULL;
		}
	}
	return list;
}

static bool monthly_has_counted(const struct monthly *monthly, const char *node)
{
	for (size_t i = 0; i < json_array_size(monthly->counted); i++) {
		if (!strcmp(json_string_value(json_array_get(monthly->counted, i)), node))
			return true;
	}
	return false;
}

static int monthly_keep_coverage(struct monthly *monthly, const Biomatch__V1__Coverage *from)
{
	char text[8192];

	text_clean(from->text, text, sizeof(text));
	json_decref(monthly->coverage);
	monthly->coverage = json_pack(
		"{s:b, s:o, s:b, s:b, s:o}", "incomplete", from->incomplete, "missing_nodes",
		monthly_names(from->missing_nodes, from->n_missing_nodes), "unknown_daemons",
		from->unknown_daemons, "records_lost", from->records_lost, "text", text_json(text));
	return monthly->coverage ? 0 : BM_ENOMEM;
}

/* Notes what an answer for all nodes lacks. A loss in an earlier month is left to its report. */
static int monthly_cover(const struct cli *cli, struct monthly *monthly, bool is_earlier,
			 const Biomatch__V1__GetErrorRatesResponse *response)
{
	const Biomatch__V1__Coverage *from = response->coverage;

	json_decref(monthly->counted);
	monthly->counted = monthly_names(response->nodes, response->n_nodes);
	if (!monthly->counted)
		return BM_ENOMEM;
	/* The arguments name the other daemon of a pair. */
	if (!response->n_nodes && cli->options.n_args)
		return 0;
	if (!from || (is_earlier && !from->n_missing_nodes && !from->unknown_daemons))
		return 0;
	return monthly_keep_coverage(monthly, from);
}

static int monthly_take(struct monthly *monthly, bool is_earlier,
			const Biomatch__V1__GetErrorRatesResponse *response)
{
	int error = 0;

	for (size_t i = 0; i < response->n_counts && !error; i++)
		error = monthly_add(monthly, response->counts[i]);
	if (error || is_earlier)
		return error;
	for (size_t i = 0; i < response->n_by_reference_age && !error; i++)
		error = monthly_add(monthly, response->by_reference_age[i]);
	return error ?: monthly_keep_cameras(monthly, response) ?: funnels_add(monthly, response);
}

static int monthly_keep(struct monthly *monthly, int before, const ProtobufCMessage *reply)
{
	Biomatch__V1__GetErrorRatesResponse *copy = wire_copy(reply, &monthly->arena);

	if (copy)
		monthly->answers[before][monthly->n_answers[before]++] = copy;
	return copy ? 0 : BM_ENOMEM;
}

static int monthly_take_all(struct monthly *monthly)
{
	int error = 0;

	for (size_t before = 0; before < MONTHLY_TREND; before++) {
		copies_remove(monthly->answers[before], monthly->n_answers[before]);
		for (size_t i = 0; i < monthly->n_answers[before] && !error; i++)
			error = monthly_take(monthly, before, monthly->answers[before][i]);
	}
	return error;
}

static int monthly_result(struct cli *cli, int error)
{
	return error ? cli_fail(cli, EXIT_SERVICE,
				&(struct failure){.reason = bm_error_reason(error),
						  .message = bm_error_text(error)})
		     : EXIT_DONE;
}

/* Asks one node for the month and those before it. */
static int monthly_ask(struct cli *cli, struct monthly *monthly,
		       Biomatch__V1__GetErrorRatesRequest request, struct monthly_node *node)
{
	char month[MONTH_LEN + 1];
	int error = 0;

	request.month = month;
	for (int before = MONTHLY_TREND - 1; before >= 0 && !error; before--) {
		const Biomatch__V1__GetErrorRatesResponse *response;
		ProtobufCMessage *reply;
		int result;

		month_before(monthly->month, before, month);
		result = cli_call(cli, &rates_method, &request.base, &reply);
		if (result)
			return result;
		response = WIRE_AS(GetErrorRatesResponse, reply);
		if (request.all_nodes)
			error = monthly_cover(cli, monthly, before, response);
		if (!error && (request.all_nodes || !monthly_has_counted(monthly, response->node)))
			error = monthly_keep(monthly, before, reply);
		snprintf(node->name, sizeof(node->name), "%s", response->node);
		receipt_format(response->receipt, node->receipt);
		arena_reset(&cli->arena);
	}
	return monthly_result(cli, error);
}

static int monthly_connect(struct cli *cli, const char *target)
{
	cli_close(cli);
	cli->client = NULL;
	cli->service = NULL;
	cli->options.target = target;
	return cli_open(cli);
}

/* Finds the nodes for which the target can answer. */
static int monthly_find_counted(struct cli *cli, struct monthly *monthly,
				const Biomatch__V1__GetErrorRatesRequest *all)
{
	ProtobufCMessage *reply = NULL;
	const int result = cli_call(cli, &rates_method, &all->base, &reply);
	const Biomatch__V1__GetErrorRatesResponse *response = WIRE_AS(GetErrorRatesResponse, reply);

	if (result)
		return result;
	monthly->counted = monthly_names(response->nodes, response->n_nodes);
	return monthly_result(cli, monthly->counted ? 0 : BM_ENOMEM);
}

/* A daemon that an argument names adds its own counts if the target lacks any of them. */
static int monthly_ask_named(struct cli *cli, struct monthly *monthly,
			     Biomatch__V1__GetErrorRatesRequest *all)
{
	Biomatch__V1__GetErrorRatesRequest own = *all;
	const char *target = cli->options.target;
	int result = monthly_find_counted(cli, monthly, all);

	own.all_nodes = false;
	for (size_t i = 0; i < cli->options.n_args && !result; i++) {
		struct monthly_node *node = &monthly->nodes[monthly->n_nodes++];

		result = monthly_connect(cli, cli->options.args[i]);
		if (!result)
			result = monthly_ask(cli, monthly, own, node);
		if (!monthly_has_counted(monthly, node->name))
			all->without_nodes[all->n_without_nodes++] = node->name;
	}
	return result ?: monthly_connect(cli, target);
}

/* Makes room for the answers of the target and of each daemon that an argument names. */
static int monthly_make_room(struct monthly *monthly, size_t n_nodes,
			     Biomatch__V1__GetErrorRatesRequest *all)
{
	monthly->nodes = calloc(n_nodes, sizeof(*monthly->nodes));
	all->without_nodes = arena_alloc(&monthly->arena, n_nodes * sizeof(*all->without_nodes));
	for (size_t before = 0; before < MONTHLY_TREND; before++) {
		monthly->answers[before] =
			arena_alloc(&monthly->arena, n_nodes * sizeof(*monthly->answers[before]));
		if (!monthly->answers[before])
			return BM_ENOMEM;
	}
	return monthly->nodes && all->without_nodes ? 0 : BM_ENOMEM;
}

static int monthly_ask_all(struct cli *cli, struct monthly *monthly)
{
	Biomatch__V1__GetErrorRatesRequest all = BIOMATCH__V1__GET_ERROR_RATES_REQUEST__INIT;
	int result = monthly_result(cli, monthly_make_room(monthly, 1 + cli->options.n_args, &all));

	all.purpose = (char *)(uintptr_t)cli->options.purpose;
	all.month = monthly->month;
	all.all_nodes = true;
	all.by_series = cli->options.n_args > 0;
	monthly->n_nodes = 1;
	if (!result && cli->options.n_args)
		result = monthly_ask_named(cli, monthly, &all);
	if (!result)
		result = monthly_ask(cli, monthly, all, &monthly->nodes[0]);
	if (!result)
		result = monthly_result(cli, monthly_take_all(monthly));
	arena_deinit(&monthly->arena);
	if (!result && monthly->n)
		qsort(monthly->views, monthly->n, sizeof(*monthly->views), monthly_order);
	funnels_sort(monthly);
	return result;
}

/* "0.52 % (0.31 to 0.86)", or "below 0.02 %" where there was no error. */
static void monthly_format(const struct rates_figure *f, char out[64])
{
	if (f->trials <= 0)
		snprintf(out, 64, "-");
	else if (f->errors <= 0)
		snprintf(out, 64, "below %.3g %%", 100 * f->rate.high);
	else
		snprintf(out, 64, "%.3g %% (%.3g to %.3g)", 100 * f->rate.rate, 100 * f->rate.low,
			 100 * f->rate.high);
}

static void monthly_print_view(struct table *table, const struct view *view)
{
	char count[24], people[24], missed[64], matched[64];
	struct rates_figure fnmr, fmr;

	view_rates(view, RATES_AS_DECIDED, &fnmr, &fmr);
	snprintf(count, sizeof(count), "%" PRIu64, view_verifications(view));
	snprintf(people, sizeof(people), "%.0f", fnmr.people);
	monthly_format(&fnmr, missed);
	monthly_format(&fmr, matched);
	table_add(table, view_names[view->by], view->name, view->model, count, people, missed,
		  matched, NULL);
}

/* Decisions, and a table for each trial of a second model. */
static void monthly_print(const struct monthly *monthly)
{
	for (const struct view *v = NULL; (v = monthly_next_part(monthly, v));) {
		struct table *table = table_new(7);

		if (*v->staged)
			printf("\n%s on trial: verifications that both models have scored\n",
			       v->staged);
		table_add(table, "by", "name", "model", "verifications", "people", "FNMR (95 %)",
			  "FMR (95 %)", NULL);
		for (const struct view *one = v; one; one = monthly_next_in_part(monthly, one)) {
			if (one->by != VIEW_PLACE)
				monthly_print_view(table, one);
		}
		table_print(table);
		table_free(table);
	}
}

static void monthly_print_cameras(const struct monthly *monthly)
{
	for (size_t i = 0; i < monthly->n_cameras; i++) {
		const struct monthly_camera *camera = &monthly->cameras[i];

		printf("%scamera %s differs in %s since %s: %.0f, its siblings %.0f\n",
		       i ? "" : "\n", camera->name, camera->measure, camera->found,
		       (double)camera->value, (double)camera->siblings);
	}
}

/* A file of the report: NAME-MONTH.ENDING. */
struct monthly_file {
	const char *name, *ending;
	void (*print)(const struct monthly *monthly, FILE *out);
	int (*write)(const char *path, const void *data, size_t len, unsigned mode);
};

static const struct monthly_file monthly_json_file = {"report", "json", NULL, file_write_new};

/*
 * The travellers' file comes last, and replaces that of an earlier report. Scripts that move the
 * other three away before they run the command again need not know it.
 */
static const struct monthly_file monthly_text_files[] = {
	{"report", "csv", monthly_csv, file_write_new},
	{"report", "html", monthly_page, file_write_new},
	{"travellers", "csv", funnels_csv, file_replace},
};

/* Writes a file of the report and names it. */
static int monthly_write(const struct cli *cli, const struct monthly *monthly,
			 const struct monthly_file *file, const char *text, size_t len)
{
	const char *dir = cli->options.output ? cli->options.output : ".";
	char path[PATH_MAX], what[PATH_MAX + 16];
	int n = snprintf(path, sizeof(path), "%s/%s-%s.%s", dir, file->name, monthly->month,
			 file->ending);
	int error = n < (int)sizeof(path) ? file->write(path, text, len, 0644) : BM_EINVAL;

	if (error) {
		snprintf(what, sizeof(what), "write %s", path);
		return cli_fail_file(cli, what, error);
	}
	printf("%s\n", path);
	return EXIT_DONE;
}

static int monthly_write_json(const struct cli *cli, const struct monthly *monthly)
{
	json_t *root = monthly_json(monthly);
	char *text = root ? json_dumps(root, JSON_INDENT(1) | JSON_REAL_PRECISION(6)) : NULL;
	int result = text ? monthly_write(cli, monthly, &monthly_json_file, text, strlen(text))
			  : cli_fail_file(cli, "write the report", BM_ENOMEM);

	free(text);
	json_decref(root);
	return result;
}

static int monthly_write_text(const struct cli *cli, const struct monthly *monthly,
			      const struct monthly_file *file)
{
	char *text = NULL;
	size_t len = 0;
	FILE *out = memstream_open(&text, &len);
	int error = out ? 0 : BM_ENOMEM, result;

	if (out) {
		file->print(monthly, out);
		error = fclose(out) ? BM_ENOMEM : 0;
	}
	result = error ? cli_fail_file(cli, "write the report", error)
		       : monthly_write(cli, monthly, file, text, len);
	free(text);
	return result;
}

static int monthly_write_all(const struct cli *cli, const struct monthly *monthly)
{
	const size_t n = sizeof(monthly_text_files) / sizeof(monthly_text_files[0]);
	int result = monthly_write_json(cli, monthly);

	for (size_t i = 0; i < n && !result; i++)
		result = monthly_write_text(cli, monthly, &monthly_text_files[i]);
	return result;
}

static int monthly_report(struct cli *cli, const struct monthly *monthly)
{
	const bool has_verifications = monthly_next(monthly, VIEW_ALL, NULL, NULL);
	json_t *root;
	int result;

	if (cli->options.json) {
		root = monthly_json(monthly);
		result = root ? json_print(root, JSON_INDENT(1) | JSON_REAL_PRECISION(6))
			      : EXIT_LOCAL;
		json_decref(root);
		return result;
	}
	if (has_verifications)
		monthly_print(monthly);
	else
		printf("No verification was counted in %s.\n", monthly->month);
	funnels_print(monthly);
	monthly_print_cameras(monthly);
	if (monthly_lack(monthly))
		printf("\nThis report may be incomplete. %s\n", monthly_lack(monthly));
	if (!has_verifications && !monthly->n_funnels)
		return EXIT_NO;
	putchar('\n');
	result = monthly_write_all(cli, monthly);
	return has_verifications ? result : EXIT_NO;
}

int run_report(struct cli *cli)
{
	struct monthly monthly = {.n = 0};
	int result;

	monthly_last(monthly.month);
	monthly.is_over = !cli->options.month || strcmp(cli->options.month, monthly.month) <= 0;
	if (cli->options.month)
		memcpy(monthly.month, cli->options.month, MONTH_LEN);
	result = monthly_ask_all(cli, &monthly);
	if (!result)
		result = monthly_report(cli, &monthly);
	funnels_free(&monthly);
	json_decref(monthly.counted);
	json_decref(monthly.coverage);
	free(monthly.nodes);
	free(monthly.cameras);
	free(monthly.views);
	return result;
}
