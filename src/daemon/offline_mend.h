/* --mend. Errors: BM_E* with one line for people in the message. */
#ifndef DAEMON_OFFLINE_MEND_H
#define DAEMON_OFFLINE_MEND_H

#include "daemon.h"

/* Mends a store that no daemon serves, and checks it. Returns BM_ECORRUPT if a fault is left. */
int offline_mend(const struct conf *conf, bool erases,
		 char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;

#endif
