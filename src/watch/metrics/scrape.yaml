# What the daemon looks up at each scrape. What it counts while it works is in metrics.yaml. `make generated` writes
# biomatchd(8) from this file, and for each family a function metric_NAME(out, LABELS..., value), without "biomatch_".
#
#   optional  the family has labels, but is left out while it has no samples

biomatch_build_info:
  kind: gauge
  labels: [version, kernel, model, calibration]
  help: Version, scoring kernel, model and calibration.
process_start_time_seconds:
  kind: gauge
  help: Start of the process, Unix time.
process_cpu_seconds_total:
  kind: counter
  help: Processor time of the daemon, without its face workers.
biomatch_reload_refused:
  kind: gauge
  labels: [what]
  help: 1 while the newest file is refused and the former one is in use.
biomatch_policy_doubts:
  kind: gauge
  help: Doubtful settings of the policy in force, unless they were confirmed since the start.
biomatch_policy_unapproved:
  kind: gauge
  help: 1 if the policy's file stands in for the version in force, so two persons have to approve it.
biomatch_late_seconds:
  kind: gauge
  labels: [part]
  help: How late the slowest thread of a part is; from 5 on it hangs.
biomatch_not_ready:
  kind: gauge
  labels: [reason]
  help: 1 for each reason that /readyz gives.
biomatch_pool_waiting:
  kind: gauge
  labels: [pool]
  help: Calls waiting for a thread.
biomatch_pool_threads:
  kind: gauge
  labels: [pool]
  help: Threads of each pool.
biomatch_pool_busy:
  kind: gauge
  labels: [pool]
  help: Threads that are working.
biomatch_face_workers_down:
  kind: gauge
  help: Face threads whose worker process does not start.
biomatch_calls_open:
  kind: gauge
  help: Calls in progress.
biomatch_draining:
  kind: gauge
  help: 1 while the daemon is stopping.
biomatch_writer_waiting:
  kind: gauge
  help: Writes waiting for the writer.
biomatch_writer_jobs_total:
  kind: counter
  help: Writes attempted.
biomatch_writer_commits_total:
  kind: counter
  help: Transactions committed.
biomatch_writer_largest_commit_pages:
  kind: gauge
  help: The most pages that one transaction has written since the start. The budget is 16,384.
biomatch_job_backlog:
  kind: gauge
  labels: [name]
  help: The records that wait for a background job, or 1 if it has work that it does not count.
biomatch_job_failures_total:
  kind: counter
  labels: [name]
  help: Steps of a background job that have failed.
biomatch_job_failing:
  kind: gauge
  labels: [name, gallery, reason]
  help: 1 while a background job fails. The gallery is empty if it fails as a whole.
biomatch_job_last_success_seconds:
  kind: gauge
  labels: [name]
  help: When a background job last worked or had nothing to do, while it failed nowhere. Unix time.
biomatch_writer_repeats_total:
  kind: counter
  help: Repeated writes that were answered from memory.
biomatch_store_damaged_records:
  kind: gauge
  help: Records that the daemon has found damaged, and that are not mended or erased yet.
biomatch_store_read_only:
  kind: gauge
  help: "1 after a write failed: nothing is stored until a restart."
biomatch_heads_bytes:
  kind: gauge
  help: Memory for the short codes that certified searches of large galleries begin with.
biomatch_store_map_bytes:
  kind: gauge
  help: The largest size of the database.
biomatch_store_used_bytes:
  kind: gauge
  help: Bytes of the database file that were ever in use.
biomatch_store_data_bytes:
  kind: gauge
  help: Bytes of the database file that hold data now.
biomatch_room_seconds:
  kind: gauge
  labels: [place]
  help: Time until the map, or the disk of the store, the copies or the backups is full; ten years if no end is in sight.
biomatch_store_grows:
  kind: gauge
  help: 0 while enrolment is refused, to reserve space for decisions.
biomatch_store_map_left_bytes:
  kind: gauge
  help: Bytes that can be written before the database has its largest size.
biomatch_store_disk_left_bytes:
  kind: gauge
  help: Bytes that can be written before the disk is full.
biomatch_store_readers:
  kind: gauge
  help: Open read transactions.
biomatch_store_oldest_reader_commits:
  kind: gauge
  help: Commits since the oldest open read transaction began; their pages cannot be reused.
biomatch_backup_age_seconds:
  kind: gauge
  help: Seconds since the last good backup of this store ended; since 1970 if there was none.
