/* The parts of `audit replay`. Functions that return an int return an exit code. */
#ifndef CLI_AUDIT_REPLAY_H
#define CLI_AUDIT_REPLAY_H

#include "audit.h"
#include "biomatch/v1/recovery_service.pb-c.h"

#define ACTION(name) BIOMATCH__V1__LOST_ACTION__LOST_ACTION_##name

/*
 * A lost entry that is sent to the service. `message` points into this struct and into the arena.
 */
struct replay_event {
	Biomatch__V1__LostEntry message;
	Biomatch__V1__Receipt receipt;
	Google__Protobuf__Timestamp earliest, latest;
	uint8_t hash[AUDIT_HASH_LEN];
	int64_t time_ms;
	bool has_whole_seconds;
	const struct audit_restored *restore; /* that has undone it; NULL if none is known */
	size_t group;                         /* subjects that moves have joined share one */
};

/* A growing array. Begin with all zeros, and free `at`. */
struct replay_array {
	void *at;
	size_t n, room;
};

struct replay {
	struct cli *cli;
	struct audit_restores restores;
	struct arena arena;
	/* Pointers to events, oldest first: those of whole galleries are kept apart. */
	struct replay_array events, gallery_events;
	struct replay_array withdrawn; /* hashes */
	struct replay_array writes;    /* that are listed if they are lost */
	json_t *groups, *listed; /* of those writes: all by a key, and those with a lost one */
	bool is_awaited;         /* the service warns that erased people may be back */
	bool after_promotion;    /* and the only cause is a forced promotion */
	int64_t lost_since_ms;   /* by the service; 0 if it does not know */
	bool leaves_erasure;     /* a task is an erasure that was not repeated */
	bool is_same_log;        /* the files join the service's log where it was last restored */
	int64_t reaches_ms;      /* the last lost entry of the files; 0 if they have none */
	json_t *warnings, *tasks;
	uint64_t encounters, subjects, galleries, protections, holds, releases;
	uint64_t expired; /* encounters that are erased once the wait has ended */
};

/* Copies an element to the end of an array. */
int replay_push(const struct replay *replay, struct replay_array *array, const void *element,
		size_t size) BM_MUST_CHECK;
void replay_sort(struct replay_array *array, size_t size,
		 int (*compare)(const void *a, const void *b));
/* Compares two pointers to events by the order in which they happened. */
int replay_compare_times(const void *a, const void *b);
int replay_compare_hashes(const void *a, const void *b);
bool replay_is_withdrawn(const struct replay *replay, const uint8_t *hash);
int replay_warn(struct replay *replay, const char *format, ...)
	__attribute__((format(printf, 2, 3))) BM_MUST_CHECK;
/* Adds a response to the result. */
int replay_count(struct replay *replay,
		 const Biomatch__V1__RepeatErasuresResponse *response) BM_MUST_CHECK;

/* audit_replay_list.c: the page is in the arena of cli. */
int replay_ask_restores(struct replay *replay, Biomatch__V1__ListRestoresRequest *request,
			const Biomatch__V1__ListRestoresResponse **page) BM_MUST_CHECK;

/* audit_replay_kinds.c */
struct replay_plan {
	const char *name; /* of the operation; NULL if the entry makes no event */
	Biomatch__V1__LostAction action;
	bool is_complete;
	const char *advice; /* NULL if the entry is not listed */
};
struct replay_plan replay_plan_for(const Biomatch__V1__AuditEntry *entry);

/* audit_replay_list.c: notes a write that is not repeated, and later lists those that are lost. */
int replay_note_write(struct replay *replay, const Biomatch__V1__AuditEntry *entry,
		      const uint8_t *hash, const char *advice) BM_MUST_CHECK;
int replay_list(struct replay *replay) BM_MUST_CHECK;

/* audit_replay_read.c: returns when the lost time of a restore, or with NULL of --from, begins. */
int64_t replay_since_ms(const struct replay *replay, const struct audit_restored *restore);
/* Collects the events of the files that the arguments name. */
int replay_read(struct replay *replay) BM_MUST_CHECK;
/* audit_replay_send.c: has the service find their subjects and repeat them. */
int replay_send(struct replay *replay) BM_MUST_CHECK;
/* Ends the service's warning, unless this is a dry run, and counts what has expired. */
int replay_end(struct replay *replay, Biomatch__V1__ReplayEnd why) BM_MUST_CHECK;

#endif
