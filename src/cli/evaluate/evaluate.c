/* evaluate: its options, its steps and its two files. */
#include <errno.h>
#include <fnmatch.h>
#include <signal.h>
#include <unistd.h>

#include "base/file.h"
#include "base/unfinished.h"
#include "cli/core/folder.h"
#include "cli/launch/launch.h"
#include "evaluation.h"

/* The run changes its working directory, so every path is made absolute first. */
static int evaluate_find_folder(struct evaluation *e)
{
	const struct options *o = &e->cli->options;
	const char *list = o->args[0], *tmp = getenv("TMPDIR");
	char dir[PATH_MAX] = ".";
	struct stat st;

	if (!stat(list, &st) && S_ISREG(st.st_mode) && strcmp(list, "/dev/stdin") != 0)
		snprintf(dir, sizeof(dir), "%.*s.", (int)(basename(list) - list), list);
	if (!realpath(o->folder ? o->folder : dir, e->folder))
		return cli_fail_file(e->cli, "read the folder of the pictures", BM_EIO);
	if (tmp && *tmp && (!realpath(tmp, dir) || setenv("TMPDIR", dir, 1)))
		return cli_fail_file(e->cli, "use TMPDIR", BM_EIO);
	return EXIT_DONE;
}

static bool evaluate_may_replace(const char *path, const char *list)
{
	struct stat a, b;

	return stat(path, &a) ? errno == ENOENT && *path
			      : S_ISREG(a.st_mode) && (stat(list, &b) || a.st_dev != b.st_dev ||
						       a.st_ino != b.st_ino);
}

/* The files are checked before the run, which may take hours. */
static int evaluate_name_files(struct evaluation *e)
{
	const char *list = e->cli->options.args[0], *out = e->cli->options.output ?: ".";
	const bool is_page = !fnmatch("*.htm?(l)", out, FNM_EXTMATCH | FNM_CASEFOLD);
	const char *base = basename(is_page ? out : list), *dot = strrchr(base, '.');
	const int stem = (int)(dot ? (size_t)(dot - base) : strlen(base));
	char given[PATH_MAX], dir[PATH_MAX], name[PATH_MAX];

	if (is_page)
		snprintf(given, sizeof(given), "%.*s", base == out ? 1 : (int)(base - out),
			 base == out ? "." : out);
	else
		snprintf(given, sizeof(given), "%s", out);
	if ((mkdir(given, 0700) && errno != EEXIST) || !realpath(PATH_IN(given, "."), dir) ||
	    access(dir, W_OK))
		return cli_fail_file(e->cli, "write the page there (--out names another folder)",
				     BM_EIO);
	snprintf(name, sizeof(name), "%.*s-evaluation.html", stem, base);
	file_join(e->page, dir, is_page ? base : name);
	snprintf(name, sizeof(name), "%.*s-results.csv", stem, base);
	file_join(e->table, dir, name);
	if (evaluate_may_replace(e->page, list) && evaluate_may_replace(e->table, list))
		return EXIT_DONE;
	return cli_fail(e->cli, EXIT_USAGE,
			&(struct failure){.message = "the results would replace the list or a "
						     "folder; give --out another name"});
}

static int evaluate_open_sides(struct evaluation *e)
{
	const struct options *o = &e->cli->options;
	const int result =
		side_open(&e->sides[e->n_sides++], e->cli, o->policy, o->purpose, o->pack);

	if (result || (!o->second_policy && !o->second_purpose && !o->second_pack))
		return result;
	return side_open(&e->sides[e->n_sides++], e->cli, o->second_policy ?: o->policy,
			 o->second_purpose ?: e->sides->purpose->name, o->second_pack ?: o->pack);
}

