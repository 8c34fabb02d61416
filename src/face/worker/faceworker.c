#include "faceworker.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/spawning.h"
#include "face/pack/pack.h"
#include "report.h"
#include "said.h"
#include "sharing.h"

/*
 * Processes forked from one template have the same addresses. An attacker who tries to guess
 * them loses a process with each wrong guess, and after this many the template is replaced.
 */
#define MAX_LOST 8
/* setpriority's. */
#define LEAST_PRIORITY 19

/* A process for one picture. */
struct looker {
	pid_t pid;  /* -1 until the template has said it */
	int socket; /* -1 for none */
};

/* The time that such a process spends on its picture. */
struct visit {
	struct looker looker;
	int64_t until_ns;
	int late; /* the error after that time: the caller's deadline, or the worker's limit */
	const char *why; /* for the log, if the process is lost */
};

struct faceworker {
	struct faceworker_options options;
	struct sharing_file *weights;
	pid_t template; /* and the process group of all that it forks; -1 for none */
	int control;    /* the socket to it */
	struct said said;
	struct looker next;        /* gets the next picture */
	pid_t killed;              /* the last that got one, until it is reaped; else -1 */
	struct looker held;        /* has answered, and may be asked to draw */
	struct bytes held_picture; /* all zeros if no process is held */
	unsigned n_lost;
	struct faceworker_answer answer;
};

pid_t faceworker_template(const struct faceworker *worker)
{
	return worker->template;
}

pid_t faceworker_next(const struct faceworker *worker)
{
	return worker->next.pid;
}

static void close_socket(int *socket)
{
	if (*socket >= 0)
		close(*socket);
	*socket = -1;
}

/* Waits until a socket can be read or written; BM_EDEADLINE at a monotonic time. */
static int wait_for(int socket, short events, int64_t until_ns)
{
	struct pollfd p = {.fd = socket, .events = events};
	int n;

	do {
		n = poll(&p, 1, clock_poll_timeout(until_ns));
	} while (n < 0 && errno == EINTR);
	return n > 0 ? 0 : n == 0 ? BM_EDEADLINE : BM_EWORKER;
}

static int faceworker_send_all(int socket, const void *data, size_t len, int64_t until_ns)
{
	const uint8_t *next = data;

	while (len) {
		ssize_t n = send(socket, next, len, MSG_NOSIGNAL | MSG_DONTWAIT);

		if (n > 0) {
			next += n;
			len -= (size_t)n;
		} else if (n < 0 && errno == EAGAIN) {
			int error = wait_for(socket, POLLOUT, until_ns);

			if (error)
				return error;
		} else if (n == 0 || errno != EINTR) {
			return BM_EWORKER;
		}
	}
	return 0;
}

static int receive_all(int socket, void *data, size_t len, int64_t until_ns)
{
	uint8_t *next = data;

	while (len) {
		int error = wait_for(socket, POLLIN, until_ns);
		ssize_t n = error ? 0 : recv(socket, next, len, MSG_DONTWAIT);

		if (error)
			return error;
		if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
			return BM_EWORKER;
		if (n > 0) {
			next += n;
			len -= (size_t)n;
		}
	}
	return 0;
}

/* Kills a process whatever it does. The caller does not wait until it is dead. */
static void end_looker(struct faceworker *worker, struct looker *looker)
{
	close_socket(&looker->socket);
	if (looker->pid > 0)
		kill(looker->pid, SIGKILL);
	worker->killed = looker->pid;
	looker->pid = -1;
}

static void faceworker_end_held(struct faceworker *worker)
{
	if (!worker->held_picture.len)
		return;
	end_looker(worker, &worker->held);
	said_read(&worker->said, worker->template);
	worker->held_picture = (struct bytes){0};
}

/* Returns how it ended. */
static int reap_killed(struct faceworker *worker)
{
	int status = 0;

	while (worker->killed > 0 && waitpid(worker->killed, &status, 0) < 0 && errno == EINTR)
		;
	worker->killed = -1;
	return status;
}

/* The same for one that broke, and says so with the signal that it died of. */
static void lose_looker(struct faceworker *worker, struct looker *looker, const char *why)
{
	pid_t pid = looker->pid;
	int status;

	end_looker(worker, looker);
	status = reap_killed(worker);
	worker->n_lost++;
	log_warning("face_worker_lost", "worker=%d pid=%d why=%s signal=%d", (int)worker->template,
		    (int)pid, why, WIFSIGNALED(status) ? WTERMSIG(status) : 0);
}

