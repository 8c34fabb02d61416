/* Two models at once: whose template, threshold and word it is that a call is decided by. */
#include "forged.h"
#include "gate.h"
#include "photograph.h"

#include "biomatch/v1/admin_service.pb-c.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "service/matching/strictness/measurement.h"
#include "store/gallery/gallery.h"

#define ADMIN    "/biomatch.v1.AdminService/"
#define MATCHING "/biomatch.v1.MatchingService/"

/* Both models know ada by the photograph. */
static void plant_ada(struct db_txn *txn, void *photo)
{
	change(photo, txn, GALLERY_CREATE, NULL, 0);
	change(photo, txn, GALLERY_STAGE_MODEL, NULL, 0);
	change(photo, txn, GALLERY_PUT, "ada", 1);
	change(photo, txn, GALLERY_STAGE, "ada", 1);
}

static void let_second_decide(struct photograph *photo)
{
	loopback_write(photo->l, cut_over, photo);
	service_tick(photo->l->service);
	while (!verify_photograph(photo, "gate", "ada", NULL))
		;
}

/* Bob's later reference has no template of the second model. */
static void plant_bob(struct db_txn *txn, void *ctx)
{
	struct photograph *photo = ctx;

	photo->encounter = "former";
	photo->captured_ms = 1000;
	change(photo, txn, GALLERY_PUT, "bob", 1);
	change(photo, txn, GALLERY_STAGE, "bob", 1);
	photo->encounter = "latest";
	photo->captured_ms = 2000;
	change(photo, txn, GALLERY_PUT, "bob", 0);
}

/* The purpose compares with the latest reference alone, whoever decides. */
static void check_latest_reference(struct photograph *photo)
{
	loopback_write(photo->l, plant_bob, photo);
	assert_false(verify_photograph(photo, "coarse", "bob", NULL));
}

/* A gallery that was never measured is searched by the calibration of the model that decides. */
static void check_threshold_of_search(struct photograph *photo)
{
	Biomatch__V1__IdentifyRequest request = BIOMATCH__V1__IDENTIFY_REQUEST__INIT;
	const Biomatch__V1__IdentifyResponse *reply;
	char *galleries[] = {(char *)"people"};
	struct exchange x;
	double smallest;
	float threshold;

	request.purpose = (char *)"strict";
	request.galleries = galleries;
	request.n_galleries = 1;
	request.probe = &photo->probe;
	reply = exchange_call(photo->l, &x, MATCHING "Identify", LOOPBACK_LANE, &request.base,
			      &biomatch__v1__identify_response__descriptor);
	assert_non_null(reply);
	assert_string_equal(reply->basis->model, photo->second.model);
	assert_int_equal(reply->n_candidates, 1);
	assert_int_equal(pack_threshold(&photo->second, 0.05, &threshold, &smallest), 0);
	assert_true(reply->candidates[0]->raw->threshold >= threshold);
	exchange_close(&x);
}

/* A face that the second model cannot read is the first one's to decide. */
static void check_unreadable(struct photograph *photo)
{
	service_close(photo->l->service);
	photo->second.recognisability.probe = 1.5f;
	loopback_service_open(photo->l, 64);
	assert_false(verify_photograph(photo, "gate", "ada", NULL));
}

static void test_second_decides(void **state)
{
	static struct photograph photo;

	open_two_models(*state, &photo, plant_ada);
	let_second_decide(&photo);
	check_threshold_of_search(&photo);
	check_latest_reference(&photo);
	check_unreadable(&photo);
	free(photo.data);
}

static struct photograph *staging;

static void stage(struct loopback *l, struct db_txn *txn)
{
	(void)l;
	change(staging, txn, GALLERY_STAGE_MODEL, NULL, 0);
}

/* A call that waits for the writer while that makes another change. */
static void call_behind(struct loopback *l, struct exchange *x, const char *path,
			const char *endpoint, const ProtobufCMessage *request,
			void (*other)(struct loopback *l, struct db_txn *txn))
{
	struct gate gate;

	gate_close(l, &gate);
	gate.last_change = other;
	exchange_open(l, x, path, endpoint, CLOCK_FOREVER);
	exchange_message(x, request);
	service_call_half_close(x->call);
	while (!waiting(l))
		sched_yield();
	gate_open(&gate);
	exchange_wait_finished(x);
}

