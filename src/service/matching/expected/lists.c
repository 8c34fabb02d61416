#include "lists.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "service/core/audit_entry.h"
#include "store/db/db.h"
#include "store/gallery/kinds.h"
#include "watch/metrics/metrics.h"

#define LIST_PREFIX    KIND_LIST_PREFIX
#define SUBJECT_PREFIX "expected-on/"
#define END_PREFIX     "expected-end/"
/* Characters of GALLERY/ and of TIME/. */
#define LIST_GALLERY_LEN 9
#define LIST_TIME_LEN    13
/* Subjects that one batch of upkeep takes off a list. */
#define LIST_ERASED_AT_ONCE 128

/* An item cannot be empty. */
static const struct bytes list_mark = {(const uint8_t *)"", 1};

static void list_name(const char *key, char out[ITEM_NAME_LEN])
{
	snprintf(out, ITEM_NAME_LEN, LIST_PREFIX "%.33s", key);
}

/* Returns the end of what all its subjects' names begin with. */
static char *list_name_subjects(const char *key, char out[ITEM_NAME_LEN])
{
	return out + snprintf(out, ITEM_NAME_LEN, SUBJECT_PREFIX "%.24s/", key + LIST_GALLERY_LEN);
}

int list_find(const struct service *service, struct db_txn *txn, const char *gallery,
	      const char *name, struct list_place *out)
{
	int error = gallery_owner(service->options.store, txn, gallery, NULL, out->gallery);

	if (error)
		return error;
	snprintf(out->key, sizeof(out->key), "%08" PRIx32 "/", bytes_get_be32(out->gallery));
	return kind_name_list(service->options.keys, out->gallery, name,
			      out->key + LIST_GALLERY_LEN);
}

static int list_load(const struct service *service, struct db_txn *txn, const char *key,
		     struct arena *arena, Biomatch__V1__ExpectedList **out, bool *is_over)
{
	char name[ITEM_NAME_LEN];
	ProtobufCMessage *message;
	int64_t until_ms = 0;
	int error;

	list_name(key, name);
	error = items_get(service, txn, name, &biomatch__v1__expected_list__descriptor, arena,
			  &message);
	*out = (Biomatch__V1__ExpectedList *)message;
	if (!error && *out && (!(*out)->until || wire_time_ms((*out)->until, &until_ms)))
		error = BM_ECORRUPT;
	*is_over = until_ms <= clock_wall_ms();
	return error;
}

int list_read(struct service_call *call, struct db_txn *txn, const struct list_place *place,
	      Biomatch__V1__ExpectedList **out)
{
	bool is_over;
	int error = list_load(call->service, txn, place->key, &call->arena, out, &is_over);

	if (is_over)
		*out = NULL;
	return error;
}

int list_read_revision(struct service_call *call, const char *gallery, const char *name,
		       uint64_t *out)
{
	Biomatch__V1__ExpectedList *list = NULL;
	struct list_place place;
	struct db_txn txn;
	int error = db_begin_read(call->service->options.db, &txn);

	if (error)
		return error;
	error = list_find(call->service, &txn, gallery, name, &place);
	if (!error)
		error = list_read(call, &txn, &place, &list);
	db_abort(&txn);
	*out = !error && list ? list->revision + 1 : 0;
	return error == BM_ENOGALLERY ? 0 : error;
}

int list_read_subjects(struct service_call *call, struct db_txn *txn,
		       const struct list_place *place, struct list_subjects *out)
{
	char prefix[ITEM_NAME_LEN];
	size_t max;

	list_name_subjects(place->key, prefix);
	max = gallery_count_items(txn, prefix);
	out->owners = call_alloc(call, max * sizeof(*out->owners));
	return out->owners ? gallery_item_owners(txn, prefix, out->owners, max, &out->n)
			   : BM_ENOMEM;
}

static void list_name_subject(const char *key, const uint8_t owner[REQUESTS_OWNER_LEN],
			      char out[ITEM_NAME_LEN])
{
	bytes_to_hex(owner + sizeof(uint32_t), ITEM_KEY_BYTES, list_name_subjects(key, out));
}

