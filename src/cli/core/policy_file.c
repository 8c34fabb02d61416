#include "policy_file.h"

#include <libgen.h>
#include <unistd.h>

#include "base/conf/yaml.h"
#include "local.h"

void policy_file_locate(const char *config, char out[PATH_MAX])
{
	char message[YAML_MESSAGE_LEN], copy[PATH_MAX];
	struct yaml_tree *tree = NULL;
	const bool is_read = !yaml_tree_open(config, &tree, message);
	const struct yaml_value *file = is_read ? local_option(tree, "policy", "file") : NULL;
	const char *name = file ? file->text : "policy.yaml";

	snprintf(copy, sizeof(copy), "%s", config);
	if (*name == '/')
		snprintf(out, PATH_MAX, "%s", name);
	else
		snprintf(out, PATH_MAX, "%.2000s/%.2000s", dirname(copy), name);
	if (is_read)
		yaml_tree_close(tree);
}

struct policy *policy_file_read(const char *path, char message[POLICY_MESSAGE_LEN])
{
	struct policy *policy;

	return policy_open(path, NULL, &policy, message) ? NULL : policy;
}

int policy_file_open(const struct cli *cli, const char *path, struct policy **out)
{
	char message[POLICY_MESSAGE_LEN] = "out of memory";
	const char *hint = "the service's own policy needs sudo; --policy names another one";

	*out = policy_file_read(path, message);
	if (*out)
		return EXIT_DONE;
	cli_fail(cli, EXIT_LOCAL,
		 &(struct failure){.message = message,
				   .hint = !cli->options.policy && access(path, R_OK) ? hint
										      : NULL});
	return EXIT_LOCAL;
}
