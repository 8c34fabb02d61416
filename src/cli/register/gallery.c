/* gallery create, ids, list, show, delete. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/command.h"
#include "cli/core/policy_file.h"
#include "policy/galleries.h"
#include "policy/policy.h"

#define PAGE_SIZE 500

static const struct method list_method = {WIRE_RPC(AdminService, ListGalleries)};
static const struct method create_method = {WIRE_RPC(AdminService, CreateGallery)};

static void gallery_print_galleries(Biomatch__V1__Gallery *const *galleries, size_t n)
{
	struct table *table = table_new(9);

	table_add(table, "gallery", "subjects", "encounters", "segments", "tail", "key",
		  "to re-encode", "created", "model", NULL);
	for (size_t i = 0; i < n; i++) {
		const Biomatch__V1__Gallery *g = galleries[i];
		char subjects[24], encounters[24], segments[24], tail[24], created[32];
		char key[16], to_reencode[24];

		snprintf(subjects, sizeof(subjects), "%" PRIu64, g->subjects);
		snprintf(encounters, sizeof(encounters), "%" PRIu64, g->encounters);
		snprintf(segments, sizeof(segments), "%" PRIu64, g->segments);
		snprintf(tail, sizeof(tail), "%" PRIu64, g->tail_rows);
		snprintf(key, sizeof(key), "%" PRIu32, g->key_generation);
		snprintf(to_reencode, sizeof(to_reencode), "%" PRIu64, g->references_to_reencode);
		time_format(g->created_at, created);
		table_add(table, g->name, subjects, encounters, segments, tail, key, to_reencode,
			  created, g->model, NULL);
	}
	table_print(table);
	table_free(table);
}

/* By LetterCase. */
static const char *const gallery_cases[] = {"as written", "upper", "lower"};
#define GALLERY_CASES (sizeof(gallery_cases) / sizeof(gallery_cases[0]))

static void gallery_print_one(Biomatch__V1__Gallery *gallery)
{
	const Biomatch__V1__IdRule *rule = gallery ? gallery->id_rule : NULL;

	gallery_print_galleries(&gallery, gallery ? 1 : 0);
	if (rule && (size_t)rule->letter_case < GALLERY_CASES)
		print_fact("ids", "pattern '%s', case %s, ignored '%s'", rule->pattern,
			   gallery_cases[rule->letter_case], rule->ignored);
	if (gallery && gallery->templates_to_convert)
		print_fact("upgrade",
			   "%" PRIu64 " templates are left to convert, in the background",
			   gallery->templates_to_convert);
}

/* The rule that the options give; *out is NULL where they give none. An exit code. */
static int gallery_read_rule(const struct cli *cli, Biomatch__V1__IdRule *rule,
			     Biomatch__V1__IdRule **out)
{
	const struct options *o = &cli->options;

	biomatch__v1__id_rule__init(rule);
	*out = o->pattern || o->letter_case || o->ignore ? rule : NULL;
	if (o->pattern)
		rule->pattern = o->pattern;
	if (o->ignore)
		rule->ignored = o->ignore;
	for (size_t i = 1; o->letter_case && i < GALLERY_CASES; i++) {
		if (!strcmp(o->letter_case, gallery_cases[i]))
			rule->letter_case = (Biomatch__V1__LetterCase)i;
	}
	if (o->letter_case && !rule->letter_case)
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){.message = "--case is upper or lower"});
	return EXIT_DONE;
}

static int gallery_create_named(struct cli *cli)
{
	Biomatch__V1__CreateGalleryRequest request = BIOMATCH__V1__CREATE_GALLERY_REQUEST__INIT;
	const Biomatch__V1__CreateGalleryResponse *r;
	Biomatch__V1__IdRule rule;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result = gallery_read_rule(cli, &rule, &request.id_rule);

	request.purpose = (char *)cli->options.purpose;
	request.name = cli->options.args[0];
	if (!result)
		result = cli_request_id(cli, id, &request.request_id);
	if (!result)
		result = cli_call(cli, &create_method, &request.base, &reply);
	if (result || cli->options.json)
		return result ? result : print_json(reply);
	r = WIRE_AS(CreateGalleryResponse, reply);
	gallery_print_one(r->gallery);
	print_receipt(r->receipt);
	return EXIT_DONE;
}

