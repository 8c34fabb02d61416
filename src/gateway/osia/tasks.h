/*
 * The requests that are answered by a callback: what became of each, over restarts.
 *
 * A task is PENDING while its operation runs. Its result is then kept, sealed, until the callback
 * has taken it or until it is too old. A request itself is never kept: where the gateway ends
 * before an operation has, the callback gets an error that says to repeat it.
 *
 * Thread: any.
 * Errors: those of db.h and keys.h, with the reason in the message.
 */
#ifndef GATEWAY_OSIA_TASKS_H
#define GATEWAY_OSIA_TASKS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "biomatch/error.h"

#define TASK_ID_LEN 36

/* OSIA's states. */
enum task_state {
	TASK_PENDING,
	TASK_RESPONSE_SCHEDULED,
	TASK_RESPONSE_RETRY,
	TASK_RESPONSE_ERROR,
	TASK_COMPLETED,
	TASK_STATES
};

struct tasks;

struct tasks_options {
	const char *path, *key; /* the directory, and the file of its key */
	unsigned attempts;
	uint32_t interval_ms; /* before the second attempt; doubled for each later one */
	uint32_t keep_ms;
	/* There may be something to deliver. */
	void (*wake)(void *ctx);
	void *ctx;
};

int tasks_open(const struct tasks_options *options, struct tasks **out,
	       char message[256]) BM_MUST_CHECK;
void tasks_close(struct tasks *tasks);

/* A new task that is pending. Returns once it is on disk. */
int tasks_add(struct tasks *tasks, const char *callback, const char *transaction_id,
	      char id[TASK_ID_LEN + 1]) BM_MUST_CHECK;
/* Stores its answer: an object with is_error, is_waiting and result, and maybe reason and case. */
int tasks_finish(struct tasks *tasks, const char *id, json_t *answer) BM_MUST_CHECK;

/* TASK_STATES where there is no such task. */
enum task_state tasks_state(struct tasks *tasks, const char *id);
const char *task_state_name(enum task_state state);
/* Delivers a result that is still there once more. False where there is none. */
bool tasks_redeliver(struct tasks *tasks, const char *id);
/* How many there are in each state. */
void tasks_count(struct tasks *tasks, unsigned counts[TASK_STATES]);

/*
 * The next result that is due, or NULL: an object with id, callback, transaction and the members
 * of its answer. It is the caller's, who then says what came of it.
 */
json_t *tasks_take(struct tasks *tasks);
void tasks_delivered(struct tasks *tasks, const char *id, bool accepted);
/* How long nothing will be due, at most a minute. Removes what is too old. */
int tasks_wait_ms(struct tasks *tasks);

#endif
