# The options of a purpose. `make generated` writes the table that loads, describes and compares them, and the list in
# config/policy.yaml, from this file.
#
#   words      its name where a purpose is described or compared
#   quiet      true: a description leaves it out at its default
#   kind       how it is read and written: a policy_kind_* of option.h
#   field      in struct policy_purpose (policy.h); the option's name by default
#   range      [least, most] of a count, rate, number or time
#   choices    in the order of the field's enum, or for false and true; the first is the default
#   default    of a count, rate, number or time; otherwise `unset` says what it means to leave the option out (none)
#   implied    in place of a default, in words: a value that follows from other options (defaults.c)
#   constants  names in C for its `most` and its `default`
#   for        operations, or traits of them (operations.yaml): a purpose without one cannot have it. All by default
#   required   the same: a purpose with one must have it
#   share_of   what a rate counts, for "one stranger in 20"
#   doubt      when a review asks whether a value is meant (doubts.c). Every rate, number and time must say so:
#                above N    a rate above N, or ten times the former one
#                months     a tenth of the former time. The loader refuses such a time in `m`, which may mean months
#                below T    the same, and any time below T
#                replaced   a name goes, and another one comes
#                gallery    the same, and a gallery that does not exist
#                never
#              An option with parts has a mapping, as in {keep: months}
#   grave      true: a review lists its change before others. A doubt implies this
#   evaluate   required: how it reaches the private daemon of `biomatch evaluate`, which judges one capture at a time:
#                copied     as the purpose has it. An evaluation would otherwise differ from the gate
#                written    src/cli/evaluate/rules.c chooses the value, or copies it only for some calls
#                left_out   it does not change how one capture compares with one reference, or evaluate applies it itself

name:
  kind: name
  required: all
  evaluate: written
  text: "What callers write into `purpose`: letters, digits, '-', '_', '.'."
legal_basis:
  words: legal basis
  kind: text
  required: all
  evaluate: written
  text: The law or rule behind it, as text.
classes:
  words: endpoint classes
  kind: names
  required: all
  doubt: replaced
  evaluate: written
  text: Endpoint classes that may use it; ["*"] for every class.
suppliers:
  words: suppliers
  kind: names
  unset: all
  grave: true
  evaluate: left_out
  text: Only endpoints of these suppliers, as the estate names them.
operations:
  words: operations
  kind: operations
  required: all
  grave: true
  evaluate: written
  text: A list of the following.
galleries:
  words: galleries
  kind: names
  for: gallery
  required: gallery
  doubt: gallery
  evaluate: written
  text: Galleries that it may use; ["*"] for all.
pictures:
  words: pictures
  kind: choice
  choices: [unattended, attended, files]
  for: [captures, nearest]
  required: [captures, nearest]
  grave: true
  evaluate: written
  text: >-
    Where the faces come from; the guards follow from that. unattended: a camera that nobody watches, as at gates, doors
    and kiosks. Captures must be live and fresh, attempts and searches are limited, and with compare or verify_document,
    Enrol stores only a face that has matched. attended: a camera at a counter. Captures must be fresh. files: stored
    photographs, as in imports, investigations and gateways. Any print or copy passes. See docs/policy.md.
identify_for:
  words: Identify is for
  kind: choice
  choices: [admission, duplicates]
  for: identify
  required: identify
  grave: true
  evaluate: written
  text: >-
    admission: a person who is found goes on, so the search has a floor (search_fmr), and names nobody whom the gates
    refer. duplicates: a hit calls an officer, and an applicant who is not found goes on. That also suits watch lists
    and investigations, but never a gate. See docs/decisions.md#the-next-step.
target_fmr:
  words: FMR
  kind: rate
  range: [1e-12, 0.1]
  for: [compares, identify, identify_stored, walk]
  required: compares
  share_of: stranger
  doubt: above 0.002
  evaluate: written
  text: >-
    The share of strangers that may be accepted, per comparison. Identify and Walk keep it for each subject beside
    target_fpir, so that a short list is no weaker than a verification.
search_fmr:
  words: FMR of searches
  quiet: true
  kind: rate
  range: [1e-12, 0.1]
  for: [identify, walk]
  share_of: stranger
  doubt: above 0.002
  implied: 0.000002 with walk or identify_for admission
  evaluate: left_out
  text: >-
    The share of strangers that Walk, and Identify for admission, may take for any one subject, however few people are
    searched. Frames and references share it, as far as the calibration reaches. Only a lane in front of a large gallery
    needs a higher one. See docs/doors.md#a-small-office.
