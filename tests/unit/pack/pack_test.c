/* Manifests: what one says, every way one is refused, and the threshold of a rate. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/file.h"
#include "face/pack/losses.h"
#include "face/pack/pack.h"
#include "match/score/score.h"
#include "tempdir.h"

/* SHA-256 of "abc" (FIPS 180-2, B.1) and of nothing. */
#define SHA_ABC   "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
#define SHA_EMPTY "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

#define HEAD                                                                                       \
	"name: test-pack\n"                                                                        \
	"version: 1.2\n"                                                                           \
	"licence: MIT\n"                                                                           \
	"dimension: 128\n"
#define DETECTOR                                                                                   \
	"detector: {kind: ultraface, file: m/abc, sha256: " SHA_ABC ", width: 320, height: 240,\n" \
	"  colour: rgb, mean: 127, scale: 128, confidence: 0.65, overlap: 0.4}\n"
#define LANDMARKS                                                                                  \
	"landmarks: {kind: points-68, file: m/empty, sha256: " SHA_EMPTY ", width: 64,\n"          \
	"  height: 64, colour: grey, mean: 0, scale: 256, margin: 1.25}\n"
#define EMBEDDING                                                                                  \
	"embedding: {file: m/abc, sha256: " SHA_ABC ", width: 112, height: 112, colour: bgr,\n"    \
	"  mean: 127.5, scale: 127.5}\n"
#define LIVENESS                                                                                   \
	"liveness: {file: m/empty, sha256: " SHA_EMPTY ", width: 128, height: 128, colour: bgr,\n" \
	"  mean: 0, scale: 1, margin: 2.7}\n"
/* 0.5, 1 and -2 as little-endian floats. */
#define GATE                                                                                       \
	"recognisability: {layer: last, source: a test, probe: 0.6, reference: 0.8, certain: 1,\n" \
	"  margin: 0.2, weights: \"AAAAPwAAgD8A\n  AADA\"}\n"
#define CALIBRATION                                                                                \
	"calibration:\n"                                                                           \
	"  id: cal-1\n"                                                                            \
	"  source: a test\n"                                                                       \
	"  mates: 500\n"                                                                           \
	"  non_mates: 30000\n"                                                                     \
	"  points:\n"                                                                              \
	"    - {fmr: 1e-1, score: 0.1}\n"                                                          \
	"    - {fmr: 1e-2, score: 0.2}\n"                                                          \
	"    - {fmr: 1e-3, score: 0.4}\n"                                                          \
	"  band_stranger: 0.2\n"                                                                   \
	"  band_mate: 0.7\n"
#define WHOLE HEAD DETECTOR LANDMARKS EMBEDDING LIVENESS GATE CALIBRATION

struct place {
	char dir[64], models[80], abc[96], empty[96], manifest[96];
	char message[PACK_MESSAGE_LEN];
};

static int setup(void **state)
{
	struct place *p = calloc(1, sizeof(*p));

	assert_non_null(p);
	assert_int_equal(tempdir_make(TEMPDIR_DISK, p->dir), 0);
	snprintf(p->models, sizeof(p->models), "%s/m", p->dir);
	snprintf(p->abc, sizeof(p->abc), "%s/m/abc", p->dir);
	snprintf(p->empty, sizeof(p->empty), "%s/m/empty", p->dir);
	snprintf(p->manifest, sizeof(p->manifest), "%s/manifest.yaml", p->dir);
	assert_int_equal(mkdir(p->models, 0700), 0);
	assert_int_equal(file_write_new(p->abc, "abc", 3, 0600), 0);
	assert_int_equal(file_write_new(p->empty, "", 0, 0600), 0);
	*state = p;
	return 0;
}

static int teardown(void **state)
{
	struct place *p = *state;

	unlink(p->manifest);
	unlink(p->abc);
	unlink(p->empty);
	rmdir(p->models);
	assert_int_equal(rmdir(p->dir), 0);
	free(p);
	return 0;
}

static int open_text(struct place *p, const char *text, bool verify, struct pack **pack)
{
	unlink(p->manifest);
	assert_int_equal(file_write_new(p->manifest, text, strlen(text), 0600), 0);
	return pack_open(p->dir, verify, pack, p->message);
}

