#include "reload.h"

#include <assert.h>
#include <errno.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/keysource.h"
#include "base/log.h"
#include "base/stamp.h"
#include "lockout.h"
#include "policy/policy.h"
#include "policy/review.h"
#include "service/certificates.h"
#include "store/db/db.h"
#include "store/keys/keys.h"
#include "store/writer/writer.h"

/* Ticks from a refused file of revocation lists to the next try. */
#define CRL_RETRY 30
/* The same if the token of the key is at fault. */
#define TOKEN_RETRY 5

/* From one look at whether a call that waits for a reload is still wanted to the next. */
#define LOOK_NS 100000000

#define RELOAD_UNCONFIRMED                                                                         \
	"the file is doubtful, so none of it is in force; correct it, or run biomatch reload "     \
	"--confirm if you mean it"

/* Main's, until the end of daemon_reload. */
static void daemon_tell_reloaded(struct daemon *daemon, const char *part, int error,
				 const char *message)
{
	struct service_reloaded *out = &daemon->reloads.parts[daemon->reloads.n++];

	assert(daemon->reloads.n <= SERVICE_RELOADED_MAX);
	*out = (struct service_reloaded){.part = part, .taken = !error};
	if (error)
		snprintf(out->message, sizeof(out->message), "%s",
			 *message ? message : bm_error_text(error));
}

/* Gives the last part its review, which may be NULL, and which is freed before the next reload. */
static void daemon_attach_review(struct daemon *daemon, char *review)
{
	daemon->reloads.parts[daemon->reloads.n - 1].review = review;
}

void daemon_forget_reload(struct reloads *reloads)
{
	while (reloads->n)
		free(reloads->parts[--reloads->n].review);
}

static int daemon_copy_parts(const struct reloads *reloads, struct arena *arena,
			     struct service_reloaded out[SERVICE_RELOADED_MAX], size_t *n)
{
	for (*n = 0; *n < reloads->n; ++*n) {
		const char *review = reloads->parts[*n].review ?: "";

		out[*n] = reloads->parts[*n];
		out[*n].review = arena_strndup(arena, review, strlen(review));
		if (!out[*n].review)
			return BM_ENOMEM;
	}
	return 0;
}

int daemon_open_trust(struct daemon *d, struct passive_trust **out,
		      char message[DAEMON_MESSAGE_LEN])
{
	const struct conf *conf = d->conf;
	const struct passive_options options = {.csca = conf->documents.csca,
						.crl = conf->documents.crl,
						.revocation = conf->documents.revocation,
						.sha1 = conf->documents.sha1};
	int error;

	*out = NULL;
	/* Before they are read: a change meanwhile is then seen by the next tick. */
	d->documents[0] = stamp_of_path(conf->documents.csca);
	d->documents[1] = stamp_of_path(conf->documents.crl);
	if (!conf->documents.csca)
		return 0;
	if (EVP_default_properties_is_fips_enabled(NULL))
		log_warning(
			"documents_under_fips", "hint=%s",
			"the FIPS provider lacks the Brainpool curves, with which many states sign "
			"passports; verify those on a node without it");
	error = passive_open(&options, out, message);
	/* One bad file costs nobody the rest, and must not go unnoticed. */
	if (!error && *message)
		log_warning("documents_incomplete", "message=%s", message);
	if (!error)
		*message = '\0';
	return error;
}

bool daemon_has_two_persons(const struct conf *conf)
{
	return !strcmp(conf->policy.activation, "two_persons");
}

/* The name is copied, because the reload also takes place if its call has ended by then. */
static bool daemon_note_sender(struct reloads *reloads, const char *sender)
{
	if (reloads->n_senders == RELOAD_SENDERS)
		return false;
	snprintf(reloads->senders[reloads->n_senders++], POLICY_URI_LEN, "%s", sender);
	return true;
}

int daemon_ask_reload(void *ctx, const struct service_reload *asked,
		      struct service_reloaded out[SERVICE_RELOADED_MAX], size_t *n)
{
	struct reloads *reloads = &((struct daemon *)ctx)->reloads;
	uint64_t wish;
	int error;

