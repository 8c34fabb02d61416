#include "document.h"

#include <stdlib.h>
#include <string.h>

#include "base/file.h"

Biomatch__V1__Age *document_age(const struct options *options, struct document_ages *ages)
{
	char *text = options->age;

	if (!text)
		return NULL;
	ages->age = (Biomatch__V1__Age)BIOMATCH__V1__AGE__INIT;
	if (*text && strlen(text) <= 3 && !text[strspn(text, "0123456789")]) {
		ages->age.kind_case = BIOMATCH__V1__AGE__KIND_YEARS;
		ages->age.years = (uint32_t)strtoul(text, NULL, 10);
	} else {
		ages->age.kind_case = BIOMATCH__V1__AGE__KIND_DATE_OF_BIRTH;
		ages->age.date_of_birth = text;
	}
	return &ages->age;
}

Google__Protobuf__Timestamp *document_time(int64_t seconds, struct document_ages *ages)
{
	ages->captured = (Google__Protobuf__Timestamp)GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	ages->captured.seconds = seconds;
	return seconds ? &ages->captured : NULL;
}

static int document_read_file(const struct cli *cli, const char *what, const char *path,
			      ProtobufCBinaryData *out)
{
	const int error = path ? file_read(path, CLI_MAX_PICTURE, &out->data, &out->len) : 0;

	return error ? cli_fail_file(cli, what, error) : EXIT_DONE;
}

int document_read_chip(const struct cli *cli, const char *dg2, const char *sod,
		       Biomatch__V1__Document *chip)
{
	int result = document_read_file(cli, "read the DG2", dg2, &chip->dg2);

	if (!result)
		result = document_read_file(cli, "read the SOD", sod, &chip->sod);
	return result ?: document_read_file(cli, "read the DG1", cli->options.dg1, &chip->dg1);
}

void document_free_chip(Biomatch__V1__Document *chip)
{
	bytes_discard(chip->dg2.data, chip->dg2.len);
	bytes_discard(chip->sod.data, chip->sod.len);
	bytes_discard(chip->dg1.data, chip->dg1.len);
}

/* Prints the findings other than the main one, which the line `document` has shown. */
static void document_print_remarks(const Biomatch__V1__DocumentVerdict *document)
{
	for (size_t i = 0; i < document->n_remarks; i++) {
		const Biomatch__V1__DocumentRemark *remark = document->remarks[i];

		if (*remark->field)
			print_fact("malformed", "%s: send the chip's whole file, as it was read",
				   remark->field);
		else if (remark->finding != document->finding)
			print_fact("remark", "%s",
				   enum_text(&biomatch__v1__document_finding__descriptor,
					     (int)remark->finding, "DOCUMENT_FINDING_"));
	}
}

void document_print_verdict(const Biomatch__V1__DocumentVerdict *document)
{
	const bool undetermined =
		document->result == BIOMATCH__V1__DOCUMENT_RESULT__DOCUMENT_RESULT_UNDETERMINED;

	print_fact("document", "%s%s%s%s",
		   document->authentic ? "AUTHENTIC"
				       : enum_text(&biomatch__v1__document_finding__descriptor,
						   (int)document->finding, "DOCUMENT_FINDING_"),
		   undetermined ? " (undetermined)" : "", *document->country ? ", " : "",
		   document->country);
	document_print_remarks(document);
}
