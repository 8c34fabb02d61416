/*
 * A dump has its subjects in the order of the pseudonyms of the store that it came from. Under
 * another key that order is random, and each subject would cost a page of the store. So the records
 * of a gallery's subjects are sorted by their new pseudonyms before they are applied. A picture is
 * written at once, and only its ticket is sorted (gallery/stowed.h).
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/disk.h"
#include "base/sorter.h"
#include "base/text/id_form.h"
#include "net/wire/wire.h"
#include "store/audit/audit.h"
#include "store/gallery/carry.h"
#include "store/gallery/kinds.h"
#include "store/gallery/stowed.h"
#include "stream.h"

/* Encounters that one transaction takes. */
#define AT_ONCE 2048
/* In a batch, the largest picture counts as this many records, and a smaller one in proportion. */
#define PICTURE_COUNTS 1024
/* Templates that are rotated together, which is several times as fast as one by one. */
#define ROTATED_AT_ONCE 64
#define ROTATED_MAX     (ROTATED_AT_ONCE + GALLERY_MAX_ENCOUNTERS)

_Static_assert(SORTER_KEY_LEN == KEYS_PSEUDONYM_LEN, "records are sorted by pseudonym");

/* A picture's ticket follows this in the sorter. */
struct load_picture {
	size_t len;
	char encounter[GALLERY_ENCOUNTER_MAX + 1];
};

struct loader {
	struct gallery_store *store;
	struct db *db;
	struct dump_stream stream;
	struct arena arena;
	struct bytes packed; /* the current record */
	int64_t now_ms;
	struct gallery_info gallery; /* that subjects are added to; no name before the first */
	char subject[GALLERY_SUBJECT_MAX + 1]; /* the id of the current subject */
	struct db_txn txn;
	bool in_txn;
	unsigned in_batch;
	uint8_t digest[DUMP_DIGEST_LEN]; /* of what came before the record at hand */
	bool began, ended;
	uint64_t changes_kept;

	struct sorter *subjects, *pictures; /* of the gallery; NULL before its first subject */
	const uint8_t *sorted_key;          /* of the value that is being applied */
	uint8_t owner[REQUESTS_OWNER_LEN];  /* the owner key of the last subject read */

	/* Subjects that wait for the rotation of their templates. */
	const Biomatch__V1__DumpSubject *waiting[ROTATED_AT_ONCE];
	size_t n_waiting, n_templates;
	struct arena sorted; /* holds the waiting subjects */
	float templates[ROTATED_MAX * PACK_MAX_DIM], rotated[ROTATED_MAX * PACK_MAX_DIM];
};

static int load_unpack(struct arena *arena, struct bytes packed,
		       const Biomatch__V1__DumpRecord **out)
{
	ProtobufCMessage *message;
	int error = wire_unpack(&biomatch__v1__dump_record__descriptor, arena, packed, &message);

	if (error)
		return error == BM_ENOMEM ? error : BM_EDUMP;
	*out = (const Biomatch__V1__DumpRecord *)message;
	return 0;
}

static int read_record(struct loader *loader, const Biomatch__V1__DumpRecord **out)
{
	uint8_t head[4], *packed;
	uint32_t len;
	int error = stream_digest(&loader->stream, loader->digest);

	if (!error)
		error = stream_read(&loader->stream, head, sizeof(head));
	if (error)
		return error;
	len = bytes_get_be32(head);
	if (len > DUMP_RECORD_MAX)
		return BM_EDUMP;
	arena_reset(&loader->arena);
	packed = arena_alloc(&loader->arena, len);
	error = packed ? stream_read(&loader->stream, packed, len) : BM_ENOMEM;
	loader->packed = (struct bytes){packed, len};
	return error ? error : load_unpack(&loader->arena, loader->packed, out);
}

static int take_time(const Google__Protobuf__Timestamp *from, int64_t absent, int64_t *out)
{
	*out = absent;
	if (!from)
		return 0;
	return wire_time_ms(from, out) ? BM_EDUMP : 0;
}

