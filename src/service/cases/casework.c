/* Officers' work on cases: list, look, claim, decide. */
#include <limits.h>

#include "base/clock.h"
#include "casework.h"
#include "pairs.h"
#include "service/core/officer.h"
#include "service/core/times.h"
#include "service/rates/correction.h"
#include "store/db/db.h"

#define PAGE_DEFAULT 100
#define PAGE_MAX     1000
/* Cases that one call looks at. */
#define LOOKED_AT_MAX 10000
#define NOTE_MAX      500
/* How long a case is one officer's. */
#define CLAIM_MS (INT64_C(15) * 60 * 1000)

static int list_cases_prepare(struct service_call *call)
{
	const Biomatch__V1__ListCasesRequest *request = (const void *)call->request.message;
	int error = call_allow(call, request->purpose, NULL);

	if (!error && request->page_size > PAGE_MAX)
		error = call_failf(call, BM_EINVAL, "page_size", "at most %d", PAGE_MAX);
	if (!error && *request->page_token && strlen(request->page_token) != CASE_ID_LEN)
		error = call_fail(call, BM_EINVAL, "page_token", "it is from no response");
	return error ? error : call_may_read(call);
}

/* Whether a case is of those asked for, and may be shown. */
static bool list_cases_wants(const struct service_call *call, const Biomatch__V1__Case *message)
{
	const Biomatch__V1__ListCasesRequest *request = (const void *)call->request.message;

	return policy_has_gallery(call->purpose, message->gallery) &&
	       (!request->state || message->state == request->state);
}

/* Where the cases asked for are stored. */
static unsigned list_cases_sets(Biomatch__V1__CaseState state)
{
	if (!state)
		return CASES_ALL;
	return state == BIOMATCH__V1__CASE_STATE__CASE_STATE_DECIDED ||
			       state == BIOMATCH__V1__CASE_STATE__CASE_STATE_CLOSED
		       ? CASES_DECIDED
		       : CASES_WAITING;
}

static int list_cases_fill(struct service_call *call, struct db_txn *txn, size_t max,
			   Biomatch__V1__ListCasesResponse *out)
{
	const Biomatch__V1__ListCasesRequest *request = (const void *)call->request.message;
	char *id = call_alloc(call, CASE_ID_LEN + 1);
	int64_t now_ms = clock_wall_ms();
	bool is_held, more = true;
	int error = id ? 0 : BM_ENOMEM;

	if (!error)
		strcpy(id, request->page_token);
	for (unsigned n = 0; !error && out->n_cases < max && n < LOOKED_AT_MAX; n++) {
		Biomatch__V1__Case *message;

		more = case_next(txn, list_cases_sets(request->state), id, &is_held);
		if (!more)
			break;
		error = case_read(call->service, txn, &call->arena, id, &message);
		if (error)
			break;
		error = case_look(call->service, txn, message, now_ms);
		if (!error && list_cases_wants(call, message))
			out->cases[out->n_cases++] = message;
	}
	if (!error && more)
		out->next_page_token = id;
	return error ? error : txn->error;
}

/* The least ranks that purposes ask for, each once, in rising order. */
static int list_cases_ranks(struct service_call *call, Biomatch__V1__ListCasesResponse *out)
{
	const struct policy_purpose *purposes;
	unsigned last = 0, next;
	size_t n;

	purposes = policy_purposes(call->policy->policy, &n);
	out->ranks = call_alloc(call, (n + 1) * sizeof(*out->ranks));
	if (!out->ranks)
		return BM_ENOMEM;
	do {
		next = UINT_MAX;
		for (size_t i = 0; i < n; i++) {
			const struct policy_cases *cases = &purposes[i].cases;

			if (cases->open && cases->min_rank > last && cases->min_rank < next)
				next = cases->min_rank;
		}
		last = next;
		if (next != UINT_MAX)
			out->ranks[out->n_ranks++] = next;
	} while (next != UINT_MAX);
	return 0;
}

static int list_cases(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__ListCasesRequest *request = (const void *)call->request.message;
	Biomatch__V1__ListCasesResponse *out =
		call_message(call, &biomatch__v1__list_cases_response__descriptor);
	size_t max = request->page_size ? request->page_size : PAGE_DEFAULT;
	struct db_txn txn;
	int error;

	if (!out)
		return BM_ENOMEM;
	out->cases = call_alloc(call, max * sizeof(*out->cases));
	error = out->cases ? list_cases_ranks(call, out) : BM_ENOMEM;
	if (!error)
		error = db_begin_read(call->service->options.db, &txn);
	if (error)
		return error;
	error = list_cases_fill(call, &txn, max, out);
	db_abort(&txn);
	outcome->response = &out->base;
	outcome->listed = out->n_cases;
	return error;
}

const struct rpc list_cases_rpc = {
	.path = "/biomatch.v1.CaseService/ListCases",
	.operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,
	.request = &biomatch__v1__list_cases_request__descriptor,
	.audit = true,
	.prepare = list_cases_prepare,
	.read = list_cases,
};