/* Opens the whole manifest with one text in the place of another. */
static int open_changed(struct place *p, const char *from, const char *to)
{
	const char *at = strstr(WHOLE, from);
	struct pack *pack = NULL;
	char text[4096];
	int error;

	assert_non_null(at);
	snprintf(text, sizeof(text), "%.*s%s%s", (int)(at - WHOLE), WHOLE, to, at + strlen(from));
	error = open_text(p, text, false, &pack);
	pack_close(pack);
	return error;
}

static void test_reads_all(void **state)
{
	struct place *p = *state;
	struct pack *pack;

	assert_int_equal(open_text(p, WHOLE, true, &pack), 0);
	assert_string_equal(pack->name, "test-pack");
	assert_string_equal(pack->version, "1.2");
	assert_string_equal(pack->model, "test-pack/1.2");
	assert_string_equal(pack->licence, "MIT");
	assert_int_equal(pack->dim, 128);
	assert_int_equal(pack->detector_kind, PACK_ULTRAFACE);
	assert_int_equal(pack->detector.width, 320);
	assert_int_equal(pack->detector.height, 240);
	assert_int_equal(pack->detector.colour, PACK_RGB);
	assert_float_equal(pack->detector_confidence, 0.65f, 1e-6);
	assert_float_equal(pack->detector_overlap, 0.4f, 1e-6);
	assert_int_equal(pack->landmarks_kind, PACK_LANDMARKS_68);
	assert_int_equal(pack->landmarks.colour, PACK_GREY);
	assert_float_equal(pack->landmarks_margin, 1.25f, 1e-6);
	assert_int_equal(pack->embedding.colour, PACK_BGR);
	assert_float_equal(pack->embedding.mean, 127.5f, 1e-6);
	assert_int_equal(pack->embedding.file[0], '/');
	assert_int_equal(access(pack->embedding.file, R_OK), 0);
	assert_int_equal(pack->liveness[0].model.width, 128);
	assert_int_equal(access(pack->liveness[0].model.file, R_OK), 0);
	assert_float_equal(pack->liveness[0].margin, 2.7f, 1e-6);
	assert_string_equal(pack->calibration_id, "cal-1");
	assert_int_equal(pack->calibration_mates, 500);
	assert_int_equal(pack->calibration_non_mates, 30000);
	assert_int_equal(pack->calibration_len, 3);
	assert_float_equal(pack->band_stranger, 0.2f, 1e-6);
	pack_close(pack);
}

static void test_digest_is_of_models_and_feeding(void **state)
{
	struct place *p = *state;
	uint8_t first[PACK_SHA256_LEN];
	struct pack *pack;
	char *text = strdup(WHOLE);

	assert_int_equal(open_text(p, text, false, &pack), 0);
	memcpy(first, pack->digest, sizeof(first));
	pack_close(pack);
	memcpy(strstr(text, "cal-1"), "cal-2", 5);
	assert_int_equal(open_text(p, text, false, &pack), 0);
	assert_memory_equal(first, pack->digest, sizeof(first));
	pack_close(pack);
	memcpy(strstr(text, "mean: 127.5"), "mean: 127.4", 11);
	assert_int_equal(open_text(p, text, false, &pack), 0);
	assert_memory_not_equal(first, pack->digest, sizeof(first));
	pack_close(pack);
	free(text);
}

/* Templates outlive an exchange of the liveness model, and a pack can be without. */
static void test_digest_is_not_of_liveness(void **state)
{
	struct place *p = *state;
	uint8_t first[PACK_SHA256_LEN];
	struct pack *pack;

	assert_int_equal(open_text(p, WHOLE, true, &pack), 0);
	memcpy(first, pack->digest, sizeof(first));
	pack_close(pack);
	assert_int_equal(open_text(p, HEAD DETECTOR LANDMARKS EMBEDDING CALIBRATION, true, &pack),
			 0);
	assert_memory_equal(first, pack->digest, sizeof(first));
	assert_int_equal(pack->n_liveness, 0);
	pack_close(pack);
}

