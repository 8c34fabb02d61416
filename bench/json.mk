.PHONY: bench-json
bench-json: all ## what a Verify with a frame of 1080p costs in JSON, beside gRPC; BENCH_ARGS=TURNS
	bench/json-cost $B $(BENCH_ARGS)
