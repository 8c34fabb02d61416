/*
 * The change log as a stream, for standbys (docs/machines.md).
 */
#ifndef SERVICE_STANDBY_FEEDER_H
#define SERVICE_STANDBY_FEEDER_H

#include "biomatch/v1/admin_service.pb-c.h"
#include "service/core/call.h"
#include "store/changes/changes.h"

extern const struct rpc stream_changes_rpc;

int feeder_open(struct service *service, struct feeder **out) BM_MUST_CHECK;
/* Ends every stream once it has all changes. Only the peer may begin a new one. */
void feeder_drain(struct feeder *feeder);
/* Under the service's lock. Returns whether a stream that ends could miss this call's change. */
bool feeder_refuses(const struct feeder *feeder, const struct rpc *rpc);
void feeder_close(struct feeder *feeder);
/* Streams under way. */
unsigned feeder_streams(struct feeder *feeder);
/* Of its thread, see pulse.h. */
uint32_t feeder_late_ms(const struct feeder *feeder);

#endif
