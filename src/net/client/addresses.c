#include "addresses.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "call.h"
#include "grpc/health/v1/health.pb-c.h"
#include "net/wire/typed.h"
#include "trial.h"

#define HEALTH_MS      1000
#define LAST_RESORT_MS 3000U

static int addresses_add(struct addresses *a, const struct biomatch_options *options,
			 char message[BIOMATCH_MESSAGE_MAX])
{
	int error;

	if (a->n == BIOMATCH_ADDRESSES_MAX) {
		snprintf(message, BIOMATCH_MESSAGE_MAX, "the target has more than %d addresses",
			 BIOMATCH_ADDRESSES_MAX);
		return BM_EINVAL;
	}
	error = client_open_sharing(options, a->n ? a->clients[0]->credentials : NULL,
				    &a->clients[a->n], message);
	if (error)
		return error;
	a->clients[a->n]->return_after_ms = a->return_after_ms;
	a->clients[a->n++]->in_service = true;
	return 0;
}

int addresses_init(struct addresses *a, const struct biomatch_options *options,
		   uint32_t return_after_ms, char message[BIOMATCH_MESSAGE_MAX])
{
	struct biomatch_options one = *options;
	char *list = strdup(options->target), *rest = NULL;
	int error;

	*a = (struct addresses){.return_after_ms = return_after_ms};
	if (!list) {
		snprintf(message, BIOMATCH_MESSAGE_MAX, "out of memory");
		return BM_ENOMEM;
	}
	one.target = strtok_r(list, ", ", &rest) ?: options->target;
	do {
		error = addresses_add(a, &one, message);
		one.target = strtok_r(NULL, ", ", &rest);
	} while (!error && one.target);
	free(list);
	return error;
}

void addresses_deinit(struct addresses *a)
{
	while (a->n)
		biomatch_client_close(a->clients[--a->n]);
}

/* Frozen addresses must leave time for the call itself. */
static uint32_t addresses_health_ms(const struct addresses *a, int64_t deadline_ns)
{
	const int64_t ms = (deadline_ns - clock_monotonic_ns()) / CLOCK_NS_PER_MS / (int64_t)a->n;

	return ms < 1 ? 1 : (uint32_t)MIN(ms, HEALTH_MS);
}

/* The results of a health check, the worst first. */
enum rank { RANK_NONE, RANK_LAST_RESORT, RANK_SERVING_LAST_RESORT, RANK_SERVING };

static enum rank addresses_ask_health(struct biomatch_client *client, char *service,
				      uint32_t timeout_ms)
{
	Grpc__Health__V1__HealthCheckRequest request = GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;
	struct biomatch_status status;
	struct arena arena = {0};
	ProtobufCMessage *reply;
	bool serving, last_resort;

	request.service = service;
	/* A health check waits neither for a position nor for the pause after a failure. */
	client->position = 0;
	client->retry_ns = 0;
	serving = !biomatch_client_call(client, WIRE_CALL(Health, Check, &request), timeout_ms,
					&arena, &reply, &status) &&
		  reply &&
		  WIRE_AS(Grpc__Health__V1__HealthCheckResponse, reply)->status ==
			  GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVING;
	last_resort = reply && client->last_resort;
	arena_deinit(&arena);
	if (last_resort)
		return serving ? RANK_SERVING_LAST_RESORT : RANK_LAST_RESORT;
	return serving ? RANK_SERVING : RANK_NONE;
}

/* Returns the entry for the service of "/service/method". A full table reuses its last entry. */
static struct address_choice *addresses_find_choice(struct addresses *a, const char *path)
{
	struct address_choice fresh = {0}, *choice = a->choices;

	path += *path == '/';
	snprintf(fresh.service, sizeof(fresh.service), "%.*s", (int)strcspn(path, "/"), path);
	for (size_t i = 0; i < ADDRESSES_CHOICES && choice->client; i++) {
		choice = &a->choices[i];
		if (!strcmp(choice->service, fresh.service))
			return choice;
	}
	*choice = fresh;
	return choice;
}

/* Closes the connections of a former certificate, also at addresses that are not in use. */
static void addresses_renew(struct addresses *a)
{
	for (size_t i = 0; i < a->n; i++)
		trial_close_outdated(a->clients[i]);
}

/* Returns the first address that serves and is no last resort, else the best last resort, or 0. */
static size_t addresses_first_serving(struct addresses *a, char *service, size_t from,
				      int64_t deadline_ns)
{
	const uint32_t timeout_ms = addresses_health_ms(a, deadline_ns);
	enum rank best = RANK_NONE;
	size_t chosen = 0;

	for (size_t i = 0; a->n > 1 && i < a->n && best != RANK_SERVING; i++) {
		const size_t at = (from + i) % a->n;
		const enum rank rank = addresses_ask_health(
			a->clients[at], service, best == RANK_NONE ? timeout_ms : timeout_ms / 2);

		if (rank > best) {
			best = rank;
			chosen = at;
		}
	}
	return chosen;
}

struct address_choice *addresses_choose(struct addresses *a, const char *path, int64_t deadline_ns)
{
	struct address_choice *choice = addresses_find_choice(a, path);
	const bool holds = clock_monotonic_ns() < choice->until_ns;

	addresses_renew(a);
	if (holds && !choice->failed)
		return choice;
	choice->index = addresses_first_serving(a, choice->service, holds ? choice->index + 1 : 0,
						deadline_ns);
	choice->client = a->clients[choice->index];
	choice->failed = false;
	choice->since_ns = clock_monotonic_ns();
	choice->until_ns = choice->index ? choice->since_ns + a->return_after_ms * CLOCK_NS_PER_MS
					 : CLOCK_FOREVER;
	return choice;
}

void addresses_note_end(const struct addresses *a, struct address_choice *choice, bool failed)
{
	choice->failed = failed;
	if (failed)
		choice->until_ns = clock_monotonic_ns() + a->return_after_ms * CLOCK_NS_PER_MS;
	else if (choice->client->last_resort)
		choice->until_ns = choice->since_ns +
				   MIN(LAST_RESORT_MS, a->return_after_ms) * CLOCK_NS_PER_MS;
}
