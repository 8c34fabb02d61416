/* The audit log's own RPCs. */
#include "store/audit/audit.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "service/audit/evidence/due.h"
#include "service/audit/evidence/evidence.h"
#include "service/audit/evidence/pruning.h"
#include "store/audit/damage.h"
#include "store/db/db.h"

#define PAGE_MAX 1000
/* A page ends behind the entry that reaches this, far below what clients take at once. */
#define PAGE_BYTES ((size_t)1 << 20)
/* Entries removed at once: a few milliseconds of the writer's time. */
#define PRUNE_MAX 10000

static int checkpoint_prepare(struct service_call *call)
{
	const Biomatch__V1__CreateAuditCheckpointRequest *request =
		CALL_REQUEST(call, CreateAuditCheckpoint);
	int error = call_allow(call, request->purpose, NULL);

	return error ? error : call_check_request_id(call, request->request_id);
}

/* A copy in the call's memory; false when that is out. */
static bool audit_copy_entry(struct service_call *call, struct bytes from, ProtobufCBinaryData *to)
{
	to->data = (uint8_t *)arena_strndup(&call->arena, (const char *)from.data, from.len);
	to->len = from.len;
	return to->data;
}

struct checkpoint {
	Biomatch__V1__CreateAuditCheckpointResponse out;
	char *nodes[AUDIT_MAX_LOGS];
	struct audit_draft draft;
};

/* Returns the other node whose log the request names, or NULL. The call's entry names it, too. */
static const char *audit_other_node(struct service_call *call)
{
	const char *node = call_text(call, "node");

	call->outcome.about_node = evidence_is_of_other(call->service, node) ? node : NULL;
	return call->outcome.about_node;
}

static int checkpoint_of_other(struct service_call *call, const char *node,
			       struct checkpoint *state)
{
	struct bytes signed_entry;
	bool is_earlier;
	const int error = evidence_have_signed(call, node, &signed_entry, &is_earlier);

	state->out.checkpoint =
		(ProtobufCBinaryData){signed_entry.len, (uint8_t *)(uintptr_t)signed_entry.data};
	state->out.is_earlier = is_earlier;
	return error;
}

static int checkpoint_find_due(struct service_call *call, struct checkpoint *state)
{
	struct due due;
	const int error = due_find(call, audit_other_node(call) ?: "", &due);

	state->out.checkpoint = (ProtobufCBinaryData){due.checkpoint.len,
						      (uint8_t *)(uintptr_t)due.checkpoint.data};
	state->out.limited_by = (char *)(uintptr_t)due.limited_by;
	return error;
}

/* The call is bulk work, so the pool keeps a thread free while it waits for a token or a node. */
static int checkpoint_draft(struct service_call *call, struct outcome *outcome)
{
	const struct service_options *options = &call->service->options;
	struct checkpoint *state = call->state;

	biomatch__v1__create_audit_checkpoint_response__init(&state->out);
	state->out.nodes = state->nodes;
	if (call->service->audit_copies)
		state->out.n_nodes = copies_name_nodes(call->service->audit_copies, state->nodes);
	if (due_limits(call))
		return checkpoint_find_due(call, state);
	if (audit_other_node(call))
		return checkpoint_of_other(call, outcome->about_node, state);
	if (!keys_sign_in_token(options->keys))
		return 0;
	return audit_draft_checkpoint(options->db, options->keys, clock_wall_ms(), &state->draft);
}

static int checkpoint_sign_own(struct service_call *call, struct db_txn *txn,
			       struct checkpoint *state)
{
	struct audit_receipt head;
	struct bytes entry;
	const int error = audit_finish_checkpoint(txn, call->service->options.keys, clock_wall_ms(),
						  &state->draft, &head);

	if (error == BM_ETOKEN)
		return call_failf(call, error, NULL,
				  "while calls are decided, the token has %d ms to sign; try again",
				  AUDIT_TOKEN_MS);
	if (error)
		return error;
	if (!audit_get(txn, head.sequence, &entry))
		return txn->error ? txn->error : BM_ECORRUPT;
	return audit_copy_entry(call, entry, &state->out.checkpoint) ? 0 : BM_ENOMEM;
}

static int checkpoint_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	struct checkpoint *state = call->state;

	outcome->response = &state->out.base;
	return audit_other_node(call) || due_limits(call) ? 0
							  : checkpoint_sign_own(call, txn, state);
}

const struct rpc create_audit_checkpoint_rpc = {
	RPC_OF(AdminService, CreateAuditCheckpoint),
	.operation = POLICY_AUDIT,
	.serves_archive = true,
	.audit = true,
	.state_size = sizeof(struct checkpoint),
	.prepare = checkpoint_prepare,
	.read = checkpoint_draft,
	.apply = checkpoint_apply,
};

