#include "primitive.h"

#include "drop.h"
#include "store/gallery/people/encounter.h"
#include "store/gallery/people/expiry.h"
#include "store/gallery/people/item_copy.h"
#include "store/gallery/people/person.h"
#include "store/gallery/people/ruin.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/change.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/hold.h"
#include "store/gallery/records/image.h"
#include "store/gallery/records/note.h"
#include "store/gallery/records/record.h"
#include "store/gallery/records/spellings.h"
#include "store/gallery/records/subjects.h"
#include "store/gallery/records/tally.h"
#include "store/gallery/segments/row.h"
#include "store/gallery/segments/salvage.h"
#include "store/gallery/suspicions.h"
#include "store/gallery/templates/gather.h"
#include "store/gallery/templates/move.h"
#include "store/gallery/templates/reencode.h"
#include "store/gallery/templates/rotation.h"
#include "store/gallery/templates/staged.h"

static int log_gallery(const struct gallery_store *store, struct db_txn *txn,
		       const struct gallery_change *change, const struct gallery_record *record)
{
	const struct logged logged = {.change = change, .gallery = record, .encounter = ""};

	return txn->error ? txn->error : change_log(store, txn, &logged);
}

static int apply_create(struct gallery_store *store, struct db_txn *txn,
			const struct gallery_change *change, struct gallery_outcome *outcome)
{
	const struct gallery_replica *replica = change->replica;
	struct gallery_record record = {
		.version = STORE_VERSION,
		.created_ms = change->now_ms,
		.next_row = 1,
	};
	struct stored_model model;
	struct bytes value;
	int error;

	if (db_get(txn, DB_GALLERIES, bytes_of_text(change->gallery), &value))
		return BM_EEXISTS;
	error = staged_model_for(store, txn, change, &model);
	if (!error)
		error = catalog_take_id(txn, &record.id);
	if (!error && replica && replica->gallery != record.id)
		error = BM_EDIVERGED;
	if (error)
		return error;
	record.dim = model.dim;
	memcpy(record.digest, model.digest, sizeof(record.digest));
	memcpy(record.model, model.model, sizeof(record.model));
	text_store(record.name, change->gallery, GALLERY_NAME_MAX);
	record.set = record.id;
	error = staged_begin(txn, &record);
	if (error)
		return error;
	catalog_write(txn, &record);
	catalog_to_info(&record, &outcome->gallery);
	return log_gallery(store, txn, change, &record);
}

static int apply_id_rule(struct gallery_store *store, struct db_txn *txn,
			 const struct gallery_change *change, struct gallery_outcome *outcome)
{
	struct gallery_record record;
	int error = catalog_find(txn, change->gallery, &record);

	if (error)
		return error;
	if (change->image.len != sizeof(record.id_rule))
		return BM_ECORRUPT;
	memcpy(&record.id_rule, change->image.data, sizeof(record.id_rule));
	catalog_write(txn, &record);
	catalog_to_info(&record, &outcome->gallery);
	spellings_forget(txn, record.id);
	if (id_rule_is_set(&record.id_rule))
		error = spellings_step(store, txn, &record);
	return error ? error : log_gallery(store, txn, change, &record);
}

/* Its record and its encounters. */
static int apply_delete_subject(struct db_txn *txn, struct gallery_record *record,
				struct subject *subject, struct gallery_outcome *outcome)
{
	struct record_key key = subject_key(record->id, subject->pseudonym);
	int error = 0;

	for (uint16_t i = 0; !error && i < subject->n; i++) {
		expiry_remove(txn, record->id, subject, &subject->encounters[i]);
		image_drop(txn, record->id, subject->pseudonym, &subject->encounters[i]);
		error = row_remove(txn, record, encounter_row(record, &subject->encounters[i]));
		if (!error)
			error = staged_remove(txn, record, &subject->encounters[i]);
	}
	if (error)
		return error;
	db_delete(txn, DB_SUBJECTS, key_bytes(&key));
	/* Of one that was withdrawn: its holds went along. */
	if (db_delete(txn, DB_HOLDS, key_bytes(&key)))
		record->held--;
	outcome->encounters = subject->n;
	record->encounters -= subject->n;
	record->subjects--;
	return txn->error;
}

