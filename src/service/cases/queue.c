#include "queue.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "prospect.h"
#include "store/changes/changes.h"
#include "urgency.h"

/* After more changes than this, the queue reads the waiting cases instead of the log. */
#define QUEUE_CHANGES_MAX 100000
#define QUEUE_NAME_LEN    (64 + 1)
/* After a start, the queue knows the decided cases that gates have opened within this time. */
#define QUEUE_RECENT_MS (2 * CASE_ATTEMPT_MS)

/* What a filter asks about a case. */
struct queue_traits {
	char site[QUEUE_NAME_LEN], purpose[QUEUE_NAME_LEN], gallery[GALLERY_NAME_MAX + 1];
	uint32_t min_rank;
};

/* The cases with the same traits, by urgency. A place's value is the end of its claim. */
struct queue_part {
	struct queue_part *next;
	struct queue_traits traits;
	struct case_line line;
	uint64_t arrival; /* the queue's `newest` when a case last entered the line */
};

struct case_queue {
	pthread_mutex_t reading; /* while it catches up; for the next two fields */
	struct changes_place seen;
	int64_t seen_ms; /* 0 before the first time, and after an error */

	/* For the rest. The writer takes it, so nobody reads the store under it. */
	pthread_mutex_t lock;
	uint64_t newest; /* the change to which it has caught up, or is catching up */
	struct queue_part *parts;
	struct case_line claims; /* by their end; a place's value is a queue_desk */
	struct case_line gates;  /* by their erasure; a place's value is the gate's queue_desk */

	struct latest latest; /* it has its own lock */
};

struct case_queue *queue_new(void)
{
	struct case_queue *queue = malloc(sizeof(*queue));

	if (queue)
		*queue = (struct case_queue){.reading = PTHREAD_MUTEX_INITIALIZER,
					     .lock = PTHREAD_MUTEX_INITIALIZER,
					     .latest = LATEST_INIT};
	return queue;
}

/* Drops the places whose time is over, except in the parts, and drops the empty parts. */
static void queue_trim(struct case_queue *queue, int64_t now_ms)
{
	pthread_mutex_lock(&queue->lock);
	case_line_trim(&queue->claims, now_ms);
	case_line_trim(&queue->gates, now_ms);
	for (struct queue_part **at = &queue->parts; *at;) {
		struct queue_part *part = *at;

		if (part->line.begin < part->line.end) {
			at = &part->next;
			continue;
		}
		*at = part->next;
		case_line_deinit(&part->line);
		free(part);
	}
	pthread_mutex_unlock(&queue->lock);
}

void queue_free(struct case_queue *queue)
{
	if (!queue)
		return;
	for (struct queue_part *part = queue->parts; part; part = part->next)
		case_line_deinit(&part->line);
	queue_trim(queue, INT64_MAX);
	latest_deinit(&queue->latest);
	case_line_deinit(&queue->gates);
	case_line_deinit(&queue->claims);
	pthread_mutex_destroy(&queue->reading);
	pthread_mutex_destroy(&queue->lock);
	free(queue);
}

struct latest *queue_latest(struct case_queue *queue)
{
	return &queue->latest;
}

static int64_t queue_desk(const char *endpoint)
{
	return (int64_t)(bytes_checksum(endpoint, strlen(endpoint)) >> 1);
}

static struct queue_traits queue_traits_of(const Biomatch__V1__Case *message)
{
	struct queue_traits traits = {.min_rank = message->min_rank};
	struct policy_endpoint endpoint;

	if (!policy_endpoint_parse(message->endpoint, &endpoint))
		snprintf(traits.site, sizeof(traits.site), "%s", endpoint.site);
	snprintf(traits.purpose, sizeof(traits.purpose), "%s", message->opened_for);
	snprintf(traits.gallery, sizeof(traits.gallery), "%s", message->gallery);
	return traits;
}

static bool queue_fits(const struct queue_filter *filter, const struct queue_traits *traits)
{
	return traits->min_rank <= filter->rank &&
	       (!filter->n_sites || case_lists(filter->sites, filter->n_sites, traits->site)) &&
	       (!filter->n_opened_for ||
		case_lists(filter->opened_for, filter->n_opened_for, traits->purpose)) &&
	       (!*filter->gallery || !strcmp(filter->gallery, traits->gallery)) &&
	       policy_has_gallery(filter->purpose, traits->gallery);
}

bool queue_admits(const struct queue_filter *filter, const Biomatch__V1__Case *message)
{
	const struct queue_traits traits = queue_traits_of(message);

	return queue_fits(filter, &traits);
}

