/* biomatch-try [--json] [--no-browser] [--port=N] [--pack=NAME] [FOLDER]: see `biomatch try`. */
#include <errno.h>
#include <getopt.h>
#include <signal.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/parse.h"
#include "web.h"

/* The exit statuses of biomatch(1). */
#define TRY_EXIT_USAGE 2
#define TRY_EXIT_LOCAL 6
/* Describes the running trial to a second start. */
#define TRY_RUNNING "running.json"

struct try_options {
	const char *folder, *pack, *downloads;
	uint64_t port;
	bool no_browser;
};

static bool try_parse(int argc, char **argv, struct try_options *o)
{
	static const struct option options[] = {{"json", no_argument, NULL, 'j'},
						{"no-browser", no_argument, NULL, 'n'},
						{"port", required_argument, NULL, 'p'},
						{"pack", required_argument, NULL, 'm'},
						{0}};
	int key;

	while ((key = getopt_long(argc, argv, "", options, NULL)) != -1) {
		if (key == '?' || (key == 'p' && parse_uint(optarg, 1, UINT16_MAX, &o->port)))
			return false;
		if (key == 'm')
			o->pack = optarg;
		launch_json |= key == 'j';
		o->no_browser |= key == 'n';
	}
	o->folder = argv[optind];
	return argc - optind <= 1;
}

static int try_join(const struct trial *trial, const struct try_options *o)
{
	json_t *about = json_load_file(TRY_RUNNING, 0, NULL);
	int error;

	if (!about)
		return launch_fail("the trial in %s is starting or ending; try again in a moment",
				   trial->folder);
	if (o->port || o->pack)
		launch_say("A running trial keeps its port and its pack.");
	error = welcome_show(about, true, !o->no_browser);
	json_decref(about);
	return error;
}

static int try_make_secret(struct trial *trial)
{
	uint8_t random[TRY_SECRET_LEN / 2];

	if (getentropy(random, sizeof(random)))
		return launch_fail("the system has no random numbers: %m");
	bytes_to_hex(random, sizeof(random), trial->secret);
	return 0;
}

static int try_withdraw(void)
{
	if (unlink(TRY_RUNNING) && errno != ENOENT)
		return launch_fail(TRY_RUNNING " cannot be removed: %m");
	return 0;
}

static json_t *try_describe(const struct trial *trial, int port)
{
	return json_pack("{s:o,s:i,s:i,s:s,s:s,s:s,s:o,s:o}", "url",
			 json_sprintf("http://" LAUNCH_HOST ":%d/#%s", port, trial->secret), "port",
			 port, "pid", getpid(), "target", trial->daemon.target, "folder",
			 trial->folder, "pack", trial->pack, "rates", rates_describe(), "clients",
			 samples_describe(trial));
}

static int try_serve(struct trial *trial, struct web *web, const struct try_options *o)
{
	json_t *about = try_describe(trial, web->listening.port);
	char *text = about ? json_dumps(about, 0) : NULL;
	int error = text ? launch_write(TRY_RUNNING, "%s\n", text) : launch_fail("out of memory");

	if (!error)
		error = web_start(web, trial, text);
	if (!error)
		error = welcome_show(about, false, !o->no_browser) ?: web_run(web);
	free(text);
	json_decref(about);
	return try_withdraw() ?: error;
}

static int try_start(struct trial *trial)
{
	trial->daemon.folder = trial->folder;
	return rates_write_policy() ?: biomatchd_start(&trial->daemon) ?: biomatchd_create_gallery(&trial->daemon, "trial");
}

static int try_run(struct trial *trial, const struct try_options *o)
{
	struct web web = {0};
	int error = try_withdraw() ?: web_listen(&web, (unsigned)o->port);

	if (!error)
		error = try_make_secret(trial) ?: folder_make_keys();
	if (!error)
		error = folder_choose_pack(trial, o->pack, o->downloads);
	if (!error)
		error = try_start(trial) ?: try_serve(trial, &web, o);
	web_deinit(&web);
	if (biomatchd_stop(&trial->daemon) || error)
		return BM_EIO;
	launch_say("\nThe trial has ended. Its data stays in %s.", trial->folder);
	return 0;
}

int main(int argc, char **argv)
{
	const char *downloads = getenv("BIOMATCH_DOWNLOADS");
	char absolute[PATH_MAX];
	struct try_options options = {.downloads =
					      downloads ? realpath(downloads, absolute) : NULL};
	struct trial trial = {0};
	bool is_running = false;
	int error;

	launch_command = "biomatch try";
	if (!try_parse(argc, argv, &options)) {
		launch_fail("the command line is wrong; see 'biomatch try --help'");
		return TRY_EXIT_USAGE;
	}
	signal(SIGPIPE, SIG_IGN);
	error = folder_enter(&trial, options.folder, &is_running);
	if (!error)
		error = is_running ? try_join(&trial, &options) : try_run(&trial, &options);
	return error ? TRY_EXIT_LOCAL : 0;
}
