#include "folder.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/backoff.h"
#include "base/clock.h"
#include "walk.h"

#define FOLDER_JOBS    4 /* where nobody says how many */
#define FIRST_WAIT_MS  200
#define LONGEST_WAIT_S 30
#define GLANCE_MS      100 /* how often a waiting thread looks whether the run was interrupted */
#define REFRESH_NS     (200 * CLOCK_NS_PER_MS)
#define BAR_WIDTH      30

static atomic_bool interrupted;

static void folder_on_interrupt(int signal)
{
	(void)signal;
	atomic_store(&interrupted, true);
}

int folder_catch_signal(int signal)
{
	const struct sigaction once = {.sa_handler = folder_on_interrupt,
				       .sa_flags = (int)SA_RESETHAND | SA_RESTART};

	return sigaction(signal, &once, NULL) ? BM_EINTERNAL : 0;
}

bool folder_interrupted(void)
{
	return atomic_load(&interrupted);
}

/* An entry that cannot be read fails again, by itself, when it is visited. */
static int folder_add(void *ctx, const char *file, int fault)
{
	struct folder *folder = ctx;

	if (fault == WALK_AGAIN)
		return 0;
	if (folder->n == folder->room) {
		size_t room = folder->room ? 2 * folder->room : 256;
		void *larger = realloc(folder->files, room * sizeof(*folder->files));

		if (!larger)
			return BM_ENOMEM;
		folder->files = larger;
		folder->room = room;
	}
	folder->files[folder->n] = strdup(file);
	if (!folder->files[folder->n])
		return BM_ENOMEM;
	folder->n++;
	return 0;
}

void folder_init(struct folder *folder, const struct cli *cli, const char *path)
{
	folder->cli = cli;
	folder->path = path;
	folder->start_ns = clock_monotonic_ns();
	folder->draws = isatty(STDERR_FILENO) && isatty(STDOUT_FILENO) && !cli->options.json;
	pthread_mutex_init(&folder->lock, NULL);
	pthread_cond_init(&folder->changed, NULL);
}

int folder_open(struct folder *folder, const struct cli *cli, const char *path)
{
	folder_init(folder, cli, path);
	return walk_folder(path, folder_add, folder);
}

const char *folder_fault_text(int fault)
{
	if (fault == ENOENT)
		return "it is a link to nothing, or was removed meanwhile";
	if (fault == WALK_AGAIN)
		return "it leads to a folder that is read under another name; remove the link";
	return fault == EACCES ? "this user has no permission to read it" : strerror(fault);
}

int folder_read_probe(const struct folder *folder, const char *file, struct probe *out,
		      struct failure *why)
{
	char path[2 * PATH_MAX];
	int error;

	snprintf(path, sizeof(path), "%s/%s", folder->path, file);
	error = probe_read(path, out);
	if (error == BM_EIO) {
		*why = (struct failure){.reason = "FILE_UNREADABLE",
					.message = folder_fault_text(errno)};
	} else if (error) {
		*why = (struct failure){.reason = bm_error_reason(error),
					.message = bm_error_text(error)};
	} else if (!out->len) {
		probe_free(out);
		*why = (struct failure){.reason = "FILE_EMPTY",
					.message = "the file is empty; copy it again"};
		error = BM_EIMGTRUNC;
	}
	return error;
}

void folder_close(struct folder *folder)
{
	for (size_t i = 0; folder->files && i < folder->n; i++)
		free(folder->files[i]);
	free(folder->files);
	pthread_cond_destroy(&folder->changed);
	pthread_mutex_destroy(&folder->lock);
}

void folder_stop(struct folder *folder, enum exit_code code, const struct failure *failure)
{
	pthread_mutex_lock(&folder->lock);
	if (folder->stop == EXIT_DONE)
		folder->stop = cli_fail(folder->cli, code, failure);
	pthread_mutex_unlock(&folder->lock);
}

void folder_stop_file(struct folder *folder, const char *what, int error)
{
	pthread_mutex_lock(&folder->lock);
	if (folder->stop == EXIT_DONE)
		folder->stop = cli_fail_file(folder->cli, what, error);
	pthread_mutex_unlock(&folder->lock);
}

void folder_count(struct folder *folder, bool fresh, bool failed)
{
	folder->done++;
	folder->fresh += fresh;
	folder->failed += failed;
	pthread_cond_signal(&folder->changed);
}

bool folder_goes_on(struct folder *folder)
{
	bool on;

	pthread_mutex_lock(&folder->lock);
	on = folder->stop == EXIT_DONE && !folder_interrupted();
	pthread_mutex_unlock(&folder->lock);
	return on;
}

