#include "probing.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"

#define PROBING_ARENA ((size_t)16 << 20)
/* Strangers that a search lists: the best may be the person under other names. */
#define PROBING_STRANGERS 8

struct probing_batch {
	struct arena arena;
	struct gallery_listed listed[GALLERY_MAX_SEARCHES];
	struct probing_probe probes[GALLERY_MAX_SEARCHES];
	struct gallery_search searches[GALLERY_MAX_SEARCHES];
	size_t n;
};

static int probing_load_scores(struct probing *m, ProtobufCBinaryData from,
			       struct probing_scores *to)
{
	const size_t room = m->all->wanted;

	to->n = from.len / sizeof(float);
	to->best = to->n <= room ? arena_alloc(m->arena, (room + 1) * sizeof(float)) : NULL;
	if (to->best && from.len)
		memcpy(to->best, from.data, to->n * sizeof(float));
	return to->best ? 0 : BM_ENOMEM;
}

int probing_prepare(struct probing *m)
{
	return probing_load_scores(m, m->all->strangers, &m->strangers)
		       ?: probing_load_scores(m, m->all->mates, &m->mates);
}

void probing_begin(struct probing *m)
{
	m->all->gallery = m->gallery.name;
	m->all->created_ms = m->gallery.created_ms;
	m->all->digest = (ProtobufCBinaryData){PACK_SHA256_LEN, m->gallery.digest};
	m->all->measured_ms = clock_wall_ms();
	m->all->references = m->gallery.encounters;
}

static bool probing_is_usable(const struct gallery_encounter *encounter, int64_t now_ms)
{
	return !encounter->inactive && encounter->expires_ms > now_ms;
}

/* The newest encounter, as the next live picture will be newer still; NULL for none. */
static const struct gallery_encounter *probing_choose(const struct probing *m,
						      const struct gallery_subject *subject)
{
	const struct pack_recognisability *gate = &m->pack->recognisability;
	const struct gallery_encounter *newest = NULL;
	int64_t now_ms = clock_wall_ms();

	for (size_t i = 0; i < subject->n; i++) {
		const struct gallery_encounter *one = &subject->encounters[i];
		const bool refused = gate->weights && one->recognisability > 0 &&
				     one->recognisability < gate->probe;

		if (probing_is_usable(one, now_ms) && !refused &&
		    (!newest || one->captured_ms >= newest->captured_ms))
			newest = one;
	}
	return newest;
}

/* How well the person's other encounters would be found. */
static int probing_find_mate(const struct probing *m, struct gallery_snapshot *snapshot,
			     const struct gallery_subject *subject, struct arena *arena,
			     struct probing_probe *probe)
{
	const struct gallery_info *gallery = &m->gallery;
	float *other = arena_alloc(arena, gallery->dim * sizeof(*other));
	struct gallery_encounter facts;
	int error = other ? 0 : BM_ENOMEM;

	for (size_t i = 0; !error && i < subject->n; i++) {
		float margin, score;

		if (!probing_is_usable(&subject->encounters[i], clock_wall_ms()) ||
		    !strcmp(subject->encounters[i].id, probe->encounter))
			continue;
		error = gallery_template(snapshot, gallery, probe->subject,
					 subject->encounters[i].id, other, &facts);
		if (error)
			break;
		margin = pack_margin(m->pack, probe->recognisability, facts.recognisability);
		score = pack_score(m->pack, probe->embedding, other, margin) - margin;
		if (!probe->has_mate || score > probe->mate)
			probe->mate = score;
		probe->has_mate = true;
	}
	return error;
}

/* Leaves out the encounters that a staged set lacks. `room` is for one template. */
static int probing_keep_staged(const struct probing *m, struct gallery_snapshot *snapshot,
			       const char *id, float *room, struct gallery_subject *subject)
{
	size_t n = 0;

	for (size_t i = 0; i < subject->n; i++) {
		struct gallery_encounter facts;
		const int error = gallery_template(snapshot, &m->gallery, id,
						   subject->encounters[i].id, room, &facts);

		if (!error)
			subject->encounters[n++] = facts;
		else if (error != BM_ENOREFERENCE)
			return error;
	}
	subject->n = n;
	return 0;
}