#define NETWORK(more)                                                                              \
	"  - {file: m/empty, sha256: " SHA_EMPTY ", width: 80, height: 80, colour: bgr,\n"         \
	"     mean: 0, scale: 1, " more "}\n"
#define WITH_NETWORKS(list) HEAD DETECTOR LANDMARKS EMBEDDING "liveness:\n" list CALIBRATION

static void test_several_liveness_networks(void **state)
{
	struct place *p = *state;
	struct pack *pack;

	assert_int_equal(
		open_text(p, WITH_NETWORKS(NETWORK("margin: 2") NETWORK("margin: 4, live: 1")),
			  true, &pack),
		0);
	assert_int_equal(pack->n_liveness, 2);
	assert_int_equal(pack->liveness[0].live, 0);
	assert_int_equal(pack->liveness[1].live, 1);
	assert_false(pack_has_room(pack, 3, 3.5));
	assert_true(pack_has_room(pack, 3, 2.5));
	assert_true(pack_has_room(pack, 4, 8));
	pack_close(pack);
#define ONE NETWORK("margin: 2")
	assert_int_equal(open_text(p, WITH_NETWORKS(ONE ONE ONE ONE ONE), true, &pack), BM_EPACK);
	assert_non_null(strstr(p->message, "there may be 4 liveness networks"));
}

static void test_damaged_liveness(void **state)
{
	struct place *p = *state;
	struct pack *pack;

	assert_int_equal(unlink(p->empty), 0);
	assert_int_equal(file_write_new(p->empty, "x", 1, 0600), 0);
	assert_int_equal(
		open_text(p,
			  HEAD "detector: {kind: yunet, file: m/abc, sha256: " SHA_ABC
			       ", width: 320, height: 320,\n colour: bgr, mean: 0, scale: 1, "
			       "confidence: 0.65, overlap: 0.4}\n" EMBEDDING LIVENESS CALIBRATION,
			  true, &pack),
		BM_EPACK);
	assert_non_null(strstr(p->message, "m/empty"));
	assert_non_null(strstr(p->message, "sha256"));
}

static void test_damaged_model(void **state)
{
	struct place *p = *state;
	struct pack *pack;

	assert_int_equal(unlink(p->abc), 0);
	assert_int_equal(file_write_new(p->abc, "abd", 3, 0600), 0);
	assert_int_equal(open_text(p, WHOLE, true, &pack), BM_EPACK);
	assert_non_null(strstr(p->message, "m/abc"));
	assert_non_null(strstr(p->message, "sha256"));
	/* The daemon itself loads no model and does not look. */
	assert_int_equal(open_text(p, WHOLE, false, &pack), 0);
	pack_close(pack);
	assert_int_equal(unlink(p->abc), 0);
	assert_int_equal(open_text(p, WHOLE, true, &pack), BM_EPACK);
	assert_non_null(strstr(p->message, "No such file"));
}

static void test_missing_pack(void **state)
{
	struct place *p = *state;
	struct pack *pack;

	assert_int_equal(pack_open("/nonexistent/pack", false, &pack, p->message), BM_EPACK);
	assert_non_null(strstr(p->message, "/nonexistent/pack"));
	assert_int_equal(pack_open(p->dir, false, &pack, p->message), BM_EPACK);
	assert_non_null(strstr(p->message, "manifest.yaml"));
}

