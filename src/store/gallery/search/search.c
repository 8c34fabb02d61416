/* Searches a gallery (1:N): runs a pass over its rows, and collects each probe's best hits. */
#include <assert.h>
#include <stdlib.h>

#include "base/priority.h"
#include "scan.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/subjects.h"
#include "store/gallery/segments/row.h"
#include "store/gallery/templates/rotation.h"

/* The processor is offered after this many ids have been decrypted. */
#define SEARCH_OFFER_IDS 32

static uint64_t *text_sums(struct arena *arena, const char *const *texts, size_t n)
{
	uint64_t *sums = arena_alloc(arena, (n + 1) * sizeof(*sums));

	for (size_t i = 0; sums && i < n; i++)
		sums[i] = bytes_checksum(texts[i], strlen(texts[i]));
	return sums;
}

/* Filters are turned into what rows hold: checksums of texts, pseudonyms. */
static int search_prepare_filter(const struct gallery_pass *pass, struct seek *seek)
{
	const struct gallery_search *search = seek->search;
	const struct gallery_filter *filter = search->filter;
	struct arena *arena = search->arena;
	int error = 0;

	if (search->other_than)
		error = subject_pseudonym(pass->store, pass->gallery->id, search->other_than,
					  seek->other_than);
	if (!error && search->other_than)
		error = (search->with_lookalikes ? lookalikes_read_linked : lookalikes_read)(
			pass->view, pass->gallery->id, seek->other_than, &seek->lookalikes);
	if (error || !filter)
		return error;
	seek->types = text_sums(arena, filter->types, filter->n_types);
	seek->sites = text_sums(arena, filter->sites, filter->n_sites);
	seek->subjects = arena_alloc(arena, (filter->n_subjects + 1) * sizeof(*seek->subjects));
	if (!seek->types || !seek->sites || !seek->subjects)
		return BM_ENOMEM;
	for (size_t i = 0; !error && i < filter->n_subjects; i++)
		error = subject_pseudonym(pass->store, pass->gallery->id, filter->subjects[i],
					  seek->subjects[i]);
	return error;
}

static int search_resolve(const struct gallery_pass *pass, struct db_txn *txn,
			  const struct gallery_hit *hit, struct gallery_candidate *out)
{
	struct stored_encounter encounter;
	int error = subject_of_row(pass->store, txn, pass->gallery, hit->subject, hit->row,
				   out->subject, &encounter);

	if (error)
		return error;
	out->score = hit->score;
	out->row = hit->row;
	out->recognisability =
		capture_recognisability(encounter_capture(pass->gallery, &encounter));
	text_load(out->encounter, encounter.id, GALLERY_ENCOUNTER_MAX);
	return 0;
}

/*
 * A search fails if a damaged row seems to belong in its list. It also fails rather than finds
 * nobody, if too little of a row is left to rule it out.
 */
static bool search_is_in_doubt(const struct seek *seek)
{
	const float cosine = seek->best.n ? seek->damaged_seems : seek->damaged_may;

	return isfinite(cosine) && hits_want(&seek->best, cosine);
}

static int search_finish(const struct gallery_pass *pass, struct db_txn *txn, struct seek *seek)
{
	struct gallery_result *result = &seek->search->result;
	int error = pass->error;

	if (!error && atomic_load(&seek->stopped))
		error = BM_ECANCELLED;
	if (!error && search_is_in_doubt(seek))
		error = BM_ECORRUPT;
	if (error)
		return error;
	*result = (struct gallery_result){.compared = seek->compared};
	result->candidates =
		arena_alloc(seek->search->arena, (seek->best.n + 1) * sizeof(*result->candidates));
	if (!result->candidates)
		return BM_ENOMEM;
	for (; !error && result->n < seek->best.n; result->n++) {
		if (result->n && result->n % SEARCH_OFFER_IDS == 0)
			priority_offer();
		error = search_resolve(pass, txn, &seek->best.list[result->n],
				       &result->candidates[result->n]);
	}
	return error;
}

/* The probe as rows of a generation are stored. */
static int search_turn(const struct gallery_pass *pass, const struct gallery_search *search,
		       unsigned generation, float *out)
{
	const unsigned from = row_generation(search->from_reference);
	const uint32_t gallery = pass->gallery->set;
	size_t dim = search->dim;

	if (!search->from_reference)
		return rotation_apply(pass->store, gallery, generation, search->probe, dim, out);
	if (from != generation)
		return rotation_turn(pass->store, gallery, from, generation, search->probe, 1, dim,
				     out);
	memcpy(out, search->probe, dim * sizeof(float));
	return 0;
}

