#include "packs.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

#include "tools/hub/hub.h"

bool packs_quiet, packs_json;

bool packs_print_json(json_t *object)
{
	const bool printed =
		object && !json_dumpf(object, stdout, JSON_INDENT(2)) && putchar('\n') != EOF;

	json_decref(object);
	return printed;
}

int packs_fail(int error, const char *format, ...)
{
	char message[2 * HUB_MESSAGE_LEN];
	va_list args;

	if (packs_quiet)
		return error;
	va_start(args, format);
	vsnprintf(message, sizeof(message), format, args);
	va_end(args);
	if (!packs_json || !packs_print_json(json_pack("{s:{s:s}}", "error", "message", message)))
		fprintf(stderr, "biomatch packs: %s\n", message);
	return error;
}

int packs_fail_to_write(const char *path)
{
	return packs_fail(BM_EIO, "%s cannot be written: %m; %s", path,
			  errno == EACCES ? "run this with sudo, or name a directory with --into"
					  : "name another directory with --into");
}
