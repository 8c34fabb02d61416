/*
 * What the face networks and whole pictures cost, beside OpenCV's dnn in the same run:
 * build/<mode>/bench/face PACK PICTURE... With --beside=OTHER before PACK, it compares only the
 * whole pictures under the two packs. Processor time, the best of turns that the ways take one
 * after another, each with warm caches: the work is always the same, all else is the machine's.
 * Prints Markdown.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#if defined(__x86_64__)
#include <immintrin.h>
#endif

#include "base/file.h"
#include "face/face.h"
#include "face/network.h"
#include "match/score/score.h"

#define TURNS    31
#define MAX_WAYS 8

/* One way to do what the others do, too. */
struct way {
	const char *name;
	void (*run)(const struct way *way);
	struct network *network;
	struct nn *nn;
	struct face_engine *engine;
	double ms;
};

/* What the ways look at: pixels for a network, a file for an engine. */
static struct {
	uint8_t *data;
	size_t len, pitch;
	unsigned wanted;
} seen;

static struct nn_room *room;

static void die(const char *what)
{
	fprintf(stderr, "%s\n", what);
	exit(1);
}

static double now_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

/* Multiply-adds that wait for nothing, GFLOP/s: as fast as the processor can. */
#if defined(__x86_64__)
#define PEAK_LOOPS 100000
#define PEAK_SUMS  12
/* So that the sums are needed. */
static volatile float peak_used;

#define PEAK(name, isa, type, set, fma)                                                            \
	__attribute__((target(isa))) static double name(void)                                      \
	{                                                                                          \
		type x = set(1.0f), sum[PEAK_SUMS];                                                \
		double start = now_ms();                                                           \
                                                                                                   \
		for (unsigned i = 0; i < PEAK_SUMS; i++)                                           \
			sum[i] = x;                                                                \
		for (unsigned loop = 0; loop < PEAK_LOOPS; loop++) {                               \
			_Pragma("GCC unroll 12") for (unsigned i = 0; i < PEAK_SUMS; i++) sum[i] = \
				fma(sum[i], x, x);                                                 \
		}                                                                                  \
		start = now_ms() - start;                                                          \
		for (unsigned i = 0; i < PEAK_SUMS; i++)                                           \
			peak_used += sum[i][0];                                                    \
		return 2e-6 * PEAK_LOOPS * PEAK_SUMS * sizeof(type) / sizeof(float) / start;       \
	}

PEAK(peak_avx512, "avx512f", __m512, _mm512_set1_ps, _mm512_fmadd_ps)
PEAK(peak_avx2, "avx2,fma", __m256, _mm256_set1_ps, _mm256_fmadd_ps)
#endif

static double measure_peak(void)
{
#if defined(__x86_64__)
	return __builtin_cpu_supports("avx512f") ? peak_avx512() : peak_avx2();
#else
	return 0;
#endif
}

/* Returns the peak, taken in the same turns: the processor's frequency changes with its work. */
static double measure(struct way *ways, size_t n)
{
	double peak = 0;

	for (size_t turn = 0; turn < TURNS; turn++) {
		double rate = measure_peak();

		peak = rate > peak ? rate : peak;
		for (size_t i = 0; i < n; i++) {
			double ms;

			ways[i].run(&ways[i]);
			ms = now_ms();
			ways[i].run(&ways[i]);
			ms = now_ms() - ms;
			ways[i].ms = turn && ways[i].ms < ms ? ways[i].ms : ms;
		}
	}
	return peak;
}

static void run_nn(const struct way *way)
{
	nn_run(way->nn,
	       &(struct nn_picture){
		       .samples = seen.data, .pitch = seen.pitch, .mean = 127, .scale = 128});
}

static void run_opencv(const struct way *way)
{
	struct network_output out;

	if (network_run(way->network, seen.data, seen.pitch, NULL, 1, &out))
		die("OpenCV cannot run a model");
}

static void open_nn(const struct pack_model *model, const struct nn_kernel *kernel,
		    enum nn_precision precision, struct way *out)
{
	const struct nn_options options = {
		.room = room,
		.width = model->width,
		.height = model->height,
		.max_work = UINT64_MAX,
		.precision = precision,
		.kernel = kernel,
	};
	char message[NN_MESSAGE_LEN];
	uint8_t *file;
	size_t len;

	if (file_read(model->file, NN_MAX_BYTES, &file, &len))
		die("a model cannot be read");
	if (nn_open(file, len, &options, &out->nn, message))
		die(message);
	free(file);
	out->run = run_nn;
	out->name = nn_kernel_name(out->nn);
}

static void fill_picture(const struct pack_model *model)
{
	seen.pitch = (size_t)model->width * (model->colour == PACK_GREY ? 1 : 3);
	seen.data = malloc(model->height * seen.pitch);
	if (!seen.data)
		die("out of memory");
	for (size_t i = 0; i < model->height * seen.pitch; i++)
		seen.data[i] = (uint8_t)(i * i / 977);
}

static void print_network(const char *name, const struct way *ways, size_t n, double peak)
{
	double gflop = 2e-9 * (double)nn_work(ways[1].nn);

	for (size_t i = 0; i < n; i++) {
		printf("| %s | %s | %.2f | %.1f |", name, ways[i].name, ways[i].ms,
		       ways[0].ms / ways[i].ms);
		if (peak > 0)
			printf(" %.0f %%", 1e5 * gflop / ways[i].ms / peak);
		printf(" |\n");
	}
}

