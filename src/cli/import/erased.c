#include "erased.h"

#include <stdlib.h>
#include <string.h>

#define ERASED_CAUSE(name) BIOMATCH__V1__ERASURE_CAUSE__ERASURE_CAUSE_##name
/* Of one question. The service accepts a few more. */
#define ERASED_ROWS 2048

static const struct method erased_method = {WIRE_RPC(EnrolmentService, FindErasures),
					    .missing_is_no = true};

struct erased_row {
	Biomatch__V1__ImportRow message;
	Google__Protobuf__Timestamp captured;
	struct item *item;
	char shorter[ID_RULE_ID_MAX + 1]; /* the id that is asked about, if the item's extends it */
};

struct erased_question {
	struct erased *erased;
	struct folder_worker *worker;
	Biomatch__V1__FindErasuresRequest request;
	struct erased_row *rows;
	struct item *items;
	size_t n;
};

static void erased_ask(struct erased_question *q);

static void erased_add_row(struct erased_question *q, struct item *item, const char *subject)
{
	struct erased_row *row;

	if (q->request.n_rows == ERASED_ROWS)
		erased_ask(q);
	row = &q->rows[q->request.n_rows];
	*row = (struct erased_row){BIOMATCH__V1__IMPORT_ROW__INIT,
				   GOOGLE__PROTOBUF__TIMESTAMP__INIT, item, ""};
	row->captured.seconds = item->captured_s;
	if (*item->encounter && item->dated != DATED_TODAY)
		row->message.captured_at = &row->captured;
	row->message.subject_id = (char *)subject;
	row->message.encounter_id = item->encounter;
	q->request.rows[q->request.n_rows++] = &row->message;
}

/*
 * The lookup has named the item's encounter only if its subject is enrolled. Without a lookup, any
 * subject may be, so each file is read now.
 */
static void erased_add_item(struct erased_question *q, struct item *item)
{
	const bool is_enrolled = *item->encounter && !q->erased->is_blind;
	struct probe probe;

	if (q->erased->is_blind) {
		if (!item_load(item, q->worker->folder, &probe))
			return;
		probe_free(&probe);
	}
	erased_add_row(q, item, item->subject);
	if (!is_enrolled && strcmp(item->subject, item->written_subject) != 0)
		erased_add_row(q, item, item->written_subject);
}

/*
 * Once E1001 is erased and their files are removed, no face is left to show that "E1001 - Copy" is
 * the same person. So a new id is also looked for without each of its endings.
 */
static void erased_add_shorter_ids(struct erased_question *q, struct item *item)
{
	const char *id = item->subject;

	for (size_t len = 1; len < ID_RULE_ID_MAX && id[len]; len++) {
		struct erased_row *row;

		if (id[len - 1] == ' ' || !item_is_extension(id + len))
			continue;
		erased_add_row(q, item, "");
		row = &q->rows[q->request.n_rows - 1];
		memcpy(row->shorter, id, len);
		row->message.subject_id = row->shorter;
		row->message.encounter_id = (char *)"";
	}
}

/* If the import has a file of the erased subject, the faces decide. */
static void erased_judge_shorter_id(const struct erased_question *q, const struct erased_row *row)
{
	for (size_t i = 0; q->erased->compares_faces && i < q->n; i++) {
		if (q->items[i].outcome == OUTCOME_ERASED &&
		    !strcmp(q->items[i].subject, row->shorter))
			return;
	}
	item_end_extends_erased(row->item, row->shorter);
}

static void erased_read_answer(struct erased_question *q,
			       const Biomatch__V1__FindErasuresResponse *r)
{
	for (size_t i = 0; i < r->n_erased; i++) {
		const Biomatch__V1__ErasedRow *found = r->erased[i];
		const struct erased_row *row =
			found->row < q->request.n_rows ? &q->rows[found->row] : NULL;

		if (row && *row->shorter && found->cause == ERASED_CAUSE(DELETED) &&
		    !found->subject_stays)
			erased_judge_shorter_id(q, row);
		else if (row && !*row->shorter && !row->item->erasure.is_found)
			row->item->erasure = (struct item_erasure){
				true, found->cause, found->subject_stays, found->is_same_picture,
				found->erased_at ? found->erased_at->seconds : 0};
	}
	q->request.resume_at = r->resume_at;
	q->erased->is_loaded |= r->needs_confirm;
	q->erased->pruned |= r->pruned;
	q->erased->other_nodes |= r->other_nodes;
	q->erased->entries_lost |= r->entries_lost;
}

