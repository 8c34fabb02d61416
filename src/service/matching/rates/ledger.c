/* A notice holds the length of the record's key in 4 bytes, the key, and the record. */
#include "ledger.h"

#include <search.h>
#include <stdio.h>
#include <time.h>

#include "base/clock.h"
#include "rate_store.h"
#include "service/core/afterwork.h"
#include "service/replication/notices/notices.h"

/* A turn ends after this time, so that the node's other notices stay fresh. */
#define LEDGER_TURN_NS (3 * CLOCK_NS_PER_SEC)
#define LEDGER_OWNERS  2

/* A record that may differ from its notice. */
struct ledger_entry {
	struct bytes key; /* first, because the tree compares it */
	struct ledger_entry *next;
	uint64_t step;       /* of its source's job, which has changed it last; 0 for none */
	struct bytes before; /* if it was changed before the restore: its value at the start */
	bool is_same;        /* as its notice, unless a step has changed it */
	uint8_t data[];
};

struct ledger {
	struct service *service;
	struct ledger_source sources[LEDGER_KINDS];
	_Atomic uint64_t begun[LEDGER_KINDS], ended[LEDGER_KINDS]; /* the latter without an error */
	atomic_uint restored; /* owners: first this node, then "" */

	/* These belong to the thread of the notices. */
	bool has_begun, is_listed, is_leaving;
	int64_t crashed_ms; /* the last post before the start, unless the node stopped in order */
	char after[48];     /* the last notice that is restored */

	pthread_mutex_t lock; /* of the entries; only the thread of the notices removes one */
	void *tree;
	struct ledger_entry *first, **last;
	size_t n;
};

int64_t ledger_month_ms(const char *month, int later)
{
	struct tm tm = {
		.tm_year = atoi(month) - 1900, .tm_mon = atoi(month + 5) - 1 + later, .tm_mday = 1};

	return (int64_t)timegm(&tm) * 1000;
}

bool ledger_is_restored(const struct ledger *ledger)
{
	return ledger->restored == LEDGER_OWNERS;
}

static enum ledger_kind ledger_kind_of(const struct ledger *ledger, struct bytes key)
{
	const char *prefix = ledger->sources[LEDGER_TRAVELLERS].prefix;

	return key.len > strlen(prefix) && !memcmp(key.data, prefix, strlen(prefix))
		       ? LEDGER_TRAVELLERS
		       : LEDGER_RATES;
}

static int ledger_parse(const struct ledger *ledger, struct arena *arena, struct bytes key,
			struct bytes value, struct ledger_record *out)
{
	const int error = ledger->sources[ledger_kind_of(ledger, key)].read(arena, key, value, out);

	return error || strlen(out->month) == RATE_SAMPLE_MONTH_LEN ? error : BM_ECORRUPT;
}

static bool ledger_split(struct bytes notice, struct bytes *key, struct bytes *value)
{
	if (notice.len < 4 || bytes_get_be32(notice.data) > notice.len - 4)
		return false;
	*key = (struct bytes){notice.data + 4, bytes_get_be32(notice.data)};
	*value = (struct bytes){key->data + key->len, notice.len - 4 - key->len};
	return true;
}

int ledger_read(const struct ledger *ledger, struct arena *arena, struct bytes notice,
		struct ledger_record *out)
{
	struct bytes key, value;

	return ledger_split(notice, &key, &value) ? ledger_parse(ledger, arena, key, value, out)
						  : BM_ECORRUPT;
}

static int ledger_order(const void *one, const void *other)
{
	const struct bytes *a = one, *b = other;

	return a->len == b->len ? memcmp(a->data, b->data, a->len) : a->len < b->len ? -1 : 1;
}

/* These three run under the lock. */
static struct ledger_entry *ledger_find(struct ledger *ledger, struct bytes key)
{
	struct ledger_entry **found = tfind(&key, &ledger->tree, ledger_order);

	return found ? *found : NULL;
}

static void ledger_queue(struct ledger *ledger, struct ledger_entry *entry)
{
	entry->next = NULL;
	*ledger->last = entry;
	ledger->last = &entry->next;
	ledger->n++;
}

static struct ledger_entry *ledger_get(struct ledger *ledger, struct bytes key)
{
	struct ledger_entry *entry = ledger_find(ledger, key);

	if (entry || !(entry = calloc(1, sizeof(*entry) + key.len)))
		return entry;
	entry->key = (struct bytes){memcpy(entry->data, key.data, key.len), key.len};
	if (!tsearch(entry, &ledger->tree, ledger_order)) {
		free(entry);
		return NULL;
	}
	ledger_queue(ledger, entry);
	return entry;
}