/* The next file; NULL where there is none, or the run has ended. */
static const char *folder_take(struct folder *folder)
{
	const char *file = NULL;

	pthread_mutex_lock(&folder->lock);
	if (folder->stop == EXIT_DONE && !folder_interrupted() && folder->next < folder->n)
		file = folder->files[folder->next++];
	pthread_mutex_unlock(&folder->lock);
	return file;
}

bool folder_answer_is(const struct folder_answer *a, int error)
{
	return !a->error && !strcmp(a->status.reason, bm_error_reason(error));
}

bool folder_worth_a_retry(const struct folder_answer *a)
{
	if (a->error)
		return a->error == BM_ENET || a->error == BM_EDEADLINE;
	return a->status.retry_ms || a->status.code == GRPC_UNAVAILABLE;
}

/* Waits as long as the service asks, and longer each time. */
void folder_wait_before_retry(const struct folder_answer *a, unsigned tries)
{
	uint64_t ms = (uint64_t)FIRST_WAIT_MS << tries;

	if (!a->error && a->status.retry_ms > ms)
		ms = a->status.retry_ms;
	if (ms > LONGEST_WAIT_S * 1000)
		ms = LONGEST_WAIT_S * 1000;
	ms = backoff_jitter_ms((uint32_t)ms);
	for (uint64_t waited = 0; waited < ms && !folder_interrupted(); waited += GLANCE_MS)
		nanosleep(&(struct timespec){0, GLANCE_MS * CLOCK_NS_PER_MS}, NULL);
}

struct folder_answer folder_ask(struct folder_worker *w, const struct method *method,
				const ProtobufCMessage *request)
{
	struct folder_answer a = {.error = BM_EINTERNAL};

	for (unsigned tries = 0; tries < FOLDER_TRIES; tries++) {
		ProtobufCMessage *reply;

		arena_reset(&w->arena);
		a.error = biomatch_client_call(w->client, method->path,
					       wire_expect(request, method->request), method->reply,
					       w->folder->cli->options.timeout_ms, &w->arena,
					       &reply, &a.status);
		a.reply = reply;
		if (!folder_worth_a_retry(&a) || folder_interrupted())
			break;
		folder_wait_before_retry(&a, tries);
	}
	return a;
}

/* True for what every other file would meet too. */
static bool folder_status_is_hopeless(const struct biomatch_status *status)
{
	switch (status->code) {
	case GRPC_PERMISSION_DENIED:
	case GRPC_UNAUTHENTICATED:
	case GRPC_NOT_FOUND:
	case GRPC_UNIMPLEMENTED:
	case GRPC_RESOURCE_EXHAUSTED:
	case GRPC_UNAVAILABLE:
		return true;
	default:
		return !strcmp(status->reason, bm_error_reason(BM_EFOLLOWER)) ||
		       !strcmp(status->reason, bm_error_reason(BM_EREPLAYDUE)) ||
		       !strcmp(status->reason, bm_error_reason(BM_ETARGET)) || purpose_hint(status);
	}
}

bool folder_hopeless(struct folder_worker *w, const struct folder_answer *a)
{
	/* These are faults of one picture, whatever their status. */
	if (folder_answer_is(a, BM_EWORKER) || folder_answer_is(a, BM_EWORKERTIME) ||
	    folder_answer_is(a, BM_ETOOBIG))
		return false;
	if (a->error)
		folder_stop(w->folder, EXIT_CONNECTION,
			    &(struct failure){.reason = bm_error_reason(a->error),
					      .message = biomatch_client_error(w->client),
					      .hint = connection_hint(a->error)});
	else if (a->status.code != GRPC_OK && folder_status_is_hopeless(&a->status))
		folder_stop(w->folder, EXIT_SERVICE,
			    &(struct failure){.status = grpc_status_name((int)a->status.code),
					      .reason = a->status.reason,
					      .message = a->status.message,
					      .hint = purpose_hint(&a->status)});
	else
		return false;
	return true;
}

void folder_give_up(struct folder_worker *w, const struct folder_answer *a)
{
	if (!folder_interrupted() && !folder_hopeless(w, a))
		folder_stop(w->folder, EXIT_SERVICE,
			    &(struct failure){.status = grpc_status_name((int)a->status.code),
					      .reason = a->status.reason,
					      .message = a->status.message});
}

bool folder_worker_open(struct folder_worker *w)
{
	const struct biomatch_options options = cli_client_options(&w->folder->cli->options);
	char message[BIOMATCH_MESSAGE_MAX];

	arena_init(&w->arena, (size_t)4 << 20);
	if (!biomatch_client_open(&options, &w->client, message))
		return true;
	folder_stop(w->folder, EXIT_LOCAL, &(struct failure){.message = message});
	return false;
}

