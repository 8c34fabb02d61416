/* OSIA's operations: one function for each family, which the table names. See ask.h for what they
 * return. */
#ifndef GATEWAY_OSIA_OPERATIONS_H
#define GATEWAY_OSIA_OPERATIONS_H

#include "ask.h"

#define OPERATIONS 22
extern const struct operation operation_table[OPERATIONS];

/* The operation of a method and a path, or NULL. */
const struct operation *operation_find(const char *method, const char *path);
/* Reads the values in the request's path. */
int operation_read_path(struct ask *ask);

int encounter_create(struct ask *ask);
int encounter_read(struct ask *ask);
int encounter_read_all(struct ask *ask);
int encounter_update(struct ask *ask);
int encounter_update_status(struct ask *ask);
int encounter_update_galleries(struct ask *ask);
int encounter_delete(struct ask *ask);
int encounter_delete_all(struct ask *ask);
int encounter_merge(struct ask *ask);
int encounter_move(struct ask *ask);
int encounter_template(struct ask *ask);

int search_identify(struct ask *ask);
int search_identify_person(struct ask *ask);
int search_identify_encounter(struct ask *ask);
int search_verify(struct ask *ask);
int search_compare(struct ask *ask);

int task_status(struct ask *ask);
int task_redeliver(struct ask *ask);

int gallery_names(struct ask *ask);
int gallery_content(struct ask *ask);

#endif