/*
 * Whether the template has ended, which is left for end_template. Where the process for the next
 * picture has, that is logged.
 */
static bool has_ended(struct faceworker *worker)
{
	siginfo_t info = {0};

	(void)reap_killed(worker);
	if (!waitid(P_PID, (id_t)worker->template, &info, WEXITED | WNOHANG | WNOWAIT) &&
	    info.si_pid)
		return true;
	if (worker->next.pid > 0 &&
	    !waitid(P_PID, (id_t)worker->next.pid, &info, WEXITED | WNOHANG | WNOWAIT) &&
	    info.si_pid)
		lose_looker(worker, &worker->next, "died idle");
	return false;
}

/* Ends the template and all that it forked; none is left, not even as a zombie. */
static void end_template(struct faceworker *worker)
{
	faceworker_end_held(worker);
	if (worker->template > 0) {
		kill(-worker->template, SIGKILL); /* its group */
		while (waitpid(-worker->template, NULL, 0) > 0 || errno == EINTR)
			;
		said_read(&worker->said, worker->template);
	}
	worker->template = worker->next.pid = worker->killed = -1;
	close_socket(&worker->next.socket);
	close_socket(&worker->control);
	close_socket(&worker->said.fd);
	worker->n_lost = 0;
}

static void lose_template(struct faceworker *worker, const char *why)
{
	log_warning("face_worker_lost", "worker=%d why=%s", (int)worker->template, why);
	end_template(worker);
}

/*
 * Asks the template for a process, which gets the other end of a new socket. The last one must be
 * dead: on an order the template restores the memory that the two shared.
 */
static int order_looker(struct faceworker *worker)
{
	union {
		char space[CMSG_SPACE(sizeof(int))];
		struct cmsghdr align;
	} control = {{0}};
	char byte = 0;
	struct iovec iov = {&byte, 1};
	struct msghdr message = {.msg_iov = &iov,
				 .msg_iovlen = 1,
				 .msg_control = &control,
				 .msg_controllen = sizeof(control)};
	struct cmsghdr *header = CMSG_FIRSTHDR(&message);
	int pair[2];
	ssize_t n;

	(void)reap_killed(worker);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair))
		return BM_EWORKER;
	*header = (struct cmsghdr){.cmsg_len = CMSG_LEN(sizeof(int)),
				   .cmsg_level = SOL_SOCKET,
				   .cmsg_type = SCM_RIGHTS};
	memcpy(CMSG_DATA(header), &pair[1], sizeof(int));
	n = sendmsg(worker->control, &message, MSG_NOSIGNAL);
	close(pair[1]);
	worker->next = (struct looker){.pid = -1, .socket = pair[0]};
	if (n == 1)
		return 0;
	close_socket(&worker->next.socket);
	return BM_EWORKER;
}

static bool is_our_child(pid_t pid)
{
	siginfo_t info;

	return pid > 0 && !waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT);
}

/* Learns which process was forked; the template has never seen a picture and is believed. */
static int meet_looker(struct faceworker *worker, int64_t until_ns)
{
	struct faceworker_forked forked;
	int error;

	if (worker->next.pid > 0)
		return 0;
	error = worker->next.socket < 0 ? order_looker(worker) : 0;
	if (!error)
		error = receive_all(worker->control, &forked, sizeof(forked), until_ns);
	if (error)
		return error;
	if (!is_our_child(forked.pid)) {
		log_error("face_worker_not_forked", "worker=%d error=%s", (int)worker->template,
			  strerror(forked.system_error));
		close_socket(&worker->next.socket);
		return BM_EWORKER;
	}
	worker->next.pid = forked.pid;
	return 0;
}

/*
 * Huge pages for the heap, all functions bound at start (LD_BIND_NOW), and no restartable
 * sequences, which src/face/sandbox/memory.c rules out.
 */
#define TUNABLES "GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.pthread.rseq=0"

