/*
 * A store as a stream that any later version, a store under another key, and
 * other software can read: docs/formats.md#dumps has the format. What comes out of here is
 * neither sealed nor turned; whoever calls keeps it off the disk.
 *
 * Thread: any; a load is the store's only writer.
 * Errors: BM_EDUMP for what is damaged, cut or of another format, BM_EMODEL where the
 * store's pack is not the model of a gallery, BM_EIO with errno where it cannot be
 * written, and those of gallery and of base/sorter.h.
 * Owns: nothing; buffers are wiped.
 */
#ifndef STORE_DUMP_DUMP_H
#define STORE_DUMP_DUMP_H

#include <stdint.h>

#include "biomatch/error.h"
#include "store/changes/changes.h"
#include "store/db/db.h"
#include "store/gallery/gallery.h"

struct dump_counts {
	uint64_t galleries, subjects, encounters, images, items;
	uint64_t held, findings;   /* written: subjects with their own holds; cases and referrals */
	uint64_t derived;          /* written: galleries whose own records are lost */
	struct gallery_info unfit; /* after BM_EMODEL, its name, model and digest are set */
};

/* Writes all galleries as they are at one moment. */
int dump_write(struct gallery_store *store, int64_t now_ms, int fd,
	       struct dump_counts *counts) BM_MUST_CHECK;

/* What the dump of a damaged store lacks. */
struct dump_loss {
	uint64_t galleries, subjects, encounters, images, items;
	uint64_t holds; /* subjects whose holds are missing */
	uint64_t derived;
	bool may_be_outdated;
};
/* Compares a dump with the store's own counts, in the same snapshot. It sets only the numbers. */
int dump_measure_loss(struct gallery_store *store, const struct dump_counts *written,
		      struct dump_loss *loss) BM_MUST_CHECK;
/* Returns whether an item of this name is counted in dump_counts.findings. */
bool dump_is_finding(struct bytes name);

/*
 * The SHA-256 of the galleries as dump_write would write them and of the items as they are stored,
 * and the place in the change log that they are of: stores at the same place hold the same.
 */
#define DUMP_SHA256_LEN 32
int dump_digest(struct gallery_store *store, uint8_t out[DUMP_SHA256_LEN],
		struct changes_place *place) BM_MUST_CHECK;
/*
 * Adds what a dump holds to a store that has no gallery of these names, in many
 * transactions: after an error the store holds a part of it, and is to be thrown away. The
 * last one leaves an entry in the audit log, "load", with the dump's SHA-256. The change log stays
 * empty if the dump has more encounters and pictures than changes_kept.
 */
int dump_load(struct gallery_store *store, struct db *db, int64_t now_ms, uint64_t changes_kept,
	      int fd, struct dump_counts *counts) BM_MUST_CHECK;

/* next returns bytes that are valid until its next call; none at the end, or after a failure. */
struct dump_source {
	struct bytes (*next)(void *ctx);
	void *ctx;
};
/* Like dump_load, but it reads from a function, which may decrypt. */
int dump_load_from(struct gallery_store *store, struct db *db, int64_t now_ms,
		   uint64_t changes_kept, struct dump_source source,
		   struct dump_counts *counts) BM_MUST_CHECK;

#endif
