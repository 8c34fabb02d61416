# Which guard holds in which call. `make generated` writes the tables of docs/decisions.md from this file, and the
# table by which a policy is warned of a guard that one of its operations ignores. tests/e2e/access/guards_test.py tries every cell.

# A column has its operation, the RPCs that it stands for, and a `text` if their names do not say all.
columns:
  Verify: {operation: verify, rpcs: [Verify]}
  Compare: {operation: compare, rpcs: [Compare]}
  Chip: {operation: verify_document, rpcs: [VerifyDocument]}
  Identify: {operation: identify, rpcs: [Identify]}
  Walk: {operation: walk, rpcs: [Walk]}
  Stored: {operation: identify_stored, rpcs: [IdentifySubject, IdentifyEncounter]}
  Analyse: {operation: analyse, rpcs: [Analyse]}
  Extract: {operation: extract, rpcs: [Extract]}
  Enrol: {operation: enrol, rpcs: [Enrol, BulkEnrol], text: with one picture}
  Document: {operation: enrol, rpcs: [Enrol, BulkEnrol], text: with a document}
  Replace: {operation: update, rpcs: [UpdateEncounter], text: with a new picture}
  Reuse: {operation: update, rpcs: [UpdateEncounter, UpdateEncounterStatus], text: for a picture that was set aside}
  Move: {operation: update, rpcs: [MoveEncounter]}
  Merge: {operation: update, rpcs: [MergeSubjects]}
  Copy: {operation: update, rpcs: [UpdateEncounterGalleries]}

# A guard has
#   words    its name in the manual
#   option   the option of a purpose that states it (purpose.yaml), or the estate's `region`
#   holds    the columns in which it holds
#   lapses   those that ignore it, although a reader might expect otherwise. In all others there is nothing to guard
#   answers  the reasons with which it stops a call; none if it changes what is stored instead
#   note     its conditions
guards:
  liveness:
    words: liveness
    option: pad
    holds: &captures [Verify, Compare, Chip, Identify, Walk, Analyse, Extract, Enrol, Document, Replace]
    answers: [PRESENTATION_ATTACK]
    note: Analyse may [withhold it](#attempts).
  camera_verdict:
    words: camera's verdict
    holds: *captures
    answers: [PRESENTATION_ATTACK]
  freshness:
    words: freshness
    option: pictures
    holds: *captures
    answers: [CAPTURE_NOT_FRESH]
    note: It needs `unattended` or `attended`.
  quality:
    words: poor pictures
    option: min_quality
    holds: *captures
    answers: [LOW_QUALITY]
    note: Walk first waits for a better frame.
  portrait:
    words: passport portrait
    option: portrait
    holds: [Compare, Chip, Analyse, Enrol, Document, Replace]
    answers: [NOT_A_PORTRAIT]
    note: It judges photographs and what is stored, but no capture that is only compared.
  one_face:
    words: one face alone
    option: one_face
    holds: &main_face [Verify, Compare, Chip, Identify, Analyse, Extract, Enrol, Document, Replace]
    lapses: [Walk]
    answers: [SEVERAL_FACES]
    note: Walk follows every face.
  region:
    words: estate's region
    option: region
    holds: *main_face
    lapses: [Walk]
    answers: [NO_FACE]
    note: A request's own region replaces it. Walk has zones.
  age:
    words: least age
    option: min_age
    holds: [Verify, Compare, Chip, Document]
    lapses: [Identify, Walk, Enrol]
    answers: [UNDER_AGE]
    note: The request or the chip must state the age.
  reference_age:
    words: oldest reference
    option: max_reference_age
    holds: [Verify, Compare, Chip, Document]
    lapses: [Identify, Walk]
    answers: [REFERENCE_TOO_OLD]
    note: A document needs its date in the request.
  reference_types:
    words: types of references
    option: reference_types
    holds: [Verify]
    lapses: [Identify, Walk, Stored]
    answers: [NO_REFERENCE]
    note: A request's `filter` can name types. Walk has no filter.
  attempts:
    words: attempts
    option: attempts
    holds: [Verify, Compare, Chip, Identify, Document]
    lapses: [Walk, Enrol]
    answers: [ATTEMPTS_EXCEEDED]
    note: Identify counts only subjects that the request names.
  searches:
    words: searches for one face
    option: searches
    holds: [Identify, Walk]
    answers: [ATTEMPTS_EXCEEDED]
  suspicion:
    words: suspicion
    holds: &standing [Verify, Identify, Walk, Enrol, Document, Replace, Reuse, Move, Merge, Copy]
    lapses: [Stored]
    answers: [EARLIER_FINDING]
    note: "Identify with `identify_for: duplicates` still finds the subject."
  finding:
    words: adverse finding
    holds: *standing
    lapses: [Stored]
    answers: [EARLIER_FINDING]
    note: "Identify with `identify_for: duplicates` still finds the subject."
  open_write:
    words: case of an earlier write
    holds: &writes [Enrol, Document, Replace, Reuse, Move, Merge, Copy]
    lapses: [Verify, Identify, Walk]
    answers: [EARLIER_FINDING]
    note: The holder still passes with the face on file.
  target_rate:
    words: target rate
    option: target_fmr
    holds: [Verify, Compare, Chip, Identify, Walk, Stored, Enrol, Document, Replace, Reuse, Move, Merge, Copy]
    answers: [NO_MATCH, FACES_DIFFER, FACE_NOT_RECOGNISABLE]
    note: "`faces_differ: store` lifts it for a write. Walk gives the last answer unless it saw the face well."
  look_alikes:
    words: look-alikes
    holds: *standing
    lapses: [Stored]
    answers: [OTHER_FITS_BETTER, FACES_DIFFER]
    note: "`faces_differ: store` lifts it for a write."
  expected:
    words: only expected travellers
    option: expected_only
    holds: [Identify, Walk]
    lapses: [Stored]
    answers: [PURPOSE_DENIED]
  duplicates:
    words: duplicates
    option: duplicate_check
    holds: [Enrol, Document, Replace, Reuse, Move, Copy]
    answers: [DUPLICATE]
    note: A move to a new id is compared with what its source keeps.
  matched:
    words: matched a document
    option: pictures
    holds: [Enrol, Document]
    lapses: [Replace]
    answers: [DOCUMENT_NEEDED, PHOTOGRAPH_DIFFERS]
    note: It needs `unattended`, and the operation compare or verify_document.
  retention:
    words: retention
    option: retention
    holds: *writes
    note: The encounter expires within the gallery's time.
  hold:
    words: legal hold
    holds: [Enrol, Document, Replace, Move, Merge]
    note: No picture of the subject is replaced or superseded.
  officer:
    words: officer's identity
    option: officers
    holds: [Verify, Compare, Chip, Identify, Walk, Stored, Analyse, Extract, Enrol, Document, Replace, Reuse, Move, Merge, Copy]
    answers: [OFFICER_UNKNOWN]
  officer_at_desk:
    words: the same, beside desk work
    option: officers
    holds: [Replace, Reuse, Move, Merge, Copy]
    lapses: [Verify, Compare, Chip, Identify, Walk, Stored, Analyse, Extract, Enrol, Document]
    answers: [OFFICER_UNKNOWN]
    note: See [officers](operate.md#add-officers).
  permission:
    words: gallery permission
    option: galleries
    holds: [Verify, Identify, Walk, Stored, Enrol, Document, Replace, Reuse, Move, Merge, Copy]
    answers: [PURPOSE_DENIED]
