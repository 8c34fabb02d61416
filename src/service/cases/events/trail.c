#include "trail.h"

#include "service/core/ids.h"
#include "service/matching/standing/history.h"
#include "service/matching/standing/links.h"

const struct trail_name *trail_find(const struct trail *trail, ProtobufCBinaryData pseudonym)
{
	for (size_t i = 0; pseudonym.len == KEYS_PSEUDONYM_LEN && i < trail->n_names; i++) {
		if (!memcmp(trail->names[i].pseudonym, pseudonym.data, KEYS_PSEUDONYM_LEN))
			return &trail->names[i];
	}
	return NULL;
}

static void trail_add(struct trail *trail, ProtobufCBinaryData pseudonym, const char *gallery,
		      int64_t on_file_ms, bool is_former)
{
	struct trail_name *name;

	if (pseudonym.len != KEYS_PSEUDONYM_LEN || trail_find(trail, pseudonym))
		return;
	if (trail->n_names == AUDIT_MAX_PSEUDONYMS) {
		trail->gaps |= TRAIL_GAP(FORMER_IDS);
		return;
	}
	name = &trail->names[trail->n_names++];
	memcpy(name->pseudonym, pseudonym.data, KEYS_PSEUDONYM_LEN);
	memmove(name->gallery, gallery, strlen(gallery) + 1);
	name->on_file_ms = on_file_ms;
	name->is_former = is_former;
}

static int trail_find_on_file(const struct service_call *call, struct db_txn *txn,
			      const struct gallery_target *place, int64_t *on_file_ms)
{
	bool is_enrolled;
	struct gallery_info gallery;
	int error = gallery_find_in(txn, place->gallery, &gallery);

	if (error)
		return error;
	error = gallery_is_enrolled(call->service->options.store, txn, place->gallery,
				    place->subject, &is_enrolled);
	*on_file_ms = is_enrolled ? gallery.created_ms : INT64_MAX;
	return error;
}

/* Entries from before the gallery's rule for ids have the id as it was written. */
static int trail_add_place(const struct service_call *call, struct db_txn *txn,
			   const struct gallery_target *place, bool is_linked, struct trail *trail)
{
	const bool is_named = !is_linked && !strcmp(place->gallery, call->request.galleries[0]);
	const char *const spellings[] = {place->subject,
					 is_named ? call->request.written_subject : NULL, NULL};
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	int64_t on_file_ms = 0;
	int error = trail_find_on_file(call, txn, place, &on_file_ms);

	for (const char *const *id = spellings; !error && *id; id++) {
		error = audit_pseudonym(call->service->options.keys, place->gallery, *id, NULL,
					pseudonym);
		if (!error)
			trail_add(trail, (ProtobufCBinaryData){sizeof(pseudonym), pseudonym},
				  place->gallery, on_file_ms, is_linked);
	}
	return error;
}

int trail_begin(struct service_call *call, struct db_txn *txn, struct trail *out)
{
	const struct gallery_target own = {.gallery = call->request.galleries[0],
					   .subject = call->request.subject};
	struct linked_id *linked = NULL;
	struct gallery_target place;
	size_t at = 0;
	int error = 0;

	while (links_next_sharing(call, txn, own, &linked, &at, &place, &error)) {
		if (policy_has_gallery(call->purpose, place.gallery))
			error = trail_add_place(call, txn, &place, linked != NULL, out);
	}
	return error == BM_ENOGALLERY ? call_fail(call, error, "gallery", NULL) : error;
}

static bool trail_is_done(const Biomatch__V1__AuditEntry *entry, const char *method)
{
	return !strcmp(entry->outcome, "DONE") && !strcmp(audit_method(entry->operation), method);
}

/* Returns the name into which the entry merges another id, or NULL. */
static const struct trail_name *trail_find_heir(const struct trail *trail,
						const Biomatch__V1__AuditEntry *entry)
{
	return trail_is_done(entry, "MergeSubjects") && entry->n_named_subjects
		       ? trail_find(trail, entry->named_subjects[0])
		       : NULL;
}

/* Returns the name under which the entry shows a stored face, or NULL. */
static const struct trail_name *trail_find_stored(const struct trail *trail,
						  const Biomatch__V1__AuditEntry *entry)
{
	const struct trail_name *name = trail_find_heir(trail, entry);

	for (size_t i = 0; !name && i < entry->n_scores; i++)
		name = trail_find(trail, entry->scores[i]->subject);
	if (!name && (entry->erased || !strcmp(entry->outcome, "CREATED") ||
		      (entry->encounter.len && !strcmp(entry->outcome, "DONE"))))
		name = trail_find(trail, entry->subject);
	return name;
}

/*
 * Returns the pseudonym whose history ends at this entry, or NULL. An erasure at the other daemon
 * of a pair leaves no entry here. So a history also ends at an entry about a stored face that the
 * store no longer has.
 */
