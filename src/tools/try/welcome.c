/* What the user gets once the trial runs: lines in the terminal, and the page in a browser. */
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "base/spawning.h"
#include "try.h"

#define WELCOME_FILE "open.html"

static const char *welcome_text(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key)) ?: "";
}

static bool welcome_is_set(const char *variable)
{
	const char *value = getenv(variable);

	return value && *value;
}

/* The browser is detached, so that it outlives the trial and prints nothing into its terminal. */
static bool welcome_launch(const char *path)
{
	static const char script[] = "cd / && set -- ${BROWSER:-xdg-open} \"$1\" && "
				     "command -v \"$1\" && { \"$@\" & }";
	sigset_t defaults;
	const struct spawn how = {
		.argv = (const char *[]){"sh", "-c", script, "sh", path, NULL},
		.path = "/bin/sh",
		.fds = {SPAWN_SAME, SPAWN_NULL, SPAWN_NULL},
		.n_fds = 3,
		.flags = POSIX_SPAWN_SETSID,
		.defaults = &defaults,
	};

	sigemptyset(&defaults);
	sigaddset(&defaults, SIGPIPE);
	return !spawn_wait(spawn_start(&how, NULL));
}

/* All users can read a process's arguments, so the browser gets the secret in a private file. */
static bool welcome_open_page(const json_t *about)
{
	char path[PATH_MAX + sizeof(WELCOME_FILE)];

	if (!*welcome_text(about, "url"))
		return false;
	if (!welcome_is_set("BROWSER") && !welcome_is_set("DISPLAY") &&
	    !welcome_is_set("WAYLAND_DISPLAY"))
		return false;
	snprintf(path, sizeof(path), "%s/" WELCOME_FILE, welcome_text(about, "folder"));
	if (launch_write(path,
			 "<!doctype html>\n<title>biomatch</title>\n"
			 "<meta http-equiv=\"refresh\" content=\"0; url=%s\">\n",
			 welcome_text(about, "url")))
		return false;
	return welcome_launch(path);
}

static void welcome_print(const json_t *about, bool is_running, bool is_open)
{
	const json_t *clients = json_object_get(about, "clients");
	const int port = (int)json_integer_value(json_object_get(about, "port"));

	for (size_t i = 0; i < json_array_size(clients); i++) {
		const json_t *client = json_array_get(clients, i);

		printf("\n%s:\n%s", welcome_text(client, "name"), welcome_text(client, "lines"));
	}
	printf("\nThese lines connect to your service; the page has whole programs.\n"
	       "Its purpose and its gallery are called trial. It uses the pack %s.\n"
	       "Its data is in %s; delete that folder to erase it.\n\n",
	       welcome_text(about, "pack"), welcome_text(about, "folder"));
	if (json_is_true(json_object_get(about, "in_container")))
		puts("Those lines and that folder are inside the container.");
	if (!is_open && welcome_is_set("SSH_CONNECTION"))
		printf("On your own computer, first run: ssh -N -L %d:" LAUNCH_HOST
		       ":%d THIS-MACHINE\n",
		       port, port);
	printf("%s\n\n    %s\n\n",
	       is_open ? "Your browser opens the page. If it does not, use this private address:"
		       : "Open this private address in your browser:",
	       welcome_text(about, "url"));
	if (is_running)
		printf("The trial was running already. Ctrl-C in its terminal ends it, or: kill "
		       "%d\n",
		       (int)json_integer_value(json_object_get(about, "pid")));
	else
		puts("Ctrl-C ends the trial.");
}

void welcome_summarise(FILE *to, const json_t *about)
{
	fprintf(to, "A throw-away service runs at %s, with the policy %s and the pack %s.\n",
		welcome_text(about, "target"), welcome_text(about, "policy"),
		welcome_text(about, "pack"));
	if (*welcome_text(about, "url"))
		fprintf(to, "The officers' page: %s\n", welcome_text(about, "url"));
}

static void welcome_print_endpoints(const json_t *about)
{
	const json_t *uri;
	const char *name;

	puts("\nEach name is a --profile of biomatch. Programs use $" LAUNCH_TRIAL "/" TRY_ENDPOINTS
	     "/NAME.pem and NAME.key.\n");
	json_object_foreach(json_object_get(about, "endpoints"), name, uri)
	{
		printf("%-27s %s\n", name, json_string_value(uri));
	}
	puts("\nTo connect, paste these lines into another shell:");
	environment_print(welcome_text(about, "folder"), json_object_get(about, "environment"));
	puts("\nSample photographs are in $" LAUNCH_TRIAL "/samples.");
	welcome_summarise(stdout, about);
	puts("Ctrl-C ends the trial, and erases its data.");
}

int welcome_show(const json_t *about, bool is_running, bool wants_browser)
{
	const bool is_open = wants_browser && welcome_open_page(about);

	if (!launch_json && json_object_get(about, "policy"))
		welcome_print_endpoints(about);
	else if (!launch_json)
		welcome_print(about, is_running, is_open);
	else if (!json_dumpf(about, stdout, 0))
		putchar('\n');
	return fflush(stdout) || ferror(stdout) ? launch_fail("the output cannot be written: %m")
						: 0;
}
