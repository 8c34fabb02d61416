# Finds the system libraries of deps.mk, and refuses those that are missing or too old.
#
# Only recipes may use INCLUDES and ldlibs. Then nothing is looked up before `make setup` has run, or if nothing has to be built.
# A target names its libraries in NEEDED. Its prerequisites inherit that variable, so the first file to be compiled checks them all.

PKG_CONFIG ?= $(CROSS)pkg-config
LIBRARIES  := $(sort $(foreach v,$(filter-out LIBRARY_DIRS,$(filter LIBRARY_%,$(.VARIABLES))),$(if $(filter file,$(origin $v)),$(v:LIBRARY_%=%))))
NEEDED     :=

# Returns $(call $1,$2), which is computed only the first time.
once = $(if $(filter undefined,$(origin $1.$2)),$(eval $1.$2 := $$(strip $$(call $1,$2))))$($1.$2)

library_name  = $(word 1,$(LIBRARY_$1))
library_least = $(word 2,$(LIBRARY_$1))
# Before version 4.4, make does not pass the variables of its command line to $(shell).
pc_settings = $(foreach v,PKG_CONFIG_PATH PKG_CONFIG_LIBDIR PKG_CONFIG_SYSROOT_DIR,$(if $($v),$v='$($v)'))
pc_ask      = $(shell $(pc_settings) $(PKG_CONFIG) $2 $(call library_name,$1) 2>/dev/null)
pc_version  = $(filter $(addsuffix %,0 1 2 3 4 5 6 7 8 9),$(call pc_ask,$1,--modversion))
pc_libs     = $(call pc_ask,$1,--libs)
pc_program  = $(shell command -v $(firstword $(PKG_CONFIG)))

# A library without a .pc file is looked for in the folders that the compiler searches.
compiler_folders = $(abspath $(shell $(CC) $(CPPFLAGS) -xc -E -Wp,-v /dev/null 2>&1 | sed -n 's|^ /|/|p'))
header_name      = $(word 3,$(LIBRARY_$1))
header_places    = $(foreach s,. $(word 4,$(LIBRARY_$1)),$(abspath $(addsuffix /$s,$(call once,compiler_folders))))
header_folder    = $(if $(header_name),$(firstword $(foreach d,$(header_places),$(if $(realpath $d/$(header_name)),$d))))
# A header states its version in three macros, in one hexadecimal number, or in a string.
header_version   = $(if $(header_folder),$(shell printf %d.%d.%d $$(sed -En \
	-e 's/^.define \w+_(MAJOR|MINOR|PATCH|RELEASE|REVISION)\s+([0-9]+).*/\2/p' \
	-e 's/^.define \w+_VERSION 0x(..)(..)(..).*/0x\1 0x\2 0x\3/p' \
	-e 's/^.define \w+_VERSION "[^0-9]*([0-9]+)\.([0-9]+)\.([0-9]+).*/\1 \2 \3/p' $(header_folder)/$(header_name))))

library_version = $(or $(call once,pc_version,$1),$(call once,header_version,$1))
library_folders = $(if $(call once,pc_version,$1),$(patsubst -I%,%,$(call pc_ask,$1,--cflags-only-I)),$(header_folder))
library_is_old  = $(shell printf '%s\n' '$(library_least)' '$(library_version)' | sort -C -V || echo yes)
library_check   = \
	$(if $(call once,pc_program),,$(error $(PKG_CONFIG) is missing; install it, on Debian with: make setup)) \
	$(if $(library_version),,$(error $(library_name) was not found, and $(library_least) or later is needed; \
		install its development package (on Debian: make setup), or set PKG_CONFIG_PATH)) \
	$(if $(library_is_old),$(error $(library_name) $(library_version) was found, but $(library_least) or later is needed; \
		install a later version, and name the folder of its .pc file in PKG_CONFIG_PATH)) \
	$(if $(filter lmdb,$1),$(if $(filter-out 0.9.90,$(filter 0.9.%,$(library_version))),,$(error lmdb $(library_version) is not supported, \
		because it cannot read the files of 0.9; install LMDB 0.9, and name the folder of its .pc file in PKG_CONFIG_PATH)))

# The store reads LMDB's private structures, so no update of the system may exchange that library. Its archive is linked if the
# distribution has one that fits a position-independent program. An empty LMDB_ARCHIVE chooses the shared library. Shared objects,
# which only tests and `make layers` build, always get that: Debian's archive cannot be linked into them.
library_folder  = $(or $(call pc_ask,$1,--variable=libdir),$(dir $(shell $(CC) -print-file-name=lib$1.so)))
library_archive = $(foreach a,$(realpath $(library_folder)/lib$1.a),$(shell \
	$(CC) -pie -nostartfiles -Wl,-e,0 -o /dev/null -Wl,--whole-archive $a -Wl,--no-whole-archive 2>/dev/null && echo $a))
LMDB_ARCHIVE   ?= $(call once,library_archive,lmdb)
lmdb_argument   = $(or $(if $(filter %.so,$@),,$(LMDB_ARCHIVE)),-llmdb)

libraries_in    = $(filter $(LIBRARIES),$(patsubst -l%,%,$(sort $1)))
libraries_check = $(strip $(foreach l,$(libraries_in),$(call once,library_check,$l)))
# The compiler's own folders stay last, so that they cannot hide a library in PKG_CONFIG_PATH.
libraries_folders = $(filter-out $(call once,compiler_folders),$(call uniq,$(abspath $(foreach l,$(LIBRARIES),$(call library_folders,$l)))))

INCLUDES = $(call libraries_check,$(NEEDED))$(addprefix -isystem ,$(call once,libraries_folders))
# Returns these arguments of the linker, and then pkg-config's for the libraries among them. --as-needed drops the surplus.
ldlibs = $(libraries_check)$(patsubst -llmdb,$(lmdb_argument), \
	$(filter-out $(COMPILED_IN),$1) $(foreach l,$(libraries_in),$(call once,pc_libs,$l)))

# libjpeg-turbo does not install its private header, but some distributions do. Only the one beside jpeglib.h is sure to fit.
CFLAGS_jpeg = $(if $(realpath $(call pc_ask,jpeg,--variable=includedir)/jpegint.h),,-DWITHOUT_JPEGINT)

libraries:
	@printf '%-18s %-8s %s\n' library least found $(foreach l,$(LIBRARIES), \
		$(call library_name,$l) $(call library_least,$l) '$(or $(call library_version,$l),none)')
