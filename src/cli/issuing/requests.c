/* A folder of devices' requests. All are read before one is signed, to find what is there twice. */
#include <errno.h>
#include <fnmatch.h>
#include <fts.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>

#include "base/visited.h"
#include "cli/certs/cert_requests.h"
#include "issuing.h"

struct petition {
	char *path;
	size_t index, in_file; /* its place among the requests of the file, and their number */
	X509_REQ *request;
	struct policy_member member;
	char key[CERT_HEX_MAX];
	const char *twice; /* why it is not signed; NULL if it is */
};

struct petitions {
	struct petition *list;
	size_t n, room, seen;
};

/* Copies a text that is an endpoint's name. */
static bool petition_copy_name(const ASN1_STRING *text, char out[CERTNAME_MAX])
{
	const int len = ASN1_STRING_length(text);
	char name[CERTNAME_MAX];

	snprintf(name, sizeof(name), "%.*s", len, (const char *)ASN1_STRING_get0_data(text));
	if (strlen(name) != (size_t)len || !certname_is_endpoint(name))
		return false;
	memcpy(out, name, (size_t)len + 1);
	return true;
}

/* Returns how many endpoints a request asks for. */
static unsigned petition_asked_name(X509_REQ *request, char out[CERTNAME_MAX])
{
	STACK_OF(X509_EXTENSION) *extensions = X509_REQ_get_extensions(request);
	GENERAL_NAMES *names = X509V3_get_d2i(extensions, NID_subject_alt_name, NULL, NULL);
	unsigned n = 0;

	for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
		const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);

		n += name->type == GEN_URI &&
		     petition_copy_name(name->d.uniformResourceIdentifier, out);
	}
	GENERAL_NAMES_free(names);
	sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
	return n;
}

/* Returns whether the file is SITE/CLASS/NUMBER.csr in the folder, with any suffix. */
static bool petition_filed_name(const struct issuing *run, const FTSENT *file,
				char out[CERTNAME_MAX])
{
	const int digits = (int)strspn(file->fts_name, "0123456789");

	return file->fts_level == 3 && digits == (int)strcspn(file->fts_name, ".") &&
	       snprintf(out, CERTNAME_MAX, CERTNAME_SCHEME "%s/%s/%s/%.*s",
			policy_deployment(run->policy), file->fts_parent->fts_parent->fts_name,
			file->fts_parent->fts_name, digits, file->fts_name) < CERTNAME_MAX &&
	       certname_is_endpoint(out);
}

/* Finds the endpoint and the key's hash. Returns NULL, or why the request is not signed. */
static const char *petition_judge(const struct issuing *run, const FTSENT *file, struct petition *p,
				  char uri[CERTNAME_MAX])
{
	const unsigned asked = petition_asked_name(p->request, uri);
	char filed[CERTNAME_MAX] = "";
	const bool is_filed = petition_filed_name(run, file, filed);

	if (asked > 1)
		return "it names several endpoints; make a request for one";
	if (!asked && !is_filed)
		return "it names no endpoint; store it as SITE/CLASS/NUMBER.csr in the folder";
	if (!asked)
		memcpy(uri, filed, CERTNAME_MAX);
	if (!policy_find_member(run->policy, uri, &p->member))
		return issuing_why_unlisted(run, uri);
	if (is_filed && strcmp(uri, filed) != 0)
		return "it is stored under the name of another endpoint; check which one is right";
	if (!issuing_chooses(run, &p->member))
		return p->member.serves_travellers ? "--site or --class leaves it out"
						   : "it serves no travellers, so it is signed "
						     "only if --class names it";
	if (!cert_hash_key(X509_REQ_get_X509_PUBKEY(p->request), p->key))
		return "its key cannot be read";
	return cert_ledger_conflict(&run->ledger, uri, p->key);
}

/* Moves the request into the list. */
static int petition_keep(struct petitions *all, const char *path, struct petition *p)
{
	if (all->n == all->room) {
		void *more = reallocarray(all->list, 2 * all->room + 64, sizeof(*all->list));

		if (!more)
			return BM_ENOMEM;
		all->list = more;
		all->room = 2 * all->room + 64;
	}
	p->path = strdup(path);
	if (!p->path)
		return BM_ENOMEM;
	all->list[all->n++] = *p;
	p->request = NULL;
	return 0;
}

static int petition_remark(struct issuing *run, const struct petition *p, const char *path,
			   const char *uri, const char *why)
{
	char text[512];

	snprintf(text, sizeof(text), "request %zu of %zu: %s", p->index + 1, p->in_file, why);
	return issuing_remark(run, path, uri, p->in_file > 1 ? text : why);
}

