#include "summary.h"

#include "base/clock.h"

/* Items that get a line on the screen, where a report has all. */
#define SUMMARY_MAX_NAMED 20

/* Erased items have a limit of their own, so that other lines cannot hide them. */
static bool summary_has_room(const struct summary *summary, const struct item *item)
{
	const struct options *o = &summary->folder->cli->options;

	return (item->erasure.cause ? summary->erased : summary->named) <= SUMMARY_MAX_NAMED ||
	       (o->dry_run && !o->report);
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

void summary_add(struct summary *summary, const struct item *item)
{
	const bool is_new = item->outcome == OUTCOME_CREATED || item->outcome == OUTCOME_READY;
	const bool is_good =
		is_new || item->outcome == OUTCOME_EXISTS || item->outcome == OUTCOME_OUTDATED;

	summary->counts[item->outcome]++;
	summary->dated[item->dated] += is_new;
	summary->skipped += item->outcome == OUTCOME_EXISTS && !item->sent;
	summary->superseded += item->superseded;
	summary->expired += !strcmp(item->reason, ITEM_EXPIRED);
	if (!*item->message || item->outcome == OUTCOME_NOT_DONE)
		return;
	summary->erased += item->erasure.cause != 0;
	summary->returned += item->erasure.cause && is_new;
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
	};
	json_t *root = json_pack("{s:o, s:f, s:o}", "reasons", folder_tally_json(&summary->tally),
				 "seconds", summary_seconds(summary), "report", text_json(report));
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
	if (dated[DATED_EXIF])
		print_fact("by EXIF", "%zu have their time of capture from the picture",
			   dated[DATED_EXIF]);
	if (dated[DATED_TODAY])
		print_fact("undated",
			   "%zu count as captured today; a list or --captured gives the real day",
			   dated[DATED_TODAY]);
	if (summary->counts[OUTCOME_OUTDATED])
		print_fact("outdated",
			   "%zu are not stored: the subject has a newer capture of their type",
			   summary->counts[OUTCOME_OUTDATED]);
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

void summary_print(const struct summary *summary, const char *report)
{
	const struct folder *folder = summary->folder;
	const struct options *o = &folder->cli->options;

	print_fact(o->list ? "rows" : "files", "%zu in %.1f s", folder->n,
		   summary_seconds(summary));
	summary_print_new(summary);
	summary_print_erased(summary);
	if (!o->dry_run) {
		summary_print_outcome(summary, "duplicate", OUTCOME_DUPLICATE,
				      "another subject has the face; a person decides");
		summary_print_outcome(summary, "referred", OUTCOME_REFER,
				      "they need another picture, or the verdict in their case");
	}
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
			   o->list ? "have no subject in the list"
				   : "are not in a subject's folder, as in FOLDER/SUBJECT/PICTURE");
	if (summary->warnings)
		print_fact("warnings", "%zu", summary->warnings);
	folder_tally_print(&summary->tally, "warning");
	if (folder->done < folder->n)
		print_fact("not done", "%zu: run the same command again to go on",
			   folder->n - folder->done);
	if (*report)
		print_fact("report", "%s", report);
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
