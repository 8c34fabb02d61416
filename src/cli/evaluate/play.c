/*
 * Plays each lot in two steps. The first fills the gallery. Then the daemon starts again, and takes
 * its sample of neighbours from the full gallery. So every decision of the second step meets the
 * same state, whatever the order of the calls.
 *
 * Compare reads both pictures in the first step. The sample can only raise a threshold, so the
 * second step sends the pictures again only if the templates show that the answer may change.
 */
#include <unistd.h>

#include "lot.h"
#include "stage.h"

/* Returns false if the row is done already, or has to wait for the repetition. */
static bool play_first(struct folder_worker *worker, struct turn *turn)
{
	const struct lot *lot = lot_of(worker);

	if (!lot->repeats) {
		if (!lot_side(lot)->verifies || turn->on.owner->on.is_enrolled)
			questions_play(worker, turn, turn->is_shared ? RULES_SHARED : RULES_FIRST);
		return !turn->on.is_stale;
	}
	if (!turn->on.is_stale)
		return false;
	turn->on.is_stale = false;
	questions_play(worker, turn, RULES_COPY);
	if (strcmp(lot_result(lot, turn)->stop, "CAPTURE_NOT_FRESH") != 0)
		questions_play(worker, turn, RULES_SHARED);
	return true;
}

static void play_compare(struct folder_worker *worker, size_t at)
{
	if (play_first(worker, &lot_of(worker)->turns[at]))
		crew_advance(lot_of(worker), 1);
}

/* A reference that cannot be enrolled stops or skips all its rows. */
static void play_enrol_picture(struct folder_worker *worker, struct turn *turn)
{
	struct lot *lot = lot_of(worker);
	const struct turn *owner = turn->on.owner;

	if (owner == turn)
		questions_enrol(worker, turn);
	else if (!owner->on.is_enrolled && !lot_result(lot, owner)->decision)
		pair_skip(turn->pair, owner->pair->fault, "%s", owner->pair->message);
	else
		*lot_result(lot, turn) = *lot_result(lot, owner);
	crew_advance(lot, 1);
}

/* If the owner's capture was unusable, a later row brings the reference's template. */
static void play_enrol_template(struct folder_worker *worker, struct turn *turn)
{
	const ProtobufCBinaryData template = turn->on.reference;
	struct turn *owner = turn->on.owner;

	if (!template.len || (owner != turn && owner->on.reference.len))
		return;
	turn->on.reference = (ProtobufCBinaryData){0};
	owner->on.reference = template;
	questions_enrol(worker, owner);
}

/* One thread enrols all references of a subject, so they always have the same order. */
static void play_enrol(struct folder_worker *worker, size_t subject)
{
	struct lot *lot = lot_of(worker);

	for (size_t i = lot->subjects[subject];
	     i < lot->subjects[subject + 1] && folder_goes_on(&lot->folder); i++) {
		if (lot_side(lot)->verifies)
			play_enrol_picture(worker, &lot->turns[i]);
		else
			play_enrol_template(worker, &lot->turns[i]);
	}
}

/* Returns whether the gallery's sample or its raised threshold may change the first answer. */
static bool play_may_change(struct folder_worker *worker, const struct turn *turn)
{
	const struct side *side = lot_side(lot_of(worker));
	const struct result *result = lot_result(lot_of(worker), turn);
	float score;

	if (!policy_goes_by_gallery(side->purpose) &&
	    (side->verifies || side->purpose->without_neighbours ||
	     result->band == BIOMATCH__V1__SCORE_BAND__SCORE_BAND_MATE))
		return false;
	return result_passes(result) ? !questions_judge(worker, turn, turn->on.owner, &score)
				     : !strcmp(result->stop, "UNCERTAIN");
}

static void play_decide(struct folder_worker *worker, size_t at)
{
	struct lot *lot = lot_of(worker);
	struct turn *turn = &lot->turns[at];

	if (lot_side(lot)->verifies && !play_first(worker, turn))
		return;
	if (play_may_change(worker, turn))
		questions_play(worker, turn, RULES_FINAL);
	if (lot_side(lot)->stores && result_passes(lot_result(lot, turn)))
		questions_store(worker, turn);
	cross_turn(worker, turn);
	crew_advance(lot, 1);
}

/* Unlike the times in the answers, processor time hardly depends on what else the machine does. */
static int play_timed(struct lot *lot, const struct stage *stage,
		      void (*work)(struct folder_worker *worker, size_t at))
{
	const double before_ms = stage_busy_ms(stage);
	const int result = crew_run(lot, lot->n, true, work);

	lot->e->all[lot->side].busy_ms += stage_busy_ms(stage) - before_ms;
	return result;
}

