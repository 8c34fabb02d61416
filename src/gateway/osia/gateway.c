#include "gateway.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "accept.h"
#include "ask.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/parse.h"
#include "callback.h"
#include "gateway/endpoint.h"
#include "http.h"
#include "identity.h"
#include "operations.h"
#include "revoked.h"
#include "tally.h"
#include "tasks.h"
#include "token.h"
#include "watch/console/console.h"

struct gateway {
	const struct osia_options *options;
	struct http_server *http;
	struct batch_pool *pool;
	struct console *console;
	struct callbacks *callbacks; /* NULL without any */
	struct revoked *revoked;     /* NULL without a client CA */
	struct tasks *tasks;
	pthread_mutex_t lock; /* for the keys */
	struct token_keys *keys;
};

/* Answers. */

/* The status that OSIA declares for the operation. */
static int gateway_declared(const struct operation *operation, int status)
{
	bool is_declared = !operation || (status != 404 && status != 409) ||
			   (status == 404 && operation->traits & OPERATION_UNKNOWN) ||
			   (status == 409 && operation->traits & OPERATION_CONFLICT);

	return is_declared ? status : 400;
}

/* A refusal that was no obstacle, such as a gallery without the person, is not told. */
static const char *gateway_reason(const struct ask *ask, int status)
{
	return status >= 400 ? ask->reason : ask->referred;
}

static json_t *gateway_error(const struct ask *ask, int status)
{
	return json_pack("{s:i, s:s}", "code", status, "message", ask->message);
}

/* OSIA has texts for 400 and 500 alone; every refusal has its reason in a header. */
static void gateway_reply(struct ask *ask, int status)
{
	struct http_reply reply = {.status = status,
				   .reason = gateway_reason(ask, status),
				   .case_id = ask->case_id,
				   .is_waiting = ask->is_waiting,
				   .retry_after = status >= 400 ? ask->retry_after : 0};
	json_t *error = status == 400 || status == 500 ? gateway_error(ask, status) : NULL;
	json_t *body = status >= 400 ? error : ask->result;

	if (status == 200 && ask->csv) {
		reply.type = "text/csv; charset=utf-8";
		reply.body = ask->csv;
		ask->csv = NULL;
	} else if (body) {
		reply.type = "application/json";
		reply.body = json_dumps(body, JSON_COMPACT | JSON_ENCODE_ANY);
	}
	reply.len = reply.body ? strlen(reply.body) : 0;
	json_decref(error);
	http_answer(ask->http, &reply);
	ask->http = NULL;
}

/* A callback gets every refusal with its text, and "OK" where there is no other result. */
static void gateway_call_back(struct ask *ask, int status)
{
	bool is_error = status >= 400;
	json_t *body = is_error      ? gateway_error(ask, status)
		       : ask->result ? json_incref(ask->result)
				     : json_string("OK");
	json_t *answer = json_pack("{s:b, s:s*, s:s*, s:b, s:o}", "is_error", is_error, "reason",
				   gateway_reason(ask, status), "case", ask->case_id, "is_waiting",
				   ask->is_waiting, "result", body);
	int error = answer ? tasks_finish(ask->tasks, ask->task_id, answer) : BM_ENOMEM;

	if (error)
		log_error("osia_task_not_kept", "task=%.8s reason=%s", ask->task_id,
			  bm_error_reason(error));
	json_decref(answer);
}

static void gateway_answer(struct ask *ask, int status)
{
	status = gateway_declared(ask->operation, status);
	tally_add(ask->operation, status, clock_monotonic_ns() - ask->began_ns);
	if (ask->http)
		gateway_reply(ask, status);
	else
		gateway_call_back(ask, status);
	ask_free(ask);
}

/* Answers that the callback will get the result, once that promise is on disk. */
static int gateway_promise(struct ask *ask)
{
	char *id = arena_alloc(&ask->texts, TASK_ID_LEN + 1);
	int error = id ? tasks_add(ask->tasks, ask->values.callback, ask->values.transaction_id, id)
		       : BM_ENOMEM;

	if (error) {
		ask->retry_after = 1;
		return ask_refuse(ask, 500, bm_error_reason(error), bm_error_text(error));
	}
	ask->task_id = id;
	ask->wants_csv = false;
	if (ask_answer(ask, json_pack("{s:s}", "taskId", id)) != 200)
		return 500;
	gateway_reply(ask, 202);
	json_decref(ask->result);
	ask->result = NULL;
	return 0;
}

/* The pool. */

static int gateway_connect(void *ctx, unsigned index, void **state)
{
	struct biomatch_client *client;
	int error = endpoint_connect(&((const struct gateway *)ctx)->options->service, &client);

	(void)index;
	if (!error)
		*state = client;
	return error;
}

static void gateway_disconnect(void *ctx, void *state)
{
	(void)ctx;
	biomatch_client_close(state);
}

