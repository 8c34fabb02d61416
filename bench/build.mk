.PHONY: bench-build
bench-build: $(UPLOT)/uPlot.LICENSE ## the processor time of the build of `make demo`, beside another commit's; BENCH_ARGS="COMMIT [TARGET...]"
	bench/build $(BENCH_ARGS)
