# Checks the sources without running them. The Makefile describes each command.

layers: $(foreach m,$(MODULES),$B/layers/$m.so)
	tests/lint/layers

# For clangd and other tools of editors.
define compile_command
{"directory": "$(CURDIR)", "file": "$1", "command": "$(subst ",\",$(if $(filter %.cpp,$1),\
	$(CXX) $(CPPFLAGS) $(INCLUDES) $(CXXFLAGS),$(CC) $(CPPFLAGS) $(INCLUDES) $(CFLAGS) \
	$(CFLAGS_$(basename $(notdir $1))) \
	$(if $(filter tests/%,$1),-Itests/support -include errors.h)) -c $1)"}
endef
COMPILED := $(SOURCES) $(UNIT_SRC) $(LOOPBACK_SRC)
compile_commands.json: $(GEN)/stamp
	$(file >$@,[)
	$(foreach f,$(COMPILED),$(file >>$@,$(call compile_command,$f)$(if $(filter $f,$(lastword $(COMPILED))),,$(comma))))
	$(file >>$@,])
	@echo '  WROTE   $@'

# Other versions than Debian 12's break some lines elsewhere.
check-format:
	@case "$$(clang-format --version)" in \
	*' version 14.'*) git ls-files '*.c' '*.h' '*.cpp' | xargs clang-format --dry-run -Werror;; \
	*) echo "the format is not checked: that needs clang-format 14";; esac

# Each file is analysed by itself, and again only when it or one of its headers has changed.
OLDER = $(file <tests/lint/older.txt)
ANALYSED ?= $(SOURCES) $(filter-out $(OLDER),$(shell git ls-files '*.c' '*.cpp' '*.cc' ':!src' ':!tests/released' 2>/dev/null))
analyse_flags = $(CPPFLAGS) $(INCLUDES) $(filter -m% -D%,$(CFLAGS_$(basename $(notdir $<)))) \
                $(if $(filter %.c,$<),-std=gnu11,-std=c++17) \
                $(if $(filter tests/%,$<),-DBUILD_DIR='"$B"' -isystem tests/lint/include -Itests/support -include errors.h)
tidy = clang-tidy --quiet --checks='$1' $< -- $(analyse_flags) 2>$@.log || { cat $@.log; false; }
$B/analyse/%.ok: % .clang-tidy .cppcheck | $(GEN)/stamp
	@mkdir -p $(@D)
	@echo '  ANALYSE $<'
	$(Q)$(CC) $(analyse_flags) -MM -MP -MT $@ -MF $(@:.ok=.d) $<
	$(Q)cppcheck --quiet --error-exitcode=1 --enable=warning,portability,performance \
		--std=c11 -D_GNU_SOURCE -Iinclude -Isrc --suppressions-list=.cppcheck $<
	$(Q)$(if $(filter-out $(OLDER),$<),$(call tidy,-clang-analyzer-*))
	@touch $@

# The analysis of paths takes most of the time.
$B/analyse/%.paths.ok: % .clang-tidy | $(GEN)/stamp
	@mkdir -p $(@D)
	@echo '  ANALYSE $<'
	$(Q)$(CC) $(analyse_flags) -MM -MP -MT $@ -MF $(@:.ok=.d) $<
	$(Q)$(call tidy,-bugprone-*$(comma)-cert-*$(comma)-concurrency-*)
	@touch $@

analyse-patterns: $(ANALYSED:%=$B/analyse/%.ok)
analyse-paths: $(patsubst %,$B/analyse/%.paths.ok,$(filter-out $(OLDER),$(ANALYSED)))
analyse: analyse-patterns analyse-paths

objects: $(SOURCES:src/%=$B/obj/%.o)

lint-c: layers $(OWN:%=$B/lib/lib%.a) check-format
	tests/lint/rooms $B
	tests/lint/circles $B
	tests/lint/lengths
	tests/lint/statics
	tests/lint/guards

lint: lint-c $(GEN)/descriptor_set.pb
	$(GENERATE) --check
	tests/lint/scripts
	scripts/client-go lint
	scripts/client-java lint
	tests/lint/protos
	tests/lint/units

format:
	@git ls-files '*.c' '*.h' '*.cpp' | xargs clang-format -i
