#include "cbeff.h"

#include <expat.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "record.h"

/* Expat puts this between a namespace and a name. */
#define SEPARATOR ' '

struct cbeff_reader {
	XML_Parser parser;
	uint8_t *block; /* its text, and after its end its bytes */
	size_t room, len;
	bool inside; /* a data block */
	bool broken; /* what it holds is not Base64 */
	bool found;
	unsigned depth, info_depth; /* of the current element, and of the open BDBInfo or 0 */
	bool in_type;
	char type[128]; /* what the BDBInfo before the block says: a list of words, cut to fit */
};

static bool cbeff_is(const char *name, const char *wanted)
{
	const char *local = strrchr(name, SEPARATOR);

	return !strcmp(local ? local + 1 : name, wanted);
}

/* MOSIP's ExceptionPhoto, which shows a person's hands, is a face record, too. */
static bool cbeff_may_be_face(const char *type)
{
	return !type[strspn(type, " \t\r\n")] || strcasestr(type, "Face");
}

static void XMLCALL cbeff_begin(void *data, const char *name, const char **attributes)
{
	struct cbeff_reader *reader = data;

	(void)attributes;
	reader->depth++;
	if (cbeff_is(name, "BIR"))
		*reader->type = '\0';
	if (cbeff_is(name, "BDBInfo"))
		reader->info_depth = reader->depth;
	/* Format and Quality have a Type of their own, further down. */
	reader->in_type = reader->info_depth && reader->depth == reader->info_depth + 1 &&
			  cbeff_is(name, "Type");
	if (!cbeff_is(name, "BDB") || !cbeff_may_be_face(reader->type))
		return;
	reader->inside = true;
	reader->broken = false;
	reader->len = 0;
}

static void XMLCALL cbeff_text(void *data, const char *text, int len)
{
	struct cbeff_reader *reader = data;

	if (reader->in_type) {
		size_t room = sizeof(reader->type) - 1 - strlen(reader->type);

		strncat(reader->type, text, (size_t)len < room ? (size_t)len : room);
	}
	if (!reader->inside || reader->broken)
		return;
	/* Only a text beyond ASCII can be longer than the file. */
	reader->broken = (size_t)len > reader->room - reader->len;
	if (reader->broken)
		return;
	memcpy(reader->block + reader->len, text, (size_t)len);
	reader->len += (size_t)len;
}

static void XMLCALL cbeff_end(void *data, const char *name)
{
	struct cbeff_reader *reader = data;

	reader->in_type = false;
	if (reader->depth-- == reader->info_depth)
		reader->info_depth = 0;
	if (!reader->inside || !cbeff_is(name, "BDB"))
		return;
	reader->inside = false;
	if (reader->broken || base64_decode((struct bytes){reader->block, reader->len},
					    BASE64_SPACES, reader->block, &reader->len))
		return;
	reader->found = record_recognise((struct bytes){reader->block, reader->len});
	if (reader->found)
		(void)XML_StopParser(reader->parser, XML_FALSE);
}

/* Definitions of entities have no place here, and can make a short file long. */
static void XMLCALL cbeff_refuse(void *data, const char *name, const char *system,
				 const char *public, int internal)
{
	struct cbeff_reader *reader = data;

	(void)name, (void)system, (void)public, (void)internal;
	(void)XML_StopParser(reader->parser, XML_FALSE);
}

bool cbeff_recognise(struct bytes file)
{
	static const char mark[] = "\xef\xbb\xbf"; /* UTF-8's byte order mark */

	if (file.len > 3 && !memcmp(file.data, mark, 3))
		file = (struct bytes){file.data + 3, file.len - 3};
	while (file.len && strchr(" \t\r\n", *file.data) && *file.data) {
		file.data++;
		file.len--;
	}
	/* Other markup, such as SVG, has no data block. */
	return file.len && *file.data == '<' && memmem(file.data, file.len, "BDB>", 4);
}

static int cbeff_open(struct cbeff_reader *reader, size_t len)
{
	reader->room = len + 1;
	reader->block = malloc(reader->room);
	reader->parser = XML_ParserCreateNS(NULL, SEPARATOR);
	if (!reader->block || !reader->parser)
		return BM_ENOMEM;
		/*
		 * Otherwise expat asks the kernel for one, which the face worker may not; addresses
		 * are random. Newer releases deprecate the function for one that Debian 12 does not
		 * have.
		 */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
	(void)XML_SetHashSalt(reader->parser, (unsigned long)(uintptr_t)reader->parser | 1);
#pragma GCC diagnostic pop
	XML_SetUserData(reader->parser, reader);
	XML_SetElementHandler(reader->parser, cbeff_begin, cbeff_end);
	XML_SetCharacterDataHandler(reader->parser, cbeff_text);
	XML_SetStartDoctypeDeclHandler(reader->parser, cbeff_refuse);
	return 0;
}

int cbeff_find_face(struct bytes file, struct bytes *block, uint8_t **memory, size_t *room)
{
	struct cbeff_reader reader = {0};
	int error = file.len > INT_MAX ? BM_EDG2 : cbeff_open(&reader, file.len);

	/* The parser is stopped at a face, too. */
	if (!error &&
	    XML_Parse(reader.parser, (const char *)file.data, (int)file.len, 1) != XML_STATUS_OK &&
	    !reader.found)
		error = XML_GetErrorCode(reader.parser) == XML_ERROR_NO_MEMORY ? BM_ENOMEM
									       : BM_EDG2;
	if (!reader.found)
		reader.len = 0;
	XML_ParserFree(reader.parser);
	if (error) {
		bytes_discard(reader.block, reader.room);
		return error;
	}
	*block = (struct bytes){reader.block, reader.len};
	*memory = reader.block;
	*room = reader.room;
	return 0;
}
