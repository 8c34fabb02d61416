/* cert renew: signs the machines' certificates again that are in use and due. */
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <string.h>
#include <sys/param.h>

#include "base/certs.h"
#include "base/steady.h"
#include "base/utc.h"
#include "cli/certs/cert_crl.h"
#include "cli/core/local.h"
#include "cli/issuing/issuing.h"
#include "policy/posts.h"
#include "schedule.h"
#include "seen.h"
#include "settings.h"

/* A saved page may be this old when it reaches an offline CA. */
#define RENEWING_CARRIED_S (7 * CLOCK_DAY_S)
/* A machine that has not fetched its renewal is listed for this long before its end. */
#define RENEWING_UNFETCHED_S (60 * CLOCK_DAY_S)

struct renewing {
	struct issuing run;
	struct seen seen;
	char path[PATH_MAX];  /* of ca.renewed */
	STACK_OF(X509) * cas; /* this CA, and its predecessor while CA.pem still has that */
	json_t *met;          /* the set of keys that are in use, or out of service */
	int64_t now_s;
	bool endpoints_move; /* one of them may not have connected under the present CA yet */
};

static int renewing_fail_memory(const struct renewing *r)
{
	return cli_fail_file(r->run.cli, "list the certificates", BM_ENOMEM);
}

static int renewing_ask_daemon(struct renewing *r)
{
	const struct cli *cli = r->run.cli;
	char message[YAML_MESSAGE_LEN] = "";
	struct daemon_settings conf;
	const char *fault;

	if (settings_read_daemon(local_config(&cli->options), &conf, message))
		return cli_fail(
			cli, EXIT_LOCAL,
			&(struct failure){
				.message = message,
				.hint = "run this as root on a daemon's machine, or give --seen"});
	lineage_renewed_path(conf.client_ca, r->path);
	fault = seen_ask(conf.ops_listen, &r->seen);
	yaml_tree_close(conf.tree);
	return fault ? cli_fail(cli, EXIT_CONNECTION, &(struct failure){.message = fault})
		     : EXIT_DONE;
}

static int renewing_read_seen(struct renewing *r)
{
	const struct options *o = &r->run.cli->options;
	const char *fault = seen_read(o->seen, &r->seen);

	lineage_renewed_path(o->signer ? o->signer : r->run.ca_base, r->path);
	return fault ? cert_fail(r->run.cli, o->seen, fault, NULL) : EXIT_DONE;
}

static int renewing_check_clock(const struct renewing *r)
{
	static const struct failure doubted = {
		.message = "nothing is renewed while the daemon doubts its clock",
		.hint = "correct or confirm the clock, as recovery.md of the manual says"};
	static const struct failure differs = {
		.message = "nothing is renewed, because this clock differs from the daemon's",
		.hint = "correct the clock; the file of --seen must be at most 7 days old"};
	const int64_t slack_s = STEADY_SLACK_MS / 1000;
	const struct cli *cli = r->run.cli;

	if (r->seen.is_doubted)
		return cli_fail(cli, EXIT_REFER, &doubted);
	if (r->seen.time_s > r->now_s + slack_s ||
	    r->seen.time_s < r->now_s - (cli->options.seen ? RENEWING_CARRIED_S : slack_s))
		return cli_fail(cli, EXIT_REFER, &differs);
	return EXIT_DONE;
}

/* The renewals of an earlier run are not signed again, even if no daemon has read them yet. */
static void renewing_recall(struct renewing *r)
{
	STACK_OF(X509) *earlier = certs_read(r->path);

	for (X509 *cert; (cert = sk_X509_pop(earlier));) {
		struct seen_machine *machine = seen_find(&r->seen, cert);

		if (machine && seen_is_renewal(cert, machine->cert) &&
		    utc_from_asn1(X509_get0_notBefore(cert)) <= r->now_s &&
		    certs_find_signer(r->cas, cert)) {
			X509_free(machine->cert);
			machine->cert = cert;
			machine->is_fetched = false;
		} else {
			X509_free(cert);
		}
	}
	certs_free(earlier);
}

