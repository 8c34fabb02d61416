/* Fills the store of bench/nation with the store's own functions, without a daemon. */
#include "nation.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "set.h"
#include "store/audit/audit.h"
#include "store/audit/index.h"
#include "store/gallery/gallery.h"

/*
 * People are enrolled in rounds, each in the order of their pseudonyms. That writes every page once
 * a round, and leaves the pages about as full as a random order does.
 */
#define ROUNDS     8
#define IN_ONE_TXN 32768

struct opened {
	struct pack *pack;
	struct keys *keys;
	struct db *db;
	struct gallery_store *store;
};

struct person {
	uint8_t owner[REQUESTS_OWNER_LEN];
	uint64_t number;
};

void nation_face(const char *gallery, uint64_t person, size_t dim, float *out)
{
	const struct set set = {.dim = dim, .spread = SET_SPREAD};

	set_draw(&set, bytes_checksum(gallery, strlen(gallery)) + person, out);
}

static struct opened open_store(void)
{
	char message[PACK_MESSAGE_LEN] = "";
	struct opened o;

	must(pack_open("pack", true, &o.pack, message), message);
	must(keys_open("store.key", &o.keys), "store.key");
	must(db_open("store", &(struct db_options){UINT64_C(256) << 30, DB_SCRUB}, &o.db, message),
	     message);
	must(gallery_store_open(o.db, o.keys, o.pack, &o.store), "store");
	gallery_store_keep_changes(o.store, false);
	return o;
}

static void close_store(struct opened *o)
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
static void order_people(struct opened *o, const char *gallery, uint64_t first, size_t n,
			 struct person *out)
{
	const struct gallery_change create = {
		.kind = GALLERY_CREATE, .now_ms = clock_wall_ms(), .gallery = gallery};
	struct gallery_outcome outcome;
	struct db_txn txn;
	char subject[32];

	must(db_begin_write(o->db, &txn), "begin");
	if (gallery_owner(o->store, &txn, gallery, NULL, out->owner))
		must(gallery_apply(o->store, &txn, &create, &outcome), "create");
	for (size_t i = 0; i < n; i++) {
		out[i].number = first + i;
		snprintf(subject, sizeof(subject), NATION_SUBJECT, out[i].number);
		must(gallery_owner(o->store, &txn, gallery, subject, out[i].owner), "pseudonym");
	}
	must(db_commit(&txn), "commit");
	qsort(out, n, sizeof(*out), by_owner);
}

static void put_people(struct opened *o, const char *gallery, const struct person *people, size_t n,
		       int64_t expires_ms)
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
	for (bool more = true; more;)
		must(gallery_maintain(o->store, &txn, &more), "upkeep");
	must(db_commit(&txn), "commit");
}

void nation_fill(const char *gallery, uint64_t first, uint64_t n, int64_t expires_ms)
{
	const size_t round = n / ROUNDS + 1;
	struct person *people = calloc(round, sizeof(*people));
	struct opened o = open_store();

	must(people ? 0 : BM_ENOMEM, "people");
	for (uint64_t done = 0; done < n; done += round) {
		const size_t now = n - done < round ? n - done : round;

		order_people(&o, gallery, first + done, now, people);
		for (size_t i = 0; i < now; i += IN_ONE_TXN)
			put_people(&o, gallery, people + i,
				   now - i < IN_ONE_TXN ? now - i : IN_ONE_TXN,
				   expires_ms ? expires_ms : GALLERY_NEVER);
	}
	free(people);
	close_store(&o);
}

/* Logs the departure of one person, drawn at random from `travellers`. */
static void log_crossing(const struct opened *o, struct db_txn *txn, uint64_t travellers)
{
	static char gallery[] = "arrivals", *galleries[] = {gallery};
	uint64_t traveller = (uint64_t)lrand48() % travellers;
	uint8_t hash[AUDIT_HASH_LEN];
	ProtobufCBinaryData input = {sizeof(hash), hash};
	Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	Biomatch__V1__AuditScore score = BIOMATCH__V1__AUDIT_SCORE__INIT, *scores[] = {&score};
	struct audit_receipt receipt;

	must(audit_hash((struct bytes){(const uint8_t *)&traveller, sizeof(traveller)}, hash),
	     "hash");
	time.seconds = clock_wall_ms() / 1000;
	entry.time = &time;
	entry.endpoint = (char *)(uintptr_t) "biomatch://hongkong/lo-wu/echannel-departure/17";
	entry.purpose = (char *)(uintptr_t) "departure";
	entry.operation = (char *)(uintptr_t) "biomatch.v1.MatchingService/Verify";
	entry.policy_version = (char *)(uintptr_t) "hongkong-1";
	entry.outcome = (char *)(uintptr_t) "MATCH";
	entry.model = (char *)(uintptr_t)o->pack->model;
	entry.calibration_id = (char *)(uintptr_t)o->pack->calibration_id;
	entry.target_rate = 0.0005;
	entry.threshold = 0.4f;
	entry.compared = 1;
	entry.galleries = galleries;
	entry.inputs = &input;
	entry.scores = scores;
	entry.n_galleries = entry.n_inputs = entry.n_scores = 1;
	entry.subject = score.subject = (ProtobufCBinaryData){KEYS_PSEUDONYM_LEN, hash};
	score.gallery = gallery;
	score.score = 0.7f;
	must(audit_append(txn, &entry, &receipt), "entry");
}

void nation_log(uint64_t n, uint64_t travellers)
{
	struct opened o = open_store();
	struct db_txn txn;

	while (n) {
		must(db_begin_write(o.db, &txn), "begin");
		for (size_t i = 0; n && i < IN_ONE_TXN; i++, n--)
			log_crossing(&o, &txn, travellers);
		for (bool more = true; more;)
			must(audit_index_step(&txn, &more), "index");
		must(db_commit(&txn), "commit");
	}
	close_store(&o);
}
