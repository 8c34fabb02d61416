/* Data group 2 of a passport's chip. */
#ifndef FACE_DOCUMENT_DG2_H
#define FACE_DOCUMENT_DG2_H

#include <stdbool.h>

#include "base/bytes.h"
#include "biomatch/error.h"

bool dg2_recognise(struct bytes file);
/* The picture of the first face; BM_EDG2 where there is none. */
int dg2_find_picture(struct bytes dg2, struct bytes *picture) BM_MUST_CHECK;

#endif
