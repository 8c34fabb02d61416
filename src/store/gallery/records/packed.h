/*
 * An encounter as a subject's record has it since version 12: numbers in as few bytes as they
 * need, texts with their lengths, and an id that is a UUID in 16 bytes.
 */
#ifndef STORE_GALLERY_PACKED_H
#define STORE_GALLERY_PACKED_H

#include "record.h"

/* The maximum length of a packed encounter. */
#define PACKED_MAX (sizeof(struct stored_encounter) + 32)

/* Returns the end of the bytes that it has written. */
uint8_t *packed_write(const struct stored_encounter *encounter, uint8_t *out);
/*
 * Reads the encounter that *in begins with, and advances *in past it. Returns false if it is
 * damaged.
 */
bool packed_read(struct bytes *in, struct stored_encounter *out);

#endif
