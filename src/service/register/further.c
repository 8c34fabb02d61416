#include "further.h"

#include "base/clock.h"
#include "service/core/feature.h"

_Static_assert(GALLERY_MAX_ENCOUNTERS <= 64, "a bit for each encounter");

/* Faces that are compared. Those that are known to be the subject's come first. */
struct lineup {
	const struct pack *pack;
	struct lineup_face {
		const float *template;
		float recognisability;
		size_t place; /* among the encounters of its subject */
	} faces[2 * GALLERY_MAX_ENCOUNTERS];
	size_t n, n_known;
};

/* Adds the references in use: all, or only one, or all except one. */
static void lineup_add(struct lineup *lineup, const struct gallery_faces *from, const char *only,
		       const char *except)
{
	const int64_t now_ms = clock_wall_ms();

	for (size_t i = 0; i < from->n; i++) {
		const struct gallery_encounter *e = &from->encounters[i];

		if (e->inactive || e->expires_ms <= now_ms || (only && strcmp(only, e->id) != 0) ||
		    (except && !strcmp(except, e->id)))
			continue;
		lineup->faces[lineup->n++] = (struct lineup_face){
			from->templates + i * lineup->pack->dim, e->recognisability, i};
	}
}

static bool lineup_links(const struct pack *pack, const struct lineup_face *a,
			 const struct lineup_face *b)
{
	const float margin = pack_margin(pack, a->recognisability, b->recognisability);

	return pack_score(pack, a->template, b->template, margin) >= pack->band_stranger;
}

/* Makes every face known that a chain of links leads to. Each pair is compared once at most. */
static void lineup_follow_links(struct lineup *lineup)
{
	struct lineup_face *faces = lineup->faces;

	for (size_t known = 0; known < lineup->n_known; known++) {
		for (size_t i = lineup->n_known; i < lineup->n; i++) {
			const struct lineup_face face = faces[i];

			if (!lineup_links(lineup->pack, &faces[known], &face))
				continue;
			faces[i] = faces[lineup->n_known];
			faces[lineup->n_known++] = face;
		}
	}
}

uint64_t further_differing(const struct gallery_faces *faces)
{
	struct lineup lineup = {.pack = faces->pack, .n_known = 1};
	uint64_t differing = 0;

	if (!faces->pack)
		return 0;
	lineup_add(&lineup, faces, NULL, NULL);
	lineup_follow_links(&lineup);
	for (size_t i = lineup.n_known; i < lineup.n; i++)
		differing |= UINT64_C(1) << lineup.faces[i].place;
	return differing;
}

static bool further_differs(const struct further *further)
{
	struct lineup lineup = {.pack = further->has->pack};

	lineup_add(&lineup, further->has, NULL, further->replaces);
	if (!lineup.n)
		lineup_add(&lineup, further->has, NULL, NULL);
	lineup.n_known = lineup.n;
	if (further->probe)
		lineup.faces[lineup.n++] = (struct lineup_face){further->probe->embedding,
								further->probe->recognisability, 0};
	else
		lineup_add(&lineup, further->from, further->encounter, NULL);
	lineup_follow_links(&lineup);
	return lineup.n_known && lineup.n_known < lineup.n;
}

/* Takes a part into a digest. */
static int further_digest_add(const struct service_call *call, struct bytes part,
			      uint8_t digest[KEYS_PSEUDONYM_LEN])
{
	uint8_t before[KEYS_PSEUDONYM_LEN];
	const struct bytes parts[] = {{before, sizeof(before)}, part};

	memcpy(before, digest, sizeof(before));
	return keys_pseudonym(call->service->options.keys, KEYS_REQUEST, parts, 2, digest);
}

static int further_digest_probe(const struct service_call *call, const struct probe *probe,
				uint8_t digest[KEYS_PSEUDONYM_LEN])
{
	int error = 0;

	for (size_t i = 0; !error && i < probe->n_frames; i++)
		error = further_digest_probe(call, &probe->frames[i], digest);
	if (error || probe->n_frames || !probe->hash)
		return error;
	return further_digest_add(call, (struct bytes){probe->hash, AUDIT_HASH_LEN}, digest);
}

/* An encounter whose picture is replaced gets another time of enrolment. */
static int further_digest_stored(const struct service_call *call, const struct further *further,
				 uint8_t digest[KEYS_PSEUDONYM_LEN])
{
	int error = further_digest_add(call, bytes_of_text(further->from->subject), digest);

	for (size_t i = 0; !error && i < further->from->n; i++) {
		const struct gallery_encounter *e = &further->from->encounters[i];
		const struct bytes enrolled = {(const uint8_t *)&e->enrolled_ms,
					       sizeof(e->enrolled_ms)};

		if (further->encounter && strcmp(further->encounter, e->id) != 0)
			continue;
		error = further_digest_add(call, bytes_of_text(e->id), digest);
		if (!error)
			error = further_digest_add(call, enrolled, digest);
	}
	return error;
}

/* Names the face and who is to get it: an officer's finding is for these and no others. */
static int further_digest(const struct service_call *call, const struct further *further,
			  uint8_t digest[KEYS_PSEUDONYM_LEN])
{
	int error = further_digest_add(call, bytes_of_text(further->has->subject), digest);

	if (error)
		return error;
	return further->probe ? further_digest_probe(call, further->probe, digest)
			      : further_digest_stored(call, further, digest);
}

static int further_refer(struct service_call *call, struct db_txn *txn,
			 const struct further *further)
{
	const struct gallery_faces *has = further->has, *from = further->from;
	Biomatch__V1__Candidate source = BIOMATCH__V1__CANDIDATE__INIT, *sources = &source;
	uint8_t *digest = call_alloc(call, KEYS_PSEUDONYM_LEN);
	char *case_id = NULL;
	const struct referral referral = {.kind = POLICY_CASE_FACES_DIFFER,
					  .probe = further->probe,
					  .candidates = &sources,
					  .n_candidates =
						  from && strcmp(from->subject, has->subject) != 0,
					  .moved = further->encounter,
					  .case_id = &case_id,
					  .gallery = has->gallery,
					  .subject = has->subject};
	const struct bytes face = {digest, KEYS_PSEUDONYM_LEN};
	bool is_same = false;
	int error = digest ? further_digest(call, further, digest) : BM_ENOMEM;

	if (from)
		source.subject_id = (char *)(uintptr_t)from->subject;
	if (!error)
		error = FEATURES_ASK(call->service, face_refers, call, txn, &referral, face,
				     &is_same);
	if (error || is_same)
		return error;
	if (!case_id)
		return BM_EFACESDIFFER;
	if (further->case_id)
		*further->case_id = case_id;
	return call_failf(call, BM_EFACESDIFFER, NULL, "case %s", case_id);
}

int further_check(struct service_call *call, struct db_txn *txn, const struct further *further)
{
	const struct gallery_faces *has = further->has;

	/* The store refuses templates of different models. */
	if (!has->pack || has->pack != (further->probe ? call->pack : further->from->pack) ||
	    !further_differs(further))
		return 0;
	call->outcome.reason = BM_EFACESDIFFER;
	if (call->purpose->refers_other_face)
		return further_refer(call, txn, further);
	*further->differs = true;
	return 0;
}

int further_load(struct service_call *call, struct db_txn *txn, const char *gallery,
		 const char *subject, struct gallery_faces *out)
{
	return gallery_faces(call->service->options.store, txn, gallery, subject, &call->arena,
			     out);
}
