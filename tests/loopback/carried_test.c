/*
 * Three places build or keep a message a second time: a rehearsal, a write that waits for its
 * verdict, and the answer to an arrival that could not be stored. Each field passes through them,
 * or is listed here with the reason why it need not.
 */
#include "referred.h"

#include "biomatch/v1/analysis_service.pb-c.h"
#include "biomatch/v1/lane_service.pb-c.h"
#include "service/endpoints/rehearsal/script.h"

/* The functions that copy are static. These two files take the place of the library's. */
#include "service/enrolment/admission/pending.c" // NOLINT(bugprone-suspicious-include)
#include "service/enrolment/register/late.c"     // NOLINT(bugprone-suspicious-include)

/* The fields that some rehearsal has set, in the types that script.c builds. */
static struct rehearsed {
	const ProtobufCMessageDescriptor *type;
	uint64_t fields;
} rehearsed[32];

static void note_rehearsed(const ProtobufCMessage *message)
{
	const ProtobufCMessageDescriptor *type = message->descriptor;
	struct rehearsed *row = rehearsed;

	while (row->type && row->type != type)
		row++;
	row->type = type;
	assert_true(type->n_fields <= 64);
	FIELDS_EACH (field, type) {
		const ProtobufCMessage *inner = fields_inner(message, field);

		row->fields |= (uint64_t)fields_is_set(message, field) << (field - type->fields);
		/* A rehearsal gets its other parts from the functions that real calls use. */
		if (inner && (inner->descriptor == WIRE_RESPONSE(Compare) ||
			      inner->descriptor == &biomatch__v1__candidate__descriptor ||
			      inner->descriptor == &biomatch__v1__document_verdict__descriptor))
			note_rehearsed(inner);
	}
}

/* Returns false if the RPC refuses the script. */
static bool rehearse(struct loopback *l, const struct rpc *rpc,
		     const Biomatch__V1__Rehearsal *script)
{
	static const struct policy_purpose purpose = {.target_fmr = 0.001};
	struct policy_ref policy = {.policy = l->service->policy->policy};
	ProtobufCMessage *response = NULL;
	struct service_call call;
	int fault = 0, error;

	referred_begin_call(l, rpc, fields_fill(rpc->request, 2, &referred_arena), &call);
	call.purpose = &purpose;
	call.policy = &policy;
	call.client.uri = TEXT(LOOPBACK_LANE);
	call.request.galleries[call.request.n_galleries++] = "people";
	error = script_play(&call, script, &response, &fault);
	if (!error)
		note_rehearsed(response);
	arena_deinit(&call.arena);
	arena_reset(&referred_arena);
	return !error;
}

/* Plays each decision and each reason, with and without a case. Returns how many were accepted. */
static unsigned rehearse_all(struct loopback *l, const struct rpc *rpc)
{
	const ProtobufCEnumDescriptor *reasons = &biomatch__v1__reason__descriptor;
	Biomatch__V1__Rehearsal script = BIOMATCH__V1__REHEARSAL__INIT;
	unsigned played = 0;

	script.renew = true;
	for (int opens_case = 0; opens_case < 2; opens_case++) {
		script.verdict = opens_case ? TEXT("UNDECIDED") : TEXT("");
		script.document_finding = opens_case ? TEXT("SIGNATURE") : TEXT("");
		script.reason = 0;
		script.decision = BIOMATCH__V1__DECISION__DECISION_MATCH;
		played += rehearse(l, rpc, &script);
		script.decision = BIOMATCH__V1__DECISION__DECISION_NO_MATCH;
		played += rehearse(l, rpc, &script);
		script.decision = BIOMATCH__V1__DECISION__DECISION_REFER;
		for (unsigned i = 0; i < reasons->n_values; i++) {
			script.reason = reasons->values[i].value;
			played += rehearse(l, rpc, &script);
		}
	}
	return played;
}

