/*
 * The kinds of stored records, and what each operation does to them. The table is in kinds.c.
 *
 * An item is of the kind whose pattern its name fits. Erasure, expiry, merge and move (person.h),
 * legal holds, the export, the dump (carry.h), the digest and the end of a model look up its cells.
 * The other kinds have tables and code of their own; their rows state what that code does.
 *
 * No cell is about the change log: replacing or removing an item of any kind erases its changes.
 *
 * The comment behind a cell's value is its text in docs/data.md.
 *
 * Thread: any.  Errors: those of keys.  Owns: nothing.
 */
#ifndef STORE_GALLERY_KINDS_H
#define STORE_GALLERY_KINDS_H

#include <protobuf-c/protobuf-c.h>

#include "gallery.h"

enum kind_owners {
	OWNERS_NOBODY,    /* nobody */
	OWNERS_GALLERY,   /* gallery */
	OWNERS_PERSON,    /* person */
	OWNERS_ENCOUNTER, /* encounter */
	OWNERS_PEOPLE,    /* all it names */
	OWNERS_UNNAMED,   /* person without an id */
};

/* An encounter is erased, expires, or moves away. */
enum kind_loss {
	LOSS_STAYS,          /* stays */
	LOSS_WITH_LAST,      /* ends with the last */
	LOSS_WITH_ENCOUNTER, /* ends */
	LOSS_WITH_ALL,       /* ends once neither is enrolled */
	LOSS_FOLLOWS,        /* follows */
	LOSS_BEGINS,         /* begins with the last */
};

enum kind_merge {
	MERGE_STAYS,   /* stays */
	MERGE_FOLLOWS, /* follows */
	MERGE_ENDS,    /* ends */
};

enum kind_hold {
	HOLD_NONE,  /* no */
	HOLD_KEEPS, /* kept */
};

enum kind_export {
	EXPORT_NO,      /* no */
	EXPORT_MESSAGE, /* yes */
	EXPORT_OTHER,   /* yes */
};

enum kind_dump {
	DUMP_NO,       /* no */
	DUMP_YES,      /* yes */
	DUMP_IF_NAMED, /* if ids are known */
	DUMP_OPTIONAL, /* yes; older releases skip it */
};

enum kind_digest {
	DIGEST_NO,  /* no */
	DIGEST_YES, /* yes */
};

/* One of two models ends. */
enum kind_model {
	MODEL_STAYS, /* stays */
	MODEL_ENDS,  /* ends */
	MODEL_OWN,   /* valid for its own */
};

/* The parts of an item's name that depend on the store's key or on the gallery's number. */
#define KIND_GALLERY "GGGGGGGG"
#define KIND_LIST    "LLLLLLLLLLLLLLLLLLLLLLLL"
#define KIND_SUBJECT "SSSSSSSSSSSSSSSSSSSSSSSS"
#define KIND_PAIR    "PPPPPPPPPPPPPPPPPPPPPPPPPPPPPPPPPPPPPPPPPPPPPPPP"
#define KIND_TIME    "TTTTTTTTTTTT"
/* What the name of a list's own item begins with. */
#define KIND_LIST_PREFIX "expected/"
#define KIND_UNMARKED    "unmarked/"

struct kind {
	const char *pattern; /* of an item's name, which may go on behind it; NULL for no item */
	const ProtobufCMessageDescriptor *message; /* its content, if that names people or lists */
	const char *export_field;                  /* of SubjectExport, for EXPORT_MESSAGE */
	enum kind_owners owners;
	enum kind_loss erasure, expiry, move;
	enum kind_merge merge;
	enum kind_hold hold;
	enum kind_export export;
	enum kind_dump dump;
	enum kind_digest digest;
	enum kind_model model;
};

/* The kind of an item. NULL if the table has none: a later version may have written the item. */
const struct kind *kind_of(struct bytes name);
/* The kind of item behind this one, NULL for the first. NULL behind the last. */
const struct kind *kind_next(const struct kind *kind);
/* What the names of a kind's items begin with. */
void kind_prefix(const struct kind *kind, char out[GALLERY_ITEM_MAX + 1]);
/* Where a name of this kind has a part such as KIND_LIST; NULL if it has none. */
char *kind_part(const struct kind *kind, char *name, const char *part);
/* Writes the parts of a name that follow from the owners. BM_EINVAL for a wrong number of them. */
int kind_name_owners(const struct kind *kind, const uint8_t *owners, size_t n,
		     char *name) BM_MUST_CHECK;
/* The part KIND_PAIR for two owners, in whichever order. */
void kind_name_pair(const uint8_t *one, const uint8_t *other, char *part);
/* The name of the note that a gallery was loaded from a dump, which has no marks of erasure. */
void kind_name_unmarked(uint32_t gallery, char out[GALLERY_ITEM_MAX + 1]);
/* The part KIND_LIST for a list of a gallery, with a NUL behind it. */
int kind_name_list(const struct keys *keys, const uint8_t gallery[REQUESTS_OWNER_LEN],
		   const char *list, char out[sizeof(KIND_LIST)]) BM_MUST_CHECK;

/* The fields in which an item's message names people; NULL for those that it lacks. */
struct kind_ids {
	char **subject, **encounter; /* subject_id, encounter_id */
	char **others;               /* candidates */
	size_t *n_others;
};
struct kind_ids kind_ids(ProtobufCMessage *message);

#endif
