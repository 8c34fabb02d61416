#include "shipped.h"

#include <string.h>
#include <sys/stat.h>

#include "base/installed.h"

static const char *shipped_file(const char *name)
{
	static const char *const files[][2] = {{"cards", "cards.yaml"},
					       {"doors", "doors.yaml"},
					       {"example", "policy.yaml"},
					       {"hongkong", "hongkong.yaml"}};

	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		if (!strcmp(name, files[i][0]))
			return files[i][1];
	}
	return NULL;
}

int policy_locate(const char *name, char path[PATH_MAX], char message[POLICY_MESSAGE_LEN])
{
	const char *file = shipped_file(name);
	struct stat st;

	if (strchr(name, '/') || (!stat(name, &st) && !S_ISDIR(st.st_mode))) {
		snprintf(path, PATH_MAX, "%s", name);
		return 0;
	}
	if (file && (installed_find("../share/biomatch", file, path) ||
		     installed_find("../../config", file, path)))
		return 0;
	snprintf(
		message, POLICY_MESSAGE_LEN, "%.256s: %s", name,
		file ? "this policy is not installed; install the package biomatchd, or name a file"
		     : "No such file or shipped policy; name a file, or cards, doors, example or "
		       "hongkong");
	return BM_ECONF;
}

bool policy_is_example(const struct policy *policy)
{
	static const char prefix[] = "example-";

	return !strncmp(policy_version(policy), prefix, strlen(prefix));
}
