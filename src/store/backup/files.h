/* Checksums of backups' files, which show without the private key whether a chain is whole. */
#ifndef STORE_BACKUP_FILES_H
#define STORE_BACKUP_FILES_H

#include "format.h"

/* Returns NULL if memory is out. Free the state with XXH3_freeState. */
XXH3_state_t *files_sum_new(void);
void files_sum_end(const XXH3_state_t *state, struct backup_file *file);

#define FILES_SHA256_HEX 65
int files_sha256(const char *path, char out[FILES_SHA256_HEX]) BM_MUST_CHECK;

int files_path(const char *dir, const char *name, char out[PATH_MAX]) BM_MUST_CHECK;
/*
 * Checks that a restore would find the file intact in dir, under any name. A file of size 0 has no
 * checksum yet, and gets that of its present bytes. Returns BM_EBACKUP with the cause in message.
 */
int files_check_link(const char *dir, struct backup_file *file,
		     char message[BACKUP_MESSAGE_LEN]) BM_MUST_CHECK;

#endif
