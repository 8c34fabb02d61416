#include "mrz.h"

#include <openssl/asn1.h>

/* EF.DG1 is [APPLICATION 1] with the zone in [APPLICATION 31]. */
#define TAG_DG1  1
#define TAG_ZONE 31

/* From a column to the one behind the last, counted from 0 over all lines. */
struct mrz_range {
	unsigned char from, to;
};

#define MRZ_CHECKS 5
#define MRZ_PARTS  4

/* Characters in order, and where their check digit is. */
struct mrz_digit {
	unsigned char at;
	struct mrz_range over[MRZ_PARTS];
};

struct mrz_format {
	size_t len;
	unsigned char birth; /* the column at which the date of birth begins */
	const char *state;   /* NULL if the zone names the state */
	struct mrz_digit digits[MRZ_CHECKS];
	/* A document number longer than its field goes on here, and brings its check digit along.
	 */
	struct mrz_range further;
	bool may_be_filler; /* the fourth digit, where its field is empty */
};

static const struct mrz_format mrz_formats[] = {
	/* TD3, passports: two lines of 44. */
	{.len = 88,
	 .birth = 57,
	 .digits = {{53, {{44, 53}}},
		    {63, {{57, 63}}},
		    {71, {{65, 71}}},
		    {86, {{72, 86}}},
		    {87, {{44, 54}, {57, 64}, {65, 87}}}},
	 .may_be_filler = true},
	/* TD1, cards: three lines of 30. */
	{.len = 90,
	 .birth = 30,
	 .digits = {{14, {{5, 14}}},
		    {36, {{30, 36}}},
		    {44, {{38, 44}}},
		    {59, {{5, 30}, {30, 37}, {38, 45}, {48, 59}}}},
	 .further = {15, 30}},
	/* TD2: two lines of 36. */
	{.len = 72,
	 .birth = 49,
	 .digits = {{45, {{36, 45}}},
		    {55, {{49, 55}}},
		    {63, {{57, 63}}},
		    {71, {{36, 46}, {49, 56}, {57, 71}}}},
	 .further = {64, 71}},
};

/*
 * Mainland China's exit-entry permits: CS for Hong Kong and Macao, CD for Taiwan. The first of
 * three lines is the one that is printed on the card, as in CSC000000004<2404200<8108038<6. It has
 * the code, the number, the expiry and the birth. The other lines have no check digits.
 */
static const struct mrz_format mrz_permit = {
	.len = 90,
	.birth = 21,
	.state = "CHN",
	.digits = {{11, {{2, 11}}},
		   {19, {{13, 19}}},
		   {27, {{21, 27}}},
		   {29, {{2, 12}, {13, 20}, {21, 28}}}},
};

/* What a character counts; negative for one that a zone cannot have. */
static int mrz_value(unsigned char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	if (c >= 'A' && c <= 'Z')
		return c - 'A' + 10;
	return c == '<' ? 0 : -1;
}

/* Adds a range to a sum whose weights go on from the ranges before it. */
static unsigned mrz_add(const uint8_t *zone, struct mrz_range range, unsigned *place)
{
	static const unsigned weights[] = {7, 3, 1};
	unsigned sum = 0;

	for (unsigned i = range.from; i < range.to; i++)
		sum += (unsigned)mrz_value(zone[i]) * weights[(*place)++ % 3];
	return sum;
}

/* The number's first nine characters, and what follows up to the last before a filler. */
static bool mrz_long_number_holds(const uint8_t *zone, const struct mrz_format *format)
{
	struct mrz_range further = format->further;
	unsigned place = 0, sum;

	for (unsigned i = further.from; i < further.to; i++) {
		if (zone[i] == '<')
			further.to = (unsigned char)i;
	}
	if (further.to < further.from + 2)
		return false;
	further.to--;
	sum = mrz_add(zone, format->digits[0].over[0], &place);
	sum += mrz_add(zone, further, &place);
	return zone[further.to] == '0' + sum % 10;
}

static bool mrz_holds(const uint8_t *zone, const struct mrz_format *format)
{
	for (unsigned i = 0; i < MRZ_CHECKS && format->digits[i].at; i++) {
		const struct mrz_digit *digit = &format->digits[i];
		unsigned sum = 0, place = 0;

		for (unsigned part = 0; part < MRZ_PARTS; part++)
			sum += mrz_add(zone, digit->over[part], &place);
		if (zone[digit->at] == '0' + sum % 10)
			continue;
		if (!i && zone[digit->at] == '<' && mrz_long_number_holds(zone, format))
			continue;
		if (i == 3 && format->may_be_filler && zone[digit->at] == '<' && !sum)
			continue;
		return false;
	}
	return true;
}

/* Narrows a run of bytes to the value of its first element. Only a file may be padded. */
static bool mrz_enter(struct bytes *in, int tag)
{
	const unsigned char *at = in->data;
	int its, class;
	long len;

	if (!in->len || in->len > PTRDIFF_MAX ||
	    (ASN1_get_object(&at, &len, &its, &class, (long)in->len) & 0x81) || its != tag ||
	    class != V_ASN1_APPLICATION || (tag != TAG_DG1 && at + len != in->data + in->len))
		return false;
	*in = (struct bytes){at, (size_t)len};
	return true;
}

/* Any state may give a TD1 card the code CS or CD, but no state's code has a digit. */
static bool mrz_is_permit(struct bytes zone)
{
	return zone.len == mrz_permit.len && zone.data[0] == 'C' &&
	       (zone.data[1] == 'S' || zone.data[1] == 'D') && zone.data[4] >= '0' &&
	       zone.data[4] <= '9';
}

/* Returns NULL if the text is not a zone. */
static const struct mrz_format *mrz_find_format(struct bytes zone)
{
	for (size_t i = 0; i < zone.len; i++) {
		if (mrz_value(zone.data[i]) < 0)
			return NULL;
	}
	if (mrz_is_permit(zone))
		return &mrz_permit;
	for (size_t i = 0; i < sizeof(mrz_formats) / sizeof(mrz_formats[0]); i++) {
		if (mrz_formats[i].len == zone.len)
			return &mrz_formats[i];
	}
	return NULL;
}

bool mrz_check(struct bytes dg1, struct mrz_fields *out)
{
	const struct mrz_format *format;
	const char *state;

	*out = (struct mrz_fields){.state = {' ', ' ', ' '}};
	if (!mrz_enter(&dg1, TAG_DG1) || !mrz_enter(&dg1, TAG_ZONE))
		return false;
	format = mrz_find_format(dg1);
	if (!format)
		return false;
	state = format->state ? format->state : (const char *)dg1.data + 2;
	for (size_t i = 0; i < sizeof(out->state) && state[i] != '<'; i++)
		out->state[i] = state[i];
	if (!mrz_holds(dg1.data, format))
		return false;
	memcpy(out->birth, dg1.data + format->birth, MRZ_DATE_LEN);
	return true;
}
