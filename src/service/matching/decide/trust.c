/* The trust in passports, which a reload replaces while calls use it. */
#include "passport/passive.h"
#include "service/core/call.h"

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
