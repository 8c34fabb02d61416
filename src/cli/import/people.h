/*
 * The people of an import: how many there are, in which order their files are sent, and whether a
 * new name stands for several people, as `photos` does in export/photos/E1001.jpg.
 *
 * A list may name a person in any batch, so what is known of each is kept in temporary files.
 *
 * Thread: one at a time.  Errors: BM_EIO with errno, BM_ENOMEM.
 */
#ifndef CLI_IMPORT_PEOPLE_H
#define CLI_IMPORT_PEOPLE_H

#include "item.h"

/* What has become of the files of one name. */
struct person {
	uint64_t hash;       /* of the name; 0 for a free slot */
	uint32_t stored;     /* files that the name has from this import */
	uint32_t mixed;      /* those of them that are clearly not its face */
	uint32_t referred;   /* files that were referred as another face */
	bool has_held_match; /* a file has matched, but waits for an open case */
	bool is_new;         /* the name has no picture from elsewhere */
};

struct people {
	FILE *table;  /* a hash table of struct person */
	FILE *firsts; /* the name and the first stored file of each new person */
	size_t slots, n;
	struct people_row *rows; /* the items of the batch, by person */
	size_t n_rows;
};

/* There is room for this many people. It must be closed after an error, too. */
int people_open(struct people *people, size_t most) BM_MUST_CHECK;
void people_close(struct people *people);

/* Begins a batch after its lookup. Only items that are stored or can be sent count. */
int people_begin(struct people *people, struct item *items, size_t n) BM_MUST_CHECK;
/*
 * Learns from the answers so far, and lets those items wait that need a further one. It ends the
 * remaining items of a name that stands for several people. *any is whether one can be sent now.
 */
int people_next_round(struct people *people, bool *any) BM_MUST_CHECK;

/* Visits each new name of which several files differ, while none matches. */
int people_each_mixed(struct people *people,
		      int (*visit)(void *ctx, const char *subject, const char *first_file,
				   const struct person *person),
		      void *ctx) BM_MUST_CHECK;

#endif
