/*
 *   rates  month, checksum of the kind -> struct rate_store_record, ErrorCounts
 */
#include "rate_store.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/steady.h"
#include "face/pack/pack.h"
#include "store/backup/series.h"
#include "store/db/damage.h"
#include "store/db/db.h"

/* Kinds in a month: a few dozen of endpoints, and states for as long as there is room for others.
 */
#define RATE_STORE_KINDS  1000
#define RATE_STORE_GROUPS 600
/* A record, unpacked and packed again. */
#define RATE_STORE_MEMORY ((size_t)256 << 10)

struct rate_store_record {
	uint64_t sum;
};

struct rate_store_key {
	uint8_t data[RATE_SAMPLE_MONTH_LEN + sizeof(uint64_t)];
};

static struct bytes rate_store_bytes(const struct rate_store_key *key)
{
	return (struct bytes){key->data, sizeof(key->data)};
}

void rate_store_adopt_kind(const struct service *service, struct rate_store_kind *kind)
{
	const char *node = service->options.cluster.node;

	snprintf(kind->node, sizeof(kind->node), "%s", node ? node : "");
}

void rate_store_name_model(struct rate_store_kind *kind, const struct pack *pack)
{
	snprintf(kind->model, sizeof(kind->model), "%s", pack->model);
	snprintf(kind->calibration, sizeof(kind->calibration), "%s", pack->calibration_id);
	kind->targets = 0;
	while (kind->targets < RATES_POINTS &&
	       rates_target(kind->targets) >= pack->calibration[pack->calibration_len - 1].fmr)
		kind->targets++;
}

int rate_store_find_kind(const struct service_call *call, const char *month,
			 struct rate_store_kind *out)
{
	struct policy_endpoint endpoint;

	if (policy_endpoint_parse(call->client.uri, &endpoint))
		return BM_EPEER;
	memset(out, 0, sizeof(*out));
	snprintf(out->month, sizeof(out->month), "%s", month);
	snprintf(out->class, sizeof(out->class), "%s", endpoint.class);
	snprintf(out->site, sizeof(out->site), "%s", endpoint.site);
	snprintf(out->supplier, sizeof(out->supplier), "%s",
		 policy_supplier(call->policy->policy, call->client.uri));
	rate_store_name_model(out, call_pack(call));
	rate_store_adopt_kind(call->service, out);
	return 0;
}

void rate_store_narrow_kind(struct rate_store_kind *kind, const struct rate_sample_group *group)
{
	*kind->class = *kind->site = *kind->supplier = '\0';
	snprintf(kind->attribute, sizeof(kind->attribute), "%s", group->attribute);
	snprintf(kind->group, sizeof(kind->group), "%s", group->group);
}

bool rate_store_same_kind(const struct rate_store_kind *a, const struct rate_store_kind *b)
{
	return !strcmp(a->site, b->site) && !strcmp(a->class, b->class) &&
	       !strcmp(a->supplier, b->supplier) && !strcmp(a->month, b->month) &&
	       !strcmp(a->node, b->node) && !strcmp(a->attribute, b->attribute) &&
	       !strcmp(a->group, b->group) && !strcmp(a->calibration, b->calibration) &&
	       !strcmp(a->model, b->model) && !strcmp(a->staged, b->staged);
}

void rate_store_write_kind(const struct rate_store_kind *kind, Biomatch__V1__ErrorCounts *out)
{
	out->month = (char *)(uintptr_t)kind->month;
	out->model = (char *)(uintptr_t)kind->model;
	out->calibration_id = (char *)(uintptr_t)kind->calibration;
	out->endpoint_class = (char *)(uintptr_t)kind->class;
	out->site = (char *)(uintptr_t)kind->site;
	out->supplier = (char *)(uintptr_t)kind->supplier;
	out->attribute = (char *)(uintptr_t)kind->attribute;
	out->group = (char *)(uintptr_t)kind->group;
	out->node = (char *)(uintptr_t)kind->node;
	out->targets = kind->targets;
	out->staged_model = (char *)(uintptr_t)kind->staged;
}

void rate_store_read_kind(const Biomatch__V1__ErrorCounts *from, struct rate_store_kind *out)
{
	memset(out, 0, sizeof(*out));
	snprintf(out->month, sizeof(out->month), "%s", from->month);
	snprintf(out->model, sizeof(out->model), "%s", from->model);
	snprintf(out->calibration, sizeof(out->calibration), "%s", from->calibration_id);
	snprintf(out->class, sizeof(out->class), "%s", from->endpoint_class);
	snprintf(out->site, sizeof(out->site), "%s", from->site);
	snprintf(out->supplier, sizeof(out->supplier), "%s", from->supplier);
	snprintf(out->attribute, sizeof(out->attribute), "%s", from->attribute);
	snprintf(out->group, sizeof(out->group), "%s", from->group);
	snprintf(out->node, sizeof(out->node), "%s", from->node);
	out->targets = from->targets;
	snprintf(out->staged, sizeof(out->staged), "%s", from->staged_model);
}