static const struct trail_name *trail_find_ended(const struct trail *trail,
						 const Biomatch__V1__AuditEntry *entry)
{
	const struct trail_name *stored = trail_find_stored(trail, entry);

	if (stored && case_ms(entry->time) < stored->on_file_ms)
		return stored;
	if (trail_is_done(entry, "DeleteSubject") || trail_is_done(entry, "MergeSubjects") ||
	    (trail_is_done(entry, AUDIT_ERASURE) && !entry->encounter.len))
		return trail_find(trail, entry->subject);
	return NULL;
}

/* Both spellings of the person's own id end together. */
static void trail_end(struct trail *trail, const struct trail_name *name)
{
	const struct trail_name ended = *name;
	uint32_t kept = 0;

	for (const struct trail_name *one = trail->names; one < trail->names + trail->n_names;
	     one++) {
		if (one != name &&
		    (ended.is_former || one->is_former || strcmp(one->gallery, ended.gallery) != 0))
			trail->names[kept++] = *one;
	}
	trail->n_names = kept;
	trail->gaps |= TRAIL_GAP(ERASED);
}

bool trail_pass(struct trail *trail, const Biomatch__V1__AuditEntry *entry)
{
	const struct trail_name *name = trail_find_ended(trail, entry);
	const bool has_ended = name;

	if (has_ended)
		trail_end(trail, name);
	name = trail_find_heir(trail, entry);
	if (name)
		trail_add(trail, entry->subject, name->gallery, name->on_file_ms, true);
	return has_ended || name;
}

static struct bytes trail_bytes(const struct trail *trail)
{
	return (struct bytes){(const uint8_t *)trail,
			      offsetof(struct trail, names) +
				      trail->n_names * sizeof(*trail->names)};
}

/* A token has the place in each log, and then the trail. */
#define TRAIL_TOKEN_MAX (AUDIT_MAX_LOGS * sizeof(struct audit_place) + sizeof(struct trail))

/* The next entry may be missing from a damaged log. */
static uint64_t trail_fingerprint(const struct audit_logs *logs)
{
	uint64_t sum = 0;

	for (const struct audit_log *log = logs->at; log < logs->at + logs->n; log++) {
		struct bytes packed;

		if (!audit_get(log->txn, log->place.next, &packed))
			packed = bytes_of_text(log->node);
		sum = 31 * sum + bytes_checksum(packed.data, packed.len);
	}
	return sum;
}

int trail_write_token(struct evidence *evidence, const struct trail *begun, struct trail *trail,
		      char **out)
{
	uint8_t plain[TRAIL_TOKEN_MAX], sealed[TRAIL_TOKEN_MAX + KEYS_SEAL_OVERHEAD], *end = plain;
	const struct audit_logs *logs = &evidence->logs;
	size_t len;
	int error;

	trail->fingerprint = trail_fingerprint(logs);
	for (size_t i = 0; i < logs->n; i++)
		end = mempcpy(end, &logs->at[i].place, sizeof(struct audit_place));
	end = mempcpy(end, trail, trail_bytes(trail).len);
	len = (size_t)(end - plain);
	error = keys_seal(evidence->call->service->options.keys, KEYS_ITEM, trail_bytes(begun),
			  (struct bytes){plain, len}, sealed);
	if (error)
		return error;
	*out = call_alloc(evidence->call, 2 * (len + KEYS_SEAL_OVERHEAD) + 1);
	if (!*out)
		return BM_ENOMEM;
	bytes_to_hex(sealed, len + KEYS_SEAL_OVERHEAD, *out);
	return 0;
}

static int trail_refuse_token(struct service_call *call)
{
	return call_fail(
		call, BM_EINVAL, "page_token",
		"the token is of another person or daemon, or the records have changed; ask "
		"for the first page again");
}

int trail_read_token(struct evidence *evidence, const struct trail *begun, const char *token,
		     struct trail *out)
{
	uint8_t plain[TRAIL_TOKEN_MAX] = {0}, sealed[TRAIL_TOKEN_MAX + KEYS_SEAL_OVERHEAD];
	struct service_call *call = evidence->call;
	struct audit_logs *logs = &evidence->logs;
	const size_t len = strlen(token) / 2;
	const uint8_t *at = plain;
	int error;

	if (len < KEYS_SEAL_OVERHEAD || len > sizeof(sealed) || bytes_from_hex(token, sealed, len))
		return trail_refuse_token(call);
	error = keys_unseal(call->service->options.keys, KEYS_ITEM, trail_bytes(begun),
			    (struct bytes){sealed, len}, plain);
	if (error)
		return error == BM_ENOMEM ? error : trail_refuse_token(call);
	for (size_t i = 0; i < logs->n; i++, at += sizeof(struct audit_place))
		memcpy(&logs->at[i].place, at, sizeof(struct audit_place));
	memcpy(out, at, sizeof(*out));
	return out->fingerprint == trail_fingerprint(logs) ? 0 : trail_refuse_token(call);
}
