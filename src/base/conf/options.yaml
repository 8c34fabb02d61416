# The options of biomatchd, by section. `make generated` writes the fields of struct conf, the table that reads them,
# biomatchd.yaml(5) and config/biomatchd.yaml from this file. The gateways' options.yaml have the same form.
#
#   kind      an enum conf_kind (table.h), in lower case
#   default   without one, an option is required, unless its kind ends in _maybe or is rules. A count or size whose
#             default is auto gets its value in machine.c
#   range     [least, most] of a count, size or duration
#   choices   the words that a text may be
#   tuning    true: the manual has it under TUNING
#   shipped   the daemon's shipped file has it: under this comment or, with true, under that of the option before
#   example   its value in the shipped file, where it has no default
#   text      for the manual

server:
  title: the network
  options:
    listen:
      kind: listen
      default: 0.0.0.0:8443
      shipped: Address and port of the gRPC service.
      text: >-
        Address and port of the gRPC service; port 0 uses any free one. Brackets for IPv6, as in "[::]:8443". Not used
        when systemd passes a listening socket.
    certificate:
      kind: file_path
      default: pki/server.pem
      shipped: The service's certificate, its key, and the CAs of its clients. `biomatch init` makes them.
      text: The service's certificate chain, PEM. Read again on SIGHUP.
    private_key:
      kind: key
      default: pki/server.key
      shipped: true
      text: >-
        The private key of the certificate, PEM without a pass phrase; see KEYS. Only its owner should be able to read
        it (mode 0600), otherwise the log has a warning; a key that belongs to root may be readable by the daemon's group. Read again on
        SIGHUP.
    client_ca:
      kind: file_path
      default: pki/ca.pem
      shipped: true
      text: >-
        The CAs whose client certificates are accepted, PEM. An issuing CA is enough. With its root, every CA below that
        root is trusted, at most three between an endpoint and the root. Read again on SIGHUP.
    crl:
      kind: file_maybe
      shipped: The revocation lists of your own CAs. The list of `biomatch cert revoke` is loaded without this.
      example: pki/crl.pem
      text: >-
        Revocation lists of the client CAs, PEM, or a single one in DER.
        Read again on SIGHUP, and within seconds of a change of the file. Every
        one of the CAs, root and intermediate, needs a list in it, unless `biomatch` has made the CA; see REVOCATION in
        biomatchd(8). With or without this
        option, the daemon also loads the list that `biomatch cert revoke` writes: the name of `server.client_ca` with
        .crl in place of .pem.
    min_tls:
      kind: text
      default: "1.3"
      choices: ["1.3", "1.2"]
      text: >-
        The oldest version of TLS that is accepted, on the officers' port too. Clients on Windows 10 need 1.2. It is
        allowed with ECDHE and AES-GCM or ChaCha20 alone, and shows the client's certificate to anyone on the network.
    endpoint_names:
      kind: pairs_maybe
      text: >-
        Rules that name the endpoint of a certificate without a biomatch:// URI. Each is a line "PATTERN": "ENDPOINT", as
        in "spiffe://example.org/{site}/{class}/{n}": "biomatch://example/{site}/{class}/{n}". A pattern is a list of
        conditions, separated by commas: a URI, `DNS:NAME`, `UPN:NAME`, a field of the subject as in `OU={class}`, or one of the
        issuer as in `issuer.CN=Gates CA`. Exactly one name of the certificate has to fit each condition. A placeholder
        takes letters, digits, dots, hyphens and underscores, up to the character that follows it. The first rule that
        fits counts. If none fits, `CN={n}` takes any name for an endpoint that ends in `/{n}`: spaces become underscores,
        and a name that still does not fit becomes a checksum. `biomatch doctor --cert=FILE` shows the result.
    threads:
      kind: count
      default: auto
      range: [1, 64]
      tuning: true
      text: Threads that serve connections. `auto` is one for every four processors, and 2 at least.
    max_connections:
      kind: count
      default: auto
      range: [1, 100000]
      tuning: true
      text: >-
        Connections at one time; further ones wait. One endpoint may hold a quarter of them (never fewer than 8), and
        more while a quarter of all is free. `auto` is one for each 4 MiB of memory, up to a quarter of the limit on
        open files, and 4096 at least.
    max_streams:
      kind: count
      default: 64
      range: [1, 1000]
      tuning: true
      text: Calls in flight on one connection.
    max_message:
      kind: size
      default: auto
      range: [64KiB, 64MiB]
      tuning: true
      text: >-
        One request message. `auto` is 54MiB, or `max_connection_bytes` if that is less. It holds one picture of the
        largest size (50 MiB), or two uncompressed A4 scans at 300 dpi.
    max_connection_bytes:
      kind: size
      default: auto
      range: [64KiB, 1GiB]
      tuning: true
      text: >-
        Bytes of requests without an answer yet, and of answers not yet read, on one connection; no less than
        `max_message`. `auto` is 72MiB, which holds the largest message in JSON, or `max_total_bytes` if that is less.
    max_total_bytes:
      kind: size
      default: auto
      range: [64KiB, 64GiB]
      tuning: true
      text: >-
        The same over all connections; no less than `max_connection_bytes`. One endpoint may hold at most a quarter of
        them (never less than max_connection_bytes). The last quarter is kept for calls of up to 8 MiB, so that scans
        cannot take the room of a gate's frames. `auto` is a sixteenth of the memory, and 1GiB at least.
    connection_share:
      kind: count
      default: 5
      range: [1, 100]
      tuning: true
      text: >-
        The share of a thread's time, in per cent, that one connection may use beyond bursts of 25 ms. A connection
        that needs more waits between its turns. Raise it for a client that loads a whole register through one connection.
    handshake:
      kind: duration
      default: 5s
      range: [100ms, 1m]
      tuning: true
      text: The time that a peer may take for its part of the TLS handshake. Time in which it waits for the daemon is free.
    idle:
      kind: duration
      default: 10m
      range: [1s, 7d]
      text: >-
        A connection without calls is closed after this. Streams that only watch the service's health do not count. A
        stream of messages on which nothing moves ends after the same time.
    request:
      kind: duration
      default: 30s
      range: [100ms, 10m]
      tuning: true
      text: From a call's headers to the last byte of its request.
    stall:
      kind: duration
      default: 30s
      range: [100ms, 10m]
      tuning: true
      text: >-
        How long a client may leave its answers unread. Then its call is reset if the stream's window is closed, or the
        connection is closed if nothing can be written to it. A client that has vanished is dropped after the same
        time, but never in less than a minute.
    drain:
      kind: duration
      default: 20s
      range: [0s, 10m]
      text: >-
        Time that open calls have to finish when the daemon stops. A client that keeps it waiting for a quarter of this,
        with a request that does not arrive or answers that it does not read, is not waited for. A leader first uses up to
        three quarters of this time to hand its last changes over to its standby.
    queue:
      kind: count
      default: 256
      range: [1, 65536]
      tuning: true
      text: >-
        Calls waiting for each kind of work (faces, reading, searching), counted separately for lanes, kiosks and bulk
        work. When the queue is full, new calls get RESOURCE_EXHAUSTED. A lane or kiosk endpoint may hold at most a
        quarter of the queue (never fewer than 8 places). Endpoints take turns.
    wait:
      kind: duration
      default: 250ms
      range: [10ms, 10m]
      text: >-
        The longest that a call of a lane or kiosk may wait for its turn. If the calls before it would take longer, it
        gets RESOURCE_EXHAUSTED at once. Bulk work waits until its deadline.
    reflection:
      kind: bool
      default: true
      text: Whether clients can read the protos from the service (gRPC server reflection).
    json:
      kind: bool
      default: true
      text: >-
        Whether the port also accepts unary calls in JSON (the Connect protocol), over HTTP/2 and HTTP/1.1. Certificates,
        policy, limits and audit are those of gRPC.

