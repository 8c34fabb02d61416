/*
 * The store has two kinds of items about the policy: "policies", the history, and "policy/NUMBER",
 * the text of each version. Every daemon looks at the history once a second and prepares the
 * version that comes next, so that all change at the same moment.
 */
#include "versions.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/crypto.h"
#include "base/log.h"
#include "service/core/ending.h"
#include "service/core/packs.h"

#define HISTORY       "policies"
#define NAME_LEN      32
#define FIRST_VERSION 1

struct policies {
	/* The version in force and the next one, if they cannot be used here; else 0. */
	_Atomic uint64_t refused[2];
	_Atomic uint64_t of_file;      /* the last version for which the file has stood in; or 0 */
	atomic_bool lacks_first;       /* the last tick has found no version */
	char lack[POLICY_MESSAGE_LEN]; /* see service_lacks_policy */
	_Atomic uint64_t told;         /* the version whose entry the audit log has */
	uint64_t telling;              /* the same of the step under way */
};

int versions_open(struct service *service)
{
	service->policies = calloc(1, sizeof(*service->policies));
	return service->policies ? 0 : BM_ENOMEM;
}

void versions_close(struct service *service)
{
	free(service->policies);
}

static void versions_name(uint64_t number, char out[NAME_LEN])
{
	snprintf(out, NAME_LEN, "policy/%" PRIu64, number);
}

static int versions_read_item(const struct gallery_store *store, struct db_txn *txn,
			      struct arena *arena, const char *name,
			      const ProtobufCMessageDescriptor *type, ProtobufCMessage **out)
{
	struct bytes packed;
	int error = gallery_item(store, txn, name, arena, &packed);

	*out = NULL;
	if (error || !packed.data)
		return error;
	error = wire_unpack(type, arena, packed, out);
	return error == BM_ENOMEM || !error ? error : BM_ECORRUPT;
}

int versions_read(const struct gallery_store *store, struct db_txn *txn, struct arena *arena,
		  Biomatch__V1__ListPoliciesResponse **out)
{
	const ProtobufCMessageDescriptor *type = &biomatch__v1__list_policies_response__descriptor;
	ProtobufCMessage *message;
	int error = versions_read_item(store, txn, arena, HISTORY, type, &message);

	if (!error && !message) {
		message = arena_alloc(arena, type->sizeof_message);
		if (!message)
			return BM_ENOMEM;
		protobuf_c_message_init(type, message);
	}
	*out = (Biomatch__V1__ListPoliciesResponse *)message;
	return error;
}

int versions_read_text(const struct gallery_store *store, struct db_txn *txn, struct arena *arena,
		       uint64_t number, Biomatch__V1__GetPolicyResponse **out)
{
	ProtobufCMessage *message;
	char name[NAME_LEN];
	int error;

	versions_name(number, name);
	error = versions_read_item(store, txn, arena, name,
				   &biomatch__v1__get_policy_response__descriptor, &message);
	*out = (Biomatch__V1__GetPolicyResponse *)message;
	return error || message ? error : BM_EPOLICYUNKNOWN;
}

/* Sets the number, the name and the text of out. */
static int versions_read_stored(const struct gallery_store *store, struct db_txn *txn,
				struct arena *arena, const Biomatch__V1__PolicyVersion *version,
				struct stored_policy *out)
{
	Biomatch__V1__GetPolicyResponse *text;
	const int error = versions_read_text(store, txn, arena, version->number, &text);

	if (error)
		return error;
	out->number = version->number;
	out->version = version->version;
	out->text = text->policy;
	return 0;
}

/* NULL removes the item. */
static int versions_write_item(const struct service *service, struct db_txn *txn, const char *name,
			       const ProtobufCMessage *message)
{
	struct gallery_change change = {
		.kind = GALLERY_ITEM, .matter = name, .now_ms = clock_wall_ms()};
	struct gallery_outcome outcome;
	uint8_t *packed = NULL;
	size_t len = 0;
	int error = message ? wire_pack(message, &packed, &len) : 0;

	if (error)
		return error;
	change.image = (struct bytes){packed, len};
	error = gallery_apply(service->options.store, txn, &change, &outcome);
	free(packed);
	return error;
}

