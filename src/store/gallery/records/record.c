#include "record.h"

static struct record_key gallery_key(uint32_t gallery)
{
	struct record_key key = {.len = 4};

	bytes_put_be32(key.data, gallery);
	return key;
}

struct record_key subject_key(uint32_t gallery, const uint8_t pseudonym[KEYS_PSEUDONYM_LEN])
{
	struct record_key key = gallery_key(gallery);

	memcpy(key.data + key.len, pseudonym, KEYS_PSEUDONYM_LEN);
	key.len += KEYS_PSEUDONYM_LEN;
	return key;
}

struct record_key row_key(uint32_t gallery, uint64_t row)
{
	struct record_key key = gallery_key(gallery);

	bytes_put_be64(key.data + key.len, row);
	key.len += 8;
	return key;
}

struct record_key plane_key(uint32_t gallery, uint64_t last_row, enum plane plane, uint32_t part)
{
	struct record_key key = row_key(gallery, last_row);

	key.data[key.len++] = (uint8_t)plane;
	bytes_put_be32(key.data + key.len, part);
	key.len += 4;
	return key;
}

struct record_key meta_key(const char *prefix, uint32_t number)
{
	const struct bytes text = bytes_of_text(prefix);
	struct record_key key = {.len = text.len + sizeof(number)};

	memcpy(key.data, text.data, text.len);
	bytes_put_be32(key.data + text.len, number);
	return key;
}

bool key_in_gallery(struct bytes key, uint32_t gallery)
{
	return key.len >= 12 && bytes_get_be32(key.data) == gallery;
}

uint64_t key_row(struct bytes key)
{
	return bytes_get_be64(key.data + 4);
}

bool dim_is_valid(uint32_t dim)
{
	return dim && dim <= PACK_MAX_DIM && dim % 16 == 0;
}

int gallery_record_load(struct bytes name, struct bytes value, struct gallery_record *out)
{
	if ((value.len != sizeof(*out) && value.len != GALLERY_RECORD_10 &&
	     value.len != GALLERY_RECORD_9 && value.len != GALLERY_RECORD_OLD) ||
	    db_record_check(value, GALLERY_RECORD_OLD))
		return BM_ECORRUPT;
	memset(out, 0, sizeof(*out));
	memcpy(out, value.data, value.len);
	if (value.len < GALLERY_RECORD_10)
		out->set = out->id;
	if (strnlen(out->name, GALLERY_NAME_MAX) != name.len ||
	    memcmp(out->name, name.data, name.len) != 0)
		return BM_ECORRUPT;
	if (!id_rule_is_whole(&out->id_rule) || out->is_staged ||
	    (out->staged.set && !dim_is_valid(out->staged.dim)))
		return BM_ECORRUPT;
	return dim_is_valid(out->dim) ? 0 : BM_ECORRUPT;
}

void text_load(char *to, const char *from, size_t max)
{
	memcpy(to, from, max);
	to[max] = '\0';
}

void text_store(char *to, const char *from, size_t max)
{
	size_t len = strlen(from);

	memset(to, 0, max);
	memcpy(to, from, len < max ? len : max);
}
