#include "lookup.h"

#include <limits.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "net/wire/wire.h"

/* Fewer items are not worth another connection. */
#define LOOKUP_ITEMS_A_THREAD 32
#define LOOKUP_FACES_A_THREAD 4

static const struct method lookup_method = {WIRE_RPC(EnrolmentService, GetSubject),
					    .missing_is_no = true};
static const struct method lookup_examination = {WIRE_RPC(EnrolmentService, ExamineFile),
						 .missing_is_no = true};

void lookup_init(struct lookup *lookup, struct folder *folder, const struct plan *plan)
{
	*lookup = (struct lookup){.plan = plan};
	for (size_t i = 0; i < LOOKUP_THREADS; i++) {
		lookup->threads[i].lookup = lookup;
		lookup->threads[i].worker.folder = folder;
	}
}

void lookup_deinit(struct lookup *lookup)
{
	for (size_t i = 0; i < LOOKUP_THREADS; i++)
		folder_worker_close(&lookup->threads[i].worker);
}

/* What the service has under a spelling of the item's subject; NULL for nothing. */
static const Biomatch__V1__GetSubjectResponse *
lookup_subject(struct lookup_thread *t, struct item *item, const char *subject)
{
	Biomatch__V1__GetSubjectRequest request = BIOMATCH__V1__GET_SUBJECT_REQUEST__INIT;
	const struct options *o = &t->worker.folder->cli->options;
	struct folder_answer a;

	request.purpose = (char *)o->purpose;
	request.gallery = o->args[0];
	request.subject_id = (char *)subject;
	a = folder_ask(&t->worker, &lookup_method, &request.base);
	atomic_store(&t->lookup->answered, true);
	if (!a.error && a.status.code == GRPC_OK)
		return WIRE_AS(GetSubjectResponse, a.reply);
	if (folder_interrupted() || folder_answer_is(&a, BM_ENOREFERENCE) ||
	    folder_answer_is(&a, BM_EEXPIRED))
		return NULL;
	if (folder_answer_is(&a, BM_EDENIED))
		atomic_store(&t->lookup->denied, true);
	else if (!folder_hopeless(&t->worker, &a))
		item_end_status(item, &a.status);
	return NULL;
}

/* The first fact that was asked for and is stored otherwise; NULL for none. */
static const char *lookup_difference(const struct item *item, const Biomatch__V1__Encounter *stored)
{
	const bool dated = item->dated == DATED_LIST || item->dated == DATED_OPTION;

	if (*item->type && strcmp(item->type, stored->encounter_type) != 0)
		return "type";
	if (*item->site && strcmp(item->site, stored->site) != 0)
		return "site";
	if (item->expires_s &&
	    (!stored->expires_at || stored->expires_at->seconds > item->expires_s))
		return "expiry";
	if (dated && stored->captured_at &&
	    llabs(stored->captured_at->seconds - item->captured_s) > ITEM_ZONE_S)
		return "day of capture";
	return NULL;
}

static void lookup_found(struct item *item, const Biomatch__V1__Encounter *stored)
{
	const char *fact = lookup_difference(item, stored);

	snprintf(item->encounter, sizeof(item->encounter), "%s", stored->encounter_id);
	if (fact)
		item_end(item, OUTCOME_EXISTS, "FACTS_DIFFER",
			 "it is stored with another %s; change encounter %s with 'biomatch "
			 "encounter update'",
			 fact, item->encounter);
	item->outcome = OUTCOME_EXISTS;
}

/* A stored picture is sent once more if the purpose would now keep its image. */
static void lookup_check_image(const struct plan *plan, struct item *item,
			       const Biomatch__V1__Encounter *stored, bool is_picture)
{
	if (!plan->keeps_images || stored->has_image || !is_picture)
		return;
	item->outcome = OUTCOME_NOT_DONE;
	item->is_stored = true;
}

static void lookup_compare(const struct lookup_thread *t, struct item *item,
			   const Biomatch__V1__GetSubjectResponse *subject)
{
	const struct folder *folder = t->worker.folder;
	const Biomatch__V1__Encounter *found = NULL;
	char former[REQUEST_ID_LEN + 1];
	struct probe probe;
	bool is_picture;
	int error;

	if (!item_load(item, folder, &probe))
		return;
	error = item_former_encounter(item, &folder->cli->options, &probe, former);
	is_picture = probe.message.kind_case == BIOMATCH__V1__PROBE__KIND_IMAGE;
	probe_free(&probe);
	if (error)
		item_end(item, OUTCOME_ERROR, bm_error_reason(error), "%s", bm_error_text(error));
	for (size_t i = 0; !error && !found && i < subject->n_encounters; i++) {
		const Biomatch__V1__Encounter *stored = subject->encounters[i];

		if (!strcmp(stored->encounter_id, item->encounter) ||
		    !strcmp(stored->encounter_id, former))
			found = stored;
	}
	if (!found)
		return;
	lookup_found(item, found);
	if (subject->faces_differ && !*item->reason)
		item_warn(item, bm_error_reason(BM_EFACESDIFFER),
			  "the subject has the faces of different people; see 'biomatch gallery "
			  "check'");
	lookup_check_image(t->lookup->plan, item, found, is_picture);
}