static int export_audit_prepare(struct service_call *call)
{
	const Biomatch__V1__ExportAuditRequest *request = CALL_REQUEST(call, ExportAudit);

	if (request->page_size > PAGE_MAX)
		return call_failf(call, BM_EINVAL, "page_size", "at most %d entries a page",
				  PAGE_MAX);
	return call_allow(call, request->purpose, NULL);
}

/* Reads the entries from `first` on that fit into one response. */
static int audit_read_page(struct service_call *call, struct db_txn *txn, uint64_t first,
			   size_t max, ProtobufCBinaryData **entries, size_t *n)
{
	struct bytes entry;
	size_t bytes = 0;
	uint64_t oldest, newest;
	int error = audit_range(txn, &oldest, &newest);

	if (error || !first || first < oldest)
		return error;
	*entries = call_alloc(call, max * sizeof(**entries));
	if (!*entries)
		return BM_ENOMEM;
	while (*n < max && bytes < PAGE_BYTES && first + *n <= newest) {
		error = audit_read_entry(txn, call->service->options.keys, first + *n, &call->arena,
					 &entry);
		if (error)
			return error;
		if (!audit_copy_entry(call, entry, &(*entries)[(*n)++]))
			return BM_ENOMEM;
		if (*n % AUDIT_READ_AHEAD == 0)
			audit_read_ahead(entry);
		bytes += entry.len;
	}
	return txn->error;
}

static int export_audit_page(struct service_call *call, struct db_txn *txn,
			     Biomatch__V1__ExportAuditResponse *out)
{
	const Biomatch__V1__ExportAuditRequest *request = CALL_REQUEST(call, ExportAudit);
	int error = audit_first(txn, &out->oldest_entry);
	const uint64_t first = request->first ?: out->oldest_entry;
	size_t max = request->page_size ?: PAGE_MAX;

	if (!error && due_limits(call))
		error = due_limit_page(call, txn, first, &max);
	return error ?: audit_read_page(call, txn, first, max, &out->entries, &out->n_entries);
}

static int export_audit_of_node(struct service_call *call, Biomatch__V1__ExportAuditResponse *out)
{
	struct evidence *evidence;
	size_t i = 0;
	int error = evidence_open(call, EVIDENCE_CHANGES, &evidence)
			    ?: evidence_find(evidence, audit_other_node(call) ?: "", &i);

	if (!error)
		error = export_audit_page(call, evidence->logs.at[i].txn, out);
	for (size_t k = 0; !error && k < out->n_entries; k++)
		evidence->logs.at[i].has_met_damage |= audit_is_substitute(
			(struct bytes){out->entries[k].data, out->entries[k].len});
	evidence_close(evidence);
	return error;
}

static int export_audit_add_rule(struct service_call *call, struct db_txn *txn, const char *gallery,
				 Biomatch__V1__ExportAuditResponse *out)
{
	Biomatch__V1__GalleryIdRule *rule =
		call_message(call, &biomatch__v1__gallery_id_rule__descriptor);
	struct gallery_ids ids;
	char *texts;
	const int error = rule ? gallery_ids(txn, gallery, &ids) : BM_ENOMEM;

	if (error)
		return error;
	out->id_rules[out->n_id_rules++] = rule;
	rule->gallery = arena_strndup(&call->arena, gallery, strlen(gallery));
	rule->ignored = arena_strndup(&call->arena, ids.rule.ignored, strlen(ids.rule.ignored));
	rule->letter_case = (Biomatch__V1__LetterCase)ids.rule.letter_case;
	/* A spelling has at least two bytes. */
	rule->spellings = call_alloc(call, (ids.spellings.len / 2 + 1) * sizeof(*rule->spellings));
	texts = call_alloc(call, ids.spellings.len + 1);
	if (!rule->gallery || !rule->ignored || !rule->spellings || !texts)
		return BM_ENOMEM;
	memcpy(texts, ids.spellings.data, ids.spellings.len);
	for (size_t at = 0; at < ids.spellings.len && texts[at]; at += strlen(texts + at) + 1)
		rule->spellings[rule->n_spellings++] = texts + at;
	return 0;
}

static int export_audit_rules(struct service_call *call, struct gallery_snapshot *snapshot,
			      Biomatch__V1__ExportAuditResponse *out)
{
	struct db_txn *txn = gallery_snapshot_txn(snapshot);
	char after[GALLERY_NAME_MAX + 1] = "";
	struct gallery_info gallery;
	size_t n;
	int error = 0;

	out->id_rules =
		call_alloc(call, (db_count(txn, DB_GALLERIES) + 1) * sizeof(*out->id_rules));
	if (!out->id_rules)
		return BM_ENOMEM;
	while (!error && !(error = gallery_list(snapshot, after, &gallery, 1, &n)) && n) {
		strcpy(after, gallery.name);
		if (id_rule_is_set(&gallery.id_rule))
			error = export_audit_add_rule(call, txn, after, out);
	}
	return error;
}

