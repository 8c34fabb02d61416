#include "nodes.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/priority.h"
#include "net/client/lasting.h"
#include "policy/needs.h"

#define NODES_GREET_MS  1000
#define NODES_SEARCH_MS 30000
/* A node that was late has enough to do: it is left alone for so long. */
#define NODES_REST_NS (2 * CLOCK_NS_PER_SEC)
/* Of a request with its answer. */
#define NODES_MEMORY   ((size_t)16 << 20)
#define NODES_NAME_MAX 64

enum node_state {
	NODE_FREE,
	NODE_TAKEN,    /* by a search, which has not asked yet */
	NODE_ASKED,    /* its thread has a request */
	NODE_ANSWERED, /* or has failed to */
	NODE_RELEASED, /* its thread makes it free */
};

struct node {
	struct nodes *cluster;
	char *target;
	int wake_fd; /* ends a call that nobody waits for */
	pthread_t thread;
	bool has_thread;

	/* Under the cluster's lock. */
	enum node_state state;
	char name[NODES_NAME_MAX + 1]; /* as it says itself */
	bool is_there, is_lost;        /* neither before it was greeted, nor where it is this one */
	bool is_greeted;               /* now: whoever searches does without it */
	int64_t greet_ns, rest_until_ns;
	uint8_t *request;
	size_t request_len;
	uint64_t position;
	const Biomatch__Node__V1__SearchRowsResponse *answer; /* NULL for none */

	/* The thread's own. */
	unsigned failures;              /* greetings in a row without an answer */
	struct biomatch_client *client; /* NULL while there is none */
	struct arena arena;             /* of one request and its answer */
};

struct nodes {
	struct service *service;
	pthread_mutex_t lock;
	pthread_cond_t changed; /* a node's state */
	bool closing;
	size_t n;
	struct node nodes[NODES_MAX_NODES];
};

static int node_connect(struct node *node, char message[BIOMATCH_MESSAGE_MAX])
{
	const struct service_cluster *conf = &node->cluster->service->options.cluster;
	const struct biomatch_options options = {.target = node->target,
						 .certificate = conf->certificate,
						 .private_key = conf->private_key,
						 .ca = conf->ca,
						 .connect_ms = NODES_GREET_MS};
	int error = biomatch_client_open(&options, &node->client, message);

	if (!error)
		biomatch_client_set_wake(node->client, node->wake_fd);
	return error;
}

/* The answer, in the node's arena; NULL with what is wrong in message. */
static ProtobufCMessage *node_call(struct node *node, const char *path,
				   const ProtobufCMessage *request,
				   const ProtobufCMessageDescriptor *type, uint32_t timeout_ms,
				   char message[BIOMATCH_MESSAGE_MAX])
{
	struct biomatch_status status;
	ProtobufCMessage *reply = NULL;
	int error = node->client ? 0 : node_connect(node, message);

	if (error)
		return NULL;
	error = biomatch_client_call(node->client, path, request, type, timeout_ms, &node->arena,
				     &reply, &status);
	if (error || !reply)
		snprintf(message, BIOMATCH_MESSAGE_MAX, "%s",
			 error ? biomatch_client_error(node->client) : status.message);
	if (error)
		client_reset(node->client);
	return reply;
}

/* Under the lock: name is NULL for a node that did not answer. */
static void node_note(struct node *node, const char *name, const char *why)
{
	bool was_there = node->is_there, was_lost = node->is_lost;

	node->is_lost = !name;
	node->is_there = name && strcmp(name, node->cluster->service->options.cluster.node) != 0;
	if (name)
		snprintf(node->name, sizeof(node->name), "%s", name);
	if (node->is_there && !was_there)
		log_notice("node_found", "node=%s target=%s", node->name, node->target);
	if (node->is_lost && !was_lost)
		log_warning("node_lost", "target=%s reason=%s", node->target, why);
}

static void node_greet(struct node *node)
{
	Biomatch__Node__V1__GreetRequest request = BIOMATCH__NODE__V1__GREET_REQUEST__INIT;
	const Biomatch__Node__V1__GreetResponse *reply = NULL;
	char why[BIOMATCH_MESSAGE_MAX] = "no purpose of the policy has the operation share";

	request.purpose = nodes_purpose(node->cluster->service, &node->arena);
	if (request.purpose)
		reply = WIRE_AS(Biomatch__Node__V1__GreetResponse,
				node_call(node, WIRE_CALL(NodeService, Greet, &request),
					  NODES_GREET_MS, why));
	pthread_mutex_lock(&node->cluster->lock);
	if (!node->cluster->closing)
		node_note(node, reply ? reply->node : NULL, why);
	node->is_greeted = false;
	node->greet_ns = clock_monotonic_ns() +
			 CLOCK_NS_PER_MS * (reply ? NODES_GREET_MS
						  : backoff_ms(NODES_GREET_MS, 2 * NODES_GREET_MS,
							       node->failures));
	node->failures = reply ? 0 : node->failures + 1;
	pthread_mutex_unlock(&node->cluster->lock);
	arena_reset(&node->arena);
}

