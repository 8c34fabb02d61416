# Networks beside ONNX Runtime and OpenVINO.
$B/bench/recognisers-emulated.so: $(EMULATED_OBJ)
$B/bench/recognisers-emulated.so: LDFLAGS += $(EMULATED_OBJ)
$B/bench/recognisers.so $B/bench/recognisers-emulated.so: $B/obj/bench/recognisers.c.o $B/lib/libnn.a $B/lib/libbase.a
	@mkdir -p $(@D)
	$(Q)$(CC) -shared -o $@ $< $(LDFLAGS) $(filter %.a,$^) $(call liblibs,nn)

.PHONY: bench-recognisers
bench-recognisers: $B/bench/recognisers$(if $(EMULATED),-emulated).so $B/bench/align $(PEERS)/installed ## measure networks beside ONNX Runtime and OpenVINO; BENCH_ARGS=--help; EMULATED=1 checks AVX-512's results with AVX2 alone
	OPENBLAS_NUM_THREADS=1 $(PEERS)/bin/python -B bench/recognisers $< $(if $(EMULATED),--turns=0) $(BENCH_ARGS)
