#include "scrub.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/*
 * The page format of LMDB 0.9, which has not changed since 0.9.0: a header of 16
 * bytes, with the page's number in 8, padding in 2, flags
 * in 2, then where the unused bytes begin and end in 2 each, or the number of pages
 * of an overflow run in 4. Behind the header stands the offset of each node, in 2
 * bytes. A leaf's node has the value's length in 4, flags in 2, the key's length in 2, the
 * key, and the value or the number of the overflow page where that begins; a
 * branch's node the child's number in 6, the key's length and the key. A table is 48
 * bytes that end with the number of its root. Pages 0 and 1 take turns as the head of
 * the file: behind the header a magic number and the format's version in 4 each, 16 more
 * bytes, the tables of free pages and of tables, the last page, and the transaction that
 * wrote it all.
 */
_Static_assert(MDB_VERSION_MAJOR == 0 && MDB_VERSION_MINOR == 9, "the page format of LMDB 0.9");

#define HEADER      16
#define NODE_HEADER 8
#define IS_BRANCH   0x01
#define IS_LEAF     0x02
#define IS_OVERFLOW 0x04
#define IS_BIG_DATA 0x01
#define IS_TABLE    0x02
#define TABLE_LEN   48
#define TABLE_ROOT  40
#define MAGIC       0xBEEFC0DE
#define FORMAT      1
#define META_TABLES (HEADER + 24)
#define META_LAST   (META_TABLES + 2 * TABLE_LEN)
#define META_TXN    (META_LAST + 8)
#define META_PAGES  2
#define NO_ROOT     SIZE_MAX
#define MAX_DEPTH   32
#define WORD        64
/* The free list is LMDB's table of this number: transaction -> count, page numbers. */
#define FREE_TABLE 0
/* Free pages that one step clears: a millisecond or so. */
#define STEP_PAGES 512

struct scrub {
	MDB_env *env;
	int fd;
	size_t page_size;
	uint64_t *used;   /* a bit a page: in use, and what it does not use is zero */
	uint64_t *free;   /* a bit a page: no reader sees it; of one step */
	uint64_t *zeroed; /* a bit a page: free when last looked at, and zero since */
	size_t pages;     /* that there are bits for, in whole words */
	size_t last;      /* page of the commit before */
	size_t synced;    /* transaction: all that was cleared in pages that it wrote is on disk */
	size_t next;      /* page that a step begins at */
	bool wrote;       /* since the last sync */
	uint8_t *level[MAX_DEPTH]; /* a page on each level of a walk */
	uint8_t *value, *zeros;
};

static size_t page_get(const uint8_t *from, size_t len)
{
	size_t value = 0;

	memcpy(&value, from, len); /* LMDB stores as the machine does: little-endian */
	return value;
}

static bool has_bit(const uint64_t *bits, size_t page)
{
	return bits[page / WORD] >> page % WORD & 1;
}

static void set_bit(uint64_t *bits, size_t page, bool on)
{
	uint64_t bit = UINT64_C(1) << page % WORD;

	bits[page / WORD] = on ? bits[page / WORD] | bit : bits[page / WORD] & ~bit;
}

static void note_used(struct scrub *s, size_t page)
{
	set_bit(s->used, page, true);
	set_bit(s->zeroed, page, false);
}

static int grow_bits(uint64_t **bits, size_t old, size_t words)
{
	uint64_t *grown = realloc(*bits, words * sizeof(*grown));

	if (!grown)
		return ENOMEM;
	memset(grown + old, 0, (words - old) * sizeof(*grown));
	*bits = grown;
	return 0;
}

static int scrub_make_room(struct scrub *s, size_t pages)
{
	size_t old = s->pages / WORD, words = (pages / WORD + 1) * 3 / 2 + 1;
	int rc;

	if (pages <= s->pages)
		return 0;
	rc = grow_bits(&s->used, old, words);
	if (!rc)
		rc = grow_bits(&s->free, old, words);
	if (!rc)
		rc = grow_bits(&s->zeroed, old, words);
	if (!rc)
		s->pages = words * WORD;
	return rc;
}

