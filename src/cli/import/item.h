/* One picture of an import: what is asked for it, and what became of it. */
#ifndef CLI_IMPORT_ITEM_H
#define CLI_IMPORT_ITEM_H

#include "base/id_rule.h"
#include "cli/core/folder.h"
#include "cli/core/roster.h"

#define ITEM_ZONE_S ROSTER_ZONE_S
/* The reason for refusing a picture that may no longer be kept. */
#define ITEM_EXPIRED "EXPIRED"
/* The reason of an item without a date that is not stored, because it would replace a picture. */
#define ITEM_UNDATED "UNDATED"
/* The reason of an item that was erased earlier, unless it has another. It is no warning. */
#define ITEM_ERASED "ERASED_BEFORE"
/* The reasons of an item whose picture or face another subject has. The first is not stored. */
#define ITEM_PICTURE_COPIED "PICTURE_COPIED"
#define ITEM_PICTURE_SHARED "PICTURE_SHARED"
#define ITEM_FACE_SHARED    "FACE_SHARED"

enum outcome {
	OUTCOME_NOT_DONE,
	OUTCOME_READY, /* a dry run would send it */
	OUTCOME_CREATED,
	OUTCOME_EXISTS,   /* the service has it already */
	OUTCOME_OUTDATED, /* it has a capture that is or may be newer, and keeps only that */
	OUTCOME_DUPLICATE,
	OUTCOME_REFER,
	OUTCOME_REFUSED,  /* the file or the row has to be corrected */
	OUTCOME_ERROR,    /* another run may succeed */
	OUTCOME_LEFT_OUT, /* it has no subject */
	OUTCOME_ERASED,   /* it was erased earlier, and is left out */
	OUTCOME_SKIPPED,  /* its subject seems to stand for several people */
	OUTCOMES
};

/* The source of the time of capture. */
enum dated { DATED_NOT_YET, DATED_LIST, DATED_OPTION, DATED_EXIF, DATED_TODAY, DATED_SOURCES };

/* What the lookup has found under the item's subject. */
enum on_file {
	ON_FILE_UNKNOWN, /* or anything else */
	ON_FILE_NOTHING,
	ON_FILE_SIBLING, /* one picture, which was stored when the item's file was already there */
};

/* What an item has in common with another subject. A later value overrules an earlier one. */
enum alike {
	ALIKE_NONE,
	ALIKE_FACE,     /* in another photograph */
	ALIKE_ORIGINAL, /* the picture; the other id extends this one, and is not stored with it yet
			 */
	ALIKE_COPY,     /* the picture, in any other case */
};

struct item_erasure {
	bool is_found;
	/* The rest is 0 if the purpose may not read. */
	Biomatch__V1__ErasureCause cause;
	bool subject_stays, is_same_picture;
	int64_t at_s;
};

struct item {
	size_t row; /* of the list; 0 for none */
	const char *file, *subject, *type, *site;
	/* These texts are as the list or the folder has them. */
	const char *written_subject, *written_date, *written_expiry;
	int64_t captured_s;
	int64_t expires_s; /* 0 if only the policy limits how long the picture is kept */
	enum dated dated;

	enum outcome outcome;
	enum on_file on_file;
	bool waits; /* for the answer about another picture of its subject */
	bool sent;
	bool is_enrolled; /* its subject, as far as the lookup has found out */
	bool is_stored;   /* but without an image; it is sent only to add that */
	bool image_added;
	bool is_witness; /* it is stored or erased, and is examined only to find its copies */
	/* From the service's examination; zeros without one. The bytes are on the heap. */
	ProtobufCBinaryData examined;
	bool has_no_face, supersedes, needs_date;
	const struct item *original; /* its subject's other file with this picture; or NULL */
	enum alike alike;
	char alike_subject[ID_RULE_ID_MAX + 1];
	unsigned superseded;
	struct item_erasure erasure;
	/* Why it was not stored; with CREATED, EXISTS and READY, a warning. "" for none. */
	char reason[48], message[512];
	char encounter[REQUEST_ID_LEN + 1], request_id[REQUEST_ID_LEN + 1];
};

const char *outcome_name(enum outcome outcome);
const char *dated_name(enum dated dated);

/* With the facts that the options give for all. Borrows its arguments. */
void item_init(struct item *item, const struct options *options, const char *file);
/* Sets outcome, reason and message, unless the item has its outcome already. */
void item_end(struct item *item, enum outcome outcome, const char *reason, const char *format, ...)
	__attribute__((format(printf, 4, 5)));
/* Sets reason and message of an item that is stored, or is to be. */
void item_warn(struct item *item, const char *reason, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Leaves out an item whose id extends that of an erased subject. */
void item_end_extends_erased(struct item *item, const char *erased);
void item_end_unreadable(struct item *item, int fault);
void item_end_expired(struct item *item);
void item_end_undated(struct item *item);
void item_end_status(struct item *item, const struct biomatch_status *status);

/* Returns whether the item has no outcome yet, and its picture is not known to be stored. */
bool item_is_new(const struct item *item);
/* Returns the time of capture that the list gives, or else INT64_MIN. */
int64_t item_listed_s(const struct item *item);
void item_note_alike(struct item *item, enum alike alike, const char *subject);
/* Returns whether a text begins with a character that is no letter or digit, and goes on. */
bool item_is_extension(const char *text);
/* Returns whether an id only adds a separator and more to another, as "E1 - Copy" does to "E1". */
bool item_id_extends(const char *longer, const char *shorter);

/* Reads the picture, dates it and names its encounter. False where that has ended the item. */
bool item_load(struct item *item, const struct folder *folder, struct probe *probe);
/* The name that version 0.1.0 gave the encounter, which depends on purpose and options. */
int item_former_encounter(const struct item *item, const struct options *options,
			  struct probe *probe, char out[REQUEST_ID_LEN + 1]) BM_MUST_CHECK;
/* The request for an item that is loaded; borrows all. */
void item_request(struct item *item, const struct options *options, struct probe *probe,
		  struct enrolment *out);

#endif
