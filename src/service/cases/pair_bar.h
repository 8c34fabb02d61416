/* Which of a pair's two ids the finding SAME bars. */
#ifndef SERVICE_CASES_PAIR_BAR_H
#define SERVICE_CASES_PAIR_BAR_H

#include "cases.h"

/*
 * Notes that id in the case's last opinion, and makes it the subject of the call's audit entry.
 * `named` is "" if the request names none. Other opinions pass here without effect.
 */
int pair_bar_choose(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *message,
		    const char *named) BM_MUST_CHECK;
/* Makes the candidate the case's subject. */
void pair_bar_turn(Biomatch__V1__Case *pair);

#endif
