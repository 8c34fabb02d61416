/* Counts what the dump of a damaged store lacks. */
#include "biomatch/v1/case_service.pb-c.h"
#include "dump.h"
#include "store/gallery/kinds.h"

static uint64_t loss_between(uint64_t stored, uint64_t written)
{
	return stored > written ? stored - written : 0;
}

bool dump_is_finding(struct bytes name)
{
	const struct kind *kind = kind_of(name);

	return kind && (!strncmp(kind->pattern, "case", strlen("case")) ||
			kind->message == &biomatch__v1__standing_referral__descriptor);
}

/* An intact finding is missing, too, if its name or the id of one of its people is lost. */
static uint64_t loss_count_items(struct db_txn *txn, const struct dump_counts *written)
{
	uint64_t others = 0;
	struct db_each each;

	for (db_each_open_all(txn, DB_ITEMS, &each); db_each_next(&each);)
		others += kind_of(each.key) && !dump_is_finding(each.key) &&
			  !db_record_check(each.value, 0);
	db_each_close(&each);
	return loss_between(db_count(txn, DB_ITEMS), others + written->findings);
}

/* Counts the pictures that can be reached in a gallery, or in all for the number 0. */
static uint64_t loss_count_images(struct db_txn *txn, uint32_t gallery)
{
	uint8_t key[sizeof(gallery)];
	struct db_each each;
	uint64_t n = 0;

	bytes_put_be32(key, gallery);
	db_each_open(txn, DB_IMAGES, (struct bytes){key, sizeof(key)}, gallery ? sizeof(key) : 0,
		     &each);
	while (db_each_next_key(&each))
		n++;
	db_each_close(&each);
	return n;
}

static int loss_count_people(struct gallery_snapshot *snapshot, struct dump_counts *stored)
{
	struct gallery_info gallery = {0};
	size_t n = 0;
	int error;

	while (!(error = gallery_list(snapshot, gallery.name, &gallery, 1, &n)) && n) {
		stored->subjects += gallery.subjects;
		stored->encounters += gallery.encounters;
		stored->images += loss_count_images(gallery_snapshot_txn(snapshot), gallery.id);
		stored->held += gallery.held;
	}
	return error;
}

int dump_measure_loss(struct gallery_store *store, const struct dump_counts *written,
		      struct dump_loss *loss)
{
	struct gallery_snapshot *snapshot;
	struct dump_counts stored = {0};
	struct db_txn *txn;
	int error = gallery_snapshot_open(store, &snapshot);

	if (error)
		return error;
	txn = gallery_snapshot_txn(snapshot);
	loss->galleries = loss_between(db_count(txn, DB_GALLERIES), written->galleries);
	/* The table may still have pictures of deleted galleries, which nobody misses. */
	stored.images = loss_between(db_count(txn, DB_IMAGES), loss_count_images(txn, 0));
	loss->items = loss_count_items(txn, written);
	error = loss_count_people(snapshot, &stored);
	loss->derived = written->derived;
	if (loss->derived) {
		stored.subjects = db_count(txn, DB_SUBJECTS);
		stored.images = db_count(txn, DB_IMAGES);
		stored.held = db_count(txn, DB_HOLDS);
	}
	loss->subjects = loss_between(stored.subjects, written->subjects);
	loss->encounters = loss_between(stored.encounters, written->encounters);
	loss->images = loss_between(stored.images, written->images);
	loss->holds = loss_between(stored.held, written->held);
	gallery_snapshot_close(snapshot);
	return error;
}
