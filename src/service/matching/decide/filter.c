#include "filter.h"

#include "base/text/spelling.h"
#include "service/core/names.h"
#include "store/gallery/labels.h"

struct filter_scope {
	struct service_call *call;
	struct gallery_snapshot *snapshot;
	const struct gallery_info *galleries;
	size_t n;
};

/* The labels of all galleries, ending with NULL; none where they are too many to be known. */
static int filter_collect(const struct filter_scope *scope, enum gallery_label kind,
			  const char ***out)
{
	size_t total = 0, n = 0;

	*out = call_alloc(scope->call, (scope->n * GALLERY_MAX_LABELS + 1) * sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	for (size_t i = 0; i < scope->n && n < GALLERY_MAX_LABELS; i++) {
		int error = gallery_labels(scope->snapshot, &scope->galleries[i], kind,
					   *out + total, &n);

		if (error)
			return error;
		total += n;
	}
	(*out)[n < GALLERY_MAX_LABELS ? total : 0] = NULL;
	return 0;
}

static bool filter_has(const char *const *known, const char *word, bool exactly)
{
	while (*known && !(exactly ? !strcmp(*known, word) : spelling_alike(*known, word)))
		known++;
	return *known;
}

/* Beside a known label, a list may have one that is not in use yet, but no other spelling of one.
 */
static const char *filter_find_wrong(const char *const *known, const char *const *words, size_t n)
{
	bool any = !*known;

	for (size_t i = 0; i < n; i++) {
		if (filter_has(known, words[i], true))
			any = true;
		else if (filter_has(known, words[i], false))
			return words[i];
	}
	return any ? NULL : words[0];
}

static bool filter_is_variant(const char *label, const char *const *words, size_t n)
{
	char a[4 * GALLERY_SITE_MAX], b[4 * GALLERY_SITE_MAX];
	bool variant = false;

	if (spelling_fold(label, a, sizeof(a)))
		return false;
	for (size_t i = 0; i < n; i++) {
		if (!strcmp(words[i], label))
			return false;
		variant |= !spelling_fold(words[i], b, sizeof(b)) && !strcmp(a, b);
	}
	return variant;
}

/* Where encounters have both "airport" and "Airport", either finds all. */
static int filter_add_variants(struct service_call *call, const char *const *known,
			       const char *const **words, size_t *n)
{
	const char **all = call_alloc(call, FILTER_MAX_LIST * sizeof(*all));

	if (!all)
		return BM_ENOMEM;
	*words = memcpy(all, *words, *n * sizeof(*all));
	for (; *known && *n < FILTER_MAX_LIST; known++) {
		if (filter_is_variant(*known, all, *n))
			all[(*n)++] = *known;
	}
	return 0;
}

static int filter_check_labels(const struct filter_scope *scope, enum gallery_label kind,
			       const char *const **words, size_t *n)
{
	static const char *const fields[] = {"filter.encounter_types", "filter.sites"};
	static const char *const sentences[] = {"no encounter has the type",
						"no encounter has the site"};
	const char **known, *wrong;
	int error = filter_collect(scope, kind, &known);

	if (error)
		return error;
	wrong = filter_find_wrong(known, *words, *n);
	return wrong ? names_refuse(scope->call, fields[kind], sentences[kind], wrong, known)
		     : filter_add_variants(scope->call, known, words, n);
}

static int filter_check_subject(const struct filter_scope *scope, const char *subject)
{
	char cause[SPELLING_CAUSE_LEN];
	struct gallery_subject found;
	int error = spelling_is_odd(subject, cause) ? BM_ENOREFERENCE : 0;

	for (size_t i = 0; error == BM_ENOREFERENCE && i < scope->n; i++)
		error = gallery_subject(scope->snapshot, &scope->galleries[i], subject,
					&scope->call->arena, &found);
	return error == BM_ENOREFERENCE
		       ? names_check_spelling(scope->call, "filter.subject_ids", subject)
		       : error;
}

int filter_check(struct service_call *call, struct gallery_snapshot *snapshot,
		 const struct gallery_info *galleries, size_t n, struct gallery_filter *filter)
{
	const struct filter_scope scope = {call, snapshot, galleries, n};
	int error = 0;

	if (filter->captured_from_ms > filter->captured_before_ms)
		return call_fail(call, BM_EINVAL, "filter.captured_before",
				 "the period ends before it begins");
	if (filter->n_types)
		error = filter_check_labels(&scope, GALLERY_LABEL_TYPE, &filter->types,
					    &filter->n_types);
	if (!error && filter->n_sites)
		error = filter_check_labels(&scope, GALLERY_LABEL_SITE, &filter->sites,
					    &filter->n_sites);
	for (size_t i = 0; !error && i < call->request.n_subjects; i++)
		error = filter_check_subject(&scope, call->request.subjects[i]);
	return error;
}
