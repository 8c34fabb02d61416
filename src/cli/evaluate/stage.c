#include "stage.h"

#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"

/*
 * The key decides the order of a gallery's sample and the last bits of each score, so all runs
 * have the same one. It protects nothing here, because the store never reaches a file system.
 */
#define STAGE_KEY "one key for each evaluation run."

int stage_open(struct stage *stage)
{
	*stage = (struct stage){.store = memfd_create("store", MFD_CLOEXEC)};
	/* A core dump would hold pictures. */
	if (stage->store < 0 || fchmod(stage->store, 0600) ||
	    setrlimit(RLIMIT_CORE, &(struct rlimit){0}))
		return launch_fail("a store in memory cannot be made: %m");
	if (launch_make_folder("biomatch-evaluate-XXXXXX", stage->folder))
		return BM_EIO;
	if (chdir(stage->folder))
		return launch_fail("%s cannot be entered: %m; set TMPDIR", stage->folder);
	return launch_write("store.key", STAGE_KEY) ?: launch_make_keys();
}

int stage_clear(const struct stage *stage, const char *pack)
{
	char store[64];

	snprintf(store, sizeof(store), "/proc/%d/fd/%d", getpid(), stage->store);
	if (ftruncate(stage->store, 0) || !launch_remove("store") || !launch_remove("pack") ||
	    mkdir("store", 0700) || symlink(store, "store/data.mdb") || symlink(pack, "pack"))
		return launch_fail("%s cannot be written: %m; set TMPDIR", stage->folder);
	return 0;
}

double stage_busy_ms(const struct stage *stage)
{
	unsigned long ticks[4];
	char path[64];
	FILE *file;
	int found;

	snprintf(path, sizeof(path), "/proc/%d/stat", stage->daemon.pid);
	file = fopen(path, "re");
	if (!file)
		return 0;
	/* These are utime, stime, cutime and cstime of proc(5). */
	found = fscanf(file, "%*[^)]) %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %lu %lu %lu %lu",
		       &ticks[0], &ticks[1], &ticks[2], &ticks[3]);
	fclose(file);
	return found == 4 ? 1000 * (double)(ticks[0] + ticks[1] + ticks[2] + ticks[3]) /
				    (double)sysconf(_SC_CLK_TCK)
			  : 0;
}

static void stage_halt(struct stage *stage)
{
	if (stage->daemon.pid && !kill(stage->daemon.pid, SIGKILL))
		waitpid(stage->daemon.pid, NULL, 0);
	stage->daemon.pid = 0;
}

void stage_close(struct stage *stage)
{
	stage_halt(stage);
	if (stage->store >= 0)
		close(stage->store);
	if (*stage->folder && (chdir("/") || !launch_remove(stage->folder)))
		fprintf(stderr, "%s cannot be removed: %m. It holds no face.\n", stage->folder);
}
