/*
 * The lost time of some subjects, played in memory. Each stored encounter follows the lost moves
 * from subject to subject, and is marked if an erasure meets it. If the entries leave a doubt, the
 * encounter stays and its subject gets a task. Everything is in the call's memory.
 */
#ifndef SERVICE_RECOVERY_LOST_H
#define SERVICE_RECOVERY_LOST_H

#include "recovery.h"
#include "service/core/protections.h"

#define LOST_MAX        500
#define LOST_ACTION(x)  BIOMATCH__V1__LOST_ACTION__LOST_ACTION_##x
#define LOST_TASK(x)    BIOMATCH__V1__RECOVERY_TASK_KIND__RECOVERY_TASK_KIND_##x
#define LOST_PART(x)    BIOMATCH__V1__REPLAY_PART__REPLAY_PART_##x
#define LOST_TASK_KINDS (LOST_TASK(PROTECTION_LOST) + 1)

/* What is known about a lost change of a protection. */
struct lost_protection {
	Biomatch__V1__AuditReplay replay;
	Biomatch__V1__ProtectionChange *change;
	const struct protection_kind *kind;       /* NULL if this service cannot read the change */
	Biomatch__V1__StandingReferral *referral; /* the content, if it is one */
	bool is_over; /* it has been repeated, changed again, or erased with its person */
	bool is_doubtful;
	/* When an encounter left each person; 0 for never. The protection may have gone with it. */
	int64_t left_ms[PROTECTION_PEOPLE];
};

struct lost_event {
	const Biomatch__V1__LostEntry *entry;
	int64_t earliest_ms, latest_ms;
	struct lost_person *person;                    /* NULL if it names no subject */
	struct lost_person *named[CALL_MAX_GALLERIES]; /* one for each of named_subjects */
	bool is_lost;
	struct lost_protection *protection; /* NULL unless the action is PROTECT */
};

/* A legal hold that the store has, or that a lost entry has placed. */
struct lost_hold {
	struct gallery_hold facts;
	const struct lost_event *placed_by; /* NULL for a stored one */
	/* The rest is about stored holds. */
	const struct lost_event *released_by;
	bool is_in_entries; /* a lost entry has placed or released it */
	bool stays;         /* its matter stands at the end of the lost time */
	bool is_lifted;
};

/* A list of holds. */
struct lost_holding {
	struct lost_holding *next;
	struct lost_hold *hold;
	const struct lost_event *event; /* that has brought the hold; NULL if it is stored here */
	bool is_over; /* of a missing hold: something since that entry has ended it */
};

/* A subject in one gallery. */
struct lost_person {
	struct lost_person *next;
	char *gallery, *id; /* id is NULL if the store does not have the subject */
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];

	/* What the store has. A time is 0 if there is no such thing. Referrals count as cases. */
	size_t n_encounters;
	struct lost_holding *stored_holds;
	int64_t first_case_ms, newest_ms; /* newest_ms is that of a case or an encounter */
	int64_t moved_ms;                 /* the last move from or to the subject */
	bool is_damaged;

	/* What the lost entries did. */
	struct lost_holding *holds;         /* that stand at the entry being played */
	struct lost_holding *missing_holds; /* that the stored subject needs at the end */
	const struct lost_event *erased_by; /* set only for cases */
	const struct lost_event *tasks[LOST_TASK_KINDS];
};

struct lost_encounter {
	struct lost_encounter *next;
	const struct gallery_encounter *facts;
	struct lost_person *home, *at; /* in the store, and in the lost time */
	const char *at_id;             /* the id of `at`; NULL if it is not known */
	const struct lost_event *erased_by, *deactivated_by, *moved_by;
};

struct lost {
	struct service_call *call;
	struct lost_event *events;
	size_t n_events, n_people;
	struct lost_person *people;
	struct lost_encounter *encounters;
	uint64_t expired; /* encounters, counted only for the end of the wait */
};

/* Checks the request, asks policy about its galleries, and makes the events and people. */
int lost_parse(struct service_call *call, struct lost *lost) BM_MUST_CHECK;
/* Reads what the store and its audit log have about them. */
int lost_load(struct lost *lost, struct gallery_snapshot *snapshot) BM_MUST_CHECK;
int lost_play(struct lost *lost) BM_MUST_CHECK;
/* After that: drops the protections, deactivations and holds that something later has overtaken. */
int lost_weigh(struct lost *lost, struct db_txn *txn) BM_MUST_CHECK;

/* lost_holds.c, for lost_load and lost_play. */
int lost_holds_load(const struct lost *lost, struct lost_person *person,
		    const struct gallery_hold *stored) BM_MUST_CHECK;
/* Plays a hold or a release. */
int lost_holds_play(const struct lost *lost, const struct lost_event *event) BM_MUST_CHECK;
/* An encounter brings the holds of its subject along. */
int lost_holds_pass_on(const struct lost *lost, const struct lost_event *event,
		       const struct lost_person *from, struct lost_person *to) BM_MUST_CHECK;
/* An erased or merged subject has no holds left. */
void lost_holds_end(const struct lost_event *event, struct lost_person *person);
/* After the last entry: finds the stored subjects that need the person's holds. */
int lost_holds_conclude(const struct lost *lost, struct lost_person *person) BM_MUST_CHECK;

/* The writer: these two count their changes, and give the person a task for any other. */
int lost_holds_release(const struct lost *lost, struct db_txn *txn, struct lost_person *person,
		       uint32_t *released) BM_MUST_CHECK;
int lost_holds_place(const struct lost *lost, struct db_txn *txn, struct lost_person *person,
		     uint32_t *placed) BM_MUST_CHECK;
/*
 * The writer, around a person's erasures in one transaction. No hold stood when they were first
 * made, so one that the entries place or release must not prevent them now.
 */
int lost_holds_lift(const struct lost *lost, struct db_txn *txn,
		    const struct lost_person *person) BM_MUST_CHECK;
int lost_holds_put_back(const struct lost *lost, struct db_txn *txn,
			const struct lost_person *person) BM_MUST_CHECK;

/* Returns the first or the second person of a protection. */
static inline struct lost_person *lost_person_of(const struct lost_event *event, size_t i)
{
	return i ? event->named[0] : event->person;
}

static inline bool lost_same_name(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
	return a.len && a.len == b.len && !memcmp(a.data, b.data, a.len);
}

/* Returns whether an event has erased a person with all that was held about them. */
static inline bool lost_erases_person(const struct lost_event *event,
				      const struct lost_person *person)
{
	return event->entry->action == LOST_ACTION(ERASE) && !event->entry->subject_stays &&
	       (event->person ? event->person == person
			      : !strcmp(event->entry->galleries[0], person->gallery));
}

/* Returns an entry that names the caller and the lost entry. */
Biomatch__V1__AuditEntry lost_entry_of(const struct service_call *call,
				       const struct lost_event *event);
/* The same with the people and the sealed change of a protection. */
Biomatch__V1__AuditEntry lost_protection_entry(const struct service_call *call,
					       const struct lost_event *event);
/* The writer: repeats a protection and counts it, unless it is over or turns out to be doubtful. */
int lost_protect(const struct lost *lost, struct db_txn *txn, const struct lost_event *event,
		 uint32_t *repeated) BM_MUST_CHECK;

#endif