/* embedding is NULL for a person without an encounter that can be searched for. */
static int probing_load_probe(const struct probing *m, struct gallery_snapshot *snapshot,
			      const char *id, struct arena *arena, struct probing_probe *out)
{
	const struct gallery_info *gallery = &m->gallery;
	const struct gallery_encounter *chosen;
	struct gallery_encounter facts;
	struct gallery_subject subject;
	float *embedding = arena_alloc(arena, gallery->dim * sizeof(float));
	int error = embedding ? gallery_subject(snapshot, gallery, id, arena, &subject) : BM_ENOMEM;

	*out = (struct probing_probe){.subject = id};
	if (!error && gallery->is_staged)
		error = probing_keep_staged(m, snapshot, id, embedding, &subject);
	if (error)
		return error;
	chosen = probing_choose(m, &subject);
	if (!chosen)
		return 0;
	out->encounter = chosen->id;
	out->recognisability = chosen->recognisability;
	out->embedding = embedding;
	error = gallery_template(snapshot, gallery, id, chosen->id, out->embedding, &facts);
	return error ? error : probing_find_mate(m, snapshot, &subject, arena, out);
}

/* The next people, as many as share a pass. */
static int probing_load(struct probing *m, struct gallery_snapshot *snapshot,
			struct probing_batch *pass)
{
	size_t max = m->all->wanted - m->strangers.n, listed = 0;
	int error;

	if (max > GALLERY_MAX_SEARCHES)
		max = GALLERY_MAX_SEARCHES;
	error = gallery_list_subjects(snapshot, &m->gallery, m->all->after, &pass->arena,
				      pass->listed, max, &listed);
	pass->n = 0;
	for (size_t i = 0; !error && i < listed; i++) {
		struct probing_probe *probe = &pass->probes[pass->n];

		error = probing_load_probe(m, snapshot, pass->listed[i].id, &pass->arena, probe);
		pass->n += !error && probe->embedding;
	}
	if (!error && listed) {
		snprintf(m->after, sizeof(m->after), "%s", pass->listed[listed - 1].id);
		m->all->after = m->after;
	}
	m->all->complete = !error && listed < max;
	return error;
}

static struct gallery_search probing_search(const struct probing *m, struct probing_batch *pass,
					    const struct probing_probe *probe)
{
	return (struct gallery_search){
		.probe = probe->embedding,
		.dim = m->gallery.dim,
		.recognisability = probe->recognisability,
		/* A stranger below it counts as one there: no threshold is that low. */
		.threshold = m->pack->band_stranger,
		.max_candidates = PROBING_STRANGERS,
		.now_ms = clock_wall_ms(),
		.other_than = probe->subject,
		.stop = m->stop,
		.stop_ctx = m->ctx,
		.arena = &pass->arena,
	};
}

/* A pair counts once: for the one of the two who comes first in the order of the probes. */
static int probing_count_double(struct probing *m, struct db_txn *txn, const char *one,
				const char *other)
{
	uint8_t owners[2][REQUESTS_OWNER_LEN];
	const int error =
		gallery_owner(m->store, txn, m->gallery.name, one, owners[0])
			?: gallery_owner(m->store, txn, m->gallery.name, other, owners[1]);

	m->all->doubles += !error && memcmp(owners[0], owners[1], REQUESTS_OWNER_LEN) < 0;
	return error;
}

/*
 * Candidates come by their scores, not by what these are worth. What a full list leaves out is
 * worth no more than its last score, so that counts as found where nothing better was: an error is
 * on the strict side. A list that is full of suspects says nothing about strangers.
 */
