/* The estate's index finds exactly the groups that a search of all groups would. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "policy/loaded.h"

#define GROUPS 60

static const char *const sites[] = {"a", "a-b", "b", "unlisted", ESTATE_ALL_SITES, ESTATE_ANY_SITE};
static const char *const classes[] = {"gate", "kiosk"};

static bool is_at(const struct estate_group *group, const char *site)
{
	return !strcmp(site, group->site) || !strcmp(site, ESTATE_ALL_SITES) ||
	       (group->any_site && !strcmp(site, ESTATE_ANY_SITE));
}

static void assert_finds(const struct policy *policy, const char *site, const char *class,
			 uint64_t first, uint64_t last)
{
	struct estate_search search = estate_search(policy, site, class, first, last);
	uint64_t found = 0, wanted = 0, endpoints = 0;

	for (const struct estate_group *group; (group = estate_next(&search));)
		found += UINT64_C(1) << (group - policy->groups);
	for (size_t i = 0; i < GROUPS; i++) {
		const struct estate_group *group = &policy->groups[i];

		if (!is_at(group, site) || strcmp(class, group->class) != 0)
			continue;
		endpoints += group->count;
		if (group->first <= last && first < group->first + group->count)
			wanted += UINT64_C(1) << i;
	}
	assert_int_equal(found, wanted);
	assert_int_equal(estate_count_post(policy, site, class), endpoints);
}

static void test_the_index_misses_no_group(void **state)
{
	struct estate_group groups[GROUPS];
	struct policy policy = {.groups = groups, .n_groups = GROUPS};

	(void)state;
	for (unsigned i = 0; i < GROUPS; i++)
		groups[i] = (struct estate_group){.site = sites[i % 3],
						  .class = classes[i / 3 % 2],
						  .first = 1 + i * 37 % 50,
						  .count = i % 7 ? 1 + i % 4 : 25,
						  .any_site = i % 5 == 0};
	arena_init(&policy.arena, 1 << 20);
	assert_int_equal(estate_index(&policy), 0);
	for (size_t site = 0; site < sizeof(sites) / sizeof(*sites); site++) {
		assert_ptr_equal(estate_own_site(&policy, sites[site]),
				 site < 3 ? sites[site] : NULL);
		for (uint64_t i = 0; i < 320; i++)
			assert_finds(&policy, sites[site], classes[i % 2], i / 4, i / 4 + (i & 2));
	}
	arena_deinit(&policy.arena);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_index_misses_no_group)};

	return cmocka_run_group_tests_name("estate_index", tests, NULL, NULL);
}