/*
 * Times a network with OpenCV, with every usable kernel, and with the best kernel in each other
 * precision.
 */
static void measure_network(const char *name, const struct pack_model *model)
{
	const struct network_how how = {.engine = NETWORK_OPENCV, .room = room};
	static struct way ways[MAX_WAYS];
	double peak;
	size_t n = 1;

	if (!model->file)
		return;
	ways[0] = (struct way){.name = "OpenCV", .run = run_opencv};
	if (network_open(model, &how, &ways[0].network))
		die("OpenCV cannot open a model");
	for (; nn_kernel_at(n - 1); n++)
		open_nn(model, nn_kernel_at(n - 1), NN_F32, &ways[n]);
	for (enum nn_precision precision = NN_INT16; precision < NN_PRECISIONS; precision++) {
		if (nn_precision_here(precision) == precision)
			open_nn(model, NULL, precision, &ways[n++]);
	}
	fill_picture(model);
	peak = measure(ways, n);
	print_network(name, ways, n, peak);
	network_close(ways[0].network);
	for (size_t i = 1; i < n; i++)
		nn_close(ways[i].nn);
	free(seen.data);
}

static void run_engine(const struct way *way)
{
	static struct face_report report;

	if (face_engine_run(way->engine, seen.data, seen.len, seen.wanted, &report))
		die("a picture cannot be decoded");
}

static void measure_picture(const char *path, struct way *ways, size_t n)
{
	if (file_read(path, FACE_MAX_IMAGE_BYTES, &seen.data, &seen.len))
		die("a picture cannot be read");
	for (unsigned all = 0; all < 2; all++) {
		const char *name = strrchr(path, '/');

		seen.wanted = all ? FACE_QUALITY | FACE_LIVENESS : 0;
		(void)measure(ways, n);
		printf("| %s%s |", name ? name + 1 : path, all ? ", quality and liveness" : "");
		for (size_t i = 0; i < n; i++)
			printf(" %.1f (%.1f) |", ways[i].ms, ways[0].ms / ways[i].ms);
		printf(" %.0f |\n", 1e3 / ways[n - 1].ms);
	}
	free(seen.data);
}

static void measure_pictures(const struct pack *pack, char *const *paths, size_t n)
{
	static const enum face_precision kinds[] = {FACE_OPENCV, FACE_F32, FACE_AUTO};
	static struct way ways[3];

	for (size_t i = 0; i < 3; i++) {
		ways[i].run = run_engine;
		if (face_engine_open(pack, kinds[i], &ways[i].engine))
			die("the models cannot be loaded");
	}
	printf("\n| picture | OpenCV, ms | f32 | auto | a second and core |\n"
	       "|---|--:|--:|--:|--:|\n");
	for (size_t i = 0; i < n; i++)
		measure_picture(paths[i], ways, 3);
	for (size_t i = 0; i < 3; i++)
		face_engine_close(ways[i].engine);
}

static struct pack *open_pack(const char *path)
{
	char message[PACK_MESSAGE_LEN];
	struct pack *pack;

	if (pack_open(path, true, &pack, message))
		die(message);
	return pack;
}

/* Both packs run as a worker runs them by default. */
static void compare_packs(const char *first, const char *second, char *const *paths, size_t n)
{
	struct pack *packs[] = {open_pack(first), open_pack(second)};
	static struct way ways[2];

	for (size_t i = 0; i < 2; i++) {
		ways[i].run = run_engine;
		if (face_engine_open(packs[i], FACE_AUTO, &ways[i].engine))
			die("the models cannot be loaded");
	}
	printf("| picture | %s, ms | %s | a second and core |\n|---|--:|--:|--:|\n",
	       packs[0]->model, packs[1]->model);
	for (size_t i = 0; i < n; i++)
		measure_picture(paths[i], ways, 2);
	for (size_t i = 0; i < 2; i++) {
		face_engine_close(ways[i].engine);
		pack_close(packs[i]);
	}
}

int main(int argc, char **argv)
{
	static const char beside[] = "--beside=";
	struct pack *pack;

	if (argc < 2)
		die("usage: face [--beside=OTHER] PACK PICTURE...");
	if (score_init(NULL))
		die("no kernel runs here");
	if (argc > 2 && !strncmp(argv[1], beside, strlen(beside))) {
		compare_packs(argv[2], argv[1] + strlen(beside), argv + 3, (size_t)argc - 3);
		return 0;
	}
	if (nn_room_open(&room))
		die("out of memory");
	pack = open_pack(argv[1]);
	printf("One core multiplies and adds at %.0f GFLOP/s in float32.\n\n"
	       "| network | by | ms | x OpenCV | of the peak |\n|---|---|--:|--:|--:|\n",
	       measure(NULL, 0));
	measure_network("detector", &pack->detector);
	measure_network("landmarks", &pack->landmarks);
	measure_network("embedding", &pack->embedding);
	for (size_t i = 0; i < pack->n_liveness; i++)
		measure_network("liveness", &pack->liveness[i].model);
	measure_pictures(pack, argv + 2, (size_t)argc - 2);
	pack_close(pack);
	nn_room_close(room);
	return 0;
}
