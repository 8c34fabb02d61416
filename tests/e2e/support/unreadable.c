/*
 * Preloaded into a program, it plays a disk with bad sectors. If the file data.mdb.unreadable holds
 * "OFFSET LENGTH", these whole pages of the data.mdb beside it cannot be read: pread fails with
 * EIO, and a map raises SIGBUS. A running program meets the error within about 50 ms.
 *
 * Unlike a real sector, the range is not healed by a write, so choose pages that stay in use. A map
 * keeps its first range until the program maps the file again.
 */
#undef _FORTIFY_SOURCE /* It would define pread. */
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#define MAPS    16
#define POLL_US 50000
#define SUFFIX  ".unreadable"

#define REAL(name) ((__typeof__(&(name)))dlsym(RTLD_NEXT, #name))

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_once_t watching = PTHREAD_ONCE_INIT;
/* The maps that are still intact. */
static struct map {
	char *start;
	size_t len;
	char order[PATH_MAX];
} maps[MAPS];

/* Returns false unless the descriptor is that of a store. */
static bool name_order(int fd, char order[PATH_MAX])
{
	char link[32];
	ssize_t len;

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	len = readlink(link, order, PATH_MAX - sizeof(SUFFIX));
	if (len < 0)
		return false;
	memcpy(order + len, SUFFIX, sizeof(SUFFIX));
	return strstr(order, "/data.mdb" SUFFIX);
}

static bool read_order(const char *order, size_t *at, size_t *len)
{
	FILE *file = fopen(order, "re");
	const bool is_read = file && fscanf(file, "%zu %zu", at, len) == 2;

	if (file)
		fclose(file);
	return is_read;
}

/* Pages beyond the end of a file raise SIGBUS, too. The caller holds the lock. */
static void spoil_maps(void)
{
	for (struct map *map = maps; map < maps + MAPS; map++) {
		size_t at, len;
		int empty;

		if (!map->start || !read_order(map->order, &at, &len) || at + len > map->len)
			continue;
		empty = memfd_create("unreadable", MFD_CLOEXEC);
		syscall(SYS_mmap, map->start + at, len, PROT_READ, MAP_SHARED | MAP_FIXED, empty,
			0L);
		close(empty);
		map->start = NULL;
	}
}

static void *watch(void *unused)
{
	for (;;) {
		usleep(POLL_US);
		pthread_mutex_lock(&lock);
		spoil_maps();
		pthread_mutex_unlock(&lock);
	}
	return unused;
}

static void begin_to_watch(void)
{
	sigset_t all, before;
	pthread_t thread;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	if (!pthread_create(&thread, NULL, watch, NULL))
		pthread_detach(thread);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
}

static void replace_map(const void *start, const struct map *with)
{
	size_t i = 0;

	pthread_mutex_lock(&lock);
	while (i < MAPS && maps[i].start != start)
		i++;
	if (i < MAPS) {
		maps[i] = *with;
		spoil_maps();
	}
	pthread_mutex_unlock(&lock);
}

void *mmap(void *to, size_t len, int access, int flags, int fd, off_t at)
{
	struct map map = {.start = REAL(mmap)(to, len, access, flags, fd, at), .len = len};

	if (map.start != MAP_FAILED && fd >= 0 && !at && name_order(fd, map.order)) {
		replace_map(NULL, &map);
		pthread_once(&watching, begin_to_watch);
	}
	return map.start;
}

int munmap(void *start, size_t len)
{
	replace_map(start, &(struct map){0});
	return REAL(munmap)(start, len);
}

ssize_t pread(int fd, void *to, size_t len, off_t at)
{
	const size_t from = (size_t)at;
	char order[PATH_MAX];
	size_t bad, bad_len;

	if (!name_order(fd, order) || !read_order(order, &bad, &bad_len) || from + len <= bad ||
	    from >= bad + bad_len)
		return REAL(pread)(fd, to, len, at);
	if (from < bad)
		return REAL(pread)(fd, to, bad - from, at);
	errno = EIO;
	return -1;
}
