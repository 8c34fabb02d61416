#include "transactions.h"

#include <stddef.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "policy/step/step.h"

static uint64_t transaction_key(uint64_t spot, uint64_t whose)
{
	const uint64_t parts[] = {spot, whose};

	return bytes_checksum(parts, sizeof(parts)) ?: 1;
}

/* A failure that names nobody must not take the name of a traveller who is to come back. */
static uint64_t transaction_name(const struct traveller_try *try)
{
	const uint64_t nobody = try->is_failure ? try->body : try->purpose;

	return transaction_key(try->spot, try->subject ?: try->document ?: nobody);
}

/* Returns the reason of the first step that is not passed, or NULL. */
static const char *transaction_stop(const struct transaction *transaction)
{
	const struct traveller_try *last = &transaction->last;

	for (enum traveller_step step = 0; step < TRAVELLER_STEPS; step++) {
		if (transaction->failure.stop && step == transaction->failure.step)
			return transaction->failure.stop;
		/* A search that has found the traveller's own record has found no duplicate. */
		if (step == TRAVELLER_SEARCH && last->duplicate && last->duplicate == last->subject)
			continue;
		if (transaction->stops[step])
			return transaction->stops[step];
	}
	return NULL;
}

static const char *transaction_result(const struct transaction *transaction)
{
	return transaction_stop(transaction)
		       ?: (transaction->was_retaken ? TRAVELLER_LATER_TRY : TRAVELLER_FIRST_TRY);
}

static void transaction_end(struct transactions *all, struct transaction *transaction)
{
	if (transaction->result)
		all->count(all->ctx, &transaction->last.place, transaction->result);
	transaction->result = NULL;
	transaction->has_ended = true;
}

static void transaction_withdraw(struct transactions *all, struct transaction *transaction)
{
	if (transaction->result)
		all->note(all->ctx,
			  &(struct traveller){transaction->last.place, transaction->result}, NULL);
	transaction->result = NULL;
}

static bool transaction_is_over(const struct transaction *transaction, int64_t now_ns)
{
	return transaction->last.now_ns <= now_ns - TRANSACTION_PAUSE_NS;
}

/* Returns whether this step or a later one has asked for a picture that has not come. */
static bool transaction_waits(const struct transaction *transaction, enum traveller_step from)
{
	for (size_t i = 0; i < TRANSACTION_QUESTIONS; i++) {
		if (transaction->questions[i].wants_picture &&
		    transaction->questions[i].step >= from)
			return true;
	}
	return false;
}

/* After an enrolment, no earlier step needs its picture: an officer has let the person pass. */
static bool transaction_is_complete(const struct transaction *transaction)
{
	const struct traveller_try *last = &transaction->last;
	const enum traveller_step from =
		last->step == TRAVELLER_ENROL ? TRAVELLER_ENROL : TRAVELLER_COMPARE;

	return last->is_last_step && !last->stop && !transaction_waits(transaction, from);
}

/* Returns the try's question, or else the place for it. */
static struct transaction_question *transaction_find_question(struct transaction *transaction,
							      const struct traveller_try *try)
{
	struct transaction_question *questions = transaction->questions;
	size_t i = 0;

	while (i < TRANSACTION_QUESTIONS - 1 && questions[i].id && questions[i].id != try->question)
		i++;
	return &questions[i];
}

static bool transaction_is_repeat(const struct transaction_question *question,
				  const struct traveller_try *try)
{
	return try->request && try->request == question->request &&
	       question->repeats < STEP_FREE_REPEATS;
}

/* Returns the question as it is with this try. Each new photograph gets its own captures. */
static struct transaction_question transaction_ask(const struct transaction_question *before,
						   const struct traveller_try *try)
{
	const bool is_repeat = transaction_is_repeat(before, try);
	struct transaction_question now = {.id = try->question,
					   .name = try->subject ?: try->document,
					   .request = try->request,
					   .step = (uint8_t)try->step,
					   .tries = 1,
					   .wants_picture = try->wants_picture,
					   .wants_photograph = try->wants_photograph};

	if (before->id != now.id || !(is_repeat || before->wants_picture))
		return now;
	if (before->name == now.name)
		now.tries = (uint8_t)(before->tries + !is_repeat);
	now.photographs = (uint8_t)(before->photographs + (before->wants_photograph && !is_repeat));
	now.repeats = (uint8_t)(before->repeats + is_repeat);
	return now;
}