static int spawn(const struct faceworker *worker, int socket, int said, pid_t *pid)
{
	static const char *const environment[] = {"LC_ALL=C", "LD_BIND_NOW=1",
						  "OPENBLAS_NUM_THREADS=1", TUNABLES, NULL};
	const char *program = worker->options.program;
	char memory_limit[32];
	sigset_t all;
	const struct spawn how = {
		.argv = (const char *[]){program, worker->options.pack_dir, memory_limit,
					 worker->options.precision, NULL},
		.path = program,
		.environment = environment,
		.fds = {SPAWN_NULL, said, said, [FACEWORKER_SOCKET_FD] = socket,
			[FACEWORKER_WEIGHTS_FD] = worker->weights->fd},
		.n_fds = FACEWORKER_WEIGHTS_FD + 1,
		/* Whatever a library or whoever started the daemon left open stays here. */
		.closes_others = true,
		.flags = POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP,
		.defaults = &all,
	};

	snprintf(memory_limit, sizeof(memory_limit), "%llu",
		 (unsigned long long)worker->options.max_memory);
	sigfillset(&all);
	*pid = spawn_start(&how, NULL);
	if (*pid > 0)
		return 0;
	log_error("face_worker_not_started", "program=%s error=%s", program, strerror(errno));
	return BM_EWORKER;
}

/* The template with its ends of a socket and of a pipe, which does not block it either. */
static int spawn_template(struct faceworker *worker)
{
	int pair[2], ends[2], error;
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair))
		return BM_EWORKER;
	worker->control = pair[0];
	if (pipe2(ends, O_CLOEXEC | O_NONBLOCK)) {
		close(pair[1]);
		return BM_EWORKER;
	}
	worker->said = (struct said){.fd = ends[0]};
	error = spawn(worker, pair[1], ends[1], &pid);
	close_socket(&pair[1]);
	close_socket(&ends[1]);
	if (error)
		return error;
	worker->template = pid;
	return 0;
}

static int await_template(struct faceworker *worker)
{
	int64_t until = clock_monotonic_ns() + worker->options.start_ms * CLOCK_NS_PER_MS;
	struct faceworker_started started;
	int error = receive_all(worker->control, &started, sizeof(started), until);

	if (error) {
		lose_template(worker, error == BM_EDEADLINE ? "not ready in time" : "start failed");
		return error == BM_EDEADLINE ? BM_EWORKERTIME : error;
	}
	started.why[sizeof(started.why) - 1] = '\0';
	if (started.result) {
		log_error("face_worker_not_started", "worker=%d why=%s", (int)worker->template,
			  started.why);
		end_template(worker);
		return started.result;
	}
	error = meet_looker(worker, until);
	if (error)
		lose_template(worker, "does not fork");
	return error;
}

static int start_template(struct faceworker *worker)
{
	int error = spawn_template(worker);

	if (error) {
		end_template(worker);
		return error;
	}
	error = await_template(worker);
	if (error)
		return error;
	/*
	 * Only now: other workers may have waited for its weights, and a busy machine would not let
	 * it load a large model in time. The group includes what it forks. Where this is refused,
	 * all get their equal share.
	 */
	if (worker->options.is_behind)
		(void)setpriority(PRIO_PGRP, (id_t)worker->template, LEAST_PRIORITY);
	said_read(&worker->said, worker->template);
	log_info("face_worker_ready", "worker=%d", (int)worker->template);
	return 0;
}

int faceworker_open(const struct faceworker_options *options, struct faceworker **out)
{
	struct faceworker *worker;
	int error;

	assert(options->dim > 0 && options->dim <= PACK_MAX_DIM);
	worker = calloc(1, sizeof(*worker));
	if (!worker)
		return BM_ENOMEM;
	worker->options = *options;
	if (!options->precision)
		worker->options.precision = "auto";
	worker->control = worker->said.fd = worker->next.socket = -1;
	worker->template = worker->next.pid = worker->killed = -1;
	error = sharing_file_open(&worker->options, &worker->weights);
	if (!error)
		error = start_template(worker);
	if (error) {
		faceworker_close(worker);
		return error;
	}
	*out = worker;
	return 0;
}

void faceworker_close(struct faceworker *worker)
{
	if (!worker)
		return;
	end_template(worker);
	sharing_file_close(worker->weights);
	free(worker);
}

int faceworker_ready(struct faceworker *worker)
{
	int64_t until = clock_monotonic_ns() + worker->options.start_ms * CLOCK_NS_PER_MS;

	faceworker_end_held(worker);
	if (worker->template > 0 && has_ended(worker)) {
		lose_template(worker, "died idle");
	} else if (worker->n_lost >= MAX_LOST) {
		log_notice("face_worker_renewed", "worker=%d", (int)worker->template);
		end_template(worker);
	}
	if (worker->template <= 0)
		return start_template(worker);
	if (meet_looker(worker, until)) {
		lose_template(worker, "does not fork");
		return start_template(worker);
	}
	return 0;
}

