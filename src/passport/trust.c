#include "trust.h"

#include <dirent.h>
#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/crypto.h"
#include "base/file.h"
#include "base/input.h"
#include "message.h"
#include "signature.h"

struct trust_loader {
	struct passive_trust *trust;
	const char *path; /* of the file that is read */
	size_t certificates, lists;
	unsigned skipped;
	char *message; /* names the first thing that was skipped */
};

static void trust_skip(struct trust_loader *loader, const char *why)
{
	if (!loader->skipped++)
		snprintf(loader->message, PASSIVE_MESSAGE_LEN, "%.400s: %s", loader->path, why);
}

static int trust_take_certificate(void *context, X509 *certificate)
{
	struct trust_loader *loader = context;

	/*
	 * What OpenSSL notes of a certificate at its first use, and for good: if memory were out
	 * then, the documents of a whole country would be refused from there on.
	 */
	(void)X509_check_purpose(certificate, -1, 0);
	if (!source_is_authority(certificate)) {
		X509_free(certificate);
		return BM_EINVAL;
	}
	if (!sk_X509_push(loader->trust->authorities, certificate)) {
		X509_free(certificate);
		return BM_ENOMEM;
	}
	loader->certificates++;
	return 0;
}

/* Becomes the owner of the list, which counts for the CSCA of this name. */
static int trust_add_list(struct passive_trust *trust, X509_CRL *crl, const X509_NAME *name,
			  bool held)
{
	if (trust->n_lists == trust->room) {
		size_t room = trust->room ? 2 * trust->room : 16;
		struct trust_list *lists = reallocarray(trust->lists, room, sizeof(*lists));

		if (!lists) {
			X509_CRL_free(crl);
			return BM_ENOMEM;
		}
		trust->lists = lists;
		trust->room = room;
	}
	trust->lists[trust->n_lists] = (struct trust_list){.crl = crl, .held = held};
	source_name_key(name, trust->lists[trust->n_lists++].issuer);
	return 0;
}

static int trust_take_list(void *context, X509_CRL *crl)
{
	struct trust_loader *loader = context;

	loader->lists++;
	return trust_add_list(loader->trust, crl, X509_CRL_get_issuer(crl), false);
}

/* A defect list, whose signature was checked when it was imported. */
static int trust_take_message(void *context, struct bytes der)
{
	static const char *const types[] = {MESSAGE_DEFECT_LIST, NULL};
	struct trust_loader *loader = context;
	CMS_ContentInfo *cms = message_parse(der);
	int error = BM_EINVAL;

	if (cms && message_is(cms, types))
		error = defects_read(&loader->trust->defects, message_content(cms));
	CMS_ContentInfo_free(cms);
	return error;
}

static void trust_skip_block(void *context, const char *what, unsigned number)
{
	char why[64];

	snprintf(why, sizeof(why), "%s %u cannot be used", what, number);
	trust_skip(context, why);
}

static int trust_load_file(struct trust_loader *loader, const char *path)
{
	const struct source_sink sink = {.certificate = trust_take_certificate,
					 .list = trust_take_list,
					 .cms = trust_take_message,
					 .skip = trust_skip_block,
					 .context = loader};
	uint8_t *data = NULL;
	size_t len;
	int error;

	loader->path = path;
	error = file_read(path, SOURCE_MAX_FILE, &data, &len);
	if (error == BM_EIO && errno == ENOMEM)
		error = BM_ENOMEM;
	if (error && error != BM_ENOMEM) {
		trust_skip(loader, input_strerror(errno));
		return 0;
	}
	if (!error)
		error = source_read((struct bytes){data, len}, &sink);
	free(data);
	if (error != BM_EINVAL)
		return error;
	trust_skip(loader, "holds nothing in PEM or DER that can be used");
	return 0;
}

static int trust_is_visible(const struct dirent *entry)
{
	return *entry->d_name != '.';
}

/* A file, or every file in a directory. */
static int trust_load(struct trust_loader *loader, const char *path)
{
	struct dirent **entries;
	int n = scandir(path, &entries, trust_is_visible, alphasort), error = 0;

	if (n < 0)
		return errno == ENOMEM ? BM_ENOMEM : trust_load_file(loader, path);
	for (int i = 0; i < n; i++) {
		char *file = NULL;

		if (!error && asprintf(&file, "%s/%s", path, entries[i]->d_name) < 0)
			error = BM_ENOMEM;
		if (!error)
			error = trust_load_file(loader, file);
		free(file);
		free(entries[i]);
	}
	free(entries);
	return error;
}

/* A list counts for every key of the CSCA that signed it, so the key that did is looked for. */
static void trust_check_list(const struct passive_trust *trust, struct trust_list *list)
{
	for (int i = 0; !list->held && i < sk_X509_num(trust->authorities); i++) {
		X509 *csca = sk_X509_value(trust->authorities, i);
		char name[SOURCE_NAME_KEY];

		source_name_key(X509_get_subject_name(csca), name);
		list->held = !strcmp(name, list->issuer) && signature_verify_list(list->crl, csca);
	}
}

static bool trust_has_list(const struct passive_trust *trust, const X509_CRL *crl,
			   const X509_NAME *name)
{
	char key[SOURCE_NAME_KEY];

	source_name_key(name, key);
	for (size_t i = 0; i < trust->n_lists; i++) {
		if (trust->lists[i].crl == crl && !strcmp(trust->lists[i].issuer, key))
			return true;
	}
	return false;
}

