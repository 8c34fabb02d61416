# Configuration of biomatch-osia, the gateway for OSIA's ABIS interface: every option, with its default unless it says
# otherwise. docs/gateways.md#osia says how the gateway answers.
#
# Sizes are bytes, or end in KiB, MiB or GiB. Times end in ms, s, m, h, d or y. Paths that do not begin with / start at this file's
# directory. The file is checked whole at the start; `biomatch-osia --check-config` does only that.
#
# On SIGHUP the gateway reads server.certificate, server.private_key, server.client_ca and token.jwks again.

server:
  # Address and port for HTTPS; port 0 uses any free one.
  listen: 0.0.0.0:8446
  # The gateway's certificate chain, PEM.
  certificate: server.pem
  # Its private key: PEM, a credential or a PKCS#11 URI, as KEYS in biomatchd.yaml(5) says.
  private_key: server.key
  # The oldest version of TLS that is accepted. Clients on Windows 10 need 1.2, which is allowed with ECDHE and AEAD
  # alone.
  min_tls: 1.3
  # The CAs of the clients' certificates, PEM. With it, a client without such a certificate is refused before it can
  # send anything. Tokens are needed all the same. Without it, any client may connect. No default.
  #client_ca: client-ca.pem
  # Revocation lists of these CAs, PEM, or a single one in DER; it needs `client_ca`. With or without this option, the
  # gateway also applies the lists that the service has for the same CAs, and the list beside `client_ca` (.crl in place
  # of .pem). A new list holds within seconds, for open connections too. A CA without a list is accepted. No default.
  #crl: crl.pem
  # The origins of web pages that may call the gateway from a browser, as in https://desk.example.org, separated by
  # commas. Without it, only pages that are served under the gateway's own address can, for instance behind one proxy.
  # No default.
  #origins: https://desk.example.org
  # Connections at one time; further ones wait. Each may hold a request of the largest size. From 1 to 4096.
  max_connections: 64
  # The largest body of a request. An uncompressed A4 scan at 300 dpi in Base64 fits into the default. From 64KiB to
  # 72MiB.
  max_body: 40MiB
  # A client has this long to send a whole request, the TLS handshake included, and as long to read the answer. From
  # 100ms to 10m.
  request: 30s

token:
  # The keys of whoever issues tokens, as a JWKS file: RSA of 2048 bits or more for RS256, EC on P-256 for ES256.
  jwks: jwks.json
  # The claim `iss` that tokens must have. No default.
  issuer: https://login.example.org
  # What their claim `aud` must be or contain. No default.
  audience: abis

service:
  # HOST:PORT of biomatchd.
  target: localhost:8443
  # The gateway's own certificate as an endpoint, PEM.
  certificate: client.pem
  # Its private key: PEM, a credential or a PKCS#11 URI, as KEYS in biomatchd.yaml(5) says.
  private_key: client.key
  # The CA of the service's certificate, PEM.
  ca: ca.pem
  # The name in the service's certificate, if it is not the target's host. No default.
  #server_name: biomatch.example.org
  # The purpose that the gateway names. The policy says which operations and galleries it may use, and how strictly it
  # compares.
  purpose: osia
  # Connections to the service: as many requests are worked on at the same time. From 1 to 64.
  connections: 4
  # The longest that a request waits for its turn, and that the service may take for each call. From 100ms to 10m.
  timeout: 30s

data:
  # The galleries that OSIA's callers see, 1 to 15 names separated by commas. ALL means all of them. No default.
  galleries: people
  # What happens to data that the service does not keep: biographic, contextual and client data, other biometric data
  # than faces, filters on them, and integrity blocks. refuse answers 400; ignore does as if they had not been sent.
  other: refuse
  # true returns the stored pictures with encounters. The purpose must then keep pictures and allow `image`.
  images: false

callbacks:
  # The addresses that may be called back, as in https://register.example.org/osia/, separated by commas: the beginning
  # of what `callback` may be. Results have data about people, so use https. Without it, requests with a callback are
  # refused. No default.
  #allow: https://register.example.org/osia/
  # A directory of the gateway's own, where results wait for their callbacks. `allow` needs it. No default.
  #path: /var/lib/biomatch-osia
  # The key that seals them there: a file of 32 random bytes from `biomatch cert key`. `allow` needs it. No default.
  #key: tasks.key
  # The CAs of those addresses, PEM. Without it, those of the system. No default.
  #ca: callback-ca.pem
  # How often a callback is called before a result is left for redeliverTaskResult. From 1 to 100.
  attempts: 10
  # The pause after the first failure; doubled after each further one, up to an hour. From 100ms to 1h.
  interval: 10s
  # The longest that one call may take. From 100ms to 1m.
  timeout: 10s
  # How long a task and its result are kept. From 1m to 30d.
  keep: 1d

ops:
  # Address and port of /metrics, plain HTTP: loopback or a management network.
  listen: 127.0.0.1:8447

log:
  # error, warning, notice, info or debug.
  level: info