static int apply_delete_encounter(struct gallery_store *store, struct db_txn *txn,
				  struct gallery_record *record, struct subject *subject,
				  const char *id, struct gallery_outcome *outcome)
{
	struct stored_encounter *encounter = encounter_find(subject, id);
	size_t behind;
	int error;

	if (!encounter)
		return BM_ENOENCOUNTER;
	if (subject->n == 1) {
		const struct record_key key = subject_key(record->id, subject->pseudonym);

		error = apply_delete_subject(txn, record, subject, outcome);
		outcome->encounters = 0;
		return error ? error : encounter_erase_told(store, txn, &key, bytes_of_text(id));
	}
	error = encounter_clear(store, txn, record, subject, encounter, id);
	if (error)
		return error;
	behind = (size_t)(&subject->encounters[subject->n] - (encounter + 1));
	memmove(encounter, encounter + 1, behind * sizeof(*encounter));
	outcome->encounters = --subject->n;
	record->encounters--;
	return subject_write(store, txn, record->id, subject, NULL);
}

/* The same for one whose time is over; of the last one a mark is left. */
static int expire_encounter(struct gallery_store *store, struct db_txn *txn,
			    struct gallery_record *record, struct subject *subject,
			    const struct gallery_change *change, struct gallery_outcome *outcome)
{
	struct stored_encounter *encounter = encounter_find(subject, change->encounter.id);
	int error;

	/* A followed log has lost what shortened its time, with the encounter. */
	if (encounter && !change->replica && encounter->expires_ms > change->now_ms)
		return BM_EINVAL;
	error = apply_delete_encounter(store, txn, record, subject, change->encounter.id, outcome);
	if (error || outcome->encounters)
		return error;
	subject->forget_ms = change->now_ms + GALLERY_MARK_MS;
	expiry_mark(txn, record->id, subject);
	return txn->error;
}

/*
 * Somebody without encounters: a person who has items alone, or one whose encounters a followed log
 * has lost. The mark of whom all has expired is left here, too, and goes like there.
 */
static int remove_absent(struct db_txn *txn, const struct gallery_record *record,
			 struct subject *subject, const struct gallery_change *change)
{
	if (subject->forget_ms)
		expiry_unmark(txn, record->id, subject);
	if (change->kind == GALLERY_EXPIRE) {
		subject->forget_ms = change->now_ms + GALLERY_MARK_MS;
		expiry_mark(txn, record->id, subject);
	}
	return txn->error;
}

static int remove_encounters(struct gallery_store *store, struct db_txn *txn,
			     struct gallery_record *record, struct subject *subject,
			     const struct gallery_change *change, struct gallery_outcome *outcome)
{
	int error;

	outcome->encounters = 0;
	if (!subject->n) {
		error = subject->is_ruined ? ruin_erase(txn, record, subject, &outcome->encounters)
					   : 0;
		return error ? error : remove_absent(txn, record, subject, change);
	}
	if (change->kind == GALLERY_DELETE_SUBJECT)
		return apply_delete_subject(txn, record, subject, outcome);
	error = change->kind == GALLERY_EXPIRE
			? expire_encounter(store, txn, record, subject, change, outcome)
			: apply_delete_encounter(store, txn, record, subject, change->encounter.id,
						 outcome);
	/* A followed log holds no more of what was erased there than that it was erased. */
	return change->replica && error == BM_ENOENCOUNTER ? 0 : error;
}

static bool remove_takes_last(struct subject *subject, const struct gallery_change *change)
{
	return change->kind == GALLERY_DELETE_SUBJECT ||
	       (subject->n == 1 && encounter_find(subject, change->encounter.id));
}