biomatch_register_backup_age_seconds:
  kind: gauge
  help: The same, but on a node without nightly backups, another node's backup counts, too.
biomatch_vault_backup_age_seconds:
  kind: gauge
  help: Age of the newest backup that was read back from the vault, by any node; since 1970 if there was none.
biomatch_vault_copy_suspended:
  kind: gauge
  help: 1 if this store was restored, and copies nothing to the vault until biomatchd --resume-copy.
biomatch_vault_dump_age_seconds:
  kind: gauge
  help: On a node, the age of PostgreSQL's backup in the vault; since 1970 if there was none.
biomatch_vault_dump_age_limit_seconds:
  kind: gauge
  help: The age that PostgreSQL's backup may reach, which is 36 hours, or store.postgresql.erase_within if that is less.
biomatch_replay_awaited:
  kind: gauge
  help: 1 if a restore, a copied store or a forced promotion may have brought erased people back, until a replay.
biomatch_backup_failed:
  kind: gauge
  help: 1 if a backup has failed or was killed, and none has succeeded since.
biomatch_audit_entries_total:
  kind: counter
  help: Entries of the audit log.
biomatch_audit_unindexed_entries:
  kind: gauge
  help: Entries of the audit log that a query has to read one by one. Up to 1,023 are normal.
biomatch_changes_total:
  kind: counter
  help: Changes of the galleries since the store was made.
biomatch_changes_kept:
  kind: gauge
  help: Changes that the change log holds.
biomatch_changes_epoch:
  kind: gauge
  help: Grows by one when another daemon becomes the leader.
biomatch_role:
  kind: gauge
  labels: [role]
  help: 1 for the role of the daemon.
biomatch_followers:
  kind: gauge
  help: Standbys that are connected.
biomatch_standby_leaderless:
  kind: gauge
  help: 1 if the daemon that this standby follows does not lead either.
biomatch_standby_connected:
  kind: gauge
  help: 1 while the leader's changes arrive.
biomatch_standby_lag_changes:
  kind: gauge
  help: Changes that the leader has and the standby lacks; NaN while the leader is not heard.
biomatch_standby_lag_seconds:
  kind: gauge
  help: Time since the standby last had all of the leader's changes; +Inf if it never had.
biomatch_misdated_encounters:
  kind: gauge
  help: Encounters whose capture is in the future, because a wrong clock has dated them.
biomatch_clock_leap_seconds:
  kind: gauge
  help: How far the machine's clock is from the daemon's steady time; 0 within five minutes.
biomatch_dated_key_overdue_seconds:
  kind: gauge
  help: For how long this node has kept a dated key beyond the time that erasures were promised.
biomatch_records_differ:
  kind: gauge
  help: 1 while cases, lists or look-alikes differ from those of the leader, or of another node.
biomatch_log_connected:
  kind: gauge
  help: 1 while the shared log can be reached.
biomatch_log_diverged:
  kind: gauge
  help: 1 if this node holds what the shared log does not. It is then cut off, or has stopped.
biomatch_log_cut_held:
  kind: gauge
  labels: [peer, cause]
  help: 1 while this node or another one keeps the shared log from being cut.
biomatch_log_due_step:
  kind: gauge
  help: The first step that the schema in PostgreSQL lacks, or 0. See --log-upgrade.
biomatch_log_age_seconds:
  kind: gauge
  help: Time since this node last had all that the shared log has.
biomatch_log_lag_changes:
  kind: gauge
  help: Changes that the shared log had and this node lacked; NaN while the log is not read.
biomatch_log_audit_waiting:
  kind: gauge
  help: Entries of the audit log that the shared log lacks.
biomatch_audit_feed_age_seconds:
  kind: gauge
  labels: [endpoint]
  help: Time since a follower of the audit log last advanced or had every entry, or since the start.
biomatch_audit_feed_stopped:
  kind: gauge
  labels: [endpoint, cause]
  help: 1 if its feed has stopped, because it is silent, refused or stuck, or its lines stay unsent.
biomatch_audit_overdue_seconds:
  kind: gauge
  labels: [cause]
  help: For how long the audit log has had entries that keep_audit sends to the archive, by what keeps them.
biomatch_audit_pruning_suspended:
  kind: gauge
  help: 1 while an auditor has suspended the pruning of the audit log.
biomatch_token_failing:
  kind: gauge
  labels: [key]
  help: 1 if a key in a PKCS#11 token has failed its last trial signature.
