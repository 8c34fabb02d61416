# Alerts for biomatchd, for Prometheus 2. The runbook explains each: what it means, where to look, what to do.
# They expect a scrape job named "biomatchd", or the labels of the shipped Kubernetes pod under any job.
# severity "critical" pages someone now, "warning" can wait for the working day.
#
# Generated from src/watch/alerts/rules.yaml by `make generated`. Do not edit.

groups:
  - name: biomatchd
    rules:

      - alert: BiomatchDown
        expr: up{job="biomatchd"} == 0 or up{app_kubernetes_io_name="biomatchd"} == 0 or (absent(up{job="biomatchd"}) unless on () up{app_kubernetes_io_name="biomatchd"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The daemon does not answer."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchdown

      - alert: BiomatchRestarts
        expr: changes(process_start_time_seconds{job="biomatchd"}[30m]) > 2 or changes(process_start_time_seconds{app_kubernetes_io_name="biomatchd"}[30m]) > 2
        labels: {severity: critical}
        annotations:
          summary: "The daemon keeps restarting."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchrestarts

      - alert: BiomatchGatesRefuse
        expr: max by (job, site, class, reason) (biomatch_gates_refuse) > 0
        labels: {severity: critical}
        annotations:
          summary: "The gates refuse everybody, or most travellers."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchgatesrefuse

      - alert: BiomatchNotReady
        expr: biomatch_not_ready{reason=~"TEMPLATE_MODEL|SHUTTING_DOWN"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The daemon cannot do all of its work."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchnotready

      - alert: BiomatchNoFaceWorker
        expr: biomatch_face_workers_down / on (instance, job) biomatch_pool_threads{pool="face"} >= 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No picture can be processed."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchnofaceworker

      - alert: BiomatchFaceWorkersDown
        expr: biomatch_face_workers_down > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Some face workers do not start."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchfaceworkersdown

      - alert: BiomatchFaceWorkersLost
        expr: sum by (instance) (increase(biomatch_errors_total{reason=~"FACE_WORKER_LOST|FACE_WORKER_TIMEOUT"}[15m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "Pictures break or block their face worker."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchfaceworkerslost

      - alert: BiomatchStoreReadOnly
        expr: biomatch_store_read_only > 0
        labels: {severity: critical}
        annotations:
          summary: "A write failed. Nothing is stored until a restart."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchstorereadonly

      - alert: BiomatchStoreFull
        expr: biomatch_store_grows < 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Enrolment is refused because the store is full."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchstorefull

      - alert: BiomatchStoreCorrupt
        expr: sum by (instance) (increase(biomatch_errors_total{reason="STORE_CORRUPT"}[15m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "A stored record fails its checksum."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchstorecorrupt

      - alert: BiomatchRecordsDamaged
        expr: biomatch_store_damaged_records > 0
        labels: {severity: warning}
        annotations:
          summary: "The store has damaged records."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchrecordsdamaged

      - alert: BiomatchJobFails
        expr: biomatch_job_failing > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A background job keeps failing."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchjobfails

      - alert: BiomatchStoreFillsUp
        expr: biomatch_store_data_bytes / biomatch_store_map_bytes > 0.85
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The database is close to its largest size."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchstorefillsup

      - alert: BiomatchRoomEnds
        expr: biomatch_room_seconds < 3024000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The store's map or a disk will be full in about a month, or sooner."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchroomends

      - alert: BiomatchPostgresRoomEnds
        expr: (node_filesystem_avail_bytes{mountpoint=~"/var/lib/postgresql(/.*)?"} or node_filesystem_avail_bytes{job="biomatch-postgresql",fstype!~"tmpfs|ramfs|squashfs"} or (node_filesystem_avail_bytes{mountpoint=~"/|/var|/var/lib"} unless on () (node_filesystem_avail_bytes{mountpoint=~"/var/lib/postgresql(/.*)?"} or node_filesystem_avail_bytes{job="biomatch-postgresql"} or (biomatch_build_info unless on () biomatch_log_age_seconds)))) and (node_filesystem_avail_bytes < 0.05 * node_filesystem_size_bytes or (node_filesystem_avail_bytes < 40 / 7 * (node_filesystem_avail_bytes offset 7d - node_filesystem_avail_bytes) and node_filesystem_avail_bytes < 40 * quantile_over_time(0.5, (node_filesystem_avail_bytes offset 1d - node_filesystem_avail_bytes)[7d:1d])))
        for: 60m
        labels: {severity: warning}
        annotations:
          summary: "PostgreSQL's disk will be full in about a month, or sooner."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchpostgresroomends

      - alert: BiomatchOldReader
        expr: biomatch_store_oldest_reader_commits > 10000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A read transaction keeps old pages from reuse."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatcholdreader

      - alert: BiomatchFailing
        expr: sum by (instance) (increase(biomatch_rpcs_total{status=~"INTERNAL|UNAVAILABLE|DATA_LOSS|UNKNOWN"}[5m])) / sum by (instance) (increase(biomatch_rpcs_total[5m])) > 0.01
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "More than one call in a hundred fails for a fault of the service."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchfailing

      - alert: BiomatchOverloaded
        expr: sum by (instance) (increase(biomatch_errors_total{reason="OVERLOADED"}[5m])) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Calls are turned away because a queue is full."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchoverloaded

      - alert: BiomatchCallsTurnedAway
        expr: sum by (instance) (increase(biomatch_errors_total{reason="OVERLOADED"}[5m])) > 20
        labels: {severity: warning}
        annotations:
          summary: "A full queue has turned away more than 20 calls in five minutes."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchcallsturnedaway

      - alert: BiomatchDeadlines
        expr: sum by (instance) (increase(biomatch_errors_total{reason="DEADLINE"}[5m])) / sum by (instance) (increase(biomatch_rpcs_total[5m])) > 0.01
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than one call in a hundred is answered too late."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchdeadlines

      - alert: BiomatchSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (increase(biomatch_rpc_seconds_bucket{method="Verify"}[5m]))) > 2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One verification in a hundred takes longer than two seconds."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchslow

      - alert: BiomatchStandbyBehind
        expr: biomatch_standby_lag_seconds > 20
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: "The standby does not keep up with its leader."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchstandbybehind

      - alert: BiomatchNoLeader
        expr: biomatch_standby_leaderless > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Both daemons are standbys, so nothing can be written."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchnoleader

      - alert: BiomatchSuperseded
        expr: biomatch_role{role="superseded"} > 0
        labels: {severity: critical}
        annotations:
          summary: "A leader was superseded, or its store went back."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchsuperseded

      - alert: BiomatchClockDoubted
        expr: biomatch_clock_leap_seconds > 0
        labels: {severity: critical}
        annotations:
          summary: "This machine's clock has leapt, or the daemon was off. Correct the clock, or confirm it."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchclockdoubted

      - alert: BiomatchRecordsMisdated
        expr: biomatch_misdated_encounters > 0
        labels: {severity: warning}
        annotations:
          summary: "A wrong clock has dated encounters too late. Find them with biomatch gallery check."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchrecordsmisdated

      - alert: BiomatchErasureLate
        expr: biomatch_dated_key_overdue_seconds > 0
        labels: {severity: warning}
        annotations:
          summary: "Erased data can still be recovered from PostgreSQL after the promised date."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatcherasurelate

      - alert: BiomatchRecordsDiffer
        expr: biomatch_records_differ > 0
        labels: {severity: critical}
        annotations:
          summary: "A follower has diverged in its cases, lists or look-alikes, and needs a new copy of the store."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchrecordsdiffer

      - alert: BiomatchLogBehind
        expr: biomatch_log_age_seconds > 20
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: "This node does not keep up with the shared log."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchlogbehind

      - alert: BiomatchEtcdAway
        expr: timestamp(patroni_dcs_last_seen{scope="biomatch"}) - patroni_dcs_last_seen > 20
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: "Patroni does not reach etcd, so PostgreSQL cannot fail over."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchetcdaway

      - alert: BiomatchLogDiverged
        expr: biomatch_log_diverged > 0
        labels: {severity: critical}
        annotations:
          summary: "The shared log has lost what this node holds."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchlogdiverged

      - alert: BiomatchNodesDiffer
        expr: biomatch_node_differs > 0
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "Another node uses a different policy or model pack."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchnodesdiffer

      - alert: BiomatchLogNotCut
        expr: biomatch_log_cut_held > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A node or a missing backup keeps the shared log from being cut."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchlognotcut

      - alert: BiomatchLogAuditWaits
        expr: biomatch_log_audit_waiting > 1000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Decisions of this node are in its own audit log only."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchlogauditwaits

      - alert: BiomatchStalled
        expr: biomatch_late_seconds >= 5
        labels: {severity: critical}
        annotations:
          summary: "A part of the daemon hangs."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchstalled

      - alert: BiomatchBackupOld
        expr: biomatch_register_backup_age_seconds > 129600
        for: 60m
        labels: {severity: warning}
        annotations:
          summary: "The store has no good backup from the last 36 hours."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchbackupold

      - alert: BiomatchBackupFailed
        expr: biomatch_backup_failed > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The last backup has failed."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchbackupfailed

      - alert: BiomatchVaultOld
        expr: biomatch_vault_backup_age_seconds > 129600
        for: 60m
        labels: {severity: warning}
        annotations:
          summary: "No backup from the last 36 hours was read back from the vault."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchvaultold

      - alert: BiomatchVaultDumpOld
        expr: biomatch_vault_dump_age_seconds / biomatch_vault_dump_age_limit_seconds > 1
        for: 60m
        labels: {severity: warning}
        annotations:
          summary: "PostgreSQL's backup in the vault is missing, or older than a night or erasures allow."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchvaultdumpold

      - alert: BiomatchReplayAwaited
        expr: biomatch_replay_awaited > 0
        labels: {severity: warning}
        annotations:
          summary: "Erased people may be back until the audit log is replayed."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchreplayawaited

      - alert: BiomatchAuditFeedStopped
        expr: biomatch_audit_feed_stopped > 0
        labels: {severity: warning}
        annotations:
          summary: "The audit log no longer reaches the SIEM."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchauditfeedstopped

      - alert: BiomatchAuditNotArchived
        expr: biomatch_audit_overdue_seconds > 691200
        labels: {severity: warning}
        annotations:
          summary: "Old audit entries have waited more than eight days for the archive."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchauditnotarchived

      - alert: BiomatchTokenFails
        expr: biomatch_token_failing > 0
        labels: {severity: critical}
        annotations:
          summary: "A key's token does not sign."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchtokenfails

      - alert: BiomatchEndsSoon
        expr: biomatch_ends_due > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A certificate, a list or a group of the estate ends soon, and needs a person."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchendssoon

      - alert: BiomatchEndIsNear
        expr: biomatch_ends_urgent > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The certificate of a working gate or of PostgreSQL ends within a week."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchendisnear

      - alert: BiomatchCertificateExpires
        expr: biomatch_certificate_expiry_seconds - time() < 1814400 unless biomatch_certificate_expiry_seconds - time() >= 0.2 * biomatch_certificate_lifetime_seconds
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A certificate ends soon."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchcertificateexpires

      - alert: BiomatchCertificateExpired
        expr: biomatch_certificate_expiry_seconds - time() < 172800 unless biomatch_certificate_expiry_seconds - time() >= 0.05 * biomatch_certificate_lifetime_seconds
        labels: {severity: critical}
        annotations:
          summary: "A certificate has ended or is about to end."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchcertificateexpired

      - alert: BiomatchEndpointCertificateExpires
        expr: biomatch_estate_certificate_expiry_seconds - time() < 1814400 unless biomatch_estate_certificate_expiry_seconds - time() >= 0.2 * biomatch_estate_certificate_lifetime_seconds
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of an endpoint ends soon."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchendpointcertificateexpires

      - alert: BiomatchEndpointCertificateExpired
        expr: increase(biomatch_tls_expired_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "An endpoint is refused because its certificate has ended."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchendpointcertificateexpired

      - alert: BiomatchRevocationListOld
        expr: biomatch_crl_next_update_seconds - time() < 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The revocation list is past its next update."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchrevocationlistold

      - alert: BiomatchTrustEnds
        expr: biomatch_csca_first_end_seconds - time() < 1209600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A state's last CSCA certificate ends within two weeks."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchtrustends

      - alert: BiomatchReloadRefused
        expr: biomatch_reload_refused > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A new policy or certificate was refused and the old one is in use. Correct it, or run biomatch reload --confirm."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchreloadrefused

      - alert: BiomatchPolicyDoubtful
        expr: biomatch_policy_doubts > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The policy in force has a setting that may be a mistake."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchpolicydoubtful

      - alert: BiomatchPolicyUnapproved
        expr: biomatch_policy_unapproved > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The upgrade is complete, and two persons have to approve the policy's new text."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchpolicyunapproved

      - alert: BiomatchHandshakesFail
        expr: increase(biomatch_tls_handshake_failures_total[10m]) / increase(biomatch_tls_handshakes_total[10m]) > 1 and increase(biomatch_tls_handshake_failures_total[10m]) > 60
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More TLS handshakes fail than succeed."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchhandshakesfail

      - alert: BiomatchDenied
        expr: sum by (instance, class) (increase(biomatch_denied_total[15m])) > 20
        labels: {severity: warning}
        annotations:
          summary: "Endpoints of a class ask for more than the policy allows."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchdenied

      - alert: BiomatchReferrals
        expr: sum by (instance, class) (increase(biomatch_decisions_total{method="Verify",decision="REFER"}[15m])) / sum by (instance, class) (increase(biomatch_decisions_total{method="Verify"}[15m])) > 0.2
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "More than a fifth of a class's travellers is referred."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchreferrals

      - alert: BiomatchTravellersWait
        expr: max by (job, site, class) (biomatch_estate_overdue) > 0
        labels: {severity: critical}
        annotations:
          summary: "Travellers wait too long for an officer."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchtravellerswait

      - alert: BiomatchSiteAway
        expr: min by (job, site) (biomatch_estate_site_away) > 0
        labels: {severity: critical}
        annotations:
          summary: "A site should be open, and none of its endpoints is connected."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchsiteaway

      - alert: BiomatchEndpointsMissing
        expr: max by (job, site, class) (biomatch_estate_missing) / max by (job, site, class) (biomatch_estate_expected) > 0.25
        labels: {severity: warning}
        annotations:
          summary: "More than a quarter of a class's endpoints is missing at an open site."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchendpointsmissing

      - alert: BiomatchCasesWait
        expr: max by (job, purpose) (biomatch_cases_time_used_ratio) > 0.75
        labels: {severity: warning}
        annotations:
          summary: "A case will soon expire, and no officer has decided it."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchcaseswait

      - alert: BiomatchMorphsUnchecked
        expr: sum by (instance, purpose) (increase(biomatch_morph_checks_total{result="NO_GALLERY"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Photographs pass without the morph check, because its gallery does not exist."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchmorphsunchecked

      - alert: BiomatchCameraDiffers
        expr: max by (job, camera, measure) (biomatch_camera_differs) > 0
        labels: {severity: warning}
        annotations:
          summary: "A camera's pictures are worse than those of its siblings."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchcameradiffers

      - alert: BiomatchStaleCaptures
        expr: max by (job, endpoint, cause) (biomatch_endpoint_stale_captures) > 0
        labels: {severity: warning}
        annotations:
          summary: "An endpoint sends stored pictures as captures, or its camera is frozen."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchstalecaptures

      - alert: BiomatchNotCommissioned
        expr: max by (job, cameras) (biomatch_liveness_uncommissioned) > 0
        labels: {severity: warning}
        annotations:
          summary: "Cameras have no liveness threshold of their own. Good prints pass more easily at the default."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchnotcommissioned

      - alert: BiomatchLivenessDrifts
        expr: max by (job, cameras, referred) (biomatch_liveness_drift) > 0
        labels: {severity: warning}
        annotations:
          summary: "Cameras refer another share of captures than their liveness threshold promised."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchlivenessdrifts

      - alert: BiomatchCameraDim
        expr: max by (job, camera) (biomatch_liveness_dim) > 0
        labels: {severity: warning}
        annotations:
          summary: "People look much less live at one camera than at its neighbours."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchcameradim

      - alert: BiomatchLivenessNotJudged
        expr: max by (job, camera, cause) (biomatch_liveness_unjudged_captures) > 0
        labels: {severity: warning}
        annotations:
          summary: "The liveness of a camera's pictures cannot be judged."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchlivenessnotjudged

      - alert: BiomatchCalibrationNotRenewed
        expr: max by (job, gallery, reason) (biomatch_gallery_calibration_overdue) > 0
        labels: {severity: warning}
        annotations:
          summary: "The daemon has not renewed a gallery's calibration, or has found it markedly changed."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchcalibrationnotrenewed

      - alert: BiomatchGalleryOutgrows
        expr: max by (job, gallery, limit) (biomatch_gallery_size_used_ratio) > 0.8
        labels: {severity: warning}
        annotations:
          summary: "A gallery is about to outgrow a purpose that searches it, or already has."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchgalleryoutgrows

      - alert: BiomatchStrangersMatch
        expr: max by (job, purpose, gallery) (biomatch_sample_fmr{bound="lower"}) / max by (job, purpose, gallery) (biomatch_sample_target_fmr) > 2
        labels: {severity: warning}
        annotations:
          summary: "The people of a gallery match each other more often than a purpose's target allows."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchstrangersmatch

      - alert: BiomatchFalseMatches
        expr: sum by (class, site) (increase(biomatch_live_fmr_hits_total[1d])) > sum by (class, site) (increase(biomatch_live_fmr_expected_total[1d])) + 3 * sqrt(sum by (class, site) (increase(biomatch_live_fmr_expected_total[1d]))) + 3
        labels: {severity: critical}
        annotations:
          summary: "Strangers match more often than the policy's target allows."
          runbook: /usr/share/doc/biomatchd/runbook.md#biomatchfalsematches
