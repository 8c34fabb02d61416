/*
 * The fields of which exports and archives are made. Every one has a length and a number below 16,
 * so that its tag is one byte.
 */
#ifndef STORE_AUDIT_EXPORT_H
#define STORE_AUDIT_EXPORT_H

#include "audit.h"

enum tag {
	TAG_FORMAT = 0x0a,
	TAG_HEAD = 0x12,
	TAG_ENTRY = 0x1a,
	TAG_INDEX = 0x22,
	TAG_SUMMARY = 0x2a
};

#define ARCHIVE_FORMAT "biomatch-audit-archive-1"

struct audit_export {
	FILE *file;
	uint8_t *head, *entry;
	size_t head_len; /* 0 in an archive */
	bool is_archive;
};

int export_write_field(FILE *file, enum tag tag, struct bytes value) BM_MUST_CHECK;
/* Reads a field into room for AUDIT_ENTRY_MAX bytes; *len is 0 at the file's end. */
int export_read_field(FILE *file, enum tag tag, uint8_t *value, size_t *len) BM_MUST_CHECK;

#endif
