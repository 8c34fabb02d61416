#include "summary.h"

#include <sys/param.h>

#include "base/clock.h"
#include "cli/core/local.h"

/* Items that get a line on the screen, where a report has all. */
#define SUMMARY_MAX_NAMED 20
/* Pairs of ids in the JSON. */
#define SUMMARY_MAX_PAIRS 1000

/* Erased items and pairs have limits of their own, so that other lines cannot hide them. */
static bool summary_has_room(const struct summary *summary, const struct item *item)
{
	const struct options *o = &summary->folder->cli->options;
	const size_t n = item->alike ? summary->alike
			 : item->erasure.cause
				 ? summary->erased
				 : summary->named - MIN(summary->alike, summary->named);

	return n <= SUMMARY_MAX_NAMED || (o->dry_run && !o->report);
}

static void summary_print_item(struct summary *summary, const struct item *item)
{
	char file[512];

	if (!summary_has_room(summary, item)) {
		summary->unprinted++;
		return;
	}
	summary->printed++;
	text_clean(item->file, file, sizeof(file));
	folder_clear_progress(summary->folder);
	if (item->row)
		printf("row %zu%s", item->row, *file ? ", " : "");
	printf("%s: %s\n", file, item->message);
}

static void summary_note_id(struct summary *summary, const char *subject)
{
	char *next;

	if (summary->n_first_ids == SUMMARY_FIRST_IDS)
		return;
	next = summary->first_ids[summary->n_first_ids];
	text_clean(subject, next, sizeof(*summary->first_ids));
	for (size_t i = 0; i < summary->n_first_ids; i++) {
		if (!strcmp(summary->first_ids[i], next))
			return;
	}
	summary->n_first_ids++;
}

/* If memory is out, the pair is still counted, and named in the report. */
static void summary_note_pair(struct summary *summary, const struct item *item)
{
	if (summary->alike++ >= SUMMARY_MAX_PAIRS)
		return;
	if (!summary->pairs)
		summary->pairs = json_array();
	(void)json_array_append_new(
		summary->pairs,
		json_pack("{s:o, s:o, s:o, s:b, s:s}", "file", text_json(item->file), "subject",
			  text_json(item->subject), "other", text_json(item->alike_subject),
			  "same_picture", item->alike != ALIKE_FACE, "outcome",
			  outcome_name(item->outcome)));
}

void summary_close(struct summary *summary)
{
	json_decref(summary->pairs);
}

void summary_add(struct summary *summary, const struct item *item)
{
	const bool is_new = item->outcome == OUTCOME_CREATED || item->outcome == OUTCOME_READY;
	const bool is_good =
		is_new || item->outcome == OUTCOME_EXISTS || item->outcome == OUTCOME_OUTDATED;

	summary->counts[item->outcome]++;
	summary->dated[item->dated] += is_new && !item->is_stored;
	summary->skipped += item->outcome == OUTCOME_EXISTS && !item->sent;
	summary->superseded += item->superseded;
	summary->expired += !strcmp(item->reason, ITEM_EXPIRED);
	summary->need_dates += !strcmp(item->reason, ITEM_UNDATED);
	summary->images_added +=
		item->image_added || (item->is_stored && item->outcome == OUTCOME_READY);
	if (is_good)
		summary_note_id(summary, item->subject);
	if (!*item->message || item->outcome == OUTCOME_NOT_DONE)
		return;
	if (item->alike)
		summary_note_pair(summary, item);
	summary->erased += item->erasure.is_found;
	summary->returned += item->erasure.is_found && is_new;
	if (strcmp(item->reason, ITEM_ERASED) != 0) {
		summary->warnings += is_good;
		summary->named++;
		folder_tally_add(&summary->tally, is_good ? "warning" : outcome_name(item->outcome),
				 item->reason);
	}
	if (!summary->folder->cli->options.json)
		summary_print_item(summary, item);
}

void summary_end_items(const struct summary *summary)
{
	if (summary->unprinted)
		printf("and %zu more in the report\n", summary->unprinted);
	if (summary->printed)
		putchar('\n');
}

static double summary_seconds(const struct summary *summary)
{
	return (double)(clock_monotonic_ns() - summary->folder->start_ns) / CLOCK_NS_PER_SEC;
}

static int summary_add_mixed(void *list, const char *subject, const char *first_file,
			     const struct person *person)
{
	return json_array_append_new(list,
				     json_pack("{s:o, s:o, s:I, s:I}", "subject",
					       text_json(subject), "file", text_json(first_file),
					       "stored", (json_int_t)person->stored, "differ",
					       (json_int_t)person->mixed + person->referred))
		       ? BM_ENOMEM
		       : 0;
}

/* Returns NULL after an error. */
static json_t *summary_mixed_json(const struct summary *summary)
{
	json_t *list = json_array();

	if (list && !people_each_mixed(summary->people, summary_add_mixed, list))
		return list;
	json_decref(list);
	return NULL;
}