int case_find(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case **out)
{
	int error = case_read(call->service, txn, &call->arena, call->request.case_id, out);

	if (error == BM_ECASE)
		return call_fail(call, error, "case_id", NULL);
	if (!error)
		error = call_allow_subject(call, call->request.purpose, (*out)->gallery,
					   (*out)->subject_id);
	return error ? error : case_look(call->service, txn, *out, clock_wall_ms());
}

int case_prepare(struct service_call *call)
{
	const char *request_id = call_text(call, "request_id");
	int error = officer_check_named(call);

	if (!error)
		error = call_allow(call, call_text(call, "purpose"), NULL);
	if (!error)
		error = call_check_text(call, "case_id", call_text(call, "case_id"), 1,
					CASE_ID_LEN);
	if (error)
		return error;
	call->request.case_id = call_text(call, "case_id");
	return request_id ? call_check_request_id(call, request_id) : 0;
}

static int case_find_first(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__Case *message;
	struct db_txn txn;
	int error = db_begin_read(call->service->options.db, &txn);

	(void)outcome;
	if (error)
		return error;
	error = case_find(call, &txn, &message);
	db_abort(&txn);
	return error;
}

/* The same officer at the same endpoint. */
static bool case_is_mine(const struct service_call *call, const Biomatch__V1__Case *message)
{
	return !strcmp(message->claimed_at, call->client.uri) &&
	       officer_is(call, message->officer, "");
}

bool case_shows_image(const struct service_call *call, const Biomatch__V1__Case *message)
{
	return (call->purpose->authenticates_officers
			? case_is_mine(call, message)
			: !strcmp(message->claimed_at, call->client.uri)) &&
	       (message->state == BIOMATCH__V1__CASE_STATE__CASE_STATE_CLAIMED ||
		message->state == BIOMATCH__V1__CASE_STATE__CASE_STATE_DECIDED);
}

static int case_give_image(struct service_call *call, struct bytes image, Biomatch__V1__Image **out)
{
	if (!image.len)
		return 0;
	*out = call_message(call, &biomatch__v1__image__descriptor);
	if (!*out)
		return BM_ENOMEM;
	(*out)->data = (ProtobufCBinaryData){image.len, (uint8_t *)(uintptr_t)image.data};
	return 0;
}

static int get_case(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__GetCaseResponse *out =
		call_message(call, &biomatch__v1__get_case_response__descriptor);
	struct bytes image = {0}, photograph = {0};
	struct db_txn txn;
	int error = out ? db_begin_read(call->service->options.db, &txn) : BM_ENOMEM;

	if (error)
		return error;
	error = case_find(call, &txn, &out->found);
	if (!error && case_shows_image(call, out->found))
		error = case_read_image(call->service, &txn, &call->arena, call->request.case_id,
					&image);
	if (!error && case_shows_image(call, out->found))
		error = case_read_photograph(call->service, &txn, &call->arena,
					     call->request.case_id, &photograph);
	db_abort(&txn);
	if (!error)
		error = case_give_image(call, image, &out->image);
	if (!error)
		error = case_give_image(call, photograph, &out->photograph);
	outcome->response = &out->base;
	return error;
}

const struct rpc get_case_rpc = {
	.path = "/biomatch.v1.CaseService/GetCase",
	.operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,
	.request = &biomatch__v1__get_case_request__descriptor,
	.audit = true,
	.prepare = case_prepare,
	.read = get_case,
};

/* Whether the officer may work on a case that is not decided yet. */
static int case_check_work(const struct service_call *call, const Biomatch__V1__Case *message)
{
	if (message->state == BIOMATCH__V1__CASE_STATE__CASE_STATE_DECIDED ||
	    message->state == BIOMATCH__V1__CASE_STATE__CASE_STATE_CLOSED)
		return BM_ECASEDECIDED;
	if (message->state == BIOMATCH__V1__CASE_STATE__CASE_STATE_EXPIRED)
		return BM_ECASELATE;
	if (call->request.officer->rank < message->min_rank)
		return BM_ECASERANK;
	return message->state == BIOMATCH__V1__CASE_STATE__CASE_STATE_CLAIMED &&
			       !case_is_mine(call, message)
		       ? BM_ECASECLAIMED
		       : 0;
}

/* The case as the writer has it: whoever was first is seen here. */
static int case_find_in(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case **out)
{
	int error = case_read(call->service, txn, &call->arena, call->request.case_id, out);

	if (!error)
		error = case_look(call->service, txn, *out, clock_wall_ms());
	return error ? error : case_check_work(call, *out);
}

/* Stores the case. The answer kept for its request id is erased with the subject, too. */
static int case_store(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *message)
{
	struct requests_owner *owner = call_alloc(call, sizeof(*owner));
	int error = owner ? case_write(call->service, txn, &call->arena, message) : BM_ENOMEM;

	if (!error)
		error = gallery_owner(call->service->options.store, txn, message->gallery,
				      message->subject_id, owner->key);
	call->job.owners = owner;
	call->job.n_owners = !error;
	return error;
}

