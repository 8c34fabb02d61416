#include "spellings.h"

#include "catalog.h"
#include "record.h"
#include "subjects.h"

/* The ids that one step reads, and that it reads while decisions wait. */
#define SPELLINGS_STEP        4096
#define SPELLINGS_GENTLE_STEP 256

struct spellings_record {
	uint64_t sum;
	struct id_rule rule;
	uint8_t next[KEYS_PSEUDONYM_LEN]; /* the ids before this pseudonym were read */
	uint8_t is_read, is_full;
	uint8_t unused[6];
	char texts[8192]; /* each ends with a NUL */
};

#define SPELLINGS_HEAD offsetof(struct spellings_record, texts)

static struct record_key spellings_key(uint32_t gallery)
{
	return meta_key("spellings-", gallery);
}

/* Copies a record's head, and borrows its texts. Returns false if it is missing or damaged. */
static bool spellings_read(struct db_txn *txn, uint32_t gallery, struct spellings_record *head,
			   struct bytes *texts)
{
	const struct record_key key = spellings_key(gallery);
	struct bytes value;

	if (!db_get(txn, DB_META, key_bytes(&key), &value) ||
	    db_record_check(value, SPELLINGS_HEAD) || value.len > sizeof(*head) ||
	    value.data[value.len - 1])
		return false;
	memcpy(head, value.data, SPELLINGS_HEAD);
	*texts = (struct bytes){value.data + SPELLINGS_HEAD, value.len - SPELLINGS_HEAD};
	return id_rule_is_whole(&head->rule);
}

/* An earlier version can change the rule without touching the record. */
static bool spellings_read_current(struct db_txn *txn, const struct gallery_record *gallery,
				   struct spellings_record *head, struct bytes *texts)
{
	if (spellings_read(txn, gallery->id, head, texts) &&
	    !memcmp(&head->rule, &gallery->id_rule, sizeof(head->rule)))
		return true;
	memset(head, 0, SPELLINGS_HEAD);
	head->rule = gallery->id_rule;
	*texts = bytes_of_text("");
	return false;
}

static void spellings_write(struct db_txn *txn, uint32_t gallery, struct spellings_record *record,
			    size_t len)
{
	const struct record_key key = spellings_key(gallery);

	db_put_record(txn, DB_META, key_bytes(&key), record, SPELLINGS_HEAD + len);
}

/* Adds a spelling to the *len bytes of a record's texts, unless it is there. */
static void spellings_add(struct spellings_record *record, size_t *len, const char *spelling)
{
	const size_t size = strlen(spelling) + 1;

	for (size_t at = 0; at < *len; at += strlen(record->texts + at) + 1) {
		if (!strcmp(record->texts + at, spelling))
			return;
	}
	if (size > sizeof(record->texts) - *len) {
		record->is_full = 1;
		return;
	}
	memcpy(record->texts + *len, spelling, size);
	*len += size;
}

bool spellings_wanted(struct db_txn *txn, const struct gallery_record *gallery)
{
	struct spellings_record head;
	struct bytes texts;

	return id_rule_is_set(&gallery->id_rule) &&
	       !(spellings_read_current(txn, gallery, &head, &texts) && head.is_read);
}

static int spellings_add_subject(const struct gallery_store *store, struct db_txn *txn,
				 uint32_t gallery, struct spellings_record *record, size_t *len)
{
	char id[GALLERY_SUBJECT_MAX + 1], spelling[ID_SPELLING_SIZE];
	const int error = subject_name(store, txn, gallery, record->next, id);

	if (!error && id_rule_spelling_of(&record->rule, id, spelling))
		spellings_add(record, len, spelling);
	bytes_wipe(id, sizeof(id));
	/* The mark of an expired subject has no id, and a damaged one must not stop the upkeep. */
	return error == BM_ECORRUPT ? 0 : error;
}

int spellings_step(const struct gallery_store *store, struct db_txn *txn,
		   const struct gallery_record *gallery)
{
	unsigned left = store->is_gentle ? SPELLINGS_GENTLE_STEP : SPELLINGS_STEP;
	struct spellings_record record;
	struct record_key from;
	struct db_each each;
	struct bytes texts;
	int error = 0;

	(void)spellings_read_current(txn, gallery, &record, &texts);
	memcpy(record.texts, texts.data, texts.len);
	from = subject_key(gallery->id, record.next);
	record.is_read = 1;
	db_each_open(txn, DB_SUBJECTS, key_bytes(&from), sizeof(gallery->id), &each);
	while (!error && record.is_read && db_each_next(&each)) {
		if (each.key.len != from.len)
			continue;
		memcpy(record.next, each.key.data + sizeof(gallery->id), sizeof(record.next));
		if (left--)
			error = spellings_add_subject(store, txn, gallery->id, &record, &texts.len);
		else
			record.is_read = 0;
	}
	db_each_close(&each);
	/* The record keeps no pseudonym of a subject who may be erased. */
	if (record.is_read)
		memset(record.next, 0, sizeof(record.next));
	if (!error)
		spellings_write(txn, gallery->id, &record, texts.len);
	return error ? error : txn->error;
}

void spellings_note(struct db_txn *txn, uint32_t gallery, const char *id)
{
	char spelling[ID_SPELLING_SIZE];
	struct spellings_record record;
	struct bytes texts;

	if (!spellings_read(txn, gallery, &record, &texts) ||
	    !id_rule_spelling_of(&record.rule, id, spelling))
		return;
	memcpy(record.texts, texts.data, texts.len);
	spellings_add(&record, &texts.len, spelling);
	spellings_write(txn, gallery, &record, texts.len);
}

void spellings_forget(struct db_txn *txn, uint32_t gallery)
{
	const struct record_key key = spellings_key(gallery);

	db_delete(txn, DB_META, key_bytes(&key));
}

int gallery_read_ids(const struct gallery_store *store, struct db_txn *txn, const char *gallery)
{
	struct gallery_record record;
	const int error = catalog_find(txn, gallery, &record);

	return error ? error : spellings_step(store, txn, &record);
}

int gallery_ids(struct db_txn *txn, const char *gallery, struct gallery_ids *out)
{
	struct spellings_record head;
	struct gallery_record record;
	const int error = catalog_find(txn, gallery, &record);

	*out = (struct gallery_ids){0};
	if (error || !id_rule_is_set(&record.id_rule))
		return error;
	(void)spellings_read_current(txn, &record, &head, &out->spellings);
	out->rule = record.id_rule;
	out->is_being_read = !head.is_read;
	out->has_too_many = head.is_full;
	return txn->error;
}