static bool renewing_is_former(const struct renewing *r, const struct cert_entry *entry)
{
	return strcmp(entry->ca, r->run.ca_key) != 0;
}

/* What the record says about a certificate's name. */
struct renewing_history {
	bool has_key;
	bool is_withdrawn; /* the key has since got a personal or short certificate */
	bool was_revoked;  /* since the certificate was made */
	bool is_replaced;  /* by a later certificate that is not revoked */
};

static struct renewing_history renewing_look_up(const struct renewing *r,
						const struct cert_entry *entry)
{
	struct renewing_history out = {0};

	for (size_t i = 0; i < r->run.record.n; i++) {
		const struct cert_entry *other = &r->run.record.entries[i];

		if (strcmp(other->name, entry->name) != 0)
			continue;
		out.was_revoked |= other->revoked_s > entry->from_s - CERT_BACKDATE_S;
		out.is_replaced |= !other->revoked_s && other->from_s > entry->from_s;
		if (strcmp(other->key, entry->key) != 0)
			continue;
		out.has_key = true;
		out.is_withdrawn |=
			other->from_s >= entry->from_s && !schedule_covers(other, r->cas);
	}
	return out;
}

static int renewing_sign(struct renewing *r, struct seen_machine *machine,
			 const struct cert_entry *entry)
{
	struct issuing *run = &r->run;
	const struct options *o = &run->cli->options;
	const int64_t seconds = MIN(schedule_lifetime_s(entry), run->ca_until_s - time(NULL));

	if (!renewing_is_former(r, entry) && r->now_s + seconds < entry->until_s + CLOCK_DAY_S)
		return issuing_remark(run, "", entry->name,
				      "not renewed, because it ends with the CA; replace the CA");
	if (json_array_append_new(run->renewed, json_string(entry->name)))
		return renewing_fail_memory(r);
	if (!o->json)
		printf("%s %s\n", o->dry_run ? "would renew" : "renewed", entry->name);
	if (o->dry_run)
		return EXIT_DONE;
	if (!cert_sign_again(machine->cert, &run->ca, (long)seconds))
		return cert_fail_openssl(run->cli, "sign the certificate");
	machine->is_fetched = false;
	return cert_record_add(run->cli, &run->record, machine->cert, run->ca.cert);
}

static bool renewing_is_server(X509 *cert)
{
	return X509_get_extended_key_usage(cert) & XKU_SSL_SERVER;
}

static bool renewing_is_heard(const struct renewing *r, const struct seen_machine *machine)
{
	return machine->seen_s >= r->now_s - LINEAGE_SILENT_S;
}

/*
 * A machine cannot connect after its certificate's end, so no page can show that it still exists.
 * Only a daemon needs no connection to fetch. A certificate without uses would pass for a server's.
 */
static bool renewing_is_locked_out(const struct renewing *r, const struct seen_machine *machine,
				   const struct cert_entry *entry)
{
	const bool may_be_daemon = (X509_get_extension_flags(machine->cert) & EXFLAG_XKUSAGE) &&
				   renewing_is_server(machine->cert) &&
				   !policy_serves_travellers(r->run.policy, entry->name);

	return !may_be_daemon &&
	       (entry->until_s <= r->now_s || (!machine->is_fetched && machine->used_until_s &&
					       machine->used_until_s <= r->now_s));
}

/* Servers move to a new CA last, because an endpoint learns of that CA when it fetches. */
static int renewing_keep_valid(struct renewing *r, struct seen_machine *machine,
			       const struct cert_entry *entry)
{
	const bool is_server = renewing_is_server(machine->cert);
	const bool is_former = renewing_is_former(r, entry);
	const bool holds_servers = !is_server && !machine->is_fetched &&
				   r->now_s > entry->from_s + RENEWING_CARRIED_S &&
				   sk_X509_num(r->cas) > 1;

	r->endpoints_move |= !is_server && (is_former || !machine->is_fetched);
	if (r->now_s >= schedule_due_s(entry) || (is_former && !(is_server && r->endpoints_move)))
		return renewing_is_heard(r, machine) ? renewing_sign(r, machine, entry) : EXIT_DONE;
	if (holds_servers ||
	    (!machine->is_fetched && machine->used_until_s < r->now_s + RENEWING_UNFETCHED_S))
		return issuing_remark(
			&r->run, "", entry->name,
			"it has not fetched its renewal; run 'biomatch cert fetch' there");
	return EXIT_DONE;
}

