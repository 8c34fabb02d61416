/* An export of a subject, once it was opened, as `biomatch subject read` prints it. */
#include "cli/cli.h"
#include "fuzz.h"

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	REQUIRE(freopen("/dev/null", "w", stdout));
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	int error = access_print((struct bytes){data, size});

	REQUIRE(error <= 0);
	return 0;
}
