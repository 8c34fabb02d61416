#include "lost.h"

#include "face/pack/losses.h"

int lost_list(struct service_call *call, size_t *n, char ***texts)
{
	const struct pack *staged = call->service->options.staged;
	struct pack_losses *losses = call_alloc(call, sizeof(*losses));

	*n = 0;
	*texts = call_alloc(call, PACK_MAX_LOSSES * sizeof(**texts));
	if (!losses || !*texts)
		return BM_ENOMEM;
	pack_find_losses(call->pack, staged ?: call->pack, losses);
	for (; *n < losses->n; ++*n)
		(*texts)[*n] = losses->texts[*n];
	return 0;
}
