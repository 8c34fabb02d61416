/* Writes the galleries of a store as a dump (dump.h). */
#include <stdlib.h>

#include "base/version.h"
#include "net/wire/wire.h"
#include "store/gallery/carry.h"
#include "store/gallery/kinds.h"
#include "store/gallery/mend.h"
#include "stream.h"

/* With all their fields they stay below WIRE_MAX_FIELDS. */
#define ITEMS_AT_ONCE 384
/* The tag and the length before an item. */
#define ITEM_FRAME 8
/* An item of at most this size fits into a record beside any other item. */
#define ITEM_SMALL ((DUMP_RECORD_MAX - GALLERY_IMAGE_MAX) / 4)

/* What a subject's record is made in. */
struct writer {
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery; /* whose subjects are written */
	struct dump_stream stream;
	struct arena arena;
	struct carry_place items;   /* of the gallery */
	bool has_items;             /* that are still to be written; never for the digest */
	struct carry_place unowned; /* the same for the items of no gallery */
	bool has_unowned;
	struct arena item, record; /* one item; those of one record */
};

static int write_record(struct dump_stream *stream, const Biomatch__V1__DumpRecord *record)
{
	uint8_t *packed, head[4];
	size_t len;
	int error = wire_pack(&record->base, &packed, &len);

	if (error)
		return error;
	assert(len <= DUMP_RECORD_MAX);
	bytes_put_be32(head, (uint32_t)len);
	error = stream_write(stream, head, sizeof(head));
	if (!error)
		error = stream_write(stream, packed, len);
	bytes_discard(packed, len);
	return error;
}

static bool write_is_optional(const struct carried *item)
{
	return kind_of(bytes_of_text(item->name))->dump == DUMP_OPTIONAL;
}

static size_t write_count_items(const Biomatch__V1__DumpRecord *record)
{
	return record->n_items + record->n_optional_items + record->n_store_items;
}

/* Copies an item into the record's arena, unless it is larger than the room. */
static int add_item(struct writer *writer, const struct carried *from, size_t *room,
		    Biomatch__V1__DumpRecord *record)
{
	Biomatch__V1__DumpItem item = BIOMATCH__V1__DUMP_ITEM__INIT;
	ProtobufCMessage *copy;
	uint8_t *packed;
	size_t len;
	int error;

	item.name = from->name;
	item.list = from->list;
	item.subject_ids = from->subjects;
	item.n_subject_ids = from->n_subjects;
	item.content =
		(ProtobufCBinaryData){from->content.len, (uint8_t *)(uintptr_t)from->content.data};
	len = protobuf_c_message_get_packed_size(&item.base);
	if (len + ITEM_FRAME > *room)
		return BM_ETOOBIG;
	*room -= len + ITEM_FRAME;
	packed = arena_alloc(&writer->item, len);
	if (!packed)
		return BM_ENOMEM;
	protobuf_c_message_pack(&item.base, packed);
	error = wire_unpack(item.base.descriptor, &writer->record, (struct bytes){packed, len},
			    &copy);
	if (!error && kind_of(bytes_of_text(from->name))->owners == OWNERS_NOBODY)
		record->store_items[record->n_store_items++] = (Biomatch__V1__DumpItem *)copy;
	else if (!error && write_is_optional(from))
		record->optional_items[record->n_optional_items++] = (Biomatch__V1__DumpItem *)copy;
	else if (!error)
		record->items[record->n_items++] = (Biomatch__V1__DumpItem *)copy;
	return error;
}

/*
 * Release 1.2 refuses a record that has only unknown fields. So a record that would begin with an
 * optional item first repeats a small ordinary item of the gallery.
 */
static int write_lead_item(struct writer *writer, size_t *room, Biomatch__V1__DumpRecord *record)
{
	struct carry_place place = writer->items;
	struct carried item;
	int error = carry_next(writer->snapshot, &writer->gallery, &place, &writer->item, &item);

	if (error || !write_is_optional(&item))
		return error == BM_ENOREFERENCE ? 0 : error;
	place = (struct carry_place){0};
	while (!error && (write_is_optional(&item) || item.content.len > ITEM_SMALL))
		error = carry_next(writer->snapshot, &writer->gallery, &place, &writer->item,
				   &item);
	if (error)
		return error == BM_ENOREFERENCE ? 0 : error;
	return add_item(writer, &item, room, record);
}

