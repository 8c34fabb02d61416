/* --points: where a recogniser expects the eyes, the nose and the mouth. */
#include <string.h>

#include "base/parse.h"
#include "new.h"

/* points_check applies the real limit, once the network's size is known. */
#define POINTS_MAX 1e6

/* Reads one number, and the character that must follow it. */
static int points_read(const char **text, char end, float *out)
{
	const size_t len = strcspn(*text, ",");
	char number[32];
	double value;

	if (len >= sizeof(number) || (*text)[len] != end)
		return BM_EINVAL;
	snprintf(number, sizeof(number), "%.*s", (int)len, *text);
	if (parse_double(number, 0, POINTS_MAX, &value))
		return BM_EINVAL;
	*out = (float)value;
	*text += len + 1;
	return 0;
}

int points_parse(const char *text, struct pack_points *out)
{
	int error = 0;

	for (size_t i = 0; !error && i < PACK_POINTS; i++)
		error = points_read(&text, ',', &out->x[i])
				?: points_read(&text, i + 1 < PACK_POINTS ? ',' : '\0', &out->y[i]);
	out->are_stated = !error;
	return error;
}

int points_check(const struct draft *d)
{
	const struct import_result *input = &d->recogniser.imported;
	const struct pack_points *points = &d->options->points;
	const char *fault = pack_find_fault_of_points(points, input->width, input->side);

	if (!points->are_stated || !fault)
		return 0;
	return complain(BM_EINVAL, "--points do not fit %u by %u pixels: %s", input->width,
			input->side, fault);
}

/* The import gives a narrow network the middle columns of a square. */
void points_print(FILE *to, const struct draft *d)
{
	const struct pack_points *points = &d->options->points;
	const unsigned left = (d->recogniser.imported.side - d->recogniser.imported.width) / 2;

	for (size_t i = 0; i < PACK_POINTS; i++)
		fprintf(to, "%s[%.7g, %.7g]", i ? ", " : "[", (double)points->x[i] + left,
			(double)points->y[i]);
	fputc(']', to);
}
