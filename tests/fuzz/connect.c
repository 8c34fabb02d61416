/*
 * A connection to a server that accepts JSON, in HTTP/1.1 or HTTP/2. The input is what the peer
 * sends. After each byte EVENT, the next bytes choose something that played.h lets happen.
 */
#include "played.h"

#define EVENT     '~'
#define STEPS_MAX 100

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	played_open(25000, NULL, handler_open);
	core.options.json = true;
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = {data, data + size};

	begin();
	turn();
	for (unsigned i = 0; in.p < in.end && i < STEPS_MAX; i++) {
		const uint8_t *event = memchr(in.p, EVENT, (size_t)(in.end - in.p));
		size_t len = (size_t)((event ? event : in.end) - in.p);
		const uint8_t *sent = fuzz_take(&in, &len);

		put(sent, len);
		turn();
		if (fuzz_byte(&in) == EVENT)
			happen(&in, fuzz_byte(&in) % 6);
		turn();
	}
	end();
	return 0;
}
