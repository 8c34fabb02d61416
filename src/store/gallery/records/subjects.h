/*
 * The records of subjects.
 */
#ifndef STORE_GALLERY_SUBJECTS_H
#define STORE_GALLERY_SUBJECTS_H

#include "handle.h"

/* A subject's pseudonym in a gallery. */
int subject_pseudonym(const struct gallery_store *store, uint32_t gallery, const char *subject,
		      uint8_t out[KEYS_PSEUDONYM_LEN]) BM_MUST_CHECK;

/* A subject in memory, its oldest encounter first. One without encounters is a mark: it had some,
 * and they expired. */
struct subject {
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	int64_t forget_ms; /* of a mark, when it goes; 0 for none */
	bool is_held;      /* a legal hold stands: nothing of it may be erased */
	bool is_ruined;    /* its record is beyond correction, so n is 0 (ruin.h) */
	uint16_t n;
	struct stored_encounter encounters[GALLERY_MAX_ENCOUNTERS];
};

/* Reads a subject. BM_ENOREFERENCE when there is none. */
int subject_read(struct db_txn *txn, uint32_t gallery, const uint8_t *pseudonym,
		 struct subject *out) BM_MUST_CHECK;
/*
 * The same with one wrong bit corrected. A write transaction stores the correction. A reader may
 * use the result to find the subject's rows, but not for a decision.
 */
int subject_recover(struct db_txn *txn, uint32_t gallery, const uint8_t *pseudonym,
		    struct subject *out) BM_MUST_CHECK;
/* The subjects of a gallery; their pseudonyms stand behind the first 4 bytes of the keys. */
void subject_each(struct db_txn *txn, uint32_t gallery, struct db_each *out);
/* An encounter by its id; NULL where there is none. */
struct stored_encounter *encounter_find(struct subject *subject, const char *id);
/* Converts an encounter's facts between the stored form, without its rows, and the public one. */
void encounter_store(const struct gallery_encounter *from, struct stored_encounter *to);
void encounter_load(const struct gallery_record *gallery, const struct stored_encounter *from,
		    struct gallery_encounter *to);
/* The same by its id. */
int subject_read_named(struct gallery_snapshot *snapshot, uint32_t gallery, const char *name,
		       struct subject *out) BM_MUST_CHECK;
/* The subject id that a subject record holds sealed. */
int subject_name(const struct gallery_store *store, struct db_txn *txn, uint32_t gallery,
		 const uint8_t *pseudonym, char out[GALLERY_SUBJECT_MAX + 1]) BM_MUST_CHECK;
/*
 * Whose reference a row is: the subject's id, and the encounter. BM_ECORRUPT where the subject of
 * that pseudonym does not have it.
 */
int subject_of_row(const struct gallery_store *store, struct db_txn *txn,
		   const struct gallery_record *gallery, const uint8_t *pseudonym, uint64_t row,
		   char name[GALLERY_SUBJECT_MAX + 1], struct stored_encounter *out) BM_MUST_CHECK;
/* Writes a subject; name is NULL to keep the sealed id that is there. */
int subject_write(const struct gallery_store *store, struct db_txn *txn, uint32_t gallery,
		  const struct subject *subject, const char *name) BM_MUST_CHECK;

void subject_write_mark(struct db_txn *txn, uint32_t gallery, const struct subject *subject);

/* Deletes a record if it has the length of a mark, and returns whether it did. */
bool subject_drop_mark(struct db_txn *txn, const struct record_key *key);

#endif
