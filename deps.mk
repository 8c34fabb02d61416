# The modules and their allowed edges: the single source of the layering. `make layers` proves it.
#
# A module is a folder below src, with those of its subfolders that are no modules. It is named after the folder.
#   DEPS_x     the modules that x may include and link
#   HEADERS_x  the headers of x that other modules may include; x.h where nothing is said
#   LIBS_x     its system libraries, which the table at the end describes
#   ROOM_x/y   the other subfolders of a large module that its subfolder y may include and call. They must be in the lines
#              above y's, so these lines also state an order (tests/lint/rooms)

LIBRARY_DIRS := base base/batch base/conf base/text \
                match/accuracy match/neighbours match/product match/score \
                face face/document face/nn face/pack face/quality face/worker \
                net net/client net/http1 net/outbound net/protojson net/wire \
                watch/alerts watch/console watch/metrics \
                store/audit store/backup store/changes store/db store/dump store/fsck store/gallery store/keys store/sharedlog store/writer \
                policy policy/step passport service cli/launch gateway tools/hub tools/calibrate/import
PROGRAM_DIRS := daemon cli face/sandbox gateway/mosip gateway/osia tools/annotate tools/calibrate tools/packs \
                tools/preview tools/try tools/video

# Each program, and the module that has its main().
PROGRAMS := biomatchd biomatch biomatch-osia biomatch-mosip biomatch-face biomatch-face-opencv biomatch-calibrate biomatch-annotate \
            biomatch-packs biomatch-preview biomatch-try biomatch-video
MAIN_biomatchd            := daemon
MAIN_biomatch             := cli
MAIN_biomatch-osia        := osia
MAIN_biomatch-mosip       := mosip
MAIN_biomatch-face        := sandbox
# The same with OpenCV's dnn, for models that need it: the other starts it in its place.
MAIN_biomatch-face-opencv := sandbox
MAIN_biomatch-calibrate   := calibrate
MAIN_biomatch-annotate    := annotate
MAIN_biomatch-packs       := packs
MAIN_biomatch-preview     := preview
MAIN_biomatch-try         := try
MAIN_biomatch-video       := video

HEADERS_base := *.h
LIBS_base    := -lxxhash -lsystemd -lssl -lcrypto -pthread

DEPS_batch := base

DEPS_conf    := base
HEADERS_conf := conf.h table.h yaml.h
LIBS_conf    := -lyaml

DEPS_text    := base
HEADERS_text := csv.h date.h id_form.h spelling.h
LIBS_text    := -lpcre2-8 -lunistring

DEPS_score    := base
HEADERS_score := score.h code.h screen.h
LIBS_score    := -lm

DEPS_accuracy    := base score
HEADERS_accuracy := accuracy.h det.h plot.h rates.h

DEPS_product := base score
LIBS_product := -lopenblas

DEPS_neighbours := base product score
LIBS_neighbours := -lm

DEPS_document := base quality
LIBS_document := -lexpat

DEPS_nn    := base
HEADERS_nn := nn.h onnx/messages.h onnx/onnx.h
LIBS_nn    := -lm

DEPS_pack    := base conf score
HEADERS_pack := pack.h losses.h

DEPS_quality    := base
HEADERS_quality := quality.h ofiq.h region.h verdict.h
LIBS_quality    := -lm

DEPS_face    := base pack score nn quality document
HEADERS_face := face.h geometry.h lane.h codec/picture.h codec/video.h
LIBS_face    := -lopencv_dnn -lopencv_imgproc -lopencv_core -ljpeg -lturbojpeg -lpng16 -lz -lopenjp2 \
                -lwebp -lwebpdemux -ltiff -lgif -lheif -lde265 -ldav1d -lstdc++

DEPS_worker    := base pack face quality
HEADERS_worker := faceworker.h

DEPS_sandbox := base pack face worker score nn
LIBS_sandbox := -lseccomp

DEPS_http1 := base
LIBS_http1 := -lllhttp

LIBS_outbound := -lcurl

DEPS_protojson := base wire

DEPS_net := base http1 protojson
LIBS_net := -levent_core -lnghttp2 -lssl -lz

DEPS_wire := base
HEADERS_wire := wire.h metadata.h typed.h
LIBS_wire := -lprotobuf-c

