#include "keyfile.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "file.h"
#include "spawning.h"

struct keyfile_place {
	char path[PATH_MAX];
	const char *credential; /* the credential's name; NULL for an ordinary file */
	bool is_encrypted;
};

static _Thread_local char keyfile_last_fault[256];

const char *keyfile_fault(void)
{
	return keyfile_last_fault;
}

void keyfile_set_fault(const char *format, ...)
{
	char text[sizeof(keyfile_last_fault)];
	va_list args;

	/* The former text may be an argument. */
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	strcpy(keyfile_last_fault, text);
}

/* A unit gets one byte in place of a credential whose file is missing. */
static bool keyfile_is_at(const char *folder, const char *name, const char *suffix,
			  char path[PATH_MAX])
{
	struct stat st;

	return snprintf(path, PATH_MAX, "%s/%s%s", folder, name, suffix) < PATH_MAX &&
	       !stat(path, &st) && st.st_size != 1;
}

/* systemd loads a name either encrypted or not, so the units use two names for one key. */
bool keyfile_find_credential(const char *name, char path[PATH_MAX])
{
	const char *folder = getenv("CREDENTIALS_DIRECTORY");

	return folder && (keyfile_is_at(folder, name, "", path) ||
			  keyfile_is_at(folder, name, ".plain", path) ||
			  keyfile_is_at(folder, name, KEYFILE_ENCRYPTED, path));
}

/* A command that root runs beside the service looks in the places that systemd loads from. */
static bool keyfile_find_stored(const char *name, struct keyfile_place *out)
{
	static const struct {
		const char *folder, *suffix;
		bool is_encrypted;
	} stores[] = {
		{"/etc/biomatchd", KEYFILE_ENCRYPTED, true},
		{"/etc/biomatchd/pki", KEYFILE_ENCRYPTED, true},
		{"/etc/biomatchd", "", false},
		{"/etc/credstore.encrypted", "", true},
		{"/etc/credstore", "", false},
		{"/run/credentials/biomatchd.service", "", false},
	};

	for (size_t i = 0; i < sizeof(stores) / sizeof(stores[0]); i++) {
		out->is_encrypted = stores[i].is_encrypted;
		if (keyfile_is_at(stores[i].folder, name, stores[i].suffix, out->path))
			return true;
	}
	return false;
}

static int keyfile_locate_credential(const char *name, struct keyfile_place *out)
{
	out->credential = name;
	if (!*name || strchr(name, '/'))
		return keyfile_fail(
			"a credential has a name without a slash, as in credential:lane.key");
	if (keyfile_find_credential(name, out->path))
		return 0;
	if (getenv("CREDENTIALS_DIRECTORY"))
		return keyfile_fail("the unit has no such credential; add "
				    "LoadCredentialEncrypted=%.60s:FILE with 'systemctl edit'",
				    name);
	if (keyfile_find_stored(name, out))
		return 0;
	return keyfile_fail("this is no systemd unit, and /etc/credstore.encrypted has no such "
			    "credential; store it there and use sudo");
}

bool keyfile_has_encrypted(const char *path)
{
	char encrypted[PATH_MAX];

	return snprintf(encrypted, sizeof(encrypted), "%s" KEYFILE_ENCRYPTED, path) < PATH_MAX &&
	       !access(encrypted, F_OK);
}

static int keyfile_locate(const char *name, struct keyfile_place *out)
{
	const size_t prefix = strlen(KEYFILE_CREDENTIAL);
	const char *slash = strrchr(name, '/');

	*out = (struct keyfile_place){0};
	if (!strncmp(name, KEYFILE_CREDENTIAL, prefix))
		return keyfile_locate_credential(name + prefix, out);
	if (!access(name, F_OK) || !keyfile_has_encrypted(name))
		return snprintf(out->path, PATH_MAX, "%s", name) < PATH_MAX
			       ? 0
			       : keyfile_fail("%s", strerror(ENAMETOOLONG));
	out->credential = slash ? slash + 1 : name;
	if (getenv("CREDENTIALS_DIRECTORY"))
		return keyfile_locate_credential(out->credential, out);
	snprintf(out->path, PATH_MAX, "%s" KEYFILE_ENCRYPTED, name);
	out->is_encrypted = true;
	return 0;
}

