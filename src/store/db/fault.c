#include "fault.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "base/unfinished.h"
#include "env.h"
#include "tour.h"

/*
 * This many maps are watched. A memory fault in any further map kills the program without advice.
 */
#define FAULT_MAPS 16

#define STEP_MEND "stop the daemon, and run biomatchd --mend"
#define STEP_REPLACE                                                                               \
	"promote the peer or restore a backup; without either, --dump --salvage saves what is "    \
	"intact"

static pthread_mutex_t fault_lock = PTHREAD_MUTEX_INITIALIZER;
static char fault_advice[PAGES_ADVICE_LEN];
static struct fault_map {
	const struct db *db;
	atomic_uintptr_t start, len;
	atomic_bool is_lax;
	atomic_int fd;
	/* The offsets of the kernel's pages that read as zeros. 0 marks an unused slot. */
	atomic_size_t holes[FAULT_HOLES];
	atomic_size_t met; /* the holes that were ever added */
} fault_maps[FAULT_MAPS];

static atomic_int fault_status;
static struct sigaction fault_former_bus, fault_former_segv;
static _Thread_local const char *fault_table;

/* A signal handler calls this, so it cannot use printf. Returns the end of the text. */
static char *fault_advise(const char *table, char out[PAGES_ADVICE_LEN])
{
	char *at = mempcpy(stpcpy(out, "table "), table, strnlen(table, TOUR_NAME_LEN));

	at = stpcpy(stpcpy(at, " has a damaged page; "), STEP_REPLACE);
	return stpcpy(at, " (docs/runbook.md#a-damaged-page)");
}

static struct faults *fault_list(struct db *db)
{
	return db->live ? &db->live->faults : &db->faults;
}

static size_t fault_find(const struct faults *faults, size_t page)
{
	size_t i = 0;

	while (i < faults->n && faults->pages[i] != page)
		i++;
	return i;
}

int fault_note(struct db *db, enum fault_kind kind, const char *table, size_t page)
{
	struct db *live = db->live ? db->live : db;
	struct faults *faults = &live->faults;
	const bool ends_writes = kind == FAULT_UNSAFE && !atomic_exchange(&live->is_unsafe, true);
	bool is_new;

	pthread_mutex_lock(&fault_lock);
	is_new = faults->n < FAULTS_MAX && fault_find(faults, page) == faults->n;
	if (is_new)
		faults->pages[faults->n++] = page;
	if (ends_writes || (kind == FAULT_LOST && !*faults->advice)) {
		(void)fault_advise(table, faults->advice);
		memcpy(fault_advice, faults->advice, sizeof(fault_advice));
	}
	pthread_mutex_unlock(&fault_lock);
	/* A program that only reads prints its own report. */
	if (is_new && live->writes)
		log_error("page_damaged", "table=%s page=%lld next=%s", table, (long long)page,
			  kind == FAULT_HEADER ? STEP_MEND : STEP_REPLACE);
	return MDB_CORRUPTED;
}

int fault_of_cursor(struct db *db, const struct tree_cursor *cursor, int rc)
{
	return rc == MDB_CORRUPTED ? fault_note(db, FAULT_LOST, cursor->tree.name, cursor->fault)
				   : rc;
}

int fault_of_free_list(struct db *db, int rc)
{
	return rc == MDB_CORRUPTED ? fault_note(db, FAULT_UNSAFE, TREE_FREE, PAGE_NONE) : rc;
}

void fault_of_result(struct db *db, int rc)
{
	if ((rc == MDB_CORRUPTED || rc == MDB_PAGE_NOTFOUND) && !pages_damaged(db))
		(void)fault_note(db, FAULT_LOST, fault_table ? fault_table : TREE_MAIN, PAGE_NONE);
}

void fault_forget(struct db *db, size_t page)
{
	struct faults *faults = fault_list(db);
	size_t i;

	pthread_mutex_lock(&fault_lock);
	i = fault_find(faults, page);
	if (i < faults->n)
		faults->pages[i] = faults->pages[--faults->n];
	pthread_mutex_unlock(&fault_lock);
}