/* Adds the gallery to `created`: true, or false if it was there before. */
static int gallery_create_listed(struct cli *cli, struct policy_gallery *gallery, json_t *created)
{
	Biomatch__V1__CreateGalleryRequest request = BIOMATCH__V1__CREATE_GALLERY_REQUEST__INIT;
	Biomatch__V1__IdRule rule = BIOMATCH__V1__ID_RULE__INIT;
	struct biomatch_status status;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result;

	rule.pattern = gallery->rule.pattern;
	rule.ignored = gallery->rule.ignored;
	rule.letter_case = (Biomatch__V1__LetterCase)gallery->rule.letter_case;
	request.id_rule = &rule;
	request.purpose = (char *)cli->options.purpose;
	request.name = (char *)gallery->name;
	result = cli_request_id(cli, id, &request.request_id)
			 ?: cli_try(cli, &create_method, &request.base, &reply, &status);
	if (result)
		return result;
	if (status.code && strcmp(status.reason, bm_error_reason(BM_EEXISTS)) != 0)
		return cli_fail_status(cli, &create_method, &status);
	if (!cli->options.json)
		print_fact(gallery->name, "%s",
			   status.code ? "exists, and keeps its rule for ids" : "created");
	if (json_object_set_new(created, gallery->name, json_boolean(!status.code)))
		return cli_fail_file(cli, "list the galleries", BM_ENOMEM);
	return EXIT_DONE;
}

static int gallery_create_all(struct cli *cli)
{
	struct policy_gallery gallery = {0};
	struct policy *policy;
	json_t *root;
	int result = policy_file_open(cli, cli->options.policy, &policy);

	if (result)
		return result;
	root = json_pack("{s:{}}", "created");
	while (!result && policy_next_gallery(policy, &gallery))
		result = gallery_create_listed(cli, &gallery, json_object_get(root, "created"));
	if (!result && cli->options.json)
		result = json_print(root, JSON_INDENT(2));
	json_decref(root);
	policy_close(policy);
	return result;
}

int run_gallery_create(struct cli *cli)
{
	const struct options *o = &cli->options;

	if (o->policy ? o->n_args || o->pattern || o->letter_case || o->ignore || o->request_id
		      : !o->n_args)
		return cli_fail(cli, EXIT_USAGE,
				&(struct failure){
					.message = "give NAME and its options, or --policy alone"});
	return o->policy ? gallery_create_all(cli) : gallery_create_named(cli);
}

int run_gallery_ids(struct cli *cli)
{
	static const struct method method = {WIRE_RPC(AdminService, SetIdRule),
					     .missing_is_no = true};
	Biomatch__V1__SetIdRuleRequest request = BIOMATCH__V1__SET_ID_RULE_REQUEST__INIT;
	const Biomatch__V1__SetIdRuleResponse *r;
	Biomatch__V1__IdRule rule;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result = gallery_read_rule(cli, &rule, &request.id_rule);

	request.purpose = (char *)cli->options.purpose;
	request.name = cli->options.args[0];
	if (!result && !request.id_rule)
		result = cli_fail(cli, EXIT_USAGE,
				  &(struct failure){.message = "give --pattern, --case or --ignore",
						    .hint = "'biomatch gallery show' prints the "
							    "rule; --pattern= removes it"});
	if (!result)
		result = cli_request_id(cli, id, &request.request_id);
	if (!result)
		result = cli_call(cli, &method, &request.base, &reply);
	if (result || cli->options.json)
		return result ? result : print_json(reply);
	r = WIRE_AS(SetIdRuleResponse, reply);
	gallery_print_one(r->gallery);
	if (r->gallery && r->gallery->id_rule && r->gallery->subjects)
		print_fact(
			"next",
			"subjects keep their ids; 'biomatch gallery check' lists those to rename");
	print_receipt(r->receipt);
	return EXIT_DONE;
}

static void gallery_print_rate(const Biomatch__V1__StrangerRate *rate)
{
	const Biomatch__V1__MeasuredShare *own = rate->corrected, *pack = rate->by_pack;
	char corrected[80] = "";

	if (own)
		snprintf(corrected, sizeof(corrected), "%.1e (%.1e to %.1e) with neighbours, ",
			 own->rate, own->low, own->high);
	if (pack)
		print_fact("", "FMR %.0e: %s%.1e (%.1e to %.1e) by the pack, threshold %+.3f",
			   rate->target_fmr, corrected, pack->rate, pack->low, pack->high,
			   (double)rate->raised_by);
}

