#include "coverage.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/memstream.h"
#include "feature.h"

/* A later epoch shows that another daemon has led, even if it is gone. */
int coverage_add_pair(const struct service *service, struct db_txn *txn, struct coverage *coverage)
{
	struct changes_place head;
	const int error = changes_head(txn, &head);

	if (!error && (head.epoch > 1 || FEATURES_ASK(service, has_peer, service)))
		coverage->has_unknown = true;
	return error;
}

/* Each sentence begins with a space. */
static void coverage_write(const struct service *service, const struct coverage *coverage,
			   FILE *text)
{
	for (size_t i = 0; i < coverage->n_missing; i++)
		fprintf(text, "%s %s", i ? "," : " The latest calls may be missing from",
			coverage->missing[i]);
	if (coverage->n_missing)
		fputs(". Ask again later, or retire a node that is lost.", text);
	if (coverage->has_unknown)
		fputs(service->options.cluster.log
			      ? " Calls that other daemons have answered may be missing."
			      : " Calls that the other daemon of the pair has answered are "
				"missing.",
		      text);
	if (coverage->has_lost)
		fputs(" Some records are damaged, or may have been lost with a disk.", text);
	if (coverage->lacks_ids)
		fputs(" Calls under some of the person's other ids may be missing.", text);
	if (coverage->until_ms)
		fputs(" Other nodes' decisions of the last seconds may be missing.", text);
}

static char *coverage_text(struct service_call *call, const struct coverage *coverage)
{
	char *words = NULL, *copy = NULL;
	size_t len = 0;
	FILE *text = memstream_open(&words, &len);

	if (!text)
		return NULL;
	coverage_write(call->service, coverage, text);
	if (!fclose(text) && len)
		copy = arena_strndup(&call->arena, words + 1, len - 1);
	free(words);
	return copy;
}

int coverage_to_wire(struct service_call *call, const struct coverage *coverage,
		     Biomatch__V1__Coverage **out)
{
	const bool incomplete = coverage->n_missing || coverage->has_unknown ||
				coverage->has_lost || coverage->lacks_ids;
	Biomatch__V1__Coverage *wire;

	*out = NULL;
	if (!incomplete && !coverage->until_ms)
		return 0;
	wire = call_message(call, &biomatch__v1__coverage__descriptor);
	if (!wire)
		return BM_ENOMEM;
	wire->incomplete = incomplete;
	wire->unknown_daemons = coverage->has_unknown;
	wire->records_lost = coverage->has_lost;
	wire->complete_until_ms = coverage->until_ms;
	wire->text = coverage_text(call, coverage);
	wire->missing_nodes = call_alloc(call, sizeof(coverage->missing));
	if (!wire->text || !wire->missing_nodes)
		return BM_ENOMEM;
	for (; wire->n_missing_nodes < coverage->n_missing; wire->n_missing_nodes++) {
		const char *name = coverage->missing[wire->n_missing_nodes];
		char *copy = arena_strndup(&call->arena, name, strlen(name));

		if (!copy)
			return BM_ENOMEM;
		wire->missing_nodes[wire->n_missing_nodes] = copy;
	}
	*out = wire;
	return 0;
}
