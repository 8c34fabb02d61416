# The options of biomatch-mosip, in the form of src/base/conf/options.yaml. `make generated` writes their fields, their
# table, biomatch-mosip(8) and config/mosip.yaml from this file.

broker:
  title: the message queue
  options:
    address:
      kind: listen
      default: localhost:61613
      text: HOST:PORT where MOSIP's message broker accepts STOMP.
    tls:
      kind: text
      default: auto
      choices: [auto, "true", "false"]
      text: >-
        Whether STOMP goes over TLS. auto: yes, unless the address is localhost or a loopback address. With false, the
        password and the requests cross the network in the clear; only a broker without TLS needs that.
    ca:
      kind: file_maybe
      example: broker-ca.pem
      text: The CA of the broker's certificate, PEM. Without it, those of the system.
    user:
      kind: text_maybe
      example: abis
      text: The gateway's name at the broker.
    password:
      kind: file_maybe
      example: broker.password
      text: The file with its password.
    inbound:
      kind: text
      default: /queue/mosip-to-abis
      text: >-
        The queue of requests: inboundQueueName of MOSIP's registration-processor-abis.json. ActiveMQ wants /queue/
        before the name; for Artemis the gateway leaves it out.
    outbound:
      kind: text
      default: /queue/abis-to-mosip
      text: "The queue of answers, in the same way: outboundQueueName."
    prefetch:
      kind: count
      default: 100
      range: [1, 1000]
      text: Requests that the gateway has at one time; the others wait at the broker.
    heartbeat:
      kind: duration
      default: 10s
      range: [1s, 10m]
      text: How often both sides show that they are there.

datashare:
  title: where biometric data is fetched
  options:
    allow:
      kind: text
      example: https://mosip.example.org/v1/datashare/
      text: >-
        The addresses from which biometric data may be fetched, separated by commas: the beginning of what
        `referenceURL` may be.
    ca:
      kind: file_maybe
      example: datashare-ca.pem
      text: The CA of those addresses, PEM. Without it, those of the system.
    key:
      kind: key_maybe
      example: partner.key
      text: >-
        The private RSA key of the partner for whom MOSIP encrypts the data, PEM without a pass phrase. Without it, only
        data that is not encrypted can be read. During a renewal the file may hold up to four keys. It may also be a credential or a PKCS#11 URI.
    login:
      kind: text_maybe
      example: https://mosip.example.org/v1/authmanager/authenticate/clientidsecretkey
      text: >-
        Where the gateway gets a token if the data share wants one: MOSIP's authmanager, on the same host as the data
        share. Without it, no token is sent.
    app:
      kind: text
      default: regproc
      text: The gateway's application id at that login.
    client:
      kind: text
      default: mosip-abis-client
      text: Its client id there.
    secret:
      kind: file_maybe
      example: datashare.secret
      text: The file with its secret. `login` needs it.
    timeout:
      kind: duration
      default: 30s
      range: [100ms, 10m]
      text: The longest that one document may take.
    max_size:
      kind: size
      default: 64MiB
      range: [64KiB, 256MiB]
      text: "The largest document: ten fingers, two irises and a face in Base64, encrypted. An uncompressed A4 scan at 300 dpi fits into the default."

# Adds to the section in src/gateway/options.yaml.
service:
  options:
    purpose:
      default: mosip
    timeout:
      text: The longest that the service may take for each call. After that the call is repeated.

data:
  title: what is stored
  options:
    gallery:
      kind: text
      default: people
      text: The gallery that holds MOSIP's references.

ops:
  title: metrics
  options:
    listen:
      kind: listen
      default: 127.0.0.1:8448
      text: "Address and port of /metrics, plain HTTP: loopback or a management network."

log:
  title: logging
  options:
    level:
      kind: level
      default: info
      text: error, warning, notice, info or debug.
