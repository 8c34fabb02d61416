/*
 * Compact codes of templates, and the bounds that let a search leave out rows
 * by their codes without ever leaving out a candidate (src/match/PROOFS.md).
 *
 * A sealed segment keeps two planes beside its float32 rows: one sign bit for
 * each element, and four bits for each element. Scanning them tells which rows
 * could reach a bar; only those rows are then scored from float32 by the caller,
 * so results are those of an exhaustive scan.
 *
 * Templates are of unit length within 1e-5 and stand under a rotation drawn at
 * random for their gallery; the probe under the same.
 *
 * Thread: any, after score_init; a query belongs to one thread at a time, while
 * a probe and a segment may be shared. Only code_axes_find allocates, until it returns.
 * Shapes: dim is a multiple of 16 and at most CODE_MAX_DIM.
 * Owns: nothing. A probe is as secret as its template: wipe it.
 */
#ifndef MATCH_SCORE_CODE_H
#define MATCH_SCORE_CODE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "biomatch/error.h"

#define CODE_MAX_DIM     1024
#define CODE_MAX_ROWS    65536 /* of a segment */
#define CODE_MAX_PROBES  16    /* of a pass */
#define CODE_ALIGN       64    /* of probes; planes may have any address */
#define CODE_MAX_HEAD    256   /* elements of a head */
#define CODE_SPLIT_HEAD  128   /* elements of a head that can be split */
#define CODE_SIGN_ROWS   64    /* rows whose signs, or heads, are stored together */
#define CODE_NIBBLE_ROWS 16    /* rows whose nibbles are stored together */

/* Bytes of the planes of a segment; multiples of CODE_ALIGN. */
size_t code_sign_bytes(size_t rows, size_t dim);
size_t code_nibble_bytes(size_t rows, size_t dim);
/*
 * Writes the codes of templates, dim floats apart, into rows first..first + n - 1
 * of both planes, which were all zero before.
 */
void code_encode(const float *templates, size_t first, size_t n, size_t dim, void *signs,
		 void *nibbles);

/* The same for the nibbles of one template alone. */
void code_encode_nibbles(const float *template, size_t row, size_t dim, void *nibbles);
void code_copy_nibbles(const void *from, size_t from_row, size_t dim, size_t row, void *nibbles);

/* Forgets a row: its codes are zero again, as if it had never been encoded. */
void code_erase(size_t row, size_t dim, void *signs, void *nibbles);
void code_erase_signs(size_t row, size_t dim, void *signs);
void code_erase_nibbles(size_t row, size_t dim, void *nibbles);

/*
 * Each returns whether zeros have replaced the codes of a live row, in the part of a plane that has
 * the rows from `first` to before `end`. They read only samples. Those find a run of
 * CODE_LOST_BYTES, and a shorter run at either end of the part.
 */
#define CODE_LOST_BYTES 2000
bool code_signs_are_lost(const void *part, const uint64_t *live, size_t first, size_t end,
			 size_t dim);
bool code_nibbles_are_lost(const void *part, const uint64_t *live, size_t first, size_t end,
			   size_t dim);

enum code_mode {
	CODE_CERTIFIED, /* four bits alone: a candidate is never left out */
	CODE_FAST,      /* sign bits first: one is left out with a chance below 1e-8 */
};

/* A probe made ready for any number of scans. The fields are the module's. */
struct code_probe {
	size_t dim;
	double sign_rho, nibble_rho;   /* cosines of the probe with its two integer forms */
	double sign_norm, nibble_norm; /* lengths of those */
	int32_t sign_sum;              /* of magnitudes */
	int32_t nibble_sum;            /* of values */
	/* Sums of agreeing magnitudes by code bits: of six elements, and of four. */
	_Alignas(CODE_ALIGN) uint8_t by_six[CODE_MAX_DIM / 24 * 4][64];
	_Alignas(CODE_ALIGN) uint8_t by_four[CODE_MAX_DIM / 4][16];
	_Alignas(CODE_ALIGN) int8_t halves[2][CODE_MAX_DIM / 2];
};

void code_probe_init(struct code_probe *probe, const float *vector, size_t dim);

/*
 * The axes along which the templates of a gallery spread most. Faces need some 150 of 512. What a
 * template has on them is its head: four bits for each say which rows can reach a bar in a third of
 * the bytes that nibbles are, with the same certainty. Any axes are right, and good ones fast.
 */