int versions_write(const struct service *service, struct db_txn *txn,
		   const Biomatch__V1__ListPoliciesResponse *history)
{
	return versions_write_item(service, txn, HISTORY, &history->base);
}

int versions_write_text(const struct service *service, struct db_txn *txn, uint64_t number,
			const Biomatch__V1__GetPolicyResponse *text)
{
	char name[NAME_LEN];

	versions_name(number, name);
	return versions_write_item(service, txn, name, text ? &text->base : NULL);
}

int versions_drop_one(const struct service *service, struct db_txn *txn,
		      Biomatch__V1__ListPoliciesResponse *history)
{
	uint64_t number;
	size_t at = 0;

	while (at < history->n_versions && history->versions[at]->approved_at)
		at++;
	if (at == history->n_versions)
		at = 0;
	number = history->versions[at]->number;
	history->n_versions--;
	memmove(&history->versions[at], &history->versions[at + 1],
		(history->n_versions - at) * sizeof(*history->versions));
	return versions_write_text(service, txn, number, NULL);
}

Biomatch__V1__PolicyVersion *versions_find(const Biomatch__V1__ListPoliciesResponse *history,
					   uint64_t number)
{
	for (size_t i = 0; i < history->n_versions; i++) {
		if (history->versions[i]->number == number)
			return history->versions[i];
	}
	return NULL;
}

Biomatch__V1__PolicyVersion *
versions_last_approved(const Biomatch__V1__ListPoliciesResponse *history)
{
	for (size_t i = history->n_versions; i > 0; i--) {
		if (history->versions[i - 1]->approved_at)
			return history->versions[i - 1];
	}
	return NULL;
}

/* INT64_MAX for one that is not approved. */
static int64_t versions_active_ms(const Biomatch__V1__PolicyVersion *version)
{
	int64_t ms;

	return version->approved_at && version->active_from &&
			       !wire_time_ms(version->active_from, &ms)
		       ? ms
		       : INT64_MAX;
}

/* Approvals follow the order of numbers, so the highest that has come into force is. */
static Biomatch__V1__PolicyVersion *
versions_in_force(const Biomatch__V1__ListPoliciesResponse *history, int64_t now_ms)
{
	for (size_t i = history->n_versions; i > 0; i--) {
		if (versions_active_ms(history->versions[i - 1]) <= now_ms)
			return history->versions[i - 1];
	}
	return NULL;
}

/* The one that comes into force next. */
static Biomatch__V1__PolicyVersion *versions_next(const Biomatch__V1__ListPoliciesResponse *history,
						  int64_t now_ms)
{
	Biomatch__V1__PolicyVersion *next = NULL;

	for (size_t i = history->n_versions; i > 0; i--) {
		Biomatch__V1__PolicyVersion *version = history->versions[i - 1];
		int64_t ms = versions_active_ms(version);

		if (ms <= now_ms)
			break;
		if (ms < (next ? versions_active_ms(next) : INT64_MAX))
			next = version;
	}
	return next;
}

Biomatch__V1__PolicyState versions_state(const Biomatch__V1__ListPoliciesResponse *history,
					 const Biomatch__V1__PolicyVersion *version, int64_t now_ms)
{
	const Biomatch__V1__PolicyVersion *last = versions_last_approved(history);
	const Biomatch__V1__PolicyVersion *in_force = versions_in_force(history, now_ms);

	if (!version->approved_at)
		return last && last->number == version->compared_with
			       ? BIOMATCH__V1__POLICY_STATE__POLICY_STATE_PROPOSED
			       : BIOMATCH__V1__POLICY_STATE__POLICY_STATE_OVERTAKEN;
	if (version == in_force)
		return BIOMATCH__V1__POLICY_STATE__POLICY_STATE_IN_FORCE;
	/* One that a later version came before never comes into force. */
	return versions_active_ms(version) > now_ms &&
			       (!in_force || version->number > in_force->number)
		       ? BIOMATCH__V1__POLICY_STATE__POLICY_STATE_SCHEDULED
		       : BIOMATCH__V1__POLICY_STATE__POLICY_STATE_REPLACED;
}

