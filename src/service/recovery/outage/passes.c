/*
 * ListDoubtfulPasses: judges the matches of an outage again, by what the store has since learnt.
 * An entry's pseudonym does not lead to the subject's record. So the entry of such a match has the
 * key of that record, sealed. So has the entry of an arrival that was not stored.
 */
#include "base/clock.h"
#include "base/crls.h"
#include "biomatch/node/v1/node_service.pb-c.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "outage.h"
#include "service/audit/evidence/evidence.h"
#include "service/core/times.h"
#include "service/enrolment/admission/admission.h"
#include "service/matching/standing/bars.h"
#include "service/matching/standing/history.h"
#include "service/matching/standing/referrals.h"
#include "store/gallery/suspicions.h"

#define PASSES_CONTEXT "pass"
/* A page ends after this many matches and arrivals of an outage, or after this time. */
#define PASSES_PAGE 500
#define PASSES_NS   CLOCK_NS_PER_SEC

#define DOUBT(name) BIOMATCH__V1__PASS_DOUBT__PASS_DOUBT_##name

struct passes {
	int64_t from_ms;
	unsigned arrivals; /* that this page has checked */
	struct evidence *evidence;
	struct arena arena; /* of one entry */
	Biomatch__V1__ListDoubtfulPassesResponse out;
	Biomatch__V1__DoubtfulPass *list[PASSES_PAGE];
};

static const enum policy_operation passes_operations[] = {POLICY_VERIFY, POLICY_IDENTIFY,
							  POLICY_WALK};

/* Returns the operation with this name if it can open a gate, else NULL. */
static const enum policy_operation *passes_find_operation(const char *name)
{
	for (size_t i = 0; i < sizeof(passes_operations) / sizeof(*passes_operations); i++) {
		if (!strcmp(name, policy_operation_name(passes_operations[i])))
			return &passes_operations[i];
	}
	return NULL;
}

static int passes_mark_time(struct service_call *call)
{
	call->entry->cut_off_since =
		time_to_wire(call, clock_wall_ms() - (clock_monotonic_ns() - call->contact.at_ns) /
							     CLOCK_NS_PER_MS);
	return call->entry->cut_off_since ? 0 : BM_ENOMEM;
}

static int passes_mark_person(struct service_call *call, struct db_txn *txn, const char *gallery,
			      const char *subject)
{
	Biomatch__Node__V1__UncheckedPass pass = BIOMATCH__NODE__V1__UNCHECKED_PASS__INIT;
	uint8_t owner[REQUESTS_OWNER_LEN] = {0};
	const int error = gallery_owner(call->service->options.store, txn, gallery, subject, owner);

	if (error && error != BM_ENOGALLERY)
		return error;
	pass.operation = (char *)(uintptr_t)policy_operation_name(call->rpc->operation);
	pass.gallery = (char *)(uintptr_t)gallery;
	pass.owner = (ProtobufCBinaryData){sizeof(owner), owner};
	pass.serial = call->client.serial;
	pass.captured_ms = call->admission ? call->admission->encounter.captured_ms : 0;
	return passes_mark_time(call)
		       ?: call_seal(call, PASSES_CONTEXT, &pass.base, &call->entry->recheck);
}

int passes_mark(struct service_call *call, struct db_txn *txn)
{
	const struct outcome_score *best = call->outcome.scores;

	if (!call->contact.is_cut_off || !call->contact.is_known)
		return 0;
	if (!strcmp(call->entry->outcome, OUTAGE_NOT_STORED))
		return passes_mark_person(call, txn, call->request.galleries[0],
					  call->request.subject);
	/* A referral during the outage must not look like the arrival's last answer. */
	if (call->stays_local)
		return passes_mark_time(call);
	if (strcmp(call->entry->outcome, "MATCH") != 0 || !call->outcome.n_scores ||
	    !best->subject || !passes_find_operation(policy_operation_name(call->rpc->operation)))
		return 0;
	return passes_mark_person(call, txn, best->gallery, best->subject);
}

static int passes_prepare(struct service_call *call)
{
	const Biomatch__V1__ListDoubtfulPassesRequest *request =
		CALL_REQUEST(call, ListDoubtfulPasses);
	const int error = call_allow(call, request->purpose, NULL);

	call->item.priority = BATCH_BULK;
	if (error)
		return error;
	if (call->contact.is_cut_off)
		return call_fail(call,
				 call->service->options.leader.target ? BM_ESTALE : BM_ELOGSTALE,
				 NULL, "ask this daemon again when it has caught up");
	return time_from_wire(call, "since", request->since, clock_wall_ms() - CLOCK_DAY_MS,
			      &((struct passes *)call->state)->from_ms);
}

