/*
 * biomatch-face-replay: a face worker for tests that are not about faces. They show the same few
 * photographs again and again, and loading and running the networks is half of their time.
 *
 * harness.py links this program into a folder that lasts for one run of the tests. Each answer of a
 * real worker is stored there, under a hash of the pack, the arguments and all that the daemon
 * sent. The real worker, biomatch-face-quick, starts only when an answer is missing.
 */
#include <err.h>
#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <limits.h>
#include <linux/sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include <xxhash.h>

#include "face/worker/faceworker.h"

/* served.retaken appends this many digits to a picture. */
#define TAKE_DIGITS 8

struct text {
	char *data;
	size_t len;
};

struct replay {
	char **argv;
	const char *folder; /* of the stored answers */
	XXH128_hash_t seed; /* of the pack and the arguments */
	int worker;         /* the socket to the real worker; -1 until that has started */
	pid_t reader;       /* its process for the current picture; 0 for none */
	int reader_socket;
};

/* What the daemon has sent about one picture. */
struct dialogue {
	struct faceworker_order order;
	struct text sent;
	XXH128_hash_t key;
	size_t passed_on; /* the bytes of `sent` that the real worker has got */
	size_t replayed;  /* the bytes of answers that came from the folder */
};

union rights {
	struct cmsghdr header;
	char space[CMSG_SPACE(sizeof(int))];
};

/* Appends len bytes of a socket or file. Returns the new bytes, or NULL if it ends before. */
static const void *replay_read(int fd, size_t len, struct text *to)
{
	const size_t begin = to->len;

	to->data = realloc(to->data, begin + len + 1);
	if (!to->data)
		err(1, "realloc");
	while (to->len < begin + len) {
		const ssize_t n = read(fd, to->data + to->len, begin + len - to->len);

		if (n <= 0)
			return NULL;
		to->len += (size_t)n;
	}
	return to->data + begin;
}

static bool replay_read_file(const char *path, struct text *to)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct stat about;

	if (fd < 0)
		return false;
	if (fstat(fd, &about) || !replay_read(fd, (size_t)about.st_size, to) || close(fd))
		err(1, "%s", path);
	return true;
}

/* The descriptors block, so a write is short only if it fails. */
static bool replay_write(int fd, const void *data, size_t len)
{
	return write(fd, data, len) == (ssize_t)len;
}

static XXH128_hash_t replay_hash(XXH128_hash_t before, const void *data, size_t len)
{
	const XXH128_hash_t both[] = {before, XXH3_128bits(data, len)};

	return XXH3_128bits(both, sizeof(both));
}

/* The length without the digits of served.retaken. No decoder reads beyond the end of a JPEG. */
static size_t replay_count_pixel_bytes(const char *picture, size_t len)
{
	size_t end = len;

	while (end && picture[end - 1] >= '0' && picture[end - 1] <= '9')
		end--;
	if ((len - end) % TAKE_DIGITS || end < 4 || memcmp(picture, "\xff\xd8", 2) != 0 ||
	    memcmp(picture + end - 2, "\xff\xd9", 2) != 0)
		return len;
	return end;
}

/* The daemon wants a child of its own for each picture, and kills that child afterwards. */
static void replay_offer_child(pid_t daemon, int picture)
{
	const struct faceworker_forked forked = {
		.pid = (int32_t)syscall(SYS_clone, CLONE_PARENT | SIGCHLD, 0, 0, 0, 0)};

	if (forked.pid < 0)
		err(1, "clone");
	if (!forked.pid) {
		if (!close(picture) && !close(FACEWORKER_SOCKET_FD) &&
		    !prctl(PR_SET_PDEATHSIG, SIGKILL) && getppid() == daemon)
			pause();
		_exit(1);
	}
	if (!replay_write(FACEWORKER_SOCKET_FD, &forked, sizeof(forked)))
		err(1, "the answer to the daemon");
}