static int versions_find_stored(const struct gallery_store *store, struct db_txn *txn,
				struct arena *arena, struct stored_policy *out)
{
	const int64_t now_ms = clock_wall_ms();
	Biomatch__V1__ListPoliciesResponse *history;
	const Biomatch__V1__PolicyVersion *version;
	const int error = versions_read(store, txn, arena, &history);

	if (error)
		return error;
	version = versions_in_force(history, now_ms);
	out->has_scheduled = versions_next(history, now_ms) != NULL;
	return version ? versions_read_stored(store, txn, arena, version, out) : 0;
}

int stored_policy_read(struct gallery_store *store, struct arena *arena, struct stored_policy *out)
{
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(store, &snapshot);

	*out = (struct stored_policy){0};
	if (error)
		return error;
	error = versions_find_stored(store, gallery_snapshot_txn(snapshot), arena, out);
	gallery_snapshot_close(snapshot);
	return error;
}

/* Sets the policy in force, or the one that is to follow it. */
static void versions_set(struct service *service, struct policy_ref *ref, int64_t from_ms,
			 int64_t now_ms)
{
	struct policy_ref **at, *old;

	pthread_mutex_lock(&service->lock);
	at = from_ms <= now_ms ? &service->policy : &service->next_policy;
	old = *at;
	*at = ref;
	if (at == &service->next_policy)
		service->next_ms = from_ms;
	pthread_mutex_unlock(&service->lock);
	policy_unref(old);
}

/* Which versions the service has: the one in force, and the next. */
static void versions_used(struct service *service, uint64_t *in_force, uint64_t *next)
{
	struct policy_ref *old;

	pthread_mutex_lock(&service->lock);
	old = service_turn_policy(service);
	*in_force = service->policy->number;
	*next = service->next_policy ? service->next_policy->number : 0;
	pthread_mutex_unlock(&service->lock);
	policy_unref(old);
}

bool versions_is_file(const struct service *service, const struct policy_ref *ref)
{
	return ref->number && ref->number == atomic_load(&service->policies->of_file);
}

/* Returns whether the store has all changes that the daemon knows of. */
static bool versions_are_current(const struct service *service)
{
	struct writer_log_stat log;

	writer_log_stat(service->options.writer, &log);
	return !writer_may_read(service->options.writer) &&
	       (!log.is_shared || (log.knows_head && log.applied >= log.head));
}

/* Loads a version as calls use it. */
static int versions_load(struct service *service, const struct stored_policy *stored,
			 const struct policy *file, struct policy_ref **out,
			 char message[POLICY_MESSAGE_LEN])
{
	struct policy_ref *ref = calloc(1, sizeof(*ref));
	bool is_file;
	const int error = ref ? stored_policy_load(stored, file, service_pack(service),
						   &ref->policy, &is_file, message)
			      : BM_ENOMEM;

	if (error) {
		free(ref);
		return error;
	}
	ref->number = stored->number;
	atomic_init(&ref->refs, 1);
	if (is_file) {
		atomic_store(&service->policies->of_file, stored->number);
		log_warning("policy_from_file", "version=%s number=%" PRIu64 " reason=%s",
			    stored->version, stored->number,
			    "this release refuses the options of the stored text");
	}
	*out = ref;
	return 0;
}

/* Puts the version in force into use, or the file in its place. */
static int versions_use_now(struct service *service, const struct stored_policy *stored,
			    const struct policy *file, char message[POLICY_MESSAGE_LEN])
{
	struct policy_ref *ref;
	const int error = versions_load(service, stored, file, &ref, message);

	if (!error)
		versions_set(service, ref, 0, 0);
	return error;
}

