certs.o: /tmp/site/v/views/certs.h include/biomatch/error.h src/cli/cli.h \
 src/base/bytes.h include/biomatch/client.h build/gen/biomatch/abi.h \
 include/biomatch/arena.h build/gen/biomatch/v1/admin_service.pb-c.h \
 build/gen/biomatch/v1/case_service.pb-c.h \
 build/gen/biomatch/v1/common.pb-c.h \
 build/gen/google/protobuf/timestamp.pb-c.h \
 build/gen/biomatch/v1/enrolment_service.pb-c.h \
 build/gen/biomatch/v1/matching_service.pb-c.h \
 build/gen/biomatch/v1/lane_service.pb-c.h \
 build/gen/biomatch/v1/analysis_service.pb-c.h \
 build/gen/biomatch/v1/audit.pb-c.h
include/biomatch/error.h:
src/cli/cli.h:
src/base/bytes.h:
include/biomatch/client.h:
build/gen/biomatch/abi.h:
include/biomatch/arena.h:
build/gen/biomatch/v1/admin_service.pb-c.h:
build/gen/biomatch/v1/case_service.pb-c.h:
build/gen/biomatch/v1/common.pb-c.h:
build/gen/google/protobuf/timestamp.pb-c.h:
build/gen/biomatch/v1/enrolment_service.pb-c.h:
build/gen/biomatch/v1/matching_service.pb-c.h:
build/gen/biomatch/v1/lane_service.pb-c.h:
build/gen/biomatch/v1/analysis_service.pb-c.h:
build/gen/biomatch/v1/audit.pb-c.h:
