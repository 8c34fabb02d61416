/*
 *   rates  "travellers/", month, node, site, class, result, series -> struct tally_record
 *
 * Each name ends with a NUL. The series is hexadecimal, and left out if it is 0. The keys of error
 * rates begin with their month, so versions without this feature never meet these records.
 */
#include "tally.h"

#include <inttypes.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/steady.h"
#include "service/matching/rates/rate_store.h"
#include "store/backup/series.h"
#include "store/db/damage.h"

#define TALLY_PREFIX  "travellers/"
#define TALLY_REST_MS 10000

enum tally_name {
	TALLY_MONTH,
	TALLY_NODE,
	TALLY_SITE,
	TALLY_CLASS,
	TALLY_RESULT,
	TALLY_SERIES,
	TALLY_NAMES
};

struct tally_key {
	size_t len;
	char text[sizeof(TALLY_PREFIX) + (size_t)TALLY_NAMES * 65]; /* no name exceeds 64 bytes */
};

struct tally_record {
	uint64_t sum, travellers;
};

struct tally_row {
	struct tally_key key; /* without the series; first, because the tree compares keys */
	struct tally_row *next;
	uint64_t travellers; /* that are not on disk */
	uint64_t written;    /* of these, in the transaction under way */
};

struct tally {
	struct service *service;
	pthread_mutex_t lock; /* what follows */
	uint64_t lost;        /* travellers who found no memory, until the log has said so */
	struct tally_row *rows;
	void *tree; /* of the rows, for tsearch */
};

/* Makes a key, or the beginning of one, from its first n names. */
static struct tally_key tally_make_key(const char *const *names, size_t n)
{
	struct tally_key key = {.len = strlen(TALLY_PREFIX), .text = TALLY_PREFIX};

	for (size_t i = 0; i < n; i++) {
		const size_t len = strnlen(names[i], 64);

		memcpy(key.text + key.len, names[i], len);
		key.len += len + 1;
	}
	return key;
}

static struct bytes tally_bytes(const struct tally_key *key)
{
	return (struct bytes){(const uint8_t *)key->text, key->len};
}

static bool tally_begins_with(const struct tally_key *key, const struct tally_key *beginning)
{
	return key->len >= beginning->len && !memcmp(key->text, beginning->text, beginning->len);
}

/* A store that was restored from another node's backup has the counts of that node, too. */
static const char *tally_node(const struct tally *tally)
{
	const char *node = tally->service->options.cluster.node;

	return node ? node : "";
}

static int tally_order_keys(const void *one, const void *other)
{
	const struct tally_key *a = one, *b = other;

	if (a->len != b->len)
		return a->len < b->len ? -1 : 1;
	return memcmp(a->text, b->text, a->len);
}

/* Under the lock. Adds the row if it is new. Returns NULL if memory is out. */
static struct tally_row *tally_get_row(struct tally *tally, const struct traveller_place *place,
				       const char *result)
{
	char month[RATE_SAMPLE_MONTH_LEN + 1];
	const char *names[] = {month, tally_node(tally), place->site, place->class, result};
	struct tally_row **found, *row;
	struct tally_key key;

	rate_sample_month(place->wall_ms, month);
	key = tally_make_key(names, TALLY_SERIES);
	found = tfind(&key, &tally->tree, tally_order_keys);
	if (found)
		return *found;
	row = malloc(sizeof(*row));
	if (!row)
		return NULL;
	*row = (struct tally_row){.key = key, .next = tally->rows};
	if (!tsearch(row, &tally->tree, tally_order_keys)) {
		free(row);
		return NULL;
	}
	return tally->rows = row;
}

void tally_add(struct tally *tally, const struct traveller_place *place, const char *result)
{
	struct tally_row *row;

	pthread_mutex_lock(&tally->lock);
	row = tally_get_row(tally, place, result);
	if (row)
		row->travellers++;
	else
		tally->lost++;
	pthread_mutex_unlock(&tally->lock);
}

static size_t tally_count_records(struct db_txn *txn, const char *month)
{
	const struct tally_key from = tally_make_key(&month, 1);
	struct db_each each;
	size_t n = 0;

	for (db_each_open(txn, DB_RATES, tally_bytes(&from), from.len, &each); db_each_next(&each);)
		n++;
	db_each_close(&each);
	return n;
}