/* An older copy of the record may lack a key. Only the present CA's signature then vouches for it.
 */
static int renewing_judge(struct renewing *r, struct seen_machine *machine,
			  const struct cert_entry *entry, const X509 *signer)
{
	const struct renewing_history history = renewing_look_up(r, entry);
	struct issuing *run = &r->run;
	int result = EXIT_DONE;

	if (history.is_withdrawn || cert_record_revokes(&run->record, machine->cert))
		return EXIT_DONE;
	if (renewing_is_locked_out(r, machine, entry))
		return history.is_replaced || !renewing_is_heard(r, machine)
			       ? EXIT_DONE
			       : issuing_remark(run, "", entry->name,
						"not renewed, because it has ended and cannot "
						"fetch; revoke it, or use 'biomatch renew'");
	if (!history.has_key && (history.was_revoked || renewing_is_former(r, entry)))
		return issuing_remark(
			run, "", entry->name,
			"not renewed, because the record lacks its key, and its name "
			"was revoked or its CA replaced; revoke it, or use 'biomatch renew'");
	if (!run->cli->options.dry_run)
		result = cert_record_add(run->cli, &run->record, machine->cert, signer);
	return result ? result : renewing_keep_valid(r, machine, entry);
}

static int renewing_note_met(struct renewing *r)
{
	char key[CERT_HEX_MAX];

	for (size_t i = 0; i < r->seen.n; i++) {
		const struct seen_machine *machine = &r->seen.machines[i];

		if (!renewing_is_heard(r, machine) && !machine->is_revoked && machine->is_listed)
			continue;
		if (!cert_hash_key(X509_get_X509_PUBKEY(machine->cert), key) ||
		    json_object_set_new(r->met, key, json_true()))
			return renewing_fail_memory(r);
	}
	return EXIT_DONE;
}

/* A silent machine gets no renewal, but one that it has not fetched must be listed. */
static int renewing_visit(struct renewing *r, struct seen_machine *machine)
{
	const X509 *signer = certs_find_signer(r->cas, machine->cert);
	struct cert_entry entry;

	if (!signer || machine->is_revoked || !machine->is_listed ||
	    (!renewing_is_heard(r, machine) && machine->is_fetched) || X509_check_ca(machine->cert))
		return EXIT_DONE;
	if (!cert_entry_init(&entry, machine->cert, signer))
		return renewing_fail_memory(r);
	return schedule_covers(&entry, r->cas) ? renewing_judge(r, machine, &entry, signer)
					       : EXIT_DONE;
}

static int renewing_visit_all(struct renewing *r, bool servers)
{
	int result = EXIT_DONE;

	for (size_t i = 0; !result && i < r->seen.n; i++) {
		if (renewing_is_server(r->seen.machines[i].cert) == servers)
			result = renewing_visit(r, &r->seen.machines[i]);
	}
	return result;
}

static bool renewing_is_silent(const struct renewing *r, const struct cert_entry *entry)
{
	struct policy_member member;

	if (json_object_get(r->met, entry->key) || entry->until_s <= r->now_s ||
	    (r->now_s < schedule_due_s(entry) && !renewing_is_former(r, entry)))
		return false;
	return schedule_covers(entry, r->cas) &&
	       !cert_entry_is_revoked(&r->run.record, r->run.ca.cert, entry) &&
	       !renewing_look_up(r, entry).is_replaced &&
	       (!certname_is_endpoint(entry->name) ||
		!policy_why_unlisted(r->run.policy, entry->name) ||
		policy_find_member(r->run.policy, entry->name, &member));
}