/* Pages of the file, whether LMDB counts them or not, and what it says of them. */
static int count_pages(struct scrub *s, size_t *pages, MDB_envinfo *info)
{
	struct stat file;
	int rc = mdb_env_info(s->env, info);

	if (!rc && fstat(s->fd, &file))
		rc = errno;
	if (rc)
		return rc;
	*pages = (size_t)file.st_size / s->page_size;
	if (*pages <= info->me_last_pgno)
		*pages = info->me_last_pgno + 1;
	return scrub_make_room(s, *pages);
}

static int scrub_read(struct scrub *s, size_t number, uint8_t *page)
{
	ssize_t n = pread(s->fd, page, s->page_size, (off_t)(number * s->page_size));

	if (n < 0)
		return errno;
	/* A page that was never written ends the file, and reads as zero. */
	memset(page + n, 0, s->page_size - (size_t)n);
	return 0;
}

/* Zeroes part of a page in the file where it is not zero yet. */
static int scrub_zero(struct scrub *s, size_t number, const uint8_t *page, size_t from, size_t to)
{
	if (!memcmp(page + from, s->zeros, to - from))
		return 0;
	s->wrote = true;
	if (pwrite(s->fd, s->zeros, to - from, (off_t)(number * s->page_size + from)) !=
	    (ssize_t)(to - from))
		return errno ? errno : EIO;
	return 0;
}

/*
 * What stands behind a value in its own pages, of which a value that was replaced by
 * a shorter one may have left more than are needed.
 */
static int clear_run(struct scrub *s, size_t first, size_t len)
{
	size_t end = HEADER + len, run, from;
	int rc = first < s->pages ? scrub_read(s, first, s->value) : MDB_CORRUPTED;

	if (rc)
		return rc;
	run = page_get(s->value + 12, 4);
	if (page_get(s->value, sizeof(size_t)) != first ||
	    page_get(s->value + 10, 2) != IS_OVERFLOW || run > s->pages - first ||
	    end > run * s->page_size)
		return MDB_CORRUPTED;
	for (size_t i = end / s->page_size; !rc && i < run; i++) {
		from = i == end / s->page_size ? end % s->page_size : 0;
		rc = scrub_read(s, first + i, s->value);
		if (!rc)
			rc = scrub_zero(s, first + i, s->value, from, s->page_size);
	}
	for (size_t i = 0; !rc && i < run; i++)
		note_used(s, first + i);
	return rc;
}

static int scrub_walk(struct scrub *s, size_t number, unsigned depth);

/* What a node of a page refers to, unless it has been looked at since it was written. */
static int follow(struct scrub *s, const uint8_t *page, size_t node, bool branch, unsigned depth)
{
	size_t key, flags, data, page_number;

	if (node + NODE_HEADER > s->page_size)
		return MDB_CORRUPTED;
	if (branch)
		return scrub_walk(s, page_get(page + node, 6), depth + 1);
	flags = page_get(page + node + 4, 2);
	key = page_get(page + node + 6, 2);
	data = node + NODE_HEADER + key;
	if (!(flags & (IS_BIG_DATA | IS_TABLE)))
		return 0;
	if (data + (flags & IS_TABLE ? TABLE_LEN : sizeof(size_t)) > s->page_size)
		return MDB_CORRUPTED;
	if (flags & IS_TABLE)
		return scrub_walk(s, page_get(page + data + TABLE_ROOT, sizeof(size_t)), depth + 1);
	page_number = page_get(page + data, sizeof(size_t));
	if (page_number < s->pages && has_bit(s->used, page_number))
		return 0;
	return clear_run(s, page_number, page_get(page + node, 4));
}

/* A page of a tree. */
struct node_page {
	const uint8_t *bytes;
	size_t lower, upper; /* where the unused part begins and ends */
	bool branch;
};

