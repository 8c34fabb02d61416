/*
 * faiss as its makers publish it on PyPI, in a process of its own (bench/faiss-peer). A question
 * and its answer pass a pipe, which adds some 0.02 ms. Whatever fails ends the program.
 */
#ifndef BENCH_PEER_H
#define BENCH_PEER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct peer;

/* Starts it with this Python. It copies the rows. */
struct peer *peer_new(const char *python, const float *rows, size_t n, size_t dim);
void peer_free(struct peer *peer);
/* Returns the seconds of processor time that its searches have taken so far. */
double peer_seconds(const struct peer *peer);

struct peer_question {
	const char *index;    /* for faiss's index_factory; built when it is first asked for */
	const char *settings; /* search parameters, such as "nprobe=16" */
	unsigned threads;
	bool sgemm; /* distances come from it whatever the number of probes, or never */
	size_t m, k;
	const float *probes;
};

/* The k best of each of m probes: ids -1 where there are fewer. */
void peer_search(struct peer *peer, const struct peer_question *question, float *scores,
		 int64_t *ids);

#endif
