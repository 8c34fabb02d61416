/* The part of a reload that adds new generations of the store's key. The present ones stay. */
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/keysource.h"
#include "base/log.h"
#include "candidate.h"

/* systemd copies a credential when the unit starts, so a reload cannot see a new generation. */
static bool daemon_key_is_outdated(const struct conf *conf, const char *config)
{
	const char *slash = strrchr(config, '/');
	char origin[PATH_MAX];

	snprintf(origin, sizeof(origin), "%.*sstore.key", slash ? (int)(slash + 1 - config) : 0,
		 config);
	return keyfile_is_outdated(conf->store.key, origin);
}

int reload_load_keys(const struct daemon *daemon, struct candidate *candidate,
		     struct service_reloaded *out)
{
	const char *name = daemon->conf->store.key;
	int error = keys_open(name, &candidate->keys)
			    ?: keys_check_successor(daemon->keys, candidate->keys);

	if (!error && daemon_key_is_outdated(daemon->conf, daemon->source.path))
		error = keyfile_fail(
			"store.key has changed, but systemd loads it only at the start; "
			"restart the service");
	if (error)
		keysource_explain(name, error, out->message, sizeof(out->message));
	return error;
}

int reload_commit_keys(struct daemon *daemon, struct candidate *candidate, int verdict,
		       struct service_reloaded *out)
{
	if (verdict) {
		log_error("keys_refused", "reason=%s generations=%u message=%s",
			  bm_error_reason(verdict), keys_generations(daemon->keys), out->message);
		return verdict;
	}
	keys_extend(daemon->keys, candidate->keys);
	log_notice("keys_taken", "generations=%u", keys_generations(daemon->keys));
	return 0;
}
