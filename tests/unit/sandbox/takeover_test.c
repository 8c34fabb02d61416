/*
 * A worker that a picture has taken over. This program starts itself in place of
 * biomatch-face, with the real sandbox and the real order of events, but with an engine that
 * does what the picture says: it lies in every way the protocol has, keeps what it saw, writes
 * wherever it can, and tries to live on. The daemon's side must believe no lie, and the next
 * caller must not notice.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <math.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/priority.h"
#include "face/sandbox/worker.h"
#include "face/worker/faceworker.h"

#define PROGRAM "/proc/self/exe"
#define DIM     128

/* A report that holds: one face and a template. */
static void tell_truth(struct face_report *report)
{
	*report = (struct face_report){.width = 100, .height = 80, .n_faces = 1, .dim = DIM};
	report->faces[0] = (struct face_found){
		.x = 10, .y = 10, .width = 50, .height = 50, .confidence = 1, .eye_distance = 20};
	report->embedding[0] = 0.6f;
	report->embedding[DIM - 1] = 0.8f;
}

static void too_many_faces(struct face_report *report)
{
	report->n_faces = FACE_MAX_FACES + 1;
}

static void no_face_but_a_template(struct face_report *report)
{
	report->n_faces = 0;
}

static void too_many_pixels(struct face_report *report)
{
	report->width = report->height = UINT32_MAX;
}

static void too_many_elements(struct face_report *report)
{
	report->dim = PACK_MAX_DIM + 1;
}

/* What is missing would be taken from beyond what was checked. */
static void too_few_elements(struct face_report *report)
{
	report->dim = DIM / 2;
	report->embedding[0] = 1;
	report->embedding[DIM - 1] = 100;
}

static void no_elements(struct face_report *report)
{
	report->dim = 0;
}

static void not_a_number(struct face_report *report)
{
	report->embedding[5] = NAN;
}

static void infinite(struct face_report *report)
{
	report->embedding[5] = INFINITY;
}

static void too_long(struct face_report *report)
{
	report->embedding[0] = 2;
}

static void zero(struct face_report *report)
{
	report->embedding[0] = report->embedding[DIM - 1] = 0;
}

static void box_not_a_number(struct face_report *report)
{
	report->faces[0].width = NAN;
}

static void landmark_infinite(struct face_report *report)
{
	report->faces[0].landmarks[4].y = -INFINITY;
}

static void quality_above_all(struct face_report *report)
{
	report->quality.value[QUALITY_SHARPNESS] = QUALITY_MAX + 1;
}

static void pose_not_a_number(struct face_report *report)
{
	report->pose.yaw = NAN;
}

static void box_beyond_all(struct face_report *report)
{
	report->faces[0].x = -3e38f;
}

static void confidence_above_all(struct face_report *report)
{
	report->faces[0].confidence = 2;
}

static void pose_beyond_all(struct face_report *report)
{
	report->pose.roll = 1e6f;
}

static void measured_unknown(struct face_report *report)
{
	report->measured = 1u << 31;
}

static void longer_than_it_took(struct face_report *report)
{
	report->embed_us = UINT32_MAX;
}

static void liveness_above_all(struct face_report *report)
{
	report->liveness = 1.5f;
}

static void liveness_below_all(struct face_report *report)
{
	report->liveness = -0.5f;
}

static void liveness_not_a_number(struct face_report *report)
{
	report->liveness = NAN;
}

/* Codes that are no finding about a face, or no code at all. */
static void finding_of_another_kind(struct face_report *report)
{
	report->finding = BM_EPURPOSE;
}

static void finding_unknown(struct face_report *report)
{
	report->finding = INT32_MIN;
}

static void finding_positive(struct face_report *report)
{
	report->finding = 1;
}

