# What an endpoint may be allowed to do. `make generated` writes enum policy_operation, the names and the list in
# config/policy.yaml from this file.
#
# `traits` say which options of a purpose apply (`for` and `required` in purpose.yaml):
#   gallery     it names a gallery                  captures    it takes a picture
#   compares    it decides one to one               stores      it writes references
#   searches    it may search a gallery             identifies  it always does
#   desk        some of its RPCs need an officer. Adding this trait changes what `officers` means in existing policies
#
# `replay` says what `biomatch audit replay` does with an audit entry that a restore has lost. It must name every RPC of
# the protos, and in lower case every entry that the daemon writes by itself:
#   nothing      it writes nothing that is missed, or its writes have entries of their own
#   repeated     the replay repeats it; it needs a row in src/cli/audit/audit_replay_kinds.c
#   protections  all its writes leave entries `protection`, which are repeated (src/service/core/protections.h)
#   case         a decision, which is listed if it has opened or joined a case
#   listed       the replay lists it with this advice
#
# `one_node` names the RPCs that are about the daemon which answers, and says why. Every other RPC must give the same answer
# at each node of a cluster as on a single daemon. tests/e2e/replication/one_answer_test.py fails for an RPC that it does not know.

verify:
  traits: [gallery, captures, compares]
  text: is this the subject it claims to be? (1:1)
  replay:
    case: [Verify]
    nothing: [AwaitCase]
    listed:
      renewal: the next weak match notes the renewal again
      camera: the daemon compares the cameras again
compare:
  traits: [captures, compares]
  text: do two pictures show the same person? (nobody is enrolled)
  replay:
    case: [Compare]
identify:
  traits: [gallery, captures, searches, identifies]
  text: who is this? (1:N)
  replay:
    case: [Identify]
enrol:
  traits: [gallery, captures, searches, stores]
  text: store a face
  replay:
    listed:
      Enrol BulkEnrol: have the register send these enrolments again
    nothing: [FindErasures, PlanImport, ExamineFile, CompareFiles]
read:
  traits: [gallery]
  text: which encounters does a subject have? With enrol, also when and how it was erased
  replay:
    nothing: [GetSubject]
delete:
  traits: [gallery, desk]
  text: delete encounters and subjects
  replay:
    repeated: [DeleteSubject, DeleteEncounter, retention, erasure]
analyse:
  traits: [captures]
  text: what is in this picture?
  replay:
    nothing: [Analyse]
extract:
  traits: [captures]
  text: make a sealed template
  replay:
    nothing: [Extract]
admin:
  traits: [gallery, desk]
  text: create, list, show and delete galleries; prune the audit log; includes export and promote
  one_node:
    Reload: it reads the files of its machine
    PreviewReload: it reads the files of its machine
    ExtendOutage: a node that is cut off reaches no other
    ListRestores: a replay mends the store that was restored
  replay:
    nothing: [GetGallery, ListGalleries, GetModels, PruneAudit, RetireNode, Reload, RunRetention, ListRestores,
              FindPseudonyms, RepeatErasures, ExtendOutage, ListDoubtfulPasses, PreviewReload, restore, load]
    repeated: [DeleteGallery, protection]
    protections: [EndSignIn]
    listed:
      CreateGallery: create the gallery again
      SetIdRule: set the rule for ids again
      RotateGallery: rotate the gallery again
      StageModel CutOverModel RollBackModel DropModel: repeat this step of the change of models
      mend: check the store with --fsck
audit:
  text: sign and export the audit log; suspend its pruning
  one_node:
    CreateAuditCheckpoint ExportAudit: each node signs a chain of its own, and the request may name any node
    FollowAudit: the feed must go on while PostgreSQL is away
  replay:
    nothing: [CreateAuditCheckpoint, ExportAudit, FollowAudit, QueryAudit, checkpoint, denials, failures,
              withdrawn, damaged, retirement]
    protections: [SuspendPruning, ResumePruning]
follow:
  text: the change log, for a standby (docs/machines.md)
  one_node:
    StreamChanges ExchangeAsStandby: a standby follows one daemon
  replay:
    nothing: [StreamChanges, ExchangeAsStandby, GetRevocations, OfferRevocations, OfferSuspicions,
              FetchCertificate, OfferCertificates]
verify_document:
  traits: [captures, compares]
  text: is this the person of this passport chip, and is its signature valid?
  replay:
    case: [VerifyDocument]
hold:
  traits: [gallery, desk]
  text: legal holds, which keep a subject from being erased
  replay:
    nothing: [ListLegalHolds]
    repeated: [PlaceLegalHold, ReleaseLegalHold, hold, release]