/* Without counts a message is what its kind is. */
static int rate_store_make_key(const Biomatch__V1__ErrorCounts *kind, struct rate_store_key *out)
{
	uint8_t *packed;
	size_t len;
	int error = wire_pack(&kind->base, &packed, &len);

	if (error)
		return error;
	memcpy(out->data, kind->month, RATE_SAMPLE_MONTH_LEN);
	bytes_put_be64(out->data + RATE_SAMPLE_MONTH_LEN, bytes_checksum(packed, len));
	free(packed);
	return 0;
}

static int rate_store_load(struct arena *arena, struct bytes value, Biomatch__V1__ErrorCounts **out)
{
	const size_t head = sizeof(struct rate_store_record);
	ProtobufCMessage *message;
	int error = db_record_check(value, head);

	if (!error)
		error = wire_unpack(&biomatch__v1__error_counts__descriptor, arena,
				    (struct bytes){value.data + head, value.len - head}, &message);
	if (!error)
		*out = (Biomatch__V1__ErrorCounts *)message;
	return error;
}

int rate_store_unpack(const Biomatch__V1__ErrorCounts *from, struct rates_cell *out)
{
	out->allowed = from->allowed;
	return rates_unpack((struct bytes){from->counts.data, from->counts.len}, out);
}

int rate_store_sum(struct arena *arena, const struct rates_cell *more,
		   Biomatch__V1__ErrorCounts *message)
{
	struct rates_cell sum = {0};
	uint8_t packed[RATES_PACKED_MAX];
	const int error = message->counts.len ? rate_store_unpack(message, &sum) : 0;

	if (error)
		return error;
	rates_add(&sum, more);
	message->allowed = sum.allowed;
	message->counts.len = rates_pack(&sum, packed);
	message->counts.data = (uint8_t *)arena_strndup(arena, (char *)packed, message->counts.len);
	return message->counts.data ? 0 : BM_ENOMEM;
}

/* Removes months that are over for long, before the first record of a new one. */
static void rate_store_forget(struct db_txn *txn, const char *month)
{
	struct db_each each;
	char oldest[16];

	snprintf(oldest, sizeof(oldest), "%04d%.3s", atoi(month) - RATE_STORE_YEARS, month + 4);
	for (db_each_open_all(txn, DB_RATES, &each);
	     db_each_next(&each) && memcmp(each.key.data, oldest, RATE_SAMPLE_MONTH_LEN) < 0;)
		db_cursor_delete(&each.cursor);
	db_each_close(&each);
}

static size_t rate_store_count(struct db_txn *txn, const char *month)
{
	struct rate_store_key from = {0};
	struct db_each each;
	size_t n = 0;

	memcpy(from.data, month, RATE_SAMPLE_MONTH_LEN);
	for (db_each_open(txn, DB_RATES, rate_store_bytes(&from), RATE_SAMPLE_MONTH_LEN, &each);
	     db_each_next(&each);)
		n++;
	db_each_close(&each);
	return n;
}

static int rate_store_put(struct db_txn *txn, const struct rate_store_key *key,
			  const Biomatch__V1__ErrorCounts *message)
{
	const size_t head = sizeof(struct rate_store_record);
	size_t len;
	uint8_t *packed, *value;
	int error = wire_pack(&message->base, &packed, &len);

	if (error)
		return error;
	value = db_reserve(txn, DB_RATES, rate_store_bytes(key), head + len);
	if (value) {
		memcpy(value + head, packed, len);
		db_record_stamp(value, head + len);
	}
	free(packed);
	return txn->error;
}

static int rate_store_add_in(struct ledger *ledger, struct db_txn *txn, struct arena *arena,
			     const struct rate_store_cell *cell, uint64_t series)
{
	Biomatch__V1__ErrorCounts kind = BIOMATCH__V1__ERROR_COUNTS__INIT, *stored = &kind;
	struct rate_store_key key;
	struct bytes value;
	size_t n;
	int error;

	rate_store_write_kind(&cell->kind, &kind);
	kind.series = series;
	error = rate_store_make_key(&kind, &key);
	if (!error)
		(void)damage_mend(txn, DB_RATES, rate_store_bytes(&key));
	if (!error && db_get(txn, DB_RATES, rate_store_bytes(&key), &value)) {
		error = rate_store_load(arena, value, &stored);
	} else if (!error) {
		n = rate_store_count(txn, cell->kind.month);
		if (!n && !steady_read().leap_ms)
			rate_store_forget(txn, cell->kind.month);
		if (n >= (*cell->kind.group ? RATE_STORE_GROUPS : RATE_STORE_KINDS)) {
			log_warning("rates_not_counted", "month=%s class=%s site=%s kinds=%zu",
				    cell->kind.month, cell->kind.class, cell->kind.site, n);
			return txn->error;
		}
	}
	if (!error)
		error = rate_store_sum(arena, &cell->counts, stored);
	if (!error)
		error = ledger_touch(ledger, txn, rate_store_bytes(&key));
	return error ? error : rate_store_put(txn, &key, stored);
}

