/*
 * A worker has OpenCV's dnn only where a model needs it: the program that starts is replaced by
 * the one that has it, and the daemon notices nothing.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/file.h"
#include "face/worker/faceworker.h"

#define PACK     "build/packs/faceplugin-0.0.1"
#define DETECTOR "/model/fr_detect.onnx"
#define ADA      "build/samples/people/ada/01.jpg"
#define MAX_FILE (16 << 20)

/* The kernel keeps the first 15 bytes of a program's name. */
static void assert_program(const struct faceworker *worker, const char *name)
{
	char path[64], found[32] = "";
	FILE *f;

	snprintf(path, sizeof(path), "/proc/%d/comm", (int)faceworker_template(worker));
	f = fopen(path, "re");
	assert_non_null(f);
	assert_non_null(fgets(found, sizeof(found), f));
	fclose(f);
	found[strcspn(found, "\n")] = '\0';
	assert_string_equal(found, name);
}

static void look(const char *pack_dir, const char *program)
{
	const struct faceworker_options options = {
		.program = BUILD_DIR "/biomatch-face",
		.pack_dir = pack_dir,
		.dim = 512,
		.start_ms = 60000,
		.run_ms = 60000,
		.max_memory = UINT64_C(2) << 30,
	};
	static struct face_report report;
	struct faceworker *worker;
	uint8_t *picture;
	size_t len;

	assert_int_equal(file_read(ADA, FACE_MAX_IMAGE_BYTES, &picture, &len), 0);
	assert_int_equal(faceworker_open(&options, &worker), 0);
	assert_program(worker, program);
	assert_int_equal(faceworker_run(worker, picture, len, 0, INT64_MAX, &report), 0);
	assert_int_equal(report.width, 390);
	faceworker_close(worker);
	free(picture);
}

static void write_file(const char *dir, const char *name, const void *data, size_t len)
{
	char path[128];

	snprintf(path, sizeof(path), "%s%s", dir, name);
	assert_int_equal(file_write_new(path, data, len, 0600), 0);
}

/* The pack with a detector that uses an operator which is not built in. */
static void write_pack(const char *dir)
{
	uint8_t *model, *manifest, hash[32];
	char old[65], new[65], path[128];
	size_t len, manifest_len;
	uint8_t *op;
	char *at;

	assert_int_equal(file_read(PACK DETECTOR, MAX_FILE, &model, &len), 0);
	assert_int_equal(file_read(PACK "/manifest.yaml", MAX_FILE, &manifest, &manifest_len), 0);
	assert_int_equal(EVP_Digest(model, len, hash, NULL, EVP_sha256(), NULL), 1);
	bytes_to_hex(hash, sizeof(hash), old);
	op = memmem(model, len, "\"\003Exp", 5);
	assert_non_null(op);
	memcpy(op + 2, "Abs", 3);
	assert_int_equal(EVP_Digest(model, len, hash, NULL, EVP_sha256(), NULL), 1);
	bytes_to_hex(hash, sizeof(hash), new);
	at = strstr((char *)manifest, old);
	assert_non_null(at);
	memcpy(at, new, 64);
	snprintf(path, sizeof(path), "%s/model", dir);
	assert_int_equal(mkdir(path, 0700), 0);
	write_file(dir, DETECTOR, model, len);
	write_file(dir, "/manifest.yaml", manifest, manifest_len);
	free(model);
	free(manifest);
}

static const char *const others[] = {"/model/fr_landmark.onnx", "/model/fr_feature.onnx",
				     "/model/fr_liveness.onnx"};

static void starts_opencv_where_needed(void **state)
{
	char dir[] = "/tmp/biomatch-opencv-XXXXXX", path[128];
	char *pack = realpath(PACK, NULL);

	(void)state;
	assert_non_null(mkdtemp(dir));
	write_pack(dir);
	for (size_t i = 0; i < 3; i++) {
		char *target;

		assert_true(asprintf(&target, "%s%s", pack, others[i]) > 0);
		snprintf(path, sizeof(path), "%s%s", dir, others[i]);
		assert_int_equal(symlink(target, path), 0);
		free(target);
	}
	look(dir, "biomatch-face-o");
	for (size_t i = 0; i < 3; i++) {
		snprintf(path, sizeof(path), "%s%s", dir, others[i]);
		unlink(path);
	}
	snprintf(path, sizeof(path), "%s" DETECTOR, dir);
	unlink(path);
	snprintf(path, sizeof(path), "%s/manifest.yaml", dir);
	unlink(path);
	snprintf(path, sizeof(path), "%s/model", dir);
	rmdir(path);
	assert_int_equal(rmdir(dir), 0);
	free(pack);
}

static void does_without(void **state)
{
	(void)state;
	look(PACK, "biomatch-face");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(does_without),
		cmocka_unit_test(starts_opencv_where_needed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
