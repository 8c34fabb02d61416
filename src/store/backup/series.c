/*
 *   meta  "count-series" -> struct series_record
 */
#include "series.h"

#include <openssl/rand.h>

#define SERIES_KEY "count-series"

struct series_record {
	uint64_t sum, number;
};

uint64_t series_get(struct db_txn *txn)
{
	struct series_record record = {0};
	struct bytes value;

	if (db_get(txn, DB_META, bytes_of_text(SERIES_KEY), &value) &&
	    !db_record_check(value, sizeof(record)))
		memcpy(&record, value.data, sizeof(record));
	return record.number;
}

int series_use(struct db_txn *txn, uint64_t *out)
{
	struct series_record record;

	*out = series_get(txn);
	if (*out)
		return txn->error;
	if (RAND_bytes((unsigned char *)&record.number, sizeof(record.number)) != 1)
		return BM_EINTERNAL;
	*out = record.number;
	db_put_record(txn, DB_META, bytes_of_text(SERIES_KEY), &record, sizeof(record));
	return txn->error;
}

void series_end(struct db_txn *txn)
{
	db_delete(txn, DB_META, bytes_of_text(SERIES_KEY));
}