static void ledger_free_entry(void *entry)
{
	free((void *)(uintptr_t)((struct ledger_entry *)entry)->before.data);
	free(entry);
}

void ledger_begin(struct ledger *ledger, enum ledger_kind kind)
{
	if (ledger)
		ledger->begun[kind]++;
}

void ledger_end(struct ledger *ledger, enum ledger_kind kind, int error)
{
	if (ledger && !error)
		ledger->ended[kind] = ledger->begun[kind];
}

static int ledger_keep_before(struct db_txn *txn, struct ledger_entry *entry)
{
	struct bytes value;
	uint8_t *copy;

	if (!db_get(txn, DB_RATES, entry->key, &value))
		return txn->error;
	copy = malloc(value.len + 1);
	if (!copy)
		return BM_ENOMEM;
	memcpy(copy, value.data, value.len);
	entry->before.data = copy;
	entry->before.len = value.len;
	return 0;
}

int ledger_touch(struct ledger *ledger, struct db_txn *txn, struct bytes key)
{
	struct ledger_entry *entry;
	int error = BM_ENOMEM;

	if (!ledger)
		return 0;
	pthread_mutex_lock(&ledger->lock);
	entry = ledger_get(ledger, key);
	if (entry)
		error = entry->step || ledger_is_restored(ledger) ? 0
								  : ledger_keep_before(txn, entry);
	if (!error)
		entry->step = ledger->begun[ledger_kind_of(ledger, key)];
	pthread_mutex_unlock(&ledger->lock);
	return error;
}

/* Makes an entry for every stored record. */
static int ledger_list(struct ledger *ledger)
{
	struct db_each each;
	struct db_txn txn;
	int error = db_begin_read(ledger->service->options.db, &txn);

	if (error)
		return error;
	for (db_each_open_all(&txn, DB_RATES, &each); !error && db_each_next_key(&each);) {
		struct ledger_entry *entry;

		pthread_mutex_lock(&ledger->lock);
		entry = ledger_get(ledger, each.key);
		if (entry)
			entry->is_same = false;
		pthread_mutex_unlock(&ledger->lock);
		error = entry ? 0 : BM_ENOMEM;
	}
	db_each_close(&each);
	error = error ?: txn.error;
	db_abort(&txn);
	return error;
}

/* One page of this node's former posts. */
struct ledger_restore {
	struct writer_job job; /* first */
	struct ledger *ledger;
	struct sharedlog_notices notices;
	struct arena arena;
	bool is_behind; /* the store lacks counts of this page; the second pass then adds them */
};

/* Under the lock. A record that is damaged in the store is replaced by its notice. */
static int ledger_restore_record(struct ledger_restore *r, struct db_txn *txn, bool writes,
				 struct bytes key, struct bytes posted)
{
	struct ledger_entry *entry = ledger_find(r->ledger, key);
	struct bytes before = entry ? entry->before : (struct bytes){0};
	const bool is_changed = entry && entry->step;
	struct ledger_record later, earlier;
	int error;

	if (!is_changed && !db_get(txn, DB_RATES, key, &before))
		before.len = 0;
	if (entry && before.len && !ledger_order(&before, &posted)) {
		entry->is_same = true;
		return 0;
	}
	error = ledger_parse(r->ledger, &r->arena, key, posted, &later);
	if (error)
		return error == BM_ENOMEM ? error : 0;
	error = ledger_parse(r->ledger, &r->arena, key, before, &earlier);
	if (error == BM_ENOMEM || (!error && earlier.size >= later.size))
		return error;
	r->is_behind = true;
	if (writes && is_changed && (!error || !before.len))
		return r->ledger->sources[ledger_kind_of(r->ledger, key)].add(
			txn, key, &later, error ? NULL : &earlier);
	if (writes)
		db_put(txn, DB_RATES, key, posted);
	return 0;
}

static int ledger_restore_pass(struct ledger_restore *r, struct db_txn *txn, bool writes)
{
	struct bytes key, value;
	int error = 0;

	for (size_t i = 0; i < r->notices.n && !error; i++) {
		pthread_mutex_lock(&r->ledger->lock);
		if (ledger_split(r->notices.page[i].value, &key, &value))
			error = ledger_restore_record(r, txn, writes, key, value);
		pthread_mutex_unlock(&r->ledger->lock);
	}
	return error ?: txn->error;
}

static int ledger_restore_apply(struct writer_job *job, struct gallery_store *store,
				struct db_txn *txn)
{
	(void)store;
	return ledger_restore_pass((struct ledger_restore *)job, txn, true);
}

