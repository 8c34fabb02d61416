# Faults of one machine, counted in travellers (bench/README.md#a-bad-day).
.PHONY: bench-bad-day
bench-bad-day: $(addprefix $B/,biomatchd biomatch biomatch-face biomatch-packs tests/e2e/unreadable.so) $(NATION_PACK) ## what each fault of three nodes or a pair costs travellers (root); BENCH_ARGS=--help
	bench/bad-day $B $(NATION_PACK) $(BENCH_ARGS)
