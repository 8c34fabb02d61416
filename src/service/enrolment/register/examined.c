#include "examined.h"

#include <stddef.h>

#include "face/pack/pack.h"
#include "service/matching/decide/probe.h"

/* A report is sealed without its two large arrays. This much comes before and after them. */
#define EXAMINED_FRONT offsetof(struct face_report, embedding)
#define EXAMINED_BACK  (sizeof(struct face_report) - offsetof(struct face_report, pixels))

/* The template follows, and then those parts of the report if the file is a picture. */
struct examined_head {
	uint8_t hash[AUDIT_HASH_LEN];
	struct face_region region;
	uint32_t wanted, has_face;
	float recognisability;
};

/* Another model, or a build whose reports have another layout, cannot open the bytes. */
struct examined_context {
	char name[8];
	uint8_t digest[PACK_SHA256_LEN];
	uint32_t front, back;
};

bool examined_is_allowed(const struct service_call *call)
{
	return call->purpose->pictures == POLICY_PICTURES_FILES && !call->purpose->rehearsal;
}

int examined_allow(struct service_call *call, const char *field)
{
	return examined_is_allowed(call)
		       ? 0
		       : call_fail(call, BM_EDENIED, field,
				   "only a purpose with pictures: files imports, and no rehearsal");
}

static struct examined_context examined_make_context(const struct service_call *call)
{
	struct examined_context context = {"examine", {0}, EXAMINED_FRONT, EXAMINED_BACK};

	memcpy(context.digest, call->pack->digest, PACK_SHA256_LEN);
	return context;
}

static size_t examined_length(const struct service_call *call, bool is_picture)
{
	return sizeof(struct examined_head) + call->pack->dim * sizeof(float) +
	       (is_picture ? EXAMINED_FRONT + EXAMINED_BACK : 0);
}

int examined_seal(struct service_call *call, const struct probe *probe, ProtobufCBinaryData *out)
{
	const struct examined_context context = examined_make_context(call);
	const struct face_report *report = probe->report;
	const float *embedding = report ? report->embedding : probe->embedding;
	const size_t len = examined_length(call, report);
	struct examined_head *head = call_alloc(call, len);

	*out = (ProtobufCBinaryData){len + KEYS_SEAL_OVERHEAD,
				     call_alloc(call, len + KEYS_SEAL_OVERHEAD)};
	if (!head || !out->data)
		return BM_ENOMEM;
	*head = (struct examined_head){.region = probe->region,
				       .wanted = probe->wanted,
				       .has_face = probe->embedding != NULL,
				       .recognisability = probe->recognisability};
	memcpy(head->hash, probe->hash, AUDIT_HASH_LEN);
	if (embedding)
		memcpy(head + 1, embedding, call->pack->dim * sizeof(float));
	if (report) {
		uint8_t *parts = (uint8_t *)head + examined_length(call, false);

		memcpy(parts, report, EXAMINED_FRONT);
		memcpy(parts + EXAMINED_FRONT,
		       (const uint8_t *)report + offsetof(struct face_report, pixels),
		       EXAMINED_BACK);
	}
	return keys_seal(call->service->options.keys, KEYS_TEMPLATE,
			 (struct bytes){(const uint8_t *)&context, sizeof(context)},
			 (struct bytes){(const uint8_t *)head, len}, out->data);
}

/* *parts is NULL if the file is a template. */
static int examined_open(struct service_call *call, ProtobufCBinaryData sealed,
			 struct examined_head **head, const uint8_t **parts)
{
	const struct examined_context context = examined_make_context(call);
	const bool is_picture = sealed.len == examined_length(call, true) + KEYS_SEAL_OVERHEAD;

	if (sealed.len != examined_length(call, is_picture) + KEYS_SEAL_OVERHEAD)
		return BM_ETEMPLATE;
	*head = call_alloc(call, examined_length(call, is_picture));
	if (!*head)
		return BM_ENOMEM;
	*parts = is_picture ? (const uint8_t *)*head + examined_length(call, false) : NULL;
	return keys_unseal(call->service->options.keys, KEYS_TEMPLATE,
			   (struct bytes){(const uint8_t *)&context, sizeof(context)},
			   (struct bytes){sealed.data, sealed.len}, (uint8_t *)*head);
}

int examined_open_face(struct service_call *call, ProtobufCBinaryData sealed,
		       struct copies_face *out)
{
	const size_t thumbnail_at = EXAMINED_FRONT + offsetof(struct face_report, thumbnail) -
				    offsetof(struct face_report, pixels);
	struct examined_head *head;
	const uint8_t *parts;
	const int error = examined_open(call, sealed, &head, &parts);

	if (!error)
		*out = (struct copies_face){head->has_face ? (const float *)(head + 1) : NULL,
					    head->recognisability,
					    parts ? parts + thumbnail_at : NULL};
	return error;
}

static bool examined_fits(const struct examined_head *head, const struct probe *probe)
{
	const struct face_region *a = &head->region, *b = &probe->region;

	/* The features are not sealed. */
	return !memcmp(head->hash, probe->hash, AUDIT_HASH_LEN) &&
	       head->wanted == ((probe->wanted & ~FACE_HOLD) | FACE_THUMBNAIL) &&
	       !(probe->wanted & FACE_FEATURES) && a->left == b->left && a->top == b->top &&
	       a->right == b->right && a->bottom == b->bottom;
}

int examined_reuse(struct service_call *call, ProtobufCBinaryData sealed, struct probe *probe)
{
	struct examined_head *head;
	struct face_report *report;
	const uint8_t *parts;
	int error;

	if (!probe->picture.len)
		return 0;
	error = probe_hash(call, probe) ?: examined_open(call, sealed, &head, &parts);
	if (error || !parts || !examined_fits(head, probe))
		return error == BM_ETEMPLATE ? 0 : error;
	report = call_alloc(call, sizeof(*report));
	if (!report)
		return BM_ENOMEM;
	memcpy(report, parts, EXAMINED_FRONT);
	memcpy(report->embedding, head + 1, call->pack->dim * sizeof(float));
	memcpy((uint8_t *)report + offsetof(struct face_report, pixels), parts + EXAMINED_FRONT,
	       EXAMINED_BACK);
	probe->examined = report;
	return 0;
}
