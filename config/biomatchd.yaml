# Configuration of biomatchd: every option, with its default unless it says otherwise.
#
# Sizes are bytes, or end in KiB, MiB, GiB or TiB. Times end in ms, s, m, h or d. "auto" means one for each processor
# that the service may use. Paths that do not begin with / start at this file's directory. The file is checked whole when the
# daemon starts; an unknown option, an invalid value or a missing file is refused with its line. `biomatchd --check-config`
# does only that.
#
# On SIGHUP the daemon reads the marked options again: files that this one names, store.map_size and log.level. All other options
# take effect at the next start.

server:
  # Address and port of the gRPC service; port 0 uses any free one. Brackets for IPv6, as in "[::]:8443". Not used when
  # systemd passes a listening socket.
  listen: 0.0.0.0:8443
  # The service's certificate chain and its private key, PEM. Read again on SIGHUP. The key must not be encrypted. If others than
  # its owner can read it, the log has a warning (mode 0600 is right); a key that belongs to root may be readable by the daemon's
  # group.
  certificate: pki/server.pem
  private_key: pki/server.key
  # The CAs whose client certificates are accepted, PEM. Read again on SIGHUP.
  client_ca: pki/ca.pem
  # The revocation lists of those CAs, PEM. Read again on SIGHUP, and within seconds of a change of the file. A connection is
  # closed when its certificate, or that of a CA above it, is on a list. The file needs a list for each of the CAs, the root
  # included; endpoints of a CA without one are refused. A list past its next update still applies, see biomatchd(8). No default:
  # without it, revocation is not checked.
  #crl: pki/crl.pem
  # Threads that serve connections, 1 to 64.
  threads: 2
  # Connections at one time, 1 to 100000; further ones wait. One endpoint may hold a quarter of them (never fewer than 8), and
  # more while a quarter of all is free.
  max_connections: 4096
  # Calls in flight on one connection, 1 to 1000.
  max_streams: 64
  # One request message, 64KiB to 64MiB. Two pictures of the largest size (10 MiB) fit into the default.
  max_message: 21MiB
  # Bytes of requests without an answer yet, and of answers not yet read, on one connection: max_message to 1GiB.
  max_connection_bytes: 64MiB
  # The same over all connections: max_connection_bytes to 64GiB. One endpoint may hold a quarter (never less than
  # max_connection_bytes).
  max_total_bytes: 1GiB
  # The share of a thread's time, in per cent, that one connection may use beyond bursts of 5 ms, 1 to 100. A connection that
  # needs more waits between its turns. Raise it for a client that loads a whole register through one connection.
  connection_share: 5
  # From the accepted connection to the end of the TLS handshake, 100ms to 1m.
  handshake: 5s
  # A connection without calls is closed after this, 1s to 7d; streams that only watch the service's health do not count. A stream
  # of messages on which nothing moves ends after the same time.
  idle: 10m
  # From a call's headers to the last byte of its request, 100ms to 10m.
  request: 30s
  # A client that reads nothing of its waiting answers is disconnected after this, 100ms to 10m.
  stall: 30s
  # Time that open calls have to finish when the daemon stops, 0s to 10m. A client that keeps it waiting for a quarter of this,
  # with a request that does not arrive or answers that it does not read, is not waited for.
  drain: 20s
  # Calls waiting for each kind of work (faces, reading, searching), counted separately for lanes, kiosks and bulk work; 1 to
  # 65536. When the queue is full, new calls get RESOURCE_EXHAUSTED. A lane or kiosk endpoint may hold at most a quarter of the
  # queue (never fewer than 8 places). Endpoints take turns.
  queue: 256
  # The longest that a call of a lane or kiosk may wait for its turn, 10ms to 10m. If the calls before it would take longer, it
  # gets RESOURCE_EXHAUSTED at once. Bulk work waits until its deadline.
  wait: 250ms
  # Whether clients can read the protos from the service (gRPC server reflection); true or false.
  reflection: true

ops:
  # Address and port of the operators' HTTP pages: the live page, /metrics for Prometheus, /healthz and /readyz for supervisors
  # and load balancers.
  # Plain HTTP without authentication or personal data: keep it on the loopback interface or a management network.
  listen: 127.0.0.1:8444
  # Further host names for the pages that browsers show, separated by commas. Requests for other names are refused, except IP
  # addresses, localhost and the machine's own name, short and fully qualified. /metrics, /healthz and /readyz are answered under
  # any name. No default.
  #names: metrics.example

