/* The RPCs that create, describe, list and delete galleries, rotate keys and set rules for ids. */
#include <inttypes.h>

#include "base/clock.h"
#include "base/names.h"
#include "base/text/id_form.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "service/core/allow.h"
#include "service/core/times.h"
#include "service/matching/decide/match.h"
#include "service/matching/decide/small_gallery.h"
#include "service/matching/standing/erasure.h"
#include "service/matching/strictness/calibration.h"
#include "service/matching/strictness/measurement.h"
#include "service/matching/strictness/populations.h"
#include "service/replication/notices/prepared.h"

#define PAGE_DEFAULT 100
#define PAGE_MAX     1000
/* No count of pictures is stored, and those of a nation may have to be read from the disk. */
#define GALLERIES_COUNTING_NS (2 * CLOCK_NS_PER_SEC)

_Static_assert((int)ID_RULE_UPPER == (int)BIOMATCH__V1__LETTER_CASE__LETTER_CASE_UPPER &&
		       (int)ID_RULE_LOWER == (int)BIOMATCH__V1__LETTER_CASE__LETTER_CASE_LOWER,
	       "a letter case has one number");

static int galleries_check_name(struct service_call *call, const char *field, const char *name)
{
	int error = call_check_text(call, field, name, 1, GALLERY_NAME_MAX);

	if (error)
		return error;
	return name_is_of_gallery(name) ? 0
					: call_fail(call, BM_EINVAL, field, NAME_OF_GALLERY_RULE);
}

static Biomatch__V1__IdRule *galleries_rule_to_wire(struct service_call *call,
						    const struct id_rule *from)
{
	Biomatch__V1__IdRule *to = call_message(call, &biomatch__v1__id_rule__descriptor);

	if (!to)
		return NULL;
	to->pattern = arena_strndup(&call->arena, from->pattern, strlen(from->pattern));
	to->ignored = arena_strndup(&call->arena, from->ignored, strlen(from->ignored));
	to->letter_case = (Biomatch__V1__LetterCase)from->letter_case;
	return to->pattern && to->ignored ? to : NULL;
}

static Biomatch__V1__Gallery *galleries_to_wire(struct service_call *call,
						const struct gallery_info *from)
{
	Biomatch__V1__Gallery *to = call_message(call, &biomatch__v1__gallery__descriptor);
	const char *model;

	if (!to)
		return NULL;
	model = model_of_gallery(call, from);
	to->name = arena_strndup(&call->arena, from->name, strlen(from->name));
	to->model = arena_strndup(&call->arena, model, strlen(model));
	to->created_at = time_to_wire(call, from->created_ms);
	to->dimension = from->dim;
	to->subjects = from->subjects;
	to->encounters = from->encounters;
	to->held_subjects = from->held;
	to->segments = from->segments;
	to->tail_rows = from->tail_rows;
	to->key_generation = from->key_generation + 1;
	if (id_rule_is_set(&from->id_rule)) {
		to->id_rule = galleries_rule_to_wire(call, &from->id_rule);
		if (!to->id_rule)
			return NULL;
	}
	return to->name && to->model && to->created_at ? to : NULL;
}

/* Describes a gallery, with the progress of its move to another key or layout. */
static int galleries_report(struct service_call *call, struct gallery_snapshot *snapshot,
			    const struct gallery_info *from, Biomatch__V1__Gallery **out)
{
	int error;

	*out = galleries_to_wire(call, from);
	if (!*out)
		return BM_ENOMEM;
	error = gallery_references_to_reencode(snapshot, from, &(*out)->references_to_reencode);
	return error ? error
		     : gallery_rows_to_convert(snapshot, from, &(*out)->templates_to_convert);
}

/* The prepare stage of an RPC about one gallery. */
static int gallery_prepare(struct service_call *call)
{
	const char *name = call_text(call, "name"), *request_id = call_text(call, "request_id");
	int error = galleries_check_name(call, "name", name);

	if (!error)
		error = call_allow(call, call_text(call, "purpose"), name);
	return error || !request_id ? error : call_check_request_id(call, request_id);
}

