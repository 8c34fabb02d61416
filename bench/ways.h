/* The ways to search a set, ours and faiss's, and the probes with which they are compared. */
#ifndef BENCH_WAYS_H
#define BENCH_WAYS_H

#include "peer.h"
#include "set.h"
#include "stored.h"

#define BATCH    16
#define K        10
#define MAX_RUNS 101
/* An index of faiss is tuned until it finds this share of RECALL_MATES planted mates. */
#define RECALL       0.99
#define RECALL_MATES 400
/* Templates from here on are probes. */
#define FIRST_PROBE (UINT64_C(1) << 40)

struct options {
	size_t n[8], sizes;
	size_t dim, runs, mates, approximate;
	float threshold, spread, mean;
	const char *seeds, *kernel, *python; /* that has faiss; NULL to go without */
	const char *kept;
	bool growth, store_only;
};

/* One way to search, ready to run. */
struct way {
	char name[64];
	bool approximate;  /* or quantised: may miss */
	bool single;       /* gains nothing by batches, or loses */
	double bytes;      /* a vector, of what is always read; 0 where that has no meaning */
	bool small;        /* takes too long to build for a large gallery */
	const char *index; /* of faiss; NULL for a method of ours */
	char settings[48];
	/* The last setting is tuned: it grows from least to most, until the recall is reached. */
	unsigned least, most;
	size_t dim;  /* it is for templates of about this size; 0 for any */
	size_t rows; /* the smallest gallery that it is tried on */
	bool sgemm;
	bool is_whole; /* a search in the store, and not by the kernels alone */
	enum method method;
};

struct bench {
	const struct options *options;
	struct set *set;
	struct team *team;
	struct peer *peer;
	struct stored *stored;
	unsigned threads;
	float threshold;
	float *probes;             /* BATCH strangers */
	struct found truth[BATCH]; /* of the scan of float32 */
	double memory;             /* bytes a second */
	double faiss[2], scan[2];  /* seconds a query: single, batch */
	float *mates;              /* probes with a mate in the set */
	uint32_t *mate_rows;
};

double bench_now(void);
/* One thread is timed by the processor time of both processes, which other load hardly changes. */
double bench_clock(const struct bench *bench);
/* Sorts the values. */
double bench_median(double *v, size_t n);
/* Draws the strangers, and plants the mates for a threshold. */
void bench_make_probes(struct bench *bench, float threshold);
void bench_free_probes(struct bench *bench);

/* Searches with m probes; ids and scores of the candidates at or above the threshold. */
void way_run(struct bench *bench, const struct way *way, const float *probes, size_t m, size_t k,
	     struct search *search, struct found *found);
size_t way_count_missed(struct bench *bench, const struct way *way, size_t mates);
/* Finds the least value of the last setting, to a fifth, at which the index has its recall. */
void way_tune(struct bench *bench, struct way *way);

#endif
