#include "base/clock.h"
#include "ops.h"
#include "service/peer_state.h"
#include "store/gallery/models.h"
#include "store/writer/backlog.h"

static bool ready_admits_nobody(const struct ops *ops)
{
	const int64_t now_ms = clock_latest_ms();
	struct net_stat net;

	net_server_stat(ops->net, &net);
	return now_ms >= net.certificate_ends_ms || now_ms >= net.client_cas_end_ms;
}

size_t ops_not_ready(const struct ops *ops, const char *reasons[OPS_REASONS])
{
	struct ops_part parts[OPS_PARTS];
	int full = db_has_room(ops->db), stale = writer_may_read(ops->writer);
	struct service_stat service;
	struct gallery_info unfit;
	size_t n = 0;

	service_stat(ops->service, &service);
	ops_look(ops, parts);
	if (service.draining)
		reasons[n++] = bm_error_reason(BM_EDRAIN);
	if (ready_admits_nobody(ops))
		reasons[n++] = OPS_CERTIFICATE_EXPIRED;
	if (atomic_load(&ops->server_key_fails))
		reasons[n++] = bm_error_reason(BM_ETOKEN);
	if (!service.faces_work)
		reasons[n++] = bm_error_reason(BM_ENOWORKER);
	if (!service.writes_work)
		reasons[n++] =
			bm_error_reason(full && !db_is_read_only(ops->db) ? full : BM_EREADONLY);
	if (!models_find_unfit(ops->store, &unfit))
		reasons[n++] = bm_error_reason(BM_EMODEL);
	/* STANDBY_STALE, SUPERSEDED, STORE_WENT_BACK, LOG_STALE or LOG_DIVERGED. */
	if (stale)
		reasons[n++] = bm_error_reason(stale);
	else if (backlog_leaves_calls_to_others(ops->writer))
		reasons[n++] = bm_error_reason(BM_ELOGSTALE);
	for (size_t i = 0; i < OPS_PARTS; i++) {
		if (ops_part_hangs(&parts[i]))
			reasons[n++] = parts[i].reason;
	}
	return n;
}

bool ops_is_ready(const struct ops *ops)
{
	const char *reasons[OPS_REASONS];

	return !ops_not_ready(ops, reasons);
}

json_t *ops_ready_json(const struct ops *ops, const char *const *reasons, size_t n)
{
	const struct peer_state peer = service_peer_state(ops->service);
	json_t *list = json_array();

	for (size_t i = 0; i < n; i++)
		list = json_page_add(list, json_string(reasons[i]));
	return json_pack("{s:b,s:o,s:s*}", "ready", !n, "reasons", list, "history",
			 *peer.history ? peer.history : NULL);
}
