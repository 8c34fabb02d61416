/* What searches keep of an erased row leaves the process's memory, although they never pause. */
#define STORE_DIM 128

#include "store.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/syscall.h>

#include "base/clock.h"
#include "match/score/code.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/segments/row.h"

#define PEOPLE 40
#define ERASED 17
#define NEEDLE 48
#define PAGE   4096
/* Larger mappings are the shadows of sanitizers. */
#define MAX_MAPPING (UINT64_C(1) << 28)
#define WAIT_NS     (120 * CLOCK_NS_PER_SEC)

static float faces[PEOPLE][STORE_DIM];
static atomic_bool stop;

/* The needle is inverted, so that it does not find itself. Untouched pages are not read. */
static bool mapping_has(int memory, uint64_t from, uint64_t end, const uint8_t *inverted)
{
	static unsigned char is_resident[MAX_MAPPING / PAGE];
	static uint64_t words[(PAGE + NEEDLE) / sizeof(uint64_t)];
	const uint64_t page_size = (uint64_t)sysconf(_SC_PAGESIZE);
	bool found = false;

	/* Another thread may have given the mapping back by now. */
	if (syscall(SYS_mincore, from, end - from, is_resident))
		return false;
	for (uint64_t at = from; !found && at < end; at += PAGE) {
		if (!(is_resident[(at - from) / page_size] & 1) ||
		    pread(memory, words, sizeof(words), (off_t)at) <= 0)
			continue;
		for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++)
			words[i] = ~words[i];
		found = memmem(words, sizeof(words), inverted, NEEDLE);
		bytes_wipe(words, sizeof(words));
	}
	return found;
}

/* Looks through the heap and the stacks, whether they are in use or not. */
static bool memory_has(const uint8_t *inverted)
{
	const int memory = open("/proc/self/mem", O_RDONLY | O_CLOEXEC);
	FILE *maps = fopen("/proc/self/maps", "re");
	bool found = false;
	char line[512];

	assert_true(memory >= 0 && maps);
	while (!found && fgets(line, sizeof(line), maps)) {
		char *rest;
		const uint64_t from = strtoull(line, &rest, 16),
			       end = strtoull(rest + 1, &rest, 16);

		if (!strncmp(rest, " rw-p", 5) && end - from < MAX_MAPPING)
			found = mapping_has(memory, from, end, inverted);
	}
	assert_int_equal(fclose(maps), 0);
	assert_int_equal(close(memory), 0);
	return found;
}

static void change(struct test_store *s, enum gallery_change_kind kind, size_t person)
{
	struct gallery_outcome outcome;
	char subject[24];
	const struct gallery_change made = {.kind = kind,
					    .gallery = "g",
					    .subject = subject,
					    .dim = STORE_DIM,
					    .digest = store_digest,
					    .embedding = faces[person],
					    .encounter = {.expires_ms = GALLERY_NEVER}};

	snprintf(subject, sizeof(subject), "%zu", person);
	assert_int_equal(test_apply(s, &made, &outcome), 0);
}

static size_t count_found(struct test_store *s, size_t person)
{
	struct arena arena;
	struct gallery_search search = {.probe = faces[person],
					.dim = STORE_DIM,
					.threshold = 0.55f,
					.max_candidates = 5,
					.fast = true,
					.arena = &arena};
	struct gallery_snapshot *snapshot;
	struct gallery_info info;

	arena_init(&arena, 1 << 20);
	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &info), 0);
	gallery_identify(snapshot, &info, (struct gallery_search *[]){&search}, 1, NULL);
	assert_int_equal(search.error, 0);
	gallery_snapshot_close(snapshot);
	arena_deinit(&arena);
	return search.result.n;
}

static void *search_on(void *s)
{
	while (!stop)
		assert_int_equal(count_found(s, 3), 1);
	return NULL;
}

static void read_needles(struct test_store *s, uint8_t *of_codes, uint8_t *of_floats)
{
	static uint8_t nibbles[16 * (STORE_DIM / 2 + 4)];
	struct gallery_record gallery;
	struct db_txn txn;
	struct row row;

	assert_int_equal(db_begin_read(s->db, &txn), 0);
	assert_int_equal(catalog_find(&txn, "g", &gallery), 0);
	assert_int_equal(row_read(&txn, &gallery, ERASED + 1, &row), 0);
	code_encode_nibbles(row.floats, 0, STORE_DIM, nibbles);
	for (size_t i = 0; i < NEEDLE; i++) {
		of_codes[i] = (uint8_t)~nibbles[i];
		of_floats[i] = (uint8_t) ~((const uint8_t *)row.floats)[i];
	}
	bytes_wipe(nibbles, sizeof(nibbles));
	bytes_wipe(&row, sizeof(row));
	db_abort(&txn);
}

static void codes_and_floats_leave(void **state)
{
	const int64_t until = clock_monotonic_ns() + WAIT_NS;
	uint8_t codes[NEEDLE], floats[NEEDLE];
	struct test_store *s = *state;
	uint64_t random = 1;
	pthread_t threads[2];

	for (size_t i = 0; i < PEOPLE; i++) {
		test_vector(&random, faces[i], STORE_DIM);
		change(s, GALLERY_PUT, i);
		assert_int_equal(count_found(s, i), 1);
	}
	read_needles(s, codes, floats);
	assert_false(memory_has(codes));
	for (size_t i = 0; i < 2; i++)
		assert_int_equal(pthread_create(&threads[i], NULL, search_on, s), 0);
	gallery_keep_heads(s->store, &stop);
	assert_true(memory_has(codes));
	assert_int_equal(count_found(s, ERASED), 1);
	change(s, GALLERY_DELETE_SUBJECT, ERASED);
	assert_int_equal(count_found(s, ERASED), 0);
	gallery_keep_heads(s->store, &stop);
	/* A search that is under way keeps the former codes until it ends. */
	while (memory_has(codes) || memory_has(floats))
		assert_true(clock_monotonic_ns() < until);
	stop = true;
	for (size_t i = 0; i < 2; i++)
		assert_int_equal(pthread_join(threads[i], NULL), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {STORE_TEST(codes_and_floats_leave, test_gallery_setup)};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("erased rows", tests, NULL, NULL);
}