static int take_text(const char *from, size_t min, size_t max, char *to)
{
	size_t len = strlen(from);

	if (len < min || len > max)
		return BM_EDUMP;
	memcpy(to, from, len + 1);
	return 0;
}

/* Before each change. */
static int load_begin(struct loader *loader)
{
	int error;

	loader->in_batch++;
	if (loader->in_txn)
		return 0;
	error = db_begin_write(loader->db, &loader->txn);
	loader->in_txn = !error;
	return error ? error : gallery_gather(loader->store);
}

static int load_apply(struct loader *loader, const struct gallery_change *change,
		      struct gallery_outcome *outcome)
{
	int error = load_begin(loader);

	return error ? error : gallery_apply(loader->store, &loader->txn, change, outcome);
}

/* A commit needs this much room beyond the reserve of a live store on the same disk. */
#define LOAD_ROOM ((size_t)2 << 20)

/* Commits the transaction, or aborts it after an error. */
static int load_commit(struct loader *loader, int error)
{
	int gathered;

	if (!loader->in_txn)
		return error;
	loader->in_txn = false;
	loader->in_batch = 0;
	gathered = gallery_gathered(loader->store, &loader->txn);
	if (!error && disk_check_room_in(db_path(loader->txn.db), LOAD_ROOM))
		error = BM_EFULL;
	if (!error && !gathered)
		return db_commit(&loader->txn);
	db_abort(&loader->txn);
	return error ? error : gathered;
}

/* Seals what is full, as a daemon would between its writes. */
static int maintain(struct loader *loader)
{
	bool more = true;
	int error = 0;

	while (!error && more) {
		struct db_txn txn;

		error = db_begin_write(loader->db, &txn);
		if (error)
			return error;
		error = gallery_maintain(loader->store, &txn, &more);
		if (error)
			db_abort(&txn);
		else
			error = db_commit(&txn);
	}
	return error;
}

static int end_batch(struct loader *loader)
{
	int error;

	if (loader->in_batch < AT_ONCE)
		return 0;
	error = load_commit(loader, 0);
	return error ? error : maintain(loader);
}

static int load_header(struct loader *loader, const Biomatch__V1__DumpHeader *header)
{
	if (loader->began || strcmp(header->format, DUMP_FORMAT) != 0)
		return BM_EDUMP;
	loader->began = true;
	return 0;
}

static int load_id_rule(struct loader *loader, const struct gallery_change *created,
			const Biomatch__V1__IdRule *from)
{
	struct id_rule rule;
	const struct gallery_change change = {.kind = GALLERY_SET_ID_RULE,
					      .gallery = created->gallery,
					      .image = {(const uint8_t *)&rule, sizeof(rule)},
					      .now_ms = created->now_ms};
	struct gallery_outcome outcome;
	char fault[ID_RULE_FAULT_LEN];

	if (id_rule_init(&rule, from->pattern, from->letter_case, from->ignored, fault))
		return BM_EDUMP;
	return load_apply(loader, &change, &outcome);
}

static void load_note_unfit(const Biomatch__V1__DumpGallery *from, struct gallery_info *out)
{
	snprintf(out->name, sizeof(out->name), "%s", from->name);
	snprintf(out->model, sizeof(out->model), "%s", from->model);
	memcpy(out->digest, from->model_digest.data, sizeof(out->digest));
}

/* A mark of erasure has only a pseudonym, which means nothing under another key. */
static int load_note_unmarked(struct loader *loader, const struct gallery_info *gallery)
{
	char name[GALLERY_ITEM_MAX + 1];
	uint8_t owner[REQUESTS_OWNER_LEN];
	const struct gallery_change change = {.kind = GALLERY_ITEM,
					      .matter = name,
					      .image = bytes_of_text("-"),
					      .owners = owner,
					      .n_owners = 1,
					      .now_ms = loader->now_ms};
	struct gallery_outcome outcome;

	kind_name_unmarked(gallery->id, name);
	return gallery_owner(loader->store, &loader->txn, gallery->name, NULL, owner)
		       ?: load_apply(loader, &change, &outcome);
}

