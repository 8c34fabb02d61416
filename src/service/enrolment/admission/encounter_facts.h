/*
 * What Enrol and UpdateEncounter share: the facts of an encounter, and what is kept with it.
 */
#ifndef SERVICE_ADMISSION_ENCOUNTER_FACTS_H
#define SERVICE_ADMISSION_ENCOUNTER_FACTS_H

#include "biomatch/v1/enrolment_service.pb-c.h"
#include "service/core/call.h"

/* Reads an encounter's facts; those that are unset stay as they are in to. */
int encounter_facts_read(struct service_call *call, const Biomatch__V1__Encounter *from,
			 int64_t now, struct gallery_encounter *to) BM_MUST_CHECK;
/* Whether a status is INACTIVE; unset, it changes nothing. */
int encounter_facts_read_status(struct service_call *call, const char *field,
				Biomatch__V1__EncounterStatus status, bool *inactive) BM_MUST_CHECK;
/*
 * Ends it when the purpose's retention does, which counts from the capture, or from the enrolment
 * where that is said to have come first. One that would be over already is refused.
 */
int encounter_facts_limit(struct service_call *call, const struct policy_purpose *purpose,
			  int64_t now, struct gallery_encounter *to) BM_MUST_CHECK;

/* BM_EFULL where the store has no room for another reference. */
int encounter_facts_check_room(struct service_call *call) BM_MUST_CHECK;
/*
 * Has the remembered answer erased with this encounter, of which it tells; owners has room for
 * another.
 */
int encounter_facts_add_owner(struct service_call *call, struct db_txn *txn,
			      struct requests_owner *owners, const char *subject,
			      const char *encounter) BM_MUST_CHECK;

#endif