/* A removal that is made here: checks it, and ends the items that end with it. */
static int remove_decide(const struct gallery_store *store, struct db_txn *txn,
			 const struct record_key *person, struct subject *subject,
			 const struct gallery_change *change, bool *is_last)
{
	const bool is_all = change->kind == GALLERY_DELETE_SUBJECT;
	int error = 0;

	*is_last = remove_takes_last(subject, change);
	if (!subject->n && !subject->is_ruined && !(is_all && person_has_items(txn, person)))
		return txn->error ? txn->error : BM_ENOREFERENCE;
	if (subject->is_held && change->kind != GALLERY_WITHDRAW)
		return BM_EHELD;
	if (!is_all && !encounter_find(subject, change->encounter.id))
		return BM_ENOENCOUNTER;
	/* All of the person's changes end anyway. A shared log would search them for each item. */
	if (*is_last && person_has_items(txn, person))
		error = encounter_erase_told(store, txn, person, (struct bytes){0});
	return error ? error : person_lose(store, txn, person, change, *is_last);
}

/*
 * Whether a followed deletion is part of an enrolment that was erased since. All changes of an
 * enrolment that supersedes have the same time, and the new encounter comes first.
 */
static bool remove_is_superseded(struct db_txn *txn, const struct gallery_change *change)
{
	struct changes_entry entry;
	struct changes_place head;

	if (change->kind != GALLERY_DELETE_ENCOUNTER || changes_head(txn, &head))
		return false;
	for (uint64_t back = 0; back <= GALLERY_MAX_ENCOUNTERS && back < head.sequence; back++) {
		if (changes_get(txn, head.sequence - back, &entry) ||
		    entry.time_ms != change->now_ms)
			break;
		if (!entry.sealed.len)
			return true;
	}
	return false;
}

/*
 * A removal that is followed says whether it took the last encounter. A version before 11 does not,
 * and has erased the person's items with the last one without logging that. Only for its changes is
 * that worked out here, as far as a log with erased changes allows; tally.h finds the rest.
 */
static int remove_follow(const struct gallery_store *store, struct db_txn *txn,
			 const struct record_key *person, struct subject *subject,
			 const struct gallery_change *change, bool *is_last)
{
	if (change->replica->result != CHANGE_LEFT_UNKNOWN) {
		*is_last = change->replica->result == CHANGE_LEFT_NONE;
		return 0;
	}
	tally_compare(txn, 0);
	*is_last = remove_takes_last(subject, change) && !remove_is_superseded(txn, change);
	return *is_last ? item_erase_owned(store, txn, key_bytes(person)) : txn->error;
}

static int remove_from_subject(struct gallery_store *store, struct db_txn *txn,
			       struct gallery_record *record, struct subject *subject,
			       const struct gallery_change *change, struct gallery_outcome *outcome)
{
	const struct record_key person = subject_key(record->id, subject->pseudonym);
	struct logged logged = {
		.change = change,
		.gallery = record,
		.pseudonym = subject->pseudonym,
		.encounter = change->kind == GALLERY_DELETE_SUBJECT ? "" : change->encounter.id};
	bool is_last;
	int error = change->replica ? remove_follow(store, txn, &person, subject, change, &is_last)
				    : remove_decide(store, txn, &person, subject, change, &is_last);

	logged.result = is_last ? CHANGE_LEFT_NONE : CHANGE_LEFT_SOME;
	if (!error)
		error = remove_encounters(store, txn, record, subject, change, outcome);
	if (!error && is_last) {
		suspicions_see_end(store, txn, person.data, change);
		error = encounter_erase_told(store, txn, &person, (struct bytes){0});
	}
	if (!error)
		error = change_log(store, txn, &logged);
	return error || !is_last || change->replica
		       ? error
		       : person_restate(store, txn, &person, change->now_ms);
}

