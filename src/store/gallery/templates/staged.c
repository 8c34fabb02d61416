/*
 * A second model: the templates that it has made so far are sets of their own beside those of the
 * galleries. They are changed like these, through the log, and are erased with their encounters.
 * When the first model ends, they take the place of the galleries' own.
 *
 *   meta  "models"              -> struct models_record
 */
#include "staged.h"

#include "drop_note.h"
#include "gather.h"
#include "match/score/score.h"
#include "rotation.h"
#include "store/db/damage.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/change.h"
#include "store/gallery/records/record.h"
#include "store/gallery/segments/narrow.h"
#include "store/gallery/segments/row.h"

static const char models_key[] = "models";

struct gallery_record staged_view(const struct gallery_record *gallery)
{
	const struct staged_set *staged = &gallery->staged;
	struct gallery_record view = *gallery;

	view.staged = (struct staged_set){0};
	view.is_staged = 1;
	view.set = staged->set;
	view.dim = staged->dim;
	view.encounters = staged->encounters;
	view.next_row = staged->next_row;
	view.segments = staged->segments;
	view.tail_rows = staged->tail_rows;
	view.dead_rows = staged->dead_rows;
	view.rows_sum = staged->rows_sum;
	memcpy(view.digest, staged->digest, sizeof(view.digest));
	memcpy(view.model, staged->model, sizeof(view.model));
	return view;
}

bool staged_find_set(struct db_txn *txn, const char *name, uint32_t set, struct gallery_record *out)
{
	if (catalog_find(txn, name, out))
		return false;
	if (out->set != set)
		*out = staged_view(out);
	return out->set == set;
}

void staged_save(struct gallery_record *gallery, const struct gallery_record *view)
{
	struct staged_set *staged = &gallery->staged;

	staged->encounters = view->encounters;
	staged->next_row = view->next_row;
	staged->segments = view->segments;
	staged->tail_rows = view->tail_rows;
	staged->dead_rows = view->dead_rows;
	staged->rows_sum = view->rows_sum;
}

static int staged_read_models(struct db_txn *txn, struct models_record *out)
{
	struct bytes value;

	*out = (struct models_record){0};
	if (!db_get(txn, DB_META, bytes_of_text(models_key), &value))
		return txn->error;
	if (value.len != sizeof(*out) ||
	    !damage_read(txn, "models", DB_META, bytes_of_text(models_key), value, out))
		return BM_ECORRUPT;
	return out->state == GALLERY_ONE_MODEL || dim_is_valid(out->second.dim) ? 0 : BM_ECORRUPT;
}

int gallery_models(struct gallery_snapshot *snapshot, struct gallery_models *out)
{
	struct models_record record;
	int error = staged_read_models(&snapshot->txn, &record);

	if (error)
		return error;
	*out = (struct gallery_models){
		.state = (enum gallery_models_state)record.state,
		.dim = record.second.dim,
		.staged_ms = record.staged_ms,
	};
	memcpy(out->digest, record.second.digest, sizeof(out->digest));
	text_load(out->model, record.second.model, GALLERY_MODEL_MAX);
	return 0;
}

static void staged_pack_model(const struct pack *pack, struct stored_model *out)
{
	*out = (struct stored_model){.dim = pack->dim};
	memcpy(out->digest, pack->digest, sizeof(out->digest));
	text_store(out->model, pack->model, GALLERY_MODEL_MAX);
}

static void staged_followed_model(const struct gallery_replica *replica, struct stored_model *out)
{
	*out = (struct stored_model){.dim = replica->dim};
	memcpy(out->digest, replica->digest, sizeof(out->digest));
	text_store(out->model, replica->model, GALLERY_MODEL_MAX);
}

/*
 * The pack of a store without galleries: that of the model that was in use last, if it is still
 * there, or the first one. The second model is never the first one, too, whichever pack is whose
 * first where it was staged.
 */
