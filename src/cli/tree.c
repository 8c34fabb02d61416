/*
 * enrol of a folder that holds a folder of pictures for each subject. The request
 * id of a file follows from what is asked, so that a run that is repeated stores
 * nothing twice, with or without its report.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "folder.h"
#include "report.h"

struct import {
	struct folder folder; /* first */
	struct report report;
	char report_path[4096];
	size_t misplaced; /* files that are not FOLDER/SUBJECT/FILE */
	/* Under the folder's lock, as is the report. */
	size_t skipped,
		unstored, /* finished by an earlier run; those of them that it did not store */
		refused;  /* and those of these that can never be stored as they are */
	size_t counts[OUTCOMES];
	struct folder_tally tally;
};

/* Where a file's own name begins behind its subject's; NULL where it is not SUBJECT/FILE. */
static const char *import_file(const char *path)
{
	const char *slash = strchr(path, '/');

	return slash && !strchr(slash + 1, '/') ? slash + 1 : NULL;
}

/* Keeps the files that are in a subject's folder, and counts the others. */
static void import_sort(struct import *import)
{
	struct folder *folder = &import->folder;
	size_t kept = 0;

	for (size_t i = 0; i < folder->n; i++) {
		if (import_file(folder->files[i]))
			folder->files[kept++] = folder->files[i];
		else
			free(folder->files[i]);
	}
	import->misplaced = folder->n - kept;
	folder->n = kept;
}

static void tree_import_skip(struct import *import, enum outcome before)
{
	pthread_mutex_lock(&import->folder.lock);
	import->skipped++;
	import->unstored += before != OUTCOME_CREATED && before != OUTCOME_EXISTS;
	import->refused += before == OUTCOME_REFUSED;
	folder_count(&import->folder, false, false);
	pthread_mutex_unlock(&import->folder.lock);
}

static void import_record(struct import *import, const char *file, const char *request_id,
			  enum outcome outcome, const char *reason)
{
	struct folder *folder = &import->folder;
	int error;

	pthread_mutex_lock(&folder->lock);
	import->counts[outcome]++;
	folder_tally_add(&import->tally, outcome_name(outcome), reason);
	error = report_add(&import->report, file, request_id, outcome, reason);
	if (error && folder->stop == EXIT_DONE)
		folder->stop = cli_fail_file(folder->cli, "write the report", error);
	folder_count(folder, true, outcome == OUTCOME_ERROR || outcome == OUTCOME_REFUSED);
	pthread_mutex_unlock(&folder->lock);
}

static void import_record_response(struct import *import, const char *file, const char *request_id,
				   const Biomatch__V1__EnrolResponse *response)
{
	const char *reason =
		enum_text(&biomatch__v1__reason__descriptor, (int)response->reason, "REASON_");

	switch (response->outcome) {
	case BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_CREATED:
		import_record(import, file, request_id, OUTCOME_CREATED, "");
		break;
	case BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_DUPLICATE:
		import_record(import, file, request_id, OUTCOME_DUPLICATE, "");
		break;
	default:
		import_record(import, file, request_id, OUTCOME_REFER, reason);
	}
}

/* What the same file meets again, whenever it is sent. */
static bool tree_status_is_permanent(const struct biomatch_status *status)
{
	return status->code == GRPC_INVALID_ARGUMENT || status->code == GRPC_FAILED_PRECONDITION ||
	       status->code == GRPC_OUT_OF_RANGE;
}

static void import_record_answer(struct folder_worker *w, const char *file, const char *request_id,
				 const struct folder_answer *a)
{
	struct import *import = (struct import *)w->folder;
	const char *reason =
		*a->status.reason ? a->status.reason : grpc_status_name((int)a->status.code);

	if (!a->error && a->status.code == GRPC_OK)
		import_record_response(import, file, request_id,
				       (const Biomatch__V1__EnrolResponse *)a->reply);
	else if (!a->error && a->status.code == GRPC_ALREADY_EXISTS)
		import_record(import, file, request_id, OUTCOME_EXISTS, "");
	else if ((a->error && folder_interrupted()) || folder_hopeless(w, a))
		return;
	else
		import_record(import, file, request_id,
			      tree_status_is_permanent(&a->status) ? OUTCOME_REFUSED
								   : OUTCOME_ERROR,
			      reason);
}

/* A file on its way to the service, or about to be sent again. */
struct sending {
	const char *file; /* NULL for a free place */
	char request_id[REQUEST_ID_LEN + 1];
	uint64_t item; /* its number on the stream; 0 until it is sent there */
	unsigned tries;
};

