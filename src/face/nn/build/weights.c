#include "weights.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/log.h"
#include "base/version.h"

/*
 * Smaller weights are stored in the huge pages that hold the network's steps. Memory files usually
 * lack huge pages, and so does a mapping of less than 2 MiB.
 */
#define WEIGHTS_MIN_SHARED ((size_t)16 << 20)
#define WEIGHTS_SEALS      (F_SEAL_WRITE | F_SEAL_GROW | F_SEAL_SHRINK | F_SEAL_SEAL)

/* Follows the weights in the file: model and program may be replaced while the daemon runs. */
struct weights_label {
	uint8_t digest[NN_DIGEST_LEN];
	uint64_t version, layout;
};

/* The lock belongs to the process, so it ends with one that dies while it fills the file. */
static int weights_lock(int fd, short type)
{
	const struct flock lock = {.l_type = type};
	int rc;

	do {
		rc = fcntl(fd, F_SETLKW, &lock);
	} while (rc && errno == EINTR);
	return rc;
}

/* This and the next two return nonzero with errno set. */
static int weights_write(const struct weights_source *source, const struct weights_label *label,
			 int fd)
{
	size_t len = source->len + sizeof(*label);
	char *to;
	int error;

	if (ftruncate(fd, 0) || fallocate(fd, 0, 0, (off_t)len))
		return -1;
	to = mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_POPULATE, fd, 0);
	if (to == MAP_FAILED)
		return -1;
	error = source->fill(source->net, to);
	memcpy(to + source->len, label, sizeof(*label));
	return munmap(to, len) || error || fcntl(fd, F_ADD_SEALS, WEIGHTS_SEALS);
}

static int weights_write_once(const struct weights_source *source,
			      const struct weights_label *label, int fd)
{
	int seals, failed;

	if (weights_lock(fd, F_WRLCK))
		return -1;
	seals = fcntl(fd, F_GET_SEALS);
	failed = seals < 0 ||
		 ((seals & WEIGHTS_SEALS) != WEIGHTS_SEALS && weights_write(source, label, fd));
	return weights_lock(fd, F_UNLCK) || failed;
}

/* Linux before 6.7 refuses MAP_SHARED for a sealed file. Unwritten pages are shared anyway. */
static int weights_map(int fd, size_t len, struct nn_space *out)
{
	char *start = mmap(NULL, len, PROT_READ, MAP_PRIVATE | MAP_POPULATE, fd, 0);

	if (start == MAP_FAILED)
		return -1;
	*out = (struct nn_space){start, len, start, len, len};
	return 0;
}

/* Returns NULL, or why the file cannot be used. */
static const char *weights_share(const struct weights_source *source, const struct nn_share *share,
				 struct nn_space *out)
{
	const struct bytes version = bytes_of_text(bm_version);
	struct weights_label found, label = {.layout = source->layout};

	label.version = bytes_checksum(version.data, version.len);
	memcpy(label.digest, share->digest, sizeof(label.digest));
	if (weights_write_once(source, &label, share->fd))
		return strerror(errno);
	if (pread(share->fd, &found, sizeof(found), (off_t)source->len) != sizeof(found) ||
	    memcmp(&found, &label, sizeof(label)))
		return "the model or the program was replaced; restart the daemon to save memory";
	return weights_map(share->fd, source->len, out) ? strerror(errno) : NULL;
}

int weights_open(const struct weights_source *source, const struct nn_share *share,
		 struct nn_space *out)
{
	char *beside =
		source->len < WEIGHTS_MIN_SHARED ? nn_alloc(source->space, source->len) : NULL;
	int error;

	if (beside) {
		*out = (struct nn_space){.start = beside, .len = source->len, .used = source->len};
		return source->fill(source->net, beside);
	}
	if (share && source->len >= WEIGHTS_MIN_SHARED) {
		const char *why = weights_share(source, share, out);

		if (!why)
			return 0;
		log_warning("model_weights_not_shared", "reason=%s", why);
	}
	error = nn_space_open(out, source->len);
	if (!error)
		error = source->fill(source->net, nn_alloc(out, source->len));
	return error ? error : nn_space_seal(out);
}