static int take_looker(struct faceworker *worker, int64_t until_ns, struct looker *looker)
{
	int error;

	faceworker_end_held(worker);
	error = worker->template <= 0 ? BM_EWORKER : meet_looker(worker, until_ns);
	if (error)
		return error;
	*looker = worker->next;
	worker->next = (struct looker){.pid = -1, .socket = -1};
	return 0;
}

static int send_order(const struct looker *looker, const uint8_t *data,
		      struct faceworker_order order, int64_t until_ns)
{
	int error = faceworker_send_all(looker->socket, &order, sizeof(order), until_ns);

	return error ? error : faceworker_send_all(looker->socket, data, order.len, until_ns);
}

/* What came back, whoever wrote it. */
static int take_answer(struct faceworker *worker, unsigned wanted, struct face_report *report)
{
	const struct faceworker_answer *answer = &worker->answer;

	if (!report_result_valid(answer->result))
		return BM_EWORKER;
	if (answer->result) {
		/* A record may report an attack although its picture is damaged. */
		report->verdict =
			answer->report.verdict == FACE_VERDICT_ATTACK ? FACE_VERDICT_ATTACK : 0;
		return answer->result;
	}
	if (!report_valid(&answer->report, worker->options.dim, wanted))
		return BM_EWORKER;
	*report = answer->report;
	return 0;
}

/* One report, or with FACE_EACH all. *why says what went wrong with the process. */
static int receive_reports(struct faceworker *worker, const struct looker *looker, unsigned wanted,
			   int64_t until_ns, struct face_report *reports, const char **why)
{
	for (size_t i = 0; i <= FACE_MAX_EACH; i++) {
		int error = receive_all(looker->socket, &worker->answer, sizeof(worker->answer),
					until_ns);

		*why = error ? "died" : "answered nonsense";
		if (!error)
			error = take_answer(worker, wanted, &reports[i]);
		if (error || !(wanted & FACE_EACH) || !reports[i].n_faces)
			return error;
	}
	return BM_EWORKER;
}

/* The length comes from a process that the picture may have taken over. */
static int faceworker_receive_jpeg(struct visit *visit, size_t limit, struct arena *arena,
				   struct bytes *out)
{
	struct faceworker_drawn drawn;
	uint8_t *jpeg;
	int error = receive_all(visit->looker.socket, &drawn, sizeof(drawn), visit->until_ns);

	if (error)
		return error;
	visit->why = "answered nonsense";
	if (drawn.result)
		return drawn.result == BM_ENOFACE || report_result_valid(drawn.result)
			       ? drawn.result
			       : BM_EWORKER;
	if (!drawn.len || drawn.len > limit)
		return BM_EWORKER;
	jpeg = arena_alloc(arena, drawn.len);
	error = jpeg ? receive_all(visit->looker.socket, jpeg, drawn.len, visit->until_ns)
		     : BM_ENOMEM;
	if (error)
		return error;
	if (!report_jpeg_valid(jpeg, drawn.len))
		return BM_EWORKER;
	*out = (struct bytes){jpeg, drawn.len};
	return 0;
}

static struct visit faceworker_plan_visit(const struct faceworker *worker, int64_t deadline_ns)
{
	const int64_t limit_ns = clock_monotonic_ns() + worker->options.run_ms * CLOCK_NS_PER_MS;

	if (deadline_ns < limit_ns)
		return (struct visit){.until_ns = deadline_ns, .late = BM_EDEADLINE, .why = "died"};
	return (struct visit){.until_ns = limit_ns, .late = BM_EWORKERTIME, .why = "died"};
}

/* Takes a process for a picture of `len` bytes. If that succeeds, faceworker_end_visit follows. */
static int faceworker_begin_visit(struct faceworker *worker, size_t len, int64_t deadline_ns,
				  struct visit *visit)
{
	int error;

	if (len > FACE_MAX_IMAGE_BYTES)
		return BM_EIMGSIZE;
	*visit = faceworker_plan_visit(worker, deadline_ns);
	error = take_looker(worker, visit->until_ns, &visit->looker);
	return error == BM_EDEADLINE ? visit->late : error;
}

