/* Generated from src/gateway/osia/metrics.yaml by `make generated`. Do not edit. */
/* clang-format off */
#ifndef GATEWAY_OSIA_METRICS_GEN_H
#define GATEWAY_OSIA_METRICS_GEN_H

#include "watch/metrics/metrics.h"

extern const struct metric metric_osia_tasks;
extern const struct metric metric_osia_answers_total;
extern const struct metric metric_osia_answer_seconds;
extern const struct metric metric_osia_answer_seconds_sum;
extern const struct metric metric_osia_answer_seconds_count;

#endif
