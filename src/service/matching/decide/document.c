/* VerifyDocument: passive authentication of a passport's chip, and the face on it. */
#include "document.h"

#include "base/clock.h"
#include "dead_ends.h"
#include "service/core/feature.h"
#include "watch/metrics/metrics.h"

#define CHECK(name)   BIOMATCH__V1__DOCUMENT_CHECK__DOCUMENT_CHECK_##name
#define FINDING(name) BIOMATCH__V1__DOCUMENT_FINDING__DOCUMENT_FINDING_##name
#define ROW(name, check)                                                                           \
	[PASSIVE_##name] = {                                                                       \
		FINDING(name),                                                                     \
		CHECK(check),                                                                      \
		#name,                                                                             \
	}

static const struct {
	Biomatch__V1__DocumentFinding wire;
	Biomatch__V1__DocumentCheck check;
	const char *name; /* as the audit log calls it */
} findings[PASSIVE_FINDINGS] = {
	[PASSIVE_NOTHING] = {FINDING(UNSPECIFIED), CHECK(UNSPECIFIED), "AUTHENTIC"},
	ROW(MALFORMED, SECURITY_OBJECT),
	ROW(ALGORITHM, SECURITY_OBJECT),
	ROW(SIGNER_UNKNOWN, DS_CERTIFICATE_SIGNATURE),
	ROW(SIGNER_EXPIRED, CERTIFICATE_VALIDITY),
	ROW(SIGNER_REVOKED, REVOCATION_STATE),
	ROW(REVOCATION_UNKNOWN, REVOCATION_STATE),
	ROW(SIGNATURE, SECURITY_OBJECT),
	ROW(DIGEST, DATA_GROUP_INTEGRITY),
	ROW(REVOCATION_UNCHECKED, REVOCATION_STATE),
	ROW(SIGNER_IDENTIFIER, SECURITY_OBJECT),
	ROW(CHECK_DIGITS, MRZ_CHECK_DIGITS),
	ROW(ISSUING_STATE, ISSUING_STATE),
};

static const Biomatch__V1__DocumentResult results[] = {
	[PASSIVE_AUTHENTIC] = BIOMATCH__V1__DOCUMENT_RESULT__DOCUMENT_RESULT_AUTHENTIC,
	[PASSIVE_UNDETERMINED] = BIOMATCH__V1__DOCUMENT_RESULT__DOCUMENT_RESULT_UNDETERMINED,
	[PASSIVE_NOT_AUTHENTIC] = BIOMATCH__V1__DOCUMENT_RESULT__DOCUMENT_RESULT_NOT_AUTHENTIC,
};

int document_prepare_chip(struct service_call *call, struct document *document,
			  const char *const fields[PASSIVE_FILES])
{
	const char *sod = fields[PASSIVE_FILE_SOD], *dg2 = fields[PASSIVE_FILE_DG2];
	const Biomatch__V1__Document *files = &document->files;
	Biomatch__V1__Image image = BIOMATCH__V1__IMAGE__INIT;
	Biomatch__V1__Probe reference = BIOMATCH__V1__PROBE__INIT;

	if (!files->sod.len)
		return call_fail(call, BM_EMISSING, sod, NULL);
	if (files->sod.len > PASSIVE_MAX_SOD)
		return call_fail(call, BM_ETOOBIG, sod, NULL);
	document->fields = fields;
	call->request.input = (struct bytes){files->sod.data, files->sod.len};
	/* Attempts are counted by these bytes, so other padding must not make another passport. */
	image.data.data = files->dg2.data;
	image.data.len = passive_trim_dg2((struct bytes){files->dg2.data, files->dg2.len}).len;
	reference.kind_case = BIOMATCH__V1__PROBE__KIND_IMAGE;
	reference.image = &image;
	return probe_prepare(call, &reference, dg2, PROBE_GIVEN, &document->compare.reference);
}

static int document_prepare(struct service_call *call)
{
	static const char *const fields[] = {
		[PASSIVE_FILE_SOD] = "sod", [PASSIVE_FILE_DG2] = "dg2", [PASSIVE_FILE_DG1] = "dg1"};
	const Biomatch__V1__VerifyDocumentRequest *request = CALL_REQUEST(call, VerifyDocument);
	struct document *document = call->state;
	int error = compare_allow(call, request->purpose);

	document->files = (Biomatch__V1__Document){.dg2 = request->dg2,
						   .sod = request->sod,
						   .dg1 = request->dg1,
						   .captured_at = request->reference_captured_at};
	document->age = request->age;
	if (!error)
		error = probe_prepare(call, request->probe, "probe", PROBE_CAPTURE,
				      &document->compare.probe);
	if (!error)
		error = document_prepare_chip(call, document, fields);
	return error ? error
		     : compare_prepare_age(call, request->age, request->reference_captured_at,
					   &document->compare);
}

/*
 * The date of birth of an authentic DG1 replaces a stated age. Any other DG1 counts only if no age
 * is stated, because it can then only add limits.
 */
static int document_apply_birth(struct service_call *call, struct document *document)
{
	struct passive_verdict *verdict = &document->verdict;
	Biomatch__V1__Age age = BIOMATCH__V1__AGE__INIT;
	char date[AGE_DATE_SIZE];
	int error = 0;

	age.kind_case = BIOMATCH__V1__AGE__KIND_DATE_OF_BIRTH;
	age.date_of_birth = date;
	if ((verdict->result == PASSIVE_AUTHENTIC || !document->age) &&
	    age_read_zone(verdict->birth, document->age, date))
		error = compare_prepare_age(call, &age, document->files.captured_at,
					    &document->compare);
	bytes_wipe(verdict->birth, sizeof(verdict->birth));
	bytes_wipe(date, sizeof(date));
	return error;
}

