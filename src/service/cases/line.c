#include "line.h"

#include <stdlib.h>

#define LINE_SPARE 16

int line_compare(const struct line_place *a, const struct line_place *b)
{
	if (a->ms != b->ms)
		return a->ms < b->ms ? -1 : 1;
	return strcmp(a->id, b->id);
}

size_t line_after(const struct line *line, const struct line_place *place)
{
	size_t low = line->begin, high = line->end;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (line_compare(&line->places[middle], place) <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

struct line_place *line_find(const struct line *line, const struct line_place *place)
{
	const size_t at = line_after(line, place);

	return at > line->begin && !line_compare(&line->places[at - 1], place)
		       ? &line->places[at - 1]
		       : NULL;
}

static int line_make_room(struct line *line)
{
	const size_t n = line->end - line->begin, room = 2 * n + LINE_SPARE;
	struct line_place *places = calloc(room, sizeof(*places));

	if (!places)
		return BM_ENOMEM;
	if (n)
		memcpy(places, line->places + line->begin, n * sizeof(*places));
	free(line->places);
	*line = (struct line){places, 0, n, room};
	return 0;
}

int line_put(struct line *line, const struct line_place *place)
{
	struct line_place *at = line_find(line, place);

	if (!at) {
		if (line->end == line->room && line_make_room(line))
			return BM_ENOMEM;
		at = line->places + line_after(line, place);
		memmove(at + 1, at, (size_t)(line->places + line->end - at) * sizeof(*at));
		line->end++;
	}
	*at = *place;
	return 0;
}

void line_remove(struct line *line, const struct line_place *place)
{
	struct line_place *at = line_find(line, place), *first;

	if (!at)
		return;
	first = line->places + line->begin++;
	memmove(first + 1, first, (size_t)(at - first) * sizeof(*at));
}

void line_trim(struct line *line, int64_t ms)
{
	while (line->begin < line->end && line->places[line->begin].ms <= ms)
		line->begin++;
}

void line_deinit(struct line *line)
{
	free(line->places);
	*line = (struct line){0};
}
