#include "page_set.h"

#include <errno.h>
#include <stdlib.h>

#define BITS 64

static uint64_t page_set_bit(size_t number)
{
	return UINT64_C(1) << number % BITS;
}

/* Returns a mask of a word's bits from this number on. */
static uint64_t page_set_from(size_t number)
{
	return UINT64_MAX << number % BITS;
}

int page_set_reserve(struct page_set *set, size_t pages)
{
	const size_t needed = pages / BITS / BITS + 1;
	struct page_set grown = {.n_groups = needed + needed / 2};

	if (needed <= set->n_groups)
		return 0;
	/* Words that are never written take no memory. */
	grown.words = calloc(grown.n_groups * BITS, sizeof(*grown.words));
	grown.groups = calloc(grown.n_groups, sizeof(*grown.groups));
	if (!grown.words || !grown.groups) {
		page_set_deinit(&grown);
		return ENOMEM;
	}
	page_set_move(set, &grown);
	page_set_deinit(set);
	*set = grown;
	return 0;
}

void page_set_deinit(struct page_set *set)
{
	free(set->words);
	free(set->groups);
}

bool page_set_has(const struct page_set *set, size_t page)
{
	return set->words[page / BITS] & page_set_bit(page);
}

static void page_set_store(struct page_set *set, size_t word, uint64_t bits)
{
	set->count += (size_t)__builtin_popcountll(bits);
	set->count -= (size_t)__builtin_popcountll(set->words[word]);
	set->words[word] = bits;
	if (bits)
		set->groups[word / BITS] |= page_set_bit(word);
	else
		set->groups[word / BITS] &= ~page_set_bit(word);
}

void page_set_add(struct page_set *set, size_t page)
{
	if (!page_set_has(set, page))
		page_set_store(set, page / BITS, set->words[page / BITS] | page_set_bit(page));
}

void page_set_remove(struct page_set *set, size_t page)
{
	if (page_set_has(set, page))
		page_set_store(set, page / BITS, set->words[page / BITS] & ~page_set_bit(page));
}

/* Returns the lowest word from `from` on that is not zero, or PAGE_NONE. */
static size_t page_set_next_word(const struct page_set *set, size_t from)
{
	uint64_t mask = page_set_from(from);

	for (size_t group = from / BITS; set->count && group < set->n_groups; group++) {
		const uint64_t words = set->groups[group] & mask;

		if (words)
			return group * BITS + (size_t)__builtin_ctzll(words);
		mask = UINT64_MAX;
	}
	return PAGE_NONE;
}

size_t page_set_next(const struct page_set *set, const struct page_set *except, size_t from)
{
	for (size_t word = from / BITS; (word = page_set_next_word(set, word)) != PAGE_NONE;
	     word++) {
		uint64_t bits = set->words[word] & (except ? ~except->words[word] : UINT64_MAX);

		if (word == from / BITS)
			bits &= page_set_from(from);
		if (bits)
			return word * BITS + (size_t)__builtin_ctzll(bits);
	}
	return PAGE_NONE;
}

void page_set_move(struct page_set *set, struct page_set *to)
{
	for (size_t word = 0; (word = page_set_next_word(set, word)) != PAGE_NONE; word++) {
		if (to)
			page_set_store(to, word, to->words[word] | set->words[word]);
		page_set_store(set, word, 0);
	}
}
