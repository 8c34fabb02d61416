#include "kept_policy.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/conf/yaml.h"
#include "base/file.h"
#include "base/log.h"
#include "store/audit/audit.h"
#include "timekeeper.h"

#define KEPT_PREFIX   "# sha256 "
#define KEPT_HEAD_LEN (sizeof(KEPT_PREFIX "\n") - 1 + (size_t)2 * AUDIT_HASH_LEN)

static int kept_make_head(struct bytes text, char out[KEPT_HEAD_LEN + 1])
{
	uint8_t digest[AUDIT_HASH_LEN];
	char hex[2 * AUDIT_HASH_LEN + 1];
	const int error = audit_hash(text, digest);

	if (error)
		return error;
	bytes_to_hex(digest, sizeof(digest), hex);
	snprintf(out, KEPT_HEAD_LEN + 1, KEPT_PREFIX "%s\n", hex);
	return 0;
}

int kept_policy_write(const char *dir, const char *name, const char *text)
{
	char head[KEPT_HEAD_LEN + 1], *whole;
	int error = kept_make_head(bytes_of_text(text), head);

	if (error || asprintf(&whole, "%s%s", head, text) < 0)
		return BM_ENOMEM;
	error = file_replace(PATH_IN(dir, name), whole, strlen(whole), 0600);
	free(whole);
	return error;
}

int kept_policy_remove(const char *dir, const char *name)
{
	const char *path = PATH_IN(dir, name);

	if (unlink(path))
		return errno == ENOENT ? 0 : BM_EIO;
	return file_sync_directory(path);
}

/* Returns the text without its first line, or BM_ECORRUPT. The caller frees it. */
static int kept_read(const char *path, char **out)
{
	char head[KEPT_HEAD_LEN + 1];
	uint8_t *data;
	size_t len;
	int error = file_read(path, KEPT_HEAD_LEN + YAML_MAX_BYTES, &data, &len);

	if (error)
		return error;
	error = len < KEPT_HEAD_LEN
			? BM_ECORRUPT
			: kept_make_head((struct bytes){data + KEPT_HEAD_LEN, len - KEPT_HEAD_LEN},
					 head);
	if (!error && memcmp(head, data, KEPT_HEAD_LEN) != 0)
		error = BM_ECORRUPT;
	if (error) {
		free(data);
		return error;
	}
	*out = memmove(data, data + KEPT_HEAD_LEN, len - KEPT_HEAD_LEN + 1);
	return 0;
}

int kept_policy_open(const char *dir, const struct pack *pack, const struct pack *staged,
		     struct policy **out)
{
	const char *path = PATH_IN(dir, KEPT_POLICY_IN_FORCE);
	char reason[POLICY_MESSAGE_LEN] = "it is damaged", *text = NULL;
	int error;

	*out = NULL;
	/* Any policy may have been in force since the text was written. */
	if (timekeeper_is_of_former_release(dir))
		return 0;
	error = kept_read(path, &text);
	if (error == BM_EIO && errno == ENOENT)
		return 0;
	if (error == BM_EIO)
		snprintf(reason, sizeof(reason), "%s", strerror(errno));
	if (!error)
		error = policy_parse(bytes_of_text(text), pack, out, reason);
	if (error == BM_ECONF && staged)
		error = policy_parse(bytes_of_text(text), staged, out, reason);
	free(text);
	if (!error || error == BM_ENOMEM)
		return error;
	reason[strcspn(reason, "\n")] = '\0';
	log_warning("policy_not_compared", "file=%s reason=%s", path, reason);
	return 0;
}

bool kept_policy_is_accepted(const char *dir, const struct policy *policy)
{
	char *text = NULL;
	const bool is_accepted = !kept_read(PATH_IN(dir, KEPT_POLICY_ACCEPTED), &text) &&
				 !strcmp(text, policy_yaml(policy));

	free(text);
	return is_accepted;
}