static void test_refusals(void **state)
{
	static const struct {
		const char *from, *to, *says;
	} cases[] = {
		{"name: test-pack", "name: Test", "1: name may have"},
		{"version: 1.2\n", "", "version is missing"},
		{"margin: 2.7", "margin: 0.5", "margin needs a number from 1 to 8"},
		{"height: 128, colour: bgr", "height: 128, colour: grey", "looks at colours"},
		{", margin: 2.7", "", "margin is missing"},
		{"licence: MIT", "license: MIT", "no option \"license\""},
		{"dimension: 128", "dimension: 100", "multiple of 16"},
		{"dimension: 128", "dimension: 2048", "from 16 to 1024"},
		{"dimension: 128", "dimension: 128x", "whole number"},
		{"kind: ultraface", "kind: magic", "cannot be \"magic\""},
		{"file: m/abc", "file: /etc/passwd", "below the pack"},
		{"file: m/abc", "file: ../abc", "below the pack"},
		{"sha256: ba78", "sha256: zz78", "64 hexadecimal"},
		{"sha256: ba78", "sha256: ba7", "64 hexadecimal"},
		{"width: 320", "width: 0", "from 16 to 2048"},
		{"colour: rgb", "colour: blue", "cannot be \"blue\""},
		{"scale: 128", "scale: 0", "scale needs a number"},
		{"confidence: 0.65", "confidence: 65", "from 0 to 1"},
		{"confidence: 0.65", "confidence: nan", "from 0 to 1"},
		{"kind: ultraface", "kind: yunet", "multiples of 32"},
		{LANDMARKS, "", "landmarks is missing"},
		{"kind: points-68", "kind: none", "leave the section out"},
		{EMBEDDING, "embedding: x\n", "embedding needs options"},
		{"width: 112", "width: 128", "112 by 112"},
		{"AADA", "AAD", "in base64"},
		{"AAAAPwAAgD8A", "AAAAPwAA", "in base64"},
		{"AAAAPwAAgD8A", "AAAAPwAAgH8A", "no number"},
		{"reference: 0.8", "reference: 0.5", "at most reference"},
		{"probe: 0.6, ", "", "a gate needs"},
		{"layer: last, ", "", "layer is missing"},
		{"id: cal-1\n", "id: Cal 1\n", "id may have"},
		{"fmr: 1e-2", "fmr: 0.2", "fmr must fall"},
		{"score: 0.2", "score: 0.05", "score must rise"},
		{"fmr: 1e-3", "fmr: 1e-4", "cannot support an fmr of 0.0001: 300000"},
		{"band_mate: 0.7", "band_mate: 0.1", "below band_mate"},
		{"band_mate: 0.7", "band_mate: 7", "from -1 to 1"},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct place *p = *state;

		assert_int_equal(open_changed(p, cases[i].from, cases[i].to), BM_EPACK);
		if (!strstr(p->message, cases[i].says))
			fail_msg("\"%s\" is said of %s", p->message, cases[i].to);
		assert_non_null(strstr(p->message, "manifest.yaml:"));
	}
}

static void test_detector_with_points(void **state)
{
	static const char text[] =
		HEAD "detector: {kind: yunet, file: m/abc, sha256: " SHA_ABC
		     ", width: 320, height: 320,\n"
		     "  colour: bgr, mean: 0, scale: 1, confidence: 0.6, overlap: 0.3}\n" EMBEDDING
			     CALIBRATION;
	struct pack *pack;

	assert_int_equal(open_text(*state, text, true, &pack), 0);
	assert_int_equal(pack->detector_kind, PACK_YUNET);
	assert_int_equal(pack->landmarks_kind, PACK_LANDMARKS_NONE);
	assert_null(pack->landmarks.file);
	pack_close(pack);
}

static float threshold(const struct pack *pack, double fmr)
{
	double smallest;
	float score = -2;

	assert_int_equal(pack_threshold(pack, fmr, &score, &smallest), 0);
	assert_float_equal(smallest, 1e-3, 1e-12);
	return score;
}

static void test_threshold(void **state)
{
	double smallest = 0;
	struct pack *pack;
	float score;

	assert_int_equal(open_text(*state, WHOLE, false, &pack), 0);
	assert_float_equal(threshold(pack, 1), 0.1, 1e-6);
	assert_float_equal(threshold(pack, 0.1), 0.1, 1e-6);
	assert_float_equal(threshold(pack, 0.01), 0.2, 1e-6);
	assert_float_equal(threshold(pack, 0.001), 0.4, 1e-6);
	/* Half way in the logarithm. */
	assert_float_equal(threshold(pack, sqrt(0.01 * 0.001)), 0.3, 1e-6);
	assert_int_equal(pack_threshold(pack, 0.000999, &score, &smallest), BM_EINVAL);
	assert_float_equal(smallest, 1e-3, 1e-12);
	assert_int_equal(pack_threshold(pack, 0, &score, &smallest), BM_EINVAL);
	assert_int_equal(pack_threshold(pack, (double)NAN, &score, &smallest), BM_EINVAL);
	/* And back; beyond the points, theirs. */
	assert_float_equal(pack_fmr(pack, 0.2f), 0.01, 1e-8);
	assert_float_equal(pack_fmr(pack, 0.3f), sqrt(0.01 * 0.001), 1e-8);
	assert_float_equal(pack_fmr(pack, 0.05f), 0.1, 0);
	assert_float_equal(pack_fmr(pack, 0.9f), 0.001, 0);
	pack_close(pack);
}