/* If the service could answer but has failed, no row is sent: it may have been erased. */
static void erased_fail(struct erased_question *q, const struct folder_answer *a)
{
	/* Under "with:enrol", a denial means that no purpose may enrol. A dry run has to say so. */
	if (folder_answer_is(a, BM_EDENIED) && !strchr(q->request.purpose, ':')) {
		q->erased->unchecked = "the purpose may not ask that about this gallery";
	} else if (!folder_interrupted() && !folder_hopeless(q->worker, a)) {
		for (size_t i = 0; i < q->request.n_rows; i++)
			item_end_status(q->rows[i].item, &a->status);
	}
}

/* Asks about the rows that were added, and removes them. */
static void erased_ask(struct erased_question *q)
{
	bool more = q->request.n_rows;

	q->request.resume_at = 0;
	while (more && folder_goes_on(q->worker->folder)) {
		const struct folder_answer a =
			folder_ask(q->worker, &erased_method, &q->request.base);

		if (a.error || a.status.code != GRPC_OK) {
			erased_fail(q, &a);
			break;
		}
		erased_read_answer(q, WIRE_AS(FindErasuresResponse, a.reply));
		more = q->request.resume_at;
	}
	q->request.n_rows = 0;
}

static bool erased_is_picture(const struct item_erasure *erasure)
{
	return erasure->subject_stays || erasure->cause == ERASED_CAUSE(EXPIRED);
}

/* A visitor who has expired may return with a newer picture. So the file is read for its date. */
static void erased_add_expired(struct erased_question *q, struct item *item)
{
	struct probe probe;

	if (!item->erasure.is_found || *item->encounter || !erased_is_picture(&item->erasure))
		return;
	item->erasure = (struct item_erasure){0};
	if (!item_load(item, q->worker->folder, &probe))
		return;
	probe_free(&probe);
	erased_add_item(q, item);
}

/* The service may still have the picture under another name, which only its face shows. */
static bool erased_may_be_stored(const struct item *item)
{
	return item->is_enrolled && !item->erasure.is_same_picture;
}

static void erased_check_items(struct erased_question *q, struct item *items, size_t n)
{
	for (size_t i = 0; i < n && folder_goes_on(q->worker->folder); i++) {
		if (items[i].outcome == OUTCOME_NOT_DONE)
			erased_add_item(q, &items[i]);
	}
	erased_ask(q);
	for (size_t i = 0; i < n; i++)
		erased_add_expired(q, &items[i]);
	erased_ask(q);
	if (q->worker->folder->cli->options.enrol_erased)
		return;
	for (size_t i = 0; i < n; i++) {
		if (items[i].erasure.is_found && !erased_may_be_stored(&items[i]))
			item_end(&items[i], OUTCOME_ERASED, "", "%s", "");
	}
	for (size_t i = 0; !q->worker->folder->cli->options.list && i < n; i++) {
		if (item_is_new(&items[i]) && items[i].on_file == ON_FILE_NOTHING)
			erased_add_shorter_ids(q, &items[i]);
	}
	erased_ask(q);
}

void erased_check(struct erased *erased, struct folder_worker *worker, struct item *items, size_t n)
{
	const struct options *o = &worker->folder->cli->options;
	struct erased_question q = {.erased = erased,
				    .worker = worker,
				    .request = BIOMATCH__V1__FIND_ERASURES_REQUEST__INIT,
				    .items = items,
				    .n = n};

	if (erased->unchecked || !n)
		return;
	q.request.purpose = (char *)o->purpose;
	q.request.gallery = o->args[0];
	q.request.confirm = o->confirm && !o->dry_run;
	q.request.rows = calloc(ERASED_ROWS, sizeof(*q.request.rows));
	q.rows = calloc(ERASED_ROWS, sizeof(*q.rows));
	if (q.request.rows && q.rows)
		erased_check_items(&q, items, n);
	else
		folder_stop_file(worker->folder, "make a request", BM_ENOMEM);
	free(q.request.rows);
	free(q.rows);
}

