/*
 * Items: what the service keeps beside the galleries, under a name.
 *
 *   items        name        -> struct item_record, owners, sealed content
 *   item_owners  owner, name -> nothing
 *
 * They are changes like those of galleries, so that all daemons that share a log have them. An item
 * that is about people belongs to each of them (person.h). Their gallery takes along what is left:
 * items about itself, and about people who have no encounter.
 */
#include "item.h"

#include <stdlib.h>

#include "encounter.h"
#include "store/db/damage.h"
#include "store/db/journal.h"
#include "store/gallery/kinds.h"
#include "store/gallery/lookalikes.h"
#include "store/gallery/records/change.h"
#include "store/gallery/records/names.h"
#include "store/gallery/records/record.h"
#include "store/gallery/records/sealing.h"
#include "store/gallery/records/tally.h"
#include "store/gallery/templates/drop_note.h"

#define OWNER_LEN REQUESTS_OWNER_LEN

/* An item as the log has it: the number of its owners, they, and the content. */
struct item {
	uint32_t n_owners;
	const uint8_t *owners;
	struct bytes content;
	unsigned generation; /* of the key, if the content is sealed */
};

static struct record_key item_owner_key(const uint8_t *owner, struct bytes name)
{
	struct record_key key = {.len = OWNER_LEN + name.len};

	memcpy(key.data, owner, OWNER_LEN);
	if (name.len)
		memcpy(key.data + OWNER_LEN, name.data, name.len);
	return key;
}

_Static_assert(GALLERY_ITEM_MAX <= GALLERY_ENCOUNTER_MAX, "a key has room for an item's name");

static bool item_owner_is_repeated(const uint8_t *owners, size_t i)
{
	for (size_t before = 0; before < i; before++) {
		if (!memcmp(owners + before * OWNER_LEN, owners + i * OWNER_LEN, OWNER_LEN))
			return true;
	}
	return false;
}

/* With each owner once. To be wiped and freed; NULL when memory is out. */
static uint8_t *item_pack(const struct gallery_change *change, struct bytes *out)
{
	uint32_t n = 0;
	uint8_t *packed = malloc(sizeof(n) + change->n_owners * OWNER_LEN + change->image.len);
	size_t head = sizeof(n);

	if (!packed)
		return NULL;
	for (size_t i = 0; i < change->n_owners; i++) {
		if (item_owner_is_repeated(change->owners, i))
			continue;
		memcpy(packed + head, change->owners + i * OWNER_LEN, OWNER_LEN);
		head += OWNER_LEN;
		n++;
	}
	memcpy(packed, &n, sizeof(n));
	if (change->image.len)
		memcpy(packed + head, change->image.data, change->image.len);
	*out = (struct bytes){packed, head + change->image.len};
	return packed;
}

static int item_unpack(struct bytes packed, struct item *out)
{
	size_t head;

	if (packed.len < sizeof(out->n_owners))
		return BM_ECORRUPT;
	memcpy(&out->n_owners, packed.data, sizeof(out->n_owners));
	head = sizeof(out->n_owners) + out->n_owners * (size_t)OWNER_LEN;
	if (packed.len < head || out->n_owners > UINT16_MAX)
		return BM_ECORRUPT;
	out->owners = packed.data + sizeof(out->n_owners);
	out->content = (struct bytes){packed.data + head, packed.len - head};
	return 0;
}

/* A stored item, its content sealed. */
static int item_load(struct bytes value, struct item *out)
{
	struct item_record record;
	size_t head;

	if (db_record_check(value, sizeof(record) + KEYS_SEAL_OVERHEAD))
		return BM_ECORRUPT;
	memcpy(&record, value.data, sizeof(record));
	head = sizeof(record) + record.n_owners * (size_t)OWNER_LEN;
	if (value.len < head + KEYS_SEAL_OVERHEAD)
		return BM_ECORRUPT;
	*out = (struct item){record.n_owners,
			     value.data + sizeof(record),
			     {value.data + head, value.len - head},
			     record.generation};
	return 0;
}

static int item_damaged(struct db_txn *txn, struct bytes name)
{
	damage_note(txn, &(struct damage){.kind = "item", .table = DB_ITEMS, .key = name});
	return BM_ECORRUPT;
}

