/* Retention through the service: what a purpose may not keep any longer is erased by the tick. */
#include "gate.h"

#include "biomatch/v1/admin_service.pb-c.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "service/enrolment/erasures/marking.h"
#include "service/enrolment/register/subject.h"
#include "store/audit/audit.h"
#include "store/db/damage.h"
#include "store/gallery/faces.h"

#define ENROLMENT "/biomatch.v1.EnrolmentService/"
#define MATCHING  "/biomatch.v1.MatchingService/"
#define HOUR      (INT64_C(3600) * 1000)

static void create_gallery(struct loopback *l, const char *name)
{
	Biomatch__V1__CreateGalleryRequest create = BIOMATCH__V1__CREATE_GALLERY_REQUEST__INIT;
	struct exchange x;

	create.purpose = (char *)"office";
	create.request_id = create.name = (char *)(uintptr_t)name;
	exchange_call(l, &x, "/biomatch.v1.AdminService/CreateGallery", LOOPBACK_ADMIN,
		      &create.base, &biomatch__v1__create_gallery_response__descriptor);
	assert_int_equal(x.status, GRPC_OK);
	exchange_close(&x);
}

static int setup(void **state)
{
	if (loopback_setup(state))
		return -1;
	create_gallery(*state, "people");
	return 0;
}

static int teardown(void **state)
{
	clock_shift_wall(0);
	return loopback_teardown(state);
}

struct picture {
	Biomatch__V1__Probe probe;
	Biomatch__V1__Image image;
	uint8_t *data;
};

static void picture_read(struct picture *p)
{
	size_t len;

	biomatch__v1__probe__init(&p->probe);
	biomatch__v1__image__init(&p->image);
	assert_int_equal(file_read("build/samples/people/ada/01.jpg", 1 << 20, &p->data, &len), 0);
	p->image.data = (ProtobufCBinaryData){len, p->data};
	p->probe.kind_case = BIOMATCH__V1__PROBE__KIND_IMAGE;
	p->probe.image = &p->image;
}

/* The time at which the subject's encounter expires, in milliseconds; 0 for never. */
static int64_t expires(struct loopback *l, const char *subject)
{
	Biomatch__V1__GetSubjectRequest get = BIOMATCH__V1__GET_SUBJECT_REQUEST__INIT;
	const Biomatch__V1__GetSubjectResponse *got;
	struct exchange x;
	const Google__Protobuf__Timestamp *at;
	int64_t ms;

	get.purpose = (char *)"gate";
	get.gallery = (char *)"people";
	get.subject_id = (char *)(uintptr_t)subject;
	got = exchange_call(l, &x, ENROLMENT "GetSubject", LOOPBACK_LANE, &get.base,
			    &biomatch__v1__get_subject_response__descriptor);
	assert_non_null(got);
	at = got->encounters[0]->expires_at;
	ms = at ? at->seconds * 1000 + at->nanos / 1000000 : 0;
	exchange_close(&x);
	return ms;
}

/* Keeps the picture under a purpose; returns as expires does. */
static int64_t enrol(struct loopback *l, const char *purpose, const char *subject,
		     int64_t captured_s, int64_t expires_s)
{
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;
	Google__Protobuf__Timestamp captured = GOOGLE__PROTOBUF__TIMESTAMP__INIT, end = captured;
	Biomatch__V1__Encounter encounter = BIOMATCH__V1__ENCOUNTER__INIT;
	struct picture picture;
	struct exchange x;

	picture_read(&picture);
	captured.seconds = captured_s;
	end.seconds = expires_s;
	encounter.captured_at = captured_s ? &captured : NULL;
	encounter.expires_at = expires_s ? &end : NULL;
	encounter.encounter_id = (char *)"1";
	request.purpose = (char *)(uintptr_t)purpose;
	request.request_id = request.subject_id = (char *)(uintptr_t)subject;
	request.gallery = (char *)"people";
	request.encounter = &encounter;
	request.reference = &picture.probe;
	exchange_call(l, &x, ENROLMENT "Enrol", LOOPBACK_LANE, &request.base,
		      &biomatch__v1__enrol_response__descriptor);
	assert_string_equal(x.text, "");
	exchange_close(&x);
	free(picture.data);
	return expires(l, subject);
}

/* What was enrolled since then expires in an hour. */
static void check_hour(int64_t since_s, int64_t expires_ms)
{
	assert_in_range(expires_ms, since_s * 1000 + HOUR, clock_wall_ms() + HOUR);
}

