/*
 * The register: galleries, enrolment, changes, legal holds, exports and retention.
 *
 * Page: docs/data.md
 * Tests: loopback/register_test loopback/retention_test e2e/register_test e2e/captures_test
 *        loopback/expiring_test
 *        e2e/import_copies_test loopback/carried_test
 */
#include "base/log.h"
#include "late.h"
#include "retention.h"
#include "service/core/feature.h"
#include "store/gallery/maintain.h"
#include "store/gallery/misdated.h"
#include "watch/metrics/scrape.h"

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

static void register_write_gallery(const struct gallery_info *gallery, struct scrape *out)
{
	metric_gallery_subjects(out, gallery->name, (double)gallery->subjects);
	metric_gallery_held_subjects(out, gallery->name, (double)gallery->held);
	metric_gallery_references(out, gallery->name, (double)gallery->encounters);
	metric_gallery_segments(out, gallery->name, (double)gallery->segments);
	metric_gallery_tail_rows(out, gallery->name, (double)gallery->tail_rows);
}

static void register_add_gallery(struct gallery_info *sum, const struct gallery_info *one)
{
	sum->subjects += one->subjects;
	sum->held += one->held;
	sum->encounters += one->encounters;
	sum->segments += one->segments;
	sum->tail_rows += one->tail_rows;
}

static int register_write_galleries(struct gallery_snapshot *snapshot, struct scrape *out)
{
	struct gallery_info gallery = {0}, others = {.name = "other"};
	uint64_t all_old = 0, all_unconverted = 0, old = 0, unconverted = 0;
	size_t n, seen = 0;
	int error;

	while (!(error = gallery_list(snapshot, gallery.name, &gallery, 1, &n)) && n) {
		error = gallery_references_to_reencode(snapshot, &gallery, &old)
				?: gallery_rows_to_convert(snapshot, &gallery, &unconverted);
		if (error)
			return error;
		all_old += old;
		all_unconverted += unconverted;
		if (seen++ < SCRAPE_GALLERIES)
			register_write_gallery(&gallery, out);
		else
			register_add_gallery(&others, &gallery);
	}
	if (error)
		return error;
	if (seen > SCRAPE_GALLERIES)
		register_write_gallery(&others, out);
	metric_galleries(out, (double)seen);
	metric_references_to_reencode(out, (double)all_old);
	metric_templates_to_convert(out, (double)all_unconverted);
	metric_galleries_to_erase(out, (double)gallery_count_deleted(snapshot));
	return 0;
}

static void register_write_metrics(struct service *service, struct scrape *out)
{
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(service->options.store, &snapshot);

	if (!error) {
		error = register_write_galleries(snapshot, out);
		gallery_snapshot_close(snapshot);
	}
	if (error)
		log_error("galleries_not_counted", "reason=%s", bm_error_reason(error));
	metric_misdated_encounters(out, (double)gallery_count_misdated(service->options.store));
}

const struct feature register_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&retention_job, &retention_marks_job),
	.open = register_open,
	.tick = late_tick,
	.close = late_close,
	.call_diverted = late_divert,
	.call_ends = late_note_answer,
	.write_metrics = register_write_metrics,
};
