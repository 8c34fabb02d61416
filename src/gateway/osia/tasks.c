#include "tasks.h"

#include <openssl/rand.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/keysource.h"
#include "base/log.h"
#include "store/db/db.h"
#include "store/keys/keys.h"

#define MAP_SIZE   ((uint64_t)4 << 30)
#define MAX_TASKS  10000
#define MAX_PAUSE  ((int64_t)3600 * 1000)
#define MINUTE_MS  60000
#define KNOWN_PART 8 /* bytes of the id that begin its line in the log */

/* What is needed without reading the disk; the record there has the rest. */
struct task {
	struct task *next;
	char id[TASK_ID_LEN + 1];
	enum task_state state;
	int64_t made_ms, due_ms; /* of the wall clock */
	unsigned attempts;
	bool is_taken;
};

struct tasks {
	struct tasks_options options;
	struct keys *keys;
	struct db *db;
	pthread_mutex_t lock; /* for all that follows, and for transactions */
	struct task *first;
	unsigned n;
};

static const char *const task_states[TASK_STATES] = {
	[TASK_PENDING] = "PENDING",
	[TASK_RESPONSE_SCHEDULED] = "RESPONSE_SCHEDULED",
	[TASK_RESPONSE_RETRY] = "RESPONSE_RETRY",
	[TASK_RESPONSE_ERROR] = "RESPONSE_ERROR",
	[TASK_COMPLETED] = "COMPLETED",
};

const char *task_state_name(enum task_state state)
{
	return task_states[state];
}

/* Records: JSON, sealed for its id. */

static int tasks_write(struct tasks *tasks, const struct task *task, json_t *record)
{
	struct bytes key = {(const uint8_t *)task->id, TASK_ID_LEN}, plain;
	struct db_txn txn;
	uint8_t *value;
	char *text;
	int error = json_object_update_new(
		record, json_pack("{s:i, s:I, s:i}", "state", task->state, "made",
				  (json_int_t)task->made_ms, "attempts", task->attempts));

	text = error ? NULL : json_dumps(record, JSON_COMPACT);
	if (!text)
		return BM_ENOMEM;
	plain = bytes_of_text(text);
	error = db_begin_write(tasks->db, &txn);
	if (!error) {
		value = db_reserve(&txn, DB_REQUESTS, key, plain.len + KEYS_SEAL_OVERHEAD);
		if (value)
			error = keys_seal(tasks->keys, KEYS_REQUEST, key, plain, value);
		db_want_scrub(tasks->db);
		if (error)
			db_abort(&txn);
		else
			error = db_commit(&txn);
	}
	bytes_discard(text, plain.len);
	return error;
}

/* NULL where it cannot be read, which the log says. */
static json_t *tasks_unseal(const struct tasks *tasks, struct bytes key, struct bytes value)
{
	size_t len = value.len < KEYS_SEAL_OVERHEAD ? 0 : value.len - KEYS_SEAL_OVERHEAD;
	char *text = malloc(len + 1);
	json_t *record = NULL;

	if (text && len && !keys_unseal(tasks->keys, KEYS_REQUEST, key, value, (uint8_t *)text))
		record = json_loadb(text, len, 0, NULL);
	bytes_discard(text, len);
	if (!record)
		log_error("osia_task_unreadable", "task=%.*s", KNOWN_PART, (const char *)key.data);
	return record;
}

static json_t *tasks_read(struct tasks *tasks, const struct task *task)
{
	struct bytes key = {(const uint8_t *)task->id, TASK_ID_LEN}, value;
	json_t *record = NULL;
	struct db_txn txn;

	if (db_begin_read(tasks->db, &txn))
		return NULL;
	if (db_get(&txn, DB_REQUESTS, key, &value))
		record = tasks_unseal(tasks, key, value);
	db_abort(&txn);
	return record;
}

/* The list. */

