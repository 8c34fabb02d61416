/* Signed CMS messages: what a passport's EF.SOD is, a master list and a defect list. */
#ifndef PASSPORT_MESSAGE_H
#define PASSPORT_MESSAGE_H

#include <openssl/cms.h>
#include <stdbool.h>

#include "base/bytes.h"

#define MESSAGE_MASTER_LIST "2.23.136.1.1.2"
#define MESSAGE_DEFECT_LIST "0.4.0.127.0.7.3.1.5"

/* NULL for anything that is not one whole message of signed data. */
CMS_ContentInfo *message_parse(struct bytes der);
/* Whether what is signed is of one of these types, which end with NULL. */
bool message_is(CMS_ContentInfo *cms, const char *const *types);
/*
 * The certificate that a signer names, among those in the message; the caller frees it. Where it
 * names none of them, but one has the serial number it names or is the only one, it is that one,
 * and misnamed is set.
 */
X509 *message_find_signer(CMS_ContentInfo *cms, CMS_SignerInfo *info, bool *misnamed);
/* The digests that a signature rests on, as NIDs. Some states use two; the caller judges both. */
struct message_digests {
	int content, attributes;
};
/* Whether the signature over signed attributes is the certificate's, and over this content. */
bool message_verify(CMS_ContentInfo *cms, CMS_SignerInfo *info, X509 *signer,
		    struct message_digests *used);
/* What is signed; a part of the message. */
struct bytes message_content(CMS_ContentInfo *cms);

#endif