/* Nobody cuts over alone by asking just before the model is staged. */
static void check_cut_over_takes_two(struct photograph *photo)
{
	Biomatch__V1__CutOverModelRequest request = BIOMATCH__V1__CUT_OVER_MODEL_REQUEST__INIT;
	struct gallery_snapshot *snapshot;
	struct loopback *l = photo->l;
	struct gallery_models models;
	struct exchange x;

	staging = photo;
	request.purpose = (char *)"office";
	request.request_id = (char *)"alone";
	request.officer = (char *)"Chan Tai Man";
	request.model = (char *)(uintptr_t)photo->second.model;
	request.coverage = 100;
	call_behind(l, &x, ADMIN "CutOverModel", LOOPBACK_ADMIN, &request.base, stage);
	assert_string_equal(x.reason, "MODEL_NOT_STAGED");
	exchange_close(&x);
	assert_int_equal(gallery_snapshot_open(l->store, &snapshot), 0);
	assert_int_equal(gallery_models(snapshot, &models), 0);
	gallery_snapshot_close(snapshot);
	assert_int_equal(models.state, GALLERY_MODEL_STAGED);
}

static void drop_first(struct loopback *l, struct db_txn *txn)
{
	struct gallery_change change = {.kind = GALLERY_DROP_MODEL, .digest = l->pack->digest};
	struct gallery_outcome outcome;

	assert_int_equal(gallery_apply(l->store, txn, &change, &outcome), 0);
}

/* What the log calls refused stays so, even if the next model would have taken it. */
static void test_refused_once(void **state)
{
	static struct photograph photo;
	Biomatch__V1__VerifyRequest request = BIOMATCH__V1__VERIFY_REQUEST__INIT;
	struct loopback *l = *state, next;
	struct forged forged;
	struct exchange x;

	open_two_models(l, &photo, plant_ada);
	let_second_decide(&photo);
	next = *l;
	next.pack = &photo.second;
	forge(&next, &forged, photo.face);
	request.purpose = (char *)"gate";
	request.gallery = (char *)"people";
	request.subject_id = (char *)"ada";
	request.probe = &forged.probe;
	call_behind(l, &x, MATCHING "Verify", LOOPBACK_LANE, &request.base, drop_first);
	assert_string_equal(x.reason, "TEMPLATE_MODEL");
	exchange_close(&x);
	exchange_call(l, &x, MATCHING "Verify", LOOPBACK_LANE, &request.base,
		      &biomatch__v1__verify_response__descriptor);
	assert_int_equal(x.status, GRPC_OK);
	exchange_close(&x);
	free(photo.data);
}

/* To the first model cid is alike enough for the gate, but not for the strictest purpose. */
static void plant_cid(struct db_txn *txn, void *ctx)
{
	struct photograph *photo = ctx;

	change(photo, txn, GALLERY_CREATE, NULL, 0);
	change(photo, txn, GALLERY_PUT, "cid", between(photo->l->pack, 1e-3, 1e-4));
	change(photo, txn, GALLERY_PUT, "ada", 1);
}

static bool wants_staged(struct loopback *l, const char *subject)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	bool wants;

	assert_int_equal(gallery_snapshot_open(l->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "people", &gallery), 0);
	wants = gallery_wants_staged(snapshot, &gallery, subject, "e");
	gallery_snapshot_close(snapshot);
	return wants;
}

/* Whom a lenient purpose takes for somebody does not become their reference for all others. */
static void check_reference_of_lenient_match(struct photograph *photo)
{
	verify_photograph(photo, "gate", "cid", NULL);
	verify_photograph(photo, "gate", "ada", NULL);
	while (wants_staged(photo->l, "ada"))
		sched_yield();
	assert_true(wants_staged(photo->l, "cid"));
}

/* A stored picture is converted, even if the second model would not have admitted it. */
static void check_poor_reference(struct photograph *photo)
{
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;
	Biomatch__V1__Encounter facts = BIOMATCH__V1__ENCOUNTER__INIT;
	struct exchange x;

	service_close(photo->l->service);
	photo->second.recognisability.reference = 1.5f;
	loopback_service_open(photo->l, 64);
	request.purpose = (char *)"gate";
	request.gallery = (char *)"people";
	request.subject_id = (char *)"poor";
	request.encounter = &facts;
	facts.encounter_id = (char *)"e";
	request.reference = &photo->probe;
	assert_non_null(exchange_call(photo->l, &x, "/biomatch.v1.EnrolmentService/Enrol",
				      LOOPBACK_LANE, &request.base,
				      &biomatch__v1__enrol_response__descriptor));
	exchange_close(&x);
	while (wants_staged(photo->l, "poor"))
		loopback_tick(photo->l);
}

