/* Tells the analyser that a test ends at an assertion that fails. */
#include_next <cmocka.h>

#undef assert_true
#undef assert_false
#undef assert_non_null
#undef assert_int_equal
#undef fail
#define assert_true(c)         ((c) ? (void)0 : __builtin_trap())
#define assert_false(c)        assert_true(!(c))
#define assert_non_null(p)     assert_true(p)
#define assert_int_equal(a, b) assert_true((long long)(a) == (long long)(b))
#define fail()                 __builtin_trap()