static int evaluate_read(struct evaluation *e)
{
	int error = folder_catch_signal(SIGINT) ?: folder_catch_signal(SIGTERM);

	/* nohup has to keep its effect. */
	if (!error && signal(SIGHUP, SIG_IGN) != SIG_IGN)
		error = folder_catch_signal(SIGHUP);
	if (!error)
		error = sorter_open("/tmp", &e->waiting) ?: sorter_open("/tmp", &e->done);
	if (!error)
		error = pairs_read(e);
	if (error)
		return error == BM_ECANCELLED
			       ? EXIT_INTERRUPTED
			       : cli_fail_file(e->cli, "sort the rows in TMPDIR", error);
	findings_assume(e);
	if (e->cli->options.json)
		return EXIT_DONE;
	roster_print(e->roster);
	/* The run may take hours, so this does not wait for the notes at its end. */
	if (*e->assumption)
		print_fact("assumed", "%s", e->assumption);
	fflush(stdout);
	return EXIT_DONE;
}

/* Writes the page if it gets the notes, and otherwise the table. An earlier file stays until then.
 */
static int evaluate_save(struct evaluation *e, const char *path, const json_t *notes)
{
	int fd = -1, error = unfinished_open_over(path, &fd);
	FILE *out = error ? NULL : fdopen(fd, "w");

	if (out && notes)
		sheet_write(e, notes, out);
	else if (out)
		error = rows_write(e, out);
	if (!out || fflush(out) || ferror(out))
		error = BM_EIO;
	if (!error && folder_interrupted())
		error = BM_ECANCELLED;
	if (!error && e->answered)
		error = unfinished_keep_over(path, fd);
	if (error)
		cli_fail_file(e->cli, "write the results", error);
	unfinished_remove();
	if (out)
		fclose(out);
	else if (fd >= 0)
		close(fd);
	return error ? EXIT_LOCAL : EXIT_DONE;
}

static int evaluate_fail_empty(const struct evaluation *e)
{
	const struct pair *first =
		e->listings[LISTING_SKIPPED].rows[0] ?: e->listings[LISTING_STOPPED].rows[0];

	if (!e->cli->options.json)
		outcome_print_listing(e, LISTING_SKIPPED);
	fflush(stdout);
	return cli_fail(e->cli, EXIT_LOCAL,
			&(struct failure){.message = "no row could be played",
					  .hint = first ? first->message : NULL});
}

static int evaluate_report(struct evaluation *e)
{
	int result = evaluate_save(e, e->table, NULL);
	json_t *notes;

	if (result || !e->answered)
		return result ? result : evaluate_fail_empty(e);
	notes = findings_notes(e);
	result = notes ? evaluate_save(e, e->page, notes)
		       : cli_fail_file(e->cli, "write the results", BM_ENOMEM);
	if (!result && e->cli->options.json)
		result = json_tell(outcome_json(e, notes));
	else if (!result)
		outcome_print(e, notes);
	json_decref(notes);
	return result;
}

static void evaluate_free(struct evaluation *e)
{
	for (size_t side = 0; side < SIDES; side++) {
		side_close(&e->sides[side]);
		free(e->all[side].funnel.stops);
		free(e->sound[side].funnel.stops);
	}
	sorter_close(e->waiting);
	sorter_close(e->done);
	columns_free(e);
	roster_close(e->roster);
	arena_deinit(&e->arena);
	free(e);
}

static int evaluate_open_list(struct evaluation *e)
{
	return roster_open(e->cli, e->cli->options.args[0], ROSTER_OF_PAIRS, &e->roster);
}

int run_evaluate(struct cli *cli)
{
	static int (*const steps[])(struct evaluation * e) = {
		evaluate_open_sides, evaluate_open_list, columns_choose, evaluate_find_folder,
		evaluate_name_files, evaluate_read,      play_list,      evaluate_report};
	struct evaluation *e = calloc(1, sizeof(*e));
	int result = EXIT_DONE;

	if (!e)
		return cli_fail_file(cli, "start", BM_ENOMEM);
	e->cli = cli;
	launch_json = cli->options.json;
	for (size_t i = 0; !result && i < sizeof(steps) / sizeof(steps[0]); i++)
		result = steps[i](e);
	if (result == EXIT_INTERRUPTED)
		cli_fail(cli, EXIT_INTERRUPTED,
			 &(struct failure){.message = "interrupted; nothing was written"});
	evaluate_free(e);
	return result;
}
