/* Encodes pixels as a baseline JPEG. */
#ifndef FACE_CODEC_JPEG_WRITE_H
#define FACE_CODEC_JPEG_WRITE_H

#include "picture.h"

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Lowers the quality until the file fits into the `limit` bytes at `jpeg`. Returns BM_EIMGSIZE if
 * it never does; BM_ENOMEM, BM_EINTERNAL. A file for print states its `dpi`, and begins with a
 * higher quality. Other files have 0.
 */
int picture_write_jpeg(const struct picture *picture, uint16_t dpi, size_t limit, uint8_t *jpeg,
		       size_t *len) BM_MUST_CHECK;

#ifdef __cplusplus
}
#endif

#endif