officers:
  # Address and port of the officers' page, on which they decide cases (docs/operate.md#cases): HTTPS, for browsers with a client
  # certificate of server.client_ca. No default: without it there is no page.
  #listen: 0.0.0.0:8445
  # The purpose under which the page calls; the policy must give its operation `cases` to the officers' endpoints.
  purpose: casework

store:
  # Directory of the database; must exist and belong to the daemon's user. A local disk, never NFS; an encrypted volume.
  path: /var/lib/biomatchd
  # The most the database may grow to, 16MiB to 64TiB. Address space, not memory or disk: choose it large.
  # Read again on SIGHUP; a larger value is applied. Enrolment is refused while an eighth of it, 1 GiB at most, is left.
  map_size: 64GiB
  # The store key: 32 random bytes, mode 0600 (`biomatch cert key FILE`), and its further generations (`biomatch key add
  # FILE`; docs/operate.md#store-key). Read again on SIGHUP, for generations that were added. Default: the systemd credential "store.key" where
  # there is a credentials directory, else store.key beside this file. If you lose it, the store is lost.
  #key: store.key
  # Writes waiting for the writer, 1 to 65536.
  queue: 1024
  # Writes that one commit may hold, 1 to 4096.
  max_group: 256
  # Whether deleted data are overwritten in the database file; true or false. Keep it true: with false they stay on disk until
  # their place is used again. Only a database library whose file format biomatchd does not know calls for false; the daemon
  # then refuses to start and says so. After a time with false, the next start with true reads the whole file once.
  scrub: true
  # Who keeps the log of changes: local for this store alone, or postgresql for several daemons that hold the same galleries
  # and each take every call (docs/cluster.md).
  log: local
  # For log: postgresql.
  postgresql:
    # How to reach the database, as libpq reads it. Name all servers, with target_session_attrs=read-write. Keep a password in a
    # passfile. Needed for log: postgresql.
    #conninfo: host=pg-1,pg-2 dbname=biomatch user=biomatch target_session_attrs=read-write sslmode=verify-full connect_timeout=2
    # This daemon's name among them; no other has it, and it stays. Needed for log: postgresql.
    #node: hall-1
    # Writes that one commit of the log may hold, 1 to 1024. More take longer and do not bring more.
    max_group: 256
    # How long a write waits for the log, 500ms to 1m; then it is answered LOG_UNAVAILABLE, to be repeated.
    patience: 5s
    # How old what this daemon reads may be while it cannot reach the log, 3s to 1d; then it answers LOG_STALE. More than a
    # failover of PostgreSQL takes.
    max_age: 40s
    # The gRPC addresses of all nodes, separated by commas: they search large galleries together (docs/cluster.md). The list may
    # be the same on each. No default: without it, each searches alone.
    #peers: hall-1.example:8443, hall-2.example:8443, hall-3.example:8443
    # Galleries with at least so many references are searched together, 1 to 4000000000. Smaller ones are found faster alone.
    share_from: 1000000
    # Whether a server without a synchronous standby will do; true or false. With true, whatever it alone has is lost with it.
    allow_single: false
    # The dated key: 32 random bytes, mode 0600 (`biomatch cert key FILE`), the same on every node at the beginning. The daemon
    # replaces the file, so it has to be where the daemon may write. With it, nothing opens what was erased from the log after
    # erase_within, not even the store key (docs/cluster.md). Either all nodes have one from the log's beginning, or none. No default.
    #dated_key: /var/lib/biomatchd/dated.key
    # By when what was erased is beyond recovery in PostgreSQL's files and their backups, 1h to 40d.
    erase_within: 30d

