/* Tells the table of a record from its form, for leaves that no branch leads to any more. */
#include "store/gallery/kinds.h"
#include "store/gallery/mend.h"
#include "store/gallery/records/record.h"
#include "store/gallery/segments/row.h"

static bool recognise_tail(struct bytes key, struct bytes value)
{
	struct row_facts facts;

	if (key.len != row_key(0, 0).len || value.len < sizeof(facts))
		return false;
	memcpy(&facts, value.data + value.len - sizeof(facts), sizeof(facts));
	return !facts_verify(&facts) && facts.row == key_row(key);
}

/* The last four bytes of the head count the holds. In a subject's record they are 0 or far more. */
static enum db_table recognise_person(struct bytes value)
{
	struct subject_record subject;
	struct hold_record holds;

	memcpy(&holds, value.data, sizeof(holds));
	memcpy(&subject, value.data, sizeof(subject));
	if (!subject.version || subject.version > STORE_VERSION)
		return DB_TABLES;
	return holds.n && holds.n <= GALLERY_MAX_HOLDS ? DB_HOLDS : DB_SUBJECTS;
}

enum db_table gallery_recognise(struct bytes key, struct bytes value)
{
	/* A gallery's number begins with a zero, which no name does. */
	const bool has_gallery =
		key.len >= row_key(0, 0).len && !key.data[0] && bytes_get_be32(key.data);
	struct gallery_record gallery;

	if (recognise_tail(key, value))
		return DB_TAIL;
	if (has_gallery && key.len == plane_key(0, 0, PLANE_HEAD, 0).len)
		return DB_SEGMENTS;
	if (has_gallery && !value.len && key.len > REQUESTS_OWNER_LEN &&
	    kind_of((struct bytes){key.data + REQUESTS_OWNER_LEN, key.len - REQUESTS_OWNER_LEN}))
		return DB_ITEM_OWNERS;
	if (db_record_check(value, sizeof(struct subject_record)))
		return DB_TABLES;
	if (has_gallery && key.len >= REQUESTS_OWNER_LEN)
		return key.len == REQUESTS_OWNER_LEN ? recognise_person(value) : DB_IMAGES;
	if (key.len == sizeof(uint64_t) && !key.data[0])
		return DB_CHANGES;
	if (!gallery_record_load(key, value, &gallery))
		return DB_GALLERIES;
	if (key.len == strlen("store") && !memcmp(key.data, "store", key.len))
		return DB_META;
	return kind_of(key) ? DB_ITEMS : DB_TABLES;
}