static int passes_judge_person(struct service_call *call, const struct gallery_person *person,
			       Biomatch__V1__DoubtfulPass *out)
{
	struct passes *passes = call->state;
	struct referrals_walk walk =
		referrals_of(call, passes->evidence->txn, out->gallery, person->id);
	struct bars_elsewhere bars = {0};

	if (!person->has_active && !person->has_expired)
		out->doubt = *person->id ? DOUBT(INACTIVE) : DOUBT(ERASED);
	if (*person->id)
		walk.error = bars_find_elsewhere(call, walk.txn, out->gallery, person->id, &bars);
	if (bars.first_ms && bars.first_ms < case_ms(out->time))
		out->doubt = DOUBT(REFERRED);
	while (*person->id && referrals_next(&walk)) {
		const Biomatch__V1__StandingReferral *found = referrals_read(&walk);

		if (!found || case_ms(found->since) < case_ms(out->time))
			out->doubt = DOUBT(REFERRED);
	}
	return walk.error;
}

static Biomatch__V1__PassDoubt passes_judge_endpoint(const struct service_call *call,
						     const Biomatch__V1__AuditEntry *entry,
						     const Biomatch__Node__V1__UncheckedPass *pass)
{
	const enum policy_operation *operation = passes_find_operation(pass->operation);
	struct crls *crls = call->service->options.crls;
	const struct policy_purpose *purpose;

	if (crls && crls_revoked_by(crls, pass->serial, case_ms(entry->time)))
		return DOUBT(REVOKED);
	if (operation && policy_decide(call->policy->policy, entry->endpoint, entry->purpose,
				       *operation, pass->gallery, &purpose))
		return DOUBT(DENIED);
	return DOUBT(UNSPECIFIED);
}

static int passes_add(struct service_call *call, const char *endpoint, const char *subject,
		      Biomatch__V1__DoubtfulPass *found)
{
	struct passes *passes = call->state;

	found->endpoint = arena_strndup(&call->arena, endpoint, strlen(endpoint));
	if (policy_has_gallery(call->purpose, found->gallery))
		found->subject_id = arena_strndup(&call->arena, subject, strlen(subject));
	passes->list[passes->out.n_passes++] = found;
	return found->endpoint && found->subject_id ? 0 : BM_ENOMEM;
}

static int passes_judge_arrival(struct service_call *call, const Biomatch__V1__AuditEntry *entry,
				const char *subject, int64_t captured_ms,
				Biomatch__V1__DoubtfulPass *out)
{
	const struct passes *passes = call->state;
	const struct arrival arrival = {entry, passes->evidence, passes->from_ms, subject,
					captured_ms};
	bool is_missing;
	const int error = arrivals_is_missing(&arrival, &is_missing);

	out->doubt = is_missing ? DOUBT(NOT_STORED) : DOUBT(UNSPECIFIED);
	return error;
}

static int passes_judge(struct service_call *call, const Biomatch__V1__AuditEntry *entry,
			const Biomatch__Node__V1__UncheckedPass *pass)
{
	Biomatch__V1__DoubtfulPass *found =
		call_message(call, &biomatch__v1__doubtful_pass__descriptor);
	struct passes *passes = call->state;
	struct gallery_person person;
	int error;

	if (!found || !(found->time = time_to_wire(call, case_ms(entry->time))))
		return BM_ENOMEM;
	if (pass->owner.len != REQUESTS_OWNER_LEN)
		return BM_ECORRUPT;
	found->node = (char *)(uintptr_t)passes->evidence->logs.current->node;
	found->sequence = entry->sequence;
	found->gallery = pass->gallery;
	found->doubt = passes_judge_endpoint(call, entry, pass);
	error = gallery_find_person(call->service->options.store, passes->evidence->txn,
				    pass->gallery, pass->owner.data, &person);
	if (!error)
		error = !strcmp(entry->outcome, OUTAGE_NOT_STORED)
				? passes_judge_arrival(call, entry, person.id, pass->captured_ms,
						       found)
				: passes_judge_person(call, &person, found);
	if (!error && found->doubt)
		error = passes_add(call, entry->endpoint, person.id, found);
	bytes_wipe(&person, sizeof(person));
	return error;
}