face:
  # The model pack's directory. No default. OpenCV runs models with operators that are not built in, which takes longer; the log
  # names them (model_runs_in_opencv).
  pack: /usr/local/share/biomatch/packs/faceplugin-0.0.1
  # The pack of a second model that is being tried or introduced (docs/models.md). No default.
  #staged: /usr/local/share/biomatch/packs/NEXT
  # Worker processes of that model, 1 to 256, beside those of `workers`; each needs as much memory as one of these.
  staged_workers: 1
  # The face worker's program.
  program: /usr/local/libexec/biomatch-face
  # Worker processes, 1 to 256 or auto: pictures processed at one time.
  workers: auto
  # Time a worker has to load its models, 1s to 10m.
  start: 30s
  # Time a worker has for one picture, 100ms to 1m; then it is killed and replaced.
  run: 5s
  # Address space of each of a worker's processes, 512MiB to 64GiB.
  max_memory: 4GiB
  # Has no effect: a process ends with its picture. Accepted because files of earlier versions have it.
  max_resident: 1GiB
  # auto computes templates in bfloat16 where the processor has it, which is faster; f32 never does. Templates of both can be
  # compared.
  precision: auto

match:
  # Threads for one-to-one work on the store, 1 to 64.
  readers: 2
  # Threads for searches, 1 to 256 or auto.
  scanners: auto
  # Scoring instructions: auto for the fastest of this machine, or portable, avx2, avx512, neon. All give the same scores.
  kernel: auto

policy:
  # Which endpoint may do what. Read again on SIGHUP.
  file: policy.yaml
  # How the policy changes: file, whenever the file is read again, or two_persons. Then the file is only the first version; one
  # person proposes each later one, and another approves it at another endpoint (docs/operate.md#policy). The same on all nodes of a
  # shared log.
  activation: file

# Trust in passports, for VerifyDocument; docs/pictures.md#passports says what is checked.
documents:
  # The CSCA certificates of the states whose passports are accepted, link certificates among them, and revocation lists: a file in
  # PEM or DER, or a directory of such files, as `biomatch csca import` writes it. Without them no document is checked.
  # Read again on SIGHUP, and when the file or the directory changes.
  #csca: pki/csca
  # Further revocation lists: a file or a directory. Read again on SIGHUP, and when the file or the directory changes.
  #crl: pki/csca-crl.pem
  # What happens where no revocation list of a state is valid: hard (the result is UNDETERMINED), soft (the finding
  # REVOCATION_UNCHECKED is reported), or off (revocation is not checked). A mapping sets exceptions by country:
  # {default: soft, DE: hard}. Default: hard where crl is set, else soft.
  #revocation: soft
  # What happens to documents signed with SHA-1: refuse (NOT_AUTHENTIC) or refer (UNDETERMINED if all else is right), with
  # exceptions like those of revocation. Default: refuse.
  #sha1: refuse

audit:
  # The key that signs the audit log: 32 random bytes, mode 0600 (`biomatch cert audit OUT` makes it with its public half).
  # Default: the systemd credential "audit.key" where there is a credentials directory, else audit.key beside this file.
  #key: audit.key
  # Time between signed entries, 1s to 1d.
  checkpoint: 10m
  # With store.log: postgresql, when the entry of a decision reaches the log: behind its answer, within about a second, or
  # before it. With before, no decision is made while the log cannot be written.
  replicate: behind
  # Entries that the log may lack, 1000 to 100000000. Beyond that, decisions are answered LOG_UNAVAILABLE.
  unshipped: 100000

# A warm standby follows another daemon's changes; docs/standby.md says how to set one up. Without a leader, the
# default, this daemon leads. With one, all options but server_name and max_age are required.
follow:
  # The daemon that is followed, HOST:PORT.
  #leader: leader.example:8443
  # This daemon's endpoint certificate, its private key, and the CA of the leader's certificate, PEM.
  #certificate: pki/standby.pem
  #private_key: pki/standby.key
  #ca: pki/ca.pem
  # The name in the leader's certificate, where it is not HOST.
  #server_name: leader.example
  # The purpose of its calls; the leader's policy must allow it to follow.
  #purpose: standby
  # A standby whose data is older than this answers no reads, 2s to 1d.
  max_age: 10s

changes:
  # The change log, which a standby follows, keeps a change until it is older than this, 1m to 40d,
  age: 7d
  # or until there are this many newer ones, 1 to 1000000000; a change with a template uses some 4 KB. A standby that missed a
  # change needs a new copy of the store, and `biomatchd --log-seed` brings to a shared log what is left. Changes of a deleted
  # subject are erased, whatever their age.
  entries: 1000000

log:
  # The least severe level written: error, warning, notice, info, debug. Read again on SIGHUP.
  level: info
