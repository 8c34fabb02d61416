/* Tier: full */
/*
 * How strictly a gallery is searched is measured on the gallery itself. The people are drawn, so
 * the true rates are known.
 */
#include "forged.h"

#include <math.h>
#include <semaphore.h>

#include "biomatch/node/v1/measurement.pb-c.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "service/matching/strictness/calibration.h"
#include "service/matching/strictness/successor.h"

#define MEASURE "/biomatch.v1.MatchingService/MeasureGallery"
#define KEEP    "/biomatch.v1.AdminService/KeepCalibration"
#define TEXT(s) ((char *)(uintptr_t)(s))

#define LARGE      20000
#define PROBES     1000
#define DIMENSIONS 168
#define CHUNK      1000
/* Of the people with two encounters every third was never alike. */
#define CHANGED 3
/* The smallest gallery that can be measured. */
#define MEASURED 60
/* With two names each, these people are more suspects than one response holds. */
#define RENAMED 500

struct people {
	struct loopback *l;
	const char *gallery;
	size_t dim;
	uint64_t seed;
};

static void people_put(struct people *p, struct db_txn *txn, const char *subject,
		       const char *encounter, const float *v)
{
	struct gallery_outcome outcome;
	struct gallery_change change = {
		.kind = GALLERY_PUT,
		.now_ms = clock_wall_ms(),
		.gallery = p->gallery,
		.subject = subject,
		.embedding = v,
		.dim = p->dim,
		.digest = p->l->pack->digest,
		.encounter = {.recognisability = 1, .expires_ms = GALLERY_NEVER}};

	snprintf(change.encounter.id, sizeof(change.encounter.id), "%s", encounter);
	assert_int_equal(gallery_apply(p->l->store, txn, &change, &outcome), 0);
}

/* Strangers' scores spread as those of faces do: by 0.077, as on a sphere of so many dimensions. */
static void people_draw(struct people *p, float *out)
{
	draw(out, DIMENSIONS, &p->seed);
	memset(out + DIMENSIONS, 0, (p->dim - DIMENSIONS) * sizeof(*out));
}

/* The same face in another picture. */
static void people_vary(struct people *p, const float *from, float *out)
{
	people_draw(p, out);
	for (size_t i = 0; i < p->dim; i++)
		out[i] = from[i] + out[i] / 2;
	assert_int_equal(score_normalise(out, p->dim), 0);
}

/* One person; of those with two encounters some have changed, and some have a second name. */
static void people_add(struct people *p, struct db_txn *txn, size_t i, size_t twice, size_t renamed)
{
	float face[PACK_MAX_DIM], other[PACK_MAX_DIM];
	char subject[32];

	people_draw(p, face);
	snprintf(subject, sizeof(subject), "s%zu", i);
	people_put(p, txn, subject, "first", face);
	if (twice && i % twice == 0) {
		if (i / twice % CHANGED == 0)
			people_draw(p, other);
		else
			people_vary(p, face, other);
		people_put(p, txn, subject, "second", other);
	}
	if (renamed && i % renamed == 0) {
		people_vary(p, face, other);
		snprintf(subject, sizeof(subject), "also-s%zu", i);
		people_put(p, txn, subject, "first", other);
	}
}

struct people_range {
	struct people *people;
	size_t from, to, twice, renamed;
};

static void people_write(struct db_txn *txn, void *ctx)
{
	const struct people_range *range = ctx;
	struct people *p = range->people;
	struct gallery_change create = {
		.kind = GALLERY_CREATE, .now_ms = clock_wall_ms(), .gallery = p->gallery};
	struct gallery_outcome outcome;
	bool more = true;

	if (!range->from)
		assert_int_equal(gallery_apply(p->l->store, txn, &create, &outcome), 0);
	for (size_t i = range->from; i < range->to; i++)
		people_add(p, txn, i, range->twice, range->renamed);
	while (more)
		assert_int_equal(gallery_maintain(p->l->store, txn, &more), 0);
}

static void people_make(struct people *p, size_t from, size_t to, size_t twice, size_t renamed)
{
	for (size_t i = from; i < to; i += CHUNK) {
		const size_t end = i + CHUNK < to ? i + CHUNK : to;

		loopback_write(p->l, people_write,
			       &(struct people_range){p, i, end, twice, renamed});
	}
}

