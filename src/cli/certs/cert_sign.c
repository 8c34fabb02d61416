/* cert sign: a certificate for a key that a device has made, and keeps. */
#include "cert.h"
#include "cert_requests.h"

static int cert_sign_only(const struct cli *cli, const struct cert_requests *requests)
{
	const struct options *o = &cli->options;
	X509_REQ *request = requests->n ? requests->list[0] : NULL;

	if (requests->n > 1) {
		char why[96];

		snprintf(why, sizeof(why), "has %zu requests, and this command signs only one",
			 requests->n);
		return cert_fail(
			cli, o->args[1], why,
			"split the file, or sign all with 'biomatch cert estate --requests'");
	}
	return cert_refuse(cli, o->args[1], cert_judge_request(request))
		       ?: cert_certify(cli, o->args[0], o->args[2], X509_REQ_get0_pubkey(request),
				       3);
}

/* The arguments are CA REQUEST OUT NAME... Only the key is taken from the request. */
int run_cert_sign(struct cli *cli)
{
	const char *path = cli->options.args[1];
	struct cert_requests requests;
	const int error = cert_requests_init(&requests, path);
	const int result =
		error ? cert_fail_path(cli, "read", path, error) : cert_sign_only(cli, &requests);

	cert_requests_deinit(&requests);
	return result;
}