ops:
  title: the operators' pages
  options:
    listen:
      kind: listen
      default: 127.0.0.1:8444
      shipped: "The live page, /metrics and /readyz, without authentication: loopback or a management network only."
      text: >-
        Address and port of the HTTP pages described in biomatchd(8); port 0 uses any free one, which the log names as
        `ops_port`. Plain HTTP without authentication or personal data: keep it on the loopback interface or a
        management network.
    names:
      kind: text_maybe
      text: >-
        Further host names for the pages that browsers show, separated by commas. A request with another name in its
        Host header gets 421, so that a foreign web page cannot read them through an operator's browser. IP addresses,
        localhost and the machine's own name, short and fully qualified, are always accepted. `/metrics`, `/healthz` and
        `/readyz` are answered under any name.
    enabled:
      kind: bool
      default: true
      text: With false, this port is not opened. `biomatch top`, `doctor` and `renew` need it.

officers:
  title: the officers' page
  options:
    listen:
      kind: listen_maybe
      shipped: The page on which officers decide cases.
      example: 0.0.0.0:8445
      text: >-
        Address and port of the page on which officers decide cases, for browsers with a client certificate of
        `server.client_ca`. Certificates, revocation and the limits of time are those of `server`. Without this option
        there is no page.
    purpose:
      kind: text
      default: casework
      text: >-
        The purpose under which the page calls. The policy must give its operation `cases` to the officers' endpoints,
        and `pictures_on_file` if they are to see stored pictures.
    registrar_purpose:
      kind: text
      default: registrar
      text: >-
        The purpose under which the page shows and corrects a person's records. Endpoints to which it does not give the
        operation `read` do not get that view. With `enrol` the page adds people, and with `list` it lists them.
    register_url:
      kind: text_maybe
      text: >-
        The http or https address of a person in your own register, with `{subject}` in place of the id, as in
        `https://register.example/people/{subject}`. The page links each id to it. Only the officer's browser opens
        that address.
    name_field:
      kind: text
      default: CN
      text: The field of a personal certificate's subject that has the officer's name, by OpenSSL's name or as an OID.
    rank_field:
      kind: text
      default: title
      text: >-
        The field that has the rank: a number from 0 to 99, or a title in the policy's `ranks`. A certificate is personal
        if it has a name, and this field or a staff id. With a staff id alone the rank is 0, unless `ranks` has `staff/ID`.
    id_field:
      kind: text
      default: UPN
      text: >-
        The field that has the staff id, by which officers are told apart: a field of the subject such as `serialNumber`,
        or `UPN`, the user principal name among the alternative names. `biomatch cert` writes --staff-id as a UPN. With
        several fields, as in `serialNumber, UPN`, the first that the certificate has counts. Case is ignored. The UPN of
        a machine, which has `$` or `/`, is no staff id.