static void test_beginning(void **state)
{
	static struct photograph photo;
	struct loopback *l = *state;

	open_two_models(l, &photo, plant_cid);
	check_cut_over_takes_two(&photo);
	service_tick(l->service);
	check_reference_of_lenient_match(&photo);
	check_poor_reference(&photo);
	free(photo.data);
}

#define STRANGERS 400

/* Ada is a stranger here. No model knows the photograph. */
static void plant_strangers(struct db_txn *txn, void *ctx)
{
	const struct gallery_change others = {.kind = GALLERY_CREATE, .gallery = "others"};
	struct photograph *photo = ctx;
	struct gallery_outcome outcome;
	char name[16] = "ada";

	assert_int_equal(gallery_apply(photo->l->store, txn, &others, &outcome), 0);
	change(photo, txn, GALLERY_CREATE, NULL, 0);
	change(photo, txn, GALLERY_STAGE_MODEL, NULL, 0);
	for (int i = 0; i < STRANGERS; i++) {
		change(photo, txn, GALLERY_PUT, name, 0);
		snprintf(name, sizeof(name), "s%d", i);
	}
	change(photo, txn, GALLERY_STAGE, "ada", 0);
	cut_over(txn, photo);
}

/* Only the second model sees that "new" is the photograph's person, and that "cleared" is not. */
static void plant_newcomers(struct loopback *l, struct db_txn *txn)
{
	(void)l;
	change(staging, txn, GALLERY_PUT, "old", 1);
	change(staging, txn, GALLERY_PUT, "new", 0);
	change(staging, txn, GALLERY_STAGE, "new", 0.95f);
	change(staging, txn, GALLERY_PUT, "cleared", 0.99f);
	change(staging, txn, GALLERY_STAGE, "cleared", 0);
}

/* Each model is as strict as for all references, so their rates add up to the target of "gate". */
static void check_old_and_new(const struct photograph *photo, Biomatch__V1__Candidate *const *found,
			      size_t n, uint64_t references)
{
	const struct pack *packs[] = {photo->l->pack, &photo->second};

	assert_int_equal(n, 2);
	for (size_t i = 0; i < 2; i++) {
		double smallest;
		float threshold;

		assert_string_equal(found[i]->subject_id, i ? "new" : "old");
		assert_string_equal(found[i]->model, packs[i]->model);
		assert_int_equal(pack_threshold(packs[i], policy_search_fmr(0.1, references),
						&threshold, &smallest),
				 0);
		assert_true(found[i]->raw->threshold >= threshold);
	}
}

static struct exchange enrolment;

/* A round whose commit the shared log has lost is undone, and its jobs run again. */
static void undo_enrolment(struct loopback *l, struct db_txn *txn)
{
	struct writer_job *job = &enrolment.call->job;
	struct db_txn lost;

	assert_int_equal(db_begin_nested(txn, &lost), 0);
	change(staging, &lost, GALLERY_PUT, "lost", 0);
	change(staging, &lost, GALLERY_STAGE, "lost", 0);
	assert_int_equal(job->apply(job, l->store, &lost), 0);
	db_abort(&lost);
	plant_newcomers(l, txn);
}

/* The other change comes between the enrolment's search and its write. */
static const Biomatch__V1__EnrolResponse *
enrol_after(struct photograph *photo, void (*other)(struct loopback *l, struct db_txn *txn))
{
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;
	struct exchange *x = &enrolment;
	ProtobufCMessage *message;

	request.purpose = (char *)"gate";
	request.gallery = (char *)"people";
	request.subject_id = (char *)"applicant";
	request.reference = &photo->probe;
	request.refuse_duplicates = true;
	call_behind(photo->l, x, "/biomatch.v1.EnrolmentService/Enrol", LOOPBACK_LANE,
		    &request.base, other);
	assert_int_equal(x->status, GRPC_OK);
	assert_int_equal(wire_unpack(&biomatch__v1__enrol_response__descriptor, &x->arena,
				     (struct bytes){x->data, x->len}, &message),
			 0);
	return (const void *)message;
}

