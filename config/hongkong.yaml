# The policy of the immigration service's face recognition systems: every kind of transaction and every endpoint.
#
# policy.yaml explains the options. Only what is written here is allowed. An endpoint is refused if the estate does not list its
# site, class and number. A call is denied if no purpose covers the endpoint's class, the operation and the gallery.
#
# Galleries:
#
#   arrivals     one photograph of each visitor in the territory, taken on arrival
#   visitors     visitors who signed up for e-Channel
#   drivers      cross-boundary drivers who chose the vehicle e-Channel
#   residents    the register of persons
#
# `biomatch init --policy` creates them; docs/border.md has all steps.
#
# Rates. Gates accept one stranger in 2,000 (0.05 %, what the European Entry/Exit System asks for), the issue of a document one
# in 10,000. The searches for duplicates and for morphs may each refer one honest applicant in a hundred; for drivers, whom an
# officer enrols, one in twenty or twenty-five. docs/accuracy.md#who-gets-through says who gets through, and what these budgets miss.
#
# Size. The register has eight million people, and a pack's calibration supports searches of some thousands. So the daemon
# measures each gallery on its own people as it grows (docs/operate.md#search-a-large-gallery). No target is ever relaxed.
#
# Among eight million, the shipped packs may miss a second identity half of the time (extrapolated; docs/accuracy.md). So the search
# cannot be the only check, and the register may need a licensed recogniser.
# Every gallery keeps portraits of about 25 KB: officers compare with them, and a later model makes its templates from them.
#
# First applicants. The service searches for every face that gets a new subject id (duplicate_check), whatever the client asks.
#
# Gates may send three frames of a passage; the target rate holds for all of them together. The service stops at the first frame
# that is clearly live and clearly matches. At unattended gates, an officer takes over after
# five verifications of one traveller without a match, at whichever gates.
#
# Retention. An arrival photograph is for one stay. The next arrival replaces it, and it is erased after 180 days, the longest
# stay of any visitor. The other galleries hold people until they leave the scheme; headquarters then deletes them.
#
# Liveness. GOOD PRINTS, GOOD SCREENS AND MASKS CAN PASS A COLOUR CAMERA, ALSO AFTER COMMISSIONING. So every gate and kiosk needs an
# officer in sight, or a certified camera (judges_liveness in the estate). The pack's default threshold stops most casual attacks
# (docs/policy.md#stop-prints-and-screens). Once 30 people have used each endpoint of a site, give them their own thresholds (docs/border.md#commission-the-cameras):
#
#   biomatch liveness show lo-wu --purpose=calibration
#   biomatch liveness accept lo-wu --purpose=calibration
#
# Endpoints must send the camera's whole picture in colour, not a cut-out face or a template. Gates, kiosks and
# counters refer a picture that the camera has not just taken. BiomatchCameraDiffers names an endpoint that refers far more
# people than the others of its class (compare_cameras), and a senior undoes that with `biomatch cases undo-camera`.
#
# Cases. A gate's referral opens a case, also for an uncertain score or used-up attempts. It keeps the whole frame, which shows the
# edges of a print, and is erased after a day. After an adverse finding every gate refers that subject for a week, unless a senior
# lifts that. A clear attack or used-up attempts do the same, until any officer finds the traveller to be the holder. A write that
# is referred waits in its case, and the verdict stores or drops it. Two officers must agree on a duplicate.
# An applicant whom another capture cannot help, such as a child with an old passport, gets a case, too (dead_end).
# People wait ten minutes for a verdict (within). After that, a write or an application stays in the queue as office work.
# If a purpose looks for morphs, its cases keep the photograph unchanged.
#
# Morphs. At the kiosks that accept photographs and passports, and for drivers who apply in person, a gallery is searched for a
# second person in the photograph (docs/decisions.md#morphs). A hit or an uncertain score opens a case. faceplugin supports
# 1 % of honest applicants referred among 5,000 references, or 4 % among 20,000; beyond that the threshold is
# extrapolated. Among millions the check finds little: let the passport kiosk take the photograph itself.
#
# Suppliers. The estate can say who supplied endpoints. A purpose with `suppliers: [supplier-c]` is for their endpoints alone, and
# `biomatch_supplier_decisions_total` counts their decisions. To cut a supplier off, give its groups an `until`. To replace kiosks
# one after the other, list the new ones with `first` and `from`.
#
# Whose face. People in the background do not count, and two equal faces are referred. For a driver with a passenger, give the
# lanes' groups in the estate the part of the picture that shows the driver's seat, as in `region: {left: 0, right: 0.5}`.
#
# Quality. Gates expect pictures of people who walk by: 27 pixels between the eyes, turned aside by up to 57 degrees. Pictures that
# are enrolled, or decide about a document, are used for years: 54 pixels, both sides lit, 45 degrees at most. A photograph for a
# passport must meet the rules for portraits. Any other poor picture is compared at a higher threshold, and is stored with the
# advice to renew it.
version: hongkong-1
deployment: hongkong
# Before you go live, state how long audit entries stay in the service: add `keep_audit: AGE`, in days or years, or
# `keep_audit: for ever`. A timer moves older ones into an archive (docs/data.md#archive-the-audit-log).