static void test_gate(void **state)
{
	const struct pack_recognisability *gate;
	struct pack *pack;

	assert_int_equal(open_text(*state, WHOLE, false, &pack), 0);
	gate = &pack->recognisability;
	assert_string_equal(gate->layer, "last");
	assert_int_equal(gate->n_features, 2);
	assert_float_equal(gate->weights[0], 0.5f, 0);
	assert_float_equal(gate->weights[1], 1, 0);
	assert_float_equal(gate->weights[2], -2, 0);
	/* Nothing where a face is certain, all at the least probe, half of it half way. */
	assert_float_equal(pack_uncertainty(pack, 1), 0, 0);
	assert_float_equal(pack_uncertainty(pack, 0.8f), 0.5, 1e-6);
	assert_float_equal(pack_uncertainty(pack, 0.6f), 1, 1e-6);
	assert_float_equal(pack_uncertainty(pack, 0), 1, 1e-6);
	/* One certain side is enough; a reference is at least what one has to be. */
	assert_float_equal(pack_margin(pack, 0.6f, 1), 0, 0);
	assert_float_equal(pack_link_margin(pack, 1, 0.1f), 0, 0);
	assert_float_equal(pack_margin(pack, 0.8f, 0.9f), 0.2 * 0.5 * 0.25, 1e-6);
	assert_float_equal(pack_link_margin(pack, 0.1f, 0.1f), 0.2 * 0.5, 1e-6);
	/* An unreadable face always adds a margin, on either side, and two are out of reach. */
	assert_float_equal(pack_margin(pack, 1, 0.1f), 0.2 * 2.25 / 6, 1e-6);
	assert_float_equal(pack_margin(pack, 0.4f, 0.8f), 0.2 * 1.5 * 0.5, 1e-6);
	assert_float_equal(pack_margin(pack, 0.4f, 0), 0.2 * 1.5, 1e-6);
	assert_true(pack_margin(pack, 0.59f, 0.59f) >= 2);
	/* Of what was enrolled before it was measured nothing more is asked. */
	assert_float_equal(pack_margin(pack, 0.6f, 0), 0, 0);
	assert_float_equal(pack_margin(pack, 0, 0.6f), 0, 0);
	pack_close(pack);
}

/* Two of 128 signed bytes: along the first dimension, and against the second. */
static void test_directions(void **state)
{
	static const float reached[] = {0.5f, 0.7f, 0.9f, 1},
			   limits[] = {1, 0.9f, 0.8002f, 0.8002f};
	char text[512], bytes[344 + 1];
	struct place *p = *state;
	struct pack *pack;

	memset(bytes, 'A', sizeof(bytes) - 1);
	bytes[sizeof(bytes) - 1] = '\0';
	memcpy(bytes, "fw", 2);
	memcpy(bytes + 43 * 4, "gQ", 2);
	memcpy(bytes + sizeof(bytes) - 3, "==", 2);
	assert_int_equal(open_changed(p, "margin: 0.2", "margin: 0.2, directions: \"fwAA\""),
			 BM_EPACK);
	assert_non_null(strstr(p->message, "near, and far above it"));
	snprintf(text, sizeof(text), "margin: 0.2, near: 0.5, far: 0.9, directions: \"%s\"",
		 "fwAA");
	assert_int_equal(open_changed(p, "margin: 0.2", text), BM_EPACK);
	assert_non_null(strstr(p->message, "no multiple of dimension"));
	snprintf(text, sizeof(text), "margin: 0.2, near: 0.5, far: 0.9, directions: \"%s\"", bytes);
	assert_int_equal(open_changed(p, "margin: 0.2", text), 0);
	assert_int_equal(pack_open(p->dir, false, &pack, p->message), 0);
	assert_int_equal(pack->recognisability.n_directions, 2);
	for (size_t i = 0; i < sizeof(reached) / sizeof(reached[0]); i++) {
		const float embedding[128] = {0.6f * reached[i], 0.8f * reached[i]};

		assert_float_equal(pack_limit_recognisability(pack, embedding), limits[i], 1e-5);
	}
	pack_close(pack);
}