bool keyfile_exists(const char *name)
{
	struct keyfile_place place;

	return !keyfile_locate(name, &place) && !access(place.path, F_OK);
}

static bool keyfile_is_later(const char *path, const struct stat *copy)
{
	struct stat st;

	return !stat(path, &st) && st.st_size != copy->st_size &&
	       (st.st_mtim.tv_sec != copy->st_mtim.tv_sec
			? st.st_mtim.tv_sec > copy->st_mtim.tv_sec
			: st.st_mtim.tv_nsec > copy->st_mtim.tv_nsec);
}

bool keyfile_is_outdated(const char *name, const char *origin)
{
	const char *folder = getenv("CREDENTIALS_DIRECTORY");
	char encrypted[PATH_MAX + sizeof(KEYFILE_ENCRYPTED)];
	struct keyfile_place place;
	struct stat copy;

	if (!folder || keyfile_locate(name, &place) ||
	    strncmp(place.path, folder, strlen(folder)) != 0 || stat(place.path, &copy))
		return false;
	snprintf(encrypted, sizeof(encrypted), "%s" KEYFILE_ENCRYPTED, origin);
	return keyfile_is_later(origin, &copy) || keyfile_is_later(encrypted, &copy);
}

/* Reads to the end, since the descriptor may be a pipe. */
static int keyfile_read_all(int fd, struct keyfile *out)
{
	ssize_t n;

	do {
		n = read(fd, out->data + out->len, sizeof(out->data) - out->len);
		if (n < 0 && errno != EINTR)
			return keyfile_fail("%s", strerror(errno));
		out->len += n > 0 ? (size_t)n : 0;
		if (out->len > KEYFILE_MAX)
			return keyfile_fail("it is too large to be a key");
	} while (n);
	out->data[out->len] = '\0';
	return 0;
}

static int keyfile_decrypt(const struct keyfile_place *place, struct keyfile *out)
{
	char name[NAME_MAX + 8];
	const char *const argv[] = {"systemd-creds", "decrypt", name, "--", place->path, "-", NULL};
	const struct spawn how = {
		.argv = argv, .fds = {SPAWN_SAME, SPAWN_PIPE, SPAWN_NULL}, .n_fds = 3};
	int from, error, status;
	pid_t pid;

	snprintf(name, sizeof(name), "--name=%s", place->credential);
	pid = spawn_start(&how, &from);
	if (pid < 0)
		return keyfile_fail("it is an encrypted credential; install systemd-creds");
	error = keyfile_read_all(from, out);
	close(from);
	/* If SIGCHLD is ignored, there is no status, and the key's own checks have to do. */
	status = spawn_wait(pid);
	if (error || (status <= 0 && out->len))
		return error;
	if (geteuid())
		return keyfile_fail("it is an encrypted credential; run this with sudo");
	return keyfile_fail("systemd-creds cannot decrypt it; encrypt it on this machine, with an "
			    "empty --name=");
}

int keyfile_read(const char *name, struct keyfile *out)
{
	struct keyfile_place place;
	struct stat st;
	int fd, error = keyfile_locate(name, &place);

	out->len = 0;
	out->is_credential = place.credential != NULL;
	out->is_exposed = false;
	if (error)
		return error;
	if (place.is_encrypted)
		return keyfile_decrypt(&place, out);
	fd = open(place.path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return keyfile_fail("%s", strerror(errno));
	out->is_exposed = fstat(fd, &st) || file_is_exposed(&st);
	error = keyfile_read_all(fd, out);
	close(fd);
	return error;
}
