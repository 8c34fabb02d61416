/* The private daemon: its configuration, its start and its end. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>

#include "base/file.h"
#include "base/parse.h"
#include "base/policy_in_force.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "launch.h"
#include "net/wire/typed.h"

#define BIOMATCHD_FORMER_POLICY "store/" POLICY_IN_FORCE_FILE
#define BIOMATCHD_LOG           "biomatchd.log"
#define BIOMATCHD_POLL_US       20000
#define BIOMATCHD_LINE          512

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
static unsigned biomatchd_port(const struct launch_daemon *daemon)
{
	char address[BIOMATCHD_LINE], host[PARSE_HOST_MAX + 1];
	uint16_t port;

	if (daemon->port || !biomatchd_last_line("target", address) ||
	    parse_address(address, host, &port))
		return daemon->port;
	return port;
}

/* On a busy laptop a late answer is better than a refusal, so the limits on time are long. */
static int biomatchd_configure(unsigned port)
{
	/* These are meant for the unit in which the terminal runs. */
	static const char *const foreign[] = {"CREDENTIALS_DIRECTORY", "NOTIFY_SOCKET"};
	char face[PATH_MAX];
	int error = child_locate("biomatch-face", face);

	if (error)
		return error;
	for (size_t i = 0; i < sizeof(foreign) / sizeof(foreign[0]); i++) {
		if (unsetenv(foreign[i]))
			return launch_fail("%s cannot be unset: %m", foreign[i]);
	}
	if ((mkdir("store", 0700) && errno != EEXIST) || (unlink("port") && errno != ENOENT) ||
	    (unlink("biomatch-face") && errno != ENOENT) || symlink(face, "biomatch-face"))
		return launch_fail("the folder cannot be written: %m");
	return launch_write("biomatchd.yaml",
			    "# This file is written again at each start.\n"
			    "server:\n"
			    "  listen: " LAUNCH_HOST ":%u\n"
			    "  certificate: server.pem\n"
			    "  private_key: server.key\n"
			    "  client_ca: ca.pem\n"
			    "  queue: 4096\n"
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
			    port);
}

static int biomatchd_spawn(struct launch_daemon *daemon, unsigned port)
{
	static const char *const argv[] = {"biomatchd", "--config=./biomatchd.yaml",
					   "--port-file=port", NULL};
	int log, error = biomatchd_configure(port);

	if (error)
		return error;
	log = open(BIOMATCHD_LOG, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (log < 0)
		return launch_fail(BIOMATCHD_LOG " cannot be written: %m");
	error = child_start(argv, (int[]){STDIN_FILENO, log, log}, &daemon->pid);
	close(log);
	return error;
}

static int biomatchd_fail(const struct launch_daemon *daemon, int status)
{
	char line[BIOMATCHD_LINE];

	if (WIFSIGNALED(status) || !biomatchd_last_line(BIOMATCHD_LOG, line))
		snprintf(line, sizeof(line), "%s",
			 WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) : "it cannot be run");
	if (!daemon->folder)
		return launch_fail("the private service has ended (%s)", line);
	return launch_fail("the service has ended (%s); see %s/" BIOMATCHD_LOG, line,
			   daemon->folder);
}

static bool biomatchd_has_ended(struct launch_daemon *daemon, int *status)
{
	if (!waitpid(daemon->pid, status, WNOHANG))
		return false;
	daemon->pid = 0;
	return true;
}

int biomatchd_check(struct launch_daemon *daemon)
{
	int status = 0;

	return biomatchd_has_ended(daemon, &status) ? biomatchd_fail(daemon, status) : 0;
}

/* Another program can take a port at any moment, so only a start shows whether it is free. */
int biomatchd_start(struct launch_daemon *daemon)
{
	unsigned wanted = biomatchd_port(daemon);
	char port[BIOMATCHD_LINE];
	int status = 0, error;

	/*
	 * The caller writes the policy anew for each start, and relies on it. With this file, the
	 * daemon could go on with the last start's policy, and nobody would be there to confirm.
	 */
	if (!launch_remove(BIOMATCHD_FORMER_POLICY))
		return launch_fail(BIOMATCHD_FORMER_POLICY " cannot be removed: %m");
	error = biomatchd_spawn(daemon, wanted);
	while (!error && !biomatchd_last_line("port", port)) {
		usleep(BIOMATCHD_POLL_US);
		if (!biomatchd_has_ended(daemon, &status))
			continue;
		if (!wanted || !WIFEXITED(status) || WEXITSTATUS(status) != EX_UNAVAILABLE)
			return biomatchd_fail(daemon, status);
		wanted = 0;
		error = biomatchd_spawn(daemon, wanted);
	}
	if (error)
		return error;
	snprintf(daemon->target, sizeof(daemon->target), LAUNCH_HOST ":%.5s", port);
	if (daemon->port && strtoul(port, NULL, 10) != daemon->port)
		launch_say("Port %u is not free, so the service is at %s.", daemon->port,
			   daemon->target);
	return launch_write("target", "%s\n", daemon->target);
}

struct biomatch_options biomatchd_client_options(const struct launch_daemon *daemon)
{
	return (struct biomatch_options){.target = daemon->target,
					 .certificate = "lane.pem",
					 .private_key = "lane.key",
					 .ca = "ca.pem",
					 .connect_ms = LAUNCH_TIMEOUT_MS};
}

int biomatchd_create_gallery(const struct launch_daemon *daemon, const char *name)
{
	Biomatch__V1__CreateGalleryRequest request = BIOMATCH__V1__CREATE_GALLERY_REQUEST__INIT;
	const struct biomatch_options options = biomatchd_client_options(daemon);
	char purpose[] = "trial", id[64], message[BIOMATCH_MESSAGE_MAX];
	struct biomatch_client *client;
	struct biomatch_status status;
	struct arena arena = {0};
	ProtobufCMessage *reply;
	int error = 0;

	if (biomatch_client_open(&options, &client, message))
		return launch_fail("the keys cannot be used: %s", message);
	snprintf(id, sizeof(id), "%s-%lld-%d", name, (long long)time(NULL), daemon->pid);
	request.purpose = purpose;
	request.name = (char *)name;
	request.request_id = id;
	if (biomatch_client_call(client, WIRE_CALL(AdminService, CreateGallery, &request),
				 LAUNCH_TIMEOUT_MS, &arena, &reply, &status))
		error = launch_fail("the service does not answer: %s",
				    biomatch_client_error(client));
	else if (!reply && status.code != GRPC_ALREADY_EXISTS)
		error = launch_fail("the gallery cannot be created: %s", status.message);
	arena_deinit(&arena);
	biomatch_client_close(client);
	return error;
}

int biomatchd_create_store(void)
{
	static const char *const argv[] = {"biomatchd", "--config=./biomatchd.yaml",
					   "--create-store", NULL};
	const int error = biomatchd_configure(0);
	char line[PATH_MAX];

	if (error || child_ask(argv, line))
		return error;
	return launch_fail("the service cannot start with this policy and pack; see above");
}

int biomatchd_stop(struct launch_daemon *daemon)
{
	int status = 0;

	if (!daemon->pid)
		return 0;
	if (kill(daemon->pid, SIGTERM) || waitpid(daemon->pid, &status, 0) < 0)
		return launch_fail("the service cannot be ended: %m");
	daemon->pid = 0;
	return status ? biomatchd_fail(daemon, status) : 0;
}
