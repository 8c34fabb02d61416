/*
 * The keyed rotation: it keeps lengths and scores, is the same after every start,
 * and another one for another gallery or key.
 */
#include "store.h"

#include <math.h>
#include <pthread.h>
#include <stdatomic.h>
#include <time.h>

#include "store/gallery/records/handle.h"
#include "store/gallery/templates/rotation.h"

static void rotate(struct test_store *s, uint32_t gallery, const float *in, size_t dim, float *out)
{
	assert_int_equal(rotation_apply(s->store, gallery, 0, in, dim, out), 0);
}

static void test_keeps_scores(void **state)
{
	static const size_t dims[] = {16, 48, 128, 512};
	struct test_store *s = *state;
	uint64_t random = 1;

	for (uint32_t d = 0; d < sizeof(dims) / sizeof(dims[0]); d++) {
		float v[512], w[512], rv[512], rw[512];

		for (int i = 0; i < 20; i++) {
			test_vector(&random, v, dims[d]);
			test_vector(&random, w, dims[d]);
			rotate(s, d + 1, v, dims[d], rv);
			rotate(s, d + 1, w, dims[d], rw);
			/* A turned template can be stored and turned again: its length holds. */
			assert_true(fabsf(score_dot(rv, rv, dims[d]) - 1) < 2e-6f);
			assert_true(fabsf(score_dot(rv, rw, dims[d]) - score_dot(v, w, dims[d])) <
				    2e-6f);
			assert_true(score_dot(v, rv, dims[d]) < 0.95f);
		}
	}
}

static void test_follows_gallery_and_key(void **state)
{
	float v[STORE_DIM], first[STORE_DIM], again[STORE_DIM];
	struct test_store *s = *state;
	struct keys *keys = s->keys;
	uint64_t random = 1;
	char path[128];

	test_vector(&random, v, STORE_DIM);
	rotate(s, 1, v, STORE_DIM, first);
	rotate(s, 2, v, STORE_DIM, again);
	assert_true(fabsf(score_dot(first, again, STORE_DIM)) < 0.95f);
	test_store_close(s);
	test_store_open(s, 1 << 20);
	rotate(s, 1, v, STORE_DIM, again);
	assert_memory_equal(first, again, sizeof(first));

	test_store_close(s);
	test_store_key(s, "other", 8);
	test_store_path(s, "other", path);
	assert_int_equal(keys_open(path, &s->keys), 0);
	keys_close(keys);
	test_store_path(s, "store/data.mdb", path);
	assert_int_equal(unlink(path), 0);
	test_store_open(s, 1 << 20);
	rotate(s, 1, v, STORE_DIM, again);
	assert_true(fabsf(score_dot(first, again, STORE_DIM)) < 0.95f);
}

struct making {
	struct test_store *s;
	uint32_t gallery;
	atomic_bool done;
};

static void *make(void *arg)
{
	struct making *m = arg;

	assert_int_equal(rotation_prepare(m->s->store, m->gallery, 0, PACK_MAX_DIM), 0);
	atomic_store(&m->done, true);
	return NULL;
}

/* Until the thread has computed for so long that it is in the middle of the matrix. */
static void wait_for_work(pthread_t thread, const struct making *m)
{
	struct timespec used = {0};
	clockid_t clock;

	while (!atomic_load(&m->done) && !used.tv_sec && used.tv_nsec < 20000000) {
		if (pthread_getcpuclockid(thread, &clock) || clock_gettime(clock, &used))
			return; /* it has ended */
	}
}

static const struct rotation *newest_rotation(struct test_store *s, uint32_t gallery)
{
	const struct rotation *newest;

	pthread_mutex_lock(&s->store->lock);
	newest = s->store->rotations[gallery % CHANGED_BUCKETS];
	pthread_mutex_unlock(&s->store->lock);
	return newest;
}

/* Whoever compares in one gallery does not wait until the matrix of another is made. */
static void test_nobody_waits_for_another(void **state)
{
	struct test_store *s = *state;
	float v[STORE_DIM], turned[STORE_DIM];
	uint64_t random = 1;
	bool overtook = false;

	test_vector(&random, v, STORE_DIM);
	rotate(s, 1, v, STORE_DIM, turned);
	/* The thread may be through before this one gets the processor. */
	for (uint32_t i = 0; !overtook && i < 20; i++) {
		struct making m = {.s = s, .gallery = 2 + i};
		const struct rotation *newest = newest_rotation(s, m.gallery);
		pthread_t thread;

		assert_int_equal(pthread_create(&thread, NULL, make, &m), 0);
		wait_for_work(thread, &m);
		rotate(s, 1, v, STORE_DIM, turned);
		overtook = newest_rotation(s, m.gallery) == newest;
		assert_int_equal(pthread_join(thread, NULL), 0);
	}
	assert_true(overtook);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		STORE_TEST(test_keeps_scores, test_store_setup),
		STORE_TEST(test_follows_gallery_and_key, test_store_setup),
		STORE_TEST(test_nobody_waits_for_another, test_store_setup),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("gallery rotation", tests, NULL, NULL);
}