#define SENDING_MAX   64
#define SENDING_FIRST 8 /* that may be unanswered before the service has said how many */

/* The stream of one run, and the request that was made last. */
struct upload {
	struct folder_worker *w;
	struct import *import;
	struct sending files[SENDING_MAX];
	unsigned window;
	uint64_t items;
	bool pauses; /* the service asked to wait: the stream ends, and another one begins */
	struct folder_answer paused;
	struct enrolment enrolment;
	struct probe probe;
	bool has_probe;
	char subject[4096];
};

static void upload_forget_request(struct upload *u)
{
	if (u->has_probe)
		probe_free(&u->probe);
	u->has_probe = false;
}

/* Makes the request of a file; false where there is none to be sent. */
static bool upload_make_request(struct upload *u, struct sending *sending)
{
	struct folder *folder = u->w->folder;
	const char *name = import_file(sending->file);
	struct enrolment *e = &u->enrolment;
	char path[4096];
	enum outcome before;
	int error;

	upload_forget_request(u);
	snprintf(path, sizeof(path), "%s/%s", folder->path, sending->file);
	snprintf(u->subject, sizeof(u->subject), "%.*s", (int)(name - sending->file - 1),
		 sending->file);
	error = probe_read(path, &u->probe);
	if (error) {
		import_record(u->import, sending->file, "", OUTCOME_ERROR, bm_error_reason(error));
		return false;
	}
	u->has_probe = true;
	enrolment_init(e, &folder->cli->options, u->subject, &u->probe);
	if (request_id_of(&e->message.base, name, e->request_id)) {
		folder_stop(folder, EXIT_LOCAL, &(struct failure){.message = "out of memory"});
		return false;
	}
	if (!sending->tries && report_done(&u->import->report, e->request_id, &before)) {
		tree_import_skip(u->import, before);
		return false;
	}
	/* The encounter's name outlives the day that a request id is remembered. */
	e->message.request_id = e->encounter.encounter_id = e->request_id;
	strcpy(sending->request_id, e->request_id);
	return true;
}

/* A file that is to be sent again, else the place for another one; NULL where all are on their way.
 */
static struct sending *upload_place(struct upload *u)
{
	struct sending *free_place = NULL;
	unsigned unanswered = 0;

	for (size_t i = 0; i < SENDING_MAX; i++) {
		if (u->files[i].file && !u->files[i].item)
			return &u->files[i];
		unanswered += u->files[i].file != NULL;
		if (!u->files[i].file && !free_place)
			free_place = &u->files[i];
	}
	return unanswered < u->window ? free_place : NULL;
}

/* The next request; NULL where there is none now, and *end where none will come on this stream. */
static int upload_give(void *ctx, const ProtobufCMessage **next, bool *end)
{
	struct upload *u = ctx;
	struct sending *sending;

	*next = NULL;
	while (!*end && !*next && (sending = upload_place(u))) {
		if (u->pauses || !folder_goes_on(u->w->folder)) {
			*end = true;
			break;
		}
		if (!sending->file)
			*sending = (struct sending){.file = folder_take(u->w->folder)};
		*end = !sending->file;
		if (*end)
			break;
		if (upload_make_request(u, sending)) {
			sending->item = ++u->items;
			*next = &u->enrolment.message.base;
		} else {
			sending->file = NULL;
		}
	}
	return 0;
}

static struct folder_answer upload_read_answer(const Biomatch__V1__BulkEnrolResponse *r)
{
	struct folder_answer a = {
		.status = {.code = GRPC_OK, .message = "", .reason = "", .field = ""}};

	if (r->result_case == BIOMATCH__V1__BULK_ENROL_RESPONSE__RESULT_RESPONSE) {
		a.reply = &r->response->base;
	} else if (r->result_case == BIOMATCH__V1__BULK_ENROL_RESPONSE__RESULT_ERROR) {
		a.status.code = (enum grpc_status)r->error->code;
		a.status.message = r->error->message;
		a.status.reason = r->error->reason;
		a.status.field = r->error->field;
		a.status.retry_ms = r->error->retry_after_ms;
	} else {
		a.error = BM_EPROTO;
	}
	return a;
}

/* Where the service names fewer than the user, it knows what it can take. */
static void upload_set_window(struct upload *u, unsigned window)
{
	unsigned jobs = u->w->folder->cli->options.jobs;

	u->window = jobs && jobs < window ? jobs : window;
	if (u->window > SENDING_MAX)
		u->window = SENDING_MAX;
}