/* The share of a sphere's surface beyond a cosine: how often two strangers reach a score. */
static double sphere_above(double cosine)
{
	const int steps = 20000;
	double above = 0, all = 0;

	for (int i = 0; i < steps; i++) {
		const double x = -1 + 2 * (i + 0.5) / steps;
		const double density = pow(1 - x * x, (DIMENSIONS - 3) / 2.0);

		all += density;
		above += x >= cosine ? density : 0;
	}
	return above / all;
}

/* All parts of a measurement; the last one stays open in x. `between` writes after the first. */
static const Biomatch__V1__MeasureGalleryResponse *
measure_around(struct loopback *l, struct exchange *x, const char *gallery, uint32_t probes,
	       size_t *suspects, void (*between)(struct db_txn *, void *))
{
	Biomatch__V1__MeasureGalleryRequest request = BIOMATCH__V1__MEASURE_GALLERY_REQUEST__INIT;
	const Biomatch__V1__MeasureGalleryResponse *part;
	uint8_t sealed[1 << 16];

	request.purpose = TEXT("measuring");
	request.gallery = TEXT(gallery);
	request.probes = probes;
	request.measurement.data = sealed;
	*suspects = 0;
	for (;;) {
		part = exchange_call(l, x, MEASURE, LOOPBACK_ADMIN, &request.base,
				     &biomatch__v1__measure_gallery_response__descriptor);
		if (!part)
			fail_msg("%s", x->text);
		*suspects += part->n_suspects;
		if (part->complete)
			return part;
		assert_int_equal(part->n_points, 0);
		assert_in_range(part->measurement.len, 1, sizeof(sealed));
		memcpy(sealed, part->measurement.data, part->measurement.len);
		request.measurement.len = part->measurement.len;
		exchange_close(x);
		if (between)
			loopback_write(l, between, l);
		between = NULL;
	}
}

static const Biomatch__V1__MeasureGalleryResponse *measure(struct loopback *l, struct exchange *x,
							   const char *gallery, uint32_t probes,
							   size_t *suspects)
{
	return measure_around(l, x, gallery, probes, suspects, NULL);
}

static void keep(struct loopback *l, const char *gallery, ProtobufCBinaryData measurement,
		 char id[96])
{
	Biomatch__V1__KeepCalibrationRequest request = BIOMATCH__V1__KEEP_CALIBRATION_REQUEST__INIT;
	const Biomatch__V1__KeepCalibrationResponse *kept;
	struct exchange x;

	request.purpose = TEXT("measuring");
	request.request_id = TEXT("keep");
	request.gallery = TEXT(gallery);
	request.measurement = measurement;
	kept = exchange_call(l, &x, KEEP, LOOPBACK_ADMIN, &request.base,
			     &biomatch__v1__keep_calibration_response__descriptor);
	if (!kept)
		fail_msg("%s", x.text);
	assert_non_null(kept->calibration->valid_until);
	assert_non_null(kept->receipt);
	snprintf(id, 96, "%s", kept->calibration->calibration_id);
	exchange_close(&x);
}

/* What the gallery says about it. */
static void check_shown(struct loopback *l, const char *gallery, const char *id,
			uint64_t references)
{
	Biomatch__V1__GetGalleryRequest request = BIOMATCH__V1__GET_GALLERY_REQUEST__INIT;
	const Biomatch__V1__GetGalleryResponse *shown;
	struct exchange x;

	request.purpose = TEXT("office");
	request.name = TEXT(gallery);
	shown = exchange_call(l, &x, "/biomatch.v1.AdminService/GetGallery", LOOPBACK_ADMIN,
			      &request.base, &biomatch__v1__get_gallery_response__descriptor);
	assert_non_null(shown);
	if (id) {
		assert_string_equal(shown->calibration->calibration_id, id);
		assert_int_equal(shown->calibration->max_references, 2 * references);
	} else {
		assert_null(shown->calibration);
	}
	exchange_close(&x);
}

static void expect_search(struct people *p, const char *purpose, const char *reason,
			  const char *says)
{
	char *galleries[] = {TEXT(p->gallery)};
	float face[PACK_MAX_DIM];
	struct exchange x;

	people_draw(p, face);
	identify_for(p->l, &x, purpose, galleries, 1, face);
	assert_string_equal(x.reason, reason);
	if (!strstr(x.text, says))
		fail_msg("%s", x.text);
	exchange_close(&x);
}

