/* A dump, as --load reads it into an empty store. What is taken whole makes a sound store. */
#include "filled.h"

#include "store/dump/dump.h"

static struct fuzz_file file;
static struct test_store empty;

static void remove_empty(void)
{
	test_store_deinit(&empty);
}

static void renew(void)
{
	char path[128];

	test_store_close(&empty);
	test_store_path(&empty, "store/data.mdb", path);
	REQUIRE(!unlink(path));
	test_store_open(&empty, 16 << 20);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	REQUIRE(!score_init(NULL));
	fuzz_file_open(&file);
	test_store_init(&empty, 16 << 20);
	atexit(remove_empty);
	return 0;
}

/* The store stays as it is until something was committed to it; without a gallery nothing is. */
static bool is_empty(void)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	size_t n;

	REQUIRE(!gallery_snapshot_open(empty.store, &snapshot));
	REQUIRE(!gallery_list(snapshot, "", &info, 1, &n));
	gallery_snapshot_close(snapshot);
	return !n;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct dump_counts counts;

	fuzz_file_set(&file, data, size);
	REQUIRE(lseek(file.fd, 0, SEEK_SET) == 0);
	if (!dump_load(empty.store, empty.db, 1000, 1000, file.fd, &counts)) {
		test_check(&empty, 0);
		renew();
	} else if (counts.galleries && !is_empty()) {
		renew();
	}
	return 0;
}
