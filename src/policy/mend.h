/*
 * Mends: changes to a draft of a policy, each of which removes one fault. They are only ever shown
 * as advice. No mended policy comes into force.
 */
#ifndef POLICY_MEND_H
#define POLICY_MEND_H

#include "option.h"

/* A key that a map of a policy may have. */
struct policy_example {
	const char *within; /* the key of the map, or of its list; "" for the outermost map */
	const char *key;
	const char *value; /* in YAML; NULL if a wrong value is better removed */
	bool is_required;
};

/* examples.c: steps through the keys of one kind of map. *at begins at 0. */
bool policy_next_example(const char *within, size_t *at, struct policy_example *out);
/* Writes what a scalar of this key was probably meant to be. Returns false if nothing is near. */
bool policy_respell(const char *key, const char *text, char out[POLICY_MEND_LEN]);

/*
 * mend.c: chooses a mend for a value that the loader has refused without proposing one. `tries`
 * counts the earlier mends of this value: each further one keeps less of it.
 */
void policy_guess_mend(const struct yaml_value *at, unsigned tries, struct policy_mend *out);

/*
 * faults.c: replaces the message of a refused policy by all its faults, each with its mend. The
 * message stays as it is if memory is out.
 */
void policy_list_faults(const struct yaml_tree *tree, const struct pack *pack,
			char message[POLICY_MESSAGE_LEN]);

#endif
