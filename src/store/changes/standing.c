/* What a store remembers of the other daemon of its pair, or of its shared log. */
#include "record.h"
#include "store/db/damage.h"

/* It is stored apart from the standing, whose length earlier versions check. */
struct origin_record {
	uint64_t sum;
	uint64_t followed, promoter;
	uint64_t doubt; /* enum changes_doubt */
};

static struct bytes standing_origin_key(void)
{
	return bytes_of_text("log_origin");
}

/* Leaves the record as it is if the store has none. */
static void standing_read(struct db_txn *txn, struct bytes key, void *record, size_t len)
{
	struct bytes value;

	if (!db_get(txn, DB_META, key, &value))
		return;
	if (value.len != len || !damage_read(txn, "standing", DB_META, key, value, record))
		txn->error = BM_ECORRUPT;
}

static struct bytes standing_key(void)
{
	return bytes_of_text("standing");
}

struct changes_standing changes_standing(struct db_txn *txn)
{
	struct standing_record record = {0};

	standing_read(txn, standing_key(), &record, sizeof(record));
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

struct changes_origin changes_origin(struct db_txn *txn)
{
	struct origin_record record = {0};

	standing_read(txn, standing_origin_key(), &record, sizeof(record));
	return (struct changes_origin){.followed = record.followed,
				       .promoter = record.promoter,
				       .doubt = (enum changes_doubt)record.doubt};
}

void changes_set_origin(struct db_txn *txn, const struct changes_origin *origin)
{
	struct origin_record record = {
		.followed = origin->followed, .promoter = origin->promoter, .doubt = origin->doubt};

	db_put_record(txn, DB_META, standing_origin_key(), &record, sizeof(record));
}

static struct bytes standing_contact_key(void)
{
	return bytes_of_text("contact");
}

bool changes_contact(struct db_txn *txn, struct changes_contact *out)
{
	struct bytes value;

	if (!db_get(txn, DB_META, standing_contact_key(), &value) ||
	    db_record_check(value, sizeof(*out)))
		return false;
	memcpy(out, value.data, sizeof(*out));
	return true;
}

void changes_set_contact(struct db_txn *txn, struct changes_contact *contact)
{
	if (contact)
		db_put_record(txn, DB_META, standing_contact_key(), contact, sizeof(*contact));
	else
		db_delete(txn, DB_META, standing_contact_key());
}

struct handover_record {
	uint64_t sum;
	uint64_t sequence;
	int64_t at_ms;
};

static struct bytes standing_handover_key(void)
{
	return bytes_of_text("handover");
}

int64_t changes_handover_ms(struct db_txn *txn)
{
	struct handover_record record;
	struct changes_place head;
	struct bytes value;

	if (!db_get(txn, DB_META, standing_handover_key(), &value) ||
	    db_record_check(value, sizeof(record)) || changes_head(txn, &head))
		return 0;
	memcpy(&record, value.data, sizeof(record));
	return record.sequence == head.sequence ? record.at_ms : 0;
}

int changes_set_handover(struct db_txn *txn, int64_t at_ms)
{
	struct handover_record record = {.at_ms = at_ms};
	struct changes_place head;
	int error;

	if (!at_ms) {
		if (db_get(txn, DB_META, standing_handover_key(), NULL))
			db_delete(txn, DB_META, standing_handover_key());
		return txn->error;
	}
	error = changes_head(txn, &head);
	if (error)
		return error;
	record.sequence = head.sequence;
	db_put_record(txn, DB_META, standing_handover_key(), &record, sizeof(record));
	return txn->error;
}

bool changes_had_peer(struct db_txn *txn)
{
	const struct changes_standing standing = changes_standing(txn);
	const struct changes_origin origin = changes_origin(txn);

	return standing.was_followed || standing.in_step_ms || standing.promoted_ms ||
	       origin.followed || origin.doubt == CHANGES_RESTORED_PAIRED ||
	       origin.doubt == CHANGES_WENT_BACK;
}

void changes_mark_restored(struct db_txn *txn)
{
	struct changes_origin origin = {0};
	bool is_paired;

	if (txn->error)
		return;
	is_paired = changes_had_peer(txn) || changes_role(txn) != CHANGES_AS_CONFIGURED;
	/* A damaged record may have named a peer. It is replaced here. */
	if (txn->error == BM_ECORRUPT) {
		txn->error = 0;
		is_paired = true;
	}
	origin.doubt = is_paired ? CHANGES_RESTORED_PAIRED : CHANGES_RESTORED_ALONE;
	changes_set_role(txn, CHANGES_AS_CONFIGURED);
	changes_set_origin(txn, &origin);
	db_delete(txn, DB_META, standing_key());
	db_delete(txn, DB_META, standing_handover_key());
	changes_set_contact(txn, NULL);
}
