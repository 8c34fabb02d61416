/* Errors and progress in the terminal. */
#include <stdarg.h>
#include <stdio.h>

#include "try.h"

bool try_json;

int try_fail(const char *format, ...)
{
	char message[2 * PATH_MAX];
	va_list arguments;
	json_t *object;

	va_start(arguments, format);
	vsnprintf(message, sizeof(message), format, arguments);
	va_end(arguments);
	object = try_json ? json_pack("{s:{s:s}}", "error", "message", message) : NULL;
	if (object && !json_dumpf(object, stdout, 0))
		putchar('\n');
	else
		fprintf(stderr, "biomatch try: %s\n", message);
	json_decref(object);
	return BM_EIO;
}

void try_say(const char *format, ...)
{
	FILE *to = try_json ? stderr : stdout;
	va_list arguments;

	va_start(arguments, format);
	vfprintf(to, format, arguments);
	va_end(arguments);
	fputc('\n', to);
	fflush(to);
}