refer_fmr:
  words: FMR for REFER
  kind: rate
  range: [1e-12, 0.1]
  for: compares
  share_of: stranger
  doubt: above 0.02
  evaluate: copied
  text: >-
    A larger share than target_fmr, and no larger than the largest rate of the calibration. Scores between the two are
    REFER (UNCERTAIN), for lanes with an officer.
target_fpir:
  words: FPIR
  kind: rate
  range: [1e-12, 0.5]
  for: [searches, verify]
  required: identifies
  share_of: stranger
  doubt: above 0.1
  evaluate: written
  text: >-
    The share of strangers for whom a search may return anyone. enrol needs it if callers ask for the duplicate check,
    verify with better_fit.
gallery_size:
  words: gallery size
  kind: count
  range: [1, 1000000000000]
  for: [searches, verify]
  evaluate: written
  text: >-
    The number of references to which the searched galleries may grow. It sets no threshold: each search of n references
    uses the false match rate f with 1 - (1 - f)^n = target_fpir, and is refused (TARGET_UNSUPPORTED) if the calibration
    does not support that. With this option, the size is checked when the file is read, and an alert begins at 80 % of
    it. Another begins at 80 % of what the calibration supports, also without this option. Needs target_fpir.
calibration:
  words: calibration
  kind: choice
  choices: [pack, gallery, extrapolated]
  for: [compares, searches]
  grave: true
  evaluate: written
  text: >-
    What turns the targets into thresholds. pack: the model pack's calibration, and for a search beyond it what the
    daemon has measured on the gallery. gallery: the service's own people. Comparisons become as much stricter as the
    strangers of the gallery need (docs/accuracy.md), and searches go by the measurement as soon as there is one.
    extrapolated: the same, and a target_fpir down to a hundredth of what was measured is extrapolated. See
    docs/operate.md#search-a-large-gallery.
neighbours:
  words: correction by neighbours
  quiet: true
  kind: choice
  choices: [on, off]
  field: without_neighbours
  for: [compares, searches]
  grave: true
  evaluate: written
  text: >-
    on: each score is corrected by the faces' neighbours in a sample of the gallery, so that the targets hold on your
    own people. A purpose without galleries keeps a sample of the references that it has compared, in memory. Until
    the sample has 300 people, a stricter rule applies to whatever admits somebody: see
    docs/decisions.md#small-galleries. Only a measurement of the pack itself needs off.
max_candidates:
  words: most candidates
  kind: count
  range: [1, 256]
  constants: {most: POLICY_MAX_CANDIDATES}
  for: [searches, verify]
  implied: 10
  evaluate: written
  text: The longest list of candidates. Needs target_fpir.
max_frames:
  words: most frames
  kind: count
  range: [1, 5]
  default: 1
  constants: {most: POLICY_MAX_FRAMES}
  for: [compares, searches, stores, nearest]
  evaluate: copied
  text: >-
    Frames that one probe may have. The target rates hold for all frames of a probe together. Compare counts the frames
    of one side times those of the other. The calibration must support that, too; see docs/decisions.md#frames. For
    walk: the searches that one passage may have, however many frames show it. With 1, a passage gets a second search if
    the calibration supports both.
frames:
  words: frames read
  quiet: true
  kind: choice
  choices: [all, until_clear]
  field: stops_early
  for: verify
  evaluate: written
  text: >-
    all: every frame is read. until_clear: Verify stops at the first frame that is clearly live and clearly matches.
    With one_face, it still reads all. See docs/decisions.md#frames.
max_references:
  words: most references
  kind: count
  range: [1, 16]
  default: 4
  constants: {most: POLICY_MAX_REFERENCES, default: POLICY_DEFAULT_REFERENCES}
  for: verify
  evaluate: written
  text: >-
    References of the subject that are compared with, the newest by capture. Each is a further chance for a stranger, so
    the target rate holds for all of them together, as for frames. The calibration must support that.
references:
  words: references compared
  kind: choice
  choices: [best, fused]
  field: fuse_references
  for: verify
  evaluate: left_out
  text: "best: the most similar of them decides. fused: their mean does. See docs/decisions.md#references."
reference_types:
  words: reference types
  kind: types
  unset: all
  for: verify
  doubt: replaced
  evaluate: written
  text: Encounter types that are compared with, as in [arrival].