static int load_gallery(struct loader *loader, const Biomatch__V1__DumpGallery *from)
{
	struct gallery_change change = {.kind = GALLERY_CREATE};
	struct gallery_outcome outcome;
	char name[GALLERY_NAME_MAX + 1];
	int error = take_text(from->name, 1, GALLERY_NAME_MAX, name);

	if (!error)
		error = take_time(from->created_at, loader->now_ms, &change.now_ms);
	if (error)
		return error;
	if (from->model_digest.len != sizeof(loader->gallery.digest))
		return BM_EMODEL;
	change.gallery = name;
	change.digest = from->model_digest.data;
	error = load_apply(loader, &change, &outcome);
	if (error == BM_EMODEL)
		load_note_unfit(from, &loader->stream.counts.unfit);
	if (!error && from->id_rule)
		error = load_id_rule(loader, &change, from->id_rule);
	if (!error)
		error = load_note_unmarked(loader, &outcome.gallery);
	if (error)
		return error;
	loader->gallery = outcome.gallery;
	loader->stream.counts.galleries++;
	return from->dimension == outcome.gallery.dim ? 0 : BM_EMODEL;
}

static int take_encounter(const Biomatch__V1__Encounter *from, int64_t now_ms,
			  struct gallery_encounter *to)
{
	int error =
		from ? take_text(from->encounter_id, 1, GALLERY_ENCOUNTER_MAX, to->id) : BM_EDUMP;

	if (!error) {
		to->recognisability = from->recognisability;
		to->inactive =
			from->status == BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_INACTIVE;
	}
	if (!error)
		error = take_text(from->encounter_type, 0, GALLERY_TYPE_MAX, to->type);
	if (!error)
		error = take_text(from->site, 0, GALLERY_SITE_MAX, to->site);
	if (!error)
		error = take_time(from->captured_at, now_ms, &to->captured_ms);
	if (!error)
		error = take_time(from->enrolled_at, now_ms, &to->enrolled_ms);
	return error ? error : take_time(from->expires_at, GALLERY_NEVER, &to->expires_ms);
}

static int load_encounter(struct loader *loader, const char *subject,
			  const Biomatch__V1__DumpEncounter *from, size_t place)
{
	struct gallery_change change = {.kind = GALLERY_PUT,
					.gallery = loader->gallery.name,
					.subject = subject,
					.embedding =
						loader->templates + place * loader->gallery.dim,
					.stored = loader->rotated + place * loader->gallery.dim,
					.dim = loader->gallery.dim,
					.digest = loader->gallery.digest,
					.now_ms = loader->now_ms};
	struct gallery_outcome outcome;
	int error = take_encounter(from->facts, loader->now_ms, &change.encounter);

	if (error)
		return error;
	error = load_apply(loader, &change, &outcome);
	/* The dump has a duplicate name, or exceeds a limit. */
	return error == BM_EINVAL || error == BM_EEXISTS || error == BM_ELIMIT ? BM_EDUMP : error;
}

static int load_hold(struct loader *loader, const char *subject,
		     const Biomatch__V1__LegalHold *from)
{
	struct gallery_change change = {
		.kind = GALLERY_HOLD, .gallery = loader->gallery.name, .subject = subject};
	struct gallery_outcome outcome;
	char matter[GALLERY_MATTER_MAX + 1];
	int error = take_text(from->matter, 1, GALLERY_MATTER_MAX, matter);

	if (!error)
		error = take_time(from->placed_at, loader->now_ms, &change.now_ms);
	if (error)
		return error;
	change.matter = matter;
	error = load_apply(loader, &change, &outcome);
	bytes_wipe(matter, sizeof(matter));
	return error == BM_EEXISTS || error == BM_ELIMIT ? BM_EDUMP : error;
}

/* Loads a subject whose templates begin at *place, and advances *place past them. */
static int load_subject(struct loader *loader, const Biomatch__V1__DumpSubject *from, size_t *place)
{
	int error = take_text(from->subject_id, 1, GALLERY_SUBJECT_MAX, loader->subject);

	for (size_t i = 0; !error && i < from->n_encounters; i++)
		error = load_encounter(loader, loader->subject, from->encounters[i], (*place)++);
	for (size_t i = 0; !error && i < from->n_holds; i++)
		error = load_hold(loader, loader->subject, from->holds[i]);
	return error;
}

