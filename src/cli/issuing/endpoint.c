/* The files of one endpoint: FOLDER/SITE/CLASS/NUMBER.pem and .key. */
#include <inttypes.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "cli/certs/cert_files.h"
#include "issuing.h"

struct holder {
	const char *uri;
	struct cert_files files;
	X509 *cert; /* from the folder; NULL unless this CA has signed it for this endpoint */
	struct cert_entry entry;
};

static void holder_read(const struct issuing *run, struct holder *holder)
{
	X509 *cert = cert_read_file(holder->files.public_path);

	if (cert && X509_verify(cert, X509_get0_pubkey(run->ca.cert)) == 1 &&
	    cert_entry_init(&holder->entry, cert, run->ca.cert) &&
	    !strcmp(holder->entry.name, holder->uri))
		holder->cert = cert;
	else
		X509_free(cert);
	ERR_clear_error();
}

/* Close the holder after a failure, too. */
static int holder_open(const struct issuing *run, const struct policy_member *member,
		       struct holder *out)
{
	char base[PATH_MAX];
	int result;

	*out = (struct holder){.uri = member->uri};
	if (*member->site == '.' || *member->class == '.')
		return cert_fail(run->cli, member->uri,
				 "a name that begins with a dot cannot be a folder",
				 "rename it in the estate");
	snprintf(base, sizeof(base), "%s/%s/%s/%" PRIu64, run->cli->options.args[0], member->site,
		 member->class, member->number);
	result = cert_files_init(run->cli, &out->files, base, ".pem");
	if (!result)
		holder_read(run, out);
	return result;
}

static void holder_close(struct holder *holder)
{
	cert_files_deinit(&holder->files);
	X509_free(holder->cert);
}

static int holder_write_files(const struct cli *cli, const struct cert_files *files)
{
	const char *path = files->public_path;
	int result;

	if (!access(path, F_OK))
		return cert_replace(cli, path, files->public);
	result = cert_make_folders(cli, path) ?: cert_files_write(cli, files);
	return !result && file_sync_directory(path) ? cert_fail_path(cli, "write", path, BM_EIO)
						    : result;
}

/*
 * A new key is written before its line in the record, so that no name is certified for a lost key.
 * If the run ends between the two, the next run records the certificate. Ctrl-C waits for both.
 */
static int holder_write(struct issuing *run, const struct holder *holder, const X509 *cert)
{
	const struct cli *cli = run->cli;
	sigset_t all, before;
	int result;

	if (!cert || PEM_write_bio_X509(holder->files.public, cert) != 1)
		return cert_fail_openssl(cli, "make the certificate");
	if (!BIO_pending(holder->files.secret))
		return cert_record_add(cli, &run->record, cert, run->ca.cert)
			       ?: holder_write_files(cli, &holder->files);
	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, &before);
	result = holder_write_files(cli, &holder->files)
			 ?: cert_record_add(cli, &run->record, cert, run->ca.cert);
	sigprocmask(SIG_SETMASK, &before, NULL);
	return result;
}

/* The endpoint has a valid certificate from now on. list is NULL if that is not a new one. */
static int holder_count(struct issuing *run, const struct holder *holder, json_t *list)
{
	run->lacking -= !json_object_get(run->ledger.names, holder->uri);
	if (!list)
		return EXIT_DONE;
	if (run->cli->options.dry_run && !run->cli->options.json)
		puts(holder->uri);
	if (json_array_append_new(list, json_string(holder->uri)))
		return cli_fail_file(run->cli, "list the endpoints", BM_ENOMEM);
	return EXIT_DONE;
}

static int holder_issue(struct issuing *run, const struct holder *holder, EVP_PKEY *key)
{
	const struct options *o = &run->cli->options;
	X509 *cert = o->dry_run
			     ? NULL
			     : cert_make_endpoint(key, &run->ca, holder->uri, NULL, cert_days(o));
	const int result = o->dry_run ? EXIT_DONE : holder_write(run, holder, cert);

	X509_free(cert);
	return result ?: holder_count(run, holder, run->issued);
}

static int holder_issue_with_key(struct issuing *run, const struct holder *holder)
{
	EVP_PKEY *key;
	int result;

	if (run->cli->options.dry_run)
		return holder_count(run, holder, run->issued);
	key = cert_make_key(run->cli->options.ed25519);
	if (key && PEM_write_bio_PKCS8PrivateKey(holder->files.secret, key, NULL, NULL, 0, NULL,
						 NULL) == 1)
		result = holder_issue(run, holder, key);
	else
		result = cert_fail_openssl(run->cli, "make the key");
	EVP_PKEY_free(key);
	return result;
}

