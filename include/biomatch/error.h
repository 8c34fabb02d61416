/*
 * Error codes, their stable names, their gRPC statuses and their texts: one
 * table for the daemon, the worker and the command line.
 *
 * A function that can fail returns 0 or a negative BM_E* code and is marked
 * BM_MUST_CHECK. A text says what to do next and never holds personal data.
 *
 * Thread: any.  Owns: nothing; every string is static.
 */
#ifndef BIOMATCH_ERROR_H
#define BIOMATCH_ERROR_H

#define BM_MUST_CHECK __attribute__((warn_unused_result))

/* The gRPC status codes (grpc.io, "Status codes and their use in gRPC"). */
enum grpc_status {
	GRPC_OK = 0,
	GRPC_CANCELLED = 1,
	GRPC_UNKNOWN = 2,
	GRPC_INVALID_ARGUMENT = 3,
	GRPC_DEADLINE_EXCEEDED = 4,
	GRPC_NOT_FOUND = 5,
	GRPC_ALREADY_EXISTS = 6,
	GRPC_PERMISSION_DENIED = 7,
	GRPC_RESOURCE_EXHAUSTED = 8,
	GRPC_FAILED_PRECONDITION = 9,
	GRPC_ABORTED = 10,
	GRPC_OUT_OF_RANGE = 11,
	GRPC_UNIMPLEMENTED = 12,
	GRPC_INTERNAL = 13,
	GRPC_UNAVAILABLE = 14,
	GRPC_DATA_LOSS = 15,
	GRPC_UNAUTHENTICATED = 16,
};

/*
 * X(symbol, ErrorInfo reason, gRPC status, text). Numbers follow the order and
 * stay inside one build; the reason is what others may rely on.
 *
 * The first block are findings about a face: an RPC with a decision answers
 * REFER with the Reason of that name, any other RPC answers the status.
 */
