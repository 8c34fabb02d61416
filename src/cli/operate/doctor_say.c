/* What all checks of the doctor use. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "doctor.h"

void doctor_say(struct doctor *d, enum verdict verdict, const char *part, const char *fix,
		const char *format, ...)
{
	static const char *const verdicts[] = {"good", "warn", "WRONG"};
	char text[1024], clean[1024];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	text_clean(text, clean, sizeof(clean));
	d->wrong = d->wrong || verdict == DOCTOR_WRONG;
	if (d->findings) {
		json_array_append_new(d->findings,
				      json_pack("{s:s,s:s,s:o,s:s*}", "part", part, "verdict",
						verdicts[verdict], "found", text_json(clean), "fix",
						verdict ? fix : NULL));
		return;
	}
	printf("%-6s %-14s %s\n", verdicts[verdict], part, clean);
	if (verdict && fix)
		printf("%-6s %-14s do: %s\n", "", "", fix);
}

bool doctor_has_units(const struct doctor *d)
{
	return !d->cli->options.config && !access("/run/systemd/system", F_OK);
}
