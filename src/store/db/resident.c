/* Which pages of the map are in memory, and hints to read them. */
#include <errno.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/log.h"
#include "env.h"

/* Linux cuts a hint to the size of the disk's requests or of its readahead, which may be so small.
 */
#define PREFETCH_BYTES ((size_t)128 << 10)
/* Values with at most this many bytes between them are read from disk together. */
#define PREFETCH_GAP ((size_t)8 << 10)

/* The pages that bytes in the map are on. */
static struct bytes pages_of(struct bytes part)
{
	size_t page = (size_t)sysconf(_SC_PAGESIZE);
	size_t before = (uintptr_t)part.data % page;

	return (struct bytes){part.data - before, (before + part.len + page - 1) / page * page};
}

bool db_is_resident(struct bytes part)
{
	struct bytes pages = pages_of(part);
	size_t page = (size_t)sysconf(_SC_PAGESIZE), step = 1024;
	unsigned char there[1024];

	for (size_t at = 0; at < pages.len; at += step * page) {
		size_t len = pages.len - at < step * page ? pages.len - at : step * page;

		if (mincore((void *)(uintptr_t)(pages.data + at), len, there))
			return true;
		for (size_t i = 0; i < len / page; i++) {
			if (!(there[i] & 1))
				return false;
		}
	}
	return true;
}

int resident_prefetch(struct bytes part)
{
	const struct bytes pages = pages_of(part);

	for (size_t at = 0; at < pages.len; at += PREFETCH_BYTES) {
		if (madvise((void *)(uintptr_t)(pages.data + at),
			    MIN(pages.len - at, PREFETCH_BYTES), MADV_WILLNEED))
			return errno;
	}
	return 0;
}

void db_prefetch(struct bytes part)
{
	const int rc = resident_prefetch(part);

	/* Where the hint is refused the bytes are read when they are looked at. */
	if (rc)
		log_debug("prefetch_failed", "error=%s", strerror(rc));
}

bool db_fetch_end(struct db_fetch *fetch)
{
	if (fetch->run.len && !db_is_resident(fetch->run)) {
		db_prefetch(fetch->run);
		fetch->was_cold = true;
	}
	return fetch->was_cold;
}

void resident_add(struct db_fetch *fetch, struct bytes part)
{
	const uintptr_t gap = (uintptr_t)part.data - ((uintptr_t)fetch->run.data + fetch->run.len);

	if (fetch->run.len && gap <= PREFETCH_GAP) {
		fetch->run.len += gap + part.len;
	} else {
		(void)db_fetch_end(fetch);
		fetch->run = part;
	}
}
