/* identify: one picture, or every file of a folder. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/core/folder.h"
#include "cli/core/print_step.h"

static const struct method identify_method = {WIRE_RPC(MatchingService, Identify)};

static void identify_print_identified(const Biomatch__V1__IdentifyResponse *r, int64_t elapsed_us)
{
	print_decision(r->decision);
	print_reason("reason", r->reason);
	print_hint(r->hint);
	print_basis(r->basis, "FPIR");
	print_report("probe", r->probe);
	print_step(r->next);
	print_times(r->times, elapsed_us);
	print_receipt(r->receipt);
	if (r->n_candidates)
		putchar('\n');
	print_candidates(r->candidates, r->n_candidates);
}

void filter_init(struct filter *f, struct options *o)
{
	*f = (struct filter){BIOMATCH__V1__IDENTIFY_FILTER__INIT, GOOGLE__PROTOBUF__TIMESTAMP__INIT,
			     GOOGLE__PROTOBUF__TIMESTAMP__INIT};
	f->message.n_encounter_types = o->types.n;
	f->message.encounter_types = o->types.items;
	f->message.n_sites = o->sites.n;
	f->message.sites = o->sites.items;
	f->message.n_subject_ids = o->subjects.n;
	f->message.subject_ids = o->subjects.items;
	if (o->expected)
		f->message.expected_list = (char *)(uintptr_t)o->expected;
	f->from.seconds = o->from_s;
	f->before.seconds = o->before_s;
	f->message.captured_from = o->from_s ? &f->from : NULL;
	f->message.captured_before = o->before_s ? &f->before : NULL;
}

/* Fills in everything but the probe; borrows all. */
static void identify_init(Biomatch__V1__IdentifyRequest *request, struct options *o,
			  struct filter *filter)
{
	biomatch__v1__identify_request__init(request);
	filter_init(filter, o);
	request->purpose = (char *)o->purpose;
	request->n_galleries = o->n_args - 1;
	request->galleries = o->args;
	request->max_candidates = o->max_candidates;
	request->nearest = o->nearest;
	request->filter = &filter->message;
}

static int identify_file(struct cli *cli)
{
	struct options *o = &cli->options;
	const Biomatch__V1__IdentifyResponse *response;
	Biomatch__V1__IdentifyRequest request;
	ProtobufCMessage *reply;
	struct filter filter;
	struct capture capture;
	int result = capture_read(o, o->args[o->n_args - 1], &capture);

	if (result)
		return cli_fail_file(cli, "read the picture", result);
	identify_init(&request, o, &filter);
	request.probe = &capture.message;
	result = cli_call(cli, &identify_method, &request.base, &reply);
	capture_free(&capture);
	if (result)
		return result;
	response = WIRE_AS(IdentifyResponse, reply);
	if (o->nearest && !response->decision)
		return print_nearest(cli, reply, response->nearest, response->n_nearest,
				     response->basis, response->receipt);
	result = decision_exit(response->decision);
	if (!o->json)
		identify_print_identified(response, cli->elapsed_us);
	else if (print_json(reply))
		result = EXIT_LOCAL;
	return result;
}

/* Who is in each file of a folder: a line for each, as it is answered. */
struct search {
	struct folder folder; /* first */
	/* Under the folder's lock. */
	size_t matches, no_matches, referred, lists;
};

static bool search_has_list(const struct search *search, const Biomatch__V1__IdentifyResponse *r)
{
	return r && !r->decision && search->folder.cli->options.nearest;
}

static void search_print_ids(Biomatch__V1__Candidate *const *people, size_t n)
{
	char id[512];

	for (size_t i = 0; i < n; i++) {
		text_clean(people[i]->subject_id, id, sizeof(id));
		printf("  %s", id);
	}
}

