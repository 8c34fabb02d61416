/* The policy: shown, and changed by two persons at two endpoints. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/conf/yaml.h"
#include "base/memstream.h"
#include "reviews.h"
#include "service/core/officer.h"
#include "service/core/times.h"
#include "store/db/db.h"
#include "versions.h"

/* How far ahead a version may be planned. */
#define POLICY_AHEAD_MS (INT64_C(366) * 24 * 3600 * 1000)
#define POLICY_VERSIONS 256

/* What the read stage found out about a version; the writer looks whether that still holds. */
struct decision {
	uint64_t base; /* the last approved version */
	const char *text, *version, *difference;
	int64_t active_ms;
	size_t doubts, new_doubts; /* as in struct policy_review */
	bool is_confirmed;
};

static int policy_prepare_change(struct service_call *call, const char *purpose,
				 const char *request_id)
{
	int error = officer_check_named(call);

	if (!error)
		error = call_allow(call, purpose, NULL);
	if (!error && !call->service->options.two_persons)
		error = BM_EPOLICYFILE;
	return error ? error : call_check_request_id(call, request_id);
}

/* The history in a read transaction, which the caller ends where this succeeds. */
static int policy_history(struct service_call *call, struct db_txn *txn,
			  Biomatch__V1__ListPoliciesResponse **out)
{
	int error = db_begin_read(call->service->options.db, txn);

	if (error)
		return error;
	error = versions_read(call->service->options.store, txn, &call->arena, out);
	if (error)
		db_abort(txn);
	return error;
}

static int policy_parse_text(struct service_call *call, const char *text, struct policy **out)
{
	char message[POLICY_MESSAGE_LEN];
	int error = policy_parse(bytes_of_text(text), call->pack, out, message);

	return error == BM_ECONF ? call_fail_policy(call, BM_ECONF, "policy", message) : error;
}

static int policy_prepare_proposal(struct service_call *call)
{
	const Biomatch__V1__ProposePolicyRequest *request = CALL_REQUEST(call, ProposePolicy);
	struct decision *decision = call->state;
	int error = policy_prepare_change(call, request->purpose, request->request_id);

	if (!error && !*request->policy == !request->earlier)
		error = call_fail(call, BM_EINVAL, "policy", "give either policy or earlier");
	if (!error)
		error = call_check_text(call, "policy", request->policy, 0, YAML_MAX_BYTES);
	if (!error)
		error = time_from_wire(call, "active_from", request->active_from, 0,
				       &decision->active_ms);
	if (!error && decision->active_ms > clock_wall_ms() + POLICY_AHEAD_MS)
		error = call_fail(call, BM_EINVAL, "active_from", "more than a year ahead");
	return error;
}

/*
 * In the audit log a version has one name and one text. Only the file that stands in for a version
 * shares its name, and can be proposed as it is.
 */
static int policy_check_name(struct service_call *call, struct db_txn *txn,
			     const Biomatch__V1__ListPoliciesResponse *history,
			     const struct decision *decision)
{
	bool is_taken = false;

	if (versions_is_file(call->service, call->policy) &&
	    !strcmp(policy_yaml(call->policy->policy), decision->text))
		return 0;
	for (size_t i = 0; i < history->n_versions; i++) {
		Biomatch__V1__GetPolicyResponse *other;
		int error;

		if (strcmp(history->versions[i]->version, decision->version) != 0)
			continue;
		error = versions_read_text(call->service->options.store, txn, &call->arena,
					   history->versions[i]->number, &other);
		if (error || !strcmp(other->policy, decision->text))
			return error;
		is_taken = true;
	}
	if (!is_taken)
		return 0;
	return call_failf(
		call, BM_EINVAL, "policy",
		"version \"%s\" has another text already; give this one a name of its own",
		decision->version);
}

static int policy_write_difference(struct service_call *call, struct db_txn *txn,
				   const struct policy *from, const struct policy *to,
				   struct decision *decision)
{
	struct policy_review review;
	struct gallery_snapshot *view =
		gallery_snapshot_of(call->service->options.store, txn, &call->arena);
	const int error = view ? reviews_make(view, to, from, &review) : BM_ENOMEM;

	if (error)
		return error;
	decision->doubts = review.doubts;
	decision->new_doubts = review.new_doubts;
	decision->difference = arena_strndup(&call->arena, review.text, strlen(review.text));
	free(review.text);
	return decision->difference ? 0 : BM_ENOMEM;
}

