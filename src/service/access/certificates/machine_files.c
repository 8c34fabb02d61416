/* Reads the files that have certificates: the client CAs, the CA's renewals, and the server's. */
#include <stdlib.h>

#include "base/certs.h"
#include "base/log.h"
#include "base/stamp.h"
#include "machines.h"

/* Endpoints need only the CAs that have a successor or are one. Others may be a partner's. */
static char *machines_format_own_cas(const STACK_OF(X509) * cas, bool *changes_ca)
{
	STACK_OF(X509) *own = sk_X509_new_null();
	bool done = own != NULL;
	char *text;

	for (int i = 0; done && i < sk_X509_num(cas); i++) {
		X509 *ca = sk_X509_value(cas, i);
		const bool is_former = lineage_has_successor(ca, cas);

		*changes_ca |= is_former;
		if (is_former || lineage_is_successor(ca))
			done = sk_X509_push(own, ca) > 0;
	}
	text = done ? certs_format(own) : NULL;
	sk_X509_free(own);
	return text;
}

static int machines_take_cas(struct service *service, STACK_OF(X509) * certs)
{
	struct certificates *all = service->certificates;
	STACK_OF(X509) *cas = X509_chain_up_ref(certs);
	bool changes_ca = false;
	char *text = cas ? machines_format_own_cas(cas, &changes_ca) : NULL;

	if (!text) {
		certs_free(cas);
		return BM_ENOMEM;
	}
	certs_free(all->cas);
	free(all->authorities);
	all->cas = cas;
	all->authorities = text;
	all->renewed_stamp = 0;
	atomic_store(&all->changes_ca, changes_ca);
	atomic_store(&all->hour, 0);
	return 0;
}

static int machines_take_renewed(struct service *service, STACK_OF(X509) * certs)
{
	static const Biomatch__Node__V1__MachineCertificate unused =
		BIOMATCH__NODE__V1__MACHINE_CERTIFICATE__INIT;
	struct certificates *all = service->certificates;
	unsigned foreign = 0;
	int error = 0;

	for (int i = 0; !error && i < sk_X509_num(certs); i++) {
		if (certs_find_signer(all->cas, sk_X509_value(certs, i)))
			error = machines_note_told(all, sk_X509_value(certs, i), &unused);
		else
			foreign++;
	}
	if (foreign)
		log_warning("renewals_ignored", "count=%u hint=%s", foreign,
			    "add the CA that has signed ca.renewed to server.client_ca");
	return error;
}

/* Any other change of the file waits for a reload, because a new key may still have to follow. */
static int machines_check_fetched(struct service *service, const X509 *own)
{
	Biomatch__Node__V1__MachineCertificate newest;
	char id[LINEAGE_HEX], before[LINEAGE_HEX], *text = certs_format_one(own);
	struct certificates *all = service->certificates;
	struct arena arena = {0};
	const int error = text && lineage_id(own, id) && lineage_id(all->own, before)
				  ? machines_find(service, id, &arena, &newest)
				  : BM_ENOMEM;

	if (!error && !strcmp(id, before) && !strcmp(newest.certificate, text))
		atomic_store(&all->was_fetched, true);
	arena_deinit(&arena);
	free(text);
	return error;
}

static int machines_take_own(struct service *service, STACK_OF(X509) * certs)
{
	struct certificates *all = service->certificates;
	const X509 *own = sk_X509_value(certs, 0);
	int error;

	if (!own || (all->own && !X509_cmp(own, all->own)))
		return 0;
	error = all->own ? machines_check_fetched(service, own) : 0;
	if (error || (error = machines_note_use(all, own, "", 1)))
		return error;
	error = all->own ? machines_note_use(all, all->own, "", -1) : 0;
	X509_free(all->own);
	all->own = sk_X509_shift(certs);
	return error;
}

/* After a failure, the stamp stays, so the next tick tries again. */
static void machines_read_file(struct service *service, const char *path, uint64_t *stamp,
			       int (*take)(struct service *, STACK_OF(X509) *))
{
	const uint64_t now = stamp_of_path(path);
	STACK_OF(X509) *certs = now && now != *stamp ? certs_read(path) : NULL;

	if (certs && !take(service, certs))
		*stamp = now;
	certs_free(certs);
}

void machines_read_files(struct service *service)
{
	/* These are the server's files, also without a cluster. */
	const struct service_cluster *files = &service->options.cluster;
	struct certificates *all = service->certificates;
	char path[PATH_MAX];

	if (!files->ca)
		return;
	pthread_mutex_lock(&all->reading);
	machines_read_file(service, files->ca, &all->ca_stamp, machines_take_cas);
	machines_read_file(service, lineage_renewed_path(files->ca, path), &all->renewed_stamp,
			   machines_take_renewed);
	machines_read_file(service, files->certificate, &all->own_stamp, machines_take_own);
	pthread_mutex_unlock(&all->reading);
}

bool machines_is_signed(struct certificates *all, X509 *cert)
{
	bool is_signed;

	pthread_mutex_lock(&all->reading);
	is_signed = certs_find_signer(all->cas, cert) != NULL;
	pthread_mutex_unlock(&all->reading);
	return is_signed;
}

bool machines_is_renewal(struct certificates *all, X509 *later, X509 *cert)
{
	bool is_renewal;

	pthread_mutex_lock(&all->reading);
	is_renewal = lineage_continues(later, cert, all->cas);
	pthread_mutex_unlock(&all->reading);
	return is_renewal;
}
