#include "subjects.h"

#include "catalog.h"
#include "handle.h"
#include "packed.h"
#include "record.h"
#include "store/db/damage.h"

/* The sealed id and the longest record of a subject. */
#define SEALED_MAX (GALLERY_SUBJECT_MAX + KEYS_SEAL_OVERHEAD)
#define SUBJECT_MAX                                                                                \
	(sizeof(struct subject_record) + SEALED_MAX + GALLERY_MAX_ENCOUNTERS * PACKED_MAX)

int subject_pseudonym(const struct gallery_store *store, uint32_t gallery, const char *subject,
		      uint8_t out[KEYS_PSEUDONYM_LEN])
{
	uint8_t id[4];
	struct bytes parts[2] = {{id, sizeof(id)}, bytes_of_text(subject)};

	bytes_put_be32(id, gallery);
	return keys_pseudonym(store->keys, KEYS_SUBJECT, parts, 2, out);
}

_Static_assert(REQUESTS_OWNER_LEN == 4 + KEYS_PSEUDONYM_LEN, "a subject's key is an owner");
_Static_assert(GALLERY_ENCOUNTER_MAX <= REQUESTS_TAG_MAX, "an encounter's id is an answer's tag");

/* Reads the next encounter of a record of any version. */
static bool subject_next(const struct subject_record *head, struct bytes *in,
			 struct stored_encounter *out)
{
	const size_t len = head->version < 10 ? STORED_ENCOUNTER_OLD : sizeof(*out);

	if (head->is_packed)
		return packed_read(in, out);
	if (in->len < len)
		return false;
	memset(out, 0, sizeof(*out));
	memcpy(out, in->data, len);
	*in = (struct bytes){in->data + len, in->len - len};
	return true;
}

static int subject_parse_head(const struct bytes *value, struct subject_record *head)
{
	if (db_record_check(*value, sizeof(*head)))
		return BM_ECORRUPT;
	memcpy(head, value->data, sizeof(*head));
	if (!head->n)
		return value->len == sizeof(struct subject_mark) && !head->sealed_len ? 0
										      : BM_ECORRUPT;
	if (head->n > GALLERY_MAX_ENCOUNTERS || head->sealed_len < KEYS_SEAL_OVERHEAD ||
	    head->sealed_len > SEALED_MAX || value->len < sizeof(*head) + head->sealed_len)
		return BM_ECORRUPT;
	return 0;
}

static int subject_find(struct db_txn *txn, uint32_t gallery, const uint8_t *pseudonym,
			struct bytes *value, struct subject_record *head)
{
	struct record_key key = subject_key(gallery, pseudonym);

	if (!db_get(txn, DB_SUBJECTS, key_bytes(&key), value))
		return txn->error ? txn->error : BM_ENOREFERENCE;
	if (!subject_parse_head(value, head))
		return 0;
	(void)catalog_damaged(txn, "subject", DB_SUBJECTS, key_bytes(&key));
	return BM_ECORRUPT;
}

/* Oldest first, also where one was moved here: they are nearly in that order. */
static void subject_order(struct subject *subject)
{
	for (uint16_t i = 1; i < subject->n; i++) {
		const struct stored_encounter encounter = subject->encounters[i];
		const int64_t ms = enrolment_ms(encounter.enrolment);
		uint16_t at = i;

		for (; at && enrolment_ms(subject->encounters[at - 1].enrolment) > ms; at--)
			subject->encounters[at] = subject->encounters[at - 1];
		subject->encounters[at] = encounter;
	}
}

