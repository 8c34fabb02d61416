# The options that all gateways have, in the form of src/base/conf/options.yaml. Each gateway adds what differs.

service:
  title: calls of biomatchd
  options:
    target:
      kind: listen
      default: localhost:8443
      text: HOST:PORT of biomatchd.
    certificate:
      kind: file_path
      default: client.pem
      text: The gateway's own certificate as an endpoint, PEM.
    private_key:
      kind: key
      default: client.key
      text: "Its private key: PEM, a credential or a PKCS#11 URI, as KEYS in biomatchd.yaml(5) says."
    ca:
      kind: file_path
      default: ca.pem
      text: The CA of the service's certificate, PEM.
    server_name:
      kind: text_maybe
      example: biomatch.example.org
      text: The name in the service's certificate, if it is not the target's host.
    purpose:
      kind: text
      text: >-
        The purpose that the gateway names. The policy says which operations and galleries it may use, and how strictly
        it compares.
    connections:
      kind: count
      default: 4
      range: [1, 64]
      text: "Connections to the service: as many requests are worked on at the same time."
    timeout:
      kind: duration
      default: 30s
      range: [100ms, 10m]
