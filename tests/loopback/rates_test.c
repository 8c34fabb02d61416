/* Tier: full */
/*
 * Planted verifications, made of templates whose scores are known: each is counted where it lies,
 * whether it was written to the store meanwhile or not.
 */
#include "forged.h"
#include "photograph.h"

#include <math.h>
#include <time.h>

#include "biomatch/v1/matching_service.pb-c.h"
#include "match/accuracy/rates.h"

/* So many that eight of them are met whenever strangers are drawn. */
#define OTHERS    60
#define STRANGERS 8
/* The points of 1e-2 and 1e-3, the target of the purpose "gate". */
#define LAX    3
#define TARGET 6

/* A unit vector: so much like the victim, and so much like all the others. */
static void mix(const struct loopback *l, float like_victim, float like_others, float *out)
{
	memset(out, 0, l->pack->dim * sizeof(*out));
	out[0] = like_victim;
	out[1] = like_others;
	out[2] = sqrtf(1 - like_victim * like_victim - like_others * like_others);
}

static void populate(struct loopback *l)
{
	float template[PACK_MAX_DIM];
	char name[24];

	mix(l, 1, 0, template);
	enrol(l, template);
	mix(l, 0, 1, template);
	for (int i = 0; i < OTHERS; i++) {
		snprintf(name, sizeof(name), "other-%d", i);
		enrol_as(l, name, template);
	}
}

/* As a person of these groups, or of none. */
static void verify_groups(struct loopback *l, const char *purpose, const char *subject,
			  const float *embedding, unsigned times,
			  Biomatch__V1__PersonGroups *groups)
{
	Biomatch__V1__VerifyRequest request = BIOMATCH__V1__VERIFY_REQUEST__INIT;
	struct forged f;

	forge(l, &f, embedding);
	request.groups = groups;
	request.purpose = (char *)(uintptr_t)purpose;
	request.gallery = (char *)"people";
	request.subject_id = (char *)(uintptr_t)subject;
	request.probe = &f.probe;
	while (times--) {
		struct exchange x;

		assert_non_null(exchange_call(l, &x, "/biomatch.v1.MatchingService/Verify",
					      LOOPBACK_LANE, &request.base,
					      &biomatch__v1__verify_response__descriptor));
		exchange_close(&x);
	}
}

static void verify(struct loopback *l, const char *subject, const float *embedding, unsigned times)
{
	verify_groups(l, "gate", subject, embedding, times, NULL);
}

/*
 * The sum over a class of endpoints of what a model has decided, or scored in the trial of a staged
 * one; how many kinds there are of it.
 */
static size_t read_rates_of(struct loopback *l, const char *class, const char *model,
			    const char *staged, struct rates_cell *sum)
{
	Biomatch__V1__GetErrorRatesRequest request = BIOMATCH__V1__GET_ERROR_RATES_REQUEST__INIT;
	const Biomatch__V1__GetErrorRatesResponse *reply;
	time_t now = time(NULL);
	struct exchange x;
	char month[16];
	size_t kinds = 0;

	assert_true(strftime(month, sizeof(month), "%Y-%m", gmtime(&now)));
	request.purpose = (char *)"office";
	request.month = month;
	reply = exchange_call(l, &x, "/biomatch.v1.AdminService/GetErrorRates", LOOPBACK_ADMIN,
			      &request.base, &biomatch__v1__get_error_rates_response__descriptor);
	assert_non_null(reply);
	memset(sum, 0, sizeof(*sum));
	for (size_t i = 0; i < reply->n_counts; i++) {
		const Biomatch__V1__ErrorCounts *counts = reply->counts[i];
		struct rates_cell cell;

		assert_string_equal(counts->month, month);
		if (strcmp(*counts->group ? counts->group : counts->endpoint_class, class) != 0 ||
		    strcmp(counts->model, model) != 0 || strcmp(counts->staged_model, staged) != 0)
			continue;
		assert_int_equal(
			rates_unpack((struct bytes){counts->counts.data, counts->counts.len},
				     &cell),
			0);
		rates_add(sum, &cell);
		kinds++;
	}
	exchange_close(&x);
	return kinds;
}

static size_t read_rates(struct loopback *l, const char *class, struct rates_cell *sum)
{
	return read_rates_of(l, class, l->pack->model, "", sum);
}

