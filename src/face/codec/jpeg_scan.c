#include "jpeg_scan.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "huffman.h"

#define UNITS_PER_MARK 8
/* Zeros after the data. The end is checked only between MCUs. */
#define PADDING ((size_t)D_MAX_BLOCKS_IN_MCU * HUFFMAN_BLOCK_BYTES)

struct jpeg_scan {
	struct huffman_table dc[NUM_HUFF_TBLS], ac[NUM_HUFF_TBLS];
	struct huffman_block blocks[D_MAX_BLOCKS_IN_MCU];
	size_t n_blocks, n_units;
	uint32_t interval; /* MCUs between two restarts */
	uint8_t *data;     /* without markers and stuffed bytes */
	uint32_t *ends;    /* of each interval, in bits */
	struct huffman_place *marks, place;
	size_t n_marks;
	uint32_t next; /* the MCU at `place` */
};

static bool jpeg_scan_load_tables(struct huffman_table *to, JHUFF_TBL *const *from, bool is_dc)
{
	for (int i = 0; i < NUM_HUFF_TBLS; i++) {
		if (from[i] && !huffman_init(&to[i], from[i]->bits, from[i]->huffval, is_dc))
			return false;
	}
	return true;
}

static bool jpeg_scan_load_blocks(struct jpeg_scan *scan, const struct jpeg_decompress_struct *jpeg)
{
	scan->n_blocks = (size_t)jpeg->blocks_in_MCU;
	for (size_t i = 0; i < scan->n_blocks; i++) {
		const int component = jpeg->MCU_membership[i];
		const int dc = jpeg->cur_comp_info[component]->dc_tbl_no;
		const int ac = jpeg->cur_comp_info[component]->ac_tbl_no;

		if (dc >= NUM_HUFF_TBLS || ac >= NUM_HUFF_TBLS || !jpeg->dc_huff_tbl_ptrs[dc] ||
		    !jpeg->ac_huff_tbl_ptrs[ac])
			return false;
		scan->blocks[i] = (struct huffman_block){&scan->dc[dc], &scan->ac[ac], component};
	}
	return jpeg_scan_load_tables(scan->dc, jpeg->dc_huff_tbl_ptrs, true) &&
	       jpeg_scan_load_tables(scan->ac, jpeg->ac_huff_tbl_ptrs, false);
}

/* Copies the data up to the next marker, and returns that marker. Returns 0 at the file's end. */
static unsigned jpeg_scan_unstuff(const uint8_t **from, const uint8_t *end, uint8_t **to)
{
	const uint8_t *found;

	while ((found = memchr(*from, 0xff, (size_t)(end - *from))) && found + 1 < end) {
		*to = mempcpy(*to, *from, (size_t)(found - *from) + !found[1]);
		*from = found + 2;
		if (found[1])
			return found[1];
	}
	return 0;
}

static bool jpeg_scan_load_data(struct jpeg_scan *scan, const struct jpeg_source_mgr *source)
{
	const uint8_t *from = source->next_input_byte, *end = from + source->bytes_in_buffer;
	const size_t n = howmany(scan->n_units, scan->interval);
	uint8_t *to = scan->data = malloc(source->bytes_in_buffer + PADDING);

	scan->ends = malloc(n * sizeof(*scan->ends));
	if (!to || !scan->ends)
		return false;
	for (size_t i = 0; i < n; i++) {
		if (jpeg_scan_unstuff(&from, end, &to) !=
		    (i + 1 < n ? JPEG_RST0 + i % 8 : JPEG_EOI))
			return false;
		scan->ends[i] = 8 * (uint32_t)(to - scan->data);
	}
	memset(to, 0, PADDING);
	return true;
}

struct jpeg_scan *jpeg_scan_new(const struct jpeg_decompress_struct *jpeg)
{
	struct jpeg_scan *scan = calloc(1, sizeof(*scan));

	if (!scan)
		return NULL;
	scan->n_units = (size_t)jpeg->MCUs_per_row * jpeg->MCU_rows_in_scan;
	scan->interval = jpeg->restart_interval ?: (uint32_t)scan->n_units;
	scan->marks = calloc(scan->n_units / UNITS_PER_MARK + 1, sizeof(*scan->marks));
	scan->n_marks = 1;
	if (scan->marks && jpeg_scan_load_blocks(scan, jpeg) &&
	    jpeg_scan_load_data(scan, jpeg->src))
		return scan;
	jpeg_scan_free(scan);
	return NULL;
}

void jpeg_scan_free(struct jpeg_scan *scan)
{
	if (!scan)
		return;
	free(scan->data);
	free(scan->ends);
	free(scan->marks);
	free(scan);
}

static bool jpeg_scan_advance(struct jpeg_scan *scan, JBLOCKROW *blocks)
{
	const uint32_t end = scan->ends[scan->next / scan->interval];
	const bool is_last = scan->next % scan->interval == scan->interval - 1;

	if (!huffman_read_unit(scan->data, scan->blocks, scan->n_blocks, &scan->place, blocks) ||
	    scan->place.bit > end)
		return false;
	if (++scan->next < scan->n_units && is_last) {
		if (end - scan->place.bit >= 8)
			return false;
		scan->place = (struct huffman_place){.bit = end};
	}
	if (scan->next == scan->n_marks * UNITS_PER_MARK)
		scan->marks[scan->n_marks++] = scan->place;
	return true;
}

static bool jpeg_scan_seek(struct jpeg_scan *scan, size_t unit)
{
	const size_t mark = MIN(unit / UNITS_PER_MARK, scan->n_marks - 1);
	JBLOCKROW blocks[D_MAX_BLOCKS_IN_MCU];
	JBLOCK ignored;

	for (size_t i = 0; i < D_MAX_BLOCKS_IN_MCU; i++)
		blocks[i] = &ignored;
	scan->place = scan->marks[mark];
	scan->next = (uint32_t)(mark * UNITS_PER_MARK);
	while (scan->next < unit) {
		if (!jpeg_scan_advance(scan, blocks))
			return false;
	}
	return true;
}

bool jpeg_scan_read(struct jpeg_scan *scan, size_t unit, JBLOCKROW *blocks)
{
	return unit < scan->n_units && (unit == scan->next || jpeg_scan_seek(scan, unit)) &&
	       jpeg_scan_advance(scan, blocks);
}
