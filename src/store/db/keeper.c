#include "keeper.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <semaphore.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/log.h"

/* LMDB's table of free pages: transaction -> count, page numbers. */
#define FREE_TABLE 0
#define PAGE_HEAD  16
#define STEP_NS    2000000
/* The map spills to the file in parts. Each part is a mapping, and Linux allows 65,530 of them. */
#define MOST_PARTS       8192
#define LEAST_PART_PAGES 256
#define MEMORY_SHARE     32
#define LEAST_MEMORY     ((size_t)4 << 20)
/* The file leaves twice the store's reserve free on the disk. */
#define MOST_LEFT  ((uint64_t)2 << 30)
#define STACK_SIZE (128 << 10)

/* ThreadSanitizer takes every new process for a copy of this one. */
#if defined(__SANITIZE_THREAD__)
#define KEEPER_MAY_CLONE false
#elif defined(__has_feature)
#define KEEPER_MAY_CLONE (!__has_feature(thread_sanitizer))
#else
#define KEEPER_MAY_CLONE true
#endif

struct keeper {
	/* Two read transactions of the live store take turns; one is always open. */
	MDB_txn *pins[2];
	MDB_cursor *cursor;
	unsigned open;
	size_t done; /* the pages that were freed up to this transaction are safe */

	uint8_t *map;
	size_t page_size, pages, part_pages;
	uint8_t *is_safe; /* a bit for each page: it was copied, or the state does not use it */
	uint32_t copies[MOST_PARTS]; /* pages in memory, by part */
	size_t all_copies, most_copies;
	int spill_fd;

	pthread_t thread;
	bool has_thread, wants_process;
	pid_t parent;
	sem_t started;
	atomic_bool stop;
	int failure;
};

/* Returns whether the page was safe before. */
static bool keeper_mark(struct keeper *k, size_t page)
{
	const uint8_t bit = (uint8_t)(1u << page % 8);
	const bool was_safe = k->is_safe[page / 8] & bit;

	k->is_safe[page / 8] |= bit;
	return was_safe;
}

static bool keeper_has_disk(const struct keeper *k, size_t len)
{
	struct statvfs fs;
	uint64_t left;

	if (fstatvfs(k->spill_fd, &fs))
		return false;
	left = (uint64_t)fs.f_blocks * fs.f_frsize / 4;
	return (uint64_t)fs.f_bavail * fs.f_frsize > len + (left < MOST_LEFT ? left : MOST_LEFT);
}

/* Moves the part with the most copies to the file. Readers see the same bytes throughout. */
static int keeper_spill(struct keeper *k)
{
	size_t part = 0, first, pages, at, len;

	for (size_t i = 1; i < MOST_PARTS; i++)
		part = k->copies[i] > k->copies[part] ? i : part;
	first = part * k->part_pages;
	pages = k->pages - first < k->part_pages ? k->pages - first : k->part_pages;
	at = first * k->page_size;
	len = pages * k->page_size;
	if (!keeper_has_disk(k, len))
		return ENOSPC;
	(void)resident_prefetch((struct bytes){k->map + at, len});
	if (pwrite(k->spill_fd, k->map + at, len, (off_t)at) != (ssize_t)len)
		return EIO;
	/* Sanitizers would take the C library's mmap for a write beside the readers. */
	if (syscall(SYS_mmap, k->map + at, len, PROT_READ, MAP_SHARED | MAP_FIXED, k->spill_fd,
		    at) == -1)
		return errno;
	(void)madvise(k->map + at, len, MADV_RANDOM);
	for (size_t i = 0; i < pages; i++)
		(void)keeper_mark(k, first + i);
	k->all_copies -= k->copies[part];
	k->copies[part] = 0;
	return 0;
}

/* The kernel copies a page of a private map when it is made writable. */
static int keeper_copy(struct keeper *k, size_t page)
{
	uint8_t *at = k->map + page * k->page_size;
	const size_t before = (uintptr_t)at % (size_t)getpagesize();

	if (madvise(at - before, before + k->page_size, MADV_POPULATE_WRITE))
		return errno;
	k->copies[page / k->part_pages]++;
	return ++k->all_copies > k->most_copies ? keeper_spill(k) : 0;
}

/* Protects the pages that were freed by transaction `first` or a later one. */
static int keeper_secure(struct keeper *k, MDB_cursor *cursor, size_t first, bool copy)
{
	MDB_val key = {sizeof(first), &first}, list;
	int rc = mdb_cursor_get(cursor, &key, &list, MDB_SET_RANGE);

	while (!rc) {
		const uint8_t *numbers = list.mv_data;
		size_t n, page;

		memcpy(&n, numbers, sizeof(n));
		if (n >= list.mv_size / sizeof(n))
			return MDB_CORRUPTED;
		for (size_t i = 1; !rc && i <= n; i++) {
			memcpy(&page, numbers + i * sizeof(page), sizeof(page));
			if (page < k->pages && !keeper_mark(k, page) && copy)
				rc = keeper_copy(k, page);
		}
		if (!rc)
			rc = mdb_cursor_get(cursor, &key, &list, MDB_NEXT);
	}
	return rc == MDB_NOTFOUND ? 0 : rc;
}

