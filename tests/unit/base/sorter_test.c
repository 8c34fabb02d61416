#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/sorter.h"
#include "tempdir.h"

#define LONGEST (3 << 20)

static uint8_t filler[LONGEST];

/* A few values are longer than a run. */
static size_t len_of(uint32_t number)
{
	return number % 9000 == 8999 ? LONGEST : number % 700;
}

/* Keys repeat. */
static void key_of(uint32_t number, uint8_t out[SORTER_KEY_LEN])
{
	memset(out, 0, SORTER_KEY_LEN);
	out[0] = (uint8_t)bytes_checksum(&number, sizeof(number));
	out[SORTER_KEY_LEN - 1] = (uint8_t)(number % 7);
}

static void sorts(const char *dir, uint32_t n)
{
	uint8_t key[SORTER_KEY_LEN], last[SORTER_KEY_LEN + 4] = {0}, place[SORTER_KEY_LEN + 4];
	const uint8_t *found;
	struct sorter *sorter;
	struct bytes value;
	uint32_t number;

	assert_int_equal(sorter_open(dir, &sorter), 0);
	for (number = 1; number <= n; number++) {
		const struct bytes parts[] = {{(uint8_t *)&number, 4}, {filler, len_of(number)}};

		key_of(number, key);
		assert_int_equal(sorter_add(sorter, key, parts, 2), 0);
	}
	while (n--) {
		assert_int_equal(sorter_next(sorter, &found, &value), 0);
		assert_non_null(found);
		memcpy(&number, value.data, 4);
		key_of(number, place);
		bytes_put_be32(place + SORTER_KEY_LEN, number);
		assert_true(!memcmp(found, place, SORTER_KEY_LEN) &&
			    memcmp(last, place, sizeof(last)) < 0);
		assert_true(value.len == 4 + len_of(number) &&
			    !memcmp(value.data + 4, filler, len_of(number)));
		memcpy(last, place, sizeof(last));
	}
	assert_int_equal(sorter_next(sorter, &found, &value), 0);
	assert_null(found);
	sorter_close(sorter);
}

static void test_sorts_stably_and_leaves_no_file(void **state)
{
	char dir[64];

	(void)state;
	assert_int_equal(tempdir_make(TEMPDIR_MEMORY, dir), 0);
	for (size_t i = 0; i < LONGEST; i++)
		filler[i] = (uint8_t)(i * i >> 3);
	sorts(dir, 0);
	sorts(dir, 500);
	sorts(dir, 20000);
	assert_int_equal(rmdir(dir), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_sorts_stably_and_leaves_no_file)};

	return cmocka_run_group_tests_name("sorter", tests, NULL, NULL);
}