/* It never outlasts the CA, and ends earlier than before only if --days asks for that. */
static int holder_renew(struct issuing *run, const struct holder *holder)
{
	const struct options *o = &run->cli->options;
	const int64_t now_s = clock_wall_ms() / 1000;
	const int64_t wanted = MIN(cert_days(o) * CLOCK_DAY_S, run->ca_until_s - now_s);
	const bool keeps_end = !o->days && holder->entry.until_s - now_s >= wanted;

	if (!cert_sign_again(holder->cert, &run->ca, keeps_end ? 0 : (long)wanted))
		return cert_fail_openssl(run->cli, "sign the certificate");
	return holder_write(run, holder, holder->cert);
}

/* Keeps the certificate of the folder valid and recorded. */
static int holder_keep(struct issuing *run, const struct holder *holder)
{
	const struct options *o = &run->cli->options;
	const struct cert_entry *entry = &holder->entry;
	const char *why = cert_ledger_conflict(&run->ledger, holder->uri, entry->key);
	const bool is_due = o->renew || cert_ends_soon(entry->until_s - clock_wall_ms() / 1000,
						       entry->until_s - entry->from_s);
	int result = EXIT_DONE;

	if (!why && cert_record_lists(&run->record, X509_get_issuer_name(holder->cert), entry))
		why = "it has been revoked; remove its files, and certify a new key";
	if (!why && cert_judge_key(X509_get0_pubkey(holder->cert))) {
		why = "its key cannot connect; revoke it, remove its files, and certify a new key";
		run->lacking += json_object_get(run->ledger.names, holder->uri) != NULL;
	}
	if (why)
		return issuing_remark(run, holder->files.public_path, holder->uri, why);
	if (!o->dry_run)
		result = cert_record_add(run->cli, &run->record, holder->cert, run->ca.cert);
	if (!result && !o->dry_run && is_due)
		result = holder_renew(run, holder);
	return result ?: holder_count(run, holder, is_due ? run->renewed : NULL);
}

int issuing_sign(struct issuing *run, const struct policy_member *member, EVP_PKEY *key,
		 const char *hash)
{
	struct holder holder;
	int result = holder_open(run, member, &holder);

	if (!result)
		result = holder.cert && !strcmp(holder.entry.key, hash)
				 ? holder_keep(run, &holder)
				 : holder_issue(run, &holder, key);
	holder_close(&holder);
	return result;
}

/* The folder has no usable certificate of the endpoint. */
static int holder_begin(struct issuing *run, const struct holder *holder)
{
	const struct cert_files *files = &holder->files;
	const bool is_certified = json_object_get(run->ledger.names, holder->uri);
	const bool renews = run->cli->options.renew;

	if (!access(files->public_path, F_OK))
		return issuing_remark(run, files->public_path, holder->uri,
				      "this CA has not signed the file for this endpoint; remove "
				      "it, or use 'biomatch renew --signer'");
	if (renews && is_certified)
		return issuing_remark(run, files->public_path, holder->uri,
				      "not renewed; put its certificate there, or name its request "
				      "with --requests");
	if (renews || is_certified)
		return EXIT_DONE;
	if (!access(files->secret_path, F_OK))
		return issuing_remark(run, files->secret_path, holder->uri,
				      "a key without a certificate; remove it to get a new one");
	return holder_issue_with_key(run, holder);
}

int issuing_provide(struct issuing *run, const struct policy_member *member)
{
	struct holder holder;
	int result = holder_open(run, member, &holder);

	if (!result)
		result = holder.cert ? holder_keep(run, &holder) : holder_begin(run, &holder);
	holder_close(&holder);
	return result;
}

int issuing_copy_ca(const struct issuing *run, const char *folder)
{
	struct cert_files files;
	char base[PATH_MAX];
	int result;

	snprintf(base, sizeof(base), "%s/ca", folder);
	result = cert_files_init(run->cli, &files, base, ".pem");
	if (!result && access(files.public_path, F_OK))
		result = PEM_write_bio_X509(files.public, run->ca.cert) == 1
				 ? holder_write_files(run->cli, &files)
				 : cert_fail_openssl(run->cli, "encode the certificate");
	cert_files_deinit(&files);
	return result;
}
