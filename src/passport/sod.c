#include "sod.h"

#include <limits.h>
#include <openssl/asn1t.h>
#include <openssl/crypto.h>
#include <string.h>

#include "der.h"
#include "message.h"

/* EF.SOD is wrapped in [APPLICATION 23]. */
#define SOD_TAG 23

/* DataGroupHash and LDSSecurityObject, as Doc 9303-10 defines them. */
typedef struct {
	ASN1_INTEGER *number;
	ASN1_OCTET_STRING *value;
} group_hash;

typedef struct {
	ASN1_INTEGER *version;
	X509_ALGOR *algorithm;
	STACK_OF(group_hash) * hashes;
	ASN1_TYPE *versions; /* since version 1 */
} security_object;

DEFINE_STACK_OF(group_hash)

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wpedantic"
ASN1_SEQUENCE(group_hash) =
	{
		ASN1_SIMPLE(group_hash, number, ASN1_INTEGER),
		ASN1_SIMPLE(group_hash, value, ASN1_OCTET_STRING),
} static_ASN1_SEQUENCE_END(group_hash)

		ASN1_SEQUENCE(security_object) =
			{
				ASN1_SIMPLE(security_object, version, ASN1_INTEGER),
				ASN1_SIMPLE(security_object, algorithm, X509_ALGOR),
				ASN1_SEQUENCE_OF(security_object, hashes, group_hash),
				ASN1_OPT(security_object, versions, ASN1_ANY),
} static_ASN1_SEQUENCE_END(security_object)
#pragma GCC diagnostic pop

				CMS_ContentInfo
			* sod_parse(struct bytes sod)
{
	const unsigned char *at = sod.data;
	int tag, class, form;
	long len;

	if (!sod.len || sod.len > PASSIVE_MAX_SOD)
		return NULL;
	form = ASN1_get_object(&at, &len, &tag, &class, (long)sod.len);
	if (form != V_ASN1_CONSTRUCTED || tag != SOD_TAG || class != V_ASN1_APPLICATION)
		return NULL;
	return message_parse((struct bytes){at, (size_t)len});
}

bool sod_is_security_object(CMS_ContentInfo *cms)
{
	static const char *const types[] = {
		"2.23.136.1.1.1",        /* id-icao-mrtd-security-ldsSecurityObject */
		"1.2.840.113549.1.7.1",  /* id-data: China */
		"1.3.27.1.1.1",          /* Belgium, France */
		"1.2.528.1.1006.1.20.1", /* the Netherlands */
		NULL,
	};

	return message_is(cms, types);
}

enum sod_strength sod_judge_digest(int nid)
{
	switch (nid) {
	case NID_sha224:
	case NID_sha256:
	case NID_sha384:
	case NID_sha512:
		return SOD_STRONG;
	case NID_sha1:
		return SOD_SHA1;
	default:
		return SOD_WEAK;
	}
}

/* The only hash of a group; NULL where there is none, or a second. */
static const ASN1_OCTET_STRING *sod_find_hash(const security_object *object, long group)
{
	const ASN1_OCTET_STRING *found = NULL;

	for (int i = 0; i < sk_group_hash_num(object->hashes); i++) {
		const group_hash *hash = sk_group_hash_value(object->hashes, i);

		if (ASN1_INTEGER_get(hash->number) != group)
			continue;
		if (found)
			return NULL;
		found = hash->value;
	}
	return found;
}

static enum sod_match sod_compare_hash(const security_object *object, long group, struct bytes file,
				       enum sod_strength *strength)
{
	const ASN1_OCTET_STRING *hash = sod_find_hash(object, group);
	unsigned char digest[EVP_MAX_MD_SIZE];
	const int nid = OBJ_obj2nid(object->algorithm->algorithm);
	const EVP_MD *md = EVP_get_digestbynid(nid);
	unsigned int len;

	*strength = sod_judge_digest(nid);
	if (*strength == SOD_WEAK)
		return SOD_SAME; /* what is wrong is the algorithm */
	if (!hash || !md || !EVP_Digest(file.data, file.len, digest, &len, md, NULL))
		return SOD_OTHER;
	return (unsigned int)ASN1_STRING_length(hash) == len &&
			       !CRYPTO_memcmp(ASN1_STRING_get0_data(hash), digest, len)
		       ? SOD_SAME
		       : SOD_OTHER;
}

enum sod_match sod_compare(struct bytes bytes, long group, struct bytes file,
			   enum sod_strength *strength)
{
	const unsigned char *at = bytes.data;
	const ASN1_ITEM *item = ASN1_ITEM_rptr(security_object);
	ASN1_VALUE *parsed = bytes.len && bytes.len <= LONG_MAX
				     ? ASN1_item_d2i(NULL, &at, (long)bytes.len, item)
				     : NULL;
	enum sod_match match = SOD_MALFORMED;

	if (parsed && at == bytes.data + bytes.len)
		match = sod_compare_hash((const security_object *)(const void *)parsed, group, file,
					 strength);
	ASN1_item_free(parsed, item);
	return match;
}

/* Types are strings in a set in a sequence; some states leave a level out. */
#define TYPE_LEVELS 3u

static bool sod_has_travel_type(struct bytes in, unsigned levels)
{
	struct der each;

	while (levels && der_take(&in, &each)) {
		if (each.tag == V_ASN1_SEQUENCE || each.tag == V_ASN1_SET) {
			if (sod_has_travel_type(each.value, levels - 1))
				return true;
		} else if (each.tag != V_ASN1_INTEGER && each.value.len && *each.value.data &&
			   strchr("PIAC", *each.value.data)) {
			return true;
		}
	}
	return false;
}

bool sod_lists_travel(struct bytes list)
{
	return sod_has_travel_type(list, TYPE_LEVELS);
}
