#include "links.h"

#include "history.h"
#include "service/core/ids.h"
#include "service/core/items.h"
#include "store/gallery/kinds.h"
#include "store/gallery/lookalikes.h"

/* A walk through the links that name one id, in all galleries that share it. */
struct links_walk {
	struct service_call *call;
	struct db_txn *txn;
	struct gallery_target id, place;
	size_t at;
	int error;
	uint8_t owner[REQUESTS_OWNER_LEN];
	char name[ITEM_NAME_LEN];
};

static bool links_next(struct links_walk *walk)
{
	while (!walk->error) {
		if (walk->at &&
		    gallery_next_item_of(walk->txn, walk->owner, LINKED_IDS_PREFIX, walk->name))
			return true;
		walk->error = walk->txn->error;
		if (!ids_next_sharing(walk->call, walk->txn, walk->id.gallery, walk->id.subject,
				      &walk->at, &walk->place, &walk->error))
			break;
		strcpy(walk->name, LINKED_IDS_PREFIX);
		walk->error = gallery_owner(walk->call->service->options.store, walk->txn,
					    walk->place.gallery, walk->place.subject, walk->owner);
	}
	return false;
}

/* Returns NULL for a damaged link, which the store reports. */
static const Biomatch__V1__LinkedIds *links_open(struct links_walk *walk)
{
	ProtobufCMessage *message;
	const int error =
		items_get(walk->call->service, walk->txn, walk->name,
			  &biomatch__v1__linked_ids__descriptor, &walk->call->arena, &message);
	const Biomatch__V1__LinkedIds *link = error ? NULL : (void *)message;

	walk->error = error == BM_ECORRUPT ? walk->txn->error : error;
	return link && link->n_candidates ? link : NULL;
}

bool links_have(const struct linked_id *list, const char *subject)
{
	while (list && strcmp(list->id.subject, subject) != 0)
		list = list->next;
	return list;
}

/* Inserts the ids that are linked to `at` behind it, unless the list has them. */
static int links_add(struct service_call *call, struct db_txn *txn, const struct linked_id *list,
		     struct linked_id *at)
{
	struct links_walk walk = {call, txn, .id = at->id};

	while (links_next(&walk)) {
		const Biomatch__V1__LinkedIds *link = links_open(&walk);
		struct linked_id *added;
		const char *other;

		if (!link)
			continue;
		other = strcmp(link->subject_id, walk.place.subject) ? link->subject_id
								     : link->candidates[0];
		if (links_have(list, other))
			continue;
		added = call_alloc(call, sizeof(*added));
		if (!added)
			return BM_ENOMEM;
		*added = (struct linked_id){at->next, {walk.place.gallery, other}};
		at->next = added;
	}
	return walk.error;
}

int links_read(struct service_call *call, struct db_txn *txn, const char *gallery,
	       const char *subject, struct linked_id **out)
{
	struct linked_id own = {.id = {gallery, subject}};
	int error = 0;

	for (struct linked_id *at = &own; !error && at; at = at->next)
		error = links_add(call, txn, &own, at);
	*out = own.next;
	return error;
}

int links_list(struct service_call *call, struct db_txn *txn, const char *gallery,
	       const char *subject, char ***out, size_t *n)
{
	struct linked_id *all;
	size_t room = 0;
	const int error = links_read(call, txn, gallery, subject, &all);

	*n = 0;
	if (error || !all)
		return error;
	for (const struct linked_id *one = all; one; one = one->next)
		room++;
	*out = call_alloc(call, room * sizeof(**out));
	for (; *out && all; all = all->next) {
		if (policy_has_gallery(call->purpose, all->id.gallery))
			(*out)[(*n)++] = (char *)(uintptr_t)all->id.subject;
	}
	return *out ? 0 : BM_ENOMEM;
}

bool links_next_sharing(struct service_call *call, struct db_txn *txn, struct gallery_target own,
			struct linked_id **linked, size_t *at, struct gallery_target *out,
			int *error)
{
	do {
		const struct gallery_target id = *linked ? (*linked)->id : own;

		if (ids_next_sharing(call, txn, id.gallery, id.subject, at, out, error))
			return true;
		*at = 0;
		if (*linked)
			*linked = (*linked)->next;
		else if (!*error)
			*error = links_read(call, txn, own.gallery, own.subject, linked);
	} while (*linked);
	return false;
}

static int links_put(struct service_call *call, struct db_txn *txn,
		     const Biomatch__V1__Case *decided, char **other)
{
	const struct gallery_store *store = call->service->options.store;
	Biomatch__V1__LinkedIds link = BIOMATCH__V1__LINKED_IDS__INIT;
	char name[ITEM_NAME_LEN] = LINKED_IDS_PREFIX KIND_PAIR;
	uint8_t owners[2][REQUESTS_OWNER_LEN];
	const int error =
		gallery_owner(store, txn, decided->gallery, decided->subject_id, owners[0])
			?: gallery_owner(store, txn, decided->gallery, *other, owners[1]);

	if (error)
		return error;
	kind_name_pair(owners[0], owners[1], name + strlen(LINKED_IDS_PREFIX));
	link.subject_id = decided->subject_id;
	link.candidates = other;
	link.n_candidates = 1;
	link.case_id = decided->case_id;
	link.decided_at = decided->decided_at;
	return items_put_message(call->service, txn, name, (const uint8_t *)owners, 2, &link.base);
}

int links_begin(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *decided)
{
	const Biomatch__V1__CaseOpinion *last = case_last_opinion(decided);
	int error = 0;

	for (size_t i = 0;
	     !error && last && i < last->n_candidate_findings && i < decided->n_candidates; i++) {
		/* The two may have been merged since. */
		if (last->candidate_findings[i] == FINDING(NEW_DOCUMENT) &&
		    strcmp(decided->candidates[i], decided->subject_id) != 0)
			error = links_put(call, txn, decided, &decided->candidates[i]);
	}
	return error;
}

int links_end(struct service_call *call, struct db_txn *txn, const char *gallery,
	      const char *subject, const char *case_id)
{
	struct links_walk walk = {call, txn, .id = {gallery, subject}};

	while (links_next(&walk)) {
		const Biomatch__V1__LinkedIds *link = case_id ? links_open(&walk) : NULL;

		if (!case_id || (link && !strcmp(link->case_id, case_id)))
			walk.error = items_remove(call->service, txn, walk.name);
	}
	return walk.error;
}
