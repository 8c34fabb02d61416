/* Generated from src/cli/commands.yaml by `make generated`. Do not edit. */
/* clang-format off */
#include "command.h"

extern const struct call subject_show;
extern const struct call subject_merge;
extern const struct call subject_delete;
extern const struct call subject_delete_encounter;
extern const struct call subject_hold;
extern const struct call subject_release;
extern const struct call subject_holds;
extern const struct call encounter_move;
extern const struct call gallery_create;
extern const struct call gallery_show;
extern const struct call gallery_delete;
extern const struct call key_rotate;
extern const struct call model_stage;
extern const struct call model_status;
extern const struct call model_roll_back;
extern const struct call model_drop;
extern const struct call standby_promote;
extern const struct call retention_run;

enum {
	KEY_JSON = OPTION_FIRST_KEY,
	KEY_PURPOSE,
	KEY_PROFILE,
	KEY_TARGET,
	KEY_CERT,
	KEY_KEY,
	KEY_CA,
	KEY_SERVER_NAME,
	KEY_TIMEOUT,
	KEY_TYPE,
	KEY_SITE,
	KEY_CAPTURED,
	KEY_EXPIRES,
	KEY_REFUSE_DUPLICATES,
	KEY_ENCOUNTER,
	KEY_REQUEST_ID,
	KEY_REPORT,
	KEY_LIST,
	KEY_COLUMN,
	KEY_DATES,
	KEY_ENCODING,
	KEY_JOBS,
	KEY_ANNOTATE,
	KEY_IMAGE,
	KEY_DG1,
	KEY_MAX,
	KEY_SUBJECT,
	KEY_FROM,
	KEY_BEFORE,
	KEY_OUT,
	KEY_FIRST,
	KEY_GALLERY,
	KEY_PROBES,
	KEY_DRY_RUN,
	KEY_OFFICER,
	KEY_RANK,
	KEY_NOTE,
	KEY_OPERATION,
	KEY_OUTCOME,
	KEY_ENDPOINT,
	KEY_PUBLIC_KEY,
	KEY_MONTH,
	KEY_CONFIG,
	KEY_REQUEST,
	KEY_DAYS,
	KEY_SIGNER,
	KEY_ED25519,
	END_KEY,
};
const int option_end_key = END_KEY;

const struct option_field option_fields[] = {
	{"json", OPTION_KIND_OF(json), offsetof(struct options, json), ~0u},
	{"purpose", OPTION_KIND_OF(purpose), offsetof(struct options, purpose), ~0u},
	{"profile", OPTION_KIND_OF(profile), offsetof(struct options, profile), ~0u},
	{"target", OPTION_KIND_OF(target), offsetof(struct options, target), ~0u},
	{"cert", OPTION_KIND_OF(certificate), offsetof(struct options, certificate), ~0u},
	{"key", OPTION_KIND_OF(private_key), offsetof(struct options, private_key), ~0u},
	{"ca", OPTION_KIND_OF(ca), offsetof(struct options, ca), ~0u},
	{"server-name", OPTION_KIND_OF(server_name), offsetof(struct options, server_name), ~0u},
	{"timeout", OPTION_KIND_TIMEOUT, offsetof(struct options, timeout_ms), ~0u},
	{"type", OPTION_KIND_OF(types), offsetof(struct options, types), ~0u},
	{"site", OPTION_KIND_OF(sites), offsetof(struct options, sites), ~0u},
	{"captured", OPTION_KIND_OF(captured_s), offsetof(struct options, captured_s), ~0u},
	{"expires", OPTION_KIND_OF(expires_s), offsetof(struct options, expires_s), ~0u},
	{"refuse-duplicates", OPTION_KIND_OF(refuse_duplicates), offsetof(struct options, refuse_duplicates), ~0u},
	{"encounter", OPTION_KIND_OF(encounter), offsetof(struct options, encounter), ~0u},
	{"request-id", OPTION_KIND_OF(request_id), offsetof(struct options, request_id), ~0u},
	{"report", OPTION_KIND_OF(report), offsetof(struct options, report), ~0u},
	{"list", OPTION_KIND_OF(list), offsetof(struct options, list), ~0u},
	{"column", OPTION_KIND_OF(columns), offsetof(struct options, columns), ~0u},
	{"dates", OPTION_KIND_OF(dates), offsetof(struct options, dates), ~0u},
	{"encoding", OPTION_KIND_OF(encoding), offsetof(struct options, encoding), ~0u},
	{"jobs", OPTION_KIND_OF(jobs), offsetof(struct options, jobs), 64},
	{"annotate", OPTION_KIND_OF(annotate), offsetof(struct options, annotate), ~0u},
	{"image", OPTION_KIND_OF(images), offsetof(struct options, images), ~0u},
	{"dg1", OPTION_KIND_OF(dg1), offsetof(struct options, dg1), ~0u},
	{"max", OPTION_KIND_OF(max_candidates), offsetof(struct options, max_candidates), 1000},
	{"subject", OPTION_KIND_OF(subjects), offsetof(struct options, subjects), ~0u},
	{"from", OPTION_KIND_OF(from_s), offsetof(struct options, from_s), ~0u},
	{"before", OPTION_KIND_OF(before_s), offsetof(struct options, before_s), ~0u},
	{"out", OPTION_KIND_OF(output), offsetof(struct options, output), ~0u},
	{"first", OPTION_KIND_OF(first), offsetof(struct options, first), ~0u},
	{"gallery", OPTION_KIND_OF(gallery), offsetof(struct options, gallery), ~0u},
	{"probes", OPTION_KIND_OF(probes), offsetof(struct options, probes), 30000},
	{"dry-run", OPTION_KIND_OF(dry_run), offsetof(struct options, dry_run), ~0u},
	{"officer", OPTION_KIND_OF(officer), offsetof(struct options, officer), ~0u},
	{"rank", OPTION_KIND_OF(rank), offsetof(struct options, rank), 99},
	{"note", OPTION_KIND_OF(note), offsetof(struct options, note), ~0u},
	{"operation", OPTION_KIND_OF(operations), offsetof(struct options, operations), ~0u},
	{"outcome", OPTION_KIND_OF(outcomes), offsetof(struct options, outcomes), ~0u},
	{"endpoint", OPTION_KIND_OF(endpoint), offsetof(struct options, endpoint), ~0u},
	{"public-key", OPTION_KIND_OF(public_keys), offsetof(struct options, public_keys), ~0u},
	{"month", OPTION_KIND_MONTH, offsetof(struct options, month), ~0u},
	{"config", OPTION_KIND_OF(config), offsetof(struct options, config), ~0u},
	{"request", OPTION_KIND_OF(request), offsetof(struct options, request), ~0u},
	{"days", OPTION_KIND_OF(days), offsetof(struct options, days), 36500},
	{"signer", OPTION_KIND_OF(signer), offsetof(struct options, signer), ~0u},
	{"ed25519", OPTION_KIND_OF(ed25519), offsetof(struct options, ed25519), ~0u},
};

