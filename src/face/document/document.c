#include "document.h"

#include <stdlib.h>

#include "cbeff.h"
#include "dg2.h"
#include "record.h"

bool document_recognise(struct bytes file)
{
	return dg2_recognise(file) || record_recognise(file) || cbeff_recognise(file);
}

int document_find_picture(struct bytes file, struct document_picture *out)
{
	int error = 0;

	*out = (struct document_picture){0};
	if (dg2_recognise(file))
		error = dg2_find_record(file, &file);
	else if (cbeff_recognise(file))
		error = cbeff_find_face(file, &file, &out->decoded, &out->decoded_len);
	if (!error)
		error = record_find_picture(file, &out->file, &out->verdict);
	if (error)
		document_release(out);
	return error;
}

int document_find_record(struct bytes xml, struct document_picture *out)
{
	*out = (struct document_picture){0};
	return cbeff_find_face(xml, &out->file, &out->decoded, &out->decoded_len);
}

void document_release(struct document_picture *picture)
{
	bytes_discard(picture->decoded, picture->decoded_len);
	*picture = (struct document_picture){0};
}
