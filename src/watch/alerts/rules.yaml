# The alerts. `make generated` writes the daemon's table and the rules for Prometheus from this file. Each also needs a
# section in docs/runbook.md, and a case in tests/prometheus/alerts.yml, which tests both.
#
#   what, per   the value: a metric, or one divided by another; as in name{label=one|another}
#   window      counters: their growth in this time
#   by          labels that each have an alert of their own
#   test        above N, at_least N, below N, p99_above N; ends TIME: a Unix time is less than that away; unexpected:
#               three standard deviations and three above a Poisson count with the expectation `per`
#   share       with ends: also less than this share of the lifetime `per`, if the daemon reports that
#   least       `what` alone has to be above this, too
#   for         how long the test must hold
#   nodes       for Prometheus: max, where all nodes of a job report the same, min if all have to agree, or sum.
#               Otherwise each has its own alert
#   reasons     those of /readyz whose cause it names; with one of them, the daemon reports the alert at once
#   follows     alerts that cause it; the daemon reports only the cause. "NAME for LABEL VALUE" causes only that one
#   expr        PromQL in place of the test, for what a daemon cannot say of itself

BiomatchDown:
  summary: The daemon does not answer.
  severity: critical
  expr: >-
    up{job="biomatchd"} == 0 or up{app_kubernetes_io_name="biomatchd"} == 0
    or (absent(up{job="biomatchd"}) unless on () up{app_kubernetes_io_name="biomatchd"})
  for: 30s

BiomatchRestarts:
  summary: The daemon keeps restarting.
  severity: critical
  expr: >-
    changes(process_start_time_seconds{job="biomatchd"}[30m]) > 2
    or changes(process_start_time_seconds{app_kubernetes_io_name="biomatchd"}[30m]) > 2

# This rule watches the result, whatever the cause. src/service/endpoints/travellers/stoppage.h judges it, over all nodes.
BiomatchGatesRefuse:
  summary: The gates refuse everybody, or most travellers.
  severity: critical
  what: biomatch_gates_refuse
  by: [site, class, reason]
  test: above 0
  nodes: max

BiomatchNotReady:
  summary: The daemon cannot do all of its work.
  severity: critical
  what: biomatch_not_ready{reason=TEMPLATE_MODEL|SHUTTING_DOWN}
  by: [reason]
  test: above 0
  for: 5m
  reasons: [TEMPLATE_MODEL, SHUTTING_DOWN]

BiomatchNoFaceWorker:
  summary: No picture can be processed.
  severity: critical
  what: biomatch_face_workers_down
  per: biomatch_pool_threads{pool=face}
  test: at_least 1
  for: 30s
  reasons: [NO_FACE_WORKER]

BiomatchFaceWorkersDown:
  summary: Some face workers do not start.
  severity: warning
  what: biomatch_face_workers_down
  test: above 0
  for: 5m
  follows: [BiomatchNoFaceWorker]

BiomatchFaceWorkersLost:
  summary: Pictures break or block their face worker.
  severity: warning
  what: biomatch_errors_total{reason=FACE_WORKER_LOST|FACE_WORKER_TIMEOUT}
  window: 15m
  test: above 5

BiomatchStoreReadOnly:
  summary: A write failed. Nothing is stored until a restart.
  severity: critical
  what: biomatch_store_read_only
  test: above 0
  reasons: [STORE_READ_ONLY]

BiomatchStoreFull:
  summary: Enrolment is refused because the store is full.
  severity: critical
  what: biomatch_store_grows
  test: below 1
  for: 30s
  reasons: [STORE_FULL, STORE_MAP_FULL]

BiomatchStoreCorrupt:
  summary: A stored record fails its checksum.
  severity: critical
  what: biomatch_errors_total{reason=STORE_CORRUPT}
  window: 15m
  test: above 0

BiomatchRecordsDamaged:
  summary: The store has damaged records.
  severity: warning
  what: biomatch_store_damaged_records
  test: above 0
  follows: [BiomatchStoreCorrupt]