/* It allocates nothing and takes no lock: the threads that could hold one may be stopped. */
static int keeper_step(struct keeper *k)
{
	MDB_txn *next = k->pins[!k->open];
	int rc = mdb_txn_renew(next);

	if (rc)
		return rc;
	if (mdb_txn_id(next) > k->done) {
		rc = mdb_cursor_renew(next, k->cursor);
		if (!rc)
			rc = keeper_secure(k, k->cursor, k->done + 1, true);
	}
	if (!rc && mdb_txn_id(next) >= k->done) {
		k->done = mdb_txn_id(next);
		k->open = !k->open;
	}
	mdb_txn_reset(k->pins[!k->open]);
	return rc;
}

static void keeper_follow(struct keeper *k)
{
	sem_post(&k->started);
	while (!atomic_load(&k->stop) && !(k->failure = keeper_step(k)))
		(void)nanosleep(&(struct timespec){0, STEP_NS}, NULL);
}

/* The process ends with its parent, and keeps none of its files or locks. */
static int keeper_process(void *arg)
{
	struct keeper *k = arg;

	if (prctl(PR_SET_PDEATHSIG, SIGKILL) || getppid() != k->parent)
		return 0;
	(void)setsid();
	if (k->spill_fd > 0)
		(void)close_range(0, (unsigned)k->spill_fd - 1, 0);
	(void)close_range((unsigned)(k->spill_fd + 1), ~0u, 0);
	keeper_follow(k);
	return 0;
}

/*
 * Ctrl-Z and SIGSTOP stop all threads of a program, while the daemon writes on. So the keeper of a
 * program beside the daemon is a process that shares its memory. It borrows the stack and the
 * thread-local storage of this thread, which only waits for it.
 */
static void keeper_follow_in_process(struct keeper *k)
{
	_Alignas(64) uint8_t stack[STACK_SIZE];
	const pid_t pid = clone(keeper_process, stack + sizeof(stack), CLONE_VM, k);

	if (pid > 0)
		(void)TEMP_FAILURE_RETRY(waitpid(pid, NULL, (int)__WALL));
	else
		keeper_follow(k);
}

static void *keeper_run(void *arg)
{
	struct keeper *k = arg;

	pthread_setname_np(pthread_self(), "keeper");
	if (k->wants_process)
		keeper_follow_in_process(k);
	else
		keeper_follow(k);
	sem_post(&k->started); /* The process may have ended before it began to follow. */
	if (k->failure)
		log_warning("snapshot_holds_pages", "error=%s", mdb_strerror(k->failure));
	return NULL;
}

/* Waits for the keeper, because a stopped program could not start its process any more. */
static int keeper_start(struct keeper *k)
{
	sigset_t all, before;
	int rc;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	rc = pthread_create(&k->thread, NULL, keeper_run, k);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	k->has_thread = !rc;
	if (rc)
		return ENOMEM;
	return TEMP_FAILURE_RETRY(sem_wait(&k->started)) ? errno : 0;
}

/* Begins the frozen transaction at the commit that the open pin holds. */
static int keeper_pin(struct keeper *k, MDB_env *live, MDB_env *view, MDB_txn **frozen)
{
	int rc = mdb_txn_begin(live, NULL, MDB_RDONLY, &k->pins[1]);

	if (!rc)
		rc = mdb_cursor_open(k->pins[1], FREE_TABLE, &k->cursor);
	if (!rc) {
		mdb_txn_reset(k->pins[1]);
		rc = mdb_txn_begin(live, NULL, MDB_RDONLY, &k->pins[0]);
	}
	if (!rc)
		rc = mdb_txn_begin(view, NULL, MDB_RDONLY, frozen);
	/* The view knows a commit while it is still being synced, or after its writer was killed.
	 */
	for (int i = 0; !rc && i < 100 && mdb_txn_id(*frozen) != mdb_txn_id(k->pins[0]); i++) {
		(void)nanosleep(&(struct timespec){0, STEP_NS}, NULL);
		mdb_txn_reset(*frozen);
		mdb_txn_reset(k->pins[0]);
		rc = mdb_txn_renew(k->pins[0]);
		if (!rc)
			rc = mdb_txn_renew(*frozen);
	}
	if (!rc)
		k->done = mdb_txn_id(*frozen);
	return rc;
}

/* Compares bytes of the map with the file. A damaged number would lead out of the map. */
static bool keeper_is_at(int fd, size_t offset, const MDB_val *name)
{
	uint8_t stored[512];

	return name->mv_size <= sizeof(stored) &&
	       pread(fd, stored, name->mv_size, (off_t)offset) == (ssize_t)name->mv_size &&
	       !memcmp(stored, name->mv_data, name->mv_size);
}

/*
 * Each page begins with its own number. The map is aligned to the kernel's pages, which may be
 * smaller than those of a file from another machine.
 */
