/*
 * The shared state of the scrub. scrub_pages.c walks LMDB's trees, scrub_note.c keeps the
 * note for the next start, and scrub.c decides what is cleared when.
 */
#ifndef STORE_DB_SCRUB_STATE_H
#define STORE_DB_SCRUB_STATE_H

#include <sys/stat.h>

#include "page.h"
#include "pages.h"
#include "scrub.h"

enum scrub_set {
	/* Pages in use that are clean, as are all pages below them. Commits add to this set. */
	SET_KNOWN,
	/* The next three sets hold free pages that are not zero. A reused page leaves them. */
	SET_DIRTY,  /* may hold erased data */
	SET_SPARED, /* struct scrub_spared, and the pages of LMDB's own trees */
	SET_SWEEP,  /* spared pages that are wanted, and pages of which nothing is known */
	SET_HELD,   /* freed after the transaction held_after, so a reader may still see them */
	SET_FREED,  /* freed by the commit that is being examined */
	SCRUB_SETS
};

struct scrub {
	struct db *db;
	MDB_env *env;
	struct scrub_options options;
	int fd;
	size_t page_size;
	struct page_set sets[SCRUB_SETS];
	size_t pages;      /* all pages of the file, even those that LMDB does not count */
	size_t txn;        /* the last commit that the sets know of */
	size_t held_after; /* SIZE_MAX until a step has filled SET_HELD */
	size_t written;    /* pages and runs of pages of that commit */
	size_t pace;       /* pages that were added to the sweep since the last step */
	size_t sweep_left; /* pages that the sweep may still clear */
	bool wants_all;
	bool is_unknown; /* there was no note, and the first step is yet to take all free pages */
	bool wrote;      /* since the last sync */
	bool is_noted;   /* the note describes the file */
	/*
	 * The free list may be damaged, so the sweep waits until a tour has shown that its pages
	 * are unused.
	 */
	bool needs_proof;
	struct pages_place proof;
	const struct forest
		*opening; /* the state, while scrub_open clears pages of an earlier run */

	uint8_t *level[MAX_DEPTH]; /* a page on each level of a walk */
	uint8_t *value, *zeros;
};

/* scrub_pages.c */
/* Zeroes a page, unless it is zero. */
int scrub_clear_page(struct scrub *s, size_t number);
/* Sets *out to whether the file still has the meta page that a transaction wrote. */
int scrub_has_state(struct scrub *s, size_t txn, bool *out);
/*
 * Walks the trees before a commit, as far as the commit has freed them. Those pages move from
 * SET_FREED to SET_DIRTY or SET_SPARED, and the pages that they point to become known.
 */
int scrub_walk_freed(struct scrub *s, size_t txn_before);
/* Clears the unused parts of all pages of a commit's trees that are not known. */
int scrub_walk_written(struct scrub *s, size_t txn);
/* Computes a checksum of both meta pages of the file. */
int scrub_sum_heads(struct scrub *s, uint64_t *out);

/* scrub_note.c */
#define NOTE_PAGES 480
/* The free pages that may not be zero: all from `from` on, and those of the list. */
struct scrub_unclean {
	uint64_t from, n, pages[NOTE_PAGES];
};
/* Returns false if there is no note, or if it is not about the file as it is now. */
bool scrub_note_read(struct scrub *s, struct scrub_unclean *out);
enum note_kind {
	NOTE_IDLE,     /* holds while nobody writes the file, until the machine restarts */
	NOTE_CLEARING, /* the same, but the scrub is writing zeros */
	NOTE_DURABLE,  /* the file is synced, so the note outlives a restart of the machine */
};
/* A note that cannot be written costs the next start a sweep, and is no error. */
void scrub_note_write(struct scrub *s, enum note_kind kind);
/* Makes the note invalid; with sync, also on disk. */
int scrub_note_withdraw(struct scrub *s, bool sync);

#endif
