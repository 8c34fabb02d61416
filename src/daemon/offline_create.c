/* --create-store. */
#include <stdio.h>

#include "base/clock.h"
#include "base/unfinished.h"
#include "net/wire/typed.h"
#include "offline_store.h"
#include "policy/galleries.h"
#include "store/gallery/gallery.h"

/* The entry is that of the call, without an endpoint and a purpose. */
static int create_record(struct db_txn *txn, const struct policy *policy,
			 const struct gallery_change *change)
{
	Google__Protobuf__Timestamp now = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	char *name = (char *)(uintptr_t)change->gallery;
	struct audit_receipt receipt;

	now.seconds = change->now_ms / 1000;
	entry.time = &now;
	entry.operation = (char *)(uintptr_t)WIRE_METHOD(AdminService, CreateGallery);
	entry.outcome = (char *)(uintptr_t) "DONE";
	entry.policy_version = (char *)(uintptr_t)policy_version(policy);
	entry.galleries = &name;
	entry.n_galleries = 1;
	return audit_append(txn, &entry, &receipt);
}

static int create_one(struct offline_store *offline, const struct policy *policy,
		      const struct policy_gallery *gallery)
{
	struct gallery_change change = {
		.kind = GALLERY_CREATE, .gallery = gallery->name, .now_ms = clock_wall_ms()};
	struct gallery_outcome outcome = {0};
	struct db_txn txn;
	int error = db_begin_write(offline->db, &txn);

	if (error)
		return error;
	error = gallery_apply(offline->store, &txn, &change, &outcome);
	change.kind = GALLERY_SET_ID_RULE;
	change.image = (struct bytes){(const uint8_t *)&gallery->rule, sizeof(gallery->rule)};
	if (!error && id_rule_is_set(&gallery->rule))
		error = gallery_apply(offline->store, &txn, &change, &outcome);
	if (!error)
		error = create_record(&txn, policy, &change) ?: db_commit(&txn);
	db_abort(&txn);
	return error;
}

static int create_all(struct offline_store *offline, const struct conf *conf)
{
	struct policy_gallery gallery = {0};
	struct policy *policy;
	int error = policy_open(conf->policy.file, offline->pack, &policy, offline->message);

	if (error)
		return error;
	while (!error && policy_next_gallery(policy, &gallery))
		error = offline_fail(offline, create_one(offline, policy, &gallery), gallery.name);
	policy_close(policy);
	return error;
}

int offline_create(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	struct offline_store offline = {.message = message};
	struct staging_dir staging;
	int error;

	if (conf->follow.leader || !strcmp(conf->store.log, "postgresql")) {
		snprintf(message, DAEMON_MESSAGE_LEN,
			 "this store follows others; start the service, and use biomatch gallery "
			 "create --policy");
		return BM_ECONF;
	}
	error = offline_make_staging(&offline, conf, NULL, &staging);
	if (error)
		return error;
	error = offline_open_inputs(&offline, conf)
			?: offline_open_staging(&offline, conf, &staging, DB_SCRUB);
	if (!error)
		error = offline_open_galleries(&offline, staging.dir) ?: create_all(&offline, conf);
	offline_close_store(&offline);
	if (!error)
		error = offline_move_in(&offline, conf, &staging);
	unfinished_remove();
	if (!error)
		printf("%s: created, with the galleries of the policy\n", conf->store.path);
	return error;
}