static int load_waiting(struct loader *loader)
{
	size_t place = 0;
	int error;

	if (!loader->n_waiting)
		return 0;
	error = load_begin(loader);
	if (!error)
		error = gallery_rotate_templates(loader->store, &loader->txn, loader->gallery.name,
						 loader->templates, loader->n_templates,
						 loader->rotated);
	/* A template is not of unit length. */
	if (error == BM_EINVAL)
		return BM_EDUMP;
	for (size_t i = 0; !error && i < loader->n_waiting; i++)
		error = load_subject(loader, loader->waiting[i], &place);
	loader->n_waiting = loader->n_templates = 0;
	return error ? error : end_batch(loader);
}

static int load_add_waiting(struct loader *loader, const Biomatch__V1__DumpSubject *from)
{
	const size_t dim = loader->gallery.dim;

	for (size_t i = 0; i < from->n_encounters; i++) {
		const ProtobufCBinaryData *template = &from->encounters[i]->template_;

		if (template->len != dim * sizeof(float))
			return BM_EDUMP;
		memcpy(loader->templates + loader->n_templates++ * dim, template->data,
		       template->len);
	}
	loader->waiting[loader->n_waiting++] = from;
	return loader->n_templates < ROTATED_AT_ONCE ? 0 : load_waiting(loader);
}

/* The daemon would prune a longer change log at once. */
static bool load_is_logged(const struct loader *loader)
{
	return loader->stream.counts.encounters + loader->stream.counts.images <=
	       loader->changes_kept;
}

static void load_count_bytes(struct loader *loader, size_t len)
{
	loader->in_batch += (unsigned)(PICTURE_COUNTS * len / GALLERY_IMAGE_MAX);
}

static int load_sorted_picture(struct loader *loader, struct bytes value)
{
	struct load_picture head;
	const struct stowed_image image = {&loader->gallery,
					   loader->sorted_key,
					   head.encounter,
					   {value.data + sizeof(head), value.len - sizeof(head)}};
	int error = load_begin(loader);

	memcpy(&head, value.data, sizeof(head));
	if (load_is_logged(loader))
		load_count_bytes(loader, head.len);
	if (!error)
		error = gallery_attach_image(loader->store, &loader->txn, &image, loader->now_ms);
	if (error == BM_ENOENCOUNTER || error == BM_EEXISTS)
		return BM_EDUMP;
	return error ? error : end_batch(loader);
}

/* A long record is unpacked alone, so that the arena has room for it. */
static int load_sorted_subject(struct loader *loader, struct bytes packed)
{
	const Biomatch__V1__DumpRecord *record;
	int error = packed.len > DUMP_MEMORY / ROTATED_AT_ONCE / 16 ? load_waiting(loader) : 0;

	if (!loader->n_waiting)
		arena_reset(&loader->sorted);
	if (!error)
		error = load_unpack(&loader->sorted, packed, &record);
	return error ? error : load_add_waiting(loader, record->subject);
}

/* Applies the values of a sorter in order, and closes it. */
static int load_drain(struct loader *loader, struct sorter **sorter,
		      int (*apply)(struct loader *loader, struct bytes value))
{
	struct bytes value;
	int error;

	while (!(error = sorter_next(*sorter, &loader->sorted_key, &value)) && loader->sorted_key &&
	       !(error = apply(loader, value)))
		continue;
	sorter_close(*sorter);
	*sorter = NULL;
	return error;
}

/* Applies the sorted records, at the end of their gallery. */
static int load_sorted(struct loader *loader)
{
	int error;

	if (!loader->subjects)
		return 0;
	gallery_store_keep_changes(loader->store, load_is_logged(loader));
	error = load_drain(loader, &loader->subjects, load_sorted_subject);
	if (!error)
		error = load_waiting(loader);
	return error ? error : load_drain(loader, &loader->pictures, load_sorted_picture);
}