static void gateway_run(void *ctx, void *state, struct batch_item *item)
{
	struct ask *ask = (struct ask *)(void *)item;
	int status = 0;

	(void)ctx;
	ask->client = state;
	if (ask->operation->traits & OPERATION_BODY)
		status = ask_read_body(ask, ask->http->body, ask->http->charset);
	if (!status && *ask->values.callback)
		status = gateway_promise(ask);
	if (!status)
		status = ask->operation->run(ask);
	gateway_answer(ask, status);
}

static void gateway_drop(void *ctx, struct batch_item *item, int error)
{
	struct ask *ask = (struct ask *)(void *)item;

	(void)ctx;
	ask->retry_after = 1;
	gateway_answer(ask, ask_refuse(ask, 500, bm_error_reason(error), bm_error_text(error)));
}

/* Requests. */

static int gateway_check_token(struct gateway *gateway, struct ask *ask)
{
	struct token token;

	pthread_mutex_lock(&gateway->lock);
	token = token_check(gateway->keys, ask->http->authorization, ask->operation->scope,
			    clock_wall_ms() / 1000);
	pthread_mutex_unlock(&gateway->lock);
	ask->owner = token.owner;
	if (!token.is_valid)
		return ask_refuse(ask, 401, "TOKEN_INVALID", token.fault);
	if (!token.has_scope)
		return ask_refuse(ask, 403, "TOKEN_SCOPE", "the token lacks the operation's scope");
	return 0;
}

/* OSIA's 9 is the most urgent; who says nothing comes in the middle. */
static int gateway_read_priority(struct ask *ask)
{
	uint64_t priority = 5;

	if (*ask->values.priority && parse_uint(ask->values.priority, 0, 9, &priority))
		return ask_invalid(ask, "priority is not a number from 0 to 9");
	ask->item.priority = priority > 6 ? BATCH_LANE : priority > 3 ? BATCH_KIOSK : BATCH_BULK;
	return 0;
}

static int gateway_read(struct gateway *gateway, struct ask *ask)
{
	int status;

	ask->path = arena_strndup(&ask->texts, ask->http->path, strlen(ask->http->path));
	if (!ask->path)
		return ask_no_memory(ask);
	ask->operation = operation_find(ask->http->method, ask->path);
	if (!ask->operation)
		return ask_refuse(ask, 404, bm_error_reason(BM_EUNIMPL), "");
	status = gateway_check_token(gateway, ask);
	if (!status)
		status = operation_read_path(ask);
	if (!status)
		status = ask_read_query(ask, ask->http->query);
	if (!status && !*ask->values.transaction_id)
		return ask_refuse(ask, 400, bm_error_reason(BM_EMISSING),
				  "the query has no transactionId");
	if (!status && *ask->values.callback &&
	    (!gateway->callbacks || !callbacks_allow(gateway->callbacks, ask->values.callback)))
		return ask_refuse(ask, 403, "CALLBACK_DENIED",
				  "the configuration does not allow this callback");
	return status ? status : gateway_read_priority(ask);
}

static void gateway_handle(void *ctx, struct http_request *request)
{
	static const struct http_reply no_memory = {.status = 500, .retry_after = 1};
	struct gateway *gateway = ctx;
	struct ask *ask = ask_new();
	int status, error;

	if (!ask) {
		http_answer(request, &no_memory);
		return;
	}
	ask->began_ns = clock_monotonic_ns();
	ask->options = gateway->options;
	ask->http = request;
	ask->tasks = gateway->tasks;
	ask->wants_csv = accept_prefers_csv(request->accept);
	status = gateway_read(gateway, ask);
	if (status) {
		gateway_answer(ask, status);
		return;
	}
	ask->item.owner = ask->owner;
	ask->item.deadline_ns =
		clock_monotonic_ns() + (int64_t)gateway->options->service.timeout * CLOCK_NS_PER_MS;
	error = batch_pool_submit(gateway->pool, &ask->item);
	if (error)
		gateway_drop(gateway, &ask->item, error);
}

/* The whole. */

static int gateway_render(void *ctx, FILE *out)
{
	tally_render(((const struct gateway *)ctx)->tasks, out);
	return 200;
}

static const struct console_page gateway_pages[] = {
	{"/metrics", "text/plain; version=0.0.4; charset=utf-8", gateway_render, {0}, true},
};

static int gateway_start_callbacks(struct gateway *gateway, char message[256])
{
	const struct osia_options *o = gateway->options;
	const struct callbacks_options callbacks = {
		.allowed = o->callbacks.allow,
		.ca = o->callbacks.ca,
		.timeout_ms = o->callbacks.timeout,
	};
	struct tasks_options tasks = {
		.path = o->callbacks.path,
		.key = o->callbacks.key,
		.attempts = o->callbacks.attempts,
		.interval_ms = o->callbacks.interval,
		.keep_ms = o->callbacks.keep,
		.wake = callbacks_wake,
	};
	int error = callbacks_open(&callbacks, &gateway->callbacks, message);

	tasks.ctx = gateway->callbacks;
	if (!error)
		error = tasks_open(&tasks, &gateway->tasks, message);
	return error ? error : callbacks_start(gateway->callbacks, gateway->tasks);
}