static void item_search_owners(struct db_txn *txn, struct bytes name, struct item_people *out)
{
	struct db_each each;

	db_each_open_all(txn, DB_ITEM_OWNERS, &each);
	while (out->n < GALLERY_ITEM_OWNERS && db_each_next(&each)) {
		if (each.key.len == OWNER_LEN + name.len &&
		    !memcmp(each.key.data + OWNER_LEN, name.data, name.len))
			memcpy(out->owners[out->n++], each.key.data, OWNER_LEN);
	}
	db_each_close(&each);
}

static void item_load_people(struct db_txn *txn, struct bytes name, struct bytes value,
			     struct item_people *out)
{
	struct item item = {0};

	out->n = 0;
	out->is_damaged = item_load(value, &item) || item.n_owners > GALLERY_ITEM_OWNERS;
	if (out->is_damaged) {
		(void)item_damaged(txn, name);
		item_search_owners(txn, name, out);
	} else {
		out->n = item.n_owners;
		memcpy(out->owners, item.owners, out->n * OWNER_LEN);
	}
}

bool item_people(struct db_txn *txn, struct bytes name, struct item_people *out)
{
	struct bytes value;

	if (!db_get(txn, DB_ITEMS, name, &value))
		return false;
	item_load_people(txn, name, value, out);
	db_release(txn, value);
	return !txn->error;
}

static bool item_has_prefix(struct bytes name, const char *prefix)
{
	return name.len >= strlen(prefix) && !memcmp(name.data, prefix, strlen(prefix));
}

/* Look-alikes and linked ids change the sample of their gallery, and not its record. */
static void item_note_likeness(const struct gallery_store *store, struct db_txn *txn,
			       struct bytes name, const uint8_t *owner)
{
	const uint32_t id = bytes_get_be32(owner);
	char gallery[GALLERY_NAME_MAX + 1];

	if ((item_has_prefix(name, LOOKALIKES_PREFIX) ||
	     item_has_prefix(name, LINKED_IDS_PREFIX)) &&
	    !drop_is_pending(txn, id) && !gallery_names_find(store, txn, id, gallery))
		db_journal_add(txn, bytes_of_text(gallery));
}

/* Removes what there is under a name, and erases the changes that stored it. */
static int item_remove(const struct gallery_store *store, struct db_txn *txn, struct bytes name)
{
	struct item_people people;
	int error = 0;

	if (!item_people(txn, name, &people))
		return txn->error;
	tally_count(txn, name, false);
	db_delete(txn, DB_ITEMS, name);
	db_want_scrub(txn->db);
	for (size_t i = 0; !error && i < people.n; i++) {
		struct record_key key = item_owner_key(people.owners[i], name);

		db_delete(txn, DB_ITEM_OWNERS, key_bytes(&key));
		item_note_likeness(store, txn, name, key.data);
		key.len = OWNER_LEN;
		if (!i || people.is_damaged)
			error = encounter_erase_told(store, txn, &key, name);
	}
	if (!error && !people.n) {
		const struct record_key key = change_owner_of_name(name);

		error = encounter_erase_told(store, txn, &key, name);
	}
	return error ? error : txn->error;
}

static int item_write(const struct gallery_store *store, struct db_txn *txn, struct bytes name,
		      const struct item *item)
{
	struct item_record record = {.version = STORE_VERSION,
				     .n_owners = (uint16_t)item->n_owners,
				     .generation = (uint16_t)sealing_generation(store, txn)};
	size_t owners = item->n_owners * (size_t)OWNER_LEN, head = sizeof(record) + owners;
	size_t len = head + KEYS_SEAL_OVERHEAD + item->content.len;
	uint8_t *value;
	int error;

	tally_count(txn, name, true);
	value = db_reserve(txn, DB_ITEMS, name, len);
	if (!value)
		return txn->error;
	memcpy(value, &record, sizeof(record));
	memcpy(value + sizeof(record), item->owners, owners);
	error = keys_seal_in(store->keys, record.generation, KEYS_ITEM, name, item->content,
			     value + head);
	db_record_stamp(value, len);
	for (uint32_t i = 0; i < item->n_owners; i++) {
		struct record_key key = item_owner_key(item->owners + i * (size_t)OWNER_LEN, name);

		db_put(txn, DB_ITEM_OWNERS, key_bytes(&key), (struct bytes){0});
		item_note_likeness(store, txn, name, key.data);
	}
	return error ? error : txn->error;
}