int queue_check_filter(struct service_call *call, const struct queue_filter *filter)
{
	if (filter->n_sites <= QUEUE_FILTER_MAX && filter->n_opened_for <= QUEUE_FILTER_MAX)
		return 0;
	return call_failf(call, BM_EINVAL,
			  filter->n_sites > QUEUE_FILTER_MAX ? "sites" : "opened_for", "at most %d",
			  QUEUE_FILTER_MAX);
}

/* Under the lock: finds or makes a case's part. Returns NULL if memory is out. */
static struct queue_part *queue_part_of(struct case_queue *queue, const Biomatch__V1__Case *message)
{
	const struct queue_traits traits = queue_traits_of(message);
	struct queue_part *part;

	for (part = queue->parts; part; part = part->next) {
		if (part->traits.min_rank == traits.min_rank &&
		    !strcmp(part->traits.site, traits.site) &&
		    !strcmp(part->traits.purpose, traits.purpose) &&
		    !strcmp(part->traits.gallery, traits.gallery))
			return part;
	}
	part = malloc(sizeof(*part));
	if (part) {
		*part = (struct queue_part){.next = queue->parts, .traits = traits};
		queue->parts = part;
	}
	return part;
}

/* Under the lock: removes a case's claim, and the case from every part except one, or NULL. */
static void case_queue_remove(struct case_queue *queue, const struct case_place *place,
			      const struct queue_part *except)
{
	for (struct queue_part *part = queue->parts; part; part = part->next) {
		const struct case_place *found = case_line_find(&part->line, place);
		struct case_place claim = *place;

		if (!found)
			continue;
		claim.ms = found->value;
		case_line_remove(&queue->claims, &claim);
		if (part != except)
			case_line_remove(&part->line, place);
	}
}

/* Returns a checksum of what a list shows of a case. The renewal of a claim does not change it. */
static uint64_t queue_mark(const Biomatch__V1__Case *message)
{
	const uint64_t shown[] = {bytes_checksum(message->case_id, strlen(message->case_id)),
				  bytes_checksum(message->officer, strlen(message->officer)),
				  message->revision, message->joined, message->n_opinions};

	return bytes_checksum(shown, sizeof(shown));
}

/* Under the lock. The case may have had a place at any time that urgency_of returns for it. */
static int case_queue_place(struct case_queue *queue, const Biomatch__V1__Case *message,
			    struct urgency urgency)
{
	const int64_t former_ms[] = {case_queued_ms(message) + URGENCY_DUE_MS,
				     case_ms(message->decide_by), case_id_ms(message->case_id),
				     case_ms(message->decide_by) + URGENCY_PAIR_MS};
	struct queue_part *part = urgency.due_ms ? queue_part_of(queue, message) : NULL;
	struct case_place place = {.value = case_ms(message->claimed_until),
				   .until_ms = urgency.until_ms,
				   .mark = queue_mark(message)};
	int error;

	snprintf(place.id, sizeof(place.id), "%s", message->case_id);
	for (size_t i = 0; i < sizeof(former_ms) / sizeof(*former_ms); i++) {
		place.ms = former_ms[i];
		case_queue_remove(queue, &place, place.ms == urgency.due_ms ? part : NULL);
	}
	if (!urgency.due_ms)
		return 0;
	place.ms = urgency.due_ms;
	if (part && !case_line_find(&part->line, &place))
		part->arrival = queue->newest;
	error = part ? case_line_put(&part->line, &place) : BM_ENOMEM;
	if (error || case_state_for_officer(message) != CASE_STATE(CLAIMED))
		return error;
	place.ms = place.value;
	place.value = queue_desk(message->claimed_at);
	return case_line_put(&queue->claims, &place);
}

/* Under the lock. The message is NULL if the case is gone. */
static int queue_place_at_gate(struct case_queue *queue, const struct policy *policy,
			       const char *id, const Biomatch__V1__Case *message)
{
	struct case_place place = {.ms = case_id_ms(id)};

	snprintf(place.id, sizeof(place.id), "%s", id);
	if (!message || !prospect_may_open_gate(message) ||
	    urgency_is_office_work(policy, message)) {
		case_line_remove(&queue->gates, &place);
		return 0;
	}
	place.value = queue_desk(message->endpoint);
	return case_line_put(&queue->gates, &place);
}

/* The state to which the queue is being brought. */
struct queue_reading {
	struct service *service;
	struct db_txn *txn;
	const struct policy *policy;
	int64_t now_ms;
};

