#include "upload.h"

static void upload_read_response(struct item *item, const Biomatch__V1__EnrolResponse *r)
{
	const char *reason =
		enum_text(&biomatch__v1__reason__descriptor, (int)r->reason, "REASON_");
	const char *text = reason_text(reason);

	item->superseded = r->superseded;
	item->image_added = r->image_added;
	if (r->image_added)
		item->outcome = OUTCOME_EXISTS;
	else if (r->faces_differ)
		item_end(item, r->reason ? OUTCOME_OUTDATED : OUTCOME_CREATED,
			 bm_error_reason(BM_EFACESDIFFER),
			 "the face is not the one that the subject had; check the id");
	else if (r->outcome == BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_CREATED)
		item->outcome = OUTCOME_CREATED;
	else if (r->reason == BIOMATCH__V1__REASON__REASON_NEWER_CAPTURE &&
		 item->dated == DATED_TODAY)
		item_end_undated(item);
	else if (r->reason == BIOMATCH__V1__REASON__REASON_NEWER_CAPTURE)
		item->outcome = OUTCOME_OUTDATED;
	else if (r->outcome == BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_DUPLICATE)
		item_end(item, OUTCOME_DUPLICATE, "", "the face is enrolled as %s%s%s",
			 r->n_candidates ? r->candidates[0]->subject_id : "another subject",
			 *r->case_id ? "; case " : "", r->case_id);
	else
		item_end(item, OUTCOME_REFER, reason, "%s%s%s", *text ? text : reason,
			 *r->case_id ? "; case " : "", r->case_id);
}

static void upload_end_item(struct folder_worker *w, struct item *item,
			    const struct folder_answer *a)
{
	if (a->reply)
		upload_read_response(item, WIRE_AS(EnrolResponse, a->reply));
	else if (a->status.code == GRPC_ALREADY_EXISTS)
		item->outcome = OUTCOME_EXISTS;
	else if (!folder_hopeless(w, a))
		item_end_status(item, &a->status);
}

/* A file on its way to the service, or about to be sent again. */
struct sending {
	struct item *file; /* NULL for a free place */
	uint64_t number;   /* on the stream; 0 until it is sent there */
	unsigned tries;
};

#define SENDING_MAX   64
#define SENDING_FIRST 8 /* that may be unanswered before the service has said how many */

/* The stream of one job, and the request that was made last. */
struct upload {
	struct folder_worker *w;
	const struct upload_job *job;
	size_t next; /* of the job's items */
	struct sending files[SENDING_MAX];
	unsigned window;
	uint64_t items;
	bool pauses; /* the service asked to wait: the stream ends, and another one begins */
	struct folder_answer paused;
	char progress[160]; /* of the gallery's measurement, as it was last shown */
	struct enrolment enrolment;
	struct probe probe;
	bool has_probe;
};

static void upload_forget_request(struct upload *u)
{
	if (u->has_probe)
		probe_free(&u->probe);
	u->has_probe = false;
}

/* Makes the request of a file; false where there is none to be sent. */
static bool upload_make_request(struct upload *u, struct item *item)
{
	const struct options *options = &u->w->folder->cli->options;
	int error;

	upload_forget_request(u);
	u->has_probe = item_load(item, u->w->folder, &u->probe);
	if (!u->has_probe)
		return false;
	/* Each run has its own request ids, so it never gets the answers of an earlier one. */
	error = item->sent ? 0 : request_id_random(item->request_id);
	if (!error && u->job->former_names)
		error = item_former_encounter(item, options, &u->probe, item->encounter);
	if (error) {
		folder_stop_file(u->w->folder, "make a request", error);
		return false;
	}
	item_request(item, options, &u->probe, &u->enrolment);
	u->enrolment.message.skip_known = u->job->skips_known;
	u->enrolment.message.outgrow = options->confirm && u->job->skips_known;
	u->enrolment.message.examined = item->examined;
	item->sent = true;
	return true;
}

