/* The tokens of a JSON text (RFC 8259). Every function skips white space first. */
#ifndef NET_PROTOJSON_TOKENS_H
#define NET_PROTOJSON_TOKENS_H

#include <stdbool.h>

#include "protojson.h"

struct tokens {
	uint8_t *at, *end;
};

/* Returns the next character without consuming it, or -1 at the end. */
int tokens_peek(struct tokens *tokens);
/* Consumes the literal if it comes next. */
bool tokens_take(struct tokens *tokens, const char *literal);
/* Consumes the characters that a number can have. */
struct bytes tokens_number(struct tokens *tokens);
/*
 * Decodes a string in place, and ends it with a NUL. Unless is_text is set, the caller has to check
 * the characters. Returns NULL, or what is wrong.
 */
const char *tokens_string(struct tokens *tokens, bool is_text, ProtobufCBinaryData *out);

#endif
