/* The trust in passports, which a reload replaces while calls use it. */
#include "base/clock.h"
#include "document.h"
#include "passport/passive.h"
#include "service/core/call.h"
#include "watch/metrics/scrape.h"

void service_set_trust(struct service *service, struct passive_trust *trust)
{
	struct passive_trust *old;

	pthread_mutex_lock(&service->lock);
	old = service->trust;
	service->trust = trust;
	pthread_mutex_unlock(&service->lock);
	passive_close(old);
}

struct passive_trust *service_trust(struct service *service)
{
	struct passive_trust *trust;

	pthread_mutex_lock(&service->lock);
	trust = passive_ref(service->trust);
	pthread_mutex_unlock(&service->lock);
	return trust;
}

/* When trust in passports ends: by country, and where the next state loses its last CSCA. */
void trust_write_metrics(struct service *service, struct scrape *out)
{
	struct passive_trust *trust = service_trust(service);
	const struct passive_end *ends = NULL;
	const size_t n = trust ? passive_ends(trust, &ends) : 0;
	const int64_t now_s = clock_wall_ms() / 1000;
	int64_t first_s = 0;

	for (size_t i = 0; i < n; i++) {
		if (ends[i].csca_s)
			metric_csca_end_seconds(out, ends[i].country, (double)ends[i].csca_s);
		if (ends[i].csca_s > now_s && (!first_s || ends[i].csca_s < first_s))
			first_s = ends[i].csca_s;
		if (ends[i].list_s)
			metric_csca_list_end_seconds(out, ends[i].country, (double)ends[i].list_s);
	}
	if (first_s)
		metric_csca_first_end_seconds(out, (double)first_s);
	passive_close(trust);
}