static int galleries_change(struct service_call *call, struct db_txn *txn,
			    enum gallery_change_kind kind, struct gallery_info *changed)
{
	const struct gallery_change change = {
		.kind = kind,
		.gallery = call->request.galleries[0],
		.now_ms = clock_wall_ms(),
	};
	struct gallery_outcome made = {0};
	int error = gallery_apply(call->service->options.store, txn, &change, &made);

	*changed = made.gallery;
	return error;
}

/* The same for one that brings a rule for ids, which becomes the call's state. */
static int gallery_prepare_rule(struct service_call *call)
{
	const Biomatch__V1__IdRule *const *from = call_field(call->request.message, "id_rule");
	char text[ID_RULE_FAULT_LEN];
	const char *fault;
	int error = gallery_prepare(call);

	if (error || !*from)
		return error;
	fault = id_rule_init(call->state, (*from)->pattern, (*from)->letter_case, (*from)->ignored,
			     text);
	return fault ? call_failf(call, BM_EINVAL, "id_rule", "%s", fault) : 0;
}

static int galleries_set_rule(struct service_call *call, struct db_txn *txn,
			      struct gallery_info *changed)
{
	const struct gallery_change change = {
		.kind = GALLERY_SET_ID_RULE,
		.gallery = call->request.galleries[0],
		.image = {call->state, sizeof(struct id_rule)},
		.now_ms = clock_wall_ms(),
	};
	struct gallery_outcome made = {0};
	int error = gallery_apply(call->service->options.store, txn, &change, &made);

	*changed = made.gallery;
	return error;
}

static int set_id_rule(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__SetIdRuleResponse *out =
		call_message(call, &biomatch__v1__set_id_rule_response__descriptor);
	struct gallery_info changed;
	int error = out ? galleries_set_rule(call, txn, &changed) : BM_ENOMEM;

	if (error)
		return error;
	out->gallery = galleries_to_wire(call, &changed);
	outcome->response = &out->base;
	return out->gallery ? 0 : BM_ENOMEM;
}

const struct rpc set_id_rule_rpc = {
	RPC_OF(AdminService, SetIdRule),
	.operation = POLICY_ADMIN,
	.audit = true,
	.state_size = sizeof(struct id_rule),
	.prepare = gallery_prepare_rule,
	.apply = set_id_rule,
	.shared = true,
};

static int create_gallery(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__CreateGalleryResponse *out =
		call_message(call, &biomatch__v1__create_gallery_response__descriptor);
	struct gallery_info created;
	int error = out ? galleries_change(call, txn, GALLERY_CREATE, &created) : BM_ENOMEM;

	if (!error && id_rule_is_set(call->state))
		error = galleries_set_rule(call, txn, &created);
	if (error)
		return error;
	out->gallery = galleries_to_wire(call, &created);
	outcome->response = &out->base;
	return out->gallery ? 0 : BM_ENOMEM;
}

const struct rpc create_gallery_rpc = {
	RPC_OF(AdminService, CreateGallery),
	.operation = POLICY_ADMIN,
	.audit = true,
	.state_size = sizeof(struct id_rule),
	.prepare = gallery_prepare_rule,
	.apply = create_gallery,
	.shared = true,
};

/* Deleting subjects with the gallery needs the operation for deleting subjects, too. */
static int delete_gallery_prepare(struct service_call *call)
{
	const Biomatch__V1__DeleteGalleryRequest *request = CALL_REQUEST(call, DeleteGallery);
	int error = gallery_prepare(call);

	if (error || !request->subjects)
		return error;
	return allow_operation(call, POLICY_DELETE, request->name);
}