static void test_planted(void **state)
{
	static struct rates_cell cell;
	struct loopback *l = *state;
	float probe[PACK_MAX_DIM];
	struct rates_figure f;

	populate(l);
	mix(l, 1, 0, probe);
	verify(l, "victim", probe, 12);
	mix(l, 0, 0, probe);
	verify(l, "victim", probe, 5);
	/* Somebody else, who looks like all the others. */
	mix(l, 0, 1, probe);
	verify(l, "victim", probe, 3);
	/* Alike enough for 1e-2, and not for 1e-3. */
	mix(l, between(l->pack, 1e-2, 1e-3), 0, probe);
	verify(l, "victim", probe, 2);
	mix(l, 0, between(l->pack, 1e-2, 1e-3), probe);
	verify(l, "victim", probe, 1);
	verify(l, "nobody", probe, 4);

	assert_int_equal(read_rates(l, "lane", &cell), 1);
	assert_int_equal(cell.totals[RATES_MATCH], 12);
	assert_int_equal(cell.totals[RATES_NO_MATCH], 11);
	assert_int_equal(cell.totals[RATES_NO_REFERENCE], 4);
	assert_int_equal(cell.totals[RATES_NOT_ACQUIRED] + cell.totals[RATES_UNCERTAIN], 0);
	rates_fnmr(&cell, TARGET, &f);
	assert_float_equal(f.trials, 23, 0);
	assert_float_equal(f.errors, 11, 0);
	assert_float_equal(f.people, 1, 1e-9);
	rates_fnmr(&cell, LAX, &f);
	assert_float_equal(f.errors, 9, 0);
	rates_fnmr(&cell, RATES_AS_DECIDED, &f);
	assert_float_equal(f.errors, 11, 0);
	rates_fmr(&cell, TARGET, &f);
	assert_float_equal(f.trials, 23 * STRANGERS, 0);
	assert_float_equal(f.errors, 3 * STRANGERS, 0);
	rates_fmr(&cell, LAX, &f);
	assert_float_equal(f.errors, 4 * STRANGERS, 0);
	rates_fmr(&cell, RATES_AS_DECIDED, &f);
	assert_float_equal(f.errors, 3 * STRANGERS, 0);
	assert_int_equal(read_rates(l, "counter", &cell), 0);
}

/* People of one group are compared with each other; of a few nothing is shown. */
static void test_groups(void **state)
{
	static struct rates_cell cell;
	struct loopback *l = *state;
	Biomatch__V1__PersonGroups groups = BIOMATCH__V1__PERSON_GROUPS__INIT;
	float probe[PACK_MAX_DIM];
	struct rates_figure f;
	char name[24];

	populate(l);
	groups.sex = BIOMATCH__V1__SEX__SEX_FEMALE;
	groups.age_group = BIOMATCH__V1__AGE_GROUP__AGE_GROUP_18_TO_29;
	groups.issuing_state = (char *)"UTO";
	mix(l, 0, 1, probe);
	for (int i = 0; i < 40; i++) {
		snprintf(name, sizeof(name), "other-%d", i);
		verify_groups(l, "counted", name, probe, 1, &groups);
	}
	/* This purpose counts none. */
	verify_groups(l, "gate", "other-1", probe, 1, &groups);
	groups.sex = BIOMATCH__V1__SEX__SEX_MALE;
	mix(l, 1, 0, probe);
	verify_groups(l, "counted", "victim", probe, 5, &groups);

	assert_int_equal(read_rates(l, "female", &cell), 1);
	assert_int_equal(cell.totals[RATES_MATCH], 40);
	rates_fmr(&cell, TARGET, &f);
	/* The first meets nobody, the second one other, and so on until there are eight. */
	assert_float_equal(f.trials, 28 + 32 * STRANGERS, 0);
	assert_float_equal(f.errors, f.trials, 0);
	assert_int_equal(read_rates(l, "male", &cell), 0);
	assert_int_equal(read_rates(l, "UTO", &cell), 1);
	assert_int_equal(cell.totals[RATES_MATCH], 45);
	rates_fmr(&cell, TARGET, &f);
	assert_float_equal(f.trials, 28 + 37 * STRANGERS, 0);
	assert_float_equal(f.errors, 28 + 32 * STRANGERS, 0);
	assert_int_equal(read_rates(l, "18 to 29", &cell), 1);
	assert_int_equal(read_rates(l, "lane", &cell), 1);
	assert_int_equal(cell.totals[RATES_MATCH], 46);
}

