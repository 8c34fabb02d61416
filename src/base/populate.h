/* Memory that is about to be written. Thread: any. Errors: none. */
#ifndef BASE_POPULATE_H
#define BASE_POPULATE_H

#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

/* One call is faster than a fault for each page. If the kernel lacks it, the faults come. */
static inline void populate_pages(uint8_t *from, size_t len)
{
	const size_t before = (uintptr_t)from % (size_t)getpagesize();

	(void)madvise(from - before, before + len, MADV_POPULATE_WRITE);
}

#endif