/* Months are kept as long as their error rates. */
static void tally_forget_old(struct db_txn *txn, const char *month)
{
	const struct tally_key all = tally_make_key(NULL, 0);
	char oldest[32];
	struct db_each each;

	snprintf(oldest, sizeof(oldest), TALLY_PREFIX "%04d%.3s", atoi(month) - RATE_STORE_YEARS,
		 month + 4);
	db_each_open(txn, DB_RATES, tally_bytes(&all), all.len, &each);
	while (db_each_next(&each) && each.key.len > strlen(oldest) &&
	       memcmp(each.key.data, oldest, strlen(oldest)) < 0)
		db_cursor_delete(&each.cursor);
	db_each_close(&each);
}

static int tally_load(struct bytes value, struct tally_record *out)
{
	int error = db_record_check(value, sizeof(*out));

	if (!error)
		memcpy(out, value.data, sizeof(*out));
	return error;
}

/* Under the lock: adds a row to its record. */
static int tally_write_row(struct tally *tally, struct db_txn *txn, const struct tally_row *row)
{
	const char *month = row->key.text + strlen(TALLY_PREFIX);
	struct tally_record record = {0};
	struct tally_key key = row->key;
	struct bytes value;
	uint64_t series = 0;
	int error = tally->service->ledger ? 0 : series_use(txn, &series);

	if (error)
		return error;
	if (series)
		key.len += (size_t)snprintf(key.text + key.len, 17, "%" PRIx64, series) + 1;
	(void)damage_mend(txn, DB_RATES, tally_bytes(&key));
	if (db_get(txn, DB_RATES, tally_bytes(&key), &value)) {
		error = tally_load(value, &record);
		if (error)
			return error;
	} else if (!steady_read().leap_ms) {
		tally_forget_old(txn, month);
	}
	error = ledger_touch(tally->service->ledger, txn, tally_bytes(&key));
	if (error)
		return error;
	record.travellers += row->travellers;
	db_put_record(txn, DB_RATES, tally_bytes(&key), &record, sizeof(record));
	return txn->error;
}

static int tally_write_all(struct job_step *step)
{
	struct tally *tally = step->ctx;
	int error = 0;

	ledger_begin(tally->service->ledger, LEDGER_TRAVELLERS);
	pthread_mutex_lock(&tally->lock);
	for (const struct tally_row *row = tally->rows; row && !error; row = row->next)
		error = tally_write_row(tally, step->txn, row);
	for (struct tally_row *row = tally->rows; row; row = row->next)
		row->written = error ? 0 : row->travellers;
	pthread_mutex_unlock(&tally->lock);
	return error;
}

/* Counts that could not be written stay in memory for the next time. */
static void tally_written(void *ctx, int error)
{
	struct tally *tally = ctx;

	ledger_end(tally->service->ledger, LEDGER_TRAVELLERS, error);
	if (error)
		log_error("travellers_not_written", "reason=%s", bm_error_reason(error));
	pthread_mutex_lock(&tally->lock);
	for (struct tally_row **at = &tally->rows, *row; (row = *at);) {
		row->travellers -= error ? 0 : row->written;
		row->written = 0;
		if (row->travellers) {
			at = &row->next;
			continue;
		}
		*at = row->next;
		tdelete(row, &tally->tree, tally_order_keys);
		free(row);
	}
	if (tally->lost)
		log_warning("travellers_not_counted", "travellers=%llu",
			    (unsigned long long)tally->lost);
	tally->lost = 0;
	pthread_mutex_unlock(&tally->lock);
}

static uint64_t tally_backlog(void *ctx, struct db_txn *txn)
{
	struct tally *tally = ctx;
	size_t n = 0;

	(void)txn;
	pthread_mutex_lock(&tally->lock);
	for (const struct tally_row *row = tally->rows; row; row = row->next)
		n++;
	pthread_mutex_unlock(&tally->lock);
	return n;
}

static const struct job tally_job = {
	.name = "travellers",
	.place = JOB_WRITE,
	.interval_ms = TALLY_REST_MS,
	.backlog = tally_backlog,
	.step = tally_write_all,
	.done = tally_written,
};

static int tally_describe(struct arena *arena, struct bytes key, uint64_t travellers,
			  struct ledger_record *out)
{
	Biomatch__V1__TravellerCount *count = arena_alloc(arena, sizeof(*count));
	/* The zeros behind the copy end every name, also those of a damaged key. */
	char *names[TALLY_NAMES] = {arena_alloc(arena, key.len + TALLY_NAMES)};