/* Returns the socket to the real worker, once that has loaded its networks. */
static int replay_start_worker(char **argv)
{
	struct faceworker_started started = {0};
	int pair[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) || (pid = fork()) < 0)
		err(1, "the start of the real worker");
	if (!pid) {
		char *self = realpath("/proc/self/exe", NULL);

		if (self && asprintf(&argv[0], "%s/biomatch-face-quick", dirname(self)) > 0 &&
		    dup2(pair[1], FACEWORKER_SOCKET_FD) >= 0)
			execv(argv[0], argv);
		err(1, "%s", argv[0]);
	}
	if (close(pair[1]) ||
	    recv(pair[0], &started, sizeof(started), MSG_WAITALL) != sizeof(started) ||
	    started.result)
		errx(1, "the real worker did not start: %s", started.why);
	return pair[0];
}

/* Has the real worker fork a process for a picture. That process is a child of this one. */
static void replay_start_reader(struct replay *replay)
{
	union rights control = {.header = {.cmsg_len = CMSG_LEN(sizeof(int)),
					   .cmsg_level = SOL_SOCKET,
					   .cmsg_type = SCM_RIGHTS}};
	char byte = 0;
	struct iovec iov = {&byte, 1};
	const struct msghdr order = {.msg_iov = &iov,
				     .msg_iovlen = 1,
				     .msg_control = &control,
				     .msg_controllen = sizeof(control)};
	struct faceworker_forked forked;
	int pair[2];

	if (replay->worker < 0)
		replay->worker = replay_start_worker(replay->argv);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair))
		err(1, "socketpair");
	memcpy(control.space + CMSG_LEN(0), &pair[1], sizeof(int));
	if (sendmsg(replay->worker, &order, 0) != 1 || close(pair[1]) ||
	    recv(replay->worker, &forked, sizeof(forked), MSG_WAITALL) != sizeof(forked) ||
	    forked.pid <= 0)
		errx(1, "the real worker has no process for the picture");
	replay->reader = forked.pid;
	replay->reader_socket = pair[0];
}

/* The real worker accepts an order only after its last process has ended. */
static void replay_end_reader(struct replay *replay)
{
	if (replay->reader && (close(replay->reader_socket) || kill(replay->reader, SIGKILL) ||
			       waitpid(replay->reader, NULL, 0) < 0))
		err(1, "the end of a picture's process");
	replay->reader = 0;
}

/* Returns whether the real worker has given a whole answer. */
static bool replay_ask(struct replay *replay, struct dialogue *dialogue, bool is_drawing,
		       struct text *answer)
{
	const struct faceworker_answer *one;
	const struct faceworker_drawn *drawn;

	if (!replay->reader)
		replay_start_reader(replay);
	if (!replay_write(replay->reader_socket, dialogue->sent.data + dialogue->passed_on,
			  dialogue->sent.len - dialogue->passed_on) ||
	    !replay_read(replay->reader_socket, dialogue->replayed, answer))
		return false;
	dialogue->passed_on = dialogue->sent.len;
	dialogue->replayed = answer->len = 0;
	if (is_drawing) {
		drawn = replay_read(replay->reader_socket, sizeof(*drawn), answer);
		return drawn && replay_read(replay->reader_socket, drawn->len, answer);
	}
	do {
		one = replay_read(replay->reader_socket, sizeof(*one), answer);
	} while (one && dialogue->order.wanted & FACE_EACH && one->report.n_faces);
	return one != NULL;
}

/* Other workers read beside this one, so the file appears whole. A test may have limited files. */
static void replay_store(const char *path, const struct text *answer)
{
	char part[PATH_MAX + sizeof(".XXXXXX")];
	int fd;

	snprintf(part, sizeof(part), "%s.XXXXXX", path);
	fd = mkstemp(part);
	if (fd < 0)
		return;
	if (replay_write(fd, answer->data, answer->len) && !fchmod(fd, 0644))
		(void)rename(part, path);
	if (close(fd))
		err(1, "%s", part);
}

