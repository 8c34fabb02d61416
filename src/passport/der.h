/* Elements of DER, one after another, without a template. */
#ifndef PASSPORT_DER_H
#define PASSPORT_DER_H

#include <limits.h>
#include <openssl/asn1.h>
#include <stdbool.h>

#include "base/bytes.h"

#define DER_CONTEXT(n) (V_ASN1_CONTEXT_SPECIFIC | (n))

struct der {
	int tag;            /* with its class, without the bit for constructed ones */
	struct bytes value; /* what it encloses */
	struct bytes whole;
};

/* Takes the first element off in; false at the end and for anything that is none. */
static inline bool der_take(struct bytes *in, struct der *out)
{
	const unsigned char *at = in->data;
	int tag, class;
	long len;

	if (!in->len || in->len > LONG_MAX ||
	    (ASN1_get_object(&at, &len, &tag, &class, (long)in->len) & 0x81))
		return false;
	out->tag = tag | class;
	out->value = (struct bytes){at, (size_t)len};
	out->whole = (struct bytes){in->data, (size_t)(at + len - in->data)};
	in->data += out->whole.len;
	in->len -= out->whole.len;
	return true;
}

/* The same of an element that must have this tag; in is left alone where it has another. */
static inline bool der_take_tag(struct bytes *in, int tag, struct bytes *value)
{
	struct bytes rest = *in;
	struct der found;

	if (!der_take(&rest, &found) || found.tag != tag)
		return false;
	*in = rest;
	*value = found.value;
	return true;
}

#endif
