#include "folder.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"

#define FOLDER_JOBS    4 /* where nobody says how many */
#define FIRST_WAIT_MS  200
#define LONGEST_WAIT_S 30
#define GLANCE_MS      100 /* how often a waiting thread looks whether the run was interrupted */
#define REFRESH_NS     (200 * CLOCK_NS_PER_MS)
#define BAR_WIDTH      30
#define MAX_DEPTH      16

static atomic_bool interrupted;

static void folder_on_interrupt(int signal)
{
	(void)signal;
	atomic_store(&interrupted, true);
}

bool folder_interrupted(void)
{
	return atomic_load(&interrupted);
}

static int folder_add(struct folder *folder, const char *file)
{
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

static int folder_visible(const struct dirent *entry)
{
	return entry->d_name[0] != '.';
}

/* path has the folder's path and room for what is below it; len is its length. */
static int folder_walk(struct folder *folder, char path[4096], size_t len, int depth)
{
	struct dirent **entries;
	int n = scandir(path, &entries, folder_visible, alphasort), error = n < 0 ? BM_EIO : 0;

	for (int i = 0; i < n; i++) {
		struct stat st;
		int more = error ? 0 : snprintf(path + len, 4096 - len, "/%s", entries[i]->d_name);

		if (!error && more >= (int)(4096 - len)) {
			errno = ENAMETOOLONG;
			error = BM_EIO;
		}
		if (!error && stat(path, &st))
			error = BM_EIO;
		if (!error && S_ISREG(st.st_mode))
			error = folder_add(folder, path + strlen(folder->path) + 1);
		else if (!error && S_ISDIR(st.st_mode) && depth < MAX_DEPTH)
			error = folder_walk(folder, path, len + (size_t)more, depth + 1);
		free(entries[i]);
	}
	if (n >= 0)
		free(entries);
	path[len] = '\0';
	return error;
}

int folder_open(struct folder *folder, const struct cli *cli, const char *name)
{
	char path[4096];
	int len = snprintf(path, sizeof(path), "%s", name);

	folder->cli = cli;
	folder->path = name;
	folder->start_ns = clock_monotonic_ns();
	pthread_mutex_init(&folder->lock, NULL);
	pthread_cond_init(&folder->changed, NULL);
	if (len < (int)sizeof(path))
		return folder_walk(folder, path, (size_t)len, 1);
	errno = ENAMETOOLONG;
	return BM_EIO;
}

void folder_close(struct folder *folder)
{
	for (size_t i = 0; i < folder->n; i++)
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

const char *folder_take(struct folder *folder)
{
	const char *file = NULL;

	pthread_mutex_lock(&folder->lock);
	if (folder->stop == EXIT_DONE && !folder_interrupted() && folder->next < folder->n)
		file = folder->files[folder->next++];
	pthread_mutex_unlock(&folder->lock);
	return file;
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
		a.error = biomatch_client_call(w->client, method->path, request, method->reply,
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
		return false;
	}
}

bool folder_hopeless(struct folder_worker *w, const struct folder_answer *a)
{
	if (a->error)
		folder_stop(w->folder, EXIT_CONNECTION,
			    &(struct failure){.reason = bm_error_reason(a->error),
					      .message = biomatch_client_error(w->client),
					      .hint = connection_hint(a->error)});
	else if (a->status.code != GRPC_OK && folder_status_is_hopeless(&a->status))
		folder_stop(w->folder, EXIT_SERVICE,
			    &(struct failure){.status = grpc_status_name((int)a->status.code),
					      .reason = a->status.reason,
					      .message = a->status.message});
	else
		return false;
	return true;
}

static void *folder_work(void *data)
{
	struct folder_worker *w = data;
	struct folder *folder = w->folder;
	const struct biomatch_options options = cli_client_options(&folder->cli->options);
	char message[BIOMATCH_MESSAGE_MAX];
	const char *file;

	if (biomatch_client_open(&options, &w->client, message))
		folder_stop(folder, EXIT_LOCAL, &(struct failure){.message = message});
	else if (folder->work)
		folder->work(w);
	while ((file = folder_take(folder)))
		folder->visit(w, file);
	biomatch_client_close(w->client);
	arena_deinit(&w->arena);
	pthread_mutex_lock(&folder->lock);
	folder->running--;
	pthread_cond_signal(&folder->changed);
	pthread_mutex_unlock(&folder->lock);
	return NULL;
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
	bool draw = isatty(STDERR_FILENO) && !isatty(STDOUT_FILENO) == !isatty(STDERR_FILENO) &&
		    !folder->cli->options.json;
	int64_t drawn_ns = 0;

	pthread_mutex_lock(&folder->lock);
	while (folder->running) {
		pthread_cond_wait(&folder->changed, &folder->lock);
		if (draw && clock_monotonic_ns() - drawn_ns >= REFRESH_NS) {
			folder_draw_progress(folder);
			drawn_ns = clock_monotonic_ns();
		}
	}
	if (draw) {
		folder_draw_progress(folder);
		fputc('\n', stderr);
	}
	pthread_mutex_unlock(&folder->lock);
}

int folder_run(struct folder *folder)
{
	/* The second SIGINT ends the program at once. */
	const struct sigaction once = {.sa_handler = folder_on_interrupt,
				       .sa_flags = (int)SA_RESETHAND | SA_RESTART};
	unsigned jobs = folder->cli->options.jobs, started = 0;

	if (!jobs)
		jobs = FOLDER_JOBS;
	if (folder->work)
		jobs = 1;
	struct folder_worker *workers = calloc(jobs, sizeof(*workers));

	if (!workers || sigaction(SIGINT, &once, NULL)) {
		free(workers);
		return cli_fail_file(folder->cli, "start", BM_ENOMEM);
	}
	pthread_mutex_lock(&folder->lock);
	for (; started < jobs; started++) {
		workers[started].folder = folder;
		arena_init(&workers[started].arena, (size_t)4 << 20);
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

/* The text of a reason, which says what to do; "" for one that is not in our table. */
static const char *folder_reason_text(const char *reason)
{
	for (int code = -1; code > BM_EINTERNAL; code--) {
		if (!strcmp(bm_error_reason(code), reason))
			return bm_error_text(code);
	}
	return "";
}

void folder_tally_print(const struct folder_tally *tally, const char *outcome)
{
	for (size_t i = 0; i < tally->n; i++) {
		const char *reason = tally->rows[i].reason;

		if (!strcmp(tally->rows[i].outcome, outcome) && *reason)
			print_fact("", "%zu %s: %s", tally->rows[i].n, reason,
				   folder_reason_text(reason));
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
