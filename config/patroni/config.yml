# Patroni for the PostgreSQL that keeps the shared log (docs/machines.md). It is /etc/patroni/config.yml, and the same on
# every machine: replace hall-1 to hall-3 by your names. What differs between machines is in patroni_env.conf.
scope: biomatch

# The v2 API of etcd. With etcd3, Patroni before June 2023 (Debian 12 has 3.0.2) can lose acknowledged writes.
etcd:
  hosts: hall-1:2379,hall-2:2379,hall-3:2379

restapi:
  listen: 0.0.0.0:8008
  # Other machines, such as that of Prometheus, can only read.
  allowlist: [localhost, hall-1, hall-2, hall-3]

# Read once, when the first machine makes the cluster. Change dcs later with `patronictl edit-config`.
bootstrap:
  dcs:
    # A lost machine is replaced after ttl at most. loop_wait + 2 * retry_timeout must not exceed it.
    ttl: 20
    loop_wait: 2
    retry_timeout: 5
    # Without etcd, the primary continues for as long as it reaches Patroni on all other machines.
    failsafe_mode: true
    # After a crash, fail over at once instead of waiting for the server to recover.
    primary_start_timeout: 0
    # No commit without a standby, even if there is none: what was acknowledged survives the loss of any machine.
    synchronous_mode: true
    synchronous_mode_strict: true
    postgresql:
      use_pg_rewind: true
      use_slots: true
      parameters:
        synchronous_commit: "on"
        wal_log_hints: "on"
        wal_keep_size: 1GB
        # A replica that lacks more than this is made anew, before what is kept for it fills the primary's disk.
        max_slot_wal_keep_size: 10GB
  initdb:
    - encoding: UTF8
    - locale: C
    - data-checksums

postgresql:
  listen: 0.0.0.0:5432
  data_dir: /var/lib/postgresql/biomatch
  use_unix_socket: true
  pg_hba:
    - local all postgres peer
    - hostssl replication replicator samenet scram-sha-256
    - hostssl all all samenet scram-sha-256
  authentication:
    superuser:
      username: postgres
      sslmode: verify-full
      sslrootcert: /etc/patroni/ca.pem
    replication:
      username: replicator
      sslmode: verify-full
      sslrootcert: /etc/patroni/ca.pem
  parameters:
    unix_socket_directories: /run/postgresql
    ssl: "on"
    ssl_cert_file: /etc/patroni/server.pem
    ssl_key_file: /etc/patroni/server.key
    # A peer that was cut off is noticed within seconds.
    tcp_keepalives_idle: 2
    tcp_keepalives_interval: 1
    tcp_keepalives_count: 3
    wal_sender_timeout: 5s
    wal_receiver_timeout: 5s
    # Frees the log's head from a daemon that died with its machine.
    idle_in_transaction_session_timeout: 2s
