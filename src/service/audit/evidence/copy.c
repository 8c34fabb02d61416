#include "copy.h"

#include <errno.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "store/audit/damage.h"
#include "store/audit/index.h"

/* The map doubles whenever it is half full. */
#define COPY_FIRST_MAP ((uint64_t)1 << 30)
#define COPY_PRUNED    4096
/* They index twice as many entries as one step copies, so the index never falls behind. */
#define COPY_INDEX_STEPS 8

/* Every search reads the entries after the last whole stretch, in each log. So these are short. */
static const struct audit_index_shape copy_shape = {.stretch = 256, .parts = 64, .step = 16384};

static const char *copy_path(const char *folder, const char *node, char out[PATH_MAX])
{
	char file[AUDIT_NODE_FILE_LEN];

	return file_join(out, folder, audit_node_to_file(node, file));
}

int copy_open(const char *folder, const char *node, struct db **out)
{
	const struct db_options options = {COPY_FIRST_MAP, DB_SCRUB};
	char path[PATH_MAX], message[256];
	int error;

	if (mkdir(copy_path(folder, node, path), 0700) && errno != EEXIST)
		return BM_EIO;
	error = db_open(path, &options, out, message);
	if (error)
		log_error("audit_copy_failed", "node=%s reason=%s", node, message);
	else
		db_want_scrub(*out);
	return error;
}

/* The next start would not know which free pages still have entries. */
void copy_close(struct db *db)
{
	bool more;

	if (!db)
		return;
	db_end_scrub(db);
	if (db_scrub(db, &more))
		log_warning("audit_copy_failed", "reason=%s", "free pages were not overwritten");
	db_close(db);
}

int copy_remove(const char *folder, const char *node)
{
	static const char *const files[] = {"daemon.lock", "data.mdb"};
	char path[PATH_MAX];

	for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++) {
		if (unlink(PATH_IN(copy_path(folder, node, path), files[i])) && errno != ENOENT)
			return BM_EIO;
	}
	return 0;
}

int copy_set_aside(const char *folder, const char *node, char out[AUDIT_NODE_LEN])
{
	char from[PATH_MAX], to[PATH_MAX];
	int len = (int)strnlen(node, AUDIT_NODE_LEN - sizeof("~4294967295"));

	/* A character of UTF-8 stays whole. */
	while (len && (node[len] & 0xc0) == 0x80)
		len--;
	snprintf(out, AUDIT_NODE_LEN, "%.*s~%u", len, node, (unsigned)(clock_wall_ms() / 1000));
	return rename(copy_path(folder, node, from), copy_path(folder, out, to)) ? BM_EIO : 0;
}

/* The disk's reserve is for decisions. Pruning may use it, because it frees more than it takes. */
static int copy_begin(struct db *db, bool grows, struct db_txn *txn)
{
	struct db_room room;
	struct db_stat stat;
	int error = db_stat(db, &stat);

	if (!error && stat.used_bytes > stat.map_bytes / 2)
		error = db_grow(db, 2 * stat.map_bytes);
	if (error)
		return error;
	db_measure(db);
	db_room(db, &room);
	return room.can_write && (!grows || db_room_grows(&room)) ? db_begin_write(db, txn)
								  : BM_EFULL;
}

struct copy_filling {
	struct db_txn txn;
	uint64_t last;
};

/* The first row is one that the copy has already. It shows that both are the same log. */
static int copy_take_row(void *ctx, uint64_t sequence, struct bytes row)
{
	struct copy_filling *filling = ctx;
	bool is_damaged = false;
	struct bytes own;

	if (sequence > filling->last) {
		filling->last = sequence;
		return audit_copy_row(&filling->txn, sequence, row);
	}
	/* A bundle ends with the entry of its number. */
	if (!row.len || !audit_get(&filling->txn, sequence, &own) ||
	    (own.len <= row.len && !memcmp(row.data + row.len - own.len, own.data, own.len)))
		return filling->txn.error;
	return audit_is_damaged(&filling->txn, sequence, &is_damaged)
		       ?: is_damaged ? BM_ECORRUPT
				     : BM_EAUDITOTHER;
}

/* Finds the copy's last entry, and whether the copy has the chain's last one. */
static int copy_look(struct copy_step *step, bool *has_end)
{
	const struct sharedlog_node *chain = step->chain;
	uint8_t hash[AUDIT_HASH_LEN];
	struct bytes packed;
	struct db_txn txn;
	uint64_t first;
	int error = db_begin_read(step->db, &txn);

	if (error)
		return error;
	error = audit_range(&txn, &first, &step->last);
	*has_end = !chain->last ||
		   (audit_get(&txn, chain->last, &packed) && !audit_hash(packed, hash) &&
		    !memcmp(hash, chain->hash, sizeof(hash)));
	db_abort(&txn);
	if (error || !chain->last || chain->last >= first)
		return error;
	/* After a restore of PostgreSQL, the node has yet to ship the copy's entries again. */
	*has_end = chain->written >= step->last;
	return *has_end ? 0 : BM_EAUDITOTHER;
}

int copy_fill(struct copy_step *step)
{
	const struct sharedlog_node *chain = step->chain;
	struct copy_filling filling;
	bool has_end = false;
	int error = copy_look(step, &has_end);

	/* If the next entries were pruned, the copy's older ones go first. */
	if (error || has_end || (step->last && step->last + 1 < chain->first))
		return error;
	error = copy_begin(step->db, true, &filling.txn);
	if (error)
		return error;
	filling.last = step->last;
	error = chains_read(step->log, chain, step->last ? MIN(step->last, chain->last) - 1 : 0,
			    step->deadline_ns, copy_take_row, &filling)
			?: db_commit(&filling.txn);
	db_abort(&filling.txn);
	if (error)
		return error;
	step->more |= step->last < filling.last && filling.last < chain->last;
	step->last = filling.last;
	return 0;
}

/* A node prunes its own rows of the shared log. If it is silent, the others do. */
static int copy_prune(struct copy_step *step, struct db_txn *txn, uint64_t *pruned)
{
	const struct sharedlog_node *chain = step->chain;
	uint64_t first, last, left, kept = chain->first;
	int error = audit_range(txn, &first, &last);

	if (!error && step->kept_from.sequence > kept &&
	    !audit_find_checkpoint(txn, &step->kept_from)) {
		kept = step->kept_from.sequence;
		if (chain->is_retired || chain->silent_ms >= SHAREDLOG_SILENT_MS)
			error = chains_prune(step->log, chain, kept, step->deadline_ns);
	}
	if (error || !last || kept <= first)
		return error;
	return audit_drop_before(txn, MIN(kept, last + 1), COPY_PRUNED, pruned, &left);
}

static int copy_index(struct db_txn *txn, bool *has_changed)
{
	int error = audit_index_begin(txn, &copy_shape);
	bool more = true;

	for (int i = 0; !error && more && i < COPY_INDEX_STEPS; i++) {
		error = audit_index_step(txn, &more);
		*has_changed |= more;
	}
	return error;
}

int copy_keep_up(struct copy_step *step)
{
	bool is_indexed = false, scrubs = false;
	uint64_t pruned = 0;
	struct db_txn txn;
	int error = copy_begin(step->db, false, &txn);

	if (error)
		return error;
	error = copy_prune(step, &txn, &pruned) ?: copy_index(&txn, &is_indexed);
	if (!error && (pruned || is_indexed))
		error = db_commit(&txn);
	db_abort(&txn);
	if (!error && db_wants_scrub(step->db))
		error = db_scrub(step->db, &scrubs);
	step->more |= !error && (pruned || is_indexed || scrubs);
	return error;
}
