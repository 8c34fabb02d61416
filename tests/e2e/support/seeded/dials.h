/*
 * The settings by which a game steers its daemons. All processes of the test map the file
 * SEEDED_DIALS; dials.py has the same fields.
 */
#ifndef SEEDED_DIALS_H
#define SEEDED_DIALS_H

#include <stdatomic.h>
#include <stdint.h>

/* The linker sends the daemon's calls of this function to __wrap_name. */
#define WRAP(name) __typeof__(name) __real_##name, __wrap_##name

struct dials {
	_Atomic int64_t shift_ms;      /* is added to the wall clock */
	_Atomic int64_t wrong_ms;      /* the machines' clocks are ahead of that time by so much */
	_Atomic int64_t moves;         /* steps of a rotation that the background may still take */
	_Atomic int64_t is_former;     /* the next start finds a store of version 11 */
	_Atomic int64_t holds_second;  /* the second model's background workers wait */
	_Atomic int64_t pauses_backup; /* the next backup stops itself once it has its snapshot */
	_Atomic int64_t disk_left;     /* if not 0, the bytes that files in `disk` may have */
	_Atomic int64_t disk_size;
	_Atomic int64_t page_size; /* of new stores, if not 0 */
	_Atomic int64_t resumed;   /* counts the starts that have used a saved survey */
	_Atomic int64_t budget;    /* pages of a transaction */
	_Atomic int64_t
		spoiled_bit; /* chooses a record and one of its bits; 0 to ruin the victim */
	char spoiled[32];    /* the table in which the next start finds damage */
	char disk[256];      /* a folder */
};

extern struct dials *dials;

struct gallery_store;
/* Damages a record if the dials ask for it. */
void spoil_store(struct gallery_store *store);

#endif
