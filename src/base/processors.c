#include "processors.h"

#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define GROUPS "/sys/fs/cgroup"

/* More than the set holds are counted as those of the machine. */
static unsigned processors_by_affinity(void)
{
	long online = sysconf(_SC_NPROCESSORS_ONLN);
	cpu_set_t set;

	if (!sched_getaffinity(0, sizeof(set), &set))
		return (unsigned)CPU_COUNT(&set);
	return online < 1 ? 1 : (unsigned)online;
}

/* A time in each period, or "max". */
static unsigned processors_read_limit(const char *path)
{
	unsigned long long quota = 0, period = 0;
	FILE *file = fopen(path, "re");
	int n = file ? fscanf(file, "%llu %llu", &quota, &period) : 0;

	if (file)
		fclose(file);
	return n == 2 && quota && period ? (unsigned)((quota + period - 1) / period) : UINT_MAX;
}

unsigned processors_limit(const char *groups, const char *group)
{
	char name[PATH_MAX], path[2 * PATH_MAX];
	unsigned least = UINT_MAX, limit;
	char *end;

	snprintf(name, sizeof(name), "%s", group);
	do {
		snprintf(path, sizeof(path), "%s%s/cpu.max", groups, name);
		limit = processors_read_limit(path);
		least = limit < least ? limit : least;
		end = strrchr(name, '/');
		if (end)
			*end = '\0';
	} while (end);
	return least;
}

unsigned processors_count(void)
{
	unsigned usable = processors_by_affinity(), limit = UINT_MAX;
	FILE *file = fopen("/proc/self/cgroup", "re");
	char line[PATH_MAX + 8];

	while (file && fgets(line, sizeof(line), file)) {
		line[strcspn(line, "\n")] = '\0';
		if (!strncmp(line, "0::", 3))
			limit = processors_limit(GROUPS, line + 3);
	}
	if (file)
		fclose(file);
	return limit < usable ? limit : usable;
}
