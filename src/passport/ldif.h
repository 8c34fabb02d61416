/* LDIF (RFC 2849) as the ICAO PKD publishes it: certificates and lists as Base64 in attributes. */
#ifndef PASSPORT_LDIF_H
#define PASSPORT_LDIF_H

#include "source.h"

/* Whether a file begins as LDIF. */
bool ldif_recognise(struct bytes file);
/* Gives the sink what the attributes of the PKD hold; it hears of the lines of those that cannot be
 * read. */
int ldif_read(struct bytes file, const struct source_sink *sink) BM_MUST_CHECK;

#endif
