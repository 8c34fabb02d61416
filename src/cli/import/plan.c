#include "plan.h"

#include <inttypes.h>

#include "base/text/id_form.h"

static const struct method plan_method = {WIRE_RPC(EnrolmentService, PlanImport),
					  .missing_is_no = true};

static void plan_read_limit(const Biomatch__V1__SearchLimit *from, struct plan_limit *to)
{
	text_clean(from ? from->purpose : "", to->purpose, sizeof(to->purpose));
	to->references = from ? from->references : 0;
}

void plan_ask(struct plan *plan, struct folder_worker *worker)
{
	Biomatch__V1__PlanImportRequest request = BIOMATCH__V1__PLAN_IMPORT_REQUEST__INIT;
	const struct options *o = &worker->folder->cli->options;
	const Biomatch__V1__PlanImportResponse *r;
	struct folder_answer a;

	if (plan->unexamined || !folder_goes_on(worker->folder))
		return;
	request.purpose = (char *)o->purpose;
	request.gallery = o->args[0];
	a = folder_ask(worker, &plan_method, &request.base);
	r = !a.error && a.status.code == GRPC_OK ? WIRE_AS(PlanImportResponse, a.reply) : NULL;
	if (r ? !r->examines : folder_answer_is(&a, BM_EDENIED)) {
		plan->unexamined = "the purpose does not import files";
	} else if (!r) {
		folder_give_up(worker, &a);
	} else {
		char fault[ID_RULE_FAULT_LEN];

		if (id_rule_init(&plan->rule, r->id_pattern, r->id_letter_case, r->id_ignored,
				 fault))
			plan->rule = (struct id_rule){0};
		plan->references = r->references;
		plan->is_unsearched |= !r->searches;
		plan->keeps_images = r->keeps_images;
		plan->supersedes = r->supersedes;
		plan_read_limit(r->pack_limit, &plan->limit);
	}
}

void plan_check_room(struct plan *plan, struct folder *folder, const struct item *items, size_t n)
{
	const struct options *o = &folder->cli->options;
	const struct plan_limit *limit = &plan->limit;
	const uint64_t before = plan->references + plan->rehearsed;
	uint64_t after = before;
	char message[384];

	if (!folder_goes_on(folder))
		return;
	for (size_t i = 0; i < n; i++)
		after += item_is_new(&items[i]) && !items[i].original && !items[i].has_no_face &&
			 !items[i].supersedes &&
			 !(items[i].needs_date && items[i].dated == DATED_TODAY);
	/* If the searches fail already, stopping would save none. */
	if (*limit->purpose && before <= limit->references && after > limit->references &&
	    !o->confirm) {
		snprintf(message, sizeof(message),
			 "the import stops, because gallery %.64s would have %" PRIu64
			 " references. Purpose %s can search at most %" PRIu64
			 ", which are too few to be measured for more",
			 o->args[0], after, limit->purpose, limit->references);
		folder_stop(
			folder, EXIT_SERVICE,
			&(struct failure){.reason = bm_error_reason(BM_ETARGET),
					  .message = message,
					  .hint = "import fewer pictures, or raise the purpose's "
						  "target_fpir; --confirm goes on anyway"});
		return;
	}
	plan->limit.is_passed = *limit->purpose && after > limit->references;
	if (o->dry_run)
		plan->rehearsed += after - before;
}

static bool plan_normalise(const struct plan *plan, const char *id, char out[ID_RULE_ID_MAX + 1])
{
	return snprintf(out, ID_RULE_ID_MAX + 1, "%s", id) <= ID_RULE_ID_MAX &&
	       id_rule_apply(&plan->rule, out);
}

bool plan_accepts(const struct plan *plan, const char *id)
{
	return plan_normalise(plan, id, (char[ID_RULE_ID_MAX + 1]){0});
}

bool plan_is_one_subject(const struct plan *plan, const char *a, const char *b)
{
	char one[ID_RULE_ID_MAX + 1], other[ID_RULE_ID_MAX + 1];

	return !strcmp(a, b) || (id_rule_is_set(&plan->rule) && plan_normalise(plan, a, one) &&
				 plan_normalise(plan, b, other) && !strcmp(one, other));
}

void plan_print(const struct plan *plan, const char *gallery, bool any_is_new)
{
	const char *why = plan->unexamined      ? plan->unexamined
			  : !plan->compares     ? "there are more than 10,000 files"
			  : plan->is_unsearched ? "the gallery has more than 10,000 references"
						: NULL;

	_Static_assert(PLAN_MAX_COMPARED == 10000, "the message states it");
	if (why && any_is_new) {
		print_fact("not checked", "one face under two ids, except in identical files: %s",
			   why);
		print_fact("", "after the import, run: biomatch duplicates %s", gallery);
	}
	if (plan->limit.is_passed)
		print_fact("too large",
			   "purpose %s cannot search more than %" PRIu64
			   " references, until the gallery has enough people to be measured; or "
			   "raise its target_fpir",
			   plan->limit.purpose, plan->limit.references);
}