BiomatchJobFails:
  summary: A background job keeps failing.
  severity: warning
  what: biomatch_job_failing
  by: [name, gallery]
  test: above 0
  for: 1m
  follows: [BiomatchStoreFull, BiomatchStoreReadOnly, BiomatchLogBehind]

BiomatchStoreFillsUp:
  summary: The database is close to its largest size.
  severity: warning
  what: biomatch_store_data_bytes
  per: biomatch_store_map_bytes
  test: above 0.85
  for: 5m
  follows: [BiomatchStoreFull]

# Growth varies, so a notice of 30 days needs 35. The limit is also in src/cli/operate/doctor.c.
BiomatchRoomEnds:
  summary: The store's map or a disk will be full in about a month, or sooner.
  severity: warning
  what: biomatch_room_seconds
  by: [place]
  test: below 3024000
  for: 5m
  follows: [BiomatchStoreFull]

# The last week's median day ignores an import, and its mean ignores files that come and go. Both have to agree.
# The median also misses busy weekends, so the limit is 40 days.
# Debian keeps the data on the root file system. So if no disk is marked as PostgreSQL's, the rule watches those of all
# machines, unless the daemons report that they have no shared log.
BiomatchPostgresRoomEnds:
  summary: PostgreSQL's disk will be full in about a month, or sooner.
  severity: warning
  expr: >-
    (node_filesystem_avail_bytes{mountpoint=~"/var/lib/postgresql(/.*)?"}
    or node_filesystem_avail_bytes{job="biomatch-postgresql",fstype!~"tmpfs|ramfs|squashfs"}
    or (node_filesystem_avail_bytes{mountpoint=~"/|/var|/var/lib"}
    unless on () (node_filesystem_avail_bytes{mountpoint=~"/var/lib/postgresql(/.*)?"}
    or node_filesystem_avail_bytes{job="biomatch-postgresql"}
    or (biomatch_build_info unless on () biomatch_log_age_seconds))))
    and (node_filesystem_avail_bytes < 0.05 * node_filesystem_size_bytes
    or (node_filesystem_avail_bytes < 40 / 7 * (node_filesystem_avail_bytes offset 7d - node_filesystem_avail_bytes)
    and node_filesystem_avail_bytes
    < 40 * quantile_over_time(0.5, (node_filesystem_avail_bytes offset 1d - node_filesystem_avail_bytes)[7d:1d])))
  for: 60m

BiomatchOldReader:
  summary: A read transaction keeps old pages from reuse.
  severity: warning
  what: biomatch_store_oldest_reader_commits
  test: above 10000
  for: 10m

BiomatchFailing:
  summary: More than one call in a hundred fails for a fault of the service.
  severity: critical
  what: biomatch_rpcs_total{status=INTERNAL|UNAVAILABLE|DATA_LOSS|UNKNOWN}
  per: biomatch_rpcs_total
  window: 5m
  test: above 0.01
  for: 5m
  follows: [BiomatchNotReady, BiomatchNoFaceWorker, BiomatchStoreReadOnly, BiomatchLogBehind, BiomatchLogDiverged,
            BiomatchStalled, BiomatchStandbyBehind, BiomatchSuperseded]

BiomatchOverloaded:
  summary: Calls are turned away because a queue is full.
  severity: critical
  what: biomatch_errors_total{reason=OVERLOADED}
  window: 5m
  test: above 0
  for: 5m

BiomatchCallsTurnedAway:
  summary: A full queue has turned away more than 20 calls in five minutes.
  severity: warning
  what: biomatch_errors_total{reason=OVERLOADED}
  window: 5m
  test: above 20
  follows: [BiomatchOverloaded]

BiomatchDeadlines:
  summary: More than one call in a hundred is answered too late.
  severity: warning
  what: biomatch_errors_total{reason=DEADLINE}
  per: biomatch_rpcs_total
  window: 5m
  test: above 0.01
  for: 5m

BiomatchSlow:
  summary: One verification in a hundred takes longer than two seconds.
  severity: warning
  what: biomatch_rpc_seconds_bucket{method=Verify}
  window: 5m
  test: p99_above 2
  for: 10m

