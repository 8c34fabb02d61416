/*
 * The logs of a cluster in one folder. Each node has an export or an archive of its own there, and
 * a command runs once for each.
 */
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>

#include "audit.h"
#include "base/file.h"

static int audit_nodes_compare(const void *a, const void *b)
{
	return strcmp(a, b);
}

bool audit_nodes_are_at(const char *path, struct audit_nodes *out)
{
	DIR *folder = opendir(path);
	const struct dirent *file;

	out->n = 0;
	if (!folder)
		return false;
	while (out->n < AUDIT_MAX_STORED_NODES && (file = readdir(folder)))
		out->n += audit_node_of_file(file->d_name, out->names[out->n]);
	closedir(folder);
	qsort(out->names, out->n, sizeof(*out->names), audit_nodes_compare);
	return out->n;
}

int audit_nodes_run_one(struct cli *cli, const char *node, int (*run)(struct cli *cli))
{
	struct options *o = &cli->options;
	char *const folder = o->args[0], file[AUDIT_NODE_FILE_LEN];
	int result;

	o->node = node;
	o->args[0] = PATH_IN(folder, audit_node_to_file(node, file));
	result = run(cli);
	o->args[0] = folder;
	o->node = NULL;
	return result;
}

void audit_nodes_print_name(const struct cli *cli)
{
	char clean[AUDIT_NODE_FILE_LEN];

	if (!cli->options.node || cli->options.json)
		return;
	text_clean(cli->options.node, clean, sizeof(clean));
	print_fact("node", "%s", clean);
	(void)fflush(stdout);
}

int audit_nodes_run(struct cli *cli, const struct audit_nodes *nodes, int (*run)(struct cli *cli))
{
	int result = AUDIT_NOT_FOUND;

	if (cli->options.first)
		return audit_failf(cli, EXIT_USAGE, 0, "--first needs the log of one node");
	for (size_t i = 0; i < nodes->n; i++) {
		const int own = audit_nodes_run_one(cli, nodes->names[i], run);

		if (own != AUDIT_NOT_FOUND && (result == AUDIT_NOT_FOUND || result == EXIT_DONE))
			result = own;
	}
	return result;
}

int audit_nodes_run_all(struct cli *cli, int (*run)(struct cli *cli))
{
	const char *folder = cli->options.args[0];
	struct audit_nodes nodes = {0};
	struct audit_signed own;
	int result;

	if (cli->options.node || cli->options.request_id)
		return audit_failf(cli, EXIT_USAGE, 0,
				   "--all-nodes cannot be combined with --node or --request-id");
	result = audit_sign(cli, &own);
	if (result)
		return result;
	for (; nodes.n < own.n_nodes && nodes.n < AUDIT_MAX_STORED_NODES; nodes.n++)
		snprintf(nodes.names[nodes.n], AUDIT_NODE_LEN, "%s", own.nodes[nodes.n]);
	qsort(nodes.names, nodes.n, sizeof(*nodes.names), audit_nodes_compare);
	if (mkdir(folder, 0700) ? errno != EEXIST : file_sync_directory(folder) != 0)
		return cli_fail_file(cli, "make the folder", BM_EIO);
	return audit_nodes_run(cli, &nodes, run);
}
