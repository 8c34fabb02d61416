/*
 * Writes the files of new keys and certificates. Functions that return an int return an exit code,
 * and print what failed.
 */
#ifndef CLI_CERT_FILES_H
#define CLI_CERT_FILES_H

#include <limits.h>
#include <openssl/bio.h>

#include "cli/cli.h"

/* The files that a command makes: base + suffix, and base.key unless the secret is empty. */
struct cert_files {
	BIO *public, *secret;
	char public_path[PATH_MAX], secret_path[PATH_MAX];
};

/* Call cert_files_finish after a failure, too. */
int cert_files_init(const struct cli *cli, struct cert_files *files, const char *base,
		    const char *suffix) BM_MUST_CHECK;
/* Writes both files or none, because neither is of use alone. */
int cert_files_write(const struct cli *cli, const struct cert_files *files) BM_MUST_CHECK;
/* Deletes the key file that cert_files_write has written, if there is one. */
void cert_files_remove_secret(const struct cert_files *files);
/* Says what was written if result is EXIT_DONE, frees the files' content, and returns result. */
int cert_files_finish(const struct cli *cli, struct cert_files *files, int result) BM_MUST_CHECK;
/* Frees the files' content, and says nothing. */
void cert_files_deinit(struct cert_files *files);
/* Makes the folders that are missing above a file. They get the same owner as the files. */
int cert_make_folders(const struct cli *cli, const char *path) BM_MUST_CHECK;
/* If the key is in a token, the key file holds its URI, and is used like any other key file. */
int cert_refer_to_token(const struct cli *cli, const struct cert_files *files) BM_MUST_CHECK;

#endif
