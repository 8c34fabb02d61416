/*
 * One link of a chain as it is read. It returns its records in order, and reads those of the former
 * link as it needs them, so a whole chain is read in one pass.
 */
#ifndef STORE_BACKUP_LINK_H
#define STORE_BACKUP_LINK_H

#include "codec.h"

struct link {
	char path[PATH_MAX];
	int fd;
	struct envelope *envelope;
	struct decoder in; /* its error is set in the link that is at fault */
	bool is_data_file; /* in.left has its first chunk, and there is no head */
	struct link_head head;
	struct link *former;

	/* The last record; it is valid until the next one is read. */
	const struct full_key *key;
	struct bytes value;

	struct buffer buffer;
	uint64_t to_keep, sum;
	bool has_ended;
};

/* Reads the head of a file. *out is to be closed after an error, too. */
int link_reader_open(const char *path, const struct envelope_key *key,
		     struct link **out) BM_MUST_CHECK;
/* Closes the former links, too. */
void link_reader_close(struct link *link);
/*
 * Reads the next record. Returns false at the end, or after an error in this link or a former one.
 */
bool link_reader_next(struct link *link);

#endif