/* Release 1.4.0 sealed nothing for an arrival. Only a cluster has all logs to judge it by. */
static int passes_judge_unmarked(struct service_call *call, const Biomatch__V1__AuditEntry *entry)
{
	Biomatch__Node__V1__UncheckedPass pass = BIOMATCH__NODE__V1__UNCHECKED_PASS__INIT;
	uint8_t nobody[REQUESTS_OWNER_LEN] = {0};

	if (!call->service->audit_copies)
		return 0;
	pass.owner = (ProtobufCBinaryData){sizeof(nobody), nobody};
	pass.gallery =
		arena_strndup(&call->arena, entry->galleries[0], strlen(entry->galleries[0]));
	return pass.gallery ? passes_judge(call, entry, &pass) : BM_ENOMEM;
}

static int passes_check(struct service_call *call, const Biomatch__V1__AuditEntry *entry)
{
	const bool is_arrival = !strcmp(entry->outcome, OUTAGE_NOT_STORED);
	struct passes *passes = call->state;
	ProtobufCMessage *pass = NULL;

	if (is_arrival && !entry->n_galleries)
		return BM_ECORRUPT;
	passes->arrivals += is_arrival;
	if (!entry->recheck.len)
		return is_arrival ? passes_judge_unmarked(call, entry) : 0;
	passes->out.checked += !is_arrival;
	return call_unseal(call, PASSES_CONTEXT, entry->recheck,
			   &biomatch__node__v1__unchecked_pass__descriptor, &pass)
		       ?: passes_judge(call, entry, (const void *)pass);
}

/* One damaged entry or subject must not hide the other passes. */
static int passes_take(void *ctx, struct bytes packed)
{
	struct service_call *call = ctx;
	struct passes *passes = call->state;
	ProtobufCMessage *entry;
	int error;

	if (passes->out.checked + passes->arrivals == PASSES_PAGE)
		return AUDIT_PAGE_FULL;
	arena_reset(&passes->arena);
	error = wire_unpack(&biomatch__v1__audit_entry__descriptor, &passes->arena, packed, &entry);
	if (!error)
		error = passes_check(call, (const void *)entry);
	passes->out.incomplete |= error != 0;
	return error == BM_ENOMEM ? error : passes->evidence->txn->error;
}

static int passes_search(struct service_call *call, struct passes *passes)
{
	struct evidence *evidence = passes->evidence;
	char *const outcomes[] = {(char *)(uintptr_t) "MATCH",
				  (char *)(uintptr_t)OUTAGE_NOT_STORED};
	const struct audit_filter filter = {.from_ms = passes->from_ms,
					    .before_ms = INT64_MAX,
					    .outcomes = outcomes,
					    .n_outcomes = 2};
	struct audit_search search = {.filter = &filter,
				      .take = passes_take,
				      .ctx = call,
				      .max_looks = UINT64_MAX,
				      .until_ns = clock_monotonic_ns() + PASSES_NS};
	const int error = evidence_survey(evidence, passes->from_ms)
				  ?: evidence_search_page(evidence, &search, &passes->out.next);

	passes->out.incomplete |= search.has_met_damage || evidence->pruned;
	return error ?: coverage_to_wire(call, &evidence->coverage, &passes->out.coverage);
}

static int passes_read(struct service_call *call, struct outcome *outcome)
{
	struct passes *passes = call->state;
	int error;

	biomatch__v1__list_doubtful_passes_response__init(&passes->out);
	passes->out.passes = passes->list;
	arena_init(&passes->arena, OUTAGE_ENTRY_MEMORY);
	error = evidence_open_page(call, EVIDENCE_ALL, "first", &passes->evidence)
			?: passes_search(call, passes);
	arena_deinit(&passes->arena);
	evidence_close(passes->evidence);
	outcome->response = &passes->out.base;
	outcome->listed = passes->out.n_passes;
	return error;
}

const struct rpc list_doubtful_passes_rpc = {
	RPC_OF(AdminService, ListDoubtfulPasses),
	.operation = POLICY_ADMIN,
	.state_size = sizeof(struct passes),
	.audit = true,
	.prepare = passes_prepare,
	.read = passes_read,
};
