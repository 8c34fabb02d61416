/* The audit log's entry as a function of the request, its probes and the outcome. */
#include "service/core/audit_entry.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/file.h"
#include "service/matching/decide/probe.h"

static const struct pack pack = {
	.version = "1",
	.model = "test/1",
	.dim = 16,
	.landmarks_kind = PACK_LANDMARKS_68,
	.calibration_id = "cal-1",
	.calibration_mates = 1000,
	.calibration_non_mates = 100000,
	.calibration = {{0.1, 0.1f}, {0.01, 0.2f}, {0.001, 0.3f}, {0.0001, 0.4f}},
	.calibration_len = 4,
	.band_stranger = 0.2f,
	.band_mate = 0.7f,
};

static const char policy_text[] = "version: v-7\n"
				  "deployment: test\n"
				  "purposes:\n"
				  "  - name: gate\n"
				  "    legal_basis: test\n"
				  "    classes: [lane]\n"
				  "    operations: [verify]\n    pictures: files\n"
				  "    galleries: [people]\n"
				  "    target_fmr: 0.001\n"
				  "    priority: lane\n";

static const struct rpc rpc = {.path = "/biomatch.v1.Test/Do", .operation = POLICY_VERIFY};

struct fixture {
	struct service service;
	struct policy_ref policy;
	struct service_call call;
};

static int setup(void **state)
{
	struct fixture *f = calloc(1, sizeof(*f));
	char dir[] = "/tmp/biomatch-trail-XXXXXX", path[64], message[POLICY_MESSAGE_LEN] = "";
	uint8_t key[KEYS_MASTER_LEN];
	struct keys *keys;

	assert_non_null(f);
	assert_non_null(mkdtemp(dir));
	memset(key, 7, sizeof(key));
	snprintf(path, sizeof(path), "%s/key", dir);
	assert_int_equal(file_write_new(path, key, sizeof(key), 0600), 0);
	assert_int_equal(keys_open(path, &keys), 0);
	assert_int_equal(unlink(path), 0);
	snprintf(path, sizeof(path), "%s/policy", dir);
	assert_int_equal(file_write_new(path, policy_text, strlen(policy_text), 0600), 0);
	if (policy_open(path, &pack, &f->policy.policy, message))
		fail_msg("%s", message);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(rmdir(dir), 0);
	f->service.options.keys = keys;
	f->service.options.pack = &pack;
	f->call.service = &f->service;
	f->call.pack = &pack;
	f->call.rpc = &rpc;
	f->call.policy = &f->policy;
	f->call.client.uri = (char *)"biomatch://test/a/lane/1";
	arena_init(&f->call.arena, 1 << 20);
	assert_int_equal(policy_decide(f->policy.policy, f->call.client.uri, "gate", POLICY_VERIFY,
				       "people", &f->call.purpose),
			 0);
	f->call.request.purpose = "gate";
	f->call.request.galleries[f->call.request.n_galleries++] = "people";
	*state = f;
	return 0;
}

static int teardown(void **state)
{
	struct fixture *f = *state;

	arena_deinit(&f->call.arena);
	policy_close(f->policy.policy);
	keys_close((struct keys *)(uintptr_t)f->service.options.keys);
	free(f);
	return 0;
}

static const Biomatch__V1__AuditEntry *make(struct fixture *f)
{
	assert_int_equal(audit_entry_make(&f->call), 0);
	return f->call.entry;
}

static void assert_pseudonym(const struct fixture *f, const ProtobufCBinaryData *name,
			     const char *gallery, const char *subject, const char *encounter)
{
	uint8_t expected[KEYS_PSEUDONYM_LEN];

	assert_int_equal(audit_entry_pseudonym(f->service.options.keys, gallery, subject, encounter,
					       expected),
			 0);
	assert_int_equal(name->len, sizeof(expected));
	assert_memory_equal(name->data, expected, sizeof(expected));
}

static void test_nothing_but_the_question(void **state)
{
	const Biomatch__V1__AuditEntry *entry = make(*state);

	assert_string_equal(entry->endpoint, "biomatch://test/a/lane/1");
	assert_string_equal(entry->purpose, "gate");
	assert_string_equal(entry->operation, "biomatch.v1.Test/Do");
	assert_string_equal(entry->policy_version, "v-7");
	assert_string_equal(entry->outcome, "DONE");
	assert_int_equal(entry->n_galleries, 1);
	assert_string_equal(entry->galleries[0], "people");
	assert_int_equal(entry->n_reasons + entry->n_inputs + entry->n_scores + entry->erased, 0);
	assert_int_equal(entry->subject.len + entry->encounter.len, 0);
}