static int renewing_list_silent(struct renewing *r)
{
	char why[192], day[UTC_SIZE];
	int result = EXIT_DONE;

	for (size_t i = 0; !result && i < r->run.record.n; i++) {
		const struct cert_entry *entry = &r->run.record.entries[i];

		if (!renewing_is_silent(r, entry))
			continue;
		r->endpoints_move |=
			renewing_is_former(r, entry) && certname_is_endpoint(entry->name);
		utc_format_day(entry->until_s, day);
		snprintf(
			why, sizeof(why),
			"not renewed, because it is silent; let it connect before %s, or revoke it",
			day);
		result = issuing_remark(&r->run, "", entry->name, why);
	}
	return result;
}

/* The file has only the renewals that still wait for their machines. */
static int renewing_publish(const struct renewing *r)
{
	BIO *file = BIO_new(BIO_s_mem());
	bool done = file && BIO_puts(file, "Renewals of 'biomatch cert renew'.\n") > 0;
	int result;

	for (size_t i = 0; done && i < r->seen.n; i++) {
		const struct seen_machine *machine = &r->seen.machines[i];

		if (!machine->is_fetched && !machine->is_revoked &&
		    utc_from_asn1(X509_get0_notAfter(machine->cert)) > r->now_s &&
		    certs_find_signer(r->cas, machine->cert))
			done = PEM_write_bio_X509(file, machine->cert) == 1;
	}
	result = done ? cert_replace(r->run.cli, r->path, file)
		      : cert_fail_openssl(r->run.cli, "encode the certificates");
	BIO_free(file);
	return result;
}

static int renewing_report(const struct renewing *r)
{
	const struct issuing *run = &r->run;
	const struct options *o = &run->cli->options;
	const int result = json_array_size(run->remarks) ? EXIT_REFER : EXIT_DONE;

	if (o->json)
		return json_tell(json_pack("{s:O,s:O}", "renewed", run->renewed, "remarks",
					   run->remarks))
			       ?: result;
	printf("%s%zu renewed, %zu listed\n", o->dry_run ? "without --dry-run: " : "",
	       json_array_size(run->renewed), json_array_size(run->remarks));
	if (o->seen && !o->dry_run)
		printf("Copy %s beside server.client_ca on one node.\n", r->path);
	return result;
}

/* CA.pem may also have a partner's CA, the office's PKI, or the successor of an older copy. */
static STACK_OF(X509) * renewing_read_own_cas(const struct issuer *ca)
{
	STACK_OF(X509) *cas = cert_read_cas(ca->base);

	for (int i = sk_X509_num(cas) - 1; i >= 0; i--) {
		if (!lineage_inherits(ca->cert, sk_X509_value(cas, i)))
			X509_free(sk_X509_delete(cas, i));
	}
	return cas;
}

static int renewing_work(struct renewing *r)
{
	const struct issuing *run = &r->run;
	int result;

	r->cas = renewing_read_own_cas(&run->ca);
	if (!r->cas)
		return renewing_fail_memory(r);
	renewing_recall(r);
	result = renewing_note_met(r) ?: renewing_list_silent(r);
	if (!result)
		result = renewing_visit_all(r, false) ?: renewing_visit_all(r, true);
	if (result || run->cli->options.dry_run)
		return result;
	result = renewing_publish(r) ?: cert_crl_refresh(run->cli, &run->ca, &run->record);
	return result ? result : cert_record_prune(run->cli, &run->record);
}

int run_cert_renew(struct cli *cli)
{
	struct renewing r = {.met = json_object(), .now_s = clock_wall_ms() / 1000};
	int result = issuing_open(&r.run, cli, ".");

	if (!result)
		result = cli->options.seen ? renewing_read_seen(&r) : renewing_ask_daemon(&r);
	if (!result)
		result = renewing_check_clock(&r) ?: issuing_open_ca(&r.run);
	if (!result)
		result = renewing_work(&r) ?: renewing_report(&r);
	json_decref(r.met);
	certs_free(r.cas);
	seen_deinit(&r.seen);
	issuing_close(&r.run);
	return result;
}
