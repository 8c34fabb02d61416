/* The page of metrics that `biomatch top` reads from whoever answers at the operators' port. */
#include "fuzz.h"
#include "watch/alerts/reading.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const char *const wanted[] = {"site", "hall", "class", "lane", NULL};
	struct fuzz_input in = {data, data + size};
	char label[READING_LABEL_MAX];
	struct reading reading;

	if (reading_parse(fuzz_text(&in), &reading))
		return 0;
	REQUIRE(reading.n);
	/* Each of them looks at all. */
	for (size_t i = 0; i < reading.n && i < 4; i++) {
		reading_label(&reading.samples[i], "site", label);
		REQUIRE(strlen(label) < sizeof(label));
		(void)reading_sum(&reading, reading.samples[i].name, i % 2 ? wanted : NULL);
	}
	reading_deinit(&reading);
	return 0;
}