/* A daemon that began without a version still has its file, and decides as a start would. */
static int versions_use(struct service *service, struct db_txn *txn, struct arena *arena,
			const Biomatch__V1__PolicyVersion *version, bool is_current, int64_t now_ms,
			char message[POLICY_MESSAGE_LEN])
{
	const int64_t from_ms = versions_active_ms(version);
	struct policy_ref *ref = NULL, *used = service_ref_policy(service);
	const struct policy *file = !used->number && from_ms <= now_ms ? used->policy : NULL;
	struct stored_policy stored;
	int error = versions_read_stored(service->options.store, txn, arena, version, &stored);
	const bool needs_file = !error && file && stored_policy_has_other_language(stored.text);

	/* While the daemon catches up, this may be a version that was replaced long ago. */
	if (!error && (!needs_file || is_current))
		error = versions_load(service, &stored, file, &ref, message);
	policy_unref(used);
	if (error == BM_ECONF && needs_file)
		memcpy(service->policies->lack, message, POLICY_MESSAGE_LEN);
	if (!ref)
		return error;
	atomic_store(&ref->is_confirmed, version->confirmed);
	versions_set(service, ref, from_ms, now_ms);
	return 0;
}

static void versions_follow(struct service *service, struct db_txn *txn, struct arena *arena,
			    const Biomatch__V1__ListPoliciesResponse *history, bool is_current)
{
	int64_t now_ms = clock_wall_ms();
	const Biomatch__V1__PolicyVersion *const wanted[] = {versions_in_force(history, now_ms),
							     versions_next(history, now_ms)};
	struct policies *policies = service->policies;
	uint64_t used[2];

	versions_used(service, &used[0], &used[1]);
	for (int i = 0; i < 2; i++) {
		const uint64_t number = wanted[i] ? wanted[i]->number : 0;
		char message[POLICY_MESSAGE_LEN] = "";
		int error = 0;

		/* A version that was overtaken must not come into force in place of a refused one.
		 */
		if (i && used[1] && used[1] != number)
			versions_set(service, NULL, INT64_MAX, now_ms);
		if (number && number != used[i] && number == atomic_load(&policies->refused[i]))
			continue;
		if (number && number != used[i])
			error = versions_use(service, txn, arena, wanted[i], is_current, now_ms,
					     message);
		if (error)
			log_error("policy_refused", "number=%" PRIu64 " message=%s", number,
				  *message ? message : bm_error_text(error));
		atomic_store(&policies->refused[i], error ? number : 0);
	}
}

/* The policy that the daemon began with becomes the first version, unless there is one by now. */
static int versions_write_first(struct job_step *step)
{
	struct service *service = step->ctx;
	struct db_txn *txn = step->txn;
	Google__Protobuf__Timestamp now = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__GetPolicyResponse text = BIOMATCH__V1__GET_POLICY_RESPONSE__INIT;
	Biomatch__V1__PolicyVersion version = BIOMATCH__V1__POLICY_VERSION__INIT, *list = &version;
	Biomatch__V1__ListPoliciesResponse *history;
	struct arena arena;
	int error;

	arena_init(&arena, STORED_POLICY_MEMORY);
	error = versions_read(service->options.store, txn, &arena, &history);
	if (!error && !history->n_versions) {
		/* Nobody replaces it while there is no first version. */
		const struct policy *policy = service->policy->policy;

		wire_set_time(&now, clock_wall_ms());
		version.number = FIRST_VERSION;
		version.version = (char *)(uintptr_t)policy_version(policy);
		version.proposed_at = version.approved_at = version.active_from = &now;
		text.policy = (char *)(uintptr_t)policy_yaml(policy);
		history->versions = &list;
		history->n_versions = 1;
		error = versions_write_text(service, txn, version.number, &text);
		if (!error)
			error = versions_write(service, txn, history);
	}
	arena_deinit(&arena);
	return error;
}

