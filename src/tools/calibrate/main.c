/*
 * biomatch-calibrate, which `biomatch calibrate` starts: how well a model pack
 * tells people apart, and live faces from presented ones, on labelled pictures. A program
 * of its own, so that a client needs neither cairo nor the models.
 */
#include <argp.h>
#include <ctype.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/parse.h"
#include "base/processors.h"
#include "base/repeats.h"
#include "base/short_help.h"
#include "calibrate.h"
#include "face/face.h"
#include "match/score/score.h"
#include "precisions.h"
#include "tools/calibrate/new/new.h"

/* As biomatch's own. */
#define EXIT_USAGE 2
#define EXIT_LOCAL 6

enum {
	KEY_TEMPLATES = 256,
	KEY_OUTPUT,
	KEY_ID,
	KEY_SOURCE,
	KEY_WRITE,
	KEY_WORKER,
	KEY_GALLERY,
	KEY_JOBS,
	KEY_PAD,
	KEY_BPCER,
	KEY_ROOM,
	KEY_GATE,
	KEY_OVERPRINTS,
	KEY_GROUPS,
	KEY_CROWDS,
	KEY_MORPHS,
	KEY_PRECISIONS,
	KEY_NEW,
	KEY_RECOGNISER,
	KEY_DETECTOR,
	KEY_NAME,
	KEY_LICENCE,
	KEY_FEED,
	KEY_POINTS,
	KEY_EMBEDDING,
	KEY_IN_USE,
	KEY_POLICY,
	KEY_FAULTS
};

struct options {
	const char *templates, *output, *id, *source, *worker, *groups;
	unsigned jobs;
	bool write, pad, gate, overprints, crowds, morphs, precisions;
	struct pad_options of_pad;
	const char *args[3];
	size_t n_args;
	char quoted[MAX_QUOTED]; /* source, for a manifest */
	struct new_options fresh;
	bool is_new; /* an option of a new pack was given */
	struct repeats repeats;
};

