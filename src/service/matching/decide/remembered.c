#include "remembered.h"

#include <stdio.h>

#include "claim.h"
#include "policy/galleries.h"
#include "probe.h"
#include "service/core/items.h"
#include "small_gallery.h"

int remembered_views(struct service_call *call, const struct probe *probe,
		     Biomatch__Node__V1__ModelFace ***out, size_t *n)
{
	const struct model_view views[PROBE_VIEWS] = {probe_face(call->pack, probe), probe->second};

	*n = 0;
	*out = call_alloc(call, PROBE_VIEWS * sizeof(**out));
	for (size_t i = 0; *out && i < PROBE_VIEWS && views[i].embedding; i++) {
		Biomatch__Node__V1__ModelFace *to =
			call_message(call, &biomatch__node__v1__model_face__descriptor);

		if (!to)
			return BM_ENOMEM;
		to->digest = (ProtobufCBinaryData){PACK_SHA256_LEN,
						   (uint8_t *)(uintptr_t)views[i].pack->digest};
		to->embedding = (ProtobufCBinaryData){views[i].pack->dim * sizeof(float),
						      (uint8_t *)(uintptr_t)views[i].embedding};
		to->recognisability = views[i].recognisability;
		(*out)[(*n)++] = to;
	}
	return *out ? 0 : BM_ENOMEM;
}

void remembered_note_liveness(const struct service_call *call, const struct probe *probe,
			      Biomatch__Node__V1__RememberedFace *face)
{
	if (!probe || probe->liveness.result < LIVENESS_LIVE || probe->liveness.by_camera)
		return;
	face->liveness_score = probe->liveness.score;
	face->liveness_networks = (char *)(uintptr_t)call->pack->liveness_id;
}

int remembered_view(struct service_call *call, Biomatch__Node__V1__ModelFace *const *views,
		    size_t n, const struct pack *pack, struct model_view *out)
{
	*out = (struct model_view){0};
	for (size_t i = 0; pack && i < n; i++) {
		const ProtobufCBinaryData digest = views[i]->digest, from = views[i]->embedding;
		float *embedding;

		if (digest.len != PACK_SHA256_LEN || from.len != pack->dim * sizeof(float) ||
		    memcmp(digest.data, pack->digest, digest.len) != 0)
			continue;
		embedding = call_alloc(call, from.len);
		if (!embedding)
			return BM_ENOMEM;
		*out = (struct model_view){pack, memcpy(embedding, from.data, from.len),
					   views[i]->recognisability};
	}
	return 0;
}

int remembered_read(struct service_call *call, struct db_txn *txn, const char *prefix,
		    const char *rest, Biomatch__Node__V1__RememberedFace **out)
{
	char name[ITEM_NAME_LEN];
	ProtobufCMessage *message;
	int error;

	snprintf(name, sizeof(name), "%s%s", prefix, rest);
	error = items_get(call->service, txn, name,
			  &biomatch__node__v1__remembered_face__descriptor, &call->arena, &message);
	*out = error ? NULL : (Biomatch__Node__V1__RememberedFace *)message;
	return error == BM_ECORRUPT ? txn->error : error;
}

static enum remembered_likeness remembered_judge(const struct service_call *call,
						 const struct model_view *now,
						 const struct model_view *before,
						 enum remembered_effect effect)
{
	struct policy_purpose rules = policy_admission(call->policy->policy, call->purpose,
						       call->request.galleries[0] ?: "");
	struct terms terms = terms_of_call(call);
	struct judgement judged;
	struct strictness how;

	rules.refer_fmr = 0;
	terms.purpose = &rules;
	terms.frames = 1;
	if (!now->embedding || !before->embedding ||
	    strictness_of_comparison(&terms, call->pack, 1, &how))
		return REMEMBERED_UNKNOWN;
	if (effect == REMEMBERED_ADMITS)
		small_gallery_guard_comparison(&terms, NULL, &how);
	judged = claim_compare_faces(now, before, &terms, &how);
	if (judged.finding)
		return REMEMBERED_UNKNOWN;
	return judged.score >= judged.threshold ? REMEMBERED_SAME : REMEMBERED_OTHER;
}

int remembered_compare(struct service_call *call, struct db_txn *txn, const char *prefix,
		       const char *rest, const struct probe *probe, enum remembered_effect effect,
		       enum remembered_likeness *out)
{
	Biomatch__Node__V1__RememberedFace *face = NULL;
	struct model_view now, before;
	int error = probe ? remembered_read(call, txn, prefix, rest, &face) : 0;

	*out = REMEMBERED_UNKNOWN;
	if (error || !face)
		return error;
	now = probe_face(call->pack, probe);
	error = remembered_view(call, face->views, face->n_views, call->pack, &before);
	if (!error)
		*out = remembered_judge(call, &now, &before, effect);
	return error;
}
