/* An export or an archive of the audit log, which whoever had it in hands may have changed. */
#include "fuzz.h"
#include "store/audit/archive.h"

static struct fuzz_file file;

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	fuzz_file_open(&file);
	return 0;
}

/* The entries one by one, as the command line prints them. */
static void read_entries(void)
{
	struct audit_export *x;
	struct bytes entry;
	struct arena arena;
	struct audit_facts facts;
	struct audit_chain chain = {.next = 1};
	const Biomatch__V1__AuditEntry *unpacked;

	if (audit_export_open(file.path, &x))
		return;
	arena_init(&arena, 1 << 24);
	while (!audit_export_next(x, &entry) && entry.data) {
		REQUIRE(entry.len && entry.len <= AUDIT_ENTRY_MAX);
		REQUIRE(audit_read_facts(entry, &facts) || facts.operation.len < entry.len);
		if (audit_chain_take(&chain, entry, &arena, &unpacked))
			REQUIRE(chain.fault);
		arena_reset(&arena);
	}
	arena_deinit(&arena);
	audit_export_close(x);
}

static int refuse_entry(void *ctx, struct bytes entry)
{
	(void)ctx;
	REQUIRE(!entry.len);
	return 0;
}

/* No entry is found, as none is signed with the trusted key. The corpus has this pseudonym. */
static void read_archive(const struct audit_trust *trust)
{
	static const uint8_t pseudonyms[1][KEYS_PSEUDONYM_LEN] = {{1, 2, 3}};
	struct audit_finder finder = {
		.trust = trust, .pseudonyms = pseudonyms, .n_pseudonyms = 1, .take = refuse_entry};
	struct audit_verdict verdict;
	int error = audit_archive_find(file.path, &finder);

	REQUIRE(!error || (error == BM_EAUDIT && finder.chain.fault));
	error = audit_archive_verify(file.path, trust, NULL, &verdict);
	REQUIRE(error == BM_EAUDIT && verdict.chain.fault);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const uint8_t keys[1][AUDIT_KEY_LEN] = {{1}};
	const struct audit_trust trust = {keys, 1};
	struct audit_verdict verdict;
	int error;

	fuzz_file_set(&file, data, size);
	read_entries();
	read_archive(&trust);
	error = audit_export_verify(file.path, &trust, 1, NULL, &verdict);
	/* Nobody has signed it with that key. */
	REQUIRE(error == BM_EAUDIT && verdict.chain.fault);
	return 0;
}
