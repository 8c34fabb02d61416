#include "takeover.h"

#include <inttypes.h>

#include "base/clock.h"
#include "service/core/packs.h"
#include "service/matching/strictness/growth.h"

#define TAKEOVER_CAUSE(name) BIOMATCH__V1__UNCONVERTED_CAUSE__UNCONVERTED_CAUSE_##name

/* A walk through the galleries that have a staged set. It begins as all zeros. */
struct takeover_walk {
	struct gallery_info own, staged;
	int error;
};

static bool takeover_next(struct gallery_snapshot *snapshot, struct takeover_walk *walk)
{
	size_t n = 1;

	while (!walk->error && n) {
		walk->error = gallery_list(snapshot, walk->own.name, &walk->own, 1, &n);
		if (!walk->error && n && gallery_staged(snapshot, &walk->own, &walk->staged))
			return true;
	}
	return false;
}

static char *takeover_copy(struct service_call *call, const char *text)
{
	return arena_strndup(&call->arena, text, strlen(text));
}

static int takeover_add_gallery(struct service_call *call, struct gallery_snapshot *snapshot,
				const struct takeover_walk *at, Biomatch__V1__StagedModel *out)
{
	Biomatch__V1__ModelGallery *to =
		call_message(call, &biomatch__v1__model_gallery__descriptor);
	char **models = call_alloc(call, 2 * sizeof(*models));
	const bool is_whole = at->staged.encounters == at->own.encounters;
	const bool verifies =
		out->decides && out->configured && (is_whole || at->staged.encounters);
	struct growth_handover handover = {0};
	const int error = out->configured ? growth_find_handover(call, snapshot, &at->own,
								 &at->staged, &handover)
					  : 0;
	const bool searches = verifies && handover.searches;

	if (error || !to || !models)
		return error ?: BM_ENOMEM;
	models[0] = out->model;
	models[1] = (char *)(uintptr_t)call->pack->model;
	to->name = takeover_copy(call, at->own.name);
	to->references = at->staged.encounters;
	to->all_references = at->own.encounters;
	to->verified_by = verifies ? models : models + 1;
	to->n_verified_by = verifies && !is_whole ? 2 : 1;
	to->searched_by = searches ? models : models + 1;
	to->n_searched_by = searches && (!is_whole || handover.unsupported) ? 2 : 1;
	to->measured = handover.is_measured;
	if (handover.unsupported)
		to->unsupported_purpose = (char *)(uintptr_t)handover.unsupported->name;
	out->galleries[out->n_galleries++] = to;
	return to->name ? 0 : BM_ENOMEM;
}

int takeover_describe(struct service_call *call, struct gallery_snapshot *snapshot,
		      Biomatch__V1__StagedModel *out)
{
	struct takeover_walk walk = {0};
	size_t n = 0;

	for (; takeover_next(snapshot, &walk); n++) {
		out->all_references += walk.own.encounters;
		out->references += walk.staged.encounters;
	}
	out->pictures_tried = packs_tried_ms(call->service, snapshot) != 0;
	out->galleries = call_alloc(call, (n + 1) * sizeof(*out->galleries));
	if (walk.error || !out->galleries)
		return walk.error ?: BM_ENOMEM;
	for (walk = (struct takeover_walk){0};
	     out->n_galleries < n && takeover_next(snapshot, &walk);) {
		if (policy_has_gallery(call->purpose, walk.own.name))
			walk.error = takeover_add_gallery(call, snapshot, &walk, out);
	}
	return walk.error;
}

static Biomatch__V1__UnconvertedCause takeover_cause(const struct gallery_leftover *one,
						     int64_t tried_ms)
{
	if (!one->encounter.has_image)
		return TAKEOVER_CAUSE(NO_PICTURE);
	if (one->is_damaged)
		return TAKEOVER_CAUSE(DAMAGED);
	return one->encounter.enrolled_ms < tried_ms ? TAKEOVER_CAUSE(UNREADABLE)
						     : TAKEOVER_CAUSE(WAITING);
}

