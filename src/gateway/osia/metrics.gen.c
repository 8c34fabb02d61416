/* Generated from src/gateway/osia/metrics.yaml by `make generated`. Do not edit. */
/* clang-format off */
#include "metrics.gen.h"

const struct metric metric_osia_tasks = {"biomatch_osia_tasks", "gauge", "Requests with a callback, by state.", {"state"}};
const struct metric metric_osia_answers_total = {"biomatch_osia_answers_total", "counter", "Answers by operation and HTTP status.", {"operation", "status"}};
const struct metric metric_osia_answer_seconds = {"biomatch_osia_answer_seconds", "summary", "From a whole request to its answer.", {"operation"}};
const struct metric metric_osia_answer_seconds_sum = {"biomatch_osia_answer_seconds_sum", "summary", "From a whole request to its answer.", {"operation"}};
const struct metric metric_osia_answer_seconds_count = {"biomatch_osia_answer_seconds_count", "summary", "From a whole request to its answer.", {"operation"}};
