#include "protections.h"

#include "audit_entry.h"
#include "base/clock.h"
#include "items.h"

#define PROTECTIONS_CONTENT_MAX ((size_t)64 << 10)
_Static_assert(2 * PROTECTIONS_CONTENT_MAX + 8192 < AUDIT_ENTRY_MAX, "its digits fit an entry");

static const struct protection_kind protections_kinds[] = {
	{"referral/", "referral", 1, false},
	{"barred/", "barred id", 1, false},
	{"case-face/blocked/", "blocked id", 1, false},
	{"case-face/refused/", "refused face", 1, false},
	{"refused-at-gates/", "refused face", 1, false},
	{"look-alikes/", "look-alikes", 2, false},
	{"liveness/", "liveness threshold", 0, false},
	{"sign-out/", "ended sign-in", 0, true},
	{"sign-in-ended/", "ended sign-in", 0, false},
	{"crl/", "revocation list", 0, true},
	{"audit-pruned/suspended", "suspension of pruning", 0, false},
	{0},
};

/*
 * These pseudonyms are the associated data of a sealed change, so that it cannot be moved to
 * another entry.
 */
struct protections_names {
	uint8_t record[KEYS_PSEUDONYM_LEN], people[PROTECTION_PEOPLE][KEYS_PSEUDONYM_LEN];
};

const struct protection_kind *protections_kind(const char *item)
{
	for (const struct protection_kind *kind = protections_kinds; kind->prefix; kind++) {
		if (!strncmp(item, kind->prefix, strlen(kind->prefix)))
			return kind;
	}
	return NULL;
}

static uint64_t protections_sum(struct bytes content)
{
	return content.len ? bytes_checksum(content.data, content.len) | 1 : 0;
}

int protections_checksum(const struct service *service, struct db_txn *txn, const char *item,
			 uint64_t *out)
{
	struct arena arena = {0};
	struct bytes content;
	const int error = gallery_item(service->options.store, txn, item, &arena, &content);

	*out = error ? 0 : protections_sum(content);
	arena_deinit(&arena);
	return error == BM_ECORRUPT ? txn->error : error;
}

static int protections_seal(const struct keys *keys, const struct protections_names *names,
			    const Biomatch__V1__ProtectionChange *change, struct arena *arena,
			    char **out)
{
	const size_t len = protobuf_c_message_get_packed_size(&change->base);
	uint8_t *packed = arena_alloc(arena, len),
		*sealed = arena_alloc(arena, len + KEYS_SEAL_OVERHEAD);
	int error;

	*out = arena_alloc(arena, 2 * (len + KEYS_SEAL_OVERHEAD) + 1);
	if (!packed || !sealed || !*out)
		return BM_ENOMEM;
	protobuf_c_message_pack(&change->base, packed);
	error = keys_seal(keys, KEYS_ITEM, (struct bytes){(const uint8_t *)names, sizeof(*names)},
			  (struct bytes){packed, len}, sealed);
	if (!error)
		bytes_to_hex(sealed, len + KEYS_SEAL_OVERHEAD, *out);
	return error;
}

static void protections_copy_name(uint8_t *to, ProtobufCBinaryData from)
{
	if (from.len == KEYS_PSEUDONYM_LEN)
		memcpy(to, from.data, from.len);
}

int protections_unseal(const struct service *service, const Biomatch__V1__AuditEntry *entry,
		       struct arena *arena, Biomatch__V1__ProtectionChange **out)
{
	const size_t len = strlen(entry->replay->sealed) / 2;
	uint8_t *sealed = arena_alloc(arena, len + 1), *packed = arena_alloc(arena, len + 1);
	struct protections_names names = {0};
	ProtobufCMessage *message = NULL;
	int error;

	if (!sealed || !packed)
		return BM_ENOMEM;
	if (len <= KEYS_SEAL_OVERHEAD || bytes_from_hex(entry->replay->sealed, sealed, len))
		return BM_ETEMPLATE;
	protections_copy_name(names.record, entry->replay->record);
	protections_copy_name(names.people[0], entry->subject);
	if (entry->n_named_subjects)
		protections_copy_name(names.people[1], entry->named_subjects[0]);
	error = keys_unseal(service->options.keys, KEYS_ITEM,
			    (struct bytes){(const uint8_t *)&names, sizeof(names)},
			    (struct bytes){sealed, len}, packed);
	if (!error)
		error = wire_unpack(&biomatch__v1__protection_change__descriptor, arena,
				    (struct bytes){packed, len - KEYS_SEAL_OVERHEAD}, &message);
	*out = (Biomatch__V1__ProtectionChange *)message;
	return error;
}