static bool versions_lack_first(void *ctx, struct db_txn *txn)
{
	(void)txn;
	return atomic_load(&((struct service *)ctx)->policies->lacks_first);
}

const struct job first_policy_job = {
	.name = "first_policy",
	.place = JOB_SHARED,
	.is_due = versions_lack_first,
	.step = versions_write_first,
};

static bool versions_lack_entry(void *ctx, struct db_txn *txn)
{
	struct service *service = ctx;
	struct policy_ref *ref = service_ref_policy(service);
	const bool lacks = service->options.two_persons &&
			   ref->number != atomic_load(&service->policies->told);

	(void)txn;
	policy_unref(ref);
	return lacks;
}

/* The audit log says from when on a daemon decides by a version, or by which file in its place. */
static int versions_write_entry(struct job_step *step)
{
	struct service *service = step->ctx;
	struct policy_ref *ref = service_ref_policy(service);
	Google__Protobuf__Timestamp now = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	const struct bytes text = bytes_of_text(policy_yaml(ref->policy));
	char *reason = (char *)(uintptr_t) "POLICY_FROM_FILE";
	uint8_t digest[32];
	ProtobufCBinaryData input = {sizeof(digest), digest};
	struct audit_receipt receipt;
	int error = 0;

	wire_set_time(&now, clock_wall_ms());
	entry.time = &now;
	entry.operation = (char *)(uintptr_t) "policy";
	entry.outcome = (char *)(uintptr_t) "DONE";
	entry.policy_version = (char *)(uintptr_t)policy_version(ref->policy);
	log_notice("policy_taken", "version=%s number=%" PRIu64, entry.policy_version, ref->number);
	service->policies->telling = ref->number;
	if (versions_is_file(service, ref)) {
		entry.reasons = &reason;
		entry.inputs = &input;
		entry.n_reasons = entry.n_inputs = 1;
		if (!EVP_Digest(text.data, text.len, digest, NULL, crypto_sha256(), NULL))
			error = BM_ENOMEM;
	}
	if (!error)
		error = audit_append(step->txn, &entry, &receipt);
	policy_unref(ref);
	return error;
}

static void versions_entry_written(void *ctx, int error)
{
	struct policies *policies = ((struct service *)ctx)->policies;

	if (error)
		log_warning("policy_not_recorded", "reason=%s", bm_error_reason(error));
	else
		atomic_store(&policies->told, policies->telling);
}

const struct job policy_entry_job = {
	.name = "policy_entry",
	.place = JOB_WRITE,
	.is_due = versions_lack_entry,
	.step = versions_write_entry,
	.done = versions_entry_written,
};

void versions_tick(struct service *service)
{
	const bool is_current = versions_are_current(service);
	Biomatch__V1__ListPoliciesResponse *history;
	struct arena arena;
	struct db_txn txn;
	int error;

	if (!service->options.two_persons || db_begin_read(service->options.db, &txn))
		return;
	arena_init(&arena, STORED_POLICY_MEMORY);
	error = versions_read(service->options.store, &txn, &arena, &history);
	if (!error)
		versions_follow(service, &txn, &arena, history, is_current);
	db_abort(&txn);
	if (!error)
		atomic_store(&service->policies->lacks_first, !history->n_versions);
	arena_deinit(&arena);
}

/* A daemon that is behind its log or unsure of its role does not wait here; its ticks catch up. */
void versions_listening(struct service *service)
{
	versions_tick(service);
	if (!atomic_load(&service->policies->lacks_first) ||
	    writer_may_read(service->options.writer))
		return;
	jobs_flush(service->jobs, &first_policy_job);
	versions_tick(service);
	jobs_flush(service->jobs, &policy_entry_job);
}

