/*
 * What a reload has read from the files, before any of it is in force.
 *
 * Each part has a function `load`, which reads its files into the candidate, reviews them, and
 * changes nothing. If it returns an error, the part is refused, and `out` says why. Its function
 * `commit` gets that verdict. It puts the part in force or logs the refusal, and returns the final
 * verdict. A dry run is a reload without the commits.
 *
 * Thread: main's.  Owns: all that the candidate points to, until candidate_deinit.
 */
#ifndef DAEMON_CANDIDATE_H
#define DAEMON_CANDIDATE_H

#include <openssl/ssl.h>

#include "policy/review.h"
#include "reload.h"
#include "store/keys/keys.h"

#define RELOAD_UNCONFIRMED                                                                         \
	"the file is doubtful, so none of it is in force; correct it, or run biomatch reload "     \
	"--confirm if you mean it"
#define RELOAD_TWO_PERSONS                                                                         \
	"two persons decide about the policy (policy.activation); use biomatch policy propose"

struct candidate {
	const struct reload *reload; /* NULL if a tick has noticed changed certificates or lists */
	struct keys *keys;
	struct conf *conf;
	struct candidate_policy {
		struct policy *loaded; /* NULL if it is refused, or if two persons decide */
		struct policy_review review;
		uint64_t stamp;
		uint64_t stands_in_for; /* the number of a version that two persons have approved */
		bool is_accepted;       /* by --accept-policy */
		bool is_ignored;        /* two persons decide, so the file is only reviewed */
	} policy;
	struct candidate_certificates {
		SSL_CTX *server, *officers;
		uint64_t ca_stamp, sum;
		uint64_t lists; /* the version of the revocation lists before this reload */
		bool waits;     /* for a confirmation */
		bool locks_out; /* the client CAs would refuse endpoints */
	} certificates;
	struct candidate_documents {
		struct passive_trust *trust; /* NULL if none is configured */
		uint64_t stamps[2];
	} documents;
};

static inline void candidate_deinit(struct candidate *candidate)
{
	keys_close(candidate->keys);
	if (candidate->conf)
		conf_close(candidate->conf);
	if (candidate->policy.loaded)
		policy_close(candidate->policy.loaded);
	SSL_CTX_free(candidate->certificates.server);
	SSL_CTX_free(candidate->certificates.officers);
	passive_close(candidate->documents.trust);
}

typedef int candidate_load(const struct daemon *daemon, struct candidate *candidate,
			   struct service_reloaded *out);
typedef int candidate_commit(struct daemon *daemon, struct candidate *candidate, int verdict,
			     struct service_reloaded *out);

/* Each pair is in the file reload_PART.c. */
candidate_load reload_load_keys, reload_load_options, reload_load_policy, reload_load_certificates,
	reload_load_documents;
candidate_commit reload_commit_keys, reload_commit_options, reload_commit_policy,
	reload_commit_certificates, reload_commit_documents;

#endif
