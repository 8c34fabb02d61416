/*
 * How a call ends: what it changed or decided goes to the writer with its entry for the audit
 * log, and the caller is answered once both are on disk.
 */
#ifndef SERVICE_CORE_ENDING_H
#define SERVICE_CORE_ENDING_H

#include "call.h"

/* The call has passed its stages: has its change and its entry written, and answers it. */
void call_conclude(struct service_call *call);
/*
 * The one way out: answers with the outcome's response, or with the error. A refusal that reveals
 * something to the caller is recorded in the audit log first. The call is gone.
 */
void call_end(struct service_call *call, int error);
/* The last part of call_end, for a call with has_only_reply_left. */
void call_send_reply(struct service_call *call);

/* Hands the call's job to the writer, whose call it is then; ends it where that fails. */
void call_write(struct service_call *call);

/* Sends one message of a stream. BM_ENOMEM. */
int call_send(struct service_call *call, const ProtobufCMessage *message);
/* Under the service's lock: its list of streams, which each leaves before its end. */
void call_list(struct service_call *call);
void call_unlist(struct service_call *call);

#endif
