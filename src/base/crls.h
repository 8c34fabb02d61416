/*
 * The revocation lists that a server has seen, from files, from the store or from a peer. A list
 * is verified once, and stays in force until a later list of its CA replaces it (crl.h). It also
 * stays while a file has it. So a lost or outdated file lets nobody in again.
 *
 * Thread: any; files are read by one at a time.
 * Errors: BM_EINVAL for bytes that are no list, BM_ETLS for the list of an unknown CA; BM_ENOMEM.
 * Owns: copies of the lists and references to the CAs, until the last crls_unref.
 */
#ifndef BASE_CRLS_H
#define BASE_CRLS_H

#include "crl.h"

struct crls;

/* Returns NULL if memory is out. */
struct crls *crls_new(void);
/* Returns a set with the same CAs and lists, which changes by itself; NULL if memory is out. */
struct crls *crls_clone(struct crls *crls);
struct crls *crls_ref(struct crls *crls);
void crls_unref(struct crls *crls);

/* Accepts the lists of this CA from now on. That does not make its certificates trusted. */
int crls_add_ca(struct crls *crls, X509 *ca) BM_MUST_CHECK;
/* Adds a list in DER that the store or a peer has. */
int crls_add(struct crls *crls, struct bytes der) BM_MUST_CHECK;
/* Returns a number that grows with each new list. */
uint64_t crls_version(struct crls *crls);

enum crls_state {
	CRLS_UNSEEN,
	CRLS_NEWEST,
	CRLS_REPLACED,
	CRLS_UNUSABLE, /* it becomes unseen again when a CA is added */
};
enum crls_state crls_state(struct crls *crls, const struct crl_id *id);
void crls_set_unusable(struct crls *crls, const struct crl_id *id);

/*
 * Replaces an id, at first all zeros, by that of the next list that other servers need. Returns
 * false after the last. A CA that has never revoked anything has no such list.
 */
bool crls_next_shared(struct crls *crls, struct crl_id *id);
/* Returns a list in DER, which the caller frees. Returns BM_EINVAL if it is gone. */
int crls_copy(struct crls *crls, const struct crl_id *id, uint8_t **out, size_t *len) BM_MUST_CHECK;

/* Returns whether a list names any certificate of a verified chain, or the first one's key. */
bool crls_revoke(struct crls *crls, const STACK_OF(X509) * chain);
/* Returns whether a list of any CA had revoked a serial number, in hexadecimal, by that time. */
bool crls_revoked_by(struct crls *crls, const char *serial, int64_t at_ms);

struct crls_of_ca {
	bool has_list, has_file;
	int64_t ends_ms;     /* the first next update among the lists in files; 0 for none */
	int64_t lifetime_ms; /* of that list */
};
struct crls_of_ca crls_describe(struct crls *crls, const X509 *ca);

/* For crls_files.c, which reads one file at a time. `file` is a bit that stands for it. */
struct crls_filed {
	const X509 *ca;
	bool is_outdated; /* the list is new in the file, and a later one is known */
};
int crls_add_filed(struct crls *crls, unsigned file, struct bytes der,
		   struct crls_filed *out) BM_MUST_CHECK;
/* If the file was read whole, it no longer keeps its former lists. Returns whether it has any. */
bool crls_end_file(struct crls *crls, unsigned file, bool is_whole);

/* crls_files.c */
/* Each may be NULL. */
struct crls_files {
	const char *client_ca; /* the CAs in PEM, perhaps with lists */
	const char *crl;
	const char *own_crl; /* need not exist, and may have lists of other CAs */
};
/* Names the list that `biomatch cert revoke` writes: "pki/ca.crl" for "pki/ca.pem". */
int crls_name_own(const char *client_ca, char *out, size_t room) BM_MUST_CHECK;
/* Adds every good list, even if it returns BM_ETLS with a message for a bad file. */
int crls_read(struct crls *crls, const struct crls_files *files, char message[256]) BM_MUST_CHECK;
/* Returns a stamp that changes with the files of lists; 0 if there are none. */
uint64_t crls_stamp(const struct crls_files *files);

/* crls_verify.c */
/* Lets a store of CAs refuse what the lists revoke. The store keeps a reference. */
int crls_attach(struct crls *crls, X509_STORE *store) BM_MUST_CHECK;
/* Attaches another set in place of the first one. No other thread may use the store yet. */
int crls_replace(struct crls *crls, X509_STORE *store) BM_MUST_CHECK;
struct crls *crls_attached(const X509_STORE *store);
/* The check that crls_attach installs, for a caller that installs a stricter one. */
int crls_check(X509_STORE_CTX *at);

#endif
