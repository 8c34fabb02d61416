# The options of an entry of `galleries`. `make generated` writes the table that loads and reviews them, and the list in
# config/policy.yaml, from this file. The columns are those of purpose.yaml, with these differences:
#
#   field       in struct gallery_rules (loaded.h)
#   of_purpose  true: the option is read, named and doubted like that of a purpose

pattern:
  words: pattern of ids (if it is created)
  kind: characters
  text: The form of its ids, as in '[A-Z][0-9]{7}'. A gallery that exists keeps its pattern, case and ignore.
case:
  words: case of ids (if it is created)
  kind: choice
  choices: [as_written, upper, lower]
  field: letter_case
  text: The case into which the letters of an id are changed.
ignore:
  words: ignored in ids (if it is created)
  kind: characters
  text: Characters that are removed from an id, as in '() '.
standing:
  words: standing
  kind: name
  doubt: replaced
  unset: the gallery's name
  text: A name for galleries that share their ids. A refusal in one of them holds in all. See docs/decisions.md#standing.
erase_rank:
  words: erasure under a finding from rank
  kind: count
  range: [1, 99]
  unset: any
  grave: true
  text: Erasing a subject under an adverse finding needs this rank.
reserve_ids:
  words: merged ids reserved for
  kind: time
  range: [1s, 36525d]
  field: reserve_ms
  unset: no time
  doubt: below 1d
  text: For this time, another face gets a merged id only by a verdict.
new_documents:
  words: officers accept new documents
  kind: flag
  text: "true: officers may find that a duplicate is the same person with a new document. See docs/decisions.md#a-new-document."
target_fmr:
  of_purpose: true
  text: The rate at which a further face has to match its subject, unless the writing purpose is stricter.
duplicate_check:
  of_purpose: true
  text: It holds for every purpose that writes to the gallery and has target_fpir, unless that purpose is stricter.
retention:
  of_purpose: true
  text: It holds for every purpose that writes to the gallery, unless that purpose has a shorter one.
supersede:
  of_purpose: true
  text: "true: it holds for every purpose that enrols in the gallery."