static int ledger_restore_write(struct ledger_restore *r)
{
	r->job = (struct writer_job){.apply = ledger_restore_apply, .deadline_ns = CLOCK_FOREVER};
	return writer_run(r->ledger->service->options.writer, &r->job);
}

static void ledger_name(const char *month, const char *suffix, struct sharedlog_notice *notice)
{
	snprintf(notice->name, sizeof(notice->name), LEDGER_PREFIX "%.7s/%.24s", month, suffix);
	notice->until_ms = ledger_month_ms(month, 12 * RATE_STORE_YEARS + 1);
}

/* The counts after the node's last post were lost with its store. */
static int ledger_post_loss(const struct ledger *ledger)
{
	const struct service_cluster *cluster = &ledger->service->options.cluster;
	struct sharedlog_notice notice = {.node = cluster->node, .value = bytes_of_text("")};
	char month[RATE_SAMPLE_MONTH_LEN + 1];

	rate_sample_month(ledger->crashed_ms, month);
	ledger_name(month, LEDGER_LOST, &notice);
	return sharedlog_post(cluster->log, &notice, 1, notices_deadline(ledger->service));
}

static int ledger_restore_page(struct ledger *ledger)
{
	const struct service_options *options = &ledger->service->options;
	struct ledger_restore r = {
		.ledger = ledger,
		.notices = {.node = ledger->restored ? "" : options->cluster.node,
			    .prefix = LEDGER_PREFIX}};
	struct db_txn txn;
	int error;

	memcpy(r.notices.after, ledger->after, sizeof(ledger->after));
	error = sharedlog_next_notices(options->cluster.log, notices_deadline(ledger->service),
				       &r.arena, &r.notices)
			?: db_begin_read(options->db, &txn);
	if (!error) {
		error = ledger_restore_pass(&r, &txn, false);
		db_abort(&txn);
	}
	if (!error && r.is_behind && ledger->crashed_ms && !ledger->restored)
		error = ledger_post_loss(ledger);
	if (!error && r.is_behind)
		error = ledger_restore_write(&r);
	arena_deinit(&r.arena);
	if (error)
		return error;
	memcpy(ledger->after, r.notices.after, sizeof(ledger->after));
	if (r.notices.n < SHAREDLOG_NOTICES_PAGE) {
		*ledger->after = '\0';
		ledger->restored++;
	}
	return 0;
}

/* Has the jobs write what is counted by now, and waits for them. */
static int ledger_flush(struct ledger *ledger, int64_t until_ns)
{
	uint64_t begun[LEDGER_KINDS];
	bool waits;

	afterwork_await(ledger->service);
	for (size_t i = 0; i < LEDGER_KINDS; i++)
		begun[i] = ledger->begun[i];
	do {
		waits = false;
		for (size_t i = 0; i < LEDGER_KINDS; i++) {
			const struct ledger_source *source = &ledger->sources[i];
			const uint64_t ended = ledger->ended[i];

			if (ended > begun[i] ||
			    (!source->job->backlog(source->ctx, NULL) && ended == ledger->begun[i]))
				continue;
			jobs_wake(ledger->service->jobs, source->job);
			waits = true;
		}
	} while (waits && clock_monotonic_ns() < until_ns && notices_rest(ledger->service));
	return waits ? BM_EBUSY : 0;
}

/* Returns BM_ENOMEM, or another error if the record is gone, damaged or another node's. */
static int ledger_make_notice(const struct ledger *ledger, struct db_txn *txn, struct bytes key,
			      struct arena *arena, struct sharedlog_notice *out)
{
	const struct service_options *options = &ledger->service->options;
	const struct bytes parts[] = {bytes_of_text(LEDGER_PREFIX), key};
	uint8_t name[KEYS_PSEUDONYM_LEN], *data;
	char hex[2 * sizeof(name) + 1];
	struct ledger_record record;
	struct bytes value;
	const int error = db_get(txn, DB_RATES, key, &value)
				  ? ledger_parse(ledger, arena, key, value, &record)
				  : BM_ECORRUPT;

	if (error || (*record.node && strcmp(record.node, options->cluster.node) != 0))
		return error ?: BM_EINVAL;
	data = arena_alloc(arena, 4 + key.len + value.len);
	if (!data || keys_pseudonym(options->keys, KEYS_ITEM, parts, 2, name))
		return BM_ENOMEM;
	bytes_put_be32(data, (uint32_t)key.len);
	memcpy(mempcpy(data + 4, key.data, key.len), value.data, value.len);
	*out = (struct sharedlog_notice){.node = record.node,
					 .value = {data, 4 + key.len + value.len}};
	bytes_to_hex(name, sizeof(name), hex);
	ledger_name(record.month, hex, out);
	return 0;
}

