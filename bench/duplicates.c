/*
 * Who is in a gallery twice, by FindDuplicates of a running daemon and by faiss: the same pairs
 * of the same templates, with as many threads. The script `serve` starts the daemon.
 *
 *   duplicates TARGET PKI KEY PACK N THREADS PID REFERENCES
 *
 * Of the gallery's N templates the first REFERENCES are searched for. The contenders take turns,
 * so that other work on the machine meets all of them: whoever has got least far is next.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/clock.h"
#include "faiss.h"
#include "match/score/score.h"
#include "remote.h"
#include "set.h"

#define BLOCK 1024
/* Sums of another order, and what rotating a template there and back changes. */
#define ROUNDING 2e-5f

struct pair {
	uint32_t first, second;
	float score;
};

struct pairs {
	struct pair *all;
	size_t n, room;
};

struct contender {
	const char *name, *purpose; /* no purpose: faiss */
	size_t next;                /* reference */
	double compared;            /* pairs */
	double seconds, cpu;
	struct pairs pairs;
	char token[32]; /* the daemon's */
};

struct bench {
	struct remote remote;
	struct biomatch_client *client;
	const char *pid;
	struct set set;
	size_t references;
	struct peer *peer;
	float threshold;
};

static void keep(struct pairs *pairs, uint32_t a, uint32_t b, float score)
{
	if (pairs->n == pairs->room) {
		pairs->room = 2 * pairs->room + 1024;
		pairs->all = realloc(pairs->all, pairs->room * sizeof(*pairs->all));
		must(pairs->all ? 0 : BM_ENOMEM, "pairs");
	}
	pairs->all[pairs->n++] = (struct pair){a < b ? a : b, a < b ? b : a, score};
}

/* Processor time of the daemon so far. */
static double daemon_cpu(const char *pid)
{
	unsigned long user = 0, kernel = 0;
	char path[64];
	FILE *file;

	snprintf(path, sizeof(path), "/proc/%s/stat", pid);
	file = fopen(path, "r");
	must(file && fscanf(file,
			    "%*d (%*[^)]) %*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %lu %lu",
			    &user, &kernel) == 2
		     ? 0
		     : BM_EIO,
	     path);
	fclose(file);
	return (double)(user + kernel) / (double)sysconf(_SC_CLK_TCK);
}

