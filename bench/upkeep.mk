.PHONY: bench-upkeep

bench-upkeep: all ## measure writes while the dated key is replaced and the shared log is cut; BENCH_ARGS=ROWS
	bench/upkeep $B $(BENCH_ARGS)
