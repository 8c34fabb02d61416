#include "family.h"

#include "base/clock.h"

#define US CLOCK_NS_PER_US
#define MS CLOCK_NS_PER_MS

/* From the comparison of two templates to the longest time that a call may take. */
const int64_t metrics_bounds[METRICS_BOUNDS] = {
	50 * US, 100 * US, 250 * US, 500 * US, 1 * MS,    2500 * US, 5 * MS,    10 * MS,    25 * MS,
	50 * MS, 100 * MS, 250 * MS, 500 * MS, 1000 * MS, 2500 * MS, 5000 * MS, 10000 * MS,
};

/* The middle of the range decides nothing; what is refused and what is certain does. */
#define SHARE (CLOCK_NS_PER_SEC / 100)
const int64_t metrics_share_bounds[METRICS_BOUNDS] = {
	20 * SHARE, 40 * SHARE, 50 * SHARE, 60 * SHARE, 65 * SHARE,  70 * SHARE,
	75 * SHARE, 78 * SHARE, 80 * SHARE, 82 * SHARE, 85 * SHARE,  88 * SHARE,
	90 * SHARE, 93 * SHARE, 96 * SHARE, 99 * SHARE, 100 * SHARE,
};

const struct metrics_family metrics_families[METRICS_FAMILIES] = {
	[METRICS_RPCS] = {"biomatch_rpcs_total",
			  "Calls answered, by gRPC status",
			  METRICS_COUNTER,
			  1024,
			  {"method", "status", "class"}},
	[METRICS_RPC_TIME] = {"biomatch_rpc_seconds",
			      "Time from a call's headers to its answer, including failed calls",
			      METRICS_HISTOGRAM,
			      64,
			      {"method"}},
	[METRICS_STAGE_TIME] = {"biomatch_stage_seconds",
				"Time that a call spent in each stage",
				METRICS_HISTOGRAM,
				16,
				{"stage"}},
	[METRICS_ERRORS] = {"biomatch_errors_total",
			    "Calls that ended in an error, by reason",
			    METRICS_COUNTER,
			    256,
			    {"reason"}},
	[METRICS_DENIED] = {"biomatch_denied_total",
			    "Calls that the policy did not allow, or from an unknown endpoint",
			    METRICS_COUNTER,
			    64,
			    {"class"}},
	[METRICS_DECISIONS] = {"biomatch_decisions_total",
			       "Decisions, with the reason of a referral",
			       METRICS_COUNTER,
			       1024,
			       {"method", "decision", "reason", "class"}},
	[METRICS_SCORE_BANDS] = {"biomatch_score_bands_total",
				 "Comparisons, by the band of the score",
				 METRICS_COUNTER,
				 64,
				 {"method", "band"}},
	[METRICS_RECOGNISABILITY] = {"biomatch_recognisability",
				     "How well faces can be distinguished, including refused ones",
				     METRICS_SHARES,
				     64,
				     {"class"}},
	[METRICS_LIVE_FMR] =
		{"biomatch_live_fmr",
		 "Verified probes compared with references of other people, drawn at random: "
		 "share that reaches the threshold",
		 METRICS_PROPORTION,
		 512,
		 {"class", "site"}},
	[METRICS_ESTATE_CALLS] = {"biomatch_estate_calls_total",
				  "Calls from the endpoints of a site and class",
				  METRICS_COUNTER,
				  2048,
				  {"site", "class", "status"}},
	[METRICS_ESTATE_CONNECTIONS] = {"biomatch_estate_connections",
					"Open connections from the endpoints of a site and class",
					METRICS_LEVEL,
					512,
					{"site", "class"}},
	[METRICS_ESTATE_LAST_CALL] =
		{"biomatch_estate_last_call_seconds",
		 "When the last call of a site and class was answered, Unix time",
		 METRICS_TIME,
		 512,
		 {"site", "class"}},
	[METRICS_SUPPLIERS] = {"biomatch_supplier_decisions_total",
			       "Decisions for the endpoints of a supplier that the estate names",
			       METRICS_COUNTER,
			       1024,
			       {"supplier", "class", "method", "decision"}},
	[METRICS_DOCUMENTS] = {"biomatch_documents_total",
			       "Passport chips checked, by the country that signed them",
			       METRICS_COUNTER,
			       1024,
			       {"country", "result"}},
	[METRICS_DOCUMENT_FINDINGS] = {"biomatch_document_findings_total",
				       "What was found about passport chips",
				       METRICS_COUNTER,
				       2048,
				       {"country", "finding"}},
	[METRICS_SEARCH_SHARES] =
		{"biomatch_search_shares_total",
		 "Parts of searches that another node was asked for; this one made "
		 "those that were not answered",
		 METRICS_COUNTER,
		 64,
		 {"node", "result"}},
};
