/*
 * The fields in their order: flags, row, capture, enrolment, expiry, id, type, site, and the
 * template of another model. Enrolment and expiry are counted from the capture.
 */
#include "packed.h"

#include "base/protobuf.h"

enum packed_flag {
	PACKED_EXPIRES = 1,
	PACKED_UUID = 2,
	PACKED_OTHER = 4,
};

#define UUID_LEN 16
static const char packed_uuid_form[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
static const char packed_digits[] = "0123456789abcdef";

/* Returns false unless the id is a UUID in lower case. */
static bool packed_parse_uuid(const char *id, uint8_t out[UUID_LEN])
{
	size_t n = 0;

	memset(out, 0, UUID_LEN);
	for (size_t i = 0; i < sizeof(packed_uuid_form); i++) {
		const char *digit = id[i] ? strchr(packed_digits, id[i]) : NULL;

		if (packed_uuid_form[i] == 'x' ? !digit : id[i] != packed_uuid_form[i])
			return false;
		if (!digit)
			continue;
		out[n / 2] = (uint8_t)(out[n / 2] << 4 | (digit - packed_digits));
		n++;
	}
	return true;
}

static void packed_print_uuid(const uint8_t uuid[UUID_LEN], char *out)
{
	for (size_t i = 0, n = 0; packed_uuid_form[i]; i++) {
		out[i] = packed_uuid_form[i];
		if (out[i] != 'x')
			continue;
		out[i] = packed_digits[n % 2 ? uuid[n / 2] & 15 : uuid[n / 2] >> 4];
		n++;
	}
}

static uint8_t *packed_put(uint8_t *out, const void *data, size_t len)
{
	memcpy(out, data, len);
	return out + len;
}

/* The sign of the difference is its lowest bit. The arithmetic wraps around. */
static uint8_t *packed_put_time(uint8_t *out, int64_t time, int64_t from)
{
	const uint64_t difference = (uint64_t)time - (uint64_t)from;

	return protobuf_put_varint(out, difference << 1 ^ -(difference >> 63));
}

static uint8_t *packed_put_row(uint8_t *out, uint64_t row)
{
	return protobuf_put_varint(protobuf_put_varint(out, row_generation(row)),
				   row_under(row, 0));
}

static uint8_t *packed_put_text(uint8_t *out, const char *text, size_t max)
{
	const size_t len = strnlen(text, max);

	return packed_put(protobuf_put_varint(out, len), text, len);
}

uint8_t *packed_write(const struct stored_encounter *encounter, uint8_t *out)
{
	const int64_t captured_ms = capture_ms(encounter->capture);
	uint8_t uuid[UUID_LEN];
	const unsigned flags = (encounter->expires_ms != GALLERY_NEVER ? PACKED_EXPIRES : 0) |
			       (packed_parse_uuid(encounter->id, uuid) ? PACKED_UUID : 0) |
			       (encounter->other_set ? PACKED_OTHER : 0);

	out = protobuf_put_varint(out, flags);
	out = packed_put_row(out, encounter->row);
	out = packed_put(out, &encounter->capture, sizeof(encounter->capture));
	out = packed_put_time(out, encounter->enrolment, captured_ms);
	if (flags & PACKED_EXPIRES)
		out = packed_put_time(out, encounter->expires_ms, captured_ms);
	out = flags & PACKED_UUID ? packed_put(out, uuid, sizeof(uuid))
				  : packed_put_text(out, encounter->id, sizeof(encounter->id));
	out = packed_put_text(out, encounter->type, sizeof(encounter->type));
	out = packed_put_text(out, encounter->site, sizeof(encounter->site));
	if (!(flags & PACKED_OTHER))
		return out;
	out = packed_put_row(out, encounter->other_row);
	out = protobuf_put_varint(out, encounter->other_set);
	return packed_put(out, &encounter->other_recognisability, sizeof(float));
}

/* A reader that remembers its first failure. */
struct packed_reader {
	struct bytes left;
	bool failed;
};

static void packed_get(struct packed_reader *in, void *out, size_t len)
{
	in->failed = in->failed || len > in->left.len;
	if (in->failed)
		return;
	memcpy(out, in->left.data, len);
	in->left = (struct bytes){in->left.data + len, in->left.len - len};
}

static uint64_t packed_get_number(struct packed_reader *in)
{
	uint64_t number = 0;

	in->failed = in->failed || !protobuf_take_varint(&in->left, 64, &number);
	return in->failed ? 0 : number;
}

static int64_t packed_get_time(struct packed_reader *in, int64_t from)
{
	const uint64_t number = packed_get_number(in);

	return (int64_t)((uint64_t)from + (number >> 1 ^ -(number & 1)));
}

static uint64_t packed_get_row(struct packed_reader *in)
{
	const unsigned generation = (unsigned)packed_get_number(in);

	return row_under(packed_get_number(in), generation);
}

static void packed_get_text(struct packed_reader *in, char *out, size_t max)
{
	const uint64_t len = packed_get_number(in);

	in->failed = in->failed || len > max;
	packed_get(in, out, len);
}

static void packed_get_uuid(struct packed_reader *in, char *out)
{
	uint8_t uuid[UUID_LEN] = {0};

	packed_get(in, uuid, sizeof(uuid));
	packed_print_uuid(uuid, out);
}

bool packed_read(struct bytes *in, struct stored_encounter *out)
{
	struct packed_reader reader = {.left = *in};
	const uint64_t flags = packed_get_number(&reader);

	*out = (struct stored_encounter){.expires_ms = GALLERY_NEVER};
	out->row = packed_get_row(&reader);
	packed_get(&reader, &out->capture, sizeof(out->capture));
	out->enrolment = packed_get_time(&reader, capture_ms(out->capture));
	if (flags & PACKED_EXPIRES)
		out->expires_ms = packed_get_time(&reader, capture_ms(out->capture));
	if (flags & PACKED_UUID)
		packed_get_uuid(&reader, out->id);
	else
		packed_get_text(&reader, out->id, sizeof(out->id));
	packed_get_text(&reader, out->type, sizeof(out->type));
	packed_get_text(&reader, out->site, sizeof(out->site));
	if (flags & PACKED_OTHER) {
		out->other_row = packed_get_row(&reader);
		out->other_set = (uint32_t)packed_get_number(&reader);
		packed_get(&reader, &out->other_recognisability, sizeof(float));
	}
	*in = reader.left;
	return !reader.failed;
}