/*
 * Before the face, which takes far longer; both verdicts are given whatever the other one is. The
 * audit log gets digests of what came in, but none of DG1: its few unknown characters could be
 * guessed.
 */
static int document_authenticate(struct service_call *call, struct document *document)
{
	const Biomatch__V1__Document *request = &document->files;
	struct passive_trust *trust = service_trust(call->service);
	const struct passive_files files = {.sod = {request->sod.data, request->sod.len},
					    .dg2 = {request->dg2.data, request->dg2.len},
					    .dg1 = {request->dg1.data, request->dg1.len}};
	int error = trust ? passive_check(trust, &files, clock_wall_ms(), &document->verdict)
			  : call_fail(call, BM_ECSCA, NULL, NULL);

	passive_close(trust);
	return error ? error : document_apply_birth(call, document);
}

int document_run(struct service_call *call, struct faceworker *worker, struct document *document)
{
	const int error = document->files.sod.len ? document_authenticate(call, document) : 0;

	return error ? error : compare_run(call, worker, &document->compare);
}

static int document_face(struct service_call *call, struct faceworker *worker)
{
	return document_run(call, worker, call->state);
}

static int document_add_remark(struct service_call *call, enum passive_finding finding,
			       Biomatch__V1__DocumentCheck check, const char *field,
			       Biomatch__V1__DocumentVerdict *out)
{
	Biomatch__V1__DocumentRemark *remark =
		call_message(call, &biomatch__v1__document_remark__descriptor);

	if (!remark)
		return BM_ENOMEM;
	remark->check = check;
	remark->finding = findings[finding].wire;
	remark->field = (char *)(uintptr_t)field;
	out->remarks[out->n_remarks++] = remark;
	return 0;
}

static int document_add_remarks(struct service_call *call, const struct document *document,
				Biomatch__V1__DocumentVerdict *out)
{
	const struct passive_verdict *verdict = &document->verdict;
	int error;

	out->remarks = call_alloc(call, (PASSIVE_FILES + PASSIVE_FINDINGS) * sizeof(*out->remarks));
	error = out->remarks ? 0 : BM_ENOMEM;
	for (unsigned file = 0; !error && file < PASSIVE_FILES; file++) {
		if (verdict->malformed & 1u << file)
			error = document_add_remark(call, PASSIVE_MALFORMED,
						    file == PASSIVE_FILE_SOD
							    ? findings[PASSIVE_MALFORMED].check
							    : CHECK(DATA_GROUP_INTEGRITY),
						    document->fields[file], out);
	}
	for (unsigned i = PASSIVE_MALFORMED + 1; !error && i < PASSIVE_FINDINGS; i++) {
		if (verdict->findings & 1u << i)
			error = document_add_remark(call, i, findings[i].check, "", out);
	}
	return error;
}

static void document_count(struct service_call *call, const struct passive_verdict *verdict)
{
	static const char *const names[] = {[PASSIVE_AUTHENTIC] = "AUTHENTIC",
					    [PASSIVE_UNDETERMINED] = "UNDETERMINED",
					    [PASSIVE_NOT_AUTHENTIC] = "NOT_AUTHENTIC"};
	const char *country = *verdict->country ? verdict->country : "unknown";
	struct metrics *metrics = call->service->options.metrics;

	metrics_add(metrics, METRICS_DOCUMENTS, (const char *[]){country, names[verdict->result]},
		    1);
	for (unsigned i = 0; i < PASSIVE_FINDINGS; i++) {
		if (verdict->findings & 1u << i)
			metrics_add(metrics, METRICS_DOCUMENT_FINDINGS,
				    (const char *[]){country, findings[i].name}, 1);
	}
}

int document_report(struct service_call *call, struct document *document,
		    Biomatch__V1__DocumentVerdict **out)
{
	struct passive_verdict *verdict = &document->verdict;

	*out = call_message(call, &biomatch__v1__document_verdict__descriptor);
	if (!*out)
		return BM_ENOMEM;
	(*out)->authentic = verdict->result == PASSIVE_AUTHENTIC;
	(*out)->result = results[verdict->result];
	(*out)->finding = findings[verdict->finding].wire;
	(*out)->country = verdict->country;
	call->outcome.document = findings[verdict->finding].name;
	document_count(call, verdict);
	return document_add_remarks(call, document, *out);
}

static int document_decide(struct service_call *call, struct outcome *outcome)
{
	struct document *document = call->state;
	Biomatch__V1__VerifyDocumentResponse *out =
		call_message(call, &biomatch__v1__verify_document_response__descriptor);
	int error = out ? document_report(call, document, &out->document) : BM_ENOMEM;

	if (!error)
		error = compare_decide(call, &document->compare, outcome, &out->face);
	if (!error && document->verdict.result == PASSIVE_AUTHENTIC)
		error = dead_ends_refer_comparison(call, &document->compare, out->face);
	if (error)
		return error;
	outcome->response = &out->base;
	return FEATURES_ASK(call->service, document_compared, call, &document->compare.probe,
			    out->face->decision == BIOMATCH__V1__DECISION__DECISION_MATCH &&
				    document->verdict.result != PASSIVE_NOT_AUTHENTIC);
}

const struct rpc verify_document_rpc = {
	RPC_OF(MatchingService, VerifyDocument),
	.operation = POLICY_VERIFY_DOCUMENT,
	.audit = true,
	.state_size = sizeof(struct document),
	.prepare = document_prepare,
	.face = document_face,
	.scan = search_galleries,
	.decide = document_decide,
};
