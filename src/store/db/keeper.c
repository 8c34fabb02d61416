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
#include "free_list.h"
#include "internals.h"

#define STEP_NS 2000000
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

/* Pages that are free in the kept state never need a copy. */
static int keeper_secure(void *ctx, const struct free_entry *entry)
{
	struct keeper *k = ctx;
	int rc = 0;

	for (size_t i = 0; !rc && i < entry->n; i++) {
		const size_t page = free_entry_page(entry, i);

		if (page < k->pages && !keeper_mark(k, page) && entry->txn > k->done)
			rc = keeper_copy(k, page);
	}
	return rc;
}

/* It allocates nothing and takes no lock: the threads that could hold one may be stopped. */
static int keeper_step(struct keeper *k)
{
	MDB_txn *next = k->pins[!k->open];
	int rc = mdb_txn_renew(next);

	if (rc)
		return rc;
	if (mdb_txn_id(next) > k->done) {
		struct forest state = internals_forest(next);

		/* The keeper's process has no descriptor to measure the file with. */
		state.in_file = state.end;
		rc = free_list_each(&state, k->done + 1, FREE_NEWEST_FIRST, keeper_secure, k);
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
	fault_enter(TREE_FREE);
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

static int keeper_pin(struct keeper *k, MDB_env *live)
{
	int rc = mdb_txn_begin(live, NULL, MDB_RDONLY, &k->pins[1]);

	if (rc)
		return rc;
	mdb_txn_reset(k->pins[1]);
	rc = mdb_txn_begin(live, NULL, MDB_RDONLY, &k->pins[0]);
	if (!rc)
		k->done = mdb_txn_id(k->pins[0]);
	return rc;
}

/* The state gets no descriptor, since its map does not grow with the file. */
static int keeper_map(struct keeper *k, struct forest *state)
{
	const struct forest live = internals_forest(k->pins[0]);
	struct stat file;

	if (fstat(live.fd, &file))
		return errno;
	k->page_size = live.page_size;
	k->pages = (size_t)file.st_size / k->page_size;
	k->map = mmap(NULL, k->pages * k->page_size, PROT_READ | PROT_WRITE,
		      MAP_PRIVATE | MAP_NORESERVE, live.fd, 0);
	if (k->map == MAP_FAILED)
		return errno;
	*state = live;
	state->map = k->map;
	state->in_file = k->pages;
	state->fd = -1;
	return madvise(k->map, k->pages * k->page_size, MADV_RANDOM) ? errno : 0;
}

static int keeper_plan(struct keeper *k, const struct forest *state)
{
	const size_t share = k->pages / MEMORY_SHARE, least = LEAST_MEMORY / k->page_size;
	int rc;

	k->most_copies = share > least ? share : least;
	k->part_pages = (k->pages / MOST_PARTS / LEAST_PART_PAGES + 1) * LEAST_PART_PAGES;
	k->is_safe = calloc(k->pages / 8 + 1, 1);
	if (!k->is_safe)
		return ENOMEM;
	rc = free_list_each(state, 0, FREE_OLDEST_FIRST, keeper_secure, k);
	/* A damaged free list does not keep the records from being read. */
	return rc == MDB_CORRUPTED ? 0 : rc;
}

int keeper_open(struct db *snapshot)
{
	const struct db *live = snapshot->live;
	struct forest *state = &snapshot->committed;
	struct keeper *k = calloc(1, sizeof(*k));
	int rc;

	snapshot->keeper = k;
	if (!k)
		return ENOMEM;
	atomic_init(&k->stop, false);
	sem_init(&k->started, 0, 0);
	k->parent = getpid();
	k->wants_process = KEEPER_MAY_CLONE && live->lock_fd < 0;
	k->spill_fd = openat(live->dir_fd, ".", O_TMPFILE | O_RDWR | O_EXCL | O_CLOEXEC, 0600);
	rc = keeper_pin(k, live->env);
	if (!rc)
		rc = keeper_map(k, state);
	if (rc)
		return rc;
	fault_watch(snapshot, (struct bytes){k->map, k->pages * k->page_size}, false);
	fault_enter(TREE_FREE);
	rc = keeper_plan(k, state);
	return rc ? rc : keeper_start(k);
}

void keeper_close(struct keeper *k)
{
	if (!k)
		return;
	atomic_store(&k->stop, true);
	if (k->has_thread)
		pthread_join(k->thread, NULL);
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
