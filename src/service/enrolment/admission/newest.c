#include "newest.h"

#include "base/clock.h"
#include "checks.h"
#include "former.h"
#include "store/gallery/misdated.h"

/* A capture in the future was dated by a wrong clock, and must not keep true ones out. */
static bool newest_counts(const struct gallery_encounter *one, int64_t now_ms)
{
	return one->expires_ms > now_ms && one->captured_ms <= gallery_misdated_after_ms();
}

/* Whether another encounter of the same type wins. One that has expired wins over none. */
static bool newest_is_beaten(const struct gallery_faces *has, const struct gallery_encounter *one,
			     bool only_active, int64_t now_ms)
{
	for (size_t i = 0; i < has->n; i++) {
		const struct gallery_encounter *other = &has->encounters[i];

		if (only_active && other->inactive)
			continue;
		if (strcmp(other->id, one->id) != 0 && !strcmp(other->type, one->type) &&
		    newest_counts(other, now_ms) &&
		    (!newest_counts(one, now_ms) || gallery_is_newer(other, one)))
			return true;
	}
	return false;
}

bool newest_needs_date(const struct gallery_faces *has, const char *type)
{
	for (size_t i = 0; i < has->n; i++) {
		if (!strcmp(has->encounters[i].type, type) &&
		    has->encounters[i].expires_ms > clock_earliest_ms())
			return true;
	}
	return false;
}

int newest_check(const struct service_call *call, const struct gallery_faces *has,
		 const struct gallery_encounter *coming)
{
	const struct gallery_encounter *replaced = gallery_faces_find(has, coming->id);
	const int64_t now_ms = clock_wall_ms();

	if (!call->admission->targets->rules.supersede)
		return 0;
	/* A hold would keep both pictures, but gates would take the undated one for the newest. */
	if (call->admission->is_undated && newest_needs_date(has, coming->type))
		return BM_ENEWER;
	if (has->is_held)
		return 0;
	if (replaced && newest_counts(replaced, now_ms) &&
	    replaced->captured_ms > coming->captured_ms)
		return BM_ENEWER;
	return newest_is_beaten(has, coming, false, now_ms) ? BM_ENEWER : 0;
}

static bool newest_has_type(const struct gallery_encounter *all, size_t n, const char *type)
{
	for (size_t i = 0; i < n; i++) {
		if (!strcmp(all[i].type, type))
			return true;
	}
	return false;
}

int newest_keep(struct service_call *call, struct db_txn *txn, const char *subject,
		const struct gallery_encounter *come, size_t n, uint32_t *replaced)
{
	struct gallery_change change = {.kind = GALLERY_DELETE_ENCOUNTER,
					.gallery = call->request.galleries[0],
					.subject = subject,
					.now_ms = clock_wall_ms()};
	struct history *cases = call->admission->targets->history;
	struct gallery_outcome left;
	struct gallery_faces has;
	uint32_t retired = 0;
	int error;

	*replaced = 0;
	if (!call->admission->targets->rules.supersede)
		return 0;
	error = further_load(call, txn, change.gallery, subject, &has);
	/* A merge has brought the other id's cases along. */
	if (!error && call->admission->kind == WRITE_KIND(MERGE))
		error = history_read(call, txn, change.gallery, subject, &cases);
	for (size_t i = 0; !error && !has.is_held && i < has.n; i++) {
		const struct gallery_encounter *one = &has.encounters[i];
		/* The merge of a barred id must not leave the person with only its inactive
		 * pictures. */
		const bool only_active =
			call->admission->kind == WRITE_KIND(MERGE) && !one->inactive;
		const int64_t kept_ms = former_end_ms(cases, change.gallery, one);

		if (!newest_has_type(come, n, one->type) ||
		    !newest_is_beaten(&has, one, only_active, change.now_ms))
			continue;
		if (kept_ms) {
			error = former_retire(call, txn, &has, one, kept_ms);
			retired += !one->inactive;
			continue;
		}
		strcpy(change.encounter.id, one->id);
		error = gallery_apply(call->service->options.store, txn, &change, &left);
		++*replaced;
	}
	call->outcome.erased = *replaced;
	*replaced += retired;
	return error;
}