static int keeper_find_page(struct keeper *k, int fd, const MDB_val *name)
{
	const size_t kernel = (size_t)getpagesize(),
		     step = kernel < k->page_size ? kernel : k->page_size;

	for (size_t into = (uintptr_t)name->mv_data % step; into < k->page_size; into += step) {
		uint8_t *page = (uint8_t *)name->mv_data - into;
		size_t number;

		memcpy(&number, page, sizeof(number));
		if (number < k->pages &&
		    keeper_is_at(fd, number * k->page_size, &(MDB_val){PAGE_HEAD, page}) &&
		    keeper_is_at(fd, number * k->page_size + into, name)) {
			k->map = page - number * k->page_size;
			return 0;
		}
	}
	return MDB_CORRUPTED;
}

/* LMDB does not say where its map is. */
static int keeper_find_map(struct keeper *k, int fd, MDB_txn *frozen)
{
	MDB_cursor *cursor;
	MDB_val name, table;
	MDB_dbi tables;
	int rc = mdb_dbi_open(frozen, NULL, 0, &tables);

	if (!rc)
		rc = mdb_cursor_open(frozen, tables, &cursor);
	if (rc)
		return rc;
	rc = mdb_cursor_get(cursor, &name, &table, MDB_FIRST);
	mdb_cursor_close(cursor);
	return rc ? rc : keeper_find_page(k, fd, &name);
}

/* Replaces LMDB's shared map by a private one of the same file. */
static int keeper_remap(struct keeper *k, MDB_env *view, MDB_txn *frozen)
{
	MDB_envinfo info;
	struct stat file;
	MDB_stat stat;
	int fd, rc = mdb_env_get_fd(view, &fd);

	if (!rc)
		rc = mdb_env_info(view, &info);
	if (!rc)
		rc = mdb_env_stat(view, &stat);
	if (!rc && fstat(fd, &file))
		rc = errno;
	if (rc)
		return rc;
	k->page_size = stat.ms_psize;
	k->pages = (size_t)file.st_size / k->page_size;
	if (k->pages > info.me_mapsize / k->page_size)
		k->pages = info.me_mapsize / k->page_size;
	rc = keeper_find_map(k, fd, frozen);
	if (rc)
		return rc;
	if (mmap(k->map, k->pages * k->page_size, PROT_READ | PROT_WRITE,
		 MAP_PRIVATE | MAP_FIXED | MAP_NORESERVE, fd, 0) == MAP_FAILED)
		return errno;
	return madvise(k->map, k->pages * k->page_size, MADV_RANDOM) ? errno : 0;
}

/* Pages that are free in the frozen state never need a copy. */
static int keeper_plan(struct keeper *k, MDB_txn *frozen)
{
	const size_t share = k->pages / MEMORY_SHARE, least = LEAST_MEMORY / k->page_size;
	MDB_cursor *cursor;
	int rc;

	k->most_copies = share > least ? share : least;
	k->part_pages = (k->pages / MOST_PARTS / LEAST_PART_PAGES + 1) * LEAST_PART_PAGES;
	k->is_safe = calloc(k->pages / 8 + 1, 1);
	rc = k->is_safe ? mdb_cursor_open(frozen, FREE_TABLE, &cursor) : ENOMEM;
	if (rc)
		return rc;
	/* A damaged free list does not keep the records from being read. */
	(void)keeper_secure(k, cursor, 0, false);
	mdb_cursor_close(cursor);
	return 0;
}

int keeper_open(struct db *live, MDB_env *view, MDB_txn **frozen, struct keeper **out)
{
	struct keeper *k = calloc(1, sizeof(*k));
	int rc;

	*out = k;
	if (!k)
		return ENOMEM;
	atomic_init(&k->stop, false);
	sem_init(&k->started, 0, 0);
	k->parent = getpid();
	k->wants_process = KEEPER_MAY_CLONE && live->lock_fd < 0;
	k->spill_fd = openat(live->dir_fd, ".", O_TMPFILE | O_RDWR | O_EXCL | O_CLOEXEC, 0600);
	rc = keeper_pin(k, live->env, view, frozen);
	if (!rc)
		rc = keeper_remap(k, view, *frozen);
	/* A store without tables has nothing to keep. */
	if (rc == MDB_NOTFOUND)
		return 0;
	if (!rc)
		rc = keeper_plan(k, *frozen);
	return rc ? rc : keeper_start(k);
}

void keeper_close(struct keeper *k)
{
	if (!k)
		return;
	atomic_store(&k->stop, true);
	if (k->has_thread)
		pthread_join(k->thread, NULL);
	if (k->cursor)
		mdb_cursor_close(k->cursor);
	for (size_t i = 0; i < 2; i++) {
		if (k->pins[i])
			mdb_txn_abort(k->pins[i]);
	}
	if (k->spill_fd >= 0)
		close(k->spill_fd);
	sem_destroy(&k->started);
	free(k->is_safe);
	free(k);
}
