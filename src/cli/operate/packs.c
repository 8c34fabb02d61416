/* packs, and init's choice of a pack. The program biomatch-packs has the hub's client. */
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/conf/yaml.h"
#include "base/memstream.h"
#include "cli/core/local.h"
#include "face/pack/pack.h"
#include "packs.h"

#define PACKS_PROGRAM "biomatch-packs"
/* The shipped configuration names this pack, so that an upgrade never changes a service's model. */
#define PACKS_SHIPPED "faceplugin-0.0.1"
/* The SHA-256 of its liveness network. `calibrate --new` copies that file under another name. */
#define PACKS_NETWORK "afa783b7e902fdfcf323a7240cac2a1c580c25314ea4161129dc1b0d100dc32d"
#define PACKS_PLAIN   "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-+/"

int run_packs(struct cli *cli)
{
	const struct options *o = &cli->options;
	const char *argv[12] = {PACKS_PROGRAM};
	size_t n = 1;

	if (o->json)
		argv[n++] = "--json";
	if (o->is_default)
		argv[n++] = "--default";
	if (o->source) {
		argv[n++] = "--source";
		argv[n++] = o->source;
	}
	if (o->into) {
		argv[n++] = "--into";
		argv[n++] = o->into;
	}
	if (o->liveness) {
		argv[n++] = "--liveness";
		argv[n++] = o->liveness;
	}
	argv[n++] = "--";
	argv[n] = o->n_args ? o->args[0] : NULL;
	local_exec(PACKS_PROGRAM, argv);
	return EXIT_LOCAL;
}

static bool packs_has_store(const struct yaml_tree *config)
{
	const struct yaml_value *store = local_option(config, "store", "path");
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/data.mdb", store ? store->text : "");
	return store && !access(path, F_OK);
}

static bool packs_is_shipped(const struct yaml_value *pack)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s", pack->text);
	return !strcmp(basename(path), PACKS_SHIPPED);
}

/* Returns whether this program is installed, and may add a pack to the installation. */
static bool packs_may_install(void)
{
	char self[PATH_MAX] = "", path[PATH_MAX + 32];

	if (readlink("/proc/self/exe", self, sizeof(self) - 1) <= 0)
		return false;
	snprintf(path, sizeof(path), "%s/../share/biomatch/packs", dirname(self));
	return !access(path, W_OK);
}

/* Fetches a pack, by default the preferred one. line gets the program's only line of output. */
static bool packs_fetch(const char *name, char line[PATH_MAX])
{
	const char *argv[5] = {PACKS_PROGRAM};
	int ends[2], status = -1;
	size_t n = 1;
	FILE *from;
	pid_t pid;

	if (!packs_may_install())
		argv[n++] = "--into=packs";
	argv[n++] = name ? "--" : "--default";
	argv[n] = name;
	*line = '\0';
	if (fflush(stdout) || pipe2(ends, O_CLOEXEC))
		return false;
	pid = fork();
	if (!pid) {
		if (dup2(ends[1], STDOUT_FILENO) >= 0)
			local_exec(PACKS_PROGRAM, argv);
		_exit(127);
	}
	close(ends[1]);
	from = fdopen(ends[0], "r");
	if (!from || !fgets(line, PATH_MAX, from))
		*line = '\0';
	line[strcspn(line, "\n")] = '\0';
	if (from)
		fclose(from);
	else
		close(ends[0]);
	return pid > 0 && waitpid(pid, &status, 0) == pid && !status && *line;
}

static void packs_print_scalar(FILE *to, const char *text)
{
	if (!text[strspn(text, PACKS_PLAIN)]) {
		fputs(text, to);
		return;
	}
	fputc('\'', to);
	for (; *text; text++) {
		if (*text == '\'')
			fputc('\'', to);
		fputc(*text, to);
	}
	fputc('\'', to);
}

/* Changes the pack's value and keeps every other byte. Returns NULL if that is not possible. */
static char *packs_replace(const char *text, const struct yaml_value *pack, const char *dir)
{
	const char *begin = text, *end;
	char *changed = NULL;
	size_t len;
	FILE *to;

	for (unsigned line = 1; line < pack->line; line++)
		begin += strcspn(begin, "\n") + (strchr(begin, '\n') != NULL);
	begin = strstr(begin, pack->text);
	if (!begin || begin == text)
		return NULL;
	end = begin + strlen(pack->text);
	if (strchr("'\"", begin[-1]) && *end == begin[-1])
		begin--, end++;
	to = memstream_open(&changed, &len);
	if (!to)
		return NULL;
	fwrite(text, 1, (size_t)(begin - text), to);
	packs_print_scalar(to, dir);
	fputs(end, to);
	return fclose(to) ? NULL : changed;
}

static int packs_configure(const struct cli *cli, const char *path, const struct yaml_tree *config,
			   char **before)
{
	const struct yaml_value *pack = local_option(config, "face", "pack");
	const char *name = cli->options.pack;
	char line[PATH_MAX], *changed;
	int error;

	if (!name && (!pack || !packs_is_shipped(pack) || packs_has_store(config)))
		return EXIT_DONE;
	if (!packs_fetch(name, line)) {
		if (name)
			return cli_fail(cli, EXIT_LOCAL,
					&(struct failure){.message = "the pack was not installed; "
								     "nothing was changed"});
		if (*line)
			fprintf(cli->options.json ? stderr : stdout, "%s\n", line);
		return EXIT_DONE;
	}
	if (pack && !strcmp(pack->text, line))
		return EXIT_DONE;
	changed = pack ? packs_replace(yaml_tree_text(config), pack, line) : NULL;
	*before = strdup(yaml_tree_text(config));
	error = changed && *before ? local_rewrite(path, changed) : BM_EINVAL;
	free(changed);
	if (error)
		return cli_fail(
			cli, EXIT_LOCAL,
			&(struct failure){.message = "face.pack cannot be changed",
					  .hint = "write the directory that 'biomatch packs "
						  "NAME' prints into the configuration"});
	if (!cli->options.json)
		printf("set face.pack to %s\n", line);
	return EXIT_DONE;
}

int packs_choose(const struct cli *cli, const char *path, char **before)
{
	char message[YAML_MESSAGE_LEN];
	struct yaml_tree *config;
	int result;

	*before = NULL;
	if (yaml_tree_open(path, &config, message))
		return cli_fail(cli, EXIT_LOCAL, &(struct failure){.message = message});
	result = packs_configure(cli, path, config, before);
	yaml_tree_close(config);
	return result;
}

void packs_undo(const char *path, const char *before)
{
	if (before && local_rewrite(path, before))
		fprintf(stderr, "%s cannot be restored: %m; check face.pack\n", path);
}

enum packs_liveness packs_judge_liveness(const char *dir)
{
	enum packs_liveness liveness = PACKS_OTHER;
	char message[PACK_MESSAGE_LEN], sha256[2 * PACK_SHA256_LEN + 1];
	struct pack *pack;

	if (pack_open(dir, false, &pack, message))
		return liveness;
	bytes_to_hex(pack->liveness[0].model.sha256, PACK_SHA256_LEN, sha256);
	if (pack->n_liveness == 1)
		liveness = !strcmp(sha256, PACKS_NETWORK) ? PACKS_WEAK_NETWORK : PACKS_OWN_NETWORK;
	pack_close(pack);
	return liveness;
}
