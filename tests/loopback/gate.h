/*
 * Jobs of a test's own for the writer: one that holds it, so that something can happen between a
 * call's steps and its commit, and changes of the store that no call makes.
 */
#ifndef TESTS_GATE_H
#define TESTS_GATE_H

#include <sched.h>

#include "loopback.h"

/* A job that the writer stays in until it is released. */
struct gate {
	struct writer_job job;
	pthread_mutex_t lock;
	pthread_cond_t changed;
	bool entered, released, done;
	void (*change)(struct loopback *l, struct db_txn *txn);      /* NULL for none */
	void (*last_change)(struct loopback *l, struct db_txn *txn); /* after the release */
	struct loopback *l;
};

static void gate_set(struct gate *g, bool *what)
{
	pthread_mutex_lock(&g->lock);
	*what = true;
	pthread_cond_broadcast(&g->changed);
	pthread_mutex_unlock(&g->lock);
}

static void gate_wait(struct gate *g, const bool *what)
{
	pthread_mutex_lock(&g->lock);
	while (!*what)
		pthread_cond_wait(&g->changed, &g->lock);
	pthread_mutex_unlock(&g->lock);
}

static int gate_apply(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	struct gate *g = (void *)job;

	(void)store;
	if (g->change)
		g->change(g->l, txn);
	gate_set(g, &g->entered);
	gate_wait(g, &g->released);
	if (g->last_change)
		g->last_change(g->l, txn);
	return 0;
}

static void gate_done(struct writer_job *job, int error)
{
	struct gate *g = (void *)job;

	assert_int_equal(error, 0);
	gate_set(g, &g->done);
}

static inline void gate_submit(struct loopback *l, struct gate *g,
			       void (*change)(struct loopback *l, struct db_txn *txn))
{
	*g = (struct gate){
		.job = {.apply = gate_apply, .done = gate_done, .deadline_ns = CLOCK_FOREVER},
		.lock = PTHREAD_MUTEX_INITIALIZER,
		.changed = PTHREAD_COND_INITIALIZER,
		.change = change,
		.l = l};
	assert_int_equal(writer_submit(l->writer, &g->job), 0);
	gate_wait(g, &g->entered);
}

static inline void gate_close(struct loopback *l, struct gate *g)
{
	gate_submit(l, g, NULL);
}

static inline void gate_open(struct gate *g)
{
	gate_set(g, &g->released);
	gate_wait(g, &g->done);
}

static inline unsigned waiting(struct loopback *l)
{
	struct writer_stat stat;

	writer_stat(l->writer, &stat);
	return stat.waiting;
}

/* Changes the store as everything does while the service runs: in the writer's transaction. */
static inline void write_store(struct loopback *l,
			       void (*change)(struct loopback *l, struct db_txn *txn))
{
	struct gate gate;

	gate_submit(l, &gate, change);
	gate_open(&gate);
}

#endif
