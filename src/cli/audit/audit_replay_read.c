/*
 * Collects the lost entries from files in any order. The lost time of a restore begins with the
 * backup's last change, so the files may also be another node's.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "audit_replay.h"
#include "net/wire/wire.h"

/* If a backup's last change is not known, the lost time begins this much before the backup. */
#define REPLAY_MARGIN_MS 60000

/* Entries with consecutive numbers. */
struct replay_run {
	uint64_t first, last;
	int64_t last_ms;
};

struct replay_reading {
	struct replay *replay;
	const struct audit_restored *newest; /* NULL with --from */
	bool has_whole_seconds;              /* the current file */
	uint8_t kept[AUDIT_HASH_LEN];    /* the last entry that follows from the newest restore */
	struct replay_array runs, older; /* of the newest lost time, and from before it */
};

int64_t replay_since_ms(const struct replay *replay, const struct audit_restored *restore)
{
	if (!restore)
		return replay->cli->options.from_s * 1000;
	return restore->last_change_ms ? restore->last_change_ms
				       : restore->returned_to_ms - REPLAY_MARGIN_MS;
}

/* Returns the first restore after a time, or else the newest. */
static const struct audit_restored *replay_restore_after(const struct replay_reading *r, int64_t ms)
{
	const struct audit_restores *restores = &r->replay->restores;

	for (size_t i = 0; i < restores->n; i++) {
		if (restores->at[i].time_ms >= ms)
			return &restores->at[i];
	}
	return r->newest;
}

static bool replay_is_before(const struct replay_reading *r, int64_t ms,
			     const struct audit_restored *restore)
{
	return ms + (r->has_whole_seconds ? 999 : 0) < replay_since_ms(r->replay, restore);
}

/* Copies the fields that the service needs into the arena. */
static int replay_copy_fields(struct arena *arena, const Biomatch__V1__AuditEntry *from,
			      Biomatch__V1__LostAction action, Biomatch__V1__LostEntry *to)
{
	const Biomatch__V1__LostEntry *copy;

	biomatch__v1__lost_entry__init(to);
	to->action = action;
	if (action == ACTION(HOLD) || action == ACTION(RELEASE))
		to->matter = from->inputs[0];
	to->galleries = from->galleries;
	to->n_galleries = from->n_galleries;
	to->subject = from->subject;
	to->encounter = from->encounter;
	to->named_subjects = from->named_subjects;
	to->n_named_subjects = from->n_named_subjects;
	to->left_galleries = from->left_galleries;
	to->n_left_galleries = from->n_left_galleries;
	to->erased = from->erased;
	if (from->replay) {
		to->record = from->replay->record;
		to->sealed = from->replay->sealed;
		to->subject_stays = from->replay->subject_stays;
	}
	to->has_expired =
		from->n_reasons && !strcmp(from->reasons[0], bm_error_reason(BM_EEXPIRED));
	to->subject_stays |= !strcmp(from->operation, "retention");
	copy = wire_copy(&to->base, arena);
	if (!copy)
		return BM_ENOMEM;
	*to = *copy;
	return 0;
}

static int replay_add_event(struct replay_reading *r, const Biomatch__V1__AuditEntry *entry,
			    const uint8_t *hash, Biomatch__V1__LostAction action, bool is_kept)
{
	struct replay *replay = r->replay;
	struct replay_event *event = arena_alloc(&replay->arena, sizeof(*event));
	const int error = event ? replay_copy_fields(&replay->arena, entry, action, &event->message)
				: BM_ENOMEM;

	if (error)
		return cli_fail_file(replay->cli, "keep the entries", error);
	biomatch__v1__receipt__init(&event->receipt);
	event->receipt.sequence = entry->sequence;
	event->receipt.hash =
		(ProtobufCBinaryData){AUDIT_HASH_LEN, memcpy(event->hash, hash, AUDIT_HASH_LEN)};
	event->message.receipt = &event->receipt;
	event->message.is_kept = is_kept;
	event->time_ms = audit_time_ms(entry->time);
	event->has_whole_seconds = r->has_whole_seconds;
	event->restore = replay_restore_after(r, event->time_ms);
	return replay_push(replay,
			   entry->subject.len || action == ACTION(PROTECT)
				   ? &replay->events
				   : &replay->gallery_events,
			   &event, sizeof(struct replay_event *));
}

static bool replay_follows(const Biomatch__V1__AuditEntry *entry, const uint8_t *hash)
{
	return entry->previous.len == AUDIT_HASH_LEN &&
	       !memcmp(entry->previous.data, hash, AUDIT_HASH_LEN);
}

