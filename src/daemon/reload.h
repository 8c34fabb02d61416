/*
 * The daemon from inside, and what of it can change while it runs: files that are read again, after
 * a signal, when a call asks for it, or because they have changed.
 *
 * Thread: main's, but for daemon_ask_reload.
 */
#ifndef DAEMON_RELOAD_H
#define DAEMON_RELOAD_H

#include <pthread.h>

#include "base/crls.h"
#include "base/ticker.h"
#include "daemon.h"
#include "officers.h"
#include "ops.h"
#include "passport/passive.h"
#include "policy/members.h"
#include "timekeeper.h"

#define RELOAD_SENDERS 32

/* A reload or a dry run: who has asked for what, and the result. */
struct reload {
	struct reload_sender {
		char uri[POLICY_URI_LEN], serial[64];
		bool forces;
	} senders[RELOAD_SENDERS];
	size_t n_senders;
	bool confirms; /* it accepts what is doubtful */
	bool is_dry_run;
	bool is_start; /* no version of two persons is in force yet, so the file decides */
	struct service_reloaded parts[SERVICE_RELOADED_MAX];
	size_t n;
};

struct daemon {
	const struct conf *conf;
	struct keys *keys;
	struct pack *pack;
	struct pack *staged;          /* of a second model; NULL for none */
	struct policy *policy;        /* until it is the service's */
	struct policy *former_policy; /* in force before the start; NULL if it is unknown */
	bool reviews_policy;          /* the service opens with that one, since the file differs */
	struct {
		char *text;        /* that is on disk (kept_policy.h); NULL if it is unknown */
		bool has_failed;   /* the last attempt to write it */
		uint64_t accepted; /* stamp of the acceptance that was last looked at */
	} kept;
	struct passive_trust *trust; /* until it is the service's; NULL for none */
	struct db *db;
	struct gallery_store *store;
	struct writer *writer;
	struct sharedlog *log; /* NULL where the store is this daemon's alone */
	struct service *service;
	struct transport transport;
	struct net_server *net;
	struct net_options net_options;
	struct officers officers_page;
	struct net_server *officers; /* NULL where there is no page for them */
	struct net_options officers_options;
	struct metrics *metrics;
	struct ops ops; /* what the console's pages look at */
	struct console *console;
	struct ticker tokens;
	struct timekeeper timekeeper;
	struct crls *crls;
	uint64_t crls_applied; /* the version against which the connections were checked */
	unsigned hanging;      /* parts that hung at the last tick, a bit each */
	uint64_t crl;          /* stamp of the revocation lists that were read last */
	unsigned crl_retry;    /* ticks until a refused file is tried again; 0 for none */
	uint64_t policy_file;  /* stamp of the policy's file, as the daemon began with it */
	uint64_t documents[2]; /* stamps of the CSCA certificates and lists in use */
	uint64_t certificates; /* checksum of the server's certificate and the client CAs in use */
	uint64_t held_ca;      /* stamp of the client CAs that wait for a confirmation; or 0 */
	struct {
		const char *path;
		uint64_t stamp;           /* of the file, when it was last compared */
		const struct conf *given; /* as it was at the start, whichever pack was chosen */
		struct conf *applied;     /* by the last reload; NULL before the first */
		uint64_t map_size;        /* in force; a reload only grows it */
	} source;
	struct reloads {
		pthread_mutex_t lock;
		pthread_cond_t done;
		uint64_t asked,
			made; /* numbers: a wish is met by the first one that begins after it */
		struct reload next;     /* it has the parts of the last one */
		struct reload *dry_run; /* the caller's, until it has its parts; or NULL */
	} reloads;
};

/*
 * A reload that a call asks for, on its thread; ctx is the daemon. The main thread makes it, as
 * after the signal. A dry run waits for the next tick.
 */
int daemon_ask_reload(void *ctx, const struct service_reload *asked,
		      struct service_reloaded out[SERVICE_RELOADED_MAX], size_t *n) BM_MUST_CHECK;
/* Returns whether a call has asked for a reload since the last one. */
bool daemon_reload_is_asked(struct daemon *daemon);

/* Makes the dry run for which a call waits, if there is one. */
void daemon_answer_dry_run(struct daemon *daemon);

/* Reloads the policy alone, and returns the verdict. A refusal is in the log. */
int daemon_reload_policy(struct daemon *daemon, const struct reload *reload) BM_MUST_CHECK;
/* Reloads the policy if --accept-policy has run since the last call. */
void daemon_watch_acceptance(struct daemon *daemon);

/* Frees the parts. */
void daemon_forget_reload(struct reload *reload);

/*
 * Reloads what must take effect without a signal: revocations, a fetched certificate, and the lists
 * of revoked document signers, which come from elsewhere at their own times.
 */
void daemon_watch_files(struct daemon *daemon);

/* reload_policy.c */
/* Whether two persons decide about the policy, and not its file. */
bool daemon_has_two_persons(const struct conf *conf);
/* Logs the doubts of the policy in force, with which the daemon serves all the same. */
void daemon_log_doubts(struct daemon *daemon);
/*
 * Returns BM_ECONF if a change needs a confirmation that this reload lacks. `former` is needed only
 * if the reload has no sender.
 */
struct policy_review;
int daemon_check_change(const struct conf *conf, const struct reload *reload,
			const struct policy *former, const struct policy *next,
			const struct policy_review *review,
			char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/* Keeps the policy in use for the next start, unless it is on disk already. */
void daemon_save_policy(struct daemon *daemon);

/* start_policy.c, in the order of a start */
/* The store says which of two packs is in use. Until then, either may support the policy. */
int daemon_open_policy(const char *file, const struct pack *pack, const struct pack *staged,
		       struct policy **out, char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/* Loads the file and the former policy. One of the two is enough. */
int daemon_read_policies(struct daemon *daemon, char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
/* Once the store is open: sets daemon->policy to the one with which the service opens. */
void daemon_choose_policy(struct daemon *daemon);
/* If daemon->reviews_policy is set: reloads the file, once the service has opened with `begun`. */
int daemon_review_start(struct daemon *daemon, const struct policy *begun,
			char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;

/* reload_certificates.c */
/* Puts the files' good lists in force, whatever is wrong with other files or with the key. */
void daemon_read_lists(struct daemon *daemon);
/* The same if a file of lists has changed since. */
void daemon_read_changed_lists(struct daemon *daemon);
/* Call it at every tick. It also closes the connections that a stored list has revoked. */
bool daemon_certificates_are_due(struct daemon *daemon);

/* reload_documents.c */
/* Sets daemon->trust at the start. */
int daemon_open_trust(struct daemon *daemon, char message[DAEMON_MESSAGE_LEN]) BM_MUST_CHECK;
bool daemon_documents_have_changed(const struct daemon *daemon);

/* reload_options.c */
/* Notes which options of a changed file wait for a restart, also without a reload. */
void daemon_watch_configuration(struct daemon *daemon);

#endif
