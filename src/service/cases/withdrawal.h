/* What a review does with the faces that were stored on a wrong verdict. */
#ifndef SERVICE_CASES_WITHDRAWAL_H
#define SERVICE_CASES_WITHDRAWAL_H

#include "cases.h"
#include "store/gallery/faces.h"

/* Returns whether the case's verdict lets a face be stored, by its write or by a later one. */
bool withdrawal_is_possible(const struct service_call *call, const Biomatch__V1__Case *decided);

/* What the withdrawal of such a verdict would do in the case's gallery. */
struct withdrawal {
	bool sets_aside, puts_back;
	uint32_t refer_seconds; /* 0 if the holder has a picture in use afterwards */
};
struct withdrawal withdrawal_foresee(const Biomatch__V1__Case *decided,
				     const struct gallery_faces *has);
/* The writer's thread, after the new verdict's effects. The caller stores the case. */
int withdrawal_apply(struct service_call *call, struct db_txn *txn,
		     Biomatch__V1__ReviewCaseResponse *out) BM_MUST_CHECK;

#endif
