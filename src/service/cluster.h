/*
 * What the other nodes of a cluster have lately posted about themselves.
 *
 * Thread: any; nothing waits for PostgreSQL.  Errors: none.  Owns: nothing.
 */
#ifndef SERVICE_CLUSTER_H
#define SERVICE_CLUSTER_H

#include <stdbool.h>
#include <stdio.h>

struct db;
struct service;

struct service_node {
	bool reports; /* its figures are current; otherwise the rest is false */
	bool policy_differs, pack_differs; /* from this node's */
};
struct service_node service_node(struct service *service, const char *name);

/* Writes the other nodes' metrics of travellers and sites, with the further label `peer`. */
void service_write_other_figures(struct service *service, FILE *out);

/*
 * Visits this node's copies of the others' audit logs; never on the writer's thread. If a visit
 * returns BM_ECORRUPT, that copy is made anew.
 */
void service_each_copy(struct service *service,
		       int (*visit)(void *ctx, const char *node, struct db *copy), void *ctx);

#endif
