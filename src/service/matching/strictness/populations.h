/*
 * The people on whom purposes hold their false match rates: those of each gallery, those who
 * matched lately at each class of endpoints, and the faces that a purpose without galleries has
 * seen. A thread surveys a population again when it has changed. Its faces are in memory alone.
 */
#ifndef SERVICE_STRICTNESS_POPULATIONS_H
#define SERVICE_STRICTNESS_POPULATIONS_H

#include "biomatch/v1/admin_service.pb-c.h"
#include "service/matching/decide/claim.h"
#include "service/matching/decide/neighbourhood.h"

/* Surveys the galleries that the policy asks for, so that the first call finds them measured. */
int populations_open(struct service *service) BM_MUST_CHECK;
void populations_close(struct service *service);
extern const struct job populations_job;

/* A person who has matched belongs to the endpoint's class from then on. */
void populations_note(struct service_call *call, const struct claim *claim);
/* A reference that was brought joins the faces that the purpose has seen, if it keeps them. */
void populations_see(struct service_call *call, const struct probe *reference);
/* Adds the samples that correct the scores in a gallery; NULL for a reference that was brought. */
void populations_find_neighbourhoods(const struct terms *terms, const char *gallery,
				     struct neighbourhoods *out);
/* Returns the people in the largest of these samples by a pack, or 0 if there is none. */
size_t populations_count_people(const struct terms *terms, const char *gallery,
				const struct pack *pack);
/* Raises the thresholds of a comparison to what the strictest of its populations needs. */
void populations_calibrate(const struct terms *terms, struct strictness *how);
/* Adds a gallery's surveys to the response. */
int populations_report(struct service_call *call, const struct gallery_info *gallery,
		       Biomatch__V1__GetGalleryResponse *out) BM_MUST_CHECK;
void populations_write_metrics(struct service *service, struct scrape *out);

#endif
