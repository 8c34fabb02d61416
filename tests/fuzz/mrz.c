/* Data group 1 of a passport chip: a zone is right, or it is not; a state has letters and padding.
 */
#include "passport/mrz.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char state[3];
	if (mrz_check((struct bytes){data, size}, state))
		REQUIRE(size >= 72 + 5);

	for (unsigned i = 0; i < sizeof(state); i++)
		REQUIRE(state[i] == ' ' || (state[i] >= '0' && state[i] <= '9') ||
			(state[i] >= 'A' && state[i] <= 'Z'));
	return 0;
}