static struct task *tasks_find(const struct tasks *tasks, const char *id)
{
	struct task *task = tasks->first;

	while (task && strcmp(task->id, id) != 0)
		task = task->next;
	return task;
}

static struct task *tasks_link(struct tasks *tasks, const char *id)
{
	struct task *task = calloc(1, sizeof(*task));

	if (!task)
		return NULL;
	snprintf(task->id, sizeof(task->id), "%.36s", id);
	task->next = tasks->first;
	tasks->first = task;
	tasks->n++;
	return task;
}

static void tasks_unlink(struct tasks *tasks, struct task *task)
{
	struct task **at = &tasks->first;

	while (*at != task)
		at = &(*at)->next;
	*at = task->next;
	tasks->n--;
	free(task);
}

/* An error for the callback, beside what the record has of its request. */
static int tasks_set_error(json_t *record, const char *reason, json_t *result)
{
	return json_object_update_new(record, json_pack("{s:b, s:s*, s:o}", "is_error", true,
							"reason", reason, "result", result))
		       ? BM_ENOMEM
		       : 0;
}

/* What had not ended with the process is answered now. */
static int tasks_interrupt(struct tasks *tasks, struct task *task, json_t *record)
{
	json_t *result = json_pack("{s:i, s:s}", "code", 500, "message",
				   "the gateway was restarted before the request was done; repeat "
				   "it with the same transactionId");
	int error = tasks_set_error(record, "INTERRUPTED", result);

	task->state = TASK_RESPONSE_SCHEDULED;
	return error ? error : tasks_write(tasks, task, record);
}

static int tasks_load_one(struct tasks *tasks, struct bytes key, struct bytes value)
{
	json_t *record = key.len == TASK_ID_LEN ? tasks_unseal(tasks, key, value) : NULL;
	json_int_t made, state, attempts;
	struct task *task;

	if (!record)
		return 0;
	task = tasks_link(tasks, (const char *)key.data);
	if (task && !json_unpack(record, "{s:I, s:I, s:I}", "state", &state, "made", &made,
				 "attempts", &attempts)) {
		task->state = state < 0 || state >= TASK_STATES ? TASK_RESPONSE_ERROR
								: (enum task_state)state;
		task->made_ms = made;
		task->attempts = (unsigned)attempts;
	}
	json_decref(record);
	return task ? 0 : BM_ENOMEM;
}

static int tasks_load(struct tasks *tasks)
{
	struct db_txn txn;
	struct db_each each;
	int error = db_begin_read(tasks->db, &txn);

	if (error)
		return error;
	db_each_open_all(&txn, DB_REQUESTS, &each);
	while (!error && db_each_next(&each))
		error = tasks_load_one(tasks, each.key, each.value);
	db_each_close(&each);
	db_abort(&txn);
	for (struct task *task = tasks->first; !error && task; task = task->next) {
		json_t *record = task->state == TASK_PENDING ? tasks_read(tasks, task) : NULL;

		if (record)
			error = tasks_interrupt(tasks, task, record);
		json_decref(record);
	}
	return error;
}

int tasks_open(const struct tasks_options *options, struct tasks **out, char message[256])
{
	static const struct db_options how = {.map_size = MAP_SIZE, .scrubbing = DB_SCRUB};
	struct tasks *tasks = calloc(1, sizeof(*tasks));
	int error;

	if (!tasks)
		return BM_ENOMEM;
	tasks->options = *options;
	pthread_mutex_init(&tasks->lock, NULL);
	error = keys_open(options->key, &tasks->keys);
	if (error)
		keysource_explain(options->key, error, message, 256);
	if (!error)
		error = db_open(options->path, &how, &tasks->db, message);
	if (!error)
		error = tasks_load(tasks);
	if (error)
		tasks_close(tasks);
	else
		*out = tasks;
	return error;
}

