/* Which certificates renew themselves, when, and for how long. */
#ifndef CLI_RENEWING_SCHEDULE_H
#define CLI_RENEWING_SCHEDULE_H

#include "cli/certs/cert_record.h"

/* Returns whether a certificate is a machine's and not deliberately short, and its CA is here. */
bool schedule_covers(const struct cert_entry *entry, const STACK_OF(X509) * cas);
/* Returns the time from which it is renewed. */
int64_t schedule_due_s(const struct cert_entry *entry);
/* Returns the lifetime of its renewal. */
int64_t schedule_lifetime_s(const struct cert_entry *entry);

#endif
