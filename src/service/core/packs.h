/*
 * The daemon's model packs: the one in use, which made the galleries' templates, and a second one.
 * When the first model ends, the second takes its place in the log at the same point everywhere.
 */
#ifndef SERVICE_CORE_PACKS_H
#define SERVICE_CORE_PACKS_H

#include "call.h"

/* Takes over what the store says of the models. Thread: any. */
void packs_turn(struct service *service);

/* Whether the second model decides, too, by a state of the store. */
bool packs_second_decides(const struct service_call *call, struct gallery_snapshot *snapshot);
/*
 * Returns when this daemon's last complete walk through the kept pictures began, or 0 if it has
 * made none for the model that is staged.
 */
int64_t packs_tried_ms(struct service *service, struct gallery_snapshot *snapshot);

/* The workers of a face thread: of the pack in use and, while its model decides, of the other. */
struct face_workers {
	struct service *service;
	struct faceworker *first, *second; /* of options.pack and options.staged; NULL for none */
};

int face_workers_open(struct service *service, struct face_workers **out) BM_MUST_CHECK;
void face_workers_close(struct face_workers *workers);
/* Before each call: replaces workers that were lost, and starts or ends those of a second model. */
int face_workers_ready(struct face_workers *workers) BM_MUST_CHECK;
/* NULL where there is none for the pack. */
struct faceworker *face_workers_worker(const struct face_workers *workers, const struct pack *pack);

#endif
