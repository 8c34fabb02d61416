#include "thresholds.h"

#include "policy/cameras.h"

#define THRESHOLDS_OF_GROUPS "liveness/%s/"

struct thresholds thresholds_of_call(struct service_call *call)
{
	return (struct thresholds){.service = call->service,
				   .policy = call->policy->policy,
				   .pack = call->pack,
				   .arena = &call->arena};
}

int thresholds_end_name(const char *text, char name[ITEM_NAME_LEN])
{
	const size_t len = strlen(name);
	uint8_t hash[AUDIT_HASH_LEN];
	const int error = len + 2 * (size_t)ITEM_KEY_BYTES < ITEM_NAME_LEN
				  ? audit_hash(bytes_of_text(text), hash)
				  : BM_EINVAL;

	if (!error)
		bytes_to_hex(hash, ITEM_KEY_BYTES, name + len);
	return error;
}

static int thresholds_name_endpoint(const char *networks, const char *endpoint,
				    char out[ITEM_NAME_LEN])
{
	snprintf(out, ITEM_NAME_LEN, THRESHOLDS_OF_ENDPOINTS, networks);
	return thresholds_end_name(endpoint, out);
}

static int thresholds_name_group(const char *networks, const char *purpose, const char *cameras,
				 char out[ITEM_NAME_LEN])
{
	char both[2 * POLICY_CAMERAS_LEN];

	snprintf(out, ITEM_NAME_LEN, THRESHOLDS_OF_GROUPS, networks);
	snprintf(both, sizeof(both), "%s %s", purpose, cameras);
	return thresholds_end_name(both, out);
}

static int thresholds_get(const struct thresholds *from, struct db_txn *txn, const char *name,
			  const Biomatch__V1__CameraGroup **out)
{
	ProtobufCMessage *stored;
	const int error = items_get(from->service, txn, name,
				    &biomatch__v1__camera_group__descriptor, from->arena, &stored);

	*out = error ? NULL : (const void *)stored;
	return error;
}

int thresholds_read(const struct thresholds *from, struct db_txn *txn, const char *endpoint,
		    const Biomatch__V1__CameraGroup **out)
{
	char name[ITEM_NAME_LEN];

	*out = NULL;
	return thresholds_name_endpoint(from->pack->liveness_id, endpoint, name)
		       ?: thresholds_get(from, txn, name, out);
}

static int thresholds_load_group(struct thresholds *from, struct db_txn *txn, const char *name)
{
	struct group_threshold *group = arena_alloc(from->arena, sizeof(*group));
	const int error = group ? thresholds_get(from, txn, name, &group->stored) : BM_ENOMEM;

	if (!error && group->stored && group->stored->accepted) {
		group->next = from->groups;
		from->groups = group;
	}
	return error == BM_ECORRUPT ? txn->error : error;
}

int thresholds_load_groups(struct thresholds *from, struct db_txn *txn)
{
	char prefix[ITEM_NAME_LEN], name[ITEM_NAME_LEN];
	int error = 0;

	snprintf(prefix, sizeof(prefix), THRESHOLDS_OF_GROUPS, from->pack->liveness_id);
	strcpy(name, prefix);
	while (!error && items_next(txn, prefix, name))
		error = thresholds_load_group(from, txn, name);
	return error ?: txn->error;
}

/*
 * Returns whether these cameras may be a stored group under a new name. The group's item has only
 * the number of its endpoints, so the group must have left the estate, or have shrunk by the number
 * of these cameras.
 */
static bool thresholds_was_renamed(const struct policy *policy,
				   const Biomatch__V1__CameraGroup *group, const char *cameras)
{
	unsigned left;

	if (!policy_are_neighbours(group->cameras, cameras))
		return false;
	left = policy_count_cameras(policy, group->cameras);
	return !left || !group->endpoints ||
	       left + policy_count_cameras(policy, cameras) <= group->endpoints;
}

