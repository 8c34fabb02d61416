/*
 * Why a node does not follow its shared log, in words for the operator.
 *
 * Thread: any.
 * Errors: none.
 * Owns: nothing.
 */
#ifndef STORE_WRITER_TROUBLE_H
#define STORE_WRITER_TROUBLE_H

#include "store/sharedlog/sharedlog.h"
#include "writer.h"

/* Returns false if the node follows its log, or if the daemon shares none. */
bool trouble_read(const struct writer *writer, char out[SHAREDLOG_ERROR_MAX]);

#endif