void folder_worker_close(struct folder_worker *w)
{
	biomatch_client_close(w->client);
	arena_deinit(&w->arena);
}

static void *folder_work(void *data)
{
	struct folder_worker *w = data;
	struct folder *folder = w->folder;
	const char *file;

	if (folder_worker_open(w) && folder->work)
		folder->work(w);
	while (folder->visit && (file = folder_take(folder)))
		folder->visit(w, file);
	folder_worker_close(w);
	pthread_mutex_lock(&folder->lock);
	folder->running--;
	pthread_cond_signal(&folder->changed);
	pthread_mutex_unlock(&folder->lock);
	return NULL;
}

void folder_clear_progress(const struct folder *folder)
{
	if (folder->draws)
		fputs("\r\033[K", stderr);
}

static void folder_draw_progress(const struct folder *folder)
{
	double seconds = (double)(clock_monotonic_ns() - folder->start_ns) / CLOCK_NS_PER_SEC;
	double rate = seconds > 0 ? (double)folder->fresh / seconds : 0;
	int filled = folder->n ? (int)(folder->done * BAR_WIDTH / folder->n) : BAR_WIDTH;

	fprintf(stderr, "\r[%.*s%*s] %zu/%zu  %.1f/s", filled, "##############################",
		BAR_WIDTH - filled, "", folder->done, folder->n, rate);
	if (rate > 0)
		fprintf(stderr, "  %.0f s left", (double)(folder->n - folder->done) / rate);
	fprintf(stderr, "  %zu failed\033[K", folder->failed);
}

/* Follows the workers until the last has ended. */
static void folder_watch(struct folder *folder)
{
	int64_t drawn_ns = 0;

	pthread_mutex_lock(&folder->lock);
	while (folder->running) {
		pthread_cond_wait(&folder->changed, &folder->lock);
		if (folder->draws && clock_monotonic_ns() - drawn_ns >= REFRESH_NS) {
			folder_draw_progress(folder);
			drawn_ns = clock_monotonic_ns();
		}
	}
	if (folder->draws) {
		folder_draw_progress(folder);
		fputc('\n', stderr);
	}
	pthread_mutex_unlock(&folder->lock);
}

int folder_run(struct folder *folder)
{
	unsigned jobs = folder->cli->options.jobs, started = 0;

	if (!jobs)
		jobs = FOLDER_JOBS;
	if (folder->work)
		jobs = 1;
	struct folder_worker *workers = calloc(jobs, sizeof(*workers));

	if (!workers || folder_catch_signal(SIGINT)) {
		free(workers);
		return cli_fail_file(folder->cli, "start", BM_ENOMEM);
	}
	pthread_mutex_lock(&folder->lock);
	for (; started < jobs; started++) {
		workers[started].folder = folder;
		if (pthread_create(&workers[started].thread, NULL, folder_work, &workers[started]))
			break;
	}
	folder->running = started;
	pthread_mutex_unlock(&folder->lock);
	folder_watch(folder);
	for (unsigned i = 0; i < started; i++)
		pthread_join(workers[i].thread, NULL);
	free(workers);
	return started ? folder->stop : cli_fail_file(folder->cli, "start a thread", BM_ENOMEM);
}

void folder_tally_add(struct folder_tally *tally, const char *outcome, const char *reason)
{
	size_t i = 0;

	while (i < tally->n &&
	       (strcmp(tally->rows[i].outcome, outcome) || strcmp(tally->rows[i].reason, reason)))
		i++;
	if (i == FOLDER_TALLY_MAX)
		return;
	if (i == tally->n) {
		tally->n++;
		tally->rows[i].outcome = outcome;
		snprintf(tally->rows[i].reason, sizeof(tally->rows[i].reason), "%s", reason);
	}
	tally->rows[i].n++;
}

void folder_tally_print(const struct folder_tally *tally, const char *outcome)
{
	for (size_t i = 0; i < tally->n; i++) {
		const char *reason = tally->rows[i].reason, *text = reason_text(reason);

		if (!strcmp(tally->rows[i].outcome, outcome) && *reason)
			print_fact("", "%zu %s%s%s", tally->rows[i].n, reason, *text ? ": " : "",
				   text);
	}
}

json_t *folder_tally_json(const struct folder_tally *tally)
{
	json_t *reasons = json_object();

	for (size_t i = 0; reasons && i < tally->n; i++) {
		if (*tally->rows[i].reason &&
		    json_object_set_new(reasons, tally->rows[i].reason,
					json_integer((json_int_t)tally->rows[i].n)))
			break;
	}
	return reasons;
}