static struct item *upload_next_item(struct upload *u)
{
	while (u->next < u->job->n) {
		struct item *item = &u->job->items[u->next++];

		if (item->outcome == OUTCOME_NOT_DONE && !item->waits && !item->original)
			return item;
	}
	return NULL;
}

/* A file that is to be sent again, else the place for another one; NULL where all are on their way.
 */
static struct sending *upload_place(struct upload *u)
{
	struct sending *free_place = NULL;
	unsigned unanswered = 0;

	for (size_t i = 0; i < SENDING_MAX; i++) {
		if (u->files[i].file && !u->files[i].number)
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
			*sending = (struct sending){.file = upload_next_item(u)};
		*end = !sending->file;
		if (*end)
			break;
		if (upload_make_request(u, sending->file)) {
			sending->number = ++u->items;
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

/* A large gallery's measurement takes minutes, and the import waits for as long. */
static void upload_show_wait(struct upload *u, const char *message)
{
	struct folder *folder = u->w->folder;
	char text[sizeof(u->progress)];

	text_clean(message, text, sizeof(text));
	text[strcspn(text, ";")] = '\0';
	if (!strcmp(text, u->progress))
		return;
	strcpy(u->progress, text);
	pthread_mutex_lock(&folder->lock);
	folder_clear_progress(folder);
	fprintf(stderr, "waiting: %s\n", text);
	pthread_mutex_unlock(&folder->lock);
}

static int upload_take(void *ctx, const ProtobufCMessage *message)
{
	const Biomatch__V1__BulkEnrolResponse *r = WIRE_AS(BulkEnrolResponse, message);
	struct folder_answer a = upload_read_answer(r);
	struct sending *sending = NULL;
	struct upload *u = ctx;

	for (size_t i = 0; i < SENDING_MAX; i++) {
		if (u->files[i].file && u->files[i].number == r->item)
			sending = &u->files[i];
	}
	if (!sending || !r->item || a.error)
		return BM_EPROTO;
	upload_set_window(u, r->window);
	if (folder_answer_is(&a, BM_EMEASURING)) {
		upload_show_wait(u, a.status.message);
		sending->tries = 0;
	}
	if (folder_worth_a_retry(&a) && ++sending->tries < FOLDER_TRIES) {
		sending->number = 0;
		u->pauses = true;
		u->paused = (struct folder_answer){
			.status = {.code = a.status.code, .retry_ms = a.status.retry_ms}};
		return 0;
	}
	upload_end_item(u->w, sending->file, &a);
	u->job->answered(u->job->ctx);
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
		sending->tries += sending->number != 0;
		sending->number = 0;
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

	arena_reset(&u->w->arena);
	/* The requests are EnrolRequests, whose bytes are those of a BulkEnrolRequest. */
	a.error =
		biomatch_client_stream(u->w->client, WIRE_PATH(EnrolmentService, BulkEnrol), first,
				       WIRE_RESPONSE(BulkEnrol), &stream, &u->w->arena, &a.status);
	return a;
}

void upload_items(struct folder_worker *w, const struct upload_job *job)
{
	struct upload upload = {.w = w, .job = job}, *u = &upload;
	const ProtobufCMessage *first;
	unsigned tries;
	bool end = false;

	upload_set_window(u, SENDING_FIRST);
	while (!upload_give(u, &first, &end) && first) {
		struct folder_answer a = upload_run(u, first);
		bool failed = a.error || a.status.code != GRPC_OK;
		bool paused = u->pauses, left = upload_resume(u, &tries);

		if (failed && (!folder_worth_a_retry(&a) || tries >= FOLDER_TRIES)) {
			folder_give_up(w, &a);
			break;
		}
		if (left && (failed || paused))
			folder_wait_before_retry(failed ? &a : &u->paused, tries);
		end = false;
	}
	upload_forget_request(u);
}
