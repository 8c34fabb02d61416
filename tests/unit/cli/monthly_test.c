/*
 * The files of a report: of a made-up authority, or with markup where names are. With an argument
 * it writes the page to that file, to be looked at.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "cli/report/monthly.h"

static const char *page_path;

static double uniform(uint64_t *seed)
{
	*seed = *seed * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
	return (double)(*seed >> 11) / (double)(UINT64_C(1) << 53);
}

/* The target rates that a genuine claim, or a stranger, reaches. */
static size_t draw_place(uint64_t *seed, bool genuine, double quality)
{
	size_t place = 0;
	double u = uniform(seed);

	while (place < RATES_POINTS && (genuine ? u > quality * 0.004 * pow(10, (double)place / 9)
						: u < rates_target(place)))
		place++;
	return place;
}

static void fill(struct view *view, uint64_t seed, size_t people, double quality)
{
	for (size_t person = 0; person < people; person++) {
		uint64_t who = (uint64_t)(uniform(&seed) * 1e15);
		int visits = 1 + (int)(3 * uniform(&seed) * uniform(&seed));

		while (visits--) {
			size_t place = draw_place(&seed, true, quality);

			view->counts.totals[place > 9 ? RATES_MATCH : RATES_NO_MATCH]++;
			view->counts.totals[RATES_NOT_ACQUIRED] += uniform(&seed) < 0.006 * quality;
			rates_count(&view->counts, RATES_GENUINE, who, place, place > 9, 1);
			for (int i = 0; i < 8; i++) {
				uint64_t other = (uint64_t)(uniform(&seed) * 1e15);

				place = draw_place(&seed, false, 1);
				view->counts.allowed += 1e-4;
				rates_count(&view->counts, RATES_STRANGERS, who, place, place > 9,
					    1);
				rates_count(&view->counts, RATES_REFERENCES, other, place,
					    place > 9, 1);
			}
		}
	}
}

static void add(struct monthly *m, const char *month, enum view_by by, const char *name)
{
	struct view *view = &m->views[m->n++];

	*view = (struct view){.by = by, .targets = 15};
	snprintf(view->month, sizeof(view->month), "%s", month);
	snprintf(view->name, sizeof(view->name), "%s", name);
	strcpy(view->model, "faceplugin/0.0.1");
	strcpy(view->calibration, "lfw-dev-2026");
}

static struct monthly make(void)
{
	static const struct {
		enum view_by by;
		const char *name;
		size_t people;
		double quality;
	} rows[] = {
		{VIEW_CLASS, "echannel-departure", 60000, 0.8},
		{VIEW_CLASS, "id-collection-kiosk", 3000, 0.7},
		{VIEW_CLASS, "vehicle-echannel", 14000, 2.2},
		{VIEW_SITE, "airport", 41000, 0.8},
		{VIEW_SITE, "hong-kong-zhuhai-macao-bridge", 9000, 1.9},
		{VIEW_SITE, "lo-wu", 27000, 1},
		{VIEW_SITE, "pier <script>alert(1)</script> & \"co\"", 60, 1},
		{VIEW_SUPPLIER, "supplier-c", 9000, 1.9},
		{VIEW_AGE, "12 to 17", 2100, 1.8},
		{VIEW_AGE, "18 to 29", 17000, 0.9},
		{VIEW_AGE, "30 to 44", 24000, 0.8},
		{VIEW_AGE, "45 to 59", 19000, 0.9},
		{VIEW_AGE, "60 and over", 11000, 1.6},
		{VIEW_SEX, "female", 37000, 1.1},
		{VIEW_SEX, "male", 40000, 0.9},
	};
	static struct monthly_node node = {"hall-1", "417:4b1f"};
	struct monthly m = {.month = "2026-11", .is_over = true, .nodes = &node, .n_nodes = 1};
	char month[MONTH_LEN + 1];