static json_t *summary_first_ids_json(const struct summary *summary)
{
	json_t *list = json_array();

	for (size_t i = 0; list && i < summary->n_first_ids; i++) {
		if (json_array_append_new(list, text_json(summary->first_ids[i]))) {
			json_decref(list);
			return NULL;
		}
	}
	return list;
}

int summary_print_json(const struct summary *summary, const char *report)
{
	const size_t *counts = summary->counts;
	const struct {
		const char *name;
		size_t n;
	} fields[] = {
		{"files", summary->folder->n},
		{"left", summary->folder->n - summary->folder->done},
		{"misplaced", counts[OUTCOME_LEFT_OUT]},
		{"skipped", summary->skipped},
		{"skipped_unstored", 0}, /* released; only stored files are skipped */
		{"ready", counts[OUTCOME_READY]},
		{"created", counts[OUTCOME_CREATED]},
		{"exists", counts[OUTCOME_EXISTS] - summary->skipped},
		{"outdated", counts[OUTCOME_OUTDATED]},
		{"duplicate", counts[OUTCOME_DUPLICATE]},
		{"refer", counts[OUTCOME_REFER]},
		{"refused", counts[OUTCOME_REFUSED]},
		{"error", counts[OUTCOME_ERROR]},
		{"warnings", summary->warnings},
		{"undated", summary->dated[DATED_TODAY]},
		{"superseded", summary->superseded},
		{"erased", counts[OUTCOME_ERASED]},
		{"brought_back", summary->returned},
		{"people", summary->people->n},
		{"skipped_mixed", counts[OUTCOME_SKIPPED]},
		{"portraits_added", summary->images_added},
	};
	const struct plan *plan = summary->plan;
	json_t *root = json_pack(
		"{s:o, s:f, s:o, s:o, s:o, s:o, s:b, s:b}", "reasons",
		folder_tally_json(&summary->tally), "seconds", summary_seconds(summary), "report",
		text_json(report), "mixed", summary_mixed_json(summary), "pairs",
		summary->pairs ? json_incref(summary->pairs) : json_array(), "first_ids",
		summary_first_ids_json(summary), "faces_compared",
		plan->compares && !plan->is_unsearched, "too_large", plan->limit.is_passed);
	int result = 0;

	for (size_t i = 0; !result && i < sizeof(fields) / sizeof(fields[0]); i++)
		result = json_object_set_new(root, fields[i].name,
					     json_integer((json_int_t)fields[i].n));
	result = result ? EXIT_LOCAL : json_print(root, JSON_REAL_PRECISION(6));
	putchar('\n');
	json_decref(root);
	return result;
}

static void summary_print_outcome(const struct summary *summary, const char *name,
				  enum outcome outcome, const char *more)
{
	size_t n = summary->counts[outcome];

	print_fact(name, "%zu%s%s", n, n ? ": " : "", n ? more : "");
	folder_tally_print(&summary->tally, outcome_name(outcome));
}

static void summary_print_new(const struct summary *summary)
{
	const size_t *dated = summary->dated;

	if (summary->folder->cli->options.dry_run)
		print_fact("to be sent", "%zu; this dry run stored nothing",
			   summary->counts[OUTCOME_READY]);
	else
		print_fact("created", "%zu", summary->counts[OUTCOME_CREATED]);
	print_fact("done before", "%zu", summary->counts[OUTCOME_EXISTS]);
	if (summary->images_added)
		print_fact("portraits", "%zu %s to references that had none", summary->images_added,
			   summary->folder->cli->options.dry_run ? "would be added" : "added");
	if (dated[DATED_EXIF])
		print_fact("by EXIF", "%zu have their time of capture from the picture",
			   dated[DATED_EXIF]);
	if (dated[DATED_TODAY])
		print_fact("undated",
			   "%zu count as captured today; a list or --captured gives the real day",
			   dated[DATED_TODAY]);
	if (summary->need_dates)
		print_fact("need a date",
			   "%zu are not stored, because they would replace a picture; give "
			   "--captured or a list",
			   summary->need_dates);
	if (summary->counts[OUTCOME_OUTDATED] > summary->need_dates)
		print_fact("outdated",
			   "%zu are not stored: the subject has a newer capture of their type",
			   summary->counts[OUTCOME_OUTDATED] - summary->need_dates);
	if (summary->superseded)
		print_fact("superseded",
			   "%zu encounters: the purpose keeps one of each type for a subject",
			   summary->superseded);
}

static void summary_print_erased(const struct summary *summary)
{
	if (summary->counts[OUTCOME_ERASED])
		print_fact("erased",
			   "%zu are left out: remove their files, or enrol them again with "
			   "--enrol-erased",
			   summary->counts[OUTCOME_ERASED]);
	if (summary->returned && summary->folder->cli->options.dry_run)
		print_fact("erased",
			   "%zu of those to be sent were erased before; remove them unless they "
			   "should return",
			   summary->returned);
	else if (summary->returned)
		print_fact("brought back",
			   "%zu of the created were erased before; delete them unless they should "
			   "return",
			   summary->returned);
}

