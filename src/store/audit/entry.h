/*
 * Entries as bytes, shared by the log and by those who check it.
 */
#ifndef STORE_AUDIT_ENTRY_H
#define STORE_AUDIT_ENTRY_H

#include "audit.h"

/*
 * The signature is the entry's last field: its tag of two bytes (field 21, of a
 * length), the length, and 64 bytes.
 */
#define ENTRY_SIGNATURE_TAG     "\xaa\x01\x40"
#define ENTRY_SIGNATURE_TAG_LEN 3
#define ENTRY_SIGNATURE_LEN     (ENTRY_SIGNATURE_TAG_LEN + KEYS_SIGNATURE_LEN)

/* The checksum is field 53: its tag of two bytes, the length, and 4 bytes. */
#define ENTRY_CHECKSUM_TAG     "\xaa\x03\x04"
#define ENTRY_CHECKSUM_TAG_LEN 3
#define ENTRY_CHECKSUM_LEN     (ENTRY_CHECKSUM_TAG_LEN + 4)

/* Packs an entry and its checksum into entry_packed_size bytes. */
size_t entry_packed_size(const Biomatch__V1__AuditEntry *entry);
void entry_pack(const Biomatch__V1__AuditEntry *entry, uint8_t *out);
/* Returns false for an entry that has no checksum. */
bool entry_fails_checksum(struct bytes packed);
/* Unpacks into the arena. BM_EAUDIT for what is no entry. */
int entry_unpack(struct bytes packed, struct arena *arena,
		 Biomatch__V1__AuditEntry **out) BM_MUST_CHECK;
/* Packs an entry with its signature behind it, into malloc'ed memory; see keys_sign_within. */
int entry_pack_signed(const struct keys *keys, uint32_t wait_ms,
		      const Biomatch__V1__AuditEntry *entry, uint8_t **out,
		      size_t *len) BM_MUST_CHECK;
/* Notes that the log begins with this entry because a pruning has paused there. */
void entry_note_pruning(struct db_txn *txn, uint64_t first);
/* Names a damaged entry in the daemon's log. */
void entry_log_damage(uint64_t sequence);
/* True when one of the keys signed the packed checkpoint. */
bool entry_is_signed_by(struct bytes packed, const struct audit_trust *trust);

/*
 * Calls take for every value of the entry that can be a subject's pseudonym, also in fields that
 * are newer than this code. Returns the first error of take, or BM_EAUDIT after the readable
 * fields.
 */
int entry_each_pseudonym(struct bytes packed, int (*take)(void *ctx, const uint8_t *pseudonym),
			 void *ctx) BM_MUST_CHECK;
/*
 * Returns "Verify" for "biomatch.v1.MatchingService/Verify". An event such as "retention" is
 * returned unchanged.
 */
struct bytes entry_method(struct bytes operation);

#endif
