/*
 * Where the picture is in the files that hold one for a document: data group 2 of a passport's
 * chip (ICAO Doc 9303-10, 4.7.2), a facial record of ISO/IEC 19794-5:2005 or :2011, a face image
 * data block of ISO/IEC 39794-5:2019, or CBEFF XML (ISO/IEC 19785-3) with one of these. The
 * picture's format is for a decoder to recognise; of what a record says of its picture, only the
 * camera's verdict on liveness is read.
 *
 * The bytes come from whoever holds a document: the face worker reads them, not the daemon.
 *
 * Thread: any.
 * Errors: BM_EDG2 for anything that is not a whole file with a picture; BM_ENOMEM.
 * Owns: the picture is a part of the bytes given, or of memory that document_release frees.
 */
#ifndef FACE_DOCUMENT_DOCUMENT_H
#define FACE_DOCUMENT_DOCUMENT_H

#include <stdbool.h>

#include "base/bytes.h"
#include "biomatch/error.h"
#include "face/quality/verdict.h"

struct document_picture {
	struct bytes file;
	uint8_t *decoded; /* NULL where the picture is a part of the bytes given */
	size_t decoded_len;
	enum face_verdict verdict;
};

/* True for bytes that begin as one of these files, and as no picture does. */
bool document_recognise(struct bytes file);
/*
 * The first picture of the first face in a whole file. Lengths in BER are definite, of at most
 * four bytes, and every one must fit in what encloses it. Bytes behind the length that a file or
 * a record states are padding, and are not read.
 */
int document_find_picture(struct bytes file, struct document_picture *out) BM_MUST_CHECK;
/*
 * The first face record in CBEFF XML, with its picture: what the face worker accepts in place of
 * one. The file is empty where the XML has no face.
 */
int document_find_record(struct bytes xml, struct document_picture *out) BM_MUST_CHECK;
/* Wipes and frees what was decoded. */
void document_release(struct document_picture *picture);

#endif
