/*
 * Searches of one gallery side by side: whole ones in a store, and then the kernels alone, beside
 * faiss. See README.md for what each row means.
 */
#include <getopt.h>
#include <math.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "match/product/product.h"
#include "match/score/score.h"
#include "match/score/screen.h"
#include "nearest.h"
#include "whole.h"

/* The ways take turns, as the machine's speed drifts. */
#define TURNS 7

/* Seconds a query, the median of some runs: fewer where one takes long. */
static double measure(struct bench *bench, const struct way *way, size_t m, size_t runs,
		      struct search *search, struct found *found)
{
	double times[MAX_RUNS], from = bench_now();
	size_t n = 0;

	way_run(bench, way, bench->probes, m, K, search, found);
	while (n < runs && (n < 1 || bench_now() - from < 1)) {
		double start = bench_clock(bench);

		way_run(bench, way, bench->probes, m, K, search, found);
		times[n++] = (bench_clock(bench) - start) / (double)m;
	}
	return bench_median(times, n);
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

static void print_head(const struct bench *bench)
{
	printf("\nThe kernels alone at %.2f: N = %zu, d = %zu, %u thread%s, %s; memory reads "
	       "%.1f GB/s\n\n",
	       (double)bench->threshold, bench->set->n, bench->set->dim, bench->threads,
	       bench->threads > 1 ? "s" : "", score_kernel()->name, bench->memory * 1e-9);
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
			seconds[i] = bench_median(times[i], turns);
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
		       way_count_missed(bench, &ways[i], mates));
		fflush(stdout);
	}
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
	if (options->python)
		bench.peer = peer_new(options->python, set.rows, n, set.dim);
	bench.stored = stored_open(&set, options->kept);
	bench.threads = 1;
	count = list_ways(&bench, ways);
	whole_measure(&bench, ways, count);
	bench_make_probes(&bench, options->threshold);
	report_spread(&bench);
	nearest_measure(&bench);
	stored_close(bench.stored);
	if (options->store_only)
		count = 0;
	for (size_t i = 0; i < count; i++)
		if (ways[i].most)
			way_tune(&bench, &ways[i]);
	for (; count && bench.threads <= 2; bench.threads++) {
		bench.team = team_new(bench.threads);
		run_ways(&bench, ways, count);
		if (bench.threads == 2)
			report_missed(&bench, ways, count);
		team_free(bench.team);
	}
	peer_free(bench.peer);
	bench_free_probes(&bench);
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
	struct bench bench = {.options = options, .set = &set, .threshold = options->threshold};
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
	      "  -t  of all tables but the first\n"
	      "  -e  file of float32 embeddings to draw from, dim each\n"
	      "  -a  largest gallery that IVF and HNSW are built for\n"
	      "  -g  only how the cost of a query grows with the gallery\n"
	      "  -l  only the searches in a store, without the kernels alone\n"
	      "  -f  keeps the stores, for runs with the same templates\n"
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
			options->store_only = true;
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
	struct options options = {.n = {WHOLE_HALF_TAIL(100000), WHOLE_HALF_TAIL(1000000)},
				  .sizes = 2,
				  .dim = 512,
				  .runs = 21,
				  .mates = 10000,
				  .approximate = 100000,
				  .threshold = 0.55f,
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
	printf("The %d best, median of %zu runs.\n", K, options.runs);
	if (options.growth)
		bench_growth(&options, options.seeds == NULL ? NULL : &seeds);
	for (size_t i = 0; !options.growth && i < options.sizes; i++)
		bench_size(&options, options.seeds == NULL ? NULL : &seeds, options.n[i]);
	if (!options.store_only)
		bench_products(options.dim);
	seeds_free(&seeds, options.dim);
	return 0;
}
