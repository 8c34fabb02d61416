#include "years.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "match/score/score.h"
#include "store/gallery/gallery.h"

#define GALLERY      "arrivals"
#define RETENTION_MS (180 * YEARS_DAY_MS)
#define TRAVELLERS   20000000
/* These are the mean sizes in bytes. The store encrypts a picture, and never looks at it. */
#define PORTRAIT 22000
#define FRAME    300000
#define CASE     600

/* Sizes differ by a tenth, so that a new value does not just fill the hole of an old one. */
static struct bytes writes_content(size_t mean)
{
	static const uint8_t zeros[2 * FRAME];

	return (struct bytes){zeros, mean - mean / 10 + (size_t)lrand48() % (mean / 5 + 1)};
}

static void writes_apply(const struct nation_store *o, struct db_txn *txn,
			 struct gallery_change change)
{
	struct gallery_outcome outcome;

	change.now_ms = clock_wall_ms();
	must(gallery_apply(o->store, txn, &change, &outcome), "change");
}

static struct gallery_change writes_about(enum gallery_change_kind kind, uint64_t number,
					  char subject[32])
{
	snprintf(subject, 32, NATION_SUBJECT, number);
	return (struct gallery_change){.kind = kind, .gallery = GALLERY, .subject = subject};
}

void years_decide(const struct nation_store *o, struct db_txn *txn, uint64_t number)
{
	(void)number;
	nation_log_crossing(o, txn, TRAVELLERS);
}

void years_arrive(const struct nation_store *o, struct db_txn *txn, uint64_t number)
{
	static uint64_t visits;
	float face[PACK_MAX_DIM];
	char subject[32];
	struct gallery_change put = writes_about(GALLERY_PUT, number, subject);
	struct gallery_change keep = writes_about(GALLERY_KEEP_IMAGE, number, subject);

	nation_face(GALLERY, number, o->pack->dim, face);
	snprintf(keep.encounter.id, sizeof(keep.encounter.id), "%032" PRIu64, visits++);
	keep.image = writes_content(PORTRAIT);
	put.embedding = face;
	put.dim = o->pack->dim;
	put.digest = o->pack->digest;
	put.supersede = true;
	put.encounter = keep.encounter;
	put.encounter.captured_ms = put.encounter.enrolled_ms = clock_wall_ms();
	put.encounter.expires_ms = put.encounter.enrolled_ms + RETENTION_MS;
	writes_apply(o, txn, put);
	writes_apply(o, txn, keep);
	years_decide(o, txn, number);
}

void years_erase(const struct nation_store *o, struct db_txn *txn, uint64_t number)
{
	char subject[32];

	writes_apply(o, txn, writes_about(GALLERY_DELETE_SUBJECT, number, subject));
	years_decide(o, txn, number);
}

void years_expire(const struct nation_store *o, struct db_txn *txn, uint64_t number)
{
	struct gallery_expired due;
	struct gallery_change change = {
		.kind = GALLERY_EXPIRE, .gallery = due.gallery, .subject = due.subject};
	const int error = gallery_next_expired(o->store, txn, clock_wall_ms(), &due);

	if (error == BM_ENOREFERENCE || error == BM_EBUSY)
		return;
	must(error, "expiry");
	snprintf(change.encounter.id, sizeof(change.encounter.id), "%s", due.encounter);
	writes_apply(o, txn, change);
	years_decide(o, txn, number);
}

/* An item of no bytes is removed. */
static void writes_item(const struct nation_store *o, struct db_txn *txn, const char *kind,
			uint64_t number, size_t mean)
{
	uint8_t owner[REQUESTS_OWNER_LEN];
	char name[GALLERY_ITEM_MAX + 1];

	snprintf(name, sizeof(name), "C%" PRIu64, number);
	must(gallery_owner(o->store, txn, GALLERY, name, owner), "owner");
	snprintf(name, sizeof(name), "%s/%032" PRIu64, kind, number);
	writes_apply(o, txn,
		     (struct gallery_change){.kind = GALLERY_ITEM,
					     .gallery = "",
					     .matter = name,
					     .image = writes_content(mean),
					     .owners = owner,
					     .n_owners = mean > 0});
}

void years_refer(const struct nation_store *o, struct db_txn *txn, uint64_t number)
{
	writes_item(o, txn, "case-image", number, FRAME);
	writes_item(o, txn, "case", number, CASE);
	years_decide(o, txn, number);
}

void years_judge(const struct nation_store *o, struct db_txn *txn, uint64_t number)
{
	writes_item(o, txn, "case", number, 0);
	writes_item(o, txn, "case-decided", number, CASE);
	years_decide(o, txn, number);
}

void years_close(const struct nation_store *o, struct db_txn *txn, uint64_t number)
{
	writes_item(o, txn, "case-image", number, 0);
	writes_item(o, txn, "case-decided", number, 0);
}

struct nation_store years_open(uint64_t registered)
{
	struct nation_store o;
	struct db_txn txn;

	log_set_level(LOG_LEVEL_WARNING);
	must(score_init(NULL), "score");
	nation_fill("residents", registered, 0, writes_content(PORTRAIT));
	o = nation_store_open();
	gallery_store_keep_changes(o.store, true);
	must(keys_open_signing(o.keys, "audit.key"), "audit.key");
	must(db_begin_write(o.db, &txn), "begin");
	writes_apply(&o, &txn, (struct gallery_change){.kind = GALLERY_CREATE, .gallery = GALLERY});
	must(db_commit(&txn), "commit");
	return o;
}
