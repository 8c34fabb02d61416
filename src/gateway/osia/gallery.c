/* The operations on galleries. */
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "base/file.h"
#include "base/memstream.h"
#include "base/parse.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "operations.h"
#include "rpc.h"

#define PAGE 1000
/* OSIA's own default. */
#define LIMIT     1000
#define MAX_LIMIT 100000
/* A page's token is the id of a subject. */
#define MAX_TOKEN 128
#define MARKS     64

static const struct endpoint_method gallery_list = {WIRE_RPC(EnrolmentService, ListSubjects)};

/* Those of the configuration: the service lists its galleries only to those who may delete them. */
int gallery_names(struct ask *ask)
{
	json_t *names = json_array();

	for (unsigned i = 0; i < ask->options->n_galleries; i++) {
		if (json_array_append_new(names, json_string(ask->options->galleries[i])))
			return ask_no_memory(ask);
	}
	return ask_answer(ask, names);
}

/* The encounters from the one at offset on. */
struct gallery_window {
	uint64_t skip, left;
	FILE *csv; /* or NULL for JSON */
};

static int gallery_add(struct ask *ask, struct gallery_window *window,
		       const Biomatch__V1__ListedSubject *subject)
{
	for (size_t i = 0; i < subject->n_encounter_ids && window->left; i++) {
		if (window->skip) {
			window->skip--;
			continue;
		}
		window->left--;
		if (window->csv) {
			file_write_csv(window->csv, subject->subject_id, ',');
			file_write_csv(window->csv, subject->encounter_ids[i], '\n');
		} else if (json_array_append_new(ask->result,
						 json_pack("{s:s, s:s}", "personId",
							   subject->subject_id, "encounterId",
							   subject->encounter_ids[i]))) {
			return ask_no_memory(ask);
		}
	}
	return 0;
}

/*
 * Where a page begins: behind a subject, and behind so many encounters. The last ones are kept, so
 * that who reads a gallery part by part does not have it read from the beginning each time.
 */
struct gallery_mark {
	const char *gallery; /* of the options */
	char after[MAX_TOKEN + 1];
	uint64_t at;
};

static struct gallery_mark gallery_marks[MARKS];
static unsigned gallery_newest;
static pthread_mutex_t gallery_lock = PTHREAD_MUTEX_INITIALIZER;

/* The last page that begins at or before an offset, as far as that is known. */
static struct gallery_mark gallery_recall(const char *gallery, uint64_t offset)
{
	struct gallery_mark best = {.gallery = gallery};

	pthread_mutex_lock(&gallery_lock);
	for (size_t i = 0; i < MARKS; i++) {
		const struct gallery_mark *each = &gallery_marks[i];

		if (each->gallery == gallery && each->at <= offset && each->at > best.at)
			best = *each;
	}
	pthread_mutex_unlock(&gallery_lock);
	return best;
}

static void gallery_remember(const struct gallery_mark *mark)
{
	pthread_mutex_lock(&gallery_lock);
	gallery_newest = (gallery_newest + 1) % MARKS;
	gallery_marks[gallery_newest] = *mark;
	pthread_mutex_unlock(&gallery_lock);
}

/* Moves the mark to the next page. Each page's memory is free before the next one is read. */
static int gallery_read_page(struct ask *ask, struct gallery_window *window,
			     struct gallery_mark *page)
{
	Biomatch__V1__ListSubjectsRequest request = BIOMATCH__V1__LIST_SUBJECTS_REQUEST__INIT;
	Biomatch__V1__ListSubjectsResponse *found;
	int status;

	request.page_size = PAGE;
	request.page_token = page->after;
	status = rpc_ask(ask, &gallery_list, page->gallery, &request.base, &found);
	if (status)
		return status;
	for (size_t i = 0; !status && i < found->n_subjects; i++) {
		status = gallery_add(ask, window, found->subjects[i]);
		page->at += found->subjects[i]->n_encounter_ids;
	}
	snprintf(page->after, sizeof(page->after), "%s", found->next_page_token);
	if (!status)
		arena_reset(&ask->arena);
	return status;
}

static int gallery_read(struct ask *ask, struct gallery_window *window, const char *name)
{
	struct gallery_mark next = gallery_recall(name, window->skip), page;
	int status;

	window->skip -= next.at;
	do {
		page = next;
		status = gallery_read_page(ask, window, &next);
	} while (!status && window->left && *next.after);
	if (!status && page.at)
		gallery_remember(&page);
	return status;
}

static int gallery_read_all(struct ask *ask, struct gallery_window *window)
{
	const char *wanted = ask->values.gallery_id;
	bool all = !strcmp(wanted, "ALL"), known = all;
	int status = 0;

	for (unsigned i = 0; !status && i < ask->options->n_galleries; i++) {
		bool is_wanted = all || !strcmp(ask->options->galleries[i], wanted);

		known |= is_wanted;
		if (is_wanted && window->left)
			status = gallery_read(ask, window, ask->options->galleries[i]);
	}
	return known ? status
		     : ask_refuse(ask, 404, bm_error_reason(BM_ENOGALLERY),
				  bm_error_text(BM_ENOGALLERY));
}

int gallery_content(struct ask *ask)
{
	struct gallery_window window = {.left = LIMIT};
	size_t len = 0;
	int status;

	if ((*ask->values.offset && parse_uint(ask->values.offset, 0, UINT64_MAX, &window.skip)) ||
	    (*ask->values.limit && parse_uint(ask->values.limit, 1, MAX_LIMIT, &window.left)))
		return ask_invalid(ask, "offset is a number, and limit one from 1 to 100000");
	if (ask->wants_csv)
		window.csv = memstream_open(&ask->csv, &len);
	else
		ask->result = json_array();
	if (ask->wants_csv && !window.csv)
		return ask_no_memory(ask);
	if (window.csv)
		fputs("personId,encounterId\n", window.csv);
	status = gallery_read_all(ask, &window);
	if (window.csv && fclose(window.csv) && !status)
		status = ask_no_memory(ask);
	return status ? status : 200;
}