biomatch_estate_expected:
  kind: gauge
  labels: [site, class]
  help: Endpoints that the policy's estate has in service.
biomatch_estate_certified:
  kind: gauge
  labels: [site, class]
  help: Expected endpoints that are known to have a valid certificate.
biomatch_estate_connected:
  kind: gauge
  labels: [site, class]
  help: Expected endpoints that are connected to this daemon or to a peer. Do not add up over daemons.
biomatch_estate_missing:
  kind: gauge
  labels: [site, class]
  help: Endpoints for travellers that are not connected within their opening hours.
biomatch_estate_waiting:
  kind: gauge
  labels: [site, class]
  help: Travellers who wait for an officer's verdict.
biomatch_estate_overdue:
  kind: gauge
  labels: [site, class]
  help: Travellers who have waited longer than the policy's opening.max_wait.
biomatch_estate_longest_wait_seconds:
  kind: gauge
  labels: [site, class]
  help: The longest time that a traveller has waited so far.
biomatch_estate_site_away:
  kind: gauge
  labels: [site]
  help: 1 if a site is open, and none of its open endpoints is connected.
biomatch_travellers_total:
  kind: counter
  labels: [site, class, result]
  help: "Travellers whose transaction has ended: through at the FIRST_TRY, through at a LATER_TRY, or STOPPED."
biomatch_travellers_stopped_total:
  kind: counter
  labels: [site, class, reason]
  help: Travellers who did not get through, by the one reason that stopped each.
biomatch_gates_refuse:
  kind: gauge
  labels: [site, class, reason]
  help: 1 while most travellers of a site and class are stopped, with the commonest reason. It covers all nodes.
biomatch_node_differs:
  kind: gauge
  labels: [peer, part]
  help: 1 if another node of the cluster uses another policy or pack than this one.
biomatch_estate_partial:
  kind: gauge
  help: 1 if another daemon may serve endpoints and does not report them.
biomatch_estate_certificate_expiry_seconds:
  kind: gauge
  labels: [site, class]
  help: When the first certificate of a site and class that is connected expires, Unix time.
biomatch_estate_certificate_lifetime_seconds:
  kind: gauge
  labels: [site, class]
  help: For how long that certificate was issued.
biomatch_connections:
  kind: gauge
  help: Open connections, including those in their handshake.
biomatch_connections_handshaking:
  kind: gauge
  help: Connections in their handshake.
biomatch_connections_accepted_total:
  kind: counter
  help: Connections accepted.
biomatch_tls_handshakes_total:
  kind: counter
  help: TLS handshakes completed.
biomatch_tls_handshake_failures_total:
  kind: counter
  help: TLS handshakes that failed, for instance without a valid certificate.
biomatch_tls_expired_total:
  kind: counter
  help: TLS handshakes that failed because the endpoint's certificate had ended.
biomatch_message_bytes_held:
  kind: gauge
  help: Bytes of queued and incomplete messages.
biomatch_certificate_expiry_seconds:
  kind: gauge
  labels: [certificate]
  help: When the certificate expires, Unix time; of several CAs, the first one.
biomatch_certificate_lifetime_seconds:
  kind: gauge
  labels: [certificate]
  help: For how long that certificate was issued.
biomatch_connections_revoked_total:
  kind: counter
  help: Connections closed because their certificate was revoked or replaced.
biomatch_connection_rests_total:
  kind: counter
  help: How often a connection had used its share of a thread and had to wait.
biomatch_crl_next_update_seconds:
  kind: gauge
  help: Next update of the first revocation list, Unix time.
biomatch_crl_missing:
  kind: gauge
  help: Client CAs without a revocation list, where others have one; their endpoints are refused.
biomatch_end_seconds:
  kind: gauge
  labels: [what]
  help: The date of a kind's first line in the list of all that ends, Unix time.
biomatch_ends_due:
  kind: gauge
  labels: [what]
  help: Certificates, lists, measurements and groups of the estate that end soon, and need a person.
biomatch_ends_urgent:
  kind: gauge
  labels: [what]
  help: Those of them that end within a week, and then stop travellers.
biomatch_csca_end_seconds:
  kind: gauge
  labels: [country]
  help: End of a country's last CSCA certificate, Unix time.
biomatch_csca_list_end_seconds:
  kind: gauge
  labels: [country]
  help: End of a country's last CSCA revocation list, Unix time.
