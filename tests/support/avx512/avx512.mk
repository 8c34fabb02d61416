# The kernels for AVX-512 on any x86-64 with AVX2. Linked before libnn.a, they take the place of the real ones.
EMULATED_OBJ := $(addprefix $B/obj/emulated/,avx512.o avx512_bf16.o avx512_int16.o avx512_int8.o avx512bw_int8.o)
# From -O2 on, gcc fuses products and sums. With this tuning it copies 32 bytes at a time, which is five times as fast here.
CFLAGS_emulated := -O2 -g1 -UNDEBUG -Wno-psabi $(if $(CFLAGS_avx2),$(CFLAGS_avx2_int16) -mtune=skylake-avx512)
EMULATED_SCREEN := $B/obj/emulated/avx512_screen.o
$(EMULATED_OBJ): $B/obj/emulated/%.o: src/face/nn/kernels/%.c
$(EMULATED_SCREEN): src/match/score/avx512_screen.c
$(EMULATED_OBJ) $(EMULATED_SCREEN):
	@mkdir -p $(@D)
	$(Q)$(CC) $(CPPFLAGS) -Itests/support/avx512 $(CFLAGS) $(CFLAGS_emulated) -c $< -o $@
$B/tests/unit/score/screen_kernel_test: $(EMULATED_SCREEN)
$B/tests/unit/score/screen_kernel_test: private LDFLAGS += $(EMULATED_SCREEN)
EMULATED_TESTS := $(patsubst %.c,$B/%,$(wildcard tests/unit/*/emulated_*_test.c))
$(EMULATED_TESTS): $(EMULATED_OBJ)
$(EMULATED_TESTS): LDFLAGS += $(EMULATED_OBJ)
# These tests choose the kernel of the engine's networks.
$(addprefix $B/tests/unit/face/,precision_test emulated_precision_test): LDFLAGS += -Wl,--wrap=nn_open

# These two measure every precision on a processor that lacks some.
$B/emulated/biomatch-face: EMULATED_MAIN := sandbox
$B/emulated/biomatch-calibrate: EMULATED_MAIN := calibrate
$B/emulated/%: $B/% $(EMULATED_OBJ)
	@mkdir -p $(@D)
	$(Q)$(CC) -o $@ $(LDFLAGS) -pie $(call objects,$(EMULATED_MAIN)) $(EMULATED_OBJ) -Wl,--start-group \
		$(foreach d,$(call linked,$(EMULATED_MAIN)),$B/lib/lib$d.a) -Wl,--end-group $(call ldlibs,$(call liblibs,$(EMULATED_MAIN)))

PRECISIONS_PACK ?= build/packs/faceplugin-0.0.1
PRECISIONS_SHIPPED = config/packs/$$(sed -n 's/^name: //p' $(PRECISIONS_PACK)/manifest.yaml)/manifest.yaml
.PHONY: precisions
precisions: $B/emulated/biomatch-face $B/emulated/biomatch-calibrate ## measure the safe precisions of PRECISIONS_PACK, and write them into its shipped manifest
	cp $(PRECISIONS_SHIPPED) $(PRECISIONS_PACK)/
	$B/emulated/biomatch-calibrate --precisions --write --source='300 pictures of Labeled Faces in the Wild' \
		$(PRECISIONS_PACK) $(or $(BIOMATCH_DATA),../shared/data)/faces/lfw_dev
	cp $(PRECISIONS_PACK)/manifest.yaml $(PRECISIONS_SHIPPED)
