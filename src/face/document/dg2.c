#include "dg2.h"

#include "tlv.h"

/* ICAO Doc 9303-10, table of data group 2. */
#define TAG_DG2              0x75u
#define TAG_TEMPLATES        0x7f61u
#define TAG_COUNT            0x02u
#define TAG_TEMPLATE         0x7f60u
#define TAG_DATA             0x5f2eu
#define TAG_DATA_CONSTRUCTED 0x7f2eu

bool dg2_recognise(struct bytes file)
{
	return file.len && file.data[0] == TAG_DG2;
}

int dg2_find_record(struct bytes dg2, struct bytes *data)
{
	struct bytes templates, count, template;
	int error = tlv_expect(&dg2, TAG_DG2, &templates);

	if (!error)
		error = tlv_find(templates, TAG_TEMPLATES, &templates);
	if (!error)
		error = tlv_expect(&templates, TAG_COUNT, &count);
	if (error || count.len != 1 || !count.data[0])
		return BM_EDG2;
	error = tlv_find(templates, TAG_TEMPLATE, &template);
	if (error)
		return error;
	error = tlv_find(template, TAG_DATA, data);
	return error ? tlv_find(template, TAG_DATA_CONSTRUCTED, data) : 0;
}