BiomatchStandbyBehind:
  summary: The standby does not keep up with its leader.
  severity: critical
  what: biomatch_standby_lag_seconds
  test: above 20
  for: 20s
  reasons: [STANDBY_STALE]

BiomatchNoLeader:
  summary: Both daemons are standbys, so nothing can be written.
  severity: critical
  what: biomatch_standby_leaderless
  test: above 0
  for: 1m

BiomatchSuperseded:
  summary: A leader was superseded, or its store went back.
  severity: critical
  what: biomatch_role{role=superseded}
  test: above 0
  reasons: [SUPERSEDED, STORE_WENT_BACK]

BiomatchClockDoubted:
  summary: This machine's clock has leapt, or the daemon was off. Correct the clock, or confirm it.
  severity: critical
  what: biomatch_clock_leap_seconds
  test: above 0

BiomatchRecordsMisdated:
  summary: A wrong clock has dated encounters too late. Find them with biomatch gallery check.
  severity: warning
  what: biomatch_misdated_encounters
  test: above 0

BiomatchErasureLate:
  summary: Erased data can still be recovered from PostgreSQL after the promised date.
  severity: warning
  what: biomatch_dated_key_overdue_seconds
  test: above 0

BiomatchRecordsDiffer:
  summary: A follower has diverged in its cases, lists or look-alikes, and needs a new copy of the store.
  severity: critical
  what: biomatch_records_differ
  test: above 0

BiomatchLogBehind:
  summary: This node does not keep up with the shared log.
  severity: critical
  what: biomatch_log_age_seconds
  test: above 20
  for: 20s
  reasons: [LOG_STALE]
  follows: [BiomatchLogDiverged]

BiomatchEtcdAway:
  summary: Patroni does not reach etcd, so PostgreSQL cannot fail over.
  severity: critical
  expr: timestamp(patroni_dcs_last_seen{scope="biomatch"}) - patroni_dcs_last_seen > 20
  for: 20s

BiomatchLogDiverged:
  summary: The shared log has lost what this node holds.
  severity: critical
  what: biomatch_log_diverged
  test: above 0
  reasons: [LOG_DIVERGED]

BiomatchNodesDiffer:
  summary: Another node uses a different policy or model pack.
  severity: warning
  what: biomatch_node_differs
  by: [peer, part]
  test: above 0
  for: 20s

BiomatchLogNotCut:
  summary: A node or a missing backup keeps the shared log from being cut.
  severity: warning
  what: biomatch_log_cut_held
  by: [peer, cause]
  test: above 0
  for: 15m

BiomatchLogAuditWaits:
  summary: Decisions of this node are in its own audit log only.
  severity: warning
  what: biomatch_log_audit_waiting
  test: above 1000
  for: 5m

BiomatchStalled:
  summary: A part of the daemon hangs.
  severity: critical
  what: biomatch_late_seconds
  by: [part]
  test: at_least 5
  reasons: [NETWORK_STALLED, PREPARE_STALLED, FACE_STALLED, READ_STALLED, SCAN_STALLED, WRITER_STALLED, CHANGES_STALLED]

BiomatchBackupOld:
  summary: The store has no good backup from the last 36 hours.
  severity: warning
  what: biomatch_register_backup_age_seconds
  test: above 129600
  for: 60m

BiomatchBackupFailed:
  summary: The last backup has failed.
  severity: warning
  what: biomatch_backup_failed
  test: above 0
  for: 5m

BiomatchVaultOld:
  summary: No backup from the last 36 hours was read back from the vault.
  severity: warning
  what: biomatch_vault_backup_age_seconds
  test: above 129600
  for: 60m
  follows: [BiomatchBackupOld]

BiomatchVaultDumpOld:
  summary: PostgreSQL's backup in the vault is missing, or older than a night or erasures allow.
  severity: warning
  what: biomatch_vault_dump_age_seconds
  per: biomatch_vault_dump_age_limit_seconds
  test: above 1
  for: 60m
  follows: [BiomatchBackupOld, BiomatchVaultOld]

BiomatchReplayAwaited:
  summary: Erased people may be back until the audit log is replayed.
  severity: warning
  what: biomatch_replay_awaited
  test: above 0

