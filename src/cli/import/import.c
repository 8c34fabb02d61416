/*
 * enrol of a folder, with or without a list. Items pass in batches, so memory does not grow with
 * their number: source -> lookup -> erased -> alike -> people and upload -> report and summary.
 * An import whose faces are compared with each other is one batch. Only the service knows what is
 * stored. So every run asks it, and an interrupted run needs no state to continue.
 */
#include <stdlib.h>
#include <time.h>

#include "alike.h"
#include "erased.h"
#include "identical.h"
#include "lookup.h"
#include "report.h"
#include "source.h"
#include "summary.h"
#include "upload.h"

#define IMPORT_BATCH 1024
/* A full batch still takes the next rows of its last subject. */
#define IMPORT_ROOM  (IMPORT_BATCH + 64)
#define IMPORT_TEXTS ((size_t)1 << 33) /* more than a batch of the longest rows has */

struct import {
	struct folder folder; /* first */
	struct folder_worker *worker;
	struct source source;
	struct plan plan;
	struct identical identical;
	struct lookup lookup;
	struct erased erased;
	struct people people;
	struct report report;
	struct summary summary;
	struct arena texts;         /* of the items */
	size_t surveyed, last_open; /* items of the first pass; the number of its last usable one */
	size_t n, reported, batches;
	struct item items[PLAN_MAX_COMPARED];
};

/* Under the folder's lock. */
static void import_count(struct import *import, const struct item *item)
{
	summary_add(&import->summary, item);
	if (item->outcome != OUTCOME_NOT_DONE && (item->row || item->outcome != OUTCOME_LEFT_OUT))
		folder_count(&import->folder, item->sent,
			     item->outcome == OUTCOME_ERROR || item->outcome == OUTCOME_REFUSED);
}

/* Reports items in their order: all, or up to the first that is not done. */
static void import_report(struct import *import, bool all)
{
	int error = 0;

	pthread_mutex_lock(&import->folder.lock);
	for (; import->reported < import->n; import->reported++) {
		struct item *item = &import->items[import->reported];

		if (!all && item->outcome == OUTCOME_NOT_DONE)
			break;
		erased_explain(item);
		import_count(import, item);
		if (!error)
			error = report_add(&import->report, item);
	}
	pthread_mutex_unlock(&import->folder.lock);
	if (!error)
		error = report_flush(&import->report);
	if (error)
		folder_stop_file(&import->folder, "write the report", error);
}

static void import_on_answer(void *import)
{
	import_report(import, false);
}

/* Returns whether the subject would have a picture of the item's type before the item is sent. */
static bool import_comes_second(const struct import *import, const struct item *item)
{
	for (const struct item *other = import->items; other < import->items + import->n; other++) {
		if (other->outcome == OUTCOME_READY && !other->has_no_face &&
		    (other < item || other->dated != DATED_TODAY) &&
		    !strcmp(other->subject, item->subject) && !strcmp(other->type, item->type))
			return true;
	}
	return item->needs_date;
}

static void import_rehearse(struct import *import)
{
	for (size_t i = 0; i < import->n && folder_goes_on(&import->folder); i++) {
		struct item *item = &import->items[i];
		struct probe probe;

		if (item->outcome == OUTCOME_NOT_DONE && !item->original &&
		    item_load(item, &import->folder, &probe)) {
			item->outcome = OUTCOME_READY;
			probe_free(&probe);
		}
	}
	for (size_t i = 0; import->plan.supersedes && i < import->n; i++) {
		struct item *item = &import->items[i];

		if (item->outcome == OUTCOME_READY && item->dated == DATED_TODAY &&
		    !item->is_stored && !item->has_no_face && import_comes_second(import, item)) {
			item->outcome = OUTCOME_NOT_DONE;
			item_end_undated(item);
		}
	}
}

/* This follows the lookup, which reports a picture that is stored beyond its expiry. */
static void import_refuse_expired(struct import *import)
{
	for (size_t i = 0; i < import->n; i++) {
		if (item_is_new(&import->items[i]) && import->items[i].expires_s &&
		    import->items[i].expires_s <= time(NULL))
			item_end_expired(&import->items[i]);
	}
}

/* A dry run only counts the people. */
static int import_upload(struct import *import, const struct upload_job *job)
{
	bool any;
	int error = people_begin(&import->people, import->items, import->n);

	while (!error && !(error = people_next_round(&import->people, &any)) && any &&
	       !import->folder.cli->options.dry_run && folder_goes_on(&import->folder))
		upload_items(import->worker, job);
	return error;
}

static void import_run_batch(struct import *import)
{
	struct upload_job job = {.items = import->items,
				 .n = import->n,
				 .answered = import_on_answer,
				 .ctx = import};
	int error;

	if (import->batches++ && !import->plan.compares)
		plan_ask(&import->plan, import->worker);
	lookup_items(&import->lookup, import->items, import->n);
	import_refuse_expired(import);
	import->erased.is_blind = atomic_load(&import->lookup.denied);
	import->erased.compares_faces = import->plan.compares;
	erased_check(&import->erased, import->worker, import->items, import->n);
	lookup_faces(&import->lookup, import->items, import->n);
	erased_conclude(&import->erased, &import->folder, import->items, import->n);
	lookup_witnesses(&import->lookup, import->items, import->n);
	alike_judge(&import->plan, import->worker, import->items, import->n);
	plan_check_room(&import->plan, &import->folder, import->items, import->n);
	job.skips_known = !import->plan.unexamined;
	/* Without the right to read, the service recognises a file only by its encounter's name. */
	job.former_names = import->report.is_former && atomic_load(&import->lookup.denied);
	error = import_upload(import, &job);
	if (error)
		folder_stop_file(&import->folder, "use a temporary file", error);
	if (import->folder.cli->options.dry_run)
		import_rehearse(import);
	alike_follow_originals(import->items, import->n);
	import_report(import, true);
	for (size_t i = 0; i < import->n; i++)
		free(import->items[i].examined.data);
	import->n = import->reported = 0;
	arena_reset(&import->texts);
}