/* Only a daemon that has forgotten all captures tells a copy of the reference from a stale row. */
static int play_rows(struct lot *lot, struct stage *stage,
		     void (*work)(struct folder_worker *worker, size_t at))
{
	int result = play_timed(lot, stage, work);

	for (size_t i = 0; i < lot->n; i++)
		lot->repeats |= lot->turns[i].on.is_stale;
	if (!result && lot->repeats)
		result = biomatchd_stop(&stage->daemon) || biomatchd_start(&stage->daemon)
				 ? EXIT_LOCAL
				 : play_timed(lot, stage, work);
	lot->repeats = false;
	return result;
}

static int play_fill(struct lot *lot, struct stage *stage)
{
	const struct side *side = lot_side(lot);
	int result;

	if (stage_clear(stage, side->pack_dir) || rules_write(side, lot->slots, false) ||
	    biomatchd_start(&stage->daemon) ||
	    biomatchd_create_gallery(&stage->daemon, RULES_PEOPLE) ||
	    (side->stores && biomatchd_create_gallery(&stage->daemon, RULES_STORED)))
		return EXIT_LOCAL;
	result = side->verifies ? EXIT_DONE : play_rows(lot, stage, play_compare);
	return result ? result : crew_run(lot, lot->n_subjects, true, play_enrol);
}

static int play_side(struct lot *lot, struct stage *stage, size_t side)
{
	int result;

	lot_plan(lot, side);
	result = play_fill(lot, stage);
	for (size_t i = 0; !side && i < lot->n_subjects; i++)
		lot->e->people += lot->turns[lot->subjects[i]].on.is_enrolled;
	if (!result &&
	    (biomatchd_stop(&stage->daemon) || rules_write(lot_side(lot), lot->slots, true) ||
	     biomatchd_start(&stage->daemon)))
		result = EXIT_LOCAL;
	if (!result)
		result = play_rows(lot, stage, play_decide);
	if (!result && biomatchd_stop(&stage->daemon))
		result = EXIT_LOCAL;
	lot_forget(lot);
	return result;
}

static int play_check(const struct lot *lot, int error)
{
	return error ? cli_fail_file(lot->e->cli, "sort the rows in TMPDIR", error) : EXIT_DONE;
}

static int play_lot(struct lot *lot, struct stage *stage)
{
	int result = play_check(lot, lot_load(lot));
	const size_t loaded = lot->n;

	if (!result)
		result = crew_run(lot, lot->n, false, lot_read_files);
	if (!result)
		result = play_check(lot, lot_arrange(lot));
	crew_advance(lot, (loaded - lot->n) * CREW_STEPS * lot->e->n_sides);
	for (size_t side = 0; !result && lot->n && side < lot->e->n_sides; side++)
		result = play_side(lot, stage, side);
	return result ? result : play_check(lot, tally_lot(lot));
}

/* Whatever service the environment names, all calls go to the private one. */
static void play_aim(struct options *o, const struct launch_daemon *daemon)
{
	const struct biomatch_options client = biomatchd_client_options(daemon);

	o->target = client.target;
	o->certificate = client.certificate;
	o->private_key = client.private_key;
	o->ca = client.ca;
	o->server_name = NULL;
	o->timeout_ms = LAUNCH_TIMEOUT_MS;
}

static int play_lots(struct evaluation *e, struct stage *stage)
{
	struct lot *lot = calloc(1, sizeof(*lot));
	struct cli private = {.options = e->cli->options};
	int result = EXIT_DONE;

	if (!lot)
		return cli_fail_file(e->cli, "start", BM_ENOMEM);
	lot->e = e;
	play_aim(&private.options, &stage->daemon);
	folder_init(&lot->folder, &private, e->folder);
	lot->folder.draws = isatty(STDERR_FILENO);
	lot->folder.n = e->n_waiting * CREW_STEPS * e->n_sides;
	while (!result && lot->loaded < e->n_waiting)
		result = play_lot(lot, stage);
	folder_clear_progress(&lot->folder);
	folder_close(&lot->folder);
	arena_deinit(&lot->arena);
	free(lot);
	return result;
}

int play_list(struct evaluation *e)
{
	const char *named = getenv("BIOMATCH_DOWNLOADS");
	char absolute[PATH_MAX];
	const char *downloads = named ? realpath(named, absolute) : NULL;
	struct stage stage;
	int result = stage_open(&stage) ? EXIT_LOCAL : side_load_pack(&e->sides[0], downloads);

	if (!e->cli->options.second_pack)
		memcpy(e->sides[1].pack_dir, e->sides[0].pack_dir, PATH_MAX);
	if (!result && e->n_sides > 1)
		result = side_load_pack(&e->sides[1], downloads);
	if (!result)
		result = play_lots(e, &stage);
	stage_close(&stage);
	tally_finish(e);
	return result;
}