/* Adds as many items of no gallery as fit. */
static int write_add_unowned(struct writer *writer, size_t *room, Biomatch__V1__DumpRecord *record)
{
	struct carry_place next = writer->unowned;
	struct carried item;
	int error = 0;

	while (!error && writer->has_unowned && write_count_items(record) < ITEMS_AT_ONCE) {
		error = carry_next_unowned(writer->snapshot, &next, &writer->item, &item);
		writer->has_unowned = error != BM_ENOREFERENCE;
		if (!error)
			error = add_item(writer, &item, room, record);
		if (!error)
			writer->unowned = next;
	}
	return error == BM_ENOREFERENCE || error == BM_ETOOBIG ? 0 : error;
}

/*
 * Writes a record with as many of the gallery's items as fit. Earlier versions skip a field that
 * they do not know, but refuse such a record, so items get records of their own only at the end.
 */
static int write_with_items(struct writer *writer, Biomatch__V1__DumpRecord *record)
{
	size_t room = DUMP_RECORD_MAX - protobuf_c_message_get_packed_size(&record->base);
	Biomatch__V1__DumpItem *items[ITEMS_AT_ONCE], *optional[ITEMS_AT_ONCE],
		*unowned[ITEMS_AT_ONCE];
	struct carry_place next = writer->items;
	struct carried item;
	int error = 0;

	record->items = items;
	record->optional_items = optional;
	record->store_items = unowned;
	if (!record->kind_case && writer->has_items)
		error = write_lead_item(writer, &room, record);
	else
		error = write_add_unowned(writer, &room, record);
	while (!error && writer->has_items && write_count_items(record) < ITEMS_AT_ONCE) {
		error = carry_next(writer->snapshot, &writer->gallery, &next, &writer->item, &item);
		writer->has_items = error != BM_ENOREFERENCE;
		if (!error)
			error = add_item(writer, &item, &room, record);
		if (error)
			break;
		writer->items = next;
		writer->stream.counts.findings += dump_is_finding(bytes_of_text(item.name));
	}
	writer->stream.counts.items += record->n_items;
	if (!error || error == BM_ENOREFERENCE || error == BM_ETOOBIG)
		error = record->kind_case || write_count_items(record)
				? write_record(&writer->stream, record)
				: 0;
	record->items = record->optional_items = record->store_items = NULL;
	arena_reset(&writer->item);
	arena_reset(&writer->record);
	return error;
}

static int write_items_left(struct writer *writer, const bool *are_left)
{
	int error = 0;

	while (!error && *are_left) {
		Biomatch__V1__DumpRecord record = BIOMATCH__V1__DUMP_RECORD__INIT;

		error = write_with_items(writer, &record);
	}
	return error;
}

static void set_time(Google__Protobuf__Timestamp *to, int64_t ms)
{
	google__protobuf__timestamp__init(to);
	wire_set_time(to, ms);
}

static Google__Protobuf__Timestamp *new_time(struct arena *arena, int64_t ms)
{
	Google__Protobuf__Timestamp *out = arena_alloc(arena, sizeof(*out));

	if (out)
		set_time(out, ms);
	return out;
}

static int write_header(struct writer *writer, int64_t now_ms)
{
	Biomatch__V1__DumpRecord record = BIOMATCH__V1__DUMP_RECORD__INIT;
	Biomatch__V1__DumpHeader header = BIOMATCH__V1__DUMP_HEADER__INIT;
	Google__Protobuf__Timestamp made_at;

	set_time(&made_at, now_ms);
	header.format = (char *)(uintptr_t)DUMP_FORMAT;
	header.made_at = &made_at;
	header.software = (char *)(uintptr_t)bm_version;
	record.kind_case = BIOMATCH__V1__DUMP_RECORD__KIND_HEADER;
	record.header = &header;
	writer->has_unowned = true;
	return write_with_items(writer, &record);
}

static int write_gallery(struct writer *writer)
{
	const struct gallery_info *info = &writer->gallery;
	Biomatch__V1__DumpRecord record = BIOMATCH__V1__DUMP_RECORD__INIT;
	Biomatch__V1__DumpGallery gallery = BIOMATCH__V1__DUMP_GALLERY__INIT;
	Biomatch__V1__IdRule rule = BIOMATCH__V1__ID_RULE__INIT;
	Google__Protobuf__Timestamp created_at;

	set_time(&created_at, info->created_ms);
	gallery.name = (char *)(uintptr_t)info->name;
	gallery.model = (char *)(uintptr_t)info->model;
	gallery.model_digest =
		(ProtobufCBinaryData){sizeof(info->digest), (uint8_t *)(uintptr_t)info->digest};
	gallery.dimension = info->dim;
	gallery.created_at = &created_at;
	rule.pattern = (char *)(uintptr_t)info->id_rule.pattern;
	rule.letter_case = (Biomatch__V1__LetterCase)info->id_rule.letter_case;
	rule.ignored = (char *)(uintptr_t)info->id_rule.ignored;
	gallery.id_rule = id_rule_is_set(&info->id_rule) ? &rule : NULL;
	record.kind_case = BIOMATCH__V1__DUMP_RECORD__KIND_GALLERY;
	record.gallery = &gallery;
	writer->stream.counts.galleries++;
	writer->items = (struct carry_place){0};
	writer->has_items = writer->stream.fd >= 0;
	return write_with_items(writer, &record);
}

