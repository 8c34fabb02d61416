# The distribution's llhttp. Debian 12 has no library of it, but its package node-llhttp has the sources.
LLHTTP := /usr/share/llhttp

ifneq ($(wildcard /usr/include/llhttp.h),)
LIBS_http1 := -lllhttp
else
$B/obj/net/http1/%.o $B/analyse/src/net/http1/%.ok: LLHTTP_FLAGS := -isystem /usr/share/include/llhttp -DLLHTTP_STRICT_MODE=1
CFLAGS_http1 = $(LLHTTP_FLAGS)
$B/analyse/src/net/http1/%.ok: CPPFLAGS += $(LLHTTP_FLAGS)

$(LLHTTP)/%.c:
	@echo "llhttp is missing; run: make setup" >&2; false

$B/obj/net/http1/llhttp/%.o: $(LLHTTP)/%.c
	@mkdir -p $(@D)
	$(Q)$(CC) $(CPPFLAGS) $(LLHTTP_FLAGS) $(filter-out -W% -MMD -MP,$(CFLAGS)) -w -c $< -o $@

$B/obj/net/http1/llhttp.o: $(addprefix $B/obj/net/http1/llhttp/,llhttp.o api.o http.o)
	$(Q)$(CROSS)ld -r -o $@ $^

$B/lib/libhttp1.a: $B/obj/net/http1/llhttp.o
endif