static int import_add(struct import *import, const struct item *from)
{
	struct item *item = &import->items[import->n];
	const char **texts[] = {&item->file,          &item->subject,         &item->type,
				&item->site,          &item->written_subject, &item->written_date,
				&item->written_expiry};

	/* The report of a list gets the remaining rows, too: it may be the next list. */
	if (!(import->report.is_list && import->report.file) && !folder_goes_on(&import->folder))
		return BM_ECANCELLED;
	*item = *from;
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		*texts[i] = arena_strndup(&import->texts, *texts[i], strlen(*texts[i]));
		if (!*texts[i])
			return BM_ENOMEM;
	}
	import->n++;
	return identical_find(&import->identical, item);
}

static bool import_is_full(const struct import *import, const struct item *next)
{
	const size_t n = import->n;

	if (import->plan.compares)
		return n == PLAN_MAX_COMPARED;
	return n == IMPORT_ROOM ||
	       (n >= IMPORT_BATCH && strcmp(import->items[n - 1].subject, next->subject) != 0);
}

static int import_take(void *ctx, const struct item *from)
{
	struct import *import = ctx;

	if (import_is_full(import, from))
		import_run_batch(import);
	return import_add(import, from);
}

static int import_survey_item(void *ctx, const struct item *item)
{
	struct import *import = ctx;

	import->surveyed++;
	if (item->outcome == OUTCOME_NOT_DONE)
		import->last_open = import->surveyed;
	return folder_goes_on(&import->folder) ? identical_add(&import->identical, item)
					       : BM_ECANCELLED;
}

static void import_each(struct import *import, int (*take)(void *ctx, const struct item *item))
{
	struct source *source = &import->source;
	int error;

	source->take = take;
	error = source->list ? list_each(source) : tree_each(source);
	if (!error && take == import_survey_item)
		error = identical_conclude(&import->identical);
	if (error && error != BM_ECANCELLED)
		folder_stop_file(&import->folder, "use a temporary file", error);
}

static void import_work(struct folder_worker *worker)
{
	struct import *import = (struct import *)worker->folder;

	import->worker = worker;
	arena_init(&import->texts, IMPORT_TEXTS);
	lookup_init(&import->lookup, &import->folder, &import->plan);
	plan_ask(&import->plan, worker);
	import_each(import, import_survey_item);
	import->plan.compares = !import->plan.unexamined && import->last_open <= PLAN_MAX_COMPARED;
	import_each(import, import_take);
	import_run_batch(import);
	lookup_deinit(&import->lookup);
	arena_deinit(&import->texts);
}

static int import_open(struct import *import, const struct cli *cli)
{
	struct source *source = &import->source;
	int result;

	folder_init(&import->folder, cli, cli->options.args[1]);
	import->folder.work = import_work;
	import->summary.folder = &import->folder;
	*source = (struct source){.cli = cli, .ctx = import};
	result = inventory_open(&source->inventory, import->folder.path);
	if (result && (!source->inventory.entries || ferror(source->inventory.entries)))
		return cli_fail_file(cli, "write a temporary file in TMPDIR or /tmp", result);
	if (result)
		return cli_fail_file(cli, "read the folder", result);
	if (!source->inventory.n)
		return cli_fail(
			cli, EXIT_LOCAL,
			&(struct failure){.message =
						  "nothing was enrolled: the folder has no files"});
	result = cli->options.list ? list_open(source) : tree_open(source);
	import->folder.n = source->n;
	if (result)
		return result;
	import->summary.people = &import->people;
	import->summary.plan = &import->plan;
	result = people_open(&import->people, source->n)
			 ?: identical_open(&import->identical, &import->folder, &import->plan,
					   source->n);
	if (result)
		return cli_fail_file(cli, "write a temporary file in TMPDIR or /tmp", result);
	return report_open(&import->report, cli, source->list);
}

static int import_print(struct import *import)
{
	summary_end_items(&import->summary);
	if (import->source.list)
		roster_print(import->source.list);
	summary_print(&import->summary, import->report.path);
	if (atomic_load(&import->lookup.denied) && import->folder.cli->options.dry_run)
		print_fact("not checked",
			   "what is stored already: the purpose may not read this gallery");
	erased_print_gaps(&import->erased);
	return summary_print_mixed(&import->summary);
}

static int import_run(struct import *import)
{
	int result = folder_run(&import->folder);

	/* A failure that ended the run was printed already; JSON has one object. */
	if (!import->folder.cli->options.json) {
		const int printed = import_print(import);

		result = result ?: printed;
	} else if (result == EXIT_DONE) {
		result = summary_print_json(&import->summary, import->report.path);
	}
	return result ? result : summary_exit(&import->summary);
}

int run_import(struct cli *cli)
{
	struct import *import = calloc(1, sizeof(*import));
	int result;

	if (!import)
		return cli_fail_file(cli, "start", BM_ENOMEM);
	result = import_open(import, cli);
	if (result == EXIT_DONE)
		result = import_run(import);
	if (report_close(&import->report) && result != EXIT_LOCAL)
		result = cli_fail_file(cli, "write the report", BM_EIO);
	summary_close(&import->summary);
	identical_close(&import->identical);
	people_close(&import->people);
	roster_close(import->source.list);
	inventory_close(&import->source.inventory);
	folder_close(&import->folder);
	free(import);
	return result;
}
