/* Generated from src/watch/metrics/metrics.yaml by `make generated`. Do not edit. */
/* clang-format off */
#include "family.h"

const struct metrics_family metrics_families[METRICS_FAMILIES] = {
	{"biomatch_rpcs_total", "Calls answered, by gRPC status", METRICS_COUNTER, 1024, {"method", "status", "class"}},
	{"biomatch_rpc_seconds", "Time from a call's headers to its answer, including failed calls", METRICS_HISTOGRAM, 64, {"method"}},
	{"biomatch_stage_seconds", "Time that a call spent in each stage", METRICS_HISTOGRAM, 16, {"stage"}},
	{"biomatch_errors_total", "Calls that ended in an error, by reason", METRICS_COUNTER, 256, {"reason"}},
	{"biomatch_denied_total", "Calls that the policy did not allow, or from an unknown endpoint", METRICS_COUNTER, 64, {"class"}},
	{"biomatch_decisions_total", "Decisions, with the reason of a referral", METRICS_COUNTER, 1024, {"method", "decision", "reason", "class"}},
	{"biomatch_score_bands_total", "Comparisons, by the band of the score", METRICS_COUNTER, 64, {"method", "band"}},
	{"biomatch_recognisability", "How well faces can be distinguished, including refused ones", METRICS_SHARES, 64, {"class"}},
	{"biomatch_liveness_total", "Captures by their liveness (live, attack, too_close, camera_doubt, no_colour, no_verdict, pack_changed), and by the purpose's pad", METRICS_COUNTER, 1024, {"result", "mode", "class", "supplier"}},
	{"biomatch_liveness_score", "How live the judged captures look", METRICS_SHARES, 128, {"class", "supplier"}},
	{"biomatch_camera_faults_total", "Frames that a camera has delivered empty, damaged or padded", METRICS_COUNTER, 128, {"cause", "class"}},
	{"biomatch_stale_captures_total", "Captures that were not fresh: same_picture, copy_of_reference, seen_before or frozen", METRICS_COUNTER, 256, {"cause", "class"}},
	{"biomatch_live_fmr", "Verified probes compared with references of other people, drawn at random: share that reaches the threshold", METRICS_PROPORTION, 512, {"class", "site"}},
	{"biomatch_estate_calls_total", "Calls from the endpoints of a site and class", METRICS_COUNTER, 2048, {"site", "class", "status"}},
	{"biomatch_estate_connections", "Open connections from the endpoints of a site and class", METRICS_LEVEL, 512, {"site", "class"}},
	{"biomatch_estate_last_call_seconds", "When the last call of a site and class was answered, Unix time", METRICS_TIME, 512, {"site", "class"}},
	{"biomatch_supplier_decisions_total", "Decisions for the endpoints of a supplier that the estate names", METRICS_COUNTER, 1024, {"supplier", "class", "method", "decision"}},
	{"biomatch_documents_total", "Passport chips checked, by the country that signed them", METRICS_COUNTER, 1024, {"country", "result"}},
	{"biomatch_document_findings_total", "What was found about passport chips", METRICS_COUNTER, 2048, {"country", "finding"}},
	{"biomatch_morph_checks_total", "Photographs that were checked for morphs: CLEAR, SUSPECTED, or NO_GALLERY if the gallery does not exist", METRICS_COUNTER, 256, {"purpose", "result"}},
	{"biomatch_search_shares_total", "Parts of searches that another node was asked for; this one made those that were not answered", METRICS_COUNTER, 64, {"node", "result"}},
	{"biomatch_hints_total", "Hints that answers carried", METRICS_COUNTER, 512, {"hint", "class"}},
	{"biomatch_expected_searches_total", "Searches among expected travellers, by whether the list was known or unknown", METRICS_COUNTER, 4, {"list"}},
	{"biomatch_passage_seconds", "Time from the first frame of a passage to its answer", METRICS_HISTOGRAM, 4, {"decision"}},
	{"biomatch_walk_frames_dropped_total", "Frames of Walk that were dropped because too many were unanswered", METRICS_COUNTER, 64, {"class"}},
	{"biomatch_renewals_total", "Verifications in which a good picture matched only narrowly", METRICS_COUNTER, 64, {"purpose"}},
	{"biomatch_rehearsals_total", "Rehearsed answers. No other metric counts them", METRICS_COUNTER, 64, {"purpose"}},
};
