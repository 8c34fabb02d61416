/*
 * What the commands of `biomatch` share: the options, the connection, and the
 * ways to print. A command is a row of commands.yaml and a function that
 * gives the exit code.
 */
#ifndef CLI_CLI_H
#define CLI_CLI_H

#include <jansson.h>
#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "biomatch/client.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "biomatch/v1/analysis_service.pb-c.h"
#include "biomatch/v1/audit.pb-c.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "commands.gen.h"
#include "net/wire/typed.h"

/* Documented in biomatch(1): scripts rely on them. */
enum exit_code {
	EXIT_DONE = 0,          /* done; a match; a usable picture */
	EXIT_NO = 1,            /* no match; not found */
	EXIT_USAGE = 2,         /* the command line is wrong */
	EXIT_REFER = 3,         /* nothing decided or stored; a person must look */
	EXIT_SERVICE = 4,       /* the service refused or failed the call */
	EXIT_CONNECTION = 5,    /* the service could not be reached in time */
	EXIT_LOCAL = 6,         /* a file here cannot be read or written */
	EXIT_INTERRUPTED = 130, /* Ctrl-C; as a shell reports it */
};

/* The most frames of a capture that the service accepts. */
#define CLI_MAX_FRAMES 5
/* The largest picture that the service accepts. */
#define CLI_MAX_PICTURE ((size_t)50 << 20)
#define REQUEST_ID_LEN  32

/* An option that may be given several times. */
struct list {
	char **items; /* NULL if the option was not given */
	size_t n;
};

/* What the command line and the environment say; NULL and 0 where they do not. */
struct options {
	const char *profile; /* the name of one */
	const char *target, *certificate, *private_key, *ca, *server_name, *purpose;
	const char *session; /* of an officer who has signed in */
	uint32_t timeout_ms;
	bool json;
	char **args; /* shared with every copy of these options */
	size_t n_args;

	char *request_id, *encounter, *report, *output, *annotate, *portrait, *dg1, *age, *capture;
	const char *document, *dg2, *sod;
	int64_t issued_s;
	struct list types, sites, subjects, images, operations, outcomes, columns, signers, lists;
	char *endpoint, *officer, *staff_id, *note, *month, *bar;
	const char *gallery, *expected, *dates, *encoding;
	bool ids_as_listed;
	const char *list, *signer; /* the first of lists and of signers */
	int64_t captured_s, expires_s, from_s, before_s, until_s; /* Unix time; 0 for none */
	struct list opened_for;
	bool queue, take_over, review, stored;
	unsigned revision;
	bool force, confirm, close;
	bool refuse_duplicates, ed25519, request, dry_run, replace, withdraw, enrol_erased, wide;
	bool flat, barred;
	const char *config; /* of the service on this machine */
	const char *use_key;
	const char *policy, *requests, *seen;
	struct list classes;
	bool renew, update, all;
	bool is_step; /* of another command, which prints the one JSON object */
	const char *pack, *source, *into, *liveness;
	bool is_default, no_browser, in_container;
	unsigned port, service_port;
	const char *second_policy, *second_purpose, *second_pack, *folder;
	struct list by, passed, stopped;
	bool pictures;
	struct list public_keys;
	char *pattern, *letter_case, *ignore, *after;
	uint64_t first, entries, with_subjects;
	const char *cursor, *sent, *store_key, *prune_profile, *prune_purpose;
	uint32_t interval_ms;
	bool once, no_prune, salvage, all_nodes, nightly;
	const char *node;
	uint64_t first_set; /* of "--first=SET.N" for duplicates; otherwise 0 */
	char *resume, *on_file;
	unsigned open_cases;
	struct list zones;
	const char *camera_ca, *area, *aspect, *check_settings;
	uint32_t max_age_ms, open_timeout_ms;
	unsigned fps;
	bool sightings, ignore_timestamps;
	bool fails_over; /* the command accepts several addresses, and uses cli.service */
	unsigned max_candidates, jobs, days, rank, probes, nearest;
};

struct call;

/* A run of one command. client is NULL where the command makes no call. */
struct cli {
	struct options options;
	const struct call *call; /* where the command is one; see command.h */
	struct biomatch_client *client;
	struct biomatch_service *service; /* in place of client, with options.fails_over */
	struct arena arena;               /* the replies */
	int64_t elapsed_us;               /* of the last call, as seen from here */
	uint64_t told_coverage; /* a checksum of what print_coverage has last printed; else 0 */
};

/* connect.c */
int cli_open(struct cli *cli) BM_MUST_CHECK;
void cli_close(struct cli *cli);
struct biomatch_options cli_client_options(const struct options *options);

/* A method of the service. Its initialiser begins with WIRE_RPC. */
struct method {
	const char *path;
	const ProtobufCMessageDescriptor *request, *reply;
	bool missing_is_no; /* NOT_FOUND is an answer: EXIT_NO */
};
/* Sets a text field of a request, if it has one of this name. */
void cli_set_text(ProtobufCMessage *request, const char *name, const char *text);
/* Calls; on failure prints why and gives its exit code, else EXIT_DONE. */
int cli_call(struct cli *cli, const struct method *method, const ProtobufCMessage *request,
	     ProtobufCMessage **reply) BM_MUST_CHECK;
