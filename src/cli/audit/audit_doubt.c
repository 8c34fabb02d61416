/* Explains a receipt that a restore or a damaged entry concerns. */
#include <inttypes.h>

#include "audit.h"

struct audit_doubt {
	const struct audit_receipt *receipt;
	struct audit_restored restore; /* the last one up to the receipt's number */
	bool is_damaged;
};

static int audit_take_doubt(void *ctx, const Biomatch__V1__AuditEntry *entry, const uint8_t *hash)
{
	struct audit_doubt *doubt = ctx;

	if (entry->sequence <= doubt->receipt->sequence && !strcmp(entry->operation, AUDIT_RESTORE))
		doubt->restore = audit_restore_of(entry, hash);
	doubt->is_damaged |= entry->sequence == doubt->receipt->sequence && entry->stands_for.len;
	return EXIT_DONE;
}

int audit_explain_receipt(const struct cli *cli, const struct audit_receipt *receipt,
			  bool was_found)
{
	const char *path = cli->options.args[0];
	struct audit_doubt doubt = {.receipt = receipt};
	char text[AUDIT_RESTORE_TEXT];
	const int result =
		audit_is_stream(path) ? EXIT_DONE : audit_each(cli, path, audit_take_doubt, &doubt);

	if (result)
		return result;
	if (doubt.is_damaged)
		return audit_failf(cli, EXIT_NO, BM_EAUDIT,
				   "entry %" PRIu64 " was damaged in the store%s",
				   receipt->sequence, was_found ? "; it had this receipt" : "");
	if (was_found || !doubt.restore.at.sequence)
		return EXIT_DONE;
	return audit_failf(cli, EXIT_NO, BM_EAUDIT,
			   "the log forks at %s. This branch lacks the receipt; prove it with an "
			   "export or archive of the lost branch",
			   audit_restore_text(doubt.restore, text));
}
