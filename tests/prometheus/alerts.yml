# For `promtool test rules`: every alert of config/prometheus/biomatchd.rules.yml, when it is quiet and when it fires.

rule_files: [../../config/prometheus/biomatchd.rules.yml]
evaluation_interval: 1m

tests:
  - name: BiomatchDown
    interval: 1m
    input_series:
      - series: 'up{instance="a:8444",job="biomatchd"}'
        values: '1x9 0x9 1x9 _x20'  # a deleted pod takes its target with it
    alert_rule_test:
      - {eval_time: 9m, alertname: BiomatchDown, exp_alerts: []}
      - {eval_time: 10m, alertname: BiomatchDown, exp_alerts: []}
      - eval_time: 12m
        alertname: BiomatchDown
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: The daemon does not answer.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchdown
      - {eval_time: 25m, alertname: BiomatchDown, exp_alerts: []}
      - eval_time: 40m
        alertname: BiomatchDown
        exp_alerts:
          - exp_labels: {severity: critical, job: biomatchd}
            exp_annotations:
              summary: The daemon does not answer.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchdown

  - name: BiomatchDown
    interval: 1m
    input_series:
      - series: 'up{instance="a:8444",job="kubernetes-pods",app_kubernetes_io_name="biomatchd"}'
        values: '1x9 0x9'
      - series: 'up{instance="b:80",job="kubernetes-pods",app_kubernetes_io_name="other"}'
        values: '0x19'
    alert_rule_test:
      - {eval_time: 9m, alertname: BiomatchDown, exp_alerts: []}
      - eval_time: 12m
        alertname: BiomatchDown
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444", job: kubernetes-pods, app_kubernetes_io_name: biomatchd}
            exp_annotations:
              summary: The daemon does not answer.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchdown

  - name: BiomatchRestarts
    interval: 1m
    input_series:
      - series: 'process_start_time_seconds{instance="a:8444",job="biomatchd"}'
        values: '100x9 200x4 300x4 400x40'
    alert_rule_test:
      - {eval_time: 9m, alertname: BiomatchRestarts, exp_alerts: []}
      - {eval_time: 16m, alertname: BiomatchRestarts, exp_alerts: []}
      - eval_time: 20m
        alertname: BiomatchRestarts
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: The daemon keeps restarting.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchrestarts

  - name: BiomatchNotReady
    interval: 1m
    input_series:
      - series: 'biomatch_not_ready{instance="a:8444",job="biomatchd",reason="TEMPLATE_MODEL"}'
        values: '0x4 1x20'
      - series: 'biomatch_not_ready{instance="a:8444",job="biomatchd",reason="NO_FACE_WORKER"}'
        values: '1x25'
    alert_rule_test:
      - {eval_time: 8m, alertname: BiomatchNotReady, exp_alerts: []}
      - eval_time: 12m
        alertname: BiomatchNotReady
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444", job: biomatchd, reason: TEMPLATE_MODEL}
            exp_annotations:
              summary: The daemon cannot do all of its work.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchnotready

  - name: BiomatchNoFaceWorker
    interval: 1m
    input_series:
      - series: 'biomatch_face_workers_down{instance="a:8444",job="biomatchd"}'
        values: '0x4 1x5 2x20'
      - series: 'biomatch_pool_threads{instance="a:8444",job="biomatchd",pool="face"}'
        values: '2x40'
      - series: 'biomatch_pool_threads{instance="a:8444",job="biomatchd",pool="read"}'
        values: '1x40'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchNoFaceWorker, exp_alerts: []}
      - {eval_time: 9m, alertname: BiomatchNoFaceWorker, exp_alerts: []}
      - eval_time: 14m
        alertname: BiomatchNoFaceWorker
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: No picture can be processed.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchnofaceworker

  - name: BiomatchFaceWorkersDown
    interval: 1m
    input_series:
      - series: 'biomatch_face_workers_down{instance="a:8444",job="biomatchd"}'
        values: '0x4 1x20'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchFaceWorkersDown, exp_alerts: []}
      - {eval_time: 8m, alertname: BiomatchFaceWorkersDown, exp_alerts: []}
      - eval_time: 12m
        alertname: BiomatchFaceWorkersDown
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: Some face workers do not start.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchfaceworkersdown

  - name: BiomatchFaceWorkersLost
    interval: 1m
    input_series:
      - series: 'biomatch_errors_total{instance="a:8444",job="biomatchd",reason="FACE_WORKER_LOST"}'
        values: '0x9 1x9 2+1x20'
      - series: 'biomatch_errors_total{instance="a:8444",job="biomatchd",reason="NO_FACE"}'
        values: '0+9x40'
    alert_rule_test:
      - {eval_time: 9m, alertname: BiomatchFaceWorkersLost, exp_alerts: []}
      - {eval_time: 19m, alertname: BiomatchFaceWorkersLost, exp_alerts: []}
      - eval_time: 30m
        alertname: BiomatchFaceWorkersLost
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444"}
            exp_annotations:
              summary: Pictures break or block their face worker.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchfaceworkerslost

  - name: BiomatchStoreReadOnly
    interval: 1m
    input_series:
      - series: 'biomatch_store_read_only{instance="a:8444",job="biomatchd"}'
        values: '0x4 1x9'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchStoreReadOnly, exp_alerts: []}
      - eval_time: 6m
        alertname: BiomatchStoreReadOnly
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: A write failed. Nothing is stored until a restart.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchstorereadonly

  - name: BiomatchStandbyBehind
    interval: 1m
    input_series:
      - series: 'biomatch_standby_lag_seconds{instance="b:8444",job="biomatchd"}'
        values: '0.5x4 30 0.5 30x9'
    alert_rule_test:
      - {eval_time: 5m, alertname: BiomatchStandbyBehind, exp_alerts: []}
      - {eval_time: 7m, alertname: BiomatchStandbyBehind, exp_alerts: []}
      - eval_time: 8m
        alertname: BiomatchStandbyBehind
        exp_alerts:
          - exp_labels: {severity: critical, instance: "b:8444", job: biomatchd}
            exp_annotations:
              summary: The standby does not keep up with its leader.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchstandbybehind

  - name: BiomatchLogBehind
    interval: 1m
    input_series:
      - series: 'biomatch_log_age_seconds{instance="b:8444",job="biomatchd"}'
        values: '0.5x4 10 70x9'
    alert_rule_test:
      - {eval_time: 5m, alertname: BiomatchLogBehind, exp_alerts: []}
      - {eval_time: 6m, alertname: BiomatchLogBehind, exp_alerts: []}
      - eval_time: 8m
        alertname: BiomatchLogBehind
        exp_alerts:
          - exp_labels: {severity: critical, instance: "b:8444", job: biomatchd}
            exp_annotations:
              summary: This node does not keep up with the shared log.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchlogbehind

  - name: BiomatchEtcdAway
    interval: 1m
    input_series:
      - series: 'patroni_dcs_last_seen{instance="a:8008",job="patroni",scope="biomatch"}'
        values: '0+60x9 540x9'
      - series: 'patroni_dcs_last_seen{instance="b:8008",job="patroni",scope="other"}'
        values: '0x19'
    alert_rule_test:
      - {eval_time: 9m, alertname: BiomatchEtcdAway, exp_alerts: []}
      - eval_time: 11m
        alertname: BiomatchEtcdAway
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8008", job: patroni, scope: biomatch}
            exp_annotations:
              summary: Patroni does not reach etcd, so PostgreSQL cannot fail over.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchetcdaway

  - name: BiomatchLogDiverged
    interval: 1m
    input_series:
      - series: 'biomatch_log_diverged{instance="b:8444",job="biomatchd"}'
        values: '0x4 1x9'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchLogDiverged, exp_alerts: []}
      - eval_time: 6m
        alertname: BiomatchLogDiverged
        exp_alerts:
          - exp_labels: {severity: critical, instance: "b:8444", job: biomatchd}
            exp_annotations:
              summary: The shared log has lost what this node holds.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchlogdiverged

  - name: BiomatchNodesDiffer
    interval: 1m
    input_series:
      - series: 'biomatch_node_differs{instance="b:8444",job="biomatchd",peer="hall-3",part="policy"}'
        values: '0x4 1x4'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchNodesDiffer, exp_alerts: []}
      - eval_time: 7m
        alertname: BiomatchNodesDiffer
        exp_alerts:
          - exp_labels: {severity: warning, instance: "b:8444", job: biomatchd, peer: hall-3, part: policy}
            exp_annotations:
              summary: Another node uses a different policy or model pack.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchnodesdiffer

  - name: BiomatchLogNotCut
    interval: 1m
    input_series:
      - series: 'biomatch_log_cut_held{instance="b:8444",job="biomatchd",peer="hall-3",cause="away"}'
        values: '1x20'
    alert_rule_test:
      - {eval_time: 10m, alertname: BiomatchLogNotCut, exp_alerts: []}
      - eval_time: 18m
        alertname: BiomatchLogNotCut
        exp_alerts:
          - exp_labels: {severity: warning, instance: "b:8444", job: biomatchd, peer: hall-3, cause: away}
            exp_annotations:
              summary: A node or a missing backup keeps the shared log from being cut.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchlognotcut

  - name: BiomatchLogAuditWaits
    interval: 1m
    input_series:
      - series: 'biomatch_log_audit_waiting{instance="b:8444",job="biomatchd"}'
        values: '3x4 5000x14'
    alert_rule_test:
      - {eval_time: 8m, alertname: BiomatchLogAuditWaits, exp_alerts: []}
      - eval_time: 12m
        alertname: BiomatchLogAuditWaits
        exp_alerts:
          - exp_labels: {severity: warning, instance: "b:8444", job: biomatchd}
            exp_annotations:
              summary: Decisions of this node are in its own audit log only.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchlogauditwaits

  - name: BiomatchNoLeader
    interval: 1m
    input_series:
      - series: 'biomatch_standby_leaderless{instance="a:8444",job="biomatchd"}'
        values: '0x4 1x9 0x9'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchNoLeader, exp_alerts: []}
      - eval_time: 8m
        alertname: BiomatchNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: Both daemons are standbys, so nothing can be written.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchnoleader
      - {eval_time: 20m, alertname: BiomatchNoLeader, exp_alerts: []}

  - name: BiomatchSuperseded
    interval: 1m
    input_series:
      - series: 'biomatch_role{instance="a:8444",job="biomatchd",role="superseded"}'
        values: '0x4 1x9'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchSuperseded, exp_alerts: []}
      - eval_time: 6m
        alertname: BiomatchSuperseded
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444", job: biomatchd, role: superseded}
            exp_annotations:
              summary: A leader was superseded, or its store went back.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchsuperseded

  - name: BiomatchClockDoubted
    interval: 1m
    input_series:
      - series: 'biomatch_clock_leap_seconds{instance="b:8444",job="biomatchd"}'
        values: '0x4 86400x9'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchClockDoubted, exp_alerts: []}
      - eval_time: 5m
        alertname: BiomatchClockDoubted
        exp_alerts:
          - exp_labels: {severity: critical, instance: "b:8444", job: biomatchd}
            exp_annotations:
              summary: This machine's clock has leapt, or the daemon was off. Correct the clock, or confirm it.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchclockdoubted

  - name: BiomatchRecordsMisdated
    interval: 1m
    input_series:
      - series: 'biomatch_misdated_encounters{instance="b:8444",job="biomatchd"}'
        values: '0x4 3x9'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchRecordsMisdated, exp_alerts: []}
      - eval_time: 5m
        alertname: BiomatchRecordsMisdated
        exp_alerts:
          - exp_labels: {severity: warning, instance: "b:8444", job: biomatchd}
            exp_annotations:
              summary: A wrong clock has dated encounters too late. Find them with biomatch gallery check.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchrecordsmisdated

  - name: BiomatchErasureLate
    interval: 1m
    input_series:
      - series: 'biomatch_dated_key_overdue_seconds{instance="b:8444",job="biomatchd"}'
        values: '0x4 86400x9'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchErasureLate, exp_alerts: []}
      - eval_time: 5m
        alertname: BiomatchErasureLate
        exp_alerts:
          - exp_labels: {severity: warning, instance: "b:8444", job: biomatchd}
            exp_annotations:
              summary: Erased data can still be recovered from PostgreSQL after the promised date.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatcherasurelate

  - name: BiomatchRecordsDiffer
    interval: 1m
    input_series:
      - series: 'biomatch_records_differ{instance="b:8444",job="biomatchd"}'
        values: '0x4 1x9'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchRecordsDiffer, exp_alerts: []}
      - eval_time: 6m
        alertname: BiomatchRecordsDiffer
        exp_alerts:
          - exp_labels: {severity: critical, instance: "b:8444", job: biomatchd}
            exp_annotations:
              summary: A follower has diverged in its cases, lists or look-alikes, and needs a new copy of the store.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchrecordsdiffer

  - name: BiomatchStoreFull
    interval: 1m
    input_series:
      - series: 'biomatch_store_grows{instance="a:8444",job="biomatchd"}'
        values: '1x9 0x9'
    alert_rule_test:
      - {eval_time: 9m, alertname: BiomatchStoreFull, exp_alerts: []}
      - eval_time: 12m
        alertname: BiomatchStoreFull
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: Enrolment is refused because the store is full.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchstorefull

  - name: BiomatchStoreCorrupt
    interval: 1m
    input_series:
      - series: 'biomatch_errors_total{instance="a:8444",job="biomatchd",reason="STORE_CORRUPT"}'
        values: '0x9 1x9'
    alert_rule_test:
      - {eval_time: 9m, alertname: BiomatchStoreCorrupt, exp_alerts: []}
      - eval_time: 11m
        alertname: BiomatchStoreCorrupt
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444"}
            exp_annotations:
              summary: A stored record fails its checksum.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchstorecorrupt

  - name: BiomatchStoreFillsUp
    interval: 1m
    input_series:
      - series: 'biomatch_store_used_bytes{instance="a:8444",job="biomatchd"}'
        values: '80x9 90x20'
      - series: 'biomatch_store_data_bytes{instance="a:8444",job="biomatchd"}'
        values: '80x9 90x9 50x10'  # an archive frees pages
      - series: 'biomatch_store_map_bytes{instance="a:8444",job="biomatchd"}'
        values: '100x30'
    alert_rule_test:
      - {eval_time: 9m, alertname: BiomatchStoreFillsUp, exp_alerts: []}
      - {eval_time: 12m, alertname: BiomatchStoreFillsUp, exp_alerts: []}
      - eval_time: 16m
        alertname: BiomatchStoreFillsUp
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: The database is close to its largest size.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchstorefillsup
      - {eval_time: 21m, alertname: BiomatchStoreFillsUp, exp_alerts: []}

  - name: BiomatchRoomEnds
    interval: 1m
    input_series:
      - series: 'biomatch_room_seconds{instance="a:8444",job="biomatchd",place="map"}'
        values: '315360000x20'
      - series: 'biomatch_room_seconds{instance="a:8444",job="biomatchd",place="backups"}'
        values: '3024000x9 2937600x10'
    alert_rule_test:
      - {eval_time: 12m, alertname: BiomatchRoomEnds, exp_alerts: []}
      - eval_time: 16m
        alertname: BiomatchRoomEnds
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd, place: backups}
            exp_annotations:
              summary: The store's map or a disk will be full in about a month, or sooner.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchroomends

  - name: BiomatchOldReader
    interval: 1m
    input_series:
      - series: 'biomatch_store_oldest_reader_commits{instance="a:8444",job="biomatchd"}'
        values: '10x9 20000x20'
    alert_rule_test:
      - {eval_time: 9m, alertname: BiomatchOldReader, exp_alerts: []}
      - {eval_time: 15m, alertname: BiomatchOldReader, exp_alerts: []}
      - eval_time: 22m
        alertname: BiomatchOldReader
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: A read transaction keeps old pages from reuse.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatcholdreader

  - name: BiomatchFailing
    interval: 1m
    input_series:
      - series: 'biomatch_rpcs_total{instance="a:8444",job="biomatchd",method="Verify",status="OK",class="lane"}'
        values: '0+100x60'
      - series: 'biomatch_rpcs_total{instance="a:8444",job="biomatchd",method="Verify",status="NOT_FOUND",class="lane"}'
        values: '0+100x60'
      - series: 'biomatch_rpcs_total{instance="a:8444",job="biomatchd",method="Verify",status="UNAVAILABLE",class="lane"}'
        values: '0x20 5+5x40'
    alert_rule_test:
      - {eval_time: 20m, alertname: BiomatchFailing, exp_alerts: []}
      - {eval_time: 23m, alertname: BiomatchFailing, exp_alerts: []}
      - eval_time: 40m
        alertname: BiomatchFailing
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444"}
            exp_annotations:
              summary: More than one call in a hundred fails for a fault of the service.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchfailing

  - name: BiomatchOverloaded
    interval: 1m
    input_series:
      - series: 'biomatch_errors_total{instance="a:8444",job="biomatchd",reason="OVERLOADED"}'
        values: '0x9 1+1x30'
    alert_rule_test:
      - {eval_time: 9m, alertname: BiomatchOverloaded, exp_alerts: []}
      - {eval_time: 12m, alertname: BiomatchOverloaded, exp_alerts: []}
      - eval_time: 20m
        alertname: BiomatchOverloaded
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444"}
            exp_annotations:
              summary: Calls are turned away because a queue is full.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchoverloaded

  - name: BiomatchCallsTurnedAway
    interval: 1m
    input_series:
      - series: 'biomatch_errors_total{instance="a:8444",job="biomatchd",reason="OVERLOADED"}'
        values: '0x9 5x9 50x19'
    alert_rule_test:
      - {eval_time: 11m, alertname: BiomatchCallsTurnedAway, exp_alerts: []}
      - eval_time: 20m
        alertname: BiomatchCallsTurnedAway
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444"}
            exp_annotations:
              summary: A full queue has turned away more than 20 calls in five minutes.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchcallsturnedaway
      - {eval_time: 30m, alertname: BiomatchCallsTurnedAway, exp_alerts: []}

  - name: BiomatchDeadlines
    interval: 1m
    input_series:
      - series: 'biomatch_rpcs_total{instance="a:8444",job="biomatchd",method="Verify",status="OK",class="lane"}'
        values: '0+100x60'
      - series: 'biomatch_errors_total{instance="a:8444",job="biomatchd",reason="DEADLINE"}'
        values: '0x20 3+3x40'
    alert_rule_test:
      - {eval_time: 20m, alertname: BiomatchDeadlines, exp_alerts: []}
      - {eval_time: 23m, alertname: BiomatchDeadlines, exp_alerts: []}
      - eval_time: 40m
        alertname: BiomatchDeadlines
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444"}
            exp_annotations:
              summary: More than one call in a hundred is answered too late.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchdeadlines

  - name: BiomatchSlow
    interval: 1m
    input_series:
      - series: 'biomatch_rpc_seconds_bucket{instance="a:8444",job="biomatchd",method="Verify",le="1"}'
        values: '0+100x20 2000+90x40'
      - series: 'biomatch_rpc_seconds_bucket{instance="a:8444",job="biomatchd",method="Verify",le="2.5"}'
        values: '0+100x20 2000+90x40'
      - series: 'biomatch_rpc_seconds_bucket{instance="a:8444",job="biomatchd",method="Verify",le="5"}'
        values: '0+100x60'
      - series: 'biomatch_rpc_seconds_bucket{instance="a:8444",job="biomatchd",method="Verify",le="+Inf"}'
        values: '0+100x60'
      - series: 'biomatch_rpc_seconds_bucket{instance="a:8444",job="biomatchd",method="Identify",le="+Inf"}'
        values: '0+100x60'
    alert_rule_test:
      - {eval_time: 20m, alertname: BiomatchSlow, exp_alerts: []}
      - {eval_time: 28m, alertname: BiomatchSlow, exp_alerts: []}
      - eval_time: 45m
        alertname: BiomatchSlow
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444"}
            exp_annotations:
              summary: One verification in a hundred takes longer than two seconds.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchslow

  - name: BiomatchStalled
    interval: 1m
    input_series:
      - series: 'biomatch_late_seconds{instance="a:8444",job="biomatchd",part="writer"}'
        values: '0x9 6x9'
    alert_rule_test:
      - {eval_time: 9m, alertname: BiomatchStalled, exp_alerts: []}
      - eval_time: 11m
        alertname: BiomatchStalled
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444", job: biomatchd, part: writer}
            exp_annotations:
              summary: A part of the daemon hangs.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchstalled

  - name: BiomatchBackupOld
    interval: 1m
    input_series:
      - series: 'biomatch_backup_age_seconds{instance="a:8444",job="biomatchd"}'
        values: '129000+60x79 0+60x9'
      - series: 'biomatch_register_backup_age_seconds{instance="a:8444",job="biomatchd"}'
        values: '129000+60x79 0+60x9'
    alert_rule_test:
      - {eval_time: 65m, alertname: BiomatchBackupOld, exp_alerts: []}
      - eval_time: 75m
        alertname: BiomatchBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: The store has no good backup from the last 36 hours.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchbackupold
      - {eval_time: 85m, alertname: BiomatchBackupOld, exp_alerts: []}

  - name: BiomatchBackupOld spares a node whose register another node backs up
    interval: 1m
    input_series:
      - series: 'biomatch_backup_age_seconds{instance="a:8444",job="biomatchd"}'
        values: '1800000000x79'
      - series: 'biomatch_register_backup_age_seconds{instance="a:8444",job="biomatchd"}'
        values: '3600+60x79'
    alert_rule_test:
      - {eval_time: 75m, alertname: BiomatchBackupOld, exp_alerts: []}

  - name: BiomatchReplayAwaited
    interval: 1m
    input_series:
      - series: 'biomatch_replay_awaited{instance="a:8444",job="biomatchd"}'
        values: '0x4 1x9 0x9'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchReplayAwaited, exp_alerts: []}
      - eval_time: 6m
        alertname: BiomatchReplayAwaited
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: Erased people may be back until the audit log is replayed.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchreplayawaited
      - {eval_time: 20m, alertname: BiomatchReplayAwaited, exp_alerts: []}

  - name: BiomatchRecordsDamaged
    interval: 1m
    input_series:
      - series: 'biomatch_store_damaged_records{instance="a:8444",job="biomatchd"}'
        values: '0x4 1x9 0x9'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchRecordsDamaged, exp_alerts: []}
      - eval_time: 8m
        alertname: BiomatchRecordsDamaged
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: The store has damaged records.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchrecordsdamaged
      - {eval_time: 20m, alertname: BiomatchRecordsDamaged, exp_alerts: []}

  - name: BiomatchJobFails
    interval: 1m
    input_series:
      - series: 'biomatch_job_failing{instance="a:8444",job="biomatchd",name="rotation",gallery="people",reason="STORE_KEY"}'
        values: '0x4 1x9 0x9'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchJobFails, exp_alerts: []}
      - eval_time: 8m
        alertname: BiomatchJobFails
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd, name: rotation, gallery: people, reason: STORE_KEY}
            exp_annotations:
              summary: A background job keeps failing.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchjobfails
      - {eval_time: 20m, alertname: BiomatchJobFails, exp_alerts: []}

  - name: BiomatchVaultOld
    interval: 1m
    input_series:
      - series: 'biomatch_vault_backup_age_seconds{instance="a:8444",job="biomatchd"}'
        values: '129000+60x79 0+60x9'
    alert_rule_test:
      - {eval_time: 65m, alertname: BiomatchVaultOld, exp_alerts: []}
      - eval_time: 75m
        alertname: BiomatchVaultOld
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: No backup from the last 36 hours was read back from the vault.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchvaultold
      - {eval_time: 85m, alertname: BiomatchVaultOld, exp_alerts: []}

  - name: BiomatchVaultDumpOld
    interval: 1m
    input_series:
      - series: 'biomatch_vault_dump_age_seconds{instance="a:8444",job="biomatchd"}'
        values: '3000+60x79 0+60x9'
      - series: 'biomatch_vault_dump_age_limit_seconds{instance="a:8444",job="biomatchd"}'
        values: '3600x89'
    alert_rule_test:
      - {eval_time: 65m, alertname: BiomatchVaultDumpOld, exp_alerts: []}
      - eval_time: 75m
        alertname: BiomatchVaultDumpOld
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: PostgreSQL's backup in the vault is missing, or older than a night or erasures allow.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchvaultdumpold
      - {eval_time: 85m, alertname: BiomatchVaultDumpOld, exp_alerts: []}

  - name: BiomatchBackupFailed
    interval: 1m
    input_series:
      - series: 'biomatch_backup_failed{instance="a:8444",job="biomatchd"}'
        values: '0x4 1x9 0x9'
    alert_rule_test:
      - {eval_time: 8m, alertname: BiomatchBackupFailed, exp_alerts: []}
      - eval_time: 12m
        alertname: BiomatchBackupFailed
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: The last backup has failed.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchbackupfailed
      - {eval_time: 20m, alertname: BiomatchBackupFailed, exp_alerts: []}

  - name: BiomatchEndsSoon
    interval: 1m
    input_series:
      - series: 'biomatch_ends_due{instance="a:8444",job="biomatchd",what="endpoint"}'
        values: '0x30 12x30'
    alert_rule_test:
      - {eval_time: 33m, alertname: BiomatchEndsSoon, exp_alerts: []}
      - eval_time: 40m
        alertname: BiomatchEndsSoon
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd, what: endpoint}
            exp_annotations:
              summary: A certificate, a list or a group of the estate ends soon, and needs a person.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchendssoon

  - name: BiomatchEndIsNear
    interval: 1m
    input_series:
      - series: 'biomatch_ends_urgent{instance="a:8444",job="biomatchd",what="endpoint"}'
        values: '0x30 12x30'
    alert_rule_test:
      - {eval_time: 33m, alertname: BiomatchEndIsNear, exp_alerts: []}
      - eval_time: 40m
        alertname: BiomatchEndIsNear
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444", job: biomatchd, what: endpoint}
            exp_annotations:
              summary: The certificate of a working gate or of PostgreSQL ends within a week.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchendisnear

  - name: BiomatchCertificateExpires
    interval: 1m
    input_series:
      - series: 'biomatch_certificate_expiry_seconds{instance="a:8444",job="biomatchd",certificate="server"}'
        values: '3000000x30 1000000x30'
      - series: 'biomatch_certificate_expiry_seconds{instance="a:8444",job="biomatchd",certificate="client_ca"}'
        values: '90000000x60'
    alert_rule_test:
      - {eval_time: 20m, alertname: BiomatchCertificateExpires, exp_alerts: []}
      - {eval_time: 33m, alertname: BiomatchCertificateExpires, exp_alerts: []}
      - eval_time: 40m
        alertname: BiomatchCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd, certificate: server}
            exp_annotations:
              summary: A certificate ends soon.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchcertificateexpires

  - name: BiomatchCertificateExpired
    interval: 1m
    input_series:
      - series: 'biomatch_certificate_expiry_seconds{instance="a:8444",job="biomatchd",certificate="client_ca"}'
        values: '300000x30 100000x30'
    alert_rule_test:
      - {eval_time: 20m, alertname: BiomatchCertificateExpired, exp_alerts: []}
      - eval_time: 33m
        alertname: BiomatchCertificateExpired
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444", job: biomatchd, certificate: client_ca}
            exp_annotations:
              summary: A certificate has ended or is about to end.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchcertificateexpired

  # A certificate for an hour.
  - name: BiomatchCertificateExpired
    interval: 1m
    input_series:
      - series: 'biomatch_certificate_expiry_seconds{instance="a:8444",job="biomatchd",certificate="server"}'
        values: '3600x60'
      - series: 'biomatch_certificate_lifetime_seconds{instance="a:8444",job="biomatchd",certificate="server"}'
        values: '3600x60'
    alert_rule_test:
      - {eval_time: 45m, alertname: BiomatchCertificateExpires, exp_alerts: []}
      - {eval_time: 56m, alertname: BiomatchCertificateExpired, exp_alerts: []}
      - eval_time: 58m
        alertname: BiomatchCertificateExpired
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444", job: biomatchd, certificate: server}
            exp_annotations:
              summary: A certificate has ended or is about to end.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchcertificateexpired

  - name: BiomatchEndpointCertificateExpires
    interval: 1m
    input_series:
      - series: 'biomatch_estate_certificate_expiry_seconds{instance="a:8444",job="biomatchd",site="hall",class="lane"}'
        values: '3000000x30 1000000x30'
      - series: 'biomatch_estate_certificate_expiry_seconds{instance="a:8444",job="biomatchd",site="hall",class="kiosk"}'
        values: '90000000x60'
      - series: 'biomatch_estate_certificate_expiry_seconds{instance="a:8444",job="biomatchd",site="hall",class="daily"}'
        values: '80000x60'
      - series: 'biomatch_estate_certificate_lifetime_seconds{instance="a:8444",job="biomatchd",site="hall",class="daily"}'
        values: '86400x60'
    alert_rule_test:
      - {eval_time: 33m, alertname: BiomatchEndpointCertificateExpires, exp_alerts: []}
      - eval_time: 40m
        alertname: BiomatchEndpointCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd, site: hall, class: lane}
            exp_annotations:
              summary: The certificate of an endpoint ends soon.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchendpointcertificateexpires

  - name: BiomatchEndpointCertificateExpired
    interval: 1m
    input_series:
      - series: 'biomatch_tls_expired_total{instance="a:8444",job="biomatchd"}'
        values: '0x20 1x40'
    alert_rule_test:
      - {eval_time: 20m, alertname: BiomatchEndpointCertificateExpired, exp_alerts: []}
      - eval_time: 25m
        alertname: BiomatchEndpointCertificateExpired
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: An endpoint is refused because its certificate has ended.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchendpointcertificateexpired
      - {eval_time: 50m, alertname: BiomatchEndpointCertificateExpired, exp_alerts: []}

  - name: BiomatchRevocationListOld
    interval: 1m
    input_series:
      - series: 'biomatch_crl_next_update_seconds{instance="a:8444",job="biomatchd"}'
        values: '1200x60'
    alert_rule_test:
      - {eval_time: 19m, alertname: BiomatchRevocationListOld, exp_alerts: []}
      - {eval_time: 25m, alertname: BiomatchRevocationListOld, exp_alerts: []}
      - eval_time: 35m
        alertname: BiomatchRevocationListOld
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: The revocation list is past its next update.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchrevocationlistold

  - name: BiomatchTrustEnds
    interval: 1m
    input_series:
      - series: 'biomatch_csca_first_end_seconds{instance="a:8444",job="biomatchd"}'
        values: '2000000x30 1000000x30'
    alert_rule_test:
      - {eval_time: 25m, alertname: BiomatchTrustEnds, exp_alerts: []}
      - {eval_time: 35m, alertname: BiomatchTrustEnds, exp_alerts: []}
      - eval_time: 45m
        alertname: BiomatchTrustEnds
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: A state's last CSCA certificate ends within two weeks.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchtrustends

  - name: BiomatchReloadRefused
    interval: 1m
    input_series:
      - series: 'biomatch_reload_refused{instance="a:8444",job="biomatchd",what="certificates"}'
        values: '0x9 1x9'
      - series: 'biomatch_reload_refused{instance="a:8444",job="biomatchd",what="policy"}'
        values: '0x20'
    alert_rule_test:
      - {eval_time: 9m, alertname: BiomatchReloadRefused, exp_alerts: []}
      - {eval_time: 11m, alertname: BiomatchReloadRefused, exp_alerts: []}
      - eval_time: 14m
        alertname: BiomatchReloadRefused
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444", job: biomatchd, what: certificates}
            exp_annotations:
              summary: A new policy or certificate was refused and the old one is in use. Correct it, or run biomatch reload --confirm.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchreloadrefused

  - name: BiomatchPolicyDoubtful
    interval: 1m
    input_series:
      - series: 'biomatch_policy_doubts{instance="a:8444",job="biomatchd"}'
        values: '0x9 2x9'
    alert_rule_test:
      - {eval_time: 9m, alertname: BiomatchPolicyDoubtful, exp_alerts: []}
      - {eval_time: 11m, alertname: BiomatchPolicyDoubtful, exp_alerts: []}
      - eval_time: 14m
        alertname: BiomatchPolicyDoubtful
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: The policy in force has a setting that may be a mistake.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchpolicydoubtful

  - name: BiomatchPolicyUnapproved
    interval: 1m
    input_series:
      - series: 'biomatch_policy_unapproved{instance="a:8444",job="biomatchd"}'
        values: '0x9 1x9'
    alert_rule_test:
      - {eval_time: 9m, alertname: BiomatchPolicyUnapproved, exp_alerts: []}
      - {eval_time: 11m, alertname: BiomatchPolicyUnapproved, exp_alerts: []}
      - eval_time: 14m
        alertname: BiomatchPolicyUnapproved
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: The upgrade is complete, and two persons have to approve the policy's new text.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchpolicyunapproved

  - name: BiomatchHandshakesFail
    interval: 1m
    input_series:
      - series: 'biomatch_tls_handshake_failures_total{instance="a:8444",job="biomatchd"}'
        values: '0+1x20 20+60x40'
      - series: 'biomatch_tls_handshakes_total{instance="a:8444",job="biomatchd"}'
        values: '0+20x60'
    alert_rule_test:
      - {eval_time: 20m, alertname: BiomatchHandshakesFail, exp_alerts: []}
      - {eval_time: 25m, alertname: BiomatchHandshakesFail, exp_alerts: []}
      - eval_time: 50m
        alertname: BiomatchHandshakesFail
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd}
            exp_annotations:
              summary: More TLS handshakes fail than succeed.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchhandshakesfail

  - name: BiomatchDenied
    interval: 1m
    input_series:
      - series: 'biomatch_denied_total{instance="a:8444",job="biomatchd",class="kiosk"}'
        values: '0+1x20 20+5x30'
      - series: 'biomatch_denied_total{instance="a:8444",job="biomatchd",class="lane"}'
        values: '0+1x60'
    alert_rule_test:
      - {eval_time: 20m, alertname: BiomatchDenied, exp_alerts: []}
      - eval_time: 35m
        alertname: BiomatchDenied
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", class: kiosk}
            exp_annotations:
              summary: Endpoints of a class ask for more than the policy allows.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchdenied

  - name: BiomatchReferrals
    interval: 1m
    input_series:
      - series: 'biomatch_decisions_total{instance="a:8444",job="biomatchd",method="Verify",decision="MATCH",reason="NONE",class="lane"}'
        values: '0+100x90'
      - series: 'biomatch_decisions_total{instance="a:8444",job="biomatchd",method="Verify",decision="REFER",reason="NO_FACE",class="lane"}'
        values: '0+5x30 150+50x60'
    alert_rule_test:
      - {eval_time: 30m, alertname: BiomatchReferrals, exp_alerts: []}
      - {eval_time: 45m, alertname: BiomatchReferrals, exp_alerts: []}
      - eval_time: 75m
        alertname: BiomatchReferrals
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", class: lane}
            exp_annotations:
              summary: More than a fifth of a class's travellers is referred.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchreferrals

  - name: BiomatchAuditFeedStopped
    interval: 1m
    input_series:
      - series: 'biomatch_audit_feed_stopped{instance="a:8444",job="biomatchd",endpoint="siem",cause="silent"}'
        values: '0x4 1x4 0x4'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchAuditFeedStopped, exp_alerts: []}
      - eval_time: 5m
        alertname: BiomatchAuditFeedStopped
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd, endpoint: siem, cause: silent}
            exp_annotations:
              summary: The audit log no longer reaches the SIEM.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchauditfeedstopped
      - {eval_time: 11m, alertname: BiomatchAuditFeedStopped, exp_alerts: []}

  - name: BiomatchAuditNotArchived
    interval: 1m
    input_series:
      - series: 'biomatch_audit_overdue_seconds{instance="a:8444",job="biomatchd",cause="timer"}'
        values: '610000x4 700000x4 0x4'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchAuditNotArchived, exp_alerts: []}
      - eval_time: 5m
        alertname: BiomatchAuditNotArchived
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", job: biomatchd, cause: timer}
            exp_annotations:
              summary: Old audit entries have waited more than eight days for the archive.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchauditnotarchived
      - {eval_time: 11m, alertname: BiomatchAuditNotArchived, exp_alerts: []}

  - name: BiomatchTokenFails
    interval: 1m
    input_series:
      - series: 'biomatch_token_failing{instance="a:8444",job="biomatchd",key="audit"}'
        values: '0x4 1x4 0x4'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchTokenFails, exp_alerts: []}
      - eval_time: 5m
        alertname: BiomatchTokenFails
        exp_alerts:
          - exp_labels: {severity: critical, instance: "a:8444", job: biomatchd, key: audit}
            exp_annotations:
              summary: A key's token does not sign.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchtokenfails
      - {eval_time: 11m, alertname: BiomatchTokenFails, exp_alerts: []}

  - name: BiomatchTravellersWait
    interval: 1m
    input_series:
      - series: 'biomatch_estate_overdue{instance="a:8444",job="biomatchd",site="hall",class="lane"}'
        values: '0x4 1x4 0x4'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchTravellersWait, exp_alerts: []}
      - eval_time: 5m
        alertname: BiomatchTravellersWait
        exp_alerts:
          - exp_labels: {severity: critical, job: biomatchd, site: hall, class: lane}
            exp_annotations:
              summary: Travellers wait too long for an officer.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchtravellerswait
      - {eval_time: 11m, alertname: BiomatchTravellersWait, exp_alerts: []}

  - name: BiomatchGatesRefuse
    interval: 1m
    input_series:
      - series: 'biomatch_gates_refuse{instance="a:8444",job="biomatchd",site="hall",class="gate",reason="FIELD_MISSING"}'
        values: '0x4 1x4 0x4'
      - series: 'biomatch_gates_refuse{instance="b:8444",job="biomatchd",site="hall",class="gate",reason="FIELD_MISSING"}'
        values: '0x4 1x4 0x4'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchGatesRefuse, exp_alerts: []}
      - eval_time: 5m
        alertname: BiomatchGatesRefuse
        exp_alerts:
          - exp_labels: {severity: critical, job: biomatchd, site: hall, class: gate, reason: FIELD_MISSING}
            exp_annotations:
              summary: The gates refuse everybody, or most travellers.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchgatesrefuse
      - {eval_time: 11m, alertname: BiomatchGatesRefuse, exp_alerts: []}

  - name: BiomatchSiteAway
    interval: 1m
    input_series:
      - series: 'biomatch_estate_site_away{instance="a:8444",job="biomatchd",site="hall"}'
        values: '0x4 1x4 0x4'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchSiteAway, exp_alerts: []}
      - eval_time: 5m
        alertname: BiomatchSiteAway
        exp_alerts:
          - exp_labels: {severity: critical, job: biomatchd, site: hall}
            exp_annotations:
              summary: A site should be open, and none of its endpoints is connected.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchsiteaway
      - {eval_time: 11m, alertname: BiomatchSiteAway, exp_alerts: []}

  - name: BiomatchEndpointsMissing
    interval: 1m
    input_series:
      - series: 'biomatch_estate_missing{instance="a:8444",job="biomatchd",site="hall",class="lane"}'
        values: '20x4 21x4 0x4'
      - series: 'biomatch_estate_expected{instance="a:8444",job="biomatchd",site="hall",class="lane"}'
        values: '82x14'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchEndpointsMissing, exp_alerts: []}
      - eval_time: 5m
        alertname: BiomatchEndpointsMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: biomatchd, site: hall, class: lane}
            exp_annotations:
              summary: More than a quarter of a class's endpoints is missing at an open site.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchendpointsmissing
      - {eval_time: 11m, alertname: BiomatchEndpointsMissing, exp_alerts: []}

  - name: BiomatchCasesWait
    interval: 1m
    input_series:
      - series: 'biomatch_cases_time_used_ratio{instance="a:8444",job="biomatchd",purpose="departure"}'
        values: '0x4 0+0.1x9 0x5'
      - series: 'biomatch_cases_time_used_ratio{instance="a:8444",job="biomatchd",purpose="registration"}'
        values: '0.5x40'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchCasesWait, exp_alerts: []}
      - {eval_time: 12m, alertname: BiomatchCasesWait, exp_alerts: []}
      - eval_time: 13m
        alertname: BiomatchCasesWait
        exp_alerts:
          - exp_labels: {severity: warning, job: biomatchd, purpose: departure}
            exp_annotations:
              summary: A case will soon expire, and no officer has decided it.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchcaseswait
      - {eval_time: 16m, alertname: BiomatchCasesWait, exp_alerts: []}

  - name: BiomatchMorphsUnchecked
    interval: 1m
    input_series:
      - series: 'biomatch_morph_checks_total{instance="a:8444",job="biomatchd",purpose="photo",result="NO_GALLERY"}'
        values: '1x20 2x30'
      - series: 'biomatch_morph_checks_total{instance="a:8444",job="biomatchd",purpose="signup",result="CLEAR"}'
        values: '0+5x50'
    alert_rule_test:
      - {eval_time: 19m, alertname: BiomatchMorphsUnchecked, exp_alerts: []}
      - eval_time: 25m
        alertname: BiomatchMorphsUnchecked
        exp_alerts:
          - exp_labels: {severity: warning, instance: "a:8444", purpose: photo}
            exp_annotations:
              summary: Photographs pass without the morph check, because its gallery does not exist.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchmorphsunchecked
      - {eval_time: 45m, alertname: BiomatchMorphsUnchecked, exp_alerts: []}

  - name: BiomatchCameraDiffers
    interval: 1m
    input_series:
      - series: 'biomatch_camera_differs{instance="a:8444",job="biomatchd",camera="hall/lane/7",measure="light"}'
        values: '0x3 1x5 0x9'
    alert_rule_test:
      - {eval_time: 2m, alertname: BiomatchCameraDiffers, exp_alerts: []}
      - eval_time: 6m
        alertname: BiomatchCameraDiffers
        exp_alerts:
          - exp_labels: {severity: warning, job: biomatchd, camera: hall/lane/7, measure: light}
            exp_annotations:
              summary: A camera's pictures are worse than those of its siblings.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchcameradiffers
      - {eval_time: 16m, alertname: BiomatchCameraDiffers, exp_alerts: []}

  - name: BiomatchStaleCaptures
    interval: 1m
    input_series:
      - series: 'biomatch_endpoint_stale_captures{instance="a:8444",job="biomatchd",endpoint="hall/lane/7",cause="frozen"}'
        values: '0x3 1+1x5 0x9'
    alert_rule_test:
      - {eval_time: 2m, alertname: BiomatchStaleCaptures, exp_alerts: []}
      - eval_time: 6m
        alertname: BiomatchStaleCaptures
        exp_alerts:
          - exp_labels: {severity: warning, job: biomatchd, endpoint: hall/lane/7, cause: frozen}
            exp_annotations:
              summary: An endpoint sends stored pictures as captures, or its camera is frozen.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchstalecaptures
      - {eval_time: 16m, alertname: BiomatchStaleCaptures, exp_alerts: []}

  - name: BiomatchNotCommissioned
    interval: 1m
    input_series:
      - series: 'biomatch_liveness_uncommissioned{instance="a:8444",job="biomatchd",purpose="gate",cameras="hall/lane"}'
        values: '0x3 1x5 0x9'
    alert_rule_test:
      - {eval_time: 2m, alertname: BiomatchNotCommissioned, exp_alerts: []}
      - eval_time: 6m
        alertname: BiomatchNotCommissioned
        exp_alerts:
          - exp_labels: {severity: warning, job: biomatchd, cameras: hall/lane}
            exp_annotations:
              summary: Cameras have no liveness threshold of their own. Good prints pass more easily at the default.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchnotcommissioned
      - {eval_time: 16m, alertname: BiomatchNotCommissioned, exp_alerts: []}

  - name: BiomatchCameraDim
    interval: 1m
    input_series:
      - series: 'biomatch_liveness_dim{instance="a:8444",job="biomatchd",camera="hall/lane/7"}'
        values: '0x3 1x5 0x9'
    alert_rule_test:
      - {eval_time: 2m, alertname: BiomatchCameraDim, exp_alerts: []}
      - eval_time: 6m
        alertname: BiomatchCameraDim
        exp_alerts:
          - exp_labels: {severity: warning, job: biomatchd, camera: hall/lane/7}
            exp_annotations:
              summary: People look much less live at one camera than at its neighbours.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchcameradim
      - {eval_time: 16m, alertname: BiomatchCameraDim, exp_alerts: []}

  - name: BiomatchLivenessDrifts
    interval: 1m
    input_series:
      - series: 'biomatch_liveness_drift{instance="a:8444",job="biomatchd",purpose="gate",cameras="hall/lane",referred="fewer"}'
        values: '0x3 1x5 0x9'
    alert_rule_test:
      - {eval_time: 2m, alertname: BiomatchLivenessDrifts, exp_alerts: []}
      - eval_time: 6m
        alertname: BiomatchLivenessDrifts
        exp_alerts:
          - exp_labels: {severity: warning, job: biomatchd, cameras: hall/lane, referred: fewer}
            exp_annotations:
              summary: Cameras refer another share of captures than their liveness threshold promised.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchlivenessdrifts
      - {eval_time: 16m, alertname: BiomatchLivenessDrifts, exp_alerts: []}

  - name: BiomatchLivenessNotJudged
    interval: 1m
    input_series:
      - series: 'biomatch_liveness_unjudged_captures{instance="a:8444",job="biomatchd",camera="hall/lane/7",cause="no_colour"}'
        values: '0x3 1x5 0x9'
    alert_rule_test:
      - {eval_time: 2m, alertname: BiomatchLivenessNotJudged, exp_alerts: []}
      - eval_time: 6m
        alertname: BiomatchLivenessNotJudged
        exp_alerts:
          - exp_labels: {severity: warning, job: biomatchd, camera: hall/lane/7, cause: no_colour}
            exp_annotations:
              summary: The liveness of a camera's pictures cannot be judged.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchlivenessnotjudged
      - {eval_time: 16m, alertname: BiomatchLivenessNotJudged, exp_alerts: []}

  - name: BiomatchCalibrationNotRenewed
    interval: 1m
    input_series:
      - series: 'biomatch_gallery_calibration_overdue{instance="a:8444",job="biomatchd",gallery="people",reason="stricter"}'
        values: '0x4 1x4 0x5'
    alert_rule_test:
      - {eval_time: 3m, alertname: BiomatchCalibrationNotRenewed, exp_alerts: []}
      - eval_time: 7m
        alertname: BiomatchCalibrationNotRenewed
        exp_alerts:
          - exp_labels: {severity: warning, job: biomatchd, gallery: people, reason: stricter}
            exp_annotations:
              summary: "The daemon has not renewed a gallery's calibration, or has found it markedly changed."
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchcalibrationnotrenewed
      - {eval_time: 12m, alertname: BiomatchCalibrationNotRenewed, exp_alerts: []}

  - name: BiomatchGalleryOutgrows
    interval: 1m
    input_series:
      - series: 'biomatch_gallery_size_used_ratio{instance="a:8444",job="biomatchd",gallery="people",purpose="desk",limit="calibration"}'
        values: '0.75+0.01x9 0.5x5'
    alert_rule_test:
      - {eval_time: 4m, alertname: BiomatchGalleryOutgrows, exp_alerts: []}
      - eval_time: 7m
        alertname: BiomatchGalleryOutgrows
        exp_alerts:
          - exp_labels: {severity: warning, job: biomatchd, gallery: people, limit: calibration}
            exp_annotations:
              summary: A gallery is about to outgrow a purpose that searches it, or already has.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchgalleryoutgrows
      - {eval_time: 12m, alertname: BiomatchGalleryOutgrows, exp_alerts: []}

  - name: BiomatchStrangersMatch
    interval: 1m
    input_series:
      - series: 'biomatch_sample_fmr{instance="a:8444",job="biomatchd",purpose="gate",gallery="people",bound="lower"}'
        values: '0.0019x4 0.03x4 0.0005x5'
      - series: 'biomatch_sample_fmr{instance="a:8444",job="biomatchd",purpose="gate",gallery="people",bound="upper"}'
        values: '0.05x15'
      - series: 'biomatch_sample_target_fmr{instance="a:8444",job="biomatchd",purpose="gate",gallery="people"}'
        values: '0.001x15'
    alert_rule_test:
      - {eval_time: 3m, alertname: BiomatchStrangersMatch, exp_alerts: []}
      - eval_time: 7m
        alertname: BiomatchStrangersMatch
        exp_alerts:
          - exp_labels: {severity: warning, job: biomatchd, purpose: gate, gallery: people}
            exp_annotations:
              summary: The people of a gallery match each other more often than a purpose's target allows.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchstrangersmatch
      - {eval_time: 12m, alertname: BiomatchStrangersMatch, exp_alerts: []}

  - name: BiomatchFalseMatches
    interval: 1m
    input_series:
      - series: 'biomatch_live_fmr_hits_total{instance="a:8444",job="biomatchd",class="lane",site="hall"}'
        values: '0x600 0+1x200'
      - series: 'biomatch_live_fmr_expected_total{instance="a:8444",job="biomatchd",class="lane",site="hall"}'
        values: '0+0.001x900'
      - series: 'biomatch_live_fmr_hits_total{instance="a:8444",job="biomatchd",class="lane",site="pier"}'
        values: '0x600 1x200'
      - series: 'biomatch_live_fmr_expected_total{instance="a:8444",job="biomatchd",class="lane",site="pier"}'
        values: '0+0.001x900'
    alert_rule_test:
      - {eval_time: 600m, alertname: BiomatchFalseMatches, exp_alerts: []}
      - {eval_time: 603m, alertname: BiomatchFalseMatches, exp_alerts: []}
      - eval_time: 615m
        alertname: BiomatchFalseMatches
        exp_alerts:
          - exp_labels: {severity: critical, class: lane, site: hall}
            exp_annotations:
              summary: Strangers match more often than the policy's target allows.
              runbook: /usr/share/doc/biomatchd/runbook.md#biomatchfalsematches