static bool transaction_continues(struct transaction *transaction, const struct traveller_try *try)
{
	const struct transaction_question *question = transaction_find_question(transaction, try);
	const struct traveller_try *last = &transaction->last;
	const bool is_next_step = try->step > last->step;
	const bool waits = transaction_waits(transaction, TRAVELLER_COMPARE);
	const bool fails_again = try->is_failure && transaction->failure.stop;

	if (transaction_is_over(transaction, try->now_ns))
		return false;
	if (transaction_is_repeat(question, try) ||
	    (try->body && try->body == transaction->failure.body) ||
	    (try->is_resent && try->subject == last->subject))
		return true;
	if (transaction->has_ended)
		return false;
	if (try->former_spot)
		return true;
	if (!is_next_step && !waits && !transaction_stop(transaction))
		return false;
	if (try->subject && last->subject)
		return try->subject == last->subject;
	if (try->document && last->document)
		return try->document == last->document ||
		       (question->wants_photograph && !try->shares_spot);
	/* Otherwise everybody who is refused during an outage would be one traveller. */
	if (fails_again)
		return false;
	/* A denied call may have no purpose. */
	if (is_next_step)
		return (try->purpose == last->purpose || try->is_failure) &&
		       !(waits && try->shares_spot);
	if (try->shares_spot && (!try->request || try->request != question->request))
		return false;
	return waits && question->id == try->question &&
	       try->now_ns - last->now_ns <= TRANSACTION_RETAKE_NS;
}

/*
 * Returns whether a try that continues the transaction is another person's all the same. Without
 * this, a door that finds nobody, or a gate that sends one wrong id for everybody, would have
 * hardly any travellers. No face is seen with a misspelt id, so a traveller then has the usual
 * tries.
 */
static bool transaction_changes_hands(const struct transaction *transaction,
				      const struct traveller_try *try)
{
	if (try->is_misspelt)
		return transaction->misspellings >= STEP_TRIES;
	return try->face && transaction->last.face && try->face != transaction->last.face;
}

/* The captures keep their numbers, so an endpoint comes to an end even if the faces mislead. */
static void transaction_hand_over(struct transactions *all, struct transaction *transaction)
{
	transaction_end(all, transaction);
	memset(transaction->stops, 0, sizeof(transaction->stops));
	transaction->last = (struct traveller_try){0};
	transaction->serial = transaction->misspellings = 0;
	transaction->was_retaken = transaction->has_ended = false;
}

/* A failure leaves the steps and the captures as they are, for the try that may follow. */
static void transaction_take_failure(struct transaction *transaction,
				     const struct traveller_try *try)
{
	struct traveller_try *last = &transaction->last;

	if (!last->spot || last->is_failure) {
		*last = *try;
		transaction->name = transaction_name(try);
	}
	last->now_ns = try->now_ns;
	last->place = try->place;
	transaction->failure.stop = try->stop;
	transaction->failure.step = try->step;
	transaction->failure.body = try->may_repeat ? try->body : 0;
}

/* The transaction is zeroed if this is its first try. */
static void transaction_take(struct transaction *transaction, const struct traveller_try *try)
{
	struct transaction_question *question = transaction_find_question(transaction, try);
	const struct traveller_try before = transaction->last;
	struct traveller_try *last = &transaction->last;

	*last = *try;
	if (!try->subject)
		last->subject = before.subject;
	if (!try->document)
		last->document = before.document;
	if (!try->face)
		last->face = before.face;
	if (try->step != TRAVELLER_SEARCH)
		last->duplicate = before.duplicate;
	if (before.spot && !before.is_failure && !transaction_is_repeat(question, try))
		transaction->was_retaken |=
			try->step <= before.step || question->id == try->question;
	transaction->stops[try->step] = try->stop;
	memset(&transaction->failure, 0, sizeof(transaction->failure));
	transaction->misspellings += try->is_misspelt;
	*question = transaction_ask(question, try);
	if (try->wants_picture || !transaction_waits(transaction, TRAVELLER_COMPARE))
		transaction->name = transaction_name(try);
}

