#include "person.h"

#include "biomatch/v1/case_service.pb-c.h"
#include "item_copy.h"
#include "store/gallery/lookalikes.h"

/* A walk through a person's items. */
struct person_walk {
	const struct gallery_store *store;
	struct db_txn *txn;
	const uint8_t *owner;
	const struct gallery_change *change;
	bool is_last;                       /* no encounter is left after the change */
	uint8_t target[REQUESTS_OWNER_LEN]; /* of a merge */
	char name[GALLERY_ITEM_MAX + 1];    /* of the item at hand */
	struct arena arena;                 /* the same */
};

static int person_walk(struct person_walk *walk, int (*visit)(struct person_walk *walk))
{
	int error = 0;

	while (!error && gallery_next_item_of(walk->txn, walk->owner, "", walk->name)) {
		error = visit(walk);
		arena_reset(&walk->arena);
	}
	return error ? error : walk->txn->error;
}

static int person_read_item(struct person_walk *walk, struct item_copy *out)
{
	return item_copy_read(walk->store, walk->txn, walk->name, &walk->arena, out);
}

bool person_has_items(struct db_txn *txn, const struct record_key *person)
{
	char name[GALLERY_ITEM_MAX + 1] = "";

	return gallery_next_item_of(txn, person->data, "", name);
}

/* An item of an unknown kind is erased with its person, too. */
static enum kind_loss person_cell(const struct kind *kind, enum gallery_change_kind change)
{
	if (change == GALLERY_EXPIRE)
		return kind ? kind->expiry : LOSS_STAYS;
	if (change == GALLERY_WITHDRAW)
		return kind ? kind->move : LOSS_STAYS;
	return kind ? kind->erasure : LOSS_WITH_LAST;
}

static int person_names_encounter(struct person_walk *walk, bool *out)
{
	struct item_copy item;
	int error = person_read_item(walk, &item);
	char **encounter = !error && item.message ? kind_ids(item.message).encounter : NULL;

	/* A damaged item may be about this encounter, and must not outlive it. */
	*out = error == BM_ECORRUPT ||
	       (encounter && !strcmp(*encounter, walk->change->encounter.id));
	return error == BM_ECORRUPT ? walk->txn->error : error;
}

/* Whether no other owner of the item has an encounter. */
static int person_is_alone(struct person_walk *walk, bool *out)
{
	struct subject other;
	struct item_people people;
	int error = 0;

	*out = true;
	if (!item_people(walk->txn, bytes_of_text(walk->name), &people))
		return walk->txn->error;
	for (size_t i = 0; !error && i < people.n; i++) {
		const uint8_t *owner = people.owners[i];

		if (!memcmp(owner, walk->owner, REQUESTS_OWNER_LEN))
			continue;
		error = subject_read(walk->txn, bytes_get_be32(owner), owner + sizeof(uint32_t),
				     &other);
		if (error == BM_ECORRUPT || (!error && other.n))
			*out = false;
		if (error == BM_ENOREFERENCE || error == BM_ECORRUPT)
			error = walk->txn->error;
	}
	return error;
}

/* A hold goes to another gallery with the last encounter, and would keep nothing here. */
static bool person_takes_hold_away(const struct person_walk *walk, const struct kind *kind)
{
	struct bytes holds;

	return walk->is_last && kind && kind->hold == HOLD_KEEPS &&
	       db_get(walk->txn, DB_HOLDS, (struct bytes){walk->owner, REQUESTS_OWNER_LEN}, &holds);
}

static int person_lose_item(struct person_walk *walk)
{
	const struct kind *kind = kind_of(bytes_of_text(walk->name));
	const enum kind_loss cell = person_cell(kind, walk->change->kind);
	bool ends = walk->is_last && cell != LOSS_STAYS;
	int error = 0;

	if (cell == LOSS_WITH_ENCOUNTER && !ends)
		error = person_names_encounter(walk, &ends);
	else if (cell == LOSS_WITH_ALL && ends)
		error = person_is_alone(walk, &ends);
	if (error)
		return error;
	if (ends ? item_is_kept(walk->txn, walk->name) : person_takes_hold_away(walk, kind))
		return BM_EHELD;
	return ends ? item_end(walk->store, walk->txn, walk->name, walk->change->now_ms) : 0;
}

int person_lose(const struct gallery_store *store, struct db_txn *txn,
		const struct record_key *person, const struct gallery_change *change, bool is_last)
{
	struct person_walk walk = {store, txn, person->data, change, .is_last = is_last};

	return person_walk(&walk, person_lose_item);
}

static int person_restate_item(struct person_walk *walk)
{
	struct item_copy item;
	int error = person_read_item(walk, &item);

	if (error)
		return error == BM_ECORRUPT ? walk->txn->error : error;
	return item_copy_write(walk->store, walk->txn, &item, walk->change->now_ms);
}

