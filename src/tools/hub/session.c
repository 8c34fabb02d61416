#include "session.h"

#include <pwd.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"

int hub_fail(const struct hub *hub, int error, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(hub->message, HUB_MESSAGE_LEN, format, args);
	va_end(args);
	return error;
}

void hub_note(const struct hub *hub, const char *format, ...)
{
	va_list args;

	if (hub->options->quiet)
		return;
	va_start(args, format);
	vfprintf(stderr, format, args);
	va_end(args);
	fputc('\n', stderr);
}

const char *hub_getenv(const char *name)
{
	const char *value = getenv(name);

	return value && *value ? value : NULL;
}

bool hub_is_set(const char *variable)
{
	const char *value = hub_getenv(variable) ?: "";

	return !strcmp(value, "1") || !strcasecmp(value, "on") || !strcasecmp(value, "yes") ||
	       !strcasecmp(value, "true");
}

bool hub_copy(const char *text, const char *allowed, char *to, size_t size)
{
	if (!text || !*text || text[strspn(text, allowed)] || strlen(text) >= size)
		return false;
	memcpy(to, text, strlen(text) + 1);
	return true;
}

bool hub_is_name(const char *text)
{
	for (const unsigned char *at = (const unsigned char *)text; *at; at++) {
		/* U+0080 to U+009F control a terminal, too. */
		if (*at < ' ' || *at == 0x7f || (*at == 0xc2 && at[1] < 0xa0))
			return false;
	}
	for (;; text++) {
		const size_t len = strcspn(text, "/");

		if (len <= 2 && strspn(text, ".") == len)
			return false;
		text += len;
		if (!*text)
			return true;
	}
}

/* Programs that set up a machine often run without HOME. */
const char *hub_cache_root(char out[PATH_MAX])
{
	const char *home = hub_getenv("HOME");
	const struct passwd *user = home ? NULL : getpwuid(geteuid());

	return hub_getenv("XDG_CACHE_HOME")
		       ?: file_join(out,
				    home
					    ?: user ? user->pw_dir
						    : "/nonexistent",
				    ".cache");
}

char *hub_cache_of_tools(char out[PATH_MAX], const char *name)
{
	char root[PATH_MAX], dir[PATH_MAX];

	return file_join(
		out, hub_getenv("HF_HOME") ?: file_join(dir, hub_cache_root(root), "huggingface"),
		name);
}
