/* What the live page shows of other nodes. */
#include "base/memstream.h"
#include "notices.h"
#include "service/cluster.h"
#include "watch/metrics/metrics.h"

static int figures_make(struct service *service, struct arena *arena, struct bytes *out)
{
	static const enum metrics_id families[] = {METRICS_ESTATE_CALLS, METRICS_ESTATE_CONNECTIONS,
						   METRICS_ESTATE_LAST_CALL};
	char *text = NULL;
	FILE *stream = memstream_open(&text, &out->len);

	if (!stream)
		return BM_ENOMEM;
	for (size_t i = 0; i < sizeof(families) / sizeof(families[0]); i++)
		metrics_write_one(service->options.metrics, families[i], stream);
	out->data = fclose(stream) ? NULL : (uint8_t *)arena_strndup(arena, text, out->len);
	free(text);
	return out->data ? 0 : BM_ENOMEM;
}

const struct notices_topic figures_topic = {.name = "figures", .make = figures_make};

/* The counts of a silent node stay, and its connections do not. */
static void figures_write(const struct roster_node *node, size_t number, FILE *out)
{
	const struct bytes text = node->topics[ROSTER_FIGURES];
	const char *at = (const char *)text.data, *const stop = at + text.len, *end;
	static const char level[] = "biomatch_estate_connections{";

	for (; (end = memchr(at, '\n', (size_t)(stop - at))); at = end + 1) {
		const char *brace = memrchr(at, '}', (size_t)(end - at));

		if (*at == '#' || !brace)
			continue;
		fprintf(out, "%.*s,peer=\"%zu\"", (int)(brace - at), at, number);
		if (!strncmp(at, level, strlen(level)) && !roster_fresh_ms(node))
			fputs("} 0\n", out);
		else
			fprintf(out, "%.*s\n", (int)(end - brace), brace);
	}
}

void service_write_other_figures(struct service *service, FILE *out)
{
	const struct roster *roster;

	if (!service->notices)
		return;
	roster = notices_lock(service);
	for (size_t i = 0; i < roster->n; i++) {
		if (roster->nodes[i].topics[ROSTER_FIGURES].len)
			figures_write(&roster->nodes[i], i, out);
	}
	notices_unlock(service);
}

struct service_node service_node(struct service *service, const char *name)
{
	struct service_node out = {0};
	const struct roster_node *node;
	struct roster_state own;

	if (!service->notices || !strcmp(name, service->options.cluster.node))
		return (struct service_node){.reports = true};
	roster_describe(service, &own);
	node = roster_find(notices_lock(service), name);
	if (node && roster_fresh_ms(node))
		out = (struct service_node){true, node->state.policy != own.policy,
					    node->state.packs != own.packs};
	notices_unlock(service);
	return out;
}
