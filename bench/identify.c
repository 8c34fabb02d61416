/*
 * Searches of one gallery side by side: faiss, a scan of float32, and the codes
 * of module `score`. See README.md for what each row means.
 */
#include <getopt.h>
#include <math.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/ascending.h"
#include "match/product/product.h"
#include "match/score/score.h"
#include "match/score/screen.h"
#include "nearest.h"
#include "peer.h"
#include "set.h"

#define BATCH    16
#define K        10
#define MAX_RUNS 101
/* The ways take turns, as the machine's speed drifts. */
#define TURNS 7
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
	bool growth, lists_only;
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
	enum method method;
};

struct bench {
	const struct options *options;
	struct set *set;
	struct team *team;
	struct peer *peer;
	unsigned threads;
	float *probes;             /* BATCH strangers */
	struct found truth[BATCH]; /* of the scan of float32 */
	double memory;             /* bytes a second */
	double faiss[2], scan[2];  /* seconds a query: single, batch */
	float *mates;              /* probes with a mate in the set */
	uint32_t *mate_rows;
};

static double now(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (double)t.tv_sec + (double)t.tv_nsec * 1e-9;
}

/* One thread is timed by the processor time of both processes, which other load hardly changes. */
static double bench_clock(const struct bench *bench)
{
	struct timespec t;

	if (bench->threads > 1)
		return now();
	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (double)t.tv_sec + (double)t.tv_nsec * 1e-9 +
	       (bench->peer ? peer_seconds(bench->peer) : 0);
}

static double median(double *v, size_t n)
{
	qsort(v, n, sizeof(v[0]), ascending_double);
	return v[n / 2];
}

/* Searches with m probes; ids and scores of the candidates at or above the threshold. */
static void run(struct bench *bench, const struct way *way, const float *probes, size_t m, size_t k,
		struct search *search, struct found *found)
{
	float scores[BATCH * SET_MAX_FOUND];
	int64_t ids[BATCH * SET_MAX_FOUND];

	if (way->index == NULL) {
		*search = (struct search){.method = way->method,
					  .probes = probes,
					  .m = m,
					  .threshold = bench->options->threshold,
					  .k = k,
					  .found = found};
		team_search(bench->team, bench->set, search);
		return;
	}
	peer_search(bench->peer,
		    &(struct peer_question){way->index, way->settings, bench->threads, way->sgemm,
					    m, k, probes},
		    scores, ids);
	for (size_t p = 0; p < m; p++) {
		found[p].n = 0;
		for (size_t i = p * k; i < (p + 1) * k; i++)
			if (ids[i] >= 0 && scores[i] >= bench->options->threshold) {
				found[p].row[found[p].n] = (uint32_t)ids[i];
				found[p].score[found[p].n++] = scores[i];
			}
	}
}

/* Seconds a query, the median of some runs: fewer where one takes long. */
static double measure(struct bench *bench, const struct way *way, size_t m, size_t runs,
		      struct search *search, struct found *found)
{
	double times[MAX_RUNS], from = now();
	size_t n = 0;

	run(bench, way, bench->probes, m, K, search, found);
	while (n < runs && (n < 1 || now() - from < 1)) {
		double start = bench_clock(bench);

		run(bench, way, bench->probes, m, K, search, found);
		times[n++] = (bench_clock(bench) - start) / (double)m;
	}
	return median(times, n);
}

static bool same_bits(const struct found *a, const struct found *b, size_t m)
{
	for (size_t p = 0; p < m; p++)
		if (a[p].n != b[p].n ||
		    memcmp(a[p].row, b[p].row, a[p].n * sizeof(a[p].row[0])) != 0 ||
		    memcmp(a[p].score, b[p].score, a[p].n * sizeof(a[p].score[0])) != 0)
			return false;
	return true;
}