static int subject_parse(struct db_txn *txn, const struct record_key *key,
			 struct subject_record head, struct bytes value, struct subject *out)
{
	memcpy(out->pseudonym, key->data + sizeof(uint32_t), KEYS_PSEUDONYM_LEN);
	out->is_ruined = false;
	out->n = head.n;
	out->forget_ms = 0;
	if (!head.n)
		memcpy(&out->forget_ms, value.data + offsetof(struct subject_mark, forget_ms),
		       sizeof(out->forget_ms));
	value = (struct bytes){value.data + sizeof(head) + head.sealed_len,
			       value.len - sizeof(head) - head.sealed_len};
	for (uint16_t i = 0; i < head.n; i++) {
		if (!subject_next(&head, &value, &out->encounters[i]))
			return BM_ECORRUPT;
	}
	if (head.n && value.len)
		return BM_ECORRUPT;
	subject_order(out);
	out->is_held = db_get(txn, DB_HOLDS, key_bytes(key), &value);
	return txn->error;
}

int subject_read(struct db_txn *txn, uint32_t gallery, const uint8_t *pseudonym,
		 struct subject *out)
{
	const struct record_key key = subject_key(gallery, pseudonym);
	struct subject_record head;
	struct bytes value;
	int error = subject_find(txn, gallery, pseudonym, &value, &head);

	if (error)
		return error;
	error = subject_parse(txn, &key, head, value, out);
	db_release(txn, value);
	return error;
}

int subject_recover(struct db_txn *txn, uint32_t gallery, const uint8_t *pseudonym,
		    struct subject *out)
{
	const struct record_key key = subject_key(gallery, pseudonym);
	const int error = subject_read(txn, gallery, pseudonym, out);
	struct subject_record head;
	uint8_t copy[SUBJECT_MAX];
	struct bytes value;

	if (error != BM_ECORRUPT)
		return error;
	if (txn->writes)
		return damage_mend(txn, DB_SUBJECTS, key_bytes(&key))
			       ? subject_read(txn, gallery, key.data + sizeof(gallery), out)
			       : error;
	if (!db_get(txn, DB_SUBJECTS, key_bytes(&key), &value) || value.len > sizeof(copy))
		return error;
	value.data = memcpy(copy, value.data, value.len);
	if (!damage_correct(copy, value.len, value.len) || subject_parse_head(&value, &head))
		return error;
	return subject_parse(txn, &key, head, value, out);
}

void subject_each(struct db_txn *txn, uint32_t gallery, struct db_each *out)
{
	static const uint8_t first[KEYS_PSEUDONYM_LEN];
	struct record_key key = subject_key(gallery, first);

	db_each_open(txn, DB_SUBJECTS, key_bytes(&key), sizeof(gallery), out);
}

struct stored_encounter *encounter_find(struct subject *subject, const char *id)
{
	char stored[GALLERY_ENCOUNTER_MAX + 1];

	for (uint16_t i = 0; i < subject->n; i++) {
		text_load(stored, subject->encounters[i].id, GALLERY_ENCOUNTER_MAX);
		if (!strcmp(stored, id))
			return &subject->encounters[i];
	}
	return NULL;
}

int subject_read_named(struct gallery_snapshot *snapshot, uint32_t gallery, const char *name,
		       struct subject *out)
{
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	int error = subject_pseudonym(snapshot->store, gallery, name, pseudonym);

	return error ? error : subject_read(&snapshot->txn, gallery, pseudonym, out);
}

int subject_name(const struct gallery_store *store, struct db_txn *txn, uint32_t gallery,
		 const uint8_t *pseudonym, char out[GALLERY_SUBJECT_MAX + 1])
{
	struct bytes value, context = {pseudonym, KEYS_PSEUDONYM_LEN};
	struct subject_record head;
	int error = subject_find(txn, gallery, pseudonym, &value, &head);

	if (error)
		return error;
	/* A mark has no name. */
	if (!head.n)
		return BM_ECORRUPT;
	out[head.sealed_len - KEYS_SEAL_OVERHEAD] = '\0';
	error = keys_unseal(store->keys, KEYS_SUBJECT, context,
			    (struct bytes){value.data + sizeof(head), head.sealed_len},
			    (uint8_t *)out);
	db_release(txn, value);
	return error == BM_ETEMPLATE ? BM_ECORRUPT : error;
}

