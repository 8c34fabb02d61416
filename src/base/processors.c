#include "processors.h"

#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/sysinfo.h>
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
static uint64_t processors_read_quota(FILE *file)
{
	unsigned long long quota = 0, period = 0;
	int n = fscanf(file, "%llu %llu", &quota, &period);

	return n == 2 && quota && period ? (quota + period - 1) / period : UINT64_MAX;
}

/* Bytes, or "max". */
static uint64_t processors_read_bytes(FILE *file)
{
	unsigned long long bytes;

	return fscanf(file, "%llu", &bytes) == 1 ? bytes : UINT64_MAX;
}

/* The lowest value of a setting in a control group and all above it. */
static uint64_t processors_lowest(const char *groups, const char *group, const char *setting,
				  uint64_t (*read_limit)(FILE *))
{
	char name[PATH_MAX], path[2 * PATH_MAX];
	uint64_t least = UINT64_MAX, limit;
	FILE *file;
	char *end;

	snprintf(name, sizeof(name), "%s", group);
	do {
		snprintf(path, sizeof(path), "%s%s/%s", groups, name, setting);
		file = fopen(path, "re");
		if (file) {
			limit = read_limit(file);
			least = limit < least ? limit : least;
			fclose(file);
		}
		end = strrchr(name, '/');
		if (end)
			*end = '\0';
	} while (end);
	return least;
}

unsigned processors_limit(const char *groups, const char *group)
{
	uint64_t limit = processors_lowest(groups, group, "cpu.max", processors_read_quota);

	return limit < UINT_MAX ? (unsigned)limit : UINT_MAX;
}

uint64_t processors_memory_limit(const char *groups, const char *group)
{
	return processors_lowest(groups, group, "memory.max", processors_read_bytes);
}

/* The control group of this process, in line; the root where it is not known. */
static const char *processors_own_group(char line[PATH_MAX])
{
	FILE *file = fopen("/proc/self/cgroup", "re");
	const char *group = "";

	while (file && !*group && fgets(line, PATH_MAX, file)) {
		line[strcspn(line, "\n")] = '\0';
		if (!strncmp(line, "0::", 3))
			group = line + 3;
	}
	if (file)
		fclose(file);
	return group;
}

unsigned processors_count(void)
{
	char line[PATH_MAX];
	unsigned usable = processors_by_affinity();
	unsigned limit = processors_limit(GROUPS, processors_own_group(line));

	return limit < usable ? limit : usable;
}

uint64_t processors_memory(void)
{
	char line[PATH_MAX];
	struct sysinfo machine;
	uint64_t all = sysinfo(&machine) ? 0 : (uint64_t)machine.totalram * machine.mem_unit;
	uint64_t limit = processors_memory_limit(GROUPS, processors_own_group(line));

	return limit < all ? limit : all;
}