static size_t count_missed(struct bench *bench, const struct way *way, size_t mates)
{
	struct found found[BATCH];
	struct search search;
	size_t missed = 0;

	for (size_t first = 0; first < mates; first += BATCH) {
		size_t m = mates - first < BATCH ? mates - first : BATCH;

		run(bench, way, bench->mates + first * bench->set->dim, m,
		    way->most ? K : SET_MAX_FOUND, &search, found);
		for (size_t p = 0; p < m; p++) {
			bool hit = false;

			for (size_t i = 0; i < found[p].n; i++)
				hit |= found[p].row[i] == bench->mate_rows[first + p];
			missed += !hit;
		}
	}
	return missed;
}

/* Finds the least value of the last setting, to a fifth, at which the index has its recall. */
static void tune(struct bench *bench, struct way *way)
{
	const size_t mates =
		bench->options->mates < RECALL_MATES ? bench->options->mates : RECALL_MATES;
	const size_t at = strlen(way->settings);
	double low = way->least, high = way->most;

	while (high > 1.2 * low) {
		const double value = sqrt(low * high);

		snprintf(way->settings + at, sizeof(way->settings) - at, "%.0f", ceil(value));
		if ((double)count_missed(bench, way, mates) <= (1 - RECALL) * (double)mates)
			high = value;
		else
			low = value;
	}
	snprintf(way->settings + at, sizeof(way->settings) - at, "%.0f", ceil(high));
	snprintf(way->name, sizeof(way->name), "faiss %.24s %.32s", way->index, way->settings);
}

static void print_head(const struct bench *bench)
{
	printf("\nN = %zu, d = %zu, %u thread%s, %s kernels; memory reads %.1f GB/s\n\n",
	       bench->set->n, bench->set->dim, bench->threads, bench->threads > 1 ? "s" : "",
	       score_kernel()->name, bench->memory * 1e-9);
	printf("| %-54s | batch | ms/query | x faiss | x scan | bytes | GB/s        | rows left   "
	       "| same "
	       "|\n",
	       "method");
	printf("|---|--:|--:|--:|--:|--:|--:|--:|---|\n");
}

/* How many times as fast; empty where there is nothing to compare with. */
static const char *ratio(double of, double seconds, char text[16])
{
	text[0] = '\0';
	if (!isnan(of))
		snprintf(text, 16, "%.1f", of / seconds);
	return text;
}

static void print_row(const struct bench *bench, const struct way *way, size_t m, double seconds,
		      const struct search *search, bool same)
{
	double read = way->bytes * (double)bench->set->n / ((double)m * seconds);
	const char *equal = way->index != NULL ? "" : (same ? "yes" : "NO");
	bool batch = m > 1, codes = way->index == NULL && way->method != METHOD_FLOAT;
	char left[32] = "", bytes[32] = "", share[32] = "", faiss[16], scan[16];

	if (codes)
		snprintf(left, sizeof(left), "%.0f, %.0f", (double)search->by_signs / (double)m,
			 (double)search->by_nibbles / (double)m);
	if (way->bytes > 0) {
		snprintf(bytes, sizeof(bytes), "%.0f", way->bytes);
		snprintf(share, sizeof(share), "%.1f (%.0f%%)", read * 1e-9,
			 100 * read / bench->memory);
	}
	printf("| %-54s | %5zu | %8.3f | %7s | %6s | %5s | %11s | %11s | %-4s |\n", way->name, m,
	       seconds * 1e3, ratio(bench->faiss[batch], seconds, faiss),
	       ratio(bench->scan[batch], seconds, scan), bytes, share, left, equal);
	fflush(stdout);
}