/* The stated number may be off by 1 %, since enrolments and expiry go on. */
static int delete_gallery_with_subjects(struct service_call *call, struct db_txn *txn,
					uint64_t stated, struct gallery_info *gallery)
{
	const uint64_t n = gallery->subjects;
	int error;

	if ((stated > n ? stated - n : n - stated) > n / 100)
		return call_failf(
			call, BM_ENOTEMPTY, stated ? "subjects" : NULL,
			"to delete them with it, confirm their number: --subjects=%" PRIu64, n);
	error = galleries_change(call, txn, GALLERY_DROP_ALL, gallery);
	if (error == BM_EHELD)
		return call_fail(call, error, NULL,
				 "a subject of this gallery, or of one of its cases, is held");
	return error;
}

static int delete_gallery(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const Biomatch__V1__DeleteGalleryRequest *request = CALL_REQUEST(call, DeleteGallery);
	Biomatch__V1__DeleteGalleryResponse *out =
		call_message(call, &biomatch__v1__delete_gallery_response__descriptor);
	struct gallery_info gallery;
	int error = out ? gallery_find_in(txn, request->name, &gallery) : BM_ENOMEM;

	if (!error)
		error = erasure_check_gallery(call, txn, &gallery);
	if (error)
		return error;
	/* Every version can follow the deletion of an empty gallery. */
	error = gallery.subjects
			? delete_gallery_with_subjects(call, txn, request->subjects, &gallery)
			: galleries_change(call, txn, GALLERY_DROP, &gallery);
	if (error)
		return error;
	out->subjects = gallery.subjects;
	out->encounters = gallery.encounters;
	outcome->erased =
		gallery.encounters < UINT32_MAX ? (uint32_t)gallery.encounters : UINT32_MAX;
	outcome->response = &out->base;
	return 0;
}

const struct rpc delete_gallery_rpc = {
	RPC_OF(AdminService, DeleteGallery),
	.operation = POLICY_ADMIN,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.prepare = delete_gallery_prepare,
	.apply = delete_gallery,
	.shared = true,
};

static int rotate_gallery_read(struct service_call *call, struct outcome *outcome)
{
	(void)outcome;
	prepared_ask(call, NULL, call->state);
	return 0;
}

static int rotate_gallery(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__RotateGalleryResponse *out =
		call_message(call, &biomatch__v1__rotate_gallery_response__descriptor);
	struct gallery_info rotated;
	int error = out ? galleries_change(call, txn, GALLERY_ROTATE, &rotated) : BM_ENOMEM;

	if (!error)
		error = prepared_check(call, call->state);
	if (error)
		return error;
	out->gallery = galleries_to_wire(call, &rotated);
	outcome->response = &out->base;
	if (!out->gallery)
		return BM_ENOMEM;
	out->gallery->references_to_reencode = rotated.encounters;
	return 0;
}

const struct rpc rotate_gallery_rpc = {
	RPC_OF(AdminService, RotateGallery),
	.operation = POLICY_ADMIN,
	.state_size = sizeof(struct prepared),
	.audit = true,
	.prepare = gallery_prepare,
	.read = rotate_gallery_read,
	.read_pool = notices_pool,
	.apply = rotate_gallery,
	.shared = true,
};

/* What was measured on it, if anything was. */
static int galleries_report_calibration(struct service_call *call, const struct gallery_info *info,
					Biomatch__V1__GalleryCalibration **out)
{
	Biomatch__Node__V1__Measurement *measurement;
	int error = measurement_read(call->service, info, &call->arena, &measurement);

	return error || !measurement ? error : calibration_to_wire(call, measurement, out);
}

static int galleries_report_images(struct gallery_snapshot *snapshot,
				   const struct gallery_info *info,
				   Biomatch__V1__GetGalleryResponse *out)
{
	uint64_t images;
	const int error = gallery_count_images(
		snapshot, info, clock_monotonic_ns() + GALLERIES_COUNTING_NS, &images);

	/* The rest of the answer is needed most if the store is damaged. */
	out->images_uncounted = error == BM_EDEADLINE || error == BM_ECORRUPT;
	if (!error && images < info->encounters)
		out->references_without_image = info->encounters - images;
	return out->images_uncounted ? 0 : error;
}

