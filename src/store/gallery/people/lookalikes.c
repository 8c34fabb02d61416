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

/* Adds the other subject of each pair that `of` is in, unless that is `except`. */
static int lookalikes_add(struct db_txn *txn, const char *prefix, struct record_key of,
			  const uint8_t *except, struct lookalikes *out)
{
	const bool is_link = !strcmp(prefix, LINKED_IDS_PREFIX);
	const size_t max = is_link ? LOOKALIKES_MAX : 2 * LOOKALIKES_MAX;
	char name[GALLERY_ITEM_MAX + 1];
	struct item_people pair;

	strcpy(name, prefix);
	while (out->n < max && gallery_next_item_of(txn, of.data, prefix, name)) {
		const uint8_t *other;

		if (!item_people(txn, bytes_of_text(name), &pair) || pair.n != 2)
			return txn->error ? txn->error : BM_ECORRUPT;
		other = pair.owners[!memcmp(pair.owners[0], of.data, of.len)] + sizeof(uint32_t);
		if (memcmp(other, except, KEYS_PSEUDONYM_LEN) != 0 && !lookalikes_have(out, other))
			memcpy(out->subjects[out->n++], other, KEYS_PSEUDONYM_LEN);
	}
	return txn->error;
}

int lookalikes_read_linked(struct db_txn *txn, uint32_t gallery, const uint8_t *subject,
			   struct lookalikes *out)
{
	int error = 0;

	out->n = 0;
	for (size_t i = 0; !error && i <= out->n; i++)
		error = lookalikes_add(txn, LINKED_IDS_PREFIX,
				       subject_key(gallery, i ? out->subjects[i - 1] : subject),
				       subject, out);
	return error;
}

int lookalikes_read(struct db_txn *txn, uint32_t gallery, const uint8_t *subject,
		    struct lookalikes *out)
{
	return lookalikes_read_linked(txn, gallery, subject, out)
		       ?: lookalikes_add(txn, LOOKALIKES_PREFIX, subject_key(gallery, subject),
					 subject, out);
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
	size_t linked;
	int error = subject_pseudonym(snapshot->store, gallery->id, subject, pseudonym);

	if (!error)
		error = lookalikes_read_linked(&snapshot->txn, gallery->id, pseudonym, &others);
	if (error)
		return error;
	linked = others.n;
	for (size_t i = 0; !error && i <= linked; i++)
		error = lookalikes_add(
			&snapshot->txn, LOOKALIKES_PREFIX,
			subject_key(gallery->id, i ? others.subjects[i - 1] : pseudonym), pseudonym,
			&others);
	for (size_t i = linked; !error && i < others.n; i++)
		error = lookalikes_visit_one(snapshot, gallery->id, others.subjects[i], visit, ctx);
	return error;
}