# These rules hold for every purpose that writes to the gallery (docs/decisions.md); only the import searches for no duplicates.
# Galleries with the same standing share their ids. Only a senior erases a subject under an adverse finding (erase_rank).
# After a merge, another face gets the former id only by a verdict, while a document or a stay can last (reserve_ids).
# Officers may find that a visitor or a driver has a new document; a resident keeps one number for life (new_documents).
galleries:
  arrivals: {standing: travel-documents, erase_rank: 3, reserve_ids: 180d, new_documents: true, target_fmr: 0.0005,
             retention: 180d, supersede: true}
  visitors: {standing: travel-documents, erase_rank: 3, reserve_ids: 10y, new_documents: true, target_fmr: 0.0001,
             duplicate_check: new_subjects}
  drivers: {erase_rank: 3, reserve_ids: 10y, new_documents: true, target_fmr: 0.0001, duplicate_check: new_subjects}
  # Residents are known by the number of their identity card. A123456(3), A1234563 and a123456 (3) are one person.
  residents: {pattern: '[A-Z]{1,2}[0-9]{6}[0-9A]', case: upper, ignore: '() ', erase_rank: 3, reserve_ids: 10y,
              target_fmr: 0.0001, duplicate_check: new_subjects}

purposes:
  # 1a. A visitor leaves by self-service: against the photograph taken on arrival.
  - name: departure
    legal_basis: >-
      Immigration Ordinance (Cap. 115), self-service departure clearance;
      Personal Data (Privacy) Ordinance (Cap. 486); departmental guidelines on facial recognition
    classes: [echannel-departure]
    operations: [verify]
    galleries: [arrivals]
    pictures: unattended
    target_fmr: 0.0005
    min_age: 7
    max_reference_age: {0: 2y, 11: 5y, 18: 10y}
    max_frames: 3
    frames: until_clear
    max_references: 1
    compare_cameras: true
    min_quality: {inter_eye_distance: 30, sharpness: 20, under_exposure: 20, over_exposure: 20, pose_yaw: 30}
    poor_pictures: compare
    cases: {open: [refer], within: 10m, keep: 1d, keep_image: true}

  # 1a and 1c. A visitor who signed up for e-Channel leaves by self-service: against the photograph of the registration.
  - name: registered-departure
    legal_basis: >-
      Immigration Ordinance (Cap. 115), self-service departure clearance;
      Personal Data (Privacy) Ordinance (Cap. 486); departmental guidelines on facial recognition
    classes: [echannel-departure]
    operations: [verify]
    galleries: [visitors]
    pictures: unattended
    target_fmr: 0.0005
    min_age: 7
    max_reference_age: {0: 2y, 11: 5y, 18: 10y}
    max_frames: 3
    frames: until_clear
    max_references: 1
    compare_cameras: true
    min_quality: {inter_eye_distance: 30, sharpness: 20, under_exposure: 20, over_exposure: 20, pose_yaw: 30}
    poor_pictures: compare
    cases: {open: [refer], within: 10m, keep: 1d, keep_image: true}
    renewals: true

  # 1b. A visitor arrives at a counter: the camera's picture against the document's (the chip's DG2 as it was read, docs/decisions.md#passports),
  # then stored for the departure.
  - name: arrival
    legal_basis: >-
      Immigration Ordinance (Cap. 115), arrival clearance;
      Personal Data (Privacy) Ordinance (Cap. 486); departmental guidelines on facial recognition
    classes: [arrival-counter]
    operations: [compare, verify_document, enrol, analyse]
    galleries: [arrivals]
    pictures: attended
    target_fmr: 0.0005
    max_reference_age: {0: 2y, 11: 5y, 18: 10y}
    refer_fmr: 0.005
    retention: 180d
    supersede: true
    compare_cameras: true
    min_quality: {inter_eye_distance: 60, sharpness: 40, under_exposure: 50, over_exposure: 60, dynamic_range: 50,
                  illumination_uniformity: 40, pose_yaw: 50, pose_roll: 50}
    poor_pictures: compare
    keep_image: portrait
    cases: {open: [faces_differ, dead_end], within: 10m, keep: 30d, keep_image: portrait, refer_for: 7d}

  # 1c. A visitor signs up for e-Channel: against the document, for the same face under another identity, then enrolled.
  - name: visitor-registration
    legal_basis: >-
      Immigration Ordinance (Cap. 115), enrolment for self-service clearance;
      Personal Data (Privacy) Ordinance (Cap. 486); departmental guidelines on facial recognition
    classes: [registration-kiosk]
    operations: [compare, verify_document, identify, enrol, analyse]
    galleries: [visitors]
    pictures: unattended
    identify_for: duplicates
    target_fmr: 0.0001
    min_age: 7
    max_reference_age: {0: 2y, 11: 5y, 18: 10y}
    refer_fmr: 0.001
    target_fpir: 0.01
    gallery_size: 5000000
    calibration: gallery
    max_candidates: 5
    morphs: {gallery: visitors, bpcer: 0.01, gallery_size: 5000}
    compare_cameras: true
    min_quality: {inter_eye_distance: 60, sharpness: 40, under_exposure: 50, over_exposure: 60, dynamic_range: 50,
                  illumination_uniformity: 40, pose_yaw: 50, pose_roll: 50}
    poor_pictures: compare
    keep_image: portrait
    cases: {open: [uncertain, duplicate, faces_differ, dead_end], within: 10m, keep: 30d, keep_image: true,
            second_officer: [duplicate]}
    priority: kiosk

  # 1d and 2. A driver in the car, at every supplier's kiosk: against the enrolled driver.
  - name: vehicle-clearance
    legal_basis: >-
      Immigration Ordinance (Cap. 115), self-service vehicle clearance;
      Personal Data (Privacy) Ordinance (Cap. 486); departmental guidelines on facial recognition
    classes: [vehicle-echannel]
    operations: [verify]
    galleries: [drivers]
    pictures: unattended
    target_fmr: 0.0005
    max_frames: 3
    frames: until_clear
    compare_cameras: true
    min_quality: {inter_eye_distance: 30, sharpness: 20, under_exposure: 20, over_exposure: 20, pose_yaw: 30}
    poor_pictures: compare
    cases: {open: [refer], within: 10m, keep: 1d, keep_image: true}
    renewals: true

  # 4a. A resident applies for a card: against the stored record; the new photograph is stored, too.
  - name: id-application
    legal_basis: >-
      Registration of Persons Ordinance (Cap. 177) and Regulations (Cap. 177A);
      Personal Data (Privacy) Ordinance (Cap. 486); departmental guidelines on facial recognition
    classes: [id-registration-counter]
    operations: [verify, enrol, analyse]
    galleries: [residents]
    pictures: attended
    target_fmr: 0.0001
    max_reference_age: {0: 2y, 11: 5y, 18: 10y}
    references: fused
    refer_fmr: 0.001
    target_fpir: 0.01
    gallery_size: 30000000
    calibration: gallery
    duplicate_check: new_subjects
    min_quality: {inter_eye_distance: 60, sharpness: 40, under_exposure: 50, over_exposure: 60, dynamic_range: 50,
                  illumination_uniformity: 40, pose_yaw: 50, pose_roll: 50}
    poor_pictures: compare
    keep_image: portrait
    cases: {open: [uncertain, duplicate, faces_differ, dead_end], within: 10m, keep: 30d, keep_image: portrait,
            second_officer: [duplicate], refer_for: 7d}

  # 4a. A resident who applies for the first time: against the whole register, then enrolled.
  - name: id-first-application
    legal_basis: >-
      Registration of Persons Ordinance (Cap. 177) and Regulations (Cap. 177A);
      Personal Data (Privacy) Ordinance (Cap. 486); departmental guidelines on facial recognition
    classes: [id-registration-counter]
    operations: [identify, enrol, analyse]
    galleries: [residents]
    pictures: attended
    identify_for: duplicates
    target_fmr: 0.0001
    target_fpir: 0.01
    gallery_size: 30000000
    calibration: gallery
    duplicate_check: always
    min_quality: {inter_eye_distance: 60, sharpness: 40, under_exposure: 50, over_exposure: 60, dynamic_range: 50,
                  illumination_uniformity: 40, pose_yaw: 50, pose_roll: 50}
    poor_pictures: compare
    keep_image: portrait
    cases: {open: [duplicate, faces_differ, dead_end], within: 10m, keep: 30d, keep_image: portrait,
            second_officer: [duplicate], refer_for: 7d}

  # 4b. A resident collects the card by self-service: against the applicant's record.
  - name: id-collection
    legal_basis: >-
      Registration of Persons Ordinance (Cap. 177) and Regulations (Cap. 177A);
      Personal Data (Privacy) Ordinance (Cap. 486); departmental guidelines on facial recognition
    classes: [id-collection-kiosk]
    operations: [verify, analyse]
    galleries: [residents]
    pictures: unattended
    target_fmr: 0.0001
    min_age: 7
    max_reference_age: {0: 2y, 11: 5y, 18: 10y}
    references: fused
    attempts: {limit: 5, window: 1h}
    compare_cameras: true
    min_quality: {inter_eye_distance: 30, sharpness: 20, under_exposure: 20, over_exposure: 20, pose_yaw: 30}
    poor_pictures: compare
    cases: {open: [refer], within: 10m, keep: 1d, keep_image: true}
    renewals: true
    priority: kiosk

  # 5. An applicant brings a photograph: the live picture against it, its quality judged, the register searched for a morph. Or
  # the kiosk takes the photograph, with Analyse. Pictures are stored only in a case.
  - name: passport-photo
    legal_basis: >-
      Hong Kong Special Administrative Region Passports Ordinance (Cap. 539);
      Registration of Persons Ordinance (Cap. 177), use of the register to prevent fraud;
      Personal Data (Privacy) Ordinance (Cap. 486); departmental guidelines on facial recognition
    classes: [passport-application-kiosk]
    operations: [compare, analyse]
    pictures: unattended
    target_fmr: 0.0001
    refer_fmr: 0.001
    morphs: {gallery: residents, bpcer: 0.01, gallery_size: 5000}
    cases: {open: [uncertain, dead_end], within: 10m, keep: 30d, keep_image: true}
    compare_cameras: true
    min_quality: {inter_eye_distance: 60, sharpness: 40, under_exposure: 50, over_exposure: 60, dynamic_range: 50,
                  illumination_uniformity: 40, pose_yaw: 50, pose_roll: 50}
    poor_pictures: compare
    portrait: true
    priority: kiosk

  # Drivers are enrolled at headquarters from their applications.
  - name: driver-enrolment
    legal_basis: >-
      Immigration Ordinance (Cap. 115), enrolment for self-service vehicle clearance;
      Personal Data (Privacy) Ordinance (Cap. 486); departmental guidelines on facial recognition
    classes: [admin]
    operations: [compare, identify, enrol]
    galleries: [drivers]
    pictures: files
    identify_for: duplicates
    target_fmr: 0.0001
    refer_fmr: 0.001
    target_fpir: 0.05
    gallery_size: 500000
    calibration: gallery
    duplicate_check: new_subjects
    max_candidates: 5
    morphs: {gallery: drivers, bpcer: 0.04, gallery_size: 20000}
    min_quality: {inter_eye_distance: 60, sharpness: 40, under_exposure: 50, over_exposure: 60, dynamic_range: 50,
                  illumination_uniformity: 40, pose_yaw: 50, pose_roll: 50}
    poor_pictures: compare
    keep_image: portrait
    cases: {open: [uncertain, duplicate, faces_differ], within: 7d, keep: 30d, keep_image: true, second_officer: [duplicate]}
    priority: kiosk

  # The former system's people are imported once, without a search for each person (docs/import.md). List the day of each
  # capture, since an arrival's 180 days count from it. Import the residents' earlier portraits, too: searches then miss fewer.
  # Afterwards run `biomatch policy close register-import`, and look for duplicates. Until then `biomatch doctor` warns of it.
  - name: register-import
    legal_basis: >-
      Registration of Persons Ordinance (Cap. 177) and Regulations (Cap. 177A);
      Immigration Ordinance (Cap. 115), records of arrivals and of self-service clearance
    classes: [admin]
    operations: [enrol, read]
    galleries: [arrivals, visitors, drivers, residents]
    pictures: files
    poor_pictures: compare
    keep_image: portrait
    cases: {open: [faces_differ], keep: 30d, keep_image: portrait}
    priority: bulk

  # How strictly each gallery has to be searched is measured on its own people (docs/operate.md). Cameras are commissioned, too.
  - name: calibration
    legal_basis: Personal Data (Privacy) Ordinance (Cap. 486), data protection principle 2, accuracy
    classes: [admin]
    operations: [calibrate]
    galleries: ["*"]
    officers: authenticated

  # Who is enrolled under two names? Among eight million, this rate lists some 40,000 pairs of strangers, too.
  - name: duplicates
    legal_basis: >-
      Registration of Persons Ordinance (Cap. 177), use of the register to prevent fraud;
      Personal Data (Privacy) Ordinance (Cap. 486); departmental guidelines on facial recognition
    classes: [admin]
    operations: [duplicates, image]
    galleries: [residents, visitors, drivers]
    target_fpir: 0.01
    gallery_size: 30000000
    calibration: gallery
    officers: authenticated

  # Another machine fetches the whole store, encrypted to a key that it names. Only that machine gets this class.
  - name: backup
    legal_basis: Personal Data (Privacy) Ordinance (Cap. 486), security of what is held
    classes: [backup]
    operations: [backup]

  # The second daemon (docs/machines.md); it follows whichever of the two is the leader.
  - name: standby
    legal_basis: Personal Data (Privacy) Ordinance (Cap. 486), security of what is held
    classes: [standby]
    operations: [follow]

  # Root on the standby's machine makes it the leader, even if the administrator's key is lost with the leader's machine.
  - name: promotion
    legal_basis: Personal Data (Privacy) Ordinance (Cap. 486), security of what is held
    classes: [promoter]
    operations: [promote]

  # Daemons with a shared log split large searches (docs/machines.md). Only they get this class: it sees exact scores.
  - name: nodes
    legal_basis: that of the search which is split
    classes: [node]
    operations: [share]
    galleries: ["*"]

  # Galleries, and the deletion of data that may no longer be kept, also after a restore (`biomatch audit replay`).
  - name: administration
    legal_basis: Personal Data (Privacy) Ordinance (Cap. 486), retention and erasure
    classes: [admin]
    operations: [admin, read, delete]
    galleries: ["*"]
    officers: authenticated

  # Officers decide the cases: travellers whom a gate has referred, faces that are not the subject's, and applications.
  - name: casework
    legal_basis: Immigration Ordinance (Cap. 115), examination by an officer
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
    legal_basis: Personal Data (Privacy) Ordinance (Cap. 486), access, correction and erasure
    classes: [registrar]
    operations: [read, image, cases, history, hold, update, delete, export]
    galleries: ["*"]
    pictures: files
    senior_rank: 3
    poor_pictures: compare
    keep_image: portrait
    target_fpir: 0.01
    gallery_size: 30000000
    calibration: gallery
    cases: {open: [duplicate, faces_differ], keep: 30d, keep_image: portrait, second_officer: [duplicate, faces_differ]}

  # Registrars find the records that need work: `biomatch gallery check` and `biomatch renewals`. This shows every subject's id.
  - name: register-check
    legal_basis: Personal Data (Privacy) Ordinance (Cap. 486), accuracy
    classes: [registrar]
    operations: [list]
    galleries: ["*"]

  # The policy itself: shown, and changed by two persons where policy.activation is two_persons (docs/operate.md#require-two-persons).
  - name: policy
    legal_basis: Personal Data (Privacy) Ordinance (Cap. 486), data protection principles 4 and 5
    classes: [admin]
    operations: [read_policy, propose_policy, approve_policy]
    officers: authenticated

  # The audit log: auditors sign and export it, and prove from an export what was decided. They see no galleries.
  - name: audit
    legal_basis: Personal Data (Privacy) Ordinance (Cap. 486), data protection principles 4 and 5
    classes: [auditor]
    operations: [audit, report]

  # The timer that archives the audit log. It can do nothing until keep_audit states an age.
  - name: archive
    legal_basis: Personal Data (Privacy) Ordinance (Cap. 486), data protection principle 2
    classes: [archiver]
    operations: [archive]

  # Data that a court or an investigation needs is not erased.
  - name: legal-hold
    legal_basis: Personal Data (Privacy) Ordinance (Cap. 486), section 26, legal proceedings and prevention of crime
    classes: [admin]
    operations: [hold, read]
    galleries: ["*"]
    officers: authenticated

  # Officers looking into a case of several identities: exact scores. Every call needs a personal certificate.
  - name: investigation
    legal_basis: >-
      Immigration Ordinance (Cap. 115), investigation of multiple identities;
      Personal Data (Privacy) Ordinance (Cap. 486); departmental guidelines on facial recognition
    classes: [admin]
    operations: [verify, compare, identify, identify_stored, read, analyse, extract]
    galleries: ["*"]
    pictures: files
    identify_for: duplicates
    target_fmr: 0.0001
    target_fpir: 0.05
    gallery_size: 50000000
    calibration: gallery
    max_candidates: 50
    raw_scores: true
    officers: authenticated
    priority: bulk

