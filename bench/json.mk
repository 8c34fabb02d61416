.PHONY: bench-json
bench-json: all ## what a Verify with a frame of 1080p costs in JSON, beside gRPC; BENCH_ARGS=TURNS
	bench/json-cost $B $(BENCH_ARGS)

.PHONY: bench-gateway
bench-gateway: all ## what the OSIA gateway adds to a call, and a small call's wait at each port; BENCH_ARGS=TURNS
	TMPDIR=/dev/shm bench/gateway $B $(BENCH_ARGS)
