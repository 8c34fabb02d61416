/*
 * The stored formats: little-endian structs without padding, each with an XXH3
 * checksum over everything behind it. Keys are big-endian, so that rows and
 * segments of a gallery stand in order.
 *
 *   galleries  name                              -> struct gallery_record
 *   meta       "ordered-", gallery               -> generation, see catalog_is_ordered
 *              "converting-", set                -> see convert.h
 *              "deleted-", "dropped-", a number  -> see drop.h
 *              "axes-", set                      -> see heads_store.h
 *              "items"                           -> see tally.h
 *              "sealing-", "resealing-", number  -> see sealing.h
 *              "sparse"                          -> see segment.h
 *              "unowned"                         -> see unowned.h
 *   subjects   gallery, pseudonym                -> struct subject_record, sealed id,
 *                                                   the encounters (packed.h)
 *                                                   or, of one expired, struct subject_mark
 *   holds      gallery, pseudonym                -> struct hold_record, struct stored_hold ...
 *   images     gallery, pseudonym, encounter id  -> struct image_record, sealed picture
 *   items      name                              -> struct item_record, owners, content
 *   tail       set, row                          -> VECTOR_OFFSET zero bytes, floats, row_facts
 *   segments   set, last row, plane, part        -> see enum plane
 *
 * A set is a gallery's templates of one model. The first one has the number of its gallery.
 *
 * A segment is found by any of its rows: the first key at or above the row
 * belongs to the segment that holds it (order.h).
 */
#ifndef STORE_GALLERY_RECORD_H
#define STORE_GALLERY_RECORD_H

#include <math.h>

#include "store/gallery/gallery.h"

/*
 * 6 has proofs that changes were erased, 7 how recognisable a reference is, 8 inactive encounters,
 * 9 the sums of galleries' rows, and items, 10 templates of a second model, 11 people apart from
 * encounters, and the tally of items, 12 small blocks and packed records, 13 fronts, 14 standing
 * referrals, liveness thresholds, ended sign-ins and revocation lists. upgrade/upgrade.c has the
 * steps that an older store takes when it is opened to be written.
 *
 * Release 1.2.0 wrote those four kinds under version 13, so they are read in every store. Version
 * 14 also has barred ids, remembered faces, liveness scores, and long values in pieces. 15 has
 * reserved, blocked and linked ids, refused faces and local suspicions. 17 has marks of erasure. A
 * released version gets no further kind of record, which its release would ignore
 * (e2e/released_records_test.py).
 */
#define STORE_VERSION 17u
/* The format of the first release. */
#define STORE_VERSION_FIRST 5u

/* In front of vectors, so that in the map they begin on a 64-byte boundary. */
#define VECTOR_OFFSET 48

/* A value of more than half a page has pages of its own, and begins behind LMDB's header. */
#define STORE_PAGE        ((size_t)4096)
#define STORE_PAGE_HEADER 16

/* Rows of a segment at most. */
#define SEGMENT_ROWS 4096

/*
 * The highest bits of a row's number are the generation of the key under which its template is
 * rotated. A row that moves to another generation keeps the others. So what is below the first
 * number of a gallery's generation is still to be moved.
 */
#define GENERATION_SHIFT 48

static inline unsigned row_generation(uint64_t row)
{
	return (unsigned)(row >> GENERATION_SHIFT);
}

/* The same row under another generation. */
static inline uint64_t row_under(uint64_t row, unsigned generation)
{
	const uint64_t number = row & ((UINT64_C(1) << GENERATION_SHIFT) - 1);

	return (uint64_t)generation << GENERATION_SHIFT | number;
}

/* The first row number of a generation. */
static inline uint64_t generation_first_row(unsigned generation)
{
	return (uint64_t)generation << GENERATION_SHIFT | 1;
}

struct store_record {
	uint64_t sum;
	uint32_t version;
	uint32_t next_gallery;
	uint8_t key_fingerprint[16];
};

/* From this version on, rows keep their numbers when they move to another generation. */
#define ROWS_KEEP_NUMBERS 9u

