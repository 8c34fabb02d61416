/* Tier: full */
/*
 * With `calibration: gallery`, comparisons hold their rate on the service's own people. These are
 * drawn: some far apart, and some crowded into so few dimensions that the pack's threshold fails.
 */
#include "forged.h"

#include "biomatch/v1/matching_service.pb-c.h"

#define TEXT(s) ((char *)(uintptr_t)(s))
#define KIOSK   "biomatch://test/gate-hall/kiosk/1"
#define TARGET  1e-3
/* Dimensions: strangers in these reach the pack's threshold some fifteen times too often. */
#define CROWDED 40

static void use_calibration(struct loopback *l, const char *calibration)
{
	char path[128];
	FILE *file;

	loopback_path(l, "policy.yaml", path);
	file = fopen(path, "w");
	assert_non_null(file);
	fprintf(file,
		"version: own\ndeployment: test\npurposes:\n"
		"  - {name: office, legal_basis: test, classes: [admin], operations: [admin],\n"
		"     galleries: [people], priority: bulk}\n"
		"  - {name: own, legal_basis: test, classes: [lane, kiosk], priority: lane,\n"
		"     operations: [verify, compare], pictures: files, galleries: [people], "
		"max_references: 1,\n"
		"     target_fmr: %g, raw_scores: true, calibration: %s}\n",
		TARGET, calibration);
	assert_int_equal(fclose(file), 0);
	service_set_policy(l->service, loopback_policy_open(l));
}

/* People below 10,000 are crowded. From 20,000 on they are the same ones under other names. */
static void face_of(const struct loopback *l, unsigned person, float out[PACK_MAX_DIM])
{
	const unsigned face = person % 20000;
	uint64_t seed = bytes_checksum(&face, sizeof(face));

	memset(out, 0, PACK_MAX_DIM * sizeof(*out));
	draw(out, face < 10000 ? CROWDED : l->pack->dim, &seed);
}

struct range {
	struct loopback *l;
	unsigned from, n;
};

static void write_people(struct db_txn *txn, void *ctx)
{
	const struct range *range = ctx;
	struct gallery_outcome outcome;
	float face[PACK_MAX_DIM];
	char subject[16];
	const struct gallery_change change = {
		.kind = GALLERY_PUT,
		.now_ms = clock_wall_ms(),
		.gallery = "people",
		.subject = subject,
		.embedding = face,
		.dim = range->l->pack->dim,
		.digest = range->l->pack->digest,
		.encounter = {.id = "one", .recognisability = 1, .expires_ms = GALLERY_NEVER}};

	for (unsigned i = range->from; i < range->from + range->n; i++) {
		snprintf(subject, sizeof(subject), "s%u", i);
		face_of(range->l, i, face);
		assert_int_equal(gallery_apply(range->l->store, txn, &change, &outcome), 0);
	}
}

static void add_people(struct loopback *l, unsigned from, unsigned n)
{
	loopback_write(l, write_people, &(struct range){l, from, n});
}

/* The gallery with person 0, and the pack's threshold. */
static float begin(struct loopback *l)
{
	float face[PACK_MAX_DIM], threshold;
	double smallest;

	face_of(l, 0, face);
	enrol_as(l, "s0", face);
	use_calibration(l, "gallery");
	assert_int_equal(pack_threshold(l->pack, TARGET, &threshold, &smallest), 0);
	return threshold;
}

/* Until a class is surveyed with so many people or more; returns the number of its rates. */
static size_t await_survey(struct loopback *l, const char *class, unsigned people)
{
	const int64_t until_ns = clock_monotonic_ns() + 300 * CLOCK_NS_PER_SEC;
	Biomatch__V1__GetGalleryRequest request = BIOMATCH__V1__GET_GALLERY_REQUEST__INIT;
	size_t rates = SIZE_MAX;

	request.purpose = TEXT("office");
	request.name = TEXT("people");
	while (rates == SIZE_MAX) {
		struct exchange x;
		const Biomatch__V1__GetGalleryResponse *r = exchange_call(
			l, &x, "/biomatch.v1.AdminService/GetGallery", LOOPBACK_ADMIN,
			&request.base, &biomatch__v1__get_gallery_response__descriptor);

		assert_int_equal(x.status, GRPC_OK);
		for (size_t i = 0; i < r->n_surveys; i++) {
			if (!strcmp(r->surveys[i]->endpoint_class, class) &&
			    r->surveys[i]->people >= people)
				rates = r->surveys[i]->n_rates;
		}
		exchange_close(&x);
		assert_true(clock_monotonic_ns() < until_ns);
		loopback_tick(l);
	}
	return rates;
}