/*
 * A change with content always has an owner, whatever its kind: the item's first owner, or else its
 * name. A removal has none, because a follower that was away still needs it.
 */
static int item_log(const struct gallery_store *store, struct db_txn *txn,
		    const struct gallery_change *change, const struct item *item)
{
	struct gallery_record none = {0};
	struct logged logged = {.change = change, .gallery = &none, .encounter = ""};

	if (change->replica)
		tally_compare(txn, change->replica->result);
	else
		logged.result = gallery_tally(txn);
	if (item->n_owners) {
		none.id = bytes_get_be32(item->owners);
		logged.pseudonym = item->owners + sizeof(none.id);
		logged.encounter = change->matter;
	}
	logged.is_own_owner = !item->n_owners && item->content.len;
	return change_log(store, txn, &logged);
}

static int item_change(const struct gallery_store *store, struct db_txn *txn,
		       const struct gallery_change *change)
{
	const struct bytes name = bytes_of_text(change->matter);
	struct item item;
	int error = item_unpack(change->image, &item);

	if (!error)
		error = item_remove(store, txn, name);
	if (!error && item.content.len)
		error = item_write(store, txn, name, &item);
	return error ? error : item_log(store, txn, change, &item);
}

int item_apply(const struct gallery_store *store, struct db_txn *txn,
	       const struct gallery_change *change)
{
	struct gallery_change packed = *change;
	const size_t name_len = strlen(change->matter);
	uint8_t *data;
	int error;

	if (!name_len || name_len > GALLERY_ITEM_MAX)
		return BM_EINVAL;
	if (change->replica)
		return item_change(store, txn, change);
	if (change->image.len > GALLERY_IMAGE_MAX || change->n_owners > GALLERY_ITEM_OWNERS ||
	    (change->image.len && !kind_of(bytes_of_text(change->matter))))
		return BM_EINVAL;
	data = item_pack(change, &packed.image);
	if (!data)
		return BM_ENOMEM;
	error = item_change(store, txn, &packed);
	bytes_discard(data, packed.image.len);
	return error;
}

int item_erase_owned(const struct gallery_store *store, struct db_txn *txn, struct bytes owner)
{
	char name[GALLERY_ITEM_MAX + 1];
	struct bytes found, value;
	struct db_cursor cursor;
	int error = 0;

	while (!error) {
		bool more;

		db_cursor_open(txn, DB_ITEM_OWNERS, &cursor);
		more = db_cursor_seek(&cursor, owner, &found, &value) && found.len > OWNER_LEN &&
		       found.len <= OWNER_LEN + GALLERY_ITEM_MAX &&
		       !memcmp(found.data, owner.data, owner.len);
		if (more)
			text_load(name, (const char *)found.data + OWNER_LEN,
				  found.len - OWNER_LEN);
		db_cursor_close(&cursor);
		if (!more)
			break;
		/* A damaged entry leads to no item that would remove it. */
		if (!db_get(txn, DB_ITEM_OWNERS, found, &value))
			return BM_ECORRUPT;
		error = item_remove(store, txn, bytes_of_text(name));
		db_delete(txn, DB_ITEM_OWNERS, (struct bytes){cursor.key, cursor.key_len});
	}
	return error ? error : txn->error;
}

static int item_read(const struct gallery_store *store, struct bytes name, struct bytes value,
		     struct arena *arena, struct item *out)
{
	uint8_t *content;
	int error = item_load(value, out);

	if (error)
		return error;
	content = arena_alloc(arena, out->content.len - KEYS_SEAL_OVERHEAD + 1);
	if (!content)
		return BM_ENOMEM;
	error = keys_unseal_in(store->keys, out->generation, KEYS_ITEM, name, out->content,
			       content);
	out->content = (struct bytes){content, out->content.len - KEYS_SEAL_OVERHEAD};
	return error == BM_ETEMPLATE ? BM_ECORRUPT : error;
}

