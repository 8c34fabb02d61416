#include "certificates_page.h"

#include "base/steady.h"
#include "json_page.h"
#include "ops.h"
#include "service/certificates.h"

struct certificates_page {
	struct service *service;
	json_t *rows;
};

static int certificates_add_row(void *ctx, const Biomatch__Node__V1__MachineCertificate *machine,
				bool is_revoked, bool is_stored)
{
	const struct certificates_page *page = ctx;
	json_t *row = json_pack(
		"{s:s,s:s,s:I,s:I,s:I,s:b,s:b,s:b}", "name", machine->name, "certificate",
		machine->certificate, "until", (json_int_t)machine->until_s, "used_until",
		(json_int_t)machine->used_until_s, "seen", (json_int_t)machine->seen_s, "fetched",
		machine->used_from_s >= machine->from_s, "revoked", is_revoked, "listed",
		!*machine->name || service_lists_endpoint(page->service, NULL, machine->name));

	(void)is_stored;
	return json_array_append_new(page->rows, row) ? BM_ENOMEM : 0;
}

int certificates_render(void *ops, FILE *out)
{
	const bool is_doubted = steady_read().leap_ms || steady_is_outvoted();
	struct certificates_page page = {((struct ops *)ops)->service, json_array()};
	json_t *root = NULL;

	if (!service_certificates(page.service, certificates_add_row, &page))
		root = json_pack("{s:I,s:b,s:O}", "time", (json_int_t)clock_machine_ms() / 1000,
				 "clock_doubted", is_doubted, "machines", page.rows);
	json_decref(page.rows);
	return json_page_write(root, 200, out);
}
