/*
 * A first program for each client. In the files of samples/, @target@ is the daemon's address,
 * @biomatch@ the command, and any other @name@ a file in the folder. Each becomes a quoted string.
 * The terminal shows the lines that have such a value, or that continue in the next line.
 */
#include <string.h>

#include "base/embed.h"
#include "base/memstream.h"
#include "try.h"

#define SAMPLES_PLAIN "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-+/:"

EMBED(samples_shell, "src/tools/try/samples/shell.in");
EMBED(samples_curl, "src/tools/try/samples/curl.in");
EMBED(samples_python, "src/tools/try/samples/python.in");
EMBED(samples_node, "src/tools/try/samples/node.in");
EMBED(samples_java, "src/tools/try/samples/java.in");
EMBED(samples_go, "src/tools/try/samples/go.in");
EMBED(samples_c, "src/tools/try/samples/c.in");

void samples_quote_word(FILE *to, const char *text)
{
	const char *quote = text[strspn(text, SAMPLES_PLAIN)] ? "'" : "";

	fputs(quote, to);
	for (; *text; text++) {
		if (*text == '\'')
			fputs("'\\'", to);
		fputc(*text, to);
	}
	fputs(quote, to);
}

static void samples_quote_string(FILE *to, const char *text)
{
	fputc('"', to);
	for (; *text; text++) {
		if (*text == '"' || *text == '\\')
			fputc('\\', to);
		fputc(*text, to);
	}
	fputc('"', to);
}

static const struct sample {
	const char *name, *text;
	void (*quote)(FILE *to, const char *text);
} samples[] = {
	{"Command line", samples_shell, samples_quote_word},
	{"curl", samples_curl, samples_quote_word},
	{"Python", samples_python, samples_quote_string},
	{"Node", samples_node, samples_quote_string},
	{"Java", samples_java, samples_quote_string},
	{"Go", samples_go, samples_quote_string},
	{"C", samples_c, samples_quote_string},
};

struct sample_values {
	const struct trial *trial;
	char biomatch[PATH_MAX];
};

static void samples_print_line(FILE *to, const struct sample *sample, const char *at,
			       const struct sample_values *values)
{
	char name[16], path[PATH_MAX + sizeof(name)];

	for (; *at != '\n'; at++) {
		if (sscanf(at, "@%15[a-z.]", name) != 1) {
			fputc(*at, to);
			continue;
		}
		at += strlen(name) + 1;
		snprintf(path, sizeof(path), "%s/%s", values->trial->folder, name);
		if (!strcmp(name, "target"))
			sample->quote(to, values->trial->daemon.target);
		else
			sample->quote(to, strcmp(name, "biomatch") ? path : values->biomatch);
	}
	fputc('\n', to);
}

static bool samples_is_shown(const char *line)
{
	const size_t len = strcspn(line, "\n");

	return memchr(line, '@', len) || (len && line[len - 1] == '\\');
}

/* Returns the whole program, or only its lines for the terminal. */
static json_t *samples_fill(const struct sample *sample, const struct sample_values *values,
			    bool whole)
{
	size_t len, indent = SIZE_MAX;
	char *text = NULL;
	FILE *to = memstream_open(&text, &len);
	json_t *filled;

	for (const char *line = sample->text; to && *line; line += strcspn(line, "\n") + 1) {
		if (!whole && !samples_is_shown(line))
			continue;
		if (strspn(line, " \t") < indent)
			indent = strspn(line, " \t");
		samples_print_line(to, sample, line + indent, values);
	}
	if (!to || fclose(to))
		return NULL;
	filled = json_string(text);
	free(text);
	return filled;
}

json_t *samples_describe(const struct trial *trial)
{
	struct sample_values values = {.trial = trial};
	json_t *list = child_locate("biomatch", values.biomatch) ? NULL : json_array();

	for (size_t i = 0; list && i < TRY_COUNT(samples); i++) {
		json_t *sample = json_pack("{s:s,s:o,s:o}", "name", samples[i].name, "lines",
					   samples_fill(&samples[i], &values, false), "program",
					   samples_fill(&samples[i], &values, true));

		if (json_array_append_new(list, sample)) {
			json_decref(list);
			return NULL;
		}
	}
	return list;
}