/* The order of expiry has no place for what a hold keeps. */
static void change_places(struct db_txn *txn, struct gallery_record *record,
			  const struct subject *subject, bool is_held)
{
	if (is_held == subject->is_held)
		return;
	for (uint16_t i = 0; i < subject->n; i++) {
		if (is_held)
			expiry_remove(txn, record->id, subject, &subject->encounters[i]);
		else
			expiry_add(txn, record->id, subject, &subject->encounters[i]);
	}
	record->held += is_held ? 1 : -1u;
}

static int change_holds(const struct gallery_store *store, struct db_txn *txn,
			struct gallery_record *record, const struct subject *subject,
			const struct gallery_change *change, struct gallery_outcome *outcome)
{
	const struct logged logged = {.change = change,
				      .gallery = record,
				      .pseudonym = subject->pseudonym,
				      .encounter = ""};
	struct holds holds = {0};
	int error = subject->n || subject->is_ruined
			    ? holds_recover(store, txn, record->id, subject->pseudonym,
					    change->now_ms, &holds)
			    : BM_ENOREFERENCE;

	if (!error && change->kind == GALLERY_HOLD)
		error = hold_place(store, txn, record->id, subject->pseudonym, &holds, change);
	else if (!error)
		error = hold_release(store, txn, record->id, subject->pseudonym, &holds, change);
	/*
	 * A followed log may have lost what it was placed on, which was erased there since, and
	 * places a hold once more where that may be so.
	 */
	if (change->replica &&
	    (error == BM_ENOREFERENCE || error == BM_ENOHOLD || error == BM_EEXISTS))
		error = 0;
	else if (!error)
		change_places(txn, record, subject, holds.n);
	outcome->holds = holds.n;
	return error ? error : change_log(store, txn, &logged);
}

/* The encounter was put by a change before this one. */
static int apply_keep_image(const struct gallery_store *store, struct db_txn *txn,
			    const struct gallery_record *record, struct subject *subject,
			    const struct gallery_change *change)
{
	const struct stored_encounter *encounter = encounter_find(subject, change->encounter.id);
	const struct logged logged = {.change = change,
				      .gallery = record,
				      .pseudonym = subject->pseudonym,
				      .encounter = change->encounter.id};
	int error = !subject->n ? BM_ENOREFERENCE : !encounter ? BM_ENOENCOUNTER : 0;

	if (!error)
		error = image_keep(store, txn, record->id, subject->pseudonym, encounter,
				   change->image);
	return error ? error : change_log(store, txn, &logged);
}

static int apply_note(const struct gallery_store *store, struct db_txn *txn,
		      const struct gallery_record *record, const struct subject *subject,
		      const struct gallery_change *change)
{
	const struct logged logged = {.change = change,
				      .gallery = record,
				      .pseudonym = subject->pseudonym,
				      .encounter = ""};
	const struct record_key person = subject_key(record->id, subject->pseudonym);
	int error = subject->n || change->replica || person_has_items(txn, &person)
			    ? note_write(txn, change)
			    : BM_ENOREFERENCE;

	return error ? error : change_log(store, txn, &logged);
}

/*
 * Deletes up to max former encounters of the new one's type, and counts them. Each is a deletion of
 * its own, so that it is followed.
 */
static int apply_supersede(struct gallery_store *store, struct db_txn *txn,
			   struct gallery_record *record, struct subject *subject,
			   const struct gallery_change *change, uint32_t max,
			   struct gallery_outcome *outcome)
{
	struct gallery_change former = {.kind = GALLERY_DELETE_ENCOUNTER,
					.gallery = change->gallery,
					.subject = change->subject,
					.now_ms = change->now_ms};
	struct gallery_outcome left;
	int error = 0;

	for (uint16_t i = 0; !error && i < subject->n && outcome->encounters < max;) {
		const struct stored_encounter *old = &subject->encounters[i];

		if (strncmp(old->type, change->encounter.type, sizeof(old->type)) != 0 ||
		    !strncmp(old->id, outcome->encounter, sizeof(old->id))) {
			i++;
			continue;
		}
		text_load(former.encounter.id, old->id, GALLERY_ENCOUNTER_MAX);
		error = remove_from_subject(store, txn, record, subject, &former, &left);
		outcome->encounters++;
	}
	return error;
}