static int ledger_post(const struct ledger *ledger, const struct bytes *keys, size_t n)
{
	const struct service_options *options = &ledger->service->options;
	struct sharedlog_notice page[SHAREDLOG_NOTICES_PAGE];
	struct arena arena = {0};
	struct db_txn txn;
	size_t made = 0;
	int error = db_begin_read(options->db, &txn);

	if (error)
		return error;
	for (size_t i = 0; i < n && error != BM_ENOMEM; i++) {
		error = ledger_make_notice(ledger, &txn, keys[i], &arena, &page[made]);
		made += !error;
	}
	error = error == BM_ENOMEM ? error : txn.error;
	db_abort(&txn);
	if (!error)
		error = sharedlog_post(options->cluster.log, page, made,
				       notices_deadline(ledger->service));
	arena_deinit(&arena);
	return error;
}

/* Under the lock. An entry stays if it was changed by a step that the post may not have seen. */
static void ledger_dequeue(struct ledger *ledger, const uint64_t ended[LEDGER_KINDS])
{
	struct ledger_entry *entry = ledger->first;

	ledger->first = entry->next;
	if (!--ledger->n)
		ledger->last = &ledger->first;
	if (entry->step > ended[ledger_kind_of(ledger, entry->key)]) {
		ledger_queue(ledger, entry);
		return;
	}
	tdelete(entry, &ledger->tree, ledger_order);
	ledger_free_entry(entry);
}

/* Posts the oldest entries. *left begins as SIZE_MAX, and counts down those of this turn. */
static int ledger_post_page(struct ledger *ledger, size_t *left)
{
	const uint64_t ended[] = {ledger->ended[LEDGER_RATES], ledger->ended[LEDGER_TRAVELLERS]};
	struct bytes keys[SHAREDLOG_NOTICES_PAGE];
	size_t n = 0, taken = 0;
	int error;

	pthread_mutex_lock(&ledger->lock);
	*left = *left < ledger->n ? *left : ledger->n;
	for (const struct ledger_entry *entry = ledger->first;
	     taken < *left && taken < SHAREDLOG_NOTICES_PAGE; entry = entry->next, taken++) {
		if (entry->step || !entry->is_same)
			keys[n++] = entry->key;
	}
	pthread_mutex_unlock(&ledger->lock);
	error = n ? ledger_post(ledger, keys, n) : 0;
	pthread_mutex_lock(&ledger->lock);
	for (; !error && taken; taken--, --*left)
		ledger_dequeue(ledger, ended);
	pthread_mutex_unlock(&ledger->lock);
	return error;
}

static int ledger_turn(struct service *service, const struct roster_node *own, bool has_lost)
{
	struct ledger *ledger = service->ledger;
	int64_t until_ns = clock_monotonic_ns() + LEDGER_TURN_NS;
	int unflushed, error = has_lost || !ledger->is_listed ? ledger_list(ledger) : 0;

	ledger->is_listed = !error;
	if (!ledger->has_begun && !own->state.has_stopped)
		ledger->crashed_ms = own->state.at_us / 1000;
	ledger->has_begun = true;
	while (!error && !ledger_is_restored(ledger))
		error = clock_monotonic_ns() < until_ns ? ledger_restore_page(ledger) : BM_EBUSY;
	if (error)
		return error;
	unflushed = ledger->is_leaving ? 0 : ledger_flush(ledger, until_ns);
	until_ns = clock_monotonic_ns() + LEDGER_TURN_NS;
	for (size_t left = SIZE_MAX; !error && left;)
		error = clock_monotonic_ns() < until_ns ? ledger_post_page(ledger, &left)
							: BM_EBUSY;
	return error ?: unflushed;
}

int ledger_open(struct service *service)
{
	struct ledger *ledger;

	if (!service->notices)
		return 0;
	ledger = service->ledger = calloc(1, sizeof(*ledger));
	if (!ledger)
		return BM_ENOMEM;
	ledger->service = service;
	ledger->last = &ledger->first;
	pthread_mutex_init(&ledger->lock, NULL);
	notices_add_counter(service, ledger_turn);
	return 0;
}

void ledger_add_source(struct service *service, enum ledger_kind kind,
		       const struct ledger_source *source)
{
	if (service->ledger)
		service->ledger->sources[kind] = *source;
}

void ledger_close(struct service *service)
{
	struct ledger *ledger = service->ledger;

	if (!ledger)
		return;
	ledger->is_leaving = true;
	notices_leave(service);
	tdestroy(ledger->tree, ledger_free_entry);
	pthread_mutex_destroy(&ledger->lock);
	free(ledger);
}
