# The options of biomatch-osia, in the form of src/base/conf/options.yaml. `make generated` writes their fields, their
# table, biomatch-osia(8) and config/osia.yaml from this file.

server:
  title: HTTPS
  options:
    listen:
      kind: listen
      default: 0.0.0.0:8446
      text: Address and port for HTTPS; port 0 uses any free one.
    certificate:
      kind: file_path
      default: server.pem
      text: The gateway's certificate chain, PEM.
    private_key:
      kind: key
      default: server.key
      text: "Its private key: PEM, a credential or a PKCS#11 URI, as KEYS in biomatchd.yaml(5) says."
    min_tls:
      kind: text
      default: "1.3"
      choices: ["1.3", "1.2"]
      text: The oldest version of TLS that is accepted. Clients on Windows 10 need 1.2, which is allowed with ECDHE and AEAD alone.
    client_ca:
      kind: file_maybe
      example: client-ca.pem
      text: >-
        The CAs of the clients' certificates, PEM. With it, a client without such a certificate is refused before it can
        send anything. Tokens are needed all the same. Without it, any client may connect.
    crl:
      kind: file_maybe
      example: crl.pem
      text: >-
        Revocation lists of these CAs, PEM, or a single one in DER; it needs `client_ca`. With or without this option, the
        gateway also applies the lists that the service has for the same CAs, and the list beside `client_ca` (.crl in place
        of .pem). A new list holds within seconds, for open connections too. A CA without a list is accepted.
    origins:
      kind: text_maybe
      example: https://desk.example.org
      text: >-
        The origins of web pages that may call the gateway from a browser, as in https://desk.example.org, separated by
        commas. Without it, only pages that are served under the gateway's own address can, for instance behind one
        proxy.
    max_connections:
      kind: count
      default: 64
      range: [1, 4096]
      text: Connections at one time; further ones wait. Each may hold a request of the largest size.
    max_body:
      kind: size
      default: 40MiB
      range: [64KiB, 72MiB]
      text: The largest body of a request. An uncompressed A4 scan at 300 dpi in Base64 fits into the default.
    request:
      kind: duration
      default: 30s
      range: [100ms, 10m]
      text: A client has this long to send a whole request, the TLS handshake included, and as long to read the answer.

token:
  title: bearer tokens
  options:
    jwks:
      kind: file_path
      default: jwks.json
      text: >-
        The keys of whoever issues tokens, as a JWKS file: RSA of 2048 bits or more for RS256, EC on P-256 for ES256.
    issuer:
      kind: text
      example: https://login.example.org
      text: The claim `iss` that tokens must have.
    audience:
      kind: text
      example: abis
      text: What their claim `aud` must be or contain.

# Adds to the section in src/gateway/options.yaml.
service:
  options:
    purpose:
      default: osia
    timeout:
      text: The longest that a request waits for its turn, and that the service may take for each call.

data:
  title: what is stored
  options:
    galleries:
      kind: text
      example: people
      text: The galleries that OSIA's callers see, 1 to 15 names separated by commas. ALL means all of them.
    other:
      kind: text
      default: refuse
      choices: [refuse, ignore]
      text: >-
        What happens to data that the service does not keep: biographic, contextual and client data, other biometric
        data than faces, filters on them, and integrity blocks. refuse answers 400; ignore does as if they had not been
        sent.
    images:
      kind: bool
      default: false
      text: true returns the stored pictures with encounters. The purpose must then keep pictures and allow `image`.

callbacks:
  title: results that are delivered later
  options:
    allow:
      kind: text_maybe
      example: https://register.example.org/osia/
      text: >-
        The addresses that may be called back, as in https://register.example.org/osia/, separated by commas: the
        beginning of what `callback` may be. Results have data about people, so use https. Without it, requests with a
        callback are refused.
    path:
      kind: path_maybe
      example: /var/lib/biomatch-osia
      text: A directory of the gateway's own, where results wait for their callbacks. `allow` needs it.
    key:
      kind: key_maybe
      example: tasks.key
      text: "The key that seals them there: a file of 32 random bytes from `biomatch cert key`. `allow` needs it."
    ca:
      kind: file_maybe
      example: callback-ca.pem
      text: The CAs of those addresses, PEM. Without it, those of the system.
    attempts:
      kind: count
      default: 10
      range: [1, 100]
      text: How often a callback is called before a result is left for redeliverTaskResult.
    interval:
      kind: duration
      default: 10s
      range: [100ms, 1h]
      text: The pause after the first failure; doubled after each further one, up to an hour.
    timeout:
      kind: duration
      default: 10s
      range: [100ms, 1m]
      text: The longest that one call may take.
    keep:
      kind: duration
      default: 1d
      range: [1m, 30d]
      text: How long a task and its result are kept.

ops:
  title: metrics
  options:
    listen:
      kind: listen
      default: 127.0.0.1:8447
      text: "Address and port of /metrics, plain HTTP: loopback or a management network."

log:
  title: logging
  options:
    level:
      kind: level
      default: info
      text: error, warning, notice, info or debug.
