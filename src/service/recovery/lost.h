/*
 * The lost time of some subjects, played in memory. Each stored encounter follows the lost moves
 * from subject to subject, and is marked if an erasure meets it. If the entries leave a doubt, the
 * encounter stays and its subject gets a task. Everything is in the call's memory.
 */
#ifndef SERVICE_RECOVERY_LOST_H
#define SERVICE_RECOVERY_LOST_H

#include "recovery.h"

#define LOST_MAX        500
#define LOST_ACTION(x)  BIOMATCH__V1__LOST_ACTION__LOST_ACTION_##x
#define LOST_TASK(x)    BIOMATCH__V1__RECOVERY_TASK_KIND__RECOVERY_TASK_KIND_##x
#define LOST_TASK_KINDS (LOST_TASK(DAMAGED) + 1)

struct lost_event {
	const Biomatch__V1__LostEntry *entry;
	int64_t earliest_ms, latest_ms;
	struct lost_person *person;                    /* NULL if a gallery was deleted */
	struct lost_person *named[CALL_MAX_GALLERIES]; /* one for each of named_subjects */
	bool is_lost;
};

/* A subject in one gallery. */
struct lost_person {
	struct lost_person *next;
	char *gallery, *id; /* id is NULL if the store does not have the subject */
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];

	/* What the store has. A time is 0 if there is no such thing. */
	size_t n_encounters, n_holds;
	int64_t holds_ms[GALLERY_MAX_HOLDS];
	int64_t first_case_ms, newest_ms; /* newest_ms is that of a case or an encounter */
	int64_t moved_ms;                 /* the last move from or to the subject */
	bool is_damaged;

	/* What the lost entries did. */
	size_t lost_holds;
	const struct lost_event *first_hold, *erased_by; /* erased_by is set only for cases */
	const struct lost_event *tasks[LOST_TASK_KINDS];
};

struct lost_encounter {
	struct lost_encounter *next;
	const struct gallery_encounter *facts;
	struct lost_person *home, *at; /* in the store, and in the lost time */
	const char *at_id;             /* the id of `at`; NULL if it is not known */
	const struct lost_event *erased_by;
};

struct lost {
	struct service_call *call;
	struct lost_event *events;
	size_t n_events, n_people;
	struct lost_person *people;
	struct lost_encounter *encounters;
};

/* Checks the request, asks policy about its galleries, and makes the events and people. */
int lost_parse(struct service_call *call, struct lost *lost) BM_MUST_CHECK;
/* Reads what the store and its audit log have about them. */
int lost_load(struct lost *lost, struct gallery_snapshot *snapshot) BM_MUST_CHECK;
int lost_play(struct lost *lost) BM_MUST_CHECK;

#endif