static int policy_ask_to_confirm(struct service_call *call, const struct decision *decision)
{
	char message[POLICY_MESSAGE_LEN] =
		"nothing was proposed; correct these settings, or add --confirm if you mean them";
	const char *at = decision->difference;
	char line[POLICY_LINE_LEN];

	for (size_t i = 0; i < decision->new_doubts; i++) {
		const size_t len = strlen(message);

		snprintf(message + len, sizeof(message) - len, POLICY_NEXT_FAULT "%s",
			 policy_review_line(&at, line));
	}
	return call_fail_policy(call, BM_EINVAL, "confirm", message);
}

/* An earlier version can always come back. */
static int policy_review_proposal(struct service_call *call, const struct policy *proposed)
{
	char message[POLICY_MESSAGE_LEN];

	if (*call_text(call, "policy") && policy_check_possible(proposed, message))
		return call_fail_policy(call, BM_EINVAL, "policy", message);
	return 0;
}

/* If the last approved text cannot be loaded, the change is from the policy that decides here. */
static int policy_compare_with(struct service_call *call, struct db_txn *txn, const char *base,
			       const struct policy *to, struct decision *decision)
{
	const struct policy *used = call->policy->policy;
	char message[POLICY_MESSAGE_LEN], *text;
	struct policy *from = NULL;
	int error = policy_parse(bytes_of_text(base), call->pack, &from, message);

	if (!error) {
		error = policy_write_difference(call, txn, from, to, decision);
		policy_close(from);
		return error;
	}
	if (error == BM_ECONF)
		error = policy_write_difference(call, txn, used, to, decision);
	if (error)
		return error;
	if (asprintf(&text,
		     "%scompared with the %s in use, version %s, because number %" PRIu64
		     " cannot be loaded\n",
		     decision->difference,
		     versions_is_file(call->service, call->policy) ? "file" : "policy",
		     policy_version(used), decision->base) < 0)
		return BM_ENOMEM;
	decision->difference = arena_strndup(&call->arena, text, strlen(text));
	free(text);
	return decision->difference ? 0 : BM_ENOMEM;
}

static int policy_compare_texts(struct service_call *call, struct db_txn *txn, const char *base,
				struct decision *decision)
{
	struct policy *to;
	const char *version;
	int error = policy_parse_text(call, decision->text, &to);

	if (error)
		return error;
	version = policy_version(to);
	decision->version = arena_strndup(&call->arena, version, strlen(version));
	error = decision->version ? policy_compare_with(call, txn, base, to, decision) : BM_ENOMEM;
	if (!error)
		error = policy_review_proposal(call, to);
	if (!error && !policy_lets(to, call->client.uri, POLICY_PROPOSE_POLICY))
		error = BM_EPOLICYLOCK;
	policy_close(to);
	return error;
}

static int policy_examine(struct service_call *call, struct db_txn *txn,
			  const Biomatch__V1__ListPoliciesResponse *history)
{
	const Biomatch__V1__ProposePolicyRequest *request = CALL_REQUEST(call, ProposePolicy);
	const Biomatch__V1__PolicyVersion *last = versions_last_approved(history);
	struct decision *decision = call->state;
	Biomatch__V1__GetPolicyResponse *base, *earlier;
	int error;

	if (!last)
		return call_fail(call, BM_EBUSY, NULL,
				 "the first version of the policy is not stored yet; try again");
	decision->base = last->number;
	decision->text = request->policy;
	error = versions_read_text(call->service->options.store, txn, &call->arena, last->number,
				   &base);
	if (!error && request->earlier) {
		error = versions_read_text(call->service->options.store, txn, &call->arena,
					   request->earlier, &earlier);
		decision->text = error ? NULL : earlier->policy;
	}
	if (error)
		return error;
	call->request.input = bytes_of_text(decision->text);
	error = policy_compare_texts(call, txn, base->policy, decision);
	if (!error)
		error = policy_check_name(call, txn, history, decision);
	if (!error && decision->new_doubts && !request->confirm)
		return policy_ask_to_confirm(call, decision);
	decision->is_confirmed = decision->doubts &&
				 (request->confirm || (last->confirmed && !decision->new_doubts));
	return error;
}

static int policy_read_proposal(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__ListPoliciesResponse *history;
	struct db_txn txn;
	int error = policy_history(call, &txn, &history);

	(void)outcome;
	if (error)
		return error;
	error = policy_examine(call, &txn, history);
	db_abort(&txn);
	return error;
}

