/*
 * Marks of erasure: what an import has to know, so that it brings back no person and no picture.
 *
 * A mark is an item, so it travels like any change. It is named by the subject's pseudonym in the
 * audit log, because a replay or an old entry knows nothing else of the subject. Its owner is the
 * gallery's number with that pseudonym, so it ends with the gallery, and not with the subject.
 *
 * The expiry of a subject's last encounter leaves the store's own mark (GALLERY_MARK_MS). Any other
 * expiry leaves an item that ends after the same time.
 *
 * Thread: marks_read and marks_are_missing on any, the others on the writer's.
 * Errors: those of items.h. A missing gallery is no error, and gets no mark.
 */
#ifndef SERVICE_CORE_MARKS_H
#define SERVICE_CORE_MARKS_H

#include "biomatch/node/v1/marks.pb-c.h"
#include "items.h"

/* The fields of an audit entry that say who has lost what. */
struct marks_loss {
	enum marks_cause { MARKS_NONE, MARKS_DELETED, MARKS_MOVED, MARKS_EXPIRED } cause;
	int64_t at_ms;
	bool subject_stays;
	char *const *galleries, *const *left_galleries;
	size_t n_galleries, n_left_galleries, n_named_subjects;
	ProtobufCBinaryData subject, encounter;
	const ProtobufCBinaryData *named_subjects;
};
/* Copies those fields from an AuditEntry or a LostEntry. */
#define MARKS_LOSS_OF(entry)                                                                       \
	.galleries = (entry)->galleries, .n_galleries = (entry)->n_galleries,                      \
	.left_galleries = (entry)->left_galleries, .n_left_galleries = (entry)->n_left_galleries,  \
	.named_subjects = (entry)->named_subjects, .n_named_subjects = (entry)->n_named_subjects,  \
	.subject = (entry)->subject, .encounter = (entry)->encounter

/* The operations whose entries leave a mark. */
#define MARKS_OPERATIONS 6
extern const char *const marks_operations[MARKS_OPERATIONS];

/* Noting a loss a second time changes nothing. */
int marks_note(const struct service *service, struct db_txn *txn,
	       const struct marks_loss *loss) BM_MUST_CHECK;
/* Notes what an entry has erased, if anything. An old one skips galleries that are newer. */
int marks_note_entry(const struct service *service, struct db_txn *txn,
		     const Biomatch__V1__AuditEntry *entry, bool is_old) BM_MUST_CHECK;
/* After an expiry. */
int marks_note_expiry(const struct service *service, struct db_txn *txn,
		      struct gallery_target subject, int64_t at_ms, bool was_last) BM_MUST_CHECK;
/* Before a subject gets a picture: keeps the time of its expiry, since the store's mark then ends.
 */
int marks_keep_expiry(const struct service *service, struct db_txn *txn,
		      struct gallery_target subject) BM_MUST_CHECK;
extern const struct job marks_expiry_job;

/* All that is known of one spelling of an id. A time is 0 if there was no such loss. */
struct marks {
	int64_t person_ms; /* the subject was erased, and has not been enrolled and expired since */
	int64_t picture_ms; /* the latest deletion, merge or move */
	int64_t expired_ms; /* the latest expiry that is still remembered */
	bool is_moved;      /* the cause at picture_ms */
	bool has_encounter; /* the given encounter is among the lost ones */
};
int marks_read(const struct service *service, struct db_txn *txn, struct gallery_target subject,
	       const char *encounter, struct marks *out) BM_MUST_CHECK;

/* A dump has no marks. A gallery that was loaded from one says so, until somebody accepts that. */
int marks_are_missing(struct db_txn *txn, const char *gallery, bool *out) BM_MUST_CHECK;
int marks_accept_missing(const struct service *service, struct db_txn *txn,
			 const char *gallery) BM_MUST_CHECK;

#endif