min_age:
  words: least age
  quiet: true
  kind: count
  range: [1, 150]
  constants: {most: POLICY_MAX_AGE}
  for: compares
  grave: true
  evaluate: written
  text: >-
    In years. If the endpoint states a lower age, the answer is REFER (UNDER_AGE). See docs/decisions.md#age.
max_reference_age:
  words: oldest reference
  quiet: true
  kind: reference_ages
  for: compares
  doubt: never
  grave: true
  evaluate: copied
  text: >-
    {0: 730d, 11: 5y, 18: 10y}: how old a reference may be, by the person's age at its capture. If the endpoint states no
    age, the longest limit applies. Older references are not compared; with none left, the answer is REFER (REFERENCE_TOO_OLD) with renew. See
    docs/decisions.md#age.
attempts:
  words: attempts
  kind: attempts
  unset: no limit
  implied: 5 in 10 minutes if the pictures are unattended, and otherwise no limit
  for: [compares, identify]
  doubt: never
  grave: true
  evaluate: left_out
  text: >-
    {limit: 1 to 1000, window: 1s to 7d, operations: [verify]}: how often one endpoint may ask about one subject or
    reference without a match within the window. Further calls are referred (ATTEMPTS_EXCEEDED). operations lists what
    is limited; without it, all are. All endpoints count together, and the last attempt raises a suspicion for
    refer_for. With at: each_endpoint, each counts for itself, and the last attempt raises none. An office's doors need
    that, or anybody could get a colleague stopped. See docs/decisions.md#attempts.
searches:
  words: searches for one face
  quiet: true
  kind: searches
  unset: no limit
  implied: 10 in 10 minutes if the pictures are unattended, and otherwise no limit
  for: [identify, walk]
  doubt: never
  grave: true
  evaluate: left_out
  text: >-
    {limit: 1 to 1000, window: 1s to 7d}: how often one endpoint may search for one face without a match within the
    window, in all its calls and streams. Further searches are referred (ATTEMPTS_EXCEEDED). See
    docs/decisions.md#searches-for-one-face.
record_refused:
  words: records who was refused
  quiet: true
  kind: flag
  field: records_refused
  for: [identify, walk]
  evaluate: left_out
  text: >-
    true: a face that is referred before its search, as for liveness, is searched all the same. The refusal is then in
    that subject's history. The endpoint is not told who it was. See docs/decisions.md#who-was-refused.
retention:
  words: retention
  kind: time
  range: [1s, 36525d]
  field: retention_ms
  unset: for ever
  for: stores
  doubt: below 1d
  evaluate: left_out
  text: >-
    An encounter expires this long after its capture, as in 730d or 5y (of 365 days), and the daemon erases it. A caller may ask for less. See
    docs/data.md#set-a-retention-period.
supersede:
  words: replaces former encounters
  kind: flag
  for: stores
  grave: true
  evaluate: left_out
  text: >-
    true: a subject keeps only the newest capture of each encounter_type, and one that comes late is not stored
    (NEWER_CAPTURE). Otherwise all stay, and max_references and reference_types select those that count. See
    docs/data.md#set-a-retention-period.
duplicate_check:
  words: duplicate check
  quiet: true
  kind: choice
  choices: [on_request, new_subjects, always]
  implied: new_subjects with identify_for duplicates, unless the pictures are files; otherwise on_request
  for: stores
  grave: true
  evaluate: left_out
  text: >-
    When a write searches the gallery, and stores nothing if it finds another subject. on_request: if the caller sets
    refuse_duplicates. new_subjects: also if the subject has no reference in use. always: for every encounter. Needs
    target_fpir. The gallery's rule applies if it is stricter.
faces_differ:
  words: another person's face
  quiet: true
  kind: choice
  choices: [refer, store]
  field: stores_other_face
  for: stores
  grave: true
  evaluate: written
  text: >-
    What happens to a further face of a subject that Verify would not match. refer: it is stored only by an officer's
    verdict (FACES_DIFFER). store: it is stored, and the answer says if it is clearly another. Only the import of an old
    register needs store, so it needs pictures: files. See docs/decisions.md#one-subject-one-person.
keep_image:
  words: stores pictures
  kind: keep
  for: stores
  evaluate: left_out
  text: >-
    true: the picture is stored as sent, up to 2 MiB. portrait: only the head is, in about 25 KB. Either is encrypted,
    and erased with its encounter; templates are refused. The operation image returns it. See
    docs/decisions.md#stored-portraits.
