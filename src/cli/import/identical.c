#include "identical.h"

#include <time.h>
#include <unistd.h>

#include "base/scratch.h"

#define IDENTICAL_NONE ((off_t)-1)

/* One content. The places are those of records. */
struct identical_slot {
	uint64_t checksum, len; /* len is 0 for a free slot */
	off_t shortest;         /* has the shortest of its ids */
	off_t other;            /* has another subject, if possible one that makes is_split true */
	bool is_split;          /* not all other ids extend the shortest */
};

struct identical_record {
	struct identical_head {
		off_t slot; /* IDENTICAL_NONE for an item that cannot be stored */
		size_t len;
	} head;
	char subject[ID_RULE_ID_MAX + 1];
};

int identical_open(struct identical *identical, const struct folder *folder,
		   const struct plan *plan, size_t most)
{
	*identical = (struct identical){.folder = folder,
					.plan = plan,
					.table = scratch_open(),
					.items = scratch_open(),
					.slots = 2 * most + 1};
	if (!identical->table || !identical->items ||
	    ftruncate(fileno(identical->table),
		      (off_t)(identical->slots * sizeof(struct identical_slot))))
		return BM_EIO;
	return 0;
}

void identical_close(struct identical *identical)
{
	if (identical->table)
		fclose(identical->table);
	if (identical->items)
		fclose(identical->items);
}

static int identical_read_record(const struct identical *identical, off_t place,
				 struct identical_record *out)
{
	int error = scratch_read(identical->items, &out->head, sizeof(out->head), place);

	if (error || out->head.len >= sizeof(out->subject))
		return BM_EIO;
	out->subject[out->head.len] = '\0';
	return scratch_read(identical->items, out->subject, out->head.len,
			    place + (off_t)sizeof(out->head));
}

static off_t identical_size(const struct identical_record *record)
{
	return (off_t)(sizeof(record->head) + record->head.len);
}

/* Enters a content for the record that is written next, and sets that record's slot. */
static int identical_enter(struct identical *identical, const struct probe *probe,
			   struct identical_record *record)
{
	const uint64_t checksum = bytes_checksum(probe->data, probe->len);
	struct identical_record shortest;
	struct identical_slot slot;
	size_t tries = 0;
	int error;

	do {
		record->head.slot = (off_t)((checksum % identical->slots + tries) %
					    identical->slots * sizeof(slot));
		error = tries++ < identical->slots ? scratch_read(identical->table, &slot,
								  sizeof(slot), record->head.slot)
						   : BM_EIO;
	} while (!error && slot.len && (slot.checksum != checksum || slot.len != probe->len));
	if (error)
		return error;
	if (slot.len) {
		identical->any = true;
		error = identical_read_record(identical, slot.shortest, &shortest);
		if (error || shortest.head.len <= record->head.len)
			return error;
	}
	slot.checksum = checksum;
	slot.len = probe->len;
	slot.shortest = identical->end;
	slot.other = IDENTICAL_NONE;
	return scratch_write(identical->table, &slot, sizeof(slot), record->head.slot);
}

int identical_add(struct identical *identical, const struct item *item)
{
	struct identical_record record = {.head.slot = IDENTICAL_NONE};
	struct failure why;
	struct probe probe;
	int error = 0;

	/* A file that cannot be read gets its outcome in the second pass. */
	if (item->outcome == OUTCOME_NOT_DONE && plan_accepts(identical->plan, item->subject) &&
	    !(item->expires_s && item->expires_s <= time(NULL)) &&
	    !folder_read_probe(identical->folder, item->file, &probe, &why)) {
		record.head.len = strlen(item->subject);
		memcpy(record.subject, item->subject, record.head.len);
		error = identical_enter(identical, &probe, &record);
		probe_free(&probe);
	}
	if (!error)
		error = scratch_write(identical->items, &record, (size_t)identical_size(&record),
				      identical->end);
	identical->end += identical_size(&record);
	return error;
}

/* Reads a record, and if it has a slot, also that slot and its shortest id. */
static int identical_read_group(const struct identical *identical, off_t place,
				struct identical_record *record, struct identical_slot *slot,
				struct identical_record *shortest)
{
	const int error = identical_read_record(identical, place, record);

	if (error || record->head.slot == IDENTICAL_NONE)
		return error;
	return scratch_read(identical->table, slot, sizeof(*slot), record->head.slot)
		       ?: identical_read_record(identical, slot->shortest, shortest);
}

int identical_conclude(struct identical *identical)
{
	struct identical_record record, shortest;
	struct identical_slot slot;

	for (off_t place = 0; identical->any && place < identical->end;
	     place += identical_size(&record)) {
		int error = identical_read_group(identical, place, &record, &slot, &shortest);

		if (error)
			return error;
		if (record.head.slot == IDENTICAL_NONE || slot.is_split ||
		    plan_is_one_subject(identical->plan, record.subject, shortest.subject))
			continue;
		slot.other = place;
		slot.is_split = !item_id_extends(record.subject, shortest.subject);
		error = scratch_write(identical->table, &slot, sizeof(slot), record.head.slot);
		if (error)
			return error;
	}
	return 0;
}

int identical_find(struct identical *identical, struct item *item)
{
	struct identical_record record, other;
	struct identical_slot slot;
	bool is_shortest;
	int error;

	if (!identical->any || identical->next >= identical->end)
		return 0;
	error = identical_read_group(identical, identical->next, &record, &slot, &other);
	if (error)
		return error;
	identical->next += identical_size(&record);
	if (record.head.slot == IDENTICAL_NONE || slot.other == IDENTICAL_NONE ||
	    strcmp(record.subject, item->subject) != 0)
		return 0;
	is_shortest = plan_is_one_subject(identical->plan, record.subject, other.subject);
	error = is_shortest ? identical_read_record(identical, slot.other, &other) : 0;
	if (!error)
		item_note_alike(item, is_shortest && !slot.is_split ? ALIKE_ORIGINAL : ALIKE_COPY,
				other.subject);
	return error;
}
