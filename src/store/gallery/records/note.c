/*
 * Notes about subjects: who has approved an export.
 *
 *   meta  "subject-export-approval", name -> struct gallery_note
 */
#include "note.h"

#define NOTE_PREFIX     "subject-export-approval"
#define NOTE_PREFIX_LEN (sizeof(NOTE_PREFIX) - 1)
#define NOTE_KEPT_MS    (INT64_C(24) * 3600 * 1000)

struct note_key {
	uint8_t data[NOTE_PREFIX_LEN + KEYS_PSEUDONYM_LEN];
};

static int note_load(struct bytes value, struct gallery_note *out)
{
	if (value.len != sizeof(*out) || db_record_check(value, sizeof(*out)))
		return BM_ECORRUPT;
	memcpy(out, value.data, sizeof(*out));
	return memchr(out->text, 0, sizeof(out->text)) ? 0 : BM_ECORRUPT;
}

/* Those of yesterday, and damaged ones; there are never many. */
static int note_forget_old(struct db_txn *txn, int64_t now_ms)
{
	uint8_t from[sizeof(struct note_key) + 1] = NOTE_PREFIX;
	struct bytes found, value, at = {from, NOTE_PREFIX_LEN};
	struct gallery_note note;
	struct db_cursor cursor;

	db_cursor_open(txn, DB_META, &cursor);
	while (db_cursor_seek(&cursor, at, &found, &value) &&
	       found.len == sizeof(struct note_key) &&
	       !memcmp(found.data, NOTE_PREFIX, NOTE_PREFIX_LEN)) {
		/* The next key sorts just behind this one with a zero added. */
		memcpy(from, found.data, found.len);
		from[found.len] = 0;
		at.len = sizeof(from);
		if (note_load(value, &note) || now_ms - note.at_ms >= NOTE_KEPT_MS)
			db_cursor_delete(&cursor);
	}
	db_cursor_close(&cursor);
	return txn->error;
}

static struct bytes note_place(const uint8_t name[KEYS_PSEUDONYM_LEN], struct note_key *key)
{
	memcpy(key->data, NOTE_PREFIX, NOTE_PREFIX_LEN);
	memcpy(key->data + NOTE_PREFIX_LEN, name, KEYS_PSEUDONYM_LEN);
	return (struct bytes){key->data, sizeof(key->data)};
}

int note_write(struct db_txn *txn, const struct gallery_change *change)
{
	const struct bytes *from = &change->image;
	struct gallery_note note;
	struct note_key key;
	int error;

	if (from->len < KEYS_PSEUDONYM_LEN || from->len - KEYS_PSEUDONYM_LEN >= sizeof(note.text))
		return BM_EINVAL;
	error = note_forget_old(txn, change->now_ms);
	if (error)
		return error;
	memset(&note, 0, sizeof(note));
	note.at_ms = change->now_ms;
	memcpy(note.text, from->data + KEYS_PSEUDONYM_LEN, from->len - KEYS_PSEUDONYM_LEN);
	db_put_record(txn, DB_META, note_place(from->data, &key), &note, sizeof(note));
	return txn->error;
}

int gallery_note(struct db_txn *txn, const uint8_t name[KEYS_PSEUDONYM_LEN],
		 struct gallery_note *out)
{
	struct note_key key;
	struct bytes value;

	if (!db_get(txn, DB_META, note_place(name, &key), &value))
		return txn->error ? txn->error : BM_EAPPROVAL;
	return note_load(value, out);
}