static int fill_encounter(struct arena *arena, const struct gallery_dumped *from, size_t i,
			  uint32_t dim, Biomatch__V1__DumpEncounter **out)
{
	const struct gallery_encounter *encounter = &from->encounters[i];
	Biomatch__V1__DumpEncounter *to = arena_alloc(arena, sizeof(*to));
	Biomatch__V1__Encounter *facts = arena_alloc(arena, sizeof(*facts));

	if (!to || !facts)
		return BM_ENOMEM;
	biomatch__v1__dump_encounter__init(to);
	biomatch__v1__encounter__init(facts);
	facts->encounter_id = (char *)(uintptr_t)encounter->id;
	facts->encounter_type = (char *)(uintptr_t)encounter->type;
	facts->site = (char *)(uintptr_t)encounter->site;
	facts->recognisability = encounter->recognisability;
	if (encounter->inactive)
		facts->status = BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_INACTIVE;
	facts->captured_at = new_time(arena, encounter->captured_ms);
	facts->enrolled_at = new_time(arena, encounter->enrolled_ms);
	if (encounter->expires_ms != GALLERY_NEVER) {
		facts->expires_at = new_time(arena, encounter->expires_ms);
		if (!facts->expires_at)
			return BM_ENOMEM;
	}
	to->facts = facts;
	to->template_ = (ProtobufCBinaryData){dim * sizeof(float),
					      (uint8_t *)(uintptr_t)(from->templates + i * dim)};
	*out = to;
	return facts->captured_at && facts->enrolled_at ? 0 : BM_ENOMEM;
}

static int fill_hold(struct arena *arena, const struct gallery_hold *from,
		     Biomatch__V1__LegalHold **out)
{
	Biomatch__V1__LegalHold *to = arena_alloc(arena, sizeof(*to));

	if (!to)
		return BM_ENOMEM;
	biomatch__v1__legal_hold__init(to);
	to->matter = (char *)(uintptr_t)from->matter;
	to->placed_at = new_time(arena, from->placed_ms);
	*out = to;
	return to->placed_at ? 0 : BM_ENOMEM;
}

static int write_image(struct writer *writer, const char *subject, const char *encounter)
{
	Biomatch__V1__DumpRecord record = BIOMATCH__V1__DUMP_RECORD__INIT;
	Biomatch__V1__DumpImage image = BIOMATCH__V1__DUMP_IMAGE__INIT;
	struct bytes picture;
	int error;

	arena_reset(&writer->arena);
	error = gallery_image(writer->snapshot, &writer->gallery, subject, encounter,
			      &writer->arena, &picture);
	if (error)
		return gallery_pass_damage(writer->snapshot, error);
	image.encounter_id = (char *)(uintptr_t)encounter;
	image.data = (ProtobufCBinaryData){picture.len, (uint8_t *)(uintptr_t)picture.data};
	record.kind_case = BIOMATCH__V1__DUMP_RECORD__KIND_IMAGE;
	record.image = &image;
	writer->stream.counts.images++;
	return write_record(&writer->stream, &record);
}

static int write_images(struct writer *writer, const struct gallery_dumped *from)
{
	int error = 0;

	for (size_t i = 0; !error && i < from->n; i++) {
		if (from->encounters[i].has_image)
			error = write_image(writer, from->id, from->encounters[i].id);
	}
	return error;
}

static int write_subject(void *ctx, const struct gallery_dumped *from)
{
	struct writer *writer = ctx;
	Biomatch__V1__DumpRecord record = BIOMATCH__V1__DUMP_RECORD__INIT;
	Biomatch__V1__DumpSubject subject = BIOMATCH__V1__DUMP_SUBJECT__INIT;
	Biomatch__V1__DumpEncounter *encounters[GALLERY_MAX_ENCOUNTERS];
	Biomatch__V1__LegalHold *holds[GALLERY_MAX_HOLDS];
	int error = 0;

	arena_reset(&writer->arena);
	for (size_t i = 0; !error && i < from->n; i++)
		error = fill_encounter(&writer->arena, from, i, writer->gallery.dim,
				       &encounters[i]);
	for (size_t i = 0; !error && i < from->n_holds; i++)
		error = fill_hold(&writer->arena, &from->holds[i], &holds[i]);
	if (error)
		return error;
	subject.subject_id = (char *)(uintptr_t)from->id;
	subject.encounters = encounters;
	subject.n_encounters = from->n;
	subject.holds = holds;
	subject.n_holds = from->n_holds;
	record.kind_case = BIOMATCH__V1__DUMP_RECORD__KIND_SUBJECT;
	record.subject = &subject;
	writer->stream.counts.held += gallery_has_own_holds(&writer->gallery, from);
	writer->stream.counts.subjects++;
	writer->stream.counts.encounters += from->n;
	error = write_with_items(writer, &record);
	return error ? error : write_images(writer, from);
}