/* A gallery's templates of another model, as gallery_record has it of those that are in use. */
struct staged_set {
	uint32_t set, dim; /* 0 where there is none */
	uint64_t encounters, next_row, segments, tail_rows, dead_rows, rows_sum;
	uint8_t digest[PACK_SHA256_LEN];
	char model[GALLERY_MODEL_MAX];
};

struct gallery_record {
	uint64_t sum;
	uint32_t version; /* that made it, or began its last move to another generation */
	uint32_t id, dim;
	uint32_t held; /* subjects under legal hold */
	int64_t created_ms;
	uint64_t subjects, encounters, next_row, segments, tail_rows;
	uint64_t dead_rows; /* deleted rows that segments still make room for */
	uint8_t digest[PACK_SHA256_LEN];
	char model[GALLERY_MODEL_MAX];
	char name[GALLERY_NAME_MAX];
	uint64_t rows_sum; /* row_mark of all live rows, added up; 0 in a store before 9 */
	/* Since version 10. */
	uint32_t set;       /* of the templates that all of the above is about */
	uint32_t is_staged; /* of staged_view alone, which is never stored: see staged.h */
	struct staged_set staged;
	struct id_rule id_rule; /* since version 11 */
};

/* The length of a gallery's record before version 9, in it, and in version 10. */
#define GALLERY_RECORD_OLD offsetof(struct gallery_record, rows_sum)
#define GALLERY_RECORD_9   offsetof(struct gallery_record, set)
#define GALLERY_RECORD_10  offsetof(struct gallery_record, id_rule)

/* What made templates. */
struct stored_model {
	uint32_t dim, reserved; /* 0 for none */
	uint8_t digest[PACK_SHA256_LEN];
	char model[GALLERY_MODEL_MAX];
};

/* The models that the galleries have templates of, beside the one that all have. */
struct models_record {
	uint64_t sum;
	uint32_t state, reserved; /* enum gallery_models_state */
	int64_t staged_ms, changed_ms;
	struct stored_model second;
	struct stored_model in_use; /* the last one, for a store without galleries */
};

struct subject_record {
	uint64_t sum;
	uint16_t version;
	uint16_t is_packed; /* since version 12 */
	uint16_t sealed_len, n;
	/* sealed id, then n encounters: packed (packed.h), or as struct stored_encounter */
};

/*
 * What is left of a subject whose last encounter was erased because it had expired:
 * no encounters and no id, so that a verification is told that it was there.
 */
struct subject_mark {
	struct subject_record head;
	int64_t forget_ms; /* when the mark goes, too */
};

struct hold_record {
	uint64_t sum;
	uint32_t version, n;
};

struct stored_hold {
	int64_t placed_ms;
	uint32_t sealed_len;
	uint8_t sealed[GALLERY_MATTER_MAX + KEYS_SEAL_OVERHEAD]; /* the matter */
};

struct image_record {
	uint64_t sum;
	uint32_t version;
	/* The generation of the key is 0 before version 14. */
	uint32_t generation;
	/* sealed picture */
};

struct item_record {
	uint64_t sum;
	uint32_t version;
	uint16_t n_owners;
	/* The generation of the key is 0 before version 14. */
	uint16_t generation;
	/* owners, then the sealed content */
};

/*
 * When a picture was taken, with how recognisable its face is above that. The time has the lowest
 * 49 bits, enough for every Timestamp; the rest is 0 where the measure is not known. Older stores
 * have the time alone: of one before 1970 its sign fills the rest.
 */
#define CAPTURE_TIME_BITS 49
#define CAPTURE_SIGN      0x7fff
#define CAPTURE_CERTAIN   (CAPTURE_SIGN - 1)

static inline int64_t capture_ms(int64_t capture)
{
	return (int64_t)((uint64_t)capture << (64 - CAPTURE_TIME_BITS)) >> (64 - CAPTURE_TIME_BITS);
}

