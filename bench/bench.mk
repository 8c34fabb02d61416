# Programs for measurements, not installed.

$B/bench/embed $B/bench/face: $B/bench/%: bench/%.c $(foreach d,face $(call linked,face),$B/lib/lib$d.a)
	@mkdir -p $(@D)
	@echo '  LINK    $@'
	$(Q)$(CC) $(CPPFLAGS) $(CFLAGS) $< -o $@ $(LDFLAGS) -Wl,--start-group \
		$(foreach d,face $(call linked,face),$B/lib/lib$d.a) -Wl,--end-group $(call liblibs,face)

$B/bench/camera: bench/camera.c $B/lib/libbase.a
	@mkdir -p $(@D)
	$(Q)$(CC) $(CPPFLAGS) $(CFLAGS) $^ -o $@ $(LDFLAGS) -lturbojpeg $(LIBS_base)

$B/bench/camera.jpg: $B/bench/camera build/samples/people/ada/01.jpg
	$^ $@

# Memory as a face worker has it: large pages, kept for the next picture.
BENCH_MALLOC := GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.mmap_threshold=1073741824:glibc.malloc.trim_threshold=1073741824

# The face networks and whole pictures side by side with OpenCV's dnn.
BENCH_PICTURES ?= build/samples/people/ada/01.jpg build/samples/group.jpg $B/bench/camera.jpg \
                  $(wildcard $(BIOMATCH_DATA)/faces/lfw_dev/AJ_Cook/AJ_Cook_0001.jpg)
$B/bench/face: LDFLAGS += -Wl,-u,opencv_open
bench-face: $B/bench/face $B/bench/camera.jpg ## measure the face networks and whole pictures beside OpenCV; BENCH_PICTURES="FILE..."
	OPENBLAS_NUM_THREADS=1 $(BENCH_MALLOC) $< build/packs/faceplugin-0.0.1 $(BENCH_PICTURES)

# A process for each picture beside one for all.
WORKER_LIBS := $(foreach d,$(call linked,sandbox),$B/lib/lib$d.a)
$B/bench/worker: bench/worker.c $(WORKER_LIBS)
	@mkdir -p $(@D)
	@echo '  LINK    $@'
	$(Q)$(CC) $(CPPFLAGS) $(CFLAGS) $< -o $@ $(LDFLAGS) -Wl,--start-group $(WORKER_LIBS) \
		-Wl,--end-group $(call liblibs,sandbox)

bench-worker: $B/bench/worker all ## measure what a process for each picture costs; BENCH_ARGS=TIMES, FACE=bench/face-opencv
	OPENBLAS_NUM_THREADS=1 $(BENCH_MALLOC) \
		$< $(or $(FACE),$B/biomatch-face) build/packs/faceplugin-0.0.1 build/samples/people/ada/01.jpg $(BENCH_ARGS)

# Searches side by side with faiss (libfaiss-dev, libopenblas-dev).
BENCH_ARGS   ?=
IDENTIFY_OBJ := $(patsubst %,$B/obj/bench/%.o,identify.c set.c faiss.cpp)

$B/obj/bench/%.c.o: bench/%.c
	@mkdir -p $(@D)
	@echo '  CC      $<'
	$(Q)$(CC) $(CPPFLAGS) $(CFLAGS) -c $< -o $@

$B/obj/bench/%.cpp.o: bench/%.cpp
	@mkdir -p $(@D)
	@echo '  CXX     $<'
	$(Q)$(CXX) $(CPPFLAGS) $(CXXFLAGS) -fopenmp -c $< -o $@

$B/bench/identify: $(IDENTIFY_OBJ) $B/lib/libscore.a $B/lib/libbase.a
	@mkdir -p $(@D)
	@echo '  LINK    $@'
	$(Q)$(CXX) -o $@ $(LDFLAGS) -fopenmp $^ -lfaiss -lopenblas $(LIBS_base) $(LIBS_score)

# Idle threads of OpenMP must not spin beside ours.
bench: $B/bench/identify ## measure searches beside faiss; BENCH_ARGS="-n 100000" for less
	OMP_WAIT_POLICY=passive $< $(BENCH_ARGS)

$B/bench/product: bench/product.c $B/lib/libscore.a $B/lib/libbase.a
	@mkdir -p $(@D)
	@echo '  LINK    $@'
	$(Q)$(CC) $(CPPFLAGS) $(CFLAGS) $< -o $@ $(LDFLAGS) $(filter %.a,$^) -lopenblas $(LIBS_base) $(LIBS_score)

