/*
 * Streams of questions: a client may ask the next one before it has the answer to the last. They
 * are answered in their order, by one prepare thread at a time, and none before the client has
 * received the answer to the one before: who asks and never reads costs one answer.
 */
#ifndef SERVICE_CORE_QUESTIONS_H
#define SERVICE_CORE_QUESTIONS_H

#include "call.h"

/* The transport's thread: one more; data becomes the stream's. */
void questions_add(struct service_call *call, uint8_t *data, size_t len);
/*
 * The transport's thread: no more will come. With an error the stream ends at once, else once
 * all have their answer.
 */
void questions_end(struct service_call *call, int error);
/* The transport's thread: the client has received the last answer. */
void questions_sent(struct service_call *call);

/* The pool's thread: answers those that there are. */
void questions_answer(struct service_call *call);
/* Ends the stream in place of questions_answer. */
void questions_drop(struct service_call *call, int error);

#endif
