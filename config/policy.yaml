# Policy of biomatchd: which endpoint may do what, under which purpose, how strictly.
#
# Whatever no purpose allows is denied. The URI in an endpoint's client certificate is its name,
#
#     biomatch://<deployment>/<site>/<endpoint-class>/<number>
#
# and every call has a purpose. A call is allowed if the purpose lists the endpoint's class, the operation and the
# gallery. A call that names no purpose gets the only one that allows it. For a small start, see doors.yaml.
#
# THIS EXAMPLE HAS `pictures: files`, so that you can try it with stored photographs. A screen or a copied file passes its
# gates. For real gates, begin with hongkong.yaml or doors.yaml.
#
# The file is read again on SIGHUP. If it is not valid, all of it is refused and the former one stays in force.
# With policy.activation: two_persons it is only the first version; see docs/operate.md#require-two-persons.
#
# The options of a purpose:
#
#   name             What callers write into `purpose`: letters, digits, '-', '_', '.'. Required.
#   legal_basis      The law or rule behind it, as text. Required.
#   classes          Endpoint classes that may use it; ["*"] for every class. Required.
#   suppliers        Only endpoints of these suppliers, as the estate names them. Default: all.
#   operations       A list of the following. Required.
#                    verify           is this the subject it claims to be? (1:1)
#                    compare          do two pictures show the same person? (nobody is enrolled)
#                    identify         who is this? (1:N)
#                    enrol            store a face
#                    read             which encounters does a subject have? With enrol, also when and how it was erased
#                    delete           delete encounters and subjects
#                    analyse          what is in this picture?
#                    extract          make a sealed template
#                    admin            create, list, show and delete galleries; prune the audit log; includes export and
#                                     promote
#                    audit            sign and export the audit log; suspend its pruning
#                    follow           the change log, for a standby (docs/machines.md)
#                    verify_document  is this the person of this passport chip, and is its signature valid?
#                    hold             legal holds, which keep a subject from being erased
#                    image            the stored picture of an encounter
#                    update           change an encounter, its state and its galleries; move it, merge subjects
#                    list             who is in a gallery? No decision needs it, and an endpoint that may list can copy
#                                     the register
#                    identify_stored  who else looks like this subject? A search without anyone before the camera
#                    template         the stored template of an encounter, sealed for this service
#                    duplicates       who is in a gallery under two names? Compares everyone with everyone, and opens
#                                     cases about such pairs
#                    backup           the whole store, sealed to a key that the caller names
#                    read_policy      this policy and its history
#                    propose_policy   a new version of it, where two persons decide
#                    approve_policy   what another person has proposed
#                    cases            what officers decide in place of the service: list, claim, decide
#                    share            search for another daemon (docs/machines.md). For daemons alone: it answers with
#                                     every score
#                    calibrate        measure how strictly a gallery has to be searched (docs/operate.md) or liveness
#                                     judged, and keep that
#                    report           the error rates of each month (docs/accuracy.md#monthly-report)
#                    expect           write and show lists of expected travellers (docs/decisions.md#lanes)
#                    walk             who walks through this lane? Frames of several cameras, one answer for each person
#                    export           approve the export of one subject's data, or make one that another person has
#                                     approved (docs/data.md)
#                    history          why was this person refused? One subject's decisions, failed calls and verdicts
#                                     (docs/data.md#see-who-accessed-a-record)
#                    promote          make a standby the leader (docs/machines.md)
#                    archive          read and prune only those audit entries that are older than keep_audit
#                                     (docs/data.md#archive-the-audit-log)
#                    nearest          list the nearest people without a threshold, for another matcher
#                                     (config/packs/README.md)
#   galleries        Galleries that it may use; ["*"] for all. Required by verify, identify, enrol, read, delete, admin,
#                    hold, image, update, list, identify_stored, template, duplicates, cases, share, calibrate, expect,
#                    walk, export, history and nearest.
#   pictures         Where the faces come from; the guards follow from that. unattended: a camera that nobody watches,
#                    as at gates, doors and kiosks. Captures must be live and fresh, attempts and searches are limited,
#                    and with compare or verify_document, Enrol stores only a face that has matched. attended: a camera
#                    at a counter. Captures must be fresh. files: stored photographs, as in imports, investigations and
#                    gateways. Any print or copy passes. See docs/policy.md. One of unattended, attended, files.
#                    Required by verify, compare, identify, enrol, analyse, extract, verify_document, update, walk and
#                    nearest.
#   identify_for     admission: a person who is found goes on, so the search has a floor (search_fmr), and names nobody
#                    whom the gates refer. duplicates: a hit calls an officer, and an applicant who is not found goes
#                    on. That also suits watch lists and investigations, but never a gate. See
#                    docs/decisions.md#the-next-step. One of admission, duplicates. Required by identify.
#   target_fmr       The share of strangers that may be accepted, per comparison. Identify and Walk keep it for each
#                    subject beside target_fpir, so that a short list is no weaker than a verification. From 1e-12 to
#                    0.1. For verify, compare, identify, verify_document, identify_stored and walk. Required by verify,
#                    compare and verify_document.
#   search_fmr       The share of strangers that Walk, and Identify for admission, may take for any one subject, however
#                    few people are searched. Frames and references share it, as far as the calibration reaches. Only a
#                    lane in front of a large gallery needs a higher one. See docs/doors.md#a-small-office. From 1e-12
#                    to 0.1. Default: 0.000002 with walk or identify_for admission. For identify and walk.
#   refer_fmr        A larger share than target_fmr, and no larger than the largest rate of the calibration. Scores
#                    between the two are REFER (UNCERTAIN), for lanes with an officer. From 1e-12 to 0.1. Default: none.
#                    For verify, compare and verify_document.
#   target_fpir      The share of strangers for whom a search may return anyone. enrol needs it if callers ask for the
#                    duplicate check, verify with better_fit. From 1e-12 to 0.5. For verify, identify, enrol, update,
#                    identify_stored, duplicates and walk. Required by identify, identify_stored, duplicates and walk.
#   gallery_size     The number of references to which the searched galleries may grow. It sets no threshold: each
#                    search of n references uses the false match rate f with 1 - (1 - f)^n = target_fpir, and is refused
#                    (TARGET_UNSUPPORTED) if the calibration does not support that. With this option, the size is
#                    checked when the file is read, and an alert begins at 80 % of it. Another begins at 80 % of what
#                    the calibration supports, also without this option. Needs target_fpir. From 1 to 1000000000000.
#                    Default: none. For verify, identify, enrol, update, identify_stored, duplicates and walk.
#   calibration      What turns the targets into thresholds. pack: the model pack's calibration, and for a search beyond
#                    it what the daemon has measured on the gallery. gallery: the service's own people. Comparisons
#                    become as much stricter as the strangers of the gallery need (docs/accuracy.md), and searches go by
#                    the measurement as soon as there is one. extrapolated: the same, and a target_fpir down to a
#                    hundredth of what was measured is extrapolated. See docs/operate.md#search-a-large-gallery. One of
#                    pack, gallery, extrapolated. Default: pack. For verify, compare, identify, enrol, verify_document,
#                    update, identify_stored, duplicates and walk.
#   neighbours       on: each score is corrected by the faces' neighbours in a sample of the gallery, so that the
#                    targets hold on your own people. A purpose without galleries keeps a sample of the references that
#                    it has compared, in memory. Until the sample has 300 people, a stricter rule applies to whatever
#                    admits somebody: see docs/decisions.md#small-galleries. Only a measurement of the pack itself needs
#                    off. One of on, off. Default: on. For verify, compare, identify, enrol, verify_document, update,
#                    identify_stored, duplicates and walk.
#   max_candidates   The longest list of candidates. Needs target_fpir. From 1 to 256. Default: 10. For verify,
#                    identify, enrol, update, identify_stored, duplicates and walk.
#   max_frames       Frames that one probe may have. The target rates hold for all frames of a probe together. Compare
#                    counts the frames of one side times those of the other. The calibration must support that, too; see
#                    docs/decisions.md#frames. For walk: the searches that one passage may have, however many frames
#                    show it. With 1, a passage gets a second search if the calibration supports both. From 1 to 5.
#                    Default: 1. For verify, compare, identify, enrol, verify_document, update, identify_stored,
#                    duplicates, walk and nearest.
#   frames           all: every frame is read. until_clear: Verify stops at the first frame that is clearly live and
#                    clearly matches. With one_face, it still reads all. See docs/decisions.md#frames. One of all,
#                    until_clear. Default: all. For verify.
#   max_references   References of the subject that are compared with, the newest by capture. Each is a further chance
#                    for a stranger, so the target rate holds for all of them together, as for frames. The calibration
#                    must support that. From 1 to 16. Default: 4. For verify.
#   references       best: the most similar of them decides. fused: their mean does. See docs/decisions.md#references.
#                    One of best, fused. Default: best. For verify.
#   reference_types  Encounter types that are compared with, as in [arrival]. Default: all. For verify.
#   min_age          In years. If the endpoint states a lower age, the answer is REFER (UNDER_AGE). See
#                    docs/decisions.md#age. From 1 to 150. Default: none. For verify, compare and verify_document.
#   max_reference_age  {0: 730d, 11: 5y, 18: 10y}: how old a reference may be, by the person's age at its capture. If
#                    the endpoint states no age, the longest limit applies. Older references are not compared; with none
#                    left, the answer is REFER (REFERENCE_TOO_OLD) with renew. See docs/decisions.md#age. Default: none.
#                    For verify, compare and verify_document.
#   attempts         {limit: 1 to 1000, window: 1s to 7d, operations: [verify]}: how often one endpoint may ask about
#                    one subject or reference without a match within the window. Further calls are referred
#                    (ATTEMPTS_EXCEEDED). operations lists what is limited; without it, all are. All endpoints count
#                    together, and the last attempt raises a suspicion for refer_for. With at: each_endpoint, each
#                    counts for itself, and the last attempt raises none. An office's doors need that, or anybody could
#                    get a colleague stopped. See docs/decisions.md#attempts. Default: 5 in 10 minutes if the pictures
#                    are unattended, and otherwise no limit. For verify, compare, identify and verify_document.
#   searches         {limit: 1 to 1000, window: 1s to 7d}: how often one endpoint may search for one face without a
#                    match within the window, in all its calls and streams. Further searches are referred
#                    (ATTEMPTS_EXCEEDED). See docs/decisions.md#searches-for-one-face. Default: 10 in 10 minutes if the
#                    pictures are unattended, and otherwise no limit. For identify and walk.
#   record_refused   true: a face that is referred before its search, as for liveness, is searched all the same. The
#                    refusal is then in that subject's history. The endpoint is not told who it was. See
#                    docs/decisions.md#who-was-refused. Default: false. For identify and walk.
#   retention        An encounter expires this long after its capture, as in 730d or 5y (of 365 days), and the daemon
#                    erases it. A caller may ask for less. See docs/data.md#set-a-retention-period. From 1s to 36525d.
#                    Default: for ever. For enrol and update.
#   supersede        true: a subject keeps only the newest capture of each encounter_type, and one that comes late is
#                    not stored (NEWER_CAPTURE). Otherwise all stay, and max_references and reference_types select those
#                    that count. See docs/data.md#set-a-retention-period. Default: false. For enrol and update.
#   duplicate_check  When a write searches the gallery, and stores nothing if it finds another subject. on_request: if
#                    the caller sets refuse_duplicates. new_subjects: also if the subject has no reference in use.
#                    always: for every encounter. Needs target_fpir. The gallery's rule applies if it is stricter. One
#                    of on_request, new_subjects, always. Default: new_subjects with identify_for duplicates, unless the
#                    pictures are files; otherwise on_request. For enrol and update.
#   faces_differ     What happens to a further face of a subject that Verify would not match. refer: it is stored only
#                    by an officer's verdict (FACES_DIFFER). store: it is stored, and the answer says if it is clearly
#                    another. Only the import of an old register needs store, so it needs pictures: files. See
#                    docs/decisions.md#one-subject-one-person. One of refer, store. Default: refer. For enrol and
#                    update.
#   keep_image       true: the picture is stored as sent, up to 2 MiB. portrait: only the head is, in about 25 KB.
#                    Either is encrypted, and erased with its encounter; templates are refused. The operation image
#                    returns it. See docs/decisions.md#stored-portraits. Default: false. For enrol and update.
#   search           certified: never misses a reference that reaches the threshold. fast: has a chance below 1e-8 to
#                    miss one, and is faster only while a gallery has no short codes. See src/match/PROOFS.md. One of
#                    certified, fast. Default: certified. For verify, identify, enrol, update, identify_stored,
#                    duplicates and walk.
#   raw_scores       true: exact scores are returned, not only the decision and a coarse band. Keep it false for
#                    endpoints: with exact scores a caller can approach an enrolled face step by step. Default: false.
#                    For verify, compare, identify, enrol, verify_document, update, identify_stored, duplicates, cases,
#                    walk, history and nearest.
#   pad              What happens if a capture, or a picture to be enrolled, does not look live. refer answers REFER,
#                    reject fails the call (PRESENTATION_ATTACK); both refuse templates, which carry no liveness. record
#                    changes no decision: the result is only in the answer, the audit log and the metrics, as while
#                    cameras are commissioned. A capture that its camera calls an attack passes in no mode. A pack
#                    without a liveness model refuses such a purpose. Good prints, good screens and masks can pass a
#                    colour camera, also after commissioning, so a gate needs an officer in sight or a certified camera
#                    (judges_liveness). See docs/policy.md#stop-prints-and-screens. One of off, refer, reject, record.
#                    Default: refer if the pictures are unattended, and otherwise off. For verify, compare, identify,
#                    enrol, analyse, extract, verify_document, update and walk.
#   pad_bpcer        The share of honest captures that may count as attacks. It guides the threshold that `biomatch
#                    liveness` proposes for each endpoint (docs/border.md#commission-the-cameras). Until that is
#                    accepted, the pack's default applies. Good prints, good screens and masks can pass either. A
#                    purpose cannot have both this and pad_threshold. From 0.001 to 0.2. Default: 0.01, unless pad is
#                    off or the purpose has pad_threshold. For verify, compare, identify, enrol, analyse, extract,
#                    verify_document, update and walk.
#   pad_threshold    The minimum that counts as live: 0 looks presented, 1 looks live. From 0.001 to 0.999. Default:
#                    none. For verify, compare, identify, enrol, analyse, extract, verify_document, update and walk.
#   pad_thresholds   [{class: kiosk, threshold: 0.3}, {supplier: supplier-c, threshold: 0.7}]: the threshold of some
#                    endpoints. An entry with both class and supplier comes first, then one with the supplier, then one
#                    with the class. Default: none. For verify, compare, identify, enrol, analyse, extract,
#                    verify_document, update and walk.
#   pad_room         The picture must be this many times as wide and as high as the face's box. Otherwise liveness is
#                    not judged, and refer and reject answer REFER (LIVENESS_NOT_JUDGED) with the hint to step back. 1
#                    judges every face. From 1 to 8. Default: 1.3. For verify, compare, identify, enrol, analyse,
#                    extract, verify_document, update and walk.
#   capture_lifetime  How long an endpoint may use one capture, as for Analyse and then Compare. After that, it is
#                    answered REFER (CAPTURE_NOT_FRESH), like a copy of the reference and a picture that another
#                    endpoint has sent. Not for files. See docs/decisions.md#fresh-captures. From 1s to 1h. Default: 5m
#                    if the pictures are unattended, and 30m if they are attended. For verify, compare, identify, enrol,
#                    analyse, extract, verify_document, update and walk.
#   retry_within     How long after a match the endpoint may repeat the call, three times at most. A repeated call also
#                    gets its case for this long after the verdict. Not for files. From 1s to 10m. Default: 15s. For
#                    verify, compare, identify, enrol, analyse, extract, verify_document, update and walk.
#   min_quality      Minima for a capture, or a picture to be enrolled, by the components of Analyse, 1 to 100, as in
#                    {sharpness: 30, pose_yaw: 60}; docs/decisions.md#quality says what the numbers mean. A picture
#                    below a minimum is poor (LOW_QUALITY), and the reply has the components, worst first. Templates are
#                    refused, since they carry no quality. Without minima, Verify does none of that work. Default: none.
#                    For verify, compare, identify, enrol, analyse, extract, verify_document, update and walk.
#   poor_pictures    What happens to a picture below min_quality or the pack's limit of recognisability. refer: it is
#                    answered REFER. compare: it has to reach a higher score, and is referred only if it does not. Enrol
#                    stores it, and advises to renew it. See docs/decisions.md#poor-pictures. One of refer, compare.
#                    Default: refer. For verify, compare, identify, enrol, analyse, verify_document, update and nearest.
#   one_face         true: a capture with another usable face, however small, is answered REFER (SEVERAL_FACES), for
#                    lanes that nobody watches. Otherwise the main face is used, and only another one of comparable
#                    weight refuses. Passport portraits are always this strict. Walk follows every face. See
#                    docs/decisions.md#which-face-is-used. Default: false. For verify, compare, identify, enrol,
#                    analyse, extract, verify_document, update and walk.
#   cases            {open: [refer, uncertain, duplicate, faces_differ, dead_end], keep: 30d, within: 10m, min_rank: 1
#                    to 99, keep_image: true or portrait, refer_for: 7d, second_officer: [duplicate]}: the decisions for
#                    which a case is opened, so that an officer makes them later or elsewhere. dead_end is an enrolment
#                    or a comparison that another capture cannot help, as with a child's old passport. Compare and
#                    VerifyDocument open cases only with morphs. After an adverse finding in a case of Verify, the
#                    subject is referred at every gate for refer_for. A clear attack or used-up attempts do the same
#                    until an officer decides. If the pictures are unattended, refer_for is 7 days, unless attempts are
#                    counted at each_endpoint. second_officer lists the kinds on which two officers must agree. It is
#                    [duplicate], unless the officers' purpose has office_of_one; [] means none. See
#                    docs/officers.md#set-up-cases. Default: none. For verify, compare, enrol, verify_document and
#                    update.
#   proxied          true: several gates call under one certificate, as behind a proxy that terminates TLS. A call of
#                    this purpose then cancels no other traveller's verdict, so each gate itself must check that its
#                    traveller is still inside. Default: false. For verify, identify and walk.
#   morphs           {gallery: residents, bpcer: 0.01, gallery_size: 5000}: this gallery is searched for a second person
#                    in a photograph that an applicant brings, also one for Enrol with a capture. A hit is REFER
#                    (UNCERTAIN) and opens a case (MORPH_SUSPECTED). bpcer is the share of honest applicants who are
#                    referred; it is checked for gallery_size references, if that is stated. Needs refer_fmr, and cases
#                    that open for uncertain. See docs/decisions.md#morphs. Default: none. For compare and
#                    verify_document.
#   portrait         true: a photograph that an applicant brings must meet the rules for passport portraits
#                    (NOT_A_PORTRAIT). So must every picture that is enrolled, and a picture for Analyse, which can also
#                    cut the portrait out of a camera's frame. See docs/decisions.md#portraits. Default: false. For
#                    compare, enrol, analyse and update.
#   count_groups     true: verifications are also counted by the age group, sex and issuing state that callers state,
#                    for the error rates of each month. Nothing of it is stored with a person. See
#                    docs/accuracy.md#monthly-report. Default: false. For verify.
#   expected_only    true: a search has to name subjects or a list of expected travellers, and never covers a whole
#                    gallery. gallery_size is then the size of such a list. See docs/integrate.md#expected-travellers.
#                    Default: false. For identify and walk.
#   list_retention   How far ahead the end of a list may be. A list belongs to its writer's supplier, or else to its
#                    writer. Only a purpose with the operation read learns who on it is not enrolled. From 1s to 366d.
#                    Default: 7d. For expect.
#   decide_within    A passage that is not certain this long after its first frame is decided by what was seen. If it
#                    begins with unusable faces, the time starts again at the first usable one. See
#                    docs/integrate.md#walk-through. From 1s to 10m. Default: 3s. For walk.
#   officers         authenticated: cases, stored pictures, corrections, erasures, exports, approvals, the release of a
#                    hold and changes of the policy need a personal certificate or a sign-in, and typed names are
#                    refused. If the purpose has no operation for such desk work, as in an investigation, every call
#                    needs a personal certificate. stated: the caller names the officer, as a gateway does, or a
#                    casework system with a sign-in of its own. See docs/operate.md#add-officers. One of stated,
#                    authenticated. Default: authenticated with the operation cases, and otherwise stated. For verify,
#                    compare, identify, enrol, read, delete, analyse, extract, admin, verify_document, hold, image,
#                    update, list, identify_stored, template, duplicates, propose_policy, approve_policy, cases,
#                    calibrate, walk, export, history and nearest.
#   senior_rank      The least rank that takes over a case, settles a disagreement, reviews a decision or lifts a
#                    referral. Without it, that takes a higher rank than that of the officers concerned. See
#                    docs/decisions.md#seniors. From 1 to 99. Default: none. For cases.
#   own_reviews      Lets an officer withdraw or change a finding that they gave alone. The finding `attack` and a
#                    verdict of several officers still need a senior. See docs/officers.md#correct-a-finding. Default:
#                    false. For cases.
#   office_of_one    Declares that one person does all casework. Under this purpose no case needs a second officer, and
#                    every officer counts as a senior, also for their own findings. See docs/decisions.md#seniors.
#                    Default: false. For cases.
#   pictures_on_file  true: officers see the stored pictures of the people whom a case names. The operation image gives
#                    those of everybody. Default: false. For cases.
#   better_fit       true: after a narrow match of a claim or among a list, the gallery is searched. A subject who fits
#                    clearly better makes it REFER (OTHER_FITS_BETTER). Needs target_fpir and, with verify, cases that
#                    open for refer. See docs/decisions.md#a-better-fit. Default: false. For verify, identify and walk.
#   renewals         true: subjects whose answer has renew are put on the list of `biomatch renewals`. So are those
#                    whose face did not match, but whom an officer found to be the same person. See
#                    docs/decisions.md#worn-references. Default: false. For verify.
#   compare_cameras  true: the quality of each capture is judged, and each endpoint is compared with the others of its
#                    class. See docs/operate.md#find-a-bad-camera. Default: false. For verify, compare, identify, enrol,
#                    verify_document and walk.
#   languages        The languages of hints, in the order in which they are shown: any of en, zh-Hant, zh-Hans, ja, ko,
#                    pt, es, fr and de. See docs/decisions.md#hints. Default: en, zh-Hant, zh-Hans. For verify, compare,
#                    identify, enrol, analyse, extract, verify_document, update and walk.
#   rehearsal        true: callers choose the answer, and nothing is looked at, stored or counted. Give it a class of
#                    its own: a gate would open for anyone. See docs/decisions.md#rehearsal. Default: false. For verify,
#                    compare, identify, enrol, analyse, verify_document and walk.
#   priority         Who is served first. bulk never gets the last thread of a pool, and its writes pause for the
#                    decisions of lanes and kiosks. The operations list, audit, report, duplicates, calibrate and backup
#                    are always bulk. One of lane, kiosk, bulk. Default: the first of these that applies: bulk for a
#                    rehearsal; lane with identify; bulk with admin; lane with verify, compare, verify_document, walk or
#                    share; kiosk with enrol, analyse, extract or expect; bulk.
#
# The options of a gallery:
#
#   pattern          The form of its ids, as in '[A-Z][0-9]{7}'. A gallery that exists keeps its pattern, case and
#                    ignore. Default: none.
#   case             The case into which the letters of an id are changed. One of as_written, upper, lower. Default:
#                    as_written.
#   ignore           Characters that are removed from an id, as in '() '. Default: none.
#   standing         A name for galleries that share their ids. A refusal in one of them holds in all. See
#                    docs/decisions.md#standing. Default: the gallery's name.
#   erase_rank       Erasing a subject under an adverse finding needs this rank. From 1 to 99. Default: any.
#   reserve_ids      For this time, another face gets a merged id only by a verdict. From 1s to 36525d. Default: no
#                    time.
#   new_documents    true: officers may find that a duplicate is the same person with a new document. See
#                    docs/decisions.md#a-new-document. Default: false.
#   target_fmr       The rate at which a further face has to match its subject, unless the writing purpose is stricter.
#                    From 1e-12 to 0.1. Default: none.
#   duplicate_check  It holds for every purpose that writes to the gallery and has target_fpir, unless that purpose is
#                    stricter. One of on_request, new_subjects, always. Default: on_request.
#   retention        It holds for every purpose that writes to the gallery, unless that purpose has a shorter one. From
#                    1s to 36525d. Default: for ever.
#   supersede        true: it holds for every purpose that enrols in the gallery. Default: false.
#
# An estate can be listed beside the purposes: groups of a site, a class and a count, as in
#
#     estate:
#       - {site: airport, class: arrival-counter, count: 96}
#
# A certificate must then name one of these endpoints, its number from 1 to the count. Others are refused (PEER_IDENTITY), so
# a certificate for an endpoint that does not exist is useless. A group may also have
#
#     first      the lowest number; default 1. Groups of one site and class may not share numbers at the same time
#     region     where their cameras see the traveller, in shares of the picture, as in {left: 0, right: 0.5} for a driver's
#                seat; also top and bottom. Faces elsewhere are never the main face. Walk has zones instead
#     camera     a name for their kind of camera, which then gets its own threshold of liveness (docs/policy.md#stop-prints-and-screens)
#     judges_liveness  true: their cameras' verdict "live" counts in place of the networks, and a capture needs a verdict
#     any_site   true: their certificates may name any site of the estate, as those of officers do. Not for gates and counters
#     from       the first day in service, as in 2026-12-31, UTC
#     until      the first day out of service
#     retired    numbers that are no longer in service, as in [3, 17]
#
# Groups can be listed under the name of their supplier, for `suppliers` of a purpose and for the metrics:
#
#       - supplier: name
#         groups:
#           - {site: airport, class: vehicle-echannel, count: 10}
#
# Without an estate, every site, class and number of the
# deployment is accepted. hongkong.yaml is a whole deployment with its estate.
#
# `biomatch init --policy` and `biomatch gallery create --policy` create the galleries that the purposes name. `galleries` adds
# others, and gives each the options of a gallery that are listed above.
#
#     galleries:
#       residents: {pattern: '[A-Z][0-9]{7}', case: upper, ignore: '() '}
#
# Officers' certificates and the provider give a rank from 0 to 99, or a title that the policy translates:
#
#     ranks: {Immigration Officer: 2, Senior Immigration Officer: 3, staff/u1@example.org: 3}
#
# staff/ID gives the rank to one person, as for a smart card without a title, which otherwise has rank 0.
#
# Before you go live, state how long audit entries stay in the service: add `keep_audit: AGE`, in days or years, or
# `keep_audit: for ever`. A timer moves older ones into an archive. See docs/data.md#archive-the-audit-log.
#
# The calibration of the model pack limits the targets. A target that its sample cannot support is refused, with the smallest
# one that it can. The calibration of faceplugin, 18 million comparisons of strangers, reaches a false match rate of 2e-6: one
# wrong answer in twenty searches over 20,000 references. A national gallery needs a pack that was calibrated on more.

