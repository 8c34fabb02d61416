#include "store/gallery/lookalikes.h"

#include "item.h"
#include "store/gallery/kinds.h"
#include "store/gallery/records/subjects.h"

_Static_assert(sizeof(LOOKALIKES_PREFIX KIND_PAIR) - 1 <= GALLERY_ITEM_MAX, "the name fits");

void lookalikes_name(const uint8_t one[REQUESTS_OWNER_LEN], const uint8_t other[REQUESTS_OWNER_LEN],
		     char out[GALLERY_ITEM_MAX + 1])
{
	strcpy(out, LOOKALIKES_PREFIX KIND_PAIR);
	kind_name_pair(one, other, out + strlen(LOOKALIKES_PREFIX));
}

size_t lookalikes_count(struct db_txn *txn, const uint8_t owner[REQUESTS_OWNER_LEN])
{
	char name[GALLERY_ITEM_MAX + 1] = LOOKALIKES_PREFIX;
	size_t n = 0;

	while (gallery_next_item_of(txn, owner, LOOKALIKES_PREFIX, name))
		n++;
	return n;
}

int lookalikes_read(struct db_txn *txn, uint32_t gallery, const uint8_t *subject,
		    struct lookalikes *out)
{
	const struct record_key own = subject_key(gallery, subject);
	char name[GALLERY_ITEM_MAX + 1] = LOOKALIKES_PREFIX;
	struct item_people pair;

	out->n = 0;
	while (out->n < LOOKALIKES_MAX &&
	       gallery_next_item_of(txn, own.data, LOOKALIKES_PREFIX, name)) {
		if (!item_people(txn, bytes_of_text(name), &pair) || pair.n != 2)
			return txn->error ? txn->error : BM_ECORRUPT;
		memcpy(out->subjects[out->n++],
		       pair.owners[!memcmp(pair.owners[0], own.data, own.len)] + sizeof(gallery),
		       KEYS_PSEUDONYM_LEN);
	}
	return txn->error;
}

bool lookalikes_have(const struct lookalikes *lookalikes, const uint8_t *subject)
{
	for (size_t i = 0; i < lookalikes->n; i++) {
		if (!memcmp(lookalikes->subjects[i], subject, KEYS_PSEUDONYM_LEN))
			return true;
	}
	return false;
}

static int lookalikes_visit_one(struct gallery_snapshot *snapshot, uint32_t gallery,
				const uint8_t *pseudonym,
				int (*visit)(void *ctx, const char *other), void *ctx)
{
	char name[GALLERY_SUBJECT_MAX + 1];
	struct subject subject;
	int error = subject_read(&snapshot->txn, gallery, pseudonym, &subject);

	if (error || !subject.n)
		return error == BM_ENOREFERENCE ? 0 : error;
	error = subject_name(snapshot->store, &snapshot->txn, gallery, pseudonym, name);
	if (!error)
		error = visit(ctx, name);
	bytes_wipe(name, sizeof(name));
	return error;
}

int lookalikes_visit(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		     const char *subject, int (*visit)(void *ctx, const char *other), void *ctx)
{
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	struct lookalikes others;
	int error = subject_pseudonym(snapshot->store, gallery->id, subject, pseudonym);

	if (!error)
		error = lookalikes_read(&snapshot->txn, gallery->id, pseudonym, &others);
	for (size_t i = 0; !error && i < others.n; i++)
		error = lookalikes_visit_one(snapshot, gallery->id, others.subjects[i], visit, ctx);
	return error;
}
