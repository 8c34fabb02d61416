/*
 * The sweep erases the entries that nodes before 1.5.0 leave behind. Such a node logs the face
 * between Compare and Enrol without an owner, and erases nothing when it removes that item.
 *
 * The sweep reads each entry once, in ranges, and takes no lock on the head. A notice that all
 * nodes share has the place up to which the log is clean. If a failover loses erasures, it also
 * loses the later posts of that notice, so those entries are read again.
 *
 * Thread: one at a time for the steps, which no write waits for; any for the rest.
 * Errors: BM_ELOG, BM_ENOMEM, and those of the callbacks.
 * Owns: nothing.
 */
#ifndef STORE_SHAREDLOG_SWEEP_H
#define STORE_SHAREDLOG_SWEEP_H

#include <stdatomic.h>

#include "sharedlog.h"

/* While this many items are still in use, the sweep reads no further. */
#define SWEEP_WAITING 4096

struct sweep_rules {
	uint64_t last;    /* the last change that the caller's store has */
	size_t least_len; /* shorter sealed bodies are not read */
	void *ctx;
	/*
	 * Finds the item with which an entry has to end, or "" if the entry stays. An entry with an
	 * owner comes without its body, and `name` then has its tag already.
	 */
	int (*find_item)(void *ctx, const struct changes_entry *entry,
			 char name[CHANGES_TAG_MAX + 1]);
	int (*has_item)(void *ctx, const char *name, bool *out);
};

/* The log's handle holds this state. It begins with all zeros. */
struct sweep {
	_Atomic uint64_t read; /* the last entry that was read */
	atomic_bool has_caught_up;
	uint64_t posted;
	atomic_size_t n_waiting;
	struct sweep_item {
		uint64_t sequence;
		char name[CHANGES_TAG_MAX + 1];
	} waiting[SWEEP_WAITING]; /* in the order of the log */
};

int sweep_step(struct sharedlog *log, const struct sweep_rules *rules, bool *more) BM_MUST_CHECK;
bool sweep_is_due(const struct sharedlog *log, uint64_t last);
/* Returns the number of unread entries, or 0 while the sweep keeps up with the log. */
uint64_t sweep_backlog(const struct sharedlog *log, uint64_t last);

#endif
