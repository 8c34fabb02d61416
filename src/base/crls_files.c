/* Reads revocation lists from files. */
#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "certs.h"
#include "crls.h"
#include "file.h"
#include "log.h"
#include "pem.h"
#include "stamp.h"

#define CRLS_FILE_MAX ((size_t)1 << 30)
#define CRLS_BROKEN   "no whole revocation list in PEM or DER"

enum crls_file { CRLS_IN_CA = 1, CRLS_NAMED = 2, CRLS_OWN = 4, CRLS_BESIDE = 8 };

struct crls_reading {
	struct crls *crls;
	STACK_OF(X509) * cas; /* that the file has now */
	enum crls_file file;
	const char *path;
	const char *fault; /* of this file; NULL for none */
	char *message;     /* gets the first fault of all files */
	int error;
};

int crls_name_own(const char *client_ca, char *out, size_t room)
{
	size_t len = strlen(client_ca);

	if (len > 4 && !strcmp(client_ca + len - 4, ".pem"))
		len -= 4;
	return (size_t)snprintf(out, room, "%.*s.crl", (int)len, client_ca) < room ? 0 : BM_ENOMEM;
}

/* If ca.pem is joined with a second CA under another name, revocations still go to ca.crl. */
static const char *crls_name_beside(const char *own, char out[PATH_MAX])
{
	const char *slash = own ? strrchr(own, '/') : NULL;

	if (!own || snprintf(out, PATH_MAX, "%.*sca.crl", slash ? (int)(slash + 1 - own) : 0,
			     own) >= PATH_MAX)
		return NULL;
	return strcmp(out, own) ? out : NULL;
}

uint64_t crls_stamp(const struct crls_files *files)
{
	char beside[PATH_MAX];

	return stamp_of_path(files->crl) + stamp_of_path(files->own_crl) +
	       stamp_of_path(crls_name_beside(files->own_crl, beside));
}

/* TLS reads the same file, and reports what is wrong with it. */
static int crls_read_cas(struct crls_reading *r, const char *path)
{
	STACK_OF(X509) *all = path ? certs_read(path) : NULL;
	int error = 0;

	for (int i = 0; !error && i < sk_X509_num(all); i++) {
		X509 *ca = sk_X509_value(all, i);

		error = X509_add_cert(r->cas, ca, X509_ADD_FLAG_UP_REF) == 1
				? crls_add_ca(r->crls, ca)
				: BM_ENOMEM;
	}
	certs_free(all);
	ERR_clear_error();
	return error;
}

static bool crls_is_client_ca(const struct crls_reading *r, const X509 *ca)
{
	for (int i = 0; ca && i < sk_X509_num(r->cas); i++) {
		if (crl_same_ca(ca, sk_X509_value(r->cas, i)))
			return true;
	}
	return false;
}

static void crls_read_list(struct crls_reading *r, struct bytes der)
{
	struct crls_filed filed;
	const int error = crls_add_filed(r->crls, r->file, der, &filed);
	const bool is_foreign = !crls_is_client_ca(r, filed.ca);

	if (error && error != BM_ETLS)
		r->fault = error == BM_EINVAL ? CRLS_BROKEN : bm_error_text(error);
	else if (is_foreign && r->file < CRLS_OWN)
		r->fault = "a revocation list that none of the client CAs has signed";
	else if (is_foreign && r->file == CRLS_OWN)
		log_warning("revocation_list_ignored", "file=%s hint=%s", r->path,
			    "none of the client CAs has signed one of its lists");
	else if (filed.is_outdated)
		log_warning("revocation_list_outdated", "file=%s hint=%s", r->path,
			    "a later list of its CA stays in force, too");
	else if (!is_foreign && der.len > CRL_SHARED_MAX)
		log_warning("revocation_list_large", "file=%s hint=%s", r->path,
			    "it is not stored; give the file to every node and gateway");
}

/* The content is any number of lists in PEM, or one in DER, as CAs publish it. */
static void crls_read_content(struct crls_reading *r, struct bytes content)
{
	BIO *in = BIO_new_mem_buf(content.data, (int)content.len);
	bool is_pem = r->file == CRLS_IN_CA;
	unsigned long end;
	uint8_t *der;
	long len;

	while (in && PEM_bytes_read_bio(&der, &len, NULL, PEM_STRING_X509_CRL, in,
					pem_no_pass_phrase, NULL) == 1) {
		crls_read_list(r, (struct bytes){der, (size_t)len});
		OPENSSL_free(der);
		is_pem = true;
	}
	end = ERR_peek_last_error();
	ERR_clear_error();
	BIO_free(in);
	if (!is_pem)
		crls_read_list(r, content);
	else if (ERR_GET_LIB(end) != ERR_LIB_PEM || ERR_GET_REASON(end) != PEM_R_NO_START_LINE)
		r->fault = CRLS_BROKEN;
}

static void crls_read_path(struct crls_reading *r)
{
	uint8_t *data;
	size_t len;

	if (file_read(r->path, CRLS_FILE_MAX, &data, &len)) {
		r->fault = "cannot be read";
		return;
	}
	crls_read_content(r, (struct bytes){data, len});
	free(data);
}

static void crls_read_file(struct crls_reading *r, enum crls_file file, const char *path)
{
	const bool is_absent = path && file >= CRLS_OWN && access(path, F_OK);

	r->file = file;
	r->path = path;
	r->fault = NULL;
	if (is_absent && crls_end_file(r->crls, file, false))
		log_warning("revocation_list_lost", "file=%s hint=%s", path,
			    "its lists stay in force");
	if (path && !is_absent)
		crls_read_path(r);
	(void)crls_end_file(r->crls, file, !r->fault);
	if (!path || !r->fault)
		return;
	/* Nothing names this file, so it may be meant for another program. */
	if (file == CRLS_BESIDE) {
		log_warning("revocation_list_ignored", "file=%s hint=%s", path, r->fault);
	} else if (!r->error) {
		snprintf(r->message, 256, "%.120s: %s", path, r->fault);
		r->error = BM_ETLS;
	}
}

int crls_read(struct crls *crls, const struct crls_files *files, char message[256])
{
	struct crls_reading r = {.crls = crls, .cas = sk_X509_new_null(), .message = message};
	char beside[PATH_MAX];

	r.error = r.cas ? crls_read_cas(&r, files->client_ca) : BM_ENOMEM;
	crls_read_file(&r, CRLS_IN_CA, files->client_ca);
	crls_read_file(&r, CRLS_NAMED, files->crl);
	crls_read_file(&r, CRLS_OWN, files->own_crl);
	crls_read_file(&r, CRLS_BESIDE, crls_name_beside(files->own_crl, beside));
	sk_X509_pop_free(r.cas, X509_free);
	return r.error;
}
