# What the daemon counts while it works. `make generated` writes enum metrics_id, the table and biomatchd(8) from this
# file. What is looked up at each scrape is in scrape.yaml.
#
#   id      its name in C, after METRICS_          kind    an enum metrics_kind (family.h), in lower case
#   labels  in the order of their values in C      series  how many at most; further ones are counted as "other"

biomatch_rpcs_total:
  id: RPCS
  kind: counter
  labels: [method, status, class]
  series: 1024
  help: Calls answered, by gRPC status.
biomatch_rpc_seconds:
  id: RPC_TIME
  kind: histogram
  labels: [method]
  series: 64
  help: Time from a call's headers to its answer, including failed calls.
biomatch_stage_seconds:
  id: STAGE_TIME
  kind: histogram
  labels: [stage]
  series: 16
  help: Time that a call spent in each stage.
biomatch_errors_total:
  id: ERRORS
  kind: counter
  labels: [reason]
  series: 256
  help: Calls that ended in an error, by reason.
biomatch_denied_total:
  id: DENIED
  kind: counter
  labels: [class]
  series: 64
  help: Calls that the policy did not allow, or from an unknown endpoint.
biomatch_decisions_total:
  id: DECISIONS
  kind: counter
  labels: [method, decision, reason, class]
  series: 1024
  help: Decisions, with the reason of a referral.
biomatch_score_bands_total:
  id: SCORE_BANDS
  kind: counter
  labels: [method, band]
  series: 64
  help: Comparisons, by the band of the score.
biomatch_recognisability:
  id: RECOGNISABILITY
  kind: shares
  labels: [class]
  series: 64
  help: How well faces can be distinguished, including refused ones.
biomatch_liveness_total:
  id: LIVENESS
  kind: counter
  labels: [result, mode, class, supplier]
  series: 1024
  help: "Captures by their liveness (live, attack, too_close, camera_doubt, no_colour, no_verdict, pack_changed), and by the purpose's pad."
biomatch_liveness_score:
  id: LIVENESS_SCORE
  kind: shares
  labels: [class, supplier]
  series: 128
  help: How live the judged captures look.
biomatch_camera_faults_total:
  id: CAMERA_FAULTS
  kind: counter
  labels: [cause, class]
  series: 128
  help: Frames that a camera has delivered empty, damaged or padded.
biomatch_stale_captures_total:
  id: STALE_CAPTURES
  kind: counter
  labels: [cause, class]
  series: 256
  help: "Captures that were not fresh: same_picture, copy_of_reference, seen_before or frozen."
biomatch_live_fmr:
  id: LIVE_FMR
  kind: proportion
  labels: [class, site]
  series: 512
  help: "Verified probes compared with references of other people, drawn at random: share that reaches the threshold."
biomatch_estate_calls_total:
  id: ESTATE_CALLS
  kind: counter
  labels: [site, class, status]
  series: 2048
  help: Calls from the endpoints of a site and class.
biomatch_estate_connections:
  id: ESTATE_CONNECTIONS
  kind: level
  labels: [site, class]
  series: 512
  help: Open connections from the endpoints of a site and class.
biomatch_estate_last_call_seconds:
  id: ESTATE_LAST_CALL
  kind: time
  labels: [site, class]
  series: 512
  help: When the last call of a site and class was answered, Unix time.
biomatch_supplier_decisions_total:
  id: SUPPLIERS
  kind: counter
  labels: [supplier, class, method, decision]
  series: 1024
  help: Decisions for the endpoints of a supplier that the estate names.
biomatch_documents_total:
  id: DOCUMENTS
  kind: counter
  labels: [country, result]
  series: 1024
  help: Passport chips checked, by the country that signed them.
biomatch_document_findings_total:
  id: DOCUMENT_FINDINGS
  kind: counter
  labels: [country, finding]
  series: 2048
  help: What was found about passport chips.
biomatch_morph_checks_total:
  id: MORPH_CHECKS
  kind: counter
  labels: [purpose, result]
  series: 256
  help: "Photographs that were checked for morphs: CLEAR, SUSPECTED, or NO_GALLERY if the gallery does not exist."
biomatch_search_shares_total:
  id: SEARCH_SHARES
  kind: counter
  labels: [node, result]
  series: 64
  help: Parts of searches that another node was asked for; this one made those that were not answered.
biomatch_hints_total:
  id: HINTS
  kind: counter
  labels: [hint, class]
  series: 512
  help: Hints that answers carried.
biomatch_expected_searches_total:
  id: EXPECTED_SEARCHES
  kind: counter
  labels: [list]
  series: 4
  help: Searches among expected travellers, by whether the list was known or unknown.
biomatch_passage_seconds:
  id: PASSAGE_TIME
  kind: histogram
  labels: [decision]
  series: 4
  help: Time from the first frame of a passage to its answer.
biomatch_walk_frames_dropped_total:
  id: FRAMES_DROPPED
  kind: counter
  labels: [class]
  series: 64
  help: Frames of Walk that were dropped because too many were unanswered.
biomatch_renewals_total:
  id: RENEWALS
  kind: counter
  labels: [purpose]
  series: 64
  help: Verifications in which a good picture matched only narrowly.
biomatch_rehearsals_total:
  id: REHEARSALS
  kind: counter
  labels: [purpose]
  series: 64
  help: Rehearsed answers. No other metric counts them.
