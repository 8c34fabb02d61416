#include "callback.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/log.h"
#include "gateway/endpoint.h"
#include "net/outbound/outbound.h"
#include "tasks.h"

/* Callbacks that are called at the same time. */
#define MAX_TRANSFERS 8

struct callbacks {
	struct callbacks_options options;
	struct endpoint_addresses *allowed;
	struct tasks *tasks;
	CURLM *multi;
	CURL *transfers[MAX_TRANSFERS]; /* NULL for a free place */
	pthread_t thread;
	bool started;
	atomic_bool closing;
};

/* One call of a callback; belongs to its easy handle. */
struct transfer {
	json_t *task;
	char *body;
	struct curl_slist *headers;
	CURLU *address;
};

bool callbacks_allow(const struct callbacks *callbacks, const char *address)
{
	return endpoint_addresses_allow(callbacks->allowed, address);
}

/* Transfers. */

static void transfer_free(struct transfer *transfer)
{
	if (transfer->body)
		bytes_wipe(transfer->body, strlen(transfer->body));
	free(transfer->body);
	json_decref(transfer->task);
	curl_slist_free_all(transfer->headers);
	curl_url_cleanup(transfer->address);
	free(transfer);
}

static const char *transfer_text(const struct transfer *transfer, const char *name)
{
	return json_string_value(json_object_get(transfer->task, name));
}

static bool transfer_add_parameter(const struct transfer *transfer, const char *name,
				   const char *value)
{
	char *text;
	bool ok;

	if (!value || asprintf(&text, "%s=%s", name, value) < 0)
		return false;
	ok = !curl_url_set(transfer->address, CURLUPART_QUERY, text,
			   CURLU_APPENDQUERY | CURLU_URLENCODE);
	free(text);
	return ok;
}

static bool transfer_add_header(struct transfer *transfer, const char *name, const char *value)
{
	struct curl_slist *longer;
	char *text;

	if (asprintf(&text, "%s%s", name, value) < 0)
		return false;
	longer = curl_slist_append(transfer->headers, text);
	free(text);
	if (longer)
		transfer->headers = longer;
	return longer;
}

static bool transfer_add_reason(struct transfer *transfer)
{
	const char *reason = transfer_text(transfer, "reason");
	const char *case_id = transfer_text(transfer, "case") ?: "";

	return (!reason || transfer_add_header(transfer, "Biomatch-Reason: ", reason)) &&
	       (!*case_id || transfer_add_header(transfer, "Biomatch-Case: ", case_id)) &&
	       (!json_is_true(json_object_get(transfer->task, "is_waiting")) ||
		transfer_add_header(transfer, "Biomatch-Write: ", "WAITING"));
}

static bool transfer_prepare(struct transfer *transfer)
{
	bool is_error = json_is_true(json_object_get(transfer->task, "is_error"));

	transfer->address = curl_url();
	transfer->body = json_dumps(json_object_get(transfer->task, "result"),
				    JSON_COMPACT | JSON_ENCODE_ANY);
	return transfer->address && transfer->body &&
	       !curl_url_set(transfer->address, CURLUPART_URL, transfer_text(transfer, "callback"),
			     0) &&
	       transfer_add_parameter(transfer, "transactionId",
				      transfer_text(transfer, "transaction")) &&
	       transfer_add_parameter(transfer, "taskId", transfer_text(transfer, "id")) &&
	       transfer_add_header(transfer, "Content-Type: ",
				   is_error ? "application/error+json" : "application/json") &&
	       /* A callback must not have to ask for the body. */
	       transfer_add_header(transfer, "Expect:", "") && transfer_add_reason(transfer);
}

static CURL *transfer_handle(const struct callbacks *callbacks, struct transfer *transfer)
{
	const struct outbound_options options = {.needs_tls_1_2 = true,
						 .timeout_ms = callbacks->options.timeout_ms};
	CURL *easy = curl_easy_init();

	if (outbound_set_up(easy, &options) &&
	    !curl_easy_setopt(easy, CURLOPT_CURLU, transfer->address) &&
	    !curl_easy_setopt(easy, CURLOPT_POSTFIELDS, transfer->body) &&
	    !curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE,
			      (curl_off_t)strlen(transfer->body)) &&
	    !curl_easy_setopt(easy, CURLOPT_HTTPHEADER, transfer->headers) &&
	    !curl_easy_setopt(easy, CURLOPT_PRIVATE, transfer) &&
	    endpoint_set_ca(easy, callbacks->options.ca))
		return easy;
	curl_easy_cleanup(easy);
	return NULL;
}

/* The thread. */

/* The place of a transfer, or with NULL a free one; NULL where there is none. */
static CURL **callback_place(struct callbacks *callbacks, const CURL *easy)
{
	for (size_t i = 0; i < MAX_TRANSFERS; i++) {
		if (callbacks->transfers[i] == easy)
			return &callbacks->transfers[i];
	}
	return NULL;
}

