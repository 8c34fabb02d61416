/* A published recogniser. The input is its file, and also every file of weights that it names. */
#include <stdlib.h>

#include "fuzz.h"
#include "tools/calibrate/import/import.h"

static int import_read_weights(void *ctx, const char *location, uint8_t **data, size_t *len)
{
	const struct bytes *file = ctx;

	REQUIRE(*location && *location != '/' && strncmp(location, "../", 3) != 0);
	*len = file->len;
	*data = malloc(file->len);
	REQUIRE(*data);
	memcpy(*data, file->data, file->len);
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct import_result result;
	struct bytes file = {data, size};
	const struct import_source source = {
		.file = file, .read = import_read_weights, .ctx = &file, .max_memory = 4 << 20};
	const int error = import_convert(&source, &result);

	REQUIRE(error ? error == BM_EINVAL && *result.message && !result.file : result.len > 0);
	free(result.file);
	return 0;
}
