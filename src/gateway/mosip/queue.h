/*
 * The requests that the gateway has, and the threads that work on them.
 *
 * Requests are answered as if they were done one after the other: an identification begins once
 * every earlier insertion is stored. Requests of one kind, for different references, are done side
 * by side. Questions about the ABIS itself do not wait for others.
 *
 * Thread: any.  Errors: BM_ENOMEM, and those of worker_open.
 */
#ifndef GATEWAY_MOSIP_QUEUE_H
#define GATEWAY_MOSIP_QUEUE_H

#include "work.h"

struct queue;

struct queue_options {
	const struct mosip_options *options;
	const struct share_access *access;
	/* A request is done, or without an answer (WORK_LEFT). On the queue's threads. */
	void (*done)(void *ctx, struct job *job, enum failure failure);
	void *ctx;
};

int queue_open(const struct queue_options *options, struct queue **out) BM_MUST_CHECK;
void queue_add(struct queue *queue, struct job *job);
/* Drops what has not begun of a connection that is gone: it comes again. */
void queue_forget(struct queue *queue, unsigned session);
/* Requests that are not done yet. */
size_t queue_count(struct queue *queue);
/* Begins nothing more, and returns once what is under way is done. */
void queue_stop(struct queue *queue);
void queue_close(struct queue *queue);

#endif