#define BM_ERRORS(X)                                                                               \
	X(ENOFACE, "NO_FACE", FAILED_PRECONDITION, "no face was found; take the picture again")    \
	X(EMANYFACES, "SEVERAL_FACES", FAILED_PRECONDITION,                                        \
	  "several faces were found that may be meant; one person at a time")                      \
	X(EFACESMALL, "FACE_TOO_SMALL", FAILED_PRECONDITION,                                       \
	  "the face has too few pixels; come closer or send a larger picture")                     \
	X(EFACECUT, "FACE_INCOMPLETE", FAILED_PRECONDITION,                                        \
	  "the face is cut off by the edge of the picture; take it again")                         \
	X(EUNRECOGNISABLE, "FACE_NOT_RECOGNISABLE", FAILED_PRECONDITION,                           \
	  "the face cannot be recognised in this picture; take it again upright, sharp, "          \
	  "evenly lit and with nothing over the face")                                             \
	X(EATTACK, "PRESENTATION_ATTACK", FAILED_PRECONDITION,                                     \
	  "the face does not look live; take the picture again, with nothing before the camera "   \
	  "but the person")                                                                        \
	X(ENOROOM, "LIVENESS_NOT_JUDGED", FAILED_PRECONDITION,                                     \
	  "liveness cannot be judged; step back, and send the camera's whole picture in colour, "  \
	  "with the camera's verdict if it gives one")                                             \
	X(ENOTFRESH, "CAPTURE_NOT_FRESH", FAILED_PRECONDITION,                                     \
	  "the picture is a stored one, or was sent before; take a new one with the camera")       \
	X(EFRAMES, "FRAMES_DIFFER", FAILED_PRECONDITION,                                           \
	  "the frames do not show the same face; send frames of one capture")                      \
	X(EATTEMPTS, "ATTEMPTS_EXCEEDED", RESOURCE_EXHAUSTED,                                      \
	  "too many attempts on this subject here; an officer decides, or wait")                   \
	X(ELOWQUALITY, "LOW_QUALITY", FAILED_PRECONDITION,                                         \
	  "the picture is not good enough for the purpose; improve what the checks name, worst "   \
	  "first")                                                                                 \
	X(ENOPORTRAIT, "NOT_A_PORTRAIT", FAILED_PRECONDITION,                                      \
	  "the photograph breaks a rule for portraits; bring one that meets the checks")           \
	X(EUNCERTAIN, "UNCERTAIN", FAILED_PRECONDITION,                                            \
	  "the faces are neither similar nor different enough for a decision; an officer decides") \
	X(EOTHERFITS, "OTHER_FITS_BETTER", FAILED_PRECONDITION,                                    \
	  "the face matches, but it may be someone else's who looks alike; an officer decides")    \
	X(EUNDERAGE, "UNDER_AGE", FAILED_PRECONDITION,                                             \
	  "the person is younger than the purpose allows; an officer decides")                     \
	X(ETOOOLD, "REFERENCE_TOO_OLD", FAILED_PRECONDITION,                                       \
	  "the reference is too old for the age at which it was captured; enrol a new one")        \
	X(EFACESDIFFER, "FACES_DIFFER", FAILED_PRECONDITION,                                       \
	  "the face is not the one that the subject has; check the id, or an officer decides")     \
	X(ENEWER, "NEWER_CAPTURE", FAILED_PRECONDITION,                                            \
	  "the subject has a newer capture of this type, which stays; nothing has to be done")     \
	X(EMORPH, "MORPH_SUSPECTED", FAILED_PRECONDITION,                                          \
	  "the photograph may be a blend of two people's faces; an officer decides")               \
	X(EDIFFERS, "PHOTOGRAPH_DIFFERS", FAILED_PRECONDITION,                                     \
	  "the photograph does not show the person of the live capture; ask for another one")      \
	X(EEARLIER, "EARLIER_FINDING", FAILED_PRECONDITION,                                        \
	  "a finding in an earlier case refers this subject; an officer decides")                  \
	X(EDUPLICATE, "DUPLICATE", FAILED_PRECONDITION,                                            \
	  "the face is enrolled under another id; an officer decides")                             \
	X(ENODOCUMENT, "DOCUMENT_NEEDED", FAILED_PRECONDITION,                                     \
	  "the purpose enrols only a face that has matched a document; send the document, too")    \
	X(EUNTRUSTED, "DOCUMENT_UNTRUSTED", FAILED_PRECONDITION,                                   \
	  "the chip was not found authentic; an officer examines the document")                    \
	X(ENOREFERENCE, "NO_REFERENCE", NOT_FOUND, "the subject is not in the gallery")            \
	X(EEXPIRED, "REFERENCE_EXPIRED", FAILED_PRECONDITION,                                      \
	  "every reference of the subject has expired; enrol a new one")                           \
                                                                                                   \
	X(EINVAL, "INVALID_ARGUMENT", INVALID_ARGUMENT, "a field of the request is not valid")     \
	X(EMISSING, "FIELD_MISSING", INVALID_ARGUMENT, "a required field is missing")              \
	X(EIDPATTERN, "ID_PATTERN", INVALID_ARGUMENT,                                              \
	  "the subject id does not match the gallery's pattern; correct the id")                   \
	X(EPROTO, "MESSAGE_MALFORMED", INVALID_ARGUMENT,                                           \
	  "the message is malformed, or of another type")                                          \
	X(ETOOBIG, "MESSAGE_TOO_LARGE", RESOURCE_EXHAUSTED,                                        \
	  "the message is larger than the service accepts")                                        \
	X(EIMGFORMAT, "IMAGE_FORMAT", INVALID_ARGUMENT,                                            \
	  "the file is not JPEG, PNG, JPEG 2000, WebP, HEIF, AVIF, TIFF, BMP or GIF, or is a "     \
	  "variant of one that is not supported; save it as JPEG")                                 \
	X(EDG2, "DOCUMENT_FACE", INVALID_ARGUMENT,                                                 \
	  "the document's file holds no face picture that can be found; send the whole file as "   \
	  "the chip or the device returns it")                                                     \
	X(EIMGTRUNC, "IMAGE_TRUNCATED", INVALID_ARGUMENT,                                          \
	  "the picture ends too early; send the whole file")                                       \
	X(EIMGCORRUPT, "IMAGE_CORRUPT", INVALID_ARGUMENT, "the picture cannot be decoded")         \
	X(EIMGSIZE, "IMAGE_TOO_LARGE", INVALID_ARGUMENT,                                           \
	  "the picture exceeds 50 MiB, or 250 megapixels as baseline JPEG, 120 as other JPEG, "    \
	  "HEIF or AVIF, or 40 in other formats; scale it down to at most 6000 pixels a side, "    \
	  "and save it as JPEG")                                                                   \
	X(EIMGSMALL, "IMAGE_TOO_SMALL", INVALID_ARGUMENT,                                          \
	  "the picture has fewer pixels than a face needs")                                        \
	X(EFRAMECOUNT, "TOO_MANY_FRAMES", INVALID_ARGUMENT,                                        \
	  "the probe has more frames than the purpose allows")                                     \
	X(ETEMPLATE, "TEMPLATE_INVALID", INVALID_ARGUMENT,                                         \
	  "the template was not made by this service or is damaged")                               \
	X(EMODEL, "TEMPLATE_MODEL", FAILED_PRECONDITION,                                           \
	  "the template was made by another model; extract it again")                              \
                                                                                                   \
	X(ECSCA, "CSCA_MISSING", FAILED_PRECONDITION,                                              \
	  "no country signing certificates are configured; set documents.csca")                    \
	X(EPEER, "PEER_IDENTITY", UNAUTHENTICATED,                                                 \
	  "the client certificate names no endpoint of this deployment")                           \
	X(EPURPOSE, "PURPOSE_UNKNOWN", PERMISSION_DENIED,                                          \
	  "the purpose is not defined; ask the operator which one to use")                         \
	X(EDENIED, "PURPOSE_DENIED", PERMISSION_DENIED,                                            \
	  "the purpose does not allow this operation for this endpoint and gallery")               \
	X(ENOGALLERY, "GALLERY_UNKNOWN", NOT_FOUND,                                                \
	  "no gallery has this name; create it with 'biomatch gallery create'")                    \
	X(ENOLIST, "LIST_UNKNOWN", NOT_FOUND,                                                      \
	  "no list of expected travellers has this name, or its time is over; fill it with "       \
	  "'biomatch expect'")                                                                     \
	X(ENOENCOUNTER, "ENCOUNTER_UNKNOWN", NOT_FOUND,                                            \
	  "the subject has no encounter of this name")                                             \
	X(EINACTIVE, "ENCOUNTER_INACTIVE", FAILED_PRECONDITION,                                    \
	  "the encounter is inactive; make it active first")                                       \
	X(EERASED, "ANSWER_ERASED", FAILED_PRECONDITION,                                           \
	  "the answer to this request was erased with its subject; use a new request_id")          \
	X(ENOIMAGE, "IMAGE_NOT_KEPT", NOT_FOUND, "no picture is kept of the encounter")            \
	X(EEXISTS, "ALREADY_EXISTS", ALREADY_EXISTS, "that name is taken")                         \
	X(EHELD, "LEGAL_HOLD", FAILED_PRECONDITION,                                                \
	  "the subject is under legal hold; have every hold released first")                       \
	X(ENOHOLD, "HOLD_UNKNOWN", NOT_FOUND, "no hold on the subject is for this matter")         \
	X(ENOTEMPTY, "GALLERY_NOT_EMPTY", FAILED_PRECONDITION,                                     \
	  "the gallery still holds subjects; delete them first")                                   \
	X(EPRUNED, "CHANGES_PRUNED", OUT_OF_RANGE,                                                 \
	  "the change log does not reach back so far; keep this store aside, and copy the "        \
	  "leader's")                                                                              \
	X(EDIVERGED, "CHANGES_DIVERGED", FAILED_PRECONDITION,                                      \
	  "the two change logs have diverged; keep both stores, and see docs/recovery.md")         \
	X(EWENTBACK, "STORE_WENT_BACK", UNAVAILABLE,                                               \
	  "this store may lack changes that its peer has; ask the peer, and see docs/recovery.md") \
	X(EFOLLOWER, "FOLLOWS_ANOTHER", FAILED_PRECONDITION,                                       \
	  "this daemon is a standby and accepts no changes; ask its leader")                       \
	X(ESUPERSEDED, "SUPERSEDED", UNAVAILABLE,                                                  \
	  "another daemon is the leader now; make this one its standby")                           \
	X(ESTALE, "STANDBY_STALE", UNAVAILABLE,                                                    \
	  "the standby has not kept up with its leader for longer than follow.max_age")            \
	X(EBEHIND, "STANDBY_BEHIND", FAILED_PRECONDITION, "the standby may lack changes")          \
	X(EPEEROLD, "PEER_TOO_OLD", FAILED_PRECONDITION,                                           \
	  "a daemon of the pair or cluster is too old")                                            \
	X(EUNSETTLED, "ROLE_UNSETTLED", UNAVAILABLE,                                               \
	  "this daemon is finding out whether its peer leads; repeat the call")                    \
	X(ELOG, "LOG_UNAVAILABLE", UNAVAILABLE,                                                    \
	  "the shared log cannot be written now; repeat the call with the same request_id")        \
	X(ELOGSTALE, "LOG_STALE", UNAVAILABLE,                                                     \
	  "this node has not kept up with the shared log; ask another one")                        \
	X(EPOSITION, "POSITION_NOT_REACHED", UNAVAILABLE,                                          \
	  "this node does not yet have the change that biomatch-at-least names; repeat the call")  \
	X(ELOGDIVERGED, "LOG_DIVERGED", UNAVAILABLE,                                               \
	  "this node holds what the shared log does not; ask another one and see its log")         \
	X(EREUSED, "REQUEST_ID_REUSED", INVALID_ARGUMENT,                                          \
	  "the request_id was used with another body; use a new one")                              \
	X(ETARGET, "TARGET_UNSUPPORTED", FAILED_PRECONDITION,                                      \
	  "the calibration cannot support the purpose's target rate over so many references")      \
	X(EMEASURING, "GALLERY_MEASURING", UNAVAILABLE,                                            \
	  "the gallery has grown, and the service is measuring it")                                \
	X(EUNPREPARED, "NODE_UNPREPARED", FAILED_PRECONDITION,                                     \
	  "another node could not follow this change")                                             \
	X(EKEYNEWEST, "KEY_NEWEST", FAILED_PRECONDITION,                                           \
	  "the gallery is under the newest key; add one to the key file and reload the daemon")    \
	X(EREENCODING, "REENCODING", FAILED_PRECONDITION,                                          \
	  "the gallery is still moving to another key; try again when that is done")               \
	X(EAPPROVAL, "APPROVAL_MISSING", FAILED_PRECONDITION,                                      \
	  "another endpoint has to approve this export, for this key, first")                      \
	X(EAPPROVALLATE, "APPROVAL_EXPIRED", FAILED_PRECONDITION,                                  \
	  "the approval of this export has expired; have it approved again")                       \
	X(EAPPROVALOWN, "APPROVAL_OWN", FAILED_PRECONDITION,                                       \
	  "the endpoint that approved this export cannot make it; another one has to")             \
	X(EPOLICYFILE, "POLICY_FROM_FILE", FAILED_PRECONDITION,                                    \
	  "the policy is read from a file; change that, or set policy.activation: two_persons")    \
	X(EPOLICYUNKNOWN, "POLICY_UNKNOWN", NOT_FOUND, "no version of the policy has this number") \
	X(EPOLICYOWN, "POLICY_OWN", FAILED_PRECONDITION,                                           \
	  "whoever proposed the version cannot approve it; another person at another endpoint "    \
	  "has to")                                                                                \
	X(EPOLICYOVER, "POLICY_OVERTAKEN", FAILED_PRECONDITION,                                    \
	  "another version was approved meanwhile; propose this one again")                        \
	X(EPOLICYLOCK, "POLICY_LOCKOUT", FAILED_PRECONDITION,                                      \
	  "the version would take from its proposer or approver the right to change it again")     \
	X(EOFFICER, "OFFICER_UNKNOWN", UNAUTHENTICATED,                                            \
	  "an officer has to sign in, or to use a personal certificate")                           \
	X(EOFFICERSTATED, "OFFICER_STATED", PERMISSION_DENIED,                                     \
	  "name and rank come from the certificate or the sign-in; leave them out")                \
	X(ESIGNIN, "SIGN_IN_FAILED", UNAUTHENTICATED, "the sign-in has failed; begin it again")    \
	X(ESIGNINPENDING, "SIGN_IN_PENDING", UNAVAILABLE,                                          \
	  "the officer has not signed in yet; ask again after the interval")                       \
	X(EPROVIDER, "SIGN_IN_PROVIDER", UNAVAILABLE,                                              \
	  "the provider for signing in cannot be used; check officers.oidc")                       \
	X(ECASE, "CASE_UNKNOWN", NOT_FOUND, "no case has this id; it may be erased")               \
	X(ECASECLAIMED, "CASE_CLAIMED", FAILED_PRECONDITION, "another officer has this case")      \
	X(ECASEOPEN, "CASE_NOT_CLAIMED", FAILED_PRECONDITION, "claim the case before deciding it") \
	X(ECASERANK, "CASE_RANK", FAILED_PRECONDITION,                                             \
	  "the case needs an officer of a higher rank")                                            \
	X(ECASELATE, "CASE_EXPIRED", FAILED_PRECONDITION, "the time to decide the case is over")   \
	X(ECASEDECIDED, "CASE_DECIDED", FAILED_PRECONDITION, "the case is decided already")        \
	X(ECASEOFFICER, "CASE_SAME_OFFICER", FAILED_PRECONDITION,                                  \
	  "this officer has given a finding in the case; it needs another officer")                \
	X(ECASECHANGED, "CASE_CHANGED", FAILED_PRECONDITION,                                       \
	  "a further capture or finding has changed the case; claim it again, and look at it")     \
	X(ECASEUNDECIDED, "CASE_NOT_DECIDED", FAILED_PRECONDITION,                                 \
	  "only a decided case can be reviewed")                                                   \
	X(ENOREFERRAL, "REFERRAL_UNKNOWN", NOT_FOUND,                                              \
	  "no finding refers this subject; the referral may have ended")                           \
	X(ENOPACK, "MODEL_NOT_CONFIGURED", FAILED_PRECONDITION,                                    \
	  "this daemon has no second model pack; set face.staged and restart it")                  \
	X(ESTAGED, "MODEL_STAGED", FAILED_PRECONDITION, "a second model is staged; drop it first") \
	X(ENOTSTAGED, "MODEL_NOT_STAGED", FAILED_PRECONDITION, "no second model is staged")        \
	X(ESERVES, "MODEL_SERVES", FAILED_PRECONDITION,                                            \
	  "the second model decides now; roll back first")                                         \
	X(ENOTSERVES, "MODEL_NOT_SERVING", FAILED_PRECONDITION, "the first model decides already") \
	X(ECOVERAGE, "MODEL_INCOMPLETE", FAILED_PRECONDITION,                                      \
	  "fewer references have a template of the second model than was asked for")               \
	X(ELIMIT, "LIMIT_REACHED", FAILED_PRECONDITION,                                            \
	  "a limit on stored items is reached; remove some first")                                 \
                                                                                                   \
	X(EBUSY, "OVERLOADED", RESOURCE_EXHAUSTED, "the service is at capacity; retry later")      \
	X(EDEADLINE, "DEADLINE", DEADLINE_EXCEEDED,                                                \
	  "the deadline passed before the work was done")                                          \
	X(ECANCELLED, "CANCELLED", CANCELLED, "the caller cancelled")                              \
	X(EDRAIN, "SHUTTING_DOWN", UNAVAILABLE, "the service is shutting down; reconnect")         \
	X(EWORKER, "FACE_WORKER_LOST", UNAVAILABLE,                                                \
	  "the process analysing the picture failed on it; retry once")                            \
	X(EWORKERTIME, "FACE_WORKER_TIMEOUT", UNAVAILABLE,                                         \
	  "analysing the picture took too long and was stopped")                                   \
	X(ENOWORKER, "NO_FACE_WORKER", UNAVAILABLE,                                                \
	  "this node cannot analyse pictures now; ask another one, or retry later")                \
	X(ENOSERVICE, "SERVICE_UNKNOWN", NOT_FOUND, "the server has no service of this name")      \
	X(EUNIMPL, "METHOD_UNKNOWN", UNIMPLEMENTED, "the service has no such method")              \
                                                                                                   \
	X(ENOMEM, "OUT_OF_MEMORY", RESOURCE_EXHAUSTED, "out of memory; retry later")               \
	X(EIO, "STORE_IO", UNAVAILABLE, "the store cannot be read or written; see the log")        \
	X(EFULL, "STORE_FULL", RESOURCE_EXHAUSTED,                                                 \
	  "there is no room in the store; free some of its disk or raise store.map_size")          \
	X(EMAPFULL, "STORE_MAP_FULL", RESOURCE_EXHAUSTED,                                          \
	  "the store has reached store.map_size; raise it and reload the daemon")                  \
	X(EREADONLY, "STORE_READ_ONLY", UNAVAILABLE,                                               \
	  "a write to the store failed and it is read-only until the daemon is restarted")         \
	X(ECORRUPT, "STORE_CORRUPT", DATA_LOSS,                                                    \
	  "a stored record fails its checksum; biomatchd --fsck names it")                         \
	X(ESTOREVER, "STORE_VERSION", FAILED_PRECONDITION,                                         \
	  "this software does not know the version of the store")                                  \
	X(ESTORENEW, "STORE_NEWER", FAILED_PRECONDITION,                                           \
	  "the store was made by a newer version of the software; install that one")               \
	X(EKEY, "STORE_KEY", FAILED_PRECONDITION,                                                  \
	  "the store was made under another key; configure the right store key")                   \
	X(ETOKEN, "TOKEN_UNAVAILABLE", UNAVAILABLE,                                                \
	  "the token that holds a key does not work now; see token_failed in the log")             \
	X(EAUDIT, "AUDIT_BROKEN", DATA_LOSS,                                                       \
	  "the audit log is broken: an entry was changed or is missing")                           \
	X(EAUDITINDEX, "AUDIT_INDEXING", UNAVAILABLE,                                              \
	  "the audit log is still being indexed; retry later, or use a client that sets `paged`")  \
	X(EAUDITPRUNED, "AUDIT_PRUNED", FAILED_PRECONDITION,                                       \
	  "the next entries of the audit log were pruned; read them from the archive")             \
	X(EAUDITOTHER, "AUDIT_REPLACED", FAILED_PRECONDITION,                                      \
	  "the audit log was restored or replaced, or is another node's; begin with a new cursor") \
	X(EREPLAYDUE, "REPLAY_DUE", FAILED_PRECONDITION,                                           \
	  "erased people may be back; an administrator runs `biomatch audit replay`, or "          \
	  "`biomatch audit replay --close`")                                                       \
	X(ELOCKED, "STORE_LOCKED", FAILED_PRECONDITION, "another daemon has the store open")       \
	X(EBACKUP, "BACKUP_INVALID", DATA_LOSS,                                                    \
	  "the backup is damaged, not whole, or sealed to another key")                            \
	X(EDUMP, "DUMP_INVALID", DATA_LOSS,                                                        \
	  "the dump is damaged, not whole, or of a format that this version does not read")        \
	X(ECONF, "CONFIG_INVALID", INVALID_ARGUMENT, "the configuration is not valid")             \
	X(EPACK, "PACK_INVALID", FAILED_PRECONDITION,                                              \
	  "the model pack is missing or damaged; run the set-up again")                            \
	X(ETLS, "TLS", UNAVAILABLE, "the TLS connection could not be made")                        \
	X(ENET, "NETWORK", UNAVAILABLE, "the service cannot be reached")                           \
	X(ECLOCK, "CLOCK_DOUBTED", FAILED_PRECONDITION,                                            \
	  "the clock is doubted; correct it, or run biomatchd --confirm-clock=YYYY-MM-DD")         \
	X(EINTERNAL, "INTERNAL", INTERNAL, "a fault in the service; see its log")

enum bm_error {
	BM_OK = 0,
#define BM_ERROR_POSITIVE(symbol, reason, grpc, text) BM_POSITIVE_##symbol,
	BM_BEFORE_FIRST = 0,
	BM_ERRORS(BM_ERROR_POSITIVE)
#undef BM_ERROR_POSITIVE
#define BM_ERROR_NEGATIVE(symbol, reason, grpc, text) BM_##symbol = -(int)BM_POSITIVE_##symbol,
		BM_ERRORS(BM_ERROR_NEGATIVE)
#undef BM_ERROR_NEGATIVE
};

/* The stable ErrorInfo reason of a code; "INTERNAL" for a number that is none. */
const char *bm_error_reason(int code);
/* The text of a code: what is wrong and what to do next. */
const char *bm_error_text(int code);
/* The gRPC status of a code; GRPC_OK for 0. */
enum grpc_status bm_error_grpc(int code);
/* The upper-case name of a gRPC status, "UNKNOWN" for a number that is none. */
const char *grpc_status_name(int status);

#endif
