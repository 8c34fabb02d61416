/*
 * The list of all that ends on a known date (docs/runbook.md#biomatchendssoon). Things of one kind
 * and group share a line, which names the one that needs a person first.
 *
 * Thread: a list belongs to one thread.  Errors: none.  Owns: nothing.
 */
#ifndef WATCH_ALERTS_ENDS_H
#define WATCH_ALERTS_ENDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What renews itself does so earlier, so it becomes due only if that has failed. */
#define ENDS_NOTICE_DAYS 45
#define ENDS_URGENT_DAYS 7
/* If the list fills up, the further groups of a kind share one line. */
#define ENDS_MAX      96
#define ENDS_NAME_MAX 256

enum ends_what {
	ENDS_SERVER,
	ENDS_CA,
	ENDS_ENDPOINT,
	ENDS_PERSON,
	ENDS_POSTGRESQL,
	ENDS_PROVIDER,
	ENDS_REVOCATIONS,
	ENDS_PASSPORT_CA,
	ENDS_PASSPORT_LIST,
	ENDS_ESTATE,
	ENDS_ROOM,
	ENDS_KINDS,
};

struct ends_kind {
	const char *what;           /* in metrics and /status */
	const char *title;          /* the words before a name */
	const char *then, *command; /* what happens at the end, and what prevents it */
	unsigned days;              /* of notice */
	double share;               /* the notice is at most this share of the lifetime */
	bool lapses; /* it may end on purpose, and is listed only for as long again as its notice */
};
extern const struct ends_kind ends_kinds[ENDS_KINDS];

struct ends_thing {
	enum ends_what what;
	const char *group, *name; /* group may be NULL */
	int64_t ends_ms;          /* 0 if it does not end */
	int64_t lifetime_ms;      /* 0 if it has none */
	bool stops_travellers;    /* it becomes urgent shortly before its end */
};

struct ends_line {
	enum ends_what what;
	char group[ENDS_NAME_MAX], name[ENDS_NAME_MAX];
	int64_t ends_ms;
	unsigned count, due, urgent; /* of its things */
};

/* Begin with a zeroed list, and set now_ms. */
struct ends {
	int64_t now_ms;
	size_t n;
	struct ends_line lines[ENDS_MAX];
};

void ends_add(struct ends *list, const struct ends_thing *thing);
/* Puts the due lines first, and sorts both parts by day and kind. */
void ends_sort(struct ends *list);

#endif
