#include "lockout.h"

#include <libgen.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <string.h>

#include "base/certname.h"
#include "base/pem.h"
#include "policy/members.h"

#define LOCKOUT_STEP "; correct it, or ask for that with biomatch reload --force"

static const char *lockout_cause(const struct policy *policy, const char *uri)
{
	return policy_why_unlisted(policy, uri) ?: "no purpose gives it the operation admin";
}

int lockout_check_sender(const struct policy *policy, const char *uri,
			 char message[DAEMON_MESSAGE_LEN])
{
	struct policy_endpoint sender;

	if (policy_lets(policy, uri, POLICY_ADMIN))
		return 0;
	if (!policy_endpoint_parse(uri, &sender) && !policy_admits(policy, uri))
		snprintf(message, DAEMON_MESSAGE_LEN,
			 "deployment %s would refuse every certificate of %s, also "
			 "yours" LOCKOUT_STEP,
			 policy_deployment(policy), sender.deployment);
	else
		snprintf(message, DAEMON_MESSAGE_LEN,
			 "it would lock out your endpoint %s: %s" LOCKOUT_STEP, uri,
			 lockout_cause(policy, uri));
	return BM_ECONF;
}

static bool lockout_read_name(const struct conf *conf, const char *path, char out[CERTNAME_MAX])
{
	FILE *file = fopen(path, "re");
	X509 *cert = file ? PEM_read_X509(file, NULL, pem_no_pass_phrase, NULL) : NULL;
	const bool is_read =
		cert && !certname_endpoint(cert, conf->server.endpoint_names, out) && *out;

	if (file)
		fclose(file);
	X509_free(cert);
	ERR_clear_error();
	return is_read;
}

int lockout_check_local(const struct conf *conf, const struct policy *policy,
			char message[DAEMON_MESSAGE_LEN])
{
	char ca[PATH_MAX], path[PATH_MAX], uri[CERTNAME_MAX], other[POLICY_URI_LEN];
	bool has_other;

	snprintf(ca, sizeof(ca), "%s", conf->server.client_ca);
	snprintf(path, sizeof(path), "%.4000s/admin.pem", dirname(ca));
	if (!lockout_read_name(conf, path, uri) || policy_lets(policy, uri, POLICY_ADMIN))
		return 0;
	has_other = policy_find_administrator(policy, other);
	snprintf(message, DAEMON_MESSAGE_LEN,
		 "the policy locks out the administrator of %.160s: %.64s; correct the "
		 "policy%s%.160s",
		 path, lockout_cause(policy, uri),
		 has_other ? ", or replace that certificate with one for " : "",
		 has_other ? other : "");
	return BM_ECONF;
}