static void check_late_search(struct photograph *photo)
{
	const Biomatch__V1__EnrolResponse *reply = enrol_after(photo, undo_enrolment);

	check_old_and_new(photo, reply->candidates, reply->n_candidates, STRANGERS);
	exchange_close(&enrolment);
}

static void drop_second(struct loopback *l, struct db_txn *txn)
{
	const struct gallery_change drop = {.kind = GALLERY_DROP_MODEL};
	const struct gallery_change back = {.kind = GALLERY_ROLL_BACK};
	struct gallery_outcome outcome;

	change(staging, txn, GALLERY_PUT, "late", 0.99f);
	change(staging, txn, GALLERY_STAGE, "late", 0);
	assert_int_equal(gallery_apply(l->store, txn, &back, &outcome), 0);
	assert_int_equal(gallery_apply(l->store, txn, &drop, &outcome), 0);
}

/* The writer searches only the newcomer, so ada stays the second model's candidate. */
static void test_dropped_during_enrolment(void **state)
{
	static struct photograph photo;
	const Biomatch__V1__EnrolResponse *reply;

	staging = &photo;
	open_two_models(*state, &photo, plant_ada);
	let_second_decide(&photo);
	reply = enrol_after(&photo, drop_second);
	assert_int_equal(reply->n_candidates, 2);
	for (size_t i = 0; i < 2; i++)
		assert_string_equal(reply->candidates[i]->model,
				    strcmp(reply->candidates[i]->subject_id, "ada")
					    ? photo.l->pack->model
					    : photo.second.model);
	exchange_close(&enrolment);
	free(photo.data);
}

static const Biomatch__V1__IdentifyResponse *search_both(struct photograph *photo,
							 struct exchange *x, const char *purpose,
							 Biomatch__V1__IdentifyFilter *filter)
{
	Biomatch__V1__IdentifyRequest request = BIOMATCH__V1__IDENTIFY_REQUEST__INIT;
	char *galleries[] = {(char *)"people", (char *)"others"};
	const Biomatch__V1__IdentifyResponse *reply;

	request.purpose = (char *)(uintptr_t)purpose;
	request.galleries = galleries;
	request.n_galleries = 2;
	request.probe = &photo->probe;
	request.filter = filter;
	reply = exchange_call(photo->l, x, MATCHING "Identify", LOOPBACK_LANE, &request.base,
			      &biomatch__v1__identify_response__descriptor);
	assert_non_null(reply);
	return reply;
}

static void check_each_reference_once(struct photograph *photo, bool is_named)
{
	Biomatch__V1__IdentifyFilter filter = BIOMATCH__V1__IDENTIFY_FILTER__INIT;
	char *ids[] = {(char *)"old", (char *)"new", (char *)"cleared"};
	const Biomatch__V1__IdentifyResponse *reply;
	struct exchange x;

	filter.subject_ids = ids;
	filter.n_subject_ids = is_named ? 3 : 0;
	reply = search_both(photo, &x, "gate", &filter);
	assert_int_equal(reply->basis->compared, is_named ? 3 : STRANGERS + 3);
	check_old_and_new(photo, reply->candidates, reply->n_candidates, reply->basis->compared);
	exchange_close(&x);
}

static void check_list_in_pages(struct loopback *l)
{
	Biomatch__V1__GetModelsRequest request = BIOMATCH__V1__GET_MODELS_REQUEST__INIT;
	size_t listed = 0, pages = 0;
	char token[128] = "";
	struct exchange x;

	request.purpose = (char *)"office";
	request.unconverted_in = (char *)"people";
	request.page_token = token;
	for (; !pages || *token; pages++) {
		const Biomatch__V1__GetModelsResponse *page =
			exchange_call(l, &x, ADMIN "GetModels", LOOPBACK_ADMIN, &request.base,
				      &biomatch__v1__get_models_response__descriptor);

		assert_non_null(page);
		listed += page->n_unconverted;
		snprintf(token, sizeof(token), "%s", page->next_page_token);
		exchange_close(&x);
	}
	assert_true(pages > 1);
	assert_int_equal(listed, STRANGERS);
	request.purpose = (char *)"branch";
	exchange_call(l, &x, ADMIN "GetModels", LOOPBACK_ADMIN, &request.base,
		      &biomatch__v1__get_models_response__descriptor);
	assert_int_equal(x.status, GRPC_PERMISSION_DENIED);
	exchange_close(&x);
}

