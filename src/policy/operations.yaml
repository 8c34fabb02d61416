# What an endpoint may be allowed to do. `make generated` writes enum policy_operation, the names and the list in
# config/policy.yaml from this file.
#
# `traits` say which options of a purpose apply (`for` and `required` in purpose.yaml):
#   gallery     it names a gallery                  captures    it takes a picture
#   compares    it decides one to one               stores      it writes references
#   searches    it may search a gallery             identifies  it always does
#   desk        some of its RPCs need an officer. Adding this trait changes what `officers` means in existing policies

verify:
  traits: [gallery, captures, compares]
  text: is this the subject it claims to be? (1:1)
compare:
  traits: [captures, compares]
  text: do two pictures show the same person? (nobody is enrolled)
identify:
  traits: [gallery, captures, searches, identifies]
  text: who is this? (1:N)
enrol:
  traits: [gallery, captures, searches, stores]
  text: store a face
read:
  traits: [gallery]
  text: which encounters does a subject have?
delete:
  traits: [gallery, desk]
  text: delete encounters and subjects
analyse:
  traits: [captures]
  text: what is in this picture?
extract:
  traits: [captures]
  text: make a sealed template
admin:
  traits: [gallery, desk]
  text: create, list, show and delete galleries; prune the audit log; promote a standby; includes export
audit:
  text: sign and export the audit log
follow:
  text: the change log, for a standby (docs/standby.md)
verify_document:
  traits: [captures, compares]
  text: is this the person of this passport chip, and is its signature valid?
hold:
  traits: [gallery, desk]
  text: legal holds, which keep a subject from being erased
image:
  traits: [gallery, desk]
  text: the stored picture of an encounter
update:
  traits: [gallery, captures, searches, stores, desk]
  text: change an encounter, its state and its galleries; move it, merge subjects
list:
  traits: [gallery]
  text: who is in a gallery? No decision needs it, and an endpoint that may list can copy the register
identify_stored:
  traits: [gallery, searches, identifies]
  text: who else looks like this subject? A search without anyone before the camera
template:
  traits: [gallery]
  text: the stored template of an encounter, sealed for this service
duplicates:
  traits: [gallery, searches, identifies]
  text: who is in a gallery under two names? Compares everyone with everyone
backup:
  text: the whole store, sealed to a key that the caller names
read_policy:
  text: this policy and its history
propose_policy:
  traits: [desk]
  text: a new version of it, where two persons decide
approve_policy:
  traits: [desk]
  text: what another person has proposed
cases:
  traits: [gallery, desk]
  text: "what officers decide in place of the service: list, claim, decide"
share:
  traits: [gallery]
  text: "search for another daemon (docs/cluster.md). For daemons alone: it answers with every score"
calibrate:
  traits: [gallery, desk]
  text: measure how strictly a gallery has to be searched (docs/search.md) or liveness judged, and keep that
report:
  text: the error rates of each month (docs/accuracy.md#report)
expect:
  traits: [gallery]
  text: write and show lists of expected travellers (docs/lanes.md)
walk:
  traits: [gallery, captures, searches, identifies]
  text: who walks through this lane? Frames of several cameras, one answer for each person
export:
  traits: [gallery, desk]
  text: approve the export of one subject's data, or make one that another person has approved (docs/data.md#privacy)
history:
  traits: [gallery, desk]
  text: "why was this person refused? One subject's decisions, failed calls and verdicts (docs/audit.md#history)"