void erased_conclude(const struct erased *erased, struct folder *folder, struct item *items,
		     size_t n)
{
	const struct options *o = &folder->cli->options;
	bool any_is_new = false;

	for (struct item *item = items; item < items + n; item++) {
		if (item->is_stored)
			item->erasure = (struct item_erasure){0};
		if (item->erasure.is_found && !o->enrol_erased)
			item_end(item, OUTCOME_ERASED, "", "%s", "");
		any_is_new |= item_is_new(item);
	}
	if (!any_is_new || !erased->is_loaded || o->confirm || o->enrol_erased || o->dry_run ||
	    !folder_goes_on(folder))
		return;
	folder_stop(folder, EXIT_SERVICE,
		    &(struct failure){
			    .reason = "ERASURES_UNKNOWN",
			    .message =
				    "the import stops, because the gallery was loaded from a dump, "
				    "and a dump does not say who was erased before",
			    .hint = "see with --dry-run who would be enrolled, remove the files of "
				    "erased people, and repeat the import with --confirm"});
}

/* Returns NULL if the outcome brings nothing back, now or by a verdict. */
static const char *erased_consequence(enum outcome outcome)
{
	switch (outcome) {
	case OUTCOME_ERASED:
		return ", and is left out";
	case OUTCOME_READY:
		return ", and would be enrolled again";
	case OUTCOME_CREATED:
		return ", and is enrolled again";
	case OUTCOME_DUPLICATE:
	case OUTCOME_REFER:
		return "";
	default:
		return NULL;
	}
}

static const char *erased_verb(Biomatch__V1__ErasureCause cause)
{
	if (cause == ERASED_CAUSE(EXPIRED))
		return "expired";
	return cause == ERASED_CAUSE(MOVED) ? "was merged or moved away" : "was deleted";
}

void erased_explain(struct item *item)
{
	const struct item_erasure *erasure = &item->erasure;
	const bool may_be_other = erased_is_picture(erasure) && !erasure->is_same_picture;
	const char *consequence = erased_consequence(item->outcome);
	const char *gap = *item->message ? "; " : "";
	char text[2 * sizeof(item->message)], time[32];

	if (!consequence)
		item->erasure = (struct item_erasure){0};
	if (!consequence || !erasure->is_found)
		return;
	time_format(&(Google__Protobuf__Timestamp){.seconds = erasure->at_s}, time);
	if (may_be_other)
		snprintf(text, sizeof(text),
			 "%s%sa picture of %s %s at %s; this one has no later date%s",
			 item->message, gap, item->subject, erased_verb(erasure->cause), time,
			 consequence);
	else if (erasure->cause)
		snprintf(text, sizeof(text), "%s%s%s%s %s at %s%s", item->message, gap,
			 erasure->is_same_picture ? "this picture of " : "", item->subject,
			 erased_verb(erasure->cause), time, consequence);
	else
		snprintf(text, sizeof(text), "%s%s%s or this picture was erased earlier%s",
			 item->message, gap, item->subject, consequence);
	if (!*item->message)
		strcpy(item->reason, ITEM_ERASED);
	text_clean(text, item->message, sizeof(item->message));
}

void erased_print_gaps(const struct erased *erased)
{
	if (erased->unchecked)
		print_fact("not checked", "who was erased before: %s", erased->unchecked);
	if (erased->is_loaded)
		print_fact("not checked", "erasures before the gallery was loaded from a dump; the "
					  "first import of new files needs --confirm");
	if (erased->pruned)
		print_fact("not checked", "erasures before 2.1.0 whose audit entries were pruned");
	if (erased->other_nodes)
		print_fact("not checked", "erasures before 2.1.0 at a former leader, or at a node "
					  "whose log is not here");
	if (erased->entries_lost)
		print_fact("not checked", "erasures before 2.1.0 whose audit entries are damaged");
}
