/*
 * What is known about each machine: its newest certificate, the newest that it has used, and when
 * it was last connected. A daemon notes facts in memory. If they are news, the leader merges them
 * into the item "certificate/ID", where ID is that of lineage_id. Facts merge in any order and any
 * number of times. Any thread.
 */
#ifndef SERVICE_CERTIFICATES_MACHINES_H
#define SERVICE_CERTIFICATES_MACHINES_H

#include "base/lineage.h"
#include "service/certificates.h"
#include "service/core/items.h"

#define MACHINES_PREFIX  "certificate/"
#define MACHINES_MEMORY  ((size_t)256 << 20)
#define MACHINES_BUCKETS 256
/* This many are stored in one step, or offered in one call. */
#define MACHINES_AT_ONCE 64

/* One certificate that this daemon has met. It owns its texts. */
struct machine_note {
	struct machine_note *next;
	char id[LINEAGE_HEX];
	Biomatch__Node__V1__MachineCertificate facts;
	unsigned connections;
	bool is_wanted;  /* it is stored however young it is */
	bool is_pending; /* the store may lack its facts */
};

struct certificates {
	/* It guards the notes. Nobody reads the store under it, because connections wait for it. */
	pthread_mutex_t lock;
	struct machine_note *buckets[MACHINES_BUCKETS];
	atomic_bool has_pending, has_news, has_ended, was_fetched;
	atomic_bool changes_ca; /* a CA and its successor are both trusted */
	_Atomic int64_t hour;   /* in which all was last reviewed; 0 asks for a review */

	pthread_mutex_t reading; /* guards the rest */
	uint64_t ca_stamp, renewed_stamp, own_stamp;
	STACK_OF(X509) * cas;
	char *authorities; /* for FetchCertificate; NULL before the file is read */
	X509 *own;         /* server.certificate, which counts as connected; or NULL */
};

/* A copy of a note, in an arena. */
struct machine {
	struct machine *next;
	char id[LINEAGE_HEX];
	Biomatch__Node__V1__MachineCertificate facts;
	bool is_wanted;
};

/* machine_notes.c */
/*
 * Notes that a certificate is in use. `uri` is the endpoint of its connection, or "". `connections`
 * is the change of their number.
 */
int machines_note_use(struct certificates *all, const X509 *cert, const char *uri,
		      int connections) BM_MUST_CHECK;
/* Notes a certificate for the store, with the use that `told` reports. */
int machines_note_told(struct certificates *all, const X509 *cert,
		       const Biomatch__Node__V1__MachineCertificate *told) BM_MUST_CHECK;
/* Copies the notes of one machine, or with NULL those of all. */
int machines_copy(struct certificates *all, const char *id, struct arena *arena,
		  struct machine **out) BM_MUST_CHECK;
/* Copies the pending notes. */
int machines_copy_pending(struct certificates *all, struct arena *arena,
			  struct machine **out) BM_MUST_CHECK;
/* Copies the note of a caller's certificate. *out is NULL if there is none. */
int machines_copy_caller(struct certificates *all, const char *uri, const char *serial,
			 struct arena *arena, struct machine **out) BM_MUST_CHECK;
/* The note is no longer pending, unless it has changed since this copy. */
void machines_settle(struct certificates *all, const struct machine *copy);
/* Drops the notes that are of no more use, and makes the others pending. */
void machines_age(struct certificates *all);
void machines_forget(struct certificates *all);
/* Afterwards, `into` may borrow the texts of `from`. */
void machines_merge(Biomatch__Node__V1__MachineCertificate *into,
		    const Biomatch__Node__V1__MachineCertificate *from);

/* machine_items.c */
/* Merges a machine's item and notes. The certificate is "" if it has neither. */
int machines_find(struct service *service, const char *id, struct arena *arena,
		  Biomatch__Node__V1__MachineCertificate *out) BM_MUST_CHECK;
bool machines_is_revoked(const struct service *service,
			 const Biomatch__Node__V1__MachineCertificate *machine);
/* Lists up to MACHINES_AT_ONCE notes that the store lacks, and settles those that it has. */
int machines_list_news(struct service *service, struct arena *arena,
		       struct machine **out) BM_MUST_CHECK;
/* Finds out whether the jobs have work. */
int machines_review(struct service *service) BM_MUST_CHECK;
extern const struct job machines_job;

/* machine_files.c */
/* Reads server.client_ca, ca.renewed and server.certificate, if they have changed. */
void machines_read_files(struct service *service);
/* Returns whether a client CA has signed the certificate. */
bool machines_is_signed(struct certificates *all, X509 *cert);
/* Returns whether `later` is from the client CA that has signed `cert`, or from its successor. */
bool machines_is_renewal(struct certificates *all, X509 *later, X509 *cert);

#endif
