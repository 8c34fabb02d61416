/* The head of a request to the operators' port. */
#include "fuzz.h"
#include "watch/console/request.h"

static void require_text(const char *text, size_t max)
{
	REQUIRE(strlen(text) <= max);
	for (; *text; text++)
		REQUIRE(*text > ' ' && *text <= '~');
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct request request = {0};
	int status = request_parse((struct bytes){data, size}, &request);

	REQUIRE(status == 200 || status == 400 || status == 405 || status == 414);
	if (status != 200)
		return 0;
	require_text(request.path, REQUEST_PATH_MAX);
	require_text(request.host, REQUEST_HOST_MAX);
	REQUIRE(*request.path == '/' && !strchr(request.path, '?'));
	return 0;
}