static const struct argp_option option_list[] = {
	{"templates", KEY_TEMPLATES, "FILE", 0,
	 "Keep the templates here; where the file is there, take them from it", 0},
	{"output", KEY_OUTPUT, "DIR", 0, "Write calibration.yaml, det.svg and det.png here", 0},
	{"id", KEY_ID, "ID", 0, "The calibration's name, which replies and receipts carry", 0},
	{"source", KEY_SOURCE, "TEXT", 0, "What it was measured on, for people", 0},
	{"write", KEY_WRITE, NULL, 0, "Put the calibration into the pack's manifest", 0},
	{"pad", KEY_PAD, NULL, 0,
	 "Report APCER and BPCER of the pack's liveness model: PACK BONA_FIDE ATTACKS", 0},
	{"bpcer", KEY_BPCER, "RATE", 0,
	 "With --pad: find the threshold that refuses this share of people [0.01, 0.05 and 0.1]",
	 0},
	{"room", KEY_ROOM, "N", 0,
	 "With --pad: the least room around a face, as a purpose's pad_room [1.6]", 0},
	{"gate", KEY_GATE, NULL, 0,
	 "Make the gate for recognisable faces: PACK PICTURES FAULTY, see docs/accuracy.md", 0},
	{"overprints", KEY_OVERPRINTS, NULL, 0,
	 "Learn to notice stamps and watermarks: PACK PLAIN PRINTED", 0},
	{"groups", KEY_GROUPS, "FILE", 0,
	 "Report the error rates within groups of people, too: CSV of name and group", 0},
	{"crowds", KEY_CROWDS, NULL, 0,
	 "Learn what to take off the scores of people in these groups whose strangers match too "
	 "often",
	 0},
	{"morphs", KEY_MORPHS, NULL, 0,
	 "Report MMPMR, MACER and BPCER of the morph check: PACK PICTURES [MORPHS]", 0},
	{"precisions", KEY_PRECISIONS, NULL, 0,
	 "Measure which precisions are safe for the recogniser: PACK PICTURES", 0},
	{"jobs", KEY_JOBS, "N", 0, "Face workers [one for each processor]", 0},
	{"worker", KEY_WORKER, "FILE", 0, "The face worker [biomatch-face beside this program]", 0},
	{0, 0, 0, 0, "A gallery instead, which the service measures:", 1},
	{"gallery", KEY_GALLERY, "NAME", 0,
	 "Measure how strictly to search it; --gallery=NAME --help says more", 1},
	{"probes", KEY_GALLERY, "N", 0, "People to search for, 60 to 30000 [3000]", 1},
	{"dry-run", KEY_GALLERY, NULL, 0, "Print the result and keep nothing", 1},
	{0, 0, 0, 0, "A new pack, also with --id, --source and --groups:", 2},
	{"new", KEY_NEW, "PACK", 0, "Make a calibrated pack in this new directory", 2},
	{"recogniser", KEY_RECOGNISER, "MODEL", 0,
	 "An ONNX file, a folder with one, or OWNER/NAME[@REVISION][:FILE] on a model hub", 2},
	{"detector", KEY_DETECTOR, "PACK", 0,
	 "Use the detector, landmarks and liveness of this pack [the pack in use]", 2},
	{"name", KEY_NAME, "NAME", 0, "The pack's name [the recogniser's]", 2},
	{"licence", KEY_LICENCE, "SPDX", 0,
	 "The recogniser's licence [as its recipe or the hub says]", 2},
	{"feed", KEY_FEED, "HOW", 0,
	 "Colours, mean and scale, as in rgb,127.5,128 [the best of eight]", 2},
	{"points", KEY_POINTS, "LIST", 0,
	 "X,Y of both eyes, the nose and the mouth's corners in the recogniser's input [ArcFace's]",
	 2},
	{"embedding", KEY_EMBEDDING, "NAME", 0,
	 "The recogniser's output that is the template [the likeliest]", 2},
	{"in-use", KEY_IN_USE, "PACK", 0,
	 "The pack in use, to compare with [the installed daemon's, or that of --detector]", 2},
	{"policy", KEY_POLICY, "FILE", 0,
	 "Judge the pack by this file or shipped policy [the installed daemon's]", 2},
	{"faults", KEY_FAULTS, "N", 0,
	 "People on whose picture faults are drawn for the gate; 0 for no gate [150]", 2},
	{0},
};

