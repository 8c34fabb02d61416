/* What a store remembers of the other daemon of its pair. */
#include "record.h"

static struct bytes standing_key(void)
{
	return bytes_of_text("standing");
}

struct changes_standing changes_standing(struct db_txn *txn)
{
	struct standing_record record = {0};
	struct bytes value;

	if (!db_get(txn, DB_META, standing_key(), &value))
		return (struct changes_standing){0};
	if (value.len != sizeof(record) || db_record_check(value, sizeof(record)))
		txn->error = BM_ECORRUPT;
	else
		memcpy(&record, value.data, sizeof(record));
	return (struct changes_standing){.in_step_ms = record.in_step_ms,
					 .promoted_ms = record.promoted_ms,
					 .refusal = (enum changes_refusal)record.refusal,
					 .was_followed = record.was_followed};
}

void changes_set_standing(struct db_txn *txn, const struct changes_standing *standing)
{
	struct standing_record record = {.in_step_ms = standing->in_step_ms,
					 .promoted_ms = standing->promoted_ms,
					 .refusal = standing->refusal,
					 .was_followed = standing->was_followed};

	db_put_record(txn, DB_META, standing_key(), &record, sizeof(record));
}

void changes_forget_standing(struct db_txn *txn)
{
	db_delete(txn, DB_META, standing_key());
}