bench-product: $B/bench/product ## measure rotations and comparisons of many templates beside OpenBLAS
	$<

# Durable writes: build/<mode>/bench/writer DIR.
$B/bench/writer: bench/writer.c $(foreach d,writer $(call linked,writer),$B/lib/lib$d.a)
	@mkdir -p $(@D)
	@echo '  LINK    $@'
	$(Q)$(CC) $(CPPFLAGS) $(CFLAGS) $< -o $@ $(LDFLAGS) -Wl,--start-group \
		$(foreach d,writer $(call linked,writer),$B/lib/lib$d.a) -Wl,--end-group \
		$(call liblibs,writer)

bench-writer: $B/bench/writer ## measure durable writes on this disk, in groups and one by one; BENCH_ARGS=ENROLMENTS
	rm -rf $B/bench/store
	$< $B/bench/store $(BENCH_ARGS)
	rm -rf $B/bench/store

# The audit log: build/<mode>/bench/audit DIR.
# The same through a log that daemons share, beside a store alone.
$B/bench/cluster: bench/cluster.c $(foreach d,writer $(call linked,writer),$B/lib/lib$d.a)
	@mkdir -p $(@D)
	@echo '  LINK    $@'
	$(Q)$(CC) $(CPPFLAGS) $(CFLAGS) $< -o $@ $(LDFLAGS) -Wl,--start-group \
		$(foreach d,writer $(call linked,writer),$B/lib/lib$d.a) -Wl,--end-group \
		$(call liblibs,writer)

.PHONY: bench-cluster
bench-cluster: $B/bench/cluster ## measure enrolments through a shared log beside those of a store alone; BENCH_ARGS=ENROLMENTS
	bench/cluster $< $(BENCH_ARGS)

$B/bench/identify.txt: $B/bench/identify
	OMP_WAIT_POLICY=passive $< -x -n 1000000 -m 16 >$@

.PHONY: bench-placement
bench-placement: $B/bench/identify.txt ## how many nodes a gallery needs if each holds a part of it; BENCH_ARGS="--rate N --memory GB"
	bench/placement $< $(BENCH_ARGS)

bench-shares: all $B/bench/serve $B/bench/shares ## measure a search by one, two and three daemons; BENCH_ARGS="SIZES SCANNERS"
	bench/shares $B $(BENCH_ARGS)

$B/bench/audit: bench/audit.c $(foreach d,writer audit $(call linked,writer) $(call linked,audit),$B/lib/lib$d.a)
	@mkdir -p $(@D)
	@echo '  LINK    $@'
	$(Q)$(CC) $(CPPFLAGS) $(CFLAGS) $< -o $@ $(LDFLAGS) -Wl,--start-group \
		$(sort $(filter %.a,$^)) -Wl,--end-group $(call liblibs,writer) $(call liblibs,audit)

# Searches through the daemon, and the endpoints of a deployment.
OBJ_serve := fill
OBJ_soak  := process
OBJ_fleet := fill process transact tally line timeline plot
define remote_rule
$B/bench/$1: $(patsubst %,$B/obj/bench/%.c.o,$1 remote set $(OBJ_$1)) \
		$(foreach d,gallery client $(call linked,gallery) $(call linked,client),$B/lib/lib$d.a)
	@mkdir -p $$(@D)
	@echo '  LINK    $$@'
	$(Q)$(CC) -o $$@ $(LDFLAGS) $$(filter %.o,$$^) -Wl,--start-group $$(sort $$(filter %.a,$$^)) -Wl,--end-group \
		$(call liblibs,gallery) $(call liblibs,client) $(LIBS_bench_$1)
endef
LIBS_bench_fleet := -lcairo
$B/bench/duplicates: $B/obj/bench/faiss.cpp.o
LIBS_bench_duplicates := -lfaiss -lopenblas -lstdc++ -lgomp
$B/bench/strict: $B/lib/libaccuracy.a
$(foreach p,serve soak fleet honest duplicates shares strict,$(eval $(call remote_rule,$p)))

bench-attack: all $B/bench/honest ## honest endpoints beside a hostile one, for each kind of attack; BENCH_ARGS="SECONDS KIND..."
	TMPDIR=/dev/shm bench/attack $B $(BENCH_ARGS)