static void check_points(const Biomatch__V1__MeasureGalleryResponse *all)
{
	size_t measured = 0;

	for (size_t i = 0; i < all->n_points; i++) {
		const Biomatch__V1__SearchPoint *point = all->points[i];
		const double one = sphere_above((double)point->threshold);
		const double fpir = -expm1((double)all->references * log1p(-one));

		if (fpir > point->target_fpir)
			fail_msg("%g at %g", fpir, point->target_fpir);
		assert_true(point->fnir->low < 1.0 / CHANGED && 1.0 / CHANGED < point->fnir->high);
		if (!point->fpir)
			continue;
		measured++;
		assert_true(point->fpir->low <= fpir && fpir <= point->fpir->high);
		assert_true(fpir > point->target_fpir / 4 || point->target_fpir < 0.01);
	}
	/* From 0.5 to 0.005; what follows is extrapolated. */
	assert_int_equal(measured, 7);
	assert_int_equal(all->n_points, 9);
	assert_float_equal(all->least_fpir, 3.0 / PROBES, 1e-5);
}

/* The daemon finds as many strangers as it says, by what was measured. */
static void check_searches(struct people *p, const char *id, float threshold)
{
	char *galleries[] = {TEXT(p->gallery)};
	float face[PACK_MAX_DIM];
	size_t found = 0;

	for (int i = 0; i < 400; i++) {
		const Biomatch__V1__IdentifyResponse *reply;
		struct exchange x;

		people_draw(p, face);
		reply = identify_for(p->l, &x, "strict", galleries, 1, face);
		if (!reply)
			fail_msg("%s", x.text);
		assert_string_equal(reply->basis->calibration_id, id);
		found += reply->n_candidates > 0;
		if (reply->n_candidates)
			assert_float_equal(reply->candidates[0]->raw->threshold, threshold, 1e-6);
		exchange_close(&x);
	}
	/* 5 % at most, and three standard deviations. */
	assert_in_range(found, 5, 33);
}

static float threshold_of(const Biomatch__V1__MeasureGalleryResponse *all, double target)
{
	for (size_t i = 0; i < all->n_points; i++) {
		if (fabs(all->points[i]->target_fpir / target - 1) < 1e-6)
			return all->points[i]->threshold;
	}
	fail_msg("no point at %g", target);
	return 0;
}

static void test_measures_what_is_true(void **state)
{
	struct loopback *l = *state;
	struct people p = {l, "people", l->pack->dim, 1000003};
	const Biomatch__V1__MeasureGalleryResponse *all;
	struct exchange x;
	size_t suspects;
	char id[96];

	people_make(&p, 0, LARGE, 4, 0);
	expect_search(&p, "stricter", "GALLERY_MEASURING", "0 % done");
	all = measure(l, &x, "people", PROBES, &suspects);
	assert_int_equal(all->searched, PROBES);
	assert_int_equal(all->references, LARGE + LARGE / 4);
	assert_in_range(all->mated, PROBES / 5, PROBES * 3 / 10);
	assert_int_equal(suspects, 0);
	check_points(all);
	keep(l, "people", all->measurement, id);
	check_searches(&p, id, threshold_of(all, 0.05));
	/* The job will search for more people. */
	expect_search(&p, "stricter", "GALLERY_MEASURING", "gallery people");
	exchange_close(&x);
}

/* Rates that no probe has shown, for a purpose that allows it. */
static void test_extrapolates_where_allowed(void **state)
{
	struct loopback *l = *state;
	struct people p = {l, "people", l->pack->dim, 12};
	char *galleries[] = {TEXT("people")};
	const Biomatch__V1__IdentifyResponse *reply;
	const Biomatch__V1__MeasureGalleryResponse *all;
	float threshold, face[PACK_MAX_DIM];
	struct exchange x, y;
	size_t suspects;
	char id[96];

	people_make(&p, 0, LARGE / 4, 0, 0);
	all = measure(l, &x, "people", PROBES, &suspects);
	assert_null(all->points[0]->fnir);
	keep(l, "people", all->measurement, id);
	expect_search(&p, "stricter", "GALLERY_MEASURING", "gallery people");
	threshold = threshold_of(all, all->least_fpir / 10);
	/* The first who was enrolled is found, by a threshold between two of the steps. */
	p.seed = 12;
	people_draw(&p, face);
	reply = identify_for(l, &y, "strictest", galleries, 1, face);
	if (!reply)
		fail_msg("%s", y.text);
	assert_int_equal(reply->n_candidates, 1);
	assert_true(reply->candidates[0]->raw->threshold > threshold_of(all, 0.005));
	assert_true(reply->candidates[0]->raw->threshold < threshold);
	exchange_close(&y);
	exchange_close(&x);
}

