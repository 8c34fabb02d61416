# A policy for an office that issues identity cards. docs/cards.md sets it up, and policy.yaml explains every option.
# Only one purpose fits each call, so no device and no command has to name one.

version: cards-1
deployment: cards

galleries:
  # The face of every new id is searched for, except in the import. A further picture has to match its resident.
  residents: {target_fmr: 0.0001, duplicate_check: new_subjects, erase_rank: 3, reserve_ids: 10y}

purposes:
  # A counter takes the card's photograph, and stores it under a new id or, for a renewal, under the resident's.
  - name: registration
    legal_basis: registration of persons
    classes: [counter]
    operations: [analyse, enrol, verify]
    galleries: [residents]
    pictures: attended
    portrait: true
    keep_image: true
    target_fmr: 0.0001
    target_fpir: 0.01  # The share of honest applicants who may wait for the officers.
    calibration: gallery
    cases: {open: [duplicate, faces_differ], within: 10m, keep: 30d, keep_image: true, second_officer: [duplicate]}

  # A kiosk hands a card to its owner. Good prints and screens can pass a colour camera, so keep it in an officer's sight.
  - name: collection
    legal_basis: registration of persons
    classes: [kiosk]
    operations: [verify]
    galleries: [residents]
    pictures: unattended
    target_fmr: 0.0001
    poor_pictures: compare
    cases: {open: [refer], within: 10m, keep: 7d, keep_image: true}

  # Officers decide what counters and kiosks refer. It takes two of them to say whether two ids are one person.
  - name: casework
    legal_basis: review of an automated decision by a person
    classes: [officer]
    operations: [cases]
    galleries: [residents]
    pictures_on_file: true
    senior_rank: 3

  # A registrar finds, corrects, merges and erases records, and adds a person whose photograph cannot meet a card's rules.
  - name: registrar
    legal_basis: registration of persons, and each person's rights of access, correction and erasure
    classes: [registrar]
    operations: [enrol, read, list, image, history, update, delete, hold, export, cases]
    galleries: [residents]
    pictures: files
    keep_image: portrait
    poor_pictures: compare
    target_fpir: 0.01
    calibration: gallery
    senior_rank: 3
    cases: {open: [duplicate, faces_differ], keep: 30d, keep_image: portrait, second_officer: [duplicate]}
    priority: bulk  # Otherwise a registrar's desk would count as a counter.

  # The former register is imported without a search for each face. So end with `biomatch policy close register-import`.
  - name: register-import
    legal_basis: registration of persons
    classes: [admin]
    operations: [enrol, read]
    galleries: [residents]
    pictures: files
    keep_image: portrait
    poor_pictures: compare
    cases: {open: [faces_differ], keep: 30d, keep_image: portrait}
    priority: bulk

  # The administrator runs the service, and sends the register's duplicates to the officers.
  - name: administration
    legal_basis: operation of the service, and accuracy of the register
    classes: [admin]
    operations: [admin, calibrate, duplicates, read_policy]
    galleries: ["*"]
    target_fpir: 0.01
    calibration: gallery

  - {name: audit, legal_basis: accountability, classes: [auditor], operations: [audit, report]}

estate:
  - {site: office, class: counter, count: 8}
  - {site: office, class: kiosk, count: 4}
  - {site: office, class: officer, count: 20}
  - {site: office, class: registrar, count: 4}
  - {site: office, class: auditor, count: 2}
  - {site: office, class: admin, count: 2}

# A device that is switched off raises no alert. To get one, write the hours, as in Mon-Fri 09:00-17:00.
opening:
  hours: {office: irregular}
