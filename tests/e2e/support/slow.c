/*
 * Preloaded into a daemon, it makes each fdatasync SLOW_MS milliseconds slower, as a disk is that
 * rebuilds its RAID. SLOW_MS may be a file that has the number, and may change while a sync waits.
 */
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define STEP_MS 10

static int slow_ms(void)
{
	const char *ms = getenv("SLOW_MS");
	FILE *file = ms && *ms == '/' ? fopen(ms, "re") : NULL;
	char text[16] = "";

	if (file) {
		ms = fgets(text, sizeof(text), file);
		fclose(file);
	}
	return ms ? atoi(ms) : 0;
}

int fdatasync(int fd)
{
	static int (*real)(int);

	if (!real)
		real = (int (*)(int))dlsym(RTLD_NEXT, "fdatasync");
	for (int waited = 0; waited < slow_ms(); waited += STEP_MS)
		usleep(STEP_MS * 1000);
	return real(fd);
}
