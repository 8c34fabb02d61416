/* What the commands share that compare a person with a document: ages, a chip's files, results. */
#ifndef CLI_CORE_DOCUMENT_H
#define CLI_CORE_DOCUMENT_H

#include "cli/cli.h"

/* What a request says about ages. It borrows from the options. */
struct document_ages {
	Biomatch__V1__Age age;
	Google__Protobuf__Timestamp captured;
};

/* Returns the person's age, or NULL without --age. The service checks its value. */
Biomatch__V1__Age *document_age(const struct options *options, struct document_ages *ages);
/* Returns the time of the document's picture, or NULL if seconds is 0. */
Google__Protobuf__Timestamp *document_time(int64_t seconds, struct document_ages *ages);

/* Reads two files and that of --dg1. Returns an exit code. Free the chip after a failure, too. */
int document_read_chip(const struct cli *cli, const char *dg2, const char *sod,
		       Biomatch__V1__Document *chip) BM_MUST_CHECK;
void document_free_chip(Biomatch__V1__Document *chip);

void document_print_verdict(const Biomatch__V1__DocumentVerdict *document);

#endif
