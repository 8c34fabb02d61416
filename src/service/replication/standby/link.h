/*
 * A connection to the other daemon of a pair, which `follow.leader` names. One thread uses it.
 */
#ifndef SERVICE_STANDBY_LINK_H
#define SERVICE_STANDBY_LINK_H

#include "biomatch/client.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "net/client/lasting.h"
#include "rank.h"
#include "service/core/call.h"

/* Why the last call ended. */
struct link_end {
	enum { LINK_FAILED, LINK_UNAVAILABLE, LINK_REFUSED } kind; /* the peer said the last two */
	char reason[64];
	char message[BIOMATCH_MESSAGE_MAX];
};

struct link {
	const struct service *service;
	struct credentials *credentials; /* all links of a daemon share them */
	int wake_fd;                     /* ends a call with CANCELLED once it can be read */
	struct biomatch_client *client;  /* NULL while it is closed */
	struct arena arena;
	struct link_end end;
};

/* What StreamChanges is asked, and who gets its messages. */
struct link_question {
	const struct rank *rank; /* the own place and claim, and what link_compare has found */
	uint32_t idle_ms;
	int (*take)(void *ctx, const ProtobufCMessage *message);
	void *ctx;
};

/* Returns NULL if memory is out. */
struct credentials *link_new_credentials(const struct service_leader *peer);
/* Reads the certificate again, so a renewed one is used. If it fails, link->end says why. */
int link_open(struct link *link) BM_MUST_CHECK;
void link_close(struct link *link);
/*
 * Compares the two logs, which changes no role. Returns false if the peer has not answered;
 * link->end says why. The peer's epoch is 0 if it has answered without the end of its log.
 */
bool link_compare(struct link *link, uint32_t idle_ms, struct rank *out);
/* One stream of changes; link->end says how it ended. */
void link_stream(struct link *link, const struct link_question *question);
/* True if the peer answers that it accepts no changes. This leaves no entry in its audit log. */
bool link_peer_is_passive(struct link *link);

void link_fail(struct link *link, int error);
bool link_ended_with(const struct link *link, int error);

#endif
