# Configuration of biomatchd. `man biomatchd.yaml` has every option, also for a standby and a cluster.
# Threads and limits follow from the machine. Relative paths start at this file's directory.
# After a change, run `biomatchd --check-config`.

server:
  # Address and port of the gRPC service.
  listen: 0.0.0.0:8443
  # The service's certificate, its key, and the CAs of its clients. `biomatch init` makes them.
  certificate: pki/server.pem
  private_key: pki/server.key
  client_ca: pki/ca.pem
  # The revocation lists of your own CAs. The list of `biomatch cert revoke` is loaded without this.
  #crl: pki/crl.pem

ops:
  # The live page, /metrics and /readyz, without authentication: loopback or a management network only.
  listen: 127.0.0.1:8444

officers:
  # The page on which officers decide cases.
  #listen: 0.0.0.0:8445

store:
  # On a local, encrypted disk. Keep a copy of store.key elsewhere: without it, the store is lost.
  path: /var/lib/biomatchd

face:
  # The model pack, a second one that is being introduced, and the program that runs them.
  pack: /usr/local/share/biomatch/packs/faceplugin-0.0.1
  #staged: /usr/local/share/biomatch/packs/NEXT
  program: /usr/local/libexec/biomatch-face

policy:
  # Which endpoint may do what.
  file: policy.yaml
  # With two_persons, one person proposes a change and another approves it.
  activation: file

documents:
  # The certificates of the states whose passports are accepted, from `biomatch csca import`.
  #csca: pki/csca

log:
  # error, warning, notice, info or debug.
  level: info