search:
  words: search
  kind: choice
  choices: [certified, fast]
  field: fast_search
  for: [searches, verify]
  evaluate: left_out
  text: >-
    certified: never misses a reference that reaches the threshold. fast: has a chance below 1e-8 to miss one, and is
    faster only while a gallery has no short codes. See src/match/PROOFS.md.
raw_scores:
  words: exact scores
  kind: flag
  for: [compares, searches, history, cases, nearest]
  grave: true
  evaluate: written
  text: >-
    true: exact scores are returned, not only the decision and a coarse band. Keep it false for endpoints: with exact
    scores a caller can approach an enrolled face step by step.
pad:
  words: attack detection
  kind: choice
  choices: [off, refer, reject, record]
  implied: refer if the pictures are unattended, and otherwise off
  for: captures
  grave: true
  evaluate: written
  text: >-
    What happens if a capture, or a picture to be enrolled, does not look live. refer answers REFER, reject fails the
    call (PRESENTATION_ATTACK); both refuse templates, which carry no liveness. record changes no decision: the result
    is only in the answer, the audit log and the metrics, as while cameras are commissioned. A capture that its camera calls an attack passes in no mode. A
    pack without a liveness model refuses such a purpose. Good prints, good screens and masks can pass a colour camera,
    also after commissioning, so a gate needs an officer in sight or a certified camera (judges_liveness). See
    docs/policy.md#stop-prints-and-screens.
