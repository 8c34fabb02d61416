# The commands of biomatch. `make generated` writes commands.gen.c, commands.gen.h and biomatch(1) from this file. The
# shells' completions ask the program.

# By their long names. The type of the field in struct options (cli.h) says how a value is read: bool, char *,
# struct list, int64_t for a time, unsigned or uint64_t for a number from 1 to `max`. `kind` names another reader.
# `field` is the option's name by default. With `bare`, the value may be left out, and is then that one.
# `manual` adds to `help` in the manual.
options:
  json:
    help: Print one JSON object, also for an error
    manual: >-
      It is the service's reply as protobuf's JSON with the names of the .proto files, 64-bit numbers as numbers, hashes
      in hexadecimal and other bytes by their length alone. An error is an object `error` with `message` and, where they
      are known, `status`, `reason`, `field` and `hint`; it also goes to standard output. A wrong command line is always
      reported as text on standard error.
  purpose:
    value: NAME
    help: The purpose of the call, as the policy names it (BIOMATCH_PURPOSE) [the only one that fits]
    manual: If several purposes allow this endpoint the call, the error lists them.
  profile:
    value: NAME
    help: Use this profile for options that are not given, see biomatch(1) (BIOMATCH_PROFILE) [default]
  target:
    value: HOST:PORT
    help: The service (BIOMATCH_TARGET)
    manual: Write an IPv6 address in brackets.
  cert:
    value: FILE
    field: certificate
    help: Certificate of this endpoint, PEM (BIOMATCH_CERT)
    manual: Intermediate certificates may follow it.
  key:
    value: FILE
    field: private_key
    help: Its private key, PEM (BIOMATCH_KEY)
    manual: Like every key, it may also be `credential:NAME` or a PKCS#11 URI; see KEYS in biomatchd.yaml(5).
  ca:
    value: FILE
    help: The CA of the service's certificate, PEM (BIOMATCH_CA)
    manual: No other CA is trusted.
  server-name:
    value: NAME
    help: Name in the service's certificate, where it is not HOST (BIOMATCH_SERVER_NAME)
  timeout:
    value: TIME
    field: timeout_ms
    kind: timeout
    help: Time allowed for a call, as in 500ms or 30s [30s]
    manual: From 1ms to 1h, connecting included.
  type:
    value: TYPE
    field: types
    help: The type of the encounter
  site:
    value: SITE
    field: sites
    help: Where it took place
  captured:
    value: TIME
    field: captured_s
    help: When the picture was taken [now]
  subjects:
    value: N
    field: with_subjects
    max: 4000000000
    help: Delete its subjects, too; N is their number in `gallery show`, within 1 %
  expires:
    value: TIME
    field: expires_s
    kind: end
    help: When the reference stops being used [never]
  until:
    value: TIME
    field: until_s
    kind: end
    help: When the list is erased, as in 6h or 2026-12-31T18:00+08:00; a new list needs it
  replace:
    help: Take everybody else off the list; without subjects, erase it
  expected:
    value: LIST
    help: Only the subjects on this list of expected travellers
  zone:
    value: CAMERA=AREA
    field: zones
    help: Follow only faces whose middle is in X,Y,WIDTH,HEIGHT, in pixels; a fifth number is their least width
  fps:
    value: N
    max: 1000
    help: Frames a second at which files were recorded [25]
  camera-ca:
    value: FILE
    field: camera_ca
    help: The CA of the cameras' HTTPS certificates, PEM [the system's CAs]
  area:
    value: AREA
    help: Look only at X,Y,WIDTH,HEIGHT, in pixels; a fifth number is the least width of a face
  check-settings:
    value: FILE
    help: Do not start if systemd would drop or misread a line of this file of settings
  aspect:
    value: W:H
    help: Stretch a squeezed picture to this shape, as in 16:9 [what the stream announces]
  ignore-timestamps:
    field: ignore_timestamps
    help: Date frames by their arrival, for a camera with wrong timestamps
    manual: The door then notices a pause, but not a link or a machine that is always too slow.
  max-age:
    value: TIME
    field: max_age_ms
    kind: timeout
    help: Never open on a frame that is older [1s]
  open-timeout:
    value: TIME
    field: open_timeout_ms
    kind: timeout
    help: Kill the command after this time [3s]
  sightings:
    help: Also print a line for each frame, with its faces and their passages
    manual: A gate needs these lines to open only for the nearest face. They have the key `faces`.
  withdraw:
    help: Forget the finding
  pattern:
    value: REGEX
    help: What the normal form of a subject id looks like, as in [A-Z][0-9]{7}
  case:
    value: CASE
    field: letter_case
    help: The letter case of the normal form, upper or lower [as written]
  ignore:
    value: CHARACTERS
    help: Characters that the normal form leaves out
  after:
    value: SUBJECT
    help: Go on after this subject
  wide:
    help: End every line with what the referral stops, and the endpoint of the capture
  barred:
    help: Also list the ids that are barred as second identities; a terminal always gets them
  flat:
    help: Each file is a person, under the file's name without its extension (folder only)
  enrol-erased:
    help: Enrol erased people and pictures again, instead of leaving them out (folder only)
  refuse-duplicates:
    help: Store the face only if no other subject has it
  capture:
    value: FILE
    help: A live capture of the applicant, who brought the picture (one file only)
    manual: The picture is stored only if it passes as with `compare`. The purpose needs `morphs`.
  encounter:
    value: ID
    help: Id of the encounter (one file only)
  force:
    help: Promote a standby without a handover; what it lacks is lost, and a replay is due
  confirm:
    help: Confirm that the doubtful settings are meant; another person still has to approve
  close:
    help: Replay nothing, and declare that no erased person is back, so that stored faces decide again
  request-id:
    value: ID
    help: Id under which the write can be repeated [random]
  report:
    value: FILE
    help: File for the outcome of each picture (folder only) [FOLDER.enrol.jsonl, LIST.report.csv]
  list:
    value: FILE
    field: lists
    help: "A table that says who is who in the folder: file, subject, captured, keep-until, type, site"
  column:
    value: NAME=HEADING
    field: columns
    help: The list's heading for one of these columns, as in subject=HKID; repeatable
    manual: With an empty heading the column is not read.
  dates:
    value: ORDER
    help: "dmy or mdy: whether 01/02/2026 in the list has the day or the month first [as its other dates show]"
  encoding:
    value: NAME
    help: The list's encoding, as in windows-1252, big5-hkscs or utf-16le [by its byte order mark, or UTF-8]
  ids-as-listed:
    help: Accept ids that look as if a spreadsheet had changed them, as 123 for the file 000123.jpg
  jobs:
    value: N
    max: 64
    help: Pictures on their way at a time (folder only) [as many as the service takes]
  annotate:
    value: FILE
    help: Write the picture with faces, landmarks and decision to a new PNG file
    manual: "The file holds a face: delete it when you no longer need it."
  portrait:
    value: FILE
    help: Cut a portrait of 35 by 45 millimetres out of the picture, and write it to a new JPEG file
    manual: Only that part is judged. The file is written only if the portrait is usable.
  image:
    value: FILE
    field: images
    help: A further frame of the same capture; repeatable
    manual: The purpose's `max_frames` limits their number.
  age:
    value: AGE
    help: The person's years or date of birth (2015-01-31, 1950-06 or 1950), for rules about age
  document:
    value: FILE
    help: The picture of the person's document; the face is stored only if it matches
  dg2:
    value: FILE
    help: The EF.DG2 of the document's chip, in place of its picture
  sod:
    value: FILE
    help: The EF.SOD of that chip
  issued:
    value: TIME
    field: issued_s
    help: When the document was issued, or its picture taken
  stored:
    help: Exit with 0 if the case's write is stored, 1 if it is dropped, and otherwise 3
  dg1:
    value: FILE
    help: "The chip's DG1: check its machine-readable zone and issuing state, too"
  max:
    value: N
    field: max_candidates
    max: 1000
    help: The most candidates to return [the purpose's limit]
  nearest:
    value: N
    max: 256
    help: List the N nearest people without a threshold, and decide nothing
  subject:
    value: SUBJECT
    field: subjects
    help: Only this subject; repeatable
  from:
    value: TIME
    field: from_s
    help: Only encounters captured at or after this time
  before:
    value: TIME
    field: before_s
    help: Only encounters captured before this time
  out:
    value: DIR
    field: output
    help: Write the pictures that are kept of each pair to this directory
  first:
    value: N
    kind: place
    help: The number that the export must begin with [1]
  open-cases:
    value: N
    max: 500
    bare: 100
    help: Open cases for the N most similar pairs that have none [100]
  on-file:
    value: FILE
    help: Write the picture on file to this new file
  resume:
    value: FILE
    help: Keep the progress in this file, and go on from there if it exists
  gallery:
    value: NAME
    help: The gallery to measure
  probes:
    value: N
    max: 30000
    help: People to search for, 60 to 30000 [3000]
  dry-run:
    help: Print the result and keep nothing
  officer:
    value: NAME
    help: Who decides, by name or staff number
    manual: A call needs it unless a personal certificate or BIOMATCH_SESSION names the officer.
  staff-id:
    value: ID
    help: The officer's staff id, as cards and provider have it
  rank:
    value: N
    max: 99
    help: The officer's rank, 1 to 99 [none]
  opened-for:
    value: PURPOSE
    help: Only cases that were opened under this purpose; repeatable
  queue:
    help: Only open and claimed cases, the most urgent first
  take-over:
    help: Take the case from another officer, as a senior
  review:
    help: Claim a decided case to see its pictures, as a senior
  note:
    value: TEXT
    help: Why, 500 characters at most
  bar:
    value: ID
    help: With `same` about two ids on file, the one that is barred
  revision:
    value: N
    max: 1000000000
    help: Refuse the finding if the case no longer has this revision, as shown with the case
  operation:
    value: NAME
    field: operations
    help: Only this operation, as in Verify; repeatable
  outcome:
    value: NAME
    field: outcomes
    help: Only this outcome, as in DENIED; repeatable
  endpoint:
    value: URI
    help: Only calls of this endpoint
  entries:
    value: N
    help: End a file at the first checkpoint after so many entries [1000000]
  node:
    value: NAME
    help: The log of this node of a cluster [that of --target]
  all-nodes:
    help: The logs of all nodes of a cluster, in one folder
  nightly:
    help: As the timer, take the entries of all nodes that are due under the policy's keep_audit
  no-prune:
    help: Write the files, and leave the log as it is
  salvage:
    help: Go on past damaged records, and list them
  prune-profile:
    value: NAME
    help: Prune with the certificate of this profile
  prune-purpose:
    value: NAME
    help: Prune under this purpose [that of --prune-profile, or --purpose]
  store-key:
    value: FILE
    help: The store key, by which GALLERY and SUBJECT become a pseudonym
  cursor:
    value: FILE
    help: Keep the place in the log in this file, and continue from there
  sent:
    value: FILE
    help: A file that the forwarder of --out writes whenever it has sent lines
    manual: If that file stays older than the lines, the service reports that the feed has stopped.
  once:
    help: Stop at the end of the log
  interval:
    value: TIME
    field: interval_ms
    kind: timeout
    help: Time between two calls at the end of the log [1s]
  public-key:
    value: FILE
    field: public_keys
    help: Public key of the log, PEM; repeatable if the key was changed
    manual: Required. A file may have several keys.
  month:
    value: MONTH
    kind: month
    help: The month, as in 2026-11 [the last one that is over]
  config:
    value: FILE
    help: The service's configuration [/etc/biomatchd/biomatchd.yaml]
  pack:
    value: NAME
    help: The model pack, as `biomatch packs` lists it [sface if it can be fetched]
  second-policy:
    value: FILE
    help: Play the list under this policy, too, and show who is treated differently
  second-purpose:
    value: NAME
    help: The same for another purpose
  second-pack:
    value: NAME
    help: The same for another model pack
  by:
    value: HEADING
    help: Show the results for each value of this column; repeatable [site, age, and columns with few values]
  passed:
    value: WORD
    help: A further word with which the former system let somebody through; repeatable
  stopped:
    value: WORD
    help: A further word with which it stopped somebody; repeatable
  folder:
    value: DIR
    help: Where the paths in the list begin [the list's folder]
  pictures:
    help: Put the pictures of the listed rows into the page
  port:
    value: N
    max: 65535
    help: The port of the page [8440, or a free one]
  service-port:
    value: N
    max: 65535
    help: The port of the service, if it is free [any]
  in-container:
    help: Serve the page on the container's network; publish its port on 127.0.0.1 alone
  no-browser:
    help: Print the page's address, and open no browser
  source:
    value: PATH
    help: Read the models from this folder, file or offline bundle instead of the hub
  into:
    value: DIR
    help: The directory of packs [share/biomatch/packs of the installation]
  liveness:
    value: DIR
    help: Give the pack in this directory the three liveness networks
  default:
    field: is_default
    help: Fetch the pack of new installations, or say in one line that this is not possible
  request:
    help: Make a certificate request for your own CA instead of a new CA
  days:
    value: N
    kind: days
    max: 36500
    help: Days of validity, or a time such as 5y [365]
  signer:
    value: CA
    field: signers
    help: The CA that signs, CA.pem and CA.key [pki/ca beside the configuration]
  policy:
    value: FILE
    help: A policy's file, or cards, doors, example or hongkong [policy.file of the configuration]
  seen:
    value: FILE
    help: A saved copy of a daemon's page /certificates, for a CA without a network
  all:
    help: All certificates of this machine's daemon, gateways, doors and profiles
  requests:
    value: DIR
    help: Sign the devices' own requests in this folder, and make no keys
  class:
    value: CLASS
    field: classes
    help: Only this class; repeatable [all that serve travellers]
  renew:
    help: Renew the certificates even if they do not end soon, and make no keys
  update:
    help: Give an existing service the options that its policy needs, and make no keys
  use-key:
    value: KEY
    help: Use this key instead of making one; for a PKCS#11 URI, OUT.key holds the URI
  ed25519:
    help: Make an Ed25519 key instead of a P-256 one

# The options of every command, and of those that need a purpose or a connection.
shared:
  common: [json]
  purpose: [purpose]
  connect: [profile, target, cert, key, ca, server-name, timeout]

# The headings of the help and the manual, each with the first words of its commands. A command whose first word is not
# listed comes under the last heading.
topics:
  Start here: [try, evaluate, init, doctor, enrol, verify, identify, compare]
  Pictures, passports and lanes: [analyse, extract, verify-document, walk, door, expect, expected]
  People and their records: [subject, encounter, duplicates, renewals, retention]
  Galleries: [gallery]
  Officers: [cases, sign-in, sign-out, end-sign-in]
  Accuracy and models: [report, calibrate, liveness, packs, model]
  Policy: [policy]
  Audit log: [audit]
  Certificates and keys: [cert, renew, key, csca]
  Running the service: [health, top, estate, reload, backup, standby, node, outage, version]

# These commands make calls of several operations. Without --purpose, all use the purpose that allows this one.
leading_operations: {enrol: enrol, duplicates: duplicates}

# Words that people try as commands, and what the error then suggests, the likeliest first: a command, an option of
# biomatchd, or another program with its summary. The last words of commands and the daemon's options need no entry.
hints:
  delete remove rm: [subject delete, subject delete-encounter, gallery delete, cert revoke, node retire, model drop]
  erase forget purge unenrol unenroll: [subject delete, retention run]
  import enroll register: [enrol]
  add new create: [enrol, gallery create, cert endpoint]
  search find recognise recognize: [identify, subject show, audit query]
  match authenticate: [verify, compare, identify]
  detect quality: [analyse]
  person people user users: [subject show, subject list, subject delete]
  ls: [subject list, gallery list, cases list, policy list, cert list]
  show get info: [subject show, gallery show, cases show, policy show, cert list, model status]
  dedup deduplicate: [duplicates]
  unlock unblock: [cases referrals, cases lift]
  certificate certificates issue tls: [cert endpoint, cert officers, cert list, cert revoke]
  setup install: [init]
  demo test: [try, evaluate]
  status ping: [health, doctor, top]
  check validate: [doctor, --check-config, --fsck, audit verify]
  config configure: [init, --check-config, reload]
  stats metrics monitor: [top, report]
  snapshot save: [backup, --backup]
  recover repair: [--fsck, --mend, --restore]
  failover switchover: [standby promote]
  start serve run: [systemctl start biomatchd: Start the installed service, try]
  stop: [systemctl stop biomatchd: Stop the installed service]
  restart: [reload, systemctl restart biomatchd: Restart the installed service]
  log logs: [journalctl -u biomatchd: Show the log of the installed service, audit query]

# The first words of commands that have two.
groups:
  subject: "The stored data of a person: show, export, hold, delete"
  gallery: "Galleries: create, list, show, delete"
  cases: "Decisions that officers make: next, show, decide, review"
  policy: "The policy: show, propose, approve"
  key: The store key and its generations
  audit: "The audit log: query, follow, export, archive, check, prune"
  standby: The standby daemon
  node: "The nodes of a cluster: prepare, retire"
  outage: "Gates without the log or the leader: extend, passes"
  cert: "Keys and certificates: make, sign, renew, fetch, list, revoke"
  encounter: "One encounter of a subject: update, place, move"
  model: "A second model: stage, cut over, roll back, drop"
  liveness: "Thresholds of cameras: show, accept, withdraw"
  retention: Erasure of what has expired
  csca: The certificates of the states that sign passports

#   usage     the arguments, or a list of their forms. Their number follows from it, unless `arguments` has [least, most]
#   run       the function that returns the exit code; or `call`, a struct call, where one RPC is all
#   needs     `connection` or `nothing`; by default a connection and a purpose
#   options   their names; `name: text` has another help here, `name=VALUE: text` another name of the value, too
#   manual    in place of the summary in the manual: a text, or one for each form
#   program   the source of another program that runs some forms; the manual lists its options, too
commands:
  enrol:
    usage: [GALLERY SUBJECT FILE, GALLERY FOLDER]
    summary: Enrol a face, or a folder of pictures by its subfolders, its file names or a list
    run: run_enrol
    options:
      - type
      - site
      - captured: When the picture was taken [now; in a folder, as its EXIF data says]
      - expires
      - refuse-duplicates
      - document
      - dg2
      - sod
      - dg1
      - issued
      - age
      - capture
      - encounter
      - request-id: Id under which the write can be repeated (one file only)
      - flat
      - list
      - column
      - dates
      - encoding
      - ids-as-listed
      - dry-run: Name the rows and files that need attention, and store nothing (folder only)
      - enrol-erased
      - confirm: Go on although a purpose could then no longer search the gallery, or a dump has left its erasures unknown (folder only)
      - report
      - jobs
    examples:
      - enrol residents A123 passport.jpg --type=registration
      - enrol arrivals K123 live.jpg --document=passport.jpg --age=34
      - enrol arrivals K123 live.jpg --dg2=EF.DG2 --sod=EF.SOD --dg1=EF.DG1
      - enrol residents faces/ --jobs=8
      - enrol people export/photos --flat --dry-run
      - enrol residents photos/ --list=people.csv --dry-run
    manual:
      GALLERY SUBJECT FILE: >-
        Enrols the face as an encounter of the subject, which need not exist yet. Repeating the command with the same
        file within a day stores nothing more. The request id follows from the request by default, and the service makes
        the id of the encounter. Without `--request-id`, a request whose answer was erased, or that stored nothing and
        opened no case, is sent once more under a new id, so that the answer is current. A failed comparison is not,
        because that would use a second attempt.

        With `--document`, or `--dg2` and `--sod`, FILE is the live capture. It is stored only if it matches the
        document, and the chip is authentic. If the answer names a case, the verdict stores or drops the face. Wait for
        it with `cases wait --stored`.
      GALLERY FOLDER: >-
        Enrols every picture of a folder that holds one folder for each subject, as in `folder/subject/picture.jpg`.
        With `--flat`, each file is a person instead, as in `folder/subject.jpg`.
        With `--list`, a table in CSV names the subject of each file. Hidden files and those that systems
        leave, like `Thumbs.db`, are skipped. Every other file that is not stored is named with its cause, and the
        outcomes are written to a report; see FILES. A folder without any file for a subject is an error.

        The summary counts the people. If several files of a new subject differ from its first, and none matches, it
        says what was stored under that name. After four such files were referred, the subject's others are skipped.

        A picture that its subject has already is not stored again, whatever its name or encoding. A copy of another
        subject's picture is not stored, unless a list names the subjects. The summary names both ids, and also two
        ids whose photographs clearly show one person. Above 10,000 files or references, only identical files are
        found. The import stops before the gallery outgrows the calibration of a purpose, unless you give `--confirm`.

        The time of capture comes from the list, else from `--captured`, else from the picture's EXIF data. Pictures
        without one count as captured today, and the summary says how many. But under `supersede`, such a picture is
        not stored if its subject has one of that type.

        Each run asks the service what it has, and sends the rest. So the same command continues an interrupted run. It
        names erased people, and pictures that are not newer than an erased one. They are left out, unless you give
        `--enrol-erased`. If the purpose lacks the operation `read`, it does not learn when or how they were erased,
        every other file is sent, and the service recognises those that it has. Ctrl-C lets the running calls finish. A
        terminal shows a progress bar.

  verify:
    usage: GALLERY SUBJECT FILE
    summary: Is this the subject?
    run: run_verify
    options: [annotate, image, age]
    examples: verify residents A123 live.jpg
    manual: Is this the subject? Further frames of the same capture can be given with repeated `--image`.

  compare:
    usage: FILE FILE
    summary: Do two pictures show the same person?
    run: run_compare
    options: [annotate, age, captured]
    examples:
      - compare live.jpg passport.jpg
      - compare live.jpg passport.jpg --annotate=seen.png
    manual: >-
      Do two pictures show the same person? No face is written to disk. `--captured` is the time of the second picture,
      for a purpose's `max_reference_age`.

  verify-document:
    usage: DG2 SOD FILE
    summary: Is this the person of this passport chip, and is its signature valid?
    run: run_verify_document
    options: [dg1, age, captured]
    examples: verify-document EF.DG2 EF.SOD live.jpg
    manual: >-
      Does the picture show the person of an electronic passport, and is the chip's signature valid? The first two files
      are EF.DG2 and EF.SOD as read from the chip. For a document that is not authentic, the exit status is that of no
      match; for one that could not be judged, that of a referral. `--dg1` names the chip's EF.DG1, whose
      machine-readable zone and issuing state are then checked, too.

  identify:
    usage: [GALLERY... FILE, GALLERY... FOLDER]
    summary: Who is this?
    run: run_identify
    options:
      - image
      - max
      - nearest
      - type: Only encounters of this type; repeatable
      - site: Only encounters at this site; repeatable
      - subject
      - expected
      - from
      - before
      - jobs: Calls in flight (folder only) [4]
    examples:
      - identify residents visitors live.jpg --max=5
      - identify residents pictures/
    manual:
      GALLERY... FILE: >-
        Searches up to sixteen galleries for the face and lists the candidates above the threshold, best first.
        `--nearest` needs the operation `nearest`. Its exit status 0 means that a list was printed, not a match.
      GALLERY... FOLDER: >-
        Searches for the face in every file of a folder, at any depth, and prints a line for each answer; with `--json`
        a JSON object for each.

  expect:
    usage: LIST [SUBJECT...]
    summary: Put subjects on a list of expected travellers
    run: run_expect
    options:
      - until
      - gallery: The gallery of the subjects [the purpose's only one]
      - list: A table with further subjects in a column, such as a carrier's manifest; repeatable
      - column=subject=HEADING: The table's heading for the subjects
      - encoding
      - ids-as-listed
      - replace
      - dry-run: Print the summary, and change nothing
      - request-id
    examples:
      - expect CX251 A123 B456 --until=2026-12-31T18:00:00Z
      - expect CX251 --list=manifest.csv --until=6h --replace
    manual: >-
      Puts up to 5000 subjects on a list, which need not exist yet, and names those who are not enrolled. Identify and
      Walk search such a list less strictly than the whole gallery, at the same rate of false positives. The list is
      erased at its time. The purpose needs the operation `expect`.

      A table is read and checked like the list of `enrol`; a single column needs no header. The exit status is 4 if
      rows were refused. It is 3 if a row ends before the subject's column, or if the table, or the whole list, names
      nobody who is enrolled. In both cases `--replace` changes nothing if it would take somebody off the list. If cells
      are shifted or rows are joined, nothing is changed, and the exit status is 6.

  expected:
    summary: List the lists of expected travellers
    run: run_expected
    options:
      - gallery: The gallery [the purpose's only one]
    examples: expected --gallery=residents

  walk:
    usage: CAMERA=SOURCE...
    summary: Who walks past these cameras?
    run: run_walk
    options:
      - gallery: The gallery to search [the purpose's only one]
      - expected
      - zone
      - sightings
      - fps
      - camera-ca
    examples:
      - walk front=http://camera.example/video.mjpg --gallery=residents
      - walk front=lane.mjpeg --gallery=residents --fps=10
      - walk front=- --gallery=residents --zone=front=320,0,640,720
    manual: >-
      Feeds a walk-through lane from up to 16 cameras, and prints each passage at once as one line of JSON. The purpose
      needs the operation `walk`. A source is MJPEG, as plain JPEG frames of up to 2 MiB or as multipart: a file, a
      FIFO, `-` for standard input, or an HTTP or HTTPS URL. Convert anything else, such as RTSP, with
      `ffmpeg -i URL -q:v 3 -f mjpeg -`; for a video file, put `-re` first. A camera's password (Basic or Digest) goes
      into `~/.netrc`, or into the URL, where other users of the machine can see it. No proxy is used.

      A file plays at `--fps`, or slower if the service is behind, and loses no frame. All other sources are live: the
      newest frame is sent when the one before is answered, and the others are dropped. A FIFO waits for its next
      writer. The command connects again to an HTTP camera and, while a live source lasts, to the service, if the
      connection breaks or is silent for `--timeout`. `--target` may list several addresses with commas, the nearest
      first. Passages that are open when a stream breaks get no answer. Their numbers then begin at 1 again, and
      `stream` in each line counts up.

      The command ends with its sources, or at SIGTERM or Ctrl-C, once the open passages are answered. It then counts
      each camera's frames on standard error. The exit status does not depend on decisions. It is 4 if the service
      refused all frames of a camera, or if the sources have ended and a passage had an error. It is 5 if a camera
      refuses the first connection's URL or password, and 6 if a source cannot be read or is not MJPEG.

  door:
    usage: "[CAMERA [COMMAND]]"
    summary: Open a door for the people whom its camera recognises
    run: run_door
    arguments: [0, SIZE_MAX] # run_door refuses more than two, after it has looked for a comment in the settings
    options:
      - gallery: The gallery to search [the purpose's only one]
      - expected
      - area
      - aspect
      - annotate: Only try the camera, and write a frame with the area and the faces to a new PNG file
      - fps: Look at about this many frames a second [10]
      - max-age
      - ignore-timestamps
      - open-timeout
      - sightings
      - camera-ca
      - check-settings
    examples:
      - door rtsp://camera.example/main 'curl -f http://relay.example/open'
      - door /dev/video0 ./unlock --area=0,0,640,480,90
      - door rtsp://camera.example/main --annotate=door.png
    manual: >-
      Runs COMMAND with `/bin/sh` once for each passage that may go on, when its face is the nearest one in a fresh
      frame. The purpose needs the operation `walk`. CAMERA is an RTSP address or a device, which ffmpeg 5.1 or later
      reads, or MJPEG over HTTP or HTTPS. The certificate of an `rtsps` camera is not checked. Without arguments, the
      variables `BIOMATCH_CAMERA` and `BIOMATCH_OPEN` are used. Prefer them for passwords, because other users can see
      arguments for a moment. The unit `biomatch-door@NAME` reads them from `/etc/biomatch/doors/NAME.conf`.

      COMMAND finds the person's id in the variable `BIOMATCH_SUBJECT`. Its output is discarded, and it is not repeated
      if it fails. Only one runs at a time, and its child processes end with it. Standard error gets a line for each
      opening and for each visit without one, without ids. With `--json`, standard output gets the passages as from
      `walk`, with ids.

      With `--annotate`, no COMMAND is needed or run. The door watches until it has seen a face well, or for `--timeout`.
      It then says whether the camera is fit, and ends with 0 if it is, and with 1 if it is not.

      While the picture is still and shows no face, one frame is sent every five seconds. The door connects again to
      the camera or the service if the connection breaks or is silent for `--timeout`. `--target` may list several
      addresses with commas. The door ends at SIGTERM or Ctrl-C, or if the service refuses its certificate or options at
      the start.

  renewals:
    usage: GALLERY
    summary: Who should get a new reference?
    run: run_renewals
    examples: renewals residents >renewals.csv
    manual: >-
      Prints, as CSV, the subjects of whom a good picture has matched only narrowly, with the encounter and the time of
      its capture; with `--json` a JSON object for each. The purpose needs the operation `list`.

  duplicates:
    usage: GALLERY
    summary: Who is in a gallery under two names?
    run: run_duplicates
    options:
      - out
      - resume
      - first: Go on where an interrupted search stopped
      - open-cases
      - dry-run: Only say which cases --open-cases would open
    examples:
      - duplicates residents --resume=progress >pairs.csv
      - duplicates residents --resume=progress --open-cases=200 --dry-run >pairs.csv
    manual: >-
      Who is in a gallery under two names? Compares all references with each other and prints, as CSV, each pair of
      encounters of different subjects that look alike. Subjects that hang together by their pairs have the same group.
      A purpose's `target_fpir` says how strictly, and its `max_candidates` limits the pairs of one encounter. With
      `--out=DIRECTORY` the pictures that are kept of the pair on line 12 behind the heading are written to the files
      `12-1` and `12-2`. The purpose needs the operation `duplicates`, and for pictures `image`.

      A search of millions takes hours, and reports its progress on standard error. It waits 30 seconds for a service that
      has gone away. With `--resume=FILE`, repeat the same command after any interruption: it goes on, and prints all
      pairs at the end. The file names subjects, and is removed then. Without it, an interrupted search prints what it
      found, and the `--first=N` with which it goes on.

      With `--open-cases`, the most similar pairs of the whole search become cases for officers, behind all other cases.
      A pair gets none if it has a case already, was decided, or lacks a picture, so a repeated command opens the next
      best ones. The table then has the further columns `state` and `case`, and the sums go to standard error. The file
      of `--resume` stays while pairs are left, so that the next command needs no new search.

      An identifier that a spreadsheet would change, like 00123 or =1+1, gets an apostrophe in front, and a table that is
      not ASCII begins with a byte order mark. `--json` prints identifiers exactly.

  calibrate:
    usage: [--gallery=NAME, PACK PICTURES]
    arguments: [0, 0]
    summary: Measure how strictly to search a gallery, or a model pack on labelled pictures
    run: run_calibrate
    program: src/tools/calibrate/main.c
    options: [gallery, probes, dry-run, request-id]
    examples:
      - calibrate --gallery=residents
      - calibrate --gallery=residents --probes=10000
    manual:
      --gallery=NAME: >-
        Measures how strictly a gallery has to be searched: searches for `--probes=N` of its people (3000 by default, 60
        to 30000), each among all others, and prints the share for whom somebody was found (FPIR) and the share who were
        missed (FNIR) by threshold, with 95 % intervals. Lists whoever looks like the same person under another name.
        It also lists the pairs that set the thresholds; record twins with `cases look-alikes`, and measure again.
        The service also measures by itself. It keeps this result in place of its own; with `--dry-run` it
        keeps nothing. Other searches come first. The purpose needs the operation `calibrate`.
      PACK PICTURES: >-
        Measures how well a model pack distinguishes people, on pictures of known people: a directory below PICTURES for
        each person, or files named `PERSON_NUMBER.jpg`. Every pair is compared. Prints how many pictures gave no
        template and why, and, for each false match rate that the sample supports, the score threshold and the false
        non-match rate, with 95 % intervals. Needs no service, and is installed with the daemon.

        The file of `--templates` holds biometric data in the clear, as JSON Lines. `--write` needs `--id` and
        `--source`.

        With `--groups`, strangers of one group are also compared with each other, at the thresholds of the pack's
        manifest. The file is CSV with NAME,GROUP on each line. A name is that of the person's directory, and may be in
        several groups. People in the group `-` are left out; use it for mislabelled pictures.
      --new=PACK --recogniser=MODEL PICTURES: >-
        Makes a model pack in the new directory PACK: finds how the recogniser is fed, learns the gate, the corrections
        for `--groups` and the calibration from PICTURES, and writes a DET chart and a model card. If it fails, nothing
        of the pack is left. The gate needs python3-numpy and python3-pil. The detector, the landmarks and all liveness
        networks are those of the pack in use.

        The recogniser may be in float16 or int8, and have its weights in other files, its channels last, or several
        outputs. The command first says how many pictures the policy takes. It ends with a verdict: the new pack beside
        the one in use, the protections that it lacks, its safe precisions, and the purposes that it can hold.

        A download from a model hub honours `HF_ENDPOINT`, `HF_TOKEN`, `https_proxy` and `SSL_CERT_FILE`. It is kept in
        `~/.cache/biomatch`, or below `XDG_CACHE_HOME`, and the next run resumes one that broke.
      --precisions PACK PICTURES: >-
        Compares the templates of up to 300 pictures in float32 and in each other precision that this processor has.
        With `--write` and `--source` it lists the safe ones in the pack's manifest, and workers then use no other.
      --pad PACK BONA_FIDE ATTACKS: >-
        Measures the pack's liveness model on pictures of people below BONA_FIDE and of attacks, in a directory below
        ATTACKS for each species of instrument: APCER of each and BPCER (ISO/IEC 30107-3) at thresholds from 0.1 to 0.9,
        of those that were judged. It also finds the highest threshold for a BPCER of 1, 5 and 10 %, or for that of
        `--bpcer RATE`. Intervals count people, so keep each person's pictures in a directory. Faces with less room than
        `--room N` are not judged, as under a purpose's `pad_room`. Pictures without colour count as without a face.
      --gate PACK PICTURES FAULTY: >-
        Makes the pack's gate for recognisable faces from pictures of known people and copies of them with faults, as
        `share/biomatch/faults` writes them. Prints, for each fault, how many pictures are refused and how often
        strangers match who share it, also for a gate that was made without the fault's family. With `--write` and
        `--source` it replaces the gate in the pack's manifest. Calibrate again afterwards.
      --overprints PACK PLAIN PRINTED: >-
        Learns to notice stamps and watermarks, from pictures of the same people without and with random overprints, as
        `share/biomatch/overprints` writes them. Use a thousand people or more. The manifest needs a gate, and
        a `layer` under `overprints`. With `--write` and `--source` it stores the result there.
      --morphs PACK PICTURES [MORPHS]: >-
        Measures the morph check (ISO/IEC 20059) in a gallery of all people of PICTURES: the share of honest applicants
        who are referred (BPCER), of morphs that match their applicant and are missed (MACER), and of morphs that match
        both of their people (MMPMR). MORPHS has a directory `APPLICANT+PARTNER` for each pair. Make morphs from each
        person's first picture; the last one serves as live capture and as reference. The figures are those of the pack
        alone; the service also adapts each threshold to the sample of its gallery.

        It also prints which share of strangers the remainders of honest photographs reach. With `--write` and
        `--source` that becomes `remainders` in the pack's manifest, from which the service takes its thresholds. Use
        pictures of different occasions, and measure the result on other people.
      --crowds --groups=FILE PACK PICTURES: >-
        Learns what to take off the scores of people whose strangers match more often than is promised, so that the
        promised rate holds for them, too. A group needs 64 people. Give everybody in the file all of their groups:
        whoever is not in one counts as a contrast to it. With `--write` and `--source` it adds to `crowds` in the
        pack's manifest; those that are there stay.

  analyse:
    usage: FILE
    summary: What is in a picture?
    run: run_analyse
    options: [annotate, portrait]
    examples:
      - analyse live.jpg --annotate=seen.png
      - analyse frame.jpg --portrait=card.jpg
    manual: >-
      Lists the faces in a picture, whether the picture is usable, and its quality by components from 0 to 100, worst
      first. With `--portrait`, it makes the photograph for a card or passport.

  extract:
    usage: FILE TEMPLATE
    summary: Turn a picture into a template file
    run: run_extract
    examples: extract live.jpg live.template
    manual: >-
      Turns a picture into a template and writes it to a new file. Only the service that made a template can read it.

  subject show:
    usage: GALLERY SUBJECT
    summary: Show what is stored about a subject
    call: subject_show
    examples: subject show residents A123
    manual: Lists the encounters of a subject.

  subject history:
    usage: GALLERY SUBJECT
    summary: List a subject's decisions, failed calls and verdicts
    run: run_subject_history
    examples: subject history residents A123
    manual: >-
      Prints a line with tabs for each event, newest first: local time, method, outcome, reason, gallery, endpoint,
      officer and case. With `--json`, each is a JSON object. If events may be missing, standard error says why. The
      purpose needs the operation `history`.

  subject list:
    usage: GALLERY
    summary: List the subjects of a gallery
    run: run_subject_list
    examples: subject list residents
    manual: >-
      Lists the subjects of a gallery, a line for each with the ids of its encounters; with `--json` a JSON object for
      each. The purpose needs the operation `list`.

  subject identify:
    usage: GALLERY SUBJECT [GALLERY...]
    summary: Who else looks like this subject?
    run: run_subject_identify
    options:
      - encounter: Search with this encounter alone
      - max
      - nearest
      - type: Only encounters of this type; repeatable
      - site: Only encounters at this site; repeatable
      - from
      - before
    examples:
      - subject identify residents A123
      - subject identify residents A123 residents visitors
    manual: >-
      Who else looks like this subject? Searches the subject's gallery, or those named behind it, with the stored
      references; with `--encounter` with that of one encounter. The purpose needs the operation `identify_stored`.
      `--nearest` needs the operation `nearest` instead. Its exit status 0 means that a list was printed, not a match.

  subject merge:
    usage: GALLERY SUBJECT TARGET
    summary: Move all encounters of a subject to TARGET; the first subject ceases to exist
    call: subject_merge
    options: [request-id]
    examples: subject merge residents A124 A123
    manual: >-
      Moves all encounters of a subject to another one. If both have an encounter of the same id, nothing is changed.

  subject image:
    usage: GALLERY SUBJECT ENCOUNTER FILE
    summary: Write the stored picture of an encounter to a new file
    run: run_subject_image
    examples: subject image residents A123 ENCOUNTER kept.jpg
    manual: >-
      Writes the stored picture of an encounter to a new file that only its owner can read. The purpose needs the
      operation `image`.

  subject delete:
    usage: GALLERY SUBJECT
    summary: Delete a subject
    call: subject_delete
    options: [request-id]
    examples: subject delete residents A123
    manual: Deletes a subject with all its encounters, cases, findings and places on lists. It need not be enrolled.

  subject delete-encounter:
    usage: GALLERY SUBJECT ENCOUNTER
    summary: Delete one encounter of a subject
    call: subject_delete_encounter
    options: [request-id]
    examples: subject delete-encounter residents A123 ENCOUNTER
    manual: Deletes one encounter. The subject is deleted with its last encounter.

  subject hold:
    usage: GALLERY SUBJECT MATTER
    summary: Place a legal hold for a case or an order, so that nothing of the subject is erased
    call: subject_hold
    options: [request-id]
    examples: subject hold residents A123 "HCAL 2/2026"
    manual: >-
      Places a legal hold for a case or an order, named in at most 128 bytes of text. While a subject has a hold,
      nothing of it is erased, by call or by time. A subject may have eight.

  subject release:
    usage: GALLERY SUBJECT MATTER
    summary: Release a legal hold
    call: subject_release
    options: [request-id]
    examples: subject release residents A123 "HCAL 2/2026"
    manual: Releases the hold for this matter. After the last release, everything that is due is erased.

  subject holds:
    usage: GALLERY SUBJECT
    summary: List the legal holds on a subject
    call: subject_holds
    examples: subject holds residents A123

  subject approve-export:
    usage: GALLERY SUBJECT KEY
    summary: Approve that another endpoint exports a subject's data, sealed to KEY
    run: run_subject_approve
    options: [request-id]
    examples: subject approve-export residents A123 officer.pub
    manual: >-
      Approves that another endpoint exports a subject's data within 15 minutes, sealed to the public key in KEY.

  subject export:
    usage: GALLERY SUBJECT KEY FILE
    summary: Write a subject's data to a new file, after another endpoint approved it
    run: run_subject_export
    examples: subject export residents A123 officer.pub A123.export
    manual: >-
      Writes a subject's data to a new file, after another endpoint approved it. If one response cannot hold all entries
      of the audit log, further files have a number behind their name.

  subject read-export:
    usage: FILE KEY
    summary: Print an exported file as JSON, with the private KEY
    run: run_subject_read
    needs: nothing
    examples: subject read-export A123.export officer.key
    manual: Decrypts such a file with the private key in KEY and prints it as JSON, without asking the service.

  encounter update:
    usage: GALLERY SUBJECT ENCOUNTER [FILE]
    summary: Change the facts of an encounter, or replace its reference by a new picture
    run: run_encounter_update
    options:
      - type
      - site
      - captured: When the picture was taken
      - expires: When the reference stops being used
      - request-id
    examples:
      - encounter update residents A123 ENCOUNTER --site=harbour
      - encounter update residents A123 ENCOUNTER new.jpg
    manual: >-
      Changes the facts of an encounter that options name, and replaces its reference by a new picture if there is one.

  encounter status:
    usage: GALLERY SUBJECT ENCOUNTER STATUS
    summary: Make an encounter inactive, so that it is not used, or active again
    run: run_encounter_status
    options: [request-id]
    examples: encounter status residents A123 ENCOUNTER inactive
    manual: >-
      Sets the status of an encounter, `active` or `inactive`. An inactive one is stored, but neither compared with nor
      found.

  encounter place:
    usage: GALLERY SUBJECT ENCOUNTER TO...
    summary: Place an encounter in the galleries TO and in no others
    run: run_encounter_place
    options: [request-id]
    examples: encounter place visitors A123 ENCOUNTER visitors residents
    manual: >-
      Copies an encounter from the first gallery to those named last, and removes it from all others that the purpose
      may use.

  encounter move:
    usage: GALLERY SUBJECT ENCOUNTER TARGET
    summary: Move an encounter to another subject
    call: encounter_move
    options: [request-id]
    examples: encounter move residents A123 ENCOUNTER A124
    manual: Moves an encounter to another subject, which need not exist yet.

  encounter template:
    usage: GALLERY SUBJECT ENCOUNTER FILE
    summary: Write the stored template of an encounter to a new file
    run: run_encounter_template
    examples: encounter template residents A123 ENCOUNTER stored.template
    manual: >-
      Writes the stored template of an encounter to a new file. Only the service that made a template can read it. The
      purpose needs the operation `template`.

  gallery create:
    usage: "[NAME]"
    summary: Create an empty gallery
    run: run_gallery_create
    options:
      - pattern
      - case
      - ignore
      - request-id
      - policy: In place of NAME, create the missing galleries of this policy, with their rules for ids
    examples:
      - gallery create residents
      - gallery create residents --pattern='[A-Z]{1,2}[0-9]{6}[0-9A]' --case=upper --ignore='() '
      - gallery create --policy=policy.yaml

  gallery ids:
    usage: NAME
    summary: Set the pattern and the normal form of a gallery's subject ids
    run: run_gallery_ids
    options: [pattern, case, ignore, request-id]
    examples: gallery ids residents --pattern='[A-Z]{1,2}[0-9]{6}[0-9A]' --case=upper --ignore='() '
    manual: >-
      Replaces the gallery's rule for subject ids; `--pattern=` alone removes it. Subjects that are enrolled keep their
      ids. `gallery check` lists those that break the rule, and `subject merge` renames them. A pattern may have
      characters, a dot, lists as in `[0-9A]`, each with `?`, `*`, `+`, `{6}` or `{1,2}`; `|`; and groups, which may have
      such a count, too. `\d` is a digit, `\w` also a letter or `_`, and `[[:upper:]]` a capital letter.

  gallery check:
    usage: NAME
    summary: Find subjects who have the faces of several people, a wrong id, or a wrong date
    run: run_gallery_check
    options: [after]
    examples: gallery check residents >findings.csv
    manual: >-
      Checks every subject of a gallery, and prints each finding as a line of CSV. FACES_DIFFER names an encounter that
      shows another person than the subject's first one, also if an officer has accepted it. ID_PATTERN names the normal
      form of an id, if it has one. MISDATED names an encounter whose capture is in the future.
      An interrupted check goes on with `--after` and the last subject that was printed.
      The exit status is 3 if something was found. The purpose needs the operation `list`.

  gallery list:
    summary: List the galleries
    run: run_gallery_list
    examples: gallery list

  gallery show:
    usage: NAME
    summary: Show the size and model of a gallery
    call: gallery_show
    examples: gallery show residents

  gallery delete:
    usage: NAME
    summary: Delete a gallery
    run: run_gallery_delete
    options: [subjects, request-id]
    examples:
      - gallery delete residents
      - gallery delete visitors --subjects=27000000
    manual: >-
      Deletes a gallery with its cases and lists. A gallery that has subjects is deleted only with `--subjects`, and
      never under a legal hold. It is gone at once, and its records are erased in the background.

  key add:
    usage: FILE
    summary: Add a generation to the file of a store key
    run: run_key_add
    needs: nothing
    examples: key add /etc/biomatchd/store.key
    manual: >-
      Adds a generation to the file of a store key: 32 random bytes after the existing ones. A wrapped key stays
      wrapped. Restart the daemon afterwards; without systemd, a reload is enough.

  key wrap:
    usage: KEY URI OUT
    summary: Encrypt a key with an AES key that stays in a PKCS#11 token
    run: run_key_wrap
    needs: nothing
    examples: key wrap store.key URI wrapped.key
    manual: >-
      Encrypts a key, such as the store key, with an AES key that stays in a PKCS#11 token. The new file OUT is used in
      the key's place. Its second line is the URI, which may be edited if the token's name, library or PIN moves.

  key rotate:
    usage: GALLERY
    summary: Move a gallery to the newest generation of the store key
    call: key_rotate
    options: [request-id]
    examples: key rotate residents
    manual: >-
      Moves a gallery's templates and pictures to the newest generation of the store key, while it is in use. The
      store's cases and change log move, too. `gallery show` reports the progress.

  liveness show:
    usage: "[CAMERAS]"
    summary: Show each endpoint's threshold of liveness, and the one that its recent people propose
    run: run_liveness_show
    examples: liveness show lo-wu
    manual: >-
      Lists the endpoints that have a purpose with `pad_bpcer`, each with its threshold and, from 30 people on, a
      proposal. It names cameras that are dim or have drifted, and changes nothing. CAMERAS is a site, SITE/CLASS, an
      endpoint, or a name in the column `cameras`. The purpose needs the operation `calibrate`.

  liveness accept:
    usage: "[CAMERAS]"
    summary: Put the proposed thresholds into force
    run: run_liveness_accept
    options:
      - force: Also commission endpoints with fewer than 30 people; below 10, by the people of their neighbours, too
      - request-id
    examples: liveness accept lo-wu
    manual: >-
      Puts each endpoint's present proposal into force, on every node and for all its purposes with `pad_bpcer`.
      Endpoints that need more people keep their threshold, and the exit status is then 3.

  liveness withdraw:
    usage: CAMERAS
    summary: Return endpoints to the pack's default threshold
    call: liveness_withdraw
    options: [request-id]
    examples: liveness withdraw lo-wu/echannel-departure/82
    manual: Removes the endpoints' own thresholds, as after a change of light or lens. Their recent scores are kept.

  model stage:
    summary: Begin to make templates of a second model beside the first
    call: model_stage
    options: [request-id]
    examples: model stage
    manual: Begins to make templates of the second model that the service is configured with, beside those that decide.

  model status:
    summary: Show how far a second model is, and how it compares
    run: run_model_status
    options:
      - gallery: List all references of this gallery that the second model lacks
    examples: model status
    manual: >-
      Shows how many references have a template of the second model, when all would have one, which model verifies and
      searches in each gallery, and how both models decided about the same verifications. Once every stored picture was
      tried, it lists the first references that are left. The list needs the operation `read` or `list`, too.

  model cut-over:
    usage: MODEL PERCENT
    summary: Have the second model decide, if PERCENT of all references have a template of it
    run: run_model_cut_over
    options: [officer, request-id]
    examples: model cut-over next/2.0 95
    manual: >-
      Has the second model verify and search, if this share of all references has a template of it. Another person
      has to ask for the same at another endpoint within 15 minutes.

  model roll-back:
    summary: Have the first model decide again
    call: model_roll_back
    options: [request-id]
    examples: model roll-back

  model drop:
    usage: MODEL
    summary: End one of two models and erase its templates
    call: model_drop
    options: [request-id]
    examples: model drop next/2.0

  sign-in:
    summary: Sign in as an officer with the office's provider, and print the session
    run: run_sign_in
    needs: connection
    examples: sign-in
    manual: >-
      Names a page of the office's OpenID provider and a code, and waits until the officer has signed in there, on any
      device. Then it prints the session. Put it into BIOMATCH_SESSION: cases and approvals then have the officer's name
      and rank. The session works with this certificate alone.

  sign-out:
    summary: End the session in BIOMATCH_SESSION
    run: run_sign_out
    needs: connection
    examples: sign-out
    manual: Ends the session on all nodes, and prints the provider's page for signing out there.

  end-sign-in:
    usage: OFFICER
    summary: End all sessions of an officer
    call: end_sign_in
    options: [request-id]
    examples: end-sign-in u1234@example.org
    manual: >-
      Ends an officer's sessions on all nodes. OFFICER is officer_staff_id, officer_id or officer of an audit entry, in any
      case. The service stores no sessions, so it does not notice a misspelling. Disable the account at the provider first.
      For a personal certificate, use `cert revoke`.

  cases list:
    usage: ["[GALLERY]", GALLERY SUBJECT]
    summary: List the cases that officers decide
    run: run_cases_list
    options:
      - queue
      - site: Only cases of endpoints at this site; repeatable
      - opened-for
    examples: cases list
    manual: >-
      Lists the cases that officers decide: id, state, time until which it can be decided, reason, gallery and subject.
      In a terminal, those that wait for an officer come first. Otherwise, each is a line with tabs, those that are
      erased first at the top; with `--json` a JSON object.

  cases show:
    usage: ["CASE [FILE]", CASE FILE PHOTOGRAPH]
    summary: Show a case, and write its picture to a new file
    run: run_cases_show
    options:
      - on-file
      - subject: Whose picture --on-file writes, among the people whom the case names
    examples: cases show CASE live.jpg --on-file=kept.jpg
    manual: >-
      Shows a case, and writes the picture that is stored with it to a new file. The photograph that an applicant brought
      goes to the new file PHOTOGRAPH. `--on-file` writes the picture to compare with: that of a duplicate's first
      candidate, or else that of the case's subject. For this the purpose needs `pictures_on_file`.

  cases next:
    summary: Claim the most urgent case, for 15 minutes
    run: run_cases_next
    options:
      - officer
      - rank
      - site: Only cases of endpoints at this site; repeatable
      - opened-for
      - request-id
    examples: cases next --site=airport
    manual: >-
      Claims the most urgent case that the officer may decide, or shows the one that the officer still has. The exit
      status is 1 if none waits.

  cases claim:
    usage: CASE
    summary: Claim a case for an officer, for 15 minutes
    run: run_cases_claim
    options: [officer, rank, take-over, review, request-id]
    examples: cases claim CASE

  cases release:
    usage: CASE
    summary: Return a claimed case to the queue
    run: run_cases_release
    options: [officer, rank, request-id]
    examples: cases release CASE

  cases decide:
    usage: [CASE FINDING, CASE CANDIDATE=FINDING...]
    summary: "Decide a case that was claimed: same, different or undecided"
    run: run_cases_decide
    options: [officer, rank, note, bar, revision, request-id]
    examples:
      - cases decide CASE different
      - cases decide CASE A123=different A124=same
    manual: >-
      Decides a case that was claimed before; the finding is `same`, `different` or `undecided`; if nobody is on file,
      `enrol`, `turned-away` or `undecided`; at a gate also `attack`. A duplicate gets a finding for each candidate. A
      single finding is about the first candidate alone. The final verdict applies or drops the case's write.

      If the gallery allows them, a duplicate also accepts `new-document`, and an enrolment `file-wrong`. In a duplicate,
      `same` means a second identity. If both ids are on file, `--bar` names the one to bar. Without it, that is the one
      with the later first picture, and the command fails if the dates do not show that. `cases show` lists the findings that a case accepts.

  cases review:
    usage: [CASE FINDING, CASE CANDIDATE=FINDING...]
    summary: Confirm or reverse a decision, as a senior or as its officer
    run: run_cases_review
    options: [officer, rank, note, bar, revision, request-id]
    examples: cases review CASE same --note=fingerprints
    manual: >-
      Replaces the finding of a decided case, and needs `--note`. Look-alikes, the standing referral and the error rates
      follow the new finding. If the purpose has `own_reviews`, an officer may change a finding that they gave alone,
      except `attack`. The finding `undecided` withdraws it.

      State the `--revision` that you have seen. Without it, the review also replaces a finding that another senior has
      given since.

  cases wait:
    usage: CASE
    summary: Wait for the verdict in a case that this endpoint has opened
    run: run_cases_wait
    options: [stored]
    examples: [cases wait CASE, cases wait CASE --stored]
    manual: >-
      Waits until the case is decided, closed or expired. Name the purpose that opened it. The exit status is 0 for
      `same`, 1 for `different`, `attack` and `turned-away`, and 3 for any other end. After `new-document` and
      `file-wrong` it is as with `--stored`.

      The command waits through a restart of the service. It gives up after ten minutes without an answer, or after
      `--timeout` if the service has not answered at all.

      If a write has opened the case, the command follows it through further cases, and prints what became of it.
      Use `--stored` for a write, since `different` clears a duplicate, and a write can be dropped after `same`.

  cases referrals:
    usage: ["[GALLERY]", GALLERY SUBJECT]
    summary: List the subjects whom gates refer, or all that stops one subject
    run: run_cases_referrals
    options: [wide, barred]
    examples: cases referrals residents
    manual: >-
      Prints a line with tabs for each standing referral: gallery, subject, end, finding and case. With `--json`, each
      is a JSON object, which also has the facts of `--wide`. In place of the finding, a suspicion has
      PRESENTATION_ATTACK or ATTEMPTS_EXCEEDED, a barred id DUPLICATE, a merged id RESERVED, and an undecided write
      WAITING. A referral stops MATCHES and writes, only WRITES, writes of one FACE, that FACE_AT_GATES, the ENROLMENT of
      a barred id, or OTHER_FACES than a reserved id's holder. A terminal gets a table with a sixth column for that.
      In a pipe or a file, that column needs `--wide`. Without SUBJECT, those that stop MATCHES are listed, and then the
      barred ids. In a pipe, a file or JSON, the barred ids need `--barred`.

  cases lift:
    usage: GALLERY SUBJECT
    summary: End all that stops a subject, as a senior
    run: run_cases_lift
    options: [officer, rank, request-id]
    examples: cases lift residents A123

  cases undo-camera:
    usage: ENDPOINT
    summary: End the suspicions and close the cases of a faulty camera, as a senior
    run: run_cases_undo_camera
    options:
      - from: When the fault began; required
      - before: When it ended [now]
      - dry-run: Count what would be undone, and change nothing
      - officer
      - rank
    examples: cases undo-camera biomatch://example/hall/lane/7 --from=2026-12-31T08:00Z --dry-run
    manual: >-
      Ends the suspicions that ENDPOINT has raised in the period, resets the attempts of those people, and closes its
      undecided cases. Officers' findings and other endpoints' suspicions stay. A real attack in that period is undone,
      too, so choose the period narrowly. If the command is interrupted, run it again.

  cases look-alikes:
    usage: GALLERY SUBJECT OTHER
    summary: Remember that two subjects who look alike are different people
    run: run_cases_look_alikes
    options: [officer, withdraw, request-id]
    examples: cases look-alikes residents A123 A124
    manual: >-
      Remembers that two subjects who look alike are different people. They are no longer reported as duplicates, and a
      verification of one is referred if the other fits better.

  policy show:
    usage: "[NUMBER]"
    summary: Show the policy in force, or another version
    run: run_policy_show
    examples:
      - policy show
      - policy show 7
    manual: >-
      Shows the policy in force or another version: who decided about it, what it changed, and each purpose with its
      legal basis and settings.

  policy list:
    summary: List the versions of the policy, and who decided about them
    run: run_policy_list
    examples: policy list
    manual: Lists the versions of the policy, newest first.

  policy propose:
    usage: FILE
    summary: Propose a version of the policy, which another person has to approve
    run: run_policy_propose
    options:
      - officer
      - from: When it comes into force [once it is approved]
      - confirm
      - request-id
    examples: policy propose policy.yaml
    manual: >-
      Proposes a version of the policy and shows what it changes. Another person has to approve it at another endpoint.

  policy check:
    usage: FILE
    summary: Check and review a policy's file, without a service
    run: run_policy_check
    needs: nothing
    examples: [policy check policy.yaml, policy check doors]
    manual: >-
      FILE may also be `cards`, `doors`, `example` or `hongkong`. If the file is refused, all its faults are listed, and the exit
      status is 6. Otherwise each finding of the review has a line. The status is 1 if a line begins with `doubtful` or
      `not ready`; a `warning` leaves it at 0. `init`, `try`, `reload`, `doctor` and `biomatchd --check-config` print
      the same findings. This command reads no pack and no store, so only `biomatchd --check-config` can tell whether
      the pack supports the targets, and whether the galleries exist.

  policy close:
    usage: PURPOSE...
    summary: Take purposes out of the policy's file, as after an import
    run: run_policy_close
    needs: nothing
    options:
      - config
      - policy
      - force: Close a purpose although its cases wait; their faces will not be stored
    examples: policy close register-import
    manual: >-
      Puts `#` in front of the lines of these purposes in the policy's file. Remove the marks to open a purpose again.
      The service uses the file after `reload`, or after `policy propose` and its approval. If one purpose cannot be
      closed, or no administrator would be left, nothing is changed. A purpose that stores faces cannot be closed while
      the service on this machine has cases of it that wait. The file gets a new `version`.

  policy rollback:
    usage: NUMBER
    summary: Propose an earlier version once more
    run: run_policy_rollback
    options:
      - officer
      - from: When it comes into force [once it is approved]
      - confirm
      - request-id
    examples: policy rollback 7

  policy approve:
    usage: NUMBER
    summary: Approve a version that another person has proposed
    run: run_policy_approve
    options: [officer, request-id]
    examples: policy approve 8
    manual: Approves a version that another person has proposed; it then comes into force by itself.

  audit export:
    usage: FILE
    summary: Write the audit log, signed, to a new file
    run: run_audit_export
    options:
      - first: The first entry to export [the oldest]
      - request-id
      - node
      - all-nodes
    examples:
      - audit export audit.log
      - audit export audit-2026-11 --all-nodes
    manual: >-
      Signs the audit log and writes it, up to that signature, to a new file of mode 0600. With `--all-nodes`, FILE is
      a folder that gets a file NAME.node for each node; `audit verify`, `prove` and `show` accept that folder. If a node does not
      sign, its file ends with its last signature, and the exit status is 3.

  audit query:
    usage: "[GALLERY SUBJECT]"
    summary: List the entries of the service's audit log that match, of a subject or of all
    run: run_audit_query
    options:
      - from: Only entries made at or after this time
      - before: Only entries made before this time
      - operation
      - outcome
      - endpoint
    examples:
      - audit query --from=2026-05-31 --outcome=DENIED
      - audit query residents A123
    manual: >-
      Lists the entries of the service's audit log that match the options, of one subject or of all; with `--json` a
      JSON object for each. The exit status is 1 if none matches. A subject includes its merged and linked ids. In a
      cluster, it searches the logs of all nodes. Standard error says if entries may be missing.

  audit follow:
    summary: Print each entry of the audit log as one line of JSON, as it is made
    run: run_audit_follow
    options:
      - cursor
      - first: The first entry, if there is no cursor yet [the oldest]
      - out: Append the lines to this file
      - sent
      - interval
      - once
    examples:
      - audit follow
      - audit follow --cursor=audit.cursor --out=audit.jsonl
    manual: >-
      Prints each entry with its `hash` as one line of JSON, in order and without a gap, and waits for more. If the
      service is away, it tries again. With `--cursor`, a restart continues after the last entry; after a crash, the last
      lines on standard output may come twice, but not those in the file of `--out`. That file may be renamed at any time.
      After `biomatchd --restore` it reports the fork, and continues with the entry of the restore; numbers then come a
      second time. It ends with AUDIT_PRUNED if the next entry was pruned, and with AUDIT_REPLACED if the log is not the
      cursor's for another reason. With `--cursor` or `--out`, the service raises an alert if the follower stops; with
      `--once`, only if `--interval` says when it runs again. A renewed certificate is used without a restart.

  audit archive:
    usage: FOLDER
    summary: Move the audit log into signed, indexed files, and prune it
    run: run_audit_archive
    options:
      - public-key
      - before: Only entries up to the last checkpoint before this time [all]
      - entries
      - no-prune
      - salvage
      - prune-profile
      - prune-purpose
      - node
      - all-nodes
      - nightly
    examples:
      - audit archive /mnt/archive --public-key=audit.pem --before=-90d
      - audit archive archive --public-key=audit.pem --prune-profile=default --prune-purpose=administration
    manual: >-
      Writes the entries that FOLDER lacks to new files, reads each file back and checks it, and then prunes these
      entries. It can be interrupted and run again. Pruning needs the operation `admin`. With `--all-nodes`, each node gets
      a folder NAME.node inside FOLDER, and the exit status is 3 if a node does not sign its newest entries.
      Files whose entries are pruned may be moved elsewhere. A damaged entry stops it; with `--salvage` it is listed, and
      archived as a signed substitute.

      With `--nightly`, FOLDER must exist, and the purpose must have the operation `archive` in place of `audit` and
      `admin`. The service then decides which entries are due, and the line `kept` says why the others stay.

  audit find:
    usage:
      - ARCHIVE PSEUDONYM [PSEUDONYM]
      - ARCHIVE GALLERY SUBJECT
    arguments: [2, SIZE_MAX]
    summary: List the entries of a subject in an archive
    run: run_audit_find
    needs: nothing
    options: [public-key, store-key]
    examples:
      - audit find /mnt/archive PSEUDONYM --public-key=audit.pem
      - audit find /mnt/archive residents A123 --store-key=store.key --public-key=audit.pem
    manual: >-
      Lists a subject's entries in a folder or file of `audit archive`, without the service, and checks each up to the
      next signature. `audit query GALLERY SUBJECT` prints the PSEUDONYM once entries were moved, and a subject's export
      has it. A person with merged or linked ids has up to 32; give them all. With `--store-key`, SUBJECT may have any
      spelling that a rule in the folder's id-rules.json allows. Only
      `audit verify` shows that an index hides no entry. The exit status is 1 if none matches.

  audit verify:
    usage: FILE [OTHER]
    summary: Check the hashes and signatures of an export or an archive
    run: run_audit_verify
    needs: nothing
    options: [public-key, first, salvage]
    examples: audit verify audit.log --public-key=audit.pem
    manual: >-
      Checks an export without the service: its entries form one chain, none is missing, and it ends with a signature of
      the log's key. FILE may also be a folder or file of `audit archive`, here and for `audit show` and `audit prove`.
      It lists each restore as a fork. The substitute of a damaged entry is a fault, unless `--salvage` is given. With
      OTHER it checks the signatures of both, compares them, and fails if they fork.

  audit replay:
    usage: [FILE..., --close]
    arguments: [0, SIZE_MAX]
    summary: Repeat the erasures and protections that a restore has undone
    run: run_audit_replay
    options:
      - public-key
      - dry-run
      - from: The time that the store went back to, if not by a restore
      - force: Also delete galleries if the files are not from the restored log
      - close
    examples:
      - audit replay audit.jsonl audit.jsonl.1 audit.jsonl.2.gz --dry-run
      - audit replay /mnt/archive audit.log --public-key=audit.pem
      - audit replay --close
    manual: >-
      Reads the audit entries that were made after the backup, and erases the same subjects, encounters and galleries
      again. It follows encounters through lost merges and moves. Encounters that were enrolled later stay, so the
      command can be repeated. The purpose needs `admin` and `delete` for all these galleries. Subjects are named by
      their ids if it also has `read` or `hold`, and otherwise by their pseudonyms.

      It also repeats deactivations, standing referrals, barred ids, look-alikes, liveness thresholds, revocation lists
      and ended sign-ins, unless they were changed again later. It lists all other lost writes.

      It places and releases the lost legal holds, in their order among the erasures. The audit log has only a hash of
      the matter, so such a hold is listed as `sha256:` and that hash. `subject release` accepts the matter's name, and
      `subject hold` gives the hold its name back. If no replay is due, a release is only listed.

      A FILE is an export, or a folder or file of `audit archive`; these are checked against `--public-key`. Or it has
      the lines of `audit follow`, which are not signed: plain or compressed by gzip, behind a syslog header, inside
      other JSON, or in a cell of CSV. Files may overlap, and may come in any order and from several nodes. A line
      whose fields were changed counts as damaged, and is not used.

      The exit status is 3 if something is left to a person. That is a lost write that is not repeated, a hold of
      somebody who is not enrolled yet, a hold to release, a subject whose erasure is held or unclear, or entries that
      are damaged or missing in the files. An erasure is unclear if the subject was merged or moved after the restore,
      for example. An encounter that a lost enrolment had superseded stays until that enrolment is sent again.

      After a restore, a load or a copied `data.mdb`, calls that use stored faces fail with REPLAY_DUE, because erased
      people may be back. After a forced promotion, only imports do. A replay ends that if it prints no warning, and
      leaves no erasure held, unclear or damaged. `--close`, without files, ends it on your word, and needs only the
      operation `admin`.

      Until then, no encounter and no case is erased by time, because a lost hold may keep it. `--close` says how many
      encounters then expire. With `--dry-run`, it only counts them.

  audit show:
    usage: FILE [SEQUENCE]
    summary: List the entries of an export, or show one
    run: run_audit_show
    needs: nothing
    examples:
      - audit show audit.log
      - audit show audit.log 42
    manual: Lists the entries of an export, a line for each, or shows one as JSON. It does not check them.

  audit prove:
    usage: FILE RECEIPT
    summary: Check that a receipt, SEQUENCE:HASH, belongs to this log
    run: run_audit_prove
    needs: nothing
    options: [public-key, first]
    examples: audit prove audit.log RECEIPT --public-key=audit.pem
    manual: Checks an export and that the receipt of a reply, SEQUENCE:HASH, belongs to an entry in it.

  audit prune:
    usage: HEAD
    summary: Delete entries older than a verified export's head, SEQUENCE:HASH
    run: run_audit_prune
    options: [node]
    examples: audit prune HEAD
    manual: >-
      Deletes the entries of the audit log before a checkpoint. HEAD is what `audit verify` printed for an export that
      holds these entries.

  audit suspend:
    summary: Stop all pruning of the audit log, as an auditor
    call: audit_suspend
    options: [request-id]
    examples: audit suspend
    manual: >-
      Neither the nightly timer nor an administrator can prune any node's or standby's log until `audit resume`. Needs
      the operation `audit`.

  audit resume:
    summary: Allow pruning of the audit log again, as an auditor
    call: audit_resume
    options: [request-id]
    examples: audit resume
    manual: Ends a suspension, whichever auditor has begun it. Needs the operation `audit`.

  report:
    usage: "[HOST:PORT...]"
    summary: Write the error rates and the travellers of a month
    run: run_report
    options:
      - month
      - out: Write the report to this directory [.]
    examples:
      - report --month=2026-11
      - report --month=2026-11 standby:8443
    manual: >-
      Prints the error rates of a month by endpoint class, site and supplier, and writes them to new files: a page of
      HTML, CSV and JSON. It also shows how many travellers got through, and what stopped the others; their CSV file
      replaces an earlier one. Any node of a cluster reports for all. The arguments name further daemons whose counts
      are added if they are missing, such as the other one of a pair. Needs the operation `report` of the purpose.

  standby prepare:
    usage: FOLDER HOST
    summary: Make the keys and the configuration of a standby for the service on this machine
    run: run_standby_prepare
    needs: nothing
    options: [config, days]
    examples: standby prepare standby two.example
    manual: >-
      Makes the new FOLDER with all files of the second machine, which endpoints reach as HOST. These are its own keys
      and certificates, the store key, the policy, and this configuration with a section `follow`. The leader's address
      is the first name in its certificate. The command then prints the steps that copy the store and start the standby.
      It needs the CA that `init` has made, whose key stays on this machine. If the policy has a class that may only
      `promote`, the standby gets such a certificate, valid for ten years by default, and a profile with it.

  standby promote:
    summary: Make a standby the leader; stop the old leader first
    run: run_standby_promote
    options: [force, request-id]
    examples: standby promote --target=standby.example:8443
    manual: >-
      Makes the standby at `--target` the leader. Stop the old leader first: it hands its last changes over as it stops.
      Without a handover in the last five minutes, the command refuses (STANDBY_BEHIND), and says since when erasures and
      enrolments may be missing. `--force` accepts that loss. Gates then work, but a replay is due: an alert stays, and
      imports fail, until `biomatch audit replay` has ended that. Needs the operation `promote` or `admin` of the purpose.

  node prepare:
    usage: FOLDER NAME HOST...
    summary: Make the keys and the configuration of a further node for this machine's cluster
    run: run_node_prepare
    needs: nothing
    options: [config, signer, days]
    examples: node prepare hall-2 hall-2 hall-2.example
    manual: >-
      Makes the new FOLDER with all files of the node NAME, which endpoints reach as HOST. These are its own server key
      and audit key, the store key, the dated key, the policy, this configuration with the new name, the files that
      `conninfo` names, and a certificate for `biomatchd --join`. The command then prints the steps that copy the store
      and start the node. Further HOSTs also go into the server's certificate, such as a balancer's name, or the node's
      endpoint for searching together. The name of a running node is refused; that of a silent node rebuilds it. If this
      machine has `archive.pub`, the new audit key is added to it. The command needs the CA that `init` has made,
      whose key stays on this machine.

  node retire:
    usage: NAME
    summary: Take a stopped or lost node out of its cluster, and keep its evidence
    run: run_node_retire
    examples: node retire hall-3
    manual: >-
      Ends the node's audit log with a signed entry. The other nodes keep that log and the node's monthly counts, and no
      longer expect the node. Its name cannot be used again. A node that still runs is refused; finding that out takes up
      to ten seconds. Needs the operation `admin`.

  outage extend:
    usage: HOURS
    summary: Let gates work for longer without the shared log or the leader
    run: run_outage_extend
    examples: outage extend 12 --target=hall-1.example:8443
    manual: >-
      Lets the daemon at `--target` answer until HOURS after its last contact, at most 12. Meanwhile it misses new
      referrals, erasures and revocations. Run it at each daemon that is cut off. The extension is audited, survives a
      restart, and ends with the outage.

  outage passes:
    summary: List the passes of an outage that a missed change may have stopped
    run: run_outage_passes
    options:
      - from: Only passes at or after this time [24 hours ago]
    examples: outage passes --target=hall-1.example:8443
    manual: >-
      Checks the matches that were answered while a daemon was cut off. Prints a line for each doubtful one, with its
      time, audit entry, cause, endpoint, gallery and subject. Arrivals that their counters have not sent again have the
      cause NOT_STORED. Run it soon after all daemons have caught up: at any one node of a cluster, or at both daemons
      of a pair.

  retention run:
    summary: Erase what has expired now, and report how much that was
    call: retention_run
    options: [request-id]
    examples: retention run
    manual: >-
      Erases encounters that have expired, and reports how many. The service does this by itself every second. The
      command fails with CLOCK_DOUBTED if a doubt about the clock keeps records that may have expired.

  backup:
    usage: KEY [FILE]
    summary: Write the whole store, sealed to a public KEY, to a new file or to the output
    run: run_backup
    options: [salvage]
    examples:
      - backup backup.pub node.backup
      - backup backup.pub >node.backup
    manual: >-
      Writes the whole store of the service, sealed to the public KEY, to a new FILE or to standard output. `biomatchd
      --restore` accepts it. It is whole only if the command succeeds. The service checks the store, and refuses a
      damaged one. With `--salvage` it is copied all the same, and the faults are listed. Such backups are full, and run
      one at a time. The service cancels one if the client reads less than 1 MiB in ten seconds, or if disk space runs
      short.

  reload:
    summary: Make the service read its policy, certificates and lists again
    run: run_reload
    options:
      - force: Load the policy even if it locks you out
      - confirm: Confirm that the doubtful changes are meant
      - dry-run: Print what a reload would do, and change nothing
    examples:
      - reload --dry-run
      - reload
    manual: >-
      Makes the service read its keys, configuration, policy, certificates and lists again, like SIGHUP, and reports
      which were loaded, which were refused, and why. It names each changed option that waits for a restart. A policy
      that would leave the caller without the operation `admin` is refused without `--force`. The command prints what
      changes, the gravest first. A newly doubtful policy, a server certificate that drops a name, and certificate
      files that would lock endpoints out are refused without `--confirm`. With `--dry-run`, the review and the exit status are those of the reload, but
      nothing is loaded.

  try:
    usage: ["[FOLDER]", "--policy=NAME [-- COMMAND...]"]
    summary: Start a private service, for your own photographs and camera or for your tests
    run: run_try
    needs: nothing
    options:
      - policy: Start a throw-away service under this file, or under cards, doors, example or hongkong
      - port
      - service-port
      - no-browser
      - in-container
      - pack: A pack that 'biomatch packs' lists, or the path of its directory [sface, or else faceplugin]
    examples:
      - try
      - try my-trial --no-browser --port=9000
      - try --policy=hongkong -- sh test.sh
    manual: >-
      Starts a service for you alone, without root or configuration, on 127.0.0.1. It opens a page on which you compare
      two pictures, search a folder, and use your camera as a gate and as a lane. It also prints lines for the command
      line and for each client library. Ctrl-C ends it.

      Keys and templates are stored in FOLDER, by default `~/.local/share/biomatch/try` (XDG_DATA_HOME), and are used
      again at the next start. Delete the folder to erase them. A folder keeps the pack of its first start. If the trial
      is running already, the command opens its page. The browser is started by BROWSER, or else by `xdg-open`.

      With `--policy`, the service has that policy, its galleries, a certificate for each class, and two officers. All
      is in a temporary folder, which is removed at the end. COMMAND gets BIOMATCH_TARGET, BIOMATCH_CA, BIOMATCH_PROFILES
      and BIOMATCH_TRIAL, which names that folder. Input, output, signals and exit status are the command's. As in a
      shell, the status is 126 if it cannot be run, 127 if it is not found, and 128 plus the number of a signal that has
      ended it. Without COMMAND, `try` prints the variables and waits.

  evaluate:
    usage: PAIRS.csv
    summary: Play logged captures and references through a private service, and report who gets through
    run: run_evaluate
    needs: nothing
    options:
      - policy
      - purpose: The purpose whose decisions are played [the only one that fits]
      - pack: The model pack, by its name or directory [that of this machine's service, or sface]
      - second-policy
      - second-purpose
      - second-pack
      - by
      - passed
      - stopped
      - pictures
      - out=PATH: The page, as in gates.html, or a folder for it [PAIRS-evaluation.html]
      - folder
      - column: The list's heading for a column, as in capture=LiveImage; repeatable
      - dates
      - encoding
      - ids-as-listed
      - jobs: Pairs that are played at a time [two for each core]
    examples:
      - evaluate pairs.csv --policy=hongkong --purpose=departure
      - evaluate pairs.csv --policy=now.yaml --second-policy=next.yaml --purpose=departure --by=site
    manual: >-
      The list has a row for each try, with files in the columns `capture` and `reference`. It may have the columns
      `subject`, `former`, `impostor`, `transaction`, `site`, `age`, `born`, `captured` and `issued`, and any others. The
      command needs neither root nor a running service. It prints who gets through, and how often strangers match. It
      writes a page with charts, and beside it a CSV file with each row's result. Both replace those of an earlier run.

      A bad row is named and skipped. The exit status is 0 if any row was played. No face is written to a disk, except
      into the page with `--pictures`. A list to try is installed as `share/biomatch/sample/pairs.csv`.

  init:
    usage: "[NAME...]"
    summary: Make keys and certificates for a new service with these host names
    run: run_init
    needs: nothing
    options:
      - config
      - request
      - pack: Use this known pack, or the pack in this folder, even if it is weaker than the default
      - policy: Install this file, or the shipped policy of this name, and make its galleries
      - update
      - force: Accept a policy without an administrator
      - officer: Make the administrator's certificate the personal one of this officer
      - rank
      - staff-id
      - days: Days of validity of the certificates [365]
    examples:
      - init biomatch.example --policy=doors --officer="Chan Tai Man" --rank=1
      - init biomatch.example --policy=hongkong
      - init --update
    manual: >-
      Makes what a new service on this machine needs, beside its configuration: the store key, the key of the audit log,
      a certification authority, the server's certificate for these names and addresses (by default this machine's name)
      and `pki/admin.pem`, the certificate of an administrator. The daemon then checks the configuration. If one of
      these files exists, nothing is changed. `--request` makes a certificate request, `pki/server.csr`, for an
      authority of your own instead of a new one.

      `--policy` is required, unless `policy.file` exists. The shipped policies are `cards`, `doors`, `hongkong` and,
      only for the tutorials, `example`.
      The administrator is the policy's first endpoint with the operation `admin`. `--policy` replaces `policy.file`,
      whose former text is kept with the suffix `.before`. It also makes the store, with each gallery that the policy
      names and its rule for ids. With `--request` or a shared log, `gallery create --policy` makes them later.

      It adds the options that the policy needs to the configuration, and changes none that is stated. If a purpose
      opens cases, the officers' page listens two ports above the service. If a purpose checks passports and `pki/csca`
      exists, that becomes `documents.csca`. It also writes `profiles.yaml`, with which root calls as the administrator.
      `--update` does only this, for an existing service. With `--officer`, it also makes `pki/admin.pem` personal.

      Unless `backup.pub` exists, it makes the backups' key pair. The private key goes into a folder that has the name
      of the configuration's folder and `-offline`, as in `/etc/biomatchd-offline/backup.key`. Move it off this machine
      with the offline copy. `--update` makes a missing pair, too, except on a standby or a further node.

      It also fetches the pack `sface` with three liveness networks, and writes its directory into `face.pack`. If a
      download fails, it changes nothing, and prints its command with the `--pack` that needs no network. A service
      that has a store, or whose configuration names another pack, keeps its pack. An unattended purpose is refused on
      the one packaged liveness network, unless `--pack` names that pack. A user who may not write to the installation
      gets the pack in `packs`, beside the configuration. `--update` needs no network.

  packs:
    usage: "[NAME]"
    summary: List the known model packs, or fetch one
    run: run_packs
    needs: nothing
    options: [source, into, default, liveness]
    examples:
      - packs
      - packs sface
      - packs sface --source=/media/models
    manual: >-
      Lists the known model packs with licence, size and measured error rates. With NAME, installs that pack and prints
      its directory, for `face.pack` or `face.staged`. It changes no configuration, and replaces only missing or damaged
      models. Every model must have the SHA-256 that the pack's manifest states.

      A new pack gets three liveness networks, two of them from Minivision's repository, or from the web folder that
      BIOMATCH_LIVENESS_MIRROR names. Without those it gets one, and a line says so. An installed pack keeps its
      liveness, unless `--liveness` names it.

      A model in the cache is used without asking the hub. If the hub refuses a token, it is asked again without one.
      Downloads honour HF_ENDPOINT, HF_TOKEN, the token of `hf auth login`, HF_HUB_OFFLINE, https_proxy and
      SSL_CERT_FILE. `--default` tries `--source` first and then the hub; its exit status is 1 without the pack.

  doctor:
    summary: Find faults of the service on this machine, with the command that fixes each
    run: run_doctor
    needs: nothing
    options:
      - config
      - cert: The endpoint's certificate to examine (BIOMATCH_CERT)
    examples: doctor
    manual: >-
      Checks the service on this machine: kernel, clock, configuration, models, certificates and when they end, disk,
      open files, readiness, your name in your certificate, and the purposes that you may use. Each line that begins
      with `warn` or `WRONG` is followed by what to do. The exit status is 1 if something is wrong.

      It also names what the policy's file needs and the service lacks: officers and their page, commissioned cameras,
      measured galleries, trusted issuers of passports, a backup and a standby. It warns of an import purpose that is
      still open, and of an unattended purpose without liveness or freshness. The last line, `go live`, sums this up,
      except for the cameras, which are commissioned afterwards. A lack does not change the exit status.

  renew:
    usage: "[FILE...]"
    summary: Renew the certificate of the service on this machine, or these of endpoints
    run: run_renew
    needs: nothing
    options:
      - config
      - signer
      - days: Days of validity [365, and never less than it has]
    examples:
      - renew
      - renew lane.pem --days=730
    manual: >-
      Renews the certificate of the service on this machine, for the same names, and has the service use it. Open
      connections stay. With FILE, renews these certificates of endpoints; the private key does not change and may be on
      another machine. The CA is `pki/ca` beside the configuration, or `--signer`. Where another CA has signed the
      certificate, a request for it is written beside it, with the suffix `.csr`, and the exit status is 3.

      A CA, a revoked certificate and a certificate of a revoked key are refused; the other files are still renewed. A
      symbolic link is followed. A private key that cannot be read is left as it is.

  health:
    summary: Ask whether the service is ready for calls
    run: run_health
    needs: connection
    examples: health

  estate:
    usage: "[HOST:PORT]"
    summary: List expected, certified and connected endpoints [127.0.0.1:8444]
    run: run_estate
    needs: nothing
    options:
      - site: List each endpoint of this site; repeatable
    examples: [estate, estate --site=lo-wu]
    manual: >-
      Shows each site and class of the policy's `estate`, from the operators' port: how many endpoints are connected and
      certified, how many travellers wait for an officer, and the numbers of the missing endpoints. The state is `open`,
      `away` (open, but none is connected), `closed`, `irregular`, or `office` (serves no travellers, and is not in the
      totals). With `--site` it shows when each endpoint was last seen, and whether its certificate is valid, expired,
      revoked or unknown. `--json` prints the page `/estate`, with times as Unix time, or 0 if unknown.

  top:
    usage: "[HOST:PORT]"
    summary: Watch a running daemon [127.0.0.1:8444]
    run: run_top
    needs: nothing
    examples: top 127.0.0.1:8444
    manual: >-
      Shows a running daemon in a terminal, from its operators' port (`ops.listen` of biomatchd.yaml(5); 127.0.0.1:8444
      by default). The first lines say whether all is well, or list the alerts that fire. With `--json` it prints the
      page `/status` once and needs no terminal. Below them are the times of Verify in the last hour, busy threads, the
      mean time of each stage in the last minute, decisions since the start, and the sites and classes of endpoints,
      failing ones first. The figures are refreshed every two seconds, or at once when space is pressed. Ctrl-L redraws
      the screen; `q` ends the command.

  cert ca:
    usage: OUT
    summary: "Make a CA: OUT.pem and OUT.key"
    run: run_cert_ca
    needs: nothing
    options:
      - days: Days of validity, or a time such as 5y [30 years]
      - ed25519
      - use-key
      - signer: The CA that the new one will replace, CA.pem and CA.key
    examples: cert ca test-ca
    manual: >-
      Makes a certification authority: `OUT.pem` and `OUT.key`. It records all that it signs in `OUT.issued`. With
      `--signer`, that CA endorses the new one as its successor. `cert fetch` trusts no other new CA.

  cert server:
    usage: CA OUT NAME...
    summary: Make a server's certificate for these DNS names and IP addresses
    run: run_cert_server
    needs: nothing
    options: [days, ed25519, use-key]
    examples: cert server test-ca server localhost 127.0.0.1
    manual: >-
      Makes a server's key and certificate for DNS names and IP addresses, and for a daemon that asks others also its
      name as an endpoint, signed by `CA.pem` and `CA.key`.

  cert request:
    usage: OUT NAME...
    summary: "Make a key and a request for its certificate: OUT.key and OUT.csr"
    run: run_cert_request
    needs: nothing
    options: [days, ed25519, use-key]
    examples: cert request server biomatch.example
    manual: >-
      Makes the key of a server or an endpoint, `OUT.key`, and a request for its certificate, `OUT.csr`, for `cert sign`
      or an authority of your own.

  cert endpoint:
    usage: CA OUT URI
    summary: Make an endpoint's certificate; URI is biomatch://DEPLOYMENT/SITE/CLASS/NUMBER
    run: run_cert_endpoint
    needs: nothing
    options: [days, ed25519, use-key, officer: Make it the personal certificate of this officer, rank, staff-id]
    examples: cert endpoint test-ca lane biomatch://example/hall/lane/1
    manual: >-
      Makes an endpoint's key and certificate; URI is biomatch://DEPLOYMENT/SITE/CLASS/NUMBER. If the CA is in `pki` of
      a service, or beside a `policy.yaml`, this command and `cert sign` warn of a deployment or a class that the policy
      lacks. If it has an estate, they also warn of a name that is not listed or is there twice.

  cert sign:
    usage: CA REQUEST OUT NAME...
    summary: Sign a device's own request for these names, and write OUT.pem
    run: run_cert_sign
    needs: nothing
    options: [days, officer: Make it the personal certificate of this officer, rank, staff-id]
    examples: cert sign test-ca lane.csr lane biomatch://example/hall/lane/1
    manual: >-
      Certifies the key in a device's request (PKCS #10, PEM or DER), and writes `OUT.pem`. NAME is an endpoint's URI,
      or a server's DNS name or IP address. The names and extensions in the request are ignored, so a device cannot
      choose its own rights. A key is refused if it is weak or revoked, or if TLS does not accept its kind. A file with
      several requests is refused, too.

  cert officers:
    usage: LIST FOLDER
    summary: Issue or renew the personal certificates of a list of officers
    run: run_cert_officers
    needs: nothing
    options:
      - class: The class of these people, as in registrar [that of the officers]
      - column: The list's heading for name, staff-id, rank, senior or site, as in rank=Grade; repeatable
      - encoding
      - renew: Renew the certificates even if they do not end soon
      - replace: Also certify people whose certificate was revoked
      - days
      - dry-run: List who would get a certificate, and write nothing
      - config
      - policy
      - signer
    examples:
      - cert officers officers.csv officers
      - cert officers registrars.csv officers --class=registrar
    manual: >-
      LIST is a table as spreadsheets save it. It has the column `name`, and may have `staff id`, `rank`, `senior` and
      `site`. A rank is a number, or a title in the policy's `ranks`. Without one, a senior (`yes`) has the
      policy's `senior_rank`, and others have 1, or 0 if 1 makes a senior.
      Each person gets a free number of the estate. A site needs a group of the
      class there, or one with `any_site: true`.

      The files are `FOLDER/SITE/CLASS/NUMBER.p12` and `.password` for a browser, and `.pem` and `.key` for commands.
      The CA's record knows each person by staff id, or else by name. So the command can be repeated with a changed
      list, also after FOLDER was deleted. A certificate that ends soon is renewed with a new key.

      It names and skips a row that is wrong, that is there twice, or that differs from the person's valid certificate.
      The exit status is then 3. It also names certified people who are not in the list. It never revokes anything.

  cert estate:
    usage: FOLDER
    summary: Issue, sign or renew the certificates of the policy's endpoints
    run: run_cert_estate
    needs: nothing
    options:
      - requests
      - site: Only this site; repeatable
      - class
      - renew
      - days
      - ed25519
      - dry-run: List the endpoints that would get a certificate, and write nothing
      - config
      - policy
      - signer
    examples:
      - cert estate certificates --requests=requests
      - cert estate certificates --site=lo-wu --class=echannel-departure
      - cert estate certificates --renew
    manual: >-
      Makes a key and a certificate for each endpoint of the estate that has no valid certificate, also for those that
      enter service later. The files are `FOLDER/SITE/CLASS/NUMBER.pem` and `.key`, beside `FOLDER/ca.pem`. It renews the
      certificates in FOLDER that end soon, for which it needs no private key. Others stay, so the command can be
      repeated. No certificate outlasts the CA. The service takes no part, so `--policy` and `--signer` work on any
      machine. If two persons decide about the policy, name the text in force with `--policy`.

      With `--requests`, it certifies the keys of the requests in that folder and below it. A request names its endpoint
      by a URI among its alternative names, or by being stored as `SITE/CLASS/NUMBER.csr`. Nothing else is copied from
      it. Classes that serve no travellers, such as administrators, are certified only if `--class` names them.

      It names and skips a request that the estate does not list, a name or key that is there twice, and a key that is
      weak, revoked or unable to connect. It also names earlier certificates that the estate does not list or that are
      there twice. The exit status is then 3; the other endpoints have their certificates. A file may have several
      requests. Files without a request are listed as skipped.

  cert renew:
    summary: Renew the machines' certificates that are due, for them to fetch
    run: run_cert_renew
    needs: nothing
    options:
      - config
      - signer
      - policy
      - seen
      - dry-run: List what would be renewed, and write nothing
    examples:
      - cert renew --dry-run
      - cert renew --signer=/media/offline/ca
    manual: >-
      Asks the daemon on this machine which certificates are in use at any node, and renews those that have passed about
      two thirds of their life. It writes them to `ca.renewed` beside `server.client_ca`, where the daemon finds them.
      With `--seen`, that file is beside the CA. `biomatchd-cert-renew.timer` runs this command every day.

      It renews no certificate that is personal, revoked, issued for less than a year, no longer in the estate, or from
      a CA other than this one and its predecessor. After its end, only a server's is renewed. The command lists
      machines that have been silent for 90 days or do not fetch their renewals; the exit status is then 3. The status
      is also 3 while the daemon doubts its clock, and then nothing is renewed.

  cert fetch:
    usage: "[FILE...]"
    summary: Replace this endpoint's certificate by its renewal, if there is one
    run: run_cert_fetch
    needs: connection
    options: [all, config]
    examples:
      - cert fetch --cert=gate.pem --key=gate.key
      - cert fetch --all
    manual: >-
      Asks the service for the renewal of `--cert`, connects with it, and only then replaces the file. Its owner and
      mode stay. `--ca` gets a new CA in the same way, if the present one has endorsed it. `--target` may list several
      addresses, with commas. Each FILE is a server's certificate, whose renewal is checked against `--ca`. A renewal
      must be from the CA of the present certificate, or from that CA's successor.

      `biomatch-cert-fetch.timer` runs this command every day with `--all`. That finds the files of the daemon, and of
      the gateways, doors and profiles in the folders beside the daemon's. It restarts a door whose files have changed.

  cert revoke:
    usage: CA ENDPOINT...
    summary: Revoke an endpoint with all its certificates, and write the list CA.crl
    run: run_cert_revoke
    needs: nothing
    examples: cert revoke test-ca biomatch://example/hall/lane/1
    manual: >-
      Revokes every certificate that the CA has recorded for an endpoint, and all others with one of their keys.
      ENDPOINT is a name that `cert list` shows, or the file of a certificate. A serial number, or the file of a server
      that is no endpoint, revokes only the certificates with that key. The command writes the revocation list `CA.crl`,
      which a service loads by itself if `CA.pem` is its `server.client_ca`. A new key can be certified under the same
      name afterwards.

  cert list:
    usage: CA
    summary: List what a CA has signed, by the time at which it ends
    run: run_cert_list
    needs: nothing
    options:
      - before: Only certificates that end before this time, as in +30d
    examples: cert list test-ca --before=+30d
    manual: >-
      Lists the CA and the certificates in its record `CA.issued`, by the time at which they end. The state is `valid`,
      `expiring` (in the last fifth of its lifetime, and its last 45 days), `replaced` (still accepted, but the name has a
      later one), `expired` or `revoked`.

  cert key:
    usage: FILE
    summary: Make a store key
    run: run_cert_key
    needs: nothing
    examples: cert key store.key
    manual: Makes a store key of 32 random bytes.

  cert audit:
    usage: OUT
    summary: Make the key of an audit log, OUT.key, and its public key, OUT.pem
    run: run_cert_audit
    needs: nothing
    options:
      - use-key=URI: Use this Ed25519 key of a PKCS#11 token; OUT.key holds the URI
    examples: cert audit audit

  csca import:
    usage: [FILE..., FOLDER...]
    summary: Write the CSCA certificates and revocation lists in these files or folders to a directory
    run: run_csca_import
    needs: nothing
    options:
      - signer=FILE: CSCA certificates whose signers may sign the lists, PEM or DER; repeatable
      - out: The directory to replace
    examples: csca import states.ml --signer=csca-germany.pem --out=/etc/biomatchd/csca
    manual: >-
      Writes the CSCA certificates and revocation lists in these files to the directory `--out`, for `documents.csca`.
      It replaces the former directory in one step. Files are master lists, defect lists, LDIF of the ICAO PKD, or
      certificates and revocation lists in PEM or DER. A signed list counts only if a CSCA in `--signer` certified its
      signer. A folder stands for all files below it. Prints what is new, gone and expired by country, and names what
      cannot be read.

  version:
    summary: Print the version
    run: run_version
    needs: nothing
    examples: version
