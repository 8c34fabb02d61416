#include "store/gallery/labels.h"

#include <stdlib.h>

#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/subjects.h"
#include "store/gallery/segments/blocks.h"
#include "store/gallery/segments/row.h"
#include "store/gallery/segments/segment.h"

#define LABELS_SLOTS (2 * GALLERY_MAX_LABELS)

struct label_set {
	size_t n;
	uint64_t sums[LABELS_SLOTS]; /* a hash table of what rows have in place of the texts */
	char texts[GALLERY_MAX_LABELS][GALLERY_SITE_MAX + 1];
};

struct labels {
	struct labels *next;
	uint32_t gallery, set;
	pthread_mutex_t lock; /* guards what follows */
	uint64_t next_row;
	struct label_set kinds[GALLERY_LABEL_KINDS];
};

static struct labels *labels_of(struct gallery_store *store, const struct gallery_record *gallery)
{
	struct labels **first = &store->labels[gallery->id % CHANGED_BUCKETS], *labels;

	pthread_mutex_lock(&store->lock);
	labels = *first;
	while (labels && (labels->gallery != gallery->id || labels->set != gallery->set))
		labels = labels->next;
	if (!labels && (labels = calloc(1, sizeof(*labels)))) {
		labels->gallery = gallery->id;
		labels->set = gallery->set;
		pthread_mutex_init(&labels->lock, NULL);
		labels->next = *first;
		*first = labels;
	}
	pthread_mutex_unlock(&store->lock);
	return labels;
}

/* The free slot for a checksum; NULL if the set has it, or is full. */
static uint64_t *labels_slot(struct label_set *set, uint64_t sum)
{
	size_t at = sum % LABELS_SLOTS;

	while (set->sums[at] && set->sums[at] != sum)
		at = (at + 1) % LABELS_SLOTS;
	return set->sums[at] || set->n == GALLERY_MAX_LABELS ? NULL : &set->sums[at];
}

static int labels_add_row(struct labels *labels, struct gallery_snapshot *snapshot,
			  const struct gallery_record *gallery, const struct row_facts *facts)
{
	struct label_set *types = &labels->kinds[GALLERY_LABEL_TYPE],
			 *sites = &labels->kinds[GALLERY_LABEL_SITE];
	uint64_t *type = labels_slot(types, facts->type), *site = labels_slot(sites, facts->site);
	char subject[GALLERY_SUBJECT_MAX + 1];
	struct stored_encounter encounter;
	int error;

	if ((!type && !site) || facts_verify(facts))
		return 0;
	error = subject_of_row(snapshot->store, &snapshot->txn, gallery, facts->subject, facts->row,
			       subject, &encounter);
	bytes_wipe(subject, sizeof(subject));
	if (!error && type) {
		*type = facts->type;
		text_load(types->texts[types->n++], encounter.type, GALLERY_TYPE_MAX);
	}
	if (!error && site) {
		*site = facts->site;
		text_load(sites->texts[sites->n++], encounter.site, GALLERY_SITE_MAX);
	}
	return error == BM_ECORRUPT ? snapshot->txn.error : error;
}

/* Returns whether a segment may have a label that is not known yet. */
static bool labels_lack_some(struct labels *labels, struct db_txn *txn,
			     const struct gallery_record *gallery, const struct segment *segment)
{
	struct blocks_label list[BLOCKS_MAX_LABELS];
	const size_t n = blocks_labels(txn, gallery, segment, list);

	for (size_t i = 0; i < n; i++) {
		if (labels_slot(&labels->kinds[GALLERY_LABEL_TYPE], list[i].type) ||
		    labels_slot(&labels->kinds[GALLERY_LABEL_SITE], list[i].site))
			return true;
	}
	return !n;
}

static int labels_add_segment(struct labels *labels, struct gallery_snapshot *snapshot,
			      const struct gallery_record *gallery, const struct segment *segment)
{
	struct segment_reader reader = segment_reader(&snapshot->txn, gallery, segment);
	struct row_facts facts;
	int error = 0;

	if (!labels_lack_some(labels, &snapshot->txn, gallery, segment))
		return 0;
	segment_prefetch(&snapshot->txn, gallery, segment,
			 segment_has_blocks(segment) ? PLANE_ROWS : PLANE_FACTS);
	for (uint32_t at = 0; !error && at < segment->head.rows; at++) {
		if (segment_is_live(segment, at) && segment_facts(&reader, at, &facts))
			error = labels_add_row(labels, snapshot, gallery, &facts);
	}
	return error;
}

static int labels_add_new_rows(struct labels *labels, struct gallery_snapshot *snapshot,
			       const struct gallery_record *gallery)
{
	struct db_txn *txn = &snapshot->txn;
	uint64_t next = labels->next_row;
	struct segment segment;
	struct db_each tail;
	struct row row;
	int error = 0;

	tail_from(txn, gallery->set, next, &tail);
	while (!error && db_each_next(&tail)) {
		error = tail_row_parse(tail.value, gallery->dim, &row);
		if (!error)
			error = labels_add_row(labels, snapshot, gallery, &row.facts);
	}
	db_each_close(&tail);
	while (!error && segment_at_or_after(txn, gallery, next, &segment)) {
		error = labels_add_segment(labels, snapshot, gallery, &segment);
		next = segment.head.last_row + 1;
	}
	if (!error && !txn->error)
		labels->next_row = gallery->next_row;
	return error ? error : txn->error;
}

int gallery_labels(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		   enum gallery_label kind, const char *out[GALLERY_MAX_LABELS], size_t *n)
{
	const struct gallery_record record = catalog_record(gallery);
	struct labels *labels = labels_of(snapshot->store, &record);
	int error = 0;

	if (!labels)
		return BM_ENOMEM;
	pthread_mutex_lock(&labels->lock);
	if (labels->next_row < record.next_row)
		error = labels_add_new_rows(labels, snapshot, &record);
	for (*n = 0; *n < labels->kinds[kind].n; ++*n)
		out[*n] = labels->kinds[kind].texts[*n];
	pthread_mutex_unlock(&labels->lock);
	return error;
}

void gallery_labels_free(struct gallery_store *store)
{
	for (size_t i = 0; i < CHANGED_BUCKETS; i++) {
		while (store->labels[i]) {
			struct labels *labels = store->labels[i];

			store->labels[i] = labels->next;
			pthread_mutex_destroy(&labels->lock);
			free(labels);
		}
	}
}
