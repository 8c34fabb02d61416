#include "crls.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "lineage.h"

/* The number of dropped lists that are remembered. A forgotten one is only verified again. */
#define CRLS_DROPPED 256

struct crls_entry {
	struct crls_entry *next;
	struct crl crl;
	unsigned files; /* that have it */
	bool is_read;   /* in the file that is being read */
	bool is_replaced;
	bool is_needed; /* by other servers: it has entries, or replaces a list that they may have
			 */
};

struct crls {
	atomic_uint refs;
	_Atomic uint64_t version;
	/* A change holds this lock throughout, and `lock` only briefly, so no lookup waits for
	 * parsing. */
	pthread_mutex_t change_lock;
	STACK_OF(X509) * cas;
	pthread_mutex_t lock;
	struct crls_entry *first;
	struct crls_dropped {
		struct crl_id id;
		enum crls_state state;
	} dropped[CRLS_DROPPED];
	size_t n_dropped;
};

struct crls *crls_new(void)
{
	struct crls *crls = calloc(1, sizeof(*crls));

	if (!crls)
		return NULL;
	crls->cas = sk_X509_new_null();
	if (!crls->cas) {
		free(crls);
		return NULL;
	}
	pthread_mutex_init(&crls->change_lock, NULL);
	pthread_mutex_init(&crls->lock, NULL);
	return crls_ref(crls);
}

struct crls *crls_ref(struct crls *crls)
{
	atomic_fetch_add(&crls->refs, 1);
	return crls;
}

static void crls_free_entries(struct crls_entry *entry)
{
	for (struct crls_entry *next; entry; entry = next) {
		next = entry->next;
		crl_deinit(&entry->crl);
		free(entry);
	}
}

void crls_unref(struct crls *crls)
{
	if (!crls || atomic_fetch_sub(&crls->refs, 1) != 1)
		return;
	crls_free_entries(crls->first);
	sk_X509_pop_free(crls->cas, X509_free);
	pthread_mutex_destroy(&crls->lock);
	pthread_mutex_destroy(&crls->change_lock);
	free(crls);
}

struct crls *crls_clone(struct crls *crls)
{
	struct crls *clone = crls_new();
	int error = clone ? 0 : BM_ENOMEM;

	pthread_mutex_lock(&crls->change_lock);
	if (!error && X509_add_certs(clone->cas, crls->cas, X509_ADD_FLAG_UP_REF) != 1)
		error = BM_ENOMEM;
	for (const struct crls_entry *from = crls->first; !error && from; from = from->next) {
		struct crls_entry *entry = malloc(sizeof(*entry));

		if (entry) {
			*entry = *from;
			entry->next = clone->first;
			clone->first = entry;
		}
		error = entry ? crl_init_copy(&entry->crl, &from->crl) : BM_ENOMEM;
	}
	pthread_mutex_unlock(&crls->change_lock);
	if (!error)
		return clone;
	crls_unref(clone);
	return NULL;
}

uint64_t crls_version(struct crls *crls)
{
	return atomic_load(&crls->version);
}

int crls_add_ca(struct crls *crls, X509 *ca)
{
	bool is_known = false;
	int error = 0;

	pthread_mutex_lock(&crls->change_lock);
	for (int i = 0; i < sk_X509_num(crls->cas); i++)
		is_known |= crl_same_ca(ca, sk_X509_value(crls->cas, i));
	if (!is_known) {
		error = X509_add_cert(crls->cas, ca, X509_ADD_FLAG_UP_REF) == 1 ? 0 : BM_ENOMEM;
		pthread_mutex_lock(&crls->lock);
		crls->n_dropped = 0;
		pthread_mutex_unlock(&crls->lock);
	}
	pthread_mutex_unlock(&crls->change_lock);
	return error;
}

/* The caller holds either lock. */
static struct crls_entry *crls_find(const struct crls *crls, const struct crl_id *id)
{
	struct crls_entry *entry = crls->first;

	while (entry && memcmp(&entry->crl.id, id, sizeof(*id)) != 0)
		entry = entry->next;
	return entry;
}

enum crls_state crls_state(struct crls *crls, const struct crl_id *id)
{
	enum crls_state state = CRLS_UNSEEN;
	const struct crls_entry *entry;

	pthread_mutex_lock(&crls->lock);
	entry = crls_find(crls, id);
	if (entry)
		state = entry->is_replaced ? CRLS_REPLACED : CRLS_NEWEST;
	for (size_t i = 0; !entry && i < crls->n_dropped && i < CRLS_DROPPED; i++) {
		if (!memcmp(&crls->dropped[i].id, id, sizeof(*id)))
			state = crls->dropped[i].state;
	}
	pthread_mutex_unlock(&crls->lock);
	return state;
}

