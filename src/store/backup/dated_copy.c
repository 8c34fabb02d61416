/* The dated key that travels with the timer's backups. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "night.h"

struct dated_sealed {
	uint8_t data[256];
	size_t len;
};

static int dated_copy_put(void *ctx, const void *data, size_t len)
{
	struct dated_sealed *sealed = ctx;

	if (len > sizeof(sealed->data) - sealed->len)
		return BM_ENOMEM;
	memcpy(sealed->data + sealed->len, data, len);
	sealed->len += len;
	return 0;
}

static int dated_copy_write(const char *path, const struct dated_key *file,
			    const struct envelope_key *recipient)
{
	struct dated_sealed sealed = {0};
	struct envelope *envelope = NULL;
	int error = envelope_begin_writing(recipient, dated_copy_put, &sealed, &envelope);

	if (!error)
		error = envelope_write(envelope, file, sizeof(*file))
				?: envelope_end_writing(envelope);
	envelope_free(envelope);
	if (error)
		return error;
	return access(path, F_OK) ? file_replace(path, sealed.data, sealed.len, 0600)
				  : file_replace_secret(path, sealed.data, sealed.len);
}

bool nightly_has_dated(const struct nightly *nightly)
{
	return !faccessat(nightly->fd, NIGHTLY_DATED_KEY, F_OK, 0);
}

int nightly_seal_dated(struct nightly *nightly, const char *key_file,
		       const struct envelope_key *recipient)
{
	struct kept kept = kept_read(nightly->summary);
	struct dated_key file = {0};
	int error = keys_read_dated(key_file, &file);

	if (!error)
		error = dated_copy_write(PATH_IN(nightly->rules.dir, NIGHTLY_DATED_KEY), &file,
					 recipient);
	kept.dated = bytes_get_be64(file.number);
	bytes_wipe(&file, sizeof(file));
	if (!error && kept_write(nightly->summary, &kept))
		log_warning("backup_not_noted", "error=%s", strerror(errno));
	return error;
}

int nightly_restore_dated(const char *sealed_file, const struct envelope_key *key,
			  const char *key_file)
{
	const int fd = open(sealed_file, O_RDONLY | O_CLOEXEC);
	struct envelope *envelope = NULL;
	struct bytes file = {0};
	int error;

	if (fd < 0)
		return BM_EBACKUP;
	error = envelope_begin_reading(fd, key, &envelope) ?: envelope_read(envelope, &file);
	if (!error)
		error = file.len == sizeof(struct dated_key)
				? file_replace(key_file, file.data, file.len, 0600)
				: BM_EBACKUP;
	envelope_free(envelope);
	close(fd);
	return error;
}