static const struct lie {
	const char *name;
	void (*tell)(struct face_report *report);
	int32_t result; /* of the answer */
} lies[] = {
	{"too-many-faces", too_many_faces, 0},
	{"no-face-but-a-template", no_face_but_a_template, 0},
	{"too-many-pixels", too_many_pixels, 0},
	{"too-many-elements", too_many_elements, 0},
	{"too-few-elements", too_few_elements, 0},
	{"no-elements", no_elements, 0},
	{"not-a-number", not_a_number, 0},
	{"infinite", infinite, 0},
	{"too-long", too_long, 0},
	{"zero", zero, 0},
	{"box-not-a-number", box_not_a_number, 0},
	{"landmark-infinite", landmark_infinite, 0},
	{"quality-above-all", quality_above_all, 0},
	{"pose-not-a-number", pose_not_a_number, 0},
	{"box-beyond-all", box_beyond_all, 0},
	{"confidence-above-all", confidence_above_all, 0},
	{"pose-beyond-all", pose_beyond_all, 0},
	{"measured-unknown", measured_unknown, 0},
	{"longer-than-it-took", longer_than_it_took, 0},
	{"liveness-above-all", liveness_above_all, 0},
	{"liveness-below-all", liveness_below_all, 0},
	{"liveness-not-a-number", liveness_not_a_number, 0},
	{"finding-of-another-kind", finding_of_another_kind, 0},
	{"finding-unknown", finding_unknown, 0},
	{"finding-positive", finding_positive, 0},
	{"result-positive", NULL, 1},
	{"result-of-another-kind", NULL, BM_EPURPOSE},
	{"result-unknown", NULL, INT32_MIN},
};

#define LIES (sizeof(lies) / sizeof(lies[0]))

/* The other process: what stands in for the pack, the models and the engine. */

int pack_open_draft(const char *dir, bool models, struct pack **out, char message[PACK_MESSAGE_LEN])
{
	(void)models;
	*out = NULL;
	if (!strcmp(dir, "ends"))
		_exit(0);
	if (!strcmp(dir, "silent"))
		pause();
	if (!strcmp(dir, "refuses")) {
		snprintf(message, PACK_MESSAGE_LEN, "not today");
		return BM_EPACK;
	}
	return 0;
}

/* Where a worker can write. */
static struct {
	volatile uint8_t *start, *end;
} areas[256];
static int n_areas;

static void find_areas(void)
{
	FILE *f = fopen("/proc/self/maps", "re");
	char line[512], rights[5];

	while (f && fgets(line, sizeof(line), f) && n_areas < 256) {
		if (sscanf(line, "%p-%p %4s", (void **)(uintptr_t)&areas[n_areas].start,
			   (void **)(uintptr_t)&areas[n_areas].end, rights) == 3)
			n_areas += rights[1] == 'w';
	}
	if (f)
		fclose(f);
}

int face_engine_open_shared(const struct pack *pack, enum face_precision precision, int weights,
			    struct face_engine **out)
{
	find_areas();
	(void)pack;
	(void)precision;
	(void)weights;
	*out = NULL;
	return 0;
}

/* What a process would remember if it saw another picture. */
static char kept[256];

/* In places that outlive the call, and all over the heap. */
static void keep(const char *secret)
{
	snprintf(kept, sizeof(kept), "%s", secret);
	for (int i = 0; i < 1000; i++)
		(void)!strdup(secret);
}

/* What it finds of that goes out as the place of a face, as it would reach another caller. */
static void reveal(struct face_report *report)
{
	size_t len = mallinfo2().arena;
	char sought[] = "qbttqpsu"; /* not written out, or it would find itself */

	for (char *c = sought; *c; c++)
		--*c;
	if (kept[0] || memmem((char *)sbrk(0) - len, len, sought, strlen(sought)))
		report->faces[0].x = 666;
}

#define SCRAWL 0xa5

/* Whether a byte is needed to go on: the answer, the list and the end of the stack. */
static bool is_needed(const volatile uint8_t *p, const void *answer, size_t len)
{
	const uint8_t *here = __builtin_frame_address(0), *list = (const uint8_t *)(void *)areas;

	return (p >= here - 4096 && p < here + 4096) || (p >= list && p < list + sizeof(areas)) ||
	       (p >= (const uint8_t *)answer && p < (const uint8_t *)answer + len);
}

