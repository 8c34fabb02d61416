/* The boxes of a HEIF file (ISO/IEC 14496-12, 4.2), as far as the library needs help with them. */
#ifndef FACE_CODEC_HEIF_BOXES_H
#define FACE_CODEC_HEIF_BOXES_H

#include <stdbool.h>

#include "base/bytes.h"

/* Whether the boxes end with the file and not after it. */
bool heif_boxes_are_whole(struct bytes file);
bool heif_boxes_are_sequence(struct bytes file);
/* A pixel's height over its width, once the primary picture is turned; 0 for unknown. */
double heif_boxes_aspect(struct bytes file);
/*
 * Unlinks gain maps, depth maps, thumbnails and metadata from their pictures. None is used here,
 * and Debian 12's libheif refuses a file in which one belongs to two items, as iOS 18 writes it.
 * Alpha planes stay.
 */
void heif_boxes_unlink_extras(uint8_t *file, size_t len);

#endif
