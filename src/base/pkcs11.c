#include "pkcs11.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "keyfile.h"
#include "log.h"
#include "pkcs11_token.h"

/* A person may have to touch the token for a command. */
#define PKCS11_COMMAND_MS 30000
#define PKCS11_SERVER_MS  3000
/* The start of a library and a login may take longer than a signature. */
#define PKCS11_OPEN_MS  10000
#define PKCS11_CLOSE_MS 1000

/* Where a key was last found. */
struct pkcs11_place {
	CK_OBJECT_HANDLE object;
	uint64_t session; /* the token's count of sessions; 0 if the key has to be searched */
};

struct pkcs11_key {
	struct pkcs11_token *token;
	struct pkcs11_uri uri;
	CK_OBJECT_CLASS class;
	CK_KEY_TYPE type;
	_Atomic uint64_t logged_fault; /* its checksum; 0 while the key works */
	pthread_mutex_t lock;          /* for the place */
	struct pkcs11_place place;
};

/* An operation, or the reading of an attribute. */
struct pkcs11_request {
	bool reads;
	CK_ATTRIBUTE_TYPE attribute;
	enum pkcs11_operation operation;
	uint32_t wait_ms; /* 0 for the usual limit */
};

/* The data of an errand, which may outlive the key and the caller's buffers. */
struct pkcs11_task {
	struct pkcs11_token *token;
	struct pkcs11_uri uri;
	CK_OBJECT_CLASS class;
	struct pkcs11_place place;
	struct pkcs11_request request;
	size_t room, in_len;
	CK_ULONG out_len;
	int error;
	char fault[256];
	_Alignas(CK_ULONG) uint8_t bytes[]; /* room for the result, then the input */
};

static atomic_uint pkcs11_patience_ms = PKCS11_COMMAND_MS;

void pkcs11_serve(void)
{
	atomic_store(&pkcs11_patience_ms, PKCS11_SERVER_MS);
}

static int pkcs11_find_object(const struct pkcs11_handle *key, struct pkcs11_uri *uri,
			      CK_OBJECT_CLASS class, CK_OBJECT_HANDLE *out)
{
	const char *kind = class == CKO_SECRET_KEY   ? "AES"
			   : class == CKO_PUBLIC_KEY ? "public"
						     : "private";
	CK_ATTRIBUTE wanted[3] = {{CKA_CLASS, &class, sizeof(class)}};
	CK_OBJECT_HANDLE found[2];
	CK_ULONG n_wanted = 1, n = 0;
	CK_RV result;

	if (uri->object.len)
		wanted[n_wanted++] = (CK_ATTRIBUTE){CKA_LABEL, uri->object.text, uri->object.len};
	if (uri->id.len)
		wanted[n_wanted++] = (CK_ATTRIBUTE){CKA_ID, uri->id.text, uri->id.len};
	result = key->module->C_FindObjectsInit(key->session, wanted, n_wanted);
	if (result != CKR_OK)
		return pkcs11_fail("search", result);
	result = key->module->C_FindObjects(key->session, found, 2, &n);
	(void)key->module->C_FindObjectsFinal(key->session);
	if (result != CKR_OK)
		return pkcs11_fail("search", result);
	if (n != 1)
		return keyfile_fail("the token has %s such %s key; check object= and id=",
				    n ? "more than one" : "no", kind);
	*out = found[0];
	return 0;
}

static int pkcs11_locate(struct pkcs11_task *task, struct pkcs11_handle *key)
{
	int error = 0;

	if (task->place.session != task->token->sessions) {
		error = pkcs11_token_log_in(task->token, &task->uri);
		if (!error)
			error = pkcs11_find_object(key, &task->uri, task->class,
						   &task->place.object);
	}
	key->object = task->place.object;
	/* The private key has all other parts of the public one. */
	if (!error && task->request.reads && task->request.attribute == CKA_EC_POINT)
		error = pkcs11_find_object(key, &task->uri, CKO_PUBLIC_KEY, &key->object);
	return error;
}