static const struct pack *staged_first_pack(const struct gallery_store *store,
					    const struct models_record *models)
{
	const struct pack *packs[] = {catalog_pack(store, models->in_use.digest), store->pack,
				      store->staged};

	for (size_t i = 0; i < 3; i++) {
		if (packs[i] &&
		    (models->state == GALLERY_ONE_MODEL ||
		     memcmp(packs[i]->digest, models->second.digest, PACK_SHA256_LEN) != 0))
			return packs[i];
	}
	return store->pack;
}

int staged_model_in_use(const struct gallery_store *store, struct db_txn *txn,
			struct stored_model *out)
{
	struct models_record models;
	struct gallery_record first;
	int error = catalog_next(txn, "", &first);

	if (!error) {
		*out = (struct stored_model){.dim = first.dim};
		memcpy(out->digest, first.digest, sizeof(out->digest));
		memcpy(out->model, first.model, sizeof(out->model));
		return 0;
	}
	if (error == BM_ENOGALLERY)
		error = staged_read_models(txn, &models);
	if (!error)
		staged_pack_model(staged_first_pack(store, &models), out);
	return error;
}

int gallery_serving_model(struct gallery_snapshot *snapshot, uint8_t digest[PACK_SHA256_LEN])
{
	struct stored_model model;
	int error = staged_model_in_use(snapshot->store, &snapshot->txn, &model);

	if (!error)
		memcpy(digest, model.digest, PACK_SHA256_LEN);
	return error;
}

bool gallery_staged(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		    struct gallery_info *out)
{
	struct gallery_record record, view;

	if (catalog_find(&snapshot->txn, gallery->name, &record))
		return false;
	view = staged_view(&record);
	catalog_to_info(&view, out);
	return view.set;
}

int staged_model_for(const struct gallery_store *store, struct db_txn *txn,
		     const struct gallery_change *change, struct stored_model *out)
{
	const struct pack *pack;
	struct models_record models;
	struct gallery_record first;
	int error = staged_model_in_use(store, txn, out);

	if (change->replica)
		staged_followed_model(change->replica, out);
	if (error || change->replica || !change->digest ||
	    !memcmp(change->digest, out->digest, sizeof(out->digest)))
		return error;
	/* A store that has nothing yet may begin with either pack. */
	pack = catalog_pack(store, change->digest);
	error = staged_read_models(txn, &models);
	if (error)
		return error;
	if (!pack || models.state != GALLERY_ONE_MODEL ||
	    catalog_next(txn, "", &first) != BM_ENOGALLERY)
		return BM_EMODEL;
	staged_pack_model(pack, out);
	return 0;
}

int staged_begin(struct db_txn *txn, struct gallery_record *gallery)
{
	struct models_record models;
	int error = staged_read_models(txn, &models);

	if (error || models.state == GALLERY_ONE_MODEL)
		return error;
	if (!memcmp(gallery->digest, models.second.digest, sizeof(models.second.digest)))
		return BM_ENOPACK;
	gallery->staged = (struct staged_set){
		.dim = models.second.dim,
		.next_row = generation_first_row(row_generation(gallery->next_row)),
	};
	memcpy(gallery->staged.digest, models.second.digest, sizeof(models.second.digest));
	memcpy(gallery->staged.model, models.second.model, sizeof(models.second.model));
	return catalog_take_id(txn, &gallery->staged.set);
}

static int staged_fits(const struct gallery_record *view, const struct gallery_change *change)
{
	const struct gallery_replica *replica = change->replica;

	if (!view->set)
		return replica ? BM_EDIVERGED : BM_ENOTSTAGED;
	if (replica)
		return replica->dim == view->dim &&
				       replica->generation == row_generation(view->next_row) &&
				       !memcmp(replica->digest, view->digest, sizeof(view->digest))
			       ? 0
			       : BM_EDIVERGED;
	return change->dim == view->dim &&
			       !memcmp(change->digest, view->digest, sizeof(view->digest))
		       ? 0
		       : BM_EMODEL;
}