int item_reseal(const struct keys *keys, unsigned generation, struct bytes name, uint8_t *value,
		size_t len)
{
	struct item_record record;
	struct item item;
	const int error = item_load((struct bytes){value, len}, &item);

	if (error)
		return error;
	memcpy(&record, value, sizeof(record));
	record.generation = (uint16_t)generation;
	memcpy(value, &record, sizeof(record));
	return keys_reseal(keys, item.generation, generation, KEYS_ITEM, name,
			   value + len - item.content.len, item.content.len);
}

int gallery_item(const struct gallery_store *store, struct db_txn *txn, const char *name,
		 struct arena *arena, struct bytes *out)
{
	struct bytes value;
	struct item item;
	int error;

	*out = (struct bytes){0};
	if (!db_get(txn, DB_ITEMS, bytes_of_text(name), &value))
		return txn->error;
	error = item_read(store, bytes_of_text(name), value, arena, &item);
	db_release(txn, value);
	if (!error)
		*out = item.content;
	return error == BM_ECORRUPT ? item_damaged(txn, bytes_of_text(name)) : error;
}

int item_owners(struct db_txn *txn, const char *name, struct arena *arena, struct bytes *out)
{
	struct bytes value;
	struct item item;
	uint8_t *copy;
	int error;

	*out = (struct bytes){0};
	if (!db_get(txn, DB_ITEMS, bytes_of_text(name), &value))
		return txn->error;
	error = item_load(value, &item);
	if (error)
		return error;
	out->len = item.n_owners * (size_t)OWNER_LEN;
	copy = arena_alloc(arena, out->len + 1);
	if (!copy)
		return BM_ENOMEM;
	out->data = memcpy(copy, item.owners, out->len);
	db_release(txn, value);
	return 0;
}

size_t gallery_count_items(struct db_txn *txn, const char *prefix)
{
	struct db_each items;
	size_t n = 0;

	db_each_open(txn, DB_ITEMS, bytes_of_text(prefix), strlen(prefix), &items);
	while (db_each_next_key(&items))
		n++;
	db_each_close(&items);
	return n;
}

int gallery_item_owners(struct db_txn *txn, const char *prefix, uint8_t (*out)[OWNER_LEN],
			size_t max, size_t *n)
{
	struct item_people people;
	struct db_each items;

	*n = 0;
	db_each_open(txn, DB_ITEMS, bytes_of_text(prefix), strlen(prefix), &items);
	while (*n < max && db_each_next(&items)) {
		item_load_people(txn, items.key, items.value, &people);
		if (people.n)
			memcpy(out[(*n)++], people.owners[0], OWNER_LEN);
	}
	db_each_close(&items);
	return txn->error;
}

bool item_is_kept(struct db_txn *txn, const char *name)
{
	const struct kind *kind = kind_of(bytes_of_text(name));
	struct item_people people;
	struct bytes value;

	if (!kind || kind->hold != HOLD_KEEPS || !item_people(txn, bytes_of_text(name), &people))
		return false;
	for (size_t i = 0; i < people.n; i++) {
		if (db_get(txn, DB_HOLDS, (struct bytes){people.owners[i], OWNER_LEN}, &value))
			return true;
	}
	return false;
}

bool gallery_next_item(struct db_txn *txn, const char *prefix, char name[GALLERY_ITEM_MAX + 1],
		       bool *is_held)
{
	struct bytes found;
	struct db_cursor cursor;
	bool more;

	db_cursor_open(txn, DB_ITEMS, &cursor);
	more = db_cursor_seek(&cursor, bytes_of_text(name), &found, NULL);
	if (more && found.len == strlen(name) && !memcmp(found.data, name, found.len))
		more = db_cursor_next(&cursor, &found, NULL);
	more = more && found.len <= GALLERY_ITEM_MAX && found.len >= strlen(prefix) &&
	       !memcmp(found.data, prefix, strlen(prefix));
	if (more) {
		text_load(name, (const char *)found.data, found.len);
		*is_held = item_is_kept(txn, name);
	}
	db_cursor_close(&cursor);
	return more;
}