# The version of this text; written to the log when it comes into force.
version: example-1
# The first part of every endpoint's URI; certificates of another deployment are refused.
deployment: example

# The face of a new driver or resident is searched for. To try one face under several ids, use the gallery `arrivals`.
galleries:
  arrivals: {target_fmr: 0.0001, new_documents: true}
  drivers: {target_fmr: 0.0001, new_documents: true, duplicate_check: new_subjects}
  residents: {target_fmr: 0.0001, duplicate_check: new_subjects}
  trial: {retention: 7d}

purposes:
  # A visitor leaves by self-service: against the photograph taken on arrival.
  - name: border-departure
    legal_basis: Immigration Ordinance, self-service clearance
    classes: [echannel-departure]
    operations: [verify]
    galleries: [arrivals]
    pictures: files
    target_fmr: 0.0001
    # If the gate states the traveller's age: children go to an officer, and their pictures serve for a shorter time.
    # No picture serves for more than ten years.
    min_age: 7
    max_reference_age: {0: 2y, 11: 5y, 18: 10y}
    poor_pictures: compare
    # An officer decides each referral, also an uncertain score and used-up attempts. An adverse finding refers for a week.
    # So do used-up attempts, until an officer finds the traveller to be the holder.
    attempts: {limit: 5, window: 10m}
    cases: {open: [refer], within: 10m, keep: 1d, keep_image: portrait, refer_for: 7d}

  # A visitor arrives at a counter: the camera's picture against the document's, then stored for the departure.
  - name: border-arrival
    legal_basis: Immigration Ordinance, arrival clearance
    classes: [arrival-counter]
    operations: [compare, enrol, analyse]
    galleries: [arrivals]
    pictures: files
    target_fmr: 0.0001
    # Each arrival replaces the former one of its encounter type: a subject has at most 64 encounters.
    supersede: true
    # The head is stored, in about 25 KB, for officers and for a later model.
    keep_image: portrait
    cases: {open: [faces_differ, dead_end], within: 10m, keep: 30d, keep_image: portrait, refer_for: 7d}
    poor_pictures: compare

  # A driver in the car: against the driver enrolled for the vehicle.
  - name: vehicle-clearance
    legal_basis: Immigration Ordinance, self-service clearance
    classes: [vehicle-echannel]
    operations: [verify]
    galleries: [drivers]
    pictures: files
    target_fmr: 0.0001
    poor_pictures: compare
    attempts: {limit: 5, window: 10m}
    cases: {open: [refer], within: 10m, keep: 1d, keep_image: portrait, refer_for: 7d}
    renewals: true

  # A visitor signs up by self-service: against the document, for the same face under another name, then enrolled.
  - name: kiosk-registration
    legal_basis: Immigration Ordinance, enrolment for self-service clearance
    classes: [registration-kiosk]
    operations: [compare, identify, enrol, analyse]
    galleries: [arrivals, drivers]
    pictures: files
    identify_for: duplicates
    target_fmr: 0.0001
    target_fpir: 0.05
    gallery_size: 20000
    max_candidates: 5
    keep_image: portrait
    attempts: {limit: 5, window: 10m, operations: [compare]}
    cases: {open: [uncertain, duplicate, faces_differ, dead_end], within: 10m, keep: 30d, keep_image: portrait,
            second_officer: [duplicate], refer_for: 7d}
    poor_pictures: compare
    priority: kiosk

  # A resident applies for a card: against the stored record; a first-time applicant against the whole register.
  - name: id-registration
    legal_basis: Registration of Persons Ordinance
    classes: [id-registration-counter]
    operations: [verify, identify, enrol, read, analyse]
    galleries: [residents]
    pictures: files
    identify_for: duplicates
    target_fmr: 0.0001
    refer_fmr: 0.001
    target_fpir: 0.05
    gallery_size: 20000
    keep_image: portrait
    cases: {open: [uncertain, duplicate, faces_differ, dead_end], within: 10m, keep: 30d, keep_image: portrait,
            second_officer: [duplicate], refer_for: 7d}
    poor_pictures: compare

  # A resident collects the card by self-service: against the applicant's record.
  - name: id-collection
    legal_basis: Registration of Persons Ordinance
    classes: [id-collection-kiosk]
    operations: [verify, analyse]
    galleries: [residents]
    pictures: files
    target_fmr: 0.0001
    min_age: 7
    max_reference_age: {0: 2y, 11: 5y, 18: 10y}
    poor_pictures: compare
    attempts: {limit: 5, window: 10m}
    cases: {open: [refer], within: 10m, keep: 1d, keep_image: portrait, refer_for: 7d}
    renewals: true
    priority: kiosk

  # An applicant brings a photograph: the live picture against it, its quality judged, nothing on disk.
  - name: passport-photo
    legal_basis: Passports Ordinance
    classes: [passport-application-kiosk]
    operations: [compare, analyse]
    pictures: files
    target_fmr: 0.0001
    portrait: true
    poor_pictures: compare
    priority: kiosk

  # A registered traveller walks through a lane without showing a document (docs/integrate.md#walk-through).
  - name: walk-through
    legal_basis: Immigration Ordinance, self-service clearance by consent
    classes: [walk-through-lane]
    operations: [walk]
    galleries: [residents]
    # A lane that nobody watches needs `unattended`, which also checks liveness.
    pictures: attended
    # However short the list, nobody on it is compared more loosely than this.
    target_fmr: 0.0001
    target_fpir: 0.01
    gallery_size: 1500
    max_candidates: 2
    max_frames: 3
    expected_only: true
    # A camera that hangs, or a stored picture, opens no gate.
    capture_lifetime: 10s
    compare_cameras: true

  # A carrier's system says who is on a flight or a coach.
  - name: manifests
    legal_basis: Immigration Ordinance, advance passenger information
    classes: [carrier]
    operations: [expect]
    galleries: [residents]
    list_retention: 2d

  # Galleries, and the deletion of data that may no longer be kept, also after a restore (`biomatch audit replay`).
  - name: administration
    legal_basis: Personal Data (Privacy) Ordinance, retention and erasure
    classes: [admin]
    operations: [admin, read, delete, calibrate]
    galleries: ["*"]
    officers: authenticated

  # Officers decide what the service refers to them (docs/officers.md#set-up-cases).
  - name: casework
    legal_basis: Immigration Ordinance, examination by an officer
    classes: [officer]
    operations: [cases]
    galleries: ["*"]
    pictures_on_file: true
    # From this rank on, officers take over cases, settle disagreements, review decisions and lift referrals.
    senior_rank: 3
    # Any officer may correct a finding that they gave alone, except an attack.
    own_reviews: true

  # Registrars see and correct one person's records, on the officers' page. An export takes two people. So does a merge of faces
  # that differ, and a copy or a move that would give a face a second id.
  - name: registrar
    legal_basis: Personal Data (Privacy) Ordinance, access, correction and erasure
    classes: [registrar]
    operations: [read, image, cases, history, hold, update, delete, export]
    galleries: ["*"]
    pictures: files
    senior_rank: 3
    poor_pictures: compare
    keep_image: portrait
    target_fpir: 0.05
    gallery_size: 20000
    duplicate_check: new_subjects
    cases: {open: [duplicate, faces_differ], keep: 30d, keep_image: portrait, second_officer: [duplicate, faces_differ]}

  # Registrars find the records that need work: `biomatch gallery check` and `biomatch renewals`. This shows every subject's id.
  - name: register-check
    legal_basis: Personal Data (Privacy) Ordinance, accuracy
    classes: [registrar]
    operations: [list]
    galleries: ["*"]

  # The policy itself: shown, and changed by two persons where policy.activation is two_persons (docs/operate.md#require-two-persons).
  - name: policy
    legal_basis: Personal Data (Privacy) Ordinance, accountability
    classes: [admin]
    operations: [read_policy, propose_policy, approve_policy]
    officers: authenticated

  # Auditors: what the service decided, for whom, and whether the record is intact.
  - name: audit
    legal_basis: Personal Data (Privacy) Ordinance, accountability
    classes: [auditor]
    operations: [audit, report]

  # The timer that archives the audit log. It can do nothing until keep_audit states an age.
  - name: archive
    legal_basis: Personal Data (Privacy) Ordinance, retention
    classes: [archiver]
    operations: [archive]

  # Officers looking into a case: exact scores. Add `officers: authenticated` once they have personal certificates.
  - name: investigation
    legal_basis: Immigration Ordinance, investigation of multiple identities
    classes: [admin]
    operations: [verify, compare, identify, identify_stored, read, analyse, extract]
    galleries: ["*"]
    pictures: files
    identify_for: duplicates
    target_fmr: 0.0001
    target_fpir: 0.05
    gallery_size: 20000
    max_candidates: 50
    raw_scores: true
    priority: bulk

  # Records moved in from another system, folder by folder.
  - name: migration
    legal_basis: Personal Data (Privacy) Ordinance, transfer between systems of one keeper
    classes: [admin]
    operations: [enrol, read]
    galleries: [arrivals, drivers, residents]
    pictures: files
    target_fpir: 0.05
    gallery_size: 20000
    max_candidates: 5
    keep_image: portrait
    cases: {open: [duplicate, faces_differ], keep: 30d, keep_image: portrait, second_officer: [duplicate]}
    poor_pictures: compare
    priority: bulk

  # Thresholds are measured on the service's own people (docs/operate.md) and cameras (docs/policy.md#stop-prints-and-screens).
  - name: calibration
    legal_basis: Personal Data (Privacy) Ordinance, accuracy
    classes: [admin]
    operations: [calibrate]
    galleries: ["*"]
    officers: authenticated

  # Who is enrolled under two names? Only a named officer gets the pictures.
  - name: duplicates
    legal_basis: Registration of Persons Ordinance, use of the register to prevent fraud
    classes: [admin]
    operations: [duplicates, image]
    galleries: [arrivals, drivers, residents]
    target_fpir: 0.05
    gallery_size: 20000
    officers: authenticated

  # Data that a court or an investigation needs is not erased.
  - name: legal-hold
    legal_basis: Personal Data (Privacy) Ordinance, legal proceedings and prevention of crime
    classes: [admin]
    operations: [hold, read]
    galleries: ["*"]
    officers: authenticated

  # Another machine fetches the whole store, encrypted to a key that it names. Only that machine gets this class.
  - name: backup
    legal_basis: Personal Data (Privacy) Ordinance, security of what is held
    classes: [backup]
    operations: [backup]

  # The second daemon (docs/machines.md). Only daemons get this class: it can supersede the leader.
  - name: standby
    legal_basis: Personal Data (Privacy) Ordinance, security of what is held
    classes: [standby]
    operations: [follow]

  # Root on the standby's machine makes it the leader, even if the administrator's key is lost with the leader's machine.
  - name: promotion
    legal_basis: Personal Data (Privacy) Ordinance, security of what is held
    classes: [promoter]
    operations: [promote]

  # Daemons with a shared log split large searches (docs/machines.md). Only they get this class: it sees exact scores.
  - name: nodes
    legal_basis: that of the search which is split
    classes: [node]
    operations: [share]
    galleries: ["*"]

  # Integrators try out an endpoint: all that it may need, on faces that are erased after a week. Only certificates of the class
  # trial may use it; remove it where nobody integrates. See docs/integrate.md.
  - name: trial
    legal_basis: consent of those who try it out
    classes: [trial]
    operations: [compare, verify, identify, enrol, read, delete, analyse, extract, verify_document, expect, walk]
    galleries: [trial]
    pictures: files
    identify_for: admission
    target_fmr: 0.0001
    target_fpir: 0.05
    search_fmr: 0.000002
    gallery_size: 20000
    max_candidates: 5
    retention: 7d
    keep_image: portrait
    cases: {open: [faces_differ], keep: 7d, keep_image: portrait}
    priority: kiosk

  # Suppliers try every branch of their lane: they choose the answer. Never give the class rehearsal to a real gate.
  - name: rehearsal
    legal_basis: acceptance tests, without personal data
    classes: [rehearsal]
    operations: [verify, compare, verify_document, identify, enrol, analyse, walk]
    galleries: ["*"]
    pictures: files
    identify_for: admission
    target_fmr: 0.0001
    target_fpir: 0.05
    gallery_size: 20000
    max_candidates: 5
    rehearsal: true
