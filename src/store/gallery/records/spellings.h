/*
 * How the subjects that are older than their gallery's rule for ids are spelt (base/id_rule.h).
 * With these spellings, a normal form leads to its subject. Each store finds them for itself, by
 * reading every id once: no change logs them, and no dump has them. They outlast a subject's
 * renaming, so that its entries in the audit log can still be found.
 *
 *   meta  "spellings-", a gallery -> struct spellings_record, up to the end of its texts
 *
 * Thread: the writer.  Errors: those of gallery.h.  Owns: nothing.
 */
#ifndef STORE_GALLERY_SPELLINGS_H
#define STORE_GALLERY_SPELLINGS_H

#include "handle.h"

/* Returns true if the gallery has a rule, and some of its ids were not read under that rule. */
bool spellings_wanted(struct db_txn *txn, const struct gallery_record *gallery);
/* Reads the next ids. One step is enough for a small gallery. */
int spellings_step(const struct gallery_store *store, struct db_txn *txn,
		   const struct gallery_record *gallery) BM_MUST_CHECK;
/* Notes the id of a new subject. Only a dump brings ids that are not in their normal form. */
void spellings_note(struct db_txn *txn, uint32_t gallery, const char *id);
void spellings_forget(struct db_txn *txn, uint32_t gallery);

#endif
