/* audit replay: repeats the erasures that a restore has undone, and prints what is left to do. */
#include "audit_replay.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

static const struct method restores_method = {"/biomatch.v1.RecoveryService/ListRestores",
					      &biomatch__v1__list_restores_response__descriptor,
					      false};

int replay_push(const struct replay *replay, struct replay_array *array, const void *element,
		size_t size)
{
	if (array->n == array->room) {
		const size_t room = array->room ? 2 * array->room : 64;
		void *grown = reallocarray(array->at, room, size);

		if (!grown)
			return cli_fail_file(replay->cli, "keep the entries", BM_ENOMEM);
		array->at = grown;
		array->room = room;
	}
	memcpy((char *)array->at + array->n++ * size, element, size);
	return EXIT_DONE;
}

void replay_sort(struct replay_array *array, size_t size,
		 int (*compare)(const void *a, const void *b))
{
	if (array->n)
		qsort(array->at, array->n, size, compare);
}

/* A SIEM has whole seconds, so the numbers decide within a second. */
int replay_compare_times(const void *a, const void *b)
{
	const struct replay_event *x = *(struct replay_event *const *)a,
				  *y = *(struct replay_event *const *)b;

	if (x->time_ms / 1000 != y->time_ms / 1000)
		return x->time_ms < y->time_ms ? -1 : 1;
	if (x->receipt.sequence != y->receipt.sequence)
		return x->receipt.sequence < y->receipt.sequence ? -1 : 1;
	return memcmp(x->hash, y->hash, AUDIT_HASH_LEN);
}

int replay_warn(struct replay *replay, const char *format, ...)
{
	char text[512], clean[512];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	text_clean(text, clean, sizeof(clean));
	if (!replay->cli->options.json)
		print_fact("warning", "%s", clean);
	return json_array_append_new(replay->warnings, text_json(clean))
		       ? cli_fail_file(replay->cli, "keep a warning", BM_ENOMEM)
		       : EXIT_DONE;
}

static void replay_print_task(const Biomatch__V1__RecoveryTask *task)
{
	/* In the order of RecoveryTaskKind. */
	static const char *const texts[][2] = {
		{"look at", "this program is too old to say why"},
		{"lost hold", "place it again"},
		{"released", "a hold was released; release it again if it stands"},
		{"held", "not erased; release the hold, and repeat this command"},
		{"unclear", "may have data that was erased; look at it, and delete that by hand"},
		{"damaged", "its record is damaged; erase it by hand"},
	};
	const char *const *text =
		texts[(size_t)task->kind < sizeof(texts) / sizeof(*texts) ? task->kind : 0];
	char gallery[TEXT_ID_LEN], id[TEXT_ID_LEN], hex[2 * KEYS_PSEUDONYM_LEN + 1] = "as a whole";

	if (task->pseudonym.len == KEYS_PSEUDONYM_LEN)
		bytes_to_hex(task->pseudonym.data, KEYS_PSEUDONYM_LEN, hex);
	print_fact(text[0], "%s %s, entry %" PRIu64 ": %s", text_id(task->gallery, gallery),
		   *task->subject_id ? text_id(task->subject_id, id) : hex, task->entry, text[1]);
}

int replay_count(struct replay *replay, const Biomatch__V1__RepeatErasuresResponse *response)
{
	replay->encounters += response->encounters;
	replay->subjects += response->subjects;
	replay->galleries += response->galleries;
	for (size_t i = 0; i < response->n_tasks; i++) {
		if (!replay->cli->options.json)
			replay_print_task(response->tasks[i]);
		if (json_array_append_new(replay->tasks, message_json(&response->tasks[i]->base)))
			return cli_fail_file(replay->cli, "keep a task", BM_ENOMEM);
	}
	return EXIT_DONE;
}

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