	m.views = calloc(32, sizeof(*m.views));
	assert_non_null(m.views);
	for (int before = 10; before; before--) {
		month_before(m.month, before, month);
		add(&m, month, VIEW_ALL, "");
		fill(&m.views[m.n - 1], (uint64_t)before, 30000, before > 6 ? 1.5 : 1);
	}
	add(&m, m.month, VIEW_ALL, "");
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		add(&m, m.month, rows[i].by, rows[i].name);
		fill(&m.views[m.n - 1], 100 + i, rows[i].people, rows[i].quality);
		if (rows[i].by == VIEW_CLASS)
			rates_add(&m.views[10].counts, &m.views[m.n - 1].counts);
	}
	return m;
}

static char *print(const struct monthly *m, void (*how)(const struct monthly *, FILE *))
{
	char *text;
	size_t len;
	FILE *out = open_memstream(&text, &len);

	assert_non_null(out);
	how(m, out);
	assert_int_equal(fclose(out), 0);
	assert_int_equal(strlen(text), len);
	return text;
}

static size_t count(const char *text, const char *part)
{
	size_t n = 0;

	while ((text = strstr(text, part))) {
		text += strlen(part);
		n++;
	}
	return n;
}

/* What a month of a whole authority takes in the store; docs/accuracy.md#monthly-report has the
 * size. */
static void test_size(void **state)
{
	static uint8_t packed[RATES_PACKED_MAX];
	struct monthly m = make();
	size_t busy = rates_pack(&m.views[10].counts, packed);
	size_t quiet = rates_pack(&m.views[14].counts, packed);

	(void)state;
	print_message("counts of 105,410 verifications: %zu bytes; of 82: %zu\n", busy, quiet);
	assert_true(busy < 6000);
	assert_true(quiet < busy);
	free(m.views);
}

static void test_page(void **state)
{
	struct monthly m = make();
	char *text;
	FILE *out;

	(void)state;
	m.views[10].counts.totals[RATES_SAME] = 211;
	m.views[10].counts.totals[RATES_DIFFERENT] = 12;
	m.views[10].counts.totals[RATES_UNDECIDED] = 3;
	text = print(&m, monthly_page);
	assert_non_null(strstr(text, "12 were somebody else"));
	assert_non_null(strstr(text, "Error rates of November 2026"));
	assert_null(strstr(text, "<script"));
	assert_non_null(strstr(text, "pier &#60;script&#62;"));
	/* The shared style defines the colours, and the layout uses them. */
	assert_non_null(strstr(text, "--stopped:"));
	assert_non_null(strstr(text, "var(--stopped)"));
	/* It loads nothing, and no figure is none. */
	assert_null(strstr(text, "http"));
	assert_null(strstr(text, "nan"));
	assert_null(strstr(text, "inf "));
	assert_int_equal(count(text, "<svg"), count(text, "</svg>"));
	assert_int_equal(count(text, "<section"), count(text, "</section>"));
	if (page_path) {
		out = fopen(page_path, "w");
		assert_non_null(out);
		fputs(text, out);
		assert_int_equal(fclose(out), 0);
	}
	free(text);
	free(m.views);
}

static void test_page_of_little(void **state)
{
	struct monthly m = {.month = "2026-11"};
	char *text;

	(void)state;
	m.views = calloc(1, sizeof(*m.views));
	assert_non_null(m.views);
	add(&m, m.month, VIEW_ALL, "");
	m.views[0].counts.totals[RATES_NOT_ACQUIRED] = 1;
	text = print(&m, monthly_page);
	assert_null(strstr(text, "nan"));
	free(text);
	free(m.views);
}

static void test_table(void **state)
{
	struct monthly m = make();
	char *text = print(&m, monthly_csv), *line, *rest = text;
	size_t lines = 0, commas = 0;

	(void)state;
	while ((line = strsep(&rest, "\n")) && *line) {
		size_t n = 0;
		bool quoted = false;

		for (const char *c = line; *c; c++) {
			quoted ^= *c == '"';
			n += *c == ',' && !quoted;
		}
		if (!lines++)
			commas = n;
		assert_int_equal(n, commas);
		assert_int_equal(line[strlen(line) - 1], '\r');
	}
	assert_int_equal(lines, 1 + m.n * 16);
	free(text);
	free(m.views);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_size),
		cmocka_unit_test(test_page),
		cmocka_unit_test(test_page_of_little),
		cmocka_unit_test(test_table),
	};

	page_path = argc > 1 ? argv[1] : NULL;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