static int search_turn_probe(const struct gallery_pass *pass, struct seek *seek, size_t i)
{
	const struct gallery_search *search = seek->search;
	size_t dim = pass->gallery->dim;
	int error;

	seek->probes[i] = arena_alloc(search->arena, dim * sizeof(float));
	seek->coded[i] = arena_alloc(search->arena, sizeof(*seek->coded[i]));
	if (!seek->probes[i] || !seek->coded[i])
		return BM_ENOMEM;
	error = search_turn(pass, search, pass->generations[i], seek->probes[i]);
	if (!error)
		error = turned_init(pass->store, pass->gallery->set, pass->generations[i],
				    pass->pack, seek->probes[i], &seek->turned[i]);
	if (search->by_cosine)
		seek->turned[i].place = (struct pack_shares){0};
	if (!error)
		code_probe_init(seek->coded[i], seek->probes[i], dim);
	return error;
}

static int search_turn_probes(const struct gallery_pass *pass, struct seek *seek)
{
	int error = search_turn_probe(pass, seek, 0);

	if (!error && pass->heads) {
		seek->head = arena_alloc(seek->search->arena, sizeof(*seek->head));
		if (!seek->head)
			return BM_ENOMEM;
		code_head_init(seek->head, &pass->heads->axes, seek->probes[0]);
	}
	seek->probes[1] = seek->probes[0];
	seek->turned[1] = seek->turned[0];
	seek->coded[1] = seek->coded[0];
	if (!error && pass->generations[1] != pass->generations[0])
		error = search_turn_probe(pass, seek, 1);
	return error;
}

static int search_prepare(struct gallery_pass *pass, struct seek *seek)
{
	const struct gallery_search *search = seek->search;
	int error = catalog_fits(pass->store, pass->gallery, search->dim);

	assert(search->max_candidates >= 1);
	if (error)
		return error;
	seek->best = (struct hits){
		.list = arena_alloc(search->arena,
				    search->max_candidates * sizeof(struct gallery_hit)),
		.max = search->max_candidates,
		.threshold = search->threshold,
	};
	if (!seek->best.list)
		return BM_ENOMEM;
	error = search_turn_probes(pass, seek);
	return error ? error : search_prepare_filter(pass, seek);
}

/* Takes a search into the pass, unless it cannot be made. */
static void search_add(struct gallery_pass *pass, size_t i, struct gallery_search *search)
{
	struct seek *seek = arena_alloc(search->arena, sizeof(*seek));

	search->error = BM_ENOMEM;
	if (!seek)
		return;
	seek->search = search;
	seek->damaged_seems = seek->damaged_may = -INFINITY;
	search->error = search_prepare(pass, seek);
	if (search->error)
		return;
	pass->asked[i] = pass->seeks[pass->m++] = seek;
	if (search->from_row < pass->first_row)
		pass->first_row = search->from_row;
}

/* A fast search uses signs, which need no extra memory, unless a template has too few of them. */
static bool search_wants_heads(struct gallery_search *const *searches, size_t m, size_t dim)
{
	for (size_t i = 0; i < m && !searches[0]->named; i++) {
		if (searches[i]->bulk || !searches[i]->fast || code_has_full_heads(dim))
			return true;
	}
	return false;
}

static void pass_init(struct gallery_pass *pass, struct gallery_store *store, struct db_txn *txn,
		      const struct gallery_record *gallery, struct gallery_search *const *searches,
		      size_t m, const struct gallery_crew *crew)
{
	*pass = (struct gallery_pass){.store = store,
				      .gallery = gallery,
				      .pack = catalog_pack(store, gallery->digest),
				      .view = txn,
				      .crew = crew,
				      .lock = PTHREAD_MUTEX_INITIALIZER,
				      .first_row = UINT64_MAX};
	assert(m > 0 && m <= (searches[0]->named ? 1 : GALLERY_MAX_SEARCHES));
	pass->generations[0] = row_generation(gallery->next_row);
	pass->generations[1] = row_generation(rows_first(txn, gallery));
	pass->bulk = searches[0]->bulk;
	if (search_wants_heads(searches, m, gallery->dim))
		pass->heads = heads_open(store, txn, gallery, pass->bulk);
	if (!searches[0]->named)
		pass->outline = outline_open(store, gallery);
	for (size_t i = 0; i < m; i++)
		search_add(pass, i, searches[i]);
}

