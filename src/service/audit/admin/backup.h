/*
 * The thread that serves the Backup RPC.
 */
#ifndef SERVICE_ADMIN_BACKUP_H
#define SERVICE_ADMIN_BACKUP_H

#include "service/core/call.h"

struct backup;

int backup_open(struct service *service, struct backup **out) BM_MUST_CHECK;
/* Ends a backup that is being made, and begins no other. */
void backup_drain(struct backup *backup);
/* Once no call is open. */
void backup_close(struct backup *backup);
/* backup_age.c: how old the last backup and the copies in the vault are. */
void backup_write_metrics(struct service *service, struct scrape *out);

#endif