/* A damaged case is left out, so that the others can be decided. */
static int queue_note(const struct queue_reading *reading, const char *id)
{
	struct case_queue *queue = reading->service->case_queue;
	Biomatch__V1__Case *message;
	struct arena arena = {0};
	int error = case_read(reading->service, reading->txn, &arena, id, &message);

	pthread_mutex_lock(&queue->lock);
	if (!error)
		error = case_queue_place(queue, message,
					 urgency_of(reading->policy, message, reading->now_ms))
				?: queue_place_at_gate(queue, reading->policy, id, message)
				?: latest_note(&queue->latest, message);
	else if (error == BM_ECASE || error == BM_ECORRUPT)
		error = queue_place_at_gate(queue, reading->policy, id, NULL);
	pthread_mutex_unlock(&queue->lock);
	arena_deinit(&arena);
	return error;
}

/* An id has the end of its purpose's `keep`, so the recent cases of a purpose are adjacent. */
static int queue_read_verdicts(const struct queue_reading *reading,
			       const struct policy_purpose *purpose)
{
	const int64_t last_ms = reading->now_ms + (int64_t)purpose->cases.keep_ms;
	char id[CASE_ID_LEN + 1];
	bool is_held;
	int error = 0;

	snprintf(id, sizeof(id), "%0*" PRIx64, CASE_TIME_LEN,
		 (uint64_t)(last_ms - QUEUE_RECENT_MS));
	while (!error && case_next(reading->txn, CASES_DECIDED, id, &is_held) &&
	       case_id_ms(id) <= last_ms)
		error = queue_note(reading, id);
	return error;
}

static int queue_read_all(const struct queue_reading *reading)
{
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(reading->policy, &n);
	char id[CASE_ID_LEN + 1] = "";
	bool is_held;
	int error = 0;

	latest_refill(&reading->service->case_queue->latest);
	while (!error && case_next(reading->txn, CASES_WAITING, id, &is_held))
		error = queue_note(reading, id);
	for (size_t i = 0; !error && i < n; i++) {
		if (purposes[i].cases.open && purposes[i].operations >> POLICY_VERIFY & 1)
			error = queue_read_verdicts(reading, &purposes[i]);
	}
	return error;
}

/* The log tags the change of an item with the item's name, so nothing has to be decrypted. */
static int queue_read_changes(const struct queue_reading *reading, uint64_t last)
{
	uint8_t owner[CHANGES_OWNER_LEN];
	char id[CASE_ID_LEN + 1];
	struct bytes tag;
	int error = 0;

	for (uint64_t at = reading->service->case_queue->seen.sequence + 1; !error && at <= last;
	     at++) {
		if (changes_owner(reading->txn, at, owner, &tag) && case_id_of_item(tag, id))
			error = queue_note(reading, id);
	}
	return error;
}

/* Removes one place whose urgency is outdated. Returns false if there is none. */
static bool queue_take_lapsed(struct case_queue *queue, int64_t now_ms, struct case_place *out)
{
	bool found = false;

	pthread_mutex_lock(&queue->lock);
	for (const struct queue_part *part = queue->parts; !found && part; part = part->next) {
		const struct case_line *line = &part->line;

		for (size_t at = line->begin;
		     !found && at < line->end && line->places[at].ms <= now_ms; at++) {
			*out = line->places[at];
			found = out->until_ms <= now_ms;
		}
	}
	if (found)
		case_queue_remove(queue, out, NULL);
	pthread_mutex_unlock(&queue->lock);
	return found;
}

static int queue_catch_up(const struct queue_reading *reading)
{
	struct case_queue *queue = reading->service->case_queue;
	struct changes_place head;
	struct case_place lapsed;
	int error = changes_head(reading->txn, &head);

	if (error)
		return error;
	pthread_mutex_lock(&queue->lock);
	queue->newest = head.sequence;
	pthread_mutex_unlock(&queue->lock);
	/* If the clock was set back, cases that had expired wait again. */
	if (!queue->seen_ms || reading->now_ms < queue->seen_ms ||
	    changes_find(reading->txn, &queue->seen) ||
	    head.sequence - queue->seen.sequence > QUEUE_CHANGES_MAX)
		error = queue_read_all(reading);
	else
		error = queue_read_changes(reading, head.sequence);
	while (!error && queue_take_lapsed(queue, reading->now_ms, &lapsed))
		error = queue_note(reading, lapsed.id);
	error = error ?: reading->txn->error;
	queue->seen = head;
	queue->seen_ms = error ? 0 : reading->now_ms;
	queue_trim(queue, reading->now_ms);
	return error;
}

