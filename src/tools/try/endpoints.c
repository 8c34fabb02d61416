/* The certificates and profiles of a trial under a policy: one for each class, and two officers. */
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "policy/members.h"
#include "policy/needs.h"
#include "try.h"

#define ENDPOINTS_NAME_LEN 128

static bool endpoints_may_use(const struct policy *policy, const char *uri,
			      const struct policy_purpose *purpose)
{
	const struct policy_purpose *found;

	return purpose && purpose->operations &&
	       !policy_decide(policy, uri, purpose->name,
			      (enum policy_operation)__builtin_ctzll(purpose->operations), NULL,
			      &found);
}

static size_t endpoints_count_purposes(const struct policy *policy, const char *uri)
{
	size_t n, count = 0;
	const struct policy_purpose *all = policy_purposes(policy, &n);

	for (size_t i = 0; i < n; i++)
		count += endpoints_may_use(policy, uri, &all[i]);
	return count;
}

static bool endpoints_is_person(const struct policy *policy, const char *uri)
{
	size_t n;
	const struct policy_purpose *all = policy_purposes(policy, &n);

	for (size_t i = 0; i < n; i++) {
		if ((all[i].authenticates_officers ||
		     policy_has_operation(&all[i], POLICY_CASES)) &&
		    endpoints_may_use(policy, uri, &all[i]))
			return true;
	}
	return false;
}

static const char *endpoints_uri(const struct trial *trial, const char *name)
{
	return json_string_value(json_object_get(trial->endpoints, name));
}

static int endpoints_set(const struct trial *trial, const char *name, const char *uri)
{
	return json_object_set_new(trial->endpoints, name, json_string(uri))
		       ? launch_fail("out of memory")
		       : 0;
}

/* A group may be out of service, or lack another supplier's purposes. The most useful one wins. */
static int endpoints_offer(const struct trial *trial, const char *class, const char *uri)
{
	const char *before = endpoints_uri(trial, class);

	if (before && endpoints_count_purposes(trial->policy, before) >=
			      endpoints_count_purposes(trial->policy, uri))
		return 0;
	return endpoints_set(trial, class, uri);
}

static int endpoints_choose_members(const struct trial *trial)
{
	struct policy_member member = {0};
	size_t group = SIZE_MAX;
	int error = 0;

	while (!error && policy_next_member(trial->policy, &member)) {
		if (member.group != group)
			error = endpoints_offer(trial, member.class, member.uri);
		group = member.group;
	}
	return error;
}

/* Without an estate, the service accepts any site and number. */
static int endpoints_invent(const struct trial *trial)
{
	size_t n;
	const struct policy_purpose *all = policy_purposes(trial->policy, &n);
	char uri[POLICY_URI_LEN];
	int error = 0;

	for (size_t i = 0; i < n; i++) {
		for (size_t k = 0; !error && k < all[i].n_classes; k++) {
			const char *class = *all[i].classes[k] == '*' ? "any" : all[i].classes[k];

			snprintf(uri, sizeof(uri), "biomatch://%s/trial/%s/1",
				 policy_deployment(trial->policy), class);
			error = endpoints_offer(trial, class, uri);
		}
	}
	return error;
}

/* Returns the name of a certificate that may use the purpose, or NULL. */
static const char *endpoints_find_user(const struct trial *trial, const char *preferred,
				       const struct policy_purpose *purpose)
{
	const char *name, *found = NULL;
	const json_t *uri;

	json_object_foreach(trial->endpoints, name, uri)
	{
		if ((!found || !strcmp(name, preferred)) &&
		    endpoints_may_use(trial->policy, json_string_value(uri), purpose))
			found = name;
	}
	return found;
}

/* The second officer gets the next desk. If the estate has none, both share the first. */
static int endpoints_add_second_officer(const struct trial *trial, const char *first,
					const struct policy_purpose *casework)
{
	const char *number = strrchr(first, '/') + 1;
	char next[POLICY_URI_LEN];

	if (endpoints_uri(trial, "second-officer"))
		return 0;
	snprintf(next, sizeof(next), "%.*s%llu", (int)(number - first), first,
		 strtoull(number, NULL, 10) + 1);
	return endpoints_set(trial, "second-officer",
			     endpoints_may_use(trial->policy, next, casework) ? next : first);
}