struct code_axes {
	size_t dim, n; /* one less than a multiple of 4; no axes: nibbles alone are faster */
	bool is_split; /* see code_axes_split */
	float mean[CODE_MAX_HEAD], step[CODE_MAX_HEAD]; /* of each element's 16 steps */
	_Alignas(CODE_ALIGN) float axes[(CODE_MAX_HEAD - 1) * CODE_MAX_DIM];
};

/*
 * Returns whether templates of this size always get heads, which are then faster than signs, too.
 */
bool code_has_full_heads(size_t dim);
/* Finds the axes from a sample of n templates; a few thousand suffice. May return BM_ENOMEM. */
int code_axes_find(struct code_axes *out, const float *templates, size_t n,
		   size_t dim) BM_MUST_CHECK;
/*
 * Chooses the layout in which one probe reads about half as much, if these axes allow it. It is no
 * stored format, so it is only for heads that stay in memory.
 */
void code_axes_split(struct code_axes *axes);
/* Returns the bytes of a plane of heads; a multiple of CODE_ALIGN. */
size_t code_plane_bytes(const struct code_axes *axes, size_t rows);
/* Writes the heads of templates, dim floats apart, into rows first..first + n - 1 of a plane. */
void code_head_encode(const struct code_axes *axes, const float *templates, size_t first, size_t n,
		      void *plane);
/* Forgets a row's head. */
void code_plane_erase(const struct code_axes *axes, size_t row, void *plane);
/* The same two for stored heads, which are never split, and whose axes may be unknown. */
size_t code_head_bytes(size_t rows, size_t n_axes);
void code_head_erase(size_t n_axes, size_t row, void *plane);

/* The head of a probe. The fields are the module's. */
struct code_head {
	size_t n;
	bool is_split;
	uint16_t scale; /* its integers are so many times what a step adds to a score */
	double base;    /* the sum of a row whose score is 0, less what rounding can take */
	/* Two elements, twice. */
	_Alignas(CODE_ALIGN) int8_t pairs[CODE_MAX_HEAD / 2][4];
	/* The rest is for split heads: the same integers, and two tables for each byte of high
	 * bits. */
	int8_t lows[CODE_SPLIT_HEAD];
	uint8_t highs[CODE_SPLIT_HEAD / 4][2][16];
	uint16_t unit; /* of the tables */
	double high_base, low_base;
};

void code_head_init(struct code_head *head, const struct code_axes *axes, const float *vector);

/*
 * Planes that are cut into parts, of a multiple of CODE_SIGN_ROWS and of CODE_NIBBLE_ROWS rows.
 * Each function returns the beginning of the part that has a row. The rows of a part for which it
 * returns NULL are left out. It may be asked for a part several times. sign_rows is 0 if there are
 * no signs.
 */
struct code_parts {
	size_t sign_rows, nibble_rows;
	const void *(*signs)(void *ctx, size_t row);
	const void *(*nibbles)(void *ctx, size_t row);
	void *ctx;
};

/* The planes of one segment, borrowed for a scan. */
struct code_segment {
	const void *signs, *nibbles; /* without signs, every scan is certified */
	const uint64_t *live; /* a bit for each row, those to leave out 0; NULL for all rows */
	size_t rows;
	const void *heads; /* read in place of signs, and in both modes; NULL for none */
	const struct code_parts *parts; /* in place of signs and nibbles; NULL for whole planes */
};

/* One probe on its way through the segments of a gallery. */
struct code_query {
	const struct code_probe *probe;
	const struct code_head *head; /* where segments have heads */
	enum code_mode mode;
	float bar;      /* rows that score below it are of no use; may rise on the way */
	uint16_t *rows; /* room for the rows of the largest segment */
	size_t n;       /* rows found by the last scan */
	unsigned rest;  /* scans to go without sign bits; 0 at the start */
	/* Rows that were left by each stage so far, for the metrics; 0 at the start. */
	uint64_t seen, by_signs, by_nibbles;
};

/*
 * Finds for each of m queries the live rows that could score its bar or more, in
 * ascending order: all that do, and few that do not.
 */
void code_scan(const struct code_segment *segment, struct code_query *queries, size_t m);

#endif