/* Returns how well a group fits: by its name, then its kind of camera, then its purpose. */
static int thresholds_rank(const struct policy *policy, const Biomatch__V1__CameraGroup *group,
			   const char *purpose, const char *cameras)
{
	const int by_purpose = strcmp(group->purpose, purpose) == 0;

	if (!strcmp(group->cameras, cameras))
		return 5 + by_purpose;
	if (!thresholds_was_renamed(policy, group, cameras))
		return 0;
	return (!strcmp(strchrnul(group->cameras, ':'), strchrnul(cameras, ':')) ? 3 : 1) +
	       by_purpose;
}

/* If several groups fit equally well, the strictest threshold applies. */
const Biomatch__V1__CameraGroup *thresholds_inherit(const struct thresholds *from,
						    const char *purpose, const char *cameras)
{
	const Biomatch__V1__CameraGroup *best = NULL;
	int best_rank = 0;

	for (const struct group_threshold *at = from->groups; at; at = at->next) {
		const int rank = thresholds_rank(from->policy, at->stored, purpose, cameras);

		if (rank > best_rank ||
		    (best && rank == best_rank &&
		     at->stored->accepted->threshold > best->accepted->threshold)) {
			best = at->stored;
			best_rank = rank;
		}
	}
	return best;
}

/* The cameras' own group is read first, so that its damage fails the call and admits nobody. */
static int thresholds_find_group(struct thresholds *from, struct db_txn *txn, const char *purpose,
				 const char *cameras, const Biomatch__V1__CameraGroup **out)
{
	char name[ITEM_NAME_LEN];
	int error = thresholds_name_group(from->pack->liveness_id, purpose, cameras, name);

	if (!error)
		error = thresholds_get(from, txn, name, out);
	if (error || *out)
		return error;
	error = thresholds_load_groups(from, txn);
	*out = thresholds_inherit(from, purpose, cameras);
	return error;
}

/* Each call reads the store, so every node uses a threshold as soon as it has that change. */
int thresholds_find(struct service_call *call, const char *cameras, float *threshold)
{
	struct thresholds from = thresholds_of_call(call);
	const Biomatch__V1__CameraGroup *stored;
	char endpoint[POLICY_ENDPOINT_LEN];
	struct db_txn txn;
	int error = policy_endpoint_name(call->client.uri, endpoint);

	if (!error)
		error = db_begin_read(call->service->options.db, &txn);
	if (error)
		return error;
	error = thresholds_read(&from, &txn, endpoint, &stored);
	if (!error && !stored)
		error = thresholds_find_group(&from, &txn, call->purpose->name, cameras, &stored);
	db_abort(&txn);
	if (!error && stored && stored->accepted)
		*threshold = stored->accepted->threshold;
	return error;
}

static int thresholds_store(const struct service *service, struct db_txn *txn, const char *networks,
			    const Biomatch__V1__CameraGroup *item)
{
	char name[ITEM_NAME_LEN];
	const int error = *item->endpoint ? thresholds_name_endpoint(networks, item->endpoint, name)
					  : thresholds_name_group(networks, item->purpose,
								  item->cameras, name);

	if (error)
		return error;
	if (!item->accepted && !*item->endpoint)
		return items_remove(service, txn, name);
	return items_put_message(service, txn, name, NULL, 0, &item->base);
}

int thresholds_apply(const struct service *service, struct db_txn *txn,
		     const Biomatch__V1__AuditEntry *entry, Biomatch__V1__MeasuredShare *referred)
{
	Biomatch__V1__LearntThreshold accepted = BIOMATCH__V1__LEARNT_THRESHOLD__INIT;
	Biomatch__V1__CameraGroup item = BIOMATCH__V1__CAMERA_GROUP__INIT;

	if (!entry->liveness || entry->n_reasons < 2)
		return BM_EINVAL;
	accepted.threshold = entry->liveness->threshold;
	accepted.median = entry->liveness->score;
	accepted.referred = referred;
	item.purpose = entry->purpose;
	item.cameras = entry->reasons[1];
	item.endpoints = 1;
	if (entry->n_reasons > 2)
		item.endpoint = entry->reasons[2];
	if (!strcmp(entry->reasons[0], "accepted"))
		item.accepted = &accepted;
	return thresholds_store(service, txn, entry->liveness->networks, &item);
}