static struct transaction *transactions_find(struct transactions *all, uint64_t key)
{
	struct transaction *set = all->open[key % TRANSACTIONS_SETS];

	for (size_t i = 0; i < TRANSACTIONS_WAYS; i++) {
		if (set[i].key == key)
			return &set[i];
	}
	return NULL;
}

/* Returns NULL if the try is a new traveller's. */
static struct transaction *transactions_find_own(struct transactions *all,
						 const struct traveller_try *try)
{
	const uint64_t keys[] = {transaction_key(try->spot, try->body), transaction_name(try),
				 try->former_spot ?: try->spot};

	for (size_t i = try->body ? 0 : 1; i < sizeof(keys) / sizeof(*keys); i++) {
		struct transaction *found = transactions_find(all, keys[i]);

		if (found && transaction_continues(found, try))
			return found;
	}
	return NULL;
}

/* Returns an unused slot in the set of a key, or else the one that is least needed. */
static struct transaction *transactions_find_room(struct transactions *all, uint64_t key)
{
	struct transaction *set = all->open[key % TRANSACTIONS_SETS], *least = set;

	for (size_t i = 0; i < TRANSACTIONS_WAYS; i++) {
		if (!set[i].key)
			return &set[i];
		if (set[i].has_ended == least->has_ended ? set[i].last.now_ns < least->last.now_ns
							 : set[i].has_ended)
			least = &set[i];
	}
	return least;
}

/* Takes a transaction out of its slot. Returns a zeroed one for NULL. */
static struct transaction transactions_remove(struct transaction *slot)
{
	const struct transaction transaction = slot ? *slot : (struct transaction){0};

	if (slot)
		bytes_wipe(slot, sizeof(*slot));
	return transaction;
}

static void transactions_put(struct transactions *all, uint64_t key,
			     const struct transaction *transaction)
{
	struct transaction *slot = transactions_find(all, key) ?: transactions_find_room(all, key);

	if (slot->key)
		transaction_end(all, slot);
	*slot = *transaction;
	slot->key = key;
}

/* Another picture or a repeated call may still come, as at a gateway. */
static void transactions_set_aside(struct transactions *all, uint64_t spot)
{
	struct transaction former = transactions_remove(transactions_find(all, spot));

	if (!former.key)
		return;
	if (!transaction_waits(&former, TRAVELLER_COMPARE) && !former.failure.body)
		transaction_end(all, &former);
	transactions_put(all, former.name, &former);
}

unsigned transactions_number(struct transactions *all, const struct traveller_try *try)
{
	struct transaction *own = transactions_find_own(all, try);
	struct transaction_question now;

	if (!own)
		return 1;
	now = transaction_ask(transaction_find_question(own, try), try);
	return MAX(now.tries, try->wants_photograph ? now.photographs + 1u : 0);
}

/* Returns a checksum of the subject, the question, the site and the class. */
static uint64_t transaction_person(const struct traveller_try *try)
{
	const struct traveller_place *place = &try->place;
	const uint64_t parts[] = {try->subject, try->question,
				  bytes_checksum(place->site, strlen(place->site)),
				  bytes_checksum(place->class, strlen(place->class))};

	return bytes_checksum(parts, sizeof(parts)) ?: 1;
}

static void transactions_note_whereabouts(struct transactions *all, const struct traveller_try *try)
{
	const struct transaction_whereabouts now = {transaction_person(try), try->spot};
	struct transaction_whereabouts *set = all->asked[now.person % TRANSACTIONS_SETS];
	size_t i = 0;

	while (i < TRANSACTIONS_WAYS - 1 &&
	       (set[i].person != now.person || set[i].spot != now.spot))
		i++;
	memmove(set + 1, set, i * sizeof(*set));
	*set = now;
}