/* The history as the writer has it; BM_EPOLICYOVER where another version was approved since. */
static int policy_history_in(struct service_call *call, struct db_txn *txn,
			     Biomatch__V1__ListPoliciesResponse **out)
{
	const struct decision *decision = call->state;
	int error = versions_read(call->service->options.store, txn, &call->arena, out);
	const Biomatch__V1__PolicyVersion *last = error ? NULL : versions_last_approved(*out);

	return error || (last && last->number == decision->base) ? error : BM_EPOLICYOVER;
}

static int policy_append(struct service_call *call, struct db_txn *txn,
			 Biomatch__V1__ListPoliciesResponse *history,
			 Biomatch__V1__PolicyVersion *version)
{
	const struct decision *decision = call->state;
	Biomatch__V1__GetPolicyResponse text = BIOMATCH__V1__GET_POLICY_RESPONSE__INIT;
	Biomatch__V1__PolicyVersion **list =
		call_alloc(call, (history->n_versions + 1) * sizeof(*list));
	int error;

	if (!list)
		return BM_ENOMEM;
	if (history->n_versions)
		memcpy(list, history->versions, history->n_versions * sizeof(*list));
	version->number = history->versions[history->n_versions - 1]->number + 1;
	list[history->n_versions++] = version;
	history->versions = list;
	text.policy = (char *)(uintptr_t)decision->text;
	text.difference = (char *)(uintptr_t)decision->difference;
	error = versions_write_text(call->service, txn, version->number, &text);
	if (!error && history->n_versions > POLICY_VERSIONS)
		error = versions_drop_one(call->service, txn, history);
	return error ? error : versions_write(call->service, txn, history);
}

static int policy_apply_proposal(struct service_call *call, struct db_txn *txn,
				 struct outcome *outcome)
{
	const struct decision *decision = call->state;
	Biomatch__V1__ProposePolicyResponse *out =
		call_message(call, &biomatch__v1__propose_policy_response__descriptor);
	Biomatch__V1__PolicyVersion *version =
		call_message(call, &biomatch__v1__policy_version__descriptor);
	Biomatch__V1__ListPoliciesResponse *history;
	int error = out && version ? policy_history_in(call, txn, &history) : BM_ENOMEM;

	if (error)
		return error;
	version->version = (char *)(uintptr_t)decision->version;
	version->proposed_by = call->client.uri;
	version->proposer = call->request.officer->name;
	version->proposer_id = call->request.officer->id;
	version->proposer_key = officer_key(call);
	if (!version->proposer_key)
		return BM_ENOMEM;
	version->proposed_at = time_to_wire(call, clock_wall_ms());
	version->compared_with = decision->base;
	version->confirmed = decision->is_confirmed;
	if (decision->active_ms)
		version->active_from = time_to_wire(call, decision->active_ms);
	if (!version->proposed_at || (decision->active_ms && !version->active_from))
		return BM_ENOMEM;
	error = policy_append(call, txn, history, version);
	version->state = BIOMATCH__V1__POLICY_STATE__POLICY_STATE_PROPOSED;
	out->version = version;
	out->difference = (char *)(uintptr_t)decision->difference;
	outcome->response = &out->base;
	return error;
}

const struct rpc propose_policy_rpc = {
	RPC_OF(PolicyService, ProposePolicy),
	.operation = POLICY_PROPOSE_POLICY,
	.officer = OFFICER_NEEDED,
	.state_size = sizeof(struct decision),
	.audit = true,
	.shared = true,
	.prepare = policy_prepare_proposal,
	.read = policy_read_proposal,
	.apply = policy_apply_proposal,
};

static int policy_prepare_approval(struct service_call *call)
{
	const Biomatch__V1__ApprovePolicyRequest *request = CALL_REQUEST(call, ApprovePolicy);

	return policy_prepare_change(call, request->purpose, request->request_id);
}

/* Two who can still change the policy under the new version: its proposer and its approver. */
static int policy_check_rights(struct service_call *call, const char *text,
			       const Biomatch__V1__PolicyVersion *version)
{
	struct policy *policy;
	int error = policy_parse_text(call, text, &policy);

	if (error)
		return error;
	if (!policy_lets(policy, version->proposed_by, POLICY_PROPOSE_POLICY) ||
	    !policy_lets(policy, call->client.uri, POLICY_APPROVE_POLICY))
		error = BM_EPOLICYLOCK;
	policy_close(policy);
	return error;
}