static int upload_take(void *ctx, const ProtobufCMessage *message)
{
	const Biomatch__V1__BulkEnrolResponse *r = (const void *)message;
	struct folder_answer a = upload_read_answer(r);
	struct sending *sending = NULL;
	struct upload *u = ctx;

	for (size_t i = 0; i < SENDING_MAX; i++) {
		if (u->files[i].file && u->files[i].item == r->item)
			sending = &u->files[i];
	}
	if (!sending || !r->item || a.error)
		return BM_EPROTO;
	upload_set_window(u, r->window);
	if (folder_worth_a_retry(&a) && ++sending->tries < FOLDER_TRIES) {
		sending->item = 0;
		u->pauses = true;
		u->paused = (struct folder_answer){
			.status = {.code = a.status.code, .retry_ms = a.status.retry_ms}};
		return 0;
	}
	import_record_answer(u->w, sending->file, sending->request_id, &a);
	sending->file = NULL;
	return 0;
}

/* What a stream that has ended left unanswered is sent on the next one. */
static bool upload_resume(struct upload *u, unsigned *most_tries)
{
	bool any = false;

	*most_tries = 0;
	for (size_t i = 0; i < SENDING_MAX; i++) {
		struct sending *sending = &u->files[i];

		if (!sending->file)
			continue;
		sending->tries += sending->item != 0;
		sending->item = 0;
		any = true;
		if (sending->tries > *most_tries)
			*most_tries = sending->tries;
	}
	u->items = 0;
	u->pauses = false;
	return any;
}

/* One stream; what it ended with. */
static struct folder_answer upload_run(struct upload *u, const ProtobufCMessage *first)
{
	const struct biomatch_stream stream = {.take = upload_take,
					       .give = upload_give,
					       .ctx = u,
					       .idle_ms = u->w->folder->cli->options.timeout_ms,
					       .wake_fd = -1};
	struct folder_answer a = {0};

	a.error = biomatch_client_stream(u->w->client, "/biomatch.v1.EnrolmentService/BulkEnrol",
					 first, &biomatch__v1__bulk_enrol_response__descriptor,
					 &stream, &u->w->arena, &a.status);
	return a;
}

/* Sends all files, on as many streams as it takes. */
static void import_work(struct folder_worker *w)
{
	struct upload *u = calloc(1, sizeof(*u));
	const ProtobufCMessage *first;
	unsigned tries;
	bool end = false;

	if (!u) {
		folder_stop(w->folder, EXIT_LOCAL, &(struct failure){.message = "out of memory"});
		return;
	}
	u->w = w;
	u->import = (struct import *)w->folder;
	upload_set_window(u, SENDING_FIRST);
	while (!upload_give(u, &first, &end) && first) {
		struct folder_answer a = upload_run(u, first);
		bool failed = a.error || a.status.code != GRPC_OK;
		bool paused = u->pauses, left = upload_resume(u, &tries);

		if (failed && (!folder_worth_a_retry(&a) || tries >= FOLDER_TRIES)) {
			if (!folder_interrupted() && !folder_hopeless(w, &a))
				folder_stop(w->folder, EXIT_SERVICE,
					    &(struct failure){
						    .status = grpc_status_name((int)a.status.code),
						    .reason = a.status.reason,
						    .message = a.status.message});
			break;
		}
		if (left && (failed || paused))
			folder_wait_before_retry(failed ? &a : &u->paused, tries);
		end = false;
	}
	upload_forget_request(u);
	free(u);
}

static void tree_print_summary_json(const struct import *import, double seconds)
{
	const size_t *counts = import->counts;
	json_t *root = json_pack(
		"{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:o, s:f, s:s}", "files",
		(json_int_t)import->folder.n, "left",
		(json_int_t)(import->folder.n - import->folder.done), "misplaced",
		(json_int_t)import->misplaced, "skipped", (json_int_t)import->skipped,
		"skipped_unstored", (json_int_t)import->unstored, "created",
		(json_int_t)counts[OUTCOME_CREATED], "exists", (json_int_t)counts[OUTCOME_EXISTS],
		"duplicate", (json_int_t)counts[OUTCOME_DUPLICATE], "refer",
		(json_int_t)counts[OUTCOME_REFER], "refused", (json_int_t)counts[OUTCOME_REFUSED],
		"error", (json_int_t)counts[OUTCOME_ERROR], "reasons",
		folder_tally_json(&import->tally), "seconds", seconds, "report",
		import->report_path);

	if (root)
		(void)json_print(root, JSON_REAL_PRECISION(6));
	putchar('\n');
	json_decref(root);
}