static int export_audit(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__ExportAuditRequest *request = CALL_REQUEST(call, ExportAudit);
	Biomatch__V1__ExportAuditResponse *out =
		call_message(call, &biomatch__v1__export_audit_response__descriptor);
	struct gallery_snapshot *snapshot;
	int error = out ? export_audit_of_node(call, out) : BM_ENOMEM;

	if (!error)
		error = gallery_snapshot_open(call->service->options.store, &snapshot);
	if (error)
		return error;
	if (request->with_id_rules)
		error = export_audit_rules(call, snapshot, out);
	gallery_snapshot_close(snapshot);
	outcome->response = &out->base;
	outcome->listed = out->n_entries;
	outcome->listed_from = request->first;
	return error;
}

const struct rpc export_audit_rpc = {
	RPC_OF(AdminService, ExportAudit),
	.operation = POLICY_AUDIT,
	.serves_archive = true,
	.audit = true,
	.prepare = export_audit_prepare,
	.read = export_audit,
};

static int follow_audit_prepare(struct service_call *call)
{
	const Biomatch__V1__FollowAuditRequest *request = CALL_REQUEST(call, FollowAudit);
	const Biomatch__V1__Receipt *after = request->after;
	int error = call_allow(call, request->purpose, NULL);

	if (error || !after)
		return error;
	if (!after->sequence || after->hash.len != AUDIT_HASH_LEN)
		return call_fail(call, BM_EINVAL, "after",
				 "a cursor is an entry's number and hash");
	return request->first ? call_fail(call, BM_EINVAL, "first", "not together with a cursor")
			      : 0;
}

/* Finds the first entry to return. Fails if entries before it are missing. */
static int follow_audit_first(struct service_call *call, struct db_txn *txn, uint64_t *first,
			      uint64_t *newest)
{
	const Biomatch__V1__FollowAuditRequest *request = CALL_REQUEST(call, FollowAudit);
	const char *field = request->after ? "after" : "first";
	struct audit_receipt after;
	uint64_t oldest;
	int error = audit_range(txn, &oldest, newest);

	if (error)
		return error;
	if (request->after) {
		after.sequence = request->after->sequence;
		memcpy(after.hash, request->after->hash.data, AUDIT_HASH_LEN);
		*first = after.sequence + 1;
		error = audit_continues(txn, &after);
	} else {
		*first = request->first ? request->first : oldest;
		error = *first < oldest ? BM_EAUDITPRUNED : *first > *newest + 1 ? BM_EINVAL : 0;
	}
	if (error != BM_EAUDITPRUNED && error != BM_EAUDITOTHER && error != BM_EINVAL)
		return error;
	return call_failf(call, error, field, "the log has the entries %llu to %llu",
			  (unsigned long long)oldest, (unsigned long long)*newest);
}

/* Returns whether a page has only entries that record the reads of followers. */
static bool follow_audit_is_echo(const struct service_call *call,
				 const Biomatch__V1__FollowAuditResponse *page)
{
	const struct bytes own = bytes_of_text(call->rpc->path + 1);
	struct audit_facts facts;

	for (size_t i = 0; i < page->n_entries; i++) {
		if (audit_read_facts((struct bytes){page->entries[i].data, page->entries[i].len},
				     &facts) ||
		    facts.operation.len != own.len ||
		    memcmp(facts.operation.data, own.data, own.len) != 0)
			return false;
	}
	return true;
}

static int follow_audit(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__FollowAuditResponse *out =
		call_message(call, &biomatch__v1__follow_audit_response__descriptor);
	uint64_t first = 0;
	struct db_txn txn;
	int error = out ? db_begin_read(call->service->options.db, &txn) : BM_ENOMEM;

	if (error)
		return error;
	error = follow_audit_first(call, &txn, &first, &out->newest_entry);
	if (!error)
		error = audit_read_page(call, &txn, first, PAGE_MAX, &out->entries,
					&out->n_entries);
	db_abort(&txn);
	if (error)
		return error;
	outcome->response = &out->base;
	outcome->listed = out->n_entries;
	outcome->listed_from = first;
	outcome->is_unlogged = follow_audit_is_echo(call, out);
	return 0;
}

const struct rpc follow_audit_rpc = {
	RPC_OF(AdminService, FollowAudit), .operation = POLICY_AUDIT, .audit = true,
	.prepare = follow_audit_prepare,   .read = follow_audit,
};