/* A request is the thread's from here on. NULL where it has no answer. */
static const Biomatch__Node__V1__SearchRowsResponse *node_search(struct node *node, uint8_t *packed,
								 size_t len, uint64_t position)
{
	char why[BIOMATCH_MESSAGE_MAX] = "out of memory";
	ProtobufCMessage *request, *reply = NULL;
	int error = wire_unpack(&biomatch__node__v1__search_rows_request__descriptor, &node->arena,
				(struct bytes){packed, len}, &request);

	bytes_discard(packed, len);
	if (!error && !node->client)
		error = node_connect(node, why);
	if (!error) {
		biomatch_client_set_position(node->client, position);
		reply = node_call(
			node,
			WIRE_CALL(NodeService, SearchRows,
				  WIRE_AS(Biomatch__Node__V1__SearchRowsRequest, request)),
			NODES_SEARCH_MS, why);
	}
	if (!reply)
		log_info("share_failed", "target=%s reason=%s", node->target, why);
	return WIRE_AS(Biomatch__Node__V1__SearchRowsResponse, reply);
}

/* Under the lock, which is left meanwhile. */
static void node_serve(struct node *node)
{
	struct nodes *cluster = node->cluster;
	const Biomatch__Node__V1__SearchRowsResponse *answer;
	uint8_t *request = node->request;

	node->request = NULL;
	pthread_mutex_unlock(&cluster->lock);
	answer = node_search(node, request, node->request_len, node->position);
	pthread_mutex_lock(&cluster->lock);
	node->answer = answer;
	if (node->state == NODE_ASKED)
		node->state = NODE_ANSWERED;
	pthread_cond_broadcast(&cluster->changed);
}

/* Under the lock: what the last search held is wiped. */
static void node_free(struct node *node)
{
	eventfd_t ignored;

	bytes_discard(node->request, node->request_len);
	node->request = NULL;
	node->answer = NULL;
	arena_reset(&node->arena);
	/* Fails where nobody woke it. */
	(void)eventfd_read(node->wake_fd, &ignored);
	node->state = NODE_FREE;
}

static void *node_run(void *arg)
{
	struct node *node = arg;
	struct nodes *cluster = node->cluster;

	pthread_setname_np(pthread_self(), "node");
	pthread_mutex_lock(&cluster->lock);
	while (!cluster->closing) {
		struct timespec until = {node->greet_ns / CLOCK_NS_PER_SEC,
					 node->greet_ns % CLOCK_NS_PER_SEC};

		if (node->state == NODE_ASKED) {
			node_serve(node);
		} else if (node->state == NODE_RELEASED) {
			node_free(node);
		} else if (node->state == NODE_FREE && clock_monotonic_ns() >= node->greet_ns) {
			node->is_greeted = true;
			pthread_mutex_unlock(&cluster->lock);
			node_greet(node);
			pthread_mutex_lock(&cluster->lock);
		} else if (node->state == NODE_FREE) {
			pthread_cond_clockwait(&cluster->changed, &cluster->lock, CLOCK_MONOTONIC,
					       &until);
		} else {
			pthread_cond_wait(&cluster->changed, &cluster->lock);
		}
	}
	pthread_mutex_unlock(&cluster->lock);
	return NULL;
}

char *nodes_purpose(struct service *service, struct arena *arena)
{
	const struct policy_purpose *found;
	char *purpose = NULL;

	pthread_mutex_lock(&service->lock);
	found = policy_first_user(service->policy->policy, POLICY_SHARE);
	if (found)
		purpose = arena_strndup(arena, found->name, strlen(found->name));
	pthread_mutex_unlock(&service->lock);
	return purpose;
}

static int node_by_name(const void *a, const void *b)
{
	const struct node *const *x = a, *const *y = b;

	return strcmp((*x)->name, (*y)->name);
}

