/*
 * The store key and what is derived from it (HKDF-SHA256): pseudonyms for
 * subject ids, sealing of small secrets at rest, seeds of the galleries'
 * rotations, and the tag of templates that leave the service. Beside it the key
 * that signs the audit log, which is nobody's child, so that its public half
 * can be told before there is a store and outlives a change of the store key.
 *
 * A key file holds generations, one 32-byte key behind another. The first is the
 * store's for ever: its pseudonyms and the seals of ids are under it. Templates,
 * pictures, items and the change log move to later ones.
 *
 * Thread: any once open and given its signing key; keys_extend, which only adds
 * generations, from one at a time.
 * Errors: BM_EKEY, BM_ENOMEM, BM_ETEMPLATE from keys_unseal.
 * Owns: the key material, in locked memory that core dumps leave out; wiped by
 * keys_close.
 */
#ifndef STORE_KEYS_KEYS_H
#define STORE_KEYS_KEYS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "biomatch/error.h"

#define KEYS_MASTER_LEN    32
#define KEYS_GENERATIONS   16
#define KEYS_SIGNING_LEN   32
#define KEYS_SIGNATURE_LEN 64
#define KEYS_PSEUDONYM_LEN 32
/* What sealing adds: a nonce of 12 bytes and a tag of 16. */
#define KEYS_SEAL_OVERHEAD 28
#define KEYS_SEAL_NONCE    12

/* What a derived key is for; one never serves two ends. */
enum keys_use {
	KEYS_SUBJECT,  /* subject id -> pseudonym, and the sealed subject id */
	KEYS_REQUEST,  /* request id -> pseudonym, and the remembered reply */
	KEYS_TEMPLATE, /* templates handed out by Extract */
	KEYS_ROTATION, /* the seed of a gallery's rotation */
	KEYS_AUDIT,    /* subject id -> pseudonym in the audit log */
	KEYS_CHANGE,   /* bodies of the change log */
	KEYS_IMAGE,    /* kept pictures */
	KEYS_ITEM,     /* what the service keeps beside the galleries */
	KEYS_BACKUP,   /* the index of a chain of backups */
	KEYS_USES
};

struct keys;

/*
 * Reads one to KEYS_GENERATIONS keys. Here and below, path is the name of a key, and
 * keysource_explain has the cause of a failure (base/keysource.h).
 */
int keys_open(const char *path, struct keys **out) BM_MUST_CHECK;
/* Returns BM_EKEY unless `next` begins with all generations of `keys`. */
int keys_check_successor(const struct keys *keys, const struct keys *next) BM_MUST_CHECK;
/* Adds the further generations of such a successor. */
void keys_extend(struct keys *keys, const struct keys *next);
/* How many there are; the newest is one less. */
unsigned keys_generations(const struct keys *keys);
void keys_close(struct keys *keys);
/* Adds the signing key, an Ed25519 seed of 32 bytes or a key in a token, and tries it. */
int keys_open_signing(struct keys *keys, const char *path) BM_MUST_CHECK;
/* Returns whether a token signs. After BM_ETOKEN above, it does so once it is back. */
bool keys_sign_in_token(const struct keys *keys);
int keys_try_signing(const struct keys *keys) BM_MUST_CHECK;

/* A value that changes with the key, to recognise what was made under another. */
void keys_fingerprint(const struct keys *keys, unsigned generation, uint8_t out[16]);

/* HMAC-SHA256 of the parts, each preceded by its length, under the use's key. */
int keys_pseudonym(const struct keys *keys, enum keys_use use, const struct bytes *parts, size_t n,
		   uint8_t out[KEYS_PSEUDONYM_LEN]) BM_MUST_CHECK;

/*
 * AES-256-GCM under the use's key with a random nonce. context is authenticated
 * and not stored. out has room for in.len + KEYS_SEAL_OVERHEAD bytes.
 */