bench-beside: all $B/bench/honest $B/bench/serve ## what FindDuplicates and BulkEnrol cost lanes beside them; BENCH_ARGS="TEMPLATES ROUNDS SECONDS"
	TMPDIR=/dev/shm bench/beside $B $(BENCH_ARGS)

bench-serve: all $B/bench/serve ## measure searches through the daemon; BENCH_ARGS="N SCANNERS SECONDS"
	TMPDIR=/dev/shm bench/serve $B ask $(BENCH_ARGS)

bench-duplicates: all $B/bench/serve $B/bench/duplicates ## find who is enrolled twice, beside faiss; BENCH_ARGS="N THREADS REFERENCES"
	TMPDIR=/dev/shm bench/serve $B duplicates $(or $(BENCH_ARGS),200000 2 16384)

bench-strict: all $B/bench/serve $B/bench/strict ## measure how strictly to search a gallery whose truth is known; BENCH_ARGS="N SCANNERS STRANGERS"
	TMPDIR=/dev/shm bench/serve $B strict $(or $(BENCH_ARGS),1000000 2 3000)

bench-start: all $B/bench/serve ## measure how long the daemon takes until it serves; BENCH_ARGS=N
	bench/serve $B start $(BENCH_ARGS)

soak: all $B/bench/serve $B/bench/soak ## enrol, delete and search at once, all answers checked; BENCH_ARGS="N SCANNERS SECONDS"
	bench/serve $B soak $(or $(BENCH_ARGS),20000 2 300)

bench-fleet: all $B/bench/fleet $B/bench/embed ## every endpoint of config/hongkong.yaml at one daemon; BENCH_ARGS="N SECONDS LARGE"
	bench/fleet $B $(BENCH_ARGS)

# A small call through our transport and through gRPC C++ (libgrpc++-dev, protobuf-compiler-grpc).
HEALTH_CPP := $(GEN)/cpp/grpc/health/v1
$(HEALTH_CPP)/health.pb.cc $(HEALTH_CPP)/health.grpc.pb.cc &: proto/grpc/health/v1/health.proto
	@mkdir -p $(GEN)/cpp
	@echo '  PROTOC  $<'
	$(Q)protoc -Iproto --cpp_out=$(GEN)/cpp --grpc_out=$(GEN)/cpp \
		--plugin=protoc-gen-grpc="$$(command -v grpc_cpp_plugin)" $<

$B/obj/bench/%.pb.o: $(HEALTH_CPP)/%.pb.cc
	@mkdir -p $(@D)
	$(Q)$(CXX) -isystem $(GEN)/cpp -std=c++17 -g $(OPT_$(MODE)) -fPIC -w -c $< -o $@

$B/obj/bench/health_grpc.cpp.o: CPPFLAGS += -isystem $(GEN)/cpp
$B/obj/bench/health_grpc.cpp.o: | $(HEALTH_CPP)/health.grpc.pb.cc
$B/bench/health_grpc: $(patsubst %,$B/obj/bench/%.o,health_grpc.cpp health.pb health.grpc.pb)
	@mkdir -p $(@D)
	@echo '  LINK    $@'
	$(Q)$(CXX) -o $@ $(LDFLAGS) $^ $$(pkg-config --libs grpc++ protobuf)

OBJ_grpc := load
define transport_rule
$B/obj/bench/$1.c.o: $(GEN)/stamp
$B/bench/$1: $(patsubst %,$B/obj/bench/%.c.o,$1 $(OBJ_$1)) \
		$(foreach d,net wire $(call linked,net) $(call linked,wire),$B/lib/lib$d.a)
	@mkdir -p $$(@D)
	@echo '  LINK    $$@'
	$(Q)$(CC) -o $$@ $(LDFLAGS) $$(filter %.o,$$^) -Wl,--start-group $$(sort $$(filter %.a,$$^)) -Wl,--end-group \
		$(call liblibs,net) $(call liblibs,wire)
endef
$(foreach p,health grpc,$(eval $(call transport_rule,$p)))

bench-grpc: $B/biomatch $(addprefix $B/bench/,health health_grpc grpc) ## what a small call costs our transport, beside gRPC C++; BENCH_ARGS="TURNS SECONDS"
	bench/grpc $B $(BENCH_ARGS)