/* Returns whether an entry is the newest restore or follows from it, and notes the other branch. */
static bool replay_note_branch(struct replay_reading *r, const Biomatch__V1__AuditEntry *entry,
			       const uint8_t *hash)
{
	if (!r->newest)
		return false;
	if (!memcmp(hash, r->newest->at.hash, AUDIT_HASH_LEN) || replay_follows(entry, r->kept)) {
		memcpy(r->kept, hash, AUDIT_HASH_LEN);
		return true;
	}
	r->replay->is_same_log |= replay_follows(entry, r->newest->previous) ||
				  !memcmp(hash, r->newest->previous, AUDIT_HASH_LEN);
	return false;
}

static int replay_note_number(struct replay_reading *r, uint64_t sequence, int64_t ms)
{
	struct replay_array *runs = replay_is_before(r, ms, r->newest) ? &r->older : &r->runs;
	struct replay_run *last = runs->n ? (struct replay_run *)runs->at + runs->n - 1 : NULL;
	const struct replay_run run = {sequence, sequence, ms + (r->has_whole_seconds ? 999 : 0)};

	if (!last || last->last + 1 != sequence)
		return replay_push(r->replay, runs, &run, sizeof(run));
	*last = (struct replay_run){last->first, sequence, run.last_ms};
	return EXIT_DONE;
}

static int replay_note_withdrawn(struct replay_reading *r, const Biomatch__V1__AuditEntry *entry)
{
	int result = EXIT_DONE;

	for (size_t i = 0; !result && i < entry->n_inputs; i++) {
		if (entry->inputs[i].len == AUDIT_HASH_LEN)
			result = replay_push(r->replay, &r->replay->withdrawn,
					     entry->inputs[i].data, AUDIT_HASH_LEN);
	}
	return result;
}

/* Of the changes that the store has, only moves matter: they can hide what was erased. */
static int replay_take_entry(void *ctx, const Biomatch__V1__AuditEntry *entry, const uint8_t *hash)
{
	struct replay_reading *r = ctx;
	const int64_t ms = audit_time_ms(entry->time);
	const struct replay_plan plan = replay_plan_for(entry);
	const bool is_newer = replay_note_branch(r, entry, hash);
	const bool is_kept = is_newer || replay_is_before(r, ms, replay_restore_after(r, ms));
	int result = is_newer || !ms ? EXIT_DONE : replay_note_number(r, entry->sequence, ms);

	if (!result && !strcmp(entry->operation, "withdrawn"))
		result = replay_note_withdrawn(r, entry);
	if (!result && plan.advice && !is_kept && (!r->newest || ms <= r->newest->time_ms))
		result = replay_note_write(r->replay, entry, hash, plan.advice);
	if (result || !plan.name || replay_is_before(r, ms, r->replay->restores.at) ||
	    (is_kept && plan.action != ACTION(MOVE) && plan.action != ACTION(PLACE)))
		return result;
	if (plan.is_complete)
		return replay_add_event(r, entry, hash, plan.action, is_kept);
	/* Cases and lists expire again by themselves. */
	if (!strcmp(entry->operation, "retention"))
		return EXIT_DONE;
	return replay_warn(r->replay, "entry %" PRIu64 " (%s) lacks a field, and is not repeated",
			   entry->sequence, plan.name);
}

static int replay_read_lines(struct replay_reading *r, const char *path)
{
	struct audit_lines lines = {.take = replay_take_entry, .ctx = r};
	const int result = audit_lines_read(r->replay->cli, path, &lines);

	if (result || (lines.entries && !lines.unreadable))
		return result;
	if (!lines.unreadable)
		return replay_warn(r->replay,
				   "%s is no export or archive, and has no line of `audit follow`",
				   path);
	return replay_warn(r->replay,
			   "%s has lines that are cut off or damaged: %" PRIu64
			   "; they are not used, so give the lines as `audit follow` wrote them",
			   path, lines.unreadable);
}

/* A pipe can be read only once, so it counts as lines. */
static bool replay_is_signed(const char *path)
{
	struct audit_export *export;
	struct stat file;

	if (stat(path, &file) || !S_ISREG(file.st_mode) || audit_export_open(path, &export))
		return archives_is_folder(path);
	audit_export_close(export);
	return true;
}

static int replay_read_file(struct replay_reading *r, const char *path)
{
	int result;

	r->has_whole_seconds = !replay_is_signed(path);
	if (r->has_whole_seconds)
		return replay_read_lines(r, path);
	result = audit_verify_any(r->replay->cli, path);
	return result ? result : audit_each(r->replay->cli, path, replay_take_entry, r);
}

static int replay_compare_runs(const void *a, const void *b)
{
	const struct replay_run *x = a, *y = b;

	return (x->first > y->first) - (x->first < y->first);
}

