/*
 * FindPseudonyms. A pseudonym cannot be reversed, so the call computes that of every subject: first
 * of those who are enrolled, then of those who have a case or a referral.
 */
#include <stdlib.h>

#include "base/clock.h"
#include "recovery.h"

#define PREFIX_LEN       8
#define PSEUDONYMS_BATCH 64
/* A page ends after the batch that reaches this number of subjects, or this time. */
#define PSEUDONYMS_PAGE 1000
#define PSEUDONYMS_NS   (250 * CLOCK_NS_PER_MS)

struct pseudonyms {
	Biomatch__V1__FindPseudonymsResponse out;
	Biomatch__V1__FoundPseudonym *found[PSEUDONYMS_PAGE + PSEUDONYMS_BATCH];
	char subject[GALLERY_SUBJECT_MAX + 1]; /* the last one that was read */
	char item[GALLERY_ITEM_MAX + 1];       /* empty until all subjects are read */
	bool is_over;
	struct arena batch;
};

static int pseudonyms_compare(const void *a, const void *b)
{
	return memcmp(a, b, PREFIX_LEN);
}

static bool pseudonyms_are_sorted(ProtobufCBinaryData prefixes)
{
	for (size_t at = PREFIX_LEN; at + PREFIX_LEN <= prefixes.len; at += PREFIX_LEN) {
		if (pseudonyms_compare(prefixes.data + at - PREFIX_LEN, prefixes.data + at) > 0)
			return false;
	}
	return prefixes.len % PREFIX_LEN == 0;
}

static int pseudonyms_prepare(struct service_call *call)
{
	const Biomatch__V1__FindPseudonymsRequest *request = CALL_REQUEST(call, FindPseudonyms);
	struct pseudonyms *walk = call->state;
	Biomatch__V1__RecoveryHandle *token;
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error)
		error = call_allow(call, request->purpose, request->gallery);
	if (!error)
		error = recovery_allow(call, request->gallery);
	if (!error && !pseudonyms_are_sorted(request->prefixes))
		error = call_fail(call, BM_EINVAL, "prefixes", "8 bytes each, in ascending order");
	if (error || !request->page_token.len)
		return error;
	error = recovery_unseal(call, "page_token", request->page_token, &token);
	if (error)
		return error;
	snprintf(walk->subject, sizeof(walk->subject), "%s", token->subject_id);
	snprintf(walk->item, sizeof(walk->item), "%s", token->item);
	return 0;
}

static int pseudonyms_seal(struct service_call *call, char *subject, ProtobufCBinaryData *out)
{
	Biomatch__V1__RecoveryHandle handle = BIOMATCH__V1__RECOVERY_HANDLE__INIT;
	struct pseudonyms *walk = call->state;

	handle.gallery = (char *)(uintptr_t)call->request.galleries[0];
	handle.subject_id = subject;
	handle.item = walk->item;
	return call_seal(call, RECOVERY_HANDLE, &handle.base, out);
}

static int pseudonyms_try(struct service_call *call, char *subject)
{
	const Biomatch__V1__FindPseudonymsRequest *request = CALL_REQUEST(call, FindPseudonyms);
	const size_t n = request->prefixes.len / PREFIX_LEN;
	struct pseudonyms *walk = call->state;
	Biomatch__V1__FoundPseudonym *found;
	uint8_t name[KEYS_PSEUDONYM_LEN], *copy;
	const int error =
		audit_pseudonym(call->service->options.keys, request->gallery, subject, NULL, name);

	if (error ||
	    (n && !bsearch(name, request->prefixes.data, n, PREFIX_LEN, pseudonyms_compare)))
		return error;
	found = call_message(call, &biomatch__v1__found_pseudonym__descriptor);
	copy = call_alloc(call, sizeof(name));
	if (!found || !copy)
		return BM_ENOMEM;
	found->pseudonym = (ProtobufCBinaryData){sizeof(name), memcpy(copy, name, sizeof(name))};
	walk->found[walk->out.n_found++] = found;
	return pseudonyms_seal(call, subject, &found->handle);
}

static int pseudonyms_try_subjects(struct service_call *call, struct gallery_snapshot *snapshot,
				   const struct gallery_info *gallery)
{
	struct pseudonyms *walk = call->state;
	struct gallery_listed listed[PSEUDONYMS_BATCH];
	size_t n;
	int error = gallery_list_subjects(snapshot, gallery, walk->subject, &walk->batch, listed,
					  PSEUDONYMS_BATCH, &n);

	for (size_t i = 0; !error && i < n; i++)
		error = pseudonyms_try(call, listed[i].id);
	if (!error && n)
		strcpy(walk->subject, listed[n - 1].id);
	else
		strcpy(walk->item, RECOVERY_FIRST_ITEM);
	return error;
}

static int pseudonyms_try_item(struct service_call *call, struct db_txn *txn)
{
	struct pseudonyms *walk = call->state;
	struct recovery_item found;
	int error;

	walk->is_over = !recovery_next_item(txn, NULL, walk->item);
	if (walk->is_over)
		return txn->error;
	error = recovery_read_item(call, txn, walk->item, &walk->batch, &found);
	if (error || !found.subject || !*found.subject ||
	    strcmp(found.gallery, call->request.galleries[0]) != 0)
		return error;
	return pseudonyms_try(call, found.subject);
}

static int pseudonyms_fill(struct service_call *call, struct gallery_snapshot *snapshot)
{
	const int64_t until_ns = clock_monotonic_ns() + PSEUDONYMS_NS;
	struct pseudonyms *walk = call->state;
	struct gallery_info gallery;
	int error = gallery_find(snapshot, call->request.galleries[0], &gallery);

	if (error)
		return error == BM_ENOGALLERY ? 0 : error;
	do {
		error = *walk->item ? pseudonyms_try_item(call, gallery_snapshot_txn(snapshot))
				    : pseudonyms_try_subjects(call, snapshot, &gallery);
		arena_reset(&walk->batch);
		if (error || walk->is_over)
			return error;
	} while (walk->out.n_found < PSEUDONYMS_PAGE && clock_monotonic_ns() < until_ns);
	return pseudonyms_seal(call, walk->subject, &walk->out.next_page_token);
}

static int pseudonyms_read(struct service_call *call, struct outcome *outcome)
{
	struct pseudonyms *walk = call->state;
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(call->service->options.store, &snapshot);

	if (error)
		return error;
	biomatch__v1__find_pseudonyms_response__init(&walk->out);
	walk->out.found = walk->found;
	error = pseudonyms_fill(call, snapshot);
	gallery_snapshot_close(snapshot);
	outcome->response = &walk->out.base;
	outcome->listed = walk->out.n_found;
	return error;
}

const struct rpc find_pseudonyms_rpc = {
	RPC_OF(RecoveryService, FindPseudonyms),
	.operation = POLICY_ADMIN,
	.audit = true,
	.state_size = sizeof(struct pseudonyms),
	.prepare = pseudonyms_prepare,
	.read = pseudonyms_read,
};