static int pkcs11_perform(struct pkcs11_task *task, const struct pkcs11_handle *key)
{
	const struct bytes in = {task->bytes + task->room, task->in_len};
	const struct pkcs11_request *request = &task->request;
	CK_RV result;

	task->out_len = task->room;
	if (request->reads)
		result = pkcs11_read(key, key->object, request->attribute, task->bytes,
				     &task->out_len);
	else
		result = pkcs11_operate(key, request->operation, in, task->bytes, &task->out_len);
	if (result == CKR_OK && task->out_len > task->room)
		result = CKR_BUFFER_TOO_SMALL;
	return result == CKR_OK
		       ? 0
		       : pkcs11_fail(request->reads ? "describe the key" : "use the key", result);
}

static int pkcs11_attempt(struct pkcs11_task *task)
{
	struct pkcs11_handle key;
	int error = pkcs11_token_enter(task->token, &key);

	if (!error)
		error = pkcs11_locate(task, &key);
	if (!error)
		error = pkcs11_perform(task, &key);
	pkcs11_token_leave(task->token);
	task->place.session = error ? 0 : task->token->sessions;
	if (error == BM_ETOKEN)
		pkcs11_token_disconnect(task->token);
	return error;
}

/* A token that was restarted or plugged in again has forgotten the session. */
static void pkcs11_work(void *data)
{
	struct pkcs11_task *task = data;
	const bool had_session = task->token->session != CK_INVALID_HANDLE;

	task->error = pkcs11_attempt(task);
	if (task->error && had_session)
		task->error = pkcs11_attempt(task);
	if (task->error == BM_ETOKEN && pkcs11_token_reset(task->token))
		task->error = pkcs11_attempt(task);
	snprintf(task->fault, sizeof(task->fault), "%s", keyfile_fault());
}

static void pkcs11_copy_place(struct pkcs11_key *key, struct pkcs11_place *to,
			      const struct pkcs11_place *from)
{
	pthread_mutex_lock(&key->lock);
	*to = *from;
	pthread_mutex_unlock(&key->lock);
}

static int pkcs11_await(struct pkcs11_key *key, struct pkcs11_task *task, size_t size)
{
	const uint32_t usual_ms = atomic_load(&pkcs11_patience_ms);
	const struct errand errand = {.run = pkcs11_work,
				      .data = task,
				      .size = size,
				      .wait_ms = task->request.wait_ms ? task->request.wait_ms
								       : usual_ms,
				      .overdue_ms = usual_ms};
	int error;

	pkcs11_copy_place(key, &task->place, &key->place);
	error = errand_run(&key->token->queue, &errand);
	if (error == BM_EDEADLINE) {
		keyfile_set_fault("the token does not answer in time; check it and its connection");
		return BM_ETOKEN;
	}
	if (error)
		return error;
	pkcs11_copy_place(key, &key->place, &task->place);
	if (task->error)
		keyfile_set_fault("%s", task->fault);
	return task->error;
}

static int pkcs11_ask(struct pkcs11_key *key, struct pkcs11_request request, struct bytes in,
		      void *out, size_t *len)
{
	const size_t size = sizeof(struct pkcs11_task) + *len + in.len;
	struct pkcs11_task *task = calloc(1, size);
	int error;

	if (!task)
		return BM_ENOMEM;
	*task = (struct pkcs11_task){.token = key->token,
				     .uri = key->uri,
				     .class = key->class,
				     .request = request,
				     .room = *len,
				     .in_len = in.len};
	if (in.len)
		memcpy(task->bytes + task->room, in.data, in.len);
	error = pkcs11_await(key, task, size);
	*len = error ? 0 : task->out_len;
	memcpy(out, task->bytes, *len);
	bytes_discard(task, size);
	return error;
}

int pkcs11_name(const char *uri, bool is_secret, struct pkcs11_key **out)
{
	struct pkcs11_key *key = calloc(1, sizeof(*key));
	int error;

	if (!key)
		return BM_ENOMEM;
	pthread_mutex_init(&key->lock, NULL);
	key->class = is_secret ? CKO_SECRET_KEY : CKO_PRIVATE_KEY;
	error = pkcs11_uri_parse(uri, &key->uri);
	if (!error)
		error = pkcs11_token_get(&key->uri, &key->token);
	if (error) {
		pkcs11_close(key);
		return error;
	}
	atomic_fetch_add(&key->token->keys, 1);
	*out = key;
	return 0;
}

