/* CBEFF in XML (ISO/IEC 19785-3): biometric records of a person, their data blocks in Base64. */
#ifndef FACE_DOCUMENT_CBEFF_H
#define FACE_DOCUMENT_CBEFF_H

#include <stdbool.h>

#include "base/bytes.h"
#include "biomatch/error.h"

/* True for markup that has a data block. */
bool cbeff_recognise(struct bytes file);
/*
 * Decodes the first data block that begins as a face record and whose Type is Face or not
 * given. Without one the block is empty. The caller wipes and frees *memory of *room bytes.
 * BM_EDG2 for what is not XML, or defines entities; BM_ENOMEM.
 */
int cbeff_find_face(struct bytes file, struct bytes *block, uint8_t **memory,
		    size_t *room) BM_MUST_CHECK;

#endif