uint64_t pages_damaged(struct db *db)
{
	uint64_t n;

	pthread_mutex_lock(&fault_lock);
	n = fault_list(db)->n;
	pthread_mutex_unlock(&fault_lock);
	return n;
}

bool pages_advise(char out[PAGES_ADVICE_LEN])
{
	pthread_mutex_lock(&fault_lock);
	memcpy(out, fault_advice, sizeof(fault_advice));
	pthread_mutex_unlock(&fault_lock);
	return *out;
}

/* Some threads block all signals. The kernel would end the program without calling the handler. */
static void fault_unblock(void)
{
	sigset_t faults;

	sigemptyset(&faults);
	sigaddset(&faults, SIGBUS);
	sigaddset(&faults, SIGSEGV);
	pthread_sigmask(SIG_UNBLOCK, &faults, NULL);
}

void fault_enter(const char *table)
{
	if (!fault_table)
		fault_unblock();
	fault_table = table;
}

static struct fault_map *fault_map_of(const struct db *db)
{
	for (size_t i = 0; i < FAULT_MAPS; i++) {
		if (fault_maps[i].db == db)
			return &fault_maps[i];
	}
	return NULL;
}

void fault_watch(const struct db *db, struct bytes map, bool is_lax)
{
	const struct db *live = db->live ? db->live : db;
	struct fault_map *entry;
	int fd = -1;

	if (map.len && live->env && mdb_env_get_fd(live->env, &fd))
		fd = -1;
	pthread_mutex_lock(&fault_lock);
	entry = fault_map_of(db);
	if (!entry)
		entry = fault_map_of(NULL);
	if (entry) {
		/* A new map shows the file everywhere. */
		for (size_t i = 0; entry->len != map.len && i < FAULT_HOLES; i++)
			entry->holes[i] = 0;
		if (!map.len)
			entry->met = 0;
		entry->fd = fd;
		entry->db = map.len ? db : NULL;
		entry->start = (uintptr_t)map.data;
		entry->len = map.len;
		entry->is_lax = is_lax;
	}
	pthread_mutex_unlock(&fault_lock);
}

static struct fault_map *fault_map_at(const void *address)
{
	for (size_t i = 0; i < FAULT_MAPS; i++) {
		if ((uintptr_t)address - fault_maps[i].start < fault_maps[i].len)
			return &fault_maps[i];
	}
	return NULL;
}

size_t fault_count_holes(const struct forest *forest)
{
	const struct fault_map *map = fault_map_at(forest->map);

	return map ? map->met : 0;
}

/* Returns the slot of a hole that overlaps these pages, or NULL. */
static atomic_size_t *fault_find_hole(const struct forest *forest, size_t first, size_t n)
{
	struct fault_map *map = fault_map_at(forest->map);

	for (size_t i = 0; map && i < map->met && i < FAULT_HOLES; i++) {
		const size_t at = map->holes[i];

		if (at && at < (first + n) * forest->page_size &&
		    at + (size_t)getpagesize() > first * forest->page_size)
			return &map->holes[i];
	}
	return NULL;
}

bool fault_has_hole(const struct forest *forest, size_t first, size_t n)
{
	return fault_find_hole(forest, first, n);
}

int fault_close_holes(const struct forest *forest, size_t page)
{
	for (atomic_size_t *hole; (hole = fault_find_hole(forest, page, 1)); *hole = 0) {
		const size_t at = *hole;

		if (mmap((void *)(uintptr_t)(forest->map + at), (size_t)getpagesize(), PROT_READ,
			 MAP_SHARED | MAP_FIXED, forest->fd, (off_t)at) == MAP_FAILED)
			return errno;
	}
	return 0;
}

/* Lists the pages with a hole, and returns their number. The caller holds the lock. */
static size_t fault_list_holes(const struct db *db, size_t pages[FAULT_HOLES])
{
	const struct fault_map *map = fault_map_of(db);
	size_t n = 0;

	for (size_t i = 0; map && i < map->met && i < FAULT_HOLES; i++) {
		pages[n] = map->holes[i] / db->page_size;
		n += pages[n] != 0;
	}
	return n;
}

