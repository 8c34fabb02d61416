/*
 * What a process for each picture costs: the same picture is looked at in this process,
 * whose memory is warm, and by a face worker, in turns. Means of processor time, medians of waits.
 *
 * worker PROGRAM PACK PICTURE [TIMES]
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/ascending.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/priority.h"
#include "face/worker/faceworker.h"
#include "match/score/score.h"

#define MOST      10000
#define A_SECOND  40 /* pictures */
#define PAGE      4096
#define PAGES     1024
#define FORKS     100
#define NS_PER_MS 1e6

enum { HERE_CPU, HERE_WALL, WORKER_CPU, WORKER_WALL, SERIES }; /* WORKER_CPU: this side of it */
static double series[SERIES][MOST];

static double cpu_here(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / NS_PER_MS;
}

static double milliseconds(struct timeval t)
{
	return (double)t.tv_sec * 1e3 + (double)t.tv_usec / 1e3;
}

/* Of the template so far: its start is not a picture's cost. */
static double cpu_template(const struct faceworker *worker)
{
	struct timespec t = {0};
	clockid_t clock;

	if (!clock_getcpuclockid(faceworker_template(worker), &clock))
		clock_gettime(clock, &t);
	return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / NS_PER_MS;
}

/* Of every process that has ended, the template once the worker is closed. */
static double cpu_ended(void)
{
	struct rusage ended;

	getrusage(RUSAGE_CHILDREN, &ended);
	return milliseconds(ended.ru_utime) + milliseconds(ended.ru_stime);
}

static double median(double *values, size_t n)
{
	qsort(values, n, sizeof(*values), ascending_double);
	return values[n / 2];
}

/* Virtual machines differ a hundredfold in this, and it is most of the difference. */
static double fault_us(void)
{
	char *memory = mmap(NULL, PAGES * PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS,
			    -1, 0);
	double before = cpu_here();

	if (memory == MAP_FAILED)
		return 0;
	(void)madvise(memory, PAGES * PAGE, MADV_NOHUGEPAGE);
	for (size_t i = 0; i < PAGES; i++)
		((volatile char *)memory)[i * PAGE] = 1;
	before = cpu_here() - before;
	munmap(memory, PAGES * PAGE);
	return before * 1e3 / PAGES;
}

/* What the system takes for a process of this size that does nothing, if it has memory of its own.
 */
static double fork_ms(void)
{
	double before = cpu_here() + cpu_ended();

	for (int i = 0; i < FORKS; i++) {
		pid_t pid = fork();

		if (!pid)
			_exit(0);
		waitpid(pid, NULL, 0);
	}
	return (cpu_here() + cpu_ended() - before) / FORKS;
}

static int measure(struct face_engine *engine, struct faceworker *worker, const uint8_t *picture,
		   size_t len, size_t i)
{
	struct face_report report;
	double cpu = cpu_here();
	int64_t start = clock_monotonic_ns();
	/* As the worker does, for the sake of who waits for the processor. */
	int error = priority_offer_always(true);

	if (!error)
		error = face_engine_run(engine, picture, len, 0, &report);
	if (!error)
		error = priority_offer_always(false);
	series[HERE_WALL][i] = (double)(clock_monotonic_ns() - start) / NS_PER_MS;
	series[HERE_CPU][i] = cpu_here() - cpu;
	cpu = cpu_here();
	start = clock_monotonic_ns();
	if (!error)
		error = faceworker_run(worker, picture, len, 0, CLOCK_FOREVER, &report);
	series[WORKER_WALL][i] = (double)(clock_monotonic_ns() - start) / NS_PER_MS;
	if (!error)
		error = faceworker_ready(worker);
	series[WORKER_CPU][i] = cpu_here() - cpu;
	return error;
}

/* A line of /proc/PID/status, MB. */
static double template_mb(const struct faceworker *worker, const char *name)
{
	char path[64], line[128];
	double kb = 0;
	FILE *f;

	snprintf(path, sizeof(path), "/proc/%d/status", (int)faceworker_template(worker));
	f = fopen(path, "re");
	while (f && fgets(line, sizeof(line), f)) {
		if (!strncmp(line, name, strlen(name)))
			kb = strtod(line + strlen(name), NULL);
	}
	if (f)
		fclose(f);
	return kb / 1024;
}

static double mean(const double *values, size_t n)
{
	double sum = 0;

	for (size_t i = 0; i < n; i++)
		sum += values[i];
	return sum / (double)n;
}

/* ended: milliseconds of the worker's processes for all pictures. */
static void print(size_t n, double ended)
{
	double here = mean(series[HERE_CPU], n);
	double there = mean(series[WORKER_CPU], n) + ended / (double)n;

	printf("a page fault                  %8.2f us\n", fault_us());
	printf("fork and exit of a process    %8.2f ms\n", fork_ms());
	printf("processor, warm process       %8.2f ms\n", here);
	printf("processor, process a picture  %8.2f ms, more by %.2f ms: %.1f %% of a core at %d a "
	       "second\n",
	       there, there - here, (there - here) * A_SECOND / 10, A_SECOND);
	printf("wait, warm process            %8.2f ms\n", median(series[HERE_WALL], n));
	printf("wait, process a picture       %8.2f ms\n", median(series[WORKER_WALL], n));
}

int main(int argc, char **argv)
{
	size_t len, n = argc > 4 ? strtoul(argv[4], NULL, 10) : 100;
	struct faceworker_options options = {
		.start_ms = 60000, .run_ms = 60000, .max_memory = UINT64_C(4) << 30};
	char message[PACK_MESSAGE_LEN];
	struct faceworker *worker;
	struct face_engine *engine;
	struct pack *pack;
	uint8_t *picture;
	double before;
	int error = 0;

	if (argc < 4 || !n || n > MOST)
		return 64;
	options.program = argv[1];
	options.pack_dir = argv[2];
	if (score_init(NULL) || pack_open(argv[2], true, &pack, message) ||
	    file_read(argv[3], FACE_MAX_IMAGE_BYTES, &picture, &len) ||
	    face_engine_open(pack, FACE_AUTO, &engine))
		return 1;
	options.dim = pack->dim;
	if (faceworker_open(&options, &worker))
		return 1;
	before = cpu_template(worker);
	printf("start                         %8.2f ms of processor time\n"
	       "memory                        %8.2f MB\n"
	       "code that it could run        %8.2f MB\n",
	       before, template_mb(worker, "VmRSS:"),
	       template_mb(worker, "VmExe:") + template_mb(worker, "VmLib:"));
	for (size_t i = 0; !error && i < n; i++)
		error = measure(engine, worker, picture, len, i);
	faceworker_close(worker);
	if (!error)
		print(n, cpu_ended() - before);
	return error != 0;
}