officers.oidc:
  title: signing in with OpenID Connect
  options:
    issuer:
      kind: text_maybe
      text: >-
        The provider's issuer, an https address. The daemon calls it when an officer signs in. Without this option,
        only certificates authenticate officers.
    client_id:
      kind: text_maybe
      text: >-
        The client that the provider has for this service. Its redirect URI, also after signing out, is the address of the
        officers' page.
    client_secret:
      kind: file_maybe
      text: A file with that client's secret. A public client has none.
    ca:
      kind: file_maybe
      text: The CAs of the provider's certificate, PEM. Without this option, those of the system.
    scope:
      kind: text
      default: openid profile
      text: The scopes to ask for. They must bring the claims, in the ID token, from UserInfo or in the access token.
    name_claim:
      kind: text
      default: name
      text: The claim with the officer's name, which is shown and recorded. Many providers let users edit `name`.
    id_claim:
      kind: text_maybe
      text: >-
        The claim with the staff id. It must equal the id in that person's certificates (officers.id_field), and users
        must not be able to edit it. Nobody signs in without it. Without this option, two persons who decide together must
        both sign in, or both use certificates.
    rank_claim:
      kind: text
      default: rank
      text: >-
        The claim with the rank: a number from 0 to 99, a title in the policy's `ranks`, or a list of roles, of which the
        highest in `ranks` counts. Dots lead into objects, as in `realm_access.roles`. Nobody signs in without a rank,
        which `ranks` may also give as `staff/ID`.
    session:
      kind: duration
      default: 4h
      range: [1s, 24h]
      text: How long a sign-in lasts.

