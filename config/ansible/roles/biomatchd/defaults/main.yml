# Directory on the controlling machine with the packages of make deb.
biomatchd_packages: build/deb

# Names and addresses by which endpoints reach the service; they stand in its certificate.
biomatchd_names: ["{{ ansible_fqdn }}"]

# Files on the controlling machine that replace the packaged biomatchd.yaml and policy.yaml; empty for what is there.
biomatchd_configuration: ""
biomatchd_policy: ""

# Whether to ask for a certificate of your own CA (pki/server.csr) instead of making a CA. The service starts once
# pki/server.pem and pki/ca.pem are there.
biomatchd_own_ca: false

# Further words for `biomatch reload`, which loads a changed policy: for example [--purpose=administration] or [--confirm].
biomatchd_reload_options: []