/* Ratios are to faiss at its best, so its rows come first. */
static void run_ways(struct bench *bench, const struct way *ways, size_t n)
{
	bench->memory = 0;
	for (int i = 0; i < 5; i++) {
		const size_t bytes = bench->set->n * bench->set->dim * sizeof(float);
		const double start = bench_clock(bench);

		team_read(bench->team, bench->set->rows, bytes);
		bench->memory = fmax(bench->memory, (double)bytes / (bench_clock(bench) - start));
	}
	print_head(bench);
	for (size_t m = 1; m <= BATCH; m += BATCH - 1) {
		const size_t turns = bench->options->runs < TURNS ? 1 : TURNS;
		double seconds[16], times[16][TURNS];
		struct search search[16];
		bool same[16];

		bench->faiss[m > 1] = bench->scan[m > 1] = NAN;
		for (size_t k = 0; k < turns * n; k++) {
			const size_t i = k % n, turn = k / n;
			struct found found[BATCH];

			if (m > 1 && ways[i].single)
				continue;
			times[i][turn] = measure(bench, &ways[i], m, bench->options->runs / turns,
						 &search[i], found);
			if (turn + 1 < turns)
				continue;
			seconds[i] = median(times[i], turns);
			if (ways[i].index != NULL && !ways[i].approximate)
				bench->faiss[m > 1] = fmin(bench->faiss[m > 1], seconds[i]);
			if (ways[i].index == NULL && ways[i].method == METHOD_FLOAT) {
				bench->scan[m > 1] = seconds[i];
				memcpy(bench->truth, found, m * sizeof(found[0]));
			}
			same[i] = same_bits(found, bench->truth, m);
		}
		for (size_t i = 0; i < n; i++)
			if (m == 1 || !ways[i].single)
				print_row(bench, &ways[i], m, seconds[i], &search[i], same[i]);
	}
}

static void report_missed(struct bench *bench, const struct way *ways, size_t n)
{
	printf("\nMates planted at cosines from %.2f to 1, and missed:\n\n",
	       bench->options->threshold);
	for (size_t i = 0; i < n; i++) {
		size_t mates = bench->options->mates;

		if (ways[i].index != NULL || ways[i].method == METHOD_FLOAT)
			mates = mates < 1000 ? mates : 1000;
		if (ways[i].single)
			mates = mates < 96 ? mates : 96;
		printf("| %-54s | %6zu | %4zu |\n", ways[i].name, mates,
		       count_missed(bench, &ways[i], mates));
		fflush(stdout);
	}
}

/* A probe whose score with the row is as near above the cosine as floats allow. */
static void plant(const struct set *set, size_t number, const float *row, float cosine, float *out)
{
	float other[CODE_MAX_DIM];
	double along = 0, rest = 0, c = (double)cosine;

	set_draw(set, 2 * FIRST_PROBE + number, other);
	for (size_t i = 0; i < set->dim; i++)
		along += (double)other[i] * (double)row[i];
	for (size_t i = 0; i < set->dim; i++) {
		other[i] -= (float)along * row[i];
		rest += (double)other[i] * (double)other[i];
	}
	do {
		for (size_t i = 0; i < set->dim; i++)
			out[i] = (float)(c * (double)row[i] +
					 sqrt((1 - c * c) / rest) * (double)other[i]);
		if (score_normalise(out, set->dim) != 0)
			abort();
		c = fmin(c + 1e-7, 1);
	} while (score_dot(out, row, set->dim) < cosine && c < 1);
}

/*
 * Half of the mates lie at the threshold, above it by what the rounding of another
 * order of summation may take; half evenly above it.
 */
static void make_probes(struct bench *bench)
{
	const struct set *set = bench->set;
	size_t mates = bench->options->mates;
	float t = bench->options->threshold;

	bench->probes = set_memory(BATCH * set->dim * sizeof(float));
	bench->mates = set_memory(mates * set->dim * sizeof(float) + 1);
	bench->mate_rows = set_memory(mates * sizeof(uint32_t) + 1);
	for (size_t i = 0; i < BATCH; i++)
		set_draw(set, FIRST_PROBE + i, bench->probes + i * set->dim);
	for (size_t i = 0; i < mates; i++) {
		size_t row = i * 2654435761u % set->n;
		float above = i % 2 == 0 ? 1e-5f : (float)i / (float)mates * (0.999f - t);

		bench->mate_rows[i] = (uint32_t)row;
		plant(set, i, set->rows + row * set->dim, t + above, bench->mates + i * set->dim);
	}
}

static void free_probes(struct bench *bench)
{
	size_t row = bench->set->dim * sizeof(float), mates = bench->options->mates;

	set_memory_free(bench->probes, BATCH * row);
	set_memory_free(bench->mates, mates * row + 1);
	set_memory_free(bench->mate_rows, mates * sizeof(uint32_t) + 1);
}