static int apply_put(struct gallery_store *store, struct db_txn *txn, struct gallery_record *record,
		     struct subject *subject, const struct gallery_change *change,
		     struct gallery_outcome *outcome)
{
	int error = 0;

	suspicions_see_put(store, subject_key(record->id, subject->pseudonym).data, change);
	if (!change->supersede || subject->is_held)
		return encounter_put(store, txn, record, subject, change, outcome);
	*outcome = (struct gallery_outcome){0};
	/* A subject may have become full before its purpose began to supersede. */
	if (subject->n == GALLERY_MAX_ENCOUNTERS && !encounter_find(subject, change->encounter.id))
		error = apply_supersede(store, txn, record, subject, change, 1, outcome);
	if (!error)
		error = encounter_put(store, txn, record, subject, change, outcome);
	return error ? error
		     : apply_supersede(store, txn, record, subject, change, GALLERY_MAX_ENCOUNTERS,
				       outcome);
}

/* Whose change it is: found by the id here, by the pseudonym where another store tells. */
static int apply_find_pseudonym(const struct gallery_store *store,
				const struct gallery_change *change, uint32_t gallery,
				uint8_t out[KEYS_PSEUDONYM_LEN])
{
	if (!change->replica)
		return subject_pseudonym(store, gallery, change->subject, out);
	memcpy(out, change->replica->pseudonym, KEYS_PSEUDONYM_LEN);
	return change->replica->gallery == gallery ? 0 : BM_EDIVERGED;
}

/* An absent or ruined subject has no encounters. A ruined mark is simply dropped. */
static int apply_find_subject(struct db_txn *txn, uint32_t gallery, const uint8_t *pseudonym,
			      struct subject *subject)
{
	const struct record_key key = subject_key(gallery, pseudonym);
	const int error = subject_recover(txn, gallery, pseudonym, subject);
	struct bytes holds;

	if (error != BM_ENOREFERENCE && error != BM_ECORRUPT)
		return error;
	memcpy(subject->pseudonym, pseudonym, KEYS_PSEUDONYM_LEN);
	subject->n = 0;
	subject->forget_ms = 0;
	subject->is_ruined = error == BM_ECORRUPT && !subject_drop_mark(txn, &key);
	subject->is_held = subject->is_ruined && db_get(txn, DB_HOLDS, key_bytes(&key), &holds);
	return txn->error;
}

/*
 * A followed log has lost what was erased in it, but not the numbers of its rows. Where older
 * software numbered them otherwise, they stay as they are here.
 */
static void follow_numbers(struct gallery_record *record, const struct gallery_change *change,
			   bool before)
{
	bool adds = change->kind == GALLERY_PUT || change->kind == GALLERY_REVISE ||
		    change->kind == GALLERY_REPLACE;
	uint64_t next =
		change->replica && change->kind != GALLERY_STAGE ? change->replica->next_row : 0;

	if (next && next - (before && adds) > record->next_row)
		record->next_row = next - (before && adds);
	if (change->replica && change->replica->next_staged > record->staged.next_row)
		record->staged.next_row = change->replica->next_staged;
}

/* Whether a change reads or removes rows that are there. */
static bool change_needs_rows(const struct gallery_change *change, const struct subject *subject)
{
	return subject->n && (change->kind != GALLERY_PUT || change->supersede) &&
	       change->kind != GALLERY_KEEP_IMAGE && change->kind != GALLERY_NOTE &&
	       change->kind != GALLERY_STAGE;
}

static bool change_takes_all(const struct gallery_change *change)
{
	return change->kind == GALLERY_DELETE_SUBJECT ||
	       (change->replica && change_removes(change->kind) &&
		change->replica->result == CHANGE_LEFT_NONE);
}

