#include "search.h"

#include <stdlib.h>
#include <strings.h>
#include <sys/param.h>

#include "base/clock.h"
#include "damage.h"
#include "entry.h"
#include "stretch.h"

/* A condition with more different values is not looked up; the entries are still compared with it.
 */
#define SEARCH_MAX_TERMS 32
/* After this many entries in a row the search is in a part of the log that has no index yet. */
#define SEARCH_LONG_RUN (4 * AUDIT_INDEX_STRETCH)
/* Looking up one term takes about as long as reading this many postings in order. */
#define SEARCH_SEEK_POSTINGS 256

struct search_terms {
	uint64_t at[SEARCH_MAX_TERMS];
	size_t n; /* above SEARCH_MAX_TERMS if there are too many */
};

struct searcher {
	struct db_txn *txn;
	struct audit_search *search;
	struct audit_index_shape shape;
	struct search_terms terms[TERM_KINDS];
	struct postings sorted;  /* the terms of filter->sorted, in their own order */
	uint64_t oldest, newest; /* the log's range of entries */
	uint64_t began;          /* the first value of search->next */
	uint64_t run;            /* entries that were read since the index was last used */
};

struct search_range {
	uint64_t first, last;
};

struct search_parts {
	bool has[STRETCH_PARTS];
};

static void search_add_term(struct searcher *s, enum term_kind kind, struct bytes value)
{
	struct search_terms *terms = &s->terms[kind];
	const uint64_t term = stretch_term(kind, value);

	if (terms->n > SEARCH_MAX_TERMS)
		return;
	for (size_t i = 0; i < terms->n; i++) {
		if (terms->at[i] == term)
			return;
	}
	if (terms->n < SEARCH_MAX_TERMS)
		terms->at[terms->n] = term;
	terms->n++;
}

static void search_make_terms(struct searcher *s, const struct audit_filter *filter)
{
	for (size_t i = 0; i < filter->n_pseudonyms; i++)
		search_add_term(s, TERM_PSEUDONYM,
				(struct bytes){filter->pseudonyms[i], KEYS_PSEUDONYM_LEN});
	for (size_t i = 0; i < filter->n_operations; i++)
		search_add_term(s, TERM_OPERATION, bytes_of_text(filter->operations[i]));
	for (size_t i = 0; i < filter->n_outcomes; i++)
		search_add_term(s, TERM_OUTCOME, bytes_of_text(filter->outcomes[i]));
	if (filter->endpoint)
		search_add_term(s, TERM_ENDPOINT, bytes_of_text(filter->endpoint));
}

static int search_make_sorted_terms(struct searcher *s, const struct audit_filter *filter)
{
	int error = 0;

	for (size_t i = 0; !error && i < filter->n_sorted; i++) {
		const struct bytes pseudonym = {filter->sorted[i], KEYS_PSEUDONYM_LEN};

		error = postings_add(&s->sorted, stretch_term(TERM_PSEUDONYM, pseudonym));
	}
	postings_sort(&s->sorted);
	return error;
}

static bool search_is_text(struct bytes value, const char *text)
{
	return strlen(text) == value.len && !memcmp(text, value.data, value.len);
}

static bool search_is_listed(struct bytes value, char *const *list, size_t n)
{
	const struct bytes method = entry_method(value);

	for (size_t i = 0; i < n; i++) {
		if (search_is_text(value, list[i]) || search_is_text(method, list[i]))
			return true;
	}
	return !n;
}

/* A pseudonym is 32 bytes that only the subject's entries have, in whichever field. */
static bool search_names_subject(const struct audit_filter *filter, struct bytes packed)
{
	struct audit_facts facts;

	for (size_t i = 0; i < filter->n_pseudonyms; i++) {
		if (memmem(packed.data, packed.len, filter->pseudonyms[i], KEYS_PSEUDONYM_LEN) &&
		    (!filter->named_until_ms[i] || audit_read_facts(packed, &facts) ||
		     facts.time_ms <= filter->named_until_ms[i]))
			return true;
	}
	return !filter->n_pseudonyms;
}

static int search_compare_pseudonyms(const void *a, const void *b)
{
	return memcmp(a, b, KEYS_PSEUDONYM_LEN);
}

static int search_is_in_sorted(void *ctx, const uint8_t *pseudonym)
{
	const struct audit_filter *filter = ((const struct searcher *)ctx)->search->filter;

	return bsearch(pseudonym, filter->sorted, filter->n_sorted, KEYS_PSEUDONYM_LEN,
		       search_compare_pseudonyms) != NULL;
}

