/* audit replay: repeats lost erasures and protections, and prints what is left to do. */
#include "audit_replay.h"

#include <inttypes.h>
#include <stdlib.h>

/*
 * A node that has joined a restored one has the same loss, but its own audit log has no such
 * restore, or a later one. So the time that the service names counts, too.
 */
static void replay_cover_loss(struct replay *replay)
{
	const struct audit_restores *restores = &replay->restores;
	const int64_t since_ms = replay->lost_since_ms;

	/* A promotion loses what came after all restores, including the standby's own first one. */
	if (replay->after_promotion)
		replay->restores.n = 0;
	for (size_t i = 0; i < restores->n; i++) {
		if (restores->at[i].time_ms >= since_ms &&
		    replay_since_ms(replay, &restores->at[i]) <= since_ms)
			return;
	}
	if (restores->n && restores->at[restores->n - 1].time_ms >= since_ms) {
		restores->at[restores->n - 1].last_change_ms = since_ms;
	} else {
		replay->restores.n = 0;
		replay->cli->options.from_s = since_ms / 1000;
	}
}

/* Lists the store's restores. With --from or --close, it only asks for the service's state. */
static int replay_list_restores(struct replay *replay)
{
	struct audit_restores *restores = &replay->restores;
	struct cli *cli = replay->cli;
	Biomatch__V1__ListRestoresRequest request = BIOMATCH__V1__LIST_RESTORES_REQUEST__INIT;
	const Biomatch__V1__ListRestoresResponse *page;
	int result;

	do {
		result = replay_ask_restores(replay, &request, &page);
		if (result)
			return result;
		replay->is_awaited = page->awaits_replay;
		replay->after_promotion = page->after_promotion;
		replay->lost_since_ms = audit_time_ms(page->lost_since);
		if (cli->options.from_s || cli->options.close)
			return EXIT_DONE;
		request.first = page->next;
		result = audit_restores_add(cli, page->entries, page->n_entries, restores);
	} while (!result && request.first);
	if (!result && replay->lost_since_ms)
		replay_cover_loss(replay);
	if (result || restores->n || cli->options.from_s)
		return result;
	return audit_failf(
		cli, EXIT_NO, 0,
		"the service's audit log has no restore; if the store went back in another way, "
		"give the time that it returned to with --from");
}

static int replay_print(const struct replay *replay)
{
	const struct options *o = &replay->cli->options;
	char time[32];
	const char *reaches = replay->reaches_ms ? audit_time_text(replay->reaches_ms, time) : NULL;
	json_t *root;
	int result;

	if (!o->json) {
		print_fact(o->dry_run ? "would erase" : "erased",
			   "encounters: %" PRIu64 ", of subjects: %" PRIu64 ", galleries: %" PRIu64,
			   replay->encounters, replay->subjects, replay->galleries);
		if (replay->protections)
			print_fact(o->dry_run ? "would repeat" : "repeated",
				   "protections: %" PRIu64, replay->protections);
		if (replay->holds || replay->releases)
			print_fact(o->dry_run ? "would repeat" : "repeated",
				   "legal holds: %" PRIu64 ", releases: %" PRIu64, replay->holds,
				   replay->releases);
		if (reaches)
			print_fact("up to", "%s; the files have no later lost entry", reaches);
		if (replay->is_awaited && !o->dry_run)
			print_fact("still open",
				   "%s fail until a replay leaves no erasure undone, or until "
				   "`audit replay --close`",
				   replay->after_promotion ? "imports"
							   : "calls that use stored faces");
		return EXIT_DONE;
	}
	root = json_pack("{s:I,s:I,s:I,s:s*,s:O,s:O,s:I,s:O,s:b,s:I,s:I}", "encounters",
			 (json_int_t)replay->encounters, "subjects", (json_int_t)replay->subjects,
			 "galleries", (json_int_t)replay->galleries, "up_to", reaches, "tasks",
			 replay->tasks, "warnings", replay->warnings, "protections",
			 (json_int_t)replay->protections, "not_repeated", replay->listed,
			 "awaits_replay", replay->is_awaited, "holds", (json_int_t)replay->holds,
			 "releases", (json_int_t)replay->releases);
	result = json_print(root, 0);
	json_decref(root);
	return result;
}

/* Lost enrolments do not count here, nor do the holds that wait for them: those keep nothing yet.
 */
static bool replay_settles_erasures(const struct replay *replay)
{
	const struct options *o = &replay->cli->options;

	if (o->dry_run || replay->leaves_erasure || json_array_size(replay->warnings))
		return false;
	return !replay->lost_since_ms || o->from_s * 1000 <= replay->lost_since_ms;
}

static int replay_files(struct replay *replay)
{
	int result = replay_read(replay) ?: replay_send(replay) ?: replay_list(replay);

	if (!result && replay->is_awaited && replay_settles_erasures(replay))
		result = replay_end(replay, BIOMATCH__V1__REPLAY_END__REPLAY_END_COMPLETE);
	if (!result)
		result = replay_print(replay);
	if (!result && (json_array_size(replay->tasks) || json_array_size(replay->warnings) ||
			json_array_size(replay->listed)))
		result = EXIT_REFER;
	return result;
}

static int replay_close(struct replay *replay)
{
	const struct options *o = &replay->cli->options;
	const bool was_awaited = replay->is_awaited;
	const int result =
		was_awaited ? replay_end(replay, BIOMATCH__V1__REPLAY_END__REPLAY_END_DECLARED)
			    : EXIT_DONE;

	if (result)
		return result;
	if (o->json)
		return json_tell(json_pack("{s:b,s:I}", "closed", was_awaited && !o->dry_run,
					   "expired", (json_int_t)replay->expired));
	if (!was_awaited) {
		puts("This daemon awaits no replay.");
		return EXIT_DONE;
	}
	if (!o->dry_run)
		puts("The replay is closed, and the audit log says so. Stored faces decide again.");
	print_fact(o->dry_run ? "would expire" : "expires now",
		   "encounters: %" PRIu64 ", and the cases whose time is over; a legal hold that "
		   "was lost does not keep them",
		   replay->expired);
	return EXIT_DONE;
}

int run_audit_replay(struct cli *cli)
{
	const struct options *o = &cli->options;
	struct replay replay = {.cli = cli};
	int result;

	if (o->close ? o->n_args || o->from_s : !o->n_args)
		return audit_failf(cli, EXIT_USAGE, 0,
				   "give the files of the lost entries, or --close alone");
	replay.warnings = json_array();
	replay.tasks = json_array();
	replay.groups = json_object();
	replay.listed = json_array();
	result = replay_list_restores(&replay);
	if (!result)
		result = o->close ? replay_close(&replay) : replay_files(&replay);
	json_decref(replay.warnings);
	json_decref(replay.tasks);
	json_decref(replay.groups);
	json_decref(replay.listed);
	free(replay.withdrawn.at);
	free(replay.writes.at);
	free(replay.restores.at);
	free(replay.events.at);
	free(replay.gallery_events.at);
	arena_deinit(&replay.arena);
	return result;
}