static inline float capture_recognisability(int64_t capture)
{
	uint64_t measure = (uint64_t)capture >> CAPTURE_TIME_BITS;

	return measure == CAPTURE_SIGN ? 0 : (float)measure / CAPTURE_CERTAIN;
}

/* How recognisable several are on average: those of which it is known. */
struct capture_mean {
	float sum;
	unsigned n;
};

static inline void capture_add(struct capture_mean *mean, float recognisability)
{
	mean->sum += recognisability;
	mean->n += recognisability > 0;
}

static inline float capture_mean(const struct capture_mean *mean)
{
	return mean->n ? mean->sum / (float)mean->n : 0;
}

static inline int64_t capture_make(int64_t ms, float recognisability)
{
	uint64_t time = (uint64_t)ms << (64 - CAPTURE_TIME_BITS) >> (64 - CAPTURE_TIME_BITS);
	uint64_t measure = 0;

	if (recognisability > 0)
		measure = (uint64_t)lroundf(fminf(recognisability, 1) * CAPTURE_CERTAIN);
	return measure ? (int64_t)(measure << CAPTURE_TIME_BITS | time) : ms;
}

/* When an encounter was enrolled; of an inactive one this is added, which no time comes near. */
#define ENROLMENT_INACTIVE (INT64_C(1) << 62)

static inline bool enrolment_is_inactive(int64_t enrolment)
{
	return enrolment >= ENROLMENT_INACTIVE / 2;
}

static inline int64_t enrolment_ms(int64_t enrolment)
{
	return enrolment_is_inactive(enrolment) ? enrolment - ENROLMENT_INACTIVE : enrolment;
}

static inline int64_t enrolment_make(int64_t ms, bool inactive)
{
	return inactive ? ms + ENROLMENT_INACTIVE : ms;
}

struct stored_encounter {
	uint64_t row;
	int64_t capture; /* capture_make */
	int64_t expires_ms;
	int64_t enrolment; /* enrolment_make */
	char id[GALLERY_ENCOUNTER_MAX];
	char site[GALLERY_SITE_MAX];
	char type[GALLERY_TYPE_MAX];
	/* Since version 10: its template of another model, where there is one; else 0. */
	uint64_t other_row;
	uint32_t other_set;
	float other_recognisability;
};

/* Its length before version 10. */
#define STORED_ENCOUNTER_OLD offsetof(struct stored_encounter, other_row)

/*
 * The row of an encounter's template among those that the record is about; 0 where there is none,
 * which only staged templates may lack.
 */
static inline uint64_t encounter_row(const struct gallery_record *gallery,
				     const struct stored_encounter *encounter)
{
	if (encounter->other_set == gallery->set)
		return encounter->other_row;
	return gallery->is_staged ? 0 : encounter->row;
}

static inline void encounter_set_row(const struct gallery_record *gallery,
				     struct stored_encounter *encounter, uint64_t row)
{
	if (encounter->other_set == gallery->set || gallery->is_staged) {
		encounter->other_row = row;
		encounter->other_set = row ? gallery->set : 0;
	} else {
		encounter->row = row;
	}
}

/* capture_make, with how recognisable the template is that the record is about. */
static inline int64_t encounter_capture(const struct gallery_record *gallery,
					const struct stored_encounter *encounter)
{
	if (encounter->other_set != gallery->set)
		return encounter->capture;
	return capture_make(capture_ms(encounter->capture), encounter->other_recognisability);
}

/* What filters and results need of a row. */
struct row_facts {
	uint64_t sum;
	uint64_t template_sum; /* of its floats */
	uint64_t row;
	uint8_t subject[KEYS_PSEUDONYM_LEN];
	int64_t capture;     /* capture_make */
	int64_t expires_ms;  /* INT64_MIN for an inactive encounter: no search finds it */
	uint64_t type, site; /* checksums of the texts */
};