store:
  title: the database
  options:
    path:
      kind: dir_write
      default: /var/lib/biomatchd
      shipped: "On a local, encrypted disk. Keep a copy of store.key elsewhere: without it, the store is lost."
      text: >-
        Directory of the database; must exist and belong to the daemon's user. A local disk, never NFS; an encrypted
        volume. If it belongs to root and its group may write there, as on a volume of Kubernetes, the daemon makes and
        uses the directory `store` in it.
    map_size:
      kind: size
      default: auto
      range: [16MiB, 64TiB]
      tuning: true
      text: >-
        The largest size of the database. Address space, not memory or disk: choose it large. Enrolment is refused while
        an eighth of it, 1 GiB at most, is left: that is reserved for decisions and deletions. Read again on SIGHUP: a
        larger value is applied at once, a smaller one at the next start. `auto` is the size of the file system, up to
        1TiB where the address space allows it, and 64GiB at least.
    key:
      kind: key_path
      default: store.key
      text: >-
        The store key: 32 random bytes, mode 0600 (`biomatch cert key FILE`), and up to 15 more of them, the generations
        that galleries may be moved to (`biomatch key add FILE`). Read again on SIGHUP, for generations that were added.
        Default: the systemd credential "store.key" if there is a credentials directory, otherwise store.key beside this
        file. A token can wrap it; see KEYS. If you lose it, the store is lost.
    queue:
      kind: count
      default: 1024
      range: [1, 65536]
      tuning: true
      text: Writes waiting for the writer.
    max_group:
      kind: count
      default: 256
      range: [1, 4096]
      tuning: true
      text: Writes that one commit may hold.
    scrub:
      kind: bool
      default: true
      text: >-
        Whether deleted data are overwritten in the database file. With false they stay on disk until their place is
        used again. Only a database library whose file format biomatchd does not know calls for false: the daemon then
        refuses to start and says so. After a time with false, the next start with true reads the whole file once.
    log:
      kind: text
      default: local
      choices: [local, postgresql]
      text: >-
        Who keeps the log of changes: `local` for this store alone, or `postgresql` for several daemons that hold the
        same galleries and each take every call. The options of `store.postgresql` are for the latter.

store.postgresql:
  title: the shared log
  options:
    conninfo:
      kind: text_maybe
      text: >-
        How to reach the database, as libpq reads it. Name all servers, with `target_session_attrs=read-write`, and keep
        a password in a `passfile`. `sslkey` may be a credential or a wrapped key; see KEYS. Needed for `store.log: postgresql`.
    node:
      kind: text_maybe
      text: "This daemon's name among them. No other has it, and it stays. Needed for `store.log: postgresql`."
    max_group:
      kind: count
      default: 256
      range: [1, 1024]
      tuning: true
      text: Writes that one commit of the log may hold.
    patience:
      kind: duration
      default: 5s
      range: [500ms, 1m]
      text: How long a write waits for the log. Then it is answered LOG_UNAVAILABLE, to be repeated.
    max_age:
      kind: duration
      default: 40s
      range: [3s, 1d]
      text: >-
        How old what this daemon reads may be while it cannot reach the log. Then it answers LOG_STALE. Set 1h, so that
        gates work on while PostgreSQL is repaired. A restart does not renew the time. Read again on SIGHUP.
    allow_single:
      kind: bool
      default: false
      text: Whether a server without a synchronous standby will do. With `true`, whatever it alone has is lost with it.
    peers:
      kind: text_maybe
      text: >-
        The gRPC addresses of all nodes, separated by commas: they search large galleries together. The list may be the
        same on each. Without it, each searches alone.
    share_from:
      kind: count
      default: 1000000
      range: [1, 4000000000]
      tuning: true
      text: Galleries with at least so many references are searched together. Smaller ones are found faster alone.
    dated_key:
      kind: file_maybe
      text: >-
        The dated key: 32 random bytes, mode 0600 (`biomatch cert key FILE`), the same on every node at the beginning.
        The daemon replaces the file, so it has to be where the daemon may write, and not that of the store key. With
        it, nothing opens what was erased from the log after `store.postgresql.erase_within`, not even the store key.
        A new log needs one, and `biomatchd --log-init` makes the file if it is missing. Leave it out only for a log
        that was begun without one.
    erase_within:
      kind: duration
      default: 30d
      range: [1h, 40d]
      text: >-
        With a dated key: after this time, nobody can recover erased data from PostgreSQL's files or their backups.
    keep:
      kind: duration
      default: 0s
      range: [0s, 45d]
      text: >-
        Changes older than this are cut off the log, as far as the nodes' backups allow; `0s` keeps the whole log. Set
        30d on every node. The register then exists only in the nodes and their backups, so nothing is cut until a copy
        of a backup is confirmed with `biomatchd --confirm-copy`.