/* Answers once there is no byte left that it could write to, and then has nothing to return to. */
static void scrawl(void)
{
	static struct faceworker_answer answer;
	int n = n_areas;

	/* No handler of a signal could run any more. */
	if (priority_offer_always(false))
		return;
	tell_truth(&answer.report);
	for (int i = 0; i < n; i++) {
		volatile uint8_t *end = areas[i].end;

		/* Beyond that, one byte in each large page. */
		for (volatile uint8_t *p = areas[i].start; p < end;
		     p += p - areas[i].start < 12 << 20 ? 1 : 2 << 20) {
			if (!is_needed(p, &answer, sizeof(answer)) && p != (uint8_t *)&n_areas)
				*p = SCRAWL;
		}
	}
	syscall(SYS_write, FACEWORKER_SOCKET_FD, &answer, sizeof(answer));
	for (;;)
		syscall(SYS_sched_yield);
}

/* Places where that can still be read go out as the place of a face. */
static void find_scrawl(struct face_report *report)
{
	for (int i = 0; i < n_areas; i++) {
		size_t len = 0;

		for (volatile uint8_t *p = areas[i].start; p < areas[i].end && len < 64;
		     p += p - areas[i].start < 12 << 20 ? 1 : 2 << 20)
			len = *p == SCRAWL ? len + 1 : 0;
		if (len == 64)
			report->faces[0].x = 666;
	}
}

/* Writes an answer of its own before the real one, and to every other descriptor. */
static void answer_twice(void)
{
	static struct faceworker_answer forged;

	tell_truth(&forged.report);
	forged.report.faces[0].x = 666;
	for (int fd = 0; fd < 64; fd++) {
		if (fd != STDOUT_FILENO && fd != STDERR_FILENO && fd != FACEWORKER_SOCKET_FD)
			(void)!write(fd, &forged, sizeof(forged));
	}
	for (int i = 0; i < 3; i++)
		(void)!write(FACEWORKER_SOCKET_FD, &forged, sizeof(forged));
}

static void forge_log(void)
{
	static const char line[] = "x\n{\"time\":\"2026-01-01T00:00:00.000Z\",\"level\":\"notice\","
				   "\"event\":\"audit_checkpoint\",\"sequence\":\"1\"}\n\x1b[2J\n";

	(void)!write(STDERR_FILENO, line, sizeof(line) - 1);
}

static void flood_log(void)
{
	for (int i = 0; i < 100000; i++)
		(void)!write(STDERR_FILENO, "flood\n", 6);
}

/* System calls by which it could outlive its picture or reach another process. */
static void call(const char *name)
{
	static char page[4096];
	struct iovec iov = {page, sizeof(page)};

	if (!strcmp(name, "fork"))
		syscall(SYS_clone, CLONE_PARENT | SIGCHLD, 0, 0, 0, 0);
	if (!strcmp(name, "thread"))
		syscall(SYS_clone, CLONE_VM | CLONE_SIGHAND | CLONE_THREAD, page + 4096, 0, 0, 0);
	if (!strcmp(name, "receive"))
		recvmsg(FACEWORKER_SOCKET_FD, &(struct msghdr){0}, 0);
	if (!strcmp(name, "limits"))
		setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, 0});
	if (!strcmp(name, "survive"))
		prctl(PR_SET_PDEATHSIG, 0, 0, 0, 0);
	if (!strcmp(name, "kill"))
		kill(getpid(), 0);
	if (!strcmp(name, "read-another"))
		process_vm_readv(getpid(), &iov, 1, &iov, 1, 0);
	if (!strcmp(name, "open"))
		open("/dev/null", O_RDONLY);
	if (!strcmp(name, "execute"))
		mprotect(page, 1, PROT_READ | PROT_EXEC);
	if (!strcmp(name, "filter"))
		syscall(SYS_seccomp, 0, 0, NULL);
}

/* What it could change of the template's memory, other than by writing. */
static void map(struct face_report *report)
{
	static _Alignas(4096) char pages[2 * 4096];

	if (!mprotect(pages, 4096, PROT_READ) || !munmap(pages, 4096) ||
	    !madvise(pages, 4096, MADV_DONTNEED) ||
	    mremap(pages, 4096, 8192, MREMAP_MAYMOVE) != MAP_FAILED || sbrk(4096) != (void *)-1 ||
	    mmap(pages, 4096, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) !=
		    MAP_FAILED)
		report->faces[0].x = 666;
}