/*
 * A subject who passes may have left a neighbouring endpoint after a poor picture. This takes them
 * out of the count there, and returns whether it did. A face that did not match stays stopped,
 * because it may be that of somebody else.
 */
static bool transactions_leave_others(struct transactions *all, const struct traveller_try *try)
{
	const uint64_t person = transaction_person(try);
	struct transaction_whereabouts *set = all->asked[person % TRANSACTIONS_SETS];
	bool has_left = false;

	for (struct transaction_whereabouts *at = set; at < set + TRANSACTIONS_WAYS; at++) {
		struct transaction *other;

		if (at->person != person)
			continue;
		other = transactions_find(all, at->spot);
		if (!other || other->last.subject != try->subject)
			other = transactions_find(all, transaction_key(at->spot, try->subject));
		if (other && other->result && other->last.is_poor &&
		    transaction_waits(other, TRAVELLER_COMPARE) &&
		    !transaction_is_over(other, try->now_ns)) {
			transaction_withdraw(all, other);
			has_left = true;
		}
		*at = (struct transaction_whereabouts){0};
	}
	return has_left;
}

/* Takes the try, and corrects the count. */
static void transactions_count_try(struct transactions *all, struct transaction *transaction,
				   const struct traveller_try *try)
{
	const struct traveller before = {transaction->last.place, transaction->result};

	if (try->is_failure)
		transaction_take_failure(transaction, try);
	else
		transaction_take(transaction, try);
	if (try->is_unreported)
		return;
	if (try->subject && try->is_poor)
		transactions_note_whereabouts(all, try);
	else if (try->subject && !try->stop)
		transaction->was_retaken |= transactions_leave_others(all, try);
	transaction->result = transaction_result(transaction);
	all->note(all->ctx, before.result ? &before : NULL,
		  &(struct traveller){try->place, transaction->result});
}

struct transaction_state transactions_add(struct transactions *all, const struct traveller_try *try)
{
	struct transaction *own = transactions_find_own(all, try);
	struct transaction transaction;

	/* The repeat of a finished traveller's request must not disturb the next traveller. */
	if (own && (own->has_ended || (try->is_resent && try->step == own->last.step))) {
		if (try->is_failure)
			return (struct transaction_state){0};
		/* The count stays, but the alert has to learn that the endpoint works now. */
		transaction_take(own, try);
		return (struct transaction_state){try->is_unreported ? 0 : own->serial,
						  transaction_stop(own)};
	}
	transaction = transactions_remove(own);
	if (transaction_changes_hands(&transaction, try))
		transaction_hand_over(all, &transaction);
	transaction.serial = transaction.serial ?: ++all->begun;
	transactions_set_aside(all, try->spot);
	transactions_count_try(all, &transaction, try);
	if (!try->is_failure && transaction_is_complete(&transaction))
		transaction_end(all, &transaction);
	transactions_put(all, try->spot, &transaction);
	return (struct transaction_state){try->is_unreported ? 0 : transaction.serial,
					  transaction_stop(&transaction)};
}

uint64_t transactions_withdraw(struct transactions *all, uint64_t spot)
{
	struct transaction transaction = transactions_remove(transactions_find(all, spot));
	const uint64_t serial = transaction.result ? transaction.serial : 0;

	transaction_withdraw(all, &transaction);
	return serial;
}

void transactions_expire(struct transactions *all, int64_t now_ns)
{
	for (size_t set = 0; set < TRANSACTIONS_SETS; set++) {
		for (size_t way = 0; way < TRANSACTIONS_WAYS; way++) {
			struct transaction *transaction = &all->open[set][way];

			if (!transaction->key || !transaction_is_over(transaction, now_ns))
				continue;
			transaction_end(all, transaction);
			bytes_wipe(transaction, sizeof(*transaction));
		}
	}
}