/* What the manifest's reader would refuse is refused before anything is measured or written. */
static void arguments_check_name(struct argp_state *state, const char *option, const char *name)
{
	if (name && (!*name || strlen(name) > MAX_NAME ||
		     name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-")]))
		argp_error(state, "%s needs 1 to %d of a-z, 0-9 and '-'", option, MAX_NAME);
}

static void arguments_check_text(struct argp_state *state, const char *option, const char *text,
				 size_t max)
{
	json_t *utf8 = json_string(text);
	bool good = text && utf8 && *text && strlen(text) <= max;

	json_decref(utf8);
	for (const char *at = text; good && *at; at++)
		good = !iscntrl((unsigned char)*at);
	if (text && !good)
		argp_error(state, "%s needs one line of UTF-8, of at most %zu bytes", option, max);
}

static void arguments_check(struct argp_state *state, const struct options *o)
{
	const size_t n_args = o->is_new ? 1 : o->pad || o->gate || o->overprints ? 3 : 2;

	if (o->is_new && (!o->fresh.pack || !o->fresh.recogniser))
		argp_error(state, "a new pack needs --new=PACK and --recogniser=MODEL");
	if (o->is_new && (o->templates || o->output || o->write || o->pad || o->gate || o->crowds))
		argp_error(state, "--templates, --output, --write, --pad, --gate and --crowds are "
				  "for a pack that exists");
	if (o->overprints && (o->is_new || o->pad || o->gate || o->groups))
		argp_error(state,
			   "--overprints cannot be combined with --new, --pad, --gate or --groups");
	if (o->morphs &&
	    (o->is_new || o->pad || o->gate || o->overprints || o->groups || o->output))
		argp_error(state, "--morphs cannot be combined with --new, --pad, --gate, "
				  "--overprints, --groups or --output");
	if (o->precisions && (o->is_new || o->pad || o->gate || o->overprints || o->groups ||
			      o->morphs || o->output || o->templates))
		argp_error(state, "--precisions can be combined only with --write, --source, "
				  "--jobs and --worker");
	if (o->n_args != n_args && !(o->morphs && o->n_args == 3))
		argp_error(state, "%s",
			   o->n_args < n_args ? "an argument is missing" : "too many arguments");
	if ((o->of_pad.bpcer || o->of_pad.room) && !o->pad)
		argp_error(state, "--bpcer and --room need --pad");
	if (o->crowds && !o->groups)
		argp_error(state, "--crowds needs --groups");
	if (o->write && (!o->source || (!o->id && !o->gate && !o->overprints && !o->crowds &&
					!o->morphs && !o->precisions)))
		argp_error(state, "--write needs --source, and a calibration --id");
	if (!o->write && !o->is_new)
		return;
	arguments_check_name(state, "--id", o->id);
	arguments_check_name(state, "--name", o->fresh.name);
	arguments_check_text(state, "--source", o->source, MAX_TEXT);
	arguments_check_text(state, "--licence", o->fresh.licence, NEW_MAX_LICENCE);
}

static error_t arguments_parse_new(int key, const char *arg, struct argp_state *state)
{
	struct options *o = state->input;
	uint64_t people = 0;

	switch (key) {
	case KEY_NEW:
		o->fresh.pack = arg;
		break;
	case KEY_RECOGNISER:
		o->fresh.recogniser = arg;
		break;
	case KEY_DETECTOR:
		o->fresh.detector = arg;
		break;
	case KEY_NAME:
		o->fresh.name = arg;
		break;
	case KEY_LICENCE:
		o->fresh.licence = arg;
		break;
	case KEY_EMBEDDING:
		o->fresh.output = arg;
		break;
	case KEY_IN_USE:
		o->fresh.in_use = arg;
		break;
	case KEY_POLICY:
		o->fresh.policy = arg;
		break;
	case KEY_FEED:
		if (trials_parse(arg, &o->fresh.feed))
			argp_error(state, "--feed needs rgb, bgr or grey, a mean of 0 to 255 and a "
					  "scale of 0.001 to 1000, as in rgb,127.5,128");
		break;
	case KEY_POINTS:
		if (points_parse(arg, &o->fresh.points))
			argp_error(state, "--points needs X,Y of five points in pixels, as in "
					  "38,52,74,52,56,72,42,92,71,92");
		break;
	case KEY_FAULTS:
		if (parse_uint(arg, 0, 1000, &people) || people == 1)
			argp_error(state, "--faults needs 0, or 2 to 1000");
		o->fresh.faults = (unsigned)people;
		break;
	default:
		return ARGP_ERR_UNKNOWN;
	}
	o->is_new = true;
	return 0;
}

/* A setting says how to measure. It names no input and no output. */
static bool arguments_is_setting(int key)
{
	return key == KEY_JOBS || key == KEY_WORKER || key == KEY_FAULTS || key == KEY_FEED ||
	       key == KEY_POINTS || key == KEY_BPCER || key == KEY_ROOM;
}

static error_t parse_option(int key, char *arg, struct argp_state *state)
{
	struct options *o = state->input;
	uint64_t jobs;

	repeats_note_key(&o->repeats, state, option_list, key, arg, arguments_is_setting(key));
	switch (key) {
	case KEY_TEMPLATES:
		o->templates = arg;
		return 0;
	case KEY_OUTPUT:
		o->output = arg;
		return 0;
	case KEY_ID:
		o->id = arg;
		return 0;
	case KEY_SOURCE:
		o->source = arg;
		return 0;
	case KEY_WRITE:
		o->write = true;
		return 0;
	case KEY_PAD:
		o->pad = true;
		return 0;
	case KEY_BPCER:
		if (parse_double(arg, 1e-4, 0.5, &o->of_pad.bpcer))
			argp_error(state,
				   "--bpcer needs a rate from 0.0001 to 0.5, as in 0.05 for 5 %%");
		return 0;
	case KEY_ROOM:
		if (parse_double(arg, 1, 8, &o->of_pad.room))
			argp_error(state, "--room needs a number from 1 to 8");
		return 0;
	case KEY_GATE:
		o->gate = true;
		return 0;
	case KEY_OVERPRINTS:
		o->overprints = true;
		return 0;
	case KEY_GALLERY:
		/* biomatch itself measures a gallery. */
		argp_error(state, "--probes and --dry-run need --gallery=NAME");
		return 0;
	case KEY_CROWDS:
		o->crowds = true;
		return 0;
	case KEY_MORPHS:
		o->morphs = true;
		return 0;
	case KEY_PRECISIONS:
		o->precisions = true;
		return 0;
	case KEY_GROUPS:
		o->groups = arg;
		return 0;
	case KEY_WORKER:
		o->worker = arg;
		return 0;
	case KEY_JOBS:
		if (parse_uint(arg, 1, 64, &jobs))
			argp_error(state, "not a number of 1 to 64");
		else
			o->jobs = (unsigned)jobs;
		return 0;
	case ARGP_KEY_ARG:
		if (o->n_args == sizeof(o->args) / sizeof(o->args[0]))
			argp_error(state, "too many arguments");
		else
			o->args[o->n_args++] = arg;
		return 0;
	case ARGP_KEY_END:
		arguments_check(state, o);
		return 0;
	default:
		return arguments_parse_new(key, arg, state);
	}
}

static int calibrate_groups(const struct options *o, const struct pack *pack,
			    const struct pictures *pictures, const struct looks *looks)
{
	struct groups groups;
	int error = groups_read(o->groups, pictures, &groups);

	if (!error && o->crowds)
		error = crowds_make(pack, o->args[0], pictures, looks, &groups, o->source,
				    o->write);
	else if (!error)
		error = groups_report(pack, pictures, looks, &groups);
	groups_free(&groups);
	return error;
}

static int calibrate(const struct options *o, const struct pack *pack, const struct look_how *how)
{
	bool kept = o->templates && !access(o->templates, F_OK);
	struct pictures pictures;
	struct looks looks;
	struct accuracy a = {0};
	const struct calibration c = {o->id ?: "unnamed", o->quoted, &a};
	int error;

	if (kept) {
		error = templates_read(o->templates, pack, &pictures, &looks);
		if (error)
			return error;
	} else {
		error = pictures_list(o->args[1], &pictures);
		if (error)
			return error;
		error = look_at(&pictures, pack, how, &looks);
		if (error)
			goto out;
		if (o->templates)
			error = templates_write(o->templates, pack, &pictures, &looks);
	}
	printf("%zu pictures of %zu people, %s\n", looks.n, pictures.n_labels, pack->model);
	calibration_print_losses(stdout, pack, &looks);
	if (!error && o->groups)
		error = calibrate_groups(o, pack, &pictures, &looks);
	if (!error && o->morphs)
		error = morphs_report(pack, how, &pictures, &looks, o->args[2], o->quoted,
				      o->write);
	/* Groups and new templates need no mates, as the rates of all pairs do. */
	if (error || o->crowds || o->morphs ||
	    ((o->groups || (o->templates && !kept)) && !o->output && !o->write &&
	     looks.n == pictures.n_labels))
		goto done;
	error = calibration_measure(pack, &pictures, &looks, &a);
	if (!error)
		calibration_print_rates(stdout, &a);
	if (!error && o->output)
		error = calibration_export(o->output, pack, &c);
	if (!error && o->write)
		error = calibration_write(o->args[0], &c);
done:
	looks_free(&looks);
out:
	pictures_free(&pictures);
	return error;
}

/* The measurement can take hours, so its outputs are checked before it. */
static int calibrate_check_outputs(const struct options *o)
{
	if (o->templates && access(o->templates, F_OK) && file_check_new(o->templates))
		return complain(BM_EIO, "%s cannot be made: %m", o->templates);
	if (o->output && access(PATH_IN(o->output, "."), W_OK) && file_check_new(o->output))
		return complain(BM_EIO, "%s cannot be made: %m", o->output);
	if (o->write && access(o->args[0], W_OK))
		return complain(BM_EIO, "%s cannot be written: %m", o->args[0]);
	return 0;
}

static int calibrate_pack(const struct options *o, struct look_how how)
{
	char message[PACK_MESSAGE_LEN] = "";
	struct pack *pack;
	/* The gate, groups and morphs are measured at the thresholds of a calibration. */
	int error = o->gate || o->groups || o->morphs
			    ? pack_open(o->args[0], false, &pack, message)
			    : pack_open_draft(o->args[0], false, &pack, message);

	if (error)
		return complain(BM_EPACK, "%s", message);
	if (calibrate_check_outputs(o)) {
		pack_close(pack);
		return BM_EIO;
	}
	how.pack_dir = o->args[0];
	how.wanted = (o->pad ? FACE_LIVENESS : 0) | (o->gate ? FACE_FEATURES : 0);
	if (o->pad)
		error = pad_report(pack, &how, &o->of_pad, o->args[1], o->args[2]);
	else if (o->overprints)
		error = overprints_make(pack, how, o->args[1], o->args[2], o->quoted, o->write);
	else if (o->precisions)
		error = precisions_make(pack, how, o->args[1], o->quoted, o->write);
	else if (o->gate)
		error = gate_make(pack, &how, o->args[1], o->args[2], o->quoted, o->write);
	else
		error = calibrate(o, pack, &how);
	pack_close(pack);
	return error;
}

static int calibrate_new(const struct options *o, struct look_how how)
{
	struct new_options options = o->fresh;

	options.pictures = o->args[0];
	options.groups = o->groups;
	options.id = o->id;
	options.source = o->source;
	options.how = how;
	return new_make(&options);
}

int main(int argc, char **argv)
{
	static const struct argp argp = {
		option_list,
		parse_option,
		"PACK PICTURES\nPACK BONA_FIDE ATTACKS\nPACK PICTURES FAULTY\n--new=PACK "
		"--recogniser=MODEL PICTURES",
		"Measure or make a model pack on labelled pictures, a directory for each person.",
		short_help_children,
		NULL,
		NULL};
	struct options o = {.jobs = processors_count(), .fresh.faults = NEW_FAULTS};
	struct look_how how = {0};
	char worker[PATH_MAX];
	char name[] = "biomatch calibrate";
	int error;

	argv[0] = name;
	argp_err_exit_status = EXIT_USAGE;
	argp_parse(&argp, argc, argv, 0, NULL, &o);
	log_set_level(LOG_LEVEL_WARNING);
	if (score_init(NULL))
		return EXIT_LOCAL;
	how.program = o.worker ?: path_of_own(worker, "biomatch-face", "biomatch-face");
	how.jobs = o.jobs;
	manifest_quote(o.source ?: "not said", o.quoted);
	error = o.fresh.pack ? calibrate_new(&o, how) : calibrate_pack(&o, how);
	if (error == BM_ENOMEM)
		complain(0, "out of memory");
	return error || fflush(stdout) ? EXIT_LOCAL : 0;
}