static int replay_compare_ends(const void *a, const void *b)
{
	const struct replay_run *x = a, *y = b;

	return (x->last > y->last) - (x->last < y->last);
}

/* Each node numbers its own entries. So no gap lies before a run that continues an older entry. */
static bool replay_continues_older(const struct replay_reading *r, const struct replay_run *run)
{
	const struct replay_run before = {.last = run->first - 1};

	return r->older.n &&
	       bsearch(&before, r->older.at, r->older.n, sizeof(before), replay_compare_ends);
}

/* Warns of the lost entries that no file has. */
static int replay_check_runs(struct replay_reading *r)
{
	struct replay *replay = r->replay;
	const struct replay_run *runs;
	uint64_t next = r->newest && replay->is_same_log ? r->newest->at.sequence : 0, missing = 0,
		 first = 0;
	char time[32];
	const char *since = audit_time_text(
		r->newest ? r->newest->returned_to_ms : replay_since_ms(replay, NULL), time);

	replay_sort(&r->runs, sizeof(*runs), replay_compare_runs);
	replay_sort(&r->older, sizeof(*runs), replay_compare_ends);
	runs = r->runs.at;
	for (size_t i = 0; i < r->runs.n; i++) {
		/* A lower number may be another node's, so its time has to decide. */
		if (runs[i].last >= next ||
		    (r->newest && runs[i].last_ms - 999 > r->newest->returned_to_ms))
			replay->reaches_ms = MAX(replay->reaches_ms, runs[i].last_ms);
		if (runs[i].last < next)
			continue;
		if (next && runs[i].first > next && !replay_continues_older(r, &runs[i])) {
			first = first ? first : next;
			missing += runs[i].first - next;
		}
		next = runs[i].last + 1;
	}
	if (r->newest && !replay->is_same_log && replay->reaches_ms <= r->newest->returned_to_ms)
		replay->reaches_ms = 0;
	if (!replay->reaches_ms)
		return replay_warn(replay, "the files have no lost entry; the store returned to %s",
				   since);
	if (missing)
		return replay_warn(replay,
				   "entries that are missing or damaged in the files: %" PRIu64
				   ", from entry %" PRIu64 " on",
				   missing, first);
	if (!replay->is_same_log && !r->older.n)
		return replay_warn(replay, "the files do not reach back to %s; add the older ones",
				   since);
	return EXIT_DONE;
}

/* Whatever is in the backup is older than a lost entry of its own log, and a restore is newer. */
static void replay_set_times(const struct replay *replay, struct replay_event *event)
{
	const struct audit_restored *restore = event->restore;
	int64_t earliest = event->time_ms, latest = earliest + (event->has_whole_seconds ? 999 : 0);

	if (restore && !event->message.is_kept && earliest <= restore->time_ms &&
	    restore->time_ms < latest)
		latest = restore->time_ms;
	if (restore && replay->is_same_log && event->receipt.sequence >= restore->at.sequence &&
	    earliest < restore->returned_to_ms)
		earliest = restore->returned_to_ms < latest ? restore->returned_to_ms : latest;
	google__protobuf__timestamp__init(&event->earliest);
	google__protobuf__timestamp__init(&event->latest);
	wire_set_time(&event->earliest, earliest);
	wire_set_time(&event->latest, latest);
	event->message.earliest = &event->earliest;
	event->message.latest = &event->latest;
}

/* Sorts events, and drops those that came twice or were withdrawn. */
static void replay_settle(const struct replay_reading *r, struct replay_array *array)
{
	struct replay_event **events = array->at;
	size_t kept = 0;

	replay_sort(array, sizeof(struct replay_event *), replay_compare_times);
	for (size_t i = 0; i < array->n; i++) {
		if ((kept && !replay_compare_times(&events[kept - 1], &events[i])) ||
		    replay_is_withdrawn(r->replay, events[i]->hash))
			continue;
		replay_set_times(r->replay, events[i]);
		events[kept++] = events[i];
	}
	array->n = kept;
}

int replay_read(struct replay *replay)
{
	const struct audit_restores *restores = &replay->restores;
	struct replay_reading r = {.replay = replay,
				   .newest = restores->n ? &restores->at[restores->n - 1] : NULL};
	int result = EXIT_DONE;

	for (size_t i = 0; !result && i < replay->cli->options.n_args; i++)
		result = replay_read_file(&r, replay->cli->options.args[i]);
	if (!result)
		result = replay_check_runs(&r);
	replay_sort(&replay->withdrawn, AUDIT_HASH_LEN, replay_compare_hashes);
	replay_settle(&r, &replay->events);
	replay_settle(&r, &replay->gallery_events);
	free(r.runs.at);
	free(r.older.at);
	return result;
}