static void summary_print_people(const struct summary *summary)
{
	if (summary->people->n == 1 && summary->folder->n > 1 &&
	    !summary->folder->cli->options.list && !summary->folder->cli->options.flat)
		print_fact("people", "1; if each file shows another person, name the folder that "
				     "holds them, with --flat");
	else
		print_fact("people", "%zu", summary->people->n);
}

/* They show whether the ids come from the right names or column. */
static void summary_print_first_ids(const struct summary *summary)
{
	char text[sizeof(summary->first_ids) + 2 * SUMMARY_FIRST_IDS], *end = text;

	for (size_t i = 0; i < summary->n_first_ids; i++)
		end = stpcpy(stpcpy(end, i ? ", " : ""), summary->first_ids[i]);
	if (summary->n_first_ids)
		print_fact("first ids", "%s", text);
}

static const char *summary_left_out_cause(const struct options *o)
{
	if (o->list)
		return "have no subject in the list";
	return o->flat ? "are in subfolders, which --flat does not read"
		       : "are not in a subject's folder, as in FOLDER/SUBJECT/PICTURE";
}

void summary_print(const struct summary *summary, const char *report)
{
	const struct folder *folder = summary->folder;
	const struct options *o = &folder->cli->options;

	print_fact(o->list ? "rows" : "files", "%zu in %.1f s", folder->n,
		   summary_seconds(summary));
	summary_print_people(summary);
	if (o->dry_run)
		summary_print_first_ids(summary);
	summary_print_new(summary);
	summary_print_erased(summary);
	if (!o->dry_run || summary->counts[OUTCOME_DUPLICATE])
		summary_print_outcome(summary, "duplicate", OUTCOME_DUPLICATE,
				      "another subject has the face; a person decides");
	if (!o->dry_run)
		summary_print_outcome(summary, "referred", OUTCOME_REFER,
				      "they need another picture, or the verdict in their case");
	summary_print_outcome(summary, "refused", OUTCOME_REFUSED,
			      "correct them, and run the command again");
	if (summary->expired)
		print_fact("expired",
			   "%zu of the refused may no longer be kept; if their dates are right, "
			   "leave them out",
			   summary->expired);
	summary_print_outcome(summary, "failed", OUTCOME_ERROR,
			      "run the same command again to retry them");
	if (summary->counts[OUTCOME_LEFT_OUT])
		print_fact("left out", "%zu files that %s", summary->counts[OUTCOME_LEFT_OUT],
			   summary_left_out_cause(o));
	if (summary->counts[OUTCOME_SKIPPED])
		print_fact("skipped", "%zu files of names that seem to stand for several people",
			   summary->counts[OUTCOME_SKIPPED]);
	if (summary->warnings)
		print_fact("warnings", "%zu", summary->warnings);
	folder_tally_print(&summary->tally, "warning");
	if (folder->done < folder->n)
		print_fact("not done", "%zu: run the same command again to go on",
			   folder->n - folder->done);
	if (*report)
		print_fact("report", "%s", report);
	plan_print(summary->plan, o->args[0],
		   summary->counts[OUTCOME_CREATED] || summary->counts[OUTCOME_READY]);
}

static int summary_print_one_mixed(void *gallery, const char *subject, const char *first_file,
				   const struct person *person)
{
	char name[512], file[512], more[48] = "";

	text_clean(subject, name, sizeof(name));
	text_clean(first_file, file, sizeof(file));
	if (person->stored > 1)
		snprintf(more, sizeof(more), " and %u more", person->stored - 1);
	print_fact("mixed",
		   "stored as the person %s: %s%s; %u files of that name show another face", name,
		   file, more, person->mixed + person->referred);
	print_fact("",
		   "if that is no person, erase it and its cases: biomatch subject delete %s %s%s",
		   QUOTED(gallery), *name == '-' ? "-- " : "", QUOTED(name));
	return 0;
}

int summary_print_mixed(const struct summary *summary)
{
	const struct cli *cli = summary->folder->cli;
	const int error =
		people_each_mixed(summary->people, summary_print_one_mixed, cli->options.args[0]);

	return error ? cli_fail_file(cli, "read a temporary file", error) : EXIT_DONE;
}

int summary_exit(const struct summary *summary)
{
	const size_t *counts = summary->counts;

	if (folder_interrupted())
		return EXIT_INTERRUPTED;
	if (counts[OUTCOME_ERROR] || counts[OUTCOME_REFUSED] || counts[OUTCOME_NOT_DONE])
		return EXIT_SERVICE;
	return summary->named || counts[OUTCOME_ERASED] ? EXIT_REFER : EXIT_DONE;
}
