#include "entry.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <stdlib.h>

#include "base/crypto.h"
#include "base/file.h"
#include "base/log.h"
#include "base/pem.h"
#include "net/wire/wire.h"

#define PEM_MAX 65536

int audit_hash(struct bytes data, uint8_t out[AUDIT_HASH_LEN])
{
	return EVP_Digest(data.data, data.len, out, NULL, crypto_sha256(), NULL) ? 0 : BM_ENOMEM;
}

int audit_pseudonym(const struct keys *keys, const char *gallery, const char *subject,
		    const char *encounter, uint8_t out[KEYS_PSEUDONYM_LEN])
{
	const struct bytes parts[] = {bytes_of_text(gallery), bytes_of_text(subject),
				      bytes_of_text(encounter ? encounter : "")};

	return keys_pseudonym(keys, KEYS_AUDIT, parts, encounter ? 3 : 2, out);
}

int entry_unpack(struct bytes packed, struct arena *arena, Biomatch__V1__AuditEntry **out)
{
	ProtobufCMessage *message;
	int error = wire_unpack(&biomatch__v1__audit_entry__descriptor, arena, packed, &message);

	*out = (Biomatch__V1__AuditEntry *)message;
	return error && error != BM_ENOMEM ? BM_EAUDIT : error;
}

bool audit_had_receipt(const Biomatch__V1__AuditEntry *entry, const struct audit_receipt *receipt,
		       struct arena *arena)
{
	const struct bytes packed = {entry->remains.data, entry->remains.len};
	Biomatch__V1__AuditEntry *original;
	uint8_t hash[AUDIT_HASH_LEN];

	return packed.len && !entry->stands_for.len && !audit_hash(packed, hash) &&
	       !memcmp(hash, receipt->hash, sizeof(hash)) &&
	       !entry_unpack(packed, arena, &original) && original->sequence == receipt->sequence;
}

size_t entry_packed_size(const Biomatch__V1__AuditEntry *entry)
{
	return protobuf_c_message_get_packed_size(&entry->base) + ENTRY_CHECKSUM_LEN;
}

void entry_pack(const Biomatch__V1__AuditEntry *entry, uint8_t *out)
{
	const size_t len = protobuf_c_message_pack(&entry->base, out);

	memcpy(out + len, ENTRY_CHECKSUM_TAG, ENTRY_CHECKSUM_TAG_LEN);
	bytes_put_be32(out + len + ENTRY_CHECKSUM_TAG_LEN, (uint32_t)bytes_checksum(out, len));
}

bool entry_fails_checksum(struct bytes packed)
{
	struct audit_facts facts;
	size_t len;

	if (audit_read_facts(packed, &facts) || facts.checksum.len != sizeof(uint32_t))
		return false;
	len = (size_t)(facts.checksum.data - packed.data) - ENTRY_CHECKSUM_TAG_LEN;
	return bytes_get_be32(facts.checksum.data) != (uint32_t)bytes_checksum(packed.data, len);
}

int entry_pack_signed(const struct keys *keys, uint32_t wait_ms,
		      const Biomatch__V1__AuditEntry *entry, uint8_t **out, size_t *len)
{
	size_t text = entry_packed_size(entry);
	uint8_t *packed = malloc(text + ENTRY_SIGNATURE_LEN);
	int error;

	if (!packed)
		return BM_ENOMEM;
	entry_pack(entry, packed);
	memcpy(packed + text, ENTRY_SIGNATURE_TAG, ENTRY_SIGNATURE_TAG_LEN);
	error = keys_sign_within(keys, wait_ms, (struct bytes){packed, text},
				 packed + text + ENTRY_SIGNATURE_TAG_LEN);
	if (error) {
		free(packed);
		return error;
	}
	*out = packed;
	*len = text + ENTRY_SIGNATURE_LEN;
	return 0;
}

static bool entry_has_signature(struct bytes packed)
{
	return packed.len >= ENTRY_SIGNATURE_LEN &&
	       !memcmp(packed.data + packed.len - ENTRY_SIGNATURE_LEN, ENTRY_SIGNATURE_TAG,
		       ENTRY_SIGNATURE_TAG_LEN);
}

/* Returns the hash that a substitute states, or NULL for any other entry. */
static const uint8_t *entry_stands_for(struct bytes packed)
{
	struct audit_facts facts;

	if (!entry_has_signature(packed) || audit_read_facts(packed, &facts))
		return NULL;
	return facts.stands_for.len == AUDIT_HASH_LEN ? facts.stands_for.data : NULL;
}

bool audit_is_substitute(struct bytes packed)
{
	return entry_stands_for(packed);
}

int audit_link(struct bytes packed, uint8_t out[AUDIT_HASH_LEN])
{
	const uint8_t *stated = entry_stands_for(packed);

	if (!stated)
		return audit_hash(packed, out);
	memcpy(out, stated, AUDIT_HASH_LEN);
	return 0;
}

void entry_log_damage(uint64_t sequence)
{
	log_error("audit_entry_damaged", "entry=%llu", (unsigned long long)sequence);
}

static bool signature_holds(const uint8_t public[AUDIT_KEY_LEN], const uint8_t *signature,
			    struct bytes text)
{
	EVP_PKEY *key = EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, public, AUDIT_KEY_LEN);
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	bool ok = key && ctx && EVP_DigestVerifyInit(ctx, NULL, NULL, NULL, key) == 1 &&
		  EVP_DigestVerify(ctx, signature, KEYS_SIGNATURE_LEN, text.data, text.len) == 1;

	EVP_MD_CTX_free(ctx);
	EVP_PKEY_free(key);
	return ok;
}

bool entry_is_signed_by(struct bytes packed, const struct audit_trust *trust)
{
	struct bytes text = {packed.data, packed.len - ENTRY_SIGNATURE_LEN};
	const uint8_t *trailer = packed.data + text.len;

	if (!entry_has_signature(packed))
		return false;
	for (size_t i = 0; i < trust->n; i++) {
		if (signature_holds(trust->keys[i], trailer + ENTRY_SIGNATURE_TAG_LEN, text))
			return true;
	}
	return false;
}

static int entry_add_key(const EVP_PKEY *key, uint8_t (*out)[AUDIT_KEY_LEN], size_t *n)
{
	size_t len = AUDIT_KEY_LEN;

	return EVP_PKEY_get_id(key) == EVP_PKEY_ED25519 &&
			       EVP_PKEY_get_raw_public_key(key, out[(*n)++], &len) == 1
		       ? 0
		       : BM_EINVAL;
}

int audit_read_keys(const char *path, uint8_t (*out)[AUDIT_KEY_LEN], size_t max, size_t *n)
{
	EVP_PKEY *key;
	uint8_t *data;
	size_t len;
	BIO *bio;
	int error = file_read(path, PEM_MAX, &data, &len);

	*n = 0;
	if (error)
		return error;
	bio = BIO_new_mem_buf(data, (int)len);
	while (!error && bio && *n < max && !BIO_eof(bio) &&
	       (key = PEM_read_bio_PUBKEY(bio, NULL, pem_no_pass_phrase, NULL))) {
		error = entry_add_key(key, out, n);
		EVP_PKEY_free(key);
	}
	ERR_clear_error();
	BIO_free(bio);
	free(data);
	return *n ? error : BM_EINVAL;
}

int audit_read_key(const char *path, uint8_t out[AUDIT_KEY_LEN])
{
	size_t n;

	return audit_read_keys(path, (uint8_t(*)[AUDIT_KEY_LEN])out, 1, &n);
}
