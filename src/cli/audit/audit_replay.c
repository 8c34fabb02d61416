/* audit replay: repeats lost erasures and protections, and prints what is left to do. */
#include "audit_replay.h"

#include <inttypes.h>
#include <stdlib.h>

/*
 * Lists the store's restores. With --from, it only asks whether the service can repeat protections.
 */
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
		replay->service_protects = page->repeats_protections;
		if (cli->options.from_s)
			return EXIT_DONE;
		request.first = page->next;
		result = audit_restores_add(cli, page->entries, page->n_entries, restores);
	} while (!result && request.first);
	if (result || restores->n)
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
		if (reaches)
			print_fact("up to", "%s; the files have no later lost entry", reaches);
		return EXIT_DONE;
	}
	root = json_pack("{s:I,s:I,s:I,s:s*,s:O,s:O,s:I,s:O}", "encounters",
			 (json_int_t)replay->encounters, "subjects", (json_int_t)replay->subjects,
			 "galleries", (json_int_t)replay->galleries, "up_to", reaches, "tasks",
			 replay->tasks, "warnings", replay->warnings, "protections",
			 (json_int_t)replay->protections, "not_repeated", replay->listed);
	result = json_print(root, 0);
	json_decref(root);
	return result;
}

int run_audit_replay(struct cli *cli)
{
	struct replay replay = {.cli = cli,
				.warnings = json_array(),
				.tasks = json_array(),
				.groups = json_object(),
				.listed = json_array()};
	int result = replay_list_restores(&replay);

	if (!result)
		result = replay_read(&replay);
	if (!result)
		result = replay_send(&replay);
	if (!result)
		result = replay_list(&replay);
	if (!result)
		result = replay_print(&replay);
	if (!result && (json_array_size(replay.tasks) || json_array_size(replay.warnings) ||
			json_array_size(replay.listed)))
		result = EXIT_REFER;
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
