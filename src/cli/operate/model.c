/* model stage, status, drop: a second model beside the first. */
#include <inttypes.h>
#include <stdio.h>

#include "base/parse.h"
#include "cli/command.h"

/* Without --gallery, the status lists this many references of each gallery. */
#define MODEL_LISTED 10

static void model_print_losses(char *const *texts, size_t n)
{
	for (size_t i = 0; i < n; i++)
		print_fact("loses", "%s", texts[i]);
}

static void model_print_staged(const ProtobufCMessage *reply)
{
	const Biomatch__V1__StageModelResponse *r = WIRE_AS(StageModelResponse, reply);

	print_fact("staged", "%s", r->model);
	model_print_losses(r->lost_protections, r->n_lost_protections);
	print_receipt(r->receipt);
}

const struct call model_stage = {
	.method = {WIRE_RPC(AdminService, StageModel)},
	.print = model_print_staged,
};

static const struct method cut_over_method = {WIRE_RPC(AdminService, CutOverModel)};

int run_model_cut_over(struct cli *cli)
{
	Biomatch__V1__CutOverModelRequest request = BIOMATCH__V1__CUT_OVER_MODEL_REQUEST__INIT;
	const Biomatch__V1__CutOverModelResponse *response;
	const struct options *o = &cli->options;
	char id[REQUEST_ID_LEN + 1];
	ProtobufCMessage *reply;
	uint64_t percent;
	int result;

	if (parse_uint(o->args[1], 1, 100, &percent))
		return cli_fail(
			cli, EXIT_USAGE,
			&(struct failure){.message = "PERCENT is not a number from 1 to 100"});
	request.purpose = (char *)(uintptr_t)o->purpose;
	request.model = o->args[0];
	request.coverage = (uint32_t)percent;
	result = cli_request_id(cli, id, &request.request_id);
	if (!result)
		result = cli_call(cli, &cut_over_method, &request.base, &reply);
	if (result)
		return result;
	if (o->json)
		return print_json(reply);
	response = WIRE_AS(CutOverModelResponse, reply);
	print_fact(response->decides ? "decides" : "proposed", "%s", request.model);
	model_print_losses(response->lost_protections, response->n_lost_protections);
	print_receipt(response->receipt);
	if (!response->decides)
		printf("\nAnother person asks for the same at another endpoint, within 15 "
		       "minutes.\n");
	return EXIT_DONE;
}

static void model_print_rolled_back(const ProtobufCMessage *reply)
{
	print_fact("rolled back", "the first model decides");
	print_receipt(WIRE_AS(RollBackModelResponse, reply)->receipt);
}

const struct call model_roll_back = {
	.method = {WIRE_RPC(AdminService, RollBackModel)},
	.print = model_print_rolled_back,
};

static void model_print_dropped(const ProtobufCMessage *reply)
{
	const Biomatch__V1__DropModelResponse *r = WIRE_AS(DropModelResponse, reply);

	print_fact("dropped", "the model; its templates are being erased");
	model_print_losses(r->lost_protections, r->n_lost_protections);
	print_receipt(r->receipt);
}

const struct call model_drop = {
	.method = {WIRE_RPC(AdminService, DropModel)},
	.arguments = {"model"},
	.print = model_print_dropped,
};

/* "12 of 400 (3.00 %)" */
static void model_share(uint64_t n, uint64_t of, char out[64])
{
	if (of)
		snprintf(out, 64, "%" PRIu64 " of %" PRIu64 " (%.2f %%)", n, of,
			 100.0 * (double)n / (double)of);
	else
		snprintf(out, 64, "-");
}

/*
 * Whether a traveller is who they claim to be is not known. Of those that either model matches, the
 * ones that a model misses are its false non-matches, but for impostors.
 */