/* The same, but a refusal by the service is left in status, and the exit code is EXIT_DONE. */
int cli_try(struct cli *cli, const struct method *method, const ProtobufCMessage *request,
	    ProtobufCMessage **reply, struct biomatch_status *status) BM_MUST_CHECK;
/* Prints why the service refused a call, and gives its exit code. */
int cli_fail_status(const struct cli *cli, const struct method *method,
		    const struct biomatch_status *status);
/* The same for an error of the client. */
int cli_fail_connection(const struct cli *cli, int error);
extern const struct method subject_image_method;

/* Prints what failed, as text on standard error or as JSON. Never holds personal data. */
struct failure {
	const char *status, *reason, *message, *field, *hint; /* NULL for none */
};
int cli_fail(const struct cli *cli, enum exit_code code, const struct failure *failure);
/*
 * The same for a file: "cannot read the second file: No such file or directory".
 * errno must tell more of BM_EIO and BM_EINVAL.
 */
int cli_fail_file(const struct cli *cli, const char *what, int error);
/* What to do about a failure of the connection; NULL for nothing. */
const char *connection_hint(int error);
/* Returns the next step if several purposes fit a call that names none, and otherwise NULL. */
const char *purpose_hint(const struct biomatch_status *status);
/* Says on standard error what a page may lack, unless the page before has. NULL lacks nothing. */
void print_coverage(struct cli *cli, const Biomatch__V1__Coverage *coverage);
/* Says there from when an answer is complete, after older entries were pruned. NULL says nothing.
 */
void print_complete_from(const char *answer, const Google__Protobuf__Timestamp *from);
/* True for a reason that speaks of the face in the picture. */
bool reason_is_finding(const char *reason);

/* request.c */
/* A picture or a template, as a probe. */
struct probe {
	Biomatch__V1__Probe message;
	Biomatch__V1__Image image;
	Biomatch__V1__Template template_;
	struct arena arena;
	uint8_t *data;
	size_t len;
};
/* The first line of a template file; a packed biomatch.v1.Template follows. */
#define TEMPLATE_MAGIC "biomatch template 1\n"
/* BM_EIO, BM_EINVAL (too large), BM_ETEMPLATE, BM_ENOMEM. */
int probe_read(const char *path, struct probe *out) BM_MUST_CHECK;
void probe_free(struct probe *probe);
/* A probe of a file and of the further frames of its capture that the options name. */
struct capture {
	Biomatch__V1__Probe message;
	Biomatch__V1__Frames frames;
	Biomatch__V1__Frame frame[CLI_MAX_FRAMES], *list[CLI_MAX_FRAMES];
	struct probe probes[CLI_MAX_FRAMES];
	size_t n;
};
/* Errors as probe_read; nothing is left to free after one. */
int capture_read(const struct options *options, const char *path,
		 struct capture *out) BM_MUST_CHECK;
/* Adds the frame that the caller has read into probes[n]. */
void capture_add(struct capture *c);
void capture_free(struct capture *capture);
int request_id_random(char out[REQUEST_ID_LEN + 1]) BM_MUST_CHECK;
/* The request id that the options name, or a random one in room. Gives an exit code. */
int cli_request_id(const struct cli *cli, char room[REQUEST_ID_LEN + 1], char **out) BM_MUST_CHECK;
/* The same request and name give the same id, so that a repetition stores nothing twice. */
int request_id_of(const ProtobufCMessage *request, const char *name,
		  char out[REQUEST_ID_LEN + 1]) BM_MUST_CHECK;

/* time.c */
/*
 * A date as lists have it (base/text/date.h), or a distance from now like +6h or -2d, as Unix time,
 * but not 0. As an end, a day means its last second, and a distance needs no sign. BM_EINVAL.
 */
int time_parse(const char *text, bool is_end, int64_t *out) BM_MUST_CHECK;
/* Writes local time with its offset, so that a day is printed as it was typed. JSON has UTC. */
void time_format(const Google__Protobuf__Timestamp *t, char out[32]);

/* annotate.c */
/*
 * Draws the faces and the decision into the pictures of these files, as --annotate asks; does
 * nothing without that option. decision is MATCH, NO_MATCH or REFER. Returns an exit code.
 */
int annotate_write(const struct cli *cli, Biomatch__V1__Decision decision,
		   Biomatch__V1__Reason reason, char *const *files,
		   const Biomatch__V1__ProbeReport *const *reports, size_t n) BM_MUST_CHECK;
/* The same for a door's frame, with its area, which may be NULL, and the verdict on its camera. */
int annotate_write_frame(const struct cli *cli, struct bytes jpeg, bool is_fit,
			 const Biomatch__V1__Box *area, const Biomatch__V1__Box *faces,
			 size_t n) BM_MUST_CHECK;

