/* Writes an archive, and checks one by making its index and its summary again. */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "archive_format.h"
#include "entry.h"

struct audit_archiver {
	FILE *file;
	struct archive_rows rows;
	uint64_t first, next;
	/* The state at the last checkpoint. */
	struct audit_receipt head;
	size_t signed_rows;
	off_t signed_end;
};

int archive_rows_add(struct archive_rows *rows, const struct archive_row *row)
{
	if (rows->n == rows->room) {
		const size_t room = rows->room ? 2 * rows->room : 256;
		struct archive_row *grown = reallocarray(rows->at, room, sizeof(*grown));

		if (!grown)
			return BM_ENOMEM;
		rows->at = grown;
		rows->room = room;
	}
	rows->at[rows->n++] = *row;
	return 0;
}

static int archive_compare_rows(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct archive_row));
}

void archive_rows_sort(struct archive_rows *rows)
{
	size_t kept = 1;

	if (!rows->n)
		return;
	qsort(rows->at, rows->n, sizeof(*rows->at), archive_compare_rows);
	for (size_t i = 1; i < rows->n; i++) {
		if (archive_compare_rows(&rows->at[i], &rows->at[kept - 1]))
			rows->at[kept++] = rows->at[i];
	}
	rows->n = kept;
}

struct archive_entry {
	struct archive_rows *rows;
	struct archive_row row;
};

static int archive_take_pseudonym(void *ctx, const uint8_t *pseudonym)
{
	struct archive_entry *entry = ctx;
	const struct archive_rows *rows = entry->rows;

	memcpy(entry->row.pseudonym, pseudonym, sizeof(entry->row.pseudonym));
	/* A verification names its subject twice. */
	if (rows->n && !archive_compare_rows(&rows->at[rows->n - 1], &entry->row))
		return 0;
	return archive_rows_add(entry->rows, &entry->row);
}

static int archive_index_entry(struct archive_rows *rows, struct bytes packed, off_t offset)
{
	struct archive_entry entry = {.rows = rows};

	bytes_put_be64(entry.row.offset, (uint64_t)offset);
	return offset < 0 ? BM_EIO : entry_each_pseudonym(packed, archive_take_pseudonym, &entry);
}

/* Passes the fields that follow the entries to a function that writes or compares them. */
static int archive_each_field(struct archive_rows *rows, uint64_t first,
			      const struct audit_receipt *head,
			      int (*take)(void *ctx, enum tag tag, struct bytes value), void *ctx)
{
	struct archive_block block;
	struct archive_end end;
	size_t blocks = 0;
	int error = 0;

	archive_rows_sort(rows);
	for (size_t at = 0; !error && at < rows->n; at += BLOCK_ROWS, blocks++) {
		const size_t n = rows->n - at < BLOCK_ROWS ? rows->n - at : BLOCK_ROWS;

		memset(&block, 0xff, sizeof(block));
		memcpy(block.rows, rows->at + at, n * sizeof(*rows->at));
		db_record_stamp(&block, sizeof(block));
		error = take(ctx, TAG_INDEX,
			     (struct bytes){(const uint8_t *)&block, sizeof(block)});
	}
	bytes_put_be64(end.first, first);
	bytes_put_be64(end.last, head->sequence);
	bytes_put_be64(end.blocks, blocks);
	memcpy(end.hash, head->hash, AUDIT_HASH_LEN);
	db_record_stamp(&end, sizeof(end));
	return error ? error
		     : take(ctx, TAG_SUMMARY, (struct bytes){(const uint8_t *)&end, sizeof(end)});
}