void nodes_take(struct nodes *cluster, struct nodes_team *out)
{
	int64_t now = clock_monotonic_ns();

	*out = (struct nodes_team){0};
	pthread_mutex_lock(&cluster->lock);
	for (size_t i = 0; i < cluster->n; i++) {
		struct node *node = &cluster->nodes[i];

		if (node->state != NODE_FREE || node->is_greeted || !node->is_there ||
		    now < node->rest_until_ns)
			continue;
		node->state = NODE_TAKEN;
		out->nodes[out->n++] = node;
	}
	pthread_mutex_unlock(&cluster->lock);
	/* A name changes only while its node is free. */
	qsort(out->nodes, out->n, sizeof(out->nodes[0]), node_by_name);
	while (out->place < out->n &&
	       strcmp(out->nodes[out->place]->name, cluster->service->options.cluster.node) < 0)
		out->place++;
}

void nodes_ask(struct node *node, const Biomatch__Node__V1__SearchRowsRequest *request,
	       uint64_t position)
{
	uint8_t *packed = NULL;
	size_t len = 0;
	int error = wire_pack(&request->base, &packed, &len);

	pthread_mutex_lock(&node->cluster->lock);
	node->request = packed;
	node->request_len = len;
	node->position = position;
	node->state = error ? NODE_ANSWERED : NODE_ASKED;
	pthread_cond_broadcast(&node->cluster->changed);
	pthread_mutex_unlock(&node->cluster->lock);
}

const Biomatch__Node__V1__SearchRowsResponse *nodes_await(struct node *node, int64_t until_ns)
{
	struct timespec until = {until_ns / CLOCK_NS_PER_SEC, until_ns % CLOCK_NS_PER_SEC};
	const Biomatch__Node__V1__SearchRowsResponse *answer;
	struct nodes *cluster = node->cluster;
	int late = 0;

	pthread_mutex_lock(&cluster->lock);
	while (node->state == NODE_ASKED && !late)
		late = pthread_cond_clockwait(&cluster->changed, &cluster->lock, CLOCK_MONOTONIC,
					      &until);
	if (node->state == NODE_ASKED)
		node->rest_until_ns = clock_monotonic_ns() + NODES_REST_NS;
	answer = node->state == NODE_ANSWERED ? node->answer : NULL;
	pthread_mutex_unlock(&cluster->lock);
	return answer;
}

void nodes_release(struct node *node)
{
	pthread_mutex_lock(&node->cluster->lock);
	if (node->state == NODE_ASKED)
		(void)eventfd_write(node->wake_fd, 1);
	node->state = NODE_RELEASED;
	pthread_cond_broadcast(&node->cluster->changed);
	pthread_mutex_unlock(&node->cluster->lock);
}

const char *nodes_name(const struct node *node)
{
	return node->name;
}

static void nodes_close_node(struct node *node)
{
	if (node->has_thread)
		pthread_join(node->thread, NULL);
	node_free(node);
	biomatch_client_close(node->client);
	close(node->wake_fd);
	free(node->target);
}

void nodes_close(struct nodes *cluster)
{
	if (!cluster)
		return;
	pthread_mutex_lock(&cluster->lock);
	cluster->closing = true;
	for (size_t i = 0; i < cluster->n; i++)
		(void)eventfd_write(cluster->nodes[i].wake_fd, 1);
	pthread_cond_broadcast(&cluster->changed);
	pthread_mutex_unlock(&cluster->lock);
	for (size_t i = 0; i < cluster->n; i++)
		nodes_close_node(&cluster->nodes[i]);
	pthread_cond_destroy(&cluster->changed);
	pthread_mutex_destroy(&cluster->lock);
	free(cluster);
}

static int nodes_add_node(struct nodes *cluster, const char *target, size_t len)
{
	struct node *node = &cluster->nodes[cluster->n];

	*node = (struct node){
		.cluster = cluster,
		.target = strndup(target, len),
		.wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
	};
	cluster->n++;
	arena_init(&node->arena, NODES_MEMORY);
	if (!node->target || node->wake_fd < 0 ||
	    pthread_create(&node->thread, NULL, node_run, node))
		return BM_ENOMEM;
	node->has_thread = true;
	return 0;
}

int nodes_open(struct service *service, struct nodes **out)
{
	const char *at = service->options.cluster.nodes;
	struct nodes *cluster;
	int error = 0;

	*out = NULL;
	if (!at)
		return 0;
	cluster = calloc(1, sizeof(*cluster));
	if (!cluster)
		return BM_ENOMEM;
	cluster->service = service;
	pthread_mutex_init(&cluster->lock, NULL);
	pthread_cond_init(&cluster->changed, NULL);
	while (!error && *(at += strspn(at, ", "))) {
		size_t len = strcspn(at, ", ");

		error = cluster->n < NODES_MAX_NODES ? nodes_add_node(cluster, at, len) : BM_ELIMIT;
		at += len;
	}
	if (error)
		nodes_close(cluster);
	else
		*out = cluster;
	return error;
}
