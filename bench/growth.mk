.PHONY: bench-growth

bench-growth: all build/test-packs/sface-1.0.0 ## how work grows with galleries, lists, groups and sites; BENCH_ARGS="SHARE PART..."
	TEST_PACK=sface TMPDIR=/dev/shm bench/growth $B $(BENCH_ARGS)
