/*
 * A subject id means the same in every call and spelling. Each text field of each request is
 * classified here, because a name such as other_than does not show what the field holds.
 */
#include "referred.h"

#include "service/core/ids.h"

/* core/ids.c gives these their normal form before the RPC sees them, which a test below observes.
 */
static struct fields_exemption normalised[] = {
	{"subject_id subject_ids target_subject_id other_id", "subject ids", 0},
	{0},
};

/* A row here comes before the names above. */
static struct fields_exemption others[] = {
	{"GetCasePictureRequest.subject_id CandidateFinding.subject_id DuplicatePair.subject_id "
	 "Candidate.subject_id barred_id",
	 "subject ids for which the RPC calls ids_respell; see the tests below", 0},
	{"ImportRow.subject_id", "a subject id that FindErasures looks up in all of its spellings",
	 0},
	{"RowSearch.subject_ids RowSearch.other_than",
	 "subject ids that another node has normalised", 0},
	{"Rehearsal.subject_id", "a rehearsal returns it, and reads no gallery", 0},
	{"id_contains", "a part of a subject id, which ListSubjects compares under the rule", 0},
	{"page_token first_image", "the service has written it, with ids as they are stored", 0},
	{"request_id case_id earlier_case_id skip encounter_id", "ids of other things", 0},
	{"purpose purposes opened_for operations outcomes gallery galleries left_galleries "
	 "unconverted_in name expected_list encounter_type encounter_types site sites model matter "
	 "endpoint camera cameras node without_nodes officer signed_out",
	 "names of other things", 0},
	{"session ticket code state redirect_uri sealed certificate serial key_serial",
	 "credentials", 0},
	{"note policy pattern ignored month date_of_birth issuing_state fault verdict "
	 "document_finding",
	 "texts and settings", 0},
	{"service host list_services file_by_filename file_containing_symbol containing_type "
	 "all_extension_numbers_of_type",
	 "fields of gRPC's health and reflection", 0},
	{0},
};

static void classify(const ProtobufCMessageDescriptor *type, unsigned depth)
{
	FIELDS_EACH (field, type) {
		if (field->type == PROTOBUF_C_TYPE_MESSAGE && depth < WIRE_MAX_DEPTH)
			classify(field->descriptor, depth + 1);
		if (field->type == PROTOBUF_C_TYPE_STRING &&
		    !fields_is_listed(others, type, field) &&
		    !fields_is_listed(normalised, type, field))
			fields_complain(type, field,
					"may hold a subject id; classify it in ids_test.c, and if "
					"it does, in core/ids.c");
	}
}

static void test_every_text_is_classified(void **state)
{
	(void)state;
	for (size_t i = 0; referred_rpc(i); i++)
		classify(referred_rpc(i)->request, 0);
	fields_check_used(normalised);
	fields_conclude(others);
}

static void check_spellings(const ProtobufCMessage *message)
{
	const ProtobufCMessageDescriptor *type = message->descriptor;

	FIELDS_EACH (field, type) {
		char *const *text = fields_value(message, field);
		bool is_id;

		if (fields_inner(message, field))
			check_spellings(fields_inner(message, field));
		if (field->type != PROTOBUF_C_TYPE_STRING || !text)
			continue;
		is_id = !fields_is_listed(others, type, field) &&
			fields_is_listed(normalised, type, field);
		if (is_id != !strcmp(*text, "TEXT"))
			fields_complain(type, field,
					is_id ? "does not get its normal form from core/ids.c"
					      : "is no subject id, but gets a normal form");
	}
}

/* Each text is "text", which the gallery writes as "TEXT". */
static void test_ids_get_their_normal_form(void **state)
{
	for (size_t i = 0; referred_rpc(i); i++) {
		const struct rpc *rpc = referred_rpc(i);
		ProtobufCMessage *request = fields_fill(rpc->request, 4, &referred_arena);
		char **gallery = call_field(request, "gallery");
		char ***galleries = call_field(request, "galleries");
		struct service_call call;

		if (gallery)
			*gallery = TEXT("people");
		if (galleries)
			**galleries = TEXT("people");
		referred_begin_call(*state, rpc, request, &call);
		assert_int_equal(ids_normalise(&call), 0);
		check_spellings(request);
		arena_deinit(&call.arena);
	}
	fields_conclude(normalised);
}

static void test_a_case_knows_its_people_in_any_spelling(void **state)
{
	Biomatch__V1__GetCasePictureRequest request = BIOMATCH__V1__GET_CASE_PICTURE_REQUEST__INIT;
	struct loopback *l = *state;

	referred_store(l, referred_enrolment(l, "ANN", 1));
	request.purpose = TEXT("desk");
	request.case_id = referred_open(l, referred_enrolment(l, "BOB", 1));
	request.picture = BIOMATCH__V1__CASE_PICTURE__CASE_PICTURE_ON_FILE;
	/* A template has no picture, but a person whom the case does not name is denied. */
	request.subject_id = TEXT("ann");
	assert_null(REFERRED_CALL(l, CaseService, GetCasePicture, &request));
	assert_string_equal(referred_reason, bm_error_reason(BM_ENOIMAGE));
	request.subject_id = TEXT("eve");
	assert_null(REFERRED_CALL(l, CaseService, GetCasePicture, &request));
	assert_string_equal(referred_reason, bm_error_reason(BM_EDENIED));
	assert_int_equal(referred_allow(l, request.case_id, "ann")->write->state,
			 BIOMATCH__V1__WRITE_STATE__WRITE_STATE_APPLIED);
}

static Biomatch__V1__PairState rank(struct loopback *l, const char *one, const char *other)
{
	Biomatch__V1__RankDuplicatesRequest request = BIOMATCH__V1__RANK_DUPLICATES_REQUEST__INIT;
	Biomatch__V1__DuplicatePair pair = BIOMATCH__V1__DUPLICATE_PAIR__INIT, *pairs[] = {&pair};
	Biomatch__V1__Candidate duplicate = BIOMATCH__V1__CANDIDATE__INIT;
	const Biomatch__V1__RankDuplicatesResponse *reply;

	pair.subject_id = TEXT(one);
	pair.duplicate = &duplicate;
	duplicate.subject_id = TEXT(other);
	request.purpose = TEXT("desk");
	request.gallery = TEXT("people");
	request.pairs = pairs;
	request.n_pairs = 1;
	reply = REFERRED_CALL(l, MatchingService, RankDuplicates, &request);
	return reply ? reply->states[0] : BIOMATCH__V1__PAIR_STATE__PAIR_STATE_UNSPECIFIED;
}

static void test_pairs_are_ranked_in_any_spelling(void **state)
{
	struct loopback *l = *state;

	referred_store(l, referred_enrolment(l, "CAT", 2));
	referred_store(l, referred_enrolment(l, "DAN", 2));
	assert_int_equal(rank(l, "cat", "eve"), BIOMATCH__V1__PAIR_STATE__PAIR_STATE_NOT_ALIKE);
	assert_int_equal(rank(l, "cat", "dan"), BIOMATCH__V1__PAIR_STATE__PAIR_STATE_NO_PICTURE);
	rank(l, "cat", "CAT");
	assert_string_equal(referred_reason, bm_error_reason(BM_EINVAL));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_every_text_is_classified),
		cmocka_unit_test(test_ids_get_their_normal_form),
		cmocka_unit_test(test_a_case_knows_its_people_in_any_spelling),
		cmocka_unit_test(test_pairs_are_ranked_in_any_spelling),
	};

	return cmocka_run_group_tests_name("ids", tests, referred_setup, referred_teardown);
}
