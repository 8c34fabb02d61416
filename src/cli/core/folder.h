/*
 * One question about every file of a folder, asked by several threads, each with
 * a connection of its own. SIGINT lets the calls under way end and asks no more.
 *
 * Thread: visit runs on any of the threads; what it shares is under lock.
 */
#ifndef CLI_FOLDER_H
#define CLI_FOLDER_H

#include <pthread.h>

#include "cli/cli.h"

struct folder;

/* A thread and its connection. */
struct folder_worker {
	struct folder *folder;
	struct biomatch_client *client;
	struct arena arena; /* the reply */
	pthread_t thread;
};

struct folder {
	const struct cli *cli;
	const char *path;
	char **files; /* below path, in order of name */
	size_t n, room;
	void (*visit)(struct folder_worker *worker, const char *file);
	/* Instead of visit, on one thread: asks about all files on its own. */
	void (*work)(struct folder_worker *worker);

	pthread_mutex_t lock; /* guards what follows */
	pthread_cond_t changed;
	size_t next, done, fresh; /* fresh: those of done that the service was asked about */
	size_t failed;
	unsigned running;
	bool draws; /* a progress bar */
	int stop;   /* the exit code that ends the run early; EXIT_DONE to go on */
	int64_t start_ns;
};

/* For work, which knows its files itself and sets n. */
void folder_init(struct folder *folder, const struct cli *cli, const char *path);
/* For visit: also finds every file, at any depth. BM_EIO with errno, BM_ENOMEM. */
int folder_open(struct folder *folder, const struct cli *cli, const char *path) BM_MUST_CHECK;
void folder_close(struct folder *folder);
/* Visits every file; the exit code that ended the run early, or EXIT_DONE. */
int folder_run(struct folder *folder);
/* True once SIGINT came. */
bool folder_interrupted(void);
/* The signal sets folder_interrupted. The second one ends the program at once. */
int folder_catch_signal(int signal) BM_MUST_CHECK;
/* Ends the run; the first failure is the one that is reported. */
void folder_stop(struct folder *folder, enum exit_code code, const struct failure *failure);
/* The same as cli_fail_file reports it. */
void folder_stop_file(struct folder *folder, const char *what, int error);
/* Gives a worker its connection; false where that has ended the run. */
bool folder_worker_open(struct folder_worker *worker);
void folder_worker_close(struct folder_worker *worker);
/* Reads a file of the folder. After an error, why has a reason and a message. */
int folder_read_probe(const struct folder *folder, const char *file, struct probe *out,
		      struct failure *why) BM_MUST_CHECK;
/* Why an entry of a folder cannot be read, by its errno. */
const char *folder_fault_text(int fault);
/* Under lock: makes room for a line of output. */
void folder_clear_progress(const struct folder *folder);
/* Under lock: a file is done with. */
void folder_count(struct folder *folder, bool fresh, bool failed);

/* What the service said in the end. error is BM_E* where it said nothing. */
struct folder_answer {
	int error;
	struct biomatch_status status;
	const ProtobufCMessage *reply;
};
/* Whether the service refused the call with this error's reason. */
bool folder_answer_is(const struct folder_answer *answer, int error);
/* Whether the run continues. */
bool folder_goes_on(struct folder *folder);
/* How often a question is asked at most. */
#define FOLDER_TRIES 6
/* Whether to ask again may help, and the wait before that, which grows with the tries. */
bool folder_worth_a_retry(const struct folder_answer *answer);
void folder_wait_before_retry(const struct folder_answer *answer, unsigned tries);
/* Asks, and again for as long as that may help. */
struct folder_answer folder_ask(struct folder_worker *worker, const struct method *method,
				const ProtobufCMessage *request);
/* True where the run was ended: every other file would meet the same. */
bool folder_hopeless(struct folder_worker *worker, const struct folder_answer *answer);
/* Ends the run for any failed answer, unless it was interrupted. */
void folder_give_up(struct folder_worker *worker, const struct folder_answer *answer);

/* How many files had one outcome for one reason. */
#define FOLDER_TALLY_MAX 64
struct folder_tally {
	struct {
		const char *outcome;
		char reason[64];
		size_t n;
	} rows[FOLDER_TALLY_MAX];
	size_t n;
};
void folder_tally_add(struct folder_tally *tally, const char *outcome, const char *reason);
/* A line for each reason of an outcome, with what to do about it. */
void folder_tally_print(const struct folder_tally *tally, const char *outcome);
json_t *folder_tally_json(const struct folder_tally *tally);

#endif
