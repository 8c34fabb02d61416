#include "answer.h"

#include "biomatch/v1/enrolment_service.pb-c.h"
#include "biomatch/v1/lane_service.pb-c.h"
#include "service/matching/decide/duplicate_search.h"
#include "service/matching/decide/hint.h"

#define DECISION(name) BIOMATCH__V1__DECISION__DECISION_##name

static struct answer answer_of_decision(Biomatch__V1__Decision decision,
					Biomatch__V1__Reason reason, Biomatch__V1__Hint **hint,
					Biomatch__V1__NextStep **next)
{
	if (decision == DECISION(NO_MATCH))
		reason = BIOMATCH__V1__REASON__REASON_NOT_MATCHED;
	return (struct answer){.facts = {.has_passed = decision == DECISION(MATCH),
					 .reason = reason,
					 .hint = *hint ? (*hint)->kind : HINT(UNSPECIFIED)},
			       .next = next,
			       .hints = {hint}};
}

/* Only a gate's case takes further captures. Any other is about this one picture. */
static void answer_end_with_case(struct answer *answer, char *case_id)
{
	answer->case_id = case_id;
	if (*case_id)
		answer->facts.hint = HINT(SEE_OFFICER);
}

static struct answer answer_of_verify(Biomatch__V1__VerifyResponse *r)
{
	struct answer out = answer_of_decision(r->decision, r->reason, &r->hint, &r->next);

	out.case_id = r->attempt_case_id;
	return out;
}

static struct answer answer_of_compare(Biomatch__V1__CompareResponse *r)
{
	struct answer out = answer_of_decision(r->decision, r->reason, &r->hint, &r->next);

	answer_end_with_case(&out, r->case_id);
	return out;
}

static struct answer answer_of_document(Biomatch__V1__VerifyDocumentResponse *r)
{
	struct answer out = answer_of_compare(r->face);

	out.facts.is_document_untrusted = !r->document->authentic;
	out.next = &r->next;
	return out;
}

static struct answer answer_of_identify(const struct service_call *call,
					Biomatch__V1__IdentifyResponse *r)
{
	struct answer out = answer_of_decision(r->decision, r->reason, &r->hint, &r->next);

	if (r->decision == DECISION(REFER) || !duplicate_search_is(call))
		return out;
	/* A search among named subjects cannot show that somebody is new. */
	if (r->decision == DECISION(NO_MATCH) &&
	    (call->request.n_subjects || call->request.expected_list))
		return out;
	out.facts = (struct step_facts){.has_passed = r->decision == DECISION(NO_MATCH)};
	if (!out.facts.has_passed)
		out.facts.reason = BIOMATCH__V1__REASON__REASON_DUPLICATE;
	return out;
}

/* A passage has had all its searches before it gets NO_MATCH. */
static struct answer answer_of_passage(Biomatch__V1__Passage *r)
{
	struct answer out = answer_of_decision(r->decision, r->reason, &r->hint, &r->next);

	if (r->decision == DECISION(NO_MATCH))
		out.facts.hint = HINT(SEE_OFFICER);
	return out;
}

/* The time of capture is the last check of a write, so NEWER_CAPTURE has passed all others. */
static struct answer answer_of_enrol(Biomatch__V1__EnrolResponse *r)
{
	struct answer out = answer_of_decision(DECISION(REFER), r->reason, &r->hint, &r->next);

	if (r->outcome == BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_REFER)
		out.facts.has_passed = r->reason == BIOMATCH__V1__REASON__REASON_NEWER_CAPTURE ||
				       (r->not_stored && !r->reason);
	else
		out.facts.has_passed =
			r->outcome == BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_CREATED;
	out.facts.is_document_untrusted = r->document && !r->document->authentic;
	out.hints[1] = r->comparison ? &r->comparison->hint : NULL;
	answer_end_with_case(&out, r->case_id);
	return out;
}

bool answer_read(const struct service_call *call, struct answer *out)
{
	ProtobufCMessage *response = call->outcome.response;
	const ProtobufCMessageDescriptor *type = response->descriptor;

	if (type == &biomatch__v1__verify_response__descriptor)
		*out = answer_of_verify(WIRE_AS_MUTABLE(VerifyResponse, response));
	else if (type == &biomatch__v1__compare_response__descriptor)
		*out = answer_of_compare(WIRE_AS_MUTABLE(CompareResponse, response));
	else if (type == &biomatch__v1__verify_document_response__descriptor)
		*out = answer_of_document(WIRE_AS_MUTABLE(VerifyDocumentResponse, response));
	else if (type == &biomatch__v1__identify_response__descriptor &&
		 WIRE_AS_MUTABLE(IdentifyResponse, response)->decision)
		*out = answer_of_identify(call, WIRE_AS_MUTABLE(IdentifyResponse, response));
	else if (type == &biomatch__v1__enrol_response__descriptor)
		*out = answer_of_enrol(WIRE_AS_MUTABLE(EnrolResponse, response));
	else if (type == &biomatch__v1__passage__descriptor &&
		 WIRE_AS_MUTABLE(Passage, response)->decision)
		*out = answer_of_passage(WIRE_AS_MUTABLE(Passage, response));
	else
		return false;
	out->facts.has_case = out->case_id && *out->case_id && !call->outcome.case_cannot_help;
	return true;
}