int subject_of_row(const struct gallery_store *store, struct db_txn *txn,
		   const struct gallery_record *gallery, const uint8_t *pseudonym, uint64_t row,
		   char name[GALLERY_SUBJECT_MAX + 1], struct stored_encounter *out)
{
	struct subject subject;
	int error = subject_read(txn, gallery->id, pseudonym, &subject);

	if (!error)
		error = subject_name(store, txn, gallery->id, pseudonym, name);
	if (error)
		return error == BM_ENOREFERENCE ? BM_ECORRUPT : error;
	for (uint16_t i = 0; i < subject.n; i++) {
		if (encounter_row(gallery, &subject.encounters[i]) == row) {
			*out = subject.encounters[i];
			return 0;
		}
	}
	return BM_ECORRUPT;
}

int subject_write(const struct gallery_store *store, struct db_txn *txn, uint32_t gallery,
		  const struct subject *subject, const char *name)
{
	struct record_key key = subject_key(gallery, subject->pseudonym);
	struct bytes value, context = {subject->pseudonym, KEYS_PSEUDONYM_LEN};
	struct subject_record head = {.version = STORE_VERSION, .is_packed = 1, .n = subject->n};
	uint8_t record[SUBJECT_MAX], *p = record + sizeof(head);
	int error;

	if (name) {
		head.sealed_len = (uint16_t)(strlen(name) + KEYS_SEAL_OVERHEAD);
		error = keys_seal(store->keys, KEYS_SUBJECT, context, bytes_of_text(name), p);
		if (error)
			return error;
	} else {
		struct subject_record old;

		error = subject_find(txn, gallery, subject->pseudonym, &value, &old);
		if (error)
			return error;
		head.sealed_len = old.sealed_len;
		memcpy(p, value.data + sizeof(old), old.sealed_len);
	}
	p += head.sealed_len;
	for (uint16_t i = 0; i < subject->n; i++)
		p = packed_write(&subject->encounters[i], p);
	memcpy(record, &head, sizeof(head));
	db_put_record(txn, DB_SUBJECTS, key_bytes(&key), record, (size_t)(p - record));
	return txn->error;
}

void subject_write_mark(struct db_txn *txn, uint32_t gallery, const struct subject *subject)
{
	struct record_key key = subject_key(gallery, subject->pseudonym);
	struct subject_mark mark = {.head = {.version = STORE_VERSION},
				    .forget_ms = subject->forget_ms};

	db_put_record(txn, DB_SUBJECTS, key_bytes(&key), &mark, sizeof(mark));
}

bool subject_drop_mark(struct db_txn *txn, const struct record_key *key)
{
	struct bytes value;

	return db_get(txn, DB_SUBJECTS, key_bytes(key), &value) &&
	       value.len == sizeof(struct subject_mark) &&
	       db_delete(txn, DB_SUBJECTS, key_bytes(key));
}

void encounter_store(const struct gallery_encounter *from, struct stored_encounter *to)
{
	to->row = to->other_row = to->other_set = 0;
	to->other_recognisability = 0;
	to->capture = capture_make(from->captured_ms, from->recognisability);
	to->expires_ms = from->expires_ms;
	to->enrolment = enrolment_make(from->enrolled_ms, from->inactive);
	text_store(to->id, from->id, GALLERY_ENCOUNTER_MAX);
	text_store(to->type, from->type, GALLERY_TYPE_MAX);
	text_store(to->site, from->site, GALLERY_SITE_MAX);
}

void encounter_load(const struct gallery_record *gallery, const struct stored_encounter *from,
		    struct gallery_encounter *to)
{
	text_load(to->id, from->id, GALLERY_ENCOUNTER_MAX);
	text_load(to->type, from->type, GALLERY_TYPE_MAX);
	text_load(to->site, from->site, GALLERY_SITE_MAX);
	to->captured_ms = capture_ms(from->capture);
	to->recognisability = capture_recognisability(encounter_capture(gallery, from));
	to->expires_ms = from->expires_ms;
	to->enrolled_ms = enrolment_ms(from->enrolment);
	to->inactive = enrolment_is_inactive(from->enrolment);
	to->has_image = false;
}