static double own_cpu(void)
{
	struct rusage usage;

	must(getrusage(RUSAGE_SELF, &usage) ? BM_EINTERNAL : 0, "rusage");
	return (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
	       (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) * 1e-6;
}

static uint32_t row_of(const char *subject)
{
	return (uint32_t)strtoul(subject + 1, NULL, 10);
}

/* One call: up to a second of work, or a page of pairs. */
static void ask_daemon(struct bench *b, struct contender *c)
{
	Biomatch__V1__FindDuplicatesRequest request = BIOMATCH__V1__FIND_DUPLICATES_REQUEST__INIT;
	const Biomatch__V1__FindDuplicatesResponse *r;
	struct arena arena;

	request.purpose = (char *)(uintptr_t)c->purpose;
	request.gallery = (char *)(uintptr_t) "bench";
	request.page_token = c->token;
	arena_init(&arena, 16 << 20);
	r = (const void *)remote_ask(b->client, "/biomatch.v1.MatchingService/FindDuplicates",
				     &request.base,
				     &biomatch__v1__find_duplicates_response__descriptor, &arena);
	must(r->n_more_than_listed ? BM_ETOOBIG : 0, "more pairs of one subject than are listed");
	for (size_t i = 0; i < r->n_pairs; i++) {
		const Biomatch__V1__Candidate *other = r->pairs[i]->duplicate;

		keep(&c->pairs, row_of(r->pairs[i]->subject_id), row_of(other->subject_id),
		     other->raw->score);
	}
	snprintf(c->token, sizeof(c->token), "%s", r->next_page_token);
	c->next = *c->token ? c->next + r->searched : b->set.n;
	c->compared += (double)r->basis->compared;
	arena_deinit(&arena);
}

/* The first template finds itself, and with it the threshold. */
static void learn_threshold(struct bench *b)
{
	const Biomatch__V1__IdentifyResponse *r;
	Biomatch__V1__Template first;
	struct arena arena;

	arena_init(&arena, 1 << 20);
	remote_template(&b->remote, b->set.rows, &arena, &first);
	r = remote_identify(b->client, "certified", "bench", 1, &first, &arena);
	must(r->n_candidates ? 0 : BM_EINTERNAL, "the first template was not found");
	b->threshold = r->candidates[0]->raw->threshold;
	arena_deinit(&arena);
}

struct block {
	struct contender *contender;
	size_t first;
};

static void found_by_faiss(void *ctx, size_t probe, int64_t id, float score)
{
	const struct block *block = ctx;
	size_t row = block->first + probe;

	if ((size_t)id > row)
		keep(&block->contender->pairs, (uint32_t)row, (uint32_t)id, score);
}

static void ask_faiss(struct bench *b, struct contender *c)
{
	size_t left = b->references - c->next, n = left < BLOCK ? left : BLOCK;
	struct block block = {c, c->next};

	peer_range(b->peer, b->set.rows + c->next * b->set.dim, n, b->threshold - ROUNDING,
		   found_by_faiss, &block);
	c->next += n;
	c->compared += (double)n * (double)b->set.n;
}

static void take_turn(struct bench *b, struct contender *c)
{
	double cpu = c->purpose ? daemon_cpu(b->pid) : own_cpu();
	int64_t began = clock_monotonic_ns();

	if (c->purpose)
		ask_daemon(b, c);
	else
		ask_faiss(b, c);
	c->seconds += (double)(clock_monotonic_ns() - began) / CLOCK_NS_PER_SEC;
	c->cpu += (c->purpose ? daemon_cpu(b->pid) : own_cpu()) - cpu;
}

static int by_rows(const void *a, const void *b)
{
	const struct pair *x = a, *y = b;

	return x->first != y->first ? (x->first > y->first) - (x->first < y->first)
				    : (x->second > y->second) - (x->second < y->second);
}

/*
 * Pairs of the references that only one of them has, but for those whose scores rounding may take
 * across the threshold.
 */
static size_t differences(const struct bench *bench, const struct pairs *a, const struct pairs *b)
{
	size_t wrong = 0, i = 0, j = 0;

	while (i < a->n || j < b->n) {
		int order = i == a->n ? 1 : j == b->n ? -1 : by_rows(&a->all[i], &b->all[j]);
		const struct pair *pair = order <= 0 ? &a->all[i] : &b->all[j];

		wrong += order && pair->first < bench->references &&
			 pair->score >= bench->threshold + ROUNDING;
		i += order <= 0;
		j += order >= 0;
	}
	return wrong;
}

/*
 * By the time of a pair: range_search compares all templates with all, FindDuplicates each pair
 * once.
 */
static double minutes_of_a_million(const struct contender *c, double seconds)
{
	return seconds / c->compared * 1e12 / (c->purpose ? 2 : 1) / 60;
}

static size_t report(const struct bench *b, struct contender *all, size_t n)
{
	const struct contender *faiss = &all[n - 1];
	double slow = minutes_of_a_million(faiss, faiss->seconds);
	double slow_cpu = minutes_of_a_million(faiss, faiss->cpu);
	size_t wrong = 0;

	for (size_t i = 0; i < n; i++)
		qsort(all[i].pairs.all, all[i].pairs.n, sizeof(struct pair), by_rows);
	printf("| | ns a pair | processor ns | 1M x 1M, min | x faiss | processor min | x faiss | "
	       "pairs found | other than faiss |\n|---|--:|--:|--:|--:|--:|--:|--:|--:|\n");
	for (size_t i = 0; i < n; i++) {
		const struct contender *c = &all[i];
		double minutes = minutes_of_a_million(c, c->seconds);
		double cpu = minutes_of_a_million(c, c->cpu);
		size_t other = differences(b, &c->pairs, &faiss->pairs);

		printf("| %s | %.2f | %.2f | %.1f | %.1f | %.1f | %.1f | %zu | %zu |\n", c->name,
		       c->seconds / c->compared * 1e9, c->cpu / c->compared * 1e9, minutes,
		       slow / minutes, cpu, slow_cpu / cpu, c->pairs.n, other);
		wrong += other;
	}
	return wrong;
}

int main(int argc, char **argv)
{
	struct contender all[] = {{.name = "FindDuplicates, fast", .purpose = "fast"},
				  {.name = "FindDuplicates, certified", .purpose = "certified"},
				  {.name = "faiss IndexFlatIP.range_search"}};
	struct bench b = {.set = {.spread = SET_SPREAD}};
	size_t n = sizeof(all) / sizeof(all[0]), wrong;

	if (argc != 9) {
		fprintf(stderr, "usage: see bench/serve\n");
		return 64;
	}
	must(score_init(NULL), "score");
	remote_init(&b.remote, argv[1], argv[2], argv[3], argv[4]);
	b.client = remote_dial(&b.remote);
	b.pid = argv[7];
	b.set.dim = b.remote.pack->dim;
	set_make(&b.set, strtoul(argv[5], NULL, 10), NULL);
	b.references = strtoul(argv[8], NULL, 10);
	must(b.references <= b.set.n ? 0 : BM_EINVAL, "more references than templates");
	b.peer = peer_new(PEER_FLAT, b.set.rows, b.set.n, b.set.dim);
	peer_use_threads((unsigned)strtoul(argv[6], NULL, 10));
	peer_use_sgemm(1);
	learn_threshold(&b);
	for (;;) {
		struct contender *next = &all[0];

		for (size_t i = 1; i < n; i++)
			next = all[i].next < next->next ? &all[i] : next;
		if (next->next >= b.references)
			break;
		take_turn(&b, next);
	}
	printf("N = %zu, d = %zu, %zu references, threshold %.3f, %s threads, %s kernels\n\n",
	       b.set.n, b.set.dim, b.references, (double)b.threshold, argv[6],
	       score_kernel()->name);
	wrong = report(&b, all, n);
	peer_free(b.peer);
	set_free(&b.set);
	biomatch_client_close(b.client);
	remote_deinit(&b.remote);
	return wrong ? 1 : 0;
}
