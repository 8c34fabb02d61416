/* Finds out whether the daemon on this machine has loaded a new certificate. */
#ifndef CLI_CERT_SERVED_H
#define CLI_CERT_SERVED_H

#include <openssl/x509.h>
#include <stdbool.h>
#include <stdint.h>

#define CERT_NOT_SERVED "'journalctl -u biomatchd EVENT=certificates_refused' says why"

/* Asks the operators' port for up to ten seconds. An empty host is this machine. */
bool cert_await_served(const char *host, uint16_t port, const X509 *cert);

#endif
