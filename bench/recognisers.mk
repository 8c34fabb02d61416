# Networks beside ONNX Runtime and OpenVINO.
$B/bench/recognisers-emulated.so: $(EMULATED_OBJ)
$B/bench/recognisers-emulated.so: LDFLAGS += $(EMULATED_OBJ)
$B/bench/recognisers.so $B/bench/recognisers-emulated.so: $B/obj/bench/recognisers.c.o $B/lib/libnn.a $B/lib/libbase.a
	@mkdir -p $(@D)
	$(Q)$(CC) -shared -o $@ $< $(LDFLAGS) $(filter %.a,$^) $(call ldlibs,$(call liblibs,nn))

.PHONY: bench-recognisers
bench-recognisers: $B/bench/recognisers$(if $(EMULATED),-emulated).so $B/bench/align $B/biomatch $B/biomatch-packs $(PEERS)/installed ## measure networks beside ONNX Runtime and OpenVINO; BENCH_ARGS=--help; EMULATED=1 checks AVX-512's results with AVX2 alone
	OPENBLAS_NUM_THREADS=1 $(PEERS)/bin/python -B bench/recognisers $< $(if $(EMULATED),--turns=0) $(BENCH_ARGS)

.PHONY: test-arm64-networks
test-arm64-networks: $B/bench/recognisers.so $B/bench/align $(PEERS)/installed ## check the kernels for arm64 under qemu, also with SFace on real faces (needs gcc-aarch64-linux-gnu, qemu-user)
	tests/arm64-networks build/arm64
	OPENBLAS_NUM_THREADS=1 $(PEERS)/bin/python -B bench/recognisers $< --turns=0 --count=4 \
		--pipe='qemu-aarch64 -L build/arm64/root -cpu neoverse-n1 build/arm64/pipe' $(or $(BENCH_ARGS),detector landmarks liveness sface)
