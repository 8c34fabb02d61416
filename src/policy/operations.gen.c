/* Generated from src/policy/operations.yaml by `make generated`. Do not edit. */
/* clang-format off */
#include "loaded.h"

_Static_assert(POLICY_OPERATIONS <= 64, "a set of operations is a uint64_t");

const char *const policy_operation_names[POLICY_OPERATIONS] = {
	"verify",
	"compare",
	"identify",
	"enrol",
	"read",
	"delete",
	"analyse",
	"extract",
	"admin",
	"audit",
	"follow",
	"verify_document",
	"hold",
	"image",
	"update",
	"list",
	"identify_stored",
	"template",
	"duplicates",
	"backup",
	"read_policy",
	"propose_policy",
	"approve_policy",
	"cases",
	"share",
	"calibrate",
	"report",
	"expect",
	"walk",
	"export",
	"history",
	"promote",
	"archive",
	"nearest",
};