int person_restate(const struct gallery_store *store, struct db_txn *txn,
		   const struct record_key *person, int64_t now_ms)
{
	const struct gallery_change change = {.now_ms = now_ms};
	struct person_walk walk = {store, txn, person->data, .change = &change};

	return person_walk(&walk, person_restate_item);
}

/* The target takes the person's place among the owners, and is there once. */
static void person_replace_owner(const struct person_walk *walk, struct item_copy *item)
{
	bool has_target = false;
	size_t n = 0;

	for (size_t i = 0; i < item->n_owners; i++) {
		const bool is_one = !memcmp(item->owners[i], walk->owner, REQUESTS_OWNER_LEN) ||
				    !memcmp(item->owners[i], walk->target, REQUESTS_OWNER_LEN);

		if (!is_one || !has_target)
			memmove(item->owners[n++], is_one ? walk->target : item->owners[i],
				REQUESTS_OWNER_LEN);
		has_target |= is_one;
	}
	item->n_owners = n;
}

/* Two candidates have become one, who is cleared only if both were. */
static void person_fold_finding(Biomatch__V1__CaseOpinion *opinion, size_t into, size_t from)
{
	Biomatch__V1__CaseFinding *findings = opinion->candidate_findings;

	if (from >= opinion->n_candidate_findings)
		return;
	if (findings[into] == BIOMATCH__V1__CASE_FINDING__CASE_FINDING_DIFFERENT ||
	    (findings[into] == BIOMATCH__V1__CASE_FINDING__CASE_FINDING_NEW_DOCUMENT &&
	     findings[from] == BIOMATCH__V1__CASE_FINDING__CASE_FINDING_UNDECIDED) ||
	    findings[from] == BIOMATCH__V1__CASE_FINDING__CASE_FINDING_SAME)
		findings[into] = findings[from];
	opinion->n_candidate_findings--;
	memmove(findings + from, findings + from + 1,
		(opinion->n_candidate_findings - from) * sizeof(*findings));
}

static void person_fold_findings(ProtobufCMessage *message, size_t into, size_t from)
{
	if (message->descriptor != &biomatch__v1__case__descriptor)
		return;
	for (size_t i = 0; i < ((Biomatch__V1__Case *)message)->n_opinions; i++)
		person_fold_finding(((Biomatch__V1__Case *)message)->opinions[i], into, from);
}

/* Replaces the person's id in a message. A case whose subject is one of its candidates now keeps
 * both. */
static void person_replace_id(const struct gallery_change *change, ProtobufCMessage *message)
{
	const struct kind_ids ids = kind_ids(message);
	char *target = (char *)(uintptr_t)change->to.subject;
	bool has_target = false;
	size_t n = 0, place = 0;

	if (ids.subject && !strcmp(*ids.subject, change->subject))
		*ids.subject = target;
	if (!ids.others)
		return;
	for (size_t i = 0; i < *ids.n_others; i++) {
		const bool is_one =
			!strcmp(ids.others[i], change->subject) || !strcmp(ids.others[i], target);

		if (!has_target)
			place = n;
		if (!is_one || !has_target)
			ids.others[n++] = is_one ? target : ids.others[i];
		else
			person_fold_findings(message, place, n);
		has_target |= is_one;
	}
	*ids.n_others = n;
}

static int person_merge_item(struct person_walk *walk)
{
	const struct kind *kind = kind_of(bytes_of_text(walk->name));
	const int64_t now_ms = walk->change->now_ms;
	struct item_copy item;
	struct bytes there;
	int error;

	if (!kind || kind->merge == MERGE_STAYS)
		return 0;
	error = person_read_item(walk, &item);
	if (error)
		return error;
	person_replace_owner(walk, &item);
	/* A finding about the two who are merged is about no pair any more. */
	if (kind->merge == MERGE_ENDS ||
	    kind_name_owners(kind, item.owners[0], item.n_owners, item.name))
		return item_end(walk->store, walk->txn, walk->name, now_ms);
	if (strcmp(item.name, walk->name) != 0) {
		error = item_end(walk->store, walk->txn, walk->name, now_ms);
		/* The target keeps its own. */
		if (error || db_get(walk->txn, DB_ITEMS, bytes_of_text(item.name), &there))
			return error;
	}
	if (item.message) {
		person_replace_id(walk->change, item.message);
		error = item_copy_pack(&item, &walk->arena);
	}
	return error ? error : item_copy_write(walk->store, walk->txn, &item, now_ms);
}

int person_merge(const struct gallery_store *store, struct db_txn *txn,
		 const struct gallery_change *change)
{
	uint8_t owner[REQUESTS_OWNER_LEN];
	struct person_walk walk = {store, txn, owner, .change = change};
	int error = gallery_owner(store, txn, change->gallery, change->subject, owner);

	if (!error)
		error = gallery_owner(store, txn, change->gallery, change->to.subject, walk.target);
	if (!error)
		error = person_walk(&walk, person_merge_item);
	return !error && lookalikes_count(txn, walk.target) > LOOKALIKES_MAX ? BM_ELIMIT : error;
}
