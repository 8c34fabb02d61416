/* Files of documents with a picture in them: what is found lies inside what was given. */
#include "face/document/document.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct document_picture found;
	int error = document_find_picture((struct bytes){data, size}, &found);
	const uint8_t *from = found.decoded ? found.decoded : data;
	size_t len = found.decoded ? found.decoded_len : size;

	REQUIRE(!error || error == BM_EDG2);
	if (error)
		return 0;
	REQUIRE(document_recognise((struct bytes){data, size}));
	REQUIRE(found.file.len && found.file.len < len && found.file.len < size);
	REQUIRE(found.file.data > from && found.file.data + found.file.len <= from + len);
	document_release(&found);
	return 0;
}
