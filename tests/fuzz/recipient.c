/* The key in PEM that the caller of ApproveSubjectExport brings. */
#include "fuzz.h"
#include "store/keys/envelope.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct bytes text = {(const uint8_t *)"text", 4};
	uint8_t *sealed;
	size_t len;
	int error = envelope_seal_bytes(text, (struct bytes){data, size}, &sealed, &len);

	REQUIRE(!error || error == BM_EKEY);
	if (!error) {
		REQUIRE(len > text.len);
		free(sealed);
	}
	return 0;
}
