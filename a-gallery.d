gallery.o: /tmp/site/v/views/gallery.h include/biomatch/error.h \
 src/store/gallery/records/record.h src/store/gallery/gallery.h \
 src/store/gallery/gallery_changes.h src/store/gallery/gallery_subjects.h \
 src/store/gallery/gallery_store.h src/base/bytes.h src/base/id_rule.h \
 include/biomatch/arena.h src/face/pack/pack.h \
 src/store/changes/changes.h src/store/db/db.h src/store/keys/keys.h \
 src/store/changes/requests.h src/store/gallery/gallery_items.h \
 src/store/gallery/gallery_search.h src/store/gallery/records/handle.h \
 src/store/gallery/records/record.h src/store/gallery/patrol.h \
 src/store/gallery/gallery.h src/store/db/job.h src/store/db/db.h \
 src/store/db/pages.h
include/biomatch/error.h:
src/store/gallery/records/record.h:
src/store/gallery/gallery.h:
src/store/gallery/gallery_changes.h:
src/store/gallery/gallery_subjects.h:
src/store/gallery/gallery_store.h:
src/base/bytes.h:
src/base/id_rule.h:
include/biomatch/arena.h:
src/face/pack/pack.h:
src/store/changes/changes.h:
src/store/db/db.h:
src/store/keys/keys.h:
src/store/changes/requests.h:
src/store/gallery/gallery_items.h:
src/store/gallery/gallery_search.h:
src/store/gallery/records/handle.h:
src/store/gallery/records/record.h:
src/store/gallery/patrol.h:
src/store/gallery/gallery.h:
src/store/db/job.h:
src/store/db/db.h:
src/store/db/pages.h:
