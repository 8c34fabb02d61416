/* Generated from src/gateway/mosip/metrics.yaml by `make generated`. Do not edit. */
/* clang-format off */
#ifndef GATEWAY_MOSIP_METRICS_GEN_H
#define GATEWAY_MOSIP_METRICS_GEN_H

#include "watch/metrics/metrics.h"

extern const struct metric metric_mosip_answers_total;
extern const struct metric metric_mosip_answer_seconds;
extern const struct metric metric_mosip_answer_seconds_sum;
extern const struct metric metric_mosip_answer_seconds_count;
extern const struct metric metric_mosip_jobs;
extern const struct metric metric_mosip_connected;

#endif
