/* The variables that lead a command to a trial under a policy, and away from any other service. */
#include <stdlib.h>

#include "base/file.h"
#include "try.h"

/* These would override a profile, or name a real door's camera and lock. */
static const char *const environment_foreign[] = {
	"BIOMATCH_PROFILE", "BIOMATCH_CERT",    "BIOMATCH_KEY",    "BIOMATCH_SERVER_NAME",
	"BIOMATCH_PURPOSE", "BIOMATCH_SESSION", "BIOMATCH_CAMERA", "BIOMATCH_OPEN"};

json_t *environment_describe(const struct trial *trial)
{
	return json_pack("{s:s,s:s+,s:s+,s:s}", "BIOMATCH_TARGET", trial->daemon.target,
			 "BIOMATCH_CA", trial->folder, "/ca.pem", "BIOMATCH_PROFILES",
			 trial->folder, "/" TRY_PROFILES, LAUNCH_TRIAL, trial->folder);
}

int environment_enter(const char *folder, json_t *variables)
{
	const json_t *value;
	const char *name;
	char *path;
	int failed;

	if (asprintf(&path, "%s/bin:%s", folder, getenv("PATH") ?: "/usr/bin:/bin") < 0)
		return launch_fail("out of memory");
	failed = setenv("PATH", path, 1);
	free(path);
	for (size_t i = 0; i < TRY_COUNT(environment_foreign); i++)
		failed |= unsetenv(environment_foreign[i]);
	json_object_foreach(variables, name, value)
	{
		failed |= setenv(name, json_string_value(value), 1);
	}
	return failed ? launch_fail("the command's variables cannot be set: %m") : 0;
}

void environment_print(const char *folder, json_t *variables)
{
	const json_t *value;
	const char *name;

	for (size_t i = 0; i < TRY_COUNT(environment_foreign); i++)
		printf("%s %s", i % 4 ? "" : "\nunset", environment_foreign[i]);
	json_object_foreach(variables, name, value)
	{
		printf("\nexport %s=", name);
		samples_quote_word(stdout, json_string_value(value));
	}
	fputs("\nPATH=", stdout);
	samples_quote_word(stdout, PATH_IN(folder, "bin"));
	puts(":$PATH");
}
