/* How the commands for certificates report a failure. */
#include <limits.h>
#include <openssl/err.h>
#include <stdio.h>

#include "base/keyfile.h"
#include "base/keysource.h"
#include "cert.h"

int cert_fail(const struct cli *cli, const char *file, const char *why, const char *hint)
{
	char message[PATH_MAX + 256];

	snprintf(message, sizeof(message), "%s: %s", file, why);
	ERR_clear_error();
	return cli_fail(cli, EXIT_LOCAL, &(struct failure){.message = message, .hint = hint});
}

int cert_refuse(const struct cli *cli, const char *file, const struct failure *fault)
{
	return fault ? cert_fail(cli, file, fault->message, fault->hint) : EXIT_DONE;
}

int cert_fail_key(const struct cli *cli, const char *name, int error)
{
	char shown[KEYSOURCE_SHOWN_MAX], what[KEYSOURCE_SHOWN_MAX + 16];

	snprintf(what, sizeof(what), "cannot use %s", keysource_shown(name, shown));
	return cert_fail(cli, what, error == BM_ENOMEM ? bm_error_text(error) : keyfile_fault(),
			 NULL);
}

int cert_fail_openssl(const struct cli *cli, const char *what)
{
	const char *why = ERR_reason_error_string(ERR_peek_last_error());
	char message[256];

	snprintf(message, sizeof(message), "cannot %s: %s", what, why ? why : "OpenSSL failed");
	ERR_clear_error();
	return cli_fail(cli, EXIT_LOCAL, &(struct failure){.message = message});
}

int cert_fail_path(const struct cli *cli, const char *verb, const char *path, int error)
{
	char what[PATH_MAX + 16];

	snprintf(what, sizeof(what), "%s %s", verb, path);
	return cli_fail_file(cli, what, error);
}