image:
  traits: [gallery, desk]
  text: the stored picture of an encounter
  replay:
    nothing: [GetImage]
update:
  traits: [gallery, captures, searches, stores, desk]
  text: change an encounter, its state and its galleries; move it, merge subjects
  replay:
    repeated: [UpdateEncounterStatus, deactivation]
    listed:
      UpdateEncounter UpdateEncounterGalleries MoveEncounter MergeSubjects: have the register send these changes again
list:
  traits: [gallery]
  text: who is in a gallery? No decision needs it, and an endpoint that may list can copy the register
  replay:
    nothing: [ListSubjects, CheckSubjects, ListRenewals]
identify_stored:
  traits: [gallery, searches, identifies]
  text: who else looks like this subject? A search without anyone before the camera
  replay:
    case: [IdentifySubject, IdentifyEncounter]
template:
  traits: [gallery]
  text: the stored template of an encounter, sealed for this service
  replay:
    nothing: [ReadTemplate]
duplicates:
  traits: [gallery, searches, identifies]
  text: who is in a gallery under two names? Compares everyone with everyone, and opens cases about such pairs
  replay:
    nothing: [FindDuplicates, RankDuplicates]
    listed:
      OpenDuplicateCase: run biomatch duplicates --open-cases again
      near_miss: the daemon opens the case again, or else run biomatch duplicates --open-cases
backup:
  text: the whole store, sealed to a key that the caller names
  one_node:
    Backup: it is the daemon's own store
  replay:
    nothing: [Backup]
read_policy:
  text: this policy and its history
  replay:
    nothing: [GetPolicy, ListPolicies, policy]
propose_policy:
  traits: [desk]
  text: a new version of it, where two persons decide
  replay:
    listed:
      ProposePolicy: propose the policy again
approve_policy:
  traits: [desk]
  text: what another person has proposed
  replay:
    listed:
      ApprovePolicy: an older policy may be in force; have the newer one approved again
cases:
  traits: [gallery, desk]
  text: "what officers decide in place of the service: list, claim, decide"
  replay:
    nothing: [ListCases, GetCase, GetCasePicture, ListReferrals, ListRights, BeginSignIn, FinishSignIn, GetOfficer]
    protections: [LiftReferral, UndoCamera, lifting, SetLookAlikes, SignOut]
    listed:
      DecideCase ReviewCase: the cases lack these findings; tell the officers
      NextCase ClaimCase RenewClaim ReleaseCase closing: these cases may be in the queue again
share:
  traits: [gallery]
  text: "search for another daemon (docs/machines.md). For daemons alone: it answers with every score"
  one_node:
    Greet SearchRows ExchangeAsNode: one node asks another
  replay:
    nothing: [Greet, SearchRows, ExchangeAsNode]
calibrate:
  traits: [gallery, desk]
  text: measure how strictly a gallery has to be searched (docs/operate.md) or liveness judged, and keep that
  replay:
    nothing: [MeasureGallery, MeasureLiveness, liveness]
    protections: [AcceptLiveness, WithdrawLiveness]
    listed:
      KeepCalibration: calibrate the gallery again
      calibration: the daemon measures the gallery again
report:
  text: the error rates of each month (docs/accuracy.md#monthly-report)
  replay:
    nothing: [GetErrorRates]
expect:
  traits: [gallery]
  text: write and show lists of expected travellers (docs/decisions.md#lanes)
  replay:
    nothing: [ListExpected]
    listed:
      Expect: send these lists again
walk:
  traits: [gallery, captures, searches, identifies]
  text: who walks through this lane? Frames of several cameras, one answer for each person
  replay:
    case: [Walk]
    nothing: [biomatch.v1.LaneService/WalkFrame]
export:
  traits: [gallery, desk]
  text: approve the export of one subject's data, or make one that another person has approved (docs/data.md)
  replay:
    nothing: [ExportSubject]
    listed:
      ApproveSubjectExport: approve the export again if it is still to be made
history:
  traits: [gallery, desk]
  text: "why was this person refused? One subject's decisions, failed calls and verdicts (docs/data.md#see-who-accessed-a-record)"
  replay:
    nothing: [ListHistory]
promote:
  text: make a standby the leader (docs/machines.md)
  one_node:
    PromoteStandby: it changes the role of that daemon
  replay:
    nothing: [PromoteStandby]
archive:
  text: read and prune only those audit entries that are older than keep_audit (docs/data.md#archive-the-audit-log)
  replay:
    nothing: []
nearest:
  traits: [gallery]
  text: list the nearest people without a threshold, for another matcher (config/packs/README.md)
  replay:
    nothing: []