/* The page calls with desk.pem, as the same person as the officer's profile. */
static int endpoints_link_desk(const char *name, const char *suffix)
{
	char from[ENDPOINTS_NAME_LEN], to[ENDPOINTS_NAME_LEN];

	snprintf(from, sizeof(from), TRY_ENDPOINTS "/%s.%s", name, suffix);
	snprintf(to, sizeof(to), "desk.%s", suffix);
	return symlink(from, to) ? launch_fail("%s cannot be made: %m", to) : 0;
}

static int endpoints_add_officers(struct trial *trial)
{
	const struct policy_purpose *casework = policy_casework(trial->policy, TRY_CASEWORK);
	const char *name = endpoints_find_user(trial, "officer", casework);

	trial->casework = name ? casework->name : NULL;
	if (!name) {
		launch_say("This policy lets nobody decide cases, so there is no officer.");
		return 0;
	}
	if (!endpoints_uri(trial, "officer")) {
		if (endpoints_set(trial, "officer", endpoints_uri(trial, name)))
			return BM_EIO;
		name = "officer";
	}
	if (endpoints_link_desk(name, "pem") || endpoints_link_desk(name, "key"))
		return BM_EIO;
	return endpoints_add_second_officer(trial, endpoints_uri(trial, name), casework);
}

/* People get the highest rank, so that no case is above them. */
static int endpoints_certify(const struct policy *policy, const char *name, const char *uri)
{
	char person[ENDPOINTS_NAME_LEN], rank[16], line[PATH_MAX];
	const char *argv[10] = {
		"biomatch", "cert",     "endpoint", "ca", PATH_IN(TRY_ENDPOINTS, name),
		uri,        LAUNCH_DAYS};

	snprintf(person, sizeof(person), "--officer=Trial %.58s", name);
	snprintf(rank, sizeof(rank), "--rank=%d", POLICY_MAX_RANK);
	if (endpoints_is_person(policy, uri)) {
		argv[7] = person;
		argv[8] = rank;
	}
	return child_ask(argv, line) ? 0 : launch_fail("%s cannot be certified", uri);
}

int endpoints_make(struct trial *trial)
{
	const json_t *uri;
	const char *name;
	int error;

	trial->endpoints = json_object();
	if (!trial->endpoints || mkdir(TRY_ENDPOINTS, 0700))
		return launch_fail("%s cannot be written: %m; set TMPDIR", trial->folder);
	error = policy_has_estate(trial->policy) ? endpoints_choose_members(trial)
						 : endpoints_invent(trial);
	if (!error)
		error = endpoints_add_officers(trial);
	json_object_foreach(trial->endpoints, name, uri)
	{
		if (!error)
			error = endpoints_certify(trial->policy, name, json_string_value(uri));
	}
	return error;
}

static bool endpoints_add_profile(json_t *all, const struct trial *trial, const char *profile,
				  const char *name)
{
	return !json_object_set_new(all, profile,
				    json_pack("{s:s,s:s,s:s++,s:s++}", "target",
					      trial->daemon.target, "ca", "ca.pem", "cert",
					      TRY_ENDPOINTS "/", name, ".pem", "key",
					      TRY_ENDPOINTS "/", name, ".key"));
}

/* The file is JSON, which is also YAML, and which every language reads. */
int endpoints_write_profiles(const struct trial *trial)
{
	const char *name =
		endpoints_find_user(trial, "admin", policy_first_user(trial->policy, POLICY_ADMIN));
	json_t *all = json_object();
	const json_t *uri;
	bool done = !name || endpoints_add_profile(all, trial, "default", name);

	json_object_foreach(trial->endpoints, name, uri)
	{
		if (!json_object_get(all, "default"))
			done &= endpoints_add_profile(all, trial, "default", name);
		done &= endpoints_add_profile(all, trial, name, name);
	}
	done = done && !json_dump_file(all, TRY_PROFILES, JSON_INDENT(2));
	json_decref(all);
	return done ? 0 : launch_fail(TRY_PROFILES " cannot be written: %m; set TMPDIR");
}