/* Base64 of floats, or of signed bytes. */
static const char *base64(const void *data, size_t len)
{
	static char text[8][1024];
	static size_t at;
	char *out = text[at++ % 8];

	assert_true(EVP_EncodeBlock((uint8_t *)out, data, (int)len) < 1024);
	return out;
}

/* What two templates both have of a crowd comes off their score. */
static void test_crowds(void **state)
{
	/* Two crowds: along the first axis by its square, along the other two by direction. */
	static const float one[] = {-0.5f, 0, 2}, two[] = {0, 1, 0, -1, 0};
	float a[128] = {1}, b[128] = {0.8f, 0.6f}, c[128] = {-0.8f, 0.6f},
	      d[128] = {0, 0.8f, -0.6f};
	const float both[] = {0.8f - 0.1f * 0.78f, -0.8f - 0.1f * 0.78f};
	int8_t axis[3][128] = {{100}, {0, 50}, {0, 0, 127}};
	struct place *p = *state;
	char text[4096];
	struct pack *pack;

	snprintf(text, sizeof(text),
		 "crowds:\n  - {source: x, margin: 0.1, weights: \"%s\", axes: \"%s\"}\n"
		 "  - {source: y, margin: 0.2, weights: \"%s\", axes: \"%s\"}\n",
		 base64(one, sizeof(one)), base64(axis[0], 128), base64(two, sizeof(two)),
		 base64(axis[1], 256));
	assert_int_equal(open_changed(p, "calibration:\n", strcat(text, "calibration:\n")), 0);
	assert_int_equal(pack_open(p->dir, false, &pack, p->message), 0);
	assert_int_equal(pack->n_crowds, 2);
	assert_int_equal(pack->n_axes, 3);
	assert_float_equal(pack_score(pack, a, b, 0), both[0], 1e-6);
	assert_float_equal(pack_score(pack, b, a, 0), both[0], 1e-6);
	assert_float_equal(pack_score(pack, a, c, 0), both[1], 1e-6);
	/* 0.6 and 0.8 + 0.6, of which no more than 1 counts. */
	assert_float_equal(pack_score(pack, b, d, 0), 0.48f - 0.2f * 0.6f, 1e-6);
	assert_float_equal(pack_score(pack, d, d, 0), 1 - 0.2f, 1e-6);
	/* What the gate adds to the threshold is not taken off as well. */
	assert_float_equal(pack_score(pack, d, d, 0.05f), 1 - 0.15f, 1e-6);
	assert_float_equal(pack_score(pack, d, d, 0.3f), 1, 1e-6);
	pack_close(pack);
}

static void test_crowds_that_are_refused(void **state)
{
	static const float weights[] = {0, 1, 1, 1, 1};
	static const int8_t axes[256] = {1};
	const char *w = base64(weights, 12), *w2 = base64(weights, 20), *x = base64(axes, 128);
	const struct {
		const char *weights, *axes, *message;
	} cases[] = {
		{w, "AAAA", "no multiple of dimension"},
		{w2, x, "crowd 1 has 1 axes, and weights for 2"},
		{w2, base64(axes, 256), "number 2 of axes is zero"},
		{"AAAA", x, "a constant and two floats an axis"},
		{"AADAfwAAgD8AAIA/", x, "no number"},
	};
	struct place *p = *state;
	char text[2048];

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		snprintf(text, sizeof(text),
			 "crowds: [{source: x, margin: 0.1, weights: \"%s\", axes: \"%s\"}]\n"
			 "calibration:\n",
			 cases[i].weights, cases[i].axes);
		assert_int_equal(open_changed(p, "calibration:\n", text), BM_EPACK);
		if (!strstr(p->message, cases[i].message))
			fail_msg("%s, not %s", p->message, cases[i].message);
	}
	assert_int_equal(open_changed(p, "calibration:\n", "crowds: 3\ncalibration:\n"), BM_EPACK);
	assert_non_null(strstr(p->message, "crowds needs a list"));
}

