#include "all_nodes.h"

#include <stdio.h>
#include <sys/param.h>

#include "rate_store.h"
#include "service/replication/notices/roster.h"

/* A traveller is counted up to five minutes after the last try, in the month of that try. */
#define ALL_NODES_LATE_MS 600000

static int all_nodes_order_rates(const void *one, const void *other)
{
	const Biomatch__V1__ErrorCounts *a = *(void *const *)one, *b = *(void *const *)other;
	const char *pairs[][2] = {{a->site, b->site},
				  {a->endpoint_class, b->endpoint_class},
				  {a->supplier, b->supplier},
				  {a->attribute, b->attribute},
				  {a->group, b->group},
				  {a->model, b->model},
				  {a->calibration_id, b->calibration_id},
				  {a->staged_model, b->staged_model}};
	int order = 0;

	for (size_t i = 0; !order && i < sizeof(pairs) / sizeof(pairs[0]); i++)
		order = strcmp(pairs[i][0], pairs[i][1]);
	return order;
}

static int all_nodes_order_travellers(const void *one, const void *other)
{
	const Biomatch__V1__TravellerCount *a = *(void *const *)one, *b = *(void *const *)other;

	return strcmp(a->site, b->site) ?: strcmp(a->endpoint_class, b->endpoint_class) ?: strcmp(a->result, b->result);
}

/* The sum of two messages is a new one, because the writer may run twice. */
struct all_nodes_list {
	int (*order)(const void *one, const void *other);
	int (*add)(struct arena *arena, const void *more, void *sum);
	size_t size;
};

static int all_nodes_add_rates(struct arena *arena, const void *more, void *sum)
{
	struct rates_cell cell;

	return rate_store_unpack(more, &cell) ?: rate_store_sum(arena, &cell, sum);
}

static int all_nodes_add_travellers(struct arena *arena, const void *more, void *sum)
{
	(void)arena;
	((Biomatch__V1__TravellerCount *)sum)->travellers +=
		((const Biomatch__V1__TravellerCount *)more)->travellers;
	return 0;
}

static int all_nodes_fold(struct arena *arena, const struct all_nodes_list *type, void **list,
			  size_t *n)
{
	size_t kept = 0;
	int error = 0;

	qsort(list, *n, sizeof(*list), type->order);
	for (size_t i = 0; i < *n && !error; i++) {
		void *sum;

		if (!kept || type->order(&list[kept - 1], &list[i])) {
			list[kept++] = list[i];
			continue;
		}
		sum = arena_alloc(arena, type->size);
		if (!sum)
			return BM_ENOMEM;
		list[kept - 1] = memcpy(sum, list[kept - 1], type->size);
		error = type->add(arena, list[i], sum);
	}
	*n = kept;
	return error;
}

static void *all_nodes_join(struct arena *arena, const void *list, size_t *n, const void *more,
			    size_t n_more)
{
	void **both = arena_alloc(arena, (*n + n_more + 1) * sizeof(*both));

	if (both && *n)
		memcpy(both, list, *n * sizeof(*both));
	if (both && n_more)
		memcpy(both + *n, more, n_more * sizeof(*both));
	*n += n_more;
	return both;
}

static int all_nodes_merge(struct arena *arena, const Biomatch__V1__GetErrorRatesResponse *more,
			   Biomatch__V1__GetErrorRatesResponse *sum)
{
	static const struct all_nodes_list rates = {all_nodes_order_rates, all_nodes_add_rates,
						    sizeof(**sum->counts)};
	static const struct all_nodes_list travellers = {
		all_nodes_order_travellers, all_nodes_add_travellers, sizeof(**sum->travellers)};

	sum->counts =
		all_nodes_join(arena, sum->counts, &sum->n_counts, more->counts, more->n_counts);
	sum->travellers = all_nodes_join(arena, sum->travellers, &sum->n_travellers,
					 more->travellers, more->n_travellers);
	if (!sum->counts || !sum->travellers)
		return BM_ENOMEM;
	return all_nodes_fold(arena, &rates, (void **)sum->counts, &sum->n_counts)
		       ?: all_nodes_fold(arena, &travellers, (void **)sum->travellers,
					 &sum->n_travellers);
}

