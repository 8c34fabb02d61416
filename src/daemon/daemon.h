/*
 * The composition root: what the daemon is made of, opened in the order in which
 * the parts need each other and closed in the reverse.
 *
 * Thread: all of it on the main thread.
 * Errors: BM_E* with one line for people in the message.
 */
#ifndef DAEMON_DAEMON_H
#define DAEMON_DAEMON_H

#include <stdbool.h>
#include <stdint.h>

#include "base/conf/conf.h"
#include "biomatch/error.h"
#include "net/net.h"
#include "service/service.h"

#define DAEMON_MESSAGE_LEN 65536

struct daemon;

/* Opens every part; on return calls are served. listen NULL for the configuration's. */
int daemon_open(const struct conf *conf, const char *listen, struct daemon **out,
		char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/* Lets calls finish for as long as the configuration says, then closes every part. */
void daemon_close(struct daemon *daemon);

uint16_t daemon_port(const struct daemon *daemon);
/*
 * Reads again the store key, the policy, the certificates and lists of server and documents, and
 * of the configuration store.map_size, log.level and max_age. What is not valid is logged and not
 * used.
 */
void daemon_reload(struct daemon *daemon);
/*
 * Names the configuration's file, and its content at the start. Both are borrowed. A reload needs
 * them. With them, a tick also answers dry runs of a reload, and notices the options that wait for
 * a restart.
 */
void daemon_set_source(struct daemon *daemon, const char *config, const struct conf *given);
/* Every second. False while a part hangs: do not notify the watchdog then. */
bool daemon_tick(struct daemon *daemon);

/*
 * Checks what daemon_open would read, without opening the store or the address. After a success,
 * the message is empty, or has a reservation about the staged pack or the administrator.
 */
int daemon_check(const struct conf *conf, char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;

/* What the transport's callbacks need; the service until its last call, the metrics until the end.
 */
struct transport {
	struct service *service;
	struct metrics *metrics;
};

/* The transport's callbacks, which hand calls to the service and count connections. */
struct net_handler transport_handler(struct transport *transport);
/* The same for the officers' page, which makes calls about cases alone. */
struct net_handler transport_officers_handler(struct transport *transport);

#endif
