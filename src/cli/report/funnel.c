#include "funnel.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/file.h"

/* The reasons in a line of the table. The files have all of them. */
#define FUNNEL_PRINTED_STOPS 3

/* Returns the funnel of a site and class, which it adds if need be; NULL when memory is out. */
static struct funnel *funnels_find(struct monthly *monthly, const char *site, const char *class)
{
	char key[sizeof(monthly->funnels->site) + sizeof(monthly->funnels->class)];
	struct funnel *funnel;
	const json_t *place;

	snprintf(key, sizeof(key), "%s/%s", site, class);
	place = json_object_get(monthly->funnel_places, key);
	if (place)
		return &monthly->funnels[json_integer_value(place)];
	funnel = reallocarray(monthly->funnels, monthly->n_funnels + 1, sizeof(*funnel));
	if (!funnel)
		return NULL;
	monthly->funnels = funnel;
	if (!monthly->funnel_places)
		monthly->funnel_places = json_object();
	if (json_object_set_new_nocheck(monthly->funnel_places, key,
					json_integer((json_int_t)monthly->n_funnels)))
		return NULL;
	funnel += monthly->n_funnels++;
	*funnel = (struct funnel){.by = *site ? (*class ? VIEW_PLACE : VIEW_SITE)
					      : (*class ? VIEW_CLASS : VIEW_ALL)};
	snprintf(funnel->site, sizeof(funnel->site), "%s", site);
	snprintf(funnel->class, sizeof(funnel->class), "%s", class);
	snprintf(funnel->name, sizeof(funnel->name), "%s%s%s", class, *class && *site ? ", " : "",
		 site);
	return funnel;
}

static int funnel_add_stop(struct funnel *funnel, const struct funnel_stop *stop)
{
	struct funnel_stop *stops = funnel->stops;

	for (size_t i = 0; i < funnel->n_stops; i++) {
		if (!strcmp(stops[i].reason, stop->reason)) {
			stops[i].travellers += stop->travellers;
			return 0;
		}
	}
	stops = reallocarray(stops, funnel->n_stops + 1, sizeof(*stops));
	if (!stops)
		return BM_ENOMEM;
	stops[funnel->n_stops++] = *stop;
	funnel->stops = stops;
	return 0;
}

int funnel_add(struct funnel *funnel, const char *result, uint64_t travellers)
{
	struct funnel_stop stop = {.travellers = travellers};
	const bool is_first = !strcmp(result, FUNNEL_FIRST_TRY);

	funnel->travellers += travellers;
	if (is_first || !strcmp(result, FUNNEL_LATER_TRY)) {
		funnel->first_try += is_first ? travellers : 0;
		funnel->through += travellers;
		return 0;
	}
	text_clean(result, stop.reason, sizeof(stop.reason));
	return funnel_add_stop(funnel, &stop);
}

static int funnels_add_count(struct monthly *monthly, const Biomatch__V1__TravellerCount *count)
{
	char site[64], class[64];
	const char *const places[][2] = {{"", ""}, {"", class}, {site, ""}, {site, class}};
	int error = 0;

	text_clean(count->site, site, sizeof(site));
	text_clean(count->endpoint_class, class, sizeof(class));
	for (size_t i = 0; i < sizeof(places) / sizeof(places[0]) && !error; i++) {
		struct funnel *funnel = funnels_find(monthly, places[i][0], places[i][1]);

		error = funnel ? funnel_add(funnel, count->result, count->travellers) : BM_ENOMEM;
	}
	return error;
}

int funnels_add(struct monthly *monthly, const Biomatch__V1__GetErrorRatesResponse *response)
{
	int error = 0;

	for (size_t i = 0; i < response->n_travellers && !error; i++) {
		if (response->travellers[i]->travellers)
			error = funnels_add_count(monthly, response->travellers[i]);
	}
	return error;
}

static int funnel_order(const void *a, const void *b)
{
	const struct funnel *x = a, *y = b;
	const int order = strcmp(x->site, y->site);

	return order ? order : strcmp(x->class, y->class);
}

static int funnel_order_stops(const void *a, const void *b)
{
	const struct funnel_stop *x = a, *y = b;

	if (x->travellers != y->travellers)
		return x->travellers > y->travellers ? -1 : 1;
	return strcmp(x->reason, y->reason);
}

void funnel_sort(struct funnel *funnel)
{
	if (funnel->n_stops)
		qsort(funnel->stops, funnel->n_stops, sizeof(struct funnel_stop),
		      funnel_order_stops);
}

void funnels_sort(struct monthly *monthly)
{
	if (monthly->n_funnels)
		qsort(monthly->funnels, monthly->n_funnels, sizeof(struct funnel), funnel_order);
	for (size_t i = 0; i < monthly->n_funnels; i++)
		funnel_sort(&monthly->funnels[i]);
}

void funnels_free(struct monthly *monthly)
{
	for (size_t i = 0; i < monthly->n_funnels; i++)
		free(monthly->funnels[i].stops);
	free(monthly->funnels);
	json_decref(monthly->funnel_places);
}

