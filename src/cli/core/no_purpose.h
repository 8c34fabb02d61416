/*
 * The refusal of a call that named no purpose, and for which the service could choose none. Its
 * reason is always FIELD_MISSING, so only its text says whether naming a purpose would help.
 *
 * Thread: any.  Errors: none.  Owns: nothing.
 */
#ifndef CLI_CORE_NO_PURPOSE_H
#define CLI_CORE_NO_PURPOSE_H

#include "biomatch/client.h"

/* Returns the next step after such a refusal, or NULL for any other status. */
const char *no_purpose_hint(const struct biomatch_status *status);
/* Returns whether the refusal says that no purpose gives the caller the operation read. */
bool no_purpose_reads(const struct biomatch_status *status);

#endif
