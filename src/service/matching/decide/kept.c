#include "kept.h"

#include "base/clock.h"
#include "base/log.h"
#include "looks.h"
#include "requirements.h"

enum policy_keep kept_with_encounter(const struct service_call *call, const struct probe *probe)
{
	return requirements_stores_probe(call, probe) ? call->purpose->keep_image
						      : POLICY_KEEP_NOTHING;
}

/* Frames that were not looked at have no best one, so the first whole picture stands for them. */
static const struct probe *kept_source(const struct probe *probe)
{
	for (size_t i = 0; !probe->picture.len && i < probe->n_frames; i++) {
		if (probe->frames[i].picture.len && !probe->frames[i].damage)
			return &probe->frames[i];
	}
	return probe;
}

/* If a file is too large for the store, the officer still gets its portrait. */
static enum policy_keep kept_with_case(const struct service_call *call, const struct probe *probe)
{
	const enum policy_keep asked = call->purpose->cases.keep_image;
	const size_t len = kept_source(probe)->picture.len;

	if (!asked || !len)
		return POLICY_KEEP_NOTHING;
	return len > GALLERY_IMAGE_MAX ? POLICY_KEEP_PORTRAIT : asked;
}

unsigned kept_wanted(const struct service_call *call, const struct probe *picture)
{
	const bool may_draw = kept_with_encounter(call, picture) == POLICY_KEEP_PORTRAIT ||
			      kept_with_case(call, picture) == POLICY_KEEP_PORTRAIT;

	return may_draw && call->rpc->operation != POLICY_WALK ? FACE_HOLD : 0;
}

/* `report` has the faces of the probe's source. It is NULL if no picture could be read. */
static int kept_draw(struct service_call *call, struct faceworker *worker, int64_t until_ns,
		     const struct face_report *report, struct probe *probe)
{
	struct face_drawing drawing = {.kind = FACE_DRAW_PORTRAIT};

	if (!report || !report->n_faces)
		return BM_ENOFACE;
	/* The policy allows the whole picture, which is only too large. A portrait hides a face. */
	if (probe->finding == BM_EMANYFACES &&
	    call->purpose->cases.keep_image != POLICY_KEEP_PORTRAIT)
		drawing.kind = FACE_DRAW_DISPLAY;
	drawing.n_faces = report->n_faces;
	memcpy(drawing.faces, report->faces, drawing.n_faces * sizeof(*drawing.faces));
	return faceworker_draw(worker, kept_source(probe)->picture, &drawing, until_ns,
			       &call->arena, &probe->portrait);
}

/* The answer matters more than the case's picture, which gets half of the time that is left. */
static void kept_draw_for_case(struct service_call *call, struct faceworker *worker,
			       const struct face_report *report, struct probe *probe)
{
	const int64_t now_ns = clock_monotonic_ns();
	int error;

	if (kept_with_case(call, probe) != POLICY_KEEP_PORTRAIT || probe->portrait.len)
		return;
	error = kept_draw(call, worker, now_ns + (call->client.deadline_ns - now_ns) / 2, report,
			  probe);
	if (error && error != BM_ENOFACE)
		log_warning("case_without_portrait", "reason=%s", bm_error_text(error));
}

struct probe *kept_document(const struct service_call *call)
{
	struct probe *second = call->request.probes ? call->request.probes->next : NULL;

	return call->rpc->operation == POLICY_ENROL && second && second->role == PROBE_GIVEN
		       ? second
		       : NULL;
}

/* A write opens its case in the writer, where it is too late to draw. */
int kept_draw_for_write(struct service_call *call, struct faceworker *worker, struct probe *probe)
{
	if (!requirements_stores(call) || probe->finding)
		return 0;
	if (kept_with_encounter(call, probe) == POLICY_KEEP_PORTRAIT)
		return kept_draw(call, worker, call->client.deadline_ns, kept_source(probe)->report,
				 probe);
	if (requirements_stores_probe(call, probe))
		kept_draw_for_case(call, worker, kept_source(probe)->report, probe);
	return 0;
}

