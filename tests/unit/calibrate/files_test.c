/* The files that biomatch-calibrate reads and writes: the manifest's sections, and templates. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "tempdir.h"
#include "tools/calibrate/calibrate.h"

#define DIM 16

static char dir[64], path[96];

/* In place of the program's own, which would print. */
int complain(int error, const char *format, ...)
{
	(void)format;
	return error;
}

static int setup(void **state)
{
	(void)state;
	return tempdir_make(TEMPDIR_DISK, dir);
}

static int teardown(void **state)
{
	(void)state;
	unlink(path);
	return rmdir(dir);
}

static void assert_replaced(const char *before, const char *section, const char *text,
			    const char *after)
{
	struct manifest_section printed;
	uint8_t *found;
	size_t len;

	snprintf(path, sizeof(path), "%s/manifest.yaml", dir);
	unlink(path);
	assert_int_equal(file_write_new(path, before, strlen(before), 0600), 0);
	assert_int_equal(manifest_begin(&printed), 0);
	fputs(text, printed.to);
	assert_int_equal(manifest_end(&printed, 0, dir, section), 0);
	assert_int_equal(file_read(path, 4096, &found, &len), 0);
	assert_int_equal(len, strlen(after));
	assert_memory_equal(found, after, len);
	free(found);
}

/* All else stays to the letter; a name is no section where it only begins like one. */
static void test_sections(void **state)
{
	(void)state;
	assert_replaced("model: a\ngate:\n  x: 1\n\n  y: 2\n# of rates\ncalibration:\n  z: 3\n",
			"gate", "gate:\n  new: 1\n",
			"model: a\ngate:\n  new: 1\n# of rates\ncalibration:\n  z: 3\n");
	assert_replaced("gates: 1\ncalibration:\n  z: 3\n", "gate", "gate: 2\n",
			"gates: 1\ngate: 2\ncalibration:\n  z: 3\n");
	assert_replaced("model: a\ncalibration:\n  z: 3", "calibration", "calibration: 4\n",
			"model: a\ncalibration: 4\n");
	assert_replaced("model: a\n", "calibration", "calibration: 4\n",
			"model: a\ncalibration: 4\n");
}

static int read_text(const char *text, const struct pack *pack, struct pictures *pictures,
		     struct looks *looks)
{
	snprintf(path, sizeof(path), "%s/templates", dir);
	unlink(path);
	assert_int_equal(file_write_new(path, text, strlen(text), 0600), 0);
	return templates_read(path, pack, pictures, looks);
}

static void test_templates_come_back(void **state)
{
	static float templates[2 * DIM];
	struct look list[2] = {{.reason = "FACE_NOT_FOUND"},
			       {.reason = "OK", .made = true, .recognisability = 0.75f}};
	struct picture files[2] = {{.label = 0}, {.label = 1}};
	char *labels[2] = {(char *)(uintptr_t) "ada", (char *)(uintptr_t) "\u9673"};
	const struct pictures made = {files, 2, labels, 2, {NULL}};
	const struct looks looks = {.list = list, .templates = templates, .n = 2, .dim = DIM};
	const struct pack pack = {.model = "m/1", .dim = DIM};
	struct pictures pictures;
	struct looks found;

	(void)state;
	/* Unit length in numbers that have no end in either base. */
	templates[DIM] = 0.6f;
	templates[2 * DIM - 1] = -0.8f;
	snprintf(path, sizeof(path), "%s/templates", dir);
	assert_int_equal(templates_write(path, &pack, &made, &looks), 0);
	assert_int_equal(templates_write(path, &pack, &made, &looks), BM_EIO);
	assert_int_equal(templates_read(path, &pack, &pictures, &found), 0);
	assert_int_equal(found.n, 2);
	assert_false(found.list[0].made);
	assert_string_equal(found.list[0].reason, "FACE_NOT_FOUND");
	assert_true(found.list[1].made && found.list[1].recognisability == 0.75f);
	assert_string_equal(pictures.labels[pictures.list[1].label], "\u9673");
	for (size_t i = 0; i < DIM; i++)
		assert_true(fabsf(found.templates[DIM + i] - templates[DIM + i]) < 1e-7f);
	looks_free(&found);
	pictures_free(&pictures);
}

static void test_templates_refused(void **state)
{
	static const char *const wrong[] = {
		"",
		"{\"model\":\"m/1\",\"dimension\":16}\n",
		"{\"model\":\"m/2\",\"dimension\":16}\n{\"label\":\"a\",\"reason\":\"OK\"}\n",
		"{\"model\":\"m/1\",\"dimension\":32}\n{\"label\":\"a\",\"reason\":\"OK\"}\n",
		"{\"model\":\"m/1\",\"dimension\":16}\n{\"label\":\"a\"}\n",
		"{\"model\":\"m/"
		"1\",\"dimension\":16}\n{\"label\":\"a\",\"reason\":\"OK\",\"template\":[1]}\n",
		"{\"model\":\"m/"
		"1\",\"dimension\":16}\n{\"label\":\"a\",\"reason\":\"OK\",\"template\":"
		"[0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0]}\n",
		"{\"model\":\"m/1\",\"dimension\":16}\n{\"label\":\n",
	};
	const struct pack pack = {.model = "m/1", .dim = DIM};
	struct pictures pictures;
	struct looks looks;

	(void)state;
	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		assert_int_not_equal(read_text(wrong[i], &pack, &pictures, &looks), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_sections, setup, teardown),
		cmocka_unit_test_setup_teardown(test_templates_come_back, setup, teardown),
		cmocka_unit_test_setup_teardown(test_templates_refused, setup, teardown),
	};

	return cmocka_run_group_tests_name("calibrate", tests, NULL, NULL);
}
