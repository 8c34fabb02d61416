/*
 * The service's part in making a node, before that node runs.
 *
 * Thread: one.  Errors: BM_ELOG, BM_ENOMEM, and those of db.  Owns: nothing.
 */
#ifndef SERVICE_JOINING_H
#define SERVICE_JOINING_H

#include "store/db/db.h"
#include "store/sharedlog/sharedlog.h"

/* Returns BM_EKEY if the node that has reported last has a store key that `keys` lacks. */
int service_check_store_keys(struct sharedlog *log, const struct keys *keys,
			     int64_t deadline_ns) BM_MUST_CHECK;
/*
 * Adds the audit log of a restored store to the copy of this node's log in the folder. A copy that
 * has later entries, or another log, stays as it is.
 */
int service_inherit_audit(struct db *restored, const char *folder, const char *node) BM_MUST_CHECK;

#endif
