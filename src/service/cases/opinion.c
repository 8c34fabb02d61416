#include "opinion.h"

#include "casework.h"

#define OPINION_NOTE_CHARACTERS 500
#define OPINIONS_MAX            16

/* The text of a request is valid UTF-8, in which only a character's first byte is not 10xxxxxx. */
static int opinion_check_note(struct service_call *call, const struct opinion_request *request)
{
	size_t n = 0;

	for (const char *at = request->note; *at; at++)
		n += ((unsigned char)*at & 0xc0) != 0x80;
	if (n > OPINION_NOTE_CHARACTERS)
		return call_failf(call, BM_EINVAL, "note",
				  "it has %zu characters; shorten it to %d", n,
				  OPINION_NOTE_CHARACTERS);
	return request->is_review && !n ? call_fail(call, BM_EMISSING, "note", NULL) : 0;
}

int opinion_prepare(struct service_call *call, const struct opinion_request *request)
{
	int error = case_prepare(call);

	if (error)
		return error;
	if (request->n_candidates && request->finding)
		return call_fail(call, BM_EINVAL, "finding", "leave it unset with candidates");
	if (!request->n_candidates && !case_finding_name(request->finding))
		return call_fail(call, BM_EINVAL, "finding",
				 "the finding is SAME, DIFFERENT or UNDECIDED; with nobody on file "
				 "ENROL, TURNED_AWAY or UNDECIDED; at a gate also ATTACK; "
				 "if the case offers it, NEW_DOCUMENT or FILE_WRONG");
	error = opinion_check_note(call, request);
	if (!error && *request->note)
		call->request.input = bytes_of_text(request->note);
	return error;
}

static int opinion_check_finding(struct service_call *call, const Biomatch__V1__Case *message,
				 const char *field, Biomatch__V1__CaseFinding finding)
{
	const struct case_question question = case_question_row(message->question);
	const char *obstacle = case_withholds(call, message, finding);

	for (size_t i = 0; finding && i < CASE_FINDINGS_MAX; i++) {
		if (finding == question.findings[i])
			return obstacle ? call_fail(call, BM_EINVAL, field, obstacle) : 0;
	}
	return call_fail(call, BM_EINVAL, field,
			 message->nobody_on_file ? "nobody is on file to be the same person as; "
						   "the finding is ENROL, TURNED_AWAY or UNDECIDED"
						 : "somebody is on file to compare with; the "
						   "finding is SAME, DIFFERENT or UNDECIDED");
}

/* Returns 0 if the request says nothing about the candidate. */
static Biomatch__V1__CaseFinding opinion_stated(const struct opinion_request *request,
						const char *candidate)
{
	for (size_t i = 0; i < request->n_candidates; i++) {
		if (!strcmp(request->candidates[i]->subject_id, candidate))
			return request->candidates[i]->finding;
	}
	return FINDING(UNSPECIFIED);
}

static int opinion_read_candidates(struct service_call *call, const struct opinion_request *request,
				   const Biomatch__V1__Case *message,
				   Biomatch__V1__CaseOpinion *out)
{
	int error = 0;

	if (!out->n_candidate_findings)
		return call_fail(call, BM_EINVAL, "candidates",
				 "the case is not about a duplicate; set finding instead");
	out->finding = FINDING(DIFFERENT);
	for (size_t i = 0; !error && i < message->n_candidates; i++) {
		const Biomatch__V1__CaseFinding finding =
			opinion_stated(request, message->candidates[i]);

		if (!finding || request->n_candidates != message->n_candidates)
			return call_failf(call, BM_EINVAL, "candidates",
					  "give one finding for each of the case's %zu candidates",
					  message->n_candidates);
		error = opinion_check_finding(call, message, "candidates", finding);
		out->candidate_findings[i] = finding;
		if (finding == FINDING(SAME) ||
		    (finding != FINDING(DIFFERENT) && case_clears_candidate(out->finding)))
			out->finding = finding;
	}
	return error;
}

/* Gives the first candidate of a duplicate the opinion's finding, and the others another. */
static int opinion_spread(struct service_call *call, const Biomatch__V1__Case *message,
			  Biomatch__V1__CaseFinding others, Biomatch__V1__CaseOpinion *out)
{
	if (message->question != QUESTION(DUPLICATE) && !message->is_pair)
		return 0;
	out->candidate_findings =
		call_alloc(call, (message->n_candidates + 1) * sizeof(*out->candidate_findings));
	if (!out->candidate_findings)
		return BM_ENOMEM;
	out->n_candidate_findings = message->n_candidates;
	for (size_t i = 0; i < message->n_candidates; i++)
		out->candidate_findings[i] = i ? others : out->finding;
	return 0;
}