/* Whether a file was in its folder at a time. */
static bool lookup_was_there(const struct folder *folder, const char *file, int64_t at_ms)
{
	char path[2 * PATH_MAX];
	struct stat status;

	snprintf(path, sizeof(path), "%s/%s", folder->path, file);
	return !stat(path, &status) &&
	       status.st_ctim.tv_sec * 1000 + status.st_ctim.tv_nsec / 1000000 < at_ms;
}

static bool lookup_has_sibling(const struct folder *folder, const struct item *item,
			       const Biomatch__V1__GetSubjectResponse *subject)
{
	int64_t stored_ms;

	return subject->n_encounters == 1 && subject->encounters[0]->enrolled_at &&
	       !wire_time_ms(subject->encounters[0]->enrolled_at, &stored_ms) &&
	       lookup_was_there(folder, item->file, stored_ms);
}

static void lookup_item(struct lookup_thread *t, struct item *item)
{
	const Biomatch__V1__GetSubjectResponse *subject = lookup_subject(t, item, item->subject);

	/* Whoever was stored in an odd spelling does not become a second person. */
	if (!subject && strcmp(item->subject, item->written_subject) != 0 &&
	    folder_goes_on(t->worker.folder)) {
		subject = lookup_subject(t, item, item->written_subject);
		if (subject)
			item->subject = item->written_subject;
	}
	if (subject) {
		if (lookup_has_sibling(t->worker.folder, item, subject))
			item->on_file = ON_FILE_SIBLING;
		item->is_enrolled = true;
		lookup_compare(t, item, subject);
	} else if (!atomic_load(&t->lookup->denied)) {
		item->on_file = ON_FILE_NOTHING;
	}
}

static bool lookup_wants_name(const struct lookup *lookup, const struct item *item)
{
	return item->outcome == OUTCOME_NOT_DONE && !atomic_load(&lookup->denied);
}

static void lookup_read_examination(const struct lookup_thread *t, struct item *item,
				    const Biomatch__V1__ExamineFileResponse *r, bool is_picture)
{
	item->examined.data = malloc(r->examined.len + 1);
	if (!item->examined.data) {
		folder_stop_file(t->worker.folder, "examine a file", BM_ENOMEM);
		return;
	}
	item->examined.len = r->examined.len;
	if (r->examined.len)
		memcpy(item->examined.data, r->examined.data, r->examined.len);
	item->has_no_face = !r->has_face;
	item->supersedes = r->supersedes;
	item->needs_date = r->needs_date;
	if (r->likeness)
		item_note_alike(item,
				r->likeness == BIOMATCH__V1__LIKENESS__LIKENESS_SAME_PICTURE
					? ALIKE_COPY
					: ALIKE_FACE,
				r->other_subject_id);
	if (!r->known)
		return;
	/* A purpose that may not read learns no facts. */
	if (*r->known->encounter_id)
		lookup_found(item, r->known);
	item->outcome = OUTCOME_EXISTS;
	lookup_check_image(t->lookup->plan, item, r->known, is_picture);
	item->sent = !item->is_stored;
}

/* A witness is read only to find its copies, so the service is not told whose it is. */
static void lookup_face(struct lookup_thread *t, struct item *item)
{
	Biomatch__V1__ExamineFileRequest request = BIOMATCH__V1__EXAMINE_FILE_REQUEST__INIT;
	struct folder *folder = t->worker.folder;
	struct folder_answer a;
	struct probe probe;

	if (!item_load(item, folder, &probe))
		return;
	request.purpose = (char *)folder->cli->options.purpose;
	request.gallery = folder->cli->options.args[0];
	if (!item->is_witness)
		request.subject_id = (char *)item->subject;
	request.encounter_type = (char *)item->type;
	request.reference = &probe.message;
	a = folder_ask(&t->worker, &lookup_examination, &request.base);
	if (!a.error && a.status.code == GRPC_OK)
		lookup_read_examination(t, item, WIRE_AS(ExamineFileResponse, a.reply),
					probe.message.kind_case == BIOMATCH__V1__PROBE__KIND_IMAGE);
	else if (!folder_interrupted() && !folder_hopeless(&t->worker, &a))
		item_end_status(item, &a.status);
	probe_free(&probe);
	pthread_mutex_lock(&folder->lock);
	folder_count(folder, true, false);
	pthread_mutex_unlock(&folder->lock);
}

