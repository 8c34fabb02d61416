/*
 * What a check, a backup and a dump read of a store that is ten times as large as the memory, and
 * what a day's link of a chain costs. The memory is played: only the pages that were touched last
 * can be read, and every other access is a fault that is counted.
 */
#define STORE_DIM 128

#include <signal.h>
#include <sys/mman.h>

#include "backups.h"
#include "store.h"
#include "store/changes/requests.h"
#include "store/dump/dump.h"

#define NOW_MS INT64_C(1800000000000)

static struct {
	uint8_t *map;
	size_t len, page, faults, room;
	uint8_t **resident; /* a ring */
} memory;

static void memory_fault(int number, siginfo_t *info, void *context)
{
	const size_t offset = (size_t)((uint8_t *)info->si_addr - memory.map);
	uint8_t **slot = &memory.resident[memory.faults++ % memory.room];

	(void)number;
	(void)context;
	if (offset >= memory.len || (*slot && mprotect(*slot, memory.page, PROT_NONE)))
		abort();
	*slot = memory.map + offset / memory.page * memory.page;
	if (mprotect(*slot, memory.page, PROT_READ))
		abort();
}

/* The snapshot's is the only private map of the data file. */
static void memory_limit(void)
{
	const struct sigaction action = {.sa_sigaction = memory_fault, .sa_flags = SA_SIGINFO};
	FILE *maps = fopen("/proc/self/maps", "re");
	char line[512], *end;

	assert_non_null(maps);
	do
		assert_non_null(fgets(line, sizeof(line), maps));
	while (!strstr(line, " rw-p ") || !strstr(line, "/store/data.mdb"));
	fclose(maps);
	memory.map = (uint8_t *)strtoul(line, &end, 16);
	memory.len = strtoul(end + 1, NULL, 16) - (uintptr_t)memory.map;
	memory.page = (size_t)getpagesize();
	memory.room = memory.len / memory.page / 10;
	memory.faults = 0;
	memory.resident = calloc(memory.room, sizeof(*memory.resident));
	assert_non_null(memory.resident);
	assert_int_equal(sigaction(SIGSEGV, &action, NULL), 0);
	assert_int_equal(mprotect(memory.map, memory.len, PROT_NONE), 0);
}

/* The bytes of the map's faults, and of all calls that read, such as those of the sorter. */
static size_t bytes_read(void)
{
	FILE *io = fopen("/proc/self/io", "re");
	size_t bytes = 0;

	if (io) {
		assert_int_equal(fscanf(io, "rchar: %zu", &bytes), 1);
		fclose(io);
	}
	return bytes + memory.faults * memory.page;
}

/* A visitor with an expiry, a change in the log, and a remembered answer. */
static void arrive(struct test_store *s, struct db_txn *txn, uint64_t number)
{
	char subject[24];
	float vector[STORE_DIM];
	uint64_t random = number;
	struct gallery_change put = {.kind = GALLERY_PUT,
				     .gallery = "g",
				     .subject = subject,
				     .embedding = vector,
				     .dim = STORE_DIM,
				     .digest = store_digest,
				     .now_ms = NOW_MS,
				     .encounter = {.id = "e"}};
	struct requests_owner owner = {.tag = "e"};
	struct gallery_outcome outcome;
	struct requests_id id = {0};

	snprintf(subject, sizeof(subject), "s%lu", (unsigned long)number);
	test_vector(&random, vector, STORE_DIM);
	put.encounter.expires_ms = NOW_MS + 1000 * (int64_t)(number + 1);
	assert_int_equal(gallery_apply(s->store, txn, &put, &outcome), 0);
	bytes_put_be64(id.request, test_random(&random));
	assert_int_equal(gallery_owner(s->store, txn, "g", subject, owner.key), 0);
	assert_int_equal(requests_remember(txn, s->keys, &id, NOW_MS + (int64_t)number,
					   bytes_of_text(subject), &owner, 1),
			 0);
}

static void leave(struct test_store *s, struct db_txn *txn, uint64_t number)
{
	char subject[24];
	const struct gallery_change erase = {.kind = GALLERY_DELETE_SUBJECT,
					     .gallery = "g",
					     .subject = subject,
					     .now_ms = NOW_MS};
	struct gallery_outcome outcome;

	snprintf(subject, sizeof(subject), "s%lu", (unsigned long)number);
	assert_int_equal(gallery_apply(s->store, txn, &erase, &outcome), 0);
}

