# The calls of a hall with a camera's frames, beside a pipeline of other people's libraries.
$(PEERS)/installed-opencv: $(PEERS)/installed
	$(@D)/bin/pip install --quiet opencv-python-headless
	@touch $@

# The builds of `make former` are not optimised.
build/timed/%/build/release/biomatchd:
	rm -rf build/timed/$* && mkdir -p build/timed/$*/build
	git archive $* | tar -x -C build/timed/$*
	cp -r $(UPLOT) build/timed/$*/build/
	$(MAKE) -s -C build/timed/$* $(JOBS) MODE=release WERROR= build/release/biomatch-face build/release/biomatchd >/dev/null

.PHONY: bench-crossing
bench-crossing: $(addprefix $B/,biomatchd biomatch biomatch-face biomatch-packs bench/timed_face) $(NATION_PACK) $(PEERS)/installed-opencv $(BESIDE:%=%/build/release/biomatchd) ## departures, arrivals and a lane with whole frames, beside OpenVINO; BENCH_ARGS=--help; BESIDE=CHECKOUT or build/timed/COMMIT adds another build
	bench/crossing $B $(NATION_PACK) $(BESIDE:%=--beside=%) --peer=$(PEERS)/bin/python $(BENCH_ARGS)

.PHONY: bench-licensed
bench-licensed: $(addprefix $B/,biomatchd biomatch biomatch-face biomatch-packs) $(NATION_PACK) build/ir100.onnx ## the cores for the peak and the days of conversion with an untrained IR-100; BENCH_ARGS=--recogniser=FILE.onnx
	bench/crossing $B $(NATION_PACK) --recogniser=build/ir100.onnx $(BENCH_ARGS)

bench-fleet: export NATION_PACK := $(NATION_PACK)
bench-fleet: $(if $(filter --real,$(BENCH_ARGS)),$B/bench/nation_fill $(NATION_PACK))
