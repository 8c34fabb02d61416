/*
 * The choice of the model pack. A store keeps its model wherever it is copied, so the pack of that
 * model replaces a face.pack that cannot read the store. face.pack may also be a folder of packs.
 *
 * Thread: main's.  Errors: none; whoever opens the pack or the store reports their faults.
 */
#ifndef DAEMON_CHOICE_H
#define DAEMON_CHOICE_H

#include <limits.h>

#include "daemon.h"
#include "store/gallery/gallery.h"

struct choice {
	const struct conf *given;
	struct conf conf; /* the same, but face.pack points to the field below */
	char pack[PATH_MAX];
	struct gallery_info missing; /* a gallery whose pack is not here; else its name is empty */
	int64_t next_look_ns;
};

/* Chooses for the store as it is on disk. The process must have one thread. */
void choice_init(struct choice *choice, const struct conf *given);
/* Looks for a whole pack that can read the gallery. */
bool choice_find(const struct conf *conf, const struct gallery_info *gallery, char out[PATH_MAX]);
/* Says how to get that pack, and returns BM_EMODEL. */
int choice_advise(const struct gallery_info *gallery, char message[DAEMON_MESSAGE_LEN]);
/* Says which other pack the store in `dir` will use, or how to get it. Empty if the given one fits.
 */
void choice_describe(const struct conf *given, char *dir, char out[DAEMON_MESSAGE_LEN]);
/*
 * Returns true if a running daemon cannot read its store, and `out` has a pack that can. A follower
 * learns the model from its first changes, and a pack may be installed at any time.
 */
bool choice_watch(struct choice *choice, const struct daemon *daemon, char out[PATH_MAX]);

#endif
