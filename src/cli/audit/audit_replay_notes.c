/* Collects the events, warnings and tasks of a replay. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#include "audit_replay.h"

#define TASK(name) BIOMATCH__V1__RECOVERY_TASK_KIND__RECOVERY_TASK_KIND_##name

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
		{"lost hold", "not placed; enrol the subject, and repeat this command"},
		{"released", "a hold that was released stands again; release it"},
		{"held", "not erased; release the hold, and repeat this command"},
		{"unclear", "may have data that was erased; look at it, and delete that by hand"},
		{"damaged", "its record is damaged; erase it by hand"},
		{"unprotected", " not repeated; make it again if it still applies"},
	};
	const char *const *text =
		texts[(size_t)task->kind < sizeof(texts) / sizeof(*texts) ? task->kind : 0];
	char gallery[TEXT_ID_LEN], id[TEXT_ID_LEN], hex[2 * KEYS_PSEUDONYM_LEN + 1] = "as a whole";

	if (task->pseudonym.len == KEYS_PSEUDONYM_LEN)
		bytes_to_hex(task->pseudonym.data, KEYS_PSEUDONYM_LEN, hex);
	if (!*task->gallery)
		print_fact(text[0], "entry %" PRIu64 ": %s%s", task->entry, task->protection,
			   text[1]);
	else
		print_fact(text[0], "%s %s, entry %" PRIu64 ": %s%s",
			   text_id(task->gallery, gallery),
			   *task->subject_id ? text_id(task->subject_id, id) : hex, task->entry,
			   task->protection, text[1]);
}

int replay_count(struct replay *replay, const Biomatch__V1__RepeatErasuresResponse *response)
{
	replay->encounters += response->encounters;
	replay->subjects += response->subjects;
	replay->galleries += response->galleries;
	replay->protections += response->protections;
	replay->holds += response->holds;
	replay->releases += response->releases;
	for (size_t i = 0; i < response->n_tasks; i++) {
		const Biomatch__V1__RecoveryTaskKind kind = response->tasks[i]->kind;

		replay->leaves_erasure |= kind != TASK(HOLD_LOST) && kind != TASK(RELEASE_LOST) &&
					  kind != TASK(PROTECTION_LOST);
		if (!replay->cli->options.json)
			replay_print_task(response->tasks[i]);
		if (json_array_append_new(replay->tasks, message_json(&response->tasks[i]->base)))
			return cli_fail_file(replay->cli, "keep a task", BM_ENOMEM);
	}
	return EXIT_DONE;
}

int replay_compare_hashes(const void *a, const void *b)
{
	return memcmp(a, b, AUDIT_HASH_LEN);
}

bool replay_is_withdrawn(const struct replay *replay, const uint8_t *hash)
{
	return replay->withdrawn.n && bsearch(hash, replay->withdrawn.at, replay->withdrawn.n,
					      AUDIT_HASH_LEN, replay_compare_hashes);
}
