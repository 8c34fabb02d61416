/*
 * The target rates of the page. Only a policy can set a rate, so each has a purpose of its own,
 * which all tabs and the offered programs share.
 */
#include "base/embed.h"
#include "base/memstream.h"
#include "try.h"

EMBED(rates_policy_head, "src/tools/try/policy.yaml");

/* The last rate is the smallest that the packs' calibrations support, so it allows one reference.
 */
static const struct rate {
	const char *purpose;
	int comparisons, searches; /* one false match in so many */
	int references;
} rates[] = {{"trial-100", 100, 2, 4},
	     {"trial-1000", 1000, 5, 4},
	     {"trial", 10000, 20, 4},
	     {"trial-100000", 100000, 50, 4},
	     {"trial-500000", 500000, 100, 1}};

/*
 * These options decide every answer. The page shows what a rate does, so its searches have no
 * stricter floor. A folder has one person under many names, who would count as their own
 * neighbours.
 */
static void rates_print_settings(FILE *to, const struct rate *rate)
{
	fprintf(to,
		"    legal_basis: consent of those who try it out\n"
		"    classes: [trial]\n"
		"    pictures: files\n"
		"    identify_for: admission\n"
		"    target_fmr: %g\n"
		"    search_fmr: %g\n"
		"    target_fpir: %g\n"
		"    neighbours: off\n"
		"    max_candidates: 60\n"
		"    max_references: %d\n"
		"    pad: record\n"
		"    pad_threshold: 0.5\n"
		"    raw_scores: true\n"
		"    priority: kiosk\n",
		1.0 / rate->comparisons, 1.0 / rate->comparisons, 1.0 / rate->searches,
		rate->references);
}

static void rates_print(FILE *to, const struct rate *rate)
{
	fprintf(to,
		"\n  - name: %s\n"
		"    operations: [compare, verify, identify, enrol, read, list, delete, analyse, "
		"extract,\n"
		"                 verify_document, expect, walk, duplicates, admin, audit, "
		"report]\n"
		"    galleries: [\"*\"]\n",
		rate->purpose);
	rates_print_settings(to, rate);
	/* Only this twin stores pictures, and the page uses it only while its box is ticked. */
	fprintf(to,
		"\n  - name: staffed-%d\n"
		"    operations: [verify, enrol, update, identify]\n"
		"    galleries: [trial]\n"
		"    keep_image: portrait\n"
		"    cases: {open: [refer], within: 10m, keep: 1h, keep_image: true, refer_for: "
		"5 minutes}\n",
		rate->comparisons);
	rates_print_settings(to, rate);
}

int rates_write_policy(void)
{
	char *text = NULL;
	size_t len;
	FILE *to = memstream_open(&text, &len);
	int error;

	for (size_t i = 0; to && i < TRY_COUNT(rates); i++)
		rates_print(to, &rates[i]);
	if (!to || fclose(to))
		return launch_fail("out of memory");
	error = launch_write("policy.yaml", "%s%s", rates_policy_head, text);
	free(text);
	return error;
}

json_t *rates_describe(void)
{
	json_t *list = json_array();

	for (size_t i = 0; i < TRY_COUNT(rates); i++) {
		const int n = rates[i].comparisons;
		json_t *rate = json_pack("{s:i,s:i,s:s,s:o}", "comparisons", n, "searches",
					 rates[i].searches, "purpose", rates[i].purpose, "staffed",
					 json_sprintf("staffed-%d", n));

		if (json_array_append_new(list, rate)) {
			json_decref(list);
			return NULL;
		}
	}
	return list;
}
