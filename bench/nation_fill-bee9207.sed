# Ports the filler to the functions of this commit. It logs every change, and keeps a million as the daemon does.
s|^#include "[a-z/]*/|#include "biomatch/|
s|&(struct db_options){\(.*\), DB_SCRUB}|\1, 16|
s|gallery_gathered(o->store, &txn)|changes_prune(\&txn, \&(struct changes_limits){INT32_MAX, 1000000}, put.now_ms, UINT32_MAX)|
s|\.recognisability = 1, ||
/gallery_gather(\|keep_changes(\|\.digest =/d
