# Configuration of biomatch-mosip, the gateway for MOSIP's ABIS queues: every option, with its default unless it says
# otherwise. docs/gateways.md#mosip says how the gateway answers.
#
# Sizes are bytes, or end in KiB, MiB or GiB. Times end in ms, s, m, h, d or y. Paths that do not begin with / start at this file's
# directory. The file is checked whole at the start; `biomatch-mosip --check-config` does only that.

broker:
  # HOST:PORT where MOSIP's message broker accepts STOMP.
  address: localhost:61613
  # Whether STOMP goes over TLS. auto: yes, unless the address is localhost or a loopback address. With false, the
  # password and the requests cross the network in the clear; only a broker without TLS needs that.
  tls: auto
  # The CA of the broker's certificate, PEM. Without it, those of the system. No default.
  #ca: broker-ca.pem
  # The gateway's name at the broker. No default.
  #user: abis
  # The file with its password. No default.
  #password: broker.password
  # The queue of requests: inboundQueueName of MOSIP's registration-processor-abis.json. ActiveMQ wants /queue/ before
  # the name; for Artemis the gateway leaves it out.
  inbound: /queue/mosip-to-abis
  # The queue of answers, in the same way: outboundQueueName.
  outbound: /queue/abis-to-mosip
  # Requests that the gateway has at one time; the others wait at the broker. From 1 to 1000.
  prefetch: 100
  # How often both sides show that they are there. From 1s to 10m.
  heartbeat: 10s

datashare:
  # The addresses from which biometric data may be fetched, separated by commas: the beginning of what `referenceURL`
  # may be. No default.
  allow: https://mosip.example.org/v1/datashare/
  # The CA of those addresses, PEM. Without it, those of the system. No default.
  #ca: datashare-ca.pem
  # The private RSA key of the partner for whom MOSIP encrypts the data, PEM without a pass phrase. Without it, only
  # data that is not encrypted can be read. During a renewal the file may hold up to four keys. It may also be a
  # credential or a PKCS#11 URI. No default.
  #key: partner.key
  # Where the gateway gets a token if the data share wants one: MOSIP's authmanager, on the same host as the data share.
  # Without it, no token is sent. No default.
  #login: https://mosip.example.org/v1/authmanager/authenticate/clientidsecretkey
  # The gateway's application id at that login.
  app: regproc
  # Its client id there.
  client: mosip-abis-client
  # The file with its secret. `login` needs it. No default.
  #secret: datashare.secret
  # The longest that one document may take. From 100ms to 10m.
  timeout: 30s
  # The largest document: ten fingers, two irises and a face in Base64, encrypted. An uncompressed A4 scan at 300 dpi
  # fits into the default. From 64KiB to 256MiB.
  max_size: 64MiB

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
  purpose: mosip
  # Connections to the service: as many requests are worked on at the same time. From 1 to 64.
  connections: 4
  # The longest that the service may take for each call. After that the call is repeated. From 100ms to 10m.
  timeout: 30s

data:
  # The gallery that holds MOSIP's references.
  gallery: people

ops:
  # Address and port of /metrics, plain HTTP: loopback or a management network.
  listen: 127.0.0.1:8448

log:
  # error, warning, notice, info or debug.
  level: info