static int load_open_sorters(struct loader *loader)
{
	const int error = sorter_open(db_path(loader->db), &loader->subjects);

	return error ? error : sorter_open(db_path(loader->db), &loader->pictures);
}

/* A picture belongs to the subject before it. */
static int load_put_picture_aside(struct loader *loader, const Biomatch__V1__DumpImage *from)
{
	struct load_picture head = {.len = from->data.len};
	struct stowed_image image = {.gallery = &loader->gallery,
				     .pseudonym = loader->owner + sizeof(uint32_t),
				     .encounter = head.encounter};
	int error = take_text(from->encounter_id, 1, GALLERY_ENCOUNTER_MAX, head.encounter);

	if (error || !loader->pictures)
		return BM_EDUMP;
	loader->stream.counts.images++;
	load_count_bytes(loader, head.len);
	error = load_begin(loader);
	if (!error)
		error = gallery_stow_image(loader->store, &loader->txn,
					   (struct bytes){from->data.data, head.len},
					   &loader->arena, &image);
	if (!error) {
		const struct bytes parts[] = {{(const uint8_t *)&head, sizeof(head)}, image.ticket};

		error = sorter_add(loader->pictures, image.pseudonym, parts, 2);
	}
	return error == BM_EIMGSIZE ? BM_EDUMP : error ? error : end_batch(loader);
}

static int load_put_subject_aside(struct loader *loader, const Biomatch__V1__DumpSubject *from)
{
	int error = take_text(from->subject_id, 1, GALLERY_SUBJECT_MAX, loader->subject);

	if (error || !*loader->gallery.name || !from->n_encounters ||
	    from->n_encounters > GALLERY_MAX_ENCOUNTERS)
		return BM_EDUMP;
	loader->stream.counts.subjects++;
	loader->stream.counts.encounters += from->n_encounters;
	if (!loader->subjects)
		error = load_open_sorters(loader);
	if (!error && !loader->in_txn)
		error = load_begin(loader);
	if (!error)
		error = gallery_owner(loader->store, &loader->txn, loader->gallery.name,
				      loader->subject, loader->owner);
	return error ? error
		     : sorter_add(loader->subjects, loader->owner + sizeof(uint32_t),
				  &loader->packed, 1);
}

static int load_item(struct loader *loader, const char *gallery, const Biomatch__V1__DumpItem *from)
{
	const struct carried item = {from->name,
				     from->list,
				     from->subject_ids,
				     from->n_subject_ids,
				     {from->content.data, from->content.len}};
	int error = (!gallery || *gallery) && !loader->ended ? load_begin(loader) : BM_EDUMP;

	if (!error)
		error = carry_put(loader->store, &loader->txn, gallery, &item, loader->now_ms);
	load_count_bytes(loader, item.content.len);
	return error == BM_EINVAL ? BM_EDUMP : error ? error : end_batch(loader);
}

static int load_items(struct loader *loader, const Biomatch__V1__DumpRecord *record)
{
	int error = 0;

	loader->stream.counts.items += record->n_items;
	for (size_t i = 0; !error && i < record->n_items; i++)
		error = load_item(loader, loader->gallery.name, record->items[i]);
	for (size_t i = 0; !error && i < record->n_optional_items; i++) {
		if (kind_of(bytes_of_text(record->optional_items[i]->name)))
			error = load_item(loader, loader->gallery.name, record->optional_items[i]);
	}
	for (size_t i = 0; !error && i < record->n_store_items; i++) {
		const struct kind *kind = kind_of(bytes_of_text(record->store_items[i]->name));

		if (kind && kind->dump != DUMP_NO)
			error = load_item(loader, NULL, record->store_items[i]);
	}
	return error;
}

/* The trace of where all this came from, in the transaction that completes it. */
static int load_leave_entry(struct loader *loader)
{
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	ProtobufCBinaryData input = {sizeof(loader->digest), loader->digest};
	struct audit_receipt receipt;
	int error = load_begin(loader);

	if (error)
		return error;
	wire_set_time(&time, loader->now_ms);
	entry.time = &time;
	entry.operation = (char *)(uintptr_t) "load";
	entry.outcome = (char *)(uintptr_t) "DONE";
	entry.inputs = &input;
	entry.n_inputs = 1;
	return audit_append(&loader->txn, &entry, &receipt);
}