static int gateway_start(struct gateway *gateway, char message[256])
{
	const struct osia_options *o = gateway->options;
	const struct batch_pool_options pool = {
		.name = "osia",
		.threads = o->service.connections,
		/* One owner may take a quarter: every connection, where there is one client. */
		.capacity = (size_t)4 * o->server.max_connections,
		.wait_ms = o->service.timeout,
		.item_ms = UINT32_MAX,
		.ready_ms = UINT32_MAX,
		.ctx = gateway,
		.start = gateway_connect,
		.stop = gateway_disconnect,
		.run = gateway_run,
		.drop = gateway_drop,
	};
	const struct http_options http = {
		.listen = o->server.listen,
		.certificate = o->server.certificate,
		.private_key = o->server.private_key,
		.allows_tls_1_2 = !strcmp(o->server.min_tls, "1.2"),
		.client_ca = o->server.client_ca,
		.crls = gateway->revoked ? revoked_lists(gateway->revoked) : NULL,
		.origins = o->server.origins,
		.max_connections = o->server.max_connections,
		.max_body = o->server.max_body,
		.request_ms = o->server.request,
		.handle = gateway_handle,
		.ctx = gateway,
	};
	const struct console_options console = {
		.listen = o->ops.listen,
		.pages = gateway_pages,
		.n_pages = 1,
		.ctx = gateway,
	};
	int error = token_open(o->token.jwks, o->token.issuer, o->token.audience, &gateway->keys,
			       message);

	if (!error && o->callbacks.allow)
		error = gateway_start_callbacks(gateway, message);
	if (!error)
		error = batch_pool_open(&pool, &gateway->pool);
	if (!error && gateway->revoked)
		error = revoked_start(gateway->revoked);
	if (!error)
		error = console_open(&console, &gateway->console, message);
	if (!error)
		error = http_open(&http, &gateway->http, message);
	return error;
}

static int gateway_open_lists(const struct osia_options *o, struct revoked **out, char message[256])
{
	*out = NULL;
	if (o->server.client_ca)
		return revoked_open(o, out, message);
	if (!o->server.crl)
		return 0;
	snprintf(message, 256, "server.crl needs server.client_ca");
	return BM_ECONF;
}

int gateway_open(const struct osia_options *options, struct gateway **out, char message[256])
{
	struct gateway *gateway = calloc(1, sizeof(*gateway));
	int error;

	if (!gateway)
		return BM_ENOMEM;
	gateway->options = options;
	pthread_mutex_init(&gateway->lock, NULL);
	error = gateway_open_lists(options, &gateway->revoked, message);
	if (!error)
		error = gateway_start(gateway, message);
	if (error)
		gateway_close(gateway);
	else
		*out = gateway;
	return error;
}

uint16_t gateway_port(const struct gateway *gateway)
{
	return http_port(gateway->http);
}

uint16_t gateway_ops_port(const struct gateway *gateway)
{
	return console_port(gateway->console);
}

static int gateway_reload_keys(struct gateway *gateway, char message[256])
{
	const struct osia_options *o = gateway->options;
	struct token_keys *fresh, *old;
	int error = token_open(o->token.jwks, o->token.issuer, o->token.audience, &fresh, message);

	if (error)
		return error;
	pthread_mutex_lock(&gateway->lock);
	old = gateway->keys;
	gateway->keys = fresh;
	pthread_mutex_unlock(&gateway->lock);
	token_close(old);
	return 0;
}

/* One bad file does not hold back the others. The message is about the last that is bad. */
int gateway_reload(struct gateway *gateway, char message[256])
{
	int service = endpoint_check(&gateway->options->service, message);
	int server = http_reload(gateway->http, message);
	int keys = gateway_reload_keys(gateway, message);

	return keys ? keys : server ? server : service;
}

int gateway_check(const struct osia_options *o, char message[256])
{
	struct token_keys *keys;
	struct revoked *revoked;
	SSL_CTX *tls;
	int error = token_open(o->token.jwks, o->token.issuer, o->token.audience, &keys, message);

	if (error)
		return error;
	token_close(keys);
	error = identity_open(o->server.certificate, o->server.private_key, o->server.client_ca,
			      !strcmp(o->server.min_tls, "1.2"), &tls, message);
	if (error)
		return error;
	SSL_CTX_free(tls);
	error = gateway_open_lists(o, &revoked, message);
	revoked_close(revoked);
	return error ? error : endpoint_check(&o->service, message);
}

void gateway_close(struct gateway *gateway)
{
	/* The pool answers what the server still waits for. */
	if (gateway->http)
		http_close(gateway->http);
	revoked_close(gateway->revoked);
	if (gateway->pool)
		batch_pool_close(gateway->pool);
	if (gateway->console)
		console_close(gateway->console);
	if (gateway->callbacks)
		callbacks_close(gateway->callbacks);
	if (gateway->tasks)
		tasks_close(gateway->tasks);
	if (gateway->keys)
		token_close(gateway->keys);
	pthread_mutex_destroy(&gateway->lock);
	free(gateway);
}
