/* The certificates that this daemon has met, in memory. */
#include <openssl/err.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/certname.h"
#include "base/certs.h"
#include "base/utc.h"
#include "machines.h"

static void machines_merge_use(Biomatch__Node__V1__MachineCertificate *into,
			       const Biomatch__Node__V1__MachineCertificate *from)
{
	into->seen_s = MAX(into->seen_s, from->seen_s);
	if (from->used_from_s > into->used_from_s) {
		into->used_from_s = from->used_from_s;
		into->used_until_s = from->used_until_s;
	}
}

/* Facts from the future come of a wrong clock, and would hide all true ones until that date. */
void machines_merge(Biomatch__Node__V1__MachineCertificate *into,
		    const Biomatch__Node__V1__MachineCertificate *from)
{
	const int64_t limit_s = clock_latest_ms() / 1000 + CLOCK_DAY_S;
	const Biomatch__Node__V1__MachineCertificate before = *into;

	if (from->from_s > limit_s || from->used_from_s > limit_s)
		return;
	if (from->from_s > into->from_s)
		*into = *from;
	into->name = *from->name && (!*before.name || from->seen_s >= before.seen_s) ? from->name
										     : before.name;
	machines_merge_use(into, &before);
	machines_merge_use(into, from);
}

static void machines_free_note(struct machine_note *note)
{
	free(note->facts.certificate);
	free(note->facts.name);
	free(note->facts.serial);
	free(note->facts.key_serial);
	free(note);
}

static struct machine_note *machines_new_note(const X509 *cert, const char *id, const char *serial)
{
	char name[CERTNAME_MAX], key[LINEAGE_HEX];
	struct machine_note *note;

	if (certname_endpoint(cert, NULL, name) || !lineage_key_serial(cert, key) ||
	    !(note = calloc(1, sizeof(*note))))
		return NULL;
	memcpy(note->id, id, LINEAGE_HEX);
	biomatch__node__v1__machine_certificate__init(&note->facts);
	note->facts.certificate = certs_format_one(cert);
	note->facts.name = strdup(name);
	note->facts.serial = strdup(serial);
	note->facts.key_serial = strdup(key);
	note->facts.from_s = utc_from_asn1(X509_get0_notBefore(cert));
	note->facts.until_s = utc_from_asn1(X509_get0_notAfter(cert));
	if (note->facts.certificate && note->facts.name && note->facts.serial &&
	    note->facts.key_serial)
		return note;
	machines_free_note(note);
	return NULL;
}

static size_t machines_bucket(const char *id)
{
	return bytes_checksum(id, strlen(id)) % MACHINES_BUCKETS;
}

/* Under the lock. Returns the link that points to the note, or that would. */
static struct machine_note **machines_link(struct certificates *all, const char *id,
					   const char *serial)
{
	struct machine_note **at = &all->buckets[machines_bucket(id)];

	while (*at && (strcmp((*at)->id, id) != 0 || strcmp((*at)->facts.serial, serial) != 0))
		at = &(*at)->next;
	return at;
}

/* A clock that is wrongly ahead must not hide a later silence. */
static void machines_mark_used(struct machine_note *note)
{
	note->facts.seen_s = clock_earliest_ms() / 1000;
	note->facts.used_from_s = note->facts.from_s;
	note->facts.used_until_s = note->facts.until_s;
}

static void machines_change(struct machine_note *note, int connections,
			    const Biomatch__Node__V1__MachineCertificate *told)
{
	if (told)
		machines_merge_use(&note->facts, told);
	else
		machines_mark_used(note);
	note->connections = (unsigned)MAX((int)note->connections + connections, 0);
	note->is_wanted |= told != NULL;
	note->is_pending = true;
}

/* Only a connection shows the endpoint to which server.endpoint_names maps a certificate. */
static int machines_name_note(struct machine_note *note, const char *uri)
{
	char *name;

	if (*note->facts.name || !certname_is_endpoint(uri))
		return 0;
	name = strdup(uri);
	if (!name)
		return BM_ENOMEM;
	free(note->facts.name);
	note->facts.name = name;
	return 0;
}

static int machines_note(struct certificates *all, const X509 *cert, const char *uri,
			 int connections, const Biomatch__Node__V1__MachineCertificate *told)
{
	BIGNUM *number = ASN1_INTEGER_to_BN(X509_get0_serialNumber(cert), NULL);
	char id[LINEAGE_HEX], *serial = number ? BN_bn2hex(number) : NULL;
	int error = BM_ENOMEM;

	if (serial && lineage_id(cert, id)) {
		struct machine_note **at;

		pthread_mutex_lock(&all->lock);
		at = machines_link(all, id, serial);
		if (*at || (*at = machines_new_note(cert, id, serial))) {
			machines_change(*at, connections, told);
			atomic_store(&all->has_pending, true);
			error = machines_name_note(*at, uri);
		}
		pthread_mutex_unlock(&all->lock);
	}
	OPENSSL_free(serial);
	BN_free(number);
	ERR_clear_error();
	return error;
}