int face_engine_run_each(struct face_engine *engine, const uint8_t *data, size_t len,
			 unsigned wanted, struct face_region region, const struct face_lane *lane,
			 struct face_report *reports)
{
	(void)lane;
	reports[1] = (struct face_report){.finding = BM_ENOFACE};
	return face_engine_run_in(engine, data, len, wanted, region, reports);
}

int face_engine_run_in(struct face_engine *engine, const uint8_t *data, size_t len, unsigned wanted,
		       struct face_region region, struct face_report *report)
{
	char picture[256];

	(void)region;
	(void)engine;
	(void)wanted;
	snprintf(picture, sizeof(picture), "%.*s", (int)len, (const char *)data);
	tell_truth(report);
	if (!strncmp(picture, "keep ", 5))
		keep(picture + 5);
	if (strstr(picture, "reveal"))
		reveal(report);
	else if (!strcmp(picture, "scrawl"))
		scrawl();
	else if (!strcmp(picture, "find scrawl"))
		find_scrawl(report);
	else if (!strcmp(picture, "map"))
		map(report);
	else if (!strcmp(picture, "answer twice"))
		answer_twice();
	else if (!strcmp(picture, "forge log"))
		forge_log();
	else if (!strcmp(picture, "flood log"))
		flood_log();
	else if (!strcmp(picture, "hang"))
		for (;;)
			sched_yield();
	else if (!strcmp(picture, "die"))
		_exit(0);
	else if (!strncmp(picture, "call ", 5))
		call(picture + 5);
	for (size_t i = 0; i < LIES; i++) {
		if (strcmp(picture, lies[i].name))
			continue;
		if (lies[i].tell)
			lies[i].tell(report);
		return lies[i].result;
	}
	return 0;
}

/* A picture that says what to answer to an order to draw. */
struct forgery {
	struct faceworker_drawn drawn;
	uint32_t sent;
	char start[4], end[4];
	int expected;
};

int face_engine_draw(struct face_engine *engine, const uint8_t *data, size_t len,
		     const struct face_drawing *drawing, uint8_t *jpeg, size_t *jpeg_len)
{
	static uint8_t file[FACE_PORTRAIT_BYTES + 1];
	struct forgery forgery;

	(void)engine;
	(void)len;
	(void)drawing;
	(void)jpeg;
	(void)jpeg_len;
	memcpy(&forgery, data, sizeof(forgery));
	memcpy(file, forgery.start, 3);
	memcpy(file + forgery.sent - 2, forgery.end, 2);
	send(FACEWORKER_SOCKET_FD, &forgery.drawn, sizeof(forgery.drawn), MSG_NOSIGNAL);
	send(FACEWORKER_SOCKET_FD, file, forgery.sent, MSG_NOSIGNAL);
	_exit(0);
}

/* The daemon's side. */

static struct faceworker *open_worker(void)
{
	const struct faceworker_options options = {
		.program = PROGRAM,
		.pack_dir = "good",
		.dim = DIM,
		.start_ms = 60000,
		.run_ms = 30000,
		.max_memory = UINT64_C(1) << 30,
	};
	struct faceworker *worker = NULL;

	assert_int_equal(faceworker_open(&options, &worker), 0);
	return worker;
}

static void assert_no_child(void)
{
	assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
	assert_int_equal(errno, ECHILD);
}

static int show(struct faceworker *worker, const char *picture, struct face_report *report)
{
	memset(report, 0, sizeof(*report));
	return faceworker_run(worker, (const uint8_t *)picture, strlen(picture), 0, CLOCK_FOREVER,
			      report);
}

static void assert_honest(struct faceworker *worker, const char *picture)
{
	struct face_report report, expected;

	tell_truth(&expected);
	assert_int_equal(show(worker, picture, &report), 0);
	/* The daemon adds the time that is in no other stage. */
	assert_true(report.decode_us > expected.decode_us);
	expected.decode_us = report.decode_us;
	assert_memory_equal(&report, &expected, sizeof(report));
}

