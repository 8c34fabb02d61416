/* packs, and init's choice of a pack. The program biomatch-packs has the hub's client. */
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/conf/yaml.h"
#include "base/installed.h"
#include "base/memstream.h"
#include "base/spawning.h"
#include "cli/core/local.h"
#include "face/pack/pack.h"
#include "packs.h"
#include "policy/review.h"

#define PACKS_PROGRAM "biomatch-packs"
#define PACKS_BASE    "faceplugin"
/* The shipped configuration names this pack, so that an upgrade never changes a service's model. */
#define PACKS_SHIPPED PACKS_BASE "-0.0.1"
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
	char path[PATH_MAX];

	return installed_find("../share/biomatch", "packs", path) && !access(path, W_OK);
}

/*
 * Fetches a pack, by default the preferred one. line gets its directory. If the preferred one
 * cannot be had in full, line gets the name of the best pack that needs no network.
 */
static bool packs_fetch(const char *name, char line[PATH_MAX])
{
	const char *argv[5] = {PACKS_PROGRAM};
	char path[PATH_MAX];
	const struct spawn how = {
		.argv = argv, .path = path, .fds = {SPAWN_SAME, SPAWN_PIPE}, .n_fds = 2};
	int output;
	size_t n = 1;
	FILE *from;
	pid_t pid;

	if (!packs_may_install())
		argv[n++] = "--into=packs";
	argv[n++] = name ? "--" : "--default";
	argv[n] = name ?: "--no-fallback";
	*line = '\0';
	pid = !fflush(stdout) && local_find(PACKS_PROGRAM, path) ? spawn_start(&how, &output) : -1;
	if (pid < 0)
		return false;
	from = fdopen(output, "r");
	if (!from || !fgets(line, PATH_MAX, from))
		*line = '\0';
	line[strcspn(line, "\n")] = '\0';
	if (from)
		fclose(from);
	else
		close(output);
	return !spawn_wait(pid) && *line;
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

/* Prints the command of this process, with --pack after its first two words. */
static void packs_print_command(FILE *to, const char *pack)
{
	FILE *from = fopen("/proc/self/cmdline", "re");
	size_t room = 0, n = 0;
	char *word = NULL;

	while (from && getdelim(&word, &room, '\0', from) > 0) {
		fprintf(to, " %s", QUOTED(word));
		if (++n == 2)
			fprintf(to, " --pack=%s", QUOTED(pack));
	}
	if (n < 2)
		fprintf(to, " biomatch init --pack=%s ...", QUOTED(pack));
	free(word);
	if (from)
		fclose(from);
}

/* The hint ends with the command that accepts the weaker pack. */
static int packs_refuse(const struct cli *cli, const char *message, const char *remedy,
			const char *pack)
{
	char *hint = NULL;
	size_t len;
	FILE *to = memstream_open(&hint, &len);
	bool has_hint = false;
	int result;

	if (to) {
		fprintf(to, "%s; to accept the weaker pack, which needs no network, run:", remedy);
		packs_print_command(to, pack);
		has_hint = !fclose(to);
	}
	result = cli_fail(cli, EXIT_LOCAL,
			  &(struct failure){.message = message, .hint = has_hint ? hint : remedy});
	free(hint);
	return result;
}

static int packs_choose_named(const struct cli *cli, const char *name, char dir[PATH_MAX])
{
	if (strchr(name, '/'))
		snprintf(dir, PATH_MAX, "%s", name);
	else if (!packs_fetch(name, dir))
		return cli_fail(cli, EXIT_LOCAL,
				&(struct failure){.message = "the pack was not installed; "
							     "nothing was changed"});
	return EXIT_DONE;
}

static int packs_choose_unnamed(const struct cli *cli, const struct yaml_tree *config,
				const struct policy *policy, char dir[PATH_MAX])
{
	const struct yaml_value *pack = local_option(config, "face", "pack");
	const char *purpose = policy_find_trusting(policy);
	char message[512], remedy[PATH_MAX + 128], used[PATH_MAX];

	if (!pack)
		return EXIT_DONE;
	if (packs_is_shipped(pack) && !packs_has_store(config) && !packs_fetch(NULL, dir)) {
		if (!*dir || !strcmp(dir, PACKS_BASE))
			return packs_refuse(
				cli, "the default pack could not be fetched; nothing was changed",
				"'biomatch packs sface' says why", PACKS_BASE);
		return packs_refuse(cli,
				    "two of the three liveness networks could not be fetched; "
				    "nothing was changed",
				    "docs/policy.md#three-networks says how to get them", dir);
	}
	/* The daemon's check reports a pack that is missing. */
	if (!purpose || !realpath(*dir ? dir : pack->text, used) ||
	    packs_judge_liveness(used) != PACKS_WEAK_NETWORK)
		return EXIT_DONE;
	snprintf(message, sizeof(message), PACKS_WEAK_LIVENESS "; nothing was changed", purpose);
	snprintf(remedy, sizeof(remedy), "'biomatch packs --liveness=%s' adds the others", used);
	return packs_refuse(cli, message, remedy, used);
}

int packs_choose(const struct cli *cli, const char *path, const struct policy *policy,
		 char dir[PATH_MAX])
{
	char message[YAML_MESSAGE_LEN];
	struct yaml_tree *config;
	int result;

	*dir = '\0';
	if (cli->options.pack)
		return packs_choose_named(cli, cli->options.pack, dir);
	if (yaml_tree_open(path, &config, message))
		return cli_fail(cli, EXIT_LOCAL, &(struct failure){.message = message});
	result = packs_choose_unnamed(cli, config, policy, dir);
	yaml_tree_close(config);
	return result;
}

static int packs_write(const struct cli *cli, const char *path, const struct yaml_tree *config,
		       const char *dir, char **before)
{
	const struct yaml_value *pack = local_option(config, "face", "pack");
	char real[PATH_MAX], *changed;
	int error;

	if (pack && realpath(pack->text, real) && !strcmp(real, dir))
		return EXIT_DONE;
	changed = pack ? packs_replace(yaml_tree_text(config), pack, dir) : NULL;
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
		printf("set face.pack to %s\n", dir);
	return EXIT_DONE;
}

int packs_configure(const struct cli *cli, const char *path, const char *dir, char **before)
{
	char message[YAML_MESSAGE_LEN];
	struct yaml_tree *config;
	int result;

	*before = NULL;
	if (!*dir)
		return EXIT_DONE;
	if (yaml_tree_open(path, &config, message))
		return cli_fail(cli, EXIT_LOCAL, &(struct failure){.message = message});
	result = packs_write(cli, path, config, dir, before);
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
