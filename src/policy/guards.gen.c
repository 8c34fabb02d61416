/* Generated from src/policy/guards.yaml by `make generated`. Do not edit. */
/* clang-format off */
#include "guards.h"

#include "loaded.h"

const uint64_t policy_desk_operations = BIT(DELETE) | BIT(ADMIN) | BIT(HOLD) | BIT(IMAGE) | BIT(UPDATE) | BIT(PROPOSE_POLICY) | BIT(APPROVE_POLICY) | BIT(CASES) | BIT(CALIBRATE) | BIT(EXPORT) | BIT(HISTORY);

const struct policy_lapse policy_lapses[] = {
	{.key = "one_face", .ignored_by = BIT(WALK)},
	{.key = "region", .ignored_by = BIT(WALK)},
	{.key = "min_age", .ignored_by = BIT(IDENTIFY) | BIT(ENROL) | BIT(WALK)},
	{.key = "max_reference_age", .ignored_by = BIT(IDENTIFY) | BIT(WALK)},
	{.key = "reference_types", .ignored_by = BIT(IDENTIFY) | BIT(IDENTIFY_STORED) | BIT(WALK)},
	{.key = "attempts", .ignored_by = BIT(ENROL) | BIT(WALK)},
	{.key = "expected_only", .ignored_by = BIT(IDENTIFY_STORED)},
	{.key = "pictures", .ignored_by = BIT(UPDATE)},
	{.key = "officers", .ignored_by = BIT(VERIFY) | BIT(COMPARE) | BIT(IDENTIFY) | BIT(ENROL) | BIT(ANALYSE) | BIT(EXTRACT) | BIT(VERIFY_DOCUMENT) | BIT(IDENTIFY_STORED) | BIT(WALK)},
	{0},
};
