/* Generated from src/base/conf/options.yaml by `make generated`. Do not edit. */
/* clang-format off */
#ifndef BASE_CONF_OPTIONS_GEN_H
#define BASE_CONF_OPTIONS_GEN_H

#include <stdbool.h>
#include <stdint.h>

#include "base/conf/table.h"
#include "base/log.h"

#define CONF_FIELDS \
	struct { \
		char *listen; \
		char *certificate; \
		char *private_key; \
		char *client_ca; \
		char *crl; /* NULL if not set */ \
		char *min_tls; \
		char *endpoint_names; /* NULL if not set */ \
		unsigned threads; \
		unsigned max_connections; \
		unsigned max_streams; \
		uint64_t max_message; /* bytes */ \
		uint64_t max_connection_bytes; /* bytes */ \
		uint64_t max_total_bytes; /* bytes */ \
		unsigned connection_share; \
		uint32_t handshake; /* ms */ \
		uint32_t idle; /* ms */ \
		uint32_t request; /* ms */ \
		uint32_t stall; /* ms */ \
		uint32_t drain; /* ms */ \
		unsigned queue; \
		uint32_t wait; /* ms */ \
		bool reflection; \
		bool json; \
	} server; \
	struct { \
		char *listen; \
		char *names; /* NULL if not set */ \
		bool enabled; \
	} ops; \
	struct { \
		char *listen; /* NULL if not set */ \
		char *purpose; \
		char *registrar_purpose; \
		char *register_url; /* NULL if not set */ \
		char *name_field; \
		char *rank_field; \
		char *id_field; \
		struct { \
			char *issuer; /* NULL if not set */ \
			char *client_id; /* NULL if not set */ \
			char *client_secret; /* NULL if not set */ \
			char *ca; /* NULL if not set */ \
			char *scope; \
			char *name_claim; \
			char *id_claim; /* NULL if not set */ \
			char *rank_claim; \
			uint32_t session; /* ms */ \
		} oidc; \
	} officers; \
	struct { \
		char *path; \
		uint64_t map_size; /* bytes */ \
		char *key; \
		unsigned queue; \
		unsigned max_group; \
		bool scrub; \
		char *log; \
		struct { \
			char *conninfo; /* NULL if not set */ \
			char *node; /* NULL if not set */ \
			unsigned max_group; \
			uint32_t patience; /* ms */ \
			uint32_t max_age; /* ms */ \
			bool allow_single; \
			char *peers; /* NULL if not set */ \
			unsigned share_from; \
			char *dated_key; /* NULL if not set */ \
			uint32_t erase_within; /* ms */ \
			uint32_t keep; /* ms */ \
		} postgresql; \
	} store; \
	struct { \
		char *pack; \
		char *staged; /* NULL if not set */ \
		unsigned staged_workers; \
		char *program; \
		unsigned workers; \
		uint32_t start; /* ms */ \
		uint32_t run; /* ms */ \
		uint64_t max_memory; /* bytes */ \
		char *precision; \
	} face; \
	struct { \
		unsigned readers; \
		unsigned scanners; \
		char *kernel; \
	} match; \
	struct { \
		char *file; \
		char *activation; \
	} policy; \
	struct { \
		char *csca; /* NULL if not set */ \
		char *crl; /* NULL if not set */ \
		char *revocation; /* NULL if not set */ \
		char *sha1; /* NULL if not set */ \
	} documents; \
	struct { \
		char *key; \
		uint32_t checkpoint; /* ms */ \
		char *replicate; \
		unsigned unshipped; \
	} audit; \
	struct { \
		char *leader; /* NULL if not set */ \
		char *certificate; /* NULL if not set */ \
		char *private_key; /* NULL if not set */ \
		char *ca; /* NULL if not set */ \
		char *server_name; /* NULL if not set */ \
		char *purpose; /* NULL if not set */ \
		uint32_t max_age; /* ms */ \
	} follow; \
	struct { \
		uint32_t age; /* ms */ \
		unsigned entries; \
	} changes; \
	struct { \
		enum log_level level; \
	} log

extern const struct conf_option conf_rows[];

#endif