face:
  title: the face workers
  options:
    pack:
      kind: dir_read
      shipped: The model pack, a second one that is being introduced, and the program that runs them.
      example: /usr/local/share/biomatch/packs/faceplugin-0.0.1
      text: >-
        The model pack's directory. OpenCV runs models with operators that are not built in, which takes longer; the log
        names them (model_runs_in_opencv).

        If neither this pack nor face.staged can read the store, the daemon uses the pack of the store's model
        (pack_chosen). It looks for NAME-VERSION beside this pack, in `packs` beside the policy, and among the installed
        packs. Until that is there, it is not ready, and logs how to get it (pack_missing).

        This may also be a folder of packs. A new store then gets sface, or else faceplugin, or else the first by name.
    staged:
      kind: path_maybe
      shipped: true
      example: /usr/local/share/biomatch/packs/NEXT
      text: The pack of a second model that is being tried or introduced.
    staged_workers:
      kind: count
      default: 1
      range: [1, 256]
      tuning: true
      text: Worker processes of that model, beside those of face.workers. Each needs as much memory as one of these.
    program:
      kind: program
      default: /usr/local/libexec/biomatch-face
      shipped: true
      text: The face worker's program.
    workers:
      kind: count
      default: auto
      range: [1, 256]
      tuning: true
      text: "Worker processes: pictures processed at one time. `auto` is one for each processor."
    start:
      kind: duration
      default: 30s
      range: [1s, 10m]
      tuning: true
      text: Time a worker has to load its models.
    run:
      kind: duration
      default: 5s
      range: [100ms, 1m]
      tuning: true
      text: Time a worker has for one picture; then it is killed and replaced.
    max_memory:
      kind: size
      default: 4GiB
      range: [512MiB, 64GiB]
      tuning: true
      text: >-
        Address space of each of a worker's processes. It is reserved at the start. Where vm.overcommit_memory is 2, the
        kernel counts all of it as used, so set less there.
    precision:
      kind: text
      default: auto
      choices: [auto, int8, int16, f32]
      tuning: true
      text: >-
        auto computes templates in the fastest precision that the pack allows, and liveness in 16 bits. int16 never
        uses int8 or bfloat16, and f32 computes everything in float32. int8 is like auto, but also uses int8 for a pack
        that lists no precisions. Faces are always found in float32. Templates of all settings can be compared.

match:
  title: scoring
  options:
    readers:
      kind: count
      default: auto
      range: [1, 64]
      tuning: true
      text: Threads for one-to-one work on the store. `auto` is one for every four processors, and 2 at least.
    scanners:
      kind: count
      default: auto
      range: [1, 256]
      tuning: true
      text: Threads for searches. `auto` is one for each processor.
    kernel:
      kind: text
      default: auto
      tuning: true
      text: >-
        Scoring instructions: auto for the fastest of this machine, or portable, avx2, avx512bw, avx512, neon.
        All give the same
        scores.

policy:
  title: rights
  options:
    file:
      kind: file_path
      default: policy.yaml
      shipped: Which endpoint may do what.
      text: >-
        Which endpoint may do what. Read again on SIGHUP. A start reviews it like a reload, and goes on with the policy that
        was in force if the file is refused.
    activation:
      kind: text
      default: file
      choices: [file, two_persons]
      shipped: With two_persons, one person proposes a change and another approves it.
      text: >-
        How the policy changes: file, whenever the file is read again, or two_persons. Then the file is only the first
        version; one person proposes each later one, and another approves it at another endpoint. The same on all nodes
        of a shared log.