const struct argp_option common_options[] = {
	{"json", KEY_JSON, NULL, 0, "Print one JSON object, also for an error", 0},
	{0},
};

const struct argp_option purpose_options[] = {
	{"purpose", KEY_PURPOSE, "NAME", 0, "The purpose of the call, as the policy names it (BIOMATCH_PURPOSE)", 0},
	{0},
};

const struct argp_option connect_options[] = {
	{NULL, 0, NULL, 0, "Connection (environment variable):", 0},
	{"profile", KEY_PROFILE, "NAME", 0, "Use this profile for options that are not given, see biomatch(1) (BIOMATCH_PROFILE) [default]", 0},
	{"target", KEY_TARGET, "HOST:PORT", 0, "The service (BIOMATCH_TARGET)", 0},
	{"cert", KEY_CERT, "FILE", 0, "Certificate of this endpoint, PEM (BIOMATCH_CERT)", 0},
	{"key", KEY_KEY, "FILE", 0, "Its private key, PEM (BIOMATCH_KEY)", 0},
	{"ca", KEY_CA, "FILE", 0, "The CA of the service's certificate, PEM (BIOMATCH_CA)", 0},
	{"server-name", KEY_SERVER_NAME, "NAME", 0, "Name in the service's certificate, where it is not HOST (BIOMATCH_SERVER_NAME)", 0},
	{"timeout", KEY_TIMEOUT, "TIME", 0, "Time allowed for a call, as in 500ms or 30s [30s]", 0},
	{0},
};

const struct command_group command_groups[] = {
	{"subject", "The stored data of a person: show, export, hold, delete"},
	{"gallery", "Galleries: create, list, show, delete"},
	{"cases", "Decisions that officers make: list, show, claim, decide"},
	{"policy", "The policy: show, propose, approve"},
	{"key", "The store key and its generations"},
	{"audit", "The audit log: export, check, prune"},
	{"standby", "The standby daemon"},
	{"cert", "Keys, and certificates for tests"},
	{"encounter", "One encounter of a subject: update, place, move"},
	{"model", "A second model: stage, cut over, roll back, drop"},
	{"retention", "Erasure of what has expired"},
	{"csca", "The certificates of the states that sign passports"},
	{0},
};