/* A row with the facts of its encounter, but what the second model says of its template. */
static void staged_add_row(struct db_txn *txn, struct gallery_record *view,
			   const struct subject *subject, const struct gallery_change *change,
			   const float *stored, struct stored_encounter *encounter)
{
	const struct gallery_replica *replica = change->replica;
	struct gallery_encounter from;
	struct row_facts facts;

	encounter_load(view, encounter, &from);
	facts = (struct row_facts){
		.capture = capture_make(from.captured_ms, change->encounter.recognisability),
		.expires_ms = from.inactive ? INT64_MIN : from.expires_ms,
		.type = bytes_checksum(from.type, strlen(from.type)),
		.site = bytes_checksum(from.site, strlen(from.site)),
	};
	memcpy(facts.subject, subject->pseudonym, KEYS_PSEUDONYM_LEN);
	/* A followed log may have lost rows before this one, but not their numbers. */
	if (replica && replica->next_row - 1 > view->next_row)
		view->next_row = replica->next_row - 1;
	row_append(txn, view, &facts, stored);
	view->encounters++;
	encounter_set_row(view, encounter, facts.row);
	encounter->other_recognisability = capture_recognisability(facts.capture);
}

void staged_settle(const struct gallery_record *gallery, struct subject *subject)
{
	for (uint16_t i = 0; i < subject->n; i++) {
		struct stored_encounter *encounter = &subject->encounters[i];

		if (encounter->other_set != gallery->set)
			continue;
		encounter->capture = encounter_capture(gallery, encounter);
		encounter->row = encounter->other_row;
		encounter->other_row = encounter->other_set = 0;
		encounter->other_recognisability = 0;
	}
}

static int staged_write(struct gallery_store *store, struct db_txn *txn,
			struct gallery_record *gallery, struct subject *subject,
			const struct gallery_change *change, struct stored_encounter *encounter)
{
	struct gallery_record view = staged_view(gallery);
	_Alignas(64) float rotated[PACK_MAX_DIM];
	const struct logged logged = {.change = change,
				      .gallery = &view,
				      .pseudonym = subject->pseudonym,
				      .encounter = change->encounter.id,
				      .stored = rotated};
	int error = 0;

	if (change->stored)
		memcpy(rotated, change->stored, change->dim * sizeof(float));
	else
		error = rotation_apply(store, view.set, row_generation(view.next_row),
				       change->embedding, change->dim, rotated);
	if (!error && !change->replica)
		narrow_round(rotated, 1, change->dim);
	if (!error) {
		staged_add_row(txn, &view, subject, change, rotated, encounter);
		staged_save(gallery, &view);
		error = subject_write(store, txn, gallery->id, subject, NULL);
	}
	if (!error)
		error = change_log(store, txn, &logged);
	bytes_wipe(rotated, change->dim * sizeof(float));
	return error;
}

int staged_put(struct gallery_store *store, struct db_txn *txn, struct gallery_record *gallery,
	       struct subject *subject, const struct gallery_change *change)
{
	const struct gallery_record view = staged_view(gallery);
	struct stored_encounter *encounter;
	int error = staged_fits(&view, change);

	if (error)
		return error;
	if (!subject->n)
		return BM_ENOREFERENCE;
	encounter = encounter_find(subject, change->encounter.id);
	if (!encounter)
		return BM_ENOENCOUNTER;
	/* The picture that was looked at may be that of a reference which is erased by now. */
	if (change->row && row_under(change->row, 0) != row_under(encounter->row, 0))
		return BM_ENOENCOUNTER;
	if (encounter_row(&view, encounter))
		return BM_EEXISTS;
	return staged_write(store, txn, gallery, subject, change, encounter);
}