static int get_gallery(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__GetGalleryRequest *request = CALL_REQUEST(call, GetGallery);
	Biomatch__V1__GetGalleryResponse *out =
		call_message(call, &biomatch__v1__get_gallery_response__descriptor);
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	int error;

	if (!out)
		return BM_ENOMEM;
	error = gallery_snapshot_open(call->service->options.store, &snapshot);
	if (error)
		return error;
	error = gallery_find(snapshot, request->name, &info);
	if (!error)
		error = galleries_report(call, snapshot, &info, &out->gallery)
				?: galleries_report_images(snapshot, &info, out);
	gallery_snapshot_close(snapshot);
	if (!error)
		error = galleries_report_calibration(call, &info, &out->calibration);
	if (!error)
		error = populations_report(call, &info, out);
	if (error)
		return call_fail(call, error, error == BM_ENOGALLERY ? "name" : NULL, NULL);
	out->small_gallery =
		small_gallery_is(&(struct terms){.service = call->service}, info.name, call->pack);
	outcome->response = &out->base;
	return 0;
}

const struct rpc get_gallery_rpc = {
	RPC_OF(AdminService, GetGallery), .operation = POLICY_ADMIN, .audit = true,
	.prepare = gallery_prepare,       .read = get_gallery,
};

static int list_galleries_prepare(struct service_call *call)
{
	const Biomatch__V1__ListGalleriesRequest *request = CALL_REQUEST(call, ListGalleries);
	int error = call_check_text(call, "page_token", request->page_token, 0, GALLERY_NAME_MAX);

	if (!error && request->page_size > PAGE_MAX)
		error = call_failf(call, BM_EINVAL, "page_size", "at most %d galleries a page",
				   PAGE_MAX);
	if (!error)
		error = call_allow(call, request->purpose, NULL);
	return error ? error : call_may_read(call);
}

/* The galleries behind a name that the purpose may touch, until there are max or no more. */
static int list_galleries_page(struct service_call *call, struct gallery_snapshot *snapshot,
			       const char *after, size_t max,
			       Biomatch__V1__ListGalleriesResponse *out)
{
	struct gallery_info *page = call_alloc(call, max * sizeof(*page));
	size_t n = max;
	int error = 0;

	out->galleries = call_alloc(call, max * sizeof(*out->galleries));
	if (!page || !out->galleries)
		return BM_ENOMEM;
	while (!error && n == max && out->n_galleries < max) {
		error = gallery_list(snapshot, after, page, max, &n);
		for (size_t i = 0; !error && i < n && out->n_galleries < max; i++) {
			if (!policy_has_gallery(call->purpose, page[i].name))
				continue;
			error = galleries_report(call, snapshot, &page[i],
						 &out->galleries[out->n_galleries]);
			out->n_galleries += !error;
		}
		if (!error && n)
			after = arena_strndup(&call->arena, page[n - 1].name,
					      strlen(page[n - 1].name));
		if (!after)
			error = BM_ENOMEM;
	}
	return error;
}

/* The page token is the last name of the page before. */
static int list_galleries(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__ListGalleriesRequest *request = CALL_REQUEST(call, ListGalleries);
	Biomatch__V1__ListGalleriesResponse *out =
		call_message(call, &biomatch__v1__list_galleries_response__descriptor);
	size_t max = request->page_size ? request->page_size : PAGE_DEFAULT;
	struct gallery_snapshot *snapshot;
	int error;

	if (!out)
		return BM_ENOMEM;
	error = gallery_snapshot_open(call->service->options.store, &snapshot);
	if (error)
		return error;
	error = list_galleries_page(call, snapshot, request->page_token, max, out);
	gallery_snapshot_close(snapshot);
	if (error)
		return error;
	if (out->n_galleries == max)
		out->next_page_token = out->galleries[max - 1]->name;
	outcome->response = &out->base;
	outcome->listed = out->n_galleries;
	return 0;
}

const struct rpc list_galleries_rpc = {
	RPC_OF(AdminService, ListGalleries), .operation = POLICY_ADMIN, .audit = true,
	.prepare = list_galleries_prepare,   .read = list_galleries,
};