void tasks_close(struct tasks *tasks)
{
	while (tasks->first)
		tasks_unlink(tasks, tasks->first);
	if (tasks->db)
		db_close(tasks->db);
	if (tasks->keys)
		keys_close(tasks->keys);
	pthread_mutex_destroy(&tasks->lock);
	free(tasks);
}

/* A random UUID, version 4. */
static int tasks_make_id(char id[TASK_ID_LEN + 1])
{
	uint8_t random[16];
	char hex[33];

	if (RAND_bytes(random, sizeof(random)) != 1)
		return BM_EINTERNAL;
	random[6] = (uint8_t)((random[6] & 0x0f) | 0x40);
	random[8] = (uint8_t)((random[8] & 0x3f) | 0x80);
	bytes_to_hex(random, sizeof(random), hex);
	snprintf(id, TASK_ID_LEN + 1, "%.8s-%.4s-%.4s-%.4s-%.12s", hex, hex + 8, hex + 12, hex + 16,
		 hex + 20);
	return 0;
}

int tasks_add(struct tasks *tasks, const char *callback, const char *transaction_id,
	      char id[TASK_ID_LEN + 1])
{
	json_t *record =
		json_pack("{s:s, s:s}", "callback", callback, "transaction", transaction_id);
	struct task *task = NULL;
	int error = record ? tasks_make_id(id) : BM_EINVAL;

	pthread_mutex_lock(&tasks->lock);
	if (!error && tasks->n == MAX_TASKS)
		error = BM_EBUSY;
	if (!error) {
		task = tasks_link(tasks, id);
		error = task ? 0 : BM_ENOMEM;
	}
	if (!error) {
		task->made_ms = clock_wall_ms();
		error = tasks_write(tasks, task, record);
		if (error)
			tasks_unlink(tasks, task);
	}
	pthread_mutex_unlock(&tasks->lock);
	json_decref(record);
	return error;
}

int tasks_finish(struct tasks *tasks, const char *id, json_t *answer)
{
	struct task *task;
	json_t *record;
	int error = BM_EIO;

	pthread_mutex_lock(&tasks->lock);
	task = tasks_find(tasks, id);
	record = task ? tasks_read(tasks, task) : NULL;
	if (record)
		error = json_object_update(record, answer) ? BM_ENOMEM : 0;
	if (!error) {
		task->state = TASK_RESPONSE_SCHEDULED;
		error = tasks_write(tasks, task, record);
	}
	pthread_mutex_unlock(&tasks->lock);
	json_decref(record);
	tasks->options.wake(tasks->options.ctx);
	return error;
}

enum task_state tasks_state(struct tasks *tasks, const char *id)
{
	const struct task *task;
	enum task_state state;

	pthread_mutex_lock(&tasks->lock);
	task = tasks_find(tasks, id);
	state = task ? task->state : TASK_STATES;
	pthread_mutex_unlock(&tasks->lock);
	return state;
}

bool tasks_redeliver(struct tasks *tasks, const char *id)
{
	struct task *task;
	bool is_there;

	pthread_mutex_lock(&tasks->lock);
	task = tasks_find(tasks, id);
	is_there = task && task->state != TASK_COMPLETED;
	if (is_there && task->state != TASK_PENDING && !task->is_taken) {
		task->state = TASK_RESPONSE_RETRY;
		task->attempts = 0;
		task->due_ms = 0;
	}
	pthread_mutex_unlock(&tasks->lock);
	tasks->options.wake(tasks->options.ctx);
	return is_there;
}

void tasks_count(struct tasks *tasks, unsigned counts[TASK_STATES])
{
	memset(counts, 0, TASK_STATES * sizeof(*counts));
	pthread_mutex_lock(&tasks->lock);
	for (const struct task *task = tasks->first; task; task = task->next)
		counts[task->state]++;
	pthread_mutex_unlock(&tasks->lock);
}

/* Delivery. */

static bool task_waits(const struct task *task)
{
	return !task->is_taken &&
	       (task->state == TASK_RESPONSE_SCHEDULED || task->state == TASK_RESPONSE_RETRY);
}

