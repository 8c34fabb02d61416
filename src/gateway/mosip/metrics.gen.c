/* Generated from src/gateway/mosip/metrics.yaml by `make generated`. Do not edit. */
/* clang-format off */
#include "metrics.gen.h"

const struct metric metric_mosip_answers_total = {"biomatch_mosip_answers_total", "counter", "Answers by operation and MOSIP's failure reason, 0 for none.", {"operation", "failure"}};
const struct metric metric_mosip_answer_seconds = {"biomatch_mosip_answer_seconds", "summary", "From the arrival of a request to its answer.", {"operation"}};
const struct metric metric_mosip_answer_seconds_sum = {"biomatch_mosip_answer_seconds_sum", "summary", "From the arrival of a request to its answer.", {"operation"}};
const struct metric metric_mosip_answer_seconds_count = {"biomatch_mosip_answer_seconds_count", "summary", "From the arrival of a request to its answer.", {"operation"}};
const struct metric metric_mosip_jobs = {"biomatch_mosip_jobs", "gauge", "Requests that are not answered yet.", {NULL}};
const struct metric metric_mosip_connected = {"biomatch_mosip_connected", "gauge", "Whether there is a connection to the broker.", {NULL}};
