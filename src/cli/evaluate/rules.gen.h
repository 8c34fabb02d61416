/* Generated from src/policy/purpose.yaml by `make generated`. Do not edit. */
/* clang-format off */
#ifndef CLI_EVALUATE_RULES_GEN_H
#define CLI_EVALUATE_RULES_GEN_H

static const char *const rules_copied[] = {
	"refer_fmr",
	"max_frames",
	"max_reference_age",
	"min_quality",
	"poor_pictures",
	"one_face",
	"compare_cameras",
};

#endif
