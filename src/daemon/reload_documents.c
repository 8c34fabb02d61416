/* The part of a reload that reads the certificates and lists by which passports are checked. */
#include <openssl/evp.h>
#include <string.h>

#include "base/log.h"
#include "base/stamp.h"
#include "candidate.h"

static void documents_stamp(const struct conf *conf, uint64_t out[2])
{
	out[0] = stamp_of_path(conf->documents.csca);
	out[1] = stamp_of_path(conf->documents.crl);
}

/* After a success, the message names a file that was left out, or is empty. */
static int documents_open(const struct conf *conf, uint64_t stamps[2], struct passive_trust **out,
			  char message[DAEMON_MESSAGE_LEN])
{
	const struct passive_options options = {.csca = conf->documents.csca,
						.crl = conf->documents.crl,
						.revocation = conf->documents.revocation,
						.sha1 = conf->documents.sha1};

	*out = NULL;
	*message = '\0';
	/* Before they are read: a change meanwhile is then seen by the next tick. */
	documents_stamp(conf, stamps);
	return options.csca ? passive_open(&options, out, message) : 0;
}

static void documents_log_warnings(const char *left_out)
{
	if (EVP_default_properties_is_fips_enabled(NULL))
		log_warning(
			"documents_under_fips", "hint=%s",
			"the FIPS provider lacks the Brainpool curves, with which many states sign "
			"passports; verify those on a node without it");
	/* One bad file costs nobody the rest, and must not go unnoticed. */
	if (*left_out)
		log_warning("documents_incomplete", "message=%s", left_out);
}

int daemon_open_trust(struct daemon *daemon, char message[DAEMON_MESSAGE_LEN])
{
	const int error = documents_open(daemon->conf, daemon->documents, &daemon->trust, message);

	if (!error && daemon->trust) {
		documents_log_warnings(message);
		*message = '\0';
	}
	return error;
}

int reload_load_documents(const struct daemon *daemon, struct candidate *candidate,
			  struct service_reloaded *out)
{
	struct candidate_documents *next = &candidate->documents;

	return documents_open(daemon->conf, next->stamps, &next->trust, out->message);
}

int reload_commit_documents(struct daemon *daemon, struct candidate *candidate, int verdict,
			    struct service_reloaded *out)
{
	struct candidate_documents *next = &candidate->documents;

	memcpy(daemon->documents, next->stamps, sizeof(next->stamps));
	if (verdict) {
		log_error("documents_refused", "message=%s", out->message);
	} else if (next->trust) {
		documents_log_warnings(out->message);
		log_notice("documents_taken", NULL);
		service_set_trust(daemon->service, next->trust);
		next->trust = NULL;
	}
	atomic_store(&daemon->ops.documents_refused, verdict != 0);
	return verdict;
}

bool daemon_documents_have_changed(const struct daemon *daemon)
{
	uint64_t now[2];

	documents_stamp(daemon->conf, now);
	return memcmp(now, daemon->documents, sizeof(now)) != 0;
}
