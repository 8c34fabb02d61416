/*
 * Frames of STOMP 1.2.
 *
 * Thread: any.
 * Errors: BM_EPROTO for what no STOMP server sends, or more headers than any needs.
 * Owns: nothing; a frame's texts are in the bytes that it was read from.
 */
#ifndef GATEWAY_MOSIP_STOMP_H
#define GATEWAY_MOSIP_STOMP_H

#include <stdbool.h>
#include <stdio.h>

#include "base/bytes.h"
#include "biomatch/error.h"

#define STOMP_MAX_HEADERS 64
/* The longest command with its headers. */
#define STOMP_MAX_HEAD ((size_t)64 << 10)

struct stomp_frame {
	const char *command;
	struct {
		const char *name, *value;
	} headers[STOMP_MAX_HEADERS];
	size_t n;
	struct bytes body;
	bool has_length; /* the body's length was stated: JMS has such a message as bytes */
};

/*
 * Reads the first frame and sets *used to its length with the line ends before it. Where the frame
 * is not whole yet, its command is NULL and *used has the line ends alone. A whole frame's head is
 * changed in place.
 */
int stomp_read(uint8_t *data, size_t len, struct stomp_frame *out, size_t *used) BM_MUST_CHECK;
/*
 * Reads the head of a frame that is not whole, and sets *left to how many bytes of it are still to
 * come; SIZE_MAX where it ends with the first NUL.
 */
int stomp_read_part(uint8_t *data, size_t len, struct stomp_frame *out, size_t *left) BM_MUST_CHECK;
/* The value of a header; "" without one. */
const char *stomp_value(const struct stomp_frame *frame, const char *name);

/* Writes a frame: its command, headers, and its end with the body. */
void stomp_begin(FILE *out, const char *command);
void stomp_header(FILE *out, const char *name, const char *value);
/* For CONNECT, whose headers have no escapes: a colon in a password is sent as it is. */
void stomp_plain_header(FILE *out, const char *name, const char *value);
void stomp_end(FILE *out, const char *body);

#endif
