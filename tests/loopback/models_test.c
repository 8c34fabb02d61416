/* Two models at once: whose template, threshold and word it is that a call is decided by. */
#include "forged.h"
#include "gate.h"
#include "photograph.h"

#include "biomatch/v1/admin_service.pb-c.h"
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

	gate_submit(l, &gate, other);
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

static void test_beginning(void **state)
{
	static struct photograph photo;
	struct loopback *l = *state;

	open_two_models(l, &photo, plant_cid);
	check_cut_over_takes_two(&photo);
	service_tick(l->service);
	check_reference_of_lenient_match(&photo);
	free(photo.data);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		LOOPBACK_TEST(test_second_decides),
		LOOPBACK_TEST(test_refused_once),
		LOOPBACK_TEST(test_beginning),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("models", tests, NULL, NULL);
}