static bool change_is_of_holds(const struct gallery_change *change)
{
	return change->kind == GALLERY_HOLD || change->kind == GALLERY_RELEASE;
}

/* Corrects the rows that a change needs. A subject that lacks one is erased like a ruined one. */
static int change_prepare_rows(struct gallery_store *store, struct db_txn *txn,
			       const struct gallery_record *record, struct subject *subject,
			       const struct gallery_change *change)
{
	const bool takes_all = change_takes_all(change);
	int error = gather_flush(store, txn);

	if (!error && !change_is_of_holds(change))
		error = salvage_subject(store, txn, record, subject,
					takes_all ? NULL
						  : encounter_find(subject, change->encounter.id));
	if (error != BM_ECORRUPT || !takes_all)
		return error;
	subject->is_ruined = true;
	subject->n = 0;
	return txn->error;
}

int primitive_apply_to(struct gallery_store *store, struct db_txn *txn,
		       const struct gallery_change *change, const uint8_t *pseudonym,
		       struct gallery_outcome *outcome)
{
	uint8_t own[KEYS_PSEUDONYM_LEN];
	struct gallery_record record;
	struct subject subject;
	int error = catalog_find(txn, change->gallery, &record);

	if (!error && !pseudonym)
		error = apply_find_pseudonym(store, change, record.id, own);
	if (!error)
		error = apply_find_subject(txn, record.id, pseudonym ? pseudonym : own, &subject);
	if (!error && (subject.is_ruined || change_needs_rows(change, &subject)))
		error = change_prepare_rows(store, txn, &record, &subject, change);
	if (error)
		return error;
	follow_numbers(&record, change, true);
	staged_settle(&record, &subject);
	if (subject.is_ruined && !change_takes_all(change) && !change_is_of_holds(change))
		error = change->replica ? ruin_pass(store, txn, &record, change) : BM_ECORRUPT;
	else if (change->kind == GALLERY_PUT)
		error = apply_put(store, txn, &record, &subject, change, outcome);
	else if (change->kind == GALLERY_REVISE)
		error = encounter_revise(store, txn, &record, &subject, change);
	else if (change->kind == GALLERY_REPLACE)
		error = encounter_replace(store, txn, &record, &subject, change, outcome);
	else if (change->kind == GALLERY_STAGE)
		error = staged_put(store, txn, &record, &subject, change);
	else if (change->kind == GALLERY_KEEP_IMAGE)
		error = apply_keep_image(store, txn, &record, &subject, change);
	else if (change->kind == GALLERY_NOTE)
		error = apply_note(store, txn, &record, &subject, change);
	else if (change_is_of_holds(change))
		error = change_holds(store, txn, &record, &subject, change, outcome);
	else
		error = remove_from_subject(store, txn, &record, &subject, change, outcome);
	follow_numbers(&record, change, false);
	if (!error)
		catalog_write(txn, &record);
	return error ? error : txn->error;
}

static int apply_rotate(struct gallery_store *store, struct db_txn *txn,
			const struct gallery_change *change, struct gallery_outcome *outcome)
{
	const struct gallery_replica *replica = change->replica;
	unsigned generation = replica ? replica->generation : keys_generations(store->keys) - 1;
	struct gallery_record record;
	int error = gather_flush(store, txn);

	if (!error)
		error = catalog_find(txn, change->gallery, &record);
	if (!error && record.staged.set)
		error = replica ? BM_EDIVERGED : BM_ESTAGED;
	/* A follower, too, has to wait until its upkeep has ended the last rotation. */
	if (!error && row_generation(rows_first(txn, &record)) != row_generation(record.next_row))
		error = BM_EREENCODING;
	if (!error && generation <= row_generation(record.next_row))
		error = replica ? BM_EDIVERGED : BM_EKEYNEWEST;
	if (!error)
		error = reencode_begin(store, txn, &record, generation);
	if (error)
		return error;
	catalog_to_info(&record, &outcome->gallery);
	return log_gallery(store, txn, change, &record);
}

