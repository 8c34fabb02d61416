/* One run of `cert fetch`. A fault of one file is reported, and the run continues with the next. */
#ifndef CLI_RENEWING_FETCHING_H
#define CLI_RENEWING_FETCHING_H

#include <limits.h>
#include <openssl/x509.h>

#include "cli/cli.h"

struct fetching {
	const struct cli *cli;
	json_t *replaced, *faults; /* arrays */
	int result;                /* the highest exit code so far */
	char kept_ca[PATH_MAX]; /* a daemon's client_ca, which only its operator changes; or "" */
};

/* fetching.c */
void fetching_fail(struct fetching *run, enum exit_code code, const char *file, const char *what,
		   const char *why);
bool fetching_has_replaced(const struct fetching *run, const char *file);
/* Renews an endpoint's CA and certificate, and these servers' certificates. */
void fetching_endpoint(struct fetching *run, const struct biomatch_options *endpoint,
		       char *const *servers, size_t n_servers);
/* Replaces a server's certificate, if its clients would accept the renewal under this CA. */
void fetching_install_server(struct fetching *run, const char *file, X509 *renewal, const char *ca);

/* fetching_all.c */
void fetching_all(struct fetching *run);

#endif