int machines_note_use(struct certificates *all, const X509 *cert, const char *uri, int connections)
{
	return machines_note(all, cert, uri, connections, NULL);
}

int machines_note_told(struct certificates *all, const X509 *cert,
		       const Biomatch__Node__V1__MachineCertificate *told)
{
	return machines_note(all, cert, told->name, 0, told);
}

static bool machines_copy_text(struct arena *arena, char **text)
{
	*text = arena_strndup(arena, *text, strlen(*text));
	return *text != NULL;
}

static int machines_copy_note(struct machine_note *note, struct arena *arena, struct machine **list)
{
	struct machine *copy = arena_alloc(arena, sizeof(*copy));

	if (!copy)
		return BM_ENOMEM;
	if (note->connections)
		machines_mark_used(note);
	*copy = (struct machine){.next = *list, .facts = note->facts, .is_wanted = note->is_wanted};
	memcpy(copy->id, note->id, LINEAGE_HEX);
	if (!machines_copy_text(arena, &copy->facts.certificate) ||
	    !machines_copy_text(arena, &copy->facts.name) ||
	    !machines_copy_text(arena, &copy->facts.serial) ||
	    !machines_copy_text(arena, &copy->facts.key_serial))
		return BM_ENOMEM;
	*list = copy;
	return 0;
}

/* Which notes are copied. NULL and false select all. */
struct machines_choice {
	const char *id, *uri, *serial;
	bool is_pending;
};

static bool machines_chooses(const struct machines_choice *choice, const struct machine_note *note)
{
	return (!choice->is_pending || note->is_pending) &&
	       (!choice->id || !strcmp(choice->id, note->id)) &&
	       (!choice->serial || !strcmp(choice->serial, note->facts.serial)) &&
	       (!choice->uri || !strcmp(choice->uri, note->facts.name));
}

static int machines_copy_chosen(struct certificates *all, struct machines_choice choice,
				struct arena *arena, struct machine **out)
{
	const size_t first = choice.id ? machines_bucket(choice.id) : 0;
	const size_t end = choice.id ? first + 1 : MACHINES_BUCKETS;
	int error = 0;

	*out = NULL;
	for (size_t i = first; !error && i < end; i++) {
		pthread_mutex_lock(&all->lock);
		for (struct machine_note *at = all->buckets[i]; !error && at; at = at->next) {
			if (machines_chooses(&choice, at))
				error = machines_copy_note(at, arena, out);
		}
		pthread_mutex_unlock(&all->lock);
	}
	return error;
}

int machines_copy(struct certificates *all, const char *id, struct arena *arena,
		  struct machine **out)
{
	return machines_copy_chosen(all, (struct machines_choice){.id = id}, arena, out);
}

int machines_copy_pending(struct certificates *all, struct arena *arena, struct machine **out)
{
	return machines_copy_chosen(all, (struct machines_choice){.is_pending = true}, arena, out);
}

int machines_copy_caller(struct certificates *all, const char *uri, const char *serial,
			 struct arena *arena, struct machine **out)
{
	return machines_copy_chosen(all, (struct machines_choice){.uri = uri, .serial = serial},
				    arena, out);
}

void machines_settle(struct certificates *all, const struct machine *copy)
{
	struct machine_note *note;

	pthread_mutex_lock(&all->lock);
	note = *machines_link(all, copy->id, copy->facts.serial);
	if (note && note->facts.seen_s == copy->facts.seen_s && note->is_wanted == copy->is_wanted)
		note->is_pending = false;
	pthread_mutex_unlock(&all->lock);
}

void machines_age(struct certificates *all)
{
	const int64_t now_s = clock_earliest_ms() / 1000;

	pthread_mutex_lock(&all->lock);
	for (size_t i = 0; i < MACHINES_BUCKETS; i++) {
		for (struct machine_note **at = &all->buckets[i], *note; (note = *at);) {
			if (note->connections || note->facts.until_s > now_s) {
				note->is_pending = true;
				at = &note->next;
			} else {
				*at = note->next;
				machines_free_note(note);
			}
		}
	}
	atomic_store(&all->has_pending, true);
	pthread_mutex_unlock(&all->lock);
}

void machines_forget(struct certificates *all)
{
	for (size_t i = 0; i < MACHINES_BUCKETS; i++) {
		for (struct machine_note *note; (note = all->buckets[i]);) {
			all->buckets[i] = note->next;
			machines_free_note(note);
		}
	}
}
