#include "loaded.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

const char *policy_operation_name(enum policy_operation operation)
{
	assert(operation < POLICY_OPERATIONS);
	return policy_operation_names[operation];
}

int policy_operation_parse(const char *name, enum policy_operation *out)
{
	for (int i = 0; i < POLICY_OPERATIONS; i++) {
		if (!strcmp(name, policy_operation_names[i])) {
			*out = (enum policy_operation)i;
			return 0;
		}
	}
	return BM_EINVAL;
}

int policy_endpoint_parse(const char *uri, struct policy_endpoint *out)
{
	static const char scheme[] = "biomatch://";
	struct {
		char *to;
		size_t size;
	} parts[] = {
		{out->deployment, sizeof(out->deployment)},
		{out->site, sizeof(out->site)},
		{out->class, sizeof(out->class)},
		{out->number, sizeof(out->number)},
	};
	const char *p = uri + sizeof(scheme) - 1;

	if (strncmp(uri, scheme, sizeof(scheme) - 1))
		return BM_EPEER;
	for (size_t i = 0; i < 4; i++) {
		size_t len = strcspn(p, "/");

		if (policy_check_name(p, len, parts[i].size - 1) || p[len] != (i < 3 ? '/' : '\0'))
			return BM_EPEER;
		memcpy(parts[i].to, p, len);
		parts[i].to[len] = '\0';
		p += len + 1;
	}
	return 0;
}

void policy_close(struct policy *policy)
{
	yaml_tree_close(policy->tree);
	arena_deinit(&policy->arena);
	free(policy);
}

const char *policy_version(const struct policy *policy)
{
	return policy->version;
}

const char *policy_yaml(const struct policy *policy)
{
	return yaml_tree_text(policy->tree);
}

const char *policy_deployment(const struct policy *policy)
{
	return policy->deployment;
}

uint64_t policy_keep_audit_ms(const struct policy *policy)
{
	return policy->keep_audit_ms;
}

bool policy_archives(const struct policy *policy)
{
	return policy->keep_audit_ms && policy->keep_audit_ms != POLICY_FOR_EVER;
}

double policy_search_fmr(double fpir, uint64_t n)
{
	return -expm1(log1p(-fpir) / (double)(n ? n : 1));
}

bool policy_limits_attempts(const struct policy_purpose *purpose, enum policy_operation operation)
{
	const uint64_t limited = purpose->attempts.operations ?: UINT64_MAX;

	return purpose->attempts.limit && limited & UINT64_C(1) << operation;
}

bool policy_has_gallery(const struct policy_purpose *purpose, const char *gallery)
{
	return policy_lists(purpose->galleries, purpose->n_galleries, gallery);
}

const struct policy_purpose *policy_find(const struct policy *policy, const char *name)
{
	for (size_t i = 0; i < policy->n_purposes; i++) {
		if (!strcmp(policy->purposes[i].name, name))
			return &policy->purposes[i];
	}
	return NULL;
}

bool policy_has_operation(const struct policy_purpose *purpose, enum policy_operation operation)
{
	const bool is_part_of_admin = operation == POLICY_EXPORT || operation == POLICY_PROMOTE;

	return purpose->operations & UINT64_C(1) << operation ||
	       (is_part_of_admin && purpose->operations & 1u << POLICY_ADMIN);
}

bool policy_admits(const struct policy *policy, const char *peer_uri)
{
	struct policy_endpoint peer;

	return !policy_endpoint_parse(peer_uri, &peer) &&
	       !strcmp(peer.deployment, policy->deployment);
}

/* Whether an endpoint of the class may do this, in one gallery at least. */
static bool purpose_lets(const struct policy_purpose *purpose, const char *class,
			 enum policy_operation operation)
{
	return policy_has_operation(purpose, operation) &&
	       policy_lists(purpose->classes, purpose->n_classes, class);
}

enum batch_priority policy_priority(const struct policy *policy, const char *peer_uri,
				    enum policy_operation operation)
{
	enum batch_priority priority = BATCH_BULK;
	struct policy_endpoint peer;

	if (policy_endpoint_parse(peer_uri, &peer) || strcmp(peer.deployment, policy->deployment))
		return priority;
	for (size_t i = 0; i < policy->n_purposes; i++) {
		const struct policy_purpose *purpose = &policy->purposes[i];

		if (purpose->priority < priority && purpose_lets(purpose, peer.class, operation))
			priority = purpose->priority;
	}
	return priority;
}

int policy_decide(const struct policy *policy, const char *peer_uri, const char *purpose,
		  enum policy_operation operation, const char *gallery,
		  const struct policy_purpose **out)
{
	const struct policy_purpose *found;
	const struct estate_group *group;
	struct policy_endpoint peer;
	int error = policy_endpoint_parse(peer_uri, &peer);

	assert(operation < POLICY_OPERATIONS);
	if (error)
		return error;
	group = estate_find(policy, &peer);
	if (strcmp(peer.deployment, policy->deployment) || (policy->n_groups && !group))
		return BM_EPEER;
	found = policy_find(policy, purpose);
	if (!found)
		return BM_EPURPOSE;
	if (!policy_has_operation(found, operation) ||
	    !policy_is_for(found, peer.class, group ? group->supplier : "") ||
	    (gallery && !policy_has_gallery(found, gallery)))
		return BM_EDENIED;
	*out = found;
	return 0;
}

static const struct estate_group *policy_find_group(const struct policy *policy,
						    const char *peer_uri)
{
	struct policy_endpoint peer;

	return policy_endpoint_parse(peer_uri, &peer) ? NULL : estate_find(policy, &peer);
}

struct face_region policy_region(const struct policy *policy, const char *peer_uri)
{
	const struct estate_group *group = policy_find_group(policy, peer_uri);

	return group ? group->region : (struct face_region){0};
}

const char *policy_supplier(const struct policy *policy, const char *peer_uri)
{
	const struct estate_group *group = policy_find_group(policy, peer_uri);

	return group ? group->supplier : "";
}

const struct policy_purpose *policy_purposes(const struct policy *policy, size_t *n)
{
	*n = policy->n_purposes;
	return policy->purposes;
}

bool policy_lets(const struct policy *policy, const char *peer_uri, enum policy_operation operation)
{
	const struct policy_purpose *found;

	for (size_t i = 0; i < policy->n_purposes; i++) {
		if (!policy_decide(policy, peer_uri, policy->purposes[i].name, operation, NULL,
				   &found))
			return true;
	}
	return false;
}
