/* The groups of a column: its most frequent values, and bands of its numbers. */
#include <math.h>

#include "base/text/spelling.h"
#include "evaluation.h"

/* So many different values are counted. Later ones belong to the other values. */
#define COLUMN_COUNTED 5000
#define COLUMN_BANDS   10
#define COLUMN_KEY     sizeof(((struct group *)0)->key)

/* The first bands are those of the shipped policies' rules about age. */
static const int column_ages[] = {0, 7, 11, 18, 30, 45, 60, 75};
#define COLUMN_AGES (sizeof(column_ages) / sizeof(column_ages[0]))

static const char *columns_heading(const struct evaluation *e, size_t cell)
{
	const char *heading = roster_heading(e->roster, cell);

	return !heading && cell == ROSTER_AGE && roster_heading(e->roster, ROSTER_BORN) ? "age"
											: heading;
}

static void columns_add(struct evaluation *e, size_t cell, bool is_asked)
{
	e->columns[e->n_columns++] = (struct column){.heading = columns_heading(e, cell),
						     .cell = cell,
						     .is_asked = is_asked,
						     .values = json_object(),
						     .least = INFINITY,
						     .most = -INFINITY};
}

static int columns_add_named(struct evaluation *e, const char *name)
{
	char message[256];

	for (size_t cell = 0; cell < CSV_MAX_WANTED; cell++) {
		const char *heading = columns_heading(e, cell);

		if (heading && (spelling_alike(heading, name) ||
				spelling_alike(roster_name(e->roster, cell), name))) {
			columns_add(e, cell, true);
			return EXIT_DONE;
		}
	}
	snprintf(message, sizeof(message),
		 "the list has no column \"%.100s\"; give --by one of its headings", name);
	return cli_fail(e->cli, EXIT_USAGE, &(struct failure){.message = message});
}

int columns_choose(struct evaluation *e)
{
	const struct list *by = &e->cli->options.by;
	int result = EXIT_DONE;

	if (by->n > EVALUATION_COLUMNS)
		return cli_fail(e->cli, EXIT_USAGE,
				&(struct failure){.message = "give --by at most 12 times"});
	for (size_t i = 0; !result && i < by->n; i++)
		result = columns_add_named(e, by->items[i]);
	for (size_t cell = 0; !by->n && cell < CSV_MAX_WANTED; cell++) {
		const bool is_usual = cell == ROSTER_SITE || cell == ROSTER_AGE;

		if ((is_usual || cell >= ROSTER_PAIR_COLUMNS) && columns_heading(e, cell))
			columns_add(e, cell, is_usual);
	}
	return result;
}

static void column_key(const char *value, char out[COLUMN_KEY])
{
	if (spelling_fold(value, out, COLUMN_KEY))
		snprintf(out, COLUMN_KEY, "~%llx", (unsigned long long)words_checksum(value));
}

static int column_count(struct column *column, const char *value)
{
	char key[COLUMN_KEY];
	json_t *entry, *count, *spelling;

	column_key(value, key);
	entry = json_object_get(column->values, key);
	if (!entry &&
	    json_object_size(column->values) > (column->is_asked ? COLUMN_COUNTED : COLUMN_GROUPS))
		return 0;
	if (!entry)
		return json_object_set_new(column->values, key,
					   json_pack("[i,o]", 1, text_json(value)))
			       ? BM_ENOMEM
			       : 0;
	count = json_array_get(entry, 0);
	spelling = json_array_get(entry, 1);
	if (strcmp(value, json_string_value(spelling)) < 0 && json_string_set(spelling, value))
		return BM_ENOMEM;
	return json_integer_set(count, json_integer_value(count) + 1) ? BM_ENOMEM : 0;
}

int columns_survey(struct evaluation *e, const struct pair *pair)
{
	int error = 0;

	for (struct column *c = e->columns; !error && c < e->columns + e->n_columns; c++) {
		const char *value = pair->cells[c->cell];
		double number;

		if (words_number(value, &number)) {
			c->numbers++;
			c->least = fmin(c->least, number);
			c->most = fmax(c->most, number);
		} else if (*value) {
			c->texts++;
		}
		error = column_count(c, value);
	}
	return error;
}

static void column_add_group(struct column *column, const char *key, const char *name)
{
	struct group *group = &column->groups[column->n++];

	snprintf(group->key, sizeof(group->key), "%s", key);
	for (size_t side = 0; side < SIDES; side++) {
		struct funnel *funnel = &group->of[side].funnel;

		funnel->by = VIEW_SITE; /* whose row shows every reason */
		text_clean(*name ? name : "(empty)", funnel->name, sizeof(funnel->name));
	}
}