static int prune_prepare(struct service_call *call)
{
	const Biomatch__V1__PruneAuditRequest *request = CALL_REQUEST(call, PruneAudit);
	int error = call_allow(call, request->purpose, NULL);

	if (*request->node || (!error && due_limits(call)))
		call->item.priority = BATCH_BULK; /* it may wait for other nodes */
	if (!error && (!request->checkpoint || request->checkpoint->hash.len != AUDIT_HASH_LEN))
		error = call_fail(call, BM_EMISSING, "checkpoint", NULL);
	if (!error && request->page_size > PRUNE_MAX)
		error = call_failf(call, BM_EINVAL, "page_size", "at most %d entries a call",
				   PRUNE_MAX);
	return error ? error : call_check_request_id(call, request->request_id);
}

static uint64_t prune_max(const Biomatch__V1__PruneAuditRequest *request)
{
	return request->page_size ? request->page_size : PRUNE_MAX;
}

/* Brings the entries into memory, so that the writer, and every decision, does not wait for the
 * disk. */
static int prune_prefetch(struct service_call *call)
{
	const Biomatch__V1__PruneAuditRequest *request = CALL_REQUEST(call, PruneAudit);
	struct bytes entry;
	struct db_txn txn;
	uint64_t first;
	int error = db_begin_read(call->service->options.db, &txn);

	if (error)
		return error;
	error = audit_first(&txn, &first);
	for (uint64_t i = 0; i < prune_max(request) && first + i < request->checkpoint->sequence;
	     i++) {
		if (!audit_get(&txn, first + i, &entry))
			break;
		if (i % AUDIT_READ_AHEAD == 0)
			audit_read_ahead(entry);
	}
	db_abort(&txn);
	return error;
}

struct prune {
	Biomatch__V1__PruneAuditResponse out;
	struct audit_receipt checkpoint;
};

static int prune_explain(struct service_call *call, int error)
{
	return error == BM_EINVAL ? call_fail(call, error, "checkpoint",
					      "the log has no checkpoint of this number and hash")
				  : error;
}

/* Checks the checkpoint in the named node's log, and counts the entries before it. */
static int prune_count(struct service_call *call, const char *node, struct prune *prune)
{
	struct evidence *evidence;
	uint64_t first = 0;
	size_t i = 0;
	int error =
		evidence_open(call, EVIDENCE_ALL, &evidence) ?: evidence_find(evidence, node, &i);

	if (!error)
		error = prune_explain(call, audit_find_checkpoint(evidence->logs.at[i].txn,
								  &prune->checkpoint))
				?: audit_first(evidence->logs.at[i].txn, &first);
	evidence_close(evidence);
	prune->out.pruned = prune->checkpoint.sequence - first;
	return error;
}

static int prune_read(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__PruneAuditRequest *request = CALL_REQUEST(call, PruneAudit);
	struct prune *prune = call->state;
	const int error = due_limits(call) ? due_check_pruning(call, request->node,
							       request->checkpoint->sequence)
					   : 0;

	if (error)
		return error;
	biomatch__v1__prune_audit_response__init(&prune->out);
	prune->checkpoint.sequence = request->checkpoint->sequence;
	memcpy(prune->checkpoint.hash, request->checkpoint->hash.data, AUDIT_HASH_LEN);
	outcome->is_shared = *request->node;
	return *request->node ? prune_count(call, request->node, prune) : prune_prefetch(call);
}

static int prune_own(struct service_call *call, struct db_txn *txn, struct prune *prune)
{
	struct writer_log_stat log;

	/* What others are to have of this log must not go before they have it. */
	writer_log_stat(call->service->options.writer, &log);
	if (log.is_shared && log.audit < prune->checkpoint.sequence)
		return call_fail(call, BM_ELOG, "checkpoint", NULL);
	return prune_explain(call, audit_prune(txn, &prune->checkpoint,
					       prune_max(CALL_REQUEST(call, PruneAudit)),
					       &prune->out.pruned, &prune->out.left));
}

/* The commit of an order also ships this node's entries, so the order may be about its own log. */
static int prune_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const char *node = call_text(call, "node");
	struct prune *prune = call->state;
	int error;

	if (pruning_is_suspended(txn))
		return txn->error
			       ?: call_fail(call, BM_EDENIED, NULL,
					    "an auditor has suspended pruning, and can end that "
					    "with `biomatch audit resume`");
	error = *node ? pruning_order(call->service, txn, node, &prune->checkpoint)
		      : prune_own(call, txn, prune);
	outcome->about_node = audit_other_node(call);
	outcome->erased = (uint32_t)prune->out.pruned;
	outcome->response = &prune->out.base;
	return error;
}

/* Not the auditors': who prunes is not who keeps the export. */
const struct rpc prune_audit_rpc = {
	RPC_OF(AdminService, PruneAudit),
	.operation = POLICY_ADMIN,
	.serves_archive = true,
	.audit = true,
	.state_size = sizeof(struct prune),
	.prepare = prune_prepare,
	.read = prune_read,
	.apply = prune_apply,
};
