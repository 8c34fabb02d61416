service.o: /tmp/site/v/views/service.h include/biomatch/error.h \
 src/service/core/call.h include/biomatch/arena.h \
 build/gen/biomatch/v1/officer_service.pb-c.h \
 build/gen/biomatch/v1/common.pb-c.h \
 build/gen/google/protobuf/timestamp.pb-c.h src/service/core/input.h \
 src/base/bytes.h src/face/face.h src/face/pack/pack.h \
 src/face/quality/ofiq.h src/face/quality/quality.h \
 src/face/quality/region.h src/face/quality/verdict.h src/net/wire/wire.h \
 src/service/core/rpc.h src/service/core/outcome.h src/policy/policy.h \
 src/base/batch/batch.h src/policy/operations.gen.h \
 src/policy/purpose.gen.h src/service/service.h \
 src/face/worker/faceworker.h src/face/lane.h src/face/face.h \
 src/service/core/state.h src/store/audit/audit.h \
 build/gen/biomatch/v1/audit.pb-c.h src/store/db/db.h \
 src/store/keys/keys.h src/store/writer/jobs.h src/store/db/job.h \
 src/store/db/db.h src/store/writer/writer.h src/store/changes/changes.h \
 src/store/changes/requests.h src/store/gallery/gallery.h \
 src/store/gallery/gallery_changes.h src/store/gallery/gallery_subjects.h \
 src/store/gallery/gallery_store.h src/base/id_rule.h \
 src/store/gallery/gallery_items.h src/store/gallery/gallery_search.h \
 build/gen/biomatch/v1/matching_service.pb-c.h \
 build/gen/biomatch/v1/case_service.pb-c.h
include/biomatch/error.h:
src/service/core/call.h:
include/biomatch/arena.h:
build/gen/biomatch/v1/officer_service.pb-c.h:
build/gen/biomatch/v1/common.pb-c.h:
build/gen/google/protobuf/timestamp.pb-c.h:
src/service/core/input.h:
src/base/bytes.h:
src/face/face.h:
src/face/pack/pack.h:
src/face/quality/ofiq.h:
src/face/quality/quality.h:
src/face/quality/region.h:
src/face/quality/verdict.h:
src/net/wire/wire.h:
src/service/core/rpc.h:
src/service/core/outcome.h:
src/policy/policy.h:
src/base/batch/batch.h:
src/policy/operations.gen.h:
src/policy/purpose.gen.h:
src/service/service.h:
src/face/worker/faceworker.h:
src/face/lane.h:
src/face/face.h:
src/service/core/state.h:
src/store/audit/audit.h:
build/gen/biomatch/v1/audit.pb-c.h:
src/store/db/db.h:
src/store/keys/keys.h:
src/store/writer/jobs.h:
src/store/db/job.h:
src/store/db/db.h:
src/store/writer/writer.h:
src/store/changes/changes.h:
src/store/changes/requests.h:
src/store/gallery/gallery.h:
src/store/gallery/gallery_changes.h:
src/store/gallery/gallery_subjects.h:
src/store/gallery/gallery_store.h:
src/base/id_rule.h:
src/store/gallery/gallery_items.h:
src/store/gallery/gallery_search.h:
build/gen/biomatch/v1/matching_service.pb-c.h:
build/gen/biomatch/v1/case_service.pb-c.h:
