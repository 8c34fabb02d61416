#include "case_line.h"

#include <stdlib.h>

#include "base/partition.h"

#define LINE_SPARE 16

int case_line_compare(const struct case_place *a, const struct case_place *b)
{
	if (a->ms != b->ms)
		return a->ms < b->ms ? -1 : 1;
	return strcmp(a->id, b->id);
}

size_t case_line_after(const struct case_line *line, const struct case_place *place)
{
	return PARTITION_POINT(i, line->begin, line->end,
			       case_line_compare(&line->places[i], place) <= 0);
}

struct case_place *case_line_find(const struct case_line *line, const struct case_place *place)
{
	const size_t at = case_line_after(line, place);

	return at > line->begin && !case_line_compare(&line->places[at - 1], place)
		       ? &line->places[at - 1]
		       : NULL;
}

static int case_line_make_room(struct case_line *line)
{
	const size_t n = line->end - line->begin, room = 2 * n + LINE_SPARE;
	struct case_place *places = calloc(room, sizeof(*places));

	if (!places)
		return BM_ENOMEM;
	if (n)
		memcpy(places, line->places + line->begin, n * sizeof(*places));
	free(line->places);
	line->places = places;
	line->begin = 0;
	line->end = n;
	line->room = room;
	return 0;
}

int case_line_put(struct case_line *line, const struct case_place *place)
{
	struct case_place *at = case_line_find(line, place);

	if (!at) {
		if (line->end == line->room && case_line_make_room(line))
			return BM_ENOMEM;
		at = line->places + case_line_after(line, place);
		memmove(at + 1, at, (size_t)(line->places + line->end - at) * sizeof(*at));
		line->end++;
	}
	*at = *place;
	return 0;
}

void case_line_remove(struct case_line *line, const struct case_place *place)
{
	struct case_place *at = case_line_find(line, place), *first;

	if (!at)
		return;
	first = line->places + line->begin++;
	memmove(first + 1, first, (size_t)(at - first) * sizeof(*at));
}

void case_line_trim(struct case_line *line, int64_t ms)
{
	while (line->begin < line->end && line->places[line->begin].ms <= ms)
		line->begin++;
}

void case_line_deinit(struct case_line *line)
{
	free(line->places);
	*line = (struct case_line){0};
}