/* Stores a measurement in which every stranger has the same score. */
static void plant_measurement(struct loopback *l, struct db_txn *txn, const struct pack *pack,
			      float score)
{
	Biomatch__Node__V1__Measurement measured = BIOMATCH__NODE__V1__MEASUREMENT__INIT;
	float strangers[STRANGERS];
	struct gallery_info gallery;
	struct arena arena;

	arena_init(&arena, 1 << 20);
	assert_int_equal(
		gallery_find(gallery_snapshot_of(l->store, txn, &arena), "people", &gallery), 0);
	arena_deinit(&arena);
	for (size_t i = 0; i < STRANGERS; i++)
		strangers[i] = score;
	measured.gallery = gallery.name;
	measured.created_ms = gallery.created_ms;
	measured.digest =
		(ProtobufCBinaryData){PACK_SHA256_LEN, (uint8_t *)(uintptr_t)pack->digest};
	measured.measured_ms = clock_wall_ms();
	measured.references = measured.probes = STRANGERS;
	measured.strangers = (ProtobufCBinaryData){sizeof(strangers), (uint8_t *)strangers};
	assert_int_equal(measurement_write(l->service, txn, gallery.id, &measured), 0);
}

static void convert_all_and_measure_first(struct loopback *l, struct db_txn *txn)
{
	char name[16] = "old";

	for (int i = 0; i < STRANGERS; i++) {
		change(staging, txn, GALLERY_STAGE, name, 0);
		snprintf(name, sizeof(name), "s%d", i);
	}
	plant_measurement(l, txn, l->pack, 0.8f);
}

static void measure_second(struct loopback *l, struct db_txn *txn)
{
	plant_measurement(l, txn, &staging->second, 0.85f);
}

static void check_measured_search(struct photograph *photo, const char *subject, float threshold)
{
	struct exchange x;
	const Biomatch__V1__IdentifyResponse *reply = search_both(photo, &x, "strict", NULL);

	assert_true(reply->n_candidates > 0);
	assert_string_equal(reply->candidates[0]->subject_id, subject);
	assert_true(reply->candidates[0]->raw->threshold >= threshold);
	exchange_close(&x);
}

static void check_drop(struct loopback *l, const char *reason)
{
	Biomatch__V1__DropModelRequest request = BIOMATCH__V1__DROP_MODEL_REQUEST__INIT;
	struct exchange x;

	request.purpose = (char *)"office";
	request.model = (char *)(uintptr_t)l->pack->model;
	exchange_call(l, &x, ADMIN "DropModel", LOOPBACK_ADMIN, &request.base,
		      &biomatch__v1__drop_model_response__descriptor);
	assert_string_equal(x.reason, reason);
	exchange_close(&x);
}

/* The service gets no tick, so no job measures the second model. */
static void test_both_search(void **state)
{
	static struct photograph photo;
	struct loopback *l = *state;

	staging = &photo;
	open_two_models(l, &photo, plant_strangers);
	while (!verify_photograph(&photo, "gate", "ada", NULL))
		;
	check_late_search(&photo);
	check_each_reference_once(&photo, false);
	check_each_reference_once(&photo, true);
	check_list_in_pages(l);
	check_drop(l, "MODEL_INCOMPLETE");
	write_store(l, convert_all_and_measure_first);
	check_measured_search(&photo, "old", 0.8f);
	check_drop(l, "TARGET_UNSUPPORTED");
	write_store(l, measure_second);
	check_measured_search(&photo, "new", 0.85f);
	check_drop(l, "");
	check_measured_search(&photo, "new", 0.85f);
	free(photo.data);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		LOOPBACK_TEST(test_second_decides),
		LOOPBACK_TEST(test_refused_once),
		LOOPBACK_TEST(test_beginning),
		LOOPBACK_TEST(test_both_search),
		LOOPBACK_TEST(test_dropped_during_enrolment),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("models", tests, NULL, NULL);
}
