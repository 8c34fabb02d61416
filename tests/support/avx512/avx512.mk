# The kernels for AVX-512 on any x86-64. Linked before libnn.a, they take the place of the real ones.
EMULATED_OBJ := $(addprefix $B/obj/emulated/,avx512.o avx512_bf16.o avx512_int16.o)
$(EMULATED_OBJ): $B/obj/emulated/%.o: src/face/nn/%.c
	@mkdir -p $(@D)
	$(Q)$(CC) $(CPPFLAGS) -Itests/support/avx512 $(CFLAGS) -UNDEBUG -Wno-psabi -c $< -o $@
EMULATED_TESTS := $(patsubst %.c,$B/%,$(wildcard tests/unit/nn/emulated_*_test.c))
$(EMULATED_TESTS): $(EMULATED_OBJ)
$(EMULATED_TESTS): LDFLAGS += $(EMULATED_OBJ)