int staged_remove(struct db_txn *txn, struct gallery_record *gallery,
		  struct stored_encounter *encounter)
{
	struct gallery_record view = staged_view(gallery);
	uint64_t row = view.set ? encounter_row(&view, encounter) : 0;
	int error;

	if (!row)
		return 0;
	error = row_remove(txn, &view, row);
	view.encounters--;
	encounter_set_row(&view, encounter, 0);
	staged_save(gallery, &view);
	return error;
}

int staged_take(struct gallery_store *store, struct db_txn *txn,
		const struct gallery_record *gallery, const struct stored_encounter *encounter,
		float *embedding, struct gallery_change *change)
{
	const struct gallery_record view = staged_view(gallery);
	uint64_t at = view.set ? encounter_row(&view, encounter) : 0;
	struct row row;
	int error = at ? row_read(txn, &view, at, &row) : BM_ENOREFERENCE;

	if (!error)
		error = rotation_undo(store, view.set, row_generation(at), row.floats, view.dim,
				      embedding);
	/* What turning there and back has taken or added. */
	if (!error)
		error = score_normalise(embedding, view.dim);
	if (error)
		return error;
	change->kind = GALLERY_STAGE;
	change->embedding = embedding;
	change->dim = view.dim;
	change->digest = gallery->staged.digest;
	change->encounter.recognisability = capture_recognisability(row.facts.capture);
	text_load(change->encounter.id, encounter->id, GALLERY_ENCOUNTER_MAX);
	return 0;
}

/*
 * Ends one of the gallery's two models. Where it is the first, the second set becomes the gallery's
 * own. Encounters still name its rows as those of another set: see encounter_row.
 */
static int staged_end(struct db_txn *txn, struct gallery_record *gallery, const uint8_t *digest)
{
	const bool is_second = !memcmp(digest, gallery->staged.digest, PACK_SHA256_LEN);

	if (!is_second && memcmp(digest, gallery->digest, PACK_SHA256_LEN) != 0)
		return BM_EMODEL;
	if (!is_second && gallery->staged.encounters != gallery->encounters)
		return BM_ECOVERAGE;
	drop_set(txn, is_second ? gallery->staged.set : gallery->set);
	if (!is_second)
		*gallery = staged_view(gallery);
	gallery->is_staged = 0;
	gallery->staged = (struct staged_set){0};
	return txn->error;
}

/* Every gallery gets a set for a second model, or loses that of the model that ends. */
static int staged_change_galleries(struct db_txn *txn, const uint8_t *ends)
{
	char name[GALLERY_NAME_MAX + 1] = "";
	struct gallery_record gallery;
	int error;

	while (!(error = catalog_next(txn, name, &gallery))) {
		error = ends ? staged_end(txn, &gallery, ends) : staged_begin(txn, &gallery);
		if (error)
			return error;
		catalog_write(txn, &gallery);
		text_load(name, gallery.name, GALLERY_NAME_MAX);
	}
	return error == BM_ENOGALLERY ? txn->error : error;
}

/* The pack that is not in use, whichever of the two that is. */
static int staged_choose_pack(const struct gallery_store *store, struct db_txn *txn,
			      struct models_record *models)
{
	const struct stored_model *first = &models->in_use;
	struct stored_model *second = &models->second;
	int error = staged_model_in_use(store, txn, &models->in_use);

	if (error || !store->staged)
		return error ? error : BM_ENOPACK;
	staged_pack_model(store->staged, second);
	if (!memcmp(second->digest, first->digest, sizeof(first->digest)))
		staged_pack_model(store->pack, second);
	return memcmp(second->digest, first->digest, sizeof(first->digest)) ? 0 : BM_ENOPACK;
}

