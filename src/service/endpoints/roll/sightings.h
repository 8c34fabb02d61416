/*
 * What is known about each endpoint: from its connections, from the CA's record, and from other
 * daemons. Facts merge in any order and any number of times. Nothing is stored. Any thread.
 */
#ifndef SERVICE_ROLL_SIGHTINGS_H
#define SERVICE_ROLL_SIGHTINGS_H

#include "biomatch/node/v1/node_service.pb-c.h"
#include "service/roll.h"

/* Other daemons count an endpoint as connected for this long after they were told. */
#define SIGHTINGS_LEASE_MS 10000
/* A message with this many stays within WIRE_MAX_FIELDS. */
#define SIGHTINGS_PAGE 1000

/* What the CA's record says about an endpoint. */
struct issued {
	/* Old lines are dropped, so this is the last event's Unix time plus the number of lines. */
	uint32_t version;
	struct sighted last;      /* of the certificates that are not revoked, the last to end */
	int64_t revoked_until_ms; /* the last end of those that are */
};

struct sightings_holder {
	const char *uri;
	bool is_connected;
	struct sighted shown, issued; /* the last of each to end, unless it is revoked */
};

/* Returns NULL if memory is out. */
struct sightings *sightings_new(void);
void sightings_free(struct sightings *all);

int sightings_connect(struct sightings *all, const char *uri, const struct sighted *shown,
		      bool began) BM_MUST_CHECK;
int sightings_issue(struct sightings *all, const char *uri,
		    const struct issued *issued) BM_MUST_CHECK;
/* Returns the number of the endpoint's connections to this daemon. */
unsigned sightings_connections(struct sightings *all, const char *uri);
/* Sets all but the number, in a struct that was zeroed. */
void sightings_describe(struct sightings *all, const char *uri, struct roll_endpoint *out);
/* Visits every endpoint, without holding the lock. */
void sightings_each(struct sightings *all,
		    void (*visit)(void *ctx, const struct sightings_holder *holder), void *ctx);

/* Lists up to SIGHTINGS_PAGE endpoints for another daemon, after skipping some. */
int sightings_list(struct sightings *all, size_t skip, struct arena *arena,
		   Biomatch__Node__V1__Sighting ***out, size_t *n) BM_MUST_CHECK;
/*
 * Lists all endpoints in a form that stays the same while nothing happens: only this daemon's
 * connections have a lease, and no connected endpoint has a seen_ms.
 */
int sightings_list_steady(struct sightings *all, struct arena *arena,
			  Biomatch__Node__V1__Sighting ***out, size_t *n) BM_MUST_CHECK;
int sightings_merge(struct sightings *all, Biomatch__Node__V1__Sighting *const *list,
		    size_t n) BM_MUST_CHECK;

#endif
