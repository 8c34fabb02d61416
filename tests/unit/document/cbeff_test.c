/* CBEFF in XML: which of a person's records is the face, and what is refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <openssl/evp.h>
#include <stdio.h>

#include "dg2.h"
#include "face/document/document.h"

#define FILE_SIZE 4096

static const uint8_t face[] = {0xff, 0xd8, 0xff, 'f', 'a', 'c', 'e'};
static const struct bytes picture = {face, sizeof(face)};

/* "RklSADAyMAA=": a record of fingers. */
static const char head[] = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
			   "<c:BIR xmlns:c=\"http://standards.iso.org/iso-iec/19785/-3/ed-2/\">"
			   "<c:BIR><c:BDBInfo><c:Type>Finger</c:Type></c:BDBInfo>"
			   "<c:BDB>RklSADAyMAA=</c:BDB></c:BIR><c:BIR>";
static const char tail[] = "</c:BIR></c:BIR>";

/* In lines of 60 characters, as some programs write it. */
static void append_base64(char *to, struct bytes data)
{
	char text[FILE_SIZE / 2];
	int len = EVP_EncodeBlock((unsigned char *)text, data.data, (int)data.len);

	for (int at = 0; at < len; at += 60)
		sprintf(to + strlen(to), "%.60s\n", text + at);
}

static void write_file(char *out, struct dg2 record)
{
	sprintf(out, "%s<c:BDB>\n", head);
	append_base64(out, (struct bytes){record.data, record.len});
	strcat(out, "</c:BDB>");
	strcat(out, tail);
	free(record.data);
}

static int find(const char *file, struct document_picture *found)
{
	const struct bytes bytes = {(const uint8_t *)file, strlen(file)};

	assert_true(document_recognise(bytes));
	return document_find_picture(bytes, found);
}

static void test_every_record(void **state)
{
	struct dg2 records[3] = {0};

	(void)state;
	dg2_add_record(&records[0], picture, 1);
	dg2_add_record_2011(&records[1], picture, 30);
	dg2_add_block(&records[2], picture);
	for (size_t i = 0; i < 3; i++) {
		struct document_picture found;
		char file[FILE_SIZE];

		write_file(file, records[i]);
		assert_int_equal(find(file, &found), 0);
		assert_int_equal(found.file.len, sizeof(face));
		assert_memory_equal(found.file.data, face, sizeof(face));
		assert_non_null(found.decoded);
		document_release(&found);
	}
}

static void test_refused(void **state)
{
	static const char *const files[] = {
		"\xef\xbb\xbf <BIR><BDB></BDB></BIR>",
		"<BIR><BDB>RklSADAyMAA=</BDB></BIR>", /* fingers */
		"<BIR><BDB>RkFDADAxMAA=</BDB></BIR>", /* a face record that ends early */
		"<BIR><BDB>RkFDADAx!!!!</BDB></BIR>",
		"<BIR><BDB>RkFDADAx</BIR>",
		"<!DOCTYPE a [<!ENTITY b \"RkFDADAxMAA=\">]><BIR><BDB>&b;</BDB></BIR>",
	};
	struct document_picture found;

	(void)state;
	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		assert_int_equal(find(files[i], &found), BM_EDG2);
		assert_null(found.decoded);
	}
}

/* A caller that wants the record alone learns whether there is none, or no XML. */
static void test_record(void **state)
{
	static const char none[] = "<BIR><BDB>RklSADAyMAA=</BDB></BIR>", broken[] = "<BIR><BDB>";
	struct document_picture found;
	struct dg2 record = {0};
	char file[FILE_SIZE];

	(void)state;
	dg2_add_record(&record, picture, 0);
	write_file(file, record);
	assert_int_equal(document_find_record(bytes_of_text(file), &found), 0);
	assert_memory_equal(found.file.data, "FAC", 4);
	document_release(&found);
	assert_int_equal(document_find_record(bytes_of_text(none), &found), 0);
	assert_int_equal(found.file.len, 0);
	document_release(&found);
	assert_int_equal(document_find_record(bytes_of_text(broken), &found), BM_EDG2);
	assert_null(found.decoded);
}

/* Two face records: the first has the type under test, the second is the face. */
static void test_type_of_block(void **state)
{
	static const char *const types[] = {"Face", " FACE ", "", "ExceptionPhoto"};

	(void)state;
	for (size_t i = 0; i < 4; i++) {
		struct document_picture found;
		char file[FILE_SIZE];

		snprintf(file, sizeof(file),
			 "<BIR><BIR><BDBInfo><Format><Type>8</Type></Format><Type>%s</Type></"
			 "BDBInfo>"
			 "<BDB>RkFDADAxMAA=</BDB></BIR><BIR><BDBInfo><Type>Face</Type></BDBInfo>"
			 "<BDB>RkFDADAzMAA=</BDB></BIR></BIR>",
			 types[i]);
		assert_int_equal(document_find_record(bytes_of_text(file), &found), 0);
		assert_string_equal((const char *)found.file.data + 4, i < 3 ? "010" : "030");
		document_release(&found);
	}
}

static void test_other_markup(void **state)
{
	static const char *const files[] = {"<", "<html></html>",
					    "<svg xmlns='http://www.w3.org/2000/svg'/>"};

	(void)state;
	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++)
		assert_false(document_recognise(
			(struct bytes){(const uint8_t *)files[i], strlen(files[i])}));
}

static void test_cut(void **state)
{
	struct document_picture found;
	struct dg2 record = {0};
	char file[FILE_SIZE];

	(void)state;
	dg2_add_record(&record, picture, 0);
	write_file(file, record);
	/* What follows the face is not read. */
	for (size_t len = strlen(file) - strlen(tail) - 1; len >= strlen(head); len--) {
		file[len] = '\0';
		assert_int_equal(find(file, &found), BM_EDG2);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_every_record), cmocka_unit_test(test_refused),
		cmocka_unit_test(test_record),       cmocka_unit_test(test_type_of_block),
		cmocka_unit_test(test_other_markup), cmocka_unit_test(test_cut),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