void fault_log_holes(struct db *db)
{
	size_t pages[FAULT_HOLES], n, logged;

	pthread_mutex_lock(&fault_lock);
	n = fault_list_holes(db, pages);
	logged = db->faults.logged_holes;
	db->faults.logged_holes = n;
	pthread_mutex_unlock(&fault_lock);
	if (n > logged)
		log_error("pages_unreadable", "pages=%zu next=%s", n, STEP_REPLACE);
}

uint64_t pages_report_unreadable(struct db *db, void (*report)(void *ctx, const char *line),
				 void *ctx)
{
	size_t pages[FAULT_HOLES], n;
	char line[64];

	pthread_mutex_lock(&fault_lock);
	n = fault_list_holes(db, pages);
	if (n && !*fault_advice)
		snprintf(fault_advice, sizeof(fault_advice),
			 "the disk cannot read page %zu; " STEP_REPLACE
			 " (docs/runbook.md#a-damaged-page)",
			 pages[0]);
	pthread_mutex_unlock(&fault_lock);
	for (size_t i = 0; report && i < n; i++) {
		snprintf(line, sizeof(line), "the disk cannot read page %zu", pages[i]);
		report(ctx, line);
	}
	return n;
}

static _Noreturn void fault_exit(void)
{
	char line[64 + PAGES_ADVICE_LEN];
	char *end = fault_advise(fault_table ? fault_table : TREE_MAIN,
				 stpcpy(line, "biomatchd: the store cannot be read: "));

	*end++ = '\n';
	(void)!write(STDERR_FILENO, line, (size_t)(end - line));
	unfinished_remove();
	_exit(fault_status);
}

void fault_on_assertion(MDB_env *env, const char *text)
{
	(void)env;
	log_debug("lmdb_failed", "text=%s", text);
	if (fault_status)
		fault_exit();
}

/* Several threads may meet the same page at once. Returns false if all slots are used. */
static bool fault_add_hole(struct fault_map *map, size_t at)
{
	for (size_t i = 0; i < FAULT_HOLES; i++) {
		size_t found = 0;

		if (atomic_compare_exchange_strong(&map->holes[i], &found, at))
			map->met++;
		if (!found || found == at)
			return true;
	}
	return false;
}

/* LMDB would believe a meta page of zeros, and would write on in a file that was cut off. */
static bool fault_may_be_hole(const struct fault_map *map, size_t at)
{
	struct stat file;

	return at >= META_PAGES * map->db->page_size && !fstat(map->fd, &file) &&
	       at < (size_t)file.st_size;
}

static bool fault_map_zeros(struct fault_map *map, uint8_t *address)
{
	const size_t size = (size_t)getpagesize();
	uint8_t *page = address - (uintptr_t)address % size;
	const size_t at = (uintptr_t)page - map->start;

	return (map->is_lax || (fault_may_be_hole(map, at) && fault_add_hole(map, at))) &&
	       mmap(page, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1,
		    0) != MAP_FAILED;
}

/*
 * For a fault outside the maps, this restores the former handler and returns, so that the fault
 * happens again.
 */
static void fault_on_signal(int number, siginfo_t *info, void *context)
{
	const bool was_sent = info->si_code <= 0;
	struct fault_map *map = was_sent ? NULL : fault_map_at(info->si_addr);

	(void)context;
	if (map && number == SIGBUS && fault_map_zeros(map, info->si_addr))
		return;
	if (map)
		fault_exit();
	(void)sigaction(number, number == SIGBUS ? &fault_former_bus : &fault_former_segv, NULL);
	if (was_sent)
		(void)raise(number);
}

void pages_exit_on_faults(int status)
{
	const struct sigaction action = {.sa_sigaction = fault_on_signal,
					 .sa_flags = SA_SIGINFO | SA_ONSTACK};

	if (atomic_exchange(&fault_status, status))
		return;
	(void)sigaction(SIGBUS, &action, &fault_former_bus);
	(void)sigaction(SIGSEGV, &action, &fault_former_segv);
}
