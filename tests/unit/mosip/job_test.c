/* MOSIP's requests: what each failure reason is for, and how answers are written. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>

#include "gateway/mosip/job.h"

#define HEAD(operation)                                                                            \
	"{\"id\":\"mosip.abis." operation "\",\"version\":\"1.1\",\"requestId\":\"r\","            \
	"\"requesttime\":\"2020-03-29T07:01:24.692Z\""

static void test_failures(void **state)
{
	static const struct {
		const char *text;
		enum failure failure;
	} cases[] = {
		{HEAD("insert") ",\"referenceId\":\"a\",\"referenceURL\":\"u\"}", FAILURE_NONE},
		{HEAD("insert") ",\"referenceId\":\"a\",\"referenceUrl\":\"u\"}", FAILURE_NONE},
		{HEAD("insert") ",\"referenceId\":\"a\",\"referenceURL\":null}", FAILURE_NO_URL},
		{HEAD("insert") ",\"referenceURL\":\"u\"}", FAILURE_NO_REFERENCE_ID},
		{HEAD("identify") ",\"referenceURL\":\"u\"}", FAILURE_NONE},
		{HEAD("identify") ",\"referenceId\":\"a\",\"referenceURL\":\"\"}", FAILURE_NONE},
		{HEAD("identify") "}", FAILURE_NO_REFERENCE_ID},
		{HEAD("delete") ",\"referenceURL\":\"u\"}", FAILURE_NO_REFERENCE_ID},
		{HEAD("ping") "}", FAILURE_NONE},
		{HEAD("pendingJobs") "}", FAILURE_NONE},
		{HEAD("referenceCount") "}", FAILURE_NONE},
		{HEAD("pin") "}", FAILURE_ID},
		{HEAD("none") "}", FAILURE_ID},
		{HEAD("") "}", FAILURE_ID},
		{"{}", FAILURE_ID},
		{"[]", FAILURE_STRUCTURE},
		{"{", FAILURE_STRUCTURE},
		{"{\"id\":\"mosip.abis.ping\"}", FAILURE_VERSION},
		{"{\"id\":\"mosip.abis.ping\",\"version\":\"0.9\"}", FAILURE_NO_REQUEST_ID},
		{"{\"id\":\"mosip.abis.ping\",\"version\":\"1.1\",\"requestId\":\"r\"}",
		 FAILURE_NO_TIME},
		{"{\"id\":\"mosip.abis.ping\",\"version\":\"1.1\",\"requestId\":\"r\","
		 "\"requesttime\":\"2020-02-30T07:01:24.692Z\"}",
		 FAILURE_TIME},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct job *job = calloc(1, sizeof(*job));

		assert_non_null(job);
		assert_int_equal(job_read(job, bytes_of_text(cases[i].text)), cases[i].failure);
		job_free(job);
	}
}

static void test_answers(void **state)
{
	struct job *job = calloc(1, sizeof(*job));
	json_t *answer;

	(void)state;
	assert_non_null(job);
	assert_int_equal(job_read(job, bytes_of_text(HEAD("pendingJobs") "}")), FAILURE_NONE);
	job->result = json_pack("{s:s}", "jobscount", "3");
	for (int failure = 0; failure < FAILURES; failure++) {
		char reason[12];

		free(job->message.answer);
		assert_int_equal(job_write_answer(job, (enum failure)failure), 0);
		answer = json_loads(job->message.answer, 0, NULL);
		snprintf(reason, sizeof(reason), "%d", failure);
		assert_string_equal(json_string_value(json_object_get(answer, "requestId")), "r");
		assert_string_equal(json_string_value(json_object_get(answer, "returnValue")),
				    failure ? "2" : "1");
		assert_string_equal(json_string_value(json_object_get(
					    answer, failure ? "failureReason" : "jobscount")),
				    failure ? reason : "3");
		assert_int_equal(json_object_size(answer), 5);
		json_decref(answer);
	}
	job_free(job);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_failures),
		cmocka_unit_test(test_answers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
