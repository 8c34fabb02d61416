/* Generated from src/watch/metrics/metrics.yaml by `make generated`. Do not edit. */
/* clang-format off */
#ifndef WATCH_METRICS_METRICS_GEN_H
#define WATCH_METRICS_METRICS_GEN_H

enum metrics_id {
	METRICS_RPCS /* method, status, class */,
	METRICS_RPC_TIME /* method */,
	METRICS_STAGE_TIME /* stage */,
	METRICS_ERRORS /* reason */,
	METRICS_DENIED /* class */,
	METRICS_DECISIONS /* method, decision, reason, class */,
	METRICS_SCORE_BANDS /* method, band */,
	METRICS_RECOGNISABILITY /* class */,
	METRICS_LIVENESS /* result, mode, class, supplier */,
	METRICS_LIVENESS_SCORE /* class, supplier */,
	METRICS_CAMERA_FAULTS /* cause, class */,
	METRICS_STALE_CAPTURES /* cause, class */,
	METRICS_LIVE_FMR /* class, site */,
	METRICS_ESTATE_CALLS /* site, class, status */,
	METRICS_ESTATE_CONNECTIONS /* site, class */,
	METRICS_ESTATE_LAST_CALL /* site, class */,
	METRICS_SUPPLIERS /* supplier, class, method, decision */,
	METRICS_DOCUMENTS /* country, result */,
	METRICS_DOCUMENT_FINDINGS /* country, finding */,
	METRICS_MORPH_CHECKS /* purpose, result */,
	METRICS_SEARCH_SHARES /* node, result */,
	METRICS_HINTS /* hint, class */,
	METRICS_EXPECTED_SEARCHES /* list */,
	METRICS_PASSAGE_TIME /* decision */,
	METRICS_FRAMES_DROPPED /* class */,
	METRICS_RENEWALS /* purpose */,
	METRICS_REHEARSALS /* purpose */,
	METRICS_FAMILIES,
};

#endif
