/* The defaults of a purpose that follow from its other options. */
#include "option.h"

#define BIT(operation) (1u << POLICY_##operation)

#define DEFAULTS_CANDIDATES 10
#define DEFAULTS_PAD_BPCER  0.01

static enum batch_priority defaults_priority(uint64_t operations)
{
	/* At a lower priority, Identify names a subject whom the gates have to refer. */
	if (operations & BIT(IDENTIFY))
		return BATCH_LANE;
	if (operations & BIT(ADMIN))
		return BATCH_BULK;
	if (operations &
	    (BIT(VERIFY) | BIT(COMPARE) | BIT(VERIFY_DOCUMENT) | BIT(WALK) | BIT(SHARE)))
		return BATCH_LANE;
	return operations & (BIT(ENROL) | BIT(ANALYSE) | BIT(EXTRACT) | BIT(EXPECT)) ? BATCH_KIOSK
										     : BATCH_BULK;
}

void policy_fill_defaults(const struct yaml_value *map, struct policy_purpose *p)
{
	/* A purpose that names the pack's calibration has asked for that alone. */
	if (p->calibration == POLICY_CALIBRATION_PACK && yaml_find(map, "calibration") &&
	    !yaml_find(map, "neighbours"))
		p->without_neighbours = true;
	if (p->target_fpir && !p->max_candidates)
		p->max_candidates = DEFAULTS_CANDIDATES;
	if (p->pad != POLICY_PAD_OFF && !p->pad_threshold && !p->pad_bpcer)
		p->pad_bpcer = DEFAULTS_PAD_BPCER;
	if (!yaml_find(map, "priority"))
		p->priority = p->rehearsal ? BATCH_BULK : defaults_priority(p->operations);
}
