/*
 * A desk whose duplicates open cases, and an officer who decides them. Its gallery "people" writes
 * ids in capitals.
 */
#ifndef TESTS_REFERRED_H
#define TESTS_REFERRED_H

#include "forged.h"

#include "biomatch/v1/case_service.pb-c.h"
#include "fields.h"
#include "service/core/call.h"
#include "service/features.h"

#define TEXT(literal) ((char *)(uintptr_t)(literal))

/* Calls as the desk. Returns the reply, which lives until referred_teardown, or NULL. */
#define REFERRED_CALL(l, service, method, request)                                                 \
	WIRE_AS(WIRE_RESPONSE_##method, referred_call(l, WIRE_CALL(service, method, request)))

static const char referred_purpose[] =
	"  - name: desk\n"
	"    legal_basis: test\n"
	"    classes: [admin]\n"
	"    operations: [enrol, read, duplicates, cases]\n"
	"    pictures: files\n"
	"    galleries: [people]\n"
	"    target_fpir: 0.1\n"
	"    gallery_size: 100\n"
	"    max_candidates: 5\n"
	"    officers: stated\n"
	"    pictures_on_file: true\n"
	"    cases: {open: [duplicate], second_officer: [], keep: 30d}\n"
	"    priority: bulk\n";

static struct arena referred_arena;
static char referred_reason[64]; /* of the last call; empty if it has succeeded */

static ProtobufCMessage *referred_call(struct loopback *l, const char *path,
				       const ProtobufCMessage *request,
				       const ProtobufCMessageDescriptor *type)
{
	struct exchange x = {0};
	ProtobufCMessage *reply = exchange_call(l, &x, path, LOOPBACK_ADMIN, request, type);

	if (reply)
		reply = wire_copy(reply, &referred_arena);
	else
		print_message("%s: %s\n", path, x.text);
	snprintf(referred_reason, sizeof(referred_reason), "%s", x.reason);
	exchange_close(&x);
	return reply;
}

static int referred_setup(void **state)
{
	Biomatch__V1__CreateGalleryRequest create = BIOMATCH__V1__CREATE_GALLERY_REQUEST__INIT;
	Biomatch__V1__IdRule rule = BIOMATCH__V1__ID_RULE__INIT;
	struct loopback *l;
	char path[128];
	FILE *policy;

	if (loopback_setup(state))
		return -1;
	l = *state;
	arena_init(&referred_arena, 64 << 20);
	loopback_path(l, "policy.yaml", path);
	policy = fopen(path, "a");
	assert_non_null(policy);
	fputs(referred_purpose, policy);
	assert_int_equal(fclose(policy), 0);
	service_set_policy(l->service, loopback_policy_open(l));
	rule.letter_case = BIOMATCH__V1__LETTER_CASE__LETTER_CASE_UPPER;
	create.purpose = TEXT("office");
	create.name = TEXT("people");
	create.id_rule = &rule;
	assert_non_null(REFERRED_CALL(l, AdminService, CreateGallery, &create));
	return 0;
}

static int referred_teardown(void **state)
{
	arena_deinit(&referred_arena);
	return loopback_teardown(state);
}

/* Returns a request that enrols the face with this number. */
static Biomatch__V1__EnrolRequest referred_enrolment(struct loopback *l, const char *subject,
						     uint64_t face)
{
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;
	struct forged *forged = fields_alloc(&referred_arena, sizeof(*forged));
	float embedding[PACK_MAX_DIM];

	draw(embedding, l->pack->dim, &face);
	forge(l, forged, embedding);
	request.purpose = TEXT("desk");
	request.gallery = TEXT("people");
	request.subject_id = TEXT(subject);
	request.reference = &forged->probe;
	return request;
}

static void referred_store(struct loopback *l, Biomatch__V1__EnrolRequest request)
{
	const Biomatch__V1__EnrolResponse *reply =
		REFERRED_CALL(l, EnrolmentService, Enrol, &request);

	assert_non_null(reply);
	assert_int_equal(reply->outcome, BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_CREATED);
}

/* Enrols a duplicate, claims its case, and returns the id of that case. */
static char *referred_open(struct loopback *l, Biomatch__V1__EnrolRequest request)
{
	Biomatch__V1__ClaimCaseRequest claim = BIOMATCH__V1__CLAIM_CASE_REQUEST__INIT;
	const Biomatch__V1__EnrolResponse *reply;

	request.refuse_duplicates = true;
	reply = REFERRED_CALL(l, EnrolmentService, Enrol, &request);
	assert_non_null(reply);
	assert_int_equal(reply->outcome, BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_DUPLICATE);
	claim.purpose = TEXT("desk");
	claim.case_id = reply->case_id;
	claim.officer = TEXT("officer");
	assert_non_null(REFERRED_CALL(l, CaseService, ClaimCase, &claim));
	return reply->case_id;
}

/* Finds that the case's candidate is another person. Returns the decided case. */
static inline const Biomatch__V1__Case *referred_allow(struct loopback *l, char *case_id,
						       const char *candidate)
{
	Biomatch__V1__DecideCaseRequest request = BIOMATCH__V1__DECIDE_CASE_REQUEST__INIT;
	Biomatch__V1__CandidateFinding finding = BIOMATCH__V1__CANDIDATE_FINDING__INIT;
	Biomatch__V1__CandidateFinding *findings[] = {&finding};
	const Biomatch__V1__DecideCaseResponse *reply;

	finding.subject_id = TEXT(candidate);
	finding.finding = BIOMATCH__V1__CASE_FINDING__CASE_FINDING_DIFFERENT;
	request.purpose = TEXT("desk");
	request.case_id = case_id;
	request.officer = TEXT("officer");
	request.candidates = findings;
	request.n_candidates = 1;
	reply = REFERRED_CALL(l, CaseService, DecideCase, &request);
	assert_non_null(reply);
	return reply->decided;
}

/* Returns the RPC with this number among those of all features, or NULL after the last. */
static inline const struct rpc *referred_rpc(size_t number)
{
	for (const struct feature *const *feature = service_features; *feature; feature++) {
		for (const struct rpc *const *rpc = (*feature)->rpcs; *rpc; rpc++) {
			if (!number--)
				return *rpc;
		}
	}
	return NULL;
}

/* Begins a call that passes no stage, for one function of the service. Deinitialise its arena. */
static inline void referred_begin_call(struct loopback *l, const struct rpc *rpc, void *request,
				       struct service_call *out)
{
	*out = (struct service_call){
		.service = l->service, .rpc = rpc, .pack = l->pack, .request.message = request};
	arena_init(&out->arena, 8 << 20);
}

#endif