DEPS_client := base wire
HEADERS_client := client.h last_error.h lasting.h
LIBS_client := -lnghttp2 -lssl

DEPS_alerts    := base
HEADERS_alerts := alerts.h ends.h forecast.h reading.h
LIBS_alerts    := -lm

DEPS_console := base http1
LIBS_console := -levent_core

DEPS_metrics := base
HEADERS_metrics := metrics.h scrape.h
LIBS_metrics := -lm

DEPS_db    := base
HEADERS_db := db.h damage.h dirty.h job.h journal.h pages.h reorder.h stow.h usage.h watch.h
LIBS_db    := -llmdb

DEPS_keys    := base
HEADERS_keys := keys.h envelope.h

DEPS_audit    := base wire db keys
HEADERS_audit := archive.h audit.h check.h damage.h fork.h index.h logs.h search.h

DEPS_backup    := base db keys
HEADERS_backup := backup.h kept.h nightly.h series.h vault.h

DEPS_changes    := base db keys
HEADERS_changes := changes.h mend.h requests.h tags.h

DEPS_gallery    := base db changes product score keys pack wire
HEADERS_gallery := alike.h carry.h changed.h faces.h gallery.h kinds.h labels.h lookalikes.h maintain.h mend.h models.h named.h patrol.h surveyed.h \
                   gallery_changes.h gallery_items.h gallery_search.h gallery_store.h gallery_subjects.h misdated.h stowed.h suspicions.h unowned.h
ROOM_store/gallery/records   :=
ROOM_store/gallery/segments  := records
ROOM_store/gallery/templates := records segments
ROOM_store/gallery/people    := records segments templates
ROOM_store/gallery/search    := records segments templates people
ROOM_store/gallery/write     := records segments templates people
ROOM_store/gallery/upgrade   := records segments templates
ROOM_store/gallery/upkeep    := records segments templates people search write upgrade

DEPS_sharedlog := base changes keys
LIBS_sharedlog := -lpq
HEADERS_sharedlog := sharedlog.h chains.h cut.h dump.h notices.h probe.h servers.h sweep.h

DEPS_writer    := base audit batch db changes gallery keys sharedlog
HEADERS_writer := writer.h backlog.h budget.h handover.h jobs.h trouble.h

DEPS_fsck := base audit changes db gallery wire

DEPS_dump := base audit changes db gallery text wire

DEPS_policy    := base conf text pack batch quality
HEADERS_policy := cameras.h galleries.h members.h needs.h policy.h replay.h review.h posts.h shipped.h

DEPS_step    := wire
HEADERS_step := step.h attack.h

DEPS_passport    := base
HEADERS_passport := passive.h csca.h

DEPS_service := base conf protojson text accuracy passport wire audit changes score gallery keys pack policy writer batch worker face db \
                metrics quality client neighbours backup fsck outbound step sharedlog alerts
HEADERS_service := service.h certificates.h peer_state.h roll.h cluster.h joining.h stored_policy.h
LIBS_service := -ljansson
ROOM_service/core        :=
ROOM_service/replication := core
ROOM_service/access      := core replication
ROOM_service/matching    := core replication
ROOM_service/audit       := core replication matching
ROOM_service/enrolment   := core replication matching audit
ROOM_service/cases       := core matching audit enrolment
ROOM_service/recovery    := core replication access matching audit enrolment
ROOM_service/endpoints   := core replication access matching cases

DEPS_daemon := base passport conf pack keys db changes gallery writer sharedlog policy worker \
               service net score metrics alerts console audit backup dump fsck client wire

DEPS_launch := base client wire
LIBS_launch := -ljansson

DEPS_cli := launch pack policy step text alerts passport accuracy base conf client outbound protojson wire audit keys
LIBS_cli := -ljansson -lncurses -lunistring -lz
ROOM_cli/core     :=
ROOM_cli/audit    := core
ROOM_cli/certs    := core
ROOM_cli/issuing  := core certs
ROOM_cli/renewing := core certs issuing
ROOM_cli/faces    := core
ROOM_cli/import   := core
ROOM_cli/lane     := core faces
ROOM_cli/officers := core
ROOM_cli/operate  := core certs
ROOM_cli/register := core faces
ROOM_cli/report   := core
ROOM_cli/evaluate := core launch report

