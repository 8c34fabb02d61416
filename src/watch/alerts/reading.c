#include "reading.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"

int64_t reading_uptime_ms(void)
{
	struct timespec now;

	if (clock_gettime(CLOCK_BOOTTIME, &now))
		return clock_monotonic_ns() / CLOCK_NS_PER_MS;
	return (now.tv_sec * CLOCK_NS_PER_SEC + now.tv_nsec) / CLOCK_NS_PER_MS;
}

/* False for a line that holds no sample. */
static bool reading_parse_line(char *line, struct sample *out)
{
	char *value = strrchr(line, ' '), *brace = strchr(line, '{'), *end;

	if (!value || value == line || *line == '#')
		return false;
	*out = (struct sample){.name = line, .labels = ""};
	out->value = strtod(value + 1, &end);
	if (*end || end == value + 1)
		return false;
	*value = '\0';
	if (!brace || brace > value)
		return true;
	if (value[-1] != '}')
		return false;
	value[-1] = *brace = '\0';
	out->labels = brace + 1;
	return true;
}

int reading_parse(char *text, struct reading *out)
{
	size_t lines = 1;
	char *rest;

	*out = (struct reading){
		.text = text, .at_ms = clock_wall_ms(), .uptime_ms = reading_uptime_ms()};
	for (const char *at = text; (at = strchr(at, '\n')); at++)
		lines++;
	out->samples = calloc(lines, sizeof(out->samples[0]));
	if (!out->samples) {
		reading_deinit(out);
		return BM_ENOMEM;
	}
	for (char *line = strtok_r(text, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest))
		out->n += reading_parse_line(line, &out->samples[out->n]);
	if (out->n)
		return 0;
	reading_deinit(out);
	return BM_EINVAL;
}

void reading_deinit(struct reading *reading)
{
	free(reading->samples);
	free(reading->text);
	*reading = (struct reading){0};
}

void reading_label(const struct sample *sample, const char *name, char out[READING_LABEL_MAX])
{
	size_t len = strlen(name), n = 0;
	const char *at = sample->labels;

	while ((at = strstr(at, name)) &&
	       ((at != sample->labels && at[-1] != ',') || strncmp(at + len, "=\"", 2)))
		at += len;
	for (at = at ? at + len + 2 : ""; *at && *at != '"' && n < READING_LABEL_MAX - 2; at++) {
		if (*at == '\\' && at[1])
			out[n++] = *at++;
		out[n++] = *at;
	}
	out[n] = '\0';
}

static bool reading_has_labels(const struct sample *sample, const char *const *wanted)
{
	char value[READING_LABEL_MAX];

	for (; wanted && wanted[0]; wanted += 2) {
		reading_label(sample, wanted[0], value);
		if (strcmp(value, wanted[1]))
			return false;
	}
	return true;
}

double reading_sum(const struct reading *reading, const char *name, const char *const *wanted)
{
	double sum = 0;

	for (size_t i = 0; i < reading->n; i++) {
		if (!strcmp(reading->samples[i].name, name) &&
		    reading_has_labels(&reading->samples[i], wanted))
			sum += reading->samples[i].value;
	}
	return sum;
}
