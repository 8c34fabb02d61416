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

#include "base/file.h"
#include "base/keysource.h"
#include "base/log.h"
#include "base/stamp.h"
#include "lockout.h"
#include "policy/policy.h"
#include "policy/review.h"
#include "service/certificates.h"
#include "service/roll.h"
#include "service/stored_policy.h"
#include "store/keys/keys.h"

/* Ticks from a refused file of revocation lists to the next try. */
#define CRL_RETRY 30
/* The same if the token of the key is at fault. */
#define TOKEN_RETRY 5
/* For the certificates of all machines. */
#define RELOAD_MACHINES_MEMORY ((size_t)256 << 20)

/* A longer file of certificates counts as unchanged. */
#define RELOAD_CERTIFICATES_MAX ((size_t)16 << 20)

/* From one look at whether a call that waits for a reload is still wanted to the next. */
#define LOOK_NS 100000000

#define RELOAD_UNCONFIRMED                                                                         \
	"the file is doubtful, so none of it is in force; correct it, or run biomatch reload "     \
	"--confirm if you mean it"

/* Adds a part to the result. Its texts, which the caller may set, are freed with it. */
static struct service_reloaded *daemon_add_part(struct reload *reload, const char *part, int error,
						const char *message)
{
	struct service_reloaded *out = &reload->parts[reload->n++];

	assert(reload->n <= SERVICE_RELOADED_MAX);
	*out = (struct service_reloaded){.part = part, .taken = !error};
	if (error)
		snprintf(out->message, sizeof(out->message), "%s",
			 *message ? message : bm_error_text(error));
	return out;
}

void daemon_forget_reload(struct reload *reload)
{
	for (; reload->n; reload->n--) {
		free(reload->parts[reload->n - 1].review);
		free(reload->parts[reload->n - 1].needs_restart);
	}
}

static int daemon_copy_parts(const struct reload *reload, struct arena *arena,
			     struct service_reloaded out[SERVICE_RELOADED_MAX], size_t *n)
{
	for (*n = 0; *n < reload->n; ++*n) {
		const char *review = reload->parts[*n].review ?: "";
		const char *options = reload->parts[*n].needs_restart ?: "";

		out[*n] = reload->parts[*n];
		out[*n].review = arena_strndup(arena, review, strlen(review));
		out[*n].needs_restart = arena_strndup(arena, options, strlen(options));
		if (!out[*n].review || !out[*n].needs_restart)
			return BM_ENOMEM;
	}
	return 0;
}

static struct passive_options daemon_trust_options(const struct conf *conf)
{
	return (struct passive_options){.csca = conf->documents.csca,
					.crl = conf->documents.crl,
					.revocation = conf->documents.revocation,
					.sha1 = conf->documents.sha1};
}

