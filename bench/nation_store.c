/* Fills the store of bench/nation with the store's own functions, without a daemon. */
#include "nation.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "set.h"
#include "store/gallery/gallery.h"

/*
 * People are enrolled in rounds, each in the order of their pseudonyms. That writes every page once
 * a round, and leaves the pages about as full as a random order does.
 */
#define ROUNDS 8

struct person {
	uint8_t owner[REQUESTS_OWNER_LEN];
	uint64_t number;
};

void nation_face(const char *gallery, uint64_t person, size_t dim, float *out)
{
	const struct set set = {.dim = dim, .spread = SET_SPREAD};

	set_draw(&set, bytes_checksum(gallery, strlen(gallery)) + person, out);
}

struct nation_store nation_store_open(void)
{
	char message[PACK_MESSAGE_LEN] = "";
	struct nation_store o;

	must(pack_open("pack", true, &o.pack, message), message);
	must(keys_open("store.key", &o.keys), "store.key");
	must(db_open("store", &(struct db_options){UINT64_C(256) << 30, DB_SCRUB}, &o.db, message),
	     message);
	must(gallery_store_open(o.db, o.keys, o.pack, &o.store), "store");
	gallery_store_keep_changes(o.store, false);
	return o;
}

void nation_store_close(struct nation_store *o)
{
	gallery_store_close(o->store);
	db_close(o->db);
	keys_close(o->keys);
	pack_close(o->pack);
}

static int by_owner(const void *a, const void *b)
{
	return memcmp(a, b, REQUESTS_OWNER_LEN);
}

/* Makes the gallery, too, if it is missing. */
static void order_people(struct nation_store *o, const char *gallery, uint64_t first, size_t n,
			 struct person *out)
{
	const struct gallery_change create = {
		.kind = GALLERY_CREATE, .now_ms = clock_wall_ms(), .gallery = gallery};
	struct gallery_outcome outcome;
	struct db_txn txn;
	char subject[32];

	must(db_begin_write(o->db, &txn), "begin");
	if (gallery_owner(o->store, &txn, gallery, "anybody", out->owner))
		must(gallery_apply(o->store, &txn, &create, &outcome), "create");
	for (size_t i = 0; i < n; i++) {
		out[i].number = first + i;
		snprintf(subject, sizeof(subject), NATION_SUBJECT, out[i].number);
		must(gallery_owner(o->store, &txn, gallery, subject, out[i].owner), "pseudonym");
	}
	must(db_commit(&txn), "commit");
	qsort(out, n, sizeof(*out), by_owner);
}

static void put_people(struct nation_store *o, const char *gallery, const struct person *people,
		       size_t n, int64_t expires_ms, struct bytes portrait)
{
	struct gallery_outcome outcome;
	float face[PACK_MAX_DIM];
	char subject[32];
	struct gallery_change put = {
		.kind = GALLERY_PUT,
		.now_ms = clock_wall_ms(),
		.gallery = gallery,
		.subject = subject,
		.embedding = face,
		.dim = o->pack->dim,
		.digest = o->pack->digest,
		.encounter = {.id = "e", .recognisability = 1, .expires_ms = expires_ms}};
	const struct gallery_change keep = {.kind = GALLERY_KEEP_IMAGE,
					    .now_ms = put.now_ms,
					    .gallery = gallery,
					    .subject = subject,
					    .encounter = {.id = "e"},
					    .image = portrait};
	struct db_txn txn;

	put.encounter.captured_ms = put.encounter.enrolled_ms = put.now_ms;
	must(db_begin_write(o->db, &txn), "begin");
	must(gallery_gather(o->store), "gather");
	for (size_t i = 0; i < n; i++) {
		snprintf(subject, sizeof(subject), NATION_SUBJECT, people[i].number);
		nation_face(gallery, people[i].number, put.dim, face);
		must(gallery_apply(o->store, &txn, &put, &outcome), "put");
	}
	must(gallery_gathered(o->store, &txn), "gathered");
	for (size_t i = 0; portrait.len && i < n; i++) {
		snprintf(subject, sizeof(subject), NATION_SUBJECT, people[i].number);
		must(gallery_apply(o->store, &txn, &keep, &outcome), "portrait");
	}
	for (bool more = true; more;)
		must(gallery_maintain(o->store, &txn, &more), "upkeep");
	must(db_commit(&txn), "commit");
}

void nation_fill(const char *gallery, uint64_t n, int64_t expires_ms, struct bytes portrait)
{
	const size_t round = n / ROUNDS + 1;
	const size_t step = portrait.len ? NATION_IN_ONE_TXN / 16 : NATION_IN_ONE_TXN;
	struct person *people = calloc(round, sizeof(*people));
	struct nation_store o = nation_store_open();

	must(people ? 0 : BM_ENOMEM, "people");
	for (uint64_t done = 0; done < n; done += round) {
		const size_t now = n - done < round ? n - done : round;

		order_people(&o, gallery, done, now, people);
		for (size_t i = 0; i < now; i += step)
			put_people(&o, gallery, people + i, now - i < step ? now - i : step,
				   expires_ms ? expires_ms : GALLERY_NEVER, portrait);
	}
	free(people);
	nation_store_close(&o);
}
