/*
 * The roll: the one table of the endpoints that are expected, certified and connected, and of the
 * travellers who wait at them. Metrics, alerts, the live page and the commands all show this table.
 *
 * Thread: any.
 * Errors: BM_ENOMEM, and those of reading the store.
 * Owns: nothing; a table is in the caller's arena.
 */
#ifndef SERVICE_ROLL_H
#define SERVICE_ROLL_H

#include "biomatch/arena.h"
#include "policy/posts.h"

struct service;

enum roll_certificate { ROLL_UNKNOWN, ROLL_VALID, ROLL_EXPIRED, ROLL_REVOKED };

struct roll_endpoint {
	unsigned number;
	bool is_connected; /* to this daemon, or to one of its peers */
	enum roll_certificate certificate;
	int64_t seen_ms, certified_until_ms; /* 0 if unknown */
};

struct roll_counts {
	unsigned expected, certified, connected;
	unsigned missing; /* not connected, although open */
	unsigned waiting; /* travellers whose case no officer has decided yet */
	unsigned overdue; /* those of them who have waited longer than max_wait_ms */
	int64_t longest_wait_ms;
};

/* The endpoints of one class at one site. */
struct roll_group {
	struct roll_group *next;
	const char *class;
	enum policy_duty duty;
	struct roll_counts counts;
	struct roll_endpoint *endpoints; /* counts.expected of them, by number */
};

/* A traveller who waits for an officer. The table names only the gate, because anybody may read it.
 */
struct roll_traveller {
	struct roll_traveller *next;
	struct policy_endpoint gate;
	int64_t since_ms;
	bool is_claimed;
};
#define ROLL_TRAVELLERS 5

struct roll_site {
	struct roll_site *next;
	const char *name;
	enum policy_duty duty;     /* the lowest of its groups' */
	bool is_away;              /* it is open, and none of its open endpoints is connected */
	struct roll_counts counts; /* without the endpoints of offices */
	struct roll_group *groups; /* by name */
	struct roll_traveller *travellers; /* the ROLL_TRAVELLERS longest waits, in that order */
};

struct roll_table {
	struct roll_site *sites; /* by name; without an estate, only those at which people wait */
	struct roll_counts counts;
	uint64_t max_wait_ms;
	int utc_offset_minutes;
	bool has_utc_offset; /* the policy states the sites' time zone */
	bool is_partial;     /* another daemon may serve endpoints, and does not report them */
};

int service_roll(struct service *service, struct arena *arena,
		 struct roll_table *out) BM_MUST_CHECK;

/* The travellers of a span of time. */
struct traffic_counts {
	unsigned passed, stopped;
};

/* A reload that has changed the policy or the certificates. */
struct traffic_reload {
	int64_t at_ms;   /* 0 for none */
	char policy[68]; /* the version that was in force afterwards */
};

#define TRAFFIC_RESULT_LEN 48

/* Most travellers of one class at a site are stopped. */
struct traffic_stop {
	struct traffic_stop *next;
	char class[64], reason[TRAFFIC_RESULT_LEN]; /* the commonest reason */
	int64_t since_ms;                           /* 0 if the latest travellers have passed */
	struct traffic_reload reload;               /* the last one before that time */
	struct traffic_reload earlier;              /* another one, if nobody has passed since */
};

/* The travellers of a class whom one reason has stopped. */
struct traffic_result {
	struct traffic_result *next;
	char name[TRAFFIC_RESULT_LEN];
	uint64_t travellers;
};

struct traffic_class {
	struct traffic_class *next;
	char name[64];
	uint64_t first_try, later_try, stopped;
	struct traffic_result *reasons; /* of those who were stopped */
};

#define TRAFFIC_MINUTES 60
#define TRAFFIC_RECENT  15

struct traffic_site {
	struct traffic_site *next;
	char name[64];
	struct traffic_counts recent;                   /* of the last TRAFFIC_RECENT minutes */
	struct traffic_counts minutes[TRAFFIC_MINUTES]; /* the present one first */
	struct traffic_class *classes;                  /* the recent travellers, by name */
	bool is_mostly_stopped;      /* most recent travellers were stopped, whatever the cause */
	struct traffic_stop *stops;  /* the classes that raise the alert (travellers/stoppage.h) */
	struct traffic_stop *causes; /* the other classes that make the site mostly stopped */
};

struct traffic_table {
	struct traffic_site *sites; /* those that have had travellers in the last hour, by name */
	int64_t since_ms;           /* the recent travellers are counted from this time */
	bool is_since_start; /* that is the daemon's start, so the span is shorter than usual */
};

/* Lists the travellers of all daemons. */
int service_traffic(struct service *service, struct arena *arena,
		    struct traffic_table *out) BM_MUST_CHECK;
/* The daemon reports a reload. The service finds out itself whether the policy has changed. */
void service_note_reload(struct service *service, bool has_new_certificates);

/* What the roll knows of a certificate. All is 0 for none. */
struct sighted {
	int64_t until_ms, lifetime_ms;
	bool is_personal;
};

/* The transport reports that a connection has begun or ended, and with which certificate. */
void service_note_connection(struct service *service, const char *uri, const struct sighted *shown,
			     bool began);
/* Returns whether an idle connection has to stay, because its endpoint would count as missing. */
bool service_keeps_connection(struct service *service, const char *uri);

#endif
