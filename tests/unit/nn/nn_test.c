/* What a network promises beside its results, which tests/unit/face/network_test.c compares. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <float.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "face/nn/nn.h"

#define WIDTH  16
#define HEIGHT 12

static struct nn_room *room;
static uint8_t *file;
static size_t len;

static int setup(void **state)
{
	(void)state;
	return nn_room_open(&room) ||
	       file_read("tests/fuzz/corpus/nn/mobile.onnx", 1 << 20, &file, &len);
}

static int teardown(void **state)
{
	(void)state;
	nn_room_close(room);
	free(file);
	return 0;
}

static struct nn_options usual(void)
{
	return (struct nn_options){
		.room = room, .width = WIDTH, .height = HEIGHT, .max_work = 1000000};
}

static struct nn *run(void)
{
	static uint8_t samples[WIDTH * HEIGHT * 3];
	const struct nn_picture picture = {.samples = samples, .pitch = WIDTH * 3, .scale = 1};
	const struct nn_options options = usual();
	char message[NN_MESSAGE_LEN];
	struct nn *net;

	memset(samples, 200, sizeof(samples));
	assert_int_equal(nn_open(file, len, &options, &net, message), 0);
	nn_run(net, &picture);
	return net;
}

static void assert_refused(const uint8_t *data, size_t size, const struct nn_options *options,
			   int error, const char *why)
{
	char message[NN_MESSAGE_LEN];
	struct nn *net;

	assert_int_equal(nn_open(data, size, options, &net, message), error);
	if (!strstr(message, why))
		fail_msg("\"%s\" does not say \"%s\"", message, why);
}

static void says_why_not(void **state)
{
	struct nn_options options = usual();
	uint8_t *other = malloc(len), *op;

	(void)state;
	options.width = 17;
	assert_refused(file, len, &options, BM_EINVAL, "not one picture of 17 by 12 pixels");
	options = usual();
	options.max_work = 1000;
	assert_refused(file, len, &options, BM_EINVAL, "too many multiplications");
	options = usual();
	assert_refused(file, len - 1, &options, BM_EPACK, "damaged");
	assert_refused((const uint8_t *)"", 0, &options, BM_EPACK, "not ONNX");
	assert_non_null(other);
	memcpy(other, file, len);
	op = memmem(other, len, "Clip", 4);
	assert_non_null(op);
	memcpy(op, "Sinh", 4);
	assert_refused(other, len, &options, BM_EINVAL, "Sinh");
	assert_refused(other, len, &options, BM_EINVAL, "is not built in");
	free(other);
}

/* False where qemu runs the test, which does not pass the advice on to the kernel. */
static bool kernel_wipes_forks(void)
{
	char *page = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	int status;
	pid_t pid;

	assert_true(page != MAP_FAILED);
	*page = 1;
	(void)madvise(page, 4096, MADV_WIPEONFORK);
	pid = fork();
	assert_true(pid >= 0);
	if (!pid)
		_exit(*page);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	munmap(page, 4096);
	return !status;
}

/* Whoever looks at the next picture does not find what was computed of this one. */
static void leaves_forks_nothing(void **state)
{
	struct nn *net = run();
	size_t n, channels;
	const float *out = nn_output(net, NULL, &n, &channels);
	int status;
	pid_t pid;

	(void)state;
	if (!kernel_wipes_forks()) {
		nn_close(net);
		skip();
	}
	assert_int_equal(n, 5);
	assert_true(out[0] > 0);
	pid = fork();
	assert_true(pid >= 0);
	if (!pid)
		_exit(out[0] > 0);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
	nn_close(net);
}

/* Numbers below the ordinary ones count as zero in a network, and nowhere else. */
static void leaves_arithmetic_as_it_was(void **state)
{
	volatile float least = FLT_MIN;

	(void)state;
	nn_close(run());
	assert_true(least / 2 > 0);
}

static void knows_its_outputs(void **state)
{
	struct nn *net = run();
	size_t n, channels;

	(void)state;
	assert_null(nn_output(net, "nothing", &n, &channels));
	assert_int_equal(nn_channels(net), 3);
	assert_true(nn_work(net) > 0);
	nn_close(net);
}

/* Whether it runs; otherwise it is refused with a message. */
static bool runs(const uint8_t *data, size_t size)
{
	static const uint8_t samples[WIDTH * HEIGHT * 4];
	const struct nn_options options = usual();
	char message[NN_MESSAGE_LEN];
	struct nn *net;

	if (nn_open(data, size, &options, &net, message)) {
		assert_true(message[0]);
		return false;
	}
	nn_run(net, &(struct nn_picture){samples, WIDTH * 4, 1, 1});
	nn_close(net);
	return true;
}

/* Changes digits, as in the names that connect nodes, and small numbers, as in shapes and axes. */
static void damage(const char *path, int rounds)
{
	uint8_t *data;
	size_t size;
	int ran = 0;

	assert_int_equal(file_read(path, 1 << 20, &data, &size), 0);
	for (int round = 0; round < rounds;) {
		uint8_t *at = data + (size_t)lrand48() % size, before = *at;

		if (before > 4 && (before < '0' || before > '9'))
			continue;
		*at = (uint8_t)(before > 4 ? '0' + lrand48() % 10 : lrand48() % 6);
		ran += runs(data, size);
		*at = before;
		round++;
	}
	assert_in_range(ran, 1, rounds - 1);
	free(data);
}

static void survives_damaged_transformers(void **state)
{
	const char *asked = getenv("DAMAGE_ROUNDS");
	const int rounds = asked ? atoi(asked) : 100;

	(void)state;
	/* Clearing huge pages would take most of the time. */
	(void)prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
	srand48(1);
	damage("tests/fuzz/corpus/nn/transformer-11.onnx", rounds);
	damage("tests/fuzz/corpus/nn/transformer-17.onnx", rounds);
	damage("tests/fuzz/corpus/nn/transformer-20.onnx", rounds);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(says_why_not),
		cmocka_unit_test(leaves_forks_nothing),
		cmocka_unit_test(leaves_arithmetic_as_it_was),
		cmocka_unit_test(knows_its_outputs),
		cmocka_unit_test(survives_damaged_transformers),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
