/*
 * A set of page numbers. It has a bit for each page, and a second level that skips the empty words,
 * so that going through a few pages of a large file is quick.
 *
 * Thread: one at a time.  Errors: ENOMEM.
 */
#ifndef STORE_DB_PAGE_SET_H
#define STORE_DB_PAGE_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PAGE_NONE SIZE_MAX

/* Empty when all zeros. */
struct page_set {
	uint64_t *words, *groups; /* a bit for each page, and one for each word that is not zero */
	size_t n_groups, count;
};

/* Makes room for the pages below this number. The other functions accept no others. */
int page_set_reserve(struct page_set *set, size_t pages);
void page_set_deinit(struct page_set *set);

bool page_set_has(const struct page_set *set, size_t page);
void page_set_add(struct page_set *set, size_t page);
void page_set_remove(struct page_set *set, size_t page);
/*
 * Returns the lowest page from `from` on that is not in `except`, which may be NULL; or PAGE_NONE.
 */
size_t page_set_next(const struct page_set *set, const struct page_set *except, size_t from);
/* Moves all pages to the set `to`, or discards them if that is NULL. */
void page_set_move(struct page_set *set, struct page_set *to);

#endif