void kept_draw_document(struct service_call *call, struct faceworker *worker)
{
	struct probe *document = kept_document(call);

	if (document && !document->finding)
		kept_draw_for_case(call, worker, kept_source(document)->report, document);
}

static bool kept_is_unseen(const struct probe *probe)
{
	return !kept_source(probe)->report && kept_source(probe)->picture.len;
}

/*
 * A capture without attempts is not compared, but its case has to know the face. Returns the report
 * of the first picture that is not damaged, or NULL.
 */
static const struct face_report *kept_glimpse(struct service_call *call, struct faceworker *worker,
					      struct probe *probe)
{
	struct probe *pictures = probe->n_frames ? probe->frames : probe;
	const int64_t now_ns = clock_monotonic_ns();
	const int64_t until_ns = now_ns + (call->client.deadline_ns - now_ns) / 2;
	struct probe seen = {.report = call_alloc(call, sizeof(*seen.report))};

	for (size_t i = 0; seen.report && i < (probe->n_frames ?: 1); i++) {
		struct probe *source = &pictures[i];
		int error;

		if (!source->picture.len)
			continue;
		error = faceworker_run_in(worker, source->picture.data, source->picture.len,
					  kept_wanted(call, source), source->region, until_ns,
					  seen.report);
		if (!error)
			probe->glimpse = probe_face(call->pack, &seen);
		source->damage = looks_damage(error);
		if (!source->damage)
			return error ? NULL : seen.report;
	}
	return NULL;
}

static void kept_draw_probe_for_case(struct service_call *call, struct faceworker *worker,
				     struct probe *probe)
{
	const struct face_report *report = kept_is_unseen(probe) ? kept_glimpse(call, worker, probe)
								 : kept_source(probe)->report;

	kept_draw_for_case(call, worker, report, probe);
}

/* The second of two probes was read last, so the worker may still hold its picture. */
static void kept_draw_all_for_case(struct service_call *call, struct faceworker *worker)
{
	struct probe *first = call->request.probes;

	for (struct probe *probe = first->next; probe; probe = probe->next)
		kept_draw_probe_for_case(call, worker, probe);
	kept_draw_probe_for_case(call, worker, first);
}

void kept_ask_for_case(struct service_call *call)
{
	for (const struct probe *probe = call->request.probes; probe; probe = probe->next) {
		if ((kept_with_case(call, probe) == POLICY_KEEP_PORTRAIT && !probe->portrait.len) ||
		    kept_is_unseen(probe))
			call->draw = kept_draw_all_for_case;
	}
}

static struct bytes kept_bytes(const struct probe *probe, enum policy_keep keep)
{
	if (keep == POLICY_KEEP_NOTHING)
		return (struct bytes){0};
	return keep == POLICY_KEEP_PORTRAIT ? probe->portrait : kept_source(probe)->picture;
}

struct bytes kept_for_encounter(const struct service_call *call, const struct probe *probe)
{
	return kept_bytes(probe, kept_with_encounter(call, probe));
}

struct bytes kept_for_case(const struct service_call *call, const struct probe *probe)
{
	return probe ? kept_bytes(probe, kept_with_case(call, probe)) : (struct bytes){0};
}

int kept_display(struct service_call *call, struct faceworker *worker, ProtobufCBinaryData *picture)
{
	const struct face_drawing drawing = {.kind = FACE_DRAW_DISPLAY};
	struct bytes jpeg;
	int error = faceworker_draw(worker, (struct bytes){picture->data, picture->len}, &drawing,
				    call->client.deadline_ns, &call->arena, &jpeg);

	if (!error)
		*picture = (ProtobufCBinaryData){jpeg.len, (uint8_t *)(uintptr_t)jpeg.data};
	return error;
}
