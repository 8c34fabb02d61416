/*
 * A duplicate check whose subject gets another encounter between the search and the
 * transaction: it is found twice, and must be one candidate and one owner of the answer.
 */
#include "forged.h"
#include "gate.h"

#include "store/changes/requests.h"

static void enrol_begin(struct loopback *l, struct exchange *x, const char *subject,
			const char *encounter, const float *embedding, bool unique)
{
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;
	Biomatch__V1__Encounter facts = BIOMATCH__V1__ENCOUNTER__INIT;
	struct forged f;

	forge(l, &f, embedding);
	facts.encounter_id = (char *)(uintptr_t)encounter;
	request.purpose = (char *)"gate";
	request.gallery = (char *)"people";
	request.request_id = facts.encounter_id;
	request.subject_id = (char *)(uintptr_t)subject;
	request.encounter = &facts;
	request.reference = &f.probe;
	request.refuse_duplicates = unique;
	exchange_open(l, x, "/biomatch.v1.EnrolmentService/Enrol", LOOPBACK_LANE, CLOCK_FOREVER);
	exchange_message(x, &request.base);
	service_call_half_close(x->call);
}

static const Biomatch__V1__EnrolResponse *enrol_end(struct exchange *x)
{
	ProtobufCMessage *reply;

	exchange_wait_finished(x);
	assert_int_equal(x->status, GRPC_OK);
	assert_int_equal(wire_unpack(&biomatch__v1__enrol_response__descriptor, &x->arena,
				     (struct bytes){x->data, x->len}, &reply),
			 0);
	return (const void *)reply;
}

static void check_requests(struct loopback *l)
{
	uint64_t faults = 0;
	struct db_txn txn;

	assert_int_equal(db_begin_read(l->db, &txn), 0);
	assert_int_equal(requests_check(&txn, &faults), 0);
	db_abort(&txn);
	assert_int_equal(faults, 0);
}

static void delete_encounter(struct loopback *l, const char *encounter)
{
	Biomatch__V1__DeleteEncounterRequest request = BIOMATCH__V1__DELETE_ENCOUNTER_REQUEST__INIT;
	struct exchange x;

	request.purpose = (char *)"gate";
	request.gallery = (char *)"people";
	request.subject_id = (char *)"victim";
	request.request_id = (char *)"delete";
	request.encounter_id = (char *)(uintptr_t)encounter;
	exchange_call(l, &x, "/biomatch.v1.EnrolmentService/DeleteEncounter", LOOPBACK_LANE,
		      &request.base, &biomatch__v1__delete_encounter_response__descriptor);
	assert_int_equal(x.status, GRPC_OK);
	exchange_close(&x);
}

static void test_found_twice_is_one(void **state)
{
	float near[PACK_MAX_DIM], probe[PACK_MAX_DIM];
	const Biomatch__V1__EnrolResponse *reply;
	struct loopback *l = *state;
	struct exchange second, unique;
	uint64_t seed = 1;
	struct gate gate;

	draw(near, l->pack->dim, &seed);
	draw(probe, l->pack->dim, &seed);
	for (size_t i = 0; i < l->pack->dim; i++)
		near[i] = probe[i] + near[i] / 4;
	assert_int_equal(score_normalise(near, l->pack->dim), 0);
	enrol(l, near);
	gate_close(l, &gate);
	enrol_begin(l, &second, "victim", "closer", probe, false);
	while (waiting(l) < 1)
		sched_yield();
	/* Searches what is committed, which has the first encounter alone. */
	enrol_begin(l, &unique, "other", "unique", probe, true);
	while (waiting(l) < 2)
		sched_yield();
	gate_open(&gate);
	assert_int_equal(enrol_end(&second)->outcome,
			 BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_CREATED);
	exchange_close(&second);
	reply = enrol_end(&unique);
	assert_int_equal(reply->outcome, BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_DUPLICATE);
	assert_int_equal(reply->n_candidates, 1);
	assert_string_equal(reply->candidates[0]->encounter_id, "closer");
	exchange_close(&unique);
	check_requests(l);
	/* The answer names the encounter, and goes with it. */
	delete_encounter(l, "closer");
	check_requests(l);
	enrol_begin(l, &unique, "other", "unique", probe, true);
	exchange_wait_finished(&unique);
	assert_string_not_equal(unique.reason, "");
	exchange_close(&unique);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test_setup_teardown(
		test_found_twice_is_one, loopback_setup, loopback_teardown)};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("duplicates", tests, NULL, NULL);
}