# When the endpoints have to be connected (docs/operate.md#find-offline-gates). These hours are examples: put your own here. Other sites are
# always open.
opening:
  max_wait: 2m
  utc_offset: "+08:00"
  hours:
    lo-wu: 06:30-24:00
    hung-hom: 07:30-21:30
    lok-ma-chau-spur-line: 06:30-22:30
    man-kam-to: 07:00-22:00
    sha-tau-kok: 07:00-22:00
    china-ferry-terminal: 07:00-24:00
    tuen-mun-ferry-terminal: 07:00-22:00
    shenzhen-bay: 06:30-24:00
    west-kowloon-high-speed-rail: 06:30-23:30
    kai-tak-cruise-terminal: irregular
    smart-id-card-replacement-centres: Mon-Sat 08:00-22:00
    registration-of-persons-offices: [Mon-Fri 09:00-16:30, Sat 09:00-12:30]
    branch-offices: [Mon-Fri 09:00-16:30, Sat 09:00-12:30]
    immigration-headquarters: [Mon-Fri 09:00-16:30, Sat 09:00-12:30]

# The endpoints, as the operator publishes them: 1,395, and the offices from which the service is administered. An endpoint's
# certificate names biomatch://hongkong/<site>/<class>/<number>, with numbers from 1 to the count.
estate:
  # Immigration control
  - {site: airport, class: echannel-departure, count: 33}
  - {site: airport, class: arrival-counter, count: 96}
  - {site: airport, class: registration-kiosk, count: 8}
  - {site: lo-wu, class: echannel-departure, count: 82}
  - {site: lo-wu, class: arrival-counter, count: 70}
  - {site: hung-hom, class: echannel-departure, count: 8}
  - {site: hung-hom, class: arrival-counter, count: 15}
  - {site: lok-ma-chau, class: echannel-departure, count: 23}
  - {site: lok-ma-chau, class: arrival-counter, count: 35}
  - {site: lok-ma-chau, class: vehicle-echannel, count: 26}
  - {site: lok-ma-chau-spur-line, class: echannel-departure, count: 53}
  - {site: lok-ma-chau-spur-line, class: arrival-counter, count: 36}
  - {site: man-kam-to, class: echannel-departure, count: 9}
  - {site: man-kam-to, class: arrival-counter, count: 15}
  - {site: man-kam-to, class: vehicle-echannel, count: 12}
  - {site: sha-tau-kok, class: echannel-departure, count: 5}
  - {site: sha-tau-kok, class: arrival-counter, count: 4}
  - {site: sha-tau-kok, class: vehicle-echannel, count: 6}
  - {site: china-ferry-terminal, class: echannel-departure, count: 17}
  - {site: china-ferry-terminal, class: arrival-counter, count: 30}
  - {site: china-ferry-terminal, class: registration-kiosk, count: 2}
  - {site: macau-ferry-terminal, class: echannel-departure, count: 28}
  - {site: macau-ferry-terminal, class: arrival-counter, count: 18}
  - {site: macau-ferry-terminal, class: registration-kiosk, count: 7}
  - {site: tuen-mun-ferry-terminal, class: echannel-departure, count: 3}
  - {site: tuen-mun-ferry-terminal, class: arrival-counter, count: 4}
  - {site: tuen-mun-ferry-terminal, class: registration-kiosk, count: 1}
  - {site: shenzhen-bay, class: echannel-departure, count: 39}
  - {site: shenzhen-bay, class: arrival-counter, count: 36}
  - {site: shenzhen-bay, class: vehicle-echannel, count: 50}
  - {site: kai-tak-cruise-terminal, class: echannel-departure, count: 7}
  - {site: kai-tak-cruise-terminal, class: arrival-counter, count: 15}
  - {site: west-kowloon-high-speed-rail, class: echannel-departure, count: 29}
  - {site: west-kowloon-high-speed-rail, class: arrival-counter, count: 66}
  - {site: immigration-headquarters, class: registration-kiosk, count: 2}

  # The Hong Kong-Zhuhai-Macao Bridge, from another integrator. Put your suppliers' names here.
  - supplier: supplier-c
    groups:
      - {site: hong-kong-zhuhai-macao-bridge, class: echannel-departure, count: 40}
      - {site: hong-kong-zhuhai-macao-bridge, class: arrival-counter, count: 55}
      - {site: hong-kong-zhuhai-macao-bridge, class: vehicle-echannel, count: 30}
      - {site: hong-kong-zhuhai-macao-bridge, class: registration-kiosk, count: 2}

  # Smart identity card
  - {site: registration-of-persons-offices, class: id-registration-counter, count: 91}
  - {site: registration-of-persons-offices, class: id-collection-kiosk, count: 7}
  - {site: smart-id-card-replacement-centres, class: id-registration-counter, count: 229}
  - {site: smart-id-card-replacement-centres, class: id-collection-kiosk, count: 18}

  # Electronic passport
  - {site: branch-offices, class: passport-application-kiosk, count: 25}
  - {site: immigration-headquarters, class: passport-application-kiosk, count: 8}

  # Administration. An officer's certificate may name any of the sites above.
  - {site: immigration-headquarters, class: admin, count: 4}
  - {site: immigration-headquarters, class: officer, count: 500, any_site: true}
  - {site: immigration-headquarters, class: auditor, count: 2}
  - {site: immigration-headquarters, class: archiver, count: 2}
  - {site: immigration-headquarters, class: standby, count: 2}
  - {site: immigration-headquarters, class: promoter, count: 2}
  - {site: immigration-headquarters, class: registrar, count: 20}
  - {site: immigration-headquarters, class: backup, count: 1}
  - {site: immigration-headquarters, class: node, count: 3}