static Biomatch__V1__Reason verify(struct loopback *l, const char *subject)
{
	Biomatch__V1__VerifyRequest request = BIOMATCH__V1__VERIFY_REQUEST__INIT;
	Biomatch__V1__VerifyResponse *response;
	Biomatch__V1__Reason reason;
	struct picture picture;
	struct exchange x;

	picture_read(&picture);
	request.purpose = (char *)"gate";
	request.gallery = (char *)"people";
	request.subject_id = (char *)(uintptr_t)subject;
	request.probe = &picture.probe;
	response = exchange_call(l, &x, MATCHING "Verify", LOOPBACK_LANE, &request.base,
				 &biomatch__v1__verify_response__descriptor);
	assert_non_null(response);
	reason = response->reason;
	exchange_close(&x);
	free(picture.data);
	return reason;
}

static struct gallery_info facts(struct loopback *l)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info info;

	assert_int_equal(gallery_snapshot_open(l->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "people", &info), 0);
	gallery_snapshot_close(snapshot);
	return info;
}

/* Entries of retention in the audit log, and those that name the encounter they erased. */
static unsigned count_entries(struct loopback *l)
{
	struct audit_chain chain = {.next = 1};
	const Biomatch__V1__AuditEntry *entry;
	struct arena arena;
	struct bytes packed;
	struct db_txn txn;
	unsigned n = 0;

	arena_init(&arena, 1 << 20);
	assert_int_equal(db_begin_read(l->db, &txn), 0);
	for (uint64_t at = 1; audit_get(&txn, at, &packed); at++) {
		assert_int_equal(audit_chain_take(&chain, packed, &arena, &entry), 0);
		if (strcmp(entry->operation, "retention") != 0)
			continue;
		n++;
		assert_string_equal(entry->outcome, "DONE");
		assert_string_equal(entry->reasons[0], "REFERENCE_EXPIRED");
		assert_string_equal(entry->galleries[0], "people");
		assert_int_equal(entry->subject.len, KEYS_PSEUDONYM_LEN);
		assert_int_equal(entry->encounter.len, KEYS_PSEUDONYM_LEN);
		assert_int_equal(entry->erased, 1);
	}
	db_abort(&txn);
	arena_deinit(&arena);
	return n;
}

/* Batches follow each other behind whatever is written meanwhile, so each call sees one more done.
 */
static void tick_until(struct loopback *l, uint64_t encounters)
{
	service_tick(l->service);
	while (facts(l).encounters > encounters)
		verify(l, "nobody");
}

static void test_erased_in_time(void **state)
{
	struct loopback *l = *state;
	int64_t now = clock_wall_ms() / 1000;
	char name[32];

	assert_int_equal(enrol(l, "gate", "kept", 0, 0), 0);
	assert_int_equal(enrol(l, "gate", "asked", 0, now + 7200), (now + 7200) * 1000);
	for (int i = 0; i < 19; i++) {
		snprintf(name, sizeof(name), "visitor-%d", i);
		check_hour(now, enrol(l, "visit", name, 0, 0));
	}
	service_tick(l->service);
	assert_int_equal(verify(l, "visitor-0"), 0);
	clock_shift_wall(HOUR + 200000);
	assert_int_equal(verify(l, "visitor-0"), BIOMATCH__V1__REASON__REASON_REFERENCE_EXPIRED);
	tick_until(l, 2);
	assert_int_equal(facts(l).encounters, 2);
	assert_int_equal(facts(l).subjects, 2);
	assert_int_equal(count_entries(l), 19);
	assert_int_equal(verify(l, "visitor-0"), BIOMATCH__V1__REASON__REASON_REFERENCE_EXPIRED);
	assert_int_equal(verify(l, "nobody"), BIOMATCH__V1__REASON__REASON_NO_REFERENCE);
	clock_shift_wall(2 * HOUR + 200000);
	tick_until(l, 1);
	assert_int_equal(verify(l, "asked"), BIOMATCH__V1__REASON__REASON_REFERENCE_EXPIRED);
	assert_int_equal(verify(l, "kept"), 0);
	/* With the mark goes the last that was known of them. */
	clock_shift_wall(3 * HOUR + GALLERY_MARK_MS);
	service_tick(l->service);
	assert_int_equal(verify(l, "nobody"), BIOMATCH__V1__REASON__REASON_NO_REFERENCE);
	assert_int_equal(verify(l, "visitor-0"), BIOMATCH__V1__REASON__REASON_NO_REFERENCE);
	assert_int_equal(count_entries(l), 20);
}