const char *const command_first_words[] = {
	"enrol",
	"verify",
	"compare",
	"verify-document",
	"identify",
	"duplicates",
	"calibrate",
	"analyse",
	"extract",
	"subject",
	"encounter",
	"gallery",
	"key",
	"model",
	"cases",
	"policy",
	"audit",
	"report",
	"standby",
	"retention",
	"backup",
	"reload",
	"init",
	"doctor",
	"renew",
	"health",
	"top",
	"cert",
	"csca",
	"version",
	NULL,
};

const struct command commands[] = {
	{"enrol", "GALLERY SUBJECT FILE\nGALLERY FOLDER", "Enrol a face, or a folder of pictures by its subfolders or by a list",
	 2, 3, NEEDS_BOTH, (const struct argp_option[]){
		{"type", KEY_TYPE, "TYPE", 0, "The type of the encounter", 0},
		{"site", KEY_SITE, "SITE", 0, "Where it took place", 0},
		{"captured", KEY_CAPTURED, "TIME", 0, "When the picture was taken [now; in a folder, as its EXIF data says]", 0},
		{"expires", KEY_EXPIRES, "TIME", 0, "When the reference stops being used [never]", 0},
		{"refuse-duplicates", KEY_REFUSE_DUPLICATES, NULL, 0, "Store the face only if no other subject has it", 0},
		{"encounter", KEY_ENCOUNTER, "ID", 0, "Id of the encounter (one file only)", 0},
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated (one file only)", 0},
		{"list", KEY_LIST, "FILE", 0, "A table that says who is who in the folder: file, subject, captured, type, site", 0},
		{"column", KEY_COLUMN, "NAME=HEADING", 0, "The list's heading for one of these columns, as in subject=HKID; repeatable", 0},
		{"dates", KEY_DATES, "ORDER", 0, "dmy or mdy: whether 01/02/2026 in the list has the day or the month first [as its other dates show]", 0},
		{"encoding", KEY_ENCODING, "NAME", 0, "Of a list that is neither UTF-8 nor UTF-16, as in windows-1252 or big5-hkscs", 0},
		{"dry-run", KEY_DRY_RUN, NULL, 0, "Name the rows and files that need attention, and store nothing (folder only)", 0},
		{"report", KEY_REPORT, "FILE", 0, "File for the outcome of each picture (folder only) [FOLDER.enrol.jsonl, LIST.report.csv]", 0},
		{"jobs", KEY_JOBS, "N", 0, "Pictures on their way at a time (folder only) [as many as the service takes]", 0},
		{0}},
	 run_enrol, NULL, "enrol residents A123 passport.jpg --type=registration\nenrol residents faces/ --jobs=8\nenrol residents photos/ --list=people.csv --dry-run"},
	{"verify", "GALLERY SUBJECT FILE", "Is this the subject?",
	 3, 3, NEEDS_BOTH, (const struct argp_option[]){
		{"annotate", KEY_ANNOTATE, "FILE", 0, "Write the picture with faces, landmarks and decision to a new PNG file", 0},
		{"image", KEY_IMAGE, "FILE", 0, "A further frame of the same capture; repeatable", 0},
		{0}},
	 run_verify, NULL, "verify residents A123 live.jpg"},
	{"compare", "FILE FILE", "Do two pictures show the same person?",
	 2, 2, NEEDS_BOTH, (const struct argp_option[]){
		{"annotate", KEY_ANNOTATE, "FILE", 0, "Write the picture with faces, landmarks and decision to a new PNG file", 0},
		{0}},
	 run_compare, NULL, "compare live.jpg passport.jpg\ncompare live.jpg passport.jpg --annotate=seen.png"},
	{"verify-document", "DG2 SOD FILE", "Is this the person of this passport chip, and is its signature valid?",
	 3, 3, NEEDS_BOTH, (const struct argp_option[]){
		{"dg1", KEY_DG1, "FILE", 0, "The chip's DG1: check its machine-readable zone and issuing state, too", 0},
		{0}},
	 run_verify_document, NULL, "verify-document EF.DG2 EF.SOD live.jpg"},
	{"identify", "GALLERY... FILE\nGALLERY... FOLDER", "Who is this?",
	 2, 17, NEEDS_BOTH, (const struct argp_option[]){
		{"image", KEY_IMAGE, "FILE", 0, "A further frame of the same capture; repeatable", 0},
		{"max", KEY_MAX, "N", 0, "The most candidates to return [the purpose's limit]", 0},
		{"type", KEY_TYPE, "TYPE", 0, "Only encounters of this type; repeatable", 0},
		{"site", KEY_SITE, "SITE", 0, "Only encounters at this site; repeatable", 0},
		{"subject", KEY_SUBJECT, "SUBJECT", 0, "Only this subject; repeatable", 0},
		{"from", KEY_FROM, "TIME", 0, "Only encounters captured at or after this time", 0},
		{"before", KEY_BEFORE, "TIME", 0, "Only encounters captured before this time", 0},
		{"jobs", KEY_JOBS, "N", 0, "Calls in flight (folder only) [4]", 0},
		{0}},
	 run_identify, NULL, "identify residents visitors live.jpg --max=5\nidentify residents pictures/"},
	{"duplicates", "GALLERY", "Who is in a gallery under two names?",
	 1, 1, NEEDS_BOTH, (const struct argp_option[]){
		{"out", KEY_OUT, "DIR", 0, "Write the pictures that are kept of each pair to this directory", 0},
		{"first", KEY_FIRST, "N", 0, "Go on where an interrupted search stopped", 0},
		{0}},
	 run_duplicates, NULL, "duplicates residents >pairs.csv"},
	{"calibrate", "--gallery=NAME\nPACK PICTURES", "Measure how strictly to search a gallery, or a model pack on labelled pictures",
	 0, 0, NEEDS_BOTH, (const struct argp_option[]){
		{"gallery", KEY_GALLERY, "NAME", 0, "The gallery to measure", 0},
		{"probes", KEY_PROBES, "N", 0, "People to search for, 60 to 30000 [3000]", 0},
		{"dry-run", KEY_DRY_RUN, NULL, 0, "Print the result and keep nothing", 0},
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_calibrate, NULL, "calibrate --gallery=residents\ncalibrate --gallery=residents --probes=10000"},
	{"analyse", "FILE", "What is in a picture?",
	 1, 1, NEEDS_BOTH, (const struct argp_option[]){
		{"annotate", KEY_ANNOTATE, "FILE", 0, "Write the picture with faces, landmarks and decision to a new PNG file", 0},
		{0}},
	 run_analyse, NULL, "analyse live.jpg --annotate=seen.png"},
	{"extract", "FILE TEMPLATE", "Turn a picture into a template file",
	 2, 2, NEEDS_BOTH, (const struct argp_option[]){
		{0}},
	 run_extract, NULL, "extract live.jpg live.template"},
	{"subject show", "GALLERY SUBJECT", "Show what is stored about a subject",
	 2, 2, NEEDS_BOTH, (const struct argp_option[]){
		{0}},
	 run_call, &subject_show, "subject show residents A123"},
	{"subject list", "GALLERY", "List the subjects of a gallery",
	 1, 1, NEEDS_BOTH, (const struct argp_option[]){
		{0}},
	 run_subject_list, NULL, "subject list residents"},
	{"subject identify", "GALLERY SUBJECT [GALLERY...]", "Who else looks like this subject?",
	 2, 17, NEEDS_BOTH, (const struct argp_option[]){
		{"encounter", KEY_ENCOUNTER, "ID", 0, "Search with this encounter alone", 0},
		{"max", KEY_MAX, "N", 0, "The most candidates to return [the purpose's limit]", 0},
		{"type", KEY_TYPE, "TYPE", 0, "Only encounters of this type; repeatable", 0},
		{"site", KEY_SITE, "SITE", 0, "Only encounters at this site; repeatable", 0},
		{"from", KEY_FROM, "TIME", 0, "Only encounters captured at or after this time", 0},
		{"before", KEY_BEFORE, "TIME", 0, "Only encounters captured before this time", 0},
		{0}},
	 run_subject_identify, NULL, "subject identify residents A123\nsubject identify residents A123 residents visitors"},
	{"subject merge", "GALLERY SUBJECT TARGET", "Move all encounters of a subject to TARGET; the first subject ceases to exist",
	 3, 3, NEEDS_BOTH, (const struct argp_option[]){
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_call, &subject_merge, "subject merge residents A124 A123"},
	{"subject image", "GALLERY SUBJECT ENCOUNTER FILE", "Write the stored picture of an encounter to a new file",
	 4, 4, NEEDS_BOTH, (const struct argp_option[]){
		{0}},
	 run_subject_image, NULL, "subject image residents A123 ENCOUNTER kept.jpg"},
	{"subject delete", "GALLERY SUBJECT", "Delete a subject",
	 2, 2, NEEDS_BOTH, (const struct argp_option[]){
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_call, &subject_delete, "subject delete residents A123"},
	{"subject delete-encounter", "GALLERY SUBJECT ENCOUNTER", "Delete one encounter of a subject",
	 3, 3, NEEDS_BOTH, (const struct argp_option[]){
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_call, &subject_delete_encounter, "subject delete-encounter residents A123 ENCOUNTER"},
	{"subject hold", "GALLERY SUBJECT MATTER", "Place a legal hold for a case or an order, so that nothing of the subject is erased",
	 3, 3, NEEDS_BOTH, (const struct argp_option[]){
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_call, &subject_hold, "subject hold residents A123 \"HCAL 2/2026\""},
	{"subject release", "GALLERY SUBJECT MATTER", "Release a legal hold",
	 3, 3, NEEDS_BOTH, (const struct argp_option[]){
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_call, &subject_release, "subject release residents A123 \"HCAL 2/2026\""},
	{"subject holds", "GALLERY SUBJECT", "List the legal holds on a subject",
	 2, 2, NEEDS_BOTH, (const struct argp_option[]){
		{0}},
	 run_call, &subject_holds, "subject holds residents A123"},
	{"subject approve-export", "GALLERY SUBJECT KEY", "Approve that another endpoint exports a subject's data, sealed to KEY",
	 3, 3, NEEDS_BOTH, (const struct argp_option[]){
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_subject_approve, NULL, "subject approve-export residents A123 officer.pub"},
	{"subject export", "GALLERY SUBJECT KEY FILE", "Write a subject's data to a new file, after another endpoint approved it",
	 4, 4, NEEDS_BOTH, (const struct argp_option[]){
		{0}},
	 run_subject_export, NULL, "subject export residents A123 officer.pub A123.export"},
	{"subject read-export", "FILE KEY", "Print an exported file as JSON, with the private KEY",
	 2, 2, 0, (const struct argp_option[]){
		{0}},
	 run_subject_read, NULL, "subject read-export A123.export officer.key"},
	{"encounter update", "GALLERY SUBJECT ENCOUNTER [FILE]", "Change the facts of an encounter, or replace its reference by a new picture",
	 3, 4, NEEDS_BOTH, (const struct argp_option[]){
		{"type", KEY_TYPE, "TYPE", 0, "The type of the encounter", 0},
		{"site", KEY_SITE, "SITE", 0, "Where it took place", 0},
		{"captured", KEY_CAPTURED, "TIME", 0, "When the picture was taken", 0},
		{"expires", KEY_EXPIRES, "TIME", 0, "When the reference stops being used", 0},
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_encounter_update, NULL, "encounter update residents A123 ENCOUNTER --site=harbour\nencounter update residents A123 ENCOUNTER new.jpg"},
	{"encounter status", "GALLERY SUBJECT ENCOUNTER STATUS", "Make an encounter inactive, so that it is not used, or active again",
	 4, 4, NEEDS_BOTH, (const struct argp_option[]){
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_encounter_status, NULL, "encounter status residents A123 ENCOUNTER inactive"},
	{"encounter place", "GALLERY SUBJECT ENCOUNTER TO...", "Place an encounter in the galleries TO and in no others",
	 4, 18, NEEDS_BOTH, (const struct argp_option[]){
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_encounter_place, NULL, "encounter place visitors A123 ENCOUNTER visitors residents"},
	{"encounter move", "GALLERY SUBJECT ENCOUNTER TARGET", "Move an encounter to another subject",
	 4, 4, NEEDS_BOTH, (const struct argp_option[]){
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_call, &encounter_move, "encounter move residents A123 ENCOUNTER A124"},
	{"encounter template", "GALLERY SUBJECT ENCOUNTER FILE", "Write the stored template of an encounter to a new file",
	 4, 4, NEEDS_BOTH, (const struct argp_option[]){
		{0}},
	 run_encounter_template, NULL, "encounter template residents A123 ENCOUNTER stored.template"},
	{"gallery create", "NAME", "Create an empty gallery",
	 1, 1, NEEDS_BOTH, (const struct argp_option[]){
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_call, &gallery_create, "gallery create residents"},
	{"gallery list", "", "List the galleries",
	 0, 0, NEEDS_BOTH, (const struct argp_option[]){
		{0}},
	 run_gallery_list, NULL, "gallery list"},
	{"gallery show", "NAME", "Show the size and model of a gallery",
	 1, 1, NEEDS_BOTH, (const struct argp_option[]){
		{0}},
	 run_call, &gallery_show, "gallery show residents"},
	{"gallery delete", "NAME", "Delete an empty gallery",
	 1, 1, NEEDS_BOTH, (const struct argp_option[]){
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_call, &gallery_delete, "gallery delete residents"},
	{"key add", "FILE", "Add a generation to the file of a store key",
	 1, 1, 0, (const struct argp_option[]){
		{0}},
	 run_key_add, NULL, "key add /etc/biomatchd/store.key"},
	{"key rotate", "GALLERY", "Move a gallery to the newest generation of the store key",
	 1, 1, NEEDS_BOTH, (const struct argp_option[]){
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_call, &key_rotate, "key rotate residents"},
	{"model stage", "", "Begin to make templates of a second model beside the first",
	 0, 0, NEEDS_BOTH, (const struct argp_option[]){
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_call, &model_stage, "model stage"},
	{"model status", "", "Show how far a second model is, and how it compares",
	 0, 0, NEEDS_BOTH, (const struct argp_option[]){
		{0}},
	 run_call, &model_status, "model status"},
	{"model cut-over", "MODEL PERCENT", "Have the second model decide, if PERCENT of all references have a template of it",
	 2, 2, NEEDS_BOTH, (const struct argp_option[]){
		{"officer", KEY_OFFICER, "NAME", 0, "Who decides, by name or staff number", 0},
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_model_cut_over, NULL, "model cut-over next/2.0 95 --officer=\"Chan Tai Man\""},
	{"model roll-back", "", "Have the first model decide again",
	 0, 0, NEEDS_BOTH, (const struct argp_option[]){
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_call, &model_roll_back, "model roll-back"},
	{"model drop", "MODEL", "End one of two models and erase its templates",
	 1, 1, NEEDS_BOTH, (const struct argp_option[]){
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_call, &model_drop, "model drop next/2.0"},
	{"cases list", "", "List the cases that officers decide",
	 0, 0, NEEDS_BOTH, (const struct argp_option[]){
		{0}},
	 run_cases_list, NULL, "cases list"},
	{"cases show", "CASE [FILE]", "Show a case, and write its picture to a new file",
	 1, 2, NEEDS_BOTH, (const struct argp_option[]){
		{0}},
	 run_cases_show, NULL, "cases show CASE live.jpg"},
	{"cases claim", "CASE", "Claim a case for an officer, for 15 minutes",
	 1, 1, NEEDS_BOTH, (const struct argp_option[]){
		{"officer", KEY_OFFICER, "NAME", 0, "Who decides, by name or staff number", 0},
		{"rank", KEY_RANK, "N", 0, "The officer's rank, 1 to 99 [none]", 0},
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_cases_claim, NULL, "cases claim CASE --officer=\"Chan Tai Man\" --rank=3"},
	{"cases decide", "CASE FINDING", "Decide a case that was claimed: same, different or undecided",
	 2, 2, NEEDS_BOTH, (const struct argp_option[]){
		{"officer", KEY_OFFICER, "NAME", 0, "Who decides, by name or staff number", 0},
		{"rank", KEY_RANK, "N", 0, "The officer's rank, 1 to 99 [none]", 0},
		{"note", KEY_NOTE, "TEXT", 0, "Why, 500 bytes at most", 0},
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_cases_decide, NULL, "cases decide CASE different --officer=\"Chan Tai Man\" --rank=3"},
	{"policy show", "[NUMBER]", "Show the policy in force, or another version",
	 0, 1, NEEDS_BOTH, (const struct argp_option[]){
		{0}},
	 run_policy_show, NULL, "policy show\npolicy show 7"},
	{"policy list", "", "List the versions of the policy, and who decided about them",
	 0, 0, NEEDS_BOTH, (const struct argp_option[]){
		{0}},
	 run_policy_list, NULL, "policy list"},
	{"policy propose", "FILE", "Propose a version of the policy, which another person has to approve",
	 1, 1, NEEDS_BOTH, (const struct argp_option[]){
		{"officer", KEY_OFFICER, "NAME", 0, "Who decides, by name or staff number", 0},
		{"from", KEY_FROM, "TIME", 0, "When it comes into force [once it is approved]", 0},
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_policy_propose, NULL, "policy propose policy.yaml --officer=\"Chan Tai Man\""},
	{"policy rollback", "NUMBER", "Propose an earlier version once more",
	 1, 1, NEEDS_BOTH, (const struct argp_option[]){
		{"officer", KEY_OFFICER, "NAME", 0, "Who decides, by name or staff number", 0},
		{"from", KEY_FROM, "TIME", 0, "When it comes into force [once it is approved]", 0},
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_policy_rollback, NULL, "policy rollback 7 --officer=\"Chan Tai Man\""},
	{"policy approve", "NUMBER", "Approve a version that another person has proposed",
	 1, 1, NEEDS_BOTH, (const struct argp_option[]){
		{"officer", KEY_OFFICER, "NAME", 0, "Who decides, by name or staff number", 0},
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_policy_approve, NULL, "policy approve 8 --officer=\"Wong Siu Ming\""},
	{"audit export", "FILE", "Write the audit log, signed, to a new file",
	 1, 1, NEEDS_BOTH, (const struct argp_option[]){
		{"first", KEY_FIRST, "N", 0, "The first entry to export [the oldest]", 0},
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_audit_export, NULL, "audit export audit.log"},
	{"audit query", "[GALLERY SUBJECT]", "List the entries of the service's audit log that match, of a subject or of all",
	 0, 2, NEEDS_BOTH, (const struct argp_option[]){
		{"from", KEY_FROM, "TIME", 0, "Only entries made at or after this time", 0},
		{"before", KEY_BEFORE, "TIME", 0, "Only entries made before this time", 0},
		{"operation", KEY_OPERATION, "NAME", 0, "Only this operation, as in Verify; repeatable", 0},
		{"outcome", KEY_OUTCOME, "NAME", 0, "Only this outcome, as in DENIED; repeatable", 0},
		{"endpoint", KEY_ENDPOINT, "URI", 0, "Only calls of this endpoint", 0},
		{0}},
	 run_audit_query, NULL, "audit query --from=2026-05-31 --outcome=DENIED\naudit query residents A123"},
	{"audit verify", "FILE", "Check the hashes and signatures of an export",
	 1, 1, 0, (const struct argp_option[]){
		{"public-key", KEY_PUBLIC_KEY, "FILE", 0, "Public key of the log, PEM; repeatable if the key was changed", 0},
		{"first", KEY_FIRST, "N", 0, "The number that the export must begin with [1]", 0},
		{0}},
	 run_audit_verify, NULL, "audit verify audit.log --public-key=audit.pem"},
	{"audit show", "FILE [SEQUENCE]", "List the entries of an export, or show one",
	 1, 2, 0, (const struct argp_option[]){
		{0}},
	 run_audit_show, NULL, "audit show audit.log\naudit show audit.log 42"},
	{"audit prove", "FILE RECEIPT", "Check that a receipt, SEQUENCE:HASH, belongs to this log",
	 2, 2, 0, (const struct argp_option[]){
		{"public-key", KEY_PUBLIC_KEY, "FILE", 0, "Public key of the log, PEM; repeatable if the key was changed", 0},
		{"first", KEY_FIRST, "N", 0, "The number that the export must begin with [1]", 0},
		{0}},
	 run_audit_prove, NULL, "audit prove audit.log RECEIPT --public-key=audit.pem"},
	{"audit prune", "HEAD", "Delete entries older than a verified export's head, SEQUENCE:HASH",
	 1, 1, NEEDS_BOTH, (const struct argp_option[]){
		{0}},
	 run_audit_prune, NULL, "audit prune HEAD"},
	{"report", "[HOST:PORT...]", "Write the error rates of a month: of --target, and of further nodes added up",
	 0, CLI_MAX_ARGS, NEEDS_BOTH, (const struct argp_option[]){
		{"month", KEY_MONTH, "MONTH", 0, "The month, as in 2026-11 [the last one that is over]", 0},
		{"out", KEY_OUT, "DIR", 0, "Write the report to this directory [.]", 0},
		{0}},
	 run_report, NULL, "report --month=2026-11\nreport --month=2026-11 hall-2:8443 hall-3:8443"},
	{"standby promote", "", "Make a standby the leader; stop the old leader first",
	 0, 0, NEEDS_BOTH, (const struct argp_option[]){
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_call, &standby_promote, "standby promote --target=standby.example:8443"},
	{"retention run", "", "Erase what has expired now, and report how much that was",
	 0, 0, NEEDS_BOTH, (const struct argp_option[]){
		{"request-id", KEY_REQUEST_ID, "ID", 0, "Id under which the write can be repeated [random]", 0},
		{0}},
	 run_call, &retention_run, "retention run"},
	{"backup", "KEY [FILE]", "Write the whole store, sealed to a public KEY, to a new file or to the output",
	 1, 2, NEEDS_BOTH, (const struct argp_option[]){
		{0}},
	 run_backup, NULL, "backup backup.pub node.backup\nbackup backup.pub >node.backup"},
	{"reload", "", "Make the service read its policy, certificates and lists again",
	 0, 0, NEEDS_BOTH, (const struct argp_option[]){
		{0}},
	 run_reload, NULL, "reload"},
	{"init", "[NAME...]", "Make keys and certificates for a new service with these host names",
	 0, CLI_MAX_ARGS - 4, 0, (const struct argp_option[]){
		{"config", KEY_CONFIG, "FILE", 0, "The service's configuration [/etc/biomatchd/biomatchd.yaml]", 0},
		{"request", KEY_REQUEST, NULL, 0, "Make a certificate request for your own CA instead of a new CA", 0},
		{"days", KEY_DAYS, "N", 0, "Days of validity of the certificates [365]", 0},
		{0}},
	 run_init, NULL, "init biomatch.example"},
	{"doctor", "", "Find faults of the service on this machine, with the command that fixes each",
	 0, 0, 0, (const struct argp_option[]){
		{"config", KEY_CONFIG, "FILE", 0, "The service's configuration [/etc/biomatchd/biomatchd.yaml]", 0},
		{"cert", KEY_CERT, "FILE", 0, "The endpoint's certificate to examine (BIOMATCH_CERT)", 0},
		{0}},
	 run_doctor, NULL, "doctor"},
	{"renew", "[FILE...]", "Renew the certificate of the service on this machine, or these of endpoints",
	 0, CLI_MAX_ARGS, 0, (const struct argp_option[]){
		{"config", KEY_CONFIG, "FILE", 0, "The service's configuration [/etc/biomatchd/biomatchd.yaml]", 0},
		{"signer", KEY_SIGNER, "CA", 0, "The CA that signs, CA.pem and CA.key [pki/ca beside the configuration]", 0},
		{"days", KEY_DAYS, "N", 0, "Days of validity [365]", 0},
		{0}},
	 run_renew, NULL, "renew\nrenew lane.pem --days=730"},
	{"health", "", "Ask whether the service is ready for calls",
	 0, 0, NEEDS_CONNECTION, (const struct argp_option[]){
		{0}},
	 run_health, NULL, "health"},
	{"top", "[HOST:PORT]", "Watch a running daemon [127.0.0.1:8444]",
	 0, 1, 0, (const struct argp_option[]){
		{0}},
	 run_top, NULL, "top 127.0.0.1:8444"},
	{"cert ca", "OUT", "Make a CA for tests: OUT.pem and OUT.key",
	 1, 1, 0, (const struct argp_option[]){
		{"days", KEY_DAYS, "N", 0, "Days of validity [365]", 0},
		{"ed25519", KEY_ED25519, NULL, 0, "Make an Ed25519 key instead of a P-256 one", 0},
		{0}},
	 run_cert_ca, NULL, "cert ca test-ca"},
	{"cert server", "CA OUT NAME...", "Make a server's certificate for these DNS names and IP addresses",
	 3, CLI_MAX_ARGS, 0, (const struct argp_option[]){
		{"days", KEY_DAYS, "N", 0, "Days of validity [365]", 0},
		{"ed25519", KEY_ED25519, NULL, 0, "Make an Ed25519 key instead of a P-256 one", 0},
		{0}},
	 run_cert_server, NULL, "cert server test-ca server localhost 127.0.0.1"},
	{"cert request", "OUT NAME...", "Make a server's key and a request for its certificate: OUT.key and OUT.csr",
	 2, CLI_MAX_ARGS, 0, (const struct argp_option[]){
		{"days", KEY_DAYS, "N", 0, "Days of validity [365]", 0},
		{"ed25519", KEY_ED25519, NULL, 0, "Make an Ed25519 key instead of a P-256 one", 0},
		{0}},
	 run_cert_request, NULL, "cert request server biomatch.example"},
	{"cert endpoint", "CA OUT URI", "Make an endpoint's certificate; URI is biomatch://DEPLOYMENT/SITE/CLASS/NUMBER",
	 3, 3, 0, (const struct argp_option[]){
		{"days", KEY_DAYS, "N", 0, "Days of validity [365]", 0},
		{"ed25519", KEY_ED25519, NULL, 0, "Make an Ed25519 key instead of a P-256 one", 0},
		{0}},
	 run_cert_endpoint, NULL, "cert endpoint test-ca lane biomatch://example/hall/lane/1"},
	{"cert key", "FILE", "Make a store key",
	 1, 1, 0, (const struct argp_option[]){
		{0}},
	 run_cert_key, NULL, "cert key store.key"},
	{"cert audit", "OUT", "Make the key of an audit log, OUT.key, and its public key, OUT.pem",
	 1, 1, 0, (const struct argp_option[]){
		{0}},
	 run_cert_audit, NULL, "cert audit audit"},
	{"csca import", "FILE...", "Write the CSCA certificates and revocation lists in these files to a directory",
	 1, CLI_MAX_ARGS - 2, 0, (const struct argp_option[]){
		{"signer", KEY_SIGNER, "FILE", 0, "CSCA certificates whose signers may sign the lists, PEM or DER", 0},
		{"out", KEY_OUT, "DIR", 0, "The directory to replace", 0},
		{0}},
	 run_csca_import, NULL, "csca import states.ml --signer=csca-germany.pem --out=/etc/biomatchd/csca"},
	{"version", "", "Print the version",
	 0, 0, 0, (const struct argp_option[]){
		{0}},
	 run_version, NULL, "version"},
	{0},
};