/* A map alone is what a gate is made from; no template depends on either. */
static void test_pack_without_gate(void **state)
{
	static const char text[] = HEAD DETECTOR LANDMARKS EMBEDDING LIVENESS
		"recognisability: {layer: last}\n" CALIBRATION;
	uint8_t digest[PACK_SHA256_LEN];
	struct pack *pack;

	assert_int_equal(open_text(*state, WHOLE, false, &pack), 0);
	memcpy(digest, pack->digest, sizeof(digest));
	pack_close(pack);
	assert_int_equal(open_text(*state, text, false, &pack), 0);
	assert_memory_equal(digest, pack->digest, sizeof(digest));
	assert_null(pack->recognisability.weights);
	assert_float_equal(pack_margin(pack, 0, 0), 0, 0);
	pack_close(pack);
}

static int open_with_points(struct place *p, const char *points, struct pack **pack)
{
	char text[4096];

	snprintf(text, sizeof(text),
		 HEAD DETECTOR LANDMARKS "%.*s, points: %s}\n" LIVENESS CALIBRATION,
		 (int)strlen(EMBEDDING) - 2, EMBEDDING, points);
	return open_text(p, text, false, pack);
}

static void test_points_are_part_of_the_model(void **state)
{
	char digest[2 * PACK_SHA256_LEN + 1];
	struct pack *packs[3];

	assert_int_equal(open_text(*state, WHOLE, false, &packs[0]), 0);
	assert_int_equal(open_with_points(*state,
					  "[[30, 40], [80, 41], [55, 60], [35, 80], [75, 81]]",
					  &packs[1]),
			 0);
	assert_int_equal(open_with_points(*state,
					  "[[30, 40], [80, 41], [55, 60], [35, 80], [75, 81.5]]",
					  &packs[2]),
			 0);
	assert_float_equal(packs[2]->points.x[1], 80, 0);
	assert_float_equal(packs[2]->points.y[4], 81.5, 0);
	/* Without points, the digest is that of the releases. */
	bytes_to_hex(packs[0]->digest, PACK_SHA256_LEN, digest);
	assert_string_equal(digest,
			    "18c05556aa589a4b8e046bf5c986ede79830b2dda179334da15235d0852442ff");
	for (size_t i = 1; i < 3; i++) {
		assert_memory_not_equal(packs[i]->digest, packs[i - 1]->digest, PACK_SHA256_LEN);
		assert_memory_not_equal(packs[i]->embedding_digest, packs[i - 1]->embedding_digest,
					PACK_SHA256_LEN);
		assert_string_equal(packs[i]->liveness_id, packs[0]->liveness_id);
	}
	for (size_t i = 0; i < 3; i++)
		pack_close(packs[i]);
}

static void test_points_that_are_refused(void **state)
{
	static const char *const cases[][2] = {
		{"arcface", "five pairs"},
		{"[30, 40, 80, 40, 55, 60, 35, 80, 75, 80]", "five pairs"},
		{"[[]]", "five pairs"},
		{"[[30]]", "five pairs"},
		{"[[30, 40], [80, 40], [55, 60], [35, 80]]", "five pairs"},
		{"[[30, 40], [80, 40], [55, 60], [35, 80], [75, 80], [1, 1]]", "five pairs"},
		{"[[30, 40], [80, 40], [55, 60], [35, 80], [75, 80, 1]]", "five pairs"},
		{"[[30, 40], [80, 40], [nan, 60], [35, 80], [75, 80]]", "five pairs"},
		{"[[30, 40], [80, 40], [55, 60], [35, 80], [75, 113]]",
		 "each point must be inside"},
		{"[[80, 40], [30, 40], [55, 60], [35, 80], [75, 80]]", "the order"},
		{"[[30, 40], [80, 40], [55, 60], [75, 80], [35, 80]]", "the order"},
		{"[[35, 80], [75, 80], [55, 60], [30, 40], [80, 40]]", "the order"},
		{"[[0.3, 0.4], [0.8, 0.4], [0.5, 0.6], [0.3, 0.8], [0.7, 0.8]]", "not fractions"},
	};
	struct place *p = *state;
	struct pack *pack;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		assert_int_equal(open_with_points(p, cases[i][0], &pack), BM_EPACK);
		assert_non_null(strstr(p->message, cases[i][1]));
	}
}