static void search_print(const struct search *search, const char *file,
			 const Biomatch__V1__IdentifyResponse *r, const char *reason)
{
	const char *decision =
		r ? enum_text(&biomatch__v1__decision__descriptor, (int)r->decision, "DECISION_")
		  : "FAILED";
	char name[512];

	if (search->folder.cli->options.json) {
		json_t *line =
			json_pack("{s:o, s:s*, s:o*}", "file", text_json(file), "error",
				  r ? NULL : reason, "reply", r ? message_json(&r->base) : NULL);

		if (line)
			json_dumpf(line, stdout, JSON_COMPACT | JSON_ENSURE_ASCII);
		json_decref(line);
		putchar('\n');
		return;
	}
	text_clean(file, name, sizeof(name));
	printf("%-9s  %s", search_has_list(search, r) ? "NEAREST" : decision, name);
	if (r) {
		search_print_ids(r->candidates, r->n_candidates);
		search_print_ids(r->nearest, r->n_nearest);
	}
	printf("%s%s\n", *reason ? "  " : "", reason);
}

static void search_record(struct search *search, const char *file,
			  const Biomatch__V1__IdentifyResponse *r, const char *reason)
{
	int decided = r ? decision_exit(r->decision) : EXIT_SERVICE;

	pthread_mutex_lock(&search->folder.lock);
	search->matches += decided == EXIT_DONE;
	search->no_matches += decided == EXIT_NO;
	search->referred += decided == EXIT_REFER && !search_has_list(search, r);
	search->lists += search_has_list(search, r);
	folder_clear_progress(&search->folder);
	search_print(search, file, r, reason);
	folder_count(&search->folder, true, !r);
	pthread_mutex_unlock(&search->folder.lock);
}

static void search_visit(struct folder_worker *w, const char *file)
{
	struct search *search = (struct search *)w->folder;
	/* The options are read alone; the request's fields are not const. */
	struct options options = w->folder->cli->options;
	Biomatch__V1__IdentifyRequest request;
	struct folder_answer a;
	struct filter filter;
	struct probe probe;
	struct failure why;

	if (folder_read_probe(w->folder, file, &probe, &why)) {
		search_record(search, file, NULL, why.reason);
		return;
	}
	identify_init(&request, &options, &filter);
	request.probe = &probe.message;
	a = folder_ask(w, &identify_method, &request.base);
	probe_free(&probe);
	if (!a.error && a.status.code == GRPC_OK) {
		const Biomatch__V1__IdentifyResponse *r = WIRE_AS(IdentifyResponse, a.reply);

		search_record(search, file, r,
			      r->reason ? enum_text(&biomatch__v1__reason__descriptor,
						    (int)r->reason, "REASON_")
					: "");
	} else if (!(a.error && folder_interrupted()) && !folder_hopeless(w, &a)) {
		search_record(search, file, NULL,
			      *a.status.reason ? a.status.reason
					       : grpc_status_name((int)a.status.code));
	}
}

static int search_exit(const struct search *search)
{
	if (folder_interrupted())
		return EXIT_INTERRUPTED;
	if (search->folder.failed)
		return EXIT_SERVICE;
	if (search->referred)
		return EXIT_REFER;
	return search->no_matches ? EXIT_NO : EXIT_DONE;
}

static void search_print_sums(const struct search *search)
{
	const struct folder *folder = &search->folder;

	printf("\n%zu files: ", folder->n);
	if (folder->cli->options.nearest)
		printf("%zu NEAREST", search->lists);
	else
		printf("%zu MATCH, %zu NO_MATCH", search->matches, search->no_matches);
	printf(", %zu REFER, %zu failed, %zu not done\n", search->referred, folder->failed,
	       folder->n - folder->done);
}

static int identify_folder(struct cli *cli, const char *path)
{
	struct search search = {.folder.visit = search_visit};
	int result = folder_open(&search.folder, cli, path);

	if (result)
		result = cli_fail_file(cli, "read the folder", result);
	else if (!search.folder.n)
		result = cli_fail(cli, EXIT_LOCAL,
				  &(struct failure){.message = "the folder has no files"});
	else
		result = folder_run(&search.folder);
	if (result == EXIT_DONE) {
		result = search_exit(&search);
		if (!cli->options.json)
			search_print_sums(&search);
	}
	folder_close(&search.folder);
	return result;
}

int run_identify(struct cli *cli)
{
	const struct options *o = &cli->options;
	const char *path = o->args[o->n_args - 1];
	struct stat st;

	if (stat(path, &st) || !S_ISDIR(st.st_mode))
		return identify_file(cli);
	if (o->images.n)
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){.message =
							  "--image is for one capture, not for a "
							  "folder"});
	return identify_folder(cli, path);
}
