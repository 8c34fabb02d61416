/* The steps that --salvage adds to --dump. A function that fails has filled the message. */
#ifndef DAEMON_OFFLINE_SALVAGE_H
#define DAEMON_OFFLINE_SALVAGE_H

#include "offline_store.h"
#include "store/dump/dump.h"

/* Opens whatever can be read of the store, and prints its faults. */
int offline_open_to_salvage(struct offline_store *offline, const struct conf *conf,
			    struct dump_loss *loss) BM_MUST_CHECK;
/* `error` is the result of the dump. This measures the loss, and fails if no gallery was saved. */
int offline_end_salvage(struct offline_store *offline, int error, const struct dump_counts *written,
			struct dump_loss *loss) BM_MUST_CHECK;
void offline_tell_loss(const struct dump_loss *loss);

#endif
