/*
 * Measures queries of the audit log with a cold cache, at a tenth of the entries and at all of
 * them: the pages that each reads from the disk, and what the index costs.
 *
 *   audit_search DIR [ENTRIES]      DIR is new, on the disk that is to be measured
 *
 * With a PSEUDONYM it only fills a stopped daemon's store, for bench/evidence. The store is one of
 * PARTS that share the entries, and the person has that pseudonym.
 *
 *   audit_search STORE ENTRIES PSEUDONYM PART PARTS
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "must.h"
#include "store/audit/index.h"
#include "store/audit/search.h"

#define FILL_STEP 20000
#define ENDPOINTS 1395
/*
 * Ten crossings a second. One person crosses, and is denied, CROSSINGS times in the first tenth of
 * the log.
 */
#define ENTRY_MS  100
#define CROSSINGS 20

struct bench {
	const char *dir;
	struct db *db;
	uint64_t entries, period;
	uint64_t part, parts;
	int64_t now_s; /* if not 0, the time of every entry */
	uint8_t person[KEYS_PSEUDONYM_LEN];
};

static void open_store(struct bench *b)
{
	char message[256] = "";

	must(db_open(b->dir, &(struct db_options){UINT64_C(512) << 30, DB_SCRUB}, &b->db, message),
	     message);
}

static void pseudonym_of(uint64_t person, uint8_t out[KEYS_PSEUDONYM_LEN])
{
	must(audit_hash((struct bytes){(const uint8_t *)&person, sizeof(person)}, out), "hash");
}

/* As a Verify leaves it. */
static void append(struct bench *b, struct db_txn *txn)
{
	static char gallery[] = "arrivals", *galleries[] = {gallery};
	const uint64_t number = ++b->entries;
	const bool is_ours = number % b->period == 0 && number / b->period <= CROSSINGS;
	Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	Biomatch__V1__AuditScore score = BIOMATCH__V1__AUDIT_SCORE__INIT, *scores[] = {&score};
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	struct audit_receipt receipt;
	char endpoint[64];

	if ((is_ours ? number / b->period : number) % b->parts != b->part)
		return;
	pseudonym_of(number, pseudonym);
	if (is_ours)
		memcpy(pseudonym, b->person, sizeof(pseudonym));
	snprintf(endpoint, sizeof(endpoint), "biomatch://example/hall-4/echannel-departure/%u",
		 bytes_get_be32(pseudonym) % ENDPOINTS);
	time.seconds = b->now_s ?: (int64_t)number * ENTRY_MS / 1000;
	entry.time = &time;
	entry.endpoint = endpoint;
	entry.purpose = (char *)(uintptr_t) "border-departure";
	entry.operation = (char *)(uintptr_t) "biomatch.v1.MatchingService/Verify";
	entry.outcome = (char *)(uintptr_t)(is_ours ? "DENIED" : "MATCH");
	entry.model = (char *)(uintptr_t) "faceplugin/0.0.1";
	entry.calibration_id = (char *)(uintptr_t) "faceplugin-0.0.1-lfw-2";
	entry.subject = score.subject = (ProtobufCBinaryData){sizeof(pseudonym), pseudonym};
	entry.galleries = galleries;
	entry.inputs = &entry.subject;
	entry.scores = scores;
	entry.n_galleries = entry.n_inputs = entry.n_scores = 1;
	score.gallery = gallery;
	must(audit_append(txn, &entry, &receipt), "append");
}

static void fill(struct bench *b, uint64_t entries)
{
	struct db_txn txn;

	while (b->entries < entries) {
		must(db_begin_write(b->db, &txn), "begin");
		for (unsigned i = 0; i < FILL_STEP && b->entries < entries; i++)
			append(b, &txn);
		must(db_commit(&txn), "commit");
	}
}

