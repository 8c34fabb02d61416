/* Protobuf's wire format, as parse.c and tensor.c read it. A damaged message fails the graph. */
#ifndef TOOLS_CALIBRATE_IMPORT_PARSE_H
#define TOOLS_CALIBRATE_IMPORT_PARSE_H

#include "graph.h"

enum parse_wire { PARSE_VARINT = 0, PARSE_FIXED64 = 1, PARSE_BYTES = 2, PARSE_FIXED32 = 5 };

struct parse_field {
	uint64_t number, value;
	enum parse_wire wire;
	struct bytes bytes; /* the payload of any wire type */
};

/* The numbers of a repeated field, packed or not. */
struct parse_numbers {
	struct bytes message, packed;
	uint64_t number;
	unsigned width; /* bytes of each; 0 for varints */
};

/* These two return false at the end, and after a failure. */
bool parse_next(struct graph *g, struct bytes *message, struct parse_field *out);
bool parse_next_number(struct graph *g, struct parse_numbers *numbers, uint64_t *out);
/* Returns the last field of this number; its number is 0 if there is none. */
struct parse_field parse_find(struct graph *g, struct bytes message, uint64_t number);
void parse_damaged(struct graph *g);

/* tensor.c: returns a TensorProto's constant, or NULL with the reason in *why or in the graph. */
struct graph_tensor *tensor_parse(struct graph *g, struct bytes message, const char **why);
/* Returns a repeated field of floats or of 64-bit integers as a list. */
struct graph_tensor *tensor_parse_list(struct graph *g, struct bytes message, uint64_t number,
				       enum graph_type type);
/* Frees the files of external data. */
void tensor_close_files(struct graph *g);

#endif
