/*
 * Which gates have shown that their faces are upright and large. Most of their empty frames get
 * only a brief search (FACE_BRIEF). src/face/README.md#empty-frames.
 *
 * Kept in memory of a fixed size. A gate that is forgotten gets the full search again.
 *
 * Thread: any.  Errors: BM_ENOMEM.
 */
#ifndef SERVICE_DECIDE_UPRIGHT_H
#define SERVICE_DECIDE_UPRIGHT_H

#include "face/face.h"

/* A gate has to show this many such faces in a row. */
#define UPRIGHT_FACES 5
/* One of this many frames in a row gets the full search. A traveller has as many tries. */
#define UPRIGHT_PERIOD 3

struct upright;

int upright_open(struct upright **out) BM_MUST_CHECK;
void upright_close(struct upright *all);

/* Counts a frame that is about to be read. Returns FACE_BRIEF or 0. */
unsigned upright_plan(struct upright *all, const char *endpoint);
/* Learns from the report of that frame. */
void upright_note(struct upright *all, const char *endpoint, const struct face_report *report);

#endif
