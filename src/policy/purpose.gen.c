/* Generated from src/policy/purpose.yaml by `make generated`. Do not edit. */
/* clang-format off */
#include "option.h"

#define AT(field) offsetof(struct policy_purpose, field)
#define SIZE(field) sizeof(policy_purpose_default.field)
#define BIT(operation) (1u << POLICY_##operation)

const struct policy_purpose policy_purpose_default = {
	.max_frames = 1,
	.max_references = 4,
};

const struct policy_option policy_options[] = {
	{.key = "name", .words = NULL, .kind = &policy_kind_name, .at = AT(name), .size = SIZE(name), .unset = "none", .used_by = ~0u, .required_by = ~0u},
	{.key = "legal_basis", .words = "legal basis", .kind = &policy_kind_text, .at = AT(legal_basis), .size = SIZE(legal_basis), .unset = "none", .used_by = ~0u, .required_by = ~0u},
	{.key = "classes", .words = "endpoint classes", .kind = &policy_kind_names, .at = AT(classes), .size = SIZE(classes), .unset = "none", .used_by = ~0u, .required_by = ~0u, .count_at = AT(n_classes)},
	{.key = "suppliers", .words = "suppliers", .kind = &policy_kind_names, .at = AT(suppliers), .size = SIZE(suppliers), .unset = "all", .used_by = ~0u, .required_by = 0, .count_at = AT(n_suppliers)},
	{.key = "operations", .words = "operations", .kind = &policy_kind_operations, .at = AT(operations), .size = SIZE(operations), .unset = "none", .used_by = ~0u, .required_by = ~0u, .allowed = "verify, compare, identify, enrol, read, delete, analyse, extract, admin, audit, follow, verify_document, hold, image, update, list, identify_stored, template, duplicates, backup, read_policy, propose_policy, approve_policy, cases, share, calibrate and report"},
	{.key = "galleries", .words = "galleries", .kind = &policy_kind_names, .at = AT(galleries), .size = SIZE(galleries), .unset = "none", .used_by = BIT(VERIFY) | BIT(IDENTIFY) | BIT(ENROL) | BIT(READ) | BIT(DELETE) | BIT(ADMIN) | BIT(HOLD) | BIT(IMAGE) | BIT(UPDATE) | BIT(LIST) | BIT(IDENTIFY_STORED) | BIT(TEMPLATE) | BIT(DUPLICATES) | BIT(CASES) | BIT(SHARE) | BIT(CALIBRATE), .required_by = BIT(VERIFY) | BIT(IDENTIFY) | BIT(ENROL) | BIT(READ) | BIT(DELETE) | BIT(ADMIN) | BIT(HOLD) | BIT(IMAGE) | BIT(UPDATE) | BIT(LIST) | BIT(IDENTIFY_STORED) | BIT(TEMPLATE) | BIT(DUPLICATES) | BIT(CASES) | BIT(SHARE) | BIT(CALIBRATE), .count_at = AT(n_galleries)},
	{.key = "target_fmr", .words = "FMR", .kind = &policy_kind_rate, .at = AT(target_fmr), .size = SIZE(target_fmr), .unset = "none", .used_by = BIT(VERIFY) | BIT(COMPARE) | BIT(VERIFY_DOCUMENT), .required_by = BIT(VERIFY) | BIT(COMPARE) | BIT(VERIFY_DOCUMENT), .least = 1e-12, .most = 0.1, .allowed = "1e-12 to 0.1"},
	{.key = "refer_fmr", .words = "FMR for REFER", .kind = &policy_kind_rate, .at = AT(refer_fmr), .size = SIZE(refer_fmr), .unset = "none", .used_by = BIT(VERIFY) | BIT(COMPARE) | BIT(VERIFY_DOCUMENT), .required_by = 0, .least = 1e-12, .most = 0.1, .allowed = "1e-12 to 0.1"},
	{.key = "target_fpir", .words = "FPIR", .kind = &policy_kind_rate, .at = AT(target_fpir), .size = SIZE(target_fpir), .unset = "none", .used_by = BIT(IDENTIFY) | BIT(ENROL) | BIT(IDENTIFY_STORED) | BIT(DUPLICATES), .required_by = BIT(IDENTIFY) | BIT(IDENTIFY_STORED) | BIT(DUPLICATES), .least = 1e-12, .most = 0.5, .allowed = "1e-12 to 0.5"},
	{.key = "gallery_size", .words = "gallery size", .kind = &policy_kind_count, .at = AT(gallery_size), .size = SIZE(gallery_size), .unset = "none", .used_by = BIT(IDENTIFY) | BIT(ENROL) | BIT(IDENTIFY_STORED) | BIT(DUPLICATES), .required_by = BIT(IDENTIFY) | BIT(IDENTIFY_STORED) | BIT(DUPLICATES), .least = 1, .most = 1000000000000, .allowed = "1 to 1000000000000"},
	{.key = "calibration", .words = "calibration", .kind = &policy_kind_choice, .at = AT(calibration), .size = SIZE(calibration), .unset = "none", .used_by = BIT(VERIFY) | BIT(COMPARE) | BIT(IDENTIFY) | BIT(ENROL) | BIT(VERIFY_DOCUMENT) | BIT(IDENTIFY_STORED) | BIT(DUPLICATES), .required_by = 0, .choices = {"pack", "gallery", "extrapolated", NULL}, .allowed = "pack, gallery or extrapolated"},
	{.key = "max_candidates", .words = "most candidates", .kind = &policy_kind_count, .at = AT(max_candidates), .size = SIZE(max_candidates), .unset = "none", .used_by = BIT(IDENTIFY) | BIT(ENROL) | BIT(IDENTIFY_STORED) | BIT(DUPLICATES), .required_by = BIT(IDENTIFY) | BIT(IDENTIFY_STORED) | BIT(DUPLICATES), .least = 1, .most = 256, .allowed = "1 to 256"},
	{.key = "max_frames", .words = "most frames", .kind = &policy_kind_count, .at = AT(max_frames), .size = SIZE(max_frames), .unset = "none", .used_by = BIT(VERIFY) | BIT(COMPARE) | BIT(IDENTIFY) | BIT(ENROL) | BIT(VERIFY_DOCUMENT) | BIT(UPDATE) | BIT(IDENTIFY_STORED) | BIT(DUPLICATES), .required_by = 0, .least = 1, .most = 5, .allowed = "1 to 5"},
	{.key = "max_references", .words = "most references", .kind = &policy_kind_count, .at = AT(max_references), .size = SIZE(max_references), .unset = "none", .used_by = BIT(VERIFY), .required_by = 0, .least = 1, .most = 16, .allowed = "1 to 16"},
	{.key = "references", .words = "references compared", .kind = &policy_kind_choice, .at = AT(fuse_references), .size = SIZE(fuse_references), .unset = "none", .used_by = BIT(VERIFY), .required_by = 0, .choices = {"best", "fused", NULL}, .allowed = "best or fused"},
	{.key = "reference_types", .words = "reference types", .kind = &policy_kind_types, .at = AT(reference_types), .size = SIZE(reference_types), .unset = "all", .used_by = BIT(VERIFY), .required_by = 0, .count_at = AT(n_reference_types)},
	{.key = "attempts", .words = "attempts", .kind = &policy_kind_attempts, .at = AT(attempts), .size = SIZE(attempts), .unset = "no limit", .used_by = BIT(VERIFY) | BIT(COMPARE) | BIT(IDENTIFY) | BIT(VERIFY_DOCUMENT), .required_by = 0},
	{.key = "retention", .words = "retention", .kind = &policy_kind_time, .at = AT(retention_ms), .size = SIZE(retention_ms), .unset = "for ever", .used_by = BIT(ENROL) | BIT(UPDATE), .required_by = 0, .least = 1000, .most = 3155760000000, .allowed = "1s to 36525d"},
	{.key = "supersede", .words = "replaces former encounters", .kind = &policy_kind_flag, .at = AT(supersede), .size = SIZE(supersede), .unset = "none", .used_by = BIT(ENROL), .required_by = 0},
	{.key = "keep_image", .words = "stores pictures", .kind = &policy_kind_flag, .at = AT(keep_image), .size = SIZE(keep_image), .unset = "none", .used_by = BIT(ENROL) | BIT(UPDATE), .required_by = 0},
	{.key = "search", .words = "search", .kind = &policy_kind_choice, .at = AT(fast_search), .size = SIZE(fast_search), .unset = "none", .used_by = BIT(IDENTIFY) | BIT(ENROL) | BIT(IDENTIFY_STORED) | BIT(DUPLICATES), .required_by = 0, .choices = {"certified", "fast", NULL}, .allowed = "certified or fast"},
	{.key = "raw_scores", .words = "exact scores", .kind = &policy_kind_flag, .at = AT(raw_scores), .size = SIZE(raw_scores), .unset = "none", .used_by = BIT(VERIFY) | BIT(COMPARE) | BIT(IDENTIFY) | BIT(ENROL) | BIT(VERIFY_DOCUMENT) | BIT(IDENTIFY_STORED) | BIT(DUPLICATES), .required_by = 0},
	{.key = "pad", .words = "attack detection", .kind = &policy_kind_pad, .at = AT(pad), .size = SIZE(pad), .unset = "none", .used_by = BIT(VERIFY) | BIT(COMPARE) | BIT(IDENTIFY) | BIT(ENROL) | BIT(ANALYSE) | BIT(EXTRACT) | BIT(VERIFY_DOCUMENT) | BIT(UPDATE), .required_by = 0, .choices = {"off", "refer", "reject", NULL}, .allowed = "off, refer or reject"},
	{.key = "pad_threshold", .words = "least liveness", .kind = &policy_kind_number, .at = AT(pad_threshold), .size = SIZE(pad_threshold), .unset = "none", .used_by = BIT(VERIFY) | BIT(COMPARE) | BIT(IDENTIFY) | BIT(ENROL) | BIT(ANALYSE) | BIT(EXTRACT) | BIT(VERIFY_DOCUMENT) | BIT(UPDATE), .required_by = 0, .least = 0.001, .most = 0.999, .allowed = "0.001 to 0.999"},
	{.key = "min_quality", .words = "least quality", .kind = &policy_kind_quality, .at = AT(min_quality), .size = SIZE(min_quality), .unset = "none", .used_by = BIT(VERIFY) | BIT(COMPARE) | BIT(IDENTIFY) | BIT(ENROL) | BIT(ANALYSE) | BIT(EXTRACT) | BIT(VERIFY_DOCUMENT) | BIT(UPDATE), .required_by = 0},
	{.key = "one_face", .words = "one face alone", .kind = &policy_kind_flag, .at = AT(one_face), .size = SIZE(one_face), .unset = "none", .used_by = BIT(VERIFY) | BIT(COMPARE) | BIT(IDENTIFY) | BIT(ENROL) | BIT(ANALYSE) | BIT(EXTRACT) | BIT(VERIFY_DOCUMENT) | BIT(UPDATE), .required_by = 0},
	{.key = "cases", .words = "cases", .kind = &policy_kind_cases, .at = AT(cases), .size = SIZE(cases), .unset = "none", .used_by = BIT(VERIFY) | BIT(ENROL), .required_by = 0},
	{.key = "portrait", .words = "passport portraits alone", .kind = &policy_kind_flag, .at = AT(portrait), .size = SIZE(portrait), .unset = "none", .used_by = BIT(COMPARE), .required_by = 0},
	{.key = "count_groups", .words = "counts groups of people", .kind = &policy_kind_flag, .at = AT(count_groups), .size = SIZE(count_groups), .unset = "none", .used_by = BIT(VERIFY), .required_by = 0},
	{.key = "priority", .words = "priority", .kind = &policy_kind_choice, .at = AT(priority), .size = SIZE(priority), .unset = "none", .used_by = ~0u, .required_by = ~0u, .choices = {"lane", "kiosk", "bulk", NULL}, .allowed = "lane, kiosk or bulk"},
	{0},
};
