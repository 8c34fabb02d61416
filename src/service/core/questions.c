#include "questions.h"

#include <stdlib.h>

#include "ending.h"

/* Those that wait on one stream. */
#define QUESTIONS_MAX       64
#define QUESTIONS_MAX_BYTES ((size_t)1 << 20)

struct question {
	struct question *next;
	uint8_t *data;
	size_t len;
};

static void question_free(struct question *question)
{
	bytes_discard(question->data, question->len);
	free(question);
}

/* The stream stays busy: whatever the transport reports from here on is too late. */
void questions_drop(struct service_call *call, int error)
{
	struct call_questions *all = &call->questions;
	struct question *left;

	pthread_mutex_lock(&call->service->lock);
	left = all->first;
	all->first = NULL;
	all->ended = true;
	call_unlist(call);
	pthread_mutex_unlock(&call->service->lock);
	while (left) {
		struct question *question = left;

		left = question->next;
		question_free(question);
	}
	call_end(call, error);
}

/* Under the service's lock. BM_EBUSY for one too many; BM_EDRAIN behind the end. */
static int questions_append(struct call_questions *all, struct question *question)
{
	if (all->ended)
		return BM_EDRAIN;
	if (all->n == QUESTIONS_MAX || question->len > QUESTIONS_MAX_BYTES - all->bytes)
		return BM_EBUSY;
	if (!all->first)
		all->last = &all->first;
	*all->last = question;
	all->last = &question->next;
	all->n++;
	all->bytes += question->len;
	return 0;
}

/* Has a thread answer them, once the stream has been marked as busy. */
static void questions_submit(struct service_call *call)
{
	int error = call_submit(call, call->service->prepare);

	if (error)
		questions_drop(call, error);
}

/* Under the service's lock: marks the stream as busy if there is work that no thread does yet.
 */
static bool questions_begin(struct call_questions *all)
{
	bool begins = !all->busy && all->first && !all->unread;

	all->busy |= begins;
	return begins;
}

void questions_add(struct service_call *call, uint8_t *data, size_t len)
{
	struct question *question = calloc(1, sizeof(*question));
	bool begins;
	int error;

	if (!question) {
		bytes_discard(data, len);
		questions_end(call, BM_ENOMEM);
		return;
	}
	question->data = data;
	question->len = len;
	pthread_mutex_lock(&call->service->lock);
	error = questions_append(&call->questions, question);
	begins = !error && questions_begin(&call->questions);
	pthread_mutex_unlock(&call->service->lock);
	if (error) {
		question_free(question);
		questions_end(call, error);
	} else if (begins) {
		questions_submit(call);
	}
}

void questions_sent(struct service_call *call)
{
	bool begins;

	pthread_mutex_lock(&call->service->lock);
	call->questions.unread = false;
	begins = questions_begin(&call->questions);
	pthread_mutex_unlock(&call->service->lock);
	if (begins)
		questions_submit(call);
}

void questions_end(struct service_call *call, int error)
{
	struct call_questions *all = &call->questions;
	bool over;

	pthread_mutex_lock(&call->service->lock);
	if (!all->error)
		all->error = error;
	all->ended = true;
	over = !all->busy && (all->error || !all->first);
	all->busy |= over;
	pthread_mutex_unlock(&call->service->lock);
	if (over)
		questions_drop(call, error);
}

/*
 * The next one. NULL where there is none to be answered now: then the stream is over, or no longer
 * this thread's.
 */
static struct question *questions_take(struct service_call *call, bool *over)
{
	struct call_questions *all = &call->questions;
	struct question *question = NULL;

	pthread_mutex_lock(&call->service->lock);
	*over = all->error || (all->ended && !all->first);
	if (!*over && !all->unread)
		question = all->first;
	if (question) {
		all->first = question->next;
		all->n--;
		all->bytes -= question->len;
		all->unread = true;
	}
	all->busy = question || *over;
	pthread_mutex_unlock(&call->service->lock);
	return question;
}

static int question_answer(struct service_call *call, struct question *question)
{
	struct outcome outcome = {0};
	int error;

	call->request.body = question->data;
	call->request.body_len = question->len;
	free(question);
	error = call_unpack(call);
	if (!error)
		error = call->rpc->stream->answer(call, &outcome);
	if (error)
		return error;
	call_send(call, outcome.response);
	/* Each question starts afresh, so that a long stream costs no memory. */
	call->request.message = NULL;
	arena_reset(&call->arena);
	return 0;
}

void questions_answer(struct service_call *call)
{
	struct question *question;
	bool over = false;
	int error = 0;

	while (!error && (question = questions_take(call, &over)))
		error = question_answer(call, question);
	if (error || over)
		questions_drop(call, error ? error : call->questions.error);
}
