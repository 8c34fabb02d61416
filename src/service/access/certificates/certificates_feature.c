/*
 * The machines' certificates in the store: the CA learns which are in use, and every node hands out
 * their renewals.
 *
 * Page: docs/operate.md
 * Tests: e2e/cert_renew_test
 */
#include <stdlib.h>

#include "base/certs.h"
#include "base/log.h"
#include "machines.h"
#include "policy/members.h"
#include "service/core/feature.h"

extern const struct rpc fetch_certificate_rpc, offer_certificates_rpc;
extern const struct job offer_certificates_job;

static const struct rpc *const rpcs[] = {&fetch_certificate_rpc, &offer_certificates_rpc, NULL};

void service_note_certificate(struct service *service, const X509 *certificate, const char *uri,
			      bool began)
{
	if (machines_note_use(service->certificates, certificate, uri, began ? 1 : -1))
		log_warning("certificate_not_noted", "reason=%s", bm_error_reason(BM_ENOMEM));
}

bool service_lists_endpoint(struct service *service, const struct policy *next, const char *uri)
{
	struct policy_ref *ref = service_ref_policy(service);
	const struct policy *policy = next ?: ref->policy;
	struct policy_member member;
	const bool is_listed =
		!policy_why_unlisted(policy, uri) || policy_find_member(policy, uri, &member);

	policy_unref(ref);
	return is_listed;
}

bool service_certificate_was_fetched(struct service *service)
{
	return atomic_exchange(&service->certificates->was_fetched, false);
}

static int certificates_open(struct service *service)
{
	struct certificates *all = service->certificates = calloc(1, sizeof(*all));

	if (!all)
		return BM_ENOMEM;
	pthread_mutex_init(&all->lock, NULL);
	pthread_mutex_init(&all->reading, NULL);
	machines_read_files(service);
	return 0;
}

static void certificates_tick(struct service *service)
{
	machines_read_files(service);
	/* After a failure, a later tick tries again. */
	(void)!machines_review(service);
}

static void certificates_close(struct service *service)
{
	struct certificates *all = service->certificates;

	if (!all)
		return;
	machines_forget(all);
	certs_free(all->cas);
	X509_free(all->own);
	free(all->authorities);
	pthread_mutex_destroy(&all->reading);
	pthread_mutex_destroy(&all->lock);
	free(all);
}

const struct feature certificates_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&machines_job, &offer_certificates_job),
	.open = certificates_open,
	.tick = certificates_tick,
	.close = certificates_close,
};