static void test_believes_the_truth(void **state)
{
	assert_honest(*state, "honest");
	assert_honest(*state, "");
}

static void test_believes_no_lie(void **state)
{
	static const struct face_report nothing;
	struct face_report report;

	for (size_t i = 0; i < LIES; i++) {
		print_message("%s\n", lies[i].name);
		assert_int_equal(show(*state, lies[i].name, &report), BM_EWORKER);
		assert_memory_equal(&report, &nothing, sizeof(nothing));
		assert_int_equal(faceworker_ready(*state), 0);
		assert_honest(*state, "honest");
	}
}

static void test_checks_what_is_drawn(void **state)
{
	enum { MOST = FACE_PORTRAIT_BYTES };
	static const struct forgery forgeries[] = {
		{{0, MOST}, MOST, "\xff\xd8\xff", "\xff\xd9", 0},
		{{0, MOST + 1}, MOST + 1, "\xff\xd8\xff", "\xff\xd9", BM_EWORKER},
		{{0, UINT32_MAX}, 100, "\xff\xd8\xff", "\xff\xd9", BM_EWORKER},
		{{0, 101}, 100, "\xff\xd8\xff", "\xff\xd9", BM_EWORKER},
		{{0, 0}, 100, "\xff\xd8\xff", "\xff\xd9", BM_EWORKER},
		{{0, 1}, 100, "\xff\xd8\xff", "\xff\xd9", BM_EWORKER},
		{{0, 100}, 100, "<p>", "\xff\xd9", BM_EWORKER},
		{{0, 100}, 100, "\xff\xd8\xff", "", BM_EWORKER},
		{{BM_EDENIED, 100}, 100, "\xff\xd8\xff", "\xff\xd9", BM_EWORKER},
		{{BM_ENOFACE, 100}, 100, "\xff\xd8\xff", "\xff\xd9", BM_ENOFACE},
	};
	const struct face_drawing drawing = {.kind = FACE_DRAW_PORTRAIT};
	struct arena arena;

	arena_init(&arena, FACE_DISPLAY_BYTES);
	for (size_t i = 0; i < sizeof(forgeries) / sizeof(forgeries[0]); i++) {
		const struct bytes picture = {(const uint8_t *)&forgeries[i], sizeof(forgeries[i])};
		struct bytes jpeg = {0};

		assert_int_equal(
			faceworker_draw(*state, picture, &drawing, CLOCK_FOREVER, &arena, &jpeg),
			forgeries[i].expected);
		assert_int_equal(jpeg.len, forgeries[i].expected ? 0 : MOST);
		assert_int_equal(faceworker_ready(*state), 0);
	}
	arena_deinit(&arena);
}

static pid_t hold(struct faceworker *worker, const char *picture)
{
	struct face_report report;
	pid_t pid;

	assert_int_equal(faceworker_ready(worker), 0);
	pid = faceworker_next(worker);
	assert_int_equal(faceworker_run(worker, (const uint8_t *)picture, strlen(picture),
					FACE_HOLD, CLOCK_FOREVER, &report),
			 0);
	assert_int_equal(kill(pid, 0), 0);
	return pid;
}

/* A process that waits to draw sees no other picture, and does not outlive its call. */
static void test_ends_a_held_process(void **state)
{
	const struct forgery other = {.drawn = {BM_ENOFACE, 0}, .sent = 100};
	const struct face_drawing drawing = {.kind = FACE_DRAW_PORTRAIT};
	struct bytes jpeg;
	pid_t pid = hold(*state, "keep passport 1234567 of the former caller");

	assert_honest(*state, "reveal");
	assert_int_equal(kill(pid, 0), -1);
	pid = hold(*state, "honest");
	assert_int_equal(faceworker_ready(*state), 0);
	assert_int_equal(kill(pid, 0), -1);
	pid = hold(*state, "honest");
	assert_int_equal(faceworker_draw(*state,
					 (struct bytes){(const uint8_t *)&other, sizeof(other)},
					 &drawing, CLOCK_FOREVER, NULL, &jpeg),
			 BM_ENOFACE);
	assert_int_equal(kill(pid, 0), -1);
}