bool gallery_next_item_of(struct db_txn *txn, const uint8_t owner[REQUESTS_OWNER_LEN],
			  const char *prefix, char name[GALLERY_ITEM_MAX + 1])
{
	struct record_key from = item_owner_key(owner, bytes_of_text(name));
	struct record_key wanted = item_owner_key(owner, bytes_of_text(prefix));
	struct bytes found, value;
	struct db_cursor cursor;
	bool more;

	db_cursor_open(txn, DB_ITEM_OWNERS, &cursor);
	more = db_cursor_seek(&cursor, key_bytes(&from), &found, &value);
	if (more && found.len == from.len && !memcmp(found.data, from.data, from.len))
		more = db_cursor_next(&cursor, &found, &value);
	more = more && found.len <= OWNER_LEN + GALLERY_ITEM_MAX && found.len >= wanted.len &&
	       !memcmp(found.data, wanted.data, wanted.len);
	if (more)
		text_load(name, (const char *)found.data + OWNER_LEN, found.len - OWNER_LEN);
	db_cursor_close(&cursor);
	return more;
}

/* Adds up the checksums of an item's keys in the table of owners. */
static uint64_t item_owners_sum(struct bytes name, const struct item *item)
{
	uint64_t sum = 0;

	for (uint32_t i = 0; i < item->n_owners; i++) {
		struct record_key key = item_owner_key(item->owners + i * (size_t)OWNER_LEN, name);

		sum += bytes_checksum(key.data, key.len);
	}
	return sum;
}

int item_check(const struct gallery_store *store, struct db_txn *txn, struct arena *arena,
	       void (*report)(void *ctx, struct bytes name), void *ctx)
{
	struct db_each items;
	uint64_t owners = 0, faults = 0;
	struct item item;
	int error = 0;

	db_each_open_all(txn, DB_ITEMS, &items);
	while (error != BM_ENOMEM && db_each_next(&items)) {
		error = item_read(store, items.key, items.value, arena, &item);
		if (!error)
			owners += item_owners_sum(items.key, &item);
		if (error == BM_ECORRUPT) {
			report(ctx, items.key);
			faults++;
		}
		arena_reset(arena);
	}
	db_each_close(&items);
	for (db_each_open_all(txn, DB_ITEM_OWNERS, &items); db_each_next(&items);)
		owners -= bytes_checksum(items.key.data, items.key.len);
	db_each_close(&items);
	if (!faults && owners)
		report(ctx, (struct bytes){0});
	return error == BM_ENOMEM ? error : txn->error;
}

static bool item_entry_is_stray(struct db_txn *txn, struct bytes key)
{
	struct item_people people;

	if (key.len <= OWNER_LEN ||
	    !item_people(txn, (struct bytes){key.data + OWNER_LEN, key.len - OWNER_LEN}, &people))
		return true;
	for (size_t i = 0; i < people.n; i++) {
		if (!memcmp(people.owners[i], key.data, OWNER_LEN))
			return false;
	}
	return true;
}

static uint64_t item_add_entries(struct db_txn *txn, struct bytes name)
{
	struct item_people people;
	struct bytes value;
	uint64_t n = 0;

	if (name.len > GALLERY_ITEM_MAX || !item_people(txn, name, &people))
		return 0;
	for (size_t i = 0; i < people.n; i++) {
		const struct record_key key = item_owner_key(people.owners[i], name);

		if (db_get(txn, DB_ITEM_OWNERS, key_bytes(&key), &value))
			continue;
		db_put(txn, DB_ITEM_OWNERS, key_bytes(&key), (struct bytes){0});
		n++;
	}
	return n;
}

uint64_t item_mend_index(struct db_txn *txn)
{
	uint64_t n = damage_sweep(txn, DB_ITEM_OWNERS, item_entry_is_stray);
	struct db_each items;

	for (db_each_open_all(txn, DB_ITEMS, &items); db_each_next_key(&items);)
		n += item_add_entries(txn, (struct bytes){items.cursor.key, items.key.len});
	db_each_close(&items);
	return n;
}
