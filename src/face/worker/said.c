#include "said.h"

#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"

#define LINES_A_SECOND 10
#define LINE_LEN       400

static void log_line(struct said *said, pid_t worker, const char *text, size_t len)
{
	int64_t now = clock_monotonic_ns();
	char line[LINE_LEN + 1];

	if (now - said->second_ns >= CLOCK_NS_PER_SEC) {
		said->second_ns = now;
		said->lines = 0;
	}
	if (said->lines == LINES_A_SECOND) {
		said->unlogged += len;
		return;
	}
	said->lines++;
	if (len > LINE_LEN) {
		said->unlogged += len - LINE_LEN;
		len = LINE_LEN;
	}
	for (size_t i = 0; i < len; i++)
		line[i] = text[i] >= ' ' && text[i] <= '~' ? text[i] : '?';
	line[len] = '\0';
	log_warning("face_worker_said", "worker=%d unlogged_bytes=%llu text=%s", (int)worker,
		    (unsigned long long)said->unlogged, line);
	said->unlogged = 0;
}

static void log_lines(struct said *said, pid_t worker, const char *text, size_t len)
{
	while (len) {
		const char *end = memchr(text, '\n', len);
		size_t n = end ? (size_t)(end - text) : len;

		if (n)
			log_line(said, worker, text, n);
		n += end != NULL;
		text += n;
		len -= n;
	}
}

void said_read(struct said *said, pid_t worker)
{
	/* As much as the pipe holds: who writes on meanwhile does not keep the daemon here. */
	for (int i = 0; i < 16; i++) {
		char text[4096];
		ssize_t n = read(said->fd, text, sizeof(text));

		if (n <= 0)
			return;
		log_lines(said, worker, text, (size_t)n);
	}
}
