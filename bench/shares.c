/*
 * A search by one, two and three daemons that hold the same galleries. Each daemon asks another
 * number of them for help, and all are asked in turn, so that the rows can be compared. The script
 * `shares` starts them.
 *
 *   shares PKI KEY PACK SIZES (TARGET PID)...      galleries "g10000,g30000,...", by their sizes
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "match/score/score.h"
#include "remote.h"
#include "set.h"

#define MAX_NODES 3
#define PROBES    16
#define ROUNDS    10
/* Of a round, of each node: enough for the processor time to be read from /proc. */
#define SEARCHES     20
#define FIRST_PROBE  (UINT64_C(1) << 40)
#define MAX_SEARCHES (ROUNDS * SEARCHES)

struct node {
	struct remote remote;
	struct biomatch_client *client;
	const char *pid;
	double ms[MAX_SEARCHES];
	size_t n;
	double work_ms[MAX_NODES]; /* processor time of each node, while this one was asked */
};

struct bench {
	struct node nodes[MAX_NODES];
	size_t n;
	struct arena arena;
	Biomatch__V1__Template templates[PROBES];
};

/* Processor time that a process has used. */
static double process_ms(const char *pid)
{
	unsigned long user = 0, system = 0;
	char path[64], line[1024];
	FILE *file;

	snprintf(path, sizeof(path), "/proc/%s/stat", pid);
	file = fopen(path, "r");
	must(file && fgets(line, sizeof(line), file) &&
			     sscanf(strrchr(line, ')'),
				    ") %*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %lu %lu", &user,
				    &system) == 2
		     ? 0
		     : BM_EIO,
	     path);
	fclose(file);
	return (double)(user + system) * 1e3 / (double)sysconf(_SC_CLK_TCK);
}

static void ask(struct bench *b, struct node *node, char *gallery, size_t times)
{
	double before[MAX_NODES];

	for (size_t i = 0; i < b->n; i++)
		before[i] = process_ms(b->nodes[i].pid);
	for (size_t i = 0; i < times; i++) {
		int64_t began = clock_monotonic_ns();
		struct arena arena;

		arena_init(&arena, 1 << 20);
		remote_identify(node->client, "certified", gallery, 10, &b->templates[i % PROBES],
				&arena);
		arena_deinit(&arena);
		node->ms[node->n++] = (double)(clock_monotonic_ns() - began) / CLOCK_NS_PER_MS;
	}
	for (size_t i = 0; i < b->n; i++)
		node->work_ms[i] += process_ms(b->nodes[i].pid) - before[i];
}

static void print_node(struct bench *b, size_t i, const char *size, double alone)
{
	struct node *node = &b->nodes[i];
	double p50 = quantile(node->ms, node->n, 0.5), all = 0;

	printf("| %8s | %zu | %8.2f | %8.2f | %5.2f |", size, i + 1, p50,
	       quantile(node->ms, node->n, 0.9), alone / p50);
	for (size_t other = 0; other < b->n; other++) {
		all += node->work_ms[other];
		printf(" %7.2f |", node->work_ms[other] / (double)node->n);
	}
	printf(" %7.2f |\n", all / (double)node->n);
}

static void measure(struct bench *b, char *gallery)
{
	double alone;

	for (size_t i = 0; i < b->n; i++) {
		b->nodes[i].n = 0;
		ask(b, &b->nodes[i], gallery, SEARCHES); /* warms up */
		b->nodes[i].n = 0;
		memset(b->nodes[i].work_ms, 0, sizeof(b->nodes[i].work_ms));
	}
	for (size_t round = 0; round < ROUNDS; round++) {
		for (size_t i = 0; i < b->n; i++)
			ask(b, &b->nodes[i], gallery, SEARCHES);
	}
	alone = quantile(b->nodes[0].ms, b->nodes[0].n, 0.5);
	for (size_t i = 0; i < b->n; i++)
		print_node(b, i, gallery + 1, alone);
}

static void make_templates(struct bench *b)
{
	const struct remote *remote = &b->nodes[0].remote;
	struct set set = {.dim = remote->pack->dim, .spread = SET_SPREAD};
	float v[CODE_MAX_DIM];

	arena_init(&b->arena, 1 << 20);
	for (size_t i = 0; i < PROBES; i++) {
		set_draw(&set, FIRST_PROBE + i, v);
		remote_template(remote, v, &b->arena, &b->templates[i]);
	}
}

int main(int argc, char **argv)
{
	struct bench *b = calloc(1, sizeof(*b));

	if (!b || argc < 7 || argc > 5 + 2 * MAX_NODES) {
		fprintf(stderr, "usage: see bench/shares\n");
		return 64;
	}
	must(score_init(NULL), "score");
	for (int i = 5; i + 1 < argc; i += 2) {
		struct node *node = &b->nodes[b->n++];

		remote_init(&node->remote, argv[i], argv[1], argv[2], argv[3]);
		node->client = remote_dial(&node->remote);
		node->pid = argv[i + 1];
	}
	make_templates(b);
	printf("| references | nodes | p50 ms | p90 ms | times as fast | ms of processor a search: "
	       "node 1 | node 2 | node 3 | all |\n|--:|--:|--:|--:|--:|--:|--:|--:|--:|\n");
	for (char *gallery = strtok(argv[4], ","); gallery; gallery = strtok(NULL, ","))
		measure(b, gallery);
	for (size_t i = 0; i < b->n; i++) {
		biomatch_client_close(b->nodes[i].client);
		remote_deinit(&b->nodes[i].remote);
	}
	arena_deinit(&b->arena);
	free(b);
	return 0;
}