static void test_names_who_is_there_twice(void **state)
{
	struct loopback *l = *state;
	struct people p = {l, "people", l->pack->dim, 13};
	const Biomatch__V1__MeasureGalleryResponse *all;
	struct exchange x;
	size_t suspects;

	/* 300 people, 30 of them under two names: each of these meets the other. */
	people_make(&p, 0, 300, 0, 10);
	all = measure(l, &x, "people", 0, &suspects);
	assert_int_equal(all->searched, 330);
	assert_int_equal(suspects, 60);
	/* They raise no threshold to their own scores. */
	for (size_t i = 0; i < all->n_points; i++)
		assert_true(all->points[i]->threshold < 0.5f);
	exchange_close(&x);
}

/* Replaces what is kept, as if it were of another time or model. */
struct alteration {
	struct writer_job job;
	void (*change)(Biomatch__Node__V1__Measurement *);
	sem_t done;
	int error;
};

static int alter_item(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	struct gallery_change item = {
		.kind = GALLERY_ITEM, .now_ms = clock_wall_ms(), .matter = "calibration/1"};
	struct gallery_outcome outcome;
	ProtobufCMessage *message;
	struct arena arena;
	struct bytes packed;
	uint8_t *data;
	size_t len;
	int error;

	arena_init(&arena, 1 << 20);
	assert_int_equal(gallery_item(store, txn, item.matter, &arena, &packed), 0);
	assert_int_equal(
		wire_unpack(&biomatch__node__v1__measurement__descriptor, &arena, packed, &message),
		0);
	((struct alteration *)(void *)job)->change((Biomatch__Node__V1__Measurement *)message);
	assert_int_equal(wire_pack(message, &data, &len), 0);
	item.image = (struct bytes){data, len};
	error = gallery_apply(store, txn, &item, &outcome);
	free(data);
	arena_deinit(&arena);
	return error;
}

static void alter_done(struct writer_job *job, int error)
{
	struct alteration *alteration = (void *)job;

	alteration->error = error;
	sem_post(&alteration->done);
}

static void alter(struct loopback *l, void (*change)(Biomatch__Node__V1__Measurement *))
{
	struct alteration alteration = {
		.job = {.apply = alter_item, .done = alter_done, .deadline_ns = CLOCK_FOREVER},
		.change = change};

	assert_int_equal(sem_init(&alteration.done, 0, 0), 0);
	assert_int_equal(writer_submit(l->writer, &alteration.job), 0);
	while (sem_wait(&alteration.done))
		continue;
	assert_int_equal(alteration.error, 0);
	sem_destroy(&alteration.done);
}

static void make_old(Biomatch__Node__V1__Measurement *measurement)
{
	measurement->measured_ms -= INT64_C(367) * 24 * 3600 * 1000;
}

static void make_other(Biomatch__Node__V1__Measurement *measurement)
{
	measurement->measured_ms = clock_wall_ms();
	measurement->digest.data[0] ^= 1;
}

static void make_small(Biomatch__Node__V1__Measurement *measurement)
{
	measurement->digest.data[0] ^= 1;
	measurement->references = 49;
}

/* Returns the age of the stored measurement, in years. */
static double age_of(struct loopback *l, const char *gallery)
{
	Biomatch__Node__V1__Measurement *stored;
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	struct arena arena = {0};
	double age;

	assert_int_equal(gallery_snapshot_open(l->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, gallery, &info), 0);
	gallery_snapshot_close(snapshot);
	assert_int_equal(measurement_read(l->service, &info, &arena, &stored), 0);
	assert_non_null(stored);
	age = (double)(clock_wall_ms() - stored->measured_ms) / CALIBRATION_AGE_MS;
	arena_deinit(&arena);
	return age;
}