static int claim_case(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__ClaimCaseResponse *out =
		call_message(call, &biomatch__v1__claim_case_response__descriptor);
	Biomatch__V1__Case *message;
	int error = out ? case_find_in(call, txn, &message) : BM_ENOMEM;

	if (error)
		return error;
	message->officer = call->request.officer->name;
	message->rank = call->request.officer->rank;
	message->claimed_at = call->client.uri;
	message->claimed_until = time_to_wire(call, clock_wall_ms() + CLAIM_MS);
	message->state = BIOMATCH__V1__CASE_STATE__CASE_STATE_CLAIMED;
	out->claimed = message;
	outcome->response = &out->base;
	return message->claimed_until ? case_store(call, txn, message) : BM_ENOMEM;
}

const struct rpc claim_case_rpc = {
	.path = "/biomatch.v1.CaseService/ClaimCase",
	.operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,
	.request = &biomatch__v1__claim_case_request__descriptor,
	.audit = true,
	.shared = true,
	.prepare = case_prepare,
	.read = case_find_first,
	.apply = claim_case,
};

/* As the audit log calls it; NULL for what is no finding. */
static const char *case_finding_text(Biomatch__V1__CaseFinding finding)
{
	switch (finding) {
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_SAME:
		return "SAME";
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_DIFFERENT:
		return "DIFFERENT";
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_UNDECIDED:
		return "UNDECIDED";
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_ENROL:
		return "ENROL";
	case BIOMATCH__V1__CASE_FINDING__CASE_FINDING_TURNED_AWAY:
		return "TURNED_AWAY";
	default:
		return NULL;
	}
}

static int decide_case_prepare(struct service_call *call)
{
	const Biomatch__V1__DecideCaseRequest *request = (const void *)call->request.message;
	int error = case_prepare(call);

	if (!error && !case_finding_text(request->finding))
		error = call_fail(
			call, BM_EINVAL, "finding",
			"the finding is SAME, DIFFERENT or UNDECIDED; with nobody on file "
			"ENROL, TURNED_AWAY or UNDECIDED");
	if (!error)
		error = call_check_text(call, "note", request->note, 0, NOTE_MAX);
	if (!error && *request->note)
		call->request.input = bytes_of_text(request->note);
	return error;
}

/* Nobody is the same person as somebody who was never enrolled. */
static int decide_case_check(struct service_call *call, const Biomatch__V1__Case *message,
			     Biomatch__V1__CaseFinding finding)
{
	if (message->nobody_on_file && finding == BIOMATCH__V1__CASE_FINDING__CASE_FINDING_SAME)
		return call_fail(call, BM_EINVAL, "finding",
				 "nobody is on file to be the same person as; the finding is "
				 "ENROL, TURNED_AWAY or UNDECIDED");
	if (!message->nobody_on_file &&
	    (finding == BIOMATCH__V1__CASE_FINDING__CASE_FINDING_ENROL ||
	     finding == BIOMATCH__V1__CASE_FINDING__CASE_FINDING_TURNED_AWAY))
		return call_fail(call, BM_EINVAL, "finding",
				 "somebody is on file to compare with; the finding is SAME, "
				 "DIFFERENT or UNDECIDED");
	return 0;
}

static int decide_case(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const Biomatch__V1__DecideCaseRequest *request = (const void *)call->request.message;
	Biomatch__V1__DecideCaseResponse *out =
		call_message(call, &biomatch__v1__decide_case_response__descriptor);
	Biomatch__V1__Case *message;
	int error = out ? case_find_in(call, txn, &message) : BM_ENOMEM;

	if (!error && message->state != BIOMATCH__V1__CASE_STATE__CASE_STATE_CLAIMED)
		error = BM_ECASEOPEN;
	if (!error)
		error = decide_case_check(call, message, request->finding);
	if (error)
		return error;
	message->rank = call->request.officer->rank;
	message->finding = request->finding;
	message->note = request->note;
	message->decided_at = time_to_wire(call, clock_wall_ms());
	message->state = BIOMATCH__V1__CASE_STATE__CASE_STATE_DECIDED;
	*(const Biomatch__V1__Case **)call->state = message;
	out->decided = message;
	outcome->response = &out->base;
	outcome->verdict = case_finding_text(request->finding);
	error = message->decided_at ? case_store(call, txn, message) : BM_ENOMEM;
	return error ? error : pairs_learn(call, txn, message);
}

/* The answer to a repeated request decides nothing anew. */
static void decide_case_settle(struct service_call *call)
{
	const Biomatch__V1__Case *decided = *(const Biomatch__V1__Case **)call->state;

	if (decided)
		correction_count(call, decided->trial, decided->finding);
}

const struct rpc decide_case_rpc = {
	.path = "/biomatch.v1.CaseService/DecideCase",
	.operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,
	.request = &biomatch__v1__decide_case_request__descriptor,
	.audit = true,
	.shared = true,
	.prepare = decide_case_prepare,
	.state_size = sizeof(const Biomatch__V1__Case *),
	.read = case_find_first,
	.apply = decide_case,
	.settle = decide_case_settle,
};