BiomatchAuditFeedStopped:
  summary: The audit log no longer reaches the SIEM.
  severity: warning
  what: biomatch_audit_feed_stopped
  by: [endpoint, cause]
  test: above 0

BiomatchAuditNotArchived:
  summary: Old audit entries have waited more than eight days for the archive.
  severity: warning
  what: biomatch_audit_overdue_seconds
  by: [cause]
  test: above 691200

BiomatchTokenFails:
  summary: A key's token does not sign.
  severity: critical
  what: biomatch_token_failing
  by: [key]
  test: above 0
  reasons: [TOKEN_UNAVAILABLE]

BiomatchEndsSoon:
  summary: A certificate, a list or a group of the estate ends soon, and needs a person.
  severity: warning
  what: biomatch_ends_due
  by: [what]
  test: above 0
  for: 5m
  follows:
    - BiomatchEndIsNear
    - BiomatchCertificateExpires for what server
    - BiomatchCertificateExpired for what server
    - BiomatchEndpointCertificateExpires for what endpoint
    - BiomatchEndpointCertificateExpired for what endpoint
    - BiomatchRevocationListOld for what revocations
    - BiomatchCalibrationNotRenewed for what measurement
    - BiomatchTrustEnds for what passport_ca

BiomatchEndIsNear:
  summary: The certificate of a working gate or of PostgreSQL ends within a week.
  severity: critical
  what: biomatch_ends_urgent
  by: [what]
  test: above 0
  for: 5m

BiomatchCertificateExpires:
  summary: A certificate ends soon.
  severity: warning
  what: biomatch_certificate_expiry_seconds
  per: biomatch_certificate_lifetime_seconds
  by: [certificate]
  test: ends 21d
  share: 0.2
  for: 5m
  follows: [BiomatchCertificateExpired]

BiomatchCertificateExpired:
  summary: A certificate has ended or is about to end.
  severity: critical
  what: biomatch_certificate_expiry_seconds
  per: biomatch_certificate_lifetime_seconds
  by: [certificate]
  test: ends 2d
  share: 0.05
  reasons: [CERTIFICATE_EXPIRED]

BiomatchEndpointCertificateExpires:
  summary: The certificate of an endpoint ends soon.
  severity: warning
  what: biomatch_estate_certificate_expiry_seconds
  per: biomatch_estate_certificate_lifetime_seconds
  by: [site, class]
  test: ends 21d
  share: 0.2
  for: 5m

BiomatchEndpointCertificateExpired:
  summary: An endpoint is refused because its certificate has ended.
  severity: warning
  what: biomatch_tls_expired_total
  window: 15m
  test: above 0
  follows: [BiomatchCertificateExpired]

BiomatchRevocationListOld:
  summary: The revocation list is past its next update.
  severity: critical
  what: biomatch_crl_next_update_seconds
  test: ends 0m
  for: 10m

BiomatchTrustEnds:
  summary: A state's last CSCA certificate ends within two weeks.
  severity: warning
  what: biomatch_csca_first_end_seconds
  test: ends 14d
  for: 10m

BiomatchReloadRefused:
  summary: A new policy or certificate was refused and the old one is in use. Correct it, or run biomatch reload --confirm.
  severity: critical
  what: biomatch_reload_refused
  by: [what]
  test: above 0
  for: 2m

BiomatchPolicyDoubtful:
  summary: The policy in force has a setting that may be a mistake.
  severity: warning
  what: biomatch_policy_doubts
  test: above 0
  for: 2m

BiomatchPolicyUnapproved:
  summary: The upgrade is complete, and two persons have to approve the policy's new text.
  severity: warning
  what: biomatch_policy_unapproved
  test: above 0
  for: 2m

BiomatchHandshakesFail:
  summary: More TLS handshakes fail than succeed.
  severity: warning
  what: biomatch_tls_handshake_failures_total
  per: biomatch_tls_handshakes_total
  window: 10m
  test: above 1
  least: 60
  for: 10m

