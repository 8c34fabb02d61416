/*
 * Random histories of people with encounters and items. Stores that follow the log at once, now and
 * then, through another follower, or only at the end, all hold the leader's items.
 */
#include "store.h"

#include "biomatch/v1/case_service.pb-c.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "store/gallery/carry.h"
#include "store/gallery/kinds.h"
#include "store/gallery/lookalikes.h"

#define MAP       (32 << 20)
#define HISTORIES 6
#define CHANGES   300
#define PEOPLE    5

static const char *const people[PEOPLE] = {"ann", "amy", "bea", "eve", "fay"};

struct life {
	struct test_store leader, early, behind, second, late;
	uint64_t random;
	int64_t now_ms;
	unsigned merges, erasures; /* of people without encounters */
};

static unsigned pick(struct life *life, unsigned n)
{
	return (unsigned)(test_random(&life->random) >> 33) % n;
}

static void put_item(struct life *life, const char *pattern, const char *one, const char *other,
		     const ProtobufCMessage *message)
{
	uint8_t owners[2][REQUESTS_OWNER_LEN], packed[256] = {0};
	char name[GALLERY_ITEM_MAX + 1];
	const struct gallery_change change = {
		.kind = GALLERY_ITEM,
		.matter = name,
		.image = {packed, message ? protobuf_c_message_pack(message, packed) : 1},
		.owners = (const uint8_t *)owners,
		.n_owners = other ? 2 : 1,
		.now_ms = life->now_ms};
	struct gallery_outcome outcome;
	struct db_txn txn;

	assert_int_equal(db_begin_read(life->leader.db, &txn), 0);
	assert_int_equal(gallery_owner(life->leader.store, &txn, "g", one, owners[0]), 0);
	assert_int_equal(gallery_owner(life->leader.store, &txn, "g", other, owners[1]), 0);
	db_abort(&txn);
	strcpy(name, pattern);
	assert_int_equal(kind_name_owners(kind_of(bytes_of_text(name)), change.owners,
					  change.n_owners, name),
			 0);
	assert_int_equal(test_apply(&life->leader, &change, &outcome), 0);
}

static void put_any_item(struct life *life, char *one, char *other, char *encounter)
{
	Biomatch__V1__LookAlikes finding = BIOMATCH__V1__LOOK_ALIKES__INIT;
	Biomatch__V1__Renewal renewal = BIOMATCH__V1__RENEWAL__INIT;
	Biomatch__V1__Case opened = BIOMATCH__V1__CASE__INIT;
	char name[16];

	finding.officer = opened.subject_id = renewal.subject_id = one;
	renewal.encounter_id = encounter;
	opened.candidates = &other;
	opened.n_candidates = 1;
	snprintf(name, sizeof(name), "case/%u", pick(life, 4));
	switch (pick(life, 4)) {
	case 0:
		put_item(life, name, one, other, &opened.base);
		break;
	case 1:
		put_item(life, LOOKALIKES_PREFIX KIND_PAIR, one, other, &finding.base);
		break;
	case 2:
		put_item(life, "renewal/" KIND_GALLERY "/" KIND_SUBJECT, one, NULL, &renewal.base);
		break;
	default:
		put_item(life, "expected-on/" KIND_LIST "/" KIND_SUBJECT, one, NULL, NULL);
	}
}

static bool has_items(struct life *life, const char *person)
{
	uint8_t owner[REQUESTS_OWNER_LEN];
	char name[GALLERY_ITEM_MAX + 1] = "";
	struct db_txn txn;
	bool has;

	assert_int_equal(db_begin_read(life->leader.db, &txn), 0);
	assert_int_equal(gallery_owner(life->leader.store, &txn, "g", person, owner), 0);
	has = gallery_next_item_of(&txn, owner, "", name);
	db_abort(&txn);
	return has;
}