/* Erases the encounters of a subject that have no template of the second model. */
static int erase_unstaged(struct gallery_store *store, struct db_txn *txn,
			  struct gallery_record *record, struct subject *subject)
{
	const struct gallery_record view = staged_view(record);
	struct gallery_outcome left = {.encounters = subject->n};
	char id[GALLERY_ENCOUNTER_MAX + 1];
	int error = 0;

	staged_settle(record, subject);
	for (uint16_t i = 0; !error && left.encounters && i < subject->n;) {
		if (encounter_row(&view, &subject->encounters[i])) {
			i++;
			continue;
		}
		text_load(id, subject->encounters[i].id, GALLERY_ENCOUNTER_MAX);
		error = apply_delete_encounter(store, txn, record, subject, id, &left);
	}
	return error;
}

static int erase_all_unstaged(struct gallery_store *store, struct db_txn *txn,
			      struct gallery_record *record)
{
	static const uint8_t first[KEYS_PSEUDONYM_LEN];
	struct record_key at = subject_key(record->id, first);
	struct subject subject;
	struct db_each each;
	int error = 0;

	while (!error && record->staged.encounters < record->encounters) {
		db_each_open(txn, DB_SUBJECTS, key_bytes(&at), sizeof(record->id), &each);
		error = db_each_next(&each)
				? apply_find_subject(txn, record->id, each.cursor.key + 4, &subject)
				: BM_ECORRUPT;
		db_each_close(&each);
		if (error)
			break;
		/* The next one sorts at or behind the same key with another byte. */
		at = subject_key(record->id, subject.pseudonym);
		at.data[at.len++] = 0;
		error = erase_unstaged(store, txn, record, &subject);
	}
	return error ? error : txn->error;
}

/*
 * Where the first model ended, every encounter had a template of the second. A followed log has
 * lost that of one that was erased since, but the encounter may be here from before. It goes now,
 * as if it had been lost altogether.
 */
static int apply_drop_model(struct gallery_store *store, struct db_txn *txn,
			    const struct gallery_change *change)
{
	const struct gallery_replica *replica = change->replica;
	char name[GALLERY_NAME_MAX + 1] = "";
	struct gallery_record record;
	int error = gather_flush(store, txn);

	while (replica && !error && !(error = catalog_next(txn, name, &record))) {
		text_load(name, record.name, GALLERY_NAME_MAX);
		if (!record.staged.set || record.staged.encounters == record.encounters ||
		    memcmp(replica->digest, record.digest, sizeof(record.digest)) != 0)
			continue;
		error = erase_all_unstaged(store, txn, &record);
		catalog_write(txn, &record);
	}
	if (!error || error == BM_ENOGALLERY)
		error = staged_apply(store, txn, change);
	return error || replica ? error : item_end_with_model(store, txn, change->now_ms);
}

int primitive_apply(struct gallery_store *store, struct db_txn *txn,
		    const struct gallery_change *change, struct gallery_outcome *outcome)
{
	switch (change->kind) {
	case GALLERY_CREATE:
		return apply_create(store, txn, change, outcome);
	case GALLERY_DROP:
	case GALLERY_DROP_ALL:
		return drop_apply(store, txn, change, outcome);
	case GALLERY_SET_ID_RULE:
		return apply_id_rule(store, txn, change, outcome);
	case GALLERY_ROTATE:
		return apply_rotate(store, txn, change, outcome);
	case GALLERY_ITEM:
		return item_apply(store, txn, change);
	case GALLERY_DROP_MODEL:
		return apply_drop_model(store, txn, change);
	case GALLERY_STAGE_MODEL:
	case GALLERY_CUT_OVER:
	case GALLERY_ROLL_BACK:
		return staged_apply(store, txn, change);
	default:
		return primitive_apply_to(store, txn, change, NULL, outcome);
	}
}
