#include "service/stored_policy.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/conf/yaml.h"
#include "versions.h"

/*
 * Every stored text has loaded once. Without a pack, the loader depends on nothing but the text, so
 * if it refuses well-formed YAML, the language has changed.
 */
bool stored_policy_has_other_language(const char *text)
{
	char message[POLICY_MESSAGE_LEN];
	struct yaml_tree *tree;
	struct policy *policy;
	int error;

	if (yaml_tree_parse("policy", bytes_of_text(text), &tree, message))
		return false;
	yaml_tree_close(tree);
	error = policy_parse(bytes_of_text(text), NULL, &policy, message);
	if (!error)
		policy_close(policy);
	return error == BM_ECONF;
}

int stored_policy_load(const struct stored_policy *stored, const struct policy *file,
		       const struct pack *pack, struct policy **out, bool *is_file,
		       char message[POLICY_MESSAGE_LEN])
{
	char faults[POLICY_MESSAGE_LEN] = "";
	const int error = policy_parse(bytes_of_text(stored->text), pack, out, faults);

	*is_file = error == BM_ECONF && stored_policy_has_other_language(stored->text);
	if (!*is_file) {
		if (error)
			snprintf(message, POLICY_MESSAGE_LEN,
				 "the version of the policy in force cannot be used: %.7000s; "
				 "policy.activation: file starts the daemon with policy.file",
				 *faults ? faults : bm_error_text(error));
		return error;
	}
	if (file && !strcmp(policy_version(file), stored->version))
		return policy_parse(bytes_of_text(policy_yaml(file)), pack, out, message);
	snprintf(message, POLICY_MESSAGE_LEN,
		 "this release refuses the options of the policy that two persons approved, number "
		 "%" PRIu64 ", version \"%s\"%s%s%s; print its text with biomatchd --print-policy, "
		 "apply the changelog's upgrade steps, and save the result as policy.file",
		 stored->number, stored->version, file ? ", and policy.file has version \"" : "",
		 file ? policy_version(file) : "", file ? "\"" : "");
	return BM_ECONF;
}