pad_bpcer:
  words: honest captures referred as attacks
  quiet: true
  kind: number
  range: [0.001, 0.2]
  implied: 0.01, unless pad is off or the purpose has pad_threshold
  for: captures
  share_of: capture
  doubt: above 0.05
  evaluate: written
  text: >-
    The share of honest captures that may count as attacks. It guides the threshold that `biomatch liveness` proposes
    for each endpoint (docs/border.md#commission-the-cameras). Until that is accepted, the pack's default applies. Good prints, good
    screens and masks can pass either. A purpose cannot have both this and pad_threshold.
pad_threshold:
  words: least liveness
  kind: number
  range: [0.001, 0.999]
  for: captures
  doubt: never
  grave: true
  evaluate: written
  text: "The minimum that counts as live: 0 looks presented, 1 looks live."
pad_thresholds:
  words: least liveness by endpoint
  quiet: true
  kind: pad_thresholds
  for: captures
  grave: true
  evaluate: left_out
  text: >-
    [{class: kiosk, threshold: 0.3}, {supplier: supplier-c, threshold: 0.7}]: the threshold of some
    endpoints. An entry with both class and supplier comes first, then one with the supplier, then one with the class.
pad_room:
  words: least room for liveness
  quiet: true
  kind: number
  range: [1, 8]
  default: 1.3
  for: captures
  doubt: never
  evaluate: written
  text: >-
    The picture must be this many times as wide and as high as the face's box. Otherwise liveness is not judged, and
    refer and reject answer REFER (LIVENESS_NOT_JUDGED) with the hint to step back. 1 judges every face.
capture_lifetime:
  words: captures usable for
  quiet: true
  kind: time
  range: [1s, 1h]
  implied: 5m if the pictures are unattended, and 30m if they are attended
  field: capture_lifetime_ms
  for: captures
  doubt: never
  evaluate: written
  text: >-
    How long an endpoint may use one capture, as for Analyse and then Compare. After that, it is answered REFER
    (CAPTURE_NOT_FRESH), like a copy of the reference and a picture that another endpoint has sent. Not for files. See
    docs/decisions.md#fresh-captures.
retry_within:
  words: matches repeated within
  quiet: true
  kind: time
  range: [1s, 10m]
  default: 15s
  field: retry_within_ms
  for: captures
  doubt: never
  evaluate: written
  text: "How long after a match the endpoint may repeat the call, three times at most. A
    repeated call also gets its case for this long after the verdict. Not for files."
min_quality:
  words: least quality
  kind: quality
  for: captures
  evaluate: copied
  text: >-
    Minima for a capture, or a picture to be enrolled, by the components of Analyse, 1 to 100, as in {sharpness: 30,
    pose_yaw: 60}; docs/decisions.md#quality says what the numbers mean. A picture below a minimum is poor
    (LOW_QUALITY), and the reply has the components, worst first. Templates are refused, since they carry no quality.
    Without minima, Verify does none of that work.
poor_pictures:
  words: poor pictures
  quiet: true
  kind: choice
  choices: [refer, compare]
  field: compares_poor
  for: [compares, identify, stores, analyse, nearest]
  evaluate: copied
  text: >-
    What happens to a picture below min_quality or the pack's limit of recognisability. refer: it is answered REFER.
    compare: it has to reach a higher score, and is referred only if it does not. Enrol stores it, and advises to renew
    it. See docs/decisions.md#poor-pictures.
one_face:
  words: one face alone
  kind: flag
  for: captures
  evaluate: copied
  text: >-
    true: a capture with another usable face, however small, is answered REFER (SEVERAL_FACES), for lanes that nobody
    watches. Otherwise the main face is used, and only another one of comparable weight refuses. Passport portraits
    are always this strict. Walk follows every face. See docs/decisions.md#which-face-is-used.
cases:
  words: cases
  kind: cases
  for: [compares, stores]
  doubt: {keep: months, refer_for: months}
  evaluate: left_out
  text: >-
    {open: [refer, uncertain, duplicate, faces_differ, dead_end], keep: 30d, within: 10m, min_rank: 1 to 99, keep_image: true or
    portrait, refer_for: 7d, second_officer: [duplicate]}:
    the decisions for which a case is opened, so that an officer makes them later or elsewhere. dead_end is an
    enrolment or a comparison that another capture cannot help, as with a child's old passport. Compare and
    VerifyDocument open cases only with morphs. After an adverse finding in a case of Verify, the subject is referred at
    every gate for refer_for. A clear attack or used-up attempts do the same until an officer decides. If the pictures
    are unattended, refer_for is 7 days, unless attempts are counted at each_endpoint. second_officer lists the kinds on
    which two officers must agree. It is [duplicate], unless the officers' purpose has office_of_one; [] means none. See docs/officers.md#set-up-cases.
proxied:
  words: verdicts outlast other travellers
  quiet: true
  kind: flag
  for: [verify, identify, walk]
  grave: true
  evaluate: left_out
  text: >-
    true: several gates call under one certificate, as behind a proxy that terminates TLS. A call of this purpose then
    cancels no other traveller's verdict, so each gate itself must check that its traveller is still inside.
morphs:
  words: searches for morphs in
  quiet: true
  kind: morphs
  for: [compare, verify_document]
  doubt: {gallery: gallery, bpcer: above 0.05}
  evaluate: left_out
  text: >-
    {gallery: residents, bpcer: 0.01, gallery_size: 5000}: this gallery is searched for a second person in a photograph
    that an applicant brings, also one for Enrol with a capture. A hit is REFER (UNCERTAIN) and opens a case
    (MORPH_SUSPECTED). bpcer is the share of honest applicants who are referred; it is checked for gallery_size
    references, if that is stated. Needs refer_fmr, and cases that open for uncertain. See docs/decisions.md#morphs.
portrait:
  words: passport portraits alone
  kind: flag
  for: [compare, stores, analyse]
  evaluate: written
  text: >-
    true: a photograph that an applicant brings must meet the rules for passport portraits (NOT_A_PORTRAIT). So must
    every picture that is enrolled, and a picture for Analyse, which can also cut the portrait out of a camera's frame.
    See docs/decisions.md#portraits.
count_groups:
  words: counts groups of people
  kind: flag
  for: verify
  evaluate: left_out
  text: >-
    true: verifications are also counted by the age group, sex and issuing state that callers state, for the error rates
    of each month. Nothing of it is stored with a person. See docs/accuracy.md#monthly-report.
expected_only:
  words: only expected travellers
  quiet: true
  kind: flag
  for: [identify, walk]
  grave: true
  evaluate: left_out
  text: >-
    true: a search has to name subjects or a list of expected travellers, and never covers a whole gallery. gallery_size
    is then the size of such a list. See docs/integrate.md#expected-travellers.
list_retention:
  words: lists kept at most
  quiet: true
  kind: time
  range: [1s, 366d]
  default: 7d
  field: list_retention_ms
  for: expect
  doubt: months
  evaluate: left_out
  text: >-
    How far ahead the end of a list may be. A list belongs to its writer's supplier, or else to its writer. Only a
    purpose with the operation read learns who on it is not enrolled.
decide_within:
  words: passages decided within
  quiet: true
  kind: time
  range: [1s, 10m]
  default: 3s
  field: decide_within_ms
  for: walk
  doubt: never
  evaluate: left_out
  text: >-
    A passage that is not certain this long after its first frame is decided by what was seen. If it begins with
    unusable faces, the time starts again at the first usable one. See docs/integrate.md#walk-through.
officers:
  words: officers are
  quiet: true
  kind: choice
  choices: [stated, authenticated]
  field: authenticates_officers
  implied: authenticated with the operation cases, and otherwise stated
  for: [desk, captures, identifies, read, list, template, nearest]
  grave: true
  evaluate: left_out
  text: >-
    authenticated: cases, stored pictures, corrections, erasures, exports, approvals, the release of a hold and changes
    of the policy need a personal certificate or a sign-in,
    and typed names are refused. If the purpose has no operation for such desk work, as in an investigation, every
    call needs a personal certificate. stated: the caller names the officer, as a gateway does, or a casework system
    with a sign-in of its own. See docs/operate.md#add-officers.
senior_rank:
  words: seniors from rank
  quiet: true
  kind: count
  range: [1, 99]
  for: cases
  evaluate: left_out
  text: >-
    The least rank that takes over a case, settles a disagreement, reviews a decision or lifts a referral. Without it,
    that takes a higher rank than that of the officers concerned. See docs/decisions.md#seniors.
own_reviews:
  words: officers correct their own findings
  quiet: true
  kind: flag
  for: cases
  evaluate: left_out
  text: >-
    Lets an officer withdraw or change a finding that they gave alone. The finding `attack` and a verdict of several
    officers still need a senior. See docs/officers.md#correct-a-finding.
office_of_one:
  words: one officer decides everything
  quiet: true
  kind: flag
  for: cases
  grave: true
  evaluate: left_out
  text: >-
    Declares that one person does all casework. Under this purpose no case needs a second officer, and every officer
    counts as a senior, also for their own findings. See docs/decisions.md#seniors.
pictures_on_file:
  words: shows pictures on file with cases
  quiet: true
  kind: flag
  for: cases
  evaluate: left_out
  text: >-
    true: officers see the stored pictures of the people whom a case names. The operation image gives those of everybody.
better_fit:
  words: searches after a narrow match
  quiet: true
  kind: flag
  for: [verify, identify, walk]
  evaluate: left_out
  text: >-
    true: after a narrow match of a claim or among a list, the gallery is searched. A subject who fits clearly better
    makes it REFER (OTHER_FITS_BETTER). Needs target_fpir and, with verify, cases that open for refer. See
    docs/decisions.md#a-better-fit.
renewals:
  words: lists references to renew
  quiet: true
  kind: flag
  for: verify
  evaluate: left_out
  text: >-
    true: subjects whose answer has renew are put on the list of `biomatch renewals`. So are those whose face did
    not match, but whom an officer found to be the same person. See
    docs/decisions.md#worn-references.
compare_cameras:
  words: compares cameras
  quiet: true
  kind: flag
  for: [compares, identify, enrol, walk]
  evaluate: copied
  text: >-
    true: the quality of each capture is judged, and each endpoint is compared with the others of its class. See
    docs/operate.md#find-a-bad-camera.
languages:
  words: languages of hints
  quiet: true
  kind: languages
  unset: en, zh-Hant, zh-Hans
  for: captures
  evaluate: left_out
  text: >-
    The languages of hints, in the order in which they are shown: any of en, zh-Hant, zh-Hans, ja, ko, pt, es, fr and de.
    See docs/decisions.md#hints.
rehearsal:
  words: rehearsal
  quiet: true
  kind: flag
  for: [compares, identify, enrol, analyse, walk]
  grave: true
  evaluate: left_out
  text: >-
    true: callers choose the answer, and nothing is looked at, stored or counted. Give it a class of its own: a gate
    would open for anyone. See docs/decisions.md#rehearsal.
priority:
  words: priority
  kind: choice
  choices: [lane, kiosk, bulk]
  implied: >-
    the first of these that applies: bulk for a rehearsal; lane with identify; bulk with admin; lane with verify,
    compare, verify_document, walk or share; kiosk with enrol, analyse, extract or expect; bulk
  evaluate: written
  text: >-
    Who is served first. bulk never gets the last thread of a pool, and its writes pause for the decisions of lanes and
    kiosks. The operations list, audit, report, duplicates, calibrate and backup are always bulk.