static int all_nodes_take_page(struct service_call *call, const struct sharedlog_notices *notices,
			       struct arena *arena, struct all_nodes *all)
{
	Biomatch__V1__ErrorCounts *rates[SHAREDLOG_NOTICES_PAGE];
	Biomatch__V1__TravellerCount *travellers[SHAREDLOG_NOTICES_PAGE];
	Biomatch__V1__GetErrorRatesResponse page = {.counts = rates, .travellers = travellers};

	for (size_t i = 0; i < notices->n; i++) {
		struct ledger_record record;
		const int error =
			ledger_read(call->service->ledger, arena, notices->page[i].value, &record);

		if (error == BM_ENOMEM)
			return error;
		if (error)
			all->coverage.has_lost = true;
		else if (record.rates)
			rates[page.n_counts++] = record.rates;
		else
			travellers[page.n_travellers++] = record.travellers;
	}
	return all_nodes_merge(arena, &page, &all->others);
}

/* If the counts come from the node's store, only its notice of a loss is read. */
static int all_nodes_fetch(struct service_call *call, const char *node, bool only_loss,
			   struct arena *arena, struct all_nodes *all)
{
	char prefix[32];
	struct sharedlog_notices notices = {.node = node, .prefix = prefix};
	int error;

	snprintf(prefix, sizeof(prefix), LEDGER_PREFIX "%s/%s", call_text(call, "month"),
		 only_loss ? LEDGER_LOST : "");
	do
		error = sharedlog_next_notices(call->service->options.cluster.log,
					       roster_deadline(call), arena, &notices)
				?: all_nodes_take_page(call, &notices, arena, all);
	while (!error && notices.n == SHAREDLOG_NOTICES_PAGE);
	return error;
}

static bool all_nodes_leaves_out(const struct service_call *call, const char *node)
{
	const Biomatch__V1__GetErrorRatesRequest *request = CALL_REQUEST(call, GetErrorRates);

	for (size_t i = 0; i < request->n_without_nodes; i++) {
		if (!strcmp(request->without_nodes[i], node))
			return true;
	}
	return false;
}

static bool all_nodes_is_behind(const struct service_call *call, const struct roster_node *node,
				int64_t now_us)
{
	const int64_t end_ms = ledger_month_ms(call_text(call, "month"), 1) + ALL_NODES_LATE_MS;

	if (node->is_own)
		return !ledger_is_restored(call->service->ledger);
	return node->state.counted_us < MIN(now_us, end_ms * 1000) &&
	       !all_nodes_leaves_out(call, node->name);
}

static bool all_nodes_is_awaited(const void *call, const struct roster_node *node, int64_t now_us)
{
	return all_nodes_is_behind(call, node, now_us) && (node->is_own || roster_fresh_ms(node));
}

static void all_nodes_miss(struct coverage *coverage, const char *node)
{
	if (coverage->n_missing < SHAREDLOG_MAX_NODES)
		coverage->missing[coverage->n_missing++] = node;
}

static int all_nodes_gather(struct service_call *call, const struct roster *roster,
			    struct arena *arena, struct all_nodes *all)
{
	const int64_t begin_us = ledger_month_ms(call_text(call, "month"), 0) * 1000;
	int error;

	all->others.nodes = arena_alloc(arena, (roster->n + 1) * sizeof(char *));
	error = all->others.nodes ? all_nodes_fetch(call, "", false, arena, all) : BM_ENOMEM;
	for (size_t i = 0; i < roster->n && !error; i++) {
		const struct roster_node *node = &roster->nodes[i];
		const bool is_behind = all_nodes_is_behind(call, node, roster->now_us);
		const bool is_direct = node->is_own || all_nodes_leaves_out(call, node->name);

		if (is_behind && !node->is_retired)
			all_nodes_miss(&all->coverage, node->name);
		else if (!is_direct)
			all->others.nodes[all->others.n_nodes++] = (char *)(uintptr_t)node->name;
		if (is_behind && node->is_retired && !node->has_stopped &&
		    node->seen_us >= begin_us)
			all->coverage.has_lost = true;
		error = all_nodes_fetch(call, node->name, is_direct, arena, all);
	}
	return error;
}

