#include "record.h"

#include "tlv.h"

/*
 * ISO/IEC 19794-5: a header for all faces, then for each face its own, landmark points, what is
 * known of the picture, and the picture. Sizes in bytes.
 */
#define MAGIC    4u /* "FAC\0", then the version */
#define LANDMARK 8u

/* Edition 2005, version 010. */
#define HEADER_010 14u
#define FACE_010   20u
#define IMAGE_010  12u

/* Edition 2011, version 030. */
#define HEADER_030   17u
#define FACE_030     18u /* up to the number of quality blocks */
#define QUALITY_030  5u
#define SUBJECT_030  17u /* begins with the number of landmark points */
#define IMAGE_030    11u
#define LENGTH_BYTES 4u

/* Some states state lengths that leave out a few of the last bytes. */
#define MAX_SHORT 8u

#define TAG_PROFILE   0xa1u /* the passport application profile's choice */
#define TAG_BLOCK     0x65u /* FaceImageDataBlock */
#define TAG_SEQUENCE  0x30u
#define TAG_PAD       0xa4u /* of a RepresentationBlock */
#define TAG_DECISION  0xa0u
#define TAG_EXTENSION 0xa1u
#define TAG_CODE      0x80u /* 0 for no attack, 1 for an attack, 2 for a failure to assess */

static bool record_is_fac(struct bytes data)
{
	return data.len >= MAGIC && !memcmp(data.data, "FAC", MAGIC);
}

bool record_recognise(struct bytes data)
{
	return record_is_fac(data) ||
	       (data.len && (data.data[0] == TAG_BLOCK || data.data[0] == TAG_PROFILE));
}

/* Narrows in to the length stated, or leaves it whole where the length is a few bytes short. */
static int record_limit(struct bytes *in, size_t stated)
{
	if (stated > in->len)
		return BM_EDG2;
	if (in->len - stated > MAX_SHORT)
		in->len = stated;
	return 0;
}

static int record_skip(struct bytes *in, size_t len)
{
	if (len > in->len)
		return BM_EDG2;
	in->data += len;
	in->len -= len;
	return 0;
}

static size_t record_number16(const uint8_t *at)
{
	return (size_t)at[0] << 8 | at[1];
}

/* The rest of a face of 2005, which begins with its length, is the picture. */
static int record_find_010(struct bytes in, struct bytes *picture)
{
	const uint8_t *face = in.data;

	if (in.len < FACE_010 || record_limit(&in, bytes_get_be32(face)) ||
	    record_skip(&in, FACE_010 + record_number16(face + 4) * LANDMARK + IMAGE_010) ||
	    !in.len)
		return BM_EDG2;
	*picture = in;
	return 0;
}

/* A picture of 2011 has a length of its own, since a 3D shape may follow. */
static int record_find_030(struct bytes in, struct bytes *picture)
{
	const uint8_t *face = in.data;

	if (in.len <= FACE_030 || record_limit(&in, bytes_get_be32(face)) ||
	    record_skip(&in, FACE_030 + 1 + face[FACE_030] * QUALITY_030) || in.len < SUBJECT_030 ||
	    record_skip(&in, SUBJECT_030 + record_number16(in.data) * LANDMARK + IMAGE_030) ||
	    in.len <= LENGTH_BYTES)
		return BM_EDG2;
	face = in.data;
	in.data += LENGTH_BYTES;
	in.len -= LENGTH_BYTES;
	if (record_limit(&in, bytes_get_be32(face)) || !in.len)
		return BM_EDG2;
	*picture = in;
	return 0;
}

static int record_find_fac(struct bytes in, struct bytes *picture)
{
	const uint8_t *header = in.data;
	bool newer;

	if (in.len < HEADER_030)
		return BM_EDG2;
	newer = !memcmp(header + MAGIC, "030", 4);
	if ((!newer && memcmp(header + MAGIC, "010", 4) != 0) ||
	    record_limit(&in, bytes_get_be32(header + 8)) ||
	    record_skip(&in, newer ? HEADER_030 : HEADER_010))
		return BM_EDG2;
	return newer ? record_find_030(in, picture) : record_find_010(in, picture);
}

/* The decision is a code, or an extension with such a code as its fallback. */
static enum face_verdict record_read_decision(struct bytes decision)
{
	struct bytes extension, code;

	if (!tlv_only(decision, TAG_EXTENSION, &extension))
		decision = extension;
	if (tlv_find(decision, TAG_CODE, &code) || code.len != 1 || code.data[0] > 1)
		return FACE_VERDICT_FAILED;
	return code.data[0] ? FACE_VERDICT_ATTACK : FACE_VERDICT_LIVE;
}

/* Returns the gravest decision of a PAD data block, or of a list of such blocks. */
static enum face_verdict record_read_pad(struct bytes block, bool may_be_list)
{
	enum face_verdict gravest = FACE_VERDICT_NONE;

	while (block.len && gravest != FACE_VERDICT_ATTACK) {
		enum face_verdict verdict = FACE_VERDICT_NONE;
		struct bytes value;
		unsigned tag;

		if (tlv_take(&block, &tag, &value))
			return FACE_VERDICT_FAILED;
		if (tag == TAG_DECISION)
			verdict = record_read_decision(value);
		else if (tag == TAG_SEQUENCE && may_be_list)
			verdict = record_read_pad(value, false);
		gravest = verdict > gravest ? verdict : gravest;
	}
	return gravest;
}

/*
 * ISO/IEC 39794-5:2019, annex A, under automatic tags. What else each level holds is passed
 * over: nearly all of it is optional.
 */
static int record_find_block(struct bytes data, struct bytes *picture, enum face_verdict *verdict)
{
	static const unsigned path[] = {
		0xa1,         /* representationBlocks */
		TAG_SEQUENCE, /* RepresentationBlock */
		0xa1,         /* imageRepresentation */
		0xa0,         /* base */
		0xa0,         /* imageRepresentation2DBlock */
		0x80,         /* representationData2D */
	};
	struct bytes pad;
	int error = 0;

	if (data.data[0] == TAG_PROFILE)
		error = tlv_expect(&(struct bytes){data.data, data.len}, TAG_PROFILE, &data);
	if (!error)
		error = tlv_expect(&(struct bytes){data.data, data.len}, TAG_BLOCK, &data);
	for (size_t i = 0; !error && i < sizeof(path) / sizeof(path[0]); i++) {
		error = tlv_find(data, path[i], &data);
		if (!error && path[i] == TAG_SEQUENCE && !tlv_find(data, TAG_PAD, &pad))
			*verdict = record_read_pad(pad, true);
	}
	if (error || !data.len)
		return BM_EDG2;
	*picture = data;
	return 0;
}

int record_find_picture(struct bytes data, struct bytes *picture, enum face_verdict *verdict)
{
	*verdict = FACE_VERDICT_NONE;
	if (!data.len)
		return BM_EDG2;
	return record_is_fac(data) ? record_find_fac(data, picture)
				   : record_find_block(data, picture, verdict);
}