static int staged_stage_model(const struct gallery_store *store, struct db_txn *txn,
			      const struct gallery_change *change, struct models_record *models)
{
	if (models->state != GALLERY_ONE_MODEL)
		return BM_ESTAGED;
	models->state = GALLERY_MODEL_STAGED;
	models->staged_ms = change->now_ms;
	if (!change->replica)
		return staged_choose_pack(store, txn, models);
	staged_followed_model(change->replica, &models->second);
	return 0;
}

/* The model that does not decide may end. */
static int staged_drop_model(const struct gallery_store *store, struct db_txn *txn,
			     const struct gallery_change *change, struct models_record *models,
			     struct stored_model *ends)
{
	const uint8_t *digest = change->replica ? change->replica->digest : change->digest;
	const bool serves = models->state == GALLERY_MODEL_SERVES;
	const bool is_second =
		!digest || !memcmp(digest, models->second.digest, sizeof(ends->digest));
	int error = 0;

	if (models->state == GALLERY_ONE_MODEL)
		return BM_ENOTSTAGED;
	if (is_second)
		*ends = models->second;
	else if (change->replica)
		staged_followed_model(change->replica, ends);
	else
		error = staged_model_in_use(store, txn, ends);
	if (error)
		return error;
	if (!is_second && memcmp(digest, ends->digest, sizeof(ends->digest)) != 0)
		return BM_EMODEL;
	if (is_second == serves)
		return serves ? BM_ESERVES : BM_ENOTSERVES;
	*models = (struct models_record){.in_use = is_second ? models->in_use : models->second};
	return 0;
}

/* Another model decides. */
static int staged_turn(enum gallery_change_kind kind, struct models_record *models)
{
	const bool serves = models->state == GALLERY_MODEL_SERVES;

	if (kind == GALLERY_ROLL_BACK) {
		models->state = GALLERY_MODEL_STAGED;
		return serves ? 0 : BM_ENOTSERVES;
	}
	if (models->state == GALLERY_ONE_MODEL)
		return BM_ENOTSTAGED;
	models->state = GALLERY_MODEL_SERVES;
	return serves ? BM_ESERVES : 0;
}

/* Makes the change; *about is the model that it is about. */
static int staged_change(const struct gallery_store *store, struct db_txn *txn,
			 const struct gallery_change *change, struct stored_model *about)
{
	const bool begins = change->kind == GALLERY_STAGE_MODEL;
	const bool ends = change->kind == GALLERY_DROP_MODEL;
	struct models_record models;
	int error = staged_read_models(txn, &models);

	if (!error && begins)
		error = staged_stage_model(store, txn, change, &models);
	else if (!error && ends)
		error = staged_drop_model(store, txn, change, &models, about);
	else if (!error)
		error = staged_turn(change->kind, &models);
	if (error)
		return error;
	if (!ends)
		*about = models.second;
	models.changed_ms = change->now_ms;
	db_put_record(txn, DB_META, bytes_of_text(models_key), &models, sizeof(models));
	return begins || ends ? staged_change_galleries(txn, ends ? about->digest : NULL)
			      : txn->error;
}

/* Where the log was written, none of these came of it. */
static bool staged_is_refused(int error)
{
	return error == BM_ESTAGED || error == BM_ENOTSTAGED || error == BM_ESERVES ||
	       error == BM_ENOTSERVES || error == BM_EMODEL || error == BM_ECOVERAGE;
}

int staged_apply(struct gallery_store *store, struct db_txn *txn,
		 const struct gallery_change *change)
{
	struct gallery_record about = {0}; /* for the log: which model */
	const struct logged logged = {.change = change, .gallery = &about, .encounter = ""};
	struct stored_model model;
	int error = gather_flush(store, txn);

	if (!error)
		error = staged_change(store, txn, change, &model);
	if (error)
		return change->replica && staged_is_refused(error) ? BM_EDIVERGED : error;
	about.dim = model.dim;
	memcpy(about.digest, model.digest, sizeof(about.digest));
	memcpy(about.model, model.model, sizeof(about.model));
	return change_log(store, txn, &logged);
}