static int probing_keep(struct probing *m, struct db_txn *txn, const struct probing_probe *probe,
			const struct gallery_result *result)
{
	const struct gallery_candidate *closest = NULL, *suspect = NULL;
	const float alike = m->pack->band_mate;
	float best = m->pack->band_stranger, most = 0;
	int error = 0;

	if (result->n == PROBING_STRANGERS)
		best = fmaxf(best, result->candidates[result->n - 1].score);
	for (size_t i = 0; !error && i < result->n; i++) {
		const struct gallery_candidate *found = &result->candidates[i];
		const float worth = found->score - pack_margin(m->pack, probe->recognisability,
							       found->recognisability);

		if (worth >= alike) {
			suspect = suspect ?: found;
			error = probing_count_double(m, txn, probe->subject, found->subject);
		} else if (!closest || worth > most) {
			closest = found;
			most = worth;
		}
	}
	m->compared += result->compared;
	if (!error && suspect && m->found)
		error = m->found(m->ctx, probe, suspect, suspect->score, true);
	best = fmaxf(best, most);
	if (error || best >= alike)
		return error;
	m->strangers.best[m->strangers.n++] = best;
	if (probe->has_mate)
		m->mates.best[m->mates.n++] = probe->mate;
	if (!m->found || !closest || best <= m->pack->band_stranger)
		return 0;
	return m->found(m->ctx, probe, closest, best, false);
}

static int probing_run(struct probing *m, struct gallery_snapshot *snapshot,
		       struct probing_batch *pass)
{
	struct gallery_search *list[GALLERY_MAX_SEARCHES];
	int error = probing_load(m, snapshot, pass);

	if (error || !pass->n)
		return error;
	/* After erasures, probes meet fewer strangers, so the result holds only for that number. */
	if (m->gallery.encounters < m->all->references)
		m->all->references = m->gallery.encounters;
	for (size_t i = 0; i < pass->n; i++) {
		pass->searches[i] = probing_search(m, pass, &pass->probes[i]);
		list[i] = &pass->searches[i];
	}
	gallery_identify(snapshot, &m->gallery, list, pass->n, m->crew);
	for (size_t i = 0; !error && i < pass->n; i++) {
		error = pass->searches[i].error;
		if (!error)
			error = probing_keep(m, gallery_snapshot_txn(snapshot), &pass->probes[i],
					     &pass->searches[i].result);
	}
	if (m->strangers.n == m->all->wanted)
		m->all->complete = true;
	return error;
}

int probing_pass(struct probing *m, struct gallery_snapshot *snapshot)
{
	struct probing_batch *pass = calloc(1, sizeof(*pass));
	int error;

	if (!pass)
		return BM_ENOMEM;
	arena_init(&pass->arena, PROBING_ARENA);
	error = probing_run(m, snapshot, pass);
	arena_deinit(&pass->arena);
	bytes_discard(pass, sizeof(*pass));
	return error;
}

static int probing_by_score(const void *a, const void *b)
{
	const float x = *(const float *)a, y = *(const float *)b;

	return (x < y) - (x > y);
}

double probing_beyond_fpir(const struct probing *m, int step)
{
	return accuracy_least_fpir(m->strangers.n) * pow(10, -(step + 1.0) / MEASUREMENT_STEPS);
}

void probing_conclude(struct probing *m)
{
	const struct accuracy_strangers strangers = {m->strangers.best, m->strangers.n,
						     m->strangers.n};
	struct accuracy_beyond one;

	qsort(m->strangers.best, m->strangers.n, sizeof(float), probing_by_score);
	qsort(m->mates.best, m->mates.n, sizeof(float), probing_by_score);
	for (int i = 0; i < MEASUREMENT_BEYOND; i++) {
		/* The last one is at the limit, which rounding must not pass. */
		if (!accuracy_extrapolate(&strangers, probing_beyond_fpir(m, i) * (1 + 1e-9), &one))
			m->beyond[i] = one.limit;
	}
	m->all->beyond = (ProtobufCBinaryData){sizeof(m->beyond), (uint8_t *)m->beyond};
}

static ProtobufCBinaryData probing_pack(const struct probing_scores *scores, size_t n)
{
	return (ProtobufCBinaryData){.len = n * sizeof(float), .data = (uint8_t *)scores->best};
}

void probing_store(struct probing *m)
{
	const bool complete = m->all->complete;

	m->all->probes = (uint32_t)m->strangers.n;
	m->all->strangers =
		probing_pack(&m->strangers,
			     complete && m->strangers.n ? m->strangers.n / 2 + 1 : m->strangers.n);
	m->all->mates = probing_pack(&m->mates, complete ? 0 : m->mates.n);
	if (complete) {
		bytes_wipe(m->after, sizeof(m->after));
		m->all->after = m->after;
	}
}
