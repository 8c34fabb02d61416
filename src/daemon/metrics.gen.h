/* Generated from src/daemon/metrics.yaml by `make generated`. Do not edit. */
/* clang-format off */
#ifndef DAEMON_METRICS_GEN_H
#define DAEMON_METRICS_GEN_H

#include "watch/metrics/metrics.h"

extern const struct metric metric_build_info;
extern const struct metric metric_process_start_time_seconds;
extern const struct metric metric_process_cpu_seconds_total;
extern const struct metric metric_reload_refused;
extern const struct metric metric_late_seconds;
extern const struct metric metric_not_ready;
extern const struct metric metric_pool_waiting;
extern const struct metric metric_pool_threads;
extern const struct metric metric_pool_busy;
extern const struct metric metric_face_workers_down;
extern const struct metric metric_calls_open;
extern const struct metric metric_draining;
extern const struct metric metric_writer_waiting;
extern const struct metric metric_writer_jobs_total;
extern const struct metric metric_writer_commits_total;
extern const struct metric metric_writer_largest_commit_pages;
extern const struct metric metric_job_backlog;
extern const struct metric metric_job_failures_total;
extern const struct metric metric_job_failing;
extern const struct metric metric_job_last_success_seconds;
extern const struct metric metric_writer_repeats_total;
extern const struct metric metric_store_read_only;
extern const struct metric metric_heads_bytes;
extern const struct metric metric_store_map_bytes;
extern const struct metric metric_store_used_bytes;
extern const struct metric metric_store_grows;
extern const struct metric metric_store_map_left_bytes;
extern const struct metric metric_store_disk_left_bytes;
extern const struct metric metric_store_readers;
extern const struct metric metric_store_oldest_reader_commits;
extern const struct metric metric_backup_age_seconds;
extern const struct metric metric_backup_failed;
extern const struct metric metric_audit_entries_total;
extern const struct metric metric_audit_unindexed_entries;
extern const struct metric metric_changes_total;
extern const struct metric metric_changes_kept;
extern const struct metric metric_changes_epoch;
extern const struct metric metric_role;
extern const struct metric metric_followers;
extern const struct metric metric_standby_connected;
extern const struct metric metric_standby_lag_changes;
extern const struct metric metric_standby_lag_seconds;
extern const struct metric metric_records_differ;
extern const struct metric metric_log_connected;
extern const struct metric metric_log_diverged;
extern const struct metric metric_log_age_seconds;
extern const struct metric metric_log_lag_changes;
extern const struct metric metric_log_audit_waiting;
extern const struct metric metric_estate_certificate_expiry_seconds;
extern const struct metric metric_estate_certificate_lifetime_seconds;
extern const struct metric metric_connections;
extern const struct metric metric_connections_handshaking;
extern const struct metric metric_connections_accepted_total;
extern const struct metric metric_tls_handshakes_total;
extern const struct metric metric_tls_handshake_failures_total;
extern const struct metric metric_tls_expired_total;
extern const struct metric metric_message_bytes_held;
extern const struct metric metric_certificate_expiry_seconds;
extern const struct metric metric_certificate_lifetime_seconds;
extern const struct metric metric_connections_revoked_total;
extern const struct metric metric_connection_rests_total;
extern const struct metric metric_crl_next_update_seconds;
extern const struct metric metric_crl_missing;
extern const struct metric metric_csca_end_seconds;
extern const struct metric metric_csca_list_end_seconds;
extern const struct metric metric_csca_first_end_seconds;
extern const struct metric metric_gallery_calibration_used_ratio;
extern const struct metric metric_gallery_size_used_ratio;
extern const struct metric metric_sample_people;
extern const struct metric metric_sample_too_small;
extern const struct metric metric_sample_fmr;
extern const struct metric metric_sample_target_fmr;
extern const struct metric metric_gallery_subjects;
extern const struct metric metric_gallery_held_subjects;
extern const struct metric metric_gallery_references;
extern const struct metric metric_gallery_segments;
extern const struct metric metric_gallery_tail_rows;
extern const struct metric metric_galleries;
extern const struct metric metric_references_to_reencode;
extern const struct metric metric_templates_to_convert;
extern const struct metric metric_galleries_to_erase;
extern const struct metric metric_cases;
extern const struct metric metric_cases_time_used_ratio;
extern const struct metric metric_endpoint_stale_captures;
extern const struct metric metric_liveness_unjudged_captures;
extern const struct metric metric_liveness_uncommissioned;
extern const struct metric metric_liveness_drift;
extern const struct metric metric_camera_differs;

#endif
