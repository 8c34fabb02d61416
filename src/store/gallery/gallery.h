/*
 * Galleries: subjects, their encounters and reference templates, kept in LMDB
 * and scored where they lie.
 *
 * A template is a row. Fresh rows stand one by one in the tail; the writer
 * seals full runs of them into segments of small blocks. A row's number
 * never changes meaning, and it is the same in every store that follows the same log; only its
 * highest bits change, when the gallery moves to another generation of the key.
 * Templates are stored under the gallery's keyed rotation, which keeps every
 * score; subject ids as a keyed pseudonym and a sealed copy.
 *
 * Thread: the store from any; a snapshot from one thread at a time; apply and
 * maintain only from the writer, inside its transaction.
 * Errors: BM_EINVAL for a vector that is not of unit length, BM_ENOGALLERY, BM_ENOREFERENCE,
 * BM_EEXPIRED, BM_ENOENCOUNTER, BM_EHELD, BM_ENOHOLD, BM_ENOIMAGE, BM_EIMGSIZE, BM_EKEYNEWEST,
 * BM_EREENCODING, BM_EEXISTS, BM_ENOTEMPTY, BM_ELIMIT, BM_EMODEL, BM_ECORRUPT, and those of db.
 * Owns: results are copied into the caller's arena or structs.
 */
#ifndef STORE_GALLERY_GALLERY_H
#define STORE_GALLERY_GALLERY_H

#include "gallery_changes.h"
#include "gallery_items.h"
#include "gallery_search.h"
#include "gallery_store.h"
#include "gallery_subjects.h"

#endif