/* Whether a trusted CSCA of the same country has signed this certificate. */
static bool trust_is_link(const struct passive_trust *trust, X509 *link)
{
	char from[3], to[3];

	source_country(X509_get_issuer_name(link), from);
	source_country(X509_get_subject_name(link), to);
	for (int i = 0; !strcmp(from, to) && i < sk_X509_num(trust->authorities); i++) {
		const X509 *csca = sk_X509_value(trust->authorities, i);

		if (!X509_NAME_cmp(X509_get_subject_name(csca), X509_get_issuer_name(link)) &&
		    signature_verify_certificate(link, csca))
			return true;
	}
	return false;
}

/*
 * A CSCA that changed its name revokes its earlier signers under the new one. So the list is added
 * again for each former name that a link certificate proves.
 */
static int trust_add_former_names(struct passive_trust *trust, size_t list)
{
	X509_CRL *crl = trust->lists[list].crl;
	int error = 0;

	for (int i = 0; !error && i < sk_X509_num(trust->authorities); i++) {
		X509 *link = sk_X509_value(trust->authorities, i);
		const X509_NAME *former = X509_get_issuer_name(link);
		char name[SOURCE_NAME_KEY];

		source_name_key(X509_get_subject_name(link), name);
		if (!strcmp(name, trust->lists[list].issuer) &&
		    !trust_has_list(trust, crl, former) && trust_is_link(trust, link))
			error = X509_CRL_up_ref(crl) ? trust_add_list(trust, crl, former, true)
						     : BM_ENOMEM;
	}
	return error;
}

static int trust_parse_rules(struct passive_trust *trust, const struct passive_options *options,
			     char *message)
{
	static const char *const revocation[] = {"off", "soft", "hard", NULL};
	static const char *const sha1[] = {"refuse", "refer", "strict", NULL};
	const char *option = "revocation", *may = "off, soft or hard";
	char wrong[32];
	int error = rules_parse(options->revocation, revocation,
				options->crl ? TRUST_HARD : TRUST_SOFT, &trust->revocation, wrong);

	if (!error) {
		option = "sha1";
		may = "refuse, refer or strict";
		error = rules_parse(options->sha1, sha1, TRUST_REFUSE, &trust->sha1, wrong);
	}
	if (!error)
		return 0;
	snprintf(message, PASSIVE_MESSAGE_LEN,
		 "documents.%s: \"%s\" is not %s, for all or for a country of two capitals", option,
		 wrong, may);
	return BM_ECONF;
}

static int trust_refuse(struct trust_loader *loader, const char *path, const char *why)
{
	loader->skipped = 0;
	loader->path = path;
	trust_skip(loader, why);
	return BM_ECONF;
}

static int trust_fill(struct trust_loader *loader, const struct passive_options *options)
{
	struct passive_trust *trust = loader->trust;
	int error = trust_parse_rules(trust, options, loader->message);

	if (!error)
		error = trust_load(loader, options->csca);
	if (!error && !loader->certificates)
		return trust_refuse(loader, options->csca,
				    "holds no CSCA certificate that can be read");
	loader->lists = 0;
	if (!error && options->crl)
		error = trust_load(loader, options->crl);
	if (!error && options->crl && !loader->lists)
		return trust_refuse(loader, options->crl,
				    "holds no revocation list that can be read");
	for (size_t i = 0; !error && i < trust->n_lists; i++) {
		trust_check_list(trust, &trust->lists[i]);
		if (trust->lists[i].held)
			error = trust_add_former_names(trust, i);
	}
	return error;
}

int passive_open(const struct passive_options *options, struct passive_trust **out,
		 char message[PASSIVE_MESSAGE_LEN])
{
	struct passive_trust *trust = calloc(1, sizeof(*trust));
	struct trust_loader loader = {.trust = trust, .message = message};
	int error = BM_ENOMEM;

	*message = '\0';
	ERR_clear_error();
	(void)crypto_ran_out();
	if (trust) {
		atomic_init(&trust->refs, 1);
		trust->authorities = sk_X509_new_null();
		if (trust->authorities)
			error = trust_fill(&loader, options);
	}
	if (!error)
		error = trust_measure(trust);
	ERR_clear_error();
	if (crypto_ran_out())
		error = BM_ENOMEM;
	if (error) {
		if (error == BM_ENOMEM)
			snprintf(message, PASSIVE_MESSAGE_LEN, "out of memory");
		passive_close(trust);
		return error;
	}
	if (loader.skipped > 1)
		snprintf(message + strlen(message), PASSIVE_MESSAGE_LEN - strlen(message),
			 "; %u more were left out", loader.skipped - 1);
	*out = trust;
	return 0;
}

struct passive_trust *passive_ref(struct passive_trust *trust)
{
	if (trust)
		atomic_fetch_add(&trust->refs, 1);
	return trust;
}

void passive_close(struct passive_trust *trust)
{
	if (!trust || atomic_fetch_sub(&trust->refs, 1) != 1)
		return;
	sk_X509_pop_free(trust->authorities, X509_free);
	for (size_t i = 0; i < trust->n_lists; i++)
		X509_CRL_free(trust->lists[i].crl);
	defects_free(&trust->defects);
	free(trust->lists);
	free(trust->ends);
	free(trust);
}
