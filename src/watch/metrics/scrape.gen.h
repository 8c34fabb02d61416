/* Generated from src/watch/metrics/scrape.yaml by `make generated`. Do not edit. */
/* clang-format off */
#ifndef WATCH_METRICS_SCRAPE_GEN_H
#define WATCH_METRICS_SCRAPE_GEN_H

#define SCRAPE_FAMILIES 132

static inline void metric_build_info(struct scrape *out, const char *version, const char *kernel, const char *model, const char *calibration, double value) { scrape_add(out, 0, (const char *[]){version, kernel, model, calibration}, value); }
static inline void metric_process_start_time_seconds(struct scrape *out, double value) { scrape_add(out, 1, NULL, value); }
static inline void metric_process_cpu_seconds_total(struct scrape *out, double value) { scrape_add(out, 2, NULL, value); }
static inline void metric_reload_refused(struct scrape *out, const char *what, double value) { scrape_add(out, 3, (const char *[]){what}, value); }
static inline void metric_policy_doubts(struct scrape *out, double value) { scrape_add(out, 4, NULL, value); }
static inline void metric_policy_unapproved(struct scrape *out, double value) { scrape_add(out, 5, NULL, value); }
static inline void metric_late_seconds(struct scrape *out, const char *part, double value) { scrape_add(out, 6, (const char *[]){part}, value); }
static inline void metric_not_ready(struct scrape *out, const char *reason, double value) { scrape_add(out, 7, (const char *[]){reason}, value); }
static inline void metric_pool_waiting(struct scrape *out, const char *pool, double value) { scrape_add(out, 8, (const char *[]){pool}, value); }
static inline void metric_pool_threads(struct scrape *out, const char *pool, double value) { scrape_add(out, 9, (const char *[]){pool}, value); }
static inline void metric_pool_busy(struct scrape *out, const char *pool, double value) { scrape_add(out, 10, (const char *[]){pool}, value); }
static inline void metric_face_workers_down(struct scrape *out, double value) { scrape_add(out, 11, NULL, value); }
static inline void metric_calls_open(struct scrape *out, double value) { scrape_add(out, 12, NULL, value); }
static inline void metric_draining(struct scrape *out, double value) { scrape_add(out, 13, NULL, value); }
static inline void metric_writer_waiting(struct scrape *out, double value) { scrape_add(out, 14, NULL, value); }
static inline void metric_writer_jobs_total(struct scrape *out, double value) { scrape_add(out, 15, NULL, value); }
static inline void metric_writer_commits_total(struct scrape *out, double value) { scrape_add(out, 16, NULL, value); }
static inline void metric_writer_largest_commit_pages(struct scrape *out, double value) { scrape_add(out, 17, NULL, value); }
static inline void metric_job_backlog(struct scrape *out, const char *name, double value) { scrape_add(out, 18, (const char *[]){name}, value); }
static inline void metric_job_failures_total(struct scrape *out, const char *name, double value) { scrape_add(out, 19, (const char *[]){name}, value); }
static inline void metric_job_failing(struct scrape *out, const char *name, const char *gallery, const char *reason, double value) { scrape_add(out, 20, (const char *[]){name, gallery, reason}, value); }
static inline void metric_job_last_success_seconds(struct scrape *out, const char *name, double value) { scrape_add(out, 21, (const char *[]){name}, value); }
static inline void metric_writer_repeats_total(struct scrape *out, double value) { scrape_add(out, 22, NULL, value); }
static inline void metric_store_damaged_records(struct scrape *out, double value) { scrape_add(out, 23, NULL, value); }
static inline void metric_store_read_only(struct scrape *out, double value) { scrape_add(out, 24, NULL, value); }
static inline void metric_heads_bytes(struct scrape *out, double value) { scrape_add(out, 25, NULL, value); }
static inline void metric_store_map_bytes(struct scrape *out, double value) { scrape_add(out, 26, NULL, value); }
static inline void metric_store_used_bytes(struct scrape *out, double value) { scrape_add(out, 27, NULL, value); }
static inline void metric_store_data_bytes(struct scrape *out, double value) { scrape_add(out, 28, NULL, value); }
static inline void metric_room_seconds(struct scrape *out, const char *place, double value) { scrape_add(out, 29, (const char *[]){place}, value); }
static inline void metric_store_grows(struct scrape *out, double value) { scrape_add(out, 30, NULL, value); }
static inline void metric_store_map_left_bytes(struct scrape *out, double value) { scrape_add(out, 31, NULL, value); }
static inline void metric_store_disk_left_bytes(struct scrape *out, double value) { scrape_add(out, 32, NULL, value); }
static inline void metric_store_readers(struct scrape *out, double value) { scrape_add(out, 33, NULL, value); }
static inline void metric_store_oldest_reader_commits(struct scrape *out, double value) { scrape_add(out, 34, NULL, value); }
static inline void metric_backup_age_seconds(struct scrape *out, double value) { scrape_add(out, 35, NULL, value); }
static inline void metric_register_backup_age_seconds(struct scrape *out, double value) { scrape_add(out, 36, NULL, value); }
static inline void metric_vault_backup_age_seconds(struct scrape *out, double value) { scrape_add(out, 37, NULL, value); }
static inline void metric_vault_copy_suspended(struct scrape *out, double value) { scrape_add(out, 38, NULL, value); }
static inline void metric_vault_dump_age_seconds(struct scrape *out, double value) { scrape_add(out, 39, NULL, value); }
static inline void metric_vault_dump_age_limit_seconds(struct scrape *out, double value) { scrape_add(out, 40, NULL, value); }
static inline void metric_replay_awaited(struct scrape *out, double value) { scrape_add(out, 41, NULL, value); }
static inline void metric_backup_failed(struct scrape *out, double value) { scrape_add(out, 42, NULL, value); }
static inline void metric_audit_entries_total(struct scrape *out, double value) { scrape_add(out, 43, NULL, value); }
static inline void metric_audit_unindexed_entries(struct scrape *out, double value) { scrape_add(out, 44, NULL, value); }
static inline void metric_changes_total(struct scrape *out, double value) { scrape_add(out, 45, NULL, value); }
static inline void metric_changes_kept(struct scrape *out, double value) { scrape_add(out, 46, NULL, value); }
static inline void metric_changes_epoch(struct scrape *out, double value) { scrape_add(out, 47, NULL, value); }
static inline void metric_role(struct scrape *out, const char *role, double value) { scrape_add(out, 48, (const char *[]){role}, value); }
static inline void metric_followers(struct scrape *out, double value) { scrape_add(out, 49, NULL, value); }
static inline void metric_standby_leaderless(struct scrape *out, double value) { scrape_add(out, 50, NULL, value); }
static inline void metric_standby_connected(struct scrape *out, double value) { scrape_add(out, 51, NULL, value); }
static inline void metric_standby_lag_changes(struct scrape *out, double value) { scrape_add(out, 52, NULL, value); }
static inline void metric_standby_lag_seconds(struct scrape *out, double value) { scrape_add(out, 53, NULL, value); }
static inline void metric_misdated_encounters(struct scrape *out, double value) { scrape_add(out, 54, NULL, value); }
static inline void metric_clock_leap_seconds(struct scrape *out, double value) { scrape_add(out, 55, NULL, value); }
static inline void metric_dated_key_overdue_seconds(struct scrape *out, double value) { scrape_add(out, 56, NULL, value); }
static inline void metric_records_differ(struct scrape *out, double value) { scrape_add(out, 57, NULL, value); }
static inline void metric_log_connected(struct scrape *out, double value) { scrape_add(out, 58, NULL, value); }
static inline void metric_log_diverged(struct scrape *out, double value) { scrape_add(out, 59, NULL, value); }
static inline void metric_log_cut_held(struct scrape *out, const char *peer, const char *cause, double value) { scrape_add(out, 60, (const char *[]){peer, cause}, value); }
static inline void metric_log_due_step(struct scrape *out, double value) { scrape_add(out, 61, NULL, value); }
static inline void metric_log_age_seconds(struct scrape *out, double value) { scrape_add(out, 62, NULL, value); }
static inline void metric_log_lag_changes(struct scrape *out, double value) { scrape_add(out, 63, NULL, value); }
static inline void metric_log_audit_waiting(struct scrape *out, double value) { scrape_add(out, 64, NULL, value); }
static inline void metric_audit_feed_age_seconds(struct scrape *out, const char *endpoint, double value) { scrape_add(out, 65, (const char *[]){endpoint}, value); }
static inline void metric_audit_feed_stopped(struct scrape *out, const char *endpoint, const char *cause, double value) { scrape_add(out, 66, (const char *[]){endpoint, cause}, value); }
static inline void metric_audit_overdue_seconds(struct scrape *out, const char *cause, double value) { scrape_add(out, 67, (const char *[]){cause}, value); }
static inline void metric_audit_pruning_suspended(struct scrape *out, double value) { scrape_add(out, 68, NULL, value); }
static inline void metric_token_failing(struct scrape *out, const char *key, double value) { scrape_add(out, 69, (const char *[]){key}, value); }
static inline void metric_estate_expected(struct scrape *out, const char *site, const char *class, double value) { scrape_add(out, 70, (const char *[]){site, class}, value); }
static inline void metric_estate_certified(struct scrape *out, const char *site, const char *class, double value) { scrape_add(out, 71, (const char *[]){site, class}, value); }
static inline void metric_estate_connected(struct scrape *out, const char *site, const char *class, double value) { scrape_add(out, 72, (const char *[]){site, class}, value); }
static inline void metric_estate_missing(struct scrape *out, const char *site, const char *class, double value) { scrape_add(out, 73, (const char *[]){site, class}, value); }
static inline void metric_estate_waiting(struct scrape *out, const char *site, const char *class, double value) { scrape_add(out, 74, (const char *[]){site, class}, value); }
static inline void metric_estate_overdue(struct scrape *out, const char *site, const char *class, double value) { scrape_add(out, 75, (const char *[]){site, class}, value); }
static inline void metric_estate_longest_wait_seconds(struct scrape *out, const char *site, const char *class, double value) { scrape_add(out, 76, (const char *[]){site, class}, value); }
static inline void metric_estate_site_away(struct scrape *out, const char *site, double value) { scrape_add(out, 77, (const char *[]){site}, value); }
static inline void metric_travellers_total(struct scrape *out, const char *site, const char *class, const char *result, double value) { scrape_add(out, 78, (const char *[]){site, class, result}, value); }
static inline void metric_travellers_stopped_total(struct scrape *out, const char *site, const char *class, const char *reason, double value) { scrape_add(out, 79, (const char *[]){site, class, reason}, value); }
static inline void metric_gates_refuse(struct scrape *out, const char *site, const char *class, const char *reason, double value) { scrape_add(out, 80, (const char *[]){site, class, reason}, value); }
static inline void metric_node_differs(struct scrape *out, const char *peer, const char *part, double value) { scrape_add(out, 81, (const char *[]){peer, part}, value); }
static inline void metric_estate_partial(struct scrape *out, double value) { scrape_add(out, 82, NULL, value); }
static inline void metric_estate_certificate_expiry_seconds(struct scrape *out, const char *site, const char *class, double value) { scrape_add(out, 83, (const char *[]){site, class}, value); }
static inline void metric_estate_certificate_lifetime_seconds(struct scrape *out, const char *site, const char *class, double value) { scrape_add(out, 84, (const char *[]){site, class}, value); }
static inline void metric_connections(struct scrape *out, double value) { scrape_add(out, 85, NULL, value); }
static inline void metric_connections_handshaking(struct scrape *out, double value) { scrape_add(out, 86, NULL, value); }
static inline void metric_connections_accepted_total(struct scrape *out, double value) { scrape_add(out, 87, NULL, value); }
static inline void metric_tls_handshakes_total(struct scrape *out, double value) { scrape_add(out, 88, NULL, value); }
static inline void metric_tls_handshake_failures_total(struct scrape *out, double value) { scrape_add(out, 89, NULL, value); }
static inline void metric_tls_expired_total(struct scrape *out, double value) { scrape_add(out, 90, NULL, value); }
static inline void metric_message_bytes_held(struct scrape *out, double value) { scrape_add(out, 91, NULL, value); }
static inline void metric_certificate_expiry_seconds(struct scrape *out, const char *certificate, double value) { scrape_add(out, 92, (const char *[]){certificate}, value); }
static inline void metric_certificate_lifetime_seconds(struct scrape *out, const char *certificate, double value) { scrape_add(out, 93, (const char *[]){certificate}, value); }
static inline void metric_connections_revoked_total(struct scrape *out, double value) { scrape_add(out, 94, NULL, value); }
static inline void metric_connection_rests_total(struct scrape *out, double value) { scrape_add(out, 95, NULL, value); }
static inline void metric_crl_next_update_seconds(struct scrape *out, double value) { scrape_add(out, 96, NULL, value); }
static inline void metric_crl_missing(struct scrape *out, double value) { scrape_add(out, 97, NULL, value); }
static inline void metric_end_seconds(struct scrape *out, const char *what, double value) { scrape_add(out, 98, (const char *[]){what}, value); }
static inline void metric_ends_due(struct scrape *out, const char *what, double value) { scrape_add(out, 99, (const char *[]){what}, value); }
static inline void metric_ends_urgent(struct scrape *out, const char *what, double value) { scrape_add(out, 100, (const char *[]){what}, value); }
static inline void metric_csca_end_seconds(struct scrape *out, const char *country, double value) { scrape_add(out, 101, (const char *[]){country}, value); }
static inline void metric_csca_list_end_seconds(struct scrape *out, const char *country, double value) { scrape_add(out, 102, (const char *[]){country}, value); }
static inline void metric_csca_first_end_seconds(struct scrape *out, double value) { scrape_add(out, 103, NULL, value); }
static inline void metric_gallery_calibration_used_ratio(struct scrape *out, const char *gallery, const char *limit, double value) { scrape_add(out, 104, (const char *[]){gallery, limit}, value); }
static inline void metric_gallery_measured_doubles(struct scrape *out, const char *gallery, double value) { scrape_add(out, 105, (const char *[]){gallery}, value); }
static inline void metric_gallery_missed_doubles(struct scrape *out, const char *gallery, double value) { scrape_add(out, 106, (const char *[]){gallery}, value); }
static inline void metric_gallery_calibration_overdue(struct scrape *out, const char *gallery, const char *reason, double value) { scrape_add(out, 107, (const char *[]){gallery, reason}, value); }
static inline void metric_gallery_size_used_ratio(struct scrape *out, const char *gallery, const char *purpose, const char *limit, double value) { scrape_add(out, 108, (const char *[]){gallery, purpose, limit}, value); }
static inline void metric_sample_people(struct scrape *out, const char *purpose, const char *gallery, double value) { scrape_add(out, 109, (const char *[]){purpose, gallery}, value); }
static inline void metric_sample_too_small(struct scrape *out, const char *purpose, const char *gallery, double value) { scrape_add(out, 110, (const char *[]){purpose, gallery}, value); }
static inline void metric_sample_fmr(struct scrape *out, const char *purpose, const char *gallery, const char *bound, double value) { scrape_add(out, 111, (const char *[]){purpose, gallery, bound}, value); }
static inline void metric_sample_target_fmr(struct scrape *out, const char *purpose, const char *gallery, double value) { scrape_add(out, 112, (const char *[]){purpose, gallery}, value); }
static inline void metric_gallery_subjects(struct scrape *out, const char *gallery, double value) { scrape_add(out, 113, (const char *[]){gallery}, value); }
static inline void metric_gallery_held_subjects(struct scrape *out, const char *gallery, double value) { scrape_add(out, 114, (const char *[]){gallery}, value); }
static inline void metric_gallery_references(struct scrape *out, const char *gallery, double value) { scrape_add(out, 115, (const char *[]){gallery}, value); }
static inline void metric_gallery_segments(struct scrape *out, const char *gallery, double value) { scrape_add(out, 116, (const char *[]){gallery}, value); }
static inline void metric_gallery_tail_rows(struct scrape *out, const char *gallery, double value) { scrape_add(out, 117, (const char *[]){gallery}, value); }
static inline void metric_galleries(struct scrape *out, double value) { scrape_add(out, 118, NULL, value); }
static inline void metric_references_to_reencode(struct scrape *out, double value) { scrape_add(out, 119, NULL, value); }
static inline void metric_templates_to_convert(struct scrape *out, double value) { scrape_add(out, 120, NULL, value); }
static inline void metric_galleries_to_erase(struct scrape *out, double value) { scrape_add(out, 121, NULL, value); }
static inline void metric_cases(struct scrape *out, const char *purpose, const char *state, double value) { scrape_add(out, 122, (const char *[]){purpose, state}, value); }
static inline void metric_cases_time_used_ratio(struct scrape *out, const char *purpose, double value) { scrape_add(out, 123, (const char *[]){purpose}, value); }
static inline void metric_camera_faulty_frames(struct scrape *out, const char *camera, const char *cause, double value) { scrape_add(out, 124, (const char *[]){camera, cause}, value); }
static inline void metric_endpoint_stale_captures(struct scrape *out, const char *endpoint, const char *cause, double value) { scrape_add(out, 125, (const char *[]){endpoint, cause}, value); }
static inline void metric_liveness_networks(struct scrape *out, double value) { scrape_add(out, 126, NULL, value); }
static inline void metric_liveness_unjudged_captures(struct scrape *out, const char *camera, const char *cause, double value) { scrape_add(out, 127, (const char *[]){camera, cause}, value); }
static inline void metric_liveness_uncommissioned(struct scrape *out, const char *purpose, const char *cameras, double value) { scrape_add(out, 128, (const char *[]){purpose, cameras}, value); }
static inline void metric_liveness_drift(struct scrape *out, const char *purpose, const char *cameras, const char *referred, double value) { scrape_add(out, 129, (const char *[]){purpose, cameras, referred}, value); }
static inline void metric_liveness_dim(struct scrape *out, const char *camera, double value) { scrape_add(out, 130, (const char *[]){camera}, value); }
static inline void metric_camera_differs(struct scrape *out, const char *camera, const char *measure, double value) { scrape_add(out, 131, (const char *[]){camera, measure}, value); }

#endif
