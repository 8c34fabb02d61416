/*
 * False alarms about cameras: siblings MONTHS <VALUES. Twenty sound gates draw 2,000 pictures a day
 * from the same lines, each with the measures of one picture. Prints how often one came to differ.
 */
#include <stdio.h>
#include <stdlib.h>

#include "service/matching/cameras/siblings.h"

#define GATES          20
#define MONTHLY_BLOCKS (30 * 2000 / CAMERA_BLOCK)
#define MOST_PICTURES  20000

static float pictures[MOST_PICTURES][CAMERA_MEASURES];
static struct camera_record records[GATES];
static struct camera_verdict verdicts[GATES][CAMERA_MEASURES];

static size_t read_pictures(void)
{
	char line[256], *at;
	size_t n = 0;

	for (; n < MOST_PICTURES && (at = fgets(line, sizeof(line), stdin)); n++) {
		for (int i = 0; i < CAMERA_MEASURES; i++)
			pictures[n][i] = strtof(at, &at);
	}
	return n;
}

/* The alarms that begin with a gate's last block. */
static unsigned judge(size_t gate)
{
	const struct camera_record *others[GATES - 1];
	unsigned alarms = 0;

	for (size_t i = 0; i < GATES - 1; i++)
		others[i] = &records[i + (i >= gate)];
	for (enum camera_measure i = 0; i < CAMERA_MEASURES; i++) {
		const bool differed = verdicts[gate][i].differs;

		camera_judge(&records[gate], others, GATES - 1, i, &verdicts[gate][i]);
		alarms += verdicts[gate][i].differs && !differed;
	}
	return alarms;
}

int main(int argc, char **argv)
{
	const size_t months = argc == 2 ? strtoul(argv[1], NULL, 10) : 0;
	const size_t n = months ? read_pictures() : 0;
	unsigned short seed[3] = {1, 2, 3};
	unsigned alarms = 0;

	if (!n) {
		fputs("usage: siblings MONTHS <VALUES\n", stderr);
		return 64;
	}
	for (size_t block = 0; block < months * MONTHLY_BLOCKS * GATES; block++) {
		while (!camera_count(&records[block % GATES], pictures[(size_t)nrand48(seed) % n]))
			;
		alarms += judge(block % GATES);
	}
	printf("%u\n", alarms);
	return 0;
}