static void test_rehearsals_set_every_field(void **state)
{
	struct fields_exemption unset[] = {
		{"receipt next", "the service adds it afterwards, as to a real answer", 0},
		{"Passage.passage Passage.camera Passage.frame Passage.error",
		 "the lane adds it afterwards", 0},
		{"raw probe_template reference_template nearest quality pose ofiq box faces_used "
		 "elapsed_ms replaces Candidate.model country remarks",
		 "it is measured on a picture or a chip, and a rehearsal reads none", 0},
		{"superseded image_kept image_added faces_differ not_stored case_decided",
		 "it reports a write, and a rehearsal stores nothing", 0},
		{"reason_is_reference reason_is_capture EnrolResponse.capture",
		 "a script does not say which picture its reason is about", 0},
		{0},
	};

	for (size_t i = 0; referred_rpc(i); i++) {
		const struct rpc *rpc = referred_rpc(i);

		/* BulkEnrol hands each of its requests to Enrol. */
		if (rpc->request != WIRE_REQUEST(BulkEnrol) &&
		    protobuf_c_message_descriptor_get_field_by_name(rpc->request, "rehearsal"))
			assert_true(rehearse_all(*state, rpc));
	}
	for (const struct rehearsed *row = rehearsed; row->type; row++) {
		FIELDS_EACH (field, row->type) {
			if (!(row->fields >> (field - row->type->fields) & 1) &&
			    !fields_is_listed(unset, row->type, field))
				fields_complain(row->type, field,
						"is in no rehearsal; set it in rehearsal/script.c, "
						"or list it in carried_test.c");
		}
	}
	fields_conclude(unset);
}

static void test_an_unstored_answer_is_repeated_whole(void **state)
{
	struct fields_exemption dropped[] = {
		{"encounter_id candidates case_id case_decided superseded image_kept image_added "
		 "faces_differ "
		 "EnrolResponse.renew",
		 "nothing was stored or searched, and no case was opened", 0},
		{"capture reason_is_capture", "can_resend needs a document in place of a capture",
		 0},
		{"basis probe reference times raw probe_template reference_template country "
		 "remarks",
		 "a counter does not act on it, and the memory keeps no measurements", 0},
		{"CompareResponse.hint CompareResponse.renew CompareResponse.retry_after_ms "
		 "CompareResponse.receipt CompareResponse.next",
		 "the counter acts on the step of the whole answer", 0},
		{"rehearsed rehearsed_step", "a rehearsal is never repeated", 0},
		{0},
	};
	Biomatch__V1__EnrolResponse *first = fields_fill(WIRE_RESPONSE(Enrol), 3, &referred_arena);
	struct policy_ref policy = {.policy = ((struct loopback *)*state)->service->policy->policy};
	static const struct policy_purpose purpose;
	struct unstored_answer kept;
	struct service_call call;
	ProtobufCMessage *again;

	referred_begin_call(*state, NULL, NULL, &call);
	call.purpose = &purpose;
	call.policy = &policy;
	/* These fields follow from others. */
	first->outcome = BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_REFER;
	first->document->result = BIOMATCH__V1__DOCUMENT_RESULT__DOCUMENT_RESULT_AUTHENTIC;
	first->hint = hint_make(&call, first->hint->kind);
	first->next->hint = hint_make(&call, first->next->hint->kind + 1);
	first->next->text = first->next->hint->texts[0]->text;
	kept = late_shorten_answer(first);
	assert_int_equal(late_repeat_answer(&call, &kept), 0);
	assert_int_equal(wire_unpack(WIRE_RESPONSE(Enrol), &call.arena,
				     (struct bytes){call.reply, call.reply_len}, &again),
			 0);
	fields_compare(&first->base, again, dropped,
		       "is lost when the answer is repeated; keep it in register/unstored.h, or "
		       "list it in carried_test.c");
	free(call.reply);
	arena_deinit(&call.arena);
	fields_conclude(dropped);
}

