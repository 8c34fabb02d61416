/*
 * The other daemons that hold the same galleries, as far as they answer. Each has a thread with a
 * connection of its own, which asks once a second who is there, and takes one share of a search at
 * a time.
 *
 * Thread: any; who has taken a node asks it, waits for it and releases it.
 */
#ifndef SERVICE_NODES_NODES_H
#define SERVICE_NODES_NODES_H

#include "biomatch/node/v1/node_service.pb-c.h"
#include "service/core/call.h"

#define NODES_MAX_NODES 16

struct nodes;
struct node;

/* *out is NULL where no other nodes are configured. */
int nodes_open(struct service *service, struct nodes **out) BM_MUST_CHECK;
void nodes_close(struct nodes *cluster);

/* Nodes that take part in a search. */
struct nodes_team {
	struct node *nodes[NODES_MAX_NODES]; /* by their names */
	size_t n;
	size_t place; /* of this node among them */
};
/* Takes the nodes that are there and have no other share. */
void nodes_take(struct nodes *cluster, struct nodes_team *out);
/* Asks a node that was taken. It searches once it has had so many changes. */
void nodes_ask(struct node *node, const Biomatch__Node__V1__SearchRowsRequest *request,
	       uint64_t position);
/* What it has found, until the release; NULL where that does not come by then. */
const Biomatch__Node__V1__SearchRowsResponse *nodes_await(struct node *node, int64_t until_ns);
/* The node may be asked by others. A search that is still under way there ends. */
void nodes_release(struct node *node);
const char *nodes_name(const struct node *node);
/* The purpose under which nodes ask each other, in an arena; NULL where the policy has none. */
char *nodes_purpose(struct service *service, struct arena *arena);

#endif
