#include "reload.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/file.h"
#include "base/stamp.h"
#include "candidate.h"
#include "kept_policy.h"

/* From one look at whether a call that waits for a reload is still wanted to the next. */
#define LOOK_NS 100000000

/* In this order, since the certificates are reviewed for the endpoints of the new policy. */
enum reload_part {
	RELOAD_KEYS,
	RELOAD_OPTIONS,
	RELOAD_POLICY,
	RELOAD_CERTIFICATES,
	RELOAD_DOCUMENTS,
	RELOAD_PARTS
};
_Static_assert(RELOAD_PARTS <= SERVICE_RELOADED_MAX, "the reply has room for every part");

static const struct {
	const char *name;
	candidate_load *load;
	candidate_commit *commit;
} reload_parts[RELOAD_PARTS] = {
	[RELOAD_KEYS] = {"keys", reload_load_keys, reload_commit_keys},
	[RELOAD_OPTIONS] = {"configuration", reload_load_options, reload_commit_options},
	[RELOAD_POLICY] = {"policy", reload_load_policy, reload_commit_policy},
	[RELOAD_CERTIFICATES] = {"certificates", reload_load_certificates,
				 reload_commit_certificates},
	[RELOAD_DOCUMENTS] = {"documents", reload_load_documents, reload_commit_documents},
};

void daemon_forget_reload(struct reload *reload)
{
	for (; reload->n; reload->n--) {
		free(reload->parts[reload->n - 1].review);
		free(reload->parts[reload->n - 1].needs_restart);
	}
}

static int daemon_copy_parts(const struct reload *reload, struct arena *arena,
			     struct service_reloaded out[SERVICE_RELOADED_MAX], size_t *n)
{
	for (*n = 0; *n < reload->n; ++*n) {
		const char *review = reload->parts[*n].review ?: "";
		const char *options = reload->parts[*n].needs_restart ?: "";

		out[*n] = reload->parts[*n];
		out[*n].review = arena_strndup(arena, review, strlen(review));
		out[*n].needs_restart = arena_strndup(arena, options, strlen(options));
		if (!out[*n].review || !out[*n].needs_restart)
			return BM_ENOMEM;
	}
	return 0;
}

/* The name is copied, because the reload also takes place if its call has ended by then. */
static bool daemon_note_sender(struct reload *reload, const struct service_reload *asked)
{
	struct reload_sender *sender = &reload->senders[reload->n_senders];

	if (reload->n_senders == RELOAD_SENDERS)
		return false;
	snprintf(sender->uri, sizeof(sender->uri), "%s", asked->sender);
	snprintf(sender->serial, sizeof(sender->serial), "%s", asked->serial);
	sender->forces = asked->forces;
	reload->n_senders++;
	reload->confirms |= asked->confirms;
	return true;
}

/* Under the lock. Waits for a moment, and returns false if the call is no longer wanted. */
static bool daemon_await_reload(struct reloads *reloads, const struct service_reload *asked)
{
	struct timespec soon;

	if (asked->stop(asked->stop_ctx))
		return false;
	clock_gettime(CLOCK_MONOTONIC, &soon);
	soon.tv_nsec += LOOK_NS;
	soon.tv_sec += soon.tv_nsec / 1000000000;
	soon.tv_nsec %= 1000000000;
	pthread_cond_clockwait(&reloads->done, &reloads->lock, CLOCK_MONOTONIC, &soon);
	return true;
}

/* A dry run sends no signal. That could merge with an operator's, whose reload would be lost. */
static int daemon_ask_dry_run(struct reloads *reloads, const struct service_reload *asked,
			      struct service_reloaded out[SERVICE_RELOADED_MAX], size_t *n)
{
	struct reload *own = arena_alloc(asked->arena, sizeof(*own));
	int error;

	if (!own || !daemon_note_sender(own, asked))
		return BM_ENOMEM;
	own->is_dry_run = true;
	pthread_mutex_lock(&reloads->lock);
	do {
		if (!own->n && !reloads->dry_run)
			reloads->dry_run = own;
	} while (!own->n && daemon_await_reload(reloads, asked));
	if (reloads->dry_run == own)
		reloads->dry_run = NULL;
	pthread_mutex_unlock(&reloads->lock);
	error = own->n ? daemon_copy_parts(own, asked->arena, out, n) : BM_ECANCELLED;
	daemon_forget_reload(own);
	return error;
}

int daemon_ask_reload(void *ctx, const struct service_reload *asked,
		      struct service_reloaded out[SERVICE_RELOADED_MAX], size_t *n)
{
	struct reloads *reloads = &((struct daemon *)ctx)->reloads;
	uint64_t wish;
	int error;