static int write_end(struct dump_stream *stream)
{
	Biomatch__V1__DumpRecord record = BIOMATCH__V1__DUMP_RECORD__INIT;
	Biomatch__V1__DumpEnd end = BIOMATCH__V1__DUMP_END__INIT;
	uint8_t digest[DUMP_DIGEST_LEN];
	int error = stream_digest(stream, digest);

	if (error)
		return error;
	end.galleries = stream->counts.galleries;
	end.subjects = stream->counts.subjects;
	end.encounters = stream->counts.encounters;
	end.images = stream->counts.images;
	end.items = stream->counts.items;
	end.sha256 = (ProtobufCBinaryData){sizeof(digest), digest};
	record.kind_case = BIOMATCH__V1__DUMP_RECORD__KIND_END;
	record.end = &end;
	return write_record(stream, &record);
}

static int write_whole_gallery(struct writer *writer)
{
	int error = write_gallery(writer);

	if (!error)
		error = gallery_dump(writer->snapshot, &writer->gallery, write_subject, writer);
	if (!error)
		error = write_items_left(writer, &writer->has_items);
	return error;
}

static int write_derived_galleries(struct writer *writer, int64_t now_ms)
{
	int error = 0;

	writer->gallery.id = 0;
	while (!error && !(error = gallery_derive(writer->snapshot, &writer->gallery))) {
		writer->gallery.created_ms = now_ms;
		writer->stream.counts.derived++;
		error = write_whole_gallery(writer);
	}
	return error == BM_ENOGALLERY ? 0 : error;
}

static int dump_galleries(struct writer *writer)
{
	struct gallery_info *gallery = &writer->gallery;
	size_t n = 1;
	int error = 0;

	while (!error && n) {
		error = gallery_list(writer->snapshot, gallery->name, gallery, 1, &n);
		if (error || !n)
			break;
		error = write_whole_gallery(writer);
	}
	return error;
}

int dump_write(struct gallery_store *store, int64_t now_ms, int fd, struct dump_counts *counts)
{
	struct writer writer = {0};
	int error = gallery_snapshot_open(store, &writer.snapshot);

	if (error)
		return error;
	arena_init(&writer.arena, DUMP_MEMORY);
	error = stream_open(&writer.stream, fd);
	if (!error)
		error = write_header(&writer, now_ms);
	if (!error)
		error = dump_galleries(&writer);
	if (!error)
		error = write_derived_galleries(&writer, now_ms);
	if (!error)
		error = write_items_left(&writer, &writer.has_unowned);
	if (!error)
		error = write_end(&writer.stream);
	if (!error)
		error = stream_flush(&writer.stream);
	*counts = writer.stream.counts;
	stream_close(&writer.stream);
	arena_deinit(&writer.arena);
	gallery_snapshot_close(writer.snapshot);
	return error;
}

static int digest_part(void *ctx, struct bytes part)
{
	uint8_t head[4];
	int error;

	bytes_put_be32(head, (uint32_t)part.len);
	error = stream_take(ctx, head, sizeof(head));
	return error || !part.len ? error : stream_take(ctx, part.data, part.len);
}

int dump_digest(struct gallery_store *store, uint8_t out[DUMP_SHA256_LEN],
		struct changes_place *place)
{
	struct writer writer = {0};
	int error = gallery_snapshot_open(store, &writer.snapshot);

	if (error)
		return error;
	arena_init(&writer.arena, DUMP_MEMORY);
	error = stream_open(&writer.stream, -1);
	if (!error)
		error = gallery_place(writer.snapshot, place);
	if (!error)
		error = dump_galleries(&writer);
	if (!error)
		error = carry_digest(writer.snapshot, digest_part, &writer.stream);
	if (!error)
		error = stream_digest(&writer.stream, out);
	stream_close(&writer.stream);
	arena_deinit(&writer.arena);
	gallery_snapshot_close(writer.snapshot);
	return error;
}
