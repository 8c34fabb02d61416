# The distribution's llhttp. Debian 12 has no library of it, but its package node-llhttp has the sources.
# LLHTTP is their folder. It is empty if there is a library, and so are the objects below.
llhttp_sources = $(patsubst %/include/llhttp,%/llhttp,$(filter %/share/include/llhttp,$(call library_folders,llhttp)))
LLHTTP       = $(call once,llhttp_sources)
COMPILED_IN  = $(if $(LLHTTP),-lllhttp)
CFLAGS_http1 = $(if $(LLHTTP),-DLLHTTP_STRICT_MODE=1)

$(addprefix $B/obj/net/http1/llhttp/,llhttp.o api.o http.o): $B/obj/net/http1/llhttp/%.o: Makefile | $(GEN)/stamp
	@mkdir -p $(@D)
	$(Q)$(CC) $(CPPFLAGS) $(INCLUDES) $(CFLAGS_http1) $(filter-out -W% $(if $(LLHTTP),,-MMD -MP),$(CFLAGS)) -w \
		-c $(if $(LLHTTP),$(LLHTTP)/$*.c,-xc /dev/null) -o $@

$B/obj/net/http1/llhttp.o: $(addprefix $B/obj/net/http1/llhttp/,llhttp.o api.o http.o)
	$(Q)$(CROSS)ld -r -o $@ $^

$B/lib/libhttp1.a: $B/obj/net/http1/llhttp.o