static void step(struct life *life)
{
	static const enum gallery_change_kind kinds[] = {
		GALLERY_PUT,     GALLERY_PUT,    GALLERY_PUT,     GALLERY_DELETE_ENCOUNTER,
		GALLERY_EXPIRE,  GALLERY_EXPIRE, GALLERY_MOVE,    GALLERY_DELETE_SUBJECT,
		GALLERY_MERGE,   GALLERY_HOLD,   GALLERY_RELEASE, GALLERY_RELEASE,
		GALLERY_RELEASE, GALLERY_ITEM,   GALLERY_ITEM,    GALLERY_ITEM};
	const unsigned first = pick(life, PEOPLE);
	char one[4], other[4];
	float v[STORE_DIM];
	struct gallery_change change = {.kind = kinds[pick(life, sizeof(kinds) / sizeof(*kinds))],
					.gallery = "g",
					.subject = strcpy(one, people[first]),
					.to = {"g", other},
					.encounter = {.id = {'e', (char)('0' + pick(life, 2))}},
					.embedding = v,
					.dim = STORE_DIM,
					.digest = store_digest,
					.supersede = pick(life, 2),
					.now_ms = life->now_ms += 1000};
	struct gallery_outcome outcome = {0};
	int error;

	strcpy(other, people[(first + 1 + pick(life, PEOPLE - 1)) % PEOPLE]);
	if (change.kind == GALLERY_ITEM) {
		put_any_item(life, one, other, change.encounter.id);
		return;
	}
	test_vector(&life->random, v, STORE_DIM);
	if (change.kind == GALLERY_PUT)
		change.encounter.captured_ms = change.encounter.expires_ms = life->now_ms;
	if (change.kind == GALLERY_HOLD || change.kind == GALLERY_RELEASE)
		change.matter = "order";
	error = test_apply(&life->leader, &change, &outcome);
	assert_true(!error || error == BM_ENOREFERENCE || error == BM_ENOENCOUNTER ||
		    error == BM_EEXISTS || error == BM_EHELD || error == BM_ENOHOLD);
	if (change.kind != GALLERY_MERGE && change.kind != GALLERY_DELETE_SUBJECT)
		return;
	if (!error || error == BM_ENOREFERENCE)
		assert_false(has_items(life, one));
	*(change.kind == GALLERY_MERGE ? &life->merges : &life->erasures) +=
		!error && !outcome.encounters;
}

static int add_part(void *ctx, struct bytes part)
{
	uint64_t *sum = ctx;

	*sum = *sum * 31 + bytes_checksum(part.data, part.len);
	return 0;
}

static uint64_t items_of(struct test_store *s)
{
	struct gallery_snapshot *snapshot;
	uint64_t sum = 0;

	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(carry_digest(snapshot, add_part, &sum), 0);
	assert_int_not_equal(gallery_agreement(gallery_snapshot_txn(snapshot)), GALLERY_DIFFERS);
	gallery_snapshot_close(snapshot);
	return sum;
}

static void follow(struct test_store *from, struct test_store *to)
{
	test_catch_up(from, to);
	assert_true(items_of(to) == items_of(from));
}

static void live(struct life *life)
{
	struct test_store *const followers[] = {&life->early, &life->behind, &life->second,
						&life->late};

	test_store_init(&life->leader, MAP);
	test_create_gallery(&life->leader, "g");
	for (size_t i = 0; i < 4; i++)
		test_store_copy(&life->leader, followers[i], MAP);
	for (unsigned i = 0; i < CHANGES; i++) {
		step(life);
		follow(&life->leader, &life->early);
		if (!pick(life, 15))
			follow(&life->leader, &life->behind);
		if (!pick(life, 30))
			follow(&life->behind, &life->second);
	}
	for (size_t i = 0; i < 4; i++) {
		follow(&life->leader, followers[i]);
		test_check(followers[i], 0);
		test_store_deinit(followers[i]);
	}
	test_check(&life->leader, 0);
	test_store_deinit(&life->leader);
}

static void test_followers_hold_the_same(void **state)
{
	static struct life life;

	(void)state;
	for (life.random = 1; life.now_ms < HISTORIES * CHANGES * 1000;)
		live(&life);
	assert_true(life.merges > 10 && life.erasures > 10);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_followers_hold_the_same)};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("person", tests, NULL, NULL);
}
