/* Legal holds: placed, released, listed. */
#include "base/clock.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "matter.h"
#include "service/core/times.h"
#include "service/matching/decide/match.h"
#include "subject.h"

/*
 * Releases the hold that a replay has placed under the hash of the change's matter, and notes
 * since when it stood. The change log gets the stored text, so a follower compares no hashes.
 */
static int hold_release_hashed(struct service_call *call, struct db_txn *txn,
			       struct gallery_change change, int64_t *placed_ms, uint32_t *holds)
{
	/* In the arena, which is wiped. */
	struct gallery_hold *stored = call_alloc(call, GALLERY_MAX_HOLDS * sizeof(*stored));
	struct gallery_store *store = call->service->options.store;
	const char *matter = change.matter;
	size_t n = 0;
	int error =
		stored ? gallery_holds_in(store, txn, change.gallery, change.subject, stored, &n)
		       : BM_ENOMEM;

	/* The change that follows corrects damaged holds. */
	if (error == BM_ECORRUPT)
		return txn->error;
	change.kind = GALLERY_RELEASE;
	for (size_t i = 0; !error && i < n; i++) {
		struct gallery_outcome outcome = {0};
		bool is_hashed;

		error = matter_stands_for(stored[i].matter, matter, &is_hashed);
		if (error || !is_hashed)
			continue;
		change.matter = stored[i].matter;
		error = gallery_apply(store, txn, &change, &outcome);
		*placed_ms = stored[i].placed_ms;
		*holds = outcome.holds;
	}
	return error;
}

/* A hold that is placed by name takes the place of the one under its hash, and keeps that date. */
static int hold_change(struct service_call *call, struct db_txn *txn, enum gallery_change_kind kind,
		       uint32_t *holds)
{
	struct gallery_change change = {
		.kind = kind,
		.gallery = call->request.galleries[0],
		.subject = call->request.subject,
		.matter = call_text(call, "matter"),
		.now_ms = clock_wall_ms(),
	};
	struct gallery_outcome outcome = {0};
	int64_t hashed_ms = 0;
	int error = hold_release_hashed(call, txn, change, &hashed_ms, holds);

	if (error)
		return error;
	if (kind == GALLERY_HOLD)
		change.encounter.enrolled_ms = hashed_ms;
	error = gallery_apply(call->service->options.store, txn, &change, &outcome);
	if (error == BM_ENOHOLD && hashed_ms)
		return txn->error;
	*holds = outcome.holds;
	return error == BM_EEXISTS ? call_fail(call, error, "matter", "the hold stands already")
				   : error;
}

static int place_hold(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__PlaceLegalHoldResponse *out =
		call_message(call, &biomatch__v1__place_legal_hold_response__descriptor);

	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	return hold_change(call, txn, GALLERY_HOLD, &out->holds);
}

const struct rpc place_legal_hold_rpc = {
	RPC_OF(AdminService, PlaceLegalHold),
	.operation = POLICY_HOLD,
	.officer = OFFICER_NOTED,
	.audit = true,
	.prepare = subject_prepare,
	.apply = place_hold,
	.shared = true,
};

static int release_hold(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__ReleaseLegalHoldResponse *out =
		call_message(call, &biomatch__v1__release_legal_hold_response__descriptor);

	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	return hold_change(call, txn, GALLERY_RELEASE, &out->holds);
}

const struct rpc release_legal_hold_rpc = {
	RPC_OF(AdminService, ReleaseLegalHold),
	.operation = POLICY_HOLD,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.prepare = subject_prepare,
	.apply = release_hold,
	.shared = true,
};

static int list_holds_read(struct service_call *call, struct gallery_hold *holds, size_t *n)
{
	const Biomatch__V1__ListLegalHoldsRequest *request = CALL_REQUEST(call, ListLegalHolds);
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	int error = gallery_snapshot_open(call->service->options.store, &snapshot);

	if (error)
		return error;
	error = find_gallery(call, snapshot, request->gallery, "gallery", &gallery);
	if (!error)
		error = gallery_holds(snapshot, &gallery, request->subject_id, holds, n);
	gallery_snapshot_close(snapshot);
	return error;
}

static int list_holds(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__ListLegalHoldsResponse *out =
		call_message(call, &biomatch__v1__list_legal_holds_response__descriptor);
	/* In the arena, which is wiped. */
	struct gallery_hold *holds = call_alloc(call, GALLERY_MAX_HOLDS * sizeof(*holds));
	size_t n;
	int error = out && holds ? list_holds_read(call, holds, &n) : BM_ENOMEM;

	if (error)
		return error;
	out->holds = call_alloc(call, (n + 1) * sizeof(*out->holds));
	if (!out->holds)
		return BM_ENOMEM;
	for (; out->n_holds < n; out->n_holds++) {
		Biomatch__V1__LegalHold *hold =
			call_message(call, &biomatch__v1__legal_hold__descriptor);

		if (!hold)
			return BM_ENOMEM;
		hold->matter = holds[out->n_holds].matter;
		hold->placed_at = time_to_wire(call, holds[out->n_holds].placed_ms);
		if (!hold->placed_at)
			return BM_ENOMEM;
		out->holds[out->n_holds] = hold;
	}
	outcome->response = &out->base;
	outcome->listed = n;
	return 0;
}

const struct rpc list_legal_holds_rpc = {
	RPC_OF(AdminService, ListLegalHolds),
	.operation = POLICY_HOLD,
	.officer = OFFICER_NOTED,
	.audit = true,
	.prepare = subject_prepare,
	.read = list_holds,
};
