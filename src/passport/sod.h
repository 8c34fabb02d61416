/* The formats that passive authentication reads. */
#ifndef PASSPORT_SOD_H
#define PASSPORT_SOD_H

#include <openssl/cms.h>
#include <openssl/evp.h>
#include <stdbool.h>

#include "passive.h"

/* The CMS of an EF.SOD; NULL for anything that does not begin with a whole one. */
CMS_ContentInfo *sod_parse(struct bytes sod);
/* Whether what is signed is a security object, by any of the names that states give it. */
bool sod_is_security_object(CMS_ContentInfo *cms);

enum sod_strength {
	SOD_STRONG,
	SOD_SHA1,
	SOD_WEAK, /* or not known */
};
/* How well a signature can rest on a digest. */
enum sod_strength sod_judge_digest(int nid);

enum sod_match { SOD_SAME, SOD_OTHER, SOD_MALFORMED };
/* Whether the signed security object names this as the data group's digest, and by which strength.
 */
enum sod_match sod_compare(struct bytes security_object, long group, struct bytes file,
			   enum sod_strength *strength);

/* Whether the list of document types in a signer's certificate has a passport or a card, not visas
 * alone. */
bool sod_lists_travel(struct bytes list);

#endif