/* In a large import, a new subject has no picture to be recognised, and nothing else is looked for.
 */
static bool lookup_wants_new_face(const struct lookup *lookup, const struct item *item)
{
	return item_is_new(item) && (lookup->plan->compares || item->is_enrolled);
}

static bool lookup_wants_witness(const struct lookup *lookup, const struct item *item)
{
	return item->is_witness && lookup->plan->compares && !item->examined.len;
}

/*
 * Marks the files that may show a new one to be a copy, although the gallery has not: the erased
 * ones, and stored ones whose pixels the service may lack.
 */
static void lookup_mark_witnesses(const struct plan *plan, struct item *items, size_t n)
{
	bool any_is_new = false;

	for (const struct item *item = items; item < items + n; item++) {
		const bool has_siblings = item->is_enrolled && !plan->keeps_images;

		any_is_new |= item_is_new(item);
		if (!item_is_new(item) || (item->alike != ALIKE_FACE && !has_siblings))
			continue;
		for (struct item *other = items; other < items + n; other++)
			other->is_witness |=
				(other->outcome == OUTCOME_EXISTS || other->is_stored) &&
				((has_siblings && !strcmp(other->subject, item->subject)) ||
				 (item->alike == ALIKE_FACE &&
				  plan_is_one_subject(plan, other->subject, item->alike_subject)));
	}
	for (size_t i = 0; any_is_new && i < n; i++)
		items[i].is_witness |= items[i].outcome == OUTCOME_ERASED;
}

/* Visits the next item; false at the end. */
static bool lookup_next(struct lookup_thread *t)
{
	struct lookup *lookup = t->lookup;
	const size_t at = atomic_fetch_add(&lookup->next, 1);

	if (at >= lookup->n || !folder_goes_on(t->worker.folder))
		return false;
	if (lookup->wants(lookup, &lookup->items[at]) &&
	    (t->worker.client || folder_worker_open(&t->worker)))
		lookup->visit(t, &lookup->items[at]);
	return true;
}

static void *lookup_work(void *thread)
{
	while (lookup_next(thread))
		;
	return NULL;
}

/* Visits the remaining items, with a thread for each `a_thread` of them that are wanted. */
static void lookup_share(struct lookup *lookup, size_t a_thread)
{
	struct lookup_thread *threads = lookup->threads;
	const unsigned jobs = threads->worker.folder->cli->options.jobs;
	size_t wanted = 0, started = 1;

	for (size_t i = 0; i < lookup->n; i++)
		wanted += lookup->wants(lookup, &lookup->items[i]);
	wanted = MIN(wanted / a_thread, jobs && jobs < LOOKUP_THREADS ? jobs : LOOKUP_THREADS);
	while (started < wanted && !pthread_create(&threads[started].worker.thread, NULL,
						   lookup_work, &threads[started]))
		started++;
	lookup_work(threads);
	while (--started)
		pthread_join(threads[started].worker.thread, NULL);
	atomic_store(&lookup->next, 0);
}

void lookup_items(struct lookup *lookup, struct item *items, size_t n)
{
	lookup->items = items;
	lookup->n = n;
	lookup->wants = lookup_wants_name;
	lookup->visit = lookup_item;
	/* The first question goes alone: a denial is logged, and one is enough. */
	while (!atomic_load(&lookup->answered) && lookup_next(lookup->threads))
		;
	lookup_share(lookup, LOOKUP_ITEMS_A_THREAD);
}

static void lookup_examine(struct lookup *lookup, struct item *items, size_t n,
			   bool (*wants)(const struct lookup *lookup, const struct item *item))
{
	struct folder *folder = lookup->threads->worker.folder;
	const size_t done = folder->done, fresh = folder->fresh;

	lookup->items = items;
	lookup->n = n;
	lookup->wants = wants;
	lookup->visit = lookup_face;
	lookup_share(lookup, LOOKUP_FACES_A_THREAD);
	/* The progress bar has shown the examination. It now begins again. */
	pthread_mutex_lock(&folder->lock);
	folder->done = done;
	folder->fresh = fresh;
	pthread_mutex_unlock(&folder->lock);
}

void lookup_faces(struct lookup *lookup, struct item *items, size_t n)
{
	if (!lookup->plan->unexamined)
		lookup_examine(lookup, items, n, lookup_wants_new_face);
}

void lookup_witnesses(struct lookup *lookup, struct item *items, size_t n)
{
	lookup_mark_witnesses(lookup->plan, items, n);
	lookup_examine(lookup, items, n, lookup_wants_witness);
}