/* The response borrows the page's texts. */
static int takeover_put_page(struct service_call *call, struct gallery_leftovers *page,
			     int64_t tried_ms, Biomatch__V1__GetModelsResponse *out)
{
	out->unconverted = call_alloc(call, (page->n + 1) * sizeof(*out->unconverted));
	out->next_page_token = call_alloc(call, 2 * sizeof(page->from) + 1);
	if (!out->unconverted || !out->next_page_token)
		return BM_ENOMEM;
	if (page->has_more)
		bytes_to_hex(page->from, sizeof(page->from), out->next_page_token);
	for (struct gallery_leftover *one = page->list; one < page->list + page->n; one++) {
		Biomatch__V1__UnconvertedReference *to =
			call_message(call, &biomatch__v1__unconverted_reference__descriptor);

		if (!to)
			return BM_ENOMEM;
		to->subject_id = one->subject;
		to->encounter_id = one->encounter.id;
		to->cause = takeover_cause(one, tried_ms);
		to->subject_covered = one->is_covered;
		to->held = one->is_held;
		out->unconverted[out->n_unconverted++] = to;
	}
	return 0;
}

int takeover_list(struct service_call *call, struct gallery_snapshot *snapshot,
		  Biomatch__V1__GetModelsResponse *out)
{
	const Biomatch__V1__GetModelsRequest *request = CALL_REQUEST(call, GetModels);
	struct gallery_leftovers *page = call_alloc(call, sizeof(*page));
	struct gallery_info own, staged;
	const int error = page ? gallery_find(snapshot, request->unconverted_in, &own) : BM_ENOMEM;

	if (error)
		return call_fail(call, error, error == BM_ENOGALLERY ? "unconverted_in" : NULL,
				 NULL);
	if (*request->page_token &&
	    (strlen(request->page_token) != 2 * sizeof(page->from) ||
	     bytes_from_hex(request->page_token, page->from, sizeof(page->from))))
		return call_fail(call, BM_EINVAL, "page_token", "no response returned this token");
	if (!gallery_staged(snapshot, &own, &staged))
		return BM_ENOTSTAGED;
	if (staged.encounters == own.encounters)
		return 0;
	return gallery_list_leftovers(snapshot, &staged, clock_latest_ms(), page)
		       ?: takeover_put_page(call, page, packs_tried_ms(call->service, snapshot),
					    out);
}

static int takeover_check_gallery(struct service_call *call, struct gallery_snapshot *snapshot,
				  const struct takeover_walk *at)
{
	struct growth_handover handover;
	int error;

	if (at->staged.encounters != at->own.encounters)
		return call_failf(
			call, BM_ECOVERAGE, NULL,
			"the second model lacks %" PRIu64
			" of a gallery's references; list them: biomatch model status --gallery %s",
			at->own.encounters - at->staged.encounters, at->own.name);
	error = growth_find_handover(call, snapshot, &at->own, &at->staged, &handover);
	if (error || !handover.unsupported)
		return error;
	return call_failf(call, BM_ETARGET, NULL,
			  "the second model cannot search for purpose %s yet; wait until the "
			  "daemon has measured gallery %s, or raise target_fpir",
			  handover.unsupported->name, at->own.name);
}

int takeover_check(struct service_call *call, struct db_txn *txn)
{
	struct gallery_snapshot *snapshot =
		gallery_snapshot_of(call->service->options.store, txn, &call->arena);
	struct takeover_walk walk = {0};

	if (!snapshot)
		return BM_ENOMEM;
	/* Before the cut-over, the store refuses the change with its own reason. */
	if (!packs_second_decides(call, snapshot))
		return 0;
	while (takeover_next(snapshot, &walk))
		walk.error = takeover_check_gallery(call, snapshot, &walk);
	return walk.error;
}