int daemon_open_trust(struct daemon *d, struct passive_trust **out,
		      char message[DAEMON_MESSAGE_LEN])
{
	const struct conf *conf = d->conf;
	const struct passive_options options = daemon_trust_options(conf);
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
static bool daemon_note_sender(struct reload *reload, const struct service_reload *asked)
{
	struct reload_sender *sender = &reload->senders[reload->n_senders];

	if (reload->n_senders == RELOAD_SENDERS)
		return false;
	snprintf(sender->uri, sizeof(sender->uri), "%s", asked->sender);
	snprintf(sender->serial, sizeof(sender->serial), "%s", asked->serial);
	sender->forces = asked->forces;
	reload->n_senders++;
	reload->confirms |= asked->confirms;
	return true;
}

/* Under the lock. Waits for a moment, and returns false if the call is no longer wanted. */
static bool daemon_await_reload(struct reloads *reloads, const struct service_reload *asked)
{
	struct timespec soon;

	if (asked->stop(asked->stop_ctx))
		return false;
	clock_gettime(CLOCK_MONOTONIC, &soon);
	soon.tv_nsec += LOOK_NS;
	soon.tv_sec += soon.tv_nsec / 1000000000;
	soon.tv_nsec %= 1000000000;
	pthread_cond_clockwait(&reloads->done, &reloads->lock, CLOCK_MONOTONIC, &soon);
	return true;
}

/* A dry run sends no signal. That could merge with an operator's, whose reload would be lost. */
static int daemon_ask_dry_run(struct reloads *reloads, const struct service_reload *asked,
			      struct service_reloaded out[SERVICE_RELOADED_MAX], size_t *n)
{
	struct reload *own = arena_alloc(asked->arena, sizeof(*own));
	int error;

	if (!own || !daemon_note_sender(own, asked))
		return BM_ENOMEM;
	own->is_dry_run = true;
	pthread_mutex_lock(&reloads->lock);
	do {
		if (!own->n && !reloads->dry_run)
			reloads->dry_run = own;
	} while (!own->n && daemon_await_reload(reloads, asked));
	if (reloads->dry_run == own)
		reloads->dry_run = NULL;
	pthread_mutex_unlock(&reloads->lock);
	error = own->n ? daemon_copy_parts(own, asked->arena, out, n) : BM_ECANCELLED;
	daemon_forget_reload(own);
	return error;
}

int daemon_ask_reload(void *ctx, const struct service_reload *asked,
		      struct service_reloaded out[SERVICE_RELOADED_MAX], size_t *n)
{
	struct reloads *reloads = &((struct daemon *)ctx)->reloads;
	uint64_t wish;
	int error;

	if (asked->is_dry_run)
		return daemon_ask_dry_run(reloads, asked, out, n);
	pthread_mutex_lock(&reloads->lock);
	wish = daemon_note_sender(&reloads->next, asked) ? ++reloads->asked : 0;
	pthread_mutex_unlock(&reloads->lock);
	if (!wish)
		return BM_EBUSY;
	if (kill(getpid(), SIGHUP))
		return BM_EINTERNAL;
	pthread_mutex_lock(&reloads->lock);
	while (reloads->made < wish && daemon_await_reload(reloads, asked))
		;
	error = reloads->made < wish ? BM_ECANCELLED
				     : daemon_copy_parts(&reloads->next, asked->arena, out, n);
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
	return review;
}

void daemon_log_doubts(struct daemon *daemon)
{
	const struct policy_review review = daemon_review_in_force(daemon);

	policy_log_doubts(&review);
	free(review.text);
}

/* Reviews what the file would change if it were proposed. A faulty file has no review. */
static struct policy_review daemon_review_file(struct daemon *daemon)
{
	char message[DAEMON_MESSAGE_LEN];
	struct policy_review review = {0};
	struct policy *policy;

	if (policy_open(daemon->conf->policy.file, service_pack(daemon->service), &policy, message))
		return review;
	if (service_review_policy(daemon->service, policy, &review))
		review = (struct policy_review){0};
	policy_close(policy);
	return review;
}

/* Warns after a reload that the policy file was changed, but that two persons decide about it. */
static void daemon_ignore_policy(struct daemon *daemon, struct reload *reload)
{
	const bool changed = stamp_of_path(daemon->conf->policy.file) != daemon->policy_file;
	const struct policy_review review = changed && reload->is_dry_run
						    ? daemon_review_file(daemon)
						    : daemon_review_in_force(daemon);

	daemon_add_part(reload, "policy", changed ? BM_ECONF : 0,
			"two persons decide about the policy (policy.activation); use "
			"biomatch policy propose")
		->review = review.text;
	if (reload->is_dry_run)
		return;
	policy_log_doubts(&review);
	if (changed)
		log_warning("policy_file_ignored", "file=%s", daemon->conf->policy.file);
	if (review.doubts && reload->confirms)
		service_confirm_policy(daemon->service);
}

/* A signal has no sender to lock out: the same user can undo it with the next signal. */
static int daemon_check_senders(struct daemon *daemon, const struct reload *reload,
				const struct policy *policy, char message[DAEMON_MESSAGE_LEN])
{
	char warning[DAEMON_MESSAGE_LEN];

	for (size_t i = 0; i < reload->n_senders; i++) {
		if (!reload->senders[i].forces &&
		    lockout_check_sender(policy, reload->senders[i].uri, message))
			return BM_ECONF;
	}
	if (!reload->is_dry_run && lockout_check_local(daemon->conf, policy, warning))
		log_warning("policy_locks_out", "message=%s", warning);
	return 0;
}

static int daemon_review_change(struct daemon *daemon, const struct reload *reload,
				const struct policy *policy, struct policy_review *review,
				char message[DAEMON_MESSAGE_LEN])
{
	const int error = service_review_policy(daemon->service, policy, review)
				  ?: daemon_check_senders(daemon, reload, policy, message);

	if (error || !review->new_doubts || reload->confirms)
		return error;
	snprintf(message, DAEMON_MESSAGE_LEN, RELOAD_UNCONFIRMED);
	return BM_ECONF;
}

/* Takes the policy over. A confirmation lasts through later changes that add no doubt. */
static int daemon_take_policy(struct daemon *daemon, const struct reload *reload,
			      struct policy *policy, const struct policy_review *review,
			      char message[DAEMON_MESSAGE_LEN])
{
	const bool is_confirmed =
		reload->confirms ||
		(!review->new_doubts && service_policy_is_confirmed(daemon->service));
	int error = 0;

	if (daemon_has_two_persons(daemon->conf)) {
		error = service_use_policy_file(daemon->service, policy, reload->is_dry_run,
						message);
		policy_close(policy);
	} else if (reload->is_dry_run) {
		policy_close(policy);
	} else {
		log_notice("policy_taken", "version=%s", policy_version(policy));
		service_set_policy(daemon->service, policy);
	}
	if (!error && !reload->is_dry_run && review->doubts && is_confirmed)
		service_confirm_policy(daemon->service);
	return error;
}

static void daemon_reload_policy(struct daemon *daemon, struct reload *reload)
{
	const uint64_t stamp = stamp_of_path(daemon->conf->policy.file);
	char message[DAEMON_MESSAGE_LEN] = "";
	struct policy_review review = {0};
	struct policy *policy;
	int error = policy_open(daemon->conf->policy.file, service_pack(daemon->service), &policy,
				message);

	if (!error) {
		error = daemon_review_change(daemon, reload, policy, &review, message);
		if (error)
			policy_close(policy);
		else
			error = daemon_take_policy(daemon, reload, policy, &review, message);
	}
	daemon_add_part(reload, "policy", error, message)->review = review.text;
	if (reload->is_dry_run)
		return;
	policy_log_doubts(&review);
	if (error)
		policy_log_refusal(*message ? message : bm_error_text(error));
	/* Under two persons, the alert ends when a version is in use, whatever the file has. */
	if (!daemon_has_two_persons(daemon->conf))
		atomic_store(&daemon->ops.policy_refused, error != 0);
	else if (!error)
		daemon->policy_file = stamp;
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

/* Unlike a stamp, this stays the same if a file is written again with the same content. */
static uint64_t daemon_sum_certificates(const struct conf *conf)
{
	const char *const files[] = {conf->server.certificate, conf->server.client_ca};
	uint64_t sums[2] = {0};

	for (size_t i = 0; i < 2; i++) {
		uint8_t *data;
		size_t len;

		if (!files[i] || file_read(files[i], RELOAD_CERTIFICATES_MAX, &data, &len))
			continue;
		sums[i] = bytes_checksum(data, len);
		free(data);
	}
	return bytes_checksum(sums, sizeof(sums)) ?: 1;
}

void daemon_read_lists(struct daemon *daemon)
{
	const struct crls_files files = daemon_list_files(daemon->conf);
	char message[256];

	/* Before they are read: a change meanwhile is then seen by the next tick. */
	daemon->crl = crls_stamp(&files);
	if (!daemon->certificates)
		daemon->certificates = daemon_sum_certificates(daemon->conf);
	/* The server loads its certificates next, and reports the same fault. */
	(void)!crls_read(daemon->crls, &files, message);
	daemon_apply_lists(daemon);
}

/* What the certificate files would do. */
struct certificates_review {
	char text[DAEMON_MESSAGE_LEN]; /* a line for each finding */
	bool waits;                    /* they need a confirmation */
	bool locks_out;                /* the client CAs would refuse endpoints */
};

/* The machines that the daemon remembers, and that may connect again. */
struct reload_machines {
	struct service *service;
	struct arena arena;
	struct net_remembered *list;
};

static int daemon_list_machine(void *ctx, const Biomatch__Node__V1__MachineCertificate *machine,
			       bool is_revoked, bool is_stored)
{
	struct reload_machines *all = ctx;
	struct net_remembered *one;

	(void)is_stored;
	if (is_revoked || !service_lists_endpoint(all->service, machine->name))
		return 0;
	one = arena_alloc(&all->arena, sizeof(*one));
	if (!one)
		return BM_ENOMEM;
	*one = (struct net_remembered){
		all->list, arena_strndup(&all->arena, machine->name, strlen(machine->name)),
		arena_strndup(&all->arena, machine->certificate, strlen(machine->certificate))};
	if (!one->uri || !one->certificate)
		return BM_ENOMEM;
	all->list = one;
	return 0;
}

static int daemon_review_endpoints(struct daemon *daemon, const struct reload *reload,
				   struct net_review *out)
{
	const struct reload_sender *sender = reload && reload->n_senders ? reload->senders : NULL;
	const char *uri = sender ? sender->uri : NULL, *serial = sender ? sender->serial : NULL;
	struct reload_machines machines = {.service = daemon->service};
	int error;

	arena_init(&machines.arena, RELOAD_MACHINES_MEMORY);
	error = service_certificates(daemon->service, daemon_list_machine, &machines);
	/* A damaged record must not keep the server from its renewed certificate. */
	if (error)
		log_warning("machines_not_reviewed", "reason=%s", bm_error_reason(error));
	error = net_server_review(daemon->net, &daemon->net_options, machines.list, uri, serial,
				  out);
	arena_deinit(&machines.arena);
	if (error || !daemon->officers)
		return error;
	return net_server_review(daemon->officers, &daemon->officers_options, NULL, uri, serial,
				 out);
}

/* reload is NULL if the daemon has noticed a new list or certificate by itself. */
static int daemon_review_certificates(struct daemon *daemon, const struct reload *reload,
				      struct certificates_review *out)
{
	const struct conf *conf = daemon->conf;
	X509 *in_use = net_server_certificate(daemon->net);
	/* Nobody can connect to a certificate that has ended, so its successor is never held up. */
	const bool works = in_use && X509_cmp_current_time(X509_get0_notAfter(in_use)) > 0;
	const bool drops =
		in_use && lockout_check_names(in_use, conf->server.certificate, out->text);
	/* A refused file must not load later, when the endpoints that it locks out have left. */
	const bool is_held =
		daemon->held_ca && daemon->held_ca == stamp_of_path(conf->server.client_ca);
	struct net_review found = {0};
	const int error = daemon_review_endpoints(daemon, reload, &found);

	X509_free(in_use);
	lockout_describe(&found, reload && reload->n_senders == 1, is_held, out->text);
	out->locks_out = found.locked_out || found.locks_serial_out || is_held;
	out->waits = (out->locks_out || ((drops || found.has_unknown_root) && works)) &&
		     !(reload && reload->confirms);
	return error;
}

static int daemon_check_certificate_files(struct daemon *daemon, const struct reload *reload,
					  struct certificates_review *review,
					  char message[DAEMON_MESSAGE_LEN])
{
	const int error = daemon_check_readable(daemon->conf, message)
				  ?: daemon_review_certificates(daemon, reload, review);

	if (error || !review->waits)
		return error;
	snprintf(message, DAEMON_MESSAGE_LEN, RELOAD_UNCONFIRMED);
	return BM_ECONF;
}

/* The revocation lists come first, and are in force even if the certificate is refused. */
static int daemon_load_certificates(struct daemon *daemon, const struct reload *reload,
				    struct certificates_review *review,
				    char message[DAEMON_MESSAGE_LEN])
{
	const uint64_t ca = stamp_of_path(daemon->conf->server.client_ca);
	const uint64_t sum = daemon_sum_certificates(daemon->conf);
	const uint64_t lists = crls_version(daemon->crls);
	char line[POLICY_LINE_LEN];
	int error;

	daemon_read_lists(daemon);
	error = daemon_check_certificate_files(daemon, reload, review, message);
	/* An unreadable file has prevented the review, and must not release the CAs that wait. */
	if (!error || review->waits)
		daemon->held_ca = review->waits && review->locks_out ? ca : 0;
	for (const char *at = review->text; *at;) {
		policy_review_line(&at, line);
		log_warning("certificate_doubtful", "message=%s", line);
	}
	if (!error)
		error = net_server_reload(daemon->net, &daemon->net_options, message);
	if (!error && daemon->officers)
		error = net_server_reload(daemon->officers, &daemon->officers_options, message);
	if (error)
		log_error("certificates_refused", "message=%s", message);
	else
		log_notice("certificates_taken", NULL);
	if (reload &&
	    ((!error && sum != daemon->certificates) || lists != crls_version(daemon->crls)))
		service_note_reload(daemon->service, true);
	if (!error)
		daemon->certificates = sum;
	daemon->crl_retry = error && (daemon->conf->server.crl || daemon->crl) ? CRL_RETRY : 0;
	if (error == BM_ETOKEN || (error && atomic_load(&daemon->ops.server_key_fails)))
		daemon->crl_retry = TOKEN_RETRY;
	atomic_store(&daemon->ops.certificates_refused, error != 0);
	return error;
}

static void daemon_reload_certificates(struct daemon *daemon, struct reload *reload)
{
	struct certificates_review review = {0};
	char message[DAEMON_MESSAGE_LEN] = "";
	int error;

	if (reload->is_dry_run)
		error = daemon_check_certificate_files(daemon, reload, &review, message)
				?: net_server_try_reload(daemon->net, &daemon->net_options,
							 message);
	else
		error = daemon_load_certificates(daemon, reload, &review, message);
	daemon_add_part(reload, "certificates", error, message)->review = strdup(review.text);
}

static int daemon_try_documents(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	const struct passive_options options = daemon_trust_options(conf);
	struct passive_trust *trust = NULL;
	const int error = options.csca ? passive_open(&options, &trust, message) : 0;

	if (!error)
		passive_close(trust);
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
	struct certificates_review review = {0};
	char message[DAEMON_MESSAGE_LEN] = "";

	daemon_apply_lists(daemon);
	if (service_certificate_was_fetched(daemon->service) || crls_stamp(&files) != daemon->crl ||
	    (daemon->crl_retry && !--daemon->crl_retry))
		(void)daemon_load_certificates(daemon, NULL, &review, message);
}

static void daemon_reload_configuration(struct daemon *daemon, const char *config,
					struct reload *reload)
{
	struct options_report report = {0};
	const int error = daemon_reload_options(daemon, config, reload->is_dry_run, &report);
	struct service_reloaded *part =
		daemon_add_part(reload, "configuration", error, report.message);

	part->review = report.changes;
	part->needs_restart = report.waiting;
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
static void daemon_reload_keys(struct daemon *daemon, const char *config, struct reload *reload)
{
	const char *name = daemon->conf->store.key;
	char message[DAEMON_MESSAGE_LEN] = "";
	int error = reload->is_dry_run ? keys_try_reload(daemon->keys, name)
				       : keys_reload(daemon->keys, name);

	if (!error && daemon_key_is_outdated(daemon->conf, config))
		error = keyfile_fail(
			"store.key has changed, but systemd loads it only at the start; "
			"restart the service");
	if (error)
		keysource_explain(name, error, message, sizeof(message));
	daemon_add_part(reload, "keys", error, message);
	if (reload->is_dry_run)
		return;
	if (error)
		log_error("keys_refused", "reason=%s generations=%u message=%s",
			  bm_error_reason(error), keys_generations(daemon->keys), message);
	else
		log_notice("keys_taken", "generations=%u", keys_generations(daemon->keys));
}

static void daemon_reload_parts(struct daemon *daemon, const char *config, struct reload *reload)
{
	char message[DAEMON_MESSAGE_LEN] = "";
	int error;

	daemon_reload_keys(daemon, config, reload);
	daemon_reload_configuration(daemon, config, reload);
	if (daemon_has_two_persons(daemon->conf) && !service_wants_policy_file(daemon->service))
		daemon_ignore_policy(daemon, reload);
	else
		daemon_reload_policy(daemon, reload);
	/* The new policy may stop travellers before the other parts are read. */
	if (!reload->is_dry_run)
		service_note_reload(daemon->service, false);
	daemon_reload_certificates(daemon, reload);
	error = reload->is_dry_run ? daemon_try_documents(daemon->conf, message)
				   : daemon_reload_documents(daemon, message);
	daemon_add_part(reload, "documents", error, message);
}

void daemon_answer_dry_run(struct daemon *daemon)
{
	struct reloads *reloads = &daemon->reloads;

	pthread_mutex_lock(&reloads->lock);
	if (reloads->dry_run && daemon->source.path) {
		daemon_reload_parts(daemon, daemon->source.path, reloads->dry_run);
		reloads->dry_run = NULL;
		pthread_cond_broadcast(&reloads->done);
	}
	pthread_mutex_unlock(&reloads->lock);
}

void daemon_reload(struct daemon *daemon, const char *config)
{
	struct reloads *reloads = &daemon->reloads;

	pthread_mutex_lock(&reloads->lock);
	daemon_forget_reload(&reloads->next);
	daemon_reload_parts(daemon, config, &reloads->next);
	reloads->made = reloads->asked;
	reloads->next.n_senders = 0;
	reloads->next.confirms = false;
	pthread_cond_broadcast(&reloads->done);
	pthread_mutex_unlock(&reloads->lock);
}