static void callback_settle(struct callbacks *callbacks, struct transfer *transfer, bool accepted,
			    const char *why)
{
	const char *id = transfer_text(transfer, "id");

	if (!accepted)
		log_warning("osia_callback_failed", "task=%.8s reason=%s", id, why);
	tasks_delivered(callbacks->tasks, id, accepted);
	transfer_free(transfer);
}

static void callback_begin(struct callbacks *callbacks, json_t *task, CURL **place)
{
	struct transfer *transfer = calloc(1, sizeof(*transfer));
	CURL *easy;

	if (!transfer) {
		tasks_delivered(callbacks->tasks, json_string_value(json_object_get(task, "id")),
				false);
		json_decref(task);
		return;
	}
	transfer->task = task;
	/* The configuration may allow less than when the task was accepted. */
	easy = callbacks_allow(callbacks, transfer_text(transfer, "callback")) &&
			       transfer_prepare(transfer)
		       ? transfer_handle(callbacks, transfer)
		       : NULL;
	if (easy && !curl_multi_add_handle(callbacks->multi, easy)) {
		*place = easy;
		return;
	}
	curl_easy_cleanup(easy);
	callback_settle(callbacks, transfer, false, "the address is not allowed, or no memory");
}

/* Ends a transfer, and leaves what it was about. */
static struct transfer *callback_take(struct callbacks *callbacks, CURL *easy)
{
	CURL **place = callback_place(callbacks, easy);
	struct transfer *transfer = NULL;

	(void)curl_easy_getinfo(easy, CURLINFO_PRIVATE, &transfer);
	curl_multi_remove_handle(callbacks->multi, easy);
	curl_easy_cleanup(easy);
	if (place)
		*place = NULL;
	return transfer;
}

static void callback_end(struct callbacks *callbacks, CURL *easy, CURLcode result)
{
	const long status = outbound_status(easy);
	struct transfer *transfer = callback_take(callbacks, easy);
	char why[32];

	snprintf(why, sizeof(why), "status %ld", status);
	callback_settle(callbacks, transfer, !result && status >= 200 && status < 300,
			result ? curl_easy_strerror(result) : why);
}

static void callback_step(struct callbacks *callbacks)
{
	int running, left, wait;
	json_t *task;
	CURLMsg *done;
	CURL **place;

	while ((place = callback_place(callbacks, NULL)) && (task = tasks_take(callbacks->tasks)))
		callback_begin(callbacks, task, place);
	curl_multi_perform(callbacks->multi, &running);
	while ((done = curl_multi_info_read(callbacks->multi, &left))) {
		if (done->msg == CURLMSG_DONE)
			callback_end(callbacks, done->easy_handle, done->data.result);
	}
	/* With all places taken, the end of a transfer is what is waited for. */
	wait = place ? tasks_wait_ms(callbacks->tasks) : (int)callbacks->options.timeout_ms;
	curl_multi_poll(callbacks->multi, NULL, 0, wait, NULL);
}

static void *callback_run(void *ctx)
{
	struct callbacks *callbacks = ctx;

	pthread_setname_np(pthread_self(), "callbacks");
	while (!atomic_load(&callbacks->closing))
		callback_step(callbacks);
	return NULL;
}

int callbacks_open(const struct callbacks_options *options, struct callbacks **out,
		   char message[256])
{
	struct callbacks *callbacks = calloc(1, sizeof(*callbacks));
	int error;

	if (!callbacks)
		return BM_ENOMEM;
	callbacks->options = *options;
	error = curl_global_init(CURL_GLOBAL_DEFAULT) ? BM_ENOMEM : 0;
	if (!error)
		error = endpoint_addresses_open(options->allowed, "callbacks.allow",
						&callbacks->allowed, message);
	if (!error) {
		callbacks->multi = curl_multi_init();
		error = callbacks->multi ? 0 : BM_ENOMEM;
	}
	if (error)
		callbacks_close(callbacks);
	else
		*out = callbacks;
	return error;
}

int callbacks_start(struct callbacks *callbacks, struct tasks *tasks)
{
	callbacks->tasks = tasks;
	callbacks->started = !pthread_create(&callbacks->thread, NULL, callback_run, callbacks);
	return callbacks->started ? 0 : BM_ENOMEM;
}

void callbacks_wake(void *callbacks)
{
	curl_multi_wakeup(((struct callbacks *)callbacks)->multi);
}

void callbacks_close(struct callbacks *callbacks)
{
	if (callbacks->started) {
		atomic_store(&callbacks->closing, true);
		callbacks_wake(callbacks);
		pthread_join(callbacks->thread, NULL);
	}
	for (size_t i = 0; i < MAX_TRANSFERS; i++) {
		if (callbacks->transfers[i])
			transfer_free(callback_take(callbacks, callbacks->transfers[i]));
	}
	if (callbacks->allowed)
		endpoint_addresses_close(callbacks->allowed);
	if (callbacks->multi)
		curl_multi_cleanup(callbacks->multi);
	curl_global_cleanup();
	free(callbacks);
}