int pkcs11_find(struct pkcs11_key *key)
{
	const uint32_t usual_ms = atomic_load(&pkcs11_patience_ms);
	const struct pkcs11_request request = {
		.reads = true, .attribute = CKA_KEY_TYPE, .wait_ms = MAX(usual_ms, PKCS11_OPEN_MS)};
	size_t len = sizeof(key->type);

	return pkcs11_ask(key, request, (struct bytes){0}, &key->type, &len);
}

int pkcs11_open(const char *uri, bool is_secret, struct pkcs11_key **out)
{
	struct pkcs11_key *key = NULL;
	int error = pkcs11_name(uri, is_secret, &key);

	if (!error)
		error = pkcs11_find(key);
	if (error)
		pkcs11_close(key);
	else
		*out = key;
	return error;
}

static void pkcs11_end_session(void *data)
{
	struct pkcs11_token *token = *(void **)data;

	if (!atomic_load(&token->keys))
		pkcs11_token_disconnect(token);
}

/* The session ends with the last key. If that fails, the next key uses the session. */
static void pkcs11_release(struct pkcs11_token *token)
{
	void *data = token;
	const struct errand errand = {.run = pkcs11_end_session,
				      .data = &data,
				      .size = sizeof(data),
				      .wait_ms = PKCS11_CLOSE_MS,
				      .overdue_ms = atomic_load(&pkcs11_patience_ms)};

	if (atomic_fetch_sub(&token->keys, 1) == 1)
		(void)!errand_run(&token->queue, &errand);
}

void pkcs11_close(struct pkcs11_key *key)
{
	if (!key)
		return;
	if (key->token)
		pkcs11_release(key->token);
	pthread_mutex_destroy(&key->lock);
	bytes_discard(key, sizeof(*key));
}

enum pkcs11_type pkcs11_type(const struct pkcs11_key *key)
{
	switch (key->type) {
	case CKK_EC:
		return PKCS11_EC;
	case CKK_RSA:
		return PKCS11_RSA;
	case CKK_EC_EDWARDS:
		return PKCS11_ED25519;
	case CKK_AES:
		return PKCS11_AES;
	default:
		return PKCS11_OTHER;
	}
}

int pkcs11_run(struct pkcs11_key *key, enum pkcs11_operation operation, struct bytes in,
	       uint8_t *out, size_t *len)
{
	return pkcs11_ask(key, (struct pkcs11_request){.operation = operation}, in, out, len);
}

int pkcs11_use(struct pkcs11_key *key, enum pkcs11_operation operation, uint32_t wait_ms,
	       struct bytes in, uint8_t *out, size_t *len)
{
	const struct pkcs11_request request = {.operation = operation, .wait_ms = wait_ms};
	const int error = pkcs11_ask(key, request, in, out, len);
	const char *fault = error == BM_ENOMEM ? bm_error_text(error) : keyfile_fault();
	const uint64_t sum = error ? bytes_checksum(fault, strlen(fault)) : 0;
	const bool is_news = atomic_exchange(&key->logged_fault, sum) != sum;

	if (is_news && error)
		log_error("token_failed", "key=%s message=%s", key->uri.object.text, fault);
	else if (is_news)
		log_notice("token_recovered", "key=%s", key->uri.object.text);
	return error == BM_EKEY ? BM_ETOKEN : error;
}

int pkcs11_read_public(struct pkcs11_key *key, enum pkcs11_part part, uint8_t *out, size_t *len)
{
	static const CK_ATTRIBUTE_TYPE types[] = {[PKCS11_CURVE] = CKA_EC_PARAMS,
						  [PKCS11_POINT] = CKA_EC_POINT,
						  [PKCS11_MODULUS] = CKA_MODULUS,
						  [PKCS11_EXPONENT] = CKA_PUBLIC_EXPONENT};
	const struct pkcs11_request request = {.reads = true, .attribute = types[part]};

	return pkcs11_ask(key, request, (struct bytes){0}, out, len);
}
