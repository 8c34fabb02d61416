/*
 * The coefficients of a JPEG with a single scan, as cameras write it. The first pass leaves marks,
 * from which any part can be read again at the cost of that part.
 *
 * Only flawless data is accepted, so that libjpeg alone decides what a damaged file means.
 */
#ifndef FACE_CODEC_JPEG_SCAN_H
#define FACE_CODEC_JPEG_SCAN_H

#include <stdbool.h>
#include <stdio.h>

#include <jpeglib.h>

struct jpeg_scan;

/*
 * Copies the scan of a sequential Huffman file in memory, after jpeg_start_decompress. Returns NULL
 * if its markers are irregular, or if memory is short.
 */
struct jpeg_scan *jpeg_scan_new(const struct jpeg_decompress_struct *jpeg);
void jpeg_scan_free(struct jpeg_scan *scan);
/* Decodes the MCU with this number into blocks of zeros. Returns false for invalid data. After
 * that, the scan can only be freed. */
bool jpeg_scan_read(struct jpeg_scan *scan, size_t unit, JBLOCKROW *blocks);

#endif
