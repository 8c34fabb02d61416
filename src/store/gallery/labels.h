/*
 * The encounter types and sites that a gallery has, so that a filter can be checked against them.
 * They are collected at the first question, and then from new rows only. So a label stays known
 * after its last encounter was deleted, until the store is closed.
 *
 * Thread: any.  Errors: BM_ENOMEM, BM_ECORRUPT, and those of db.  Owns: the store has the texts.
 */
#ifndef STORE_GALLERY_LABELS_H
#define STORE_GALLERY_LABELS_H

#include "gallery.h"

#define GALLERY_MAX_LABELS 1024

enum gallery_label { GALLERY_LABEL_TYPE, GALLERY_LABEL_SITE, GALLERY_LABEL_KINDS };

/* Those of one kind; "" is one, too. Where *n is GALLERY_MAX_LABELS, there may be more. */
int gallery_labels(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		   enum gallery_label kind, const char *out[GALLERY_MAX_LABELS],
		   size_t *n) BM_MUST_CHECK;
/* For gallery_store_close. */
void gallery_labels_free(struct gallery_store *store);

#endif
