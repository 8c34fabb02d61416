/*
 * A face worker seen from the daemon. A sandboxed template process has the models
 * loaded and never sees a picture. For each picture it forks a process, which sees
 * that picture alone and is killed once it has answered. So whatever a picture does
 * to the process that decodes it, the next caller's picture is out of its reach.
 *
 * The next process is started between calls, by faceworker_ready. What the processes write to
 * standard error is logged as theirs.
 *
 * Thread: a worker belongs to one thread, which is blocked while it works.
 * Errors: BM_EWORKER when the process died on the picture, BM_EWORKERTIME when
 * it was killed at its time limit, BM_EDEADLINE when the caller's deadline came
 * first; whatever face_engine_run says of the picture.
 */
#ifndef FACE_WORKER_FACEWORKER_H
#define FACE_WORKER_FACEWORKER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/bytes.h"
#include "biomatch/arena.h"
#include "biomatch/error.h"
#include "face/face.h"
#include "face/lane.h"

struct faceworker;

struct faceworker_options {
	const char *program;   /* path of biomatch-face */
	const char *pack_dir;  /* the model pack it loads */
	uint32_t dim;          /* elements of that pack's templates */
	uint32_t start_ms;     /* time allowed for loading the models */
	uint32_t run_ms;       /* time allowed for one picture */
	uint64_t max_memory;   /* address space each process may use, bytes */
	const char *precision; /* a value of face.precision; NULL for "auto" */
	bool is_behind;        /* gets the processor when hardly anybody else wants it */
};

/* Starts a worker and waits until its models are loaded and it is confined. */
int faceworker_open(const struct faceworker_options *options,
		    struct faceworker **out) BM_MUST_CHECK;
void faceworker_close(struct faceworker *worker);

/*
 * Makes sure that a process waits for the next picture, and starts another template
 * where the last one was lost. Called between pictures, so that the wait for the
 * models is not part of a call.
 */
int faceworker_ready(struct faceworker *worker) BM_MUST_CHECK;

/* Looks at one picture; wanted as for face_engine_run. The report is wiped by the caller. */
int faceworker_run(struct faceworker *worker, const uint8_t *data, size_t len, unsigned wanted,
		   int64_t deadline_ns, struct face_report *report) BM_MUST_CHECK;
/* The same for the main face of a region. */
int faceworker_run_in(struct faceworker *worker, const uint8_t *data, size_t len, unsigned wanted,
		      struct face_region region, int64_t deadline_ns,
		      struct face_report *report) BM_MUST_CHECK;
/* The same for a frame of a lane, with the reports that FACE_EACH describes. */
int faceworker_run_each(struct faceworker *worker, struct bytes picture, unsigned wanted,
			struct face_region region, const struct face_lane *lane,
			int64_t deadline_ns, struct face_report *reports) BM_MUST_CHECK;
/*
 * Draws a JPEG of a picture, into the arena. Only its length and its first and last marker are
 * checked, so its content deserves no more trust than the picture's.
 *
 * After a run with FACE_HOLD, that process draws its picture, which must be unchanged and at the
 * same address. Any other picture, and faceworker_ready, kill that process first.
 */
int faceworker_draw(struct faceworker *worker, struct bytes picture,
		    const struct face_drawing *drawing, int64_t deadline_ns, struct arena *arena,
		    struct bytes *out) BM_MUST_CHECK;

/* Process ids, -1 while there is none: the template's, and that of who gets the next picture. */
pid_t faceworker_template(const struct faceworker *worker);
pid_t faceworker_next(const struct faceworker *worker);

/*
 * What passes between the daemon and biomatch-face. The template says once that it is
 * ready, or why it is not. Then the daemon sends it one byte with a socket for each
 * process it wants, and gets the process id. Through that socket go an order, the
 * picture, and one answer for each report. The daemon checks an answer before it uses any of it.
 * The template also gets the memory file of sharing.h, which it closes before it is ready.
 */
#define FACEWORKER_SOCKET_FD  3
#define FACEWORKER_WEIGHTS_FD 4
#define FACEWORKER_WHY_LEN    256

struct faceworker_started {
	int32_t result;               /* 0, or BM_E* */
	char why[FACEWORKER_WHY_LEN]; /* the step that failed, and the system's error */
};

struct faceworker_forked {
	int32_t pid; /* -1 where there could be none */
	int32_t system_error;
};

struct faceworker_order {
	uint32_t len; /* of the picture that follows */
	uint32_t wanted;
	struct face_region region;
	struct face_lane lane; /* with FACE_EACH */
};

/*
 * If an order wants this, a struct face_drawing follows the picture, and faceworker_drawn answers.
 * With FACE_HOLD, the same two may follow the answer.
 */
#define FACEWORKER_DRAW (1u << 31)

struct faceworker_drawn {
	int32_t result; /* of face_engine_draw */
	uint32_t len;   /* of the JPEG that follows */
};

struct faceworker_answer {
	int32_t result; /* of face_engine_run */
	struct face_report report;
};

#endif