/* What the names of a gallery's lists begin with. */
static void list_name_gallery(const struct list_place *place, char out[ITEM_NAME_LEN])
{
	snprintf(out, ITEM_NAME_LEN, LIST_PREFIX "%.*s", LIST_GALLERY_LEN, place->key);
}

/* Adds the list unless its time is over, or the subject is not on it. */
static int lists_add(struct service_call *call, struct db_txn *txn, const struct list_place *place,
		     const uint8_t *subject, Biomatch__V1__ExpectedList **lists, size_t *n)
{
	char name[ITEM_NAME_LEN];
	int error;

	if (subject) {
		list_name_subject(place->key, subject, name);
		if (!items_have(txn, name))
			return 0;
	}
	error = list_read(call, txn, place, &lists[*n]);
	if (error == BM_ECORRUPT)
		return txn->error;
	list_name_subjects(place->key, name);
	if (!error && lists[*n])
		lists[(*n)++]->subjects = (uint32_t)gallery_count_items(txn, name);
	return error;
}

static int lists_by_end(const void *a, const void *b)
{
	const Biomatch__V1__ExpectedList *x = *(Biomatch__V1__ExpectedList *const *)a;
	const Biomatch__V1__ExpectedList *y = *(Biomatch__V1__ExpectedList *const *)b;

	if (x->until->seconds == y->until->seconds)
		return strcmp(x->name, y->name);
	return x->until->seconds < y->until->seconds ? -1 : 1;
}

