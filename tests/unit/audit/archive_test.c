/* Archives: every byte is covered, and a search reads a few blocks. */
#include "store/audit/archive.h"

#include "log.h"

static void pseudonym_of(unsigned person, uint8_t out[KEYS_PSEUDONYM_LEN])
{
	assert_int_equal(audit_hash((struct bytes){(const uint8_t *)&person, sizeof(person)}, out),
			 0);
}

/* Person 0 has every `often`-th entry, and everybody else has one. Entries after the head are
 * dropped. */
static void write_archive(struct test_log *t, unsigned n, unsigned often)
{
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	struct audit_archiver *archiver;
	struct audit_receipt receipt;
	FILE *file = fopen(t->path, "wbe");
	struct bytes packed;
	struct db_txn txn;

	assert_non_null(file);
	assert_int_equal(db_begin_write(t->db, &txn), 0);
	entry.subject = (ProtobufCBinaryData){sizeof(pseudonym), pseudonym};
	for (unsigned i = 1; i <= n + 1; i++) {
		pseudonym_of(i % often && i <= n ? i : 0, pseudonym);
		assert_int_equal(audit_append(&txn, &entry, &receipt), 0);
		if (i % 100 == 0 || i == n)
			assert_int_equal(audit_checkpoint(&txn, t->keys, i, &receipt), 0);
	}
	assert_int_equal(audit_archiver_open(file, 1, &archiver), 0);
	for (uint64_t at = 1; audit_get(&txn, at, &packed); at++)
		assert_int_equal(audit_archiver_add(archiver, packed), 0);
	assert_int_equal(audit_archiver_finish(archiver), 0);
	audit_archiver_close(archiver);
	assert_int_equal(fclose(file), 0);
	db_abort(&txn);
}

static int count(void *ctx, struct bytes entry)
{
	(void)entry;
	++*(int *)ctx;
	return 0;
}

/* The number of a person's entries, or an error. */
static int find(struct test_log *t, unsigned person)
{
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	int found = 0;
	struct audit_finder finder = {.trust = &t->trust,
				      .pseudonyms = (const uint8_t(*)[KEYS_PSEUDONYM_LEN])pseudonym,
				      .n_pseudonyms = 1,
				      .take = count,
				      .ctx = &found};
	int error;

	pseudonym_of(person, pseudonym);
	error = audit_archive_find(t->path, &finder);
	return error ? error : found;
}

static void test_every_byte_is_covered(void **state)
{
	struct test_log *t = *state;
	struct audit_verdict verdict;
	uint8_t *data;
	size_t len;

	write_archive(t, 2, 2);
	assert_int_equal(audit_archive_verify(t->path, &t->trust, NULL, &verdict), 0);
	assert_int_equal(verdict.chain.head.sequence, 3);
	assert_int_equal(file_read(t->path, 1 << 20, &data, &len), 0);
	/* The last round adds the NUL that file_read puts after the bytes. */
	for (size_t at = 0; at <= len; at += at > 600 && at + 200 < len ? 97 : 1) {
		int found;

		data[at] ^= 1;
		assert_int_equal(file_replace(t->path, data, at < len ? len : len + 1, 0600), 0);
		data[at] ^= 1;
		assert_int_equal(audit_archive_verify(t->path, &t->trust, NULL, &verdict),
				 BM_EAUDIT);
		found = find(t, 0);
		assert_true(found == 1 || found == BM_EAUDIT);
		assert_int_equal(file_replace(t->path, data, at < len ? at : 0, 0600), 0);
		assert_int_equal(audit_archive_verify(t->path, &t->trust, NULL, &verdict),
				 BM_EAUDIT);
	}
	free(data);
}

static void test_everybody_is_found(void **state)
{
	struct test_log *t = *state;

	/* The rows of person 0 span several blocks. */
	write_archive(t, 1200, 2);
	assert_int_equal(find(t, 0), 600);
	for (unsigned person = 1; person <= 1200; person += 7)
		assert_int_equal(find(t, person), person % 2);
}

static uint64_t bytes_read(void)
{
	FILE *file = fopen("/proc/self/io", "re");
	unsigned long long n = 0;

	assert_non_null(file);
	assert_int_equal(fscanf(file, "rchar: %llu", &n), 1);
	fclose(file);
	return n;
}

static void test_a_search_reads_little_more_of_ten_times_the_entries(void **state)
{
	uint64_t read[2];

	for (unsigned i = 0, n = 2000; i < 2; i++, n *= 10) {
		write_archive(*state, n, n + 1);
		read[i] = bytes_read();
		assert_int_equal(find(*state, 150), 1);
		read[i] = bytes_read() - read[i];
	}
	assert_in_range(read[1], 1, 2 * read[0]);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, test_log_setup, test_log_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_every_byte_is_covered),
		TEST(test_everybody_is_found),
		TEST(test_a_search_reads_little_more_of_ten_times_the_entries),
	};

	return cmocka_run_group_tests_name("archive", tests, NULL, NULL);
}