static int petition_accept(struct issuing *run, struct petitions *all, const FTSENT *file,
			   struct petition *p)
{
	const struct failure *fault = cert_judge_request(p->request);
	char uri[CERTNAME_MAX] = "", text[256];
	const char *why = fault ? text : petition_judge(run, file, p, uri);

	all->seen++;
	if (fault && p->request)
		(void)petition_asked_name(p->request, uri);
	if (fault)
		snprintf(text, sizeof(text), "%s; %s", fault->message, fault->hint);
	if (why)
		return petition_remark(run, p, file->fts_path, uri, why);
	return petition_keep(all, file->fts_path, p)
		       ? cert_fail_path(run->cli, "read", file->fts_path, BM_ENOMEM)
		       : EXIT_DONE;
}

/* A file without a request is a fault only if its name says that it has one. */
static int petition_miss(struct issuing *run, struct petitions *all, const FTSENT *file)
{
	if (fnmatch("*.@(csr|req|p10)", file->fts_name, FNM_EXTMATCH | FNM_CASEFOLD | FNM_PERIOD))
		return issuing_skip(run, file->fts_path);
	return petition_accept(run, all, file, &(struct petition){0});
}

static int petition_read(struct issuing *run, struct petitions *all, const FTSENT *file)
{
	struct cert_requests found;
	int result = EXIT_DONE;

	if (cert_requests_init(&found, file->fts_path))
		result = issuing_remark(run, file->fts_path, "", strerror(errno));
	else if (!found.n)
		result = petition_miss(run, all, file);
	for (size_t i = 0; !result && i < found.n; i++) {
		struct petition p = {.index = i, .in_file = found.n, .request = found.list[i]};

		result = petition_accept(run, all, file, &p);
		found.list[i] = p.request; /* NULL if the request was moved */
	}
	cert_requests_deinit(&found);
	return result;
}

static int petition_by_file(const FTSENT **a, const FTSENT **b)
{
	return strcmp((*a)->fts_name, (*b)->fts_name);
}

static int petitions_read(struct issuing *run, struct petitions *all)
{
	char *const folders[] = {(char *)run->cli->options.requests, NULL};
	FTS *walk = fts_open(folders, FTS_LOGICAL, petition_by_file);
	int result = EXIT_DONE;
	struct visited folders_read = {0};
	const FTSENT *file;

	if (!walk)
		return cert_fail_path(run->cli, "read", *folders, BM_EIO);
	while (!result && (file = visited_read(&folders_read, walk))) {
		if (file->fts_info == FTS_F)
			result = petition_read(run, all, file);
		else if (file->fts_info == FTS_DEFAULT)
			result = petition_miss(run, all, file);
		else if (file->fts_errno || file->fts_info == FTS_SLNONE)
			result = issuing_remark(run, file->fts_path, "",
						strerror(file->fts_errno ?: ENOENT));
	}
	if (!result && errno)
		result = cert_fail_path(run->cli, "read", *folders, BM_EIO);
	fts_close(walk);
	visited_deinit(&folders_read);
	if (!result && !all->seen)
		return cert_fail(run->cli, *folders, "has no certificate request",
				 "correct --requests");
	return result;
}

static int petition_by_name(const void *a, const void *b)
{
	return strcmp(((const struct petition *)a)->member.uri,
		      ((const struct petition *)b)->member.uri);
}

static int petition_by_key(const void *a, const void *b)
{
	return strcmp(((const struct petition *)a)->key, ((const struct petition *)b)->key);
}

/* Nothing says which of two requests is the right one, so neither is signed. */
static void petitions_mark(struct petitions *all, int (*order)(const void *, const void *),
			   const char *why)
{
	if (all->n)
		qsort(all->list, all->n, sizeof(*all->list), order);
	for (size_t i = 1; i < all->n; i++) {
		if (!order(&all->list[i - 1], &all->list[i]))
			all->list[i - 1].twice = all->list[i].twice = why;
	}
}

int issuing_sign_requests(struct issuing *run)
{
	struct petitions all = {0};
	int result = petitions_read(run, &all);

	petitions_mark(&all, petition_by_key, "the key is there twice; each device needs its own");
	petitions_mark(&all, petition_by_name, "the name is there twice; remove the wrong request");
	for (size_t i = 0; i < all.n; i++) {
		struct petition *p = &all.list[i];

		if (!result)
			result = p->twice
					 ? petition_remark(run, p, p->path, p->member.uri, p->twice)
					 : issuing_sign(run, &p->member,
							X509_REQ_get0_pubkey(p->request), p->key);
		X509_REQ_free(p->request);
		free(p->path);
	}
	free(all.list);
	return result;
}