/* The tests after this one observe that the carried fields arrive. */
static void test_every_field_of_a_write_has_a_keeper(void **state)
{
	struct fields_exemption keepers[] = {
		{"purpose gallery subject_id target_subject_id encounter_id", "the case has it", 0},
		{"encounter encounter_type site captured_at expires_at status reference capture "
		 "galleries refuse_duplicates skip_known",
		 "PendingWrite has it", 0},
		{"document age", "the verdict replaces the comparison that it was for", 0},
		{"enrolled_at model has_image recognisability", "only answers set it", 0},
		{"request_id session can_resend examined outgrow rehearsal",
		 "it concerns only the first call", 0},
		{0},
	};
	const char *advice = "is lost while a referred write waits; carry it in PendingWrite and "
			     "admission/pending.c, and list it in carried_test.c";

	(void)state;
	for (size_t i = 0; referred_rpc(i); i++) {
		const struct rpc *rpc = referred_rpc(i);

		if (!rpc->apply ||
		    (rpc->operation != POLICY_ENROL && rpc->operation != POLICY_UPDATE))
			continue;
		FIELDS_EACH (field, rpc->request) {
			if (!fields_is_listed(keepers, rpc->request, field))
				fields_complain(rpc->request, field, advice);
		}
	}
	FIELDS_EACH (field, &biomatch__v1__encounter__descriptor) {
		if (!fields_is_listed(keepers, &biomatch__v1__encounter__descriptor, field))
			fields_complain(&biomatch__v1__encounter__descriptor, field, advice);
	}
	fields_conclude(keepers);
}

static char *wanted[] = {TEXT("one")}, *unwanted[] = {TEXT("other")};
static uint8_t digest[] = {1};
static char ann[] = "ANN";

/*
 * A write with all that pending_restate has to restore. The members have no names here, so that
 * a new one does not compile until it has a value. Give it one that is not 0, unless it is derived.
 */
static const struct admission whole_write = {
	WRITE_KIND(COPY),
	TEXT("people"),
	ann,
	ann,
	{"id", "type", "site", 1, 2, 0 /* enrolled_ms: the time of the verdict */,
	 0 /* recognisability: the probe's */, true, false /* has_image: the store's */},
	NULL /* probe: pending_load_face reads it */,
	true,
	true,
	false /* may_outgrow: an officer has not agreed to stop the searches */,
	true,
	false /* needs_match: the verdict replaces that match */,
	wanted,
	unwanted,
	1,
	1,
	"CREATED",
	NULL /* purpose: pending_allow asks again */,
	LOOPBACK_LANE,
	WIRE_PATH(EnrolmentService, Enrol),
	/* Admission finds these again. */
	NULL,
	0,
	{0},
	{0},
	{0},
	{0},
	{sizeof(digest), digest},
	{sizeof(digest), digest},
	{0}};

static void test_a_waiting_write_is_restored_whole(void **state)
{
	struct fields_exemption unset[] = {
		{"views", "it needs a face, which the next test has", 0},
		{"source_sum", "it is a checksum of the store, and no part of the request", 0},
		{0},
	};
	Biomatch__V1__Case message = BIOMATCH__V1__CASE__INIT;
	struct admission write = whole_write, restored;
	Biomatch__Node__V1__PendingWrite *kept;
	struct service_call call;

	referred_begin_call(*state, NULL, NULL, &call);
	call.admission = &write;
	message.subject_id = write.subject;
	assert_int_equal(pending_keep(&call, &message, &kept), 0);
	FIELDS_EACH (field, kept->base.descriptor) {
		if (!fields_is_set(&kept->base, field) &&
		    !fields_is_listed(unset, kept->base.descriptor, field))
			fields_complain(kept->base.descriptor, field, "is not set by pending_keep");
	}
	fields_conclude(unset);
	pending_restate(&message, kept, &restored);
	/* Nothing was packed, so the pointers are the same, too. Padding is 0 in static storage. */
	for (size_t at = 0; at < sizeof(write); at++) {
		const uint8_t byte = ((const uint8_t *)&whole_write)[at];

		if (byte && byte != ((const uint8_t *)&restored)[at])
			fail_msg("pending_restate does not restore byte %zu of struct admission",
				 at);
	}
	arena_deinit(&call.arena);
}