static size_t column_find_band(const struct column *column, double number)
{
	size_t at = COLUMN_AGES - 1;

	/* In binary, 0.3 / 0.1 is just below 3. */
	if (column->cell != ROSTER_AGE)
		return (size_t)fmin(fmax((number - column->least) / column->band + 1e-9, 0),
				    COLUMN_BANDS);
	while (at && number < column_ages[at])
		at--;
	return at;
}

/* A band is 1, 2 or 5 times a power of ten wide. */
static void column_add_bands(struct column *c)
{
	const double rough = fmax((c->most - c->least) / COLUMN_BANDS, 1e-9),
		     power = pow(10, floor(log10(rough)));
	char name[64];

	c->band = power * (rough <= power       ? 1
			   : rough <= 2 * power ? 2
			   : rough <= 5 * power ? 5
						: 10);
	c->least = floor(c->least / c->band) * c->band;
	for (size_t i = 0; i <= column_find_band(c, c->most); i++) {
		const double from = c->least + (double)i * c->band;

		if (c->cell != ROSTER_AGE)
			snprintf(name, sizeof(name), "%.12g to under %.12g", from, from + c->band);
		else if (i + 1 < COLUMN_AGES)
			snprintf(name, sizeof(name), "%d to %d", column_ages[i],
				 column_ages[i + 1] - 1);
		else
			snprintf(name, sizeof(name), "%d and over", column_ages[COLUMN_AGES - 1]);
		column_add_group(c, name, name);
	}
}

/* Returns the key of the most frequent value that is in no band, or NULL. */
static const char *column_find_commonest(const struct column *column)
{
	const char *key, *best = NULL;
	json_int_t most = 0;
	const json_t *entry;
	double number;

	json_object_foreach(column->values, key, entry)
	{
		const json_int_t n = json_integer_value(json_array_get(entry, 0));

		if (column->band > 0 && words_number(key, &number))
			continue;
		if (!best || n > most || (n == most && strverscmp(key, best) < 0)) {
			best = key;
			most = n;
		}
	}
	return best;
}

static int column_order_groups(const void *a, const void *b)
{
	return strverscmp(((const struct group *)a)->key, ((const struct group *)b)->key);
}

static int column_make_groups(struct column *c)
{
	const char *key;
	size_t bands;

	c->groups = calloc(COLUMN_GROUPS + 1, sizeof(*c->groups));
	if (!c->groups)
		return BM_ENOMEM;
	if (c->cell == ROSTER_AGE ? c->numbers > 0
				  : c->cell >= ROSTER_PAIR_COLUMNS && c->numbers > c->texts &&
					    json_object_size(c->values) > COLUMN_GROUPS)
		column_add_bands(c);
	bands = c->n;
	while (c->n < COLUMN_GROUPS && (key = column_find_commonest(c))) {
		column_add_group(
			c, key,
			json_string_value(json_array_get(json_object_get(c->values, key), 1)));
		json_object_del(c->values, key);
	}
	qsort(c->groups + bands, c->n - bands, sizeof(*c->groups), column_order_groups);
	column_add_group(c, "", "(other values)");
	return 0;
}

/* A column of names or serial numbers has about as many values as rows. */
static bool column_is_shown(const struct column *column, uint64_t rows)
{
	const size_t values = json_object_size(column->values);

	return column->is_asked || (values > 1 && values <= COLUMN_GROUPS && 3 * values <= rows);
}

int columns_settle(struct evaluation *e)
{
	size_t kept = 0;
	int error = 0;

	for (size_t i = 0; i < e->n_columns; i++) {
		if (kept < EVALUATION_COLUMNS && column_is_shown(&e->columns[i], e->n_waiting))
			e->columns[kept++] = e->columns[i];
		else
			json_decref(e->columns[i].values);
	}
	e->n_columns = kept;
	for (size_t i = 0; !error && i < kept; i++)
		error = column_make_groups(&e->columns[i]);
	return error;
}

struct group *column_find(const struct column *column, const struct pair *pair)
{
	char key[COLUMN_KEY];
	double number;
	size_t at = 0;

	if (column->band > 0 && words_number(pair->cells[column->cell], &number))
		return &column->groups[column_find_band(column, number)];
	column_key(pair->cells[column->cell], key);
	while (at + 1 < column->n && strcmp(column->groups[at].key, key) != 0)
		at++;
	return &column->groups[at];
}

void columns_free(struct evaluation *e)
{
	for (struct column *c = e->columns; c < e->columns + e->n_columns; c++) {
		for (size_t i = 0; i < c->n * SIDES; i++)
			free(c->groups[i / SIDES].of[i % SIDES].funnel.stops);
		free(c->groups);
		json_decref(c->values);
	}
}