int lists_of(struct service_call *call, struct db_txn *txn, const char *gallery,
	     const char *subject, Biomatch__V1__ExpectedList ***out, size_t *n)
{
	char prefix[ITEM_NAME_LEN], name[ITEM_NAME_LEN];
	uint8_t owner[REQUESTS_OWNER_LEN];
	struct list_place place;
	int error = list_find(call->service, txn, gallery, "", &place);

	if (!error)
		error = gallery_owner(call->service->options.store, txn, gallery, subject, owner);
	if (error)
		return error;
	*out = call_alloc(call, LISTS_MAX * sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	list_name_gallery(&place, prefix);
	strcpy(name, prefix);
	for (*n = 0; !error && *n < LISTS_MAX && items_next(txn, prefix, name);) {
		snprintf(place.key, sizeof(place.key), "%.33s", name + strlen(LIST_PREFIX));
		error = lists_add(call, txn, &place, subject ? owner : NULL, *out, n);
	}
	qsort(*out, *n, sizeof(**out), lists_by_end);
	return error ? error : txn->error;
}

int list_write(const struct service *service, struct db_txn *txn, const struct list_place *place,
	       const Biomatch__V1__ExpectedList *list)
{
	char name[ITEM_NAME_LEN], prefix[ITEM_NAME_LEN];
	int64_t until_ms;
	int error;

	list_name(place->key, name);
	if (!list)
		return items_remove(service, txn, name);
	list_name_gallery(place, prefix);
	if (!items_have(txn, name) && gallery_count_items(txn, prefix) >= LISTS_MAX)
		return BM_ELIMIT;
	error = wire_time_ms(list->until, &until_ms);
	if (!error)
		error = items_put_message(service, txn, name, place->gallery, 1, &list->base);
	if (error)
		return error;
	/* That of an earlier end stays until its time, and then finds that the list lasts. */
	snprintf(name, sizeof(name), END_PREFIX "%0*" PRIx64 "/%s", LIST_TIME_LEN - 1,
		 (uint64_t)until_ms, place->key);
	return items_put(service, txn, name, place->gallery, 1, list_mark);
}

int list_set_subject(const struct service *service, struct db_txn *txn,
		     const struct list_place *place, const uint8_t owner[REQUESTS_OWNER_LEN],
		     bool is_on)
{
	char name[ITEM_NAME_LEN];

	list_name_subject(place->key, owner, name);
	return is_on ? items_put(service, txn, name, owner, 1, list_mark)
		     : items_remove(service, txn, name);
}

static bool lists_next_due(struct db_txn *txn, char name[ITEM_NAME_LEN])
{
	strcpy(name, END_PREFIX);
	return items_next(txn, END_PREFIX, name) &&
	       strtoll(name + strlen(END_PREFIX), NULL, 16) <= clock_earliest_ms();
}

static bool lists_are_due(void *ctx, struct db_txn *txn)
{
	char name[ITEM_NAME_LEN];

	(void)ctx;
	return lists_next_due(txn, name);
}

/* Takes some subjects off a list; *left tells that there are more. */
static int list_erase_subjects(struct service *service, struct db_txn *txn, const char *key,
			       bool *left)
{
	char prefix[ITEM_NAME_LEN], name[ITEM_NAME_LEN];
	int error = 0;

	list_name_subjects(key, prefix);
	strcpy(name, prefix);
	*left = items_next(txn, prefix, name);
	for (unsigned n = 0; !error && *left && n < LIST_ERASED_AT_ONCE; n++) {
		error = items_remove(service, txn, name);
		*left = items_next(txn, prefix, name);
	}
	return error;
}

static int list_erase(struct service *service, struct db_txn *txn, const char *key,
		      const Biomatch__V1__ExpectedList *list)
{
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	char name[ITEM_NAME_LEN];
	int error;

	list_name(key, name);
	entry.expected_list = list->name;
	error = items_remove(service, txn, name);
	return error ? error
		     : audit_entry_leave(service, txn, "retention", list->gallery, NULL, entry);
}

/* A damaged list does not say when it ends. It lasts until the latest end that it ever had. */
static bool list_has_later_end(struct db_txn *txn, const char *end)
{
	const size_t at = strlen(END_PREFIX) + LIST_TIME_LEN;
	char name[ITEM_NAME_LEN];

	strcpy(name, end);
	while (items_next(txn, END_PREFIX, name)) {
		if (strlen(name) > at && !strcmp(name + at, end + at))
			return true;
	}
	return false;
}

static int lists_erase_due(struct job_step *step)
{
	struct service *service = step->ctx;
	struct db_txn *txn = step->txn;
	char end[ITEM_NAME_LEN];
	const char *key = end + strlen(END_PREFIX) + LIST_TIME_LEN;
	Biomatch__V1__ExpectedList unknown = {.name = (char *)(uintptr_t) ""}, *list;
	struct arena arena = {0};
	bool is_over, left = false;
	int error;

	if (!lists_next_due(txn, end))
		return txn->error;
	step->more = true;
	error = list_load(service, txn, key, &arena, &list, &is_over);
	if (error == BM_ECORRUPT) {
		list = &unknown;
		is_over = !list_has_later_end(txn, end);
		error = txn->error;
	}
	if (!error && is_over)
		error = list_erase_subjects(service, txn, key, &left);
	if (!error && is_over && !left && list)
		error = list_erase(service, txn, key, list);
	arena_deinit(&arena);
	return error || left ? error : items_remove(service, txn, end);
}

const struct job old_lists_job = {
	.name = "old_lists",
	.place = JOB_SHARED,
	.is_due = lists_are_due,
	.step = lists_erase_due,
};

int list_read_for_search(struct service_call *call, struct db_txn *txn, const char *gallery,
			 uint8_t (**owners)[REQUESTS_OWNER_LEN], size_t *n)
{
	struct list_subjects subjects = {0};
	Biomatch__V1__ExpectedList *list;
	struct list_place place;
	int error = list_find(call->service, txn, gallery, call->request.expected_list, &place);

	if (!error)
		error = list_read(call, txn, &place, &list);
	if (error)
		return error;
	metrics_add(call->service->options.metrics, METRICS_EXPECTED_SEARCHES,
		    (const char *[]){list ? "known" : "unknown"}, 1);
	error = list ? list_read_subjects(call, txn, &place, &subjects) : BM_ENOLIST;
	*owners = subjects.owners;
	*n = subjects.n;
	return error;
}