	if (asked->is_dry_run)
		return daemon_ask_dry_run(reloads, asked, out, n);
	pthread_mutex_lock(&reloads->lock);
	wish = daemon_note_sender(&reloads->next, asked) ? ++reloads->asked : 0;
	pthread_mutex_unlock(&reloads->lock);
	if (!wish)
		return BM_EBUSY;
	if (kill(getpid(), SIGHUP))
		return BM_EINTERNAL;
	pthread_mutex_lock(&reloads->lock);
	while (reloads->made < wish && daemon_await_reload(reloads, asked))
		;
	error = reloads->made < wish ? BM_ECANCELLED
				     : daemon_copy_parts(&reloads->next, asked->arena, out, n);
	pthread_mutex_unlock(&reloads->lock);
	return error;
}

bool daemon_reload_is_asked(struct daemon *daemon)
{
	bool is_asked;

	pthread_mutex_lock(&daemon->reloads.lock);
	is_asked = daemon->reloads.asked > daemon->reloads.made;
	pthread_mutex_unlock(&daemon->reloads.lock);
	return is_asked;
}

/* Loads and reviews one candidate, and commits it unless this is a dry run. */
static void daemon_reload_parts(struct daemon *daemon, struct reload *reload)
{
	struct candidate candidate = {.reload = reload,
				      .certificates.lists = crls_version(daemon->crls)};
	int verdicts[RELOAD_PARTS];

	/* A tick would do this within a second. The review must not depend on who comes first. */
	daemon_read_changed_lists(daemon);
	for (size_t i = 0; i < RELOAD_PARTS; i++) {
		reload->parts[i] = (struct service_reloaded){.part = reload_parts[i].name};
		verdicts[i] = reload_parts[i].load(daemon, &candidate, &reload->parts[i]);
	}
	for (size_t i = 0; i < RELOAD_PARTS; i++) {
		struct service_reloaded *part = &reload->parts[i];

		if (!reload->is_dry_run)
			verdicts[i] = reload_parts[i].commit(daemon, &candidate, verdicts[i], part);
		part->taken = !verdicts[i];
		if (part->taken || !*part->message)
			snprintf(part->message, sizeof(part->message), "%s",
				 part->taken ? "" : bm_error_text(verdicts[i]));
	}
	reload->n = RELOAD_PARTS;
	candidate_deinit(&candidate);
}

/* Nobody waits for the result, and a refusal is in the log. */
static int daemon_reload_part(struct daemon *daemon, const struct reload *reload,
			      enum reload_part part)
{
	struct candidate candidate = {.reload = reload};
	struct service_reloaded result = {0};
	int verdict = reload_parts[part].load(daemon, &candidate, &result);

	verdict = reload_parts[part].commit(daemon, &candidate, verdict, &result);
	free(result.review);
	candidate_deinit(&candidate);
	return verdict;
}

int daemon_reload_policy(struct daemon *daemon, const struct reload *reload)
{
	return daemon_reload_part(daemon, reload, RELOAD_POLICY);
}

void daemon_watch_acceptance(struct daemon *daemon)
{
	const uint64_t stamp =
		stamp_of_path(PATH_IN(daemon->conf->store.path, KEPT_POLICY_ACCEPTED));

	if (stamp && stamp != daemon->kept.accepted && !daemon_has_two_persons(daemon->conf))
		(void)!daemon_reload_policy(daemon, &(struct reload){0});
	daemon->kept.accepted = stamp;
}

void daemon_watch_files(struct daemon *daemon)
{
	if (daemon_certificates_are_due(daemon)) {
		daemon_read_changed_lists(daemon);
		(void)daemon_reload_part(daemon, NULL, RELOAD_CERTIFICATES);
	}
	if (daemon_documents_have_changed(daemon))
		(void)daemon_reload_part(daemon, NULL, RELOAD_DOCUMENTS);
	daemon_watch_acceptance(daemon);
	daemon_watch_configuration(daemon);
}

void daemon_answer_dry_run(struct daemon *daemon)
{
	struct reloads *reloads = &daemon->reloads;

	pthread_mutex_lock(&reloads->lock);
	if (reloads->dry_run && daemon->source.path) {
		daemon_reload_parts(daemon, reloads->dry_run);
		reloads->dry_run = NULL;
		pthread_cond_broadcast(&reloads->done);
	}
	pthread_mutex_unlock(&reloads->lock);
}

void daemon_reload(struct daemon *daemon)
{
	struct reloads *reloads = &daemon->reloads;

	pthread_mutex_lock(&reloads->lock);
	daemon_forget_reload(&reloads->next);
	daemon_reload_parts(daemon, &reloads->next);
	reloads->made = reloads->asked;
	reloads->next.n_senders = 0;
	reloads->next.confirms = false;
	pthread_cond_broadcast(&reloads->done);
	pthread_mutex_unlock(&reloads->lock);
}