static uint64_t stored(const struct loopback *l)
{
	struct db_txn txn;
	uint64_t n;

	assert_int_equal(db_begin_read(l->db, &txn), 0);
	n = db_count(&txn, DB_RATES);
	db_abort(&txn);
	return n;
}

/* What is written meanwhile counts once: the service writes every ten seconds. */
static void test_written_meanwhile(void **state)
{
	static struct rates_cell cell;
	struct loopback *l = *state;
	float probe[PACK_MAX_DIM];
	int n = 0;

	mix(l, 1, 0, probe);
	enrol(l, probe);
	do {
		poll(NULL, 0, 10);
		verify(l, "victim", probe, 1);
		service_tick(l->service);
		assert_int_equal(read_rates(l, "lane", &cell), 1);
		assert_int_equal(cell.totals[RATES_MATCH], ++n);
	} while (!stored(l));
	verify(l, "victim", probe, 1);
	assert_int_equal(read_rates(l, "lane", &cell), 1);
	assert_int_equal(cell.totals[RATES_MATCH], n + 1);
}

/* Puts a copy of the lane's record beside it, as another node has counted it. */
static void copy_record(struct db_txn *txn, void *node)
{
	static uint8_t record[16384];
	Biomatch__V1__ErrorCounts *counts = NULL;
	uint8_t key[64] = {0};
	struct db_each each;
	char *own;

	db_each_open_all(txn, DB_RATES, &each);
	/* The record of the reference's age may come first, because the keys are checksums. */
	do {
		biomatch__v1__error_counts__free_unpacked(counts, NULL);
		assert_true(db_each_next(&each));
		counts = biomatch__v1__error_counts__unpack(NULL, each.value.len - 8,
							    each.value.data + 8);
		assert_non_null(counts);
	} while (*counts->attribute);
	memcpy(key, each.key.data, each.key.len);
	key[each.key.len - 1] ^= 1;
	own = counts->node;
	counts->node = node;
	assert_true(biomatch__v1__error_counts__get_packed_size(counts) < sizeof(record) - 8);
	db_put_record(txn, DB_RATES, (struct bytes){key, each.key.len}, record,
		      8 + biomatch__v1__error_counts__pack(counts, record + 8));
	db_each_close(&each);
	counts->node = own;
	biomatch__v1__error_counts__free_unpacked(counts, NULL);
}

/* A store that was restored from another node's backup has its counts, too. */
static void test_counts_of_another_node(void **state)
{
	static struct rates_cell cell;
	struct loopback *l = *state;
	char alone[] = "", other[] = "hall-2";
	float probe[PACK_MAX_DIM];

	mix(l, 1, 0, probe);
	enrol(l, probe);
	verify(l, "victim", probe, 1);
	while (!stored(l))
		loopback_tick(l);
	loopback_write(l, copy_record, alone);
	assert_int_equal(read_rates(l, "lane", &cell), 1);
	assert_int_equal(cell.totals[RATES_MATCH], 2);
	loopback_write(l, copy_record, other);
	assert_int_equal(read_rates(l, "lane", &cell), 1);
	assert_int_equal(cell.totals[RATES_MATCH], 1);
}

/*
 * The first model knows the victim and nobody else by the photograph. To the second one everybody
 * else is the person on it, and the victim is alike enough for 1e-2, but not for 1e-3.
 */
static void plant(struct db_txn *txn, void *ctx)
{
	struct photograph *photo = ctx;
	char name[24];

	change(photo, txn, GALLERY_CREATE, NULL, 0);
	change(photo, txn, GALLERY_STAGE_MODEL, NULL, 0);
	change(photo, txn, GALLERY_PUT, "victim", 1);
	change(photo, txn, GALLERY_STAGE, "victim", between(&photo->second, 1e-2, 1e-3));
	for (int i = 0; i < OTHERS; i++) {
		snprintf(name, sizeof(name), "other-%d", i);
		change(photo, txn, GALLERY_PUT, name, 0);
		change(photo, txn, GALLERY_STAGE, name, 1);
	}
}

