/* Issuing states as documents name them, three letters, and as certificates do, two. */
#ifndef PASSPORT_STATES_H
#define PASSPORT_STATES_H

#include <stdbool.h>

enum states_relation {
	STATES_SAME,
	STATES_OTHER,
	STATES_UNKNOWN, /* a state that no table has */
};

/* Both in capitals; a state of fewer letters is padded with spaces. */
enum states_relation states_compare(const char state[3], const char country[2]);
/* Whether a state or an organisation can have these two capitals. */
bool states_has_country(const char country[2]);

#endif