static const float some_weight = 1;
static const struct pack protected_pack = {
	.landmarks_kind = PACK_LANDMARKS_68,
	.liveness = {{.model.sha256 = {1}}, {.model.sha256 = {2}}, {.model.sha256 = {3}}},
	.n_liveness = 3,
	.liveness_lenient = 0.27f,
	.recognisability = {.weights = &some_weight, .n_directions = 1},
	.mirror.zoom = 1,
	.overprints.weights = &some_weight,
	.n_crowds = 2,
	.remainders.n = 2,
};

/* `names` has each loss up to its colon. Afterwards, `next` has all protections again. */
static void assert_loses(struct pack *next, const char *names)
{
	char found[PACK_MAX_LOSSES * PACK_LOSS_LEN] = "";
	struct pack_losses losses;

	pack_find_losses(&protected_pack, next, &losses);
	for (size_t i = 0; i < losses.n; i++) {
		assert_true(strlen(losses.texts[i]) < PACK_LOSS_LEN - 1);
		strncat(found, losses.texts[i], strcspn(losses.texts[i], ":") + 1);
	}
	assert_string_equal(found, names);
	*next = protected_pack;
}

static void test_losses(void **state)
{
	struct pack next = {0};
	struct pack_losses losses;

	(void)state;
	pack_find_losses(&next, &protected_pack, &losses);
	assert_int_equal(losses.n, 0);
	assert_loses(&next, "liveness:the recognisability "
			    "check:crowds:overprints:mirror:remainders:landmarks:");
	assert_loses(&next, "");
	next.n_liveness = 1;
	assert_loses(&next, "liveness networks:");
	next.liveness[2] = next.liveness[0];
	assert_loses(&next, "liveness networks:");
	next.liveness[1].margin = 1;
	assert_loses(&next, "liveness networks:");
	next.liveness_lenient = 0.05f;
	assert_loses(&next, "the default liveness threshold:");
	next.n_liveness = 4;
	next.liveness_lenient = 0.5f;
	next.liveness_id[0] = '4';
	assert_loses(&next, "the cameras' liveness thresholds:");
	next.recognisability.weights = NULL;
	assert_loses(&next, "the recognisability check:overprints:");
	next.recognisability.n_directions = 0;
	next.n_crowds = 1;
	assert_loses(&next, "the directions of faults:some crowds:");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_reads_all, setup, teardown),
		cmocka_unit_test_setup_teardown(test_digest_is_of_models_and_feeding, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_digest_is_not_of_liveness, setup, teardown),
		cmocka_unit_test_setup_teardown(test_several_liveness_networks, setup, teardown),
		cmocka_unit_test_setup_teardown(test_damaged_liveness, setup, teardown),
		cmocka_unit_test_setup_teardown(test_damaged_model, setup, teardown),
		cmocka_unit_test_setup_teardown(test_missing_pack, setup, teardown),
		cmocka_unit_test_setup_teardown(test_refusals, setup, teardown),
		cmocka_unit_test_setup_teardown(test_detector_with_points, setup, teardown),
		cmocka_unit_test_setup_teardown(test_gate, setup, teardown),
		cmocka_unit_test_setup_teardown(test_directions, setup, teardown),
		cmocka_unit_test_setup_teardown(test_crowds, setup, teardown),
		cmocka_unit_test_setup_teardown(test_crowds_that_are_refused, setup, teardown),
		cmocka_unit_test_setup_teardown(test_pack_without_gate, setup, teardown),
		cmocka_unit_test_setup_teardown(test_points_are_part_of_the_model, setup, teardown),
		cmocka_unit_test_setup_teardown(test_points_that_are_refused, setup, teardown),
		cmocka_unit_test(test_losses),
		cmocka_unit_test_setup_teardown(test_threshold, setup, teardown),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
