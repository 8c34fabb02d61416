#include "accept.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define RANGES 3

struct accept_choice {
	double weight;
	const char *place;
};

static double accept_read_weight(const char *item)
{
	for (item += strcspn(item, ";,"); *item == ';'; item += strcspn(item, ";,")) {
		item += strspn(item, "; \t");
		if (!strncasecmp(item, "q=", 2))
			return strtod(item + 2, NULL);
	}
	return 1;
}

/* Of the ranges that cover a type, the most specific one in the header counts. */
static struct accept_choice accept_find(const char *header, const char *const ranges[RANGES])
{
	for (size_t i = 0; i < RANGES; i++) {
		const size_t len = strlen(ranges[i]);

		for (const char *item = header; *item; item += strcspn(item, ",")) {
			item += strspn(item, ", \t");
			if (strcspn(item, ";, \t") == len && !strncasecmp(item, ranges[i], len))
				return (struct accept_choice){accept_read_weight(item), item};
		}
	}
	return (struct accept_choice){0, header};
}

bool accept_prefers_csv(const char *header)
{
	static const char *const csv_ranges[] = {"text/csv", "text/*", "*/*"};
	static const char *const json_ranges[] = {"application/json", "application/*", "*/*"};
	const struct accept_choice csv = accept_find(header, csv_ranges);
	const struct accept_choice json = accept_find(header, json_ranges);

	return csv.weight > 0 &&
	       (csv.place < json.place ? csv.weight >= json.weight : csv.weight > json.weight);
}