/* What a segment's values hold. */
enum plane {
	PLANE_HEAD, /* struct segment_head, live bits; with blocks, struct segment_shape */
	/* Before version 12 (planes.h). */
	PLANE_FACTS, /* struct row_facts for each row, in order of row */
	PLANE_F32,   /* in parts: VECTOR_OFFSET zero bytes, floats */
	PLANE_CODES, /* VECTOR_OFFSET zero bytes, sign bits, nibbles (match/score/code.h) */
	/* Since version 12, in blocks (blocks.h). */
	PLANE_SIGNS,   /* VECTOR_OFFSET zero bytes, sign bits */
	PLANE_NIBBLES, /* VECTOR_OFFSET zero bytes, nibbles */
	PLANE_HEADS,   /* see heads_store.h; only once searches have asked for them */
	PLANE_ROWS,    /* for each row: struct row_facts, its values */
	PLANE_LABELS,  /* one value: a checksum, struct blocks_label ... */
};

/* How a segment is cut into blocks. */
struct segment_shape {
	uint16_t block_rows, sign_rows, nibble_rows; /* rows in a block, by plane; 0 for no signs */
	uint16_t value_bits;                         /* 32 for floats, or NARROW_BITS */
};

struct segment_head {
	uint64_t sum;
	uint32_t rows, live;
	uint64_t first_row, last_row;
	int64_t first_expiry_ms; /* of the rows it was sealed with */
				 /* live: one bit a row, in 64-bit words */
};

_Static_assert(sizeof(struct row_facts) == 88, "no padding in stored structs");
_Static_assert(sizeof(struct stored_encounter) == 208, "no padding in stored structs");
_Static_assert(STORED_ENCOUNTER_OLD == 192, "older stores can be read");
_Static_assert(sizeof(struct staged_set) == 184, "no padding in stored structs");
_Static_assert(sizeof(struct models_record) == 304, "no padding in stored structs");
_Static_assert(sizeof(struct subject_record) == 16, "no padding in stored structs");
_Static_assert(sizeof(struct subject_mark) == 24, "no padding in stored structs");
_Static_assert(sizeof(struct hold_record) == 16, "no padding in stored structs");
_Static_assert(sizeof(struct image_record) == 16, "no padding in stored structs");
_Static_assert(sizeof(struct item_record) == 16, "no padding in stored structs");
_Static_assert(sizeof(struct stored_hold) == 168, "no padding in stored structs");
_Static_assert(sizeof(struct segment_shape) == 8, "no padding in stored structs");
_Static_assert(sizeof(struct segment_head) == 40, "no padding in stored structs");

/* A key in the caller's storage. */
struct record_key {
	uint8_t data[4 + KEYS_PSEUDONYM_LEN + GALLERY_ENCOUNTER_MAX];
	size_t len;
};

static inline struct bytes key_bytes(const struct record_key *key)
{
	return (struct bytes){key->data, key->len};
}

struct record_key subject_key(uint32_t gallery, const uint8_t pseudonym[KEYS_PSEUDONYM_LEN]);
struct record_key row_key(uint32_t gallery, uint64_t row);
struct record_key plane_key(uint32_t gallery, uint64_t last_row, enum plane plane, uint32_t part);
/* The key in DB_META of a gallery's or a set's record. */
struct record_key meta_key(const char *prefix, uint32_t number);
/* True when a tail or segment key belongs to this gallery. */
bool key_in_gallery(struct bytes key, uint32_t gallery);
/* The row, or a segment's last row, in a tail or segment key. */
uint64_t key_row(struct bytes key);

/* Whether a model's templates can have so many elements. */
bool dim_is_valid(uint32_t dim);
/*
 * A gallery's record as it is stored under its name. BM_ECORRUPT, also for another name, which
 * would lead a walk through the galleries in circles, and for a dimension that no model has.
 */
int gallery_record_load(struct bytes name, struct bytes value,
			struct gallery_record *out) BM_MUST_CHECK;

/* Words of live bits for so many rows. */
static inline size_t live_words(uint32_t rows)
{
	return (rows + 63) / 64;
}

/* Copies a stored text, which has no NUL where it fills its field. */
void text_load(char *to, const char *from, size_t max);
void text_store(char *to, const char *from, size_t max);

#endif
