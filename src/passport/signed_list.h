/* Master lists and defect lists: lists that a state has signed for others to use. */
#ifndef PASSPORT_SIGNED_LIST_H
#define PASSPORT_SIGNED_LIST_H

#include "source.h"

/* Why a list is not used. */
enum signed_list_fault {
	SIGNED_LIST_HOLDS,
	SIGNED_LIST_NONE,     /* no CMS message with a list in it */
	SIGNED_LIST_UNSIGNED, /* no signer whom one of the anchors certified for this */
	SIGNED_LIST_CHANGED,  /* its signature does not hold */
};

/*
 * Checks a list's signer up to one of the anchors, over link certificates in the message or in a
 * master list itself, and gives the sink the certificates of a master list. What the sink
 * returns is in error. defects is set for a defect list, which is the message itself.
 */
enum signed_list_fault signed_list_read(struct bytes message, STACK_OF(X509) * anchors,
					const struct source_sink *sink, bool *defects, int *error);

#endif
