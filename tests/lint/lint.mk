# Checks the sources without running them. The Makefile describes each command.

layers: $(foreach m,$(MODULES),$B/layers/$m.so) $(OWN:%=$B/lib/lib%.a)
	tests/lint/layers
	tests/lint/rooms $B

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

# A file is analysed again only when it or one of its headers has changed.
OLDER = $(file <tests/lint/older.txt)
ANALYSED ?= $(SOURCES) $(filter-out $(OLDER),$(shell git ls-files '*.c' '*.cpp' '*.cc' ':!src' ':!tests/released' 2>/dev/null))
analyse_flags = $(CPPFLAGS) $(INCLUDES) $(filter -m% -D%,$(CFLAGS_$(basename $(notdir $<)))) \
                $(if $(filter %.c,$<),-std=gnu2x,-std=c++2b) \
                $(if $(filter tests/%,$<),-DBUILD_DIR='"$B"' -isystem tests/lint/include -Itests/support -include errors.h)
PATTERN_RULES := tests/lint/patterns tests/lint/older.txt .clang-tidy .cppcheck
PATH_RULES    := tests/lint/paths .clang-tidy
# In its depend mode, ccache compares whole files, with the comments that silence a finding. It stores no failure.
ANALYSIS_CACHE := $(if $(shell command -v ccache),CCACHE_DEPEND=1 \
	CCACHE_COMPILERCHECK='stat -Lc %s.%Y $(shell command -v cppcheck; command -v clang-tidy)' ccache)
# The arguments are the rules, which begin with their script, and further flags.
analyse_by = CC=$(CC) CCACHE_EXTRAFILES=$(subst $() ,:,$1) $(ANALYSIS_CACHE) $(firstword $1) $2 $(analyse_flags) \
	-MD -MF $(@:.ok=.d) -c $< -o $@
$B/analyse/%.ok: % $(PATTERN_RULES) | $(GEN)/stamp
	@mkdir -p $(@D)
	@echo '  ANALYSE $<'
	$(Q)$(call analyse_by,$(PATTERN_RULES))

# clang-tidy spends most of its time on headers, so the sources of a folder form one unit, unless they have flags of their own.
# The unit has their text, and does not include them, because some checks look only at the main file.
UNITED := $(foreach s,$(filter src/%.c,$(ANALYSED)),$(if $(value CFLAGS_$(basename $(notdir $s))),,$s))
UNITED_SOURCES := $(patsubst %/,$B/analyse/%.united.c,$(sort $(dir $(UNITED))))
$(UNITED_SOURCES): $B/analyse/%.united.c: FORCE
	@mkdir -p $(@D)
	@awk 'FNR == 1 { print "#line 1 \"" FILENAME "\"" } 1' $(foreach s,$(filter $*/%,$(UNITED)),$(if $(filter $*/,$(dir $s)),$s)) >$@.new
	@$(call replace,$@.new,$@)
$(UNITED_SOURCES:=.ok): $B/analyse/%.united.c.ok: $B/analyse/%.united.c $(PATTERN_RULES) | $(GEN)/stamp
	@echo '  ANALYSE $*/'
	$(Q)$(call analyse_by,$(PATTERN_RULES),-iquote $*)

# The analysis of paths takes most of the time.
$B/analyse/%.paths.ok: % $(PATH_RULES) | $(GEN)/stamp
	@mkdir -p $(@D)
	@echo '  ANALYSE $<'
	$(Q)$(call analyse_by,$(PATH_RULES))

# The example in C++ includes the messages in that language.
$(GEN)/cpp/stamp: $(addprefix proto/,$(PROTOS))
	@mkdir -p $(@D)
	$(Q)$(PROTOC) -Iproto --cpp_out=$(@D) $(PROTOS) && touch $@
CPP_EXAMPLE := $(addprefix $B/analyse/docs/examples/cpp/gate.cc,.ok .paths.ok)
$(CPP_EXAMPLE): $(GEN)/cpp/stamp
$(CPP_EXAMPLE): private CPPFLAGS += -isystem $(GEN)/cpp

analyse-patterns: $(UNITED_SOURCES:=.ok) $(patsubst %,$B/analyse/%.ok,$(filter-out $(UNITED),$(ANALYSED)))
# With SINCE=COMMIT, only the sources that have changed since.
PATHS_OF := $(if $(SINCE),$(filter $(shell git diff --name-only $(SINCE) --),$(ANALYSED)),$(ANALYSED))
analyse-paths: $(patsubst %,$B/analyse/%.paths.ok,$(filter-out $(OLDER),$(PATHS_OF)))
analyse: analyse-patterns analyse-paths

objects: $(SOURCES:src/%=$B/obj/%.o)

lint-c: layers check-format
	tests/lint/circles $B
	tests/lint/lengths
	tests/lint/statics
	tests/lint/guards
	tests/lint/messages $(WIRE_NAMES).h

lint: lint-c $(GEN)/descriptor_set.pb
	$(GENERATE) --check
	tests/lint/headings
	tests/lint/scripts
	scripts/client-go lint
	scripts/client-java lint
	tests/lint/protos
	tests/lint/units

format:
	@git ls-files '*.c' '*.h' '*.cpp' | xargs clang-format -i
