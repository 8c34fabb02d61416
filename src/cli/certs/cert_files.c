#include "cert_files.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/parse.h"
#include "base/pkcs11.h"
#include "cert.h"

/* Takes the rights of whoever called sudo, who is in its variables; false where nobody did. */
static bool cert_become_caller(void)
{
	const char *user = getenv("SUDO_UID"), *group = getenv("SUDO_GID");
	uint64_t uid, gid;

	return !geteuid() && user && group && !parse_uint(user, 1, UINT32_MAX - 1, &uid) &&
	       !parse_uint(group, 0, UINT32_MAX - 1, &gid) && !setegid((gid_t)gid) &&
	       !seteuid((uid_t)uid);
}

/*
 * Writes what a memory BIO holds to a new file. Under sudo it belongs to whoever called it, as an
 * integrator who has to read their key, unless they may not write there: a service's own files
 * are root's.
 */
static int cert_write_bio(const char *path, BIO *bio, unsigned mode)
{
	char *data;
	const size_t len = (size_t)BIO_get_mem_data(bio, &data);
	const bool is_caller = cert_become_caller();
	int error = file_write_new(path, data, len, mode);
	const int reason = errno;

	if (is_caller && (seteuid(0) || setegid(0)))
		abort();
	if (error && is_caller && reason == EACCES)
		return file_write_new(path, data, len, mode);
	errno = reason;
	return error;
}

static bool cert_make_folder(const char *path)
{
	const bool is_caller = cert_become_caller();
	const bool is_made = !mkdir(path, 0755);

	if (is_caller && (seteuid(0) || setegid(0)))
		abort();
	return (is_made || !mkdir(path, 0755)) && !file_sync_directory(path);
}

int cert_make_folders(const struct cli *cli, const char *path)
{
	char copy[PATH_MAX];

	snprintf(copy, sizeof(copy), "%s", path);
	for (char *at = copy; *at && (at = strchr(at + 1, '/')); *at = '/') {
		*at = '\0';
		if (access(copy, F_OK) && !cert_make_folder(copy))
			return cert_fail_path(cli, "make the folder", copy, BM_EIO);
	}
	return EXIT_DONE;
}

int cert_replace(const struct cli *cli, const char *path, BIO *from)
{
	char *data, target[PATH_MAX];
	const long len = BIO_get_mem_data(from, &data);
	struct stat st;
	const bool is_there = realpath(path, target) && !stat(target, &st);
	/* The service has to read the file, whatever the caller's umask is. */
	const mode_t mask = umask(0);
	int error = file_replace(is_there ? target : path, data, (size_t)len,
				 is_there ? st.st_mode & 0777 : 0644);

	umask(mask);
	/* The timer may not call chown. That is harmless if everybody can still read the file. */
	if (!error && is_there && !geteuid() && chown(target, st.st_uid, st.st_gid) &&
	    (st.st_uid || (st.st_gid != getegid() && !(st.st_mode & S_IROTH))))
		error = BM_EIO;
	return error ? cert_fail_path(cli, "write", path, error) : EXIT_DONE;
}

int cert_files_init(const struct cli *cli, struct cert_files *files, const char *base,
		    const char *suffix)
{
	*files = (struct cert_files){.public = BIO_new(BIO_s_mem()),
				     .secret = BIO_new(BIO_s_secmem())};
	if (snprintf(files->public_path, PATH_MAX, "%s%s", base, suffix) >= PATH_MAX ||
	    snprintf(files->secret_path, PATH_MAX, "%s.key", base) >= PATH_MAX) {
		errno = ENAMETOOLONG;
		return cli_fail_file(cli, "write the key", BM_EIO);
	}
	return files->public && files->secret ? EXIT_DONE : cert_fail_openssl(cli, "make the key");
}

static bool cert_files_have_secret(const struct cert_files *files)
{
	return BIO_pending(files->secret) > 0;
}

void cert_files_remove_secret(const struct cert_files *files)
{
	if (cert_files_have_secret(files))
		unlink(files->secret_path);
}

int cert_files_write(const struct cli *cli, const struct cert_files *files)
{
	int error = cert_files_have_secret(files)
			    ? cert_write_bio(files->secret_path, files->secret, 0600)
			    : 0;

	if (error)
		return cert_fail_path(cli, "write", files->secret_path, error);
	error = cert_write_bio(files->public_path, files->public, 0644);
	if (!error)
		return EXIT_DONE;
	error = cert_fail_path(cli, "write", files->public_path, error);
	cert_files_remove_secret(files);
	return error;
}

void cert_files_deinit(struct cert_files *files)
{
	BIO_free(files->public);
	BIO_free(files->secret);
}

int cert_files_finish(const struct cli *cli, struct cert_files *files, int result)
{
	if (!result && cli->options.json)
		result = cli->options.is_step
				 ? EXIT_DONE
				 : json_tell(json_pack("{s:i}", "written",
						       1 + cert_files_have_secret(files)));
	else if (!result && cert_files_have_secret(files))
		printf("wrote %s and %s\n", files->public_path, files->secret_path);
	else if (!result)
		printf("wrote %s\n", files->public_path);
	cert_files_deinit(files);
	return result;
}

int cert_refer_to_token(const struct cli *cli, const struct cert_files *files)
{
	const char *name = cli->options.use_key;

	if (pkcs11_is_uri(name) && BIO_printf(files->secret, "%s\n", name) <= 0)
		return cert_fail_openssl(cli, "encode the key");
	return EXIT_DONE;
}