int queue_begin(struct service *service, struct db_txn *txn)
{
	struct policy_ref *ref = service_ref_policy(service);
	int error;

	pthread_mutex_lock(&service->case_queue->reading);
	error = db_begin_read(service->options.db, txn);
	if (!error) {
		error = queue_catch_up(
			&(struct queue_reading){service, txn, ref->policy, clock_wall_ms()});
		if (error)
			db_abort(txn);
	}
	pthread_mutex_unlock(&service->case_queue->reading);
	policy_unref(ref);
	return error;
}

/* If the queue is ahead of the transaction, the case may be a new one, and stays. */
bool queue_forget_gone(struct case_queue *queue, struct db_txn *txn, const struct case_place *place)
{
	struct changes_place head;

	if (case_is_undecided(txn, place->id) || txn->error || changes_head(txn, &head))
		return false;
	pthread_mutex_lock(&queue->lock);
	if (head.sequence == queue->newest)
		case_queue_remove(queue, place, NULL);
	pthread_mutex_unlock(&queue->lock);
	return true;
}

bool queue_next(struct case_queue *queue, const struct queue_filter *filter,
		struct case_place *place)
{
	const int64_t free_by_ms = filter->only_unclaimed ? clock_wall_ms() : INT64_MAX;
	const struct case_place *first = NULL;

	pthread_mutex_lock(&queue->lock);
	for (const struct queue_part *part = queue->parts; part; part = part->next) {
		const struct case_line *line = &part->line;
		size_t at = queue_fits(filter, &part->traits) ? case_line_after(line, place)
							      : line->end;

		while (at < line->end && line->places[at].value > free_by_ms)
			at++;
		if (at < line->end && (!first || case_line_compare(&line->places[at], first) < 0))
			first = &line->places[at];
	}
	if (first)
		*place = *first;
	pthread_mutex_unlock(&queue->lock);
	return first != NULL;
}

static bool queue_next_of(struct case_queue *queue, const struct case_line *line,
			  const char *endpoint, struct case_place *place)
{
	const int64_t desk = queue_desk(endpoint);
	bool found = false;

	pthread_mutex_lock(&queue->lock);
	for (size_t at = case_line_after(line, place); !found && at < line->end; at++) {
		found = line->places[at].value == desk;
		if (found)
			*place = line->places[at];
	}
	pthread_mutex_unlock(&queue->lock);
	return found;
}

bool queue_next_claim(struct case_queue *queue, const char *endpoint, struct case_place *place)
{
	return queue_next_of(queue, &queue->claims, endpoint, place);
}

bool queue_next_at_gate(struct case_queue *queue, const char *endpoint, struct case_place *place)
{
	return queue_next_of(queue, &queue->gates, endpoint, place);
}

/* Adds a copy of a name to a sorted list, unless the list has it. */
static int queue_add_name(struct service_call *call, const char *name, char **list, size_t *n)
{
	size_t at = *n;

	if (case_lists(list, *n, name))
		return 0;
	for (++*n; at && strcmp(list[at - 1], name) > 0; at--)
		list[at] = list[at - 1];
	list[at] = arena_strndup(&call->arena, name, strlen(name));
	return list[at] ? 0 : BM_ENOMEM;
}

static int queue_describe_part(struct service_call *call, const struct queue_filter *filter,
			       const struct queue_part *part, Biomatch__V1__ListCasesResponse *out)
{
	const size_t n = part->line.end - part->line.begin;
	int error;

	if (!n || !policy_has_gallery(filter->purpose, part->traits.gallery))
		return 0;
	if (queue_fits(filter, &part->traits)) {
		out->waiting += (uint32_t)n;
		out->arrival_mark = MAX(out->arrival_mark, part->arrival);
	}
	error = queue_add_name(call, part->traits.site, out->sites, &out->n_sites);
	return error ? error
		     : queue_add_name(call, part->traits.purpose, out->opened_for,
				      &out->n_opened_for);
}

int queue_describe(struct service_call *call, const struct queue_filter *filter,
		   Biomatch__V1__ListCasesResponse *out)
{
	struct case_queue *queue = call->service->case_queue;
	size_t room = 1;
	int error;

	pthread_mutex_lock(&queue->lock);
	for (const struct queue_part *part = queue->parts; part; part = part->next)
		room++;
	out->sites = call_alloc(call, room * sizeof(*out->sites));
	out->opened_for = call_alloc(call, room * sizeof(*out->opened_for));
	error = out->sites && out->opened_for ? 0 : BM_ENOMEM;
	for (const struct queue_part *part = queue->parts; !error && part; part = part->next)
		error = queue_describe_part(call, filter, part, out);
	pthread_mutex_unlock(&queue->lock);
	return error;
}