json_t *tasks_take(struct tasks *tasks)
{
	int64_t now = clock_wall_ms();
	json_t *record = NULL;

	pthread_mutex_lock(&tasks->lock);
	for (struct task *task = tasks->first; !record && task; task = task->next) {
		if (!task_waits(task) || task->due_ms > now)
			continue;
		record = tasks_read(tasks, task);
		if (record && json_object_set_new(record, "id", json_string(task->id))) {
			json_decref(record);
			record = NULL;
		}
		/* What cannot be read now is tried again as if the callback had failed. */
		task->is_taken = record != NULL;
		task->due_ms = now + MINUTE_MS;
	}
	pthread_mutex_unlock(&tasks->lock);
	return record;
}

static void tasks_postpone(const struct tasks *tasks, struct task *task)
{
	int64_t pause = tasks->options.interval_ms;

	for (unsigned i = 0; i < task->attempts && pause < MAX_PAUSE; i++)
		pause *= 2;
	task->due_ms = clock_wall_ms() +
		       backoff_jitter_ms((uint32_t)(pause < MAX_PAUSE ? pause : MAX_PAUSE));
	task->attempts++;
	task->state = task->attempts < tasks->options.attempts ? TASK_RESPONSE_RETRY
							       : TASK_RESPONSE_ERROR;
}

void tasks_delivered(struct tasks *tasks, const char *id, bool accepted)
{
	struct task *task;
	json_t *record;
	int error = BM_EIO;

	pthread_mutex_lock(&tasks->lock);
	task = tasks_find(tasks, id);
	record = task ? tasks_read(tasks, task) : NULL;
	if (task) {
		task->is_taken = false;
		if (accepted)
			task->state = TASK_COMPLETED;
		else
			tasks_postpone(tasks, task);
	}
	if (record) {
		/* Nobody needs what has arrived. */
		if (accepted)
			json_object_clear(record);
		error = tasks_write(tasks, task, record);
	}
	pthread_mutex_unlock(&tasks->lock);
	json_decref(record);
	if (error)
		log_error("osia_task_not_kept", "task=%.*s reason=%s", KNOWN_PART, id,
			  bm_error_reason(error));
}

static void tasks_forget(struct tasks *tasks, struct task *task)
{
	struct bytes key = {(const uint8_t *)task->id, TASK_ID_LEN};
	struct db_txn txn;
	int error = db_begin_write(tasks->db, &txn);

	if (!error) {
		(void)db_delete(&txn, DB_REQUESTS, key);
		db_want_scrub(tasks->db);
		error = db_commit(&txn);
	}
	if (error)
		log_error("osia_task_not_removed", "reason=%s", bm_error_reason(error));
	else
		tasks_unlink(tasks, task);
}

/* Overwrites in the file what was deleted or replaced. */
static void tasks_scrub(struct tasks *tasks)
{
	int error = 0;

	for (bool more = db_wants_scrub(tasks->db); !error && more;)
		error = db_scrub(tasks->db, &more);
	if (error)
		log_error("osia_tasks_not_scrubbed", "reason=%s", bm_error_reason(error));
}

int tasks_wait_ms(struct tasks *tasks)
{
	int64_t now = clock_wall_ms(), wait = MINUTE_MS;

	pthread_mutex_lock(&tasks->lock);
	for (struct task *task = tasks->first, *next; task; task = next) {
		next = task->next;
		if (task_waits(task) && task->due_ms - now < wait)
			wait = task->due_ms > now ? task->due_ms - now : 0;
		if (!task->is_taken && task->state != TASK_PENDING &&
		    task->made_ms + tasks->options.keep_ms < now)
			tasks_forget(tasks, task);
	}
	tasks_scrub(tasks);
	pthread_mutex_unlock(&tasks->lock);
	return (int)wait;
}
