# Precompiled headers for gcc's release build. Without them, the compiler spends half of its time on the same headers.
#
# A source gets the set of its folder in front of its first line. It must still include what it uses, because the other
# modes, clang and the packages get no set. Loading a set takes time, too: add only headers that most of its sources read.

PRECOMPILED_libc    := assert.h errno.h fcntl.h inttypes.h limits.h math.h pthread.h stdarg.h stdatomic.h stdbool.h \
                       stdio.h stdlib.h string.h sys/param.h sys/stat.h time.h unistd.h biomatch/error.h
PRECOMPILED_service := $(PRECOMPILED_libc) service/core/call.h biomatch/v1/matching_service.pb-c.h \
                       biomatch/v1/case_service.pb-c.h
PRECOMPILED_cli     := $(PRECOMPILED_libc) cli/cli.h
PRECOMPILED_gallery := $(PRECOMPILED_libc) store/gallery/records/record.h store/gallery/records/handle.h
PRECOMPILED_openssl := $(PRECOMPILED_libc) openssl/err.h openssl/ssl.h openssl/x509v3.h
PRECOMPILED_certs   := $(PRECOMPILED_cli) openssl/err.h openssl/pem.h openssl/x509v3.h
PRECOMPILED_opencv  := algorithm cmath vector opencv2/imgproc.hpp

# ccache stores no object that was made with a precompiled header, so it gets the same sets as plain text.
USES_CCACHE := $(if $(CCACHE_DISABLE),,$(findstring ccache,$(realpath $(shell command -v $(firstword $(CC))))))
SETS_FOLDER := $B/$(if $(USES_CCACHE),included,precompiled)

# gcc cannot load a set under other flags, so a source with flags of its own gets none.
UNASSIGNED := $(foreach s,$(SOURCES),$(if $(value CFLAGS_$(basename $(notdir $s))),,$(s:src/%=$B/obj/%.o)))
# The first source reads a header of the kernel that contradicts pthread.h. The second is also linked without the client.
UNASSIGNED := $(filter-out %/base/priority.c.o %/cli/lane/mjpeg.c.o,$(UNASSIGNED))

# Gives the set $1 to the objects that match $2 and have none yet. $3 compiles it. An object depends on the set's
# headers (-fpch-deps), not on the set. So `sudo make install`, which may lack the user's ccache, compiles no source again.
define precompiled_rule
$(SETS_FOLDER)/$1.h: scripts/precompiled.mk
	@mkdir -p $$(@D)
	@printf '#include "%s"\n' $(PRECOMPILED_$1) >$$@
$(SETS_FOLDER)/$1.h.gch: $(SETS_FOLDER)/$1.h Makefile | $(GEN)/stamp
	$(Q)$3 $$(CPPFLAGS) $$(INCLUDES) -c $$< -o $$@
$(filter $(2:%=$B/obj/%),$(UNASSIGNED)): scripts/precompiled.mk | $(SETS_FOLDER)/$1.h$(if $(USES_CCACHE),,.gch)
$(filter $(2:%=$B/obj/%),$(UNASSIGNED)): PRECOMPILED := $(if $(USES_CCACHE),,-fpch-deps) -include $(SETS_FOLDER)/$1.h
UNASSIGNED := $(filter-out $(2:%=$B/obj/%),$(UNASSIGNED))
endef

ifeq ($(MODE)$(TOOL) $(DEBUG_INFO),release -g1)
$(eval $(call precompiled_rule,opencv,%.cpp.o,$$(CXX) $$(CXXFLAGS)))
$(eval $(call precompiled_rule,service,service/%,$$(CC) $$(CFLAGS)))
$(eval $(call precompiled_rule,openssl,net/% passport/%,$$(CC) $$(CFLAGS)))
$(eval $(call precompiled_rule,certs,cli/certs/% cli/issuing/%,$$(CC) $$(CFLAGS)))
$(eval $(call precompiled_rule,cli,cli/%,$$(CC) $$(CFLAGS)))
$(eval $(call precompiled_rule,gallery,store/gallery/%,$$(CC) $$(CFLAGS)))
$(eval $(call precompiled_rule,libc,%,$$(CC) $$(CFLAGS)))
endif