static int load_end(struct loader *loader, const Biomatch__V1__DumpEnd *end)
{
	const struct dump_counts *counts = &loader->stream.counts;
	uint8_t more;
	int error;

	if (end->galleries != counts->galleries || end->subjects != counts->subjects ||
	    end->encounters != counts->encounters || end->images != counts->images ||
	    end->items != counts->items || end->sha256.len != DUMP_DIGEST_LEN ||
	    memcmp(end->sha256.data, loader->digest, DUMP_DIGEST_LEN) != 0)
		return BM_EDUMP;
	/* Nothing follows the end. */
	if (!stream_read(&loader->stream, &more, 1))
		return BM_EDUMP;
	loader->ended = true;
	error = load_commit(loader, load_sorted(loader));
	if (!error)
		error = gallery_make_up_expiry(loader->store);
	if (!error)
		error = load_leave_entry(loader);
	if (!error)
		error = load_commit(loader, 0);
	return error ? error : maintain(loader);
}

static int load_record(struct loader *loader, const Biomatch__V1__DumpRecord *record)
{
	int error;

	if (!loader->began && record->kind_case != BIOMATCH__V1__DUMP_RECORD__KIND_HEADER)
		return BM_EDUMP;
	switch (record->kind_case) {
	case BIOMATCH__V1__DUMP_RECORD__KIND_HEADER:
		return load_header(loader, record->header);
	case BIOMATCH__V1__DUMP_RECORD__KIND_GALLERY:
		error = load_sorted(loader);
		return error ? error : load_gallery(loader, record->gallery);
	case BIOMATCH__V1__DUMP_RECORD__KIND_SUBJECT:
		return load_put_subject_aside(loader, record->subject);
	case BIOMATCH__V1__DUMP_RECORD__KIND_IMAGE:
		return load_put_picture_aside(loader, record->image);
	case BIOMATCH__V1__DUMP_RECORD__KIND_END:
		return load_end(loader, record->end);
	default:
		return record->n_items || record->n_optional_items || record->n_store_items
			       ? 0
			       : BM_EDUMP;
	}
}

int dump_load_from(struct gallery_store *store, struct db *db, int64_t now_ms,
		   uint64_t changes_kept, struct dump_source source, struct dump_counts *counts)
{
	struct loader *loader = calloc(1, sizeof(*loader));
	const Biomatch__V1__DumpRecord *record;
	int error;

	*counts = (struct dump_counts){0};
	if (!loader)
		return BM_ENOMEM;
	loader->store = store;
	loader->db = db;
	loader->now_ms = now_ms;
	loader->changes_kept = changes_kept;
	arena_init(&loader->sorted, DUMP_RECORD_MAX + 2 * DUMP_MEMORY);
	arena_init(&loader->arena, DUMP_RECORD_MAX + DUMP_MEMORY);
	gallery_defer_expiry(store);
	error = stream_open(&loader->stream, -1);
	loader->stream.source = source;
	while (!error && !loader->ended) {
		error = read_record(loader, &record);
		if (!error)
			error = load_record(loader, record);
		if (!error)
			error = load_items(loader, record);
	}
	error = load_commit(loader, error);
	gallery_store_keep_changes(store, true);
	sorter_close(loader->subjects);
	sorter_close(loader->pictures);
	arena_deinit(&loader->sorted);
	*counts = loader->stream.counts;
	stream_close(&loader->stream);
	arena_deinit(&loader->arena);
	bytes_discard(loader, sizeof(*loader));
	return error;
}

int dump_load(struct gallery_store *store, struct db *db, int64_t now_ms, uint64_t changes_kept,
	      int fd, struct dump_counts *counts)
{
	struct dump_stream file = {.fd = fd};
	const int error = dump_load_from(store, db, now_ms, changes_kept,
					 (struct dump_source){stream_next_of_file, &file}, counts);

	stream_close(&file);
	return error;
}