/* Without PostgreSQL, the names are those that it has last listed. */
static int all_nodes_miss_all(struct service_call *call, struct all_nodes *all)
{
	struct sharedlog_node *nodes = call_alloc(call, SHAREDLOG_MAX_NODES * sizeof(*nodes));
	const size_t n = nodes ? writer_nodes(call->service->options.writer, nodes) : 0;

	*all = (struct all_nodes){.coverage.has_unknown = true};
	for (size_t i = 0; i < n; i++) {
		if (!nodes[i].is_own && !all_nodes_leaves_out(call, nodes[i].name))
			all_nodes_miss(&all->coverage, nodes[i].name);
	}
	return nodes ? 0 : BM_ENOMEM;
}

int all_nodes_read(struct service_call *call, struct all_nodes *out)
{
	const Biomatch__V1__GetErrorRatesResponse *sum = NULL;
	struct arena arena = {0}; /* only the sum has to fit into the call's memory */
	struct roster roster;
	int error = roster_is_joined(call->service)
			    ? roster_await(call, all_nodes_is_awaited, call, &roster)
			    : BM_ELOG;

	*out = (struct all_nodes){.others = BIOMATCH__V1__GET_ERROR_RATES_RESPONSE__INIT};
	if (!error)
		error = all_nodes_gather(call, &roster, &arena, out);
	if (!error)
		sum = wire_copy(&out->others.base, &call->arena);
	arena_deinit(&arena);
	if (!sum)
		return error == BM_ELOG ? all_nodes_miss_all(call, out) : error ?: BM_ENOMEM;
	out->others = *sum;
	return 0;
}

int all_nodes_add(struct service_call *call, const struct all_nodes *all,
		  Biomatch__V1__GetErrorRatesResponse *out)
{
	const int error = all_nodes_merge(&call->arena, &all->others, out);

	if (error)
		return error;
	for (size_t i = 0; i < out->n_counts; i++)
		out->counts[i]->node = (char *)(uintptr_t) "";
	out->n_nodes = 1;
	out->nodes = all_nodes_join(&call->arena, &out->node, &out->n_nodes, all->others.nodes,
				    all->others.n_nodes);
	return out->nodes ? 0 : BM_ENOMEM;
}

/* Adds a message to the one of its kind, or else to the list, which has room for it. */
static int all_nodes_join_kind(struct arena *arena, Biomatch__V1__ErrorCounts *more,
			       Biomatch__V1__GetErrorRatesResponse *out)
{
	for (size_t i = 0; i < out->n_counts; i++) {
		if (!all_nodes_order_rates(&more, &out->counts[i]))
			return all_nodes_add_rates(arena, more, out->counts[i]);
	}
	out->counts[out->n_counts++] = more;
	return 0;
}

int all_nodes_join_series(struct service_call *call, Biomatch__V1__GetErrorRatesResponse *out)
{
	Biomatch__V1__ErrorCounts *const *parts = out->counts;
	const size_t n = out->n_counts;
	int error = 0;

	out->counts = call_alloc(call, (n + 1) * sizeof(*out->counts));
	if (!out->counts)
		return BM_ENOMEM;
	out->series = out->n_counts = 0;
	for (size_t i = 0; i < n; i++) {
		if (!parts[i]->series)
			out->counts[out->n_counts++] = parts[i];
	}
	for (size_t i = 0; i < n && !error; i++) {
		if (parts[i]->series)
			error = all_nodes_join_kind(&call->arena, parts[i], out);
		parts[i]->series = 0;
	}
	for (size_t i = 0; i < out->n_travellers; i++)
		out->travellers[i]->series = 0;
	return error;
}