/* Answers what the daemon has sent last. Returns whether the dialogue can continue. */
static bool replay_answer(struct replay *replay, int picture, struct dialogue *dialogue,
			  bool is_drawing)
{
	struct text answer = {0};
	char path[PATH_MAX];
	bool is_whole = true;
	int32_t result;

	snprintf(path, sizeof(path), "%s/%016llx%016llx", replay->folder,
		 (unsigned long long)dialogue->key.high64, (unsigned long long)dialogue->key.low64);
	if (replay_read_file(path, &answer)) {
		dialogue->replayed += answer.len;
	} else if ((is_whole = replay_ask(replay, dialogue, is_drawing, &answer))) {
		memcpy(&result, answer.data, sizeof(result));
		if (result != BM_ENOMEM && result != BM_EINTERNAL)
			replay_store(path, &answer);
	}
	is_whole = is_whole && replay_write(picture, answer.data, answer.len);
	free(answer.data);
	return is_whole;
}

/* An order gets reports, a drawing, or one after the other. The daemon may hang up at any time. */
static void replay_serve(struct replay *replay, int picture, struct dialogue *dialogue)
{
	const struct faceworker_order *order = &dialogue->order;
	const void *part = replay_read(picture, sizeof(*order), &dialogue->sent);

	if (!part)
		return;
	memcpy(&dialogue->order, part, sizeof(*order));
	if (!(part = replay_read(picture, order->len, &dialogue->sent)))
		return;
	dialogue->order.len = (uint32_t)replay_count_pixel_bytes(part, order->len);
	dialogue->key =
		replay_hash(replay_hash(replay->seed, order, sizeof(*order)), part, order->len);
	if (!(order->wanted & FACEWORKER_DRAW) &&
	    !(replay_answer(replay, picture, dialogue, false) && order->wanted & FACE_HOLD))
		return;
	if (!(part = replay_read(picture, sizeof(struct face_drawing), &dialogue->sent)))
		return;
	dialogue->key = replay_hash(dialogue->key, part, sizeof(struct face_drawing));
	(void)replay_answer(replay, picture, dialogue, true);
}

/* A pack's manifest, and the files that add to it, have the SHA-256 of each network. */
static XXH128_hash_t replay_hash_arguments(char **argv)
{
	XXH128_hash_t hash = {0};
	struct text descriptions = {0};
	char pattern[PATH_MAX];
	glob_t found;

	snprintf(pattern, sizeof(pattern), "%s/*.yaml", argv[1]);
	if (glob(pattern, 0, NULL, &found))
		errx(1, "%s has no manifest", argv[1]);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		if (!replay_read_file(found.gl_pathv[i], &descriptions))
			err(1, "%s", found.gl_pathv[i]);
	}
	hash = replay_hash(hash, descriptions.data, descriptions.len);
	free(descriptions.data);
	globfree(&found);
	return replay_hash(replay_hash(hash, argv[2], strlen(argv[2])), argv[3], strlen(argv[3]));
}

int main(int argc, char **argv)
{
	const struct faceworker_started started = {0};
	const pid_t daemon = getppid();
	union rights control;
	char byte;
	struct iovec iov = {&byte, 1};
	struct msghdr order = {.msg_iov = &iov,
			       .msg_iovlen = 1,
			       .msg_control = &control,
			       .msg_controllen = sizeof(control)};
	struct replay replay = {.argv = argv, .worker = -1};

	if (argc != 4 || prctl(PR_SET_PDEATHSIG, SIGKILL))
		errx(64, "only biomatchd starts this program");
	replay.folder = dirname(argv[0]);
	replay.seed = replay_hash_arguments(argv);
	if (signal(SIGPIPE, SIG_IGN) == SIG_ERR || signal(SIGXFSZ, SIG_IGN) == SIG_ERR ||
	    !replay_write(FACEWORKER_SOCKET_FD, &started, sizeof(started)))
		err(1, "the start");
	while (recvmsg(FACEWORKER_SOCKET_FD, &order, MSG_CMSG_CLOEXEC) == 1) {
		struct dialogue dialogue = {0};
		int picture;

		memcpy(&picture, control.space + CMSG_LEN(0), sizeof(picture));
		replay_offer_child(daemon, picture);
		replay_serve(&replay, picture, &dialogue);
		replay_end_reader(&replay);
		free(dialogue.sent.data);
		if (close(picture))
			err(1, "close");
	}
	return 0;
}