void gallery_pass_scan(struct gallery_pass *pass, const struct gallery_rows *rows)
{
	pass->rows = *rows;
	pass->txn = pass->view;
	pass->tail_taken = false;
	pass->next_row = pass->first_row;
	if (pass->m && pass->crew && !pass->seeks[0]->search->named)
		pass->crew->share(pass->crew->ctx, scan_take_part, pass);
	else if (pass->m)
		scan_take_part(pass);
}

static void pass_end(struct gallery_pass *pass)
{
	for (size_t i = 0; i < pass->m; i++)
		pass->seeks[i]->search->error = search_finish(pass, pass->view, pass->seeks[i]);
	heads_close(pass->heads);
	outline_close(pass->outline);
	pthread_mutex_destroy(&pass->lock);
}

void gallery_identify(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		      struct gallery_search *const *searches, size_t m,
		      const struct gallery_crew *crew)
{
	static const struct gallery_rows all = {0, UINT64_MAX};
	const struct gallery_record record = catalog_record(gallery);
	struct gallery_pass pass;

	pass_init(&pass, snapshot->store, &snapshot->txn, &record, searches, m, crew);
	gallery_pass_scan(&pass, &all);
	pass_end(&pass);
}

/* A pass that lasts, with its gallery. */
struct opened_pass {
	struct gallery_pass pass;
	struct gallery_record gallery;
};

struct gallery_pass *gallery_pass_open(struct gallery_snapshot *snapshot,
				       const struct gallery_info *gallery,
				       struct gallery_search *const *searches, size_t m,
				       const struct gallery_crew *crew)
{
	struct opened_pass *opened = malloc(sizeof(*opened));

	for (size_t i = 0; !opened && i < m; i++)
		searches[i]->error = BM_ENOMEM;
	if (!opened)
		return NULL;
	opened->gallery = catalog_record(gallery);
	pass_init(&opened->pass, snapshot->store, &snapshot->txn, &opened->gallery, searches, m,
		  crew);
	return &opened->pass;
}

void gallery_pass_close(struct gallery_pass *pass)
{
	pass_end(pass);
	free((struct opened_pass *)pass);
}

size_t gallery_pass_hits(const struct gallery_pass *pass, size_t i, const struct gallery_hit **hits,
			 uint64_t *compared)
{
	const struct seek *seek = pass->asked[i];

	*hits = seek ? seek->best.list : NULL;
	*compared = seek ? seek->compared : 0;
	return seek ? seek->best.n : 0;
}

/* The same row here, where it may be under another generation of the key. */
static int pass_find_row(const struct gallery_pass *pass, struct gallery_hit *hit)
{
	struct subject subject;
	int error = subject_read(pass->view, pass->gallery->id, hit->subject, &subject);

	for (uint16_t i = 0; !error && i < subject.n; i++) {
		const uint64_t row = encounter_row(pass->gallery, &subject.encounters[i]);

		if (row_under(row, 0) != row_under(hit->row, 0))
			continue;
		hit->row = row;
		return 0;
	}
	return error && error != BM_ENOREFERENCE ? error : BM_ECORRUPT;
}

void gallery_pass_add(struct gallery_pass *pass, size_t i, const struct gallery_hit *hits, size_t n,
		      uint64_t compared)
{
	struct seek *seek = pass->asked[i];

	for (size_t h = 0; seek && !pass->error && h < n; h++) {
		struct gallery_hit hit = hits[h];
		const int error = pass_find_row(pass, &hit);

		/* The hit of a damaged subject fails only this search, once it is resolved. */
		if (!error || error == BM_ECORRUPT)
			hits_offer(&seek->best, &hit);
		else
			pass->error = error;
	}
	if (seek)
		seek->compared += compared;
}

void gallery_split(struct gallery_snapshot *snapshot, const struct gallery_info *gallery, size_t n,
		   struct gallery_rows *out)
{
	const struct gallery_record record = catalog_record(gallery);
	const uint64_t first = rows_first(&snapshot->txn, &record);
	const uint64_t end = row_under(gallery->next_row, 0);
	/* Of a gallery that moves to another generation, the first rows may be under either. */
	const uint64_t from =
		row_generation(first) == gallery->key_generation ? row_under(first, 0) : 1;

	for (size_t i = 0; i < n; i++) {
		out[i].from = i ? out[i - 1].before : 0;
		out[i].before = i + 1 < n ? from + (end - from) * (i + 1) / n : UINT64_MAX;
	}
}
