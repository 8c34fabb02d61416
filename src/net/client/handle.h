/* The state of the client of one address. A biomatch_service has one for each of its addresses. */
#ifndef NET_CLIENT_HANDLE_H
#define NET_CLIENT_HANDLE_H

#include "connection.h"
#include "credentials.h"

#define RETURN_AFTER_MS 10000

struct biomatch_client {
	struct target target;
	uint32_t connect_ms;
	uint32_t return_after_ms;
	struct credentials *credentials;
	uint64_t stamp;   /* of the files when the connection was opened */
	int64_t trial_ns; /* when files that were not accepted are tried again */
	nghttp2_session_callbacks *callbacks;
	struct connection connection;
	uint64_t position; /* the last change that an answer may have shown */
	bool has_wake;
	int wake_fd;       /* of every connection */
	int ready_fd;      /* of every stream of requests; -1 for none */
	unsigned failures; /* since the last answer */
	int64_t retry_ns;  /* when the next connection may begin */
	struct fault fault;
	const char *case_id; /* of the last status */
	/* If true, replies may be large, and streams keep the position and BulkEnrol's window. */
	bool in_service;
	bool last_resort;    /* the last answer had the trailer biomatch-last-resort */
	int64_t patience_ns; /* for call_run; a connection then has twice this time to open */
};

#endif
