#include "peer.h"

#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

struct peer {
	FILE *to, *from;
	size_t dim;
	pid_t pid;
	double seconds;
};

static void peer_check(bool ok)
{
	if (ok)
		return;
	fputs("bench: faiss does not answer\n", stderr);
	exit(1);
}

struct peer *peer_new(const char *python, const float *rows, size_t n, size_t dim)
{
	char *const argv[] = {(char *)(uintptr_t)python, (char[]){"bench/faiss-peer"}, NULL};
	struct peer *peer = calloc(1, sizeof(*peer));
	posix_spawn_file_actions_t actions;
	int to[2], from[2];

	peer_check(peer && !pipe2(to, O_CLOEXEC) && !pipe2(from, O_CLOEXEC) && !fflush(stdout) &&
		   !posix_spawn_file_actions_init(&actions) &&
		   !posix_spawn_file_actions_adddup2(&actions, to[0], STDIN_FILENO) &&
		   !posix_spawn_file_actions_adddup2(&actions, from[1], STDOUT_FILENO) &&
		   !posix_spawn(&peer->pid, python, &actions, NULL, argv, environ));
	posix_spawn_file_actions_destroy(&actions);
	close(to[0]);
	close(from[1]);
	peer->to = fdopen(to[1], "w");
	peer->from = fdopen(from[0], "r");
	peer->dim = dim;
	peer_check(peer->to && peer->from && fprintf(peer->to, "%zu %zu\n", n, dim) > 0 &&
		   fwrite(rows, dim * sizeof(float), n, peer->to) == n);
	return peer;
}

void peer_free(struct peer *peer)
{
	int status;

	if (!peer)
		return;
	peer_check(!fclose(peer->to) && waitpid(peer->pid, &status, 0) > 0 && !status &&
		   !fclose(peer->from));
	free(peer);
}

double peer_seconds(const struct peer *peer)
{
	return peer->seconds;
}

void peer_search(struct peer *peer, const struct peer_question *q, float *scores, int64_t *ids)
{
	const size_t n = q->m * q->k;

	peer_check(fprintf(peer->to, "%s %s %u %d %zu %zu\n", q->index,
			   *q->settings ? q->settings : "-", q->threads, q->sgemm, q->m,
			   q->k) > 0 &&
		   fwrite(q->probes, peer->dim * sizeof(float), q->m, peer->to) == q->m &&
		   !fflush(peer->to) && fread(scores, sizeof(*scores), n, peer->from) == n &&
		   fread(ids, sizeof(*ids), n, peer->from) == n &&
		   fread(&peer->seconds, sizeof(peer->seconds), 1, peer->from) == 1);
}
