#include "cert_ledger.h"

#include <libgen.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "cli/core/policy_file.h"
#include "policy/members.h"
#include "policy/needs.h"

static bool ledger_add_valid(struct cert_ledger *ledger, const struct cert_entry *entry)
{
	if (!json_object_get(ledger->names, entry->name) &&
	    json_object_set_new(ledger->names, entry->name, json_object()))
		return false;
	return !json_object_set_new(json_object_get(ledger->names, entry->name), entry->key,
				    json_true()) &&
	       !json_object_set_new(ledger->keys, entry->key, json_string(entry->name));
}

bool cert_ledger_init(struct cert_ledger *ledger, const struct cert_record *record, const X509 *ca)
{
	const int64_t now_s = clock_wall_ms() / 1000;
	char own[CERT_HEX_MAX];
	bool done = cert_hash_key(X509_get_X509_PUBKEY(ca), own);

	*ledger = (struct cert_ledger){json_object(), json_object(), json_object()};
	for (size_t i = 0; done && i < record->n; i++) {
		const struct cert_entry *entry = &record->entries[i];

		if (cert_entry_is_revoked(record, ca, entry))
			done = !json_object_set_new(ledger->revoked, entry->key, json_true());
		else if (entry->until_s > now_s && !strcmp(entry->ca, own) &&
			 certname_is_endpoint(entry->name))
			done = ledger_add_valid(ledger, entry);
	}
	return done;
}

void cert_ledger_deinit(struct cert_ledger *ledger)
{
	json_decref(ledger->names);
	json_decref(ledger->keys);
	json_decref(ledger->revoked);
}

const char *cert_ledger_conflict(const struct cert_ledger *ledger, const char *uri, const char *key)
{
	const json_t *own = json_object_get(ledger->names, uri);

	if (json_object_get(ledger->revoked, key))
		return "its key has been revoked; remove its files, and certify a new key";
	if (json_object_get(own, key))
		return NULL;
	if (own)
		return "the name is there twice: it is already certified for another key; revoke "
		       "that one";
	if (json_object_get(ledger->keys, key))
		return "the key is there twice: it is already certified for another endpoint; make "
		       "a new key";
	return NULL;
}

static const char *ledger_doubt(const struct policy *policy, const struct cert_record *record,
				const struct cert_entry *entry, const X509 *ca)
{
	struct policy_member member;
	struct cert_ledger ledger;
	const char *why = NULL;

	if (!policy_find_member(policy, entry->name, &member))
		return policy_why_unlisted(policy, entry->name);
	if (cert_ledger_init(&ledger, record, ca))
		why = cert_ledger_conflict(&ledger, entry->name, entry->key);
	cert_ledger_deinit(&ledger);
	return why;
}

/* Warns if no purpose could serve the endpoint, and returns whether it did. */
static bool ledger_warn_of_name(const struct policy *policy, const char *uri)
{
	struct policy_endpoint endpoint;
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(policy, &n);

	if (policy_endpoint_parse(uri, &endpoint))
		return false;
	if (!policy_admits(policy, uri)) {
		fprintf(stderr,
			"warning: %s: the policy is for another deployment: \"%s\", not \"%s\"\n",
			uri, policy_deployment(policy), endpoint.deployment);
		return true;
	}
	for (size_t i = 0; i < n; i++) {
		if (policy_has_class(&purposes[i], endpoint.class))
			return false;
	}
	fprintf(stderr,
		"warning: %s: no purpose of the policy has the class \"%s\"; check its spelling, "
		"or add it to a purpose\n",
		uri, endpoint.class);
	return true;
}

void cert_ledger_warn(const struct cert_record *record, const X509 *cert, const struct issuer *by)
{
	char path[PATH_MAX], base[PATH_MAX], message[POLICY_MESSAGE_LEN];
	struct cert_entry entry;
	struct policy *policy;
	const char *folder, *why = NULL;

	if (!cert_entry_init(&entry, cert, by->cert) || !certname_is_endpoint(entry.name))
		return;
	snprintf(base, sizeof(base), "%s", by->base);
	folder = dirname(base);
	policy_file_locate(PATH_IN(folder, "../biomatchd.yaml"), path);
	if (access(path, F_OK))
		policy_file_locate(PATH_IN(folder, "biomatchd.yaml"), path);
	policy = policy_file_read(path, message);
	if (!policy)
		return;
	if (!ledger_warn_of_name(policy, entry.name) && policy_has_estate(policy))
		why = ledger_doubt(policy, record, &entry, by->cert);
	if (why)
		fprintf(stderr, "warning: %s: %s\n", entry.name, why);
	policy_close(policy);
}
