/* audit replay: repeats the erasures that a restore has undone, and prints what is left to do. */
#include "audit_replay.h"

#include <inttypes.h>
#include <stdlib.h>

static const struct method restores_method = {"/biomatch.v1.RecoveryService/ListRestores",
					      &biomatch__v1__list_restores_response__descriptor,
					      false};

static int replay_list_restores(struct cli *cli, struct audit_restores *restores)
{
	Biomatch__V1__ListRestoresRequest request = BIOMATCH__V1__LIST_RESTORES_REQUEST__INIT;
	const Biomatch__V1__ListRestoresResponse *page;
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)cli->options.purpose;
	do {
		result = cli_call(cli, &restores_method, &request.base, &reply);
		if (result)
			return result;
		page = (const Biomatch__V1__ListRestoresResponse *)reply;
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
		if (reaches)
			print_fact("up to", "%s; the files have no later lost entry", reaches);
		return EXIT_DONE;
	}
	root = json_pack("{s:I,s:I,s:I,s:s*,s:O,s:O}", "encounters", (json_int_t)replay->encounters,
			 "subjects", (json_int_t)replay->subjects, "galleries",
			 (json_int_t)replay->galleries, "up_to", reaches, "tasks", replay->tasks,
			 "warnings", replay->warnings);
	result = json_print(root, 0);
	json_decref(root);
	return result;
}

int run_audit_replay(struct cli *cli)
{
	struct replay replay = {.cli = cli, .warnings = json_array(), .tasks = json_array()};
	int result = cli->options.from_s ? EXIT_DONE : replay_list_restores(cli, &replay.restores);

	if (!result)
		result = replay_read(&replay);
	if (!result)
		result = replay_send(&replay);
	if (!result)
		result = replay_print(&replay);
	if (!result && (json_array_size(replay.tasks) || json_array_size(replay.warnings)))
		result = EXIT_REFER;
	json_decref(replay.warnings);
	json_decref(replay.tasks);
	free(replay.restores.at);
	free(replay.events.at);
	free(replay.gallery_events.at);
	arena_deinit(&replay.arena);
	return result;
}
