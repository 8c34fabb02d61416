/*
 * Officers sign in with the office's OpenID provider, and learn who the service takes them for.
 *
 * Page: docs/operate.md
 * Tests: e2e/sign_in_test e2e/staff_test e2e/officers_test
 */
#include "service/core/feature.h"
#include "sign_in.h"

extern const struct rpc get_officer_rpc, list_rights_rpc, begin_sign_in_rpc, finish_sign_in_rpc,
	sign_out_rpc, end_sign_in_rpc;

static const struct rpc *const rpcs[] = {&get_officer_rpc,
					 &list_rights_rpc,
					 &begin_sign_in_rpc,
					 &finish_sign_in_rpc,
					 &sign_out_rpc,
					 &end_sign_in_rpc,
					 NULL};

const struct feature officers_feature = {
	.rpcs = rpcs,
	.open = sign_in_open,
	.close = sign_in_close,
};
