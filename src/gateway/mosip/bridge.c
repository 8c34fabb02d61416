#include "bridge.h"

#include <curl/curl.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "queue.h"
#include "tally.h"
#include "watch/console/console.h"

struct bridge {
	const struct mosip_options *options;
	struct share_access *access;
	struct queue *queue;
	struct broker *broker;
	struct console *console;
};

/* Answers. */

/* A request without an answer stays with the broker, which sends it again to the next connection.
 */
static void bridge_answer(struct bridge *bridge, struct job *job, enum failure failure)
{
	if (failure != WORK_LEFT && !job_write_answer(job, failure)) {
		mosip_tally_add(job->kind, failure, clock_monotonic_ns() - job->began_ns);
		broker_answer(bridge->broker, &job->message);
	} else {
		job_free(job);
	}
}

static void bridge_done(void *ctx, struct job *job, enum failure failure)
{
	bridge_answer(ctx, job, failure);
}

static enum failure bridge_count_pending(struct bridge *bridge, struct job *job)
{
	char count[24];

	snprintf(count, sizeof(count), "%zu", queue_count(bridge->queue));
	job->result = json_pack("{s:s}", "jobscount", count);
	return job->result ? FAILURE_NONE : FAILURE_INTERNAL;
}

/* The broker. */

static int bridge_receive(void *ctx, const struct broker_message *message, struct bytes body)
{
	struct bridge *bridge = ctx;
	struct job *job = calloc(1, sizeof(*job));
	enum failure failure;

	if (!job)
		return BM_ENOMEM;
	job->message = *message;
	job->message.ack = strdup(message->ack);
	job->began_ns = clock_monotonic_ns();
	if (!job->message.ack) {
		job_free(job);
		return BM_ENOMEM;
	}
	failure = job_read(job, body);
	if (!failure && job->kind == JOB_PENDING)
		failure = bridge_count_pending(bridge, job);
	else if (!failure) {
		queue_add(bridge->queue, job);
		return 0;
	}
	bridge_answer(bridge, job, failure);
	return 0;
}

static void bridge_release(void *ctx, struct broker_message *message)
{
	(void)ctx;
	job_free((struct job *)(void *)message);
}

static void bridge_lost(void *ctx, unsigned session)
{
	queue_forget(((struct bridge *)ctx)->queue, session);
}

/* The whole. */

static int bridge_render(void *ctx, FILE *out)
{
	struct bridge *bridge = ctx;

	mosip_tally_render(out, queue_count(bridge->queue), broker_is_connected(bridge->broker));
	return 200;
}

static const struct console_page bridge_pages[] = {
	{"/metrics", "text/plain; version=0.0.4; charset=utf-8", bridge_render, {0}, true},
};

static int bridge_start(struct bridge *bridge, char message[256])
{
	const struct broker_callbacks callbacks = {
		.receive = bridge_receive,
		.release = bridge_release,
		.lost = bridge_lost,
		.ctx = bridge,
	};
	const struct console_options console = {
		.listen = bridge->options->ops.listen,
		.pages = bridge_pages,
		.n_pages = 1,
		.ctx = bridge,
	};
	struct queue_options queue = {
		.options = bridge->options, .done = bridge_done, .ctx = bridge};
	int error = share_access_open(bridge->options, &bridge->access, message);

	queue.access = bridge->access;
	if (!error)
		error = queue_open(&queue, &bridge->queue);
	if (!error)
		error = broker_open(bridge->options, &callbacks, &bridge->broker, message);
	return error ? error : console_open(&console, &bridge->console, message);
}

int bridge_open(const struct mosip_options *options, struct bridge **out, char message[256])
{
	struct bridge *bridge = calloc(1, sizeof(*bridge));
	int error;

	if (!bridge)
		return BM_ENOMEM;
	bridge->options = options;
	error = curl_global_init(CURL_GLOBAL_DEFAULT) ? BM_ENOMEM : bridge_start(bridge, message);
	if (error)
		bridge_close(bridge);
	else
		*out = bridge;
	return error;
}

uint16_t bridge_ops_port(const struct bridge *bridge)
{
	return console_port(bridge->console);
}

void bridge_close(struct bridge *bridge)
{
	if (bridge->console)
		console_close(bridge->console);
	/* The broker sends the last answers, and may bring requests until it is closed. */
	if (bridge->queue)
		queue_stop(bridge->queue);
	if (bridge->broker)
		broker_close(bridge->broker);
	if (bridge->queue)
		queue_close(bridge->queue);
	if (bridge->access)
		share_access_close(bridge->access);
	curl_global_cleanup();
	free(bridge);
}
