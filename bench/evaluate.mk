.PHONY: bench-evaluate
bench-evaluate: all ## what `biomatch evaluate` costs beside its calls, and its memory; BENCH_ARGS="PAIRS ROWS"
	bench/evaluate $B $(BENCH_ARGS)