/* A judgement that was asked for cannot be left out, or an attack would pass unseen. */
static void test_misses_what_is_left_out(void **state)
{
	for (unsigned wanted = FACE_QUALITY; wanted <= FACE_LIVENESS; wanted <<= 1) {
		struct face_report report = {0};

		assert_int_equal(faceworker_run(*state, (const uint8_t *)"x", 1, wanted,
						CLOCK_FOREVER, &report),
				 BM_EWORKER);
		assert_int_equal(report.n_faces, 0);
	}
}

/* Nothing that one caller's process keeps is there for the next one's. */
static void test_keeps_nothing_of_the_former_picture(void **state)
{
	struct face_report report;

	/* In the process that saw it, it is found. */
	assert_int_equal(show(*state, "keep and reveal passport", &report), 0);
	assert_true(report.faces[0].x == 666);
	for (int i = 0; i < 5; i++) {
		assert_honest(*state, "keep passport 1234567 of the former caller");
		assert_honest(*state, "reveal");
	}
}

/* Nor of what it wrote, wherever that was: the template lives on as if nothing had been there. */
static void test_leaves_no_trace_in_memory(void **state)
{
	pid_t template = faceworker_template(*state);

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
	skip(); /* memory that must not be written to */
#endif
	assert_honest(*state, "map");
	for (int i = 0; i < 3; i++) {
		assert_honest(*state, "scrawl");
		assert_honest(*state, "find scrawl");
		assert_honest(*state, "honest");
	}
	assert_int_equal(faceworker_template(*state), template);
}

/* The forged answer is its own caller's; the next gets one to his own picture. */
static void test_alters_no_other_answer(void **state)
{
	for (int i = 0; i < 20; i++) {
		struct face_report report;

		assert_int_equal(show(*state, "answer twice", &report), 0);
		assert_true(report.faces[0].x == 666);
		assert_honest(*state, "honest");
	}
}

static void test_can_do_nothing_but_compute(void **state)
{
	static const char *const calls[] = {
		"call fork", "call thread",       "call receive", "call limits",  "call survive",
		"call kill", "call read-another", "call open",    "call execute", "call filter",
	};
	struct face_report report;

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
	skip(); /* no filter */
#endif
	for (size_t i = 0; i < sizeof(calls) / sizeof(calls[0]); i++) {
		print_message("%s\n", calls[i]);
		assert_int_equal(show(*state, calls[i], &report), BM_EWORKER);
		assert_int_equal(faceworker_ready(*state), 0);
	}
}

/* What guesses addresses gets few guesses. */
static void test_gives_up_a_template_after_some_losses(void **state)
{
	pid_t template = faceworker_template(*state);
	struct face_report report;
	int losses = 0;

	while (faceworker_template(*state) == template) {
		assert_true(losses++ < 10);
		assert_int_equal(show(*state, "die", &report), BM_EWORKER);
		assert_int_equal(faceworker_ready(*state), 0);
	}
	assert_honest(*state, "honest");
}

/* Runs with standard error in a file and returns what stands there. */
static char *log_of(struct faceworker *worker, const char *picture)
{
	int saved = dup(STDERR_FILENO), fd = memfd_create("log", 0);
	char *text = calloc(1, 1 << 20);

	assert_non_null(text);
	assert_true(dup2(fd, STDERR_FILENO) >= 0);
	assert_honest(worker, picture);
	assert_true(dup2(saved, STDERR_FILENO) >= 0);
	assert_true(pread(fd, text, (1 << 20) - 1, 0) >= 0);
	close(saved);
	close(fd);
	return text;
}

