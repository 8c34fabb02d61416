/*
 * The counts that several daemons have, because the store of one was restored from the backup of
 * another (store/backup/series.h).
 */
#ifndef CLI_COPIES_H
#define CLI_COPIES_H

#include "biomatch/v1/admin_service.pb-c.h"

/* Of the answers for one month, it leaves each series only in the one that has most of it. */
void copies_remove(Biomatch__V1__GetErrorRatesResponse *const *answers, size_t n);

#endif
