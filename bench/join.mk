.PHONY: bench-join

bench-join: all ## measure how the time to add or rebuild a node grows with the history; BENCH_ARGS="ENTRIES TURNS"
	bench/join $B $(BENCH_ARGS)