static void crls_note_dropped(struct crls *crls, const struct crl_id *id, enum crls_state state)
{
	crls->dropped[crls->n_dropped++ % CRLS_DROPPED] = (struct crls_dropped){*id, state};
}

void crls_set_unusable(struct crls *crls, const struct crl_id *id)
{
	pthread_mutex_lock(&crls->lock);
	crls_note_dropped(crls, id, CRLS_UNUSABLE);
	pthread_mutex_unlock(&crls->lock);
}

static void crls_rank(struct crls_entry *later, struct crls_entry *former)
{
	if (!crl_replaces(&later->crl, &former->crl))
		return;
	former->is_replaced = true;
	later->is_needed |= former->is_needed;
}

/* Drops the lists that are replaced and in no file. The caller holds `lock`, which this releases.
 */
static void crls_sweep_and_unlock(struct crls *crls)
{
	struct crls_entry **at = &crls->first, *gone = NULL;

	while (*at) {
		struct crls_entry *entry = *at;

		if (!entry->is_replaced || entry->files) {
			at = &entry->next;
			continue;
		}
		crls_note_dropped(crls, &entry->crl.id, CRLS_REPLACED);
		*at = entry->next;
		entry->next = gone;
		gone = entry;
	}
	pthread_mutex_unlock(&crls->lock);
	crls_free_entries(gone);
}

/* `file` is 0 for a list that other servers have. */
static int crls_insert(struct crls *crls, struct bytes der, unsigned file)
{
	struct crls_entry *entry = calloc(1, sizeof(*entry));
	const int error = entry ? crl_init(&entry->crl, der, crls->cas) : BM_ENOMEM;

	if (error) {
		crls_free_entries(entry);
		return error;
	}
	entry->files = file;
	entry->is_needed =
		!file || sk_X509_REVOKED_num(X509_CRL_get_REVOKED(entry->crl.parsed)) > 0;
	pthread_mutex_lock(&crls->lock);
	for (struct crls_entry *other = crls->first; other; other = other->next) {
		crls_rank(entry, other);
		crls_rank(other, entry);
	}
	entry->next = crls->first;
	crls->first = entry;
	atomic_fetch_add(&crls->version, 1);
	crls_sweep_and_unlock(crls);
	return 0;
}

int crls_add(struct crls *crls, struct bytes der)
{
	struct crl_id id;
	int error = crl_identify(der, &id);

	if (error)
		return error;
	pthread_mutex_lock(&crls->change_lock);
	if (!crls_find(crls, &id) && crls_state(crls, &id) != CRLS_REPLACED)
		error = crls_insert(crls, der, 0);
	pthread_mutex_unlock(&crls->change_lock);
	return error;
}

static void crls_mark_read(struct crls *crls, const struct crl_id *id, unsigned file, bool is_new,
			   struct crls_filed *out)
{
	struct crls_entry *entry;

	pthread_mutex_lock(&crls->lock);
	entry = crls_find(crls, id);
	if (entry) {
		entry->files |= file;
		entry->is_read = true;
		*out = (struct crls_filed){entry->crl.ca, is_new && entry->is_replaced};
	}
	pthread_mutex_unlock(&crls->lock);
}

int crls_add_filed(struct crls *crls, unsigned file, struct bytes der, struct crls_filed *out)
{
	struct crl_id id;
	bool is_new;
	int error = crl_identify(der, &id);

	*out = (struct crls_filed){0};
	if (error)
		return error;
	pthread_mutex_lock(&crls->change_lock);
	is_new = !crls_find(crls, &id);
	if (is_new)
		error = crls_insert(crls, der, file);
	crls_mark_read(crls, &id, file, is_new, out);
	pthread_mutex_unlock(&crls->change_lock);
	return error;
}

bool crls_end_file(struct crls *crls, unsigned file, bool is_whole)
{
	unsigned files = 0;

	pthread_mutex_lock(&crls->change_lock);
	pthread_mutex_lock(&crls->lock);
	for (struct crls_entry *entry = crls->first; entry; entry = entry->next) {
		if (!entry->is_read && (is_whole || entry->is_replaced))
			entry->files &= ~file;
		entry->is_read = false;
		files |= entry->files;
	}
	crls_sweep_and_unlock(crls);
	pthread_mutex_unlock(&crls->change_lock);
	return files & file;
}

