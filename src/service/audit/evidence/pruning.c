#include "pruning.h"

#include <inttypes.h>

#include "service/core/items.h"

/* Entries that one step deletes. Decisions wait for a millisecond or two. */
#define PRUNING_AT_ONCE 250

struct pruning_item {
	uint8_t sequence[8], hash[AUDIT_HASH_LEN];
};

static const char *pruning_name(const char *node, char out[ITEM_NAME_LEN])
{
	snprintf(out, ITEM_NAME_LEN, "audit-pruned/%016" PRIx64,
		 bytes_checksum(node, strlen(node)));
	return out;
}

int pruning_order(const struct service *service, struct db_txn *txn, const char *node,
		  const struct audit_receipt *checkpoint)
{
	struct pruning_item item;
	char name[ITEM_NAME_LEN];

	bytes_put_be64(item.sequence, checkpoint->sequence);
	memcpy(item.hash, checkpoint->hash, sizeof(item.hash));
	return items_put(service, txn, pruning_name(node, name), NULL, 0,
			 (struct bytes){(const uint8_t *)&item, sizeof(item)});
}

/* A damaged order prunes nothing. The store reports the damage. */
static struct audit_receipt pruning_read(const struct service *service, struct db_txn *txn,
					 const char *node)
{
	struct audit_receipt order = {0};
	char name[ITEM_NAME_LEN];
	struct arena arena = {0};
	struct bytes value;

	if (!pruning_is_suspended(txn) &&
	    !gallery_item(service->options.store, txn, pruning_name(node, name), &arena, &value) &&
	    value.len == sizeof(struct pruning_item)) {
		const struct pruning_item *item = (const void *)value.data;

		order.sequence = bytes_get_be64(item->sequence);
		memcpy(order.hash, item->hash, sizeof(order.hash));
	}
	arena_deinit(&arena);
	return order;
}

int pruning_find_order(const struct service *service, const char *node, struct audit_receipt *out)
{
	struct db_txn txn;
	const int error = db_begin_read(service->options.db, &txn);

	if (error)
		return error;
	*out = pruning_read(service, &txn, node);
	db_abort(&txn);
	return 0;
}

static uint64_t pruning_count_backlog(void *ctx, struct db_txn *txn)
{
	const struct service *service = ctx;
	const struct audit_receipt order =
		pruning_read(service, txn, service->options.cluster.node);
	uint64_t first;

	return audit_first(txn, &first) || audit_find_checkpoint(txn, &order)
		       ? 0
		       : order.sequence - first;
}

/* An administrator may have pruned further since the job became due. */
static int pruning_step(struct job_step *step)
{
	const struct service *service = step->ctx;
	const struct audit_receipt order =
		pruning_read(service, step->txn, service->options.cluster.node);
	uint64_t pruned, left = 0;
	const int error = audit_prune(step->txn, &order, PRUNING_AT_ONCE, &pruned, &left);

	step->more = left > 0;
	return error == BM_EINVAL ? 0 : error;
}

const struct job pruning_job = {
	.name = "audit_pruning",
	.place = JOB_WRITE,
	.backlog = pruning_count_backlog,
	.step = pruning_step,
};
