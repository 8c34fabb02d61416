/* Writes a lost change of a protection again. */
#include "lost.h"
#include "service/core/items.h"
#include "store/gallery/lookalikes.h"

struct protect_item {
	char name[ITEM_NAME_LEN];
	uint8_t owners[PROTECTION_PEOPLE][REQUESTS_OWNER_LEN];
};

/*
 * If the restore has lost the person's id, their logged pseudonym is used, so the protection holds
 * when the id is enrolled again. Returns BM_ENOGALLERY if the gallery was deleted or created anew.
 */
static int protect_find_owner(const struct service *service, struct db_txn *txn,
			      const struct lost_event *event, size_t i, uint8_t *out)
{
	const Biomatch__V1__ProtectionChange *change = event->protection->change;
	const struct lost_person *person = lost_person_of(event, i);
	struct gallery_info gallery;
	const int error = gallery_find_in(txn, person->gallery, &gallery);

	if (error || gallery.created_ms > change->made_ms)
		return error ? error : BM_ENOGALLERY;
	if (person->id)
		return gallery_owner(service->options.store, txn, person->gallery, person->id, out);
	memcpy(out, change->owners.data + i * REQUESTS_OWNER_LEN, REQUESTS_OWNER_LEN);
	return bytes_get_be32(out) == gallery.id ? 0 : BM_ENOGALLERY;
}

static int protect_find_item(const struct service *service, struct db_txn *txn,
			     const struct lost_event *event, struct protect_item *out)
{
	const size_t n = event->protection->kind->n_people;
	int error = 0;

	snprintf(out->name, sizeof(out->name), "%s", event->protection->change->name);
	for (size_t i = 0; !error && i < n; i++)
		error = protect_find_owner(service, txn, event, i, out->owners[i]);
	if (!error && n == PROTECTION_PEOPLE)
		lookalikes_name(out->owners[0], out->owners[1], out->name);
	return error;
}

/*
 * Both people must be below the limit of look-alikes. One of them must be enrolled, or nothing
 * would ever erase the pair.
 */
static bool protect_fits_pair(const struct lost *lost, struct db_txn *txn,
			      const struct lost_event *event, const struct protect_item *item)
{
	bool is_enrolled = false;

	for (const struct lost_encounter *one = lost->encounters; one; one = one->next)
		is_enrolled |= !one->erased_by &&
			       (one->home == event->person || one->home == event->named[0]);
	return is_enrolled && lookalikes_count(txn, item->owners[0]) < LOOKALIKES_MAX &&
	       lookalikes_count(txn, item->owners[1]) < LOOKALIKES_MAX;
}

/*
 * Returns whether a lost change has written or replaced the stored content. Any other content may
 * be newer, and come from another node.
 */
static bool protect_has_replaced(const struct lost *lost, const struct lost_event *event,
				 uint64_t stored)
{
	for (size_t i = 0; i < lost->n_events; i++) {
		const struct lost_protection *other = lost->events[i].protection;

		if (other && other->kind &&
		    lost_same_name(other->replay.record, event->entry->record) &&
		    (other->change->former_checksum == stored || other->change->checksum == stored))
			return true;
	}
	return false;
}

static bool protect_is_possible(const struct lost *lost, struct db_txn *txn,
				const struct lost_event *event, const struct protect_item *item,
				uint64_t stored)
{
	const struct lost_protection *protection = event->protection;
	const bool sets = protection->change->checksum;

	if (protection->is_doubtful || (sets && !protection->change->content.len))
		return false;
	if (!protection->kind->n_people)
		return !stored || protect_has_replaced(lost, event, stored);
	return !sets || protection->referral || protect_fits_pair(lost, txn, event, item);
}

static int protect_write(const struct service_call *call, struct db_txn *txn,
			 const struct lost_event *event, const struct protect_item *item)
{
	const struct lost_protection *protection = event->protection;
	const struct bytes content = {protection->change->content.data,
				      protection->change->content.len};
	const size_t n = content.len ? protection->kind->n_people : 0;
	const uint8_t *owners = n ? (const uint8_t *)item->owners : NULL;
	const struct lost_person *person = event->person;
	const int error =
		protections_append(call->service, txn, person ? person->gallery : NULL,
				   protection->change, lost_protection_entry(call, event));

	if (error)
		return error;
	if (!protection->referral || !person || !person->id)
		return items_put_unlogged(call->service, txn, item->name, owners, n, content);
	protection->referral->subject_id = person->id;
	return items_put_message(call->service, txn, item->name, owners, n,
				 &protection->referral->base);
}

int lost_protect(const struct lost *lost, struct db_txn *txn, const struct lost_event *event,
		 uint32_t *repeated)
{
	const Biomatch__V1__RepeatErasuresRequest *request =
		CALL_REQUEST(lost->call, RepeatErasures);
	const struct service *service = lost->call->service;
	struct lost_protection *protection = event->protection;
	struct protect_item item = {0};
	uint64_t stored;
	int error = protection->kind ? protect_find_item(service, txn, event, &item) : 0;

	if (!protection->kind || error == BM_ENOGALLERY) {
		protection->is_doubtful = !protection->kind || protection->change->checksum;
		return 0;
	}
	if (!error)
		error = protections_checksum(service, txn, item.name, &stored);
	if (error)
		return error;
	/* An item about people has their ids, so only its presence can be compared. */
	if (protection->kind->n_people ? !stored == !protection->change->checksum
				       : stored == protection->change->checksum) {
		protection->is_doubtful = false;
		return 0;
	}
	protection->is_doubtful = !protect_is_possible(lost, txn, event, &item, stored);
	*repeated += !protection->is_doubtful;
	return protection->is_doubtful || request->dry_run
		       ? 0
		       : protect_write(lost->call, txn, event, &item);
}