static void gallery_print_survey(const Biomatch__V1__StrangerSurvey *survey)
{
	print_fact("strangers", "%" PRIu32 " %s %s%s%s%s%s", survey->people,
		   survey->people == 1 ? "person" : "people",
		   *survey->endpoint_class ? "who matched at " : "of the gallery",
		   survey->endpoint_class, survey->n_rates ? "" : ": too few to measure",
		   *survey->sample_id ? ", sample " : "", survey->sample_id);
	for (size_t i = 0; i < survey->n_rates; i++)
		gallery_print_rate(survey->rates[i]);
	if (survey->n_rates)
		print_fact("", "too few people for smaller rates; `threshold` is what "
			       "`calibration: gallery` adds");
}

static void gallery_print(const ProtobufCMessage *reply)
{
	const Biomatch__V1__GetGalleryResponse *r = WIRE_AS(GetGalleryResponse, reply);
	char until[32];

	gallery_print_one(r->gallery);
	if (r->images_uncounted)
		print_fact("portraits", "not counted in time; run the command again");
	else if (r->references_without_image)
		print_fact("portraits", "%" PRIu64 " %s without one", r->references_without_image,
			   r->references_without_image == 1 ? "reference is" : "references are");
	if (r->small_gallery)
		print_fact("strictness",
			   "the stricter rule for small galleries applies, until its sample has %d "
			   "people",
			   POLICY_SMALL_GALLERY);
	for (size_t i = 0; i < r->n_surveys; i++)
		gallery_print_survey(r->surveys[i]);
	if (!r->calibration)
		return;
	time_format(r->calibration->valid_until, until);
	print_fact("calibration", "%s, for an FPIR from %.3g, until %s or %" PRIu64 " references",
		   r->calibration->calibration_id, r->calibration->least_fpir, until,
		   r->calibration->max_references);
}

const struct call gallery_show = {
	.method = {WIRE_RPC(AdminService, GetGallery), .missing_is_no = true},
	.arguments = {"name"},
	.print = gallery_print,
};

int run_gallery_delete(struct cli *cli)
{
	static const struct method method = {WIRE_RPC(AdminService, DeleteGallery),
					     .missing_is_no = true};
	Biomatch__V1__DeleteGalleryRequest request = BIOMATCH__V1__DELETE_GALLERY_REQUEST__INIT;
	const Biomatch__V1__DeleteGalleryResponse *r;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	int result = cli_request_id(cli, id, &request.request_id);

	request.purpose = (char *)cli->options.purpose;
	request.name = cli->options.args[0];
	request.subjects = cli->options.with_subjects;
	if (!result)
		result = cli_call(cli, &method, &request.base, &reply);
	if (result || cli->options.json)
		return result ? result : print_json(reply);
	r = WIRE_AS(DeleteGalleryResponse, reply);
	if (r->subjects)
		print_fact("deleted",
			   "the gallery with %" PRIu64 " subjects and %" PRIu64
			   " encounters; they are erased in the background",
			   r->subjects, r->encounters);
	else
		print_fact("deleted", "the gallery");
	print_receipt(r->receipt);
	return EXIT_DONE;
}

/* Adds a page's galleries to all; both live in the arena but for all's array. */
static int gallery_add_page(Biomatch__V1__ListGalleriesResponse *all,
			    const Biomatch__V1__ListGalleriesResponse *page)
{
	size_t n = all->n_galleries + page->n_galleries;
	void *larger = realloc(all->galleries, (n ? n : 1) * sizeof(*all->galleries));

	if (!larger)
		return BM_ENOMEM;
	all->galleries = larger;
	for (size_t i = 0; i < page->n_galleries; i++)
		all->galleries[all->n_galleries++] = page->galleries[i];
	return 0;
}

int run_gallery_list(struct cli *cli)
{
	Biomatch__V1__ListGalleriesRequest request = BIOMATCH__V1__LIST_GALLERIES_REQUEST__INIT;
	Biomatch__V1__ListGalleriesResponse all = BIOMATCH__V1__LIST_GALLERIES_RESPONSE__INIT;
	const Biomatch__V1__ListGalleriesResponse *page;
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)cli->options.purpose;
	request.page_size = PAGE_SIZE;
	do {
		result = cli_call(cli, &list_method, &request.base, &reply);
		if (result)
			goto out;
		page = WIRE_AS(ListGalleriesResponse, reply);
		if (gallery_add_page(&all, page)) {
			result = cli_fail_file(cli, "list the galleries", BM_ENOMEM);
			goto out;
		}
		request.page_token = page->next_page_token;
	} while (*request.page_token);
	if (cli->options.json)
		result = print_json(&all.base);
	else
		gallery_print_galleries(all.galleries, all.n_galleries);
out:
	free(all.galleries);
	return result;
}
