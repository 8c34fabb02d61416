#include "space.h"

#include <stdint.h>
#include <sys/mman.h>

#define SPACE_PIECE ((size_t)2 << 20)
#define SPACE_ALIGN 64

static size_t space_round(size_t n, size_t to)
{
	return (n + to - 1) / to * to;
}

int nn_space_open(struct nn_space *space, size_t len)
{
	size_t mapped_len = len + SPACE_PIECE;
	void *mapped = mmap(NULL, mapped_len, PROT_READ | PROT_WRITE,
			    MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	size_t before;

	if (mapped == MAP_FAILED)
		return BM_ENOMEM;
	before = space_round((uintptr_t)mapped, SPACE_PIECE) - (uintptr_t)mapped;
	*space = (struct nn_space){mapped, mapped_len, (char *)mapped + before, len, 0};
	/* A matter of time alone. */
	(void)madvise(space->start, len, MADV_HUGEPAGE);
	return 0;
}

void *nn_alloc(struct nn_space *space, size_t size)
{
	char *p = space->start + space->used;

	if (size > space->len - space->used)
		return NULL;
	space->used += space_round(size, SPACE_ALIGN);
	if (space->used > space->len)
		space->used = space->len;
	return p;
}

int nn_space_seal(struct nn_space *space)
{
	size_t kept = (size_t)(space->start - (char *)space->mapped) +
		      space_round(space->used, SPACE_PIECE);

	if (kept < space->mapped_len) {
		if (munmap((char *)space->mapped + kept, space->mapped_len - kept))
			return BM_ENOMEM;
		space->mapped_len = kept;
	}
	space->len = space->used;
	return mprotect(space->mapped, space->mapped_len, PROT_READ) ? BM_ENOMEM : 0;
}

void nn_space_close(struct nn_space *space)
{
	if (space->mapped)
		munmap(space->mapped, space->mapped_len);
	*space = (struct nn_space){0};
}
