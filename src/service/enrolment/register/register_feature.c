/*
 * The register: galleries, enrolment, changes, legal holds, exports and retention.
 *
 * Page: docs/data.md
 * Tests: loopback/register_test loopback/retention_test e2e/register_test e2e/captures_test
 *        e2e/import_copies_test
 */
#include "late.h"
#include "retention.h"
#include "service/core/feature.h"
#include "store/gallery/maintain.h"
#include "store/gallery/misdated.h"

extern const struct rpc bulk_enrol_rpc, enrol_rpc, create_gallery_rpc, delete_gallery_rpc,
	rotate_gallery_rpc, get_gallery_rpc, list_galleries_rpc, place_legal_hold_rpc,
	release_legal_hold_rpc, list_legal_holds_rpc, identify_subject_rpc, identify_encounter_rpc,
	get_image_rpc, run_retention_rpc, get_subject_rpc, delete_encounter_rpc, delete_subject_rpc,
	approve_subject_export_rpc, export_subject_rpc, list_subjects_rpc, read_template_rpc,
	move_encounter_rpc, merge_subjects_rpc, update_encounter_galleries_rpc,
	update_encounter_rpc, update_encounter_status_rpc, check_subjects_rpc, set_id_rule_rpc,
	plan_import_rpc, examine_file_rpc, compare_files_rpc;

static const struct rpc *const rpcs[] = {
	&bulk_enrol_rpc,
	&enrol_rpc,
	&plan_import_rpc,
	&examine_file_rpc,
	&compare_files_rpc,
	&create_gallery_rpc,
	&delete_gallery_rpc,
	&set_id_rule_rpc,
	&rotate_gallery_rpc,
	&get_gallery_rpc,
	&list_galleries_rpc,
	&place_legal_hold_rpc,
	&release_legal_hold_rpc,
	&list_legal_holds_rpc,
	&identify_subject_rpc,
	&identify_encounter_rpc,
	&get_image_rpc,
	&run_retention_rpc,
	&get_subject_rpc,
	&delete_encounter_rpc,
	&delete_subject_rpc,
	&approve_subject_export_rpc,
	&export_subject_rpc,
	&list_subjects_rpc,
	&check_subjects_rpc,
	&read_template_rpc,
	&move_encounter_rpc,
	&merge_subjects_rpc,
	&update_encounter_galleries_rpc,
	&update_encounter_rpc,
	&update_encounter_status_rpc,
	NULL,
};

static int register_open(struct service *service)
{
	jobs_add(service->jobs, &gallery_shared_erasure_job, service->options.store);
	jobs_add(service->jobs, &gallery_misdated_job, service->options.store);
	return late_open(service);
}

const struct feature register_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&retention_job, &retention_marks_job),
	.open = register_open,
	.tick = late_tick,
	.close = late_close,
	.call_diverted = late_divert,
	.call_ends = late_note_answer,
};