	pthread_mutex_lock(&reloads->lock);
	wish = !asked->sender || daemon_note_sender(reloads, asked->sender) ? ++reloads->asked : 0;
	reloads->confirms |= wish && asked->confirms;
	pthread_mutex_unlock(&reloads->lock);
	if (!wish)
		return BM_EBUSY;
	if (kill(getpid(), SIGHUP))
		return BM_EINTERNAL;
	pthread_mutex_lock(&reloads->lock);
	while (reloads->made < wish && !asked->stop(asked->stop_ctx)) {
		struct timespec soon;

		clock_gettime(CLOCK_MONOTONIC, &soon);
		soon.tv_nsec += LOOK_NS;
		soon.tv_sec += soon.tv_nsec / 1000000000;
		soon.tv_nsec %= 1000000000;
		pthread_cond_clockwait(&reloads->done, &reloads->lock, CLOCK_MONOTONIC, &soon);
	}
	error = reloads->made < wish ? BM_ECANCELLED
				     : daemon_copy_parts(reloads, asked->arena, out, n);
	pthread_mutex_unlock(&reloads->lock);
	return error;
}

bool daemon_reload_is_asked(struct daemon *daemon)
{
	bool is_asked;

	pthread_mutex_lock(&daemon->reloads.lock);
	is_asked = daemon->reloads.asked > daemon->reloads.made;
	pthread_mutex_unlock(&daemon->reloads.lock);
	return is_asked;
}

/* Returns all zeros if memory is out. */
static struct policy_review daemon_review_in_force(struct daemon *daemon)
{
	struct policy_review review;
	const int error = service_review_policy(daemon->service, NULL, &review);

	if (error)
		log_warning("policy_not_reviewed", "reason=%s", bm_error_reason(error));
	policy_log_doubts(&review);
	return review;
}

void daemon_log_doubts(struct daemon *daemon)
{
	free(daemon_review_in_force(daemon).text);
}

/* Warns after a reload that the policy file was changed, but that two persons decide about it. */
static void daemon_ignore_policy(struct daemon *daemon)
{
	const uint64_t now = stamp_of_path(daemon->conf->policy.file);
	const struct policy_review review = daemon_review_in_force(daemon);
	bool changed = now != daemon->policy_file;

	if (changed)
		log_warning("policy_file_ignored", "file=%s", daemon->conf->policy.file);
	daemon_tell_reloaded(daemon, "policy", changed ? BM_ECONF : 0,
			     "two persons decide about the policy (policy.activation); use "
			     "biomatch policy propose");
	daemon_attach_review(daemon, review.text);
	if (review.doubts && daemon->reloads.confirms)
		service_confirm_policy(daemon->service);
}

/* A signal has no sender to lock out: the same user can undo it with the next signal. */
static int daemon_check_senders(struct daemon *daemon, const struct policy *policy,
				char message[DAEMON_MESSAGE_LEN])
{
	char warning[DAEMON_MESSAGE_LEN];

	for (size_t i = 0; i < daemon->reloads.n_senders; i++) {
		if (lockout_check_sender(policy, daemon->reloads.senders[i], message))
			return BM_ECONF;
	}
	if (lockout_check_local(daemon->conf, policy, warning))
		log_warning("policy_locks_out", "message=%s", warning);
	return 0;
}

static int daemon_review_change(struct daemon *daemon, const struct policy *policy,
				struct policy_review *review, char message[DAEMON_MESSAGE_LEN])
{
	const int error = service_review_policy(daemon->service, policy, review)
				  ?: daemon_check_senders(daemon, policy, message);

	policy_log_doubts(review);
	if (error || !review->new_doubts || daemon->reloads.confirms ||
	    !daemon->conf->policy.confirm_doubts)
		return error;
	snprintf(message, DAEMON_MESSAGE_LEN, RELOAD_UNCONFIRMED);
	return BM_ECONF;
}

/* A confirmation lasts through later changes that add no doubt. */
static void daemon_take_policy(struct daemon *daemon, struct policy *policy,
			       const struct policy_review *review)
{
	const bool is_confirmed =
		daemon->reloads.confirms ||
		(!review->new_doubts && service_policy_is_confirmed(daemon->service));

	log_notice("policy_taken", "version=%s", policy_version(policy));
	service_set_policy(daemon->service, policy);
	if (review->doubts && is_confirmed)
		service_confirm_policy(daemon->service);
}

static void daemon_reload_policy(struct daemon *daemon)
{
	char message[DAEMON_MESSAGE_LEN] = "";
	struct policy_review review = {0};
	struct policy *policy;
	int error = policy_open(daemon->conf->policy.file, service_pack(daemon->service), &policy,
				message);

	if (!error && (error = daemon_review_change(daemon, policy, &review, message)))
		policy_close(policy);
	if (error)
		policy_log_refusal(*message ? message : bm_error_text(error));
	else
		daemon_take_policy(daemon, policy, &review);
	atomic_store(&daemon->ops.policy_refused, error != 0);
	daemon_tell_reloaded(daemon, "policy", error, message);
	daemon_attach_review(daemon, review.text);
}