bool crls_next_shared(struct crls *crls, struct crl_id *id)
{
	const struct crl_id after = *id;
	bool found = false;

	pthread_mutex_lock(&crls->lock);
	for (const struct crls_entry *entry = crls->first; entry; entry = entry->next) {
		const struct crl_id *own = &entry->crl.id;

		if (!entry->is_needed || entry->is_replaced || entry->crl.len > CRL_SHARED_MAX ||
		    memcmp(own, &after, sizeof(*id)) <= 0 ||
		    (found && memcmp(own, id, sizeof(*id)) > 0))
			continue;
		*id = *own;
		found = true;
	}
	pthread_mutex_unlock(&crls->lock);
	return found;
}

int crls_copy(struct crls *crls, const struct crl_id *id, uint8_t **out, size_t *len)
{
	const struct crls_entry *entry;
	int error = BM_EINVAL;

	pthread_mutex_lock(&crls->lock);
	entry = crls_find(crls, id);
	if (entry && entry->crl.len <= CRL_SHARED_MAX) {
		*len = entry->crl.len;
		*out = malloc(*len);
		if (*out)
			memcpy(*out, entry->crl.der, *len);
		error = *out ? 0 : BM_ENOMEM;
	}
	pthread_mutex_unlock(&crls->lock);
	return error;
}

/*
 * A list past its next update, or from ahead of this clock, is still honoured. Refusing everybody
 * instead would close every gate when the CA fails to publish; an alert reports the list's age.
 */
static bool crls_name(const struct crls *crls, const X509 *issuer, X509 *certificate)
{
	X509_REVOKED *found;

	for (const struct crls_entry *entry = crls->first; entry; entry = entry->next) {
		if (crl_same_ca(entry->crl.ca, issuer) &&
		    X509_CRL_get0_by_cert(entry->crl.parsed, &found, certificate) == 1)
			return true;
	}
	return false;
}

/*
 * A CA and its successor have the same name, and certify the same keys, so the list of either one
 * counts. If memory is out, the key counts as revoked.
 */
static bool crls_name_key(const struct crls *crls, const X509 *certificate)
{
	char hex[LINEAGE_HEX];
	ASN1_INTEGER *serial =
		lineage_key_serial(certificate, hex) ? lineage_parse_serial(hex) : NULL;
	bool is_named = !serial;
	X509_REVOKED *found;

	for (const struct crls_entry *at = crls->first; !is_named && at; at = at->next)
		is_named = !X509_NAME_cmp(X509_get_subject_name(at->crl.ca),
					  X509_get_issuer_name(certificate)) &&
			   X509_CRL_get0_by_serial(at->crl.parsed, &found, serial) == 1;
	ASN1_INTEGER_free(serial);
	return is_named;
}

bool crls_revoke(struct crls *crls, const STACK_OF(X509) * chain)
{
	const int n = sk_X509_num(chain);
	bool is_revoked;

	pthread_mutex_lock(&crls->lock);
	is_revoked = n > 0 && crls->first && crls_name_key(crls, sk_X509_value(chain, 0));
	for (int i = 0; !is_revoked && i < n; i++)
		is_revoked = crls_name(crls, sk_X509_value(chain, i + 1 < n ? i + 1 : i),
				       sk_X509_value(chain, i));
	pthread_mutex_unlock(&crls->lock);
	return is_revoked;
}

bool crls_revoked_by(struct crls *crls, const char *serial, int64_t at_ms)
{
	ASN1_INTEGER *wanted = lineage_parse_serial(serial);
	bool is_revoked = false;
	X509_REVOKED *found;

	pthread_mutex_lock(&crls->lock);
	for (const struct crls_entry *entry = crls->first; wanted && entry; entry = entry->next) {
		if (X509_CRL_get0_by_serial(entry->crl.parsed, &found, wanted) == 1)
			is_revoked |= ASN1_TIME_cmp_time_t(X509_REVOKED_get0_revocationDate(found),
							   (time_t)(at_ms / 1000)) <= 0;
	}
	pthread_mutex_unlock(&crls->lock);
	ASN1_INTEGER_free(wanted);
	return is_revoked;
}

struct crls_of_ca crls_describe(struct crls *crls, const X509 *ca)
{
	struct crls_of_ca out = {0};

	pthread_mutex_lock(&crls->lock);
	for (const struct crls_entry *entry = crls->first; entry; entry = entry->next) {
		const int64_t ends_ms = entry->files ? entry->crl.ends_ms : 0;

		if (!crl_same_ca(entry->crl.ca, ca))
			continue;
		out.has_list = true;
		out.has_file |= entry->files != 0;
		if (ends_ms && (!out.ends_ms || ends_ms < out.ends_ms)) {
			out.ends_ms = ends_ms;
			out.lifetime_ms = ends_ms - entry->crl.made_ms;
		}
	}
	pthread_mutex_unlock(&crls->lock);
	return out;
}
