#include "store/gallery/carry.h"

#include <sys/param.h>

#include "biomatch/v1/case_service.pb-c.h"
#include "biomatch/v1/lane_service.pb-c.h"
#include "item_copy.h"
#include "net/wire/wire.h"
#include "store/gallery/records/subjects.h"

/* An item on its way out. BM_ENOREFERENCE from any step means that it cannot be carried. */
struct carry {
	struct gallery_store *store;
	struct db_txn *txn;
	struct arena *arena;
	const struct kind *kind;
	struct item_copy item;
};

static bool carry_is_owner(const struct carry *carry, const uint8_t *owner, const char *id,
			   int *error)
{
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];

	*error = subject_pseudonym(carry->store, bytes_get_be32(owner), id, pseudonym);
	return !*error && !memcmp(pseudonym, owner + sizeof(uint32_t), sizeof(pseudonym));
}

/* Looks for an owner's id in one of its items; *out stays NULL if that does not have it. */
static int carry_find_id_in(const struct carry *carry, const uint8_t *owner, const char *name,
			    char **out)
{
	struct item_copy item;
	struct kind_ids ids;
	int error = item_copy_read(carry->store, carry->txn, name, carry->arena, &item);

	if (error)
		return error;
	ids = kind_ids(item.message);
	if (ids.subject && carry_is_owner(carry, owner, *ids.subject, &error))
		*out = *ids.subject;
	for (size_t i = 0; !error && !*out && ids.others && i < *ids.n_others; i++) {
		if (carry_is_owner(carry, owner, ids.others[i], &error))
			*out = ids.others[i];
	}
	return error;
}

/* The index of owners may be lost. A case and its parts have names with the same end. */
static int carry_find_id_nearby(const struct carry *carry, const uint8_t *owner, char **out)
{
	const char *end = strrchr(carry->item.name, '/');
	char name[2 * GALLERY_ITEM_MAX + 1];
	const struct kind *kind = NULL;
	int error =
		carry->kind->message ? carry_find_id_in(carry, owner, carry->item.name, out) : 0;

	while (end && !error && !*out && (kind = kind_next(kind))) {
		kind_prefix(kind, name);
		strcat(name, end + 1);
		if (kind->message && db_get(carry->txn, DB_ITEMS, bytes_of_text(name), NULL))
			error = carry_find_id_in(carry, owner, name, out);
	}
	return error;
}

/* The id of somebody who is not enrolled is known only if an item has it. */
static int carry_find_id(const struct carry *carry, const uint8_t *owner, char **out)
{
	char prefix[GALLERY_ITEM_MAX + 1], name[GALLERY_ITEM_MAX + 1];
	const struct kind *kind = NULL;
	int error = 0;

	*out = NULL;
	if (carry->store->salvages)
		error = carry_find_id_nearby(carry, owner, out);
	while (!error && !*out && (kind = kind_next(kind))) {
		kind_prefix(kind, prefix);
		strcpy(name, prefix);
		if (kind->message && gallery_next_item_of(carry->txn, owner, prefix, name))
			error = carry_find_id_in(carry, owner, name, out);
	}
	return error || *out ? error : BM_ENOREFERENCE;
}

static int carry_id(const struct carry *carry, const uint8_t *owner, char **out)
{
	const uint32_t gallery = bytes_get_be32(owner);
	struct subject subject;
	int error = subject_read(carry->txn, gallery, owner + sizeof(gallery), &subject);

	if (error == BM_ENOREFERENCE || error == BM_ECORRUPT || (!error && !subject.n))
		return carry_find_id(carry, owner, out);
	if (error)
		return error;
	*out = arena_alloc(carry->arena, GALLERY_SUBJECT_MAX + 1);
	return *out ? subject_name(carry->store, carry->txn, gallery, subject.pseudonym, *out)
		    : BM_ENOMEM;
}

