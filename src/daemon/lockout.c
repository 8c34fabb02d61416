#include "lockout.h"

#include <arpa/inet.h>
#include <libgen.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <string.h>

#include "base/certname.h"
#include "base/certs.h"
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
	STACK_OF(X509) *chain = certs_read(path);
	X509 *cert = sk_X509_value(chain, 0);
	const bool is_read =
		cert && !certname_endpoint(cert, conf->server.endpoint_names, out) && *out;

	certs_free(chain);
	ERR_clear_error();
	return is_read;
}

static bool lockout_read_local(const struct conf *conf, char path[PATH_MAX], char uri[CERTNAME_MAX])
{
	char ca[PATH_MAX];

	snprintf(ca, sizeof(ca), "%s", conf->server.client_ca);
	snprintf(path, PATH_MAX, "%.4000s/admin.pem", dirname(ca));
	return lockout_read_name(conf, path, uri);
}

int lockout_check_local(const struct conf *conf, const struct policy *policy,
			char message[DAEMON_MESSAGE_LEN])
{
	char path[PATH_MAX], uri[CERTNAME_MAX], other[POLICY_URI_LEN];
	bool has_other;

	if (!lockout_read_local(conf, path, uri) || policy_lets(policy, uri, POLICY_ADMIN))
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

int lockout_check_unasked(const struct conf *conf, const struct policy *former,
			  const struct policy *next, char message[DAEMON_MESSAGE_LEN])
{
	char path[PATH_MAX], uri[CERTNAME_MAX], any[POLICY_URI_LEN];

	if (lockout_read_local(conf, path, uri) && policy_lets(former, uri, POLICY_ADMIN)) {
		if (policy_lets(next, uri, POLICY_ADMIN))
			return 0;
		snprintf(message, DAEMON_MESSAGE_LEN,
			 "it would lock out the administrator of %s: %s" LOCKOUT_STEP, path,
			 lockout_cause(next, uri));
		return BM_ECONF;
	}
	if (policy_find_administrator(next, any) || !policy_find_administrator(former, any))
		return 0;
	snprintf(message, DAEMON_MESSAGE_LEN,
		 "it would lock out every administrator, such as %s: %s" LOCKOUT_STEP, any,
		 lockout_cause(next, any));
	return BM_ECONF;
}

/* A wildcard may cover a host. The common name does not count, because many clients ignore it. */
static bool lockout_has_name(X509 *cert, GENERAL_NAME *name)
{
	GENERAL_NAMES *names = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
	bool has = name->type == GEN_DNS &&
		   X509_check_host(cert, (const char *)name->d.dNSName->data,
				   (size_t)name->d.dNSName->length,
				   X509_CHECK_FLAG_NEVER_CHECK_SUBJECT |
					   X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS,
				   NULL) == 1;

	for (int i = 0; !has && i < sk_GENERAL_NAME_num(names); i++)
		has = !GENERAL_NAME_cmp(sk_GENERAL_NAME_value(names, i), name);
	GENERAL_NAMES_free(names);
	return has;
}

/* Returns false unless it is a host, an address or the URI by which other nodes know this one. */
static bool lockout_write_name(const GENERAL_NAME *name, char out[CERTNAME_MAX])
{
	if (name->type == GEN_DNS || name->type == GEN_URI)
		return snprintf(out, CERTNAME_MAX, "%.*s", name->d.ia5->length, name->d.ia5->data) >
		       0;
	if (name->type != GEN_IPADD)
		return false;
	if (name->d.ip->length == sizeof(struct in_addr))
		return inet_ntop(AF_INET, name->d.ip->data, out, CERTNAME_MAX);
	return name->d.ip->length == sizeof(struct in6_addr) &&
	       inet_ntop(AF_INET6, name->d.ip->data, out, CERTNAME_MAX);
}

int lockout_check_names(X509 *in_use, X509 *next, char message[DAEMON_MESSAGE_LEN])
{
	GENERAL_NAMES *names = X509_get_ext_d2i(in_use, NID_subject_alt_name, NULL, NULL);
	char lost[2 * CERTNAME_MAX] = "", text[CERTNAME_MAX];

	for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
		GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
		const size_t len = strlen(lost);

		if (lockout_write_name(name, text) && !lockout_has_name(next, name))
			snprintf(lost + len, sizeof(lost) - len, "%s%s", len ? ", " : "", text);
	}
	GENERAL_NAMES_free(names);
	ERR_clear_error();
	if (!*lost)
		return 0;
	snprintf(message, DAEMON_MESSAGE_LEN,
		 "newly doubtful: the server's certificate drops %s; endpoints that use such a "
		 "name cannot connect again",
		 lost);
	return BM_ECONF;
}

static void lockout_add_line(char text[DAEMON_MESSAGE_LEN], const char *line)
{
	const size_t len = strlen(text);

	snprintf(text + len, DAEMON_MESSAGE_LEN - len, "%s%s", len ? "\n" : "", line);
}

void lockout_describe(const struct net_review *review, bool has_caller, bool was_refused,
		      char text[DAEMON_MESSAGE_LEN])
{
	const char *caller = review->locks_serial_out ? ", including you" : ", but not you";
	char line[512];

	if (review->locked_out || review->locks_serial_out) {
		snprintf(line, sizeof(line),
			 "warning: server.client_ca locks out %u of %u endpoints%s; it "
			 "lacks the CA of their certificates",
			 review->locked_out, review->endpoints, has_caller ? caller : "");
		lockout_add_line(text, line);
	} else if (was_refused) {
		lockout_add_line(text,
				 "warning: an earlier reload found that this server.client_ca "
				 "locks endpoints out");
	}
	if (review->has_unknown_root) {
		snprintf(
			line, sizeof(line),
			"warning: server.certificate is from a CA that is neither its former one "
			"nor in server.client_ca; unless they trust that CA, this locks out all %u "
			"endpoints%s at their next connection",
			review->endpoints, has_caller ? ", including you," : "");
		lockout_add_line(text, line);
	}
}