static int rate_store_add_to(struct ledger *ledger, struct db_txn *txn,
			     const struct rate_store_cell *cell, uint64_t series)
{
	struct arena arena;
	int error;

	arena_init(&arena, RATE_STORE_MEMORY);
	error = rate_store_add_in(ledger, txn, &arena, cell, series);
	arena_deinit(&arena);
	return error;
}

int rate_store_add(struct ledger *ledger, struct db_txn *txn, const struct rate_store_cell *cell)
{
	uint64_t series = 0;
	const int error = ledger ? 0 : series_use(txn, &series);

	return error ?: rate_store_add_to(ledger, txn, cell, series);
}

static int rate_store_read(struct arena *arena, struct bytes key, struct bytes value,
			   struct ledger_record *out)
{
	Biomatch__V1__ErrorCounts *rates;
	struct rates_cell cell;
	const int error = rate_store_load(arena, value, &rates) ?: rate_store_unpack(rates, &cell);

	(void)key;
	if (error)
		return error;
	*out = (struct ledger_record){.month = rates->month, .node = rates->node, .rates = rates};
	for (size_t i = 0; i < RATES_TOTALS; i++)
		out->size += cell.totals[i];
	return 0;
}

static int rate_store_add_difference(struct db_txn *txn, struct bytes key,
				     const struct ledger_record *later,
				     const struct ledger_record *earlier)
{
	struct rate_store_cell cell;
	struct rates_cell less = {0};
	int error = rate_store_unpack(later->rates, &cell.counts);

	(void)key;
	if (!error && earlier)
		error = rate_store_unpack(earlier->rates, &less);
	if (error)
		return error;
	rates_negate(&less);
	rates_add(&cell.counts, &less);
	rate_store_read_kind(later->rates, &cell.kind);
	return rate_store_add_to(NULL, txn, &cell, later->rates->series);
}

void rate_store_share(struct service *service, const struct job *job)
{
	const struct ledger_source source = {"", job, service, rate_store_read,
					     rate_store_add_difference};

	ledger_add_source(service, LEDGER_RATES, &source);
}

int rate_store_list(struct service_call *call, struct db_txn *txn, const char *month, size_t room,
		    Biomatch__V1__GetErrorRatesResponse *out)
{
	struct rate_store_key from = {0};
	struct rate_store_kind own;
	struct db_each each;
	int error = 0;

	out->counts =
		call_alloc(call, (rate_store_count(txn, month) + room) * sizeof(*out->counts));
	if (!out->counts)
		return BM_ENOMEM;
	rate_store_adopt_kind(call->service, &own);
	out->series = call->service->ledger ? 0 : series_get(txn);
	memcpy(from.data, month, RATE_SAMPLE_MONTH_LEN);
	db_each_open(txn, DB_RATES, rate_store_bytes(&from), RATE_SAMPLE_MONTH_LEN, &each);
	while (!error && db_each_next(&each)) {
		error = rate_store_load(&call->arena, each.value, &out->counts[out->n_counts]);
		out->n_counts += !error && !strcmp(out->counts[out->n_counts]->node, own.node);
	}
	db_each_close(&each);
	return error ? error : txn->error;
}

int rate_store_list_more(struct service_call *call, const struct rate_store_cell *cell,
			 Biomatch__V1__GetErrorRatesResponse *out)
{
	size_t i = 0;

	for (; i < out->n_counts; i++) {
		struct rate_store_kind kind;

		rate_store_read_kind(out->counts[i], &kind);
		if (out->counts[i]->series == out->series &&
		    rate_store_same_kind(&kind, &cell->kind))
			break;
	}
	if (i == out->n_counts) {
		out->counts[i] = call_message(call, &biomatch__v1__error_counts__descriptor);
		if (!out->counts[i])
			return BM_ENOMEM;
		rate_store_write_kind(&cell->kind, out->counts[i]);
		out->counts[out->n_counts++]->series = out->series;
	}
	return rate_store_sum(&call->arena, &cell->counts, out->counts[i]);
}