static void test_decision(void **state)
{
	struct fixture *f = *state;
	struct outcome_score scores[] = {{"people", "ada", 0.8f, 0}, {NULL, NULL, 0.1f, 0}};
	const Biomatch__V1__AuditEntry *entry;

	f->call.request.subject = "ada";
	f->call.outcome = (struct outcome){
		.verdict = "REFER",
		.reason = BM_EUNCERTAIN,
		.calibration_id = "cal-1",
		.target_rate = 0.001,
		.threshold = 0.3f,
		.compared = 4,
		.scores = scores,
		.n_scores = 2,
	};
	entry = make(f);
	assert_string_equal(entry->outcome, "REFER");
	assert_int_equal(entry->n_reasons, 1);
	assert_string_equal(entry->reasons[0], bm_error_reason(BM_EUNCERTAIN));
	assert_string_equal(entry->calibration_id, "cal-1");
	assert_int_equal(entry->compared, 4);
	assert_pseudonym(f, &entry->subject, "people", "ada", NULL);
	assert_int_equal(entry->encounter.len, 0);
	assert_int_equal(entry->n_scores, 2);
	assert_float_equal(entry->scores[0]->score, 0.8f, 0);
	assert_pseudonym(f, &entry->scores[0]->subject, "people", "ada", NULL);
	assert_int_equal(entry->scores[1]->subject.len, 0);
}

/* The encounter that was made, or else the one that the request names. */
static void test_encounter(void **state)
{
	struct fixture *f = *state;

	f->call.request.subject = "ada";
	f->call.request.encounter = "asked";
	assert_pseudonym(f, &make(f)->encounter, "people", "ada", "asked");
	f->call.outcome.encounter = "made";
	f->call.outcome.erased = 3;
	assert_pseudonym(f, &make(f)->encounter, "people", "ada", "made");
	assert_int_equal(f->call.entry->erased, 3);
}

/* Of an erasure in a shared log with dated keys, and of nothing else. */
static void test_final(void **state)
{
	static const struct rpc shared = {.path = "/biomatch.v1.Test/Do", .shared = true};
	struct fixture *f = *state;
	int64_t day_s = 86400, now_s = clock_wall_ms() / 1000;

	f->call.rpc = &shared;
	f->call.outcome.erased = 1;
	assert_null(make(f)->final_at);
	f->service.options.final_ms = (uint32_t)day_s * 1000;
	assert_in_range(make(f)->final_at->seconds, now_s + day_s, now_s + 2 * day_s);
	f->call.outcome.erased = 0;
	assert_null(make(f)->final_at);
}

static void test_named_subjects(void **state)
{
	static const char *const subjects[] = {"ada", "bob"};
	struct fixture *f = *state;
	const Biomatch__V1__AuditEntry *entry;

	f->call.request.galleries[f->call.request.n_galleries++] = "others";
	f->call.request.subjects = subjects;
	f->call.request.n_subjects = 2;
	entry = make(f);
	assert_int_equal(entry->n_named_subjects, 4);
	assert_pseudonym(f, &entry->named_subjects[1], "people", "bob", NULL);
	assert_pseudonym(f, &entry->named_subjects[2], "others", "ada", NULL);
}

/* Frames count one by one, and a probe that nobody looked at not at all. */
static void test_probes(void **state)
{
	static const uint8_t hashes[3][AUDIT_HASH_LEN] = {{1}, {2}, {3}};
	struct fixture *f = *state;
	struct face_report live = {.n_faces = 1, .liveness = 0.9f};
	struct face_report attack = {.n_faces = 2, .turned = 90, .liveness = 0.2f};
	struct probe frames[] = {
		{.hash = hashes[0],
		 .report = &live,
		 .liveness = {.result = LIVENESS_LIVE, .score = 0.9f, .threshold = 0.5f}},
		{.hash = hashes[1],
		 .report = &attack,
		 .liveness = {.result = LIVENESS_ATTACK, .score = 0.2f, .threshold = 0.5f}},
	};
	struct probe unseen = {0}, template = {.next = &unseen, .hash = hashes[2]};
	struct probe probe = {
		.next = &template,
		.frames = frames,
		.n_frames = 2,
		.report = &live,
		.liveness = {.result = LIVENESS_LIVE, .score = 0.6f, .threshold = 0.5f}};
	const Biomatch__V1__AuditEntry *entry;
	uint8_t hash[AUDIT_HASH_LEN];

	f->call.request.probes = &probe;
	f->call.request.input = bytes_of_text("matter");
	entry = make(f);
	assert_string_equal(entry->model, "test/1");
	assert_int_equal(entry->n_inputs, 4);
	assert_int_equal(audit_hash(f->call.request.input, hash), 0);
	assert_memory_equal(entry->inputs[0].data, hash, sizeof(hash));
	for (size_t i = 0; i < 3; i++)
		assert_memory_equal(entry->inputs[1 + i].data, hashes[i], AUDIT_HASH_LEN);
	assert_int_equal(entry->n_pictures, 2);
	assert_int_equal(entry->pictures[1]->faces, 2);
	assert_int_equal(entry->pictures[1]->turned, 90);
	/* The entry has the liveness that has decided: that of the whole capture. */
	assert_float_equal(entry->liveness->score, 0.6f, 0);
	assert_float_equal(entry->liveness->threshold, 0.5f, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_nothing_but_the_question, setup, teardown),
		cmocka_unit_test_setup_teardown(test_decision, setup, teardown),
		cmocka_unit_test_setup_teardown(test_encounter, setup, teardown),
		cmocka_unit_test_setup_teardown(test_final, setup, teardown),
		cmocka_unit_test_setup_teardown(test_named_subjects, setup, teardown),
		cmocka_unit_test_setup_teardown(test_probes, setup, teardown),
	};

	return cmocka_run_group_tests_name("trail", tests, NULL, NULL);
}
