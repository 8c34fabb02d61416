/* What a verdict does beyond its case: to the subject's standing, and to the write that waits. */
#ifndef SERVICE_CASES_EFFECTS_H
#define SERVICE_CASES_EFFECTS_H

#include "cases.h"
#include "service/enrolment/admission/pending.h"

/* Returns whether a verdict for the person would apply the case's write. */
bool effects_has_write(const Biomatch__V1__Case *message);
/* Returns whether the verdict in a gate's case refers its subject. */
bool effects_is_adverse(const Biomatch__V1__Case *decided);
/* Finds whether the verdict ends the id's suspicions. It changes nothing. */
int effects_clears_id(struct service_call *call, struct db_txn *txn,
		      const Biomatch__V1__Case *decided, bool *out) BM_MUST_CHECK;
/* Finds whether SAME bars the subject of a pair. It changes nothing. */
int effects_bars_pair(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *pair,
		      bool *out) BM_MUST_CHECK;
/* The writer's thread: refers or bars the subject of a decided case from now on. */
int effects_refer(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *decided,
		  Biomatch__V1__Reason reason, int64_t for_ms) BM_MUST_CHECK;
/*
 * The writer's thread: applies the effects of a new verdict. The caller stores the case. A merge
 * changes the case, so *decided may be replaced. `refused` says whether the previous verdict was
 * adverse. *clears says whether this one has cleared the id, and is for effects_settle.
 */
int effects_apply(struct service_call *call, struct db_txn *txn, bool refused,
		  struct pending *pending, Biomatch__V1__Case **decided,
		  bool *clears) BM_MUST_CHECK;
/* The writer's thread, after a lift: puts back the pictures that were set aside with a bar. */
int effects_of_lift(struct service_call *call, struct db_txn *txn, const char *gallery,
		    const char *subject) BM_MUST_CHECK;
/* After the commit. */
void effects_settle(struct service_call *call, const Biomatch__V1__Case *decided, bool clears);

#endif