/* Ends the process, and returns the error for the caller. */
static int faceworker_end_visit(struct faceworker *worker, struct visit *visit, int error)
{
	if (error == BM_EDEADLINE)
		error = visit->late;
	if (error == BM_EWORKER || error == BM_EWORKERTIME)
		lose_looker(worker, &visit->looker, error == BM_EWORKERTIME ? "stuck" : visit->why);
	else
		end_looker(worker, &visit->looker);
	said_read(&worker->said, worker->template);
	return error;
}

/* Time outside the other stages counts as decoding: mostly the picture's way into the sandbox. */
static void faceworker_complete_times(struct face_report *reports, unsigned wanted,
				      int64_t start_ns)
{
	int64_t rest_us = (clock_monotonic_ns() - start_ns) / CLOCK_NS_PER_US;

	for (const struct face_report *r = reports;; r++) {
		rest_us -= r->decode_us + r->detect_us + r->align_us + r->embed_us + r->quality_us +
			   r->liveness_us;
		if (!(wanted & FACE_EACH) || !r->n_faces)
			break;
	}
	if (rest_us > 0)
		reports->decode_us += (uint32_t)rest_us;
}

int faceworker_run(struct faceworker *worker, const uint8_t *data, size_t len, unsigned wanted,
		   int64_t deadline_ns, struct face_report *report)
{
	return faceworker_run_in(worker, data, len, wanted, (struct face_region){0}, deadline_ns,
				 report);
}

static int faceworker_run_order(struct faceworker *worker, const uint8_t *data, size_t len,
				struct faceworker_order order, int64_t deadline_ns,
				struct face_report *report)
{
	const unsigned wanted = order.wanted;
	const int64_t start_ns = clock_monotonic_ns();
	struct visit visit;
	int error = faceworker_begin_visit(worker, len, deadline_ns, &visit);

	if (error)
		return error;
	error = send_order(&visit.looker, data, order, visit.until_ns);
	if (!error)
		error = receive_reports(worker, &visit.looker, wanted, visit.until_ns, report,
					&visit.why);
	if (!error && wanted & FACE_EACH && !report_places_valid(report, &order.lane))
		error = BM_EWORKER;
	bytes_wipe(&worker->answer, sizeof(worker->answer));
	if (!error && len && wanted & FACE_HOLD) {
		worker->held = visit.looker;
		worker->held_picture = (struct bytes){data, len};
	} else {
		error = faceworker_end_visit(worker, &visit, error);
	}
	if (!error)
		faceworker_complete_times(report, wanted, start_ns);
	return error;
}

int faceworker_run_in(struct faceworker *worker, const uint8_t *data, size_t len, unsigned wanted,
		      struct face_region region, int64_t deadline_ns, struct face_report *report)
{
	const struct faceworker_order order = {
		.len = (uint32_t)len, .wanted = wanted, .region = region};

	return faceworker_run_order(worker, data, len, order, deadline_ns, report);
}

int faceworker_run_each(struct faceworker *worker, struct bytes picture, unsigned wanted,
			struct face_region region, const struct face_lane *lane,
			int64_t deadline_ns, struct face_report *reports)
{
	const struct faceworker_order order = {.len = (uint32_t)picture.len,
					       .wanted = wanted | FACE_EACH,
					       .region = region,
					       .lane = *lane};

	assert(lane->n_places <= FACE_MAX_EACH);
	return faceworker_run_order(worker, picture.data, picture.len, order, deadline_ns, reports);
}

int faceworker_draw(struct faceworker *worker, struct bytes picture,
		    const struct face_drawing *drawing, int64_t deadline_ns, struct arena *arena,
		    struct bytes *out)
{
	struct faceworker_order order = {.len = (uint32_t)picture.len, .wanted = FACEWORKER_DRAW};
	struct visit visit;
	int error = 0;

	if (picture.len && picture.len == worker->held_picture.len &&
	    picture.data == worker->held_picture.data) {
		visit = faceworker_plan_visit(worker, deadline_ns);
		visit.looker = worker->held;
		worker->held_picture = (struct bytes){0};
	} else {
		error = faceworker_begin_visit(worker, picture.len, deadline_ns, &visit);
		if (error)
			return error;
		error = send_order(&visit.looker, picture.data, order, visit.until_ns);
	}
	if (!error)
		error = faceworker_send_all(visit.looker.socket, drawing, sizeof(*drawing),
					    visit.until_ns);
	if (!error)
		error = faceworker_receive_jpeg(&visit, face_drawing_limit(drawing), arena, out);
	return faceworker_end_visit(worker, &visit, error);
}