/* Checks whether a search of the first n galleries goes by the pack's calibration. */
static void expect_by_pack(struct people *p, char **galleries, size_t n, bool by_pack)
{
	const Biomatch__V1__IdentifyResponse *reply;
	float face[PACK_MAX_DIM];
	struct exchange x;

	people_draw(p, face);
	reply = identify_for(p->l, &x, "strict", galleries, n, face);
	if (!reply)
		fail_msg("%s", x.text);
	assert_int_equal(!strchr(reply->basis->calibration_id, '@'), by_pack);
	exchange_close(&x);
}

static uint64_t galleries_due(struct loopback *l)
{
	static struct jobs_report report;

	assert_int_equal(jobs_report(writer_jobs(l->writer), &report), 0);
	for (size_t i = 0; i < report.n; i++) {
		if (!strcmp(report.states[i].job->name, "measure"))
			return report.states[i].backlog;
	}
	fail_msg("no job measures galleries");
	return 0;
}

static void test_the_pack_serves_beyond_its_bounds(void **state)
{
	struct loopback *l = *state;
	struct people p = {l, "people", l->pack->dim, 14}, other = {l, "others", l->pack->dim, 15};
	char *galleries[] = {TEXT("people"), TEXT("others")};
	const Biomatch__V1__MeasureGalleryResponse *all;
	struct exchange x;
	size_t suspects;
	char id[96];

	people_make(&p, 0, 100, 0, 0);
	people_make(&other, 0, 10, 0, 0);
	all = measure(l, &x, "people", 0, &suspects);
	assert_int_equal(all->searched, 100);
	check_shown(l, "people", NULL, 0);
	keep(l, "people", all->measurement, id);
	check_shown(l, "people", id, 100);
	exchange_close(&x);
	expect_by_pack(&p, galleries, 1, false);
	expect_by_pack(&p, galleries + 1, 1, true);
	/* 100 people do not support half of the target. */
	expect_by_pack(&p, galleries, 2, true);
	alter(l, make_old);
	expect_by_pack(&p, galleries, 1, false);
	alter(l, make_other);
	expect_by_pack(&p, galleries, 1, true);
	alter(l, make_small);
	expect_by_pack(&p, galleries, 1, true);
	/* Neither the pack nor these people support 0.001. */
	people_make(&p, 100, 600, 0, 0);
	expect_search(&p, "stricter", "TARGET_UNSUPPORTED", "would need 2995 people");
}

static void refuse_measurement(struct loopback *l, const char *gallery, ProtobufCBinaryData sealed,
			       const char *says)
{
	Biomatch__V1__KeepCalibrationRequest request = BIOMATCH__V1__KEEP_CALIBRATION_REQUEST__INIT;
	struct exchange x;

	request.purpose = TEXT("measuring");
	request.request_id = TEXT("refused");
	request.gallery = TEXT(gallery);
	request.measurement = sealed;
	assert_null(exchange_call(l, &x, KEEP, LOOPBACK_ADMIN, &request.base, NULL));
	assert_string_equal(x.reason, "INVALID_ARGUMENT");
	assert_string_equal(x.field, "measurement");
	if (!strstr(x.text, says))
		fail_msg("%s", x.text);
	exchange_close(&x);
}

static void test_refuses_what_it_did_not_measure(void **state)
{
	struct loopback *l = *state;
	struct people p = {l, "people", l->pack->dim, 16}, other = {l, "others", l->pack->dim, 17};
	Biomatch__V1__MeasureGalleryRequest request = BIOMATCH__V1__MEASURE_GALLERY_REQUEST__INIT;
	const Biomatch__V1__MeasureGalleryResponse *all;
	struct exchange x;
	size_t suspects;

	people_make(&p, 0, 80, 0, 0);
	people_make(&other, 0, 20, 0, 0);
	all = measure(l, &x, "people", 0, &suspects);
	refuse_measurement(l, "others", all->measurement, "begin without one");
	refuse_measurement(l, "people", (ProtobufCBinaryData){0}, "begin without one");
	all->measurement.data[all->measurement.len / 2] ^= 1;
	refuse_measurement(l, "people", all->measurement, "begin without one");
	exchange_close(&x);
	request.purpose = TEXT("measuring");
	request.gallery = TEXT("others");
	expect_refusal(l, MEASURE, &request.base, LOOPBACK_ADMIN, "INVALID_ARGUMENT", "gallery");
	request.probes = 59;
	expect_refusal(l, MEASURE, &request.base, LOOPBACK_ADMIN, "INVALID_ARGUMENT", "probes");
	request.purpose = TEXT("register");
	expect_refusal(l, MEASURE, &request.base, LOOPBACK_ADMIN, "PURPOSE_DENIED", "");
}