biomatch_csca_first_end_seconds:
  kind: gauge
  help: When the next country has no valid CSCA certificate left, Unix time.
biomatch_gallery_calibration_used_ratio:
  kind: gauge
  labels: [gallery, limit]
  help: How far a gallery's calibration is used up, by each of its limits. The daemon measures it again before 1.
biomatch_gallery_measured_doubles:
  kind: gauge
  labels: [gallery]
  help: Pairs of ids that scored like one person in a gallery's last measurement. Galleries without any are not listed.
biomatch_gallery_missed_doubles:
  kind: gauge
  labels: [gallery]
  help: Likely duplicates that a gallery let pass while it was small, and for which no case can be opened.
biomatch_gallery_calibration_overdue:
  kind: gauge
  labels: [gallery, reason]
  help: 1 while the daemon has declined a gallery's new measurement, or is late with it.
biomatch_gallery_size_used_ratio:
  kind: gauge
  labels: [gallery, purpose, limit]
  help: A gallery's references over the most that its tightest purpose allows, by gallery_size, and by a calibration that no measurement can extend.
biomatch_sample_people:
  kind: gauge
  labels: [purpose, gallery]
  help: People in the sample of a gallery that a purpose uses; without a gallery, of the faces that it has seen.
biomatch_sample_too_small:
  kind: gauge
  labels: [purpose, gallery]
  help: 1 while a sample has too few people to correct the purpose's scores, so that the pack applies.
biomatch_sample_fmr:
  kind: gauge
  labels: [purpose, gallery, bound]
  help: Share of the pairs of a sample's people that match under the purpose's calibration, with its 95 % interval.
biomatch_sample_target_fmr:
  kind: gauge
  labels: [purpose, gallery]
  help: "The target at which that was measured: the purpose's, or the next larger one that the sample supports."
biomatch_gallery_subjects:
  kind: gauge
  labels: [gallery]
  help: Subjects of a gallery.
biomatch_gallery_held_subjects:
  kind: gauge
  labels: [gallery]
  help: Subjects under legal hold.
biomatch_gallery_references:
  kind: gauge
  labels: [gallery]
  help: References of a gallery.
biomatch_gallery_segments:
  kind: gauge
  labels: [gallery]
  help: Sealed segments of a gallery.
biomatch_gallery_tail_rows:
  kind: gauge
  labels: [gallery]
  help: References that are not in a segment yet.
biomatch_galleries:
  kind: gauge
  help: Galleries.
biomatch_references_to_reencode:
  kind: gauge
  help: References that still have to be moved to another key.
biomatch_templates_to_convert:
  kind: gauge
  help: Templates that still have the layout of an earlier version of the store.
biomatch_galleries_to_erase:
  kind: gauge
  help: Deleted galleries whose subjects are still being erased.
biomatch_cases:
  kind: gauge
  optional: true
  labels: [purpose, state]
  help: Cases that no officer has decided, by the purpose that opened them.
biomatch_cases_time_used_ratio:
  kind: gauge
  optional: true
  labels: [purpose]
  help: "Age of a case by the time in which it can be decided: the highest of those that wait."
biomatch_camera_faulty_frames:
  kind: gauge
  labels: [camera, cause]
  help: Frames of a camera that were empty, damaged or padded. The series ends 15 minutes after the last one.
biomatch_endpoint_stale_captures:
  kind: gauge
  labels: [endpoint, cause]
  help: Captures of an endpoint that were not fresh. The series ends 15 minutes after the last one.
biomatch_liveness_networks:
  kind: gauge
  help: Liveness networks of the pack in use.
biomatch_liveness_unjudged_captures:
  kind: gauge
  labels: [camera, cause]
  help: Captures of a camera that a fault left unjudged. The series ends 15 minutes after the last one.
biomatch_liveness_uncommissioned:
  kind: gauge
  labels: [purpose, cameras]
  help: Endpoints of a group that use the pack's lenient threshold of liveness; 1 for a group if there is no estate.
biomatch_liveness_drift:
  kind: gauge
  labels: [purpose, cameras, referred]
  help: 1 for cameras that refer more or fewer captures than their threshold promised; others have no series.
biomatch_liveness_dim:
  kind: gauge
  labels: [camera]
  help: 1 for an endpoint whose people look much less live than those of its neighbours; others have no series.
biomatch_camera_differs:
  kind: gauge
  labels: [camera, measure]
  help: 1 for a camera whose pictures are worse than those of its siblings; others have no series.