static int read_node_page(struct scrub *s, size_t number, unsigned depth, struct node_page *out)
{
	size_t flags;
	uint8_t *page;
	int rc;

	if (number < META_PAGES || number >= s->pages || depth >= MAX_DEPTH)
		return MDB_CORRUPTED;
	if (!s->level[depth] && !(s->level[depth] = malloc(s->page_size)))
		return ENOMEM;
	page = s->level[depth];
	rc = scrub_read(s, number, page);
	if (rc)
		return rc;
	flags = page_get(page + 10, 2);
	*out = (struct node_page){page, page_get(page + 12, 2), page_get(page + 14, 2),
				  flags == IS_BRANCH};
	if (page_get(page, sizeof(size_t)) != number || (flags != IS_LEAF && flags != IS_BRANCH) ||
	    out->lower < HEADER || out->lower > out->upper || out->upper > s->page_size)
		return MDB_CORRUPTED;
	return 0;
}

/*
 * A tree from this page down, as far as it is new: a page that has been looked at has
 * not changed since, nor has anything below it.
 */
static int scrub_walk(struct scrub *s, size_t number, unsigned depth)
{
	struct node_page page;
	int rc;

	if (number == NO_ROOT || (number < s->pages && has_bit(s->used, number)))
		return 0;
	rc = read_node_page(s, number, depth, &page);
	if (!rc)
		rc = scrub_zero(s, number, page.bytes, page.lower, page.upper);
	for (size_t at = HEADER; !rc && at < page.lower; at += 2)
		rc = follow(s, page.bytes, page_get(page.bytes + at, 2), page.branch, depth);
	/* Last, so that a walk that failed comes back. */
	if (!rc)
		note_used(s, number);
	return rc;
}

/* What a transaction left. */
struct meta {
	bool found;
	size_t free, tables; /* roots */
	size_t last;         /* page */
};

static int read_meta(struct scrub *s, size_t txn, struct meta *out)
{
	*out = (struct meta){0};
	for (size_t page = 0; page < META_PAGES; page++) {
		const uint8_t *meta = s->value;
		int rc = scrub_read(s, page, s->value);

		if (rc)
			return rc;
		if (page_get(meta + HEADER, 4) != MAGIC || page_get(meta + HEADER + 4, 4) != FORMAT)
			return MDB_VERSION_MISMATCH;
		if (page_get(meta + META_TXN, sizeof(size_t)) != txn)
			continue;
		*out = (struct meta){
			.found = true,
			.free = page_get(meta + META_TABLES + TABLE_ROOT, sizeof(size_t)),
			.tables = page_get(meta + META_TABLES + TABLE_LEN + TABLE_ROOT,
					   sizeof(size_t)),
			.last = page_get(meta + META_LAST, sizeof(size_t)),
		};
	}
	return 0;
}

/* The trees that a transaction left. */
static int walk_trees(struct scrub *s, size_t txn)
{
	struct meta meta;
	int rc = read_meta(s, txn, &meta);

	if (!rc && !meta.found)
		rc = MDB_CORRUPTED;
	if (!rc)
		rc = scrub_walk(s, meta.free, 0);
	return rc ? rc : scrub_walk(s, meta.tables, 0);
}

static int note_free(struct scrub *s, size_t page)
{
	set_bit(s->free, page, true);
	return 0;
}

/*
 * A page that the commit does not use any more. One that the commit before did not use
 * either was taken and given back in between, by nested transactions, and was written all
 * the same; nobody has ever seen it.
 */
static int note_given_back(struct scrub *s, size_t page)
{
	int rc;

	set_bit(s->used, page, false);
	if (!has_bit(s->zeroed, page) && page <= s->last)
		return 0;
	rc = scrub_read(s, page, s->value);
	return rc ? rc : scrub_zero(s, page, s->value, 0, s->page_size);
}

static int note_list(struct scrub *s, MDB_val list, int (*note)(struct scrub *s, size_t page))
{
	const uint8_t *ids = list.mv_data;
	size_t n = list.mv_size / sizeof(size_t) ? page_get(ids, sizeof(size_t)) : 0;
	int rc = 0;

	if (list.mv_size < (n + 1) * sizeof(size_t))
		return MDB_CORRUPTED;
	for (size_t i = 1; !rc && i <= n; i++) {
		size_t page = page_get(ids + i * sizeof(size_t), sizeof(size_t));

		if (page < META_PAGES || page >= s->pages)
			return MDB_CORRUPTED;
		rc = note(s, page);
	}
	return rc;
}

/*
 * Notes the pages that the transactions from first to last have freed, and that
 * are free still. LMDB shows its free list to read transactions alone; this one
 * is of the state after the last write. *later: others freed more.
 */
