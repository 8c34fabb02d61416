/*
 * Linked into the daemon, this makes its segments and the stretches of its audit log tiny, and adds
 * to its wall clock the milliseconds that the test keeps in the file SEEDED_CLOCK.
 * If the file SEEDED_FORMER exists, the next start removes it and finds a store of version 11,
 * which it converts slowly.
 */
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/clock.h"
#include "planes.h"
#include "store/audit/index.h"
#include "store/gallery/convert.h"

#define TINY_ROWS 3

#define WRAP(name) __typeof__(name) __real_##name, __wrap_##name
WRAP(audit_index_step);
WRAP(clock_wall_ms);
WRAP(gallery_store_open);
WRAP(convert_step);

static _Atomic int64_t *shift_ms;

__attribute__((constructor)) static void tiny_map_clock(void)
{
	const char *path = getenv("SEEDED_CLOCK");
	const int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;

	shift_ms = mmap(NULL, sizeof(*shift_ms), PROT_READ, MAP_SHARED, fd, 0);
	if (shift_ms == MAP_FAILED || close(fd))
		abort();
}

int64_t __wrap_clock_wall_ms(void)
{
	return __real_clock_wall_ms() + atomic_load(shift_ms);
}

int __wrap_audit_index_step(struct db_txn *txn, bool *changed)
{
	static const struct audit_index_shape shape = {.stretch = 16, .parts = 3, .step = 64};
	const int error = audit_index_begin(txn, &shape);

	return error ? error : __real_audit_index_step(txn, changed);
}

/* So the steps of a game meet both layouts. */
int __wrap_convert_step(struct gallery_store *store, struct db_txn *txn,
			struct gallery_record *gallery, bool *did)
{
	static unsigned calls;

	*did = false;
	return ++calls % 7 ? 0 : __real_convert_step(store, txn, gallery, did);
}

static void tiny_make_former(struct db *db)
{
	const char *path = getenv("SEEDED_FORMER");
	struct db_txn txn;

	if (!path || db_is_read_only(db) || unlink(path))
		return;
	if (db_begin_write(db, &txn))
		abort();
	former_store(&txn);
	if (db_commit(&txn))
		abort();
}

int __wrap_gallery_store_open(struct db *db, const struct keys *keys, const struct pack *pack,
			      struct gallery_store **out)
{
	int error;

	tiny_make_former(db);
	error = __real_gallery_store_open(db, keys, pack, out);
	if (!error)
		gallery_store_set_segment_rows(*out, TINY_ROWS);
	return error;
}