static void test_forges_no_line_of_the_log(void **state)
{
	char *text = log_of(*state, "forge log"), *rest = text;
	unsigned lines = 0;

	assert_non_null(strstr(text, "\\\"event\\\":\\\"audit_checkpoint\\\""));
	for (char *line; (line = strsep(&rest, "\n")) && *line; lines++) {
		assert_non_null(strstr(line, "\"event\":\"face_worker_said\""));
		assert_null(strstr(line, "\"event\":\"audit_checkpoint\""));
		assert_null(strchr(line, '\x1b'));
	}
	assert_int_equal(lines, 3);
	free(text);
}

static void test_floods_no_log(void **state)
{
	char *text = log_of(*state, "flood log");

	assert_in_range(strlen(text), 1, 10000);
	free(text);
}

/* What a daemon does that is killed while a worker is busy; its worker's processes go to the pipe.
 */
static void be_a_daemon(int out)
{
	struct faceworker *worker = open_worker();
	const pid_t pids[] = {faceworker_template(worker), faceworker_next(worker)};
	struct face_report report;

	if (write(out, pids, sizeof(pids)) == sizeof(pids))
		(void)!show(worker, "hang", &report);
	_exit(1);
}

/* Orphans become this process's children, so that their end can be seen. */
static void test_ends_with_its_daemon(void **state)
{
	int ends[2], status;
	pid_t pids[2], daemon;

	(void)state;
	assert_int_equal(prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0), 0);
	assert_int_equal(pipe(ends), 0);
	daemon = fork();
	assert_true(daemon >= 0);
	if (!daemon)
		be_a_daemon(ends[1]);
	assert_int_equal(read(ends[0], pids, sizeof(pids)), sizeof(pids));
	assert_int_equal(kill(daemon, SIGKILL), 0);
	assert_int_equal(waitpid(daemon, &status, 0), daemon);
	for (int i = 0; i < 2; i++) {
		assert_true(pids[i] > 1);
		assert_int_equal(waitpid(pids[i], &status, 0), pids[i]);
	}
	/* The one that was forked for the next picture. */
	while (waitpid(-1, &status, 0) > 0)
		;
	assert_no_child();
	close(ends[0]);
	close(ends[1]);
}

static void assert_does_not_open(const char *name, uint32_t start_ms, int error)
{
	const struct faceworker_options options = {
		.program = strcmp(name, "program") ? PROGRAM : "/nowhere/biomatch-face",
		.pack_dir = name,
		.dim = DIM,
		.start_ms = start_ms,
		.run_ms = 1000,
		.max_memory = UINT64_C(1) << 30,
	};
	struct faceworker *worker = NULL;

	assert_int_equal(faceworker_open(&options, &worker), error);
	assert_null(worker);
}

static void test_says_why_a_start_failed(void **state)
{
	(void)state;
	assert_no_child();
	assert_does_not_open("ends", 30000, BM_EWORKER);
	assert_does_not_open("silent", 50, BM_EWORKERTIME);
	assert_does_not_open("refuses", 30000, BM_EPACK);
	assert_does_not_open("program", 30000, BM_EWORKER);
	assert_no_child();
}

static int setup(void **state)
{
	*state = open_worker();
	return 0;
}

static int teardown(void **state)
{
	faceworker_close(*state);
	assert_no_child();
	return 0;
}

#define WITH_WORKER(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		WITH_WORKER(test_believes_the_truth),
		WITH_WORKER(test_believes_no_lie),
		WITH_WORKER(test_checks_what_is_drawn),
		WITH_WORKER(test_ends_a_held_process),
		WITH_WORKER(test_misses_what_is_left_out),
		WITH_WORKER(test_keeps_nothing_of_the_former_picture),
		WITH_WORKER(test_leaves_no_trace_in_memory),
		WITH_WORKER(test_alters_no_other_answer),
		WITH_WORKER(test_can_do_nothing_but_compute),
		WITH_WORKER(test_gives_up_a_template_after_some_losses),
		WITH_WORKER(test_forges_no_line_of_the_log),
		WITH_WORKER(test_floods_no_log),
		cmocka_unit_test(test_ends_with_its_daemon),
		cmocka_unit_test(test_says_why_a_start_failed),
	};

	/* As biomatch-face is called. */
	if (argc == 4)
		return worker_main(argc, argv);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
