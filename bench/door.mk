.PHONY: bench-door
bench-door: all ## what an empty doorway costs, and how soon a person is answered; BENCH_ARGS="--seconds=N --turns=N"
	bench/door $B $(BENCH_ARGS)
