# The daemon of the seeded test: as a program, and as a library for games in one process.
SEEDED      := $(addprefix $B/tests/e2e/seeded/,biomatchd $(if $(filter release asan,$(MODE)),inside.so))
SEEDED_LIBS := $(foreach d,$(call linked,daemon),$B/lib/lib$d.a)
SEEDED_OWN  := $B/obj/tests/e2e/support/seeded
SEEDED_BOTH := $(patsubst %,$(SEEDED_OWN)/%.c.o,tiny disk spoil) $(call objects,daemon) $(SEEDED_LIBS)

# Each __wrap_ function of the test's objects takes the place of the daemon's.
define seeded_link
@mkdir -p $(@D)
@echo '  LINK    $@'
$(Q)$(CC) -o $@ $(LDFLAGS) $1 $$(nm $(filter $(SEEDED_OWN)/%,$^) | sed -n 's/.* T __wrap_/-Wl,--wrap=/p') \
	$(filter-out $(UNMENDED:src/%=$B/obj/%.o),$(filter %.o,$^)) -Wl,--start-group $(SEEDED_LIBS) -Wl,--end-group $(call ldlibs,$(call liblibs,daemon))
endef

$B/tests/e2e/seeded/biomatchd $B/unmended/biomatchd: $(SEEDED_BOTH)
	$(call seeded_link,-pie)
$B/tests/e2e/seeded/inside.so $B/unmended/inside.so: $(SEEDED_BOTH) $(patsubst %,$(SEEDED_OWN)/%.c.o,inside inside_call inside_face inside_machine inside_tls)
	$(call seeded_link,-shared -Xlinker -Bsymbolic -Xlinker --no-undefined)

# The same with the sources UNMENDED in another form, which unmended.py has written.
$B/unmended/biomatchd $B/unmended/inside.so: $(UNMENDED:%=$B/unmended/%.o)
$B/unmended/%.c.o: $B/unmended/%.c
	$(Q)$(CC) $(CPPFLAGS) $(INCLUDES) -iquote $(*D) $(filter-out -MMD -MP,$(CFLAGS)) -w -c $< -o $@

# The ordinary daemon with those sources, for conditions.py.
$B/unmended/ordinary: $(UNMENDED:%=$B/unmended/%.o) $(call objects,daemon) $(SEEDED_LIBS)
	$(Q)$(CC) -o $@ $(LDFLAGS) -pie $(filter %.o,$^) -Wl,--start-group $(SEEDED_LIBS) -Wl,--end-group $(call ldlibs,$(call liblibs,daemon))
