/* Says whether the findings of a case are against its subject. */
#include "cases.h"

bool case_is_contested(const Biomatch__V1__Case *message)
{
	Biomatch__V1__Case trial = *message;

	for (size_t i = 0; i < message->n_opinions; i++) {
		trial.finding = message->opinions[i]->finding;
		if (case_refuses(&trial))
			return true;
	}
	return false;
}