static void people_drop(struct db_txn *txn, void *ctx)
{
	struct people *p = ctx;
	struct gallery_change change = {
		.kind = GALLERY_DELETE_SUBJECT, .now_ms = clock_wall_ms(), .gallery = p->gallery};
	struct gallery_outcome outcome;
	char subject[32];

	change.subject = subject;
	for (size_t i = 0; i < MEASURED; i++) {
		snprintf(subject, sizeof(subject), "s%zu", i);
		assert_int_equal(gallery_apply(p->l->store, txn, &change, &outcome), 0);
	}
	change.kind = GALLERY_DROP;
	assert_int_equal(gallery_apply(p->l->store, txn, &change, &outcome), 0);
}

static void test_goes_with_its_gallery(void **state)
{
	struct loopback *l = *state;
	struct people p = {l, "people", l->pack->dim, 18};
	const Biomatch__V1__MeasureGalleryResponse *all;
	char name[GALLERY_ITEM_MAX + 1] = "calibration/", id[96];
	struct exchange x;
	struct db_txn txn;
	size_t suspects;
	bool is_held;

	people_make(&p, 0, MEASURED, 0, 0);
	all = measure(l, &x, "people", 0, &suspects);
	keep(l, "people", all->measurement, id);
	loopback_write(l, people_drop, &p);
	assert_int_equal(db_begin_read(l->db, &txn), 0);
	assert_false(gallery_next_item(&txn, "calibration/", name, &is_held));
	db_abort(&txn);
	people_make(&p, 0, MEASURED, 0, 0);
	check_shown(l, "people", NULL, 0);
	refuse_measurement(l, "people", all->measurement, "made anew");
	exchange_close(&x);
}

static void erase_even_second_names(struct db_txn *txn, void *ctx)
{
	const struct loopback *l = ctx;
	struct gallery_outcome outcome;
	char subject[32];
	const struct gallery_change change = {.kind = GALLERY_DELETE_SUBJECT,
					      .now_ms = clock_wall_ms(),
					      .gallery = "people",
					      .subject = subject};

	for (int i = 0; i < RENAMED; i += 2) {
		snprintf(subject, sizeof(subject), "also-s%d", i);
		assert_int_equal(gallery_apply(l->store, txn, &change, &outcome), 0);
	}
}

static bool is_erased(const char *subject)
{
	return *subject == 'a' && strtol(subject + strlen("also-s"), NULL, 10) % 2 == 0;
}

static void check_names_nobody(Biomatch__Node__V1__Measurement *measurement)
{
	assert_int_equal(measurement->n_closest, 0);
	assert_string_equal(measurement->after, "");
}

static void test_pairs_name_nobody_who_was_erased(void **state)
{
	struct loopback *l = *state;
	struct people p = {l, "people", l->pack->dim, 19};
	const Biomatch__V1__MeasureGalleryResponse *all;
	struct exchange x;
	size_t suspects;
	char id[96];

	people_make(&p, 0, RENAMED, 0, 1);
	all = measure_around(l, &x, "people", 0, &suspects, erase_even_second_names);
	assert_int_equal(all->references, 2 * RENAMED - RENAMED / 2);
	assert_true(all->n_threshold_pairs > 1);
	for (size_t i = 0; i < all->n_threshold_pairs; i++) {
		const Biomatch__V1__ThresholdPair *pair = all->threshold_pairs[i];

		assert_false(is_erased(pair->subject_id) || is_erased(pair->other_id));
		assert_true(!i || pair->score <= all->threshold_pairs[i - 1]->score);
	}
	keep(l, "people", all->measurement, id);
	alter(l, check_names_nobody);
	exchange_close(&x);
}

static void people_measured(struct people *p, size_t n, uint32_t probes)
{
	struct exchange x;
	size_t suspects;
	char id[96];

	people_make(p, 0, n, 0, 0);
	keep(p->l, p->gallery, measure(p->l, &x, p->gallery, probes, &suspects)->measurement, id);
	exchange_close(&x);
}

static void check_renewed(Biomatch__Node__V1__Measurement *measurement)
{
	check_names_nobody(measurement);
	assert_string_equal(measurement->declined, "");
	/* The purpose "stricter" needs more people than a person has asked for. */
	assert_int_equal(measurement->wanted, 5990);
	assert_int_equal(measurement->baseline->wanted, 3000);
	assert_null(measurement->baseline->baseline);
}

