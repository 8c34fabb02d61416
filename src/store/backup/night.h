/* The timer's directory, as the files of this module see it. */
#ifndef STORE_BACKUP_NIGHT_H
#define STORE_BACKUP_NIGHT_H

#include "nightly.h"

/* The file of checksums is an array of these. */
struct night_record {
	struct backup_file file; /* its size is 0 if the checksum is not known */
	uint64_t is_salvaged;
};

/* The file of places is an array of these. */
struct night_end {
	char name[NAME_MAX + 1]; /* empty if the place is not known */
	struct kept_place place;
};

struct night {
	struct night_record record;
	enum { NIGHT_UNREAD, NIGHT_INTACT, NIGHT_BROKEN } state;
	struct night_end end;
	bool stays;
};

struct nightly {
	struct nightly_rules rules;
	int fd;
	char records[PATH_MAX], summary[PATH_MAX];
	struct dirent **entries; /* the directory before the new backup, by name */
	int n_entries;
	struct night *nights; /* the oldest first */
	size_t n;
};

/* Reads the checksums and the places of the backups. */
int nightly_recall(struct nightly *nightly) BM_MUST_CHECK;
int64_t nightly_began_ms(const struct night *night);
/* Returns whether a restore of the one backup reads the other. */
bool nightly_needs(const struct night *one, const struct night *other);
/* Returns whether the backup restores without --salvage. It reads the files. */
bool nightly_restores(struct nightly *nightly, const struct night *night);

#endif