/* The threshold of a person who matches, by a calibration whose name begins so. */
static float verify(struct loopback *l, const char *peer, unsigned person, const char *calibration)
{
	Biomatch__V1__VerifyRequest request = BIOMATCH__V1__VERIFY_REQUEST__INIT;
	const Biomatch__V1__VerifyResponse *r;
	float face[PACK_MAX_DIM], threshold;
	char subject[16];
	struct exchange x;
	struct forged f;

	snprintf(subject, sizeof(subject), "s%u", person);
	face_of(l, person, face);
	forge(l, &f, face);
	request.purpose = TEXT("own");
	request.gallery = TEXT("people");
	request.subject_id = subject;
	request.probe = &f.probe;
	r = exchange_call(l, &x, "/biomatch.v1.MatchingService/Verify", peer, &request.base,
			  &biomatch__v1__verify_response__descriptor);
	assert_int_equal(x.status, GRPC_OK);
	assert_int_equal(r->decision, BIOMATCH__V1__DECISION__DECISION_MATCH);
	assert_int_equal(strncmp(r->basis->calibration_id, calibration, strlen(calibration)), 0);
	threshold = r->raw->threshold;
	exchange_close(&x);
	return threshold;
}

static float compare(struct loopback *l, const char *peer)
{
	Biomatch__V1__CompareRequest request = BIOMATCH__V1__COMPARE_REQUEST__INIT;
	const Biomatch__V1__CompareResponse *r;
	float face[PACK_MAX_DIM], threshold;
	struct exchange x;
	struct forged f;

	face_of(l, 0, face);
	forge(l, &f, face);
	request.purpose = TEXT("own");
	request.probe = request.reference = &f.probe;
	r = exchange_call(l, &x, "/biomatch.v1.MatchingService/Compare", peer, &request.base,
			  &biomatch__v1__compare_response__descriptor);
	assert_int_equal(x.status, GRPC_OK);
	threshold = r->raw->threshold;
	exchange_close(&x);
	return threshold;
}

/* Among crowded people who were never enrolled, in multiples of the target. */
static double times_the_target(const struct loopback *l, float threshold)
{
	enum { N = 600 };
	static float faces[N][PACK_MAX_DIM];
	static struct pack_shares shares[N];
	unsigned matched = 0;

	for (unsigned a = 0; a < N; a++) {
		face_of(l, 5000 + a, faces[a]);
		pack_place(l->pack, l->pack->axes, faces[a], &shares[a]);
		for (unsigned b = 0; b < a; b++)
			matched += pack_correct(l->pack, score_dot(faces[a], faces[b], 48),
						&shares[a], &shares[b], 0) >= threshold;
	}
	return matched / (TARGET * N * (N - 1) / 2);
}

static void test_follows_the_gallery(void **state)
{
	struct loopback *l = *state;
	const float by_pack = begin(l);
	float own;

	assert_int_equal(await_survey(l, "", 1), 0);
	assert_true(verify(l, LOOPBACK_LANE, 0, l->pack->calibration_id) > by_pack + 0.1f);
	/* Those who are there twice would be twice the target by themselves. */
	add_people(l, 20000, 300);
	add_people(l, 1, 299);
	assert_true(await_survey(l, "", 600) > 0);
	own = verify(l, LOOPBACK_LANE, 0, "people@");
	assert_true(times_the_target(l, by_pack) > 10);
	assert_in_range(100 * times_the_target(l, own), 30, 120);
	assert_float_equal(compare(l, LOOPBACK_LANE), own, 1e-6);
	use_calibration(l, "pack, neighbours: off");
	assert_float_equal(verify(l, LOOPBACK_LANE, 0, l->pack->calibration_id), by_pack, 1e-6);
	use_calibration(l, "gallery");
	service_close(l->service);
	loopback_service_open(l, 64);
	assert_float_equal(verify(l, LOOPBACK_LANE, 0, "people@"), own, 1e-3);
}

static void test_holds_for_each_class(void **state)
{
	struct loopback *l = *state;
	const float by_pack = begin(l);
	float at_kiosks;

	add_people(l, 10000, 600);
	await_survey(l, "", 601);
	/* People who are far apart make no threshold lower. */
	assert_float_equal(verify(l, LOOPBACK_LANE, 0, "people@"), by_pack, 1e-6);
	add_people(l, 1, 299);
	await_survey(l, "", 900);
	for (unsigned i = 0; i < 300; i++)
		verify(l, KIOSK, i, "people");
	await_survey(l, "kiosk", 260);
	at_kiosks = verify(l, KIOSK, 0, "people/kiosk@");
	assert_in_range(100 * times_the_target(l, at_kiosks), 30, 120);
	assert_float_equal(compare(l, KIOSK), at_kiosks, 1e-6);
	assert_true(verify(l, LOOPBACK_LANE, 0, "people@") < at_kiosks - 0.05f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		LOOPBACK_TEST(test_follows_the_gallery),
		LOOPBACK_TEST(test_holds_for_each_class),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("survey", tests, NULL, NULL);
}
