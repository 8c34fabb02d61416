/* The trial's daemon: its configuration, its start and its end. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "base/listen.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "relay.h"

#define BIOMATCHD_LOG     "biomatchd.log"
#define BIOMATCHD_POLL_US 20000
#define BIOMATCHD_LINE    512

/* Reads the last line of a file. Returns false if there is none. */
static bool biomatchd_last_line(const char *path, char line[BIOMATCHD_LINE])
{
	FILE *file = fopen(path, "re");
	bool found = false;

	if (!file)
		return false;
	while (fgets(line, BIOMATCHD_LINE, file))
		found = true;
	fclose(file);
	line[found ? strcspn(line, "\n") : 0] = '\0';
	return found;
}

/* Programs have the printed address in them, so the last start's port is used while it is free. */
static unsigned biomatchd_port(void)
{
	char address[BIOMATCHD_LINE], message[256];
	struct listening probe;

	if (!biomatchd_last_line("target", address) || listen_open(address, &probe, message))
		return 0;
	listen_close(&probe);
	return probe.port;
}

/* On a busy laptop a late answer is better than a refusal, so the limits on time are long. */
static int biomatchd_configure(void)
{
	char face[PATH_MAX];
	int error = child_locate("biomatch-face", face);

	if (error)
		return error;
	if ((mkdir("store", 0700) && errno != EEXIST) || (unlink("port") && errno != ENOENT) ||
	    (unlink("biomatch-face") && errno != ENOENT) || symlink(face, "biomatch-face"))
		return try_fail("the folder cannot be written: %m");
	return folder_write("biomatchd.yaml",
			    "# `biomatch try` writes this file at each start.\n"
			    "server:\n"
			    "  listen: " TRY_HOST ":%u\n"
			    "  certificate: server.pem\n"
			    "  private_key: server.key\n"
			    "  client_ca: ca.pem\n"
			    "  json: true\n"
			    "  wait: 2m\n"
			    "  handshake: 1m\n"
			    "  drain: 2s\n"
			    "ops:\n"
			    "  enabled: false\n"
			    "store:\n"
			    "  path: store\n"
			    "  map_size: 4GiB\n"
			    "face:\n"
			    "  start: 5m\n"
			    "  run: 1m\n"
			    "  pack: pack\n"
			    "  program: biomatch-face\n",
			    biomatchd_port());
}

static int biomatchd_spawn(struct trial *trial)
{
	static const char *const argv[] = {"biomatchd", "--config=./biomatchd.yaml",
					   "--port-file=port", NULL};
	/* These are meant for the unit in which the terminal runs. */
	static const char *const foreign[] = {"CREDENTIALS_DIRECTORY", "NOTIFY_SOCKET"};
	int log, error;

	for (size_t i = 0; i < TRY_COUNT(foreign); i++) {
		if (unsetenv(foreign[i]))
			return try_fail("%s cannot be unset: %m", foreign[i]);
	}
	log = open(BIOMATCHD_LOG, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (log < 0)
		return try_fail("%s/" BIOMATCHD_LOG " cannot be written: %m", trial->folder);
	error = child_start(argv, (int[]){STDIN_FILENO, log, log}, &trial->daemon);
	close(log);
	return error;
}

static int biomatchd_fail(const struct trial *trial, int status)
{
	char line[BIOMATCHD_LINE];

	if (WIFSIGNALED(status) || !biomatchd_last_line(BIOMATCHD_LOG, line))
		snprintf(line, sizeof(line), "%s",
			 WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) : "it cannot be run");
	return try_fail("the service has ended (%s); see %s/" BIOMATCHD_LOG, line, trial->folder);
}

int biomatchd_check(struct trial *trial)
{
	int status = 0;

	if (!waitpid(trial->daemon, &status, WNOHANG))
		return 0;
	trial->daemon = 0;
	return biomatchd_fail(trial, status);
}

static int biomatchd_wait(struct trial *trial)
{
	char port[BIOMATCHD_LINE];

	while (!biomatchd_last_line("port", port)) {
		const int error = biomatchd_check(trial);

		if (error)
			return error;
		usleep(BIOMATCHD_POLL_US);
	}
	snprintf(trial->target, sizeof(trial->target), TRY_HOST ":%.5s", port);
	return folder_write("target", "%s\n", trial->target);
}

static int biomatchd_create_gallery(const struct trial *trial)
{
	Biomatch__V1__CreateGalleryRequest request = BIOMATCH__V1__CREATE_GALLERY_REQUEST__INIT;
	char name[] = "trial", id[64];
	struct biomatch_client *client;
	struct biomatch_status status;
	struct arena arena = {0};
	ProtobufCMessage *reply;
	int error = relay_connect(trial, &client);

	if (error)
		return error;
	snprintf(id, sizeof(id), "start-%lld-%d", (long long)time(NULL), trial->daemon);
	request.purpose = request.name = name;
	request.request_id = id;
	if (biomatch_client_call(client, "/biomatch.v1.AdminService/CreateGallery", &request.base,
				 &biomatch__v1__create_gallery_response__descriptor,
				 RELAY_TIMEOUT_MS, &arena, &reply, &status))
		error = try_fail("the service does not answer: %s", biomatch_client_error(client));
	else if (!reply && status.code != GRPC_ALREADY_EXISTS)
		error = try_fail("the gallery cannot be created: %s", status.message);
	arena_deinit(&arena);
	biomatch_client_close(client);
	return error;
}

int biomatchd_start(struct trial *trial)
{
	int error = rates_write_policy() ?: biomatchd_configure();

	if (!error)
		error = biomatchd_spawn(trial) ?: biomatchd_wait(trial);
	return error ?: biomatchd_create_gallery(trial);
}

int biomatchd_stop(struct trial *trial)
{
	int status = 0;

	if (!trial->daemon)
		return 0;
	if (kill(trial->daemon, SIGTERM) || waitpid(trial->daemon, &status, 0) < 0)
		return try_fail("the service cannot be ended: %m");
	trial->daemon = 0;
	return status ? biomatchd_fail(trial, status) : 0;
}
