/*
 * What the gateways share: programs that answer an interface of others, and ask the service for it
 * as an endpoint of its own.
 *
 * Thread: any, but for endpoint_main.
 * Errors: those named; messages are for people.
 */
#ifndef GATEWAY_ENDPOINT_H
#define GATEWAY_ENDPOINT_H

#include <curl/curl.h>
#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/conf/table.h"
#include "biomatch/client.h"
#include "biomatch/error.h"
#include "net/wire/typed.h"
#include "options.gen.h"

#define ENDPOINT_MESSAGE_LEN 512

/* The program. */

struct endpoint_program {
	const char
		*name; /* "osia" for biomatch-osia, /etc/biomatch-osia/osia.yaml and its events */
	const char *about; /* for --help */
	/* Reads the configuration and sets the level of the log. */
	int (*configure)(const char *path, void **options, char message[ENDPOINT_MESSAGE_LEN]);
	void (*forget)(void *options);
	/* Reads the certificates and keys that the options name, for --check-config. */
	int (*check)(const void *options, char message[256]);
	/* Begins to serve, says so in the log, and sets what systemd shows. */
	int (*open)(const void *options, void **gateway, char message[256]);
	int (*reload)(void *gateway, char message[256]); /* NULL: SIGHUP is ignored */
	void (*close)(void *gateway);
};

/* Runs it until SIGTERM or SIGINT, and returns its exit status. */
int endpoint_main(const struct endpoint_program *program, int argc, char **argv);
/* Wipes and frees memory from malloc, for libraries that hold pictures. Accepts NULL. */
void endpoint_discard(void *memory);

/* The service. */

/* The section `service` of a configuration. */
struct endpoint_service {
	ENDPOINT_SERVICE_FIELDS;
};

/* Its initialiser is WIRE_RPC. */
struct endpoint_method {
	const char *path;
	const ProtobufCMessageDescriptor *request, *reply;
};

/* As biomatch_client_open; what is wrong is in the log. */
int endpoint_connect(const struct endpoint_service *service,
		     struct biomatch_client **out) BM_MUST_CHECK;
/* Whether its certificate, private key and CA can be used; nothing is sent. */
int endpoint_check(const struct endpoint_service *service, char message[256]) BM_MUST_CHECK;
/* Sets a text field where the message has one of this name that is not set yet. */
void endpoint_set(ProtobufCMessage *request, const char *name, const char *text);
/* The name of a biomatch.v1.Reason, as in "NO_FACE". */
const char *endpoint_reason(int reason);
/* Returns why an EnrolResponse has stored nothing, as a biomatch.v1.Reason; 0 if it has. */
int endpoint_enrol_reason(const ProtobufCMessage *reply);
/* Returns the text of a reason that is about the person and not the picture; otherwise NULL. */
const char *endpoint_objection(int reason);

/* What others send. */

/* Reads a JSON document of a bounded number of values, or returns NULL. See unicode_text_init. */
json_t *endpoint_read_json(struct bytes text, const char *charset,
			   json_error_t *where /* may be NULL */);

/* Addresses of others that may be called: the beginnings of what is allowed. */
struct endpoint_addresses;

/* From a list with commas or spaces. BM_ECONF with option's name in the message, BM_ENOMEM. */
int endpoint_addresses_open(const char *list, const char *option, struct endpoint_addresses **out,
			    char message[256]) BM_MUST_CHECK;
bool endpoint_addresses_allow(const struct endpoint_addresses *addresses, const char *address);
void endpoint_addresses_close(struct endpoint_addresses *addresses);

/* Trusts only the CAs in this file, read for each connection; with NULL, those of the system. */
bool endpoint_set_ca(CURL *easy, const char *ca);

#endif