int protections_append(const struct service *service, struct db_txn *txn, const char *gallery,
		       const Biomatch__V1__ProtectionChange *change, Biomatch__V1__AuditEntry entry)
{
	const struct protection_kind *kind = protections_kind(change->name);
	const char *reasons[] = {kind ? kind->name : "", change->checksum ? "set" : "ended"};

	entry.reasons = (char **)(uintptr_t)reasons;
	entry.n_reasons = 2;
	return audit_entry_leave(service, txn, AUDIT_PROTECTION, gallery, NULL, entry);
}

static int protections_enter(const struct service *service, struct db_txn *txn,
			     const struct protection_people *people,
			     const Biomatch__V1__ProtectionChange *change)
{
	const struct bytes parts[] = {bytes_of_text(AUDIT_PROTECTION), bytes_of_text(change->name)};
	const struct keys *keys = service->options.keys;
	Biomatch__V1__AuditReplay replay = BIOMATCH__V1__AUDIT_REPLAY__INIT;
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	struct protections_names names = {0};
	struct arena arena = {0};
	int error = keys_pseudonym(keys, KEYS_ITEM, parts, 2, names.record);

	for (size_t i = 0; !error && i < PROTECTION_PEOPLE && people->ids[i]; i++)
		error = audit_pseudonym(keys, people->gallery, people->ids[i], NULL,
					names.people[i]);
	replay.record = (ProtobufCBinaryData){KEYS_PSEUDONYM_LEN, names.record};
	entry.replay = &replay;
	entry.subject =
		(ProtobufCBinaryData){people->ids[0] ? KEYS_PSEUDONYM_LEN : 0, names.people[0]};
	entry.named_subjects = &(ProtobufCBinaryData){KEYS_PSEUDONYM_LEN, names.people[1]};
	entry.n_named_subjects = people->ids[1] != NULL;
	if (!error)
		error = protections_seal(keys, &names, change, &arena, &replay.sealed);
	if (!error)
		error = protections_append(service, txn, people->gallery, change, entry);
	arena_deinit(&arena);
	return error;
}

int protections_leave(const struct service *service, struct db_txn *txn, const char *item,
		      struct protection_people people, struct bytes content)
{
	Biomatch__V1__ProtectionChange change = BIOMATCH__V1__PROTECTION_CHANGE__INIT;
	uint8_t owners[PROTECTION_PEOPLE][REQUESTS_OWNER_LEN];
	uint64_t first;
	size_t n = 0;
	int error = audit_range(txn, &first, &change.made_after);

	for (; !error && n < PROTECTION_PEOPLE && people.ids[n]; n++)
		error = gallery_owner(service->options.store, txn, people.gallery, people.ids[n],
				      owners[n]);
	if (!error && !n)
		error = protections_checksum(service, txn, item, &change.former_checksum);
	change.name = (char *)(uintptr_t)item;
	change.made_ms = clock_wall_ms();
	change.owners = (ProtobufCBinaryData){n * REQUESTS_OWNER_LEN, (uint8_t *)owners};
	change.checksum = protections_sum(content);
	if (content.len <= PROTECTIONS_CONTENT_MAX)
		change.content =
			(ProtobufCBinaryData){content.len, (uint8_t *)(uintptr_t)content.data};
	return error ? error : protections_enter(service, txn, &people, &change);
}

int protections_leave_message(const struct service *service, struct db_txn *txn, const char *item,
			      struct protection_people people, const ProtobufCMessage *message)
{
	uint8_t *packed = NULL;
	size_t len = 0;
	int error = message ? wire_pack(message, &packed, &len) : 0;

	if (error)
		return error;
	error = protections_leave(service, txn, item, people, (struct bytes){packed, len});
	bytes_discard(packed, len);
	return error;
}
