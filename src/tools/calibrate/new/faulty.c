/* The pictures with faults that a gate is learnt from; scripts/faults draws them. */
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/spawning.h"
#include "new.h"
#include "tools/calibrate/progress.h"

/* The script has no decoder for HEIF and AVIF. */
static bool faulty_can_use(const struct draft *d, size_t at)
{
	return d->looks.list[at].made && fnmatch("*.@(heic|heif|avif)", d->pictures.list[at].path,
						 FNM_EXTMATCH | FNM_CASEFOLD);
}

/*
 * One picture each of people from all over the list. Even and odd numbers take turns, because the
 * gate learns from the former and is measured on the latter.
 */
static void faulty_list(struct draft *d, FILE *to)
{
	const size_t pairs = (d->options->faults + 1) / 2;
	size_t next = 0;

	d->n_faulty = 0;
	for (size_t i = 0; i < d->looks.n && d->n_faulty < d->options->faults; i++) {
		const size_t person = d->pictures.list[i].label;
		const struct face_point *eyes = d->looks.list[i].eyes;

		if (person < next || person % 2 != d->n_faulty % 2 || !faulty_can_use(d, i) ||
		    person / 2 < d->n_faulty / 2 * (d->pictures.n_labels / 2) / pairs)
			continue;
		file_write_csv(to, d->pictures.list[i].path, ',');
		fprintf(to, "%.2f,%.2f,%.2f,%.2f\n", (double)eyes[0].x, (double)eyes[0].y,
			(double)eyes[1].x, (double)eyes[1].y);
		next = person + 1;
		d->n_faulty++;
	}
}

/* The script prints the number of faults, and then a line for each person. Closes fd. */
static void faulty_follow(struct draft *d, int fd)
{
	FILE *from = fdopen(fd, "r");
	char line[32];

	if (!from) {
		close(fd);
		return;
	}
	if (fgets(line, sizeof(line), from))
		d->n_faults = strtoul(line, NULL, 10);
	while (fgets(line, sizeof(line), from))
		progress_add();
	fclose(from);
}

static int faulty_draw(struct draft *d, const char *list, const char *out)
{
	char script[PATH_MAX];
	int ends[2];
	pid_t child;

	path_of_own(script, "../share/biomatch/faults", "../../scripts/faults");
	if (pipe2(ends, O_CLOEXEC))
		return complain(BM_EIO, "%s cannot be started: %m", script);
	child = spawn_fork_tied();
	if (!child) {
		if (dup2(ends[1], STDOUT_FILENO) >= 0)
			execl(script, script, "--eyes", list, out, NULL);
		_exit(SPAWN_NOT_FOUND);
	}
	close(ends[1]);
	faulty_follow(d, ends[0]);
	if (!spawn_wait(child))
		return 0;
	return complain(BM_EIO,
			"%s failed; it needs python3-numpy, python3-pil and room beside the pack; "
			"--faults=0 makes a pack without a gate",
			script);
}

int faulty_make(struct draft *d, const char *scratch)
{
	const char *list = PATH_IN(scratch, "eyes.csv");
	FILE *to = fopen(list, "we");

	if (to)
		faulty_list(d, to);
	if (!to || fclose(to))
		return complain(BM_EIO, "%s cannot be written: %m", list);
	if (d->looks.n && !d->n_faulty)
		return complain(
			BM_EINVAL,
			"faults cannot be drawn on HEIF or AVIF; convert the pictures to PNG");
	if (d->n_faulty)
		progress_step("drawing faults", d->n_faulty, "people");
	return faulty_draw(d, list, PATH_IN(scratch, "faulty"));
}