static int carry_ids(const struct carry *carry, struct carried *out)
{
	int error = 0;

	if (carry->kind->owners == OWNERS_GALLERY)
		return 0;
	out->subjects = arena_alloc(carry->arena, carry->item.n_owners * sizeof(*out->subjects));
	if (!out->subjects)
		return BM_ENOMEM;
	for (; !error && out->n_subjects < carry->item.n_owners; out->n_subjects++)
		error = carry_id(carry, carry->item.owners[out->n_subjects],
				 &out->subjects[out->n_subjects]);
	return error;
}

/* A list's own item has its name. What is left of a list that was erased is not carried. */
static int carry_list(struct carry *carry, struct carried *out)
{
	char name[GALLERY_ITEM_MAX + 1] = KIND_LIST_PREFIX KIND_GALLERY "/" KIND_LIST;
	const char *key = kind_part(carry->kind, carry->item.name, KIND_LIST);
	const struct kind *kind = kind_of(bytes_of_text(name));
	struct item_copy list;
	struct bytes value;
	int error;

	if (!key)
		return 0;
	memcpy(kind_part(kind, name, KIND_LIST), key, sizeof(KIND_LIST) - 1);
	error = kind_name_owners(kind, carry->item.owners[0], 1, name);
	if (!error && !db_get(carry->txn, DB_ITEMS, bytes_of_text(name), &value))
		error = BM_ENOREFERENCE;
	if (!error)
		error = item_copy_read(carry->store, carry->txn, name, carry->arena, &list);
	if (!error)
		out->list = ((Biomatch__V1__ExpectedList *)list.message)->name;
	return error;
}

static int carry_name(const struct carry *carry, struct carried *out)
{
	static const char *const parts[] = {KIND_GALLERY, KIND_LIST, KIND_SUBJECT, KIND_PAIR};

	out->name = arena_strndup(carry->arena, carry->item.name, strlen(carry->item.name));
	if (!out->name)
		return BM_ENOMEM;
	for (size_t i = 0; i < sizeof(parts) / sizeof(*parts); i++) {
		char *at = kind_part(carry->kind, out->name, parts[i]);

		if (at)
			memset(at, parts[i][0], strlen(parts[i]));
	}
	return 0;
}

/* A case's trial is sealed under the store key, and corrects counts that no dump has. */
static int carry_content(struct carry *carry, struct carried *out)
{
	int error = 0;

	if (carry->kind->message == &biomatch__v1__case__descriptor) {
		((Biomatch__V1__Case *)carry->item.message)->trial = (ProtobufCBinaryData){0};
		error = item_copy_pack(&carry->item, carry->arena);
	}
	out->content = carry->item.content;
	return error;
}

/* An item is carried where the walk meets its first owner. */
static int carry_take(struct carry *carry, const struct carry_place *place, struct carried *out)
{
	const char *name = (const char *)place->key + REQUESTS_OWNER_LEN;
	struct bytes owners;
	int error = item_owners(carry->txn, name, carry->arena, &owners);

	*out = (struct carried){.list = (char *)(uintptr_t) ""};
	carry->kind = kind_of(bytes_of_text(name));
	if (error || !owners.len)
		return error ? error : BM_ECORRUPT;
	if (!carry->kind || carry->kind->dump == DUMP_NO ||
	    memcmp(owners.data, place->key, REQUESTS_OWNER_LEN) != 0)
		return BM_ENOREFERENCE;
	error = item_copy_read(carry->store, carry->txn, name, carry->arena, &carry->item);
	if (!error)
		error = carry_ids(carry, out);
	if (!error)
		error = carry_list(carry, out);
	if (!error)
		error = carry_name(carry, out);
	return error ? error : carry_content(carry, out);
}