int keys_seal(const struct keys *keys, enum keys_use use, struct bytes context, struct bytes in,
	      uint8_t *out) BM_MUST_CHECK;
/* The reverse; out has room for in.len - KEYS_SEAL_OVERHEAD. BM_ETEMPLATE if altered. */
int keys_unseal(const struct keys *keys, enum keys_use use, struct bytes context, struct bytes in,
		uint8_t *out) BM_MUST_CHECK;
/* Those two use the first generation, and these use any. BM_EKEY if the file lacks it. */
int keys_seal_in(const struct keys *keys, unsigned generation, enum keys_use use,
		 struct bytes context, struct bytes in, uint8_t *out) BM_MUST_CHECK;
int keys_unseal_in(const struct keys *keys, unsigned generation, enum keys_use use,
		   struct bytes context, struct bytes in, uint8_t *out) BM_MUST_CHECK;
/*
 * Moves sealed bytes to another generation, in place. Returns BM_EKEYNEWEST if both are the same.
 * After any other error the caller wipes the bytes.
 */
int keys_reseal(const struct keys *keys, unsigned from, unsigned to, enum keys_use use,
		struct bytes context, uint8_t *sealed, size_t len) BM_MUST_CHECK;

/*
 * Dated keys: what a shared log holds is under one of them, too (docs/machines.md). Each is derived
 * from the one before. That cannot be undone, so once a key is forgotten everywhere, nothing opens
 * what was under it alone. A file holds the oldest that is needed and its number.
 *
 * Thread: any, after keys_open_dated.
 */
struct dated_key {
	uint8_t number[8]; /* big-endian */
	uint8_t key[KEYS_MASTER_LEN];
};
/* A file has that struct, or the 32 bytes of the first key. The caller wipes *out. */
int keys_read_dated(const char *path, struct dated_key *out) BM_MUST_CHECK;
int keys_open_dated(struct keys *keys, const char *path) BM_MUST_CHECK;
/* The number of the oldest one; 0 where none was opened. */
uint64_t keys_oldest_dated(const struct keys *keys);
/* Forgets all before a number, in the file as well. BM_EIO with errno. */
int keys_forget_dated(struct keys *keys, const char *path, uint64_t before) BM_MUST_CHECK;
/* As keys_seal and keys_unseal. BM_EKEY for a key that is forgotten or was never opened. */
int keys_seal_dated(struct keys *keys, uint64_t number, struct bytes context, struct bytes in,
		    uint8_t *out) BM_MUST_CHECK;
int keys_unseal_dated(struct keys *keys, uint64_t number, struct bytes context, struct bytes in,
		      uint8_t *out) BM_MUST_CHECK;
/* The same under a key of the caller's. What is unsealed may be put in its own place. */
int keys_seal_under(const uint8_t key[KEYS_MASTER_LEN], struct bytes context, struct bytes in,
		    uint8_t *out) BM_MUST_CHECK;
int keys_unseal_under(const uint8_t key[KEYS_MASTER_LEN], struct bytes context, struct bytes in,
		      uint8_t *out) BM_MUST_CHECK;

/* Ed25519 (RFC 8032) over in. BM_EKEY without a signing key. */
int keys_sign(const struct keys *keys, struct bytes in,
	      uint8_t out[KEYS_SIGNATURE_LEN]) BM_MUST_CHECK;
/* The same, but a token has only this time; 0 for its usual limit. Returns BM_ETOKEN then. */
int keys_sign_within(const struct keys *keys, uint32_t wait_ms, struct bytes in,
		     uint8_t out[KEYS_SIGNATURE_LEN]) BM_MUST_CHECK;

/*
 * len bytes of ChaCha20 key stream for a rotation, the same for the same generation
 * and label. BM_EKEY for a generation that there is not.
 */
int keys_stream(const struct keys *keys, unsigned generation, uint64_t label, uint8_t *out,
		size_t len) BM_MUST_CHECK;

#endif
