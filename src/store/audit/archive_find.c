/* Finds a person's entries in an archive through its index. */
#include <stdlib.h>

#include "archive_format.h"
#include "entry.h"

struct find {
	struct audit_finder *finder;
	struct audit_export *file;
	struct audit_archive_summary summary;
	struct archive_block block;
	/* The offsets of the entries, in rows without a pseudonym. */
	struct archive_rows hits;
	struct arena arena;
};

static int find_read_block(struct find *f, uint64_t number)
{
	const uint64_t from_end = END_FIELD_LEN + (f->summary.blocks - number) * BLOCK_FIELD_LEN;
	const struct bytes block = {f->file->entry, sizeof(f->block)};
	size_t len;
	int error;

	if (fseeko(f->file->file, -(off_t)from_end, SEEK_END))
		return BM_EAUDIT;
	error = export_read_field(f->file->file, TAG_INDEX, f->file->entry, &len);
	if (error || len != block.len || db_record_check(block, len))
		return error ? error : BM_EAUDIT;
	memcpy(&f->block, block.data, len);
	return 0;
}

static int find_compare(const struct archive_row *row, const uint8_t *pseudonym)
{
	return memcmp(row->pseudonym, pseudonym, sizeof(row->pseudonym));
}

/* Finds the first block that does not end before the pseudonym. */
static int find_first_block(struct find *f, const uint8_t *pseudonym, uint64_t *out)
{
	uint64_t low = 0, high = f->summary.blocks;

	while (low < high) {
		const uint64_t middle = low + (high - low) / 2;
		const int error = find_read_block(f, middle);

		if (error)
			return error;
		if (find_compare(&f->block.rows[BLOCK_ROWS - 1], pseudonym) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	*out = low;
	return 0;
}

static int find_look_up(struct find *f, const uint8_t *pseudonym)
{
	uint64_t number = 0;
	int error = find_first_block(f, pseudonym, &number);

	for (; !error && number < f->summary.blocks; number++) {
		error = find_read_block(f, number);
		for (size_t i = 0; !error && i < BLOCK_ROWS; i++) {
			struct archive_row hit = f->block.rows[i];
			const int order = find_compare(&hit, pseudonym);

			if (order > 0 || bytes_get_be64(hit.offset) > INT64_MAX)
				return 0;
			memset(hit.pseudonym, 0, sizeof(hit.pseudonym));
			error = order ? 0 : archive_rows_add(&f->hits, &hit);
		}
	}
	return error;
}

static int find_read_at(struct find *f, off_t offset, struct bytes *packed)
{
	const int error = fseeko(f->file->file, offset, SEEK_SET)
				  ? BM_EAUDIT
				  : audit_export_next(f->file, packed);

	return error || packed->len ? error : BM_EAUDIT;
}

static bool find_is_wanted(const struct audit_finder *finder, struct bytes packed)
{
	for (size_t i = 0; i < finder->n_pseudonyms; i++) {
		if (memmem(packed.data, packed.len, finder->pseudonyms[i], KEYS_PSEUDONYM_LEN))
			return true;
	}
	return false;
}

/* Follows the chain from an entry to the next signature; *end is the offset after that. */
static int find_prove(struct find *f, off_t offset, off_t *end)
{
	struct audit_chain *chain = &f->finder->chain;
	const Biomatch__V1__AuditEntry *entry;
	Biomatch__V1__AuditEntry *first;
	struct bytes packed;
	int error = find_read_at(f, offset, &packed);

	arena_reset(&f->arena);
	if (!error)
		error = entry_unpack(packed, &f->arena, &first);
	if (error)
		return error;
	*chain = (struct audit_chain){
		.trust = f->finder->trust,
		.next = first->sequence,
		.fault = "is missing: the entries do not end with a signature"};
	while (!error && !chain->checkpoints) {
		arena_reset(&f->arena);
		error = packed.len ? audit_chain_take(chain, packed, &f->arena, &entry) : BM_EAUDIT;
		*end = ftello(f->file->file);
		if (!error && !chain->checkpoints)
			error = audit_export_next(f->file, &packed);
	}
	return error;
}

/* Reads the proven entries again, from their first one on, so that only they can be taken. */
static int find_take_proven(struct find *f, off_t offset, off_t end)
{
	struct bytes packed;
	int error = find_read_at(f, offset, &packed);

	while (!error && packed.len) {
		if (find_is_wanted(f->finder, packed))
			error = f->finder->take(f->finder->ctx, packed);
		if (error || ftello(f->file->file) >= end)
			break;
		error = audit_export_next(f->file, &packed);
	}
	return error;
}

static int find_take_hits(struct find *f)
{
	off_t proven = 0;
	int error = 0;

	archive_rows_sort(&f->hits);
	for (size_t i = 0; !error && i < f->hits.n; i++) {
		const off_t offset = (off_t)bytes_get_be64(f->hits.at[i].offset);

		if (offset < proven)
			continue;
		error = find_prove(f, offset, &proven);
		if (!error)
			error = find_take_proven(f, offset, proven);
	}
	return error;
}

int audit_archive_find(const char *path, struct audit_finder *finder)
{
	struct find f = {.finder = finder};
	int error = archive_open(path, &f.file, &f.summary);

	finder->chain = (struct audit_chain){.fault = "is no part of an archive"};
	if (error)
		return error == BM_EINVAL ? BM_EAUDIT : error;
	finder->chain.next = f.summary.head.sequence;
	finder->chain.fault = "is followed by a damaged index";
	arena_init(&f.arena, 64 * AUDIT_ENTRY_MAX);
	for (size_t i = 0; !error && i < finder->n_pseudonyms; i++)
		error = find_look_up(&f, finder->pseudonyms[i]);
	if (!error)
		error = find_take_hits(&f);
	arena_deinit(&f.arena);
	free(f.hits.at);
	archive_close(f.file);
	return error;
}
