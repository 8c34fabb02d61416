# A policy for five doors and about 2,000 people. docs/doors.md sets it up, and policy.yaml explains every option.
#
# Only one purpose fits each call, so no door and no command has to name one.

version: doors-1
deployment: doors

purposes:
  # A door asks who this is. If it finds nobody, the person gives a badge or a number, and the door verifies that id.
  - name: door
    legal_basis: access control, with the consent of those who are enrolled
    classes: [door]
    operations: [walk, identify, verify]
    galleries: [people]
    pictures: unattended
    identify_for: admission
    # One stranger in 100 may be taken for somebody, and one in 10,000 for the holder of a badge.
    target_fpir: 0.01
    target_fmr: 0.0001
    # Good prints and screens can pass a colour camera. Remove pad_threshold to commission each door's own threshold.
    pad_threshold: 0.27
    poor_pictures: compare
    # A colleague's refusal is in their history, also if the door was told no name.
    record_refused: true
    # A verification that is referred, or that fails again and again, becomes a case for the administrator.
    # Five tries with a wrong number stop only that number, at that door. Its holder is still found by face.
    # Otherwise anybody could get a colleague's id stopped at every door.
    attempts: {limit: 5, window: 10m, at: each_endpoint}
    renewals: true
    cases: {open: [refer], within: 10m, keep: 7d, keep_image: true}

  # The administrator enrols, corrects and erases people, and runs the service.
  - name: registrar
    legal_basis: access control, and each person's rights of access, correction and erasure
    classes: [admin]
    operations: [enrol, read, list, image, history, update, delete, hold, duplicates, analyse, admin, calibrate, audit,
                 report, read_policy]
    galleries: ["*"]
    pictures: files
    target_fpir: 0.01
    keep_image: portrait
    poor_pictures: compare
    # A colleague under a second id would still open the door after the first is erased.
    duplicate_check: new_subjects
    # A face that is on file under another id, as a twin's may be, waits for the administrator. So does a new picture
    # that does not match its id.
    cases: {open: [duplicate, faces_differ], keep: 30d, keep_image: portrait}

  # The administrator decides what a door or an enrolment has referred.
  - name: casework
    legal_basis: review of an automated decision by a person
    classes: [admin]
    operations: [cases]
    galleries: ["*"]
    pictures_on_file: true
    senior_rank: 1
    # One person decides everything, also about their own findings. Remove this line if several people do casework.
    office_of_one: true

estate:
  - {site: office, class: door, count: 5}
  - {site: office, class: admin, count: 5}

# A door that is switched off raises no alert. To get one, write `always`, or hours such as 07:00-19:00.
opening:
  hours: {office: irregular}
