/*
 * What the files of the offline commands share: a store that is read, a store that is made, and
 * their messages. A function that fails has filled the message.
 */
#ifndef DAEMON_OFFLINE_STORE_H
#define DAEMON_OFFLINE_STORE_H

#include "offline.h"
#include "store/audit/audit.h"
#include "store/db/db.h"
#include "store/keys/envelope.h"

/* A store that is looked at. */
struct look {
	struct keys *keys;
	struct pack *pack, *staged; /* the latter of a second model; NULL for none */
	struct db *live, *db;       /* if db is a snapshot, live is its store */
	struct gallery_store *store;
	uint64_t faults, entries;
	char *message;
	const struct audit_trust *trust; /* NULL where signatures are not judged */
};

/* Both return the error, and fill the message unless it is 0. The second adds errno's text. */
int offline_fail(struct look *look, int error, const char *what);
int offline_fail_file(struct look *look, int error, const char *path);
/* The same as the first, for work that sorts in a file (base/sorter.h). */
int offline_fail_sorting(struct look *look, int error, const char *what);

/* Opens the keys and the packs. */
int offline_open_inputs(struct look *look, const struct conf *conf) BM_MUST_CHECK;
int offline_open_galleries(struct look *look, const char *dir) BM_MUST_CHECK;
/* Opens the store in dir for short reads, after the inputs. */
int offline_open_store(struct look *look, const struct conf *conf, const char *dir) BM_MUST_CHECK;
/* Opens the inputs and a snapshot of the store. */
int offline_open_look(struct look *look, const struct conf *conf, const char *dir) BM_MUST_CHECK;
void offline_close_look(struct look *look);
int offline_open_recipient(struct look *look, const char *path, bool is_private,
			   struct envelope_key **out) BM_MUST_CHECK;

/* Prints every fault. BM_ECORRUPT if there was one. */
int offline_check(struct look *look, const char *dir) BM_MUST_CHECK;
/* The same for a store that is not open. Returns the number of its audit entries. */
int offline_check_dir(const struct conf *conf, const char *dir, char *message,
		      uint64_t *entries) BM_MUST_CHECK;

/* Where a store is made and checked, beside the place that it is for. */
struct site {
	char dir[4096], data[4200], lock[4200], owner[4200], target[4200];
};

/* Fails if the configuration has a store. unfinished_remove removes the site. */
int offline_make_site(struct look *look, const struct conf *conf, struct site *site) BM_MUST_CHECK;
/* Opens look->db there, for writing. */
int offline_open_site(struct look *look, const struct conf *conf, const struct site *site,
		      enum db_scrubbing scrubbing) BM_MUST_CHECK;
int offline_move_in(struct look *look, const struct conf *conf,
		    const struct site *site) BM_MUST_CHECK;

#endif