/* A place is a key with a NUL behind it, so it sorts just behind that key. */
static bool carry_step(struct db_txn *txn, uint32_t gallery, struct carry_place *place)
{
	struct db_each each;
	bool more;

	if (!place->len) {
		bytes_put_be32(place->key, gallery);
		place->len = sizeof(gallery);
	}
	db_each_open(txn, DB_ITEM_OWNERS, (struct bytes){place->key, place->len}, sizeof(gallery),
		     &each);
	more = db_each_next(&each);
	if (more && (each.key.len <= REQUESTS_OWNER_LEN || each.key.len >= sizeof(place->key))) {
		txn->error = BM_ECORRUPT;
		more = false;
	}
	if (more) {
		memcpy(place->key, each.key.data, each.key.len);
		place->key[each.key.len] = 0;
		place->len = each.key.len + 1;
	}
	db_each_close(&each);
	return more;
}

/* The same step for a damaged store. It follows the items' names, and needs no index. */
static bool carry_step_by_name(struct db_txn *txn, uint32_t gallery, struct carry_place *place)
{
	char *name = (char *)place->key + REQUESTS_OWNER_LEN;
	struct arena arena = {0};
	struct db_each each;
	struct bytes owners;
	bool found = false;

	db_each_open(txn, DB_ITEMS, (struct bytes){(const uint8_t *)name, strlen(name) + 1}, 0,
		     &each);
	while (!found && db_each_next_key(&each)) {
		char next[GALLERY_ITEM_MAX + 1];

		text_load(next, (const char *)each.key.data, MIN(each.key.len, GALLERY_ITEM_MAX));
		found = strcmp(next, name) > 0 && !item_owners(txn, next, &arena, &owners) &&
			owners.len && bytes_get_be32(owners.data) == gallery;
		if (found)
			strcpy(mempcpy(place->key, owners.data, REQUESTS_OWNER_LEN), next);
		arena_reset(&arena);
	}
	db_each_close(&each);
	return found;
}

int carry_next(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
	       struct carry_place *place, struct arena *arena, struct carried *out)
{
	struct carry carry = {.store = snapshot->store, .txn = &snapshot->txn, .arena = arena};
	int error = BM_ENOREFERENCE;

	while (error == BM_ENOREFERENCE &&
	       (carry.store->salvages ? carry_step_by_name : carry_step)(carry.txn, gallery->id,
									 place)) {
		arena_reset(arena);
		error = carry_take(&carry, place, out);
		if (error == BM_ECORRUPT && carry.store->salvages)
			error = BM_ENOREFERENCE;
	}
	return carry.txn->error ? carry.txn->error : error;
}

/* The place holds the name of the last item. The kinds are walked in the order of their table. */
static bool carry_step_unowned(struct db_txn *txn, struct carry_place *place)
{
	char prefix[GALLERY_ITEM_MAX + 1], *name = (char *)place->key;
	const struct kind *kind = *name ? kind_of(bytes_of_text(name)) : kind_next(NULL);
	bool is_held;

	for (; kind; kind = kind_next(kind)) {
		if (kind->owners != OWNERS_NOBODY || kind->dump == DUMP_NO)
			continue;
		kind_prefix(kind, prefix);
		if (strncmp(name, prefix, strlen(prefix)) != 0)
			strcpy(name, prefix);
		if (gallery_next_item(txn, prefix, name, &is_held))
			return true;
	}
	return false;
}

int carry_next_unowned(struct gallery_snapshot *snapshot, struct carry_place *place,
		       struct arena *arena, struct carried *out)
{
	const char *name = (const char *)place->key;
	int error = BM_ENOREFERENCE;

	while (error == BM_ENOREFERENCE && carry_step_unowned(&snapshot->txn, place)) {
		arena_reset(arena);
		*out = (struct carried){.name = arena_strndup(arena, name, strlen(name)),
					.list = (char *)(uintptr_t) ""};
		error = out->name ? gallery_item(snapshot->store, &snapshot->txn, name, arena,
						 &out->content)
				  : BM_ENOMEM;
		if (error == BM_ECORRUPT && snapshot->store->salvages)
			error = BM_ENOREFERENCE;
	}
	return snapshot->txn.error ? snapshot->txn.error : error;
}