/* Also returns true for an entry that cannot be read. */
static bool search_names_sorted(struct searcher *s, struct bytes packed)
{
	return !s->sorted.n || entry_each_pseudonym(packed, search_is_in_sorted, s) != 0;
}

static bool search_facts_match(const struct audit_filter *filter, const struct audit_facts *facts)
{
	const struct bytes endpoint = facts->endpoint;

	return facts->time_ms >= filter->from_ms && facts->time_ms < filter->before_ms &&
	       search_is_listed(facts->operation, filter->operations, filter->n_operations) &&
	       search_is_listed(facts->outcome, filter->outcomes, filter->n_outcomes) &&
	       (!filter->endpoint ||
		(strlen(filter->endpoint) == endpoint.len &&
		 !strncasecmp(filter->endpoint, (const char *)endpoint.data, endpoint.len)));
}

/* Counts one read. Returns AUDIT_PAGE_FULL if the search has to pause before it. */
static int search_look(struct searcher *s)
{
	struct audit_search *search = s->search;

	search->has_paused = search->next != s->began && (search->looks >= search->max_looks ||
							  clock_monotonic_ns() >= search->until_ns);
	search->looks += !search->has_paused;
	return search->has_paused ? AUDIT_PAGE_FULL : 0;
}

static int search_take_entry(struct searcher *s, struct bytes packed)
{
	struct audit_search *search = s->search;
	bool is_damaged = false;
	const int error = search->keys ? audit_read_entry(s->txn, search->keys, search->next,
							  search->arena, &packed)
				       : audit_is_damaged(s->txn, search->next, &is_damaged);

	if (error)
		return error;
	if (search->keys || (!is_damaged && !audit_is_substitute(packed)))
		return search->take(search->ctx, packed);
	search->has_met_damage = true;
	entry_log_damage(search->next);
	return 0;
}

/* An entry that cannot be read may match any filter. */
static int search_entry(struct searcher *s)
{
	struct audit_search *search = s->search;
	struct audit_facts facts;
	struct bytes packed;
	int error = search_look(s);

	if (error)
		return error;
	if (!audit_get(s->txn, search->next, &packed))
		return search_take_entry(s, (struct bytes){0});
	if (++s->run >= SEARCH_LONG_RUN && s->run % AUDIT_READ_AHEAD == 0 && !search->newest_first)
		audit_read_ahead(packed);
	if (search_names_subject(search->filter, packed) &&
	    (audit_read_facts(packed, &facts) || search_facts_match(search->filter, &facts)) &&
	    search_names_sorted(s, packed))
		return search_take_entry(s, packed);
	/* The index may lead to an entry whose matching field was damaged since. */
	return s->run < SEARCH_LONG_RUN && entry_fails_checksum(packed)
		       ? search_take_entry(s, packed)
		       : 0;
}

/* Returns the entries of a stretch or of a part, which follow `before`, that the log has. */
static struct search_range search_clip(const struct searcher *s, uint64_t before, uint64_t span)
{
	return (struct search_range){MAX(before + 1, s->oldest), MIN(before + span, s->newest)};
}

static bool search_is_within(const struct searcher *s, struct search_range range)
{
	return s->search->next >= range.first && s->search->next <= range.last;
}

static void search_skip(struct searcher *s, uint64_t first, uint64_t last)
{
	s->search->next = s->search->newest_first ? first - 1 : last + 1;
}

static int search_entries(struct searcher *s, struct search_range range)
{
	for (; search_is_within(s, range); search_skip(s, s->search->next, s->search->next)) {
		const int error = search_entry(s);

		if (error)
			return error;
	}
	return 0;
}

static int search_take_posting(void *ctx, uint64_t posting)
{
	struct search_parts *parts = ctx;

	parts->has[posting & POSTING_PART] = true;
	return 0;
}

/* Drops the parts that have none of the terms. A damaged record drops none. */
static int search_narrow(struct searcher *s, struct stretch stretch, const uint64_t *terms,
			 size_t n, struct search_parts *parts)
{
	struct search_parts found = {0};
	int error = 0;

	for (size_t i = 0; !error && i < n; i++)
		error = stretch_each_posting(s->txn, stretch, terms[i], terms[i] | POSTING_PART,
					     search_take_posting, &found);
	s->search->looks += n;
	for (size_t i = 0; !error && i < STRETCH_PARTS; i++)
		parts->has[i] = parts->has[i] && found.has[i];
	return s->txn->error;
}

struct search_merge {
	const uint64_t *term, *last;
	struct search_parts found;
};