void funnel_explain(const char *reason, char out[FUNNEL_EXPLANATION])
{
	static const char prefix[] = "REFERENCE_";
	const char *text = strcmp(reason, "NO_MATCH")
				   ? reason_text(reason)
				   : "the face is not alike enough to the reference";
	const bool is_reference = !*text && !strncmp(reason, prefix, strlen(prefix));

	if (is_reference)
		text = reason_text(reason + strlen(prefix));
	/* The text behind a semicolon is advice for the caller. */
	snprintf(out, FUNNEL_EXPLANATION, "%s%.*s",
		 is_reference && *text ? "in the reference, " : "", (int)strcspn(text, ";"), text);
}

void funnel_percent(const struct funnel *funnel, uint64_t travellers, char out[32])
{
	const uint64_t nearest = (1000 * travellers + funnel->travellers / 2) / funnel->travellers;
	const uint64_t tenths = nearest - (nearest == 1000 && travellers < funnel->travellers);

	snprintf(out, 32, "%" PRIu64 ".%" PRIu64 " %%", tenths / 10, tenths % 10);
}

/* "NO_MATCH 12, LOW_QUALITY 5, NO_FACE 2, others 1" */
static void funnel_list_stops(const struct funnel *funnel, char *out, size_t room)
{
	uint64_t left = funnel->travellers - funnel->through;

	snprintf(out, room, "%s", left ? "" : "-");
	for (size_t i = 0; i < funnel->n_stops && i <= FUNNEL_PRINTED_STOPS; i++) {
		const struct funnel_stop *stop = &funnel->stops[i];
		const bool is_rest = i == FUNNEL_PRINTED_STOPS;
		const size_t len = strlen(out);

		snprintf(out + len, room - len, "%s%s %" PRIu64, i ? ", " : "",
			 is_rest ? "others" : stop->reason, is_rest ? left : stop->travellers);
		left -= stop->travellers;
	}
}

struct table *funnel_table_new(void)
{
	struct table *table = table_new(6);

	table_add(table, "by", "name", "travellers", "first try", "in the end", "stopped by", NULL);
	return table;
}

void funnel_table_add(struct table *table, const char *by, const struct funnel *funnel)
{
	char count[24], first[32], through[32], stops[384];

	snprintf(count, sizeof(count), "%" PRIu64, funnel->travellers);
	funnel_percent(funnel, funnel->first_try, first);
	funnel_percent(funnel, funnel->through, through);
	funnel_list_stops(funnel, stops, sizeof(stops));
	table_add(table, by, funnel->name, count, first, through, stops, NULL);
}

void funnels_print(const struct monthly *monthly)
{
	struct table *table;

	if (!monthly->n_funnels)
		return;
	putchar('\n');
	table = funnel_table_new();
	for (size_t i = 0; i < monthly->n_funnels; i++) {
		const struct funnel *funnel = &monthly->funnels[i];

		if (funnel->by != VIEW_PLACE)
			funnel_table_add(table, view_names[funnel->by], funnel);
	}
	table_print(table);
	table_free(table);
}

static json_t *funnel_stops_json(const struct funnel *funnel)
{
	json_t *stops = json_object();

	for (size_t i = 0; i < funnel->n_stops && stops; i++) {
		if (json_object_set_new(stops, funnel->stops[i].reason,
					json_integer((json_int_t)funnel->stops[i].travellers))) {
			json_decref(stops);
			stops = NULL;
		}
	}
	return stops;
}

json_t *funnel_json(const char *by, const struct funnel *funnel)
{
	return json_pack("{s:o, s:o, s:I, s:I, s:I, s:o}", "by", text_json(by), "name",
			 text_json(funnel->name), "travellers", (json_int_t)funnel->travellers,
			 "first_try", (json_int_t)funnel->first_try, "through",
			 (json_int_t)funnel->through, "stopped", funnel_stops_json(funnel));
}

json_t *funnels_json(const struct monthly *monthly)
{
	json_t *funnels = json_array();

	for (size_t i = 0; i < monthly->n_funnels && funnels; i++) {
		if (json_array_append_new(funnels, funnel_json(view_names[monthly->funnels[i].by],
							       &monthly->funnels[i]))) {
			json_decref(funnels);
			funnels = NULL;
		}
	}
	return funnels;
}

static void funnel_csv_row(const char *month, const struct funnel *funnel, const char *result,
			   uint64_t travellers, FILE *out)
{
	fprintf(out, "%s,%s,", month, view_names[funnel->by]);
	file_write_csv(out, funnel->name, ',');
	file_write_csv(out, result, ',');
	fprintf(out, "%" PRIu64 ",%.6g\r\n", travellers,
		(double)travellers / (double)funnel->travellers);
}

void funnels_csv(const struct monthly *monthly, FILE *out)
{
	fputs("month,by,name,result,travellers,share\r\n", out);
	for (size_t i = 0; i < monthly->n_funnels; i++) {
		const struct funnel *funnel = &monthly->funnels[i];

		funnel_csv_row(monthly->month, funnel, FUNNEL_FIRST_TRY, funnel->first_try, out);
		funnel_csv_row(monthly->month, funnel, FUNNEL_LATER_TRY,
			       funnel->through - funnel->first_try, out);
		for (size_t s = 0; s < funnel->n_stops; s++)
			funnel_csv_row(monthly->month, funnel, funnel->stops[s].reason,
				       funnel->stops[s].travellers, out);
	}
}