DEPS_gateway    := base client conf wire
HEADERS_gateway := endpoint.h
LIBS_gateway    := -lcurl -ljansson

DEPS_mosip := base conf console document gateway metrics outbound wire
LIBS_mosip := -lm

DEPS_osia := base batch client conf console db gateway keys metrics outbound wire
LIBS_osia := -lcjose -levent_openssl -levent_extra

DEPS_annotate := sandbox base face worker
LIBS_annotate := -lcairo -lfontconfig

DEPS_preview := sandbox base face

DEPS_video := sandbox base face

DEPS_try := base client launch policy protojson wire
LIBS_try := -ljansson -levent_extra -levent_core

DEPS_hub := base outbound pack
LIBS_hub := -ljansson

DEPS_import := base conf nn pack
LIBS_import := -lm

DEPS_packs := base conf hub import pack
LIBS_packs := -ljansson

DEPS_calibrate := base text accuracy pack face worker score conf nn hub import policy
LIBS_calibrate := -lcairo -ljansson -lopenblas

# The system libraries: LIBRARY_x has the name by which pkg-config knows -lx, and its least version. That is the version of
# RHEL 9 with EPEL or of Debian 12, whichever is older. If some distributions have no .pc file for a library, the header
# with its version follows, and then the subfolder that its headers may be in. scripts/libraries.mk reads this table.
LIBRARY_cairo         := cairo 1.16
LIBRARY_cjose         := cjose 0.6.1
LIBRARY_cmocka        := cmocka 1.1.5
LIBRARY_crypto        := libcrypto 3.0
LIBRARY_curl          := libcurl 7.76
LIBRARY_dav1d         := dav1d 1.0
LIBRARY_de265         := libde265 1.0.11
LIBRARY_event_core    := libevent_core 2.1.12
LIBRARY_expat         := expat 2.2.10
LIBRARY_fontconfig    := fontconfig 2.14
LIBRARY_gif           := libgif 5.2.1 gif_lib.h
LIBRARY_heif          := libheif 1.15
LIBRARY_jansson       := jansson 2.14
LIBRARY_jpeg          := libjpeg 2.0.90
LIBRARY_llhttp        := libllhttp 8.1 llhttp.h ../share/include/llhttp
LIBRARY_lmdb          := lmdb 0.9.24 lmdb.h
LIBRARY_ncurses       := ncurses 6.2
LIBRARY_nghttp2       := libnghttp2 1.43
LIBRARY_openblas      := openblas 0.3.21 openblas_config.h openblas
LIBRARY_opencv_core   := opencv4 4.6 opencv2/core/version.hpp opencv4
LIBRARY_openjp2       := libopenjp2 2.4
LIBRARY_p11-kit       := p11-kit-1 0.24
LIBRARY_pcre2-8       := libpcre2-8 10.40
LIBRARY_png16         := libpng16 1.6.37
LIBRARY_pq            := libpq 13
LIBRARY_protobuf-c    := libprotobuf-c 1.3.3
LIBRARY_seccomp       := libseccomp 2.5.2
LIBRARY_systemd       := libsystemd 252
LIBRARY_tiff          := libtiff-4 4.4
LIBRARY_unistring     := libunistring 0.9.10 unistring/version.h
LIBRARY_webp          := libwebp 1.2.0
LIBRARY_xxhash        := libxxhash 0.8.1
LIBRARY_yaml          := yaml-0.1 0.2.5
LIBRARY_z             := zlib 1.2.11
# These are released together with one of the above.
LIBRARY_event_extra   := libevent_extra $(word 2,$(LIBRARY_event_core))
LIBRARY_event_openssl := libevent_openssl $(word 2,$(LIBRARY_event_core))
LIBRARY_ssl           := libssl $(word 2,$(LIBRARY_crypto))
LIBRARY_turbojpeg     := libturbojpeg $(word 2,$(LIBRARY_jpeg))
LIBRARY_webpdemux     := libwebpdemux $(word 2,$(LIBRARY_webp))
LIBRARY_webpmux       := libwebpmux $(word 2,$(LIBRARY_webp))