static const Biomatch__V1__GetSubjectResponse *get_subject(struct loopback *l, const char *subject)
{
	Biomatch__V1__GetSubjectRequest request = BIOMATCH__V1__GET_SUBJECT_REQUEST__INIT;
	const Biomatch__V1__GetSubjectResponse *reply;

	request.purpose = TEXT("desk");
	request.gallery = TEXT("people");
	request.subject_id = TEXT(subject);
	reply = REFERRED_CALL(l, EnrolmentService, GetSubject, &request);
	assert_non_null(reply);
	return reply;
}

static void test_a_verdict_stores_what_a_direct_write_stores(void **state)
{
	struct fields_exemption none[] = {{0}};
	struct loopback *l = *state;
	Biomatch__V1__EnrolRequest request = referred_enrolment(l, "ANN", 1);
	Biomatch__V1__Encounter *direct, *referred;

	request.encounter = fields_fill(&biomatch__v1__encounter__descriptor, 1, &referred_arena);
	request.encounter->expires_at->seconds = clock_wall_ms() / 1000 + CLOCK_DAY_S;
	referred_store(l, request);
	request.subject_id = TEXT("BOB");
	referred_allow(l, referred_open(l, request), "ANN");
	direct = get_subject(l, "ANN")->encounters[0];
	referred = get_subject(l, "BOB")->encounters[0];
	referred->enrolled_at = direct->enrolled_at;
	fields_compare(&direct->base, &referred->base, none,
		       "is lost while a referred write waits");
	fields_conclude(none);
}

/* Two encodings of one picture wait in two cases, under different encounter ids. */
static void test_a_verdict_stores_no_known_picture(void **state)
{
	struct loopback *l = *state;
	uint64_t face = 2;
	Biomatch__V1__EnrolRequest request = referred_enrolment(l, "DAN", face);
	const Biomatch__V1__CaseWrite *write;
	float embedding[PACK_MAX_DIM];
	char *first, *second;
	struct forged copy;

	referred_store(l, referred_enrolment(l, "CAT", face));
	request.skip_known = true;
	first = referred_open(l, request);
	request.encounter = fields_new(&biomatch__v1__encounter__descriptor, &referred_arena);
	request.encounter->encounter_id = TEXT("copy");
	draw(embedding, l->pack->dim, &face);
	embedding[0] += 0.001f;
	assert_int_equal(score_normalise(embedding, l->pack->dim), 0);
	forge(l, &copy, embedding);
	request.reference = &copy.probe;
	second = referred_open(l, request);
	assert_string_not_equal(first, second);
	referred_allow(l, first, "CAT");
	write = referred_allow(l, second, "CAT")->write;
	assert_int_equal(get_subject(l, "DAN")->n_encounters, 1);
	assert_int_equal(write->state, WRITE_STATE(DROPPED));
	assert_string_equal(write->cause, bm_error_reason(BM_EEXISTS));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_rehearsals_set_every_field),
		cmocka_unit_test(test_an_unstored_answer_is_repeated_whole),
		cmocka_unit_test(test_every_field_of_a_write_has_a_keeper),
		cmocka_unit_test(test_a_waiting_write_is_restored_whole),
		cmocka_unit_test(test_a_verdict_stores_what_a_direct_write_stores),
		cmocka_unit_test(test_a_verdict_stores_no_known_picture),
	};

	return cmocka_run_group_tests_name("carried", tests, referred_setup, referred_teardown);
}
