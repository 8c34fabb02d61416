/* Collects the faults of a policy in one message. */
#include <stdarg.h>
#include <string.h>

#include "loaded.h"

static const char faults_more[] =
	POLICY_NEXT_FAULT "further faults are listed once these are corrected";

void policy_shorten_faults(char *message, size_t room)
{
	char *end;

	if (strlen(message) < room)
		return;
	end = memrchr(message, '\n', room - sizeof(faults_more));
	memcpy(end ?: message + room - sizeof(faults_more), faults_more, sizeof(faults_more));
}

int policy_fail(const struct policy *policy, const struct yaml_value *at, char *message,
		const char *format, ...)
{
	const size_t len = strlen(message);
	const char *last = memrchr(message, '\n', len);
	char reason[YAML_MESSAGE_LEN], line[YAML_MESSAGE_LEN];
	va_list arguments;
	int error;

	if (last && !strcmp(last, faults_more))
		return BM_ECONF;
	va_start(arguments, format);
	vsnprintf(reason, sizeof(reason), format, arguments);
	va_end(arguments);
	error = yaml_fail(policy->tree, at, line, "%s", reason);
	/* A quoted value must not look like a further fault. */
	for (char *c = line; (c = strchr(c, '\n'));)
		*c = ' ';
	snprintf(message + len, POLICY_MESSAGE_LEN - len, "%s%s", len ? POLICY_NEXT_FAULT : "",
		 line);
	policy_shorten_faults(message, POLICY_MESSAGE_LEN - 1);
	return error;
}
