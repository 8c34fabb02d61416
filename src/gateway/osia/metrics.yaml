# What tally.c reports. `make generated` writes a struct metric for each, and biomatch-osia(8), from this file.

biomatch_osia_tasks:
  kind: gauge
  labels: [state]
  help: Requests with a callback, by state.
biomatch_osia_answers_total:
  kind: counter
  labels: [operation, status]
  help: Answers by operation and HTTP status.
biomatch_osia_answer_seconds:
  kind: summary
  labels: [operation]
  help: From a whole request to its answer.