BiomatchDenied:
  summary: Endpoints of a class ask for more than the policy allows.
  severity: warning
  what: biomatch_denied_total
  window: 15m
  by: [class]
  test: above 20

BiomatchReferrals:
  summary: More than a fifth of a class's travellers is referred.
  severity: warning
  what: biomatch_decisions_total{method=Verify,decision=REFER}
  per: biomatch_decisions_total{method=Verify}
  window: 15m
  by: [class]
  test: above 0.2
  for: 15m

BiomatchTravellersWait:
  summary: Travellers wait too long for an officer.
  severity: critical
  what: biomatch_estate_overdue
  by: [site, class]
  test: above 0
  nodes: max

BiomatchSiteAway:
  summary: A site should be open, and none of its endpoints is connected.
  severity: critical
  what: biomatch_estate_site_away
  by: [site]
  test: above 0
  nodes: min

BiomatchEndpointsMissing:
  summary: More than a quarter of a class's endpoints is missing at an open site.
  severity: warning
  what: biomatch_estate_missing
  per: biomatch_estate_expected
  by: [site, class]
  test: above 0.25
  nodes: max
  follows: [BiomatchSiteAway]

BiomatchCasesWait:
  summary: A case will soon expire, and no officer has decided it.
  severity: warning
  what: biomatch_cases_time_used_ratio
  by: [purpose]
  test: above 0.75
  nodes: max
  follows: [BiomatchTravellersWait]

BiomatchMorphsUnchecked:
  summary: Photographs pass without the morph check, because its gallery does not exist.
  severity: warning
  what: biomatch_morph_checks_total{result=NO_GALLERY}
  by: [purpose]
  window: 15m
  test: above 0

BiomatchCameraDiffers:
  summary: A camera's pictures are worse than those of its siblings.
  severity: warning
  what: biomatch_camera_differs
  by: [camera, measure]
  test: above 0
  nodes: max

BiomatchStaleCaptures:
  summary: An endpoint sends stored pictures as captures, or its camera is frozen.
  severity: warning
  what: biomatch_endpoint_stale_captures
  by: [endpoint, cause]
  test: above 0
  nodes: max

BiomatchNotCommissioned:
  summary: Cameras have no liveness threshold of their own. Good prints pass more easily at the default.
  severity: warning
  what: biomatch_liveness_uncommissioned
  by: [cameras]
  test: above 0
  nodes: max

BiomatchLivenessDrifts:
  summary: Cameras refer another share of captures than their liveness threshold promised.
  severity: warning
  what: biomatch_liveness_drift
  by: [cameras, referred]
  test: above 0
  nodes: max

BiomatchCameraDim:
  summary: People look much less live at one camera than at its neighbours.
  severity: warning
  what: biomatch_liveness_dim
  by: [camera]
  test: above 0
  nodes: max

BiomatchLivenessNotJudged:
  summary: The liveness of a camera's pictures cannot be judged.
  severity: warning
  what: biomatch_liveness_unjudged_captures
  by: [camera, cause]
  test: above 0
  nodes: max

BiomatchCalibrationNotRenewed:
  summary: The daemon has not renewed a gallery's calibration, or has found it markedly changed.
  severity: warning
  what: biomatch_gallery_calibration_overdue
  by: [gallery, reason]
  test: above 0
  nodes: max

BiomatchGalleryOutgrows:
  summary: A gallery is about to outgrow a purpose that searches it, or already has.
  severity: warning
  what: biomatch_gallery_size_used_ratio
  by: [gallery, limit]
  test: above 0.8
  nodes: max

BiomatchStrangersMatch:
  summary: The people of a gallery match each other more often than a purpose's target allows.
  severity: warning
  what: biomatch_sample_fmr{bound=lower}
  per: biomatch_sample_target_fmr
  by: [purpose, gallery]
  test: above 2
  nodes: max

BiomatchFalseMatches:
  summary: Strangers match more often than the policy's target allows.
  severity: critical
  what: biomatch_live_fmr_hits_total
  per: biomatch_live_fmr_expected_total
  window: 1d
  by: [class, site]
  test: unexpected
  nodes: sum
