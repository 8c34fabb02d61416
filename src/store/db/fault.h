/*
 * Notes and reports damaged pages. Each report names the table and the next step.
 *
 * If the disk cannot read a page, zeros are mapped in its place, so readers treat it as lost. Such
 * a *hole* is only in one map. The page stays as it is in the file, because the error may pass.
 *
 * Thread: any.
 */
#ifndef STORE_DB_FAULT_H
#define STORE_DB_FAULT_H

#include "pages.h"
#include "tree.h"

#define FAULTS_MAX 64
/* One more hole than this in a map ends the program. */
#define FAULT_HOLES 256

enum fault_kind {
	FAULT_HEADER, /* of a run; it can be rewritten */
	FAULT_LOST,
	FAULT_UNSAFE, /* any write could spread it, so the store accepts none */
};

/* The pages that were noted in a store. */
struct faults {
	size_t n, pages[FAULTS_MAX];
	size_t logged_holes;
	char advice[PAGES_ADVICE_LEN]; /* for the worst fault; empty if all can be mended */
};

/* Logs a page once, and returns MDB_CORRUPTED. The page may be PAGE_NONE. */
int fault_note(struct db *db, enum fault_kind kind, const char *table, size_t page);
/* Returns rc. If that is MDB_CORRUPTED, it notes the cursor's page. */
int fault_of_cursor(struct db *db, const struct tree_cursor *cursor, int rc) BM_MUST_CHECK;
/* The same for a result of free_list_each. */
int fault_of_free_list(struct db *db, int rc) BM_MUST_CHECK;
/* Notes damage that LMDB or the scrub has met in the thread's table, unless some is known. */
void fault_of_result(struct db *db, int rc);
void fault_forget(struct db *db, size_t page);

/* Names the table that this thread reads from now on. The name is borrowed. */
void fault_enter(const char *table);
/*
 * Registers a store's map for pages_exit_on_faults; an empty map unregisters it. A lax map may have
 * holes anywhere and in any number, and they are not listed.
 */
void fault_watch(const struct db *db, struct bytes map, bool is_lax);
/* Counts the holes that a state's map has ever had. This and the next function take no lock. */
size_t fault_count_holes(const struct forest *forest);
bool fault_has_hole(const struct forest *forest, size_t first, size_t n);
/* Maps the file again at a page of the writer's map. Returns an errno. */
int fault_close_holes(const struct forest *forest, size_t page) BM_MUST_CHECK;
/* Logs the number of holes if it has grown, which the signal handler cannot do. */
void fault_log_holes(struct db *db);
/* LMDB calls this before it aborts. */
void fault_on_assertion(MDB_env *env, const char *text);

#endif