static int policy_check_approval(struct service_call *call, struct db_txn *txn,
				 const Biomatch__V1__ListPoliciesResponse *history)
{
	const Biomatch__V1__ApprovePolicyRequest *request = CALL_REQUEST(call, ApprovePolicy);
	const Biomatch__V1__PolicyVersion *version = versions_find(history, request->number);
	const Biomatch__V1__PolicyVersion *last = versions_last_approved(history);
	struct decision *decision = call->state;
	Biomatch__V1__GetPolicyResponse *text;
	int error;

	if (!version)
		return call_fail(call, BM_EPOLICYUNKNOWN, "number", NULL);
	if (version->approved_at || !last || last->number != version->compared_with)
		return BM_EPOLICYOVER;
	if (!strcmp(version->proposed_by, call->client.uri))
		return BM_EPOLICYOWN;
	error = officer_check_other(call, version->proposer,
				    *version->proposer_key ? version->proposer_key
							   : version->proposer_id,
				    BM_EPOLICYOWN);
	if (error)
		return error;
	decision->base = version->compared_with;
	error = versions_read_text(call->service->options.store, txn, &call->arena, version->number,
				   &text);
	if (error)
		return error;
	call->request.input = bytes_of_text(text->policy);
	return policy_check_rights(call, text->policy, version);
}

static int policy_read_approval(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__ListPoliciesResponse *history;
	struct db_txn txn;
	int error = policy_history(call, &txn, &history);

	(void)outcome;
	if (error)
		return error;
	error = policy_check_approval(call, &txn, history);
	db_abort(&txn);
	return error;
}

static int policy_apply_approval(struct service_call *call, struct db_txn *txn,
				 struct outcome *outcome)
{
	const Biomatch__V1__ApprovePolicyRequest *request = CALL_REQUEST(call, ApprovePolicy);
	Biomatch__V1__ApprovePolicyResponse *out =
		call_message(call, &biomatch__v1__approve_policy_response__descriptor);
	int64_t now_ms = clock_wall_ms(), active_ms = 0;
	Biomatch__V1__ListPoliciesResponse *history;
	Biomatch__V1__PolicyVersion *version;
	int error = out ? policy_history_in(call, txn, &history) : BM_ENOMEM;

	if (error)
		return error;
	version = versions_find(history, request->number);
	if (!version)
		return BM_EPOLICYUNKNOWN;
	if (version->active_from && wire_time_ms(version->active_from, &active_ms))
		return BM_ECORRUPT;
	if (active_ms < now_ms + VERSIONS_LEAD_MS)
		active_ms = now_ms + VERSIONS_LEAD_MS;
	version->approved_by = call->client.uri;
	version->approver = call->request.officer->name;
	version->approved_at = time_to_wire(call, now_ms);
	version->active_from = time_to_wire(call, active_ms);
	if (!version->approved_at || !version->active_from)
		return BM_ENOMEM;
	error = versions_write(call->service, txn, history);
	version->state = BIOMATCH__V1__POLICY_STATE__POLICY_STATE_SCHEDULED;
	out->version = version;
	outcome->response = &out->base;
	return error;
}

const struct rpc approve_policy_rpc = {
	RPC_OF(PolicyService, ApprovePolicy),
	.operation = POLICY_APPROVE_POLICY,
	.officer = OFFICER_NEEDED,
	.state_size = sizeof(struct decision),
	.audit = true,
	.shared = true,
	.prepare = policy_prepare_approval,
	.read = policy_read_approval,
	.apply = policy_apply_approval,
};

static int policy_prepare_read(struct service_call *call)
{
	return call_allow(call, call_text(call, "purpose"), NULL);
}

/* What a purpose allows, as text. */
static int policy_put_purpose(struct service_call *call, const struct policy_purpose *from,
			      Biomatch__V1__PolicyPurpose **out)
{
	Biomatch__V1__PolicyPurpose *to =
		call_message(call, &biomatch__v1__policy_purpose__descriptor);
	char *text = NULL;
	size_t len;
	FILE *file = to ? memstream_open(&text, &len) : NULL;

	if (!file)
		return BM_ENOMEM;
	policy_describe(from, file);
	if (!fclose(file)) {
		to->name = arena_strndup(&call->arena, from->name, strlen(from->name));
		to->legal_basis =
			arena_strndup(&call->arena, from->legal_basis, strlen(from->legal_basis));
		to->settings = arena_strndup(&call->arena, text, len);
	}
	free(text);
	*out = to;
	return to->name && to->legal_basis && to->settings ? 0 : BM_ENOMEM;
}