documents:
  title: trust in passports
  options:
    csca:
      kind: path_maybe
      shipped: The certificates of the states whose passports are accepted, from `biomatch csca import`.
      example: pki/csca
      text: >-
        The CSCA certificates of the states whose passports are accepted, link certificates among them, and revocation
        lists: a file in PEM or DER, or a directory of such files, as `biomatch csca import` writes it. Read again on
        SIGHUP, and when the file or the directory changes. Without them, no document is checked.
    crl:
      kind: path_maybe
      text: >-
        Further revocation lists: a file or a directory. Read again on SIGHUP, and when the file or the directory
        changes.
    revocation:
      kind: rules
      text: >-
        What happens where no revocation list of a state is valid: `hard` (the result is UNDETERMINED), `soft` (the
        finding REVOCATION_UNCHECKED is reported), or `off` (revocation is not checked). A mapping sets exceptions by
        country: {default: soft, DE: hard}. Default: `hard` where `documents.crl` is set, otherwise `soft`.
    sha1:
      kind: rules
      text: >-
        What happens to a chip whose own signature uses SHA-1: `refuse` (NOT_AUTHENTIC) or `refer` (UNDETERMINED if all
        else is right). Both accept SHA-1 in the signer's certificate and for the data groups; `strict` refuses it there,
        too. Exceptions are like those of documents.revocation. Default: `refuse`.

audit:
  title: the audit log
  options:
    key:
      kind: key_path
      default: audit.key
      text: >-
        The key that signs the audit log: 32 random bytes, mode 0600 (`biomatch cert audit OUT` makes it with its public
        key). Default: the systemd credential "audit.key" if there is a credentials directory, otherwise audit.key
        beside this file. It may be an Ed25519 key in a token; see KEYS.
    checkpoint:
      kind: duration
      default: 10m
      range: [1s, 1d]
      tuning: true
      text: Time between signed entries.
    replicate:
      kind: text
      default: behind
      choices: [behind, before]
      text: >-
        With `store.log: postgresql`, when the entry of a decision reaches the log: behind its answer, within about a
        second, or before it. With before, no decision is made while the log cannot be written.
    unshipped:
      kind: count
      default: 100000000
      range: [1000, 100000000]
      tuning: true
      text: >-
        Entries that the log may lack. Beyond that, decisions are answered LOG_UNAVAILABLE. A low number closes the
        gates before `store.postgresql.max_age` has passed.

follow:
  title: being a standby
  options:
    leader:
      kind: text_maybe
      text: The daemon whose changes are followed, HOST:PORT. Without it, this daemon leads.
    certificate:
      kind: file_maybe
      text: This daemon's endpoint certificate, PEM. Needed with a leader.
    private_key:
      kind: key_maybe
      text: >-
        The private key of that certificate, PEM, under the same conditions as `server.private_key`. Needed with a
        leader.
    ca:
      kind: file_maybe
      text: The CA of the leader's certificate, PEM. Needed with a leader.
    server_name:
      kind: text_maybe
      text: The name in the leader's certificate, where it is not HOST.
    purpose:
      kind: text_maybe
      text: >-
        The purpose of its calls, which must allow `follow`. It may be left out if the leader's policy has only one such
        purpose for the standby.
    max_age:
      kind: duration
      default: 10s
      range: [2s, 1d]
      text: >-
        A standby whose data is older than this answers no reads (STANDBY_STALE). `biomatch standby prepare` sets 1h. A
        restart does not renew the time. Read again on SIGHUP.

changes:
  title: the change log
  options:
    age:
      kind: duration
      default: 7d
      range: [1m, 40d]
      tuning: true
      text: The change log, which a standby follows, keeps a change until it is older than this.
    entries:
      kind: count
      default: 1000000
      range: [1, 1000000000]
      tuning: true
      text: >-
        The most changes that the change log keeps. A change with a template uses some 4 KB of the store. Changes of a
        deleted subject are erased, whatever their age. A standby that missed a change needs a new copy of the store.

log:
  title: logging
  options:
    level:
      kind: level
      default: info
      shipped: error, warning, notice, info or debug.
      text: "The least severe level written: error, warning, notice, info, debug. Read again on SIGHUP."
