/*
 * The machines' certificates: which ones any node has seen, and their renewals. Other nodes know
 * of a machine once a third of its first certificate's life has passed.
 *
 * Thread: any.
 * Errors: BM_ENOMEM, those of reading the store, and those of `visit`.
 * Owns: nothing; a machine is valid during its visit.
 */
#ifndef SERVICE_CERTIFICATES_H
#define SERVICE_CERTIFICATES_H

#include <openssl/types.h>
#include <stdbool.h>

#include "biomatch/error.h"
#include "biomatch/node/v1/certificate_service.pb-c.h"

struct policy;
struct service;

int service_certificates(struct service *service,
			 int (*visit)(void *ctx,
				      const Biomatch__Node__V1__MachineCertificate *machine,
				      bool is_revoked, bool is_stored),
			 void *ctx) BM_MUST_CHECK;
/* Returns whether `next`, or else the policy in force, has this endpoint, today or later. */
bool service_lists_endpoint(struct service *service, const struct policy *next, const char *uri);
/* The transport reports that a machine's connection has begun or ended. */
void service_note_certificate(struct service *service, const X509 *certificate, const char *uri,
			      bool began);
/* Returns true once after server.certificate has been replaced by its renewal. */
bool service_certificate_was_fetched(struct service *service);

#endif