int service_load_policy(struct service *service, char message[POLICY_MESSAGE_LEN])
{
	struct policy_ref *file = service_ref_policy(service);
	struct stored_policy stored;
	struct arena arena;
	int error;

	message[0] = '\0';
	arena_init(&arena, STORED_POLICY_MEMORY);
	error = stored_policy_read(service->options.store, &arena, &stored);
	if (!error && stored.number)
		error = versions_use_now(service, &stored, file->policy, message);
	arena_deinit(&arena);
	policy_unref(file);
	return error;
}

bool service_lacks_policy(struct service *service, char message[POLICY_MESSAGE_LEN])
{
	snprintf(message, POLICY_MESSAGE_LEN, "%s", service->policies->lack);
	return *message;
}

/* Reads the version in force, if it is not in use and needs a file. */
static bool versions_read_wanting(struct service *service, struct arena *arena,
				  struct stored_policy *out)
{
	uint64_t in_force, next;

	versions_used(service, &in_force, &next);
	return service->options.two_persons &&
	       !stored_policy_read(service->options.store, arena, out) && out->number &&
	       out->number != in_force && stored_policy_has_other_language(out->text);
}

bool service_wants_policy_file(struct service *service)
{
	struct stored_policy stored;
	struct arena arena;
	bool wants;

	arena_init(&arena, STORED_POLICY_MEMORY);
	wants = versions_read_wanting(service, &arena, &stored);
	arena_deinit(&arena);
	return wants;
}

int service_check_policy_file(struct service *service, const struct policy *file, uint64_t *number,
			      char message[POLICY_MESSAGE_LEN])
{
	struct stored_policy stored;
	struct policy *policy;
	struct arena arena;
	bool is_file;
	int error = BM_EPOLICYOVER;

	arena_init(&arena, STORED_POLICY_MEMORY);
	if (versions_read_wanting(service, &arena, &stored))
		error = stored_policy_load(&stored, file, service_pack(service), &policy, &is_file,
					   message);
	if (!error) {
		*number = stored.number;
		policy_close(policy);
	}
	arena_deinit(&arena);
	return error;
}

int service_use_policy_file(struct service *service, const struct policy *file, uint64_t number,
			    char message[POLICY_MESSAGE_LEN])
{
	struct stored_policy stored;
	struct arena arena;
	int error = BM_EPOLICYOVER;

	arena_init(&arena, STORED_POLICY_MEMORY);
	if (versions_read_wanting(service, &arena, &stored) && stored.number == number)
		error = versions_use_now(service, &stored, file, message);
	arena_deinit(&arena);
	return error;
}

void service_set_policy(struct service *service, struct policy *policy)
{
	struct policy_ref *old, *ref = calloc(1, sizeof(*ref));

	if (!ref) {
		log_error("policy_not_taken", "reason=%s", bm_error_reason(BM_ENOMEM));
		policy_close(policy);
		return;
	}
	ref->policy = policy;
	atomic_init(&ref->refs, 1);
	pthread_mutex_lock(&service->lock);
	old = service->policy;
	service->policy = ref;
	pthread_mutex_unlock(&service->lock);
	policy_unref(old);
}

int service_copy_policy(struct service *service, const char *known, char **out)
{
	struct policy_ref *ref = service_ref_policy(service);
	const char *text = policy_yaml(ref->policy);
	const bool is_known = known && !strcmp(text, known);

	*out = is_known ? NULL : strdup(text);
	policy_unref(ref);
	return is_known || *out ? 0 : BM_ENOMEM;
}

void service_policy(struct service *service, struct service_policy *out)
{
	pthread_mutex_lock(&service->lock);
	snprintf(out->version, sizeof(out->version), "%s", policy_version(service->policy->policy));
	snprintf(out->deployment, sizeof(out->deployment), "%s",
		 policy_deployment(service->policy->policy));
	out->refused = atomic_load(&service->policies->refused[0]) > service->policy->number ||
		       atomic_load(&service->policies->refused[1]);
	pthread_mutex_unlock(&service->lock);
}