/* Which of these files the service may not read, and whose it is: root, who looks at it, can. */
static int daemon_check_readable(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	const char *const files[] = {conf->server.certificate, conf->server.private_key,
				     conf->server.client_ca, conf->server.crl};

	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		const struct passwd *user;
		struct stat st;

		if (!files[i] || !access(files[i], R_OK) || errno != EACCES)
			continue;
		user = stat(files[i], &st) ? NULL : getpwuid(st.st_uid);
		snprintf(message, DAEMON_MESSAGE_LEN,
			 "%s: Permission denied; it belongs to %s, and the service's group cannot "
			 "read "
			 "it ('biomatch renew' corrects that)",
			 files[i], user ? user->pw_name : "another user");
		return BM_ETLS;
	}
	return 0;
}

static struct crls_files daemon_list_files(const struct conf *conf)
{
	return (struct crls_files){conf->server.client_ca, conf->server.crl, conf->own_crl};
}

static void daemon_apply_lists(struct daemon *daemon)
{
	const uint64_t version = crls_version(daemon->crls);

	if (version == daemon->crls_applied)
		return;
	daemon->crls_applied = version;
	if (daemon->net)
		net_server_recheck(daemon->net);
	if (daemon->officers)
		net_server_recheck(daemon->officers);
}

void daemon_read_lists(struct daemon *daemon)
{
	const struct crls_files files = daemon_list_files(daemon->conf);
	char message[256];

	/* Before they are read: a change meanwhile is then seen by the next tick. */
	daemon->crl = crls_stamp(&files);
	/* The server loads its certificates next, and reports the same fault. */
	(void)!crls_read(daemon->crls, &files, message);
	daemon_apply_lists(daemon);
}

/* Nobody can connect to a certificate that has ended, so its successor is never held up. */
static int daemon_check_names(struct daemon *daemon, bool confirms, char doubt[DAEMON_MESSAGE_LEN],
			      char message[DAEMON_MESSAGE_LEN])
{
	X509 *in_use = net_server_certificate(daemon->net);
	const bool drops =
		in_use && lockout_check_names(in_use, daemon->conf->server.certificate, doubt);
	const bool waits = drops && !confirms && daemon->conf->policy.confirm_doubts &&
			   X509_cmp_current_time(X509_get0_notAfter(in_use)) > 0;

	X509_free(in_use);
	if (drops)
		log_warning("certificate_doubtful", "message=%s", doubt);
	if (waits)
		snprintf(message, DAEMON_MESSAGE_LEN, RELOAD_UNCONFIRMED);
	return waits ? BM_ECONF : 0;
}

/* The revocation lists come first, and are in force even if the certificate is refused. */
static int daemon_reload_certificates(struct daemon *daemon, bool confirms,
				      char doubt[DAEMON_MESSAGE_LEN],
				      char message[DAEMON_MESSAGE_LEN])
{
	int error;

	daemon_read_lists(daemon);
	error = daemon_check_readable(daemon->conf, message);
	if (!error)
		error = daemon_check_names(daemon, confirms, doubt, message);
	if (!error)
		error = net_server_reload(daemon->net, &daemon->net_options, message);
	if (!error && daemon->officers)
		error = net_server_reload(daemon->officers, &daemon->officers_options, message);
	if (error)
		log_error("certificates_refused", "message=%s", message);
	else
		log_notice("certificates_taken", NULL);
	daemon->crl_retry = error && (daemon->conf->server.crl || daemon->crl) ? CRL_RETRY : 0;
	if (error == BM_ETOKEN || (error && atomic_load(&daemon->ops.server_key_fails)))
		daemon->crl_retry = TOKEN_RETRY;
	atomic_store(&daemon->ops.certificates_refused, error != 0);
	return error;
}

static int daemon_reload_documents(struct daemon *daemon, char message[DAEMON_MESSAGE_LEN])
{
	struct passive_trust *trust;
	int error = daemon_open_trust(daemon, &trust, message);

	if (error) {
		log_error("documents_refused", "message=%s", message);
	} else if (trust) {
		log_notice("documents_taken", NULL);
		service_set_trust(daemon->service, trust);
	}
	atomic_store(&daemon->ops.documents_refused, error != 0);
	return error;
}