/* The victim came so often: to the first model as they are, to the second one as planted. */
static void check_first(const struct rates_cell *cell, int n)
{
	struct rates_figure f;

	assert_int_equal(cell->totals[RATES_MATCH], n);
	assert_int_equal(cell->totals[RATES_NO_MATCH], 0);
	rates_fnmr(cell, RATES_AS_DECIDED, &f);
	assert_float_equal(f.trials, n, 0);
	assert_float_equal(f.errors, 0, 0);
	rates_fmr(cell, LAX, &f);
	assert_float_equal(f.trials, n * STRANGERS, 0);
	assert_float_equal(f.errors, 0, 0);
}

static void check_second(const struct rates_cell *cell, int n)
{
	struct rates_figure f;

	assert_int_equal(cell->totals[RATES_MATCH], 0);
	assert_int_equal(cell->totals[RATES_NO_MATCH], n);
	rates_fnmr(cell, RATES_AS_DECIDED, &f);
	assert_float_equal(f.trials, n, 0);
	assert_float_equal(f.errors, n, 0);
	rates_fnmr(cell, TARGET, &f);
	assert_float_equal(f.errors, n, 0);
	rates_fnmr(cell, LAX, &f);
	assert_float_equal(f.errors, 0, 0);
	rates_fmr(cell, RATES_AS_DECIDED, &f);
	assert_float_equal(f.trials, n * STRANGERS, 0);
	assert_float_equal(f.errors, n * STRANGERS, 0);
}

/* A second model on trial, and then in use: each has its own scores, thresholds and strangers. */
static void test_two_models(void **state)
{
	static struct rates_cell cell;
	static struct photograph photo;
	Biomatch__V1__PersonGroups groups = BIOMATCH__V1__PERSON_GROUPS__INIT;
	struct loopback *l = *state;
	const char *second = "strict/2";
	int by_first = 3, by_second = 0;
	struct rates_figure f;
	char name[24];

	open_two_models(l, &photo, plant);
	groups.sex = BIOMATCH__V1__SEX__SEX_FEMALE;
	for (int i = 0; i < by_first; i++)
		assert_false(verify_photograph(&photo, "counted", "victim", &groups));
	do {
		read_rates_of(l, "lane", second, second, &cell);
	} while (cell.totals[RATES_NO_MATCH] < by_first);
	check_second(&cell, by_first);
	assert_int_equal(read_rates_of(l, "lane", l->pack->model, second, &cell), 1);
	check_first(&cell, by_first);
	assert_int_equal(read_rates(l, "lane", &cell), 1);
	check_first(&cell, by_first);
	assert_int_equal(read_rates_of(l, "lane", second, "", &cell), 0);

	/* The first one goes on until a worker of the second one is ready. */
	loopback_write(l, cut_over, &photo);
	service_tick(l->service);
	while (!verify_photograph(&photo, "gate", "victim", NULL))
		by_first++;
	while (++by_second < 4)
		assert_true(verify_photograph(&photo, "gate", "victim", NULL));
	assert_int_equal(read_rates(l, "lane", &cell), 1);
	check_first(&cell, by_first);
	assert_int_equal(read_rates_of(l, "lane", second, "", &cell), 1);
	check_second(&cell, by_second);
	/* It is no trial any more. */
	read_rates_of(l, "lane", second, second, &cell);
	check_second(&cell, 3);

	/* People of a group meet those whom the same model has matched: the victim is none of them.
	 */
	for (int i = 0; i < 14; i++) {
		snprintf(name, sizeof(name), "other-%d", i);
		assert_true(verify_photograph(&photo, "counted", name, &groups));
	}
	assert_int_equal(read_rates_of(l, "female", second, "", &cell), 1);
	assert_int_equal(cell.totals[RATES_MATCH], 14);
	rates_fmr(&cell, TARGET, &f);
	assert_float_equal(f.trials, 28 + 6 * STRANGERS, 0);
	assert_float_equal(f.errors, f.trials, 0);
	free(photo.data);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		LOOPBACK_TEST(test_planted),           LOOPBACK_TEST(test_groups),
		LOOPBACK_TEST(test_written_meanwhile), LOOPBACK_TEST(test_counts_of_another_node),
		LOOPBACK_TEST(test_two_models),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("rates", tests, NULL, NULL);
}
