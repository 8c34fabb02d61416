#include "reviews.h"

#include "service/core/call.h"

/* A gallery that cannot be read is not reported as missing. */
static bool reviews_has_gallery(void *snapshot, const char *name)
{
	struct gallery_info gallery;

	return snapshot && gallery_find(snapshot, name, &gallery) != BM_ENOGALLERY;
}

int reviews_make(struct gallery_snapshot *snapshot, const struct policy *policy,
		 const struct policy *former, struct policy_review *out)
{
	struct policy_facts facts = {.has_gallery = reviews_has_gallery, .ctx = snapshot};
	struct gallery_info first;
	size_t n = 0;

	facts.has_galleries = snapshot && !gallery_list(snapshot, "", &first, 1, &n) && n;
	return policy_review(policy, former, &facts, out);
}

int service_review_under(struct gallery_store *store, const struct policy *policy,
			 const struct policy *former, struct policy_review *out)
{
	struct gallery_snapshot *snapshot = NULL;
	int error;

	/* A store that fails must not keep an operator from changing the policy. */
	if (store && gallery_snapshot_open(store, &snapshot))
		return policy_review(policy, former, NULL, out);
	error = reviews_make(snapshot, policy, former, out);
	if (snapshot)
		gallery_snapshot_close(snapshot);
	return error;
}

int service_review_policy(struct service *service, const struct policy *next,
			  struct policy_review *out)
{
	struct policy_ref *ref = service_ref_policy(service);
	const int error = service_review_under(service->options.store, next ?: ref->policy,
					       next ? ref->policy : NULL, out);

	policy_unref(ref);
	return error;
}

void service_confirm_policy(struct service *service)
{
	struct policy_ref *ref = service_ref_policy(service);

	atomic_store(&ref->is_confirmed, true);
	policy_unref(ref);
}

bool service_policy_is_confirmed(struct service *service)
{
	struct policy_ref *ref = service_ref_policy(service);
	const bool is_confirmed = atomic_load(&ref->is_confirmed);

	policy_unref(ref);
	return is_confirmed;
}
