/*
 * The policy's `opening`: when sites are open, and how long travellers may wait. It only says what
 * to expect. A call is never denied for its time.
 */
#ifndef POLICY_HOURS_H
#define POLICY_HOURS_H

#include "base/conf/yaml.h"
#include "posts.h"

/* All zeros means that every site is always open. */
struct opening {
	const struct yaml_value *all, *hours, *holidays; /* the first entry of each, or NULL */
	const struct yaml_value **sorted;                /* the hours, by their keys */
	size_t n_sorted;
	bool has_offset; /* else the machine's time zone applies */
	int offset_minutes;
	uint64_t max_wait_ms;
};

/* Call it after the estate is loaded. map may be NULL. */
int hours_load(struct policy *policy, const struct yaml_value *map, char *message) BM_MUST_CHECK;
enum policy_duty hours_duty(const struct opening *opening, const char *site, const char *class,
			    int64_t now_ms);
/* Writes a line for each setting that differs. */
void hours_compare(const struct opening *from, const struct opening *to, FILE *out);

#endif