static void model_print_trials(const Biomatch__V1__StagedModel *staged)
{
	struct table *table = table_new(7);

	table_add(table, "class", "matched by both", "neither", "missed now", "missed by new",
		  "strangers matched now", "by new", NULL);
	for (size_t i = 0; i < staged->n_trials; i++) {
		const Biomatch__V1__ModelTrial *t = staged->trials[i];
		uint64_t either = t->matched_by_both + t->matched_by_serving + t->matched_by_staged;
		char both[24], neither[24], now[64], then[64], false_now[64], false_then[64];

		snprintf(both, sizeof(both), "%" PRIu64, t->matched_by_both);
		snprintf(neither, sizeof(neither), "%" PRIu64, t->matched_by_neither);
		model_share(t->matched_by_staged, either, now);
		model_share(t->matched_by_serving, either, then);
		model_share(t->false_matches_serving, t->strangers_serving, false_now);
		model_share(t->false_matches_staged, t->strangers_staged, false_then);
		table_add(table, t->endpoint_class, both, neither, now, then, false_now, false_then,
			  NULL);
	}
	table_print(table);
	table_free(table);
}

static void model_print_forecasts(const Biomatch__V1__StagedModel *staged)
{
	struct table *table = table_new(5);

	table_add(table, "purpose", "target", "verifications", "missed now", "by new", NULL);
	for (size_t i = 0; i < staged->n_forecasts; i++) {
		const Biomatch__V1__ModelForecast *f = staged->forecasts[i];
		char target[24], n[24], now[64], then[64];

		snprintf(target, sizeof(target), "%g", f->target_fmr);
		snprintf(n, sizeof(n), "%" PRIu64, f->verifications);
		table_add(table, f->purpose, target, n, share_text(f->missed_by_serving, "", now),
			  share_text(f->missed_by_staged, "", then), NULL);
	}
	table_print(table);
	table_free(table);
}

static const char *model_name_both(char *const *models, size_t n, char out[256])
{
	snprintf(out, 256, "%s%s%s", n ? models[0] : "-", n > 1 ? ", the rest by " : "",
		 n > 1 ? models[1] : "");
	return out;
}

static void model_print_galleries(const Biomatch__V1__StagedModel *staged)
{
	struct table *table = table_new(5);

	table_add(table, "gallery", "left", "measured", "verified by", "searched by", NULL);
	for (size_t i = 0; i < staged->n_galleries; i++) {
		const Biomatch__V1__ModelGallery *g = staged->galleries[i];
		char left[48], verified[256], searched[256];

		snprintf(left, sizeof(left), "%" PRIu64 " of %" PRIu64,
			 g->all_references - g->references, g->all_references);
		table_add(table, g->name, left, g->measured ? "yes" : "no",
			  model_name_both(g->verified_by, g->n_verified_by, verified),
			  model_name_both(g->searched_by, g->n_searched_by, searched), NULL);
		if (*g->unsupported_purpose)
			print_fact("to measure",
				   "for purpose %s, the daemon has yet to measure gallery %s",
				   g->unsupported_purpose, g->name);
	}
	putchar('\n');
	table_print(table);
	table_free(table);
}

static void model_print_status(const ProtobufCMessage *reply)
{
	const Biomatch__V1__GetModelsResponse *r = WIRE_AS(GetModelsResponse, reply);
	const Biomatch__V1__StagedModel *staged = r->staged;
	char text[64];

	print_fact("in use", "%s", r->model);
	if (!staged) {
		print_fact("staged", "none");
		return;
	}
	print_fact("staged", "%s%s", staged->model, staged->decides ? ", which decides" : "");
	if (staged->proposal)
		print_fact("proposed", "that it decides, by %s at %s", staged->proposal->officer,
			   staged->proposal->endpoint);
	if (!staged->configured)
		print_fact("pack", "not configured on this node: set face.staged");
	model_share(staged->references, staged->all_references, text);
	print_fact("references", "%s", text);
	if (staged->complete_at && staged->references < staged->all_references) {
		time_format(staged->complete_at, text);
		print_fact("complete", "%s, at the present rate", text);
	} else if (staged->references < staged->all_references) {
		print_fact("complete", "%s",
			   staged->pictures_tried ? "not from the stored pictures: all were tried"
						  : "not known yet");
	}
	if (*staged->policy_fault)
		print_fact("policy", "%s", staged->policy_fault);
	model_print_losses(staged->lost_protections, staged->n_lost_protections);
	if (staged->n_galleries)
		model_print_galleries(staged);
	if (!staged->n_trials)
		return;
	putchar('\n');
	model_print_trials(staged);
	putchar('\n');
	model_print_forecasts(staged);
}

