/*
 * Messages that features keep as items of the store (gallery_item). Changes on the writer's thread.
 */
#ifndef SERVICE_CORE_ITEMS_H
#define SERVICE_CORE_ITEMS_H

#include "net/wire/wire.h"
#include "state.h"
#include "store/gallery/gallery.h"

#define ITEM_NAME_LEN (GALLERY_ITEM_MAX + 1)
/* Bytes of a pseudonym that stand for it in a name. */
#define ITEM_KEY_BYTES 12
/* The digits of a time in a name, and a hyphen with random digits. */
#define ITEM_TIME_LEN   12
#define ITEM_RANDOM_LEN 17

/* Stores content under a name; its kind says what becomes of it with its n owners. */
int items_put(const struct service *service, struct db_txn *txn, const char *name,
	      const uint8_t *owners, size_t n, struct bytes content) BM_MUST_CHECK;
/* The same with a message, which must not be empty. */
int items_put_message(const struct service *service, struct db_txn *txn, const char *name,
		      const uint8_t *owners, size_t n,
		      const ProtobufCMessage *message) BM_MUST_CHECK;
/* As items_put, but without the audit entry of a protection (protections.h). */
int items_put_unlogged(const struct service *service, struct db_txn *txn, const char *name,
		       const uint8_t *owners, size_t n, struct bytes content) BM_MUST_CHECK;
int items_remove(const struct service *service, struct db_txn *txn, const char *name) BM_MUST_CHECK;
/* *out is NULL where there is none. */
int items_get(const struct service *service, struct db_txn *txn, const char *name,
	      const ProtobufCMessageDescriptor *type, struct arena *arena,
	      ProtobufCMessage **out) BM_MUST_CHECK;
bool items_have(struct db_txn *txn, const char *name);
/* As gallery_next_item, for items that legal holds do not keep. */
bool items_next(struct db_txn *txn, const char *prefix, char name[ITEM_NAME_LEN]);

int items_name_random(char out[ITEM_RANDOM_LEN + 1]) BM_MUST_CHECK;
/* Names an item that ends at a time. Such items are in the order of their ends. */
void items_name_timed(const char *prefix, int64_t end_ms, const char *rest,
		      char out[ITEM_NAME_LEN]);
/*
 * These are `is_due` and `step` of a job that erases such items. The list of prefixes ends with
 * NULL.
 */
bool items_have_ended(struct db_txn *txn, const char *const *prefixes);
int items_erase_ended(struct job_step *step, const char *const *prefixes) BM_MUST_CHECK;

#endif