/* One transaction for each step, as the writer does it. */
static void measure_index(struct bench *b, uint64_t added)
{
	const int64_t began_ns = clock_thread_ns();
	struct db_stat before, after;
	struct db_txn txn;
	uint64_t steps = 0;

	must(db_stat(b->db, &before), "stat");
	for (bool changed = true; changed; steps++) {
		must(db_begin_write(b->db, &txn), "begin");
		must(audit_index_step(&txn, &changed), "index");
		must(db_commit(&txn), "commit");
	}
	must(db_stat(b->db, &after), "stat");
	printf("%llu entries: the index takes %.0f bytes and %.1f us for each, %.1f ms a step\n",
	       (unsigned long long)b->entries,
	       (double)(after.used_bytes - before.used_bytes) / (double)added,
	       (double)(clock_thread_ns() - began_ns) / 1e3 / (double)added,
	       (double)(clock_thread_ns() - began_ns) / 1e6 / (double)steps);
}

static void forget_cache(struct bench *b)
{
	char path[512];
	int fd;

	db_close(b->db);
	snprintf(path, sizeof(path), "%s/data.mdb", b->dir);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	must(fd < 0 || posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED) || close(fd) ? BM_EIO : 0,
	     path);
	open_store(b);
}

static int count(void *ctx, struct bytes entry)
{
	(void)entry;
	++*(unsigned *)ctx;
	return 0;
}

static void measure_query(struct bench *b, const char *what, const struct audit_filter *filter)
{
	unsigned found = 0;
	struct audit_search search = {filter, count, &found, .max_looks = UINT64_MAX,
				      .until_ns = CLOCK_FOREVER};
	struct rusage before, after;
	struct db_txn txn;
	int64_t ns;

	forget_cache(b);
	getrusage(RUSAGE_SELF, &before);
	ns = clock_monotonic_ns();
	must(db_begin_read(b->db, &txn), "begin");
	must(audit_search(&txn, &search), "search");
	db_abort(&txn);
	ns = clock_monotonic_ns() - ns;
	getrusage(RUSAGE_SELF, &after);
	printf("  %-10s %4u found, %4ld pages read, %5.1f ms\n", what, found,
	       (after.ru_inblock - before.ru_inblock) / 8, (double)ns / 1e6);
}

static void measure(struct bench *b, uint64_t entries)
{
	static char denial[] = "DENIED", *const outcomes[] = {denial};
	const struct audit_filter all = {.from_ms = INT64_MIN, .before_ms = INT64_MAX};
	const uint64_t added = entries - b->entries;
	struct audit_filter person = all, denied = all, minute = all;

	fill(b, entries);
	measure_index(b, added);
	memcpy(person.pseudonyms[0], b->person, sizeof(b->person));
	denied.outcomes = outcomes;
	person.n_pseudonyms = denied.n_outcomes = 1;
	minute.from_ms = (int64_t)b->period * ENTRY_MS;
	minute.before_ms = minute.from_ms + 60000;
	measure_query(b, "a person", &person);
	measure_query(b, "denials", &denied);
	measure_query(b, "a minute", &minute);
}

static int fill_part(struct bench *b, uint64_t entries, char *const *words)
{
	must(bytes_from_hex(words[0], b->person, sizeof(b->person)), "PSEUDONYM");
	b->part = strtoull(words[1], NULL, 10);
	b->parts = strtoull(words[2], NULL, 10) ?: 1;
	b->period = entries / CROSSINGS;
	b->now_s = clock_wall_ms() / 1000 + 1;
	open_store(b);
	fill(b, entries);
	measure_index(b, entries / b->parts);
	db_close(b->db);
	return 0;
}

int main(int argc, char **argv)
{
	const uint64_t n = argc > 2 ? strtoull(argv[2], NULL, 10) : 1000000;
	struct bench b = {.period = n / 10 / CROSSINGS, .parts = 1};

	if (argc < 2 || !b.period) {
		fprintf(stderr, "usage: audit_search DIR [ENTRIES], with 200 entries or more\n");
		return 64;
	}
	b.dir = argv[1];
	if (argc == 6)
		return fill_part(&b, n, argv + 3);
	pseudonym_of(0, b.person);
	must(mkdir(b.dir, 0700) ? BM_EIO : 0, b.dir);
	open_store(&b);
	measure(&b, n / 10);
	measure(&b, n);
	db_close(b.db);
	return 0;
}