void daemon_watch_documents(struct daemon *daemon)
{
	const uint64_t now[2] = {stamp_of_path(daemon->conf->documents.csca),
				 stamp_of_path(daemon->conf->documents.crl)};
	char message[DAEMON_MESSAGE_LEN] = "";

	/* What is refused has been logged. */
	if (memcmp(now, daemon->documents, sizeof(now)) != 0)
		(void)daemon_reload_documents(daemon, message);
}

void daemon_watch_crl(struct daemon *daemon)
{
	const struct crls_files files = daemon_list_files(daemon->conf);
	char message[DAEMON_MESSAGE_LEN] = "", doubt[DAEMON_MESSAGE_LEN] = "";

	daemon_apply_lists(daemon);
	if (service_certificate_was_fetched(daemon->service) || crls_stamp(&files) != daemon->crl ||
	    (daemon->crl_retry && !--daemon->crl_retry))
		(void)daemon_reload_certificates(daemon, false, doubt, message);
}

static int daemon_reload_map_size(struct daemon *daemon, uint64_t bytes)
{
	int error = db_grow(daemon->db, bytes);

	if (error)
		log_error("map_size_refused", "reason=%s", bm_error_reason(error));
	else
		log_notice("map_size_taken", "bytes=%llu", (unsigned long long)bytes);
	return error;
}

/* A reload applies only the map's size, the log's level and max_age. */
static void daemon_reload_configuration(struct daemon *daemon, const char *config)
{
	char message[CONF_MESSAGE_LEN] = "";
	struct conf *conf;
	int error = conf_open(config, &conf, message);

	if (error) {
		log_error("configuration_refused", "message=%s", message);
	} else {
		log_set_level(conf->log.level);
		writer_set_max_age(daemon->writer, daemon->log ? conf->store.postgresql.max_age
							       : conf->follow.max_age);
		error = daemon_reload_map_size(daemon, conf->store.map_size);
		conf_close(conf);
	}
	daemon_tell_reloaded(daemon, "configuration", error, message);
}

/* systemd copies a credential when the unit starts, so a reload cannot see a new generation. */
static bool daemon_key_is_outdated(const struct conf *conf, const char *config)
{
	const char *slash = strrchr(config, '/');
	char origin[PATH_MAX];

	snprintf(origin, sizeof(origin), "%.*sstore.key", slash ? (int)(slash + 1 - config) : 0,
		 config);
	return keyfile_is_outdated(conf->store.key, origin);
}

/* Adds new generations of the key file; the present ones stay. */
static void daemon_reload_keys(struct daemon *daemon, const char *config)
{
	const char *name = daemon->conf->store.key;
	char message[DAEMON_MESSAGE_LEN] = "";
	int error = keys_reload(daemon->keys, name);

	if (!error && daemon_key_is_outdated(daemon->conf, config))
		error = keyfile_fail(
			"store.key has changed, but systemd loads it only at the start; "
			"restart the service");
	if (error)
		keysource_explain(name, error, message, sizeof(message));
	if (error)
		log_error("keys_refused", "reason=%s generations=%u message=%s",
			  bm_error_reason(error), keys_generations(daemon->keys), message);
	else
		log_notice("keys_taken", "generations=%u", keys_generations(daemon->keys));
	daemon_tell_reloaded(daemon, "keys", error, message);
}

void daemon_reload(struct daemon *daemon, const char *config)
{
	struct reloads *reloads = &daemon->reloads;
	char message[DAEMON_MESSAGE_LEN] = "", doubt[DAEMON_MESSAGE_LEN] = "";
	uint64_t met;
	int error;

	pthread_mutex_lock(&reloads->lock);
	met = reloads->asked;
	daemon_forget_reload(reloads);
	daemon_reload_keys(daemon, config);
	daemon_reload_configuration(daemon, config);
	if (daemon_has_two_persons(daemon->conf))
		daemon_ignore_policy(daemon);
	else
		daemon_reload_policy(daemon);
	error = daemon_reload_certificates(daemon, reloads->confirms, doubt, message);
	daemon_tell_reloaded(daemon, "certificates", error, message);
	daemon_attach_review(daemon, strdup(doubt));
	message[0] = '\0';
	error = daemon_reload_documents(daemon, message);
	daemon_tell_reloaded(daemon, "documents", error, message);
	reloads->made = met;
	reloads->n_senders = 0;
	reloads->confirms = false;
	pthread_cond_broadcast(&reloads->done);
	pthread_mutex_unlock(&reloads->lock);
}
