/* The part of a reload that reads the server's certificate, the client CAs and their lists. */
#include <errno.h>
#include <openssl/x509.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/stamp.h"
#include "candidate.h"
#include "lockout.h"
#include "service/certificates.h"
#include "service/roll.h"

/* Ticks from a refused file of revocation lists to the next try. */
#define CRL_RETRY 30
/* The same if the token of the key is at fault. */
#define TOKEN_RETRY 5
/* For the certificates of all machines. */
#define RELOAD_MACHINES_MEMORY ((size_t)256 << 20)

/* A longer file of certificates counts as unchanged. */
#define RELOAD_CERTIFICATES_MAX ((size_t)16 << 20)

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
	/* Loading the certificates reports the same fault. */
	(void)!crls_read(daemon->crls, &files, message);
	daemon_apply_lists(daemon);
}

void daemon_read_changed_lists(struct daemon *daemon)
{
	const struct crls_files files = daemon_list_files(daemon->conf);
	char message[256];

	/* The stamp stays, so that a tick still loads the certificates after a dry run. */
	if (crls_stamp(&files) != daemon->crl)
		(void)!crls_read(daemon->crls, &files, message);
	daemon_apply_lists(daemon);
}

/* The machines that the daemon remembers, and that may connect again. */
struct reload_machines {
	struct service *service;
	const struct policy *policy; /* of the same reload; NULL if the one in force stays */
	struct arena arena;
	struct net_remembered *list;
};

static int daemon_list_machine(void *ctx, const Biomatch__Node__V1__MachineCertificate *machine,
			       bool is_revoked, bool is_stored)
{
	struct reload_machines *all = ctx;
	struct net_remembered *one;

	(void)is_stored;
	if (is_revoked || !service_lists_endpoint(all->service, all->policy, machine->name))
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

static int daemon_review_endpoints(const struct daemon *daemon, const struct candidate *candidate,
				   struct net_review *out)
{
	const struct reload *reload = candidate->reload;
	const struct reload_sender *sender = reload && reload->n_senders ? reload->senders : NULL;
	const char *uri = sender ? sender->uri : NULL, *serial = sender ? sender->serial : NULL;
	const struct candidate_certificates *next = &candidate->certificates;
	struct reload_machines machines = {daemon->service, candidate->policy.loaded, {0}, NULL};
	int error;

	arena_init(&machines.arena, RELOAD_MACHINES_MEMORY);
	error = service_certificates(daemon->service, daemon_list_machine, &machines);
	/* A damaged record must not keep the server from its renewed certificate. */
	if (error)
		log_warning("machines_not_reviewed", "reason=%s", bm_error_reason(error));
	error = net_server_review(daemon->net, next->server, machines.list, uri, serial, out);
	arena_deinit(&machines.arena);
	if (error || !daemon->officers)
		return error;
	return net_server_review(daemon->officers, next->officers, NULL, uri, serial, out);
}

static int daemon_review_certificates(const struct daemon *daemon, struct candidate *candidate,
				      struct service_reloaded *out)
{
	const struct reload *reload = candidate->reload;
	struct candidate_certificates *next = &candidate->certificates;
	char text[DAEMON_MESSAGE_LEN] = "";
	X509 *in_use = net_server_certificate(daemon->net);
	/* Nobody can connect to a certificate that has ended, so its successor is never held up. */
	const bool works = in_use && X509_cmp_current_time(X509_get0_notAfter(in_use)) > 0;
	const bool drops =
		in_use && lockout_check_names(in_use, SSL_CTX_get0_certificate(next->server), text);
	/* A refused file must not load later, when the endpoints that it locks out have left. */
	const bool is_held = daemon->held_ca && daemon->held_ca == next->ca_stamp;
	struct net_review found = {0};
	const int error = daemon_review_endpoints(daemon, candidate, &found);

	X509_free(in_use);
	lockout_describe(&found, reload && reload->n_senders == 1, is_held, text);
	out->review = strdup(text);
	if (error || !out->review)
		return error ?: BM_ENOMEM;
	next->locks_out = found.locked_out || found.locks_serial_out || is_held;
	next->waits = (next->locks_out || ((drops || found.has_unknown_root) && works)) &&
		      !(reload && reload->confirms);
	if (!next->waits)
		return 0;
	snprintf(out->message, sizeof(out->message), RELOAD_UNCONFIRMED);
	return BM_ECONF;
}

int reload_load_certificates(const struct daemon *daemon, struct candidate *candidate,
			     struct service_reloaded *out)
{
	struct candidate_certificates *next = &candidate->certificates;
	int error = daemon_check_readable(daemon->conf, out->message);

	next->ca_stamp = stamp_of_path(daemon->conf->server.client_ca);
	next->sum = daemon_sum_certificates(daemon->conf);
	if (!error)
		error = net_server_load(daemon->net, &daemon->net_options, &next->server,
					out->message);
	if (!error && daemon->officers)
		error = net_server_load(daemon->officers, &daemon->officers_options,
					&next->officers, out->message);
	return error ?: daemon_review_certificates(daemon, candidate, out);
}

int reload_commit_certificates(struct daemon *daemon, struct candidate *candidate, int verdict,
			       struct service_reloaded *out)
{
	const struct candidate_certificates *next = &candidate->certificates;
	char line[POLICY_LINE_LEN];

	/* The revocation lists are in force even if the certificate is refused. */
	daemon_read_lists(daemon);
	/* An unusable file has prevented the review, and must not release the CAs that wait. */
	if (!verdict || next->waits)
		daemon->held_ca = next->waits && next->locks_out ? next->ca_stamp : 0;
	for (const char *at = out->review ?: ""; *at;) {
		policy_review_line(&at, line);
		log_warning("certificate_doubtful", "message=%s", line);
	}
	if (!verdict)
		verdict = net_server_commit(daemon->net, &daemon->net_options, next->server);
	if (!verdict && daemon->officers)
		verdict = net_server_commit(daemon->officers, &daemon->officers_options,
					    next->officers);
	if (verdict)
		log_error("certificates_refused", "message=%s",
			  *out->message ? out->message : bm_error_text(verdict));
	else
		log_notice("certificates_taken", NULL);
	if (candidate->reload && ((!verdict && next->sum != daemon->certificates) ||
				  next->lists != crls_version(daemon->crls)))
		service_note_reload(daemon->service, true);
	if (!verdict)
		daemon->certificates = next->sum;
	daemon->crl_retry = verdict && (daemon->conf->server.crl || daemon->crl) ? CRL_RETRY : 0;
	if (verdict == BM_ETOKEN || (verdict && atomic_load(&daemon->ops.server_key_fails)))
		daemon->crl_retry = TOKEN_RETRY;
	atomic_store(&daemon->ops.certificates_refused, verdict != 0);
	return verdict;
}

bool daemon_certificates_are_due(struct daemon *daemon)
{
	const struct crls_files files = daemon_list_files(daemon->conf);

	daemon_apply_lists(daemon);
	return service_certificate_was_fetched(daemon->service) ||
	       crls_stamp(&files) != daemon->crl || (daemon->crl_retry && !--daemon->crl_retry);
}