static void report_spread(const struct bench *bench)
{
	double sum = 0, squares = 0, n = 0;

	for (size_t row = 0; row < bench->set->n; row += 37)
		for (size_t p = 0; p < BATCH; p++) {
			double s = (double)score_dot(bench->probes + p * bench->set->dim,
						     bench->set->rows + row * bench->set->dim,
						     bench->set->dim);

			sum += s;
			squares += s * s;
			n++;
		}
	printf("\nScores of strangers: mean %.4f, standard deviation %.4f\n", sum / n,
	       sqrt(squares / n - sum / n * sum / n));
}

/* Bytes are of an element here. */
static const struct way faiss_ways[] = {
	{.name = "faiss Flat, its own loops", .index = "Flat", .single = true, .bytes = 4},
	{.name = "faiss Flat, sgemm", .index = "Flat", .sgemm = true, .bytes = 4},
	{.name = "faiss SQ8", .index = "SQ8", .approximate = true, .single = true, .bytes = 1},
	{.name = "faiss IVF256,Flat, nprobe 16",
	 .index = "IVF256,Flat",
	 .settings = "nprobe=16",
	 .approximate = true,
	 .small = true},
	{.name = "faiss HNSW32, efSearch 128",
	 .index = "HNSW32",
	 .settings = "efSearch=128",
	 .approximate = true,
	 .small = true},
#define TUNED(for_dim, name, setting, from, to)                                                    \
	{                                                                                          \
		.dim = for_dim, .index = name, .settings = setting, .least = from, .most = to,     \
		.approximate = true                                                                \
	}
	TUNED(512, "PQ128x4fs,RFlat", "k_factor_rf=", 1, 100),
	TUNED(512, "PQ256x4fs,RFlat", "k_factor_rf=", 1, 100),
	TUNED(128, "PQ32x4fs,RFlat", "k_factor_rf=", 20, 2000),
	TUNED(128, "PQ64x4fs,RFlat", "k_factor_rf=", 2, 200),
	{.dim = 128,
	 .rows = 100000,
	 .index = "IVF1024,PQ64x4fs,RFlat",
	 .settings = "k_factor_rf=50,nprobe=",
	 .least = 64,
	 .most = 1024,
	 .approximate = true},
};

static size_t list_ways(const struct bench *bench, struct way *ways)
{
	const struct set *set = bench->set;
	double dim = (double)set->dim, n = (double)set->n;
	size_t count = 0;

	for (size_t i = 0; bench->peer && i < sizeof(faiss_ways) / sizeof(faiss_ways[0]); i++) {
		if ((faiss_ways[i].small && set->n > bench->options->approximate) ||
		    (faiss_ways[i].dim && (faiss_ways[i].dim < 256) != (set->dim < 256)) ||
		    (faiss_ways[i].dim && set->dim < 64) || set->n < faiss_ways[i].rows)
			continue;
		ways[count] = faiss_ways[i];
		ways[count++].bytes *= dim;
	}
	ways[count++] =
		(struct way){.name = "float32 scan", .bytes = 4 * dim, .method = METHOD_FLOAT};
	ways[count++] = (struct way){.name = "certified, before it has heads",
				     .bytes = (double)set_bytes_nibbles(set) / n,
				     .method = METHOD_CERTIFIED};
	ways[count] = (struct way){
		.name = "fast", .bytes = (double)set_bytes_signs(set) / n, .method = METHOD_FAST};
	/* With full heads, a fast search is the certified one. */
	if (code_has_full_heads(set->dim))
		strcpy(ways[count].name, "fast, before it has heads");
	count++;
	if (set->heads)
		ways[count++] = (struct way){.name = "certified",
					     .bytes = (double)set_bytes_heads(set) / n,
					     .method = METHOD_HEADS};
	return count;
}