/* Applies a step to every stride-th number below end. */
static void play(struct test_store *s, void (*step)(struct test_store *, struct db_txn *, uint64_t),
		 uint64_t number, uint64_t end, uint64_t stride)
{
	while (number < end) {
		struct db_txn txn;

		assert_int_equal(db_begin_write(s->db, &txn), 0);
		for (int i = 0; i < 200 && number < end; i++, number += stride)
			step(s, &txn, number);
		for (bool more = true; more;)
			assert_int_equal(gallery_maintain(s->store, &txn, &more), 0);
		assert_int_equal(db_commit(&txn), 0);
	}
}

static void check_all(struct test_store *s, struct db *db, struct gallery_store *store)
{
	uint64_t faults = 0, changes = 0;
	struct gallery_snapshot *snapshot;
	struct db_txn txn;

	assert_int_equal(gallery_snapshot_open(store, &snapshot), 0);
	assert_int_equal(gallery_check(snapshot, test_report, NULL, &faults), 0);
	gallery_snapshot_close(snapshot);
	assert_int_equal(db_begin_read(db, &txn), 0);
	assert_int_equal(requests_check(&txn, &faults), 0);
	assert_int_equal(changes_check(&txn, s->keys, &changes, &faults), 0);
	db_abort(&txn);
	assert_int_equal(faults, 0);
}

/* The program checks a store before it writes a backup or a dump. */
static void count_reads(struct test_store *s, struct backups *backups, uint64_t people)
{
	const int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
	size_t start, check, backup, dump;
	struct gallery_store *store;
	struct dump_counts counts;
	struct db *db;

	assert_int_equal(db_snapshot_open(s->db, &db), 0);
	assert_int_equal(gallery_store_open(db, s->keys, &s->pack, &store), 0);
	memory_limit();
	start = bytes_read();
	check_all(s, db, store);
	check = bytes_read() - start;
	assert_int_equal(backups_write(backups, db, "whole", NULL), 0);
	backup = bytes_read() - start;
	assert_int_equal(dump_write(store, NOW_MS, nowhere, &counts), 0);
	dump = check + bytes_read() - start - backup;
	gallery_store_close(store);
	db_close(db);
	close(nowhere);
	free(memory.resident);
	print_message("%lu people: times read by a check %.2f, a backup %.2f, a dump %.2f\n",
		      (unsigned long)people, (double)check / (double)memory.len,
		      (double)backup / (double)memory.len, (double)dump / (double)memory.len);
	assert_int_equal(counts.subjects, people);
	assert_in_range(check, memory.len / 4, memory.len * 5 / 4);
	assert_in_range(backup, check, memory.len * 9 / 4);
	assert_in_range(dump, check, memory.len * 3);
}

static void holds_with(uint64_t people)
{
	const struct gallery_change create = {.kind = GALLERY_CREATE, .gallery = "g"};
	struct gallery_outcome outcome;
	struct backups backups;
	struct test_store s;
	uint64_t sum;

	test_store_init(&s, 256 << 20);
	gallery_store_set_segment_rows(s.store, 512);
	assert_int_equal(backups_init(&backups, s.dir, s.keys), 0);
	assert_int_equal(test_apply(&s, &create, &outcome), 0);
	play(&s, arrive, 0, people, 1);
	count_reads(&s, &backups, people);
	/* A day: one in a hundred is erased, anywhere in the gallery, and as many arrive. */
	play(&s, leave, 0, people, 100);
	play(&s, arrive, people, people + people / 100, 1);
	assert_int_equal(backups_make(&backups, s.db, "link", "whole"), 0);
	print_message("a day's link has %.1f %% of a whole backup\n",
		      100.0 * (double)backups_size(&backups, "link") /
			      (double)backups_size(&backups, "whole"));
	assert_in_range(backups_size(&backups, "link"), 1, backups_size(&backups, "whole") / 20);
	assert_int_equal(backups_restore(&backups, "link", &sum), 0);
	assert_int_equal(sum, backups_sum(s.db));
	envelope_key_close(backups.key);
	test_store_deinit(&s);
}

static void test_reads_and_links_grow_with_the_store(void **state)
{
	(void)state;
	holds_with(1600);
	holds_with(16000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_reads_and_links_grow_with_the_store)};

	return score_init(NULL) ? 1 : cmocka_run_group_tests_name("long_reads", tests, NULL, NULL);
}
