/* What the program says about its commands, and which one was meant. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/spelling.h"
#include "command.h"

#define MAX_GROUP 64

static const struct command_group *group_find(const char *name)
{
	for (const struct command_group *g = command_groups; g->name; g++) {
		if (!strcmp(g->name, name))
			return g;
	}
	return NULL;
}

/* The length of a command's first word. */
static size_t help_first_len(const struct command *command)
{
	return strcspn(command->name, " ");
}

static bool help_first_is(const struct command *command, const char *word)
{
	size_t len = help_first_len(command);

	return strlen(word) == len && !strncmp(word, command->name, len);
}

const struct command *command_find(int argc, char **argv, int *words)
{
	for (const struct command *c = commands; argc > 1 && c->name; c++) {
		const char *second = c->name + help_first_len(c);

		if (!help_first_is(c, argv[1]))
			continue;
		*words = *second ? 2 : 1;
		if (!*second || (argc > 2 && !strcmp(argv[2], second + 1)))
			return c;
	}
	return NULL;
}

static void help_print_command(FILE *out, const char *name, const char *summary)
{
	fprintf(out, "  %-26s%s\n", name, summary);
}

static void help_print_all(FILE *out)
{
	fputs("Usage: biomatch COMMAND [OPTION...] ARGUMENT...\n"
	      "Command line of biomatchd, the face-matching service.\n",
	      out);
	for (const struct command *c = commands; c->name; c++) {
		if (c == commands || strcmp(c->topic, c[-1].topic) != 0)
			fprintf(out, "\n%s:\n", c->topic);
		help_print_command(out, c->name, c->summary);
	}
	fputs("\n'biomatch COMMAND --help' has options and examples; biomatch(1) has everything.\n",
	      out);
}

static void help_print_group(FILE *out, const struct command_group *group)
{
	fprintf(out, "Usage: biomatch %s COMMAND [OPTION...] ARGUMENT...\n%s.\n\n", group->name,
		group->summary);
	for (const struct command *c = commands; c->name; c++) {
		if (help_first_is(c, group->name))
			help_print_command(out, c->name, c->summary);
	}
	fprintf(out, "\n'biomatch %s COMMAND --help' has options and examples.\n", group->name);
}

/* What may have been meant: any known word, or a second word of the group. */
static const char *help_guess(const struct command_group *group, const char *word)
{
	const char *names[MAX_GROUP + 1];
	size_t n = 0;

	if (!group)
		return spelling_nearest(word, command_words);
	for (const struct command *c = commands; c->name && n < MAX_GROUP; c++) {
		if (help_first_is(c, group->name))
			names[n++] = c->name + help_first_len(c) + 1;
	}
	names[n] = NULL;
	return spelling_nearest(word, names);
}

static bool help_is_first_word(const char *word)
{
	for (const struct command *c = commands; c->name; c++) {
		if (help_first_is(c, word))
			return true;
	}
	return false;
}

/* Prints the word's hints whose lines have this start. Returns whether there are any. */
static bool help_print_hints(const char *word, const char *start)
{
	bool found = false;

	for (const struct command_hint *h = command_hints; h->word; h++) {
		if (!spelling_alike(word, h->word) || strncmp(h->line, start, strlen(start)) != 0)
			continue;
		fprintf(stderr, "%s\n  %-35s%s", found ? "" : "; did you mean:", h->line,
			h->summary);
		found = true;
	}
	return found;
}

static void help_suggest(const char *word)
{
	const char *meant = help_guess(NULL, word);

	if (meant && (help_is_first_word(meant) || !help_print_hints(meant, "")))
		fprintf(stderr, "; did you mean '%s'?", meant);
}

/* A known word is no typing error: "subject import" does not mean "subject export". */
static void help_suggest_in_group(const struct command_group *group, const char *word)
{
	const char *meant = help_guess(group, word);
	char start[64];

	snprintf(start, sizeof(start), "biomatch %s ", group->name);
	if (!help_print_hints(word, start) && !help_print_hints(word, "") && meant)
		fprintf(stderr, "; did you mean '%s %s'?", group->name, meant);
}

static bool help_asks_for_help(const char *word)
{
	return !strcmp(word, "--help") || !strcmp(word, "-?") || !strcmp(word, "-h") ||
	       !strcmp(word, "help");
}

int help_answer(int argc, char **argv)
{
	const struct command_group *group;
	const char *word;

	if (argc < 2 || help_asks_for_help(argv[1])) {
		help_print_all(argc < 2 ? stderr : stdout);
		return argc < 2 ? EXIT_USAGE : EXIT_DONE;
	}
	group = group_find(argv[1]);
	if (group && (argc < 3 || help_asks_for_help(argv[2]))) {
		help_print_group(argc < 3 ? stderr : stdout, group);
		return argc < 3 ? EXIT_USAGE : EXIT_DONE;
	}
	word = argv[group ? 2 : 1];
	fprintf(stderr, "biomatch: there is no command '%s%s%s'", group ? group->name : "",
		group ? " " : "", word);
	if (group)
		help_suggest_in_group(group, word);
	else
		help_suggest(word);
	fprintf(stderr, "\nTry 'biomatch %s%s--help'.\n", group ? group->name : "",
		group ? " " : "");
	return EXIT_USAGE;
}