static void tree_print_outcome(const struct import *import, const char *name, enum outcome outcome,
			       const char *more)
{
	size_t n = import->counts[outcome];

	print_fact(name, "%zu%s%s", n, n && *more ? ": " : "", n ? more : "");
	folder_tally_print(&import->tally, outcome_name(outcome));
}

static void tree_print_summary(const struct import *import)
{
	double seconds =
		(double)(clock_monotonic_ns() - import->folder.start_ns) / CLOCK_NS_PER_SEC;
	size_t left = import->folder.n - import->folder.done;

	if (import->folder.cli->options.json) {
		tree_print_summary_json(import, seconds);
		return;
	}
	print_fact("files", "%zu in %.1f s", import->folder.n, seconds);
	print_fact("created", "%zu", import->counts[OUTCOME_CREATED]);
	print_fact("done before", "%zu", import->skipped + import->counts[OUTCOME_EXISTS]);
	if (import->unstored)
		print_fact("", "%zu of them not stored; the report has the reasons",
			   import->unstored);
	tree_print_outcome(import, "duplicate", OUTCOME_DUPLICATE,
			   "another subject has the face; a person decides");
	tree_print_outcome(import, "referred", OUTCOME_REFER, "they need another picture");
	tree_print_outcome(import, "refused", OUTCOME_REFUSED,
			   "they will never be taken as they are");
	tree_print_outcome(import, "failed", OUTCOME_ERROR,
			   "run the same command again to retry them");
	if (import->misplaced)
		print_fact("left out", "%zu files that are not in a subject's folder, as in %s",
			   import->misplaced, "FOLDER/SUBJECT/PICTURE");
	if (left)
		print_fact("not done", "%zu: run the same command again to go on", left);
	print_fact("report", "%s", import->report_path);
}

/* DIR.enrol.jsonl beside the folder, unless another place was named. */
static int tree_name_report(struct import *import)
{
	const char *asked = import->folder.cli->options.report;
	size_t len = strlen(import->folder.path);
	int written;

	while (len > 1 && import->folder.path[len - 1] == '/')
		len--;
	if (asked)
		written = snprintf(import->report_path, sizeof(import->report_path), "%s", asked);
	else
		written = snprintf(import->report_path, sizeof(import->report_path),
				   "%.*s.enrol.jsonl", (int)len, import->folder.path);
	if (written < (int)sizeof(import->report_path))
		return 0;
	errno = ENAMETOOLONG;
	return BM_EIO;
}

static int import_exit(const struct import *import)
{
	const size_t *counts = import->counts;

	if (folder_interrupted())
		return EXIT_INTERRUPTED;
	if (counts[OUTCOME_ERROR] || counts[OUTCOME_REFUSED] || import->refused)
		return EXIT_SERVICE;
	return counts[OUTCOME_DUPLICATE] || counts[OUTCOME_REFER] || import->misplaced ? EXIT_REFER
										       : EXIT_DONE;
}

/* An import that finds nothing is no success: the folder is the wrong one, or arranged otherwise.
 */
static int tree_fail_empty(const struct cli *cli, size_t misplaced)
{
	char message[256];

	if (misplaced)
		snprintf(message, sizeof(message),
			 "nothing was enrolled: no file is in a subject's folder, as in "
			 "FOLDER/SUBJECT/PICTURE; %zu elsewhere",
			 misplaced);
	else
		snprintf(message, sizeof(message), "nothing was enrolled: the folder has no files");
	return cli_fail(cli, EXIT_LOCAL, &(struct failure){.message = message});
}

int run_enrol_tree(struct cli *cli)
{
	struct import import = {.folder.work = import_work};
	int result, error = folder_open(&import.folder, cli, cli->options.args[1]);

	if (error) {
		result = cli_fail_file(cli, "read the folder", error);
		goto out;
	}
	import_sort(&import);
	if (!import.folder.n) {
		result = tree_fail_empty(cli, import.misplaced);
		goto out;
	}
	error = tree_name_report(&import);
	if (!error)
		error = report_open(&import.report, import.report_path);
	if (error) {
		result = cli_fail_file(cli, "open the report", error);
		goto out;
	}
	result = folder_run(&import.folder);
	report_close(&import.report);
	/* A failure that ended the run was printed already; JSON has one object. */
	if (result == EXIT_DONE || !cli->options.json)
		tree_print_summary(&import);
	if (result == EXIT_DONE)
		result = import_exit(&import);
out:
	folder_close(&import.folder);
	return result;
}
