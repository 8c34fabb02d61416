# What tally.c reports. `make generated` writes a struct metric for each, and biomatch-mosip(8), from this file.

biomatch_mosip_answers_total:
  kind: counter
  labels: [operation, failure]
  help: Answers by operation and MOSIP's failure reason, 0 for none.
biomatch_mosip_answer_seconds:
  kind: summary
  labels: [operation]
  help: From the arrival of a request to its answer.
biomatch_mosip_jobs:
  kind: gauge
  help: Requests that are not answered yet.
biomatch_mosip_connected:
  kind: gauge
  help: Whether there is a connection to the broker.