static void test_the_job_renews_every_year_and_for_a_new_model(void **state)
{
	struct loopback *l = *state;
	struct people p = {l, "people", l->pack->dim, 20};

	people_measured(&p, 100, 0);
	for (int year = 0; year < 2; year++) {
		alter(l, make_old);
		while (galleries_due(l))
			loopback_tick(l);
		assert_true(age_of(l, "people") < 0.5);
		alter(l, check_renewed);
	}
	alter(l, make_other);
	assert_int_equal(galleries_due(l), 1);
}

/* For two galleries, "strict" needs 119 people. Its pack serves up to 12,659 references. */
static void test_the_job_is_due_only_if_it_helps(void **state)
{
	struct loopback *l = *state;
	struct people p = {l, "others", l->pack->dim, 21}, few = {l, "people", l->pack->dim, 24};

	people_make(&few, 0, 600, 0, 0);
	people_make(&p, 0, 8800, 0, 0);
	assert_int_equal(galleries_due(l), 0);
	people_make(&p, 8800, 8900, 0, 0);
	assert_int_equal(galleries_due(l), 1);
}

static void erase_next(struct db_txn *txn, void *ctx)
{
	struct people_range *range = ctx;
	struct gallery_outcome outcome;
	char subject[32];
	const struct gallery_change change = {.kind = GALLERY_DELETE_SUBJECT,
					      .now_ms = clock_wall_ms(),
					      .gallery = "people",
					      .subject = subject};

	snprintf(subject, sizeof(subject), "s%zu", range->from++);
	assert_int_equal(gallery_apply(range->people->l->store, txn, &change, &outcome), 0);
}

static void test_the_job_continues_through_erasures(void **state)
{
	struct loopback *l = *state;
	struct people p = {l, "people", l->pack->dim, 22};
	struct people_range erased = {.people = &p, .to = 100};

	people_measured(&p, 2500, 300);
	alter(l, make_old);
	while (galleries_due(l)) {
		loopback_tick(l);
		if (erased.from < erased.to)
			loopback_write(l, erase_next, &erased);
	}
	assert_true(age_of(l, "people") < 0.5);
	alter(l, check_names_nobody);
}

/* Two nodes have begun from the same stored measurement. */
static void test_only_the_first_result_is_stored(void **state)
{
	struct loopback *l = *state;
	struct people p = {l, "people", l->pack->dim, 23};
	struct policy_ref *policy = service_ref_policy(l->service);
	Biomatch__Node__V1__Measurement *stored, fresh;
	struct probing run = {.all = &fresh, .pack = l->pack};
	struct gallery_snapshot *snapshot;
	struct arena arena;

	people_measured(&p, 100, 0);
	arena_init(&arena, 1 << 20);
	assert_int_equal(gallery_snapshot_open(l->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "people", &run.gallery), 0);
	gallery_snapshot_close(snapshot);
	assert_int_equal(measurement_read(l->service, &run.gallery, &arena, &stored), 0);
	fresh = *stored;
	for (fresh.references = 101; fresh.references <= 102; fresh.references++)
		assert_int_equal(successor_offer(l->service, policy->policy, &run, stored), 0);
	assert_int_equal(measurement_read(l->service, &run.gallery, &arena, &stored), 0);
	assert_int_equal(stored->references, 101);
	arena_deinit(&arena);
	policy_unref(policy);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		LOOPBACK_TEST(test_measures_what_is_true),
		LOOPBACK_TEST(test_extrapolates_where_allowed),
		LOOPBACK_TEST(test_names_who_is_there_twice),
		LOOPBACK_TEST(test_pairs_name_nobody_who_was_erased),
		LOOPBACK_TEST(test_the_pack_serves_beyond_its_bounds),
		LOOPBACK_TEST(test_the_job_renews_every_year_and_for_a_new_model),
		LOOPBACK_TEST(test_the_job_is_due_only_if_it_helps),
		LOOPBACK_TEST(test_the_job_continues_through_erasures),
		LOOPBACK_TEST(test_only_the_first_result_is_stored),
		LOOPBACK_TEST(test_refuses_what_it_did_not_measure),
		LOOPBACK_TEST(test_goes_with_its_gallery),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("measure", tests, NULL, NULL);
}
