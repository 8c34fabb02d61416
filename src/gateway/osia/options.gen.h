/* Generated from src/gateway/osia/options.yaml by `make generated`. Do not edit. */
/* clang-format off */
#ifndef GATEWAY_OSIA_OPTIONS_GEN_H
#define GATEWAY_OSIA_OPTIONS_GEN_H

#include <stdbool.h>
#include <stdint.h>

#include "base/conf/table.h"
#include "base/log.h"

#define OSIA_OPTIONS_FIELDS \
	struct { \
		char *listen; \
		char *certificate; \
		char *private_key; \
		char *min_tls; \
		char *client_ca; /* NULL if not set */ \
		char *crl; /* NULL if not set */ \
		char *origins; /* NULL if not set */ \
		unsigned max_connections; \
		uint64_t max_body; /* bytes */ \
		uint32_t request; /* ms */ \
	} server; \
	struct { \
		char *jwks; \
		char *issuer; \
		char *audience; \
	} token; \
	struct endpoint_service service; \
	struct { \
		char *galleries; \
		char *other; \
		bool images; \
	} data; \
	struct { \
		char *allow; /* NULL if not set */ \
		char *path; /* NULL if not set */ \
		char *key; /* NULL if not set */ \
		char *ca; /* NULL if not set */ \
		unsigned attempts; \
		uint32_t interval; /* ms */ \
		uint32_t timeout; /* ms */ \
		uint32_t keep; /* ms */ \
	} callbacks; \
	struct { \
		char *listen; \
	} ops; \
	struct { \
		enum log_level level; \
	} log

extern const struct conf_option osia_options_rows[];

#endif