/* A hundred whose marks go half an hour from now. */
static void put_marks(struct loopback *l, struct db_txn *txn)
{
	struct gallery_change change = {.gallery = "people",
					.dim = l->pack->dim,
					.digest = l->pack->digest,
					.encounter = {.id = "e"},
					.now_ms = clock_wall_ms() - GALLERY_MARK_MS + HOUR / 2};
	float *face = calloc(l->pack->dim, sizeof(*face));
	struct gallery_outcome outcome;
	char name[32];

	assert_non_null(face);
	face[0] = 1;
	change.embedding = face;
	change.subject = name;
	for (int i = 0; i < 100; i++) {
		snprintf(name, sizeof(name), "former-%d", i);
		change.kind = GALLERY_PUT;
		assert_int_equal(gallery_apply(l->store, txn, &change, &outcome), 0);
		change.kind = GALLERY_EXPIRE;
		assert_int_equal(gallery_apply(l->store, txn, &change, &outcome), 0);
	}
	free(face);
}

static uint32_t run_retention(struct loopback *l, const char *request_id, bool *more)
{
	Biomatch__V1__RunRetentionRequest request = BIOMATCH__V1__RUN_RETENTION_REQUEST__INIT;
	const Biomatch__V1__RunRetentionResponse *reply;
	struct exchange x;
	uint32_t erased;

	request.purpose = (char *)"office";
	request.request_id = (char *)(uintptr_t)request_id;
	reply = exchange_call(l, &x, "/biomatch.v1.AdminService/RunRetention", LOOPBACK_ADMIN,
			      &request.base, &biomatch__v1__run_retention_response__descriptor);
	assert_non_null(reply);
	erased = reply->erased;
	*more = reply->more;
	exchange_close(&x);
	return erased;
}

/* Expired encounters are erased even behind many marks, and RunRetention reports that more is left.
 */
static void test_behind_many_marks(void **state)
{
	struct loopback *l = *state;
	bool more;

	write_store(l, put_marks);
	enrol(l, "visit", "visitor", 0, 0);
	clock_shift_wall(HOUR + 200000);
	assert_int_equal(run_retention(l, "1", &more), 0);
	assert_true(more);
	assert_int_equal(run_retention(l, "2", &more), 1);
	assert_false(more);

	write_store(l, put_marks);
	enrol(l, "visit", "guest", 0, 0);
	clock_shift_wall(2 * HOUR + 400000);
	tick_until(l, 0);
}

/* A purpose may ask for less than it may keep, not for more, counted from the capture. */
static void test_no_longer_than_allowed(void **state)
{
	struct loopback *l = *state;
	int64_t now = clock_wall_ms() / 1000;

	assert_int_equal(enrol(l, "visit", "sooner", 0, now + 600), (now + 600) * 1000);
	check_hour(now, enrol(l, "visit", "later", 0, now + 864000));
	assert_int_equal(enrol(l, "visit", "taken before", now - 1800, 0), (now + 1800) * 1000);
	check_hour(now, enrol(l, "visit", "clock ahead", now + 240, 0));
}

/* Changes the times of a visitor's encounter; the reason why not. */
static void update(struct loopback *l, const char *request_id, int64_t captured_s,
		   int64_t expires_s, const char *reason)
{
	Biomatch__V1__UpdateEncounterRequest request = BIOMATCH__V1__UPDATE_ENCOUNTER_REQUEST__INIT;
	Google__Protobuf__Timestamp captured = GOOGLE__PROTOBUF__TIMESTAMP__INIT, end = captured;
	Biomatch__V1__Encounter encounter = BIOMATCH__V1__ENCOUNTER__INIT;
	struct exchange x;

	captured.seconds = captured_s;
	end.seconds = expires_s;
	encounter.encounter_id = (char *)"1";
	encounter.captured_at = captured_s ? &captured : NULL;
	encounter.expires_at = expires_s ? &end : NULL;
	request.purpose = (char *)"visit";
	request.request_id = (char *)(uintptr_t)request_id;
	request.gallery = (char *)"people";
	request.subject_id = (char *)"visitor";
	request.encounter = &encounter;
	exchange_call(l, &x, ENROLMENT "UpdateEncounter", LOOPBACK_LANE, &request.base,
		      &biomatch__v1__update_encounter_response__descriptor);
	assert_string_equal(x.reason, reason);
	exchange_close(&x);
}

