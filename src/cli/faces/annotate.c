/*
 * --annotate: the pictures of a call with what the service found in them. The program
 * biomatch-annotate decodes and draws them in a sandbox of its own.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/memstream.h"
#include "base/spawning.h"
#include "cli/cli.h"
#include "cli/core/local.h"

#define MAX_PICTURES 2
#define MAX_TEXT     128
#define CHUNK        ((size_t)1 << 20)

/* What the program is started with; see src/tools/annotate/main.c. */
struct annotation {
	char text[MAX_TEXT];
	const char *colour;
	char *faces[MAX_PICTURES]; /* with the length of the picture before them */
	struct probe probes[MAX_PICTURES];
	struct bytes pictures[MAX_PICTURES];
	size_t n;
};

static void annotation_deinit(struct annotation *a)
{
	for (size_t i = 0; i < a->n; i++) {
		free(a->faces[i]);
		probe_free(&a->probes[i]);
	}
}

static void annotation_describe(struct annotation *a, Biomatch__V1__Decision decision,
				Biomatch__V1__Reason reason)
{
	bool plain = decision == BIOMATCH__V1__DECISION__DECISION_UNSPECIFIED;
	bool why = reason != BIOMATCH__V1__REASON__REASON_UNSPECIFIED;

	snprintf(a->text, sizeof(a->text), "%s%s%s",
		 plain ? "usable"
		       : enum_text(&biomatch__v1__decision__descriptor, (int)decision, "DECISION_"),
		 why ? " " : "",
		 why ? enum_text(&biomatch__v1__reason__descriptor, (int)reason, "REASON_") : "");
	a->colour = plain || decision == BIOMATCH__V1__DECISION__DECISION_MATCH ? "good"
		    : decision == BIOMATCH__V1__DECISION__DECISION_NO_MATCH     ? "bad"
										: "warn";
}

static void annotation_print_box(FILE *out, const char *mark, const Biomatch__V1__Box *box)
{
	fprintf(out, "%s%.1f,%.1f,%.1f,%.1f", mark, (double)box->x, (double)box->y,
		(double)box->width, (double)box->height);
}

static char *annotation_faces(size_t len, const Biomatch__V1__ProbeReport *report)
{
	char *text = NULL;
	size_t text_len;
	FILE *out = memstream_open(&text, &text_len);

	if (!out)
		return NULL;
	fprintf(out, "%zu:", len);
	for (size_t i = 0; report && i < report->n_faces; i++) {
		const Biomatch__V1__Face *face = report->faces[i];

		if (!face->box)
			continue;
		annotation_print_box(out, ";", face->box);
		for (size_t j = 0; j < face->n_landmarks; j++)
			fprintf(out, ",%.1f,%.1f", (double)face->landmarks[j]->x,
				(double)face->landmarks[j]->y);
	}
	if (!fclose(out))
		return text;
	free(text);
	return NULL;
}

static int annotation_add(struct annotation *a, const char *file,
			  const Biomatch__V1__ProbeReport *report)
{
	struct probe *probe = &a->probes[a->n];
	int error = probe_read(file, probe);

	if (error)
		return error;
	if (probe->message.kind_case == BIOMATCH__V1__PROBE__KIND_IMAGE)
		a->faces[a->n] = annotation_faces(probe->len, report);
	else
		error = BM_EIMGFORMAT;
	if (!error && !a->faces[a->n])
		error = BM_ENOMEM;
	a->pictures[a->n++] = (struct bytes){probe->data, probe->len};
	return error;
}

/* The program between two pipes, its standard input and output. */
static pid_t annotation_start(const struct annotation *a, const char *program, int *to, int *from)
{
	const char *const argv[] = {"biomatch-annotate",           a->text, a->colour, a->faces[0],
				    a->n > 1 ? a->faces[1] : NULL, NULL};
	int in[2];
	pid_t pid;

	if (pipe2(in, O_CLOEXEC))
		return -1;
	pid = spawn_start(
		&(struct spawn){
			.argv = argv, .path = program, .fds = {in[0], SPAWN_PIPE}, .n_fds = 2},
		from);
	close(in[0]);
	if (pid < 0)
		close(in[1]);
	*to = in[1];
	return pid;
}

static int annotation_save(int from, const char *path)
{
	int to = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600), error = 0;
	uint8_t *chunk = malloc(CHUNK);
	ssize_t n = 1;

	if (to < 0 || !chunk)
		error = chunk ? BM_EIO : BM_ENOMEM;
	while (!error && n) {
		n = read(from, chunk, CHUNK);
		if (n < 0 || (n && file_write_full(to, chunk, (size_t)n)))
			error = BM_EIO;
	}
	free(chunk);
	if (to >= 0 && close(to))
		error = BM_EIO;
	return error;
}

/* The program itself prints what is wrong with a picture. */
static int annotation_run(const struct cli *cli, const struct annotation *a)
{
	const char *path = cli->options.annotate;
	char program[PATH_MAX];
	int to, from, error, saved;
	pid_t pid;

	if (!local_find("biomatch-annotate", program))
		return EXIT_LOCAL;
	pid = annotation_start(a, program, &to, &from);
	if (pid < 0)
		return cli_fail_file(cli, "start biomatch-annotate", BM_EIO);
	/* Where it has ended already, its status says more than a broken pipe. */
	for (size_t i = 0;
	     i < a->n && !file_write_full(to, a->pictures[i].data, a->pictures[i].len);)
		i++;
	close(to);
	error = annotation_save(from, path);
	saved = errno;
	close(from);
	if (spawn_wait(pid) && !error) {
		(void)unlink(path);
		return EXIT_LOCAL;
	}
	errno = saved;
	return error ? cli_fail_file(cli, "write the annotated picture", error) : EXIT_DONE;
}

int annotate_write(const struct cli *cli, Biomatch__V1__Decision decision,
		   Biomatch__V1__Reason reason, char *const *files,
		   const Biomatch__V1__ProbeReport *const *reports, size_t n)
{
	struct annotation a = {.n = 0};
	int error = 0, result;

	if (!cli->options.annotate)
		return EXIT_DONE;
	annotation_describe(&a, decision, reason);
	for (size_t i = 0; !error && i < n; i++)
		error = annotation_add(&a, files[i], reports[i]);
	result = error ? cli_fail_file(cli, "draw into the picture", error)
		       : annotation_run(cli, &a);
	annotation_deinit(&a);
	return result;
}

int annotate_write_frame(const struct cli *cli, struct bytes jpeg, bool is_fit,
			 const Biomatch__V1__Box *area, const Biomatch__V1__Box *faces, size_t n)
{
	struct annotation a = {.colour = is_fit ? "good" : "bad", .pictures = {jpeg}, .n = 1};
	size_t len;
	FILE *out = memstream_open(a.faces, &len);
	int result;

	if (!out)
		return cli_fail_file(cli, "draw into the picture", BM_ENOMEM);
	snprintf(a.text, sizeof(a.text), "%s", is_fit ? "fit" : "not fit");
	fprintf(out, "%zu:", jpeg.len);
	for (size_t i = 0; i < n; i++)
		annotation_print_box(out, ";", &faces[i]);
	if (area)
		annotation_print_box(out, "=", area);
	result = fclose(out) ? cli_fail_file(cli, "draw into the picture", BM_ENOMEM)
			     : annotation_run(cli, &a);
	free(*a.faces);
	return result;
}
