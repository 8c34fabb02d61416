/*
 * The index and the summary of an archive, shared by the code that writes, checks and searches it.
 */
#ifndef STORE_AUDIT_ARCHIVE_FORMAT_H
#define STORE_AUDIT_ARCHIVE_FORMAT_H

#include "archive.h"
#include "export.h"

#define BLOCK_ROWS 255

/* Big-endian, so that rows sort as their bytes. */
struct archive_row {
	uint8_t pseudonym[8], offset[8];
};

struct archive_block {
	uint8_t checksum[8];
	struct archive_row rows[BLOCK_ROWS];
};

struct archive_end {
	uint8_t checksum[8], first[8], last[8], blocks[8], hash[AUDIT_HASH_LEN];
};

/* These sizes include the field's tag and length. */
#define BLOCK_FIELD_LEN (3 + sizeof(struct archive_block))
#define END_FIELD_LEN   (2 + sizeof(struct archive_end))

/*
 * Opens an archive at its first entry, and reads its summary. Returns BM_EINVAL if the file is not
 * an archive.
 */
int archive_open(const char *path, struct audit_export **file,
		 struct audit_archive_summary *summary) BM_MUST_CHECK;
/* Keeps errno. */
void archive_close(struct audit_export *file);

/* Rows in memory. Begin with all zeros, and free `at`. */
struct archive_rows {
	struct archive_row *at;
	size_t n, room;
};
int archive_rows_add(struct archive_rows *rows, const struct archive_row *row) BM_MUST_CHECK;
void archive_rows_sort(struct archive_rows *rows);

#endif
