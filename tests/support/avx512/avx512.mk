# The kernels for AVX-512 on any x86-64 with AVX2. Linked before libnn.a, they take the place of the real ones.
EMULATED_OBJ := $(addprefix $B/obj/emulated/,avx512.o avx512_bf16.o avx512_int16.o avx512_int8.o)
# From -O2 on, gcc fuses products and sums. With this tuning it copies 32 bytes at a time, which is five times as fast here.
CFLAGS_emulated := -O2 -UNDEBUG -Wno-psabi $(if $(CFLAGS_avx2),$(CFLAGS_avx2_int16) -mtune=skylake-avx512)
$(EMULATED_OBJ): $B/obj/emulated/%.o: src/face/nn/kernels/%.c
	@mkdir -p $(@D)
	$(Q)$(CC) $(CPPFLAGS) -Itests/support/avx512 $(CFLAGS) $(CFLAGS_emulated) -c $< -o $@
EMULATED_TESTS := $(patsubst %.c,$B/%,$(wildcard tests/unit/*/emulated_*_test.c))
$(EMULATED_TESTS): $(EMULATED_OBJ)
$(EMULATED_TESTS): LDFLAGS += $(EMULATED_OBJ)
# These tests choose the kernel of the engine's networks.
$(addprefix $B/tests/unit/face/,precision_test emulated_precision_test): LDFLAGS += -Wl,--wrap=nn_open