static int search_merge_posting(void *ctx, uint64_t posting)
{
	struct search_merge *merge = ctx;
	const uint64_t term = posting & ~POSTING_PART;

	while (merge->term < merge->last && *merge->term < term)
		merge->term++;
	return *merge->term == term ? search_take_posting(&merge->found, posting) : 0;
}

/* The same for the long list. If the stretch has few postings, one pass over them is faster. */
static int search_narrow_sorted(struct searcher *s, struct stretch stretch, uint64_t postings,
				struct search_parts *parts)
{
	struct search_merge merge = {.term = s->sorted.at, .last = &s->sorted.at[s->sorted.n - 1]};
	int error;

	if (postings / SEARCH_SEEK_POSTINGS > s->sorted.n)
		return search_narrow(s, stretch, s->sorted.at, s->sorted.n, parts);
	error = stretch_each_posting(s->txn, stretch, *merge.term, *merge.last | POSTING_PART,
				     search_merge_posting, &merge);
	s->search->looks += postings / SEARCH_SEEK_POSTINGS + 1;
	for (size_t i = 0; !error && i < STRETCH_PARTS; i++)
		parts->has[i] = parts->has[i] && merge.found.has[i];
	return s->txn->error;
}

static bool search_has_parts(const struct search_parts *parts)
{
	return memchr(parts->has, 1, sizeof(parts->has));
}

/* Finds the parts of a stretch that may have matching entries: all parts if it has no index. */
static int search_find_parts(struct searcher *s, struct stretch stretch, struct search_parts *parts)
{
	const struct audit_filter *filter = s->search->filter;
	struct stretch_summary summary;
	int error = search_look(s);

	memset(parts, true, sizeof(*parts));
	if (error || stretch.number < stretch_first_whole(&s->shape, stretch.level, s->oldest) ||
	    !stretch_read_summary(s->txn, stretch, &summary))
		return error ? error : s->txn->error;
	s->run = 0;
	if (summary.max_ms < filter->from_ms || summary.min_ms >= filter->before_ms)
		memset(parts, false, sizeof(*parts));
	for (size_t kind = 0; !error && kind < TERM_KINDS && search_has_parts(parts); kind++) {
		if (s->terms[kind].n && s->terms[kind].n <= SEARCH_MAX_TERMS)
			error = search_narrow(s, stretch, s->terms[kind].at, s->terms[kind].n,
					      parts);
	}
	if (!error && s->sorted.n && search_has_parts(parts))
		error = search_narrow_sorted(s, stretch, summary.postings, parts);
	return error;
}

/* Searches the stretch of a level that has the next entry, from that entry on. */
static int search_stretch(struct searcher *s, unsigned level)
{
	const uint64_t span = stretch_span(&s->shape, level);
	const uint64_t part_span = stretch_part_span(&s->shape, level);
	const uint64_t *const next = &s->search->next;
	const struct stretch stretch = {level, (*next - 1) / span};
	const uint64_t before = stretch.number * span;
	struct search_parts parts;
	int error = search_find_parts(s, stretch, &parts);

	while (!error && search_is_within(s, search_clip(s, before, span))) {
		const uint64_t part = (*next - 1 - before) / part_span;
		const struct search_range range =
			search_clip(s, before + part * part_span, part_span);

		if (!parts.has[part])
			search_skip(s, range.first, range.last);
		else
			error = level ? search_stretch(s, level - 1) : search_entries(s, range);
	}
	return error;
}

int audit_search(struct db_txn *txn, struct audit_search *search)
{
	struct searcher s = {.txn = txn, .search = search};
	struct stretch_progress progress;
	int error = audit_range(txn, &s.oldest, &s.newest);

	if (!error)
		error = stretch_use_progress(txn, &progress);
	if (error)
		return error;
	s.shape = progress.shape;
	search_make_terms(&s, search->filter);
	error = search_make_sorted_terms(&s, search->filter);
	if (!search->newest_first)
		search->next = MAX(search->next, s.oldest);
	else if (!search->next || search->next > s.newest)
		search->next = s.newest;
	s.began = search->next;
	search->looks = 0;
	search->has_paused = search->has_met_damage = false;
	while (!error && search_is_within(&s, search_clip(&s, 0, s.newest)))
		error = search_stretch(&s, AUDIT_INDEX_LEVELS - 1);
	if (!error)
		search->next = 0;
	free(s.sorted.at);
	return error == AUDIT_PAGE_FULL ? 0 : error;
}

int audit_take_first(void *found, struct bytes entry)
{
	*(struct bytes *)found = entry;
	return AUDIT_PAGE_FULL;
}