static int note_freed(struct scrub *s, size_t first, size_t last,
		      int (*note)(struct scrub *s, size_t page), bool *later)
{
	MDB_val key = {sizeof(first), &first}, list;
	MDB_cursor *cursor;
	MDB_txn *txn;
	int rc = mdb_txn_begin(s->env, NULL, MDB_RDONLY, &txn);

	*later = false;
	if (rc)
		return rc;
	rc = mdb_cursor_open(txn, FREE_TABLE, &cursor);
	if (rc) {
		mdb_txn_abort(txn);
		return rc;
	}
	rc = mdb_cursor_get(cursor, &key, &list, MDB_SET_RANGE);
	while (!rc && !*later) {
		*later = page_get(key.mv_data, sizeof(size_t)) > last;
		if (!*later)
			rc = note_list(s, list, note);
		if (!rc)
			rc = mdb_cursor_get(cursor, &key, &list, MDB_NEXT);
	}
	mdb_cursor_close(cursor);
	mdb_txn_abort(txn);
	return rc == MDB_NOTFOUND ? 0 : rc;
}

int scrub_commit(struct scrub *s, size_t txn)
{
	MDB_envinfo info;
	size_t pages;
	bool later;
	int rc = count_pages(s, &pages, &info);

	/* One that changed nothing was not written. */
	if (rc || !txn || info.me_last_txnid != txn)
		return rc;
	/* Its commit synced what was cleared after the one before. */
	s->synced = txn - 1;
	rc = note_freed(s, txn, txn, note_given_back, &later);
	if (!rc)
		rc = walk_trees(s, txn);
	if (!rc)
		s->last = info.me_last_pgno;
	return rc;
}

/* Behind the last page stands what a transaction wrote that was undone. */
static int clear_free(struct scrub *s, size_t last, size_t pages)
{
	int rc = 0;

	for (size_t n = 0; !rc && n < STEP_PAGES && s->next < pages; s->next++) {
		if ((s->next <= last && !has_bit(s->free, s->next)) || has_bit(s->zeroed, s->next))
			continue;
		rc = scrub_read(s, s->next, s->value);
		if (!rc)
			rc = scrub_zero(s, s->next, s->value, 0, s->page_size);
		if (!rc)
			set_bit(s->zeroed, s->next, true);
		n++;
	}
	return rc;
}

static int sync_file(struct scrub *s)
{
	return fdatasync(s->fd) ? errno : 0;
}

/*
 * The pages that the last commit has freed hold the state before it, by which scrub_open
 * finds what that commit wrote. They are cleared once it need not look: when what the
 * commit wrote is clean on disk.
 */
static int begin_round(struct scrub *s, size_t last)
{
	int rc = s->next == META_PAGES && s->synced < last ? sync_file(s) : 0;

	if (!rc && s->next == META_PAGES)
		s->synced = last;
	return rc;
}

int scrub_step(struct scrub *s, size_t oldest, bool *more)
{
	MDB_envinfo info;
	size_t pages;
	bool later;
	int rc = count_pages(s, &pages, &info);

	*more = false;
	if (!rc)
		rc = begin_round(s, info.me_last_txnid);
	if (rc)
		return rc;
	memset(s->free, 0, s->pages / 8);
	rc = note_freed(s, 0, oldest < s->synced ? oldest : s->synced, note_free, &later);
	if (!rc)
		rc = clear_free(s, info.me_last_pgno, pages);
	*more = !rc && s->next < pages;
	if (!rc && !*more && s->wrote)
		rc = sync_file(s);
	if (!*more) {
		s->next = META_PAGES;
		s->wrote = false;
	}
	return rc;
}

static int note_unused(struct scrub *s, size_t page)
{
	set_bit(s->used, page, false);
	return 0;
}