/* A capture that is said to be of today keeps nobody from expiring. */
static void test_no_longer_by_update(void **state)
{
	struct loopback *l = *state;
	int64_t now = clock_wall_ms() / 1000, until = enrol(l, "visit", "visitor", 0, 0);

	check_hour(now, until);
	clock_shift_wall(HOUR / 2);
	update(l, "1", now + 1800, 0, "");
	update(l, "2", now + 1800, now + 864000, "");
	assert_int_equal(expires(l, "visitor"), until);
	clock_shift_wall(HOUR + 200000);
	update(l, "3", 0, now + 864000, "REFERENCE_EXPIRED");
}

static void test_not_what_is_over_already(void **state)
{
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;
	Biomatch__V1__Encounter encounter = BIOMATCH__V1__ENCOUNTER__INIT;
	Google__Protobuf__Timestamp captured = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	struct loopback *l = *state;
	struct picture picture;
	struct exchange x;

	picture_read(&picture);
	captured.seconds = clock_wall_ms() / 1000 - 3601;
	encounter.captured_at = &captured;
	request.purpose = (char *)"visit";
	request.request_id = request.subject_id = (char *)"old";
	request.gallery = (char *)"people";
	request.encounter = &encounter;
	request.reference = &picture.probe;
	exchange_call(l, &x, ENROLMENT "Enrol", LOOPBACK_LANE, &request.base,
		      &biomatch__v1__enrol_response__descriptor);
	assert_string_equal(x.reason, "INVALID_ARGUMENT");
	assert_string_equal(x.field, "encounter.expires_at");
	exchange_close(&x);
	free(picture.data);
}

/* Moves the last entry of a table to the gallery with the next id, which stands `at` in its key. */
static void misplace(struct db_txn *txn, enum db_table table, size_t at)
{
	struct bytes key, value;
	struct db_cursor cursor;
	uint8_t moved[512], copy[4096];
	size_t key_len, len;

	db_cursor_open(txn, table, &cursor);
	assert_true(db_cursor_last(&cursor, &key, &value));
	key_len = key.len;
	len = value.len;
	assert_true(key_len <= sizeof(moved) && len <= sizeof(copy));
	memcpy(moved, key.data, key_len);
	memcpy(copy, value.data, len);
	moved[at + 3]++;
	db_cursor_delete(&cursor);
	db_cursor_close(&cursor);
	db_put(txn, table, (struct bytes){moved, key_len}, (struct bytes){copy, len});
}

/* The order of expiry finds the subject, and the subject's own gallery does not, as after damage.
 */
static void misplace_subject(struct loopback *l, struct db_txn *txn)
{
	(void)l;
	misplace(txn, DB_SUBJECTS, 0);
	misplace(txn, DB_EXPIRY, sizeof(int64_t));
}

static uint64_t jobs(struct loopback *l)
{
	struct writer_stat stat;

	writer_stat(l->writer, &stat);
	return stat.jobs;
}

/* Somebody who has expired and is not where the order says is a fault: it is counted, and
 * costs the writer no job with each tick. */
static void test_damage_is_not_success(void **state)
{
	struct loopback *l = *state;
	uint64_t before, damaged;

	/* Otherwise the first tick starts this job, which writes once on a thread of its own. */
	jobs_flush(writer_jobs(l->writer), &marking_job);
	create_gallery(l, "others");
	enrol(l, "visit", "visitor", 0, 0);
	write_store(l, misplace_subject);
	clock_shift_wall(HOUR + 200000);
	before = jobs(l);
	service_tick(l->service);
	write_store(l, NULL);
	service_tick(l->service);
	write_store(l, NULL);
	assert_int_equal(jobs(l), before + 2);
	assert_int_equal(damage_count(l->db, &damaged), 0);
	assert_true(damaged > 0);
}

/* The newest reference would stay so until its time has come. */
static void test_not_of_the_future(void **state)
{
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;
	Biomatch__V1__Encounter encounter = BIOMATCH__V1__ENCOUNTER__INIT;
	Google__Protobuf__Timestamp captured = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	struct picture picture;
	struct exchange x;

	picture_read(&picture);
	captured.seconds = clock_wall_ms() / 1000 + 600;
	encounter.captured_at = &captured;
	request.purpose = (char *)"gate";
	request.request_id = request.subject_id = (char *)"of tomorrow";
	request.gallery = (char *)"people";
	request.encounter = &encounter;
	request.reference = &picture.probe;
	exchange_call(*state, &x, ENROLMENT "Enrol", LOOPBACK_LANE, &request.base,
		      &biomatch__v1__enrol_response__descriptor);
	assert_string_equal(x.reason, "INVALID_ARGUMENT");
	assert_string_equal(x.field, "encounter.captured_at");
	exchange_close(&x);
	free(picture.data);
}

