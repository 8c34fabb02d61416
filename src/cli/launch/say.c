/* Errors and progress in the terminal. */
#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>

#include "launch.h"

const char *launch_command = "biomatch";
bool launch_json;

int launch_fail(const char *format, ...)
{
	char message[2 * PATH_MAX];
	va_list arguments;
	json_t *object;

	va_start(arguments, format);
	vsnprintf(message, sizeof(message), format, arguments);
	va_end(arguments);
	object = launch_json ? json_pack("{s:{s:s}}", "error", "message", message) : NULL;
	if (object && !json_dumpf(object, stdout, 0))
		putchar('\n');
	else
		fprintf(stderr, "%s: %s\n", launch_command, message);
	json_decref(object);
	return BM_EIO;
}

void launch_say(const char *format, ...)
{
	FILE *to = launch_json ? stderr : stdout;
	va_list arguments;

	va_start(arguments, format);
	vfprintf(to, format, arguments);
	va_end(arguments);
	fputc('\n', to);
	fflush(to);
}