/* The free pages that a node of an earlier free list names; LMDB reads the last one alone. */
static int list_node(struct scrub *s, const uint8_t *page, size_t node)
{
	size_t len = page_get(page + node, 4);
	size_t data = node + NODE_HEADER + page_get(page + node + 6, 2);
	uint8_t *run;
	ssize_t n;
	int rc;

	if (!(page_get(page + node + 4, 2) & IS_BIG_DATA))
		return data + len > s->page_size
			       ? MDB_CORRUPTED
			       : note_list(s, (MDB_val){len, (void *)(uintptr_t)(page + data)},
					   note_unused);
	if (data + sizeof(size_t) > s->page_size || len > s->pages * s->page_size)
		return MDB_CORRUPTED;
	run = malloc(len);
	if (!run)
		return ENOMEM;
	n = pread(s->fd, run, len,
		  (off_t)(page_get(page + data, sizeof(size_t)) * s->page_size + HEADER));
	if (n < 0)
		rc = errno;
	else
		rc = (size_t)n == len ? note_list(s, (MDB_val){len, run}, note_unused)
				      : MDB_CORRUPTED;
	free(run);
	return rc;
}

static int list_tree(struct scrub *s, size_t number, unsigned depth)
{
	struct node_page page;
	int rc = number == NO_ROOT ? 0 : read_node_page(s, number, depth, &page);

	if (rc || number == NO_ROOT)
		return rc;
	for (size_t at = HEADER; !rc && at < page.lower; at += 2) {
		size_t node = page_get(page.bytes + at, 2);

		if (node + NODE_HEADER > s->page_size)
			rc = MDB_CORRUPTED;
		else if (page.branch)
			rc = list_tree(s, page_get(page.bytes + node, 6), depth + 1);
		else
			rc = list_node(s, page.bytes, node);
	}
	return rc;
}

static void note_all_used(struct scrub *s, size_t last)
{
	memset(s->used, 0, s->pages / 8);
	for (size_t page = META_PAGES; page <= last; page++)
		set_bit(s->used, page, true);
}

/*
 * What transaction txn left is taken as clean: the next one began only after that was so.
 * Its pages are on disk as long as scrub_step has not begun to clear them, and that is after
 * those of the next one were clean, too; then it does not matter which pages are noted here.
 */
static int note_before(struct scrub *s, size_t txn)
{
	struct meta meta;
	int rc = read_meta(s, txn, &meta);

	if (rc || !meta.found)
		return rc;
	if (meta.last >= s->pages)
		return MDB_CORRUPTED;
	note_all_used(s, meta.last);
	s->last = meta.last;
	rc = list_tree(s, meta.free, 0);
	return rc == MDB_CORRUPTED ? 0 : rc;
}

/* Afterwards all that is in use is clean. */
static int clear_last_commit(struct scrub *s, bool all)
{
	MDB_envinfo info;
	bool later;
	int rc = mdb_env_info(s->env, &info);

	s->last = info.me_last_pgno;
	if (!rc && !all && info.me_last_txnid)
		rc = note_before(s, info.me_last_txnid - 1);
	if (!rc)
		rc = scrub_commit(s, info.me_last_txnid);
	if (rc)
		return rc;
	note_all_used(s, info.me_last_pgno);
	return note_freed(s, 0, SIZE_MAX, note_unused, &later);
}

int scrub_open(MDB_env *env, bool all, struct scrub **out)
{
	struct scrub *s = calloc(1, sizeof(*s));
	MDB_envinfo info;
	MDB_stat stat;
	size_t pages;
	int rc = s ? mdb_env_get_fd(env, &s->fd) : ENOMEM;

	if (!rc)
		rc = mdb_env_stat(env, &stat);
	if (!rc) {
		s->env = env;
		s->page_size = stat.ms_psize;
		s->next = META_PAGES;
		s->value = malloc(s->page_size);
		s->zeros = calloc(1, s->page_size);
		rc = s->value && s->zeros ? count_pages(s, &pages, &info) : ENOMEM;
	}
	if (!rc)
		rc = clear_last_commit(s, all);
	if (rc) {
		scrub_close(s);
		return rc;
	}
	*out = s;
	return 0;
}

void scrub_close(struct scrub *s)
{
	if (!s)
		return;
	for (unsigned i = 0; i < MAX_DEPTH; i++)
		free(s->level[i]);
	free(s->value);
	free(s->zeros);
	free(s->zeroed);
	free(s->free);
	free(s->used);
	free(s);
}
