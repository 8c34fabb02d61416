/* Generated from src/gateway/options.yaml by `make generated`. Do not edit. */
/* clang-format off */
#ifndef GATEWAY_OPTIONS_GEN_H
#define GATEWAY_OPTIONS_GEN_H

#include <stdbool.h>
#include <stdint.h>

#include "base/conf/table.h"
#include "base/log.h"

#define ENDPOINT_SERVICE_FIELDS \
	char *target; \
	char *certificate; \
	char *private_key; \
	char *ca; \
	char *server_name; /* NULL if not set */ \
	char *purpose; \
	unsigned connections; \
	uint32_t timeout /* ms */

#endif