static void bench_size(const struct options *options, const struct seeds *seeds, size_t n)
{
	struct set set = {.dim = options->dim,
			  .seeds = seeds,
			  .spread = options->spread,
			  .mean = options->mean};
	struct bench bench = {.options = options, .set = &set};
	struct way ways[16];
	size_t count;

	set_make(&set, n, NULL);
	make_probes(&bench);
	report_spread(&bench);
	if (options->python)
		bench.peer = peer_new(options->python, set.rows, n, set.dim);
	count = options->lists_only ? 0 : list_ways(&bench, ways);
	bench.threads = 1;
	for (size_t i = 0; i < count; i++)
		if (ways[i].most)
			tune(&bench, &ways[i]);
	for (; count && bench.threads <= 2; bench.threads++) {
		bench.team = team_new(bench.threads);
		run_ways(&bench, ways, count);
		if (bench.threads == 2)
			report_missed(&bench, ways, count);
		team_free(bench.team);
	}
	nearest_measure(&set, bench.peer, options->threshold, options->runs, options->kept);
	peer_free(bench.peer);
	free_probes(&bench);
	set_free(&set);
}

/* What a query costs as the gallery grows: codes alone are kept, so that ten million fit. */
static void grow(const struct options *options, const struct seeds *seeds, size_t n,
		 double first[2][2])
{
	static const struct way ways[2] = {{.name = "certified", .method = METHOD_HEADS},
					   {.name = "fast", .method = METHOD_FAST}};
	struct set set = {.dim = options->dim,
			  .seeds = seeds,
			  .spread = options->spread,
			  .mean = options->mean,
			  .lean = true};
	struct bench bench = {.options = options, .set = &set};
	struct search search = {.m = BATCH, .threshold = options->threshold, .k = K};

	bench.probes = set_memory(BATCH * set.dim * sizeof(float));
	for (size_t i = 0; i < BATCH; i++)
		set_draw(&set, FIRST_PROBE + i, bench.probes + i * set.dim);
	search.probes = bench.probes;
	search.found = bench.truth;
	set_make(&set, n, &search);
	for (bench.threads = 1; bench.threads <= 2; bench.threads++) {
		bench.team = team_new(bench.threads);
		for (size_t w = 0; w < 2; w++) {
			struct found found[BATCH];
			double seconds =
				measure(&bench, &ways[w], 1, options->runs, &search, found);
			double cost = seconds / (double)n;
			bool same = same_bits(found, bench.truth, 1);

			if (first[bench.threads - 1][w] == 0)
				first[bench.threads - 1][w] = cost;
			printf("| %8zu | %u | %-9s | %8.3f | %8.3f | %5.2f | %8.0f | %-4s |\n", n,
			       bench.threads, ways[w].name, seconds * 1e3, cost * 1e9,
			       cost / first[bench.threads - 1][w], (double)search.by_nibbles,
			       same ? "yes" : "NO");
			fflush(stdout);
		}
		team_free(bench.team);
	}
	set_memory_free(bench.probes, BATCH * set.dim * sizeof(float));
	set_free(&set);
}

static void bench_growth(const struct options *options, const struct seeds *seeds)
{
	double first[2][2] = {{0}};

	printf("\n| N | threads | method | ms/query | ms a million | to the first | rows scored | "
	       "same |\n"
	       "|--:|--:|---|--:|--:|--:|--:|---|\n");
	for (size_t i = 0; i < options->sizes; i++)
		grow(options, seeds, options->n[i], first);
}

/* Prints the timing by which the daemon chooses. */
static void bench_products(size_t dim)
{
	static const char *const names[PRODUCT_JOBS] = {
		[PRODUCT_BATCH] = "batches and calibration, where codes exclude nothing",
		[PRODUCT_DUPLICATES] = "duplicates",
		[PRODUCT_SAMPLE] = "the register's sample",
	};

	printf("\n| many against many, ns a pair | OpenBLAS | own kernel | chosen "
	       "|\n|---|--:|--:|---|\n");
	for (enum product_job job = 0; job < PRODUCT_JOBS; job++) {
		struct product_times times;

		if (job == PRODUCT_DUPLICATES && dim > SCREEN_MAX_DIM)
			continue;
		times = product_time(job, dim);
		printf("| %-54s | %6.1f | %6.1f | %s |\n", names[job], times.blas, times.own,
		       times.blas < times.own ? "OpenBLAS" : "own kernel");
	}
}