static int carry_put_owners(const struct gallery_store *store, struct db_txn *txn,
			    const char *gallery, const struct carried *from, struct item_copy *item)
{
	int error = gallery_owner(store, txn, gallery, NULL, item->owners[0]);

	item->n_owners = from->n_subjects ? from->n_subjects : 1;
	for (size_t i = 0; !error && i < from->n_subjects; i++) {
		/* The case of an applicant who is not on file has no id in the first place. */
		const bool may_be_empty = !i && !strncmp(from->name, "case", strlen("case"));
		const size_t len = strlen(from->subjects[i]);

		error = (len || may_be_empty) && len <= GALLERY_SUBJECT_MAX
				? gallery_owner(store, txn, gallery, from->subjects[i],
						item->owners[i])
				: BM_EINVAL;
	}
	return error;
}

static int carry_put_list(const struct gallery_store *store, struct db_txn *txn,
			  const char *gallery, const char *list, char *part)
{
	uint8_t owner[REQUESTS_OWNER_LEN];
	char key[sizeof(KIND_LIST)];
	int error = *list ? gallery_owner(store, txn, gallery, NULL, owner) : BM_EINVAL;

	if (!error)
		error = kind_name_list(store->keys, owner, list, key);
	if (!error)
		memcpy(part, key, sizeof(key) - 1);
	return error;
}

static bool carry_is_valid(const struct kind *kind, const struct carried *from)
{
	return kind && kind->dump != DUMP_NO && strlen(from->name) <= GALLERY_ITEM_MAX &&
	       from->n_subjects <= GALLERY_ITEM_OWNERS &&
	       (kind->owners == OWNERS_GALLERY || kind->owners == OWNERS_NOBODY) ==
		       !from->n_subjects &&
	       from->content.len && (!kind->message || !wire_scan(kind->message, from->content));
}

int carry_put(struct gallery_store *store, struct db_txn *txn, const char *gallery,
	      const struct carried *from, int64_t now_ms)
{
	const struct kind *kind = kind_of(bytes_of_text(from->name));
	struct item_copy item = {.content = from->content};
	char *list;
	int error;

	if (!carry_is_valid(kind, from) || (kind->owners == OWNERS_NOBODY) != !gallery)
		return BM_EINVAL;
	strcpy(item.name, from->name);
	if (!gallery)
		return item_copy_write(store, txn, &item, now_ms);
	list = kind_part(kind, item.name, KIND_LIST);
	error = carry_put_owners(store, txn, gallery, from, &item);
	if (!error)
		error = kind_name_owners(kind, item.owners[0], item.n_owners, item.name);
	if (!error && list)
		error = carry_put_list(store, txn, gallery, from->list, list);
	return error ? error : item_copy_write(store, txn, &item, now_ms);
}

int carry_digest(struct gallery_snapshot *snapshot, int (*visit)(void *ctx, struct bytes part),
		 void *ctx)
{
	/* No name sorts before this one, and LMDB has no empty key. */
	char name[GALLERY_ITEM_MAX + 1] = "\1";
	struct arena arena = {0};
	struct bytes parts[3];
	bool is_held;
	int error = 0;

	while (!error && gallery_next_item(&snapshot->txn, "", name, &is_held)) {
		const struct kind *kind = kind_of(bytes_of_text(name));

		if (kind && kind->digest == DIGEST_NO)
			continue;
		parts[0] = bytes_of_text(name);
		error = item_owners(&snapshot->txn, name, &arena, &parts[1]);
		if (!error)
			error = gallery_item(snapshot->store, &snapshot->txn, name, &arena,
					     &parts[2]);
		for (size_t i = 0; !error && i < 3; i++)
			error = visit(ctx, parts[i]);
		arena_reset(&arena);
	}
	return error ? error : snapshot->txn.error;
}