	if (!count || !names[0])
		return BM_ENOMEM;
	memcpy(names[0], key.data + strlen(TALLY_PREFIX), key.len - strlen(TALLY_PREFIX));
	for (size_t i = 1; i < TALLY_NAMES; i++)
		names[i] = names[i - 1] + strlen(names[i - 1]) + 1;
	biomatch__v1__traveller_count__init(count);
	count->site = names[TALLY_SITE];
	count->endpoint_class = names[TALLY_CLASS];
	count->result = names[TALLY_RESULT];
	count->travellers = travellers;
	count->series = strtoull(names[TALLY_SERIES], NULL, 16);
	*out = (struct ledger_record){.month = names[TALLY_MONTH],
				      .node = names[TALLY_NODE],
				      .size = (int64_t)travellers,
				      .travellers = count};
	return 0;
}

static int tally_read_record(struct arena *arena, struct bytes key, struct bytes value,
			     struct ledger_record *out)
{
	struct tally_record record;

	return tally_load(value, &record) ?: tally_describe(arena, key, record.travellers, out);
}

static int tally_add_difference(struct db_txn *txn, struct bytes key,
				const struct ledger_record *later,
				const struct ledger_record *earlier)
{
	struct tally_record record = {0};
	struct bytes value;
	const int error = db_get(txn, DB_RATES, key, &value) ? tally_load(value, &record) : 0;

	if (error)
		return error;
	record.travellers += (uint64_t)(later->size - (earlier ? earlier->size : 0));
	db_put_record(txn, DB_RATES, key, &record, sizeof(record));
	return txn->error;
}

int tally_open(struct service *service, struct tally **out)
{
	struct tally *tally = calloc(1, sizeof(*tally));
	const struct ledger_source source = {TALLY_PREFIX, &tally_job, tally, tally_read_record,
					     tally_add_difference};

	if (!tally)
		return BM_ENOMEM;
	tally->service = service;
	pthread_mutex_init(&tally->lock, NULL);
	jobs_add(service->jobs, &tally_job, tally);
	ledger_add_source(service, LEDGER_TRAVELLERS, &source);
	*out = tally;
	return 0;
}

void tally_close(struct tally *tally)
{
	if (!tally)
		return;
	jobs_flush(tally->service->jobs, &tally_job);
	tdestroy(tally->tree, free);
	pthread_mutex_destroy(&tally->lock);
	free(tally);
}

/* Adds a message to the list, which has room for it. */
static int tally_list(struct service_call *call, struct bytes key, uint64_t travellers,
		      Biomatch__V1__GetErrorRatesResponse *out)
{
	struct ledger_record record;
	const int error = tally_describe(&call->arena, key, travellers, &record);

	if (!error)
		out->travellers[out->n_travellers++] = record.travellers;
	return error;
}

static int tally_list_stored(struct service_call *call, struct db_txn *txn,
			     const struct tally_key *from, Biomatch__V1__GetErrorRatesResponse *out)
{
	struct tally_record record;
	struct db_each each;
	int error = 0;

	db_each_open(txn, DB_RATES, tally_bytes(from), from->len, &each);
	while (!error && db_each_next(&each)) {
		error = tally_load(each.value, &record);
		if (!error)
			error = tally_list(call, each.key, record.travellers, out);
	}
	db_each_close(&each);
	return error ? error : txn->error;
}

int tally_report(struct tally *tally, struct service_call *call, struct db_txn *txn,
		 const char *month, Biomatch__V1__GetErrorRatesResponse *out)
{
	const struct tally_key from = tally_make_key((const char *[]){month, tally_node(tally)}, 2);
	size_t room = tally_count_records(txn, month) + 1;
	int error;

	pthread_mutex_lock(&tally->lock);
	for (const struct tally_row *row = tally->rows; row; row = row->next)
		room++;
	out->travellers = call_alloc(call, room * sizeof(*out->travellers));
	error = out->travellers ? tally_list_stored(call, txn, &from, out) : BM_ENOMEM;
	for (const struct tally_row *row = tally->rows; row && !error; row = row->next) {
		const uint64_t travellers = row->travellers - row->written;

		if (travellers && tally_begins_with(&row->key, &from))
			error = tally_list(call, tally_bytes(&row->key), travellers, out);
	}
	pthread_mutex_unlock(&tally->lock);
	return error;
}