static const struct method status_method = {WIRE_RPC(AdminService, GetModels)};

static void model_print_unconverted(const Biomatch__V1__UnconvertedReference *one)
{
	static const char *const causes[] = {"unknown", "waiting", "no picture", "damaged",
					     "unreadable"};
	const char *step = one->subject_covered ? "delete the encounter" : "enrol a new picture";
	char subject[TEXT_ID_LEN], encounter[TEXT_ID_LEN];

	if (one->cause == BIOMATCH__V1__UNCONVERTED_CAUSE__UNCONVERTED_CAUSE_WAITING)
		step = "wait";
	else if (one->held && one->subject_covered)
		step = "keep it: legal hold";
	printf("%-10s  %-20s  %s  %s\n",
	       causes[(size_t)one->cause < sizeof(causes) / sizeof(*causes) ? one->cause : 0], step,
	       text_id(one->subject_id, subject), text_id(one->encounter_id, encounter));
}

/* Prints a line for each unconverted reference of a gallery, as text or as JSON. */
static int model_list_all(struct cli *cli, Biomatch__V1__GetModelsRequest request)
{
	char token[256] = "";
	ProtobufCMessage *reply;
	int result;

	request.unconverted_in = (char *)(uintptr_t)cli->options.gallery;
	request.page_token = token;
	do {
		const Biomatch__V1__GetModelsResponse *page;

		result = cli_call(cli, &status_method, &request.base, &reply);
		if (result)
			return result;
		page = WIRE_AS(GetModelsResponse, reply);
		for (size_t i = 0; !result && i < page->n_unconverted; i++) {
			if (cli->options.json)
				result = print_json_line(cli, &page->unconverted[i]->base);
			else
				model_print_unconverted(page->unconverted[i]);
		}
		snprintf(token, sizeof(token), "%s", page->next_page_token);
		arena_reset(&cli->arena);
	} while (!result && *token);
	return result;
}

/* A purpose that may not read subjects gets only the heading. Its command then says why. */
static int model_list_some(struct cli *cli, Biomatch__V1__GetModelsRequest request, char *gallery)
{
	const Biomatch__V1__GetModelsResponse *page;
	struct biomatch_status status;
	ProtobufCMessage *reply;
	int result;

	printf("\nLeft in %s (all: biomatch model status --gallery %s)\n", gallery, gallery);
	request.unconverted_in = gallery;
	result = cli_try(cli, &status_method, &request.base, &reply, &status);
	if (result || status.code != GRPC_OK)
		return result;
	page = WIRE_AS(GetModelsResponse, reply);
	for (size_t i = 0; i < page->n_unconverted && i < MODEL_LISTED; i++)
		model_print_unconverted(page->unconverted[i]);
	return EXIT_DONE;
}

int run_model_status(struct cli *cli)
{
	Biomatch__V1__GetModelsRequest request = BIOMATCH__V1__GET_MODELS_REQUEST__INIT;
	const Biomatch__V1__StagedModel *staged;
	ProtobufCMessage *reply;
	int result;

	request.purpose = (char *)(uintptr_t)cli->options.purpose;
	if (cli->options.gallery)
		return model_list_all(cli, request);
	result = cli_call(cli, &status_method, &request.base, &reply);
	if (result || cli->options.json)
		return result ?: print_json(reply);
	model_print_status(reply);
	staged = WIRE_AS(GetModelsResponse, reply)->staged;
	for (size_t i = 0; !result && staged && staged->pictures_tried && i < staged->n_galleries;
	     i++) {
		if (staged->galleries[i]->references < staged->galleries[i]->all_references)
			result = model_list_some(cli, request, staged->galleries[i]->name);
	}
	return result;
}
