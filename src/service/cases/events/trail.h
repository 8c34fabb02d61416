/*
 * A person's trail through the audit log, from the newest entry back.
 *
 * The log knows a person by one pseudonym for each gallery, spelling and linked id. A merge into
 * the person adds the pseudonym of the other id for all earlier entries. An erasure removes a
 * pseudonym: the entries before it are for auditors alone, and the id may belong to somebody else
 * by now.
 */
#ifndef SERVICE_EVENTS_TRAIL_H
#define SERVICE_EVENTS_TRAIL_H

#include "service/audit/evidence/evidence.h"

#define TRAIL_GAP(name) (1u << BIOMATCH__V1__HISTORY_GAP__HISTORY_GAP_##name)

struct trail_name {
	int64_t on_file_ms; /* every face that was stored before this time has been erased */
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	char gallery[GALLERY_NAME_MAX + 1];
	bool is_former;
};

/* It has no pointers, because a page token has its encrypted bytes. */
struct trail {
	uint64_t fingerprint; /* in a token: of the logs and their next entries */
	uint32_t gaps, n_names;
	struct trail_name names[AUDIT_MAX_PSEUDONYMS];
};

/* Begins the trail of the call's subject. *out must be all zeros. */
int trail_begin(struct service_call *call, struct db_txn *txn, struct trail *out) BM_MUST_CHECK;
/* Returns NULL if the pseudonym is not the person's. */
const struct trail_name *trail_find(const struct trail *trail, ProtobufCBinaryData pseudonym);
/* Updates the trail for the next older entry, and returns whether its pseudonyms have changed. */
bool trail_pass(struct trail *trail, const Biomatch__V1__AuditEntry *entry);

/* A token is valid only for the same logs, and while trail_begin returns the same `begun`. */
int trail_write_token(struct evidence *evidence, const struct trail *begun, struct trail *trail,
		      char **out) BM_MUST_CHECK;
int trail_read_token(struct evidence *evidence, const struct trail *begun, const char *token,
		     struct trail *out) BM_MUST_CHECK;

#endif
