#include "offline_salvage.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/priority.h"
#include "progress.h"
#include "store/db/pages.h"
#include "store/gallery/mend.h"

static int offline_open_remains(struct offline_store *offline, const struct conf *conf)
{
	const char *dir = conf->store.path;
	const int error =
		db_open_reader(dir, conf->store.map_size, &offline->live, offline->message);

	if (!error)
		return offline_fail(offline, db_snapshot_open(offline->live, &offline->db), dir);
	if (error != BM_ECORRUPT)
		return error;
	puts("table main or a meta page is damaged, so the file is searched for the other tables");
	return pages_open_wreck(dir, &offline->db, offline->message);
}

int offline_open_to_salvage(struct offline_store *offline, const struct conf *conf,
			    struct dump_loss *loss)
{
	struct pages_rescue rescue = {.check.report = progress_report,
				      .recognise = gallery_recognise};
	struct progress progress = {.step = "looking for intact pages"};
	const char *dir = conf->store.path;
	int error = offline_open_inputs(offline, conf);

	if (!error)
		error = offline_open_remains(offline, conf);
	priority_behind();
	if (!error) {
		progress_begin(&progress);
		error = offline_fail(offline, pages_rescue(offline->db, &rescue), dir);
		progress_end(&progress);
	}
	if (!error)
		error = offline_open_galleries(offline, dir);
	loss->may_be_outdated = rescue.may_be_outdated;
	offline->faults = rescue.check.lost + rescue.check.misfiled + rescue.may_be_outdated;
	/* A lost page would make the check of the records list thousands of consequences. */
	if (!error && !offline->faults)
		error = offline_check(offline, dir);
	if (!error && offline->faults)
		gallery_salvage(offline->store);
	return error;
}

int offline_end_salvage(struct offline_store *offline, int error, const struct dump_counts *written,
			struct dump_loss *loss)
{
	if (!error && offline->faults)
		error = offline_fail(offline, dump_measure_loss(offline->store, written, loss),
				     "the dump");
	if (!error && !written->galleries && (loss->galleries || loss->may_be_outdated))
		error = BM_ECORRUPT;
	if (error == BM_ECORRUPT)
		snprintf(offline->message, DAEMON_MESSAGE_LEN,
			 "no gallery can be saved from this store; promote the peer or restore a "
			 "backup (docs/runbook.md#a-damaged-page)");
	return error;
}

void offline_tell_loss(const struct dump_loss *loss)
{
	printf("missing: %" PRIu64 " galleries, %" PRIu64 " subjects, %" PRIu64
	       " encounters, %" PRIu64 " pictures, %" PRIu64 " other records\n",
	       loss->galleries, loss->subjects, loss->encounters, loss->images, loss->items);
	if (loss->derived)
		printf("%" PRIu64
		       " galleries have lost their own records, so the counts are uncertain; "
		       "check their names and models, and set their rules for ids again\n",
		       loss->derived);
	if (loss->holds)
		printf("the legal holds of %" PRIu64
		       " subjects are missing; place them again before anybody is erased\n",
		       loss->holds);
	if (loss->items)
		puts("officers' findings, revocations or liveness thresholds may be among the "
		     "missing records; check them against the audit log's feed before the "
		     "gates open");
	if (loss->may_be_outdated)
		puts("these counts may be too low, and the last writes may be missing, with "
		     "findings or legal holds; repeat them with `biomatch audit replay --from`");
}