static int policy_put_purposes(struct service_call *call, const struct policy *policy,
			       Biomatch__V1__GetPolicyResponse *out)
{
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(policy, &n);
	int error = 0;

	out->purposes = call_alloc(call, n * sizeof(*out->purposes));
	if (!out->purposes)
		return BM_ENOMEM;
	for (; !error && out->n_purposes < n; out->n_purposes += !error)
		error = policy_put_purpose(call, &purposes[out->n_purposes],
					   &out->purposes[out->n_purposes]);
	return error;
}

/* A version that cannot be loaded stays readable as text. */
static int policy_put_stored(struct service_call *call, uint64_t number,
			     Biomatch__V1__GetPolicyResponse *out)
{
	char message[POLICY_MESSAGE_LEN];
	struct policy *policy;
	int error = policy_parse(bytes_of_text(out->policy), call->pack, &policy, message);

	if (!error) {
		error = policy_put_purposes(call, policy, out);
		policy_close(policy);
		return error;
	}
	if (error != BM_ECONF)
		return error;
	out->faults = arena_strndup(&call->arena, message, strlen(message));
	if (!out->faults)
		return BM_ENOMEM;
	return number == call->policy->number && versions_is_file(call->service, call->policy)
		       ? policy_put_purposes(call, call->policy->policy, out)
		       : 0;
}

/* A version that two persons decided about, or the first one. */
static int policy_get_stored(struct service_call *call, uint64_t number,
			     Biomatch__V1__GetPolicyResponse **out)
{
	Biomatch__V1__ListPoliciesResponse *history;
	Biomatch__V1__PolicyVersion *version = NULL;
	struct db_txn txn;
	int error = policy_history(call, &txn, &history);

	if (error)
		return error;
	version = versions_find(history, number);
	error = version ? versions_read_text(call->service->options.store, &txn, &call->arena,
					     number, out)
			: call_fail(call, BM_EPOLICYUNKNOWN, "number", NULL);
	db_abort(&txn);
	if (error || !version)
		return error;
	version->state = versions_state(history, version, clock_wall_ms());
	(*out)->version = version;
	return policy_put_stored(call, number, *out);
}

static int policy_get_file(struct service_call *call, Biomatch__V1__GetPolicyResponse **out)
{
	const struct policy *policy = call->policy->policy;

	*out = call_message(call, &biomatch__v1__get_policy_response__descriptor);
	if (!*out)
		return BM_ENOMEM;
	(*out)->version = call_message(call, &biomatch__v1__policy_version__descriptor);
	if (!(*out)->version)
		return BM_ENOMEM;
	(*out)->version->version = (char *)(uintptr_t)policy_version(policy);
	(*out)->version->state = BIOMATCH__V1__POLICY_STATE__POLICY_STATE_IN_FORCE;
	(*out)->policy = (char *)(uintptr_t)policy_yaml(policy);
	return policy_put_purposes(call, policy, *out);
}

static int policy_get(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__GetPolicyRequest *request = CALL_REQUEST(call, GetPolicy);
	uint64_t number = request->number ? request->number : call->policy->number;
	Biomatch__V1__GetPolicyResponse *out = NULL;
	int error = number ? policy_get_stored(call, number, &out) : policy_get_file(call, &out);

	if (!error)
		outcome->response = &out->base;
	return error;
}

const struct rpc get_policy_rpc = {
	RPC_OF(PolicyService, GetPolicy),
	.operation = POLICY_READ_POLICY,
	.audit = true,
	.prepare = policy_prepare_read,
	.read = policy_get,
};

static int policy_list(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__ListPoliciesResponse *history;
	int64_t now_ms = clock_wall_ms();
	struct db_txn txn;
	int error = policy_history(call, &txn, &history);

	if (error)
		return error;
	db_abort(&txn);
	for (size_t i = 0; i < history->n_versions; i++)
		history->versions[i]->state = versions_state(history, history->versions[i], now_ms);
	for (size_t i = 0; i < history->n_versions / 2; i++) {
		Biomatch__V1__PolicyVersion **other =
			&history->versions[history->n_versions - 1 - i];
		Biomatch__V1__PolicyVersion *swapped = history->versions[i];

		history->versions[i] = *other;
		*other = swapped;
	}
	outcome->response = &history->base;
	outcome->listed = history->n_versions;
	return 0;
}

const struct rpc list_policies_rpc = {
	RPC_OF(PolicyService, ListPolicies),
	.operation = POLICY_READ_POLICY,
	.audit = true,
	.prepare = policy_prepare_read,
	.read = policy_list,
};
