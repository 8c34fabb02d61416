/* Real workers with a recogniser whose weights are large enough to be shared. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <openssl/evp.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "face/worker/sharing.h"
#include "onnx_writer.h"

#define PACK          "build/packs/faceplugin-0.0.1"
#define DIM           512
#define WEIGHTS_BYTES (3 * 56 * 56 * DIM * sizeof(float))

static char dir[] = "/tmp/biomatch-sharing-XXXXXX";
static const struct faceworker_options options = {
	.program = BUILD_DIR "/biomatch-face",
	.pack_dir = dir,
	.dim = DIM,
	.start_ms = 300000,
	.run_ms = 300000,
	.max_memory = UINT64_C(2) << 30,
	.precision = "f32",
};

static const char *path_of(const char *name)
{
	static char path[128];

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	return path;
}

/* The default pack's, with this recogniser and without a gate. */
static void write_manifest(const struct message *model)
{
	FILE *in = fopen(PACK "/manifest.yaml", "re"), *out = fopen(path_of("manifest.yaml"), "we");
	char line[1024], hex[65];
	bool skips = false;
	uint8_t hash[32];

	assert_true(in && out);
	assert_int_equal(EVP_Digest(model->data, model->len, hash, NULL, EVP_sha256(), NULL), 1);
	bytes_to_hex(hash, sizeof(hash), hex);
	fprintf(out,
		"embedding: {file: drawn.onnx, sha256: %s, width: 112, height: 112, colour: rgb, "
		"mean: 127, scale: 128}\n",
		hex);
	while (fgets(line, sizeof(line), in)) {
		if (line[0] != ' ')
			skips = !strcmp(line, "embedding:\n") ||
				!strcmp(line, "recognisability:\n") || !strcmp(line, "mirror:\n") ||
				!strcmp(line, "overprints:\n");
		if (!skips)
			fputs(line, out);
	}
	fclose(in);
	assert_int_equal(fclose(out), 0);
}

/* With other weights each time. */
static void write_pack(void)
{
	struct message graph, file;

	free(put_drawn(message_begin(&graph), "weights", 2, (int64_t[]){3 * 56 * 56, DIM}));
	put_node(graph.file, "MaxPool", INPUTS("x"), "small", "kernel_shape=2,2 strides=2,2");
	put_node(graph.file, "Flatten", INPUTS("small"), "row", "");
	put_node(graph.file, "MatMul", INPUTS("row", "weights"), "y", "");
	model_end(&graph, (int64_t[]){1, 3, 112, 112}, &file);
	assert_int_equal(file_replace(path_of("drawn.onnx"), file.data, file.len, 0600), 0);
	write_manifest(&file);
	free(file.data);
}

static struct faceworker *open_worker(void)
{
	struct faceworker *worker = NULL;

	assert_int_equal(faceworker_open(&options, &worker), 0);
	return worker;
}

static bool is_sharing(const struct faceworker *worker)
{
	char line[256];
	size_t kb = 0;
	FILE *status;

	snprintf(line, sizeof(line), "/proc/%d/status", (int)faceworker_template(worker));
	status = fopen(line, "re");
	assert_non_null(status);
	while (fgets(line, sizeof(line), status) && sscanf(line, "RssShmem: %zu", &kb) != 1)
		;
	fclose(status);
	/* The kernel's count is approximate. */
	return kb * 1024 > WEIGHTS_BYTES * 3 / 4;
}

static bool agree(struct faceworker *a, struct faceworker *b)
{
	static struct face_report reports[2];
	uint8_t *picture;
	size_t len;

	assert_int_equal(
		file_read("build/samples/people/ada/01.jpg", FACE_MAX_IMAGE_BYTES, &picture, &len),
		0);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(faceworker_run(i ? b : a, picture, len, 0, INT64_MAX, &reports[i]),
				 0);
		assert_int_equal(reports[i].finding, 0);
	}
	free(picture);
	return !memcmp(reports[0].embedding, reports[1].embedding, DIM * sizeof(float));
}

static void shares_one_sealed_copy(void **state)
{
	struct faceworker *second = open_worker();
	struct sharing_file *file;

	assert_true(is_sharing(*state) && is_sharing(second) && agree(*state, second));
	assert_int_equal(sharing_file_open(&options, &file), 0);
	assert_int_equal(file->users, 3);
	assert_int_equal(pwrite(file->fd, "x", 1, 0), -1);
	assert_int_equal(errno, EPERM);
	assert_int_equal(ftruncate(file->fd, 0), -1);
	sharing_file_close(file);
	faceworker_close(second);
}

static void outlives_the_template_that_wrote_it(void **state)
{
	pid_t template = faceworker_template(*state);
	siginfo_t info;

	assert_int_equal(kill(template, SIGKILL), 0);
	assert_int_equal(waitid(P_PID, (id_t) template, &info, WEXITED | WNOWAIT), 0);
	assert_int_equal(faceworker_ready(*state), 0);
	assert_true(is_sharing(*state));
}

/* A worker that cannot fill the file does without it. The next one fills it, whatever is there. */
static void recovers_from_a_failure_to_fill(void **state)
{
	struct faceworker *limited;
	struct sharing_file *file;
	struct rlimit before;

	faceworker_close(*state);
	*state = NULL;
	assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
	assert_int_equal(
		setrlimit(RLIMIT_FSIZE, &(struct rlimit){WEIGHTS_BYTES / 2, before.rlim_max}), 0);
	limited = open_worker();
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
	assert_int_equal(sharing_file_open(&options, &file), 0);
	assert_int_equal(pwrite(file->fd, "half", 4, 0), 4);
	sharing_file_close(file);
	*state = open_worker();
	assert_true(!is_sharing(limited) && is_sharing(*state) && agree(*state, limited));
	faceworker_close(limited);
}

static void never_uses_the_weights_of_a_replaced_model(void **state)
{
	struct faceworker *second;

	write_pack();
	second = open_worker();
	assert_false(is_sharing(second) || agree(*state, second));
	faceworker_close(second);
}

static int start(void **state)
{
	*state = open_worker();
	return 0;
}

static int stop(void **state)
{
	faceworker_close(*state);
	return 0;
}

static int setup(void **state)
{
	char *models = realpath(PACK "/model", NULL);
	int failed = !models || !mkdtemp(dir) || symlink(models, path_of("model"));

	(void)state;
	free(models);
	if (!failed)
		write_pack();
	return failed;
}

static int teardown(void **state)
{
	(void)state;
	return unlink(path_of("model")) || unlink(path_of("drawn.onnx")) ||
	       unlink(path_of("manifest.yaml")) || rmdir(dir);
}

#define WITH_WORKER(test) cmocka_unit_test_setup_teardown(test, start, stop)

int main(void)
{
	const struct CMUnitTest tests[] = {
		WITH_WORKER(shares_one_sealed_copy),
		WITH_WORKER(outlives_the_template_that_wrote_it),
		WITH_WORKER(recovers_from_a_failure_to_fill),
		WITH_WORKER(never_uses_the_weights_of_a_replaced_model),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