static int opinion_append(struct service_call *call, Biomatch__V1__Case *message,
			  Biomatch__V1__CaseOpinion *opinion)
{
	Biomatch__V1__CaseOpinion **all =
		call_alloc(call, (message->n_opinions + 1) * sizeof(*all));

	if (!all)
		return BM_ENOMEM;
	if (message->n_opinions >= OPINIONS_MAX)
		return call_failf(call, BM_ELIMIT, NULL, "a case has at most %d opinions",
				  OPINIONS_MAX);
	for (size_t i = 0; i < message->n_opinions; i++)
		all[i] = message->opinions[i];
	all[message->n_opinions++] = opinion;
	message->opinions = all;
	return 0;
}

/* The findings about the candidates, which become the reasons of the audit entry. */
struct opinion_entry {
	struct outcome_change change;
	size_t n;
	char *findings[];
};

static int opinion_complete_entry(struct service_call *call, struct db_txn *txn,
				  const struct outcome_change *change)
{
	const struct opinion_entry *entry = (const struct opinion_entry *)change;

	(void)txn;
	call->entry->reasons = (char **)(uintptr_t)entry->findings;
	call->entry->n_reasons = entry->n;
	return 0;
}

static int opinion_note_for_entry(struct service_call *call, const Biomatch__V1__Case *message,
				  const Biomatch__V1__CaseOpinion *opinion)
{
	const size_t n = opinion->n_candidate_findings;
	struct opinion_entry *entry =
		call_alloc(call, sizeof(*entry) + n * sizeof(*entry->findings));

	if (!entry)
		return BM_ENOMEM;
	entry->change.apply = opinion_complete_entry;
	for (; entry->n < n; entry->n++)
		entry->findings[entry->n] =
			(char *)(uintptr_t)case_finding_name(opinion->candidate_findings[entry->n]);
	call->request.subjects = (const char *const *)message->candidates;
	call->request.n_subjects = n;
	call->outcome.change = &entry->change;
	call->outcome.verdict = case_finding_name(opinion->finding);
	return 0;
}

int opinion_give(struct service_call *call, const struct opinion_request *request,
		 Biomatch__V1__Case *message)
{
	Biomatch__V1__CaseOpinion *opinion = case_new_opinion(call);
	int error;

	if (!opinion)
		return BM_ENOMEM;
	opinion->finding = request->finding;
	opinion->note = request->note;
	opinion->is_review = request->is_review;
	error = opinion_spread(call, message, FINDING(UNDECIDED), opinion);
	if (error)
		return error;
	/* One finding leaves the others undecided. That would withdraw them, or drop a renewal. */
	if (request->n_candidates ||
	    (opinion->n_candidate_findings > 1 &&
	     (request->is_review || request->finding == FINDING(NEW_DOCUMENT))))
		error = opinion_read_candidates(call, request, message, opinion);
	else
		error = opinion_check_finding(call, message, "finding", request->finding);
	if (!error)
		error = opinion_append(call, message, opinion);
	return error ? error : opinion_note_for_entry(call, message, opinion);
}

int opinion_recall(struct service_call *call, Biomatch__V1__Case *decided)
{
	Biomatch__V1__CaseOpinion *opinion;
	int error;

	if (decided->n_opinions)
		return 0;
	opinion = call_message(call, &biomatch__v1__case_opinion__descriptor);
	if (!opinion)
		return BM_ENOMEM;
	opinion->officer = decided->officer;
	opinion->rank = decided->rank;
	opinion->endpoint = decided->claimed_at;
	opinion->given_at = decided->decided_at;
	opinion->finding = decided->finding;
	opinion->note = decided->note;
	error = opinion_spread(call, decided, decided->finding, opinion);
	return error ? error : opinion_append(call, decided, opinion);
}

Biomatch__V1__CaseFinding opinion_about(const Biomatch__V1__CaseOpinion *opinion, size_t candidate)
{
	return candidate < opinion->n_candidate_findings ? opinion->candidate_findings[candidate]
							 : FINDING(UNDECIDED);
}

bool opinion_agrees(const Biomatch__V1__CaseOpinion *one, const Biomatch__V1__CaseOpinion *other)
{
	if (one->bars_candidate != other->bars_candidate)
		return false;
	for (size_t i = 0; i < one->n_candidate_findings; i++) {
		if (opinion_about(one, i) != opinion_about(other, i))
			return false;
	}
	return one->n_candidate_findings || one->finding == other->finding;
}