static void parse_sizes(struct options *options, char *list)
{
	options->sizes = 0;
	for (char *word = strtok(list, ","); word != NULL && options->sizes < 8;
	     word = strtok(NULL, ","))
		options->n[options->sizes++] = strtoul(word, NULL, 10);
}

static void usage(void)
{
	fputs("usage: identify [-n rows,...] [-d dim] [-t threshold] [-s spread] [-e embeddings]\n"
	      "                [-r runs] [-m mates] [-a rows] [-k kernel] [-p python] [-glx]\n"
	      "                [-f folder]\n"
	      "  -d  a power of two, 16..1024; templates of 128 are drawn like those of SFace\n"
	      "  -e  file of float32 embeddings to draw from, dim each\n"
	      "  -a  largest gallery that IVF and HNSW are built for\n"
	      "  -g  only how the cost of a query grows with the gallery\n"
	      "  -l  only the lists of the nearest people\n"
	      "  -f  keeps the stores of these lists, for runs with the same templates\n"
	      "  -p  a Python that has faiss\n"
	      "  -x  without faiss\n",
	      stderr);
	exit(2);
}

static void parse(struct options *options, int argc, char **argv)
{
	int option;

	while ((option = getopt(argc, argv, "n:d:t:s:e:r:m:a:k:p:f:glx")) != -1) {
		switch (option) {
		case 'n':
			parse_sizes(options, optarg);
			break;
		case 'd':
			options->dim = strtoul(optarg, NULL, 10);
			break;
		case 't':
			options->threshold = strtof(optarg, NULL);
			break;
		case 's':
			options->spread = strtof(optarg, NULL);
			break;
		case 'e':
			options->seeds = optarg;
			break;
		case 'r':
			options->runs = strtoul(optarg, NULL, 10);
			break;
		case 'm':
			options->mates = strtoul(optarg, NULL, 10);
			break;
		case 'a':
			options->approximate = strtoul(optarg, NULL, 10);
			break;
		case 'k':
			options->kernel = optarg;
			break;
		case 'g':
			options->growth = true;
			break;
		case 'l':
			options->lists_only = true;
			break;
		case 'f':
			options->kept = optarg;
			break;
		case 'p':
			options->python = optarg;
			break;
		case 'x':
			options->python = NULL;
			break;
		default:
			usage();
		}
	}
	if (optind != argc || options->sizes == 0 || options->runs == 0 ||
	    options->runs > MAX_RUNS || options->dim < 16 || options->dim > CODE_MAX_DIM ||
	    (options->dim & (options->dim - 1)) != 0)
		usage();
}

int main(int argc, char **argv)
{
	struct options options = {.n = {100000, 1000000},
				  .sizes = 2,
				  .dim = 512,
				  .runs = 21,
				  .mates = 10000,
				  .approximate = 100000,
				  .threshold = 0.5f,
				  .spread = SET_SPREAD};
	struct seeds seeds = {0};

	parse(&options, argc, argv);
	options.mean = options.dim == 128 ? SET_SFACE_MEAN : 0;
	if (score_init(options.kernel) != 0) {
		fputs("bench: that kernel does not run here\n", stderr);
		return 1;
	}
	if (options.seeds != NULL)
		seeds_read(&seeds, options.seeds, options.dim);
	printf("Threshold %.2f, %d best, median of %zu runs.\n", options.threshold, K,
	       options.runs);
	bench_products(options.dim);
	if (options.growth)
		bench_growth(&options, options.seeds == NULL ? NULL : &seeds);
	for (size_t i = 0; !options.growth && i < options.sizes; i++)
		bench_size(&options, options.seeds == NULL ? NULL : &seeds, options.n[i]);
	seeds_free(&seeds, options.dim);
	return 0;
}