/* Those who registered long ago are there, too, with their time as it was. */
static void test_taken_before_1970(void **state)
{
	const int64_t then = -157766400; /* 1965-01-01 */
	Biomatch__V1__GetSubjectRequest get = BIOMATCH__V1__GET_SUBJECT_REQUEST__INIT;
	Biomatch__V1__GetSubjectResponse *got;
	struct exchange x;

	assert_int_equal(enrol(*state, "gate", "elder", then, 0), 0);
	get.purpose = (char *)"gate";
	get.gallery = (char *)"people";
	get.subject_id = (char *)"elder";
	got = exchange_call(*state, &x, ENROLMENT "GetSubject", LOOPBACK_LANE, &get.base,
			    &biomatch__v1__get_subject_response__descriptor);
	assert_non_null(got);
	assert_int_equal(got->encounters[0]->captured_at->seconds, then);
	exchange_close(&x);
}

static atomic_uint trials, face_reads;
__typeof__(db_begin_nested) __real_db_begin_nested, __wrap_db_begin_nested;
__typeof__(gallery_faces) __real_gallery_faces, __wrap_gallery_faces;

/* The writer itself nests each job once. */
int __wrap_db_begin_nested(struct db_txn *parent, struct db_txn *txn)
{
	trials += parent->parent != NULL;
	return __real_db_begin_nested(parent, txn);
}

int __wrap_gallery_faces(struct gallery_store *store, struct db_txn *txn, const char *gallery,
			 const char *subject, struct arena *arena, struct gallery_faces *out)
{
	face_reads++;
	return __real_gallery_faces(store, txn, gallery, subject, arena, out);
}

static void test_sound_store_needs_no_trial(void **state)
{
	bool more;

	enrol(*state, "visit", "visitor", 0, 0);
	clock_shift_wall(2 * HOUR);
	trials = 0;
	run_retention(*state, "run", &more);
	assert_int_equal(facts(*state).encounters, 0);
	assert_int_equal(trials, 0);
}

static void test_plain_erasure_reads_no_face(void **state)
{
	Biomatch__V1__DeleteEncounterRequest request = BIOMATCH__V1__DELETE_ENCOUNTER_REQUEST__INIT;
	struct exchange x;

	enrol(*state, "gate", "ada", 0, 0);
	request.purpose = (char *)"gate";
	request.gallery = (char *)"people";
	request.subject_id = (char *)"ada";
	request.request_id = request.encounter_id = (char *)"1";
	face_reads = 0;
	exchange_call(*state, &x, ENROLMENT "DeleteEncounter", LOOPBACK_LANE, &request.base,
		      &biomatch__v1__delete_encounter_response__descriptor);
	exchange_close(&x);
	assert_int_equal(facts(*state).encounters, 0);
	assert_int_equal(face_reads, 0);
}

static void test_lack_of_memory_hides_no_expiry(void **state)
{
	struct gallery_encounter stored = {.expires_ms = HOUR};
	const struct gallery_subject subject = {.n = 1, .encounters = &stored};
	struct service_call call = {.pack = ((struct loopback *)*state)->pack};
	int error = BM_ENOMEM;

	for (size_t limit = 1; error == BM_ENOMEM; limit++) {
		Biomatch__V1__Encounter **shown;
		size_t n;

		arena_init(&call.arena, limit);
		error = encounters_to_wire(&call, &subject, &shown, &n);
		if (!error)
			assert_non_null(shown[0]->expires_at);
		arena_deinit(&call.arena);
	}
	assert_int_equal(error, 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(test_erased_in_time),
		TEST(test_no_longer_than_allowed),
		TEST(test_not_what_is_over_already),
		TEST(test_not_of_the_future),
		TEST(test_taken_before_1970),
		TEST(test_damage_is_not_success),
		TEST(test_behind_many_marks),
		TEST(test_no_longer_by_update),
		TEST(test_sound_store_needs_no_trial),
		TEST(test_plain_erasure_reads_no_face),
		TEST(test_lack_of_memory_hides_no_expiry),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("retention", tests, NULL, NULL);
}