int audit_archiver_open(FILE *file, uint64_t first, struct audit_archiver **out)
{
	const int error = export_write_field(file, TAG_FORMAT, bytes_of_text(ARCHIVE_FORMAT));

	if (error)
		return error;
	*out = malloc(sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	**out = (struct audit_archiver){.file = file, .first = first, .next = first};
	return 0;
}

void audit_archiver_close(struct audit_archiver *archiver)
{
	if (!archiver)
		return;
	free(archiver->rows.at);
	free(archiver);
}

int audit_archiver_add(struct audit_archiver *archiver, struct bytes packed)
{
	const uint64_t sequence = archiver->next++;
	struct audit_facts facts;
	int error = audit_read_facts(packed, &facts);

	if (!error)
		error = archive_index_entry(&archiver->rows, packed, ftello(archiver->file));
	if (!error)
		error = audit_export_add(archiver->file, packed);
	if (error || facts.operation.len != strlen(AUDIT_CHECKPOINT) ||
	    memcmp(facts.operation.data, AUDIT_CHECKPOINT, facts.operation.len) != 0)
		return error;
	archiver->head.sequence = sequence;
	archiver->signed_rows = archiver->rows.n;
	archiver->signed_end = ftello(archiver->file);
	return audit_hash(packed, archiver->head.hash);
}

const struct audit_receipt *audit_archiver_head(const struct audit_archiver *archiver)
{
	return &archiver->head;
}

static int archive_write_field(void *ctx, enum tag tag, struct bytes value)
{
	return export_write_field(ctx, tag, value);
}

int audit_archiver_finish(struct audit_archiver *archiver)
{
	FILE *file = archiver->file;
	int error;

	assert(archiver->head.sequence);
	if (fflush(file) || ftruncate(fileno(file), archiver->signed_end) ||
	    fseeko(file, archiver->signed_end, SEEK_SET))
		return BM_EIO;
	archiver->rows.n = archiver->signed_rows;
	error = archive_each_field(&archiver->rows, archiver->first, &archiver->head,
				   archive_write_field, file);
	return !error && fflush(file) ? BM_EIO : error;
}

static int archive_read_summary(struct audit_export *x, struct audit_archive_summary *out)
{
	const off_t entries = ftello(x->file);
	struct archive_end end;
	size_t len;
	int error;

	if (fseeko(x->file, -(off_t)END_FIELD_LEN, SEEK_END))
		return errno == EINVAL ? BM_EAUDIT : BM_EIO;
	error = export_read_field(x->file, TAG_SUMMARY, x->entry, &len);
	if (error || len != sizeof(end) || db_record_check((struct bytes){x->entry, len}, len))
		return error ? error : BM_EAUDIT;
	memcpy(&end, x->entry, sizeof(end));
	out->first = bytes_get_be64(end.first);
	out->head.sequence = bytes_get_be64(end.last);
	memcpy(out->head.hash, end.hash, AUDIT_HASH_LEN);
	out->blocks = bytes_get_be64(end.blocks);
	if (!out->first || out->first > out->head.sequence ||
	    out->blocks > (uint64_t)ftello(x->file) / BLOCK_FIELD_LEN)
		return BM_EAUDIT;
	return fseeko(x->file, entries, SEEK_SET) ? BM_EIO : 0;
}

void archive_close(struct audit_export *file)
{
	const int why = errno;

	audit_export_close(file);
	errno = why;
}

int archive_open(const char *path, struct audit_export **file,
		 struct audit_archive_summary *summary)
{
	int error = audit_export_open(path, file);

	if (error)
		return error == BM_EAUDIT ? BM_EINVAL : error;
	error = (*file)->is_archive ? archive_read_summary(*file, summary) : BM_EINVAL;
	if (error)
		archive_close(*file);
	return error;
}

int audit_archive_describe(const char *path, struct audit_archive_summary *out)
{
	struct audit_export *file;
	const int error = archive_open(path, &file, out);

	if (!error)
		archive_close(file);
	return error;
}

static int archive_walk(struct audit_export *x, const struct audit_receipt *receipt,
			struct archive_rows *rows, struct audit_verdict *out)
{
	const Biomatch__V1__AuditEntry *entry;
	struct audit_chain *chain = &out->chain;
	off_t offset = ftello(x->file);
	uint64_t signed_at = 0;
	struct bytes packed;
	struct arena arena;
	int error;

	arena_init(&arena, 64 * AUDIT_ENTRY_MAX);
	while (!(error = audit_export_next(x, &packed)) && packed.len) {
		error = audit_chain_take(chain, packed, &arena, &entry);
		if (!error)
			error = archive_index_entry(rows, packed, offset);
		if (error)
			break;
		if (entry->signature.len && !audit_is_substitute(packed))
			signed_at = entry->sequence;
		if (receipt && receipt->sequence == entry->sequence)
			out->receipt_found =
				!memcmp(receipt->hash, chain->head.hash, AUDIT_HASH_LEN);
		if (receipt && audit_had_receipt(entry, receipt, &arena))
			out->receipt_found = true;
		offset = ftello(x->file);
		arena_reset(&arena);
	}
	arena_deinit(&arena);
	if (error || (signed_at && signed_at == chain->head.sequence))
		return error;
	chain->fault = "is missing: the entries do not end with a signature";
	return BM_EAUDIT;
}

static int archive_compare_field(void *ctx, enum tag tag, struct bytes value)
{
	struct audit_export *x = ctx;
	size_t len;
	const int error = export_read_field(x->file, tag, x->entry, &len);

	if (error)
		return error;
	return len == value.len && !memcmp(x->entry, value.data, len) ? 0 : BM_EAUDIT;
}

static int archive_check_end(struct audit_export *x, struct archive_rows *rows, uint64_t first,
			     struct audit_chain *chain)
{
	int error = archive_each_field(rows, first, &chain->head, archive_compare_field, x);

	if (!error && getc(x->file) != EOF)
		error = BM_EAUDIT;
	if (error == BM_EAUDIT) {
		chain->next = chain->head.sequence;
		chain->fault = "is followed by an index or a summary that does not fit the entries";
	}
	return error;
}

int audit_archive_verify(const char *path, const struct audit_trust *trust,
			 const struct audit_receipt *receipt, struct audit_verdict *out)
{
	struct audit_archive_summary summary;
	struct archive_rows rows = {0};
	struct audit_export *file;
	int error = archive_open(path, &file, &summary);

	*out = (struct audit_verdict){
		.chain = {.trust = trust, .fault = "is no part of an archive"}};
	if (error)
		return error == BM_EINVAL ? BM_EAUDIT : error;
	out->chain.next = summary.first;
	error = archive_walk(file, receipt, &rows, out);
	if (!error)
		error = archive_check_end(file, &rows, summary.first, &out->chain);
	free(rows.at);
	archive_close(file);
	return error;
}