/* match.c */
/* Writes a template to a new file. Returns an exit code. */
int template_write(const struct cli *cli, const char *path,
		   const Biomatch__V1__Template *template_) BM_MUST_CHECK;

/* identify.c */
/* The filter that the options ask for; borrows them. */
struct filter {
	Biomatch__V1__IdentifyFilter message;
	Google__Protobuf__Timestamp from, before;
};
void filter_init(struct filter *f, struct options *o);

/* json.c */
/* Prints a reply as protobuf's JSON, with the names of the .proto. */
int print_json(const ProtobufCMessage *message) BM_MUST_CHECK;
/* print_line.c: the same in one line, for an item of a long list. */
int print_json_line(const struct cli *cli, const ProtobufCMessage *message) BM_MUST_CHECK;
/* Prints a value; what would drive a terminal is escaped. An exit code. */
int json_print(const json_t *root, size_t flags);
/* Prints a value and a newline, and releases the value, which may be NULL. An exit code. */
int json_tell(json_t *root) BM_MUST_CHECK;
/* A reply as a value; NULL where there is no memory. */
json_t *message_json(const ProtobufCMessage *message);
/* A string for text that nothing has checked to be UTF-8. */
json_t *text_json(const char *text);

/* print.c */
/* Writes a message without control characters. Only an indented line may continue it. */
void print_lines(const char *text, FILE *out);
struct table;
struct table *table_new(size_t columns);
void table_free(struct table *table);
/* Takes one string a column; NULL is an empty cell. */
void table_add(struct table *table, ...) __attribute__((sentinel));
void table_print(struct table *table);
/* "name  value", aligned with its neighbours; value is a printf format. */
void print_fact(const char *name, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* An enum value without its prefix: "NO_MATCH". */
const char *enum_text(const ProtobufCEnumDescriptor *type, int value, const char *prefix);
/* A share with its interval: "0.52 % (0.31 to 0.86)"; none where there is none. */
const char *share_text(const Biomatch__V1__MeasuredShare *share, const char *none, char out[64]);
void print_basis(const Biomatch__V1__MatchBasis *basis, const char *rate_name);
void print_raw(const Biomatch__V1__RawScore *raw);
void print_report(const char *name, const Biomatch__V1__ProbeReport *report);
void print_times(const Biomatch__V1__StageTimes *times, int64_t elapsed_us);
/* The call's place in the audit log, as SEQUENCE:HASH; "" for none. */
#define RECEIPT_LEN 85
void receipt_format(const Biomatch__V1__Receipt *receipt, char out[RECEIPT_LEN + 1]);
/* What a write says of the subject's other encounters; nothing for false and 0. */
void print_further(bool faces_differ, uint32_t superseded);
void print_receipt(const Biomatch__V1__Receipt *receipt);
/* Prints the line `band`, unless nothing was compared. */
void print_band(Biomatch__V1__ScoreBand band);
void print_candidates(Biomatch__V1__Candidate *const *candidates, size_t n);
/* Prints an answer that has a list of the nearest people, and returns the exit code. */
int print_nearest(const struct cli *cli, const ProtobufCMessage *reply,
		  Biomatch__V1__Candidate *const *people, size_t n,
		  const Biomatch__V1__MatchBasis *basis, const Biomatch__V1__Receipt *receipt);
/* What a stable reason means; "" for one that this program does not know. */
const char *reason_text(const char *reason);
/* The reason of a referral and what to do. */
void print_reason(const char *name, Biomatch__V1__Reason reason);
/* In its first language; nothing for NULL. */
void print_hint(const Biomatch__V1__Hint *hint);
void print_decision(Biomatch__V1__Decision decision);
/* The exit code of a decision; an answer that is neither yes nor no decided nothing. */
int decision_exit(Biomatch__V1__Decision decision);
/* The length of a character that a terminal acts on instead of showing it; 0 for any other. */
size_t text_control(const char *text);
/* Copies text with these characters replaced, so that a foreign string cannot control the terminal.
 */
void text_clean(const char *text, char *out, size_t room);
/* An identifier as it has to be typed: one in an odd spelling is quoted for the shell, as
 * $'A1\x0d'. */
#define TEXT_ID_LEN (4 * 128 + 4)
const char *text_id(const char *id, char out[TEXT_ID_LEN]);

/* access.c */
/* Prints the decrypted export of a subject as JSON. BM_EPROTO if it is not one. */
int access_print(struct bytes packed) BM_MUST_CHECK;

/* The folder of `enrol`. commands.gen.h declares the functions that commands.yaml names. */
int run_import(struct cli *cli);

/* enrolment.c: what one file and a folder have in common. */
struct enrolment {
	Biomatch__V1__EnrolRequest message;
	Biomatch__V1__Encounter encounter;
	Google__Protobuf__Timestamp captured, expires;
	char request_id[REQUEST_ID_LEN + 1];
};
/* Fills in everything but the request id; borrows all. */
void enrolment_init(struct enrolment *e, const struct options *options, const char *subject,
		    struct probe *probe);
extern const struct method enrol_method;

#endif
