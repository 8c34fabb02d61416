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
	struct http1_reader *reader = http1_reader_new(REQUEST_HEAD_MAX, NULL, NULL);
	int status;

	REQUIRE(reader);
	status = request_read(reader, (struct bytes){data, size}, &request);
	if (!status)
		status = request_read(reader, bytes_of_text("\r\n\r\n"), &request);
	http1_reader_free(reader);
	REQUIRE(!status || status == 200 || status == 400 || status == 405 || status == 414 ||
		status == 431);
	if (status != 200)
		return 0;
	require_text(request.path, REQUEST_PATH_MAX);
	require_text(request.host, REQUEST_HOST_MAX);
	REQUIRE(*request.path == '/' && !strchr(request.path, '?'));
	return 0;
}
