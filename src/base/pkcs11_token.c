#include "pkcs11_token.h"

#include <dlfcn.h>
#include <openssl/evp.h>
#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>

#include "clock.h"
#include "keyfile.h"

/* p11-kit's library is a module, too: it offers the tokens of all registered ones. */
#define PKCS11_PROXY   "libp11-kit.so.0"
#define PKCS11_MODULES 8
#define PKCS11_SLOTS   256

struct pkcs11_refusal {
	struct pkcs11_refusal *next;
	uint8_t digest[SHA256_DIGEST_LENGTH]; /* of the token and the PIN */
};

struct pkcs11_module {
	void *library;
	CK_FUNCTION_LIST *functions;
	pthread_rwlock_t use; /* C_Finalize needs the library for itself */
	pthread_mutex_t start_lock;
	bool is_started;
	bool is_borrowed; /* another part of the program has started it, so it is never ended */
	int64_t started_ns;
	_Atomic uint64_t starts;
	pthread_mutex_t login_lock;
	struct pkcs11_refusal *refusals;
};

static pthread_mutex_t pkcs11_lists_lock = PTHREAD_MUTEX_INITIALIZER;
static struct pkcs11_module pkcs11_modules[PKCS11_MODULES];
static struct pkcs11_token *pkcs11_tokens;

static bool pkcs11_refuses_pin(CK_RV result)
{
	return result == CKR_PIN_INCORRECT || result == CKR_PIN_LEN_RANGE ||
	       result == CKR_PIN_INVALID;
}

static bool pkcs11_may_pass(CK_RV result)
{
	static const CK_RV passing[] = {
		CKR_HOST_MEMORY,
		CKR_SLOT_ID_INVALID,
		CKR_GENERAL_ERROR,
		CKR_FUNCTION_FAILED,
		CKR_DEVICE_ERROR,
		CKR_DEVICE_MEMORY,
		CKR_DEVICE_REMOVED,
		CKR_OPERATION_ACTIVE,
		CKR_SESSION_CLOSED,
		CKR_SESSION_COUNT,
		CKR_SESSION_HANDLE_INVALID,
		CKR_KEY_HANDLE_INVALID,
		CKR_OBJECT_HANDLE_INVALID,
		CKR_TOKEN_NOT_PRESENT,
		CKR_TOKEN_NOT_RECOGNIZED,
		CKR_USER_NOT_LOGGED_IN,
		CKR_CRYPTOKI_NOT_INITIALIZED,
	};

	for (size_t i = 0; i < sizeof(passing) / sizeof(passing[0]); i++) {
		if (result == passing[i])
			return true;
	}
	return result >= CKR_VENDOR_DEFINED;
}

int pkcs11_fail(const char *what, CK_RV result)
{
	const char *next = "see the token's log";

	if (pkcs11_refuses_pin(result))
		return keyfile_fail("the PIN is wrong; correct it before the token locks itself");
	if (result == CKR_PIN_LOCKED)
		next = "the PIN is locked, so ask the token's security officer";
	else if (result == CKR_MECHANISM_INVALID || result == CKR_KEY_FUNCTION_NOT_PERMITTED)
		next = "the token or the key does not allow this operation";
	else if (result == CKR_ENCRYPTED_DATA_INVALID)
		next = "the data is damaged, or belongs to another key";
	keyfile_set_fault("the token cannot %s (PKCS#11 error 0x%lx); %s", what, result, next);
	return pkcs11_may_pass(result) ? BM_ETOKEN : BM_EKEY;
}

static int pkcs11_init_module(struct pkcs11_module *module, void *library)
{
	const CK_C_GetFunctionList list = (CK_C_GetFunctionList)dlsym(library, "C_GetFunctionList");

	if (!list || list(&module->functions) != CKR_OK)
		return keyfile_fail("module-path is no PKCS#11 module; name the token's library");
	module->library = library;
	pthread_rwlock_init(&module->use, NULL);
	pthread_mutex_init(&module->start_lock, NULL);
	pthread_mutex_init(&module->login_lock, NULL);
	return 0;
}

static int pkcs11_load_module(const char *path, struct pkcs11_module **out)
{
	void *library = dlopen(*path ? path : PKCS11_PROXY, RTLD_NOW | RTLD_LOCAL);

	if (!library)
		return keyfile_fail("%.140s; %s", dlerror(),
				    *path ? "correct module-path"
					  : "install p11-kit, or add module-path to the URI");
	for (size_t i = 0; i < PKCS11_MODULES; i++) {
		*out = &pkcs11_modules[i];
		if (!(*out)->library)
			return pkcs11_init_module(*out, library);
		if ((*out)->library == library)
			return 0;
	}
	return keyfile_fail("more than %d PKCS#11 modules are named", PKCS11_MODULES);
}

static bool pkcs11_token_is_named(const struct pkcs11_token *token, const struct pkcs11_uri *uri)
{
	return !strcmp(token->label.text, uri->token.text) &&
	       !strcmp(token->manufacturer.text, uri->manufacturer.text) &&
	       !strcmp(token->model.text, uri->model.text) &&
	       !strcmp(token->serial.text, uri->serial.text);
}

/* Returns NULL if memory is out. */
static struct pkcs11_token *pkcs11_token_of(struct pkcs11_module *module,
					    const struct pkcs11_uri *uri)
{
	struct pkcs11_token *token;

	for (token = pkcs11_tokens; token; token = token->next) {
		if (token->module == module && pkcs11_token_is_named(token, uri))
			return token;
	}
	token = malloc(sizeof(*token));
	if (!token)
		return NULL;
	*token = (struct pkcs11_token){.next = pkcs11_tokens,
				       .module = module,
				       .label = uri->token,
				       .manufacturer = uri->manufacturer,
				       .model = uri->model,
				       .serial = uri->serial};
	errand_queue_init(&token->queue);
	pkcs11_tokens = token;
	return token;
}

int pkcs11_token_get(const struct pkcs11_uri *uri, struct pkcs11_token **out)
{
	struct pkcs11_module *module = NULL;
	int error;

	pthread_mutex_lock(&pkcs11_lists_lock);
	error = pkcs11_load_module(uri->module_path.text, &module);
	*out = error ? NULL : pkcs11_token_of(module, uri);
	pthread_mutex_unlock(&pkcs11_lists_lock);
	return error || *out ? error : BM_ENOMEM;
}

static int pkcs11_start_module(struct pkcs11_module *module)
{
	CK_C_INITIALIZE_ARGS arguments = {.flags = CKF_OS_LOCKING_OK};
	const CK_RV result = module->functions->C_Initialize(&arguments);

	module->started_ns = clock_monotonic_ns();
	if (result != CKR_OK && result != CKR_CRYPTOKI_ALREADY_INITIALIZED) {
		keyfile_set_fault(
			"the token's library does not start (PKCS#11 error 0x%lx); check that "
			"the token runs, and that this user may read its configuration",
			result);
		return BM_ETOKEN;
	}
	if (!atomic_fetch_add(&module->starts, 1))
		module->is_borrowed = result != CKR_OK;
	module->is_started = true;
	return 0;
}

bool pkcs11_token_reset(struct pkcs11_token *token)
{
	struct pkcs11_module *module = token->module;
	bool is_due;

	if (pthread_rwlock_trywrlock(&module->use))
		return false;
	is_due =
		module->is_started && clock_monotonic_ns() - module->started_ns >= CLOCK_NS_PER_SEC;
	/* The library of a token that is away may fail here, and has ended all the same. */
	if (is_due && !module->is_borrowed)
		(void)module->functions->C_Finalize(NULL);
	if (is_due)
		module->is_started = false;
	pthread_rwlock_unlock(&module->use);
	return is_due;
}

/* A token pads its texts with spaces. */
static bool pkcs11_fits(const struct pkcs11_value *wanted, const unsigned char *text, size_t len)
{
	while (len && text[len - 1] == ' ')
		len--;
	return !wanted->len || (wanted->len == len && !memcmp(wanted->text, text, len));
}

static bool pkcs11_token_fits(const struct pkcs11_token *token, const CK_TOKEN_INFO *t)
{
	return t->flags & CKF_TOKEN_INITIALIZED &&
	       pkcs11_fits(&token->label, t->label, sizeof(t->label)) &&
	       pkcs11_fits(&token->manufacturer, t->manufacturerID, sizeof(t->manufacturerID)) &&
	       pkcs11_fits(&token->model, t->model, sizeof(t->model)) &&
	       pkcs11_fits(&token->serial, t->serialNumber, sizeof(t->serialNumber));
}

/* Exactly one token has to fit, so that no other token gets the PIN. */
static int pkcs11_find_slot(struct pkcs11_token *token)
{
	CK_FUNCTION_LIST *functions = token->module->functions;
	CK_SLOT_ID slots[PKCS11_SLOTS];
	CK_ULONG n = PKCS11_SLOTS, found = 0;
	const CK_RV result = functions->C_GetSlotList(CK_TRUE, slots, &n);
	CK_TOKEN_INFO info;

	if (result != CKR_OK)
		return pkcs11_fail("be listed", result);
	for (CK_ULONG i = 0; i < n; i++) {
		if (functions->C_GetTokenInfo(slots[i], &info) != CKR_OK ||
		    !pkcs11_token_fits(token, &info))
			continue;
		token->slot = slots[i];
		found++;
	}
	if (found)
		return found == 1 ? 0
				  : keyfile_fail(
					    "several tokens fit; add token= or serial= to the URI");
	keyfile_set_fault(
		"there is no such token; check that it runs, token=, module-path= and that "
		"this user may use it");
	return BM_ETOKEN;
}

static bool pkcs11_has_session(const struct pkcs11_token *token)
{
	return token->session != CK_INVALID_HANDLE &&
	       token->module_starts == atomic_load(&token->module->starts);
}

static int pkcs11_open_session(struct pkcs11_token *token)
{
	const int error = pkcs11_find_slot(token);
	CK_SESSION_HANDLE session;
	CK_RV result;

	if (error)
		return error;
	result = token->module->functions->C_OpenSession(token->slot, CKF_SERIAL_SESSION, NULL,
							 NULL, &session);
	if (result != CKR_OK)
		return pkcs11_fail("open a session", result);
	token->session = session;
	token->sessions++;
	token->module_starts = atomic_load(&token->module->starts);
	return 0;
}

int pkcs11_token_enter(struct pkcs11_token *token, struct pkcs11_handle *out)
{
	struct pkcs11_module *module = token->module;
	int error;

	pthread_rwlock_rdlock(&module->use);
	pthread_mutex_lock(&module->start_lock);
	error = module->is_started ? 0 : pkcs11_start_module(module);
	pthread_mutex_unlock(&module->start_lock);
	if (!error && !pkcs11_has_session(token))
		error = pkcs11_open_session(token);
	*out = (struct pkcs11_handle){.module = module->functions, .session = token->session};
	return error;
}

void pkcs11_token_leave(struct pkcs11_token *token)
{
	pthread_rwlock_unlock(&token->module->use);
}

void pkcs11_token_disconnect(struct pkcs11_token *token)
{
	struct pkcs11_module *module = token->module;
	bool is_open;

	pthread_rwlock_rdlock(&module->use);
	pthread_mutex_lock(&module->start_lock);
	is_open = module->is_started && pkcs11_has_session(token);
	pthread_mutex_unlock(&module->start_lock);
	if (is_open)
		(void)module->functions->C_CloseSession(token->session);
	token->session = CK_INVALID_HANDLE;
	pthread_rwlock_unlock(&module->use);
}

/* The token's own names count, because two URIs may name it differently. */
static bool pkcs11_digest_pin(const CK_TOKEN_INFO *info, struct bytes pin,
			      uint8_t out[SHA256_DIGEST_LENGTH])
{
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	const bool done =
		ctx && EVP_DigestInit_ex(ctx, EVP_sha256(), NULL) == 1 &&
		EVP_DigestUpdate(ctx, info->label, sizeof(info->label)) == 1 &&
		EVP_DigestUpdate(ctx, info->serialNumber, sizeof(info->serialNumber)) == 1 &&
		EVP_DigestUpdate(ctx, pin.data, pin.len) == 1 &&
		EVP_DigestFinal_ex(ctx, out, NULL) == 1;

	EVP_MD_CTX_free(ctx);
	return done;
}

static bool pkcs11_was_refused(const struct pkcs11_module *module,
			       const uint8_t digest[SHA256_DIGEST_LENGTH])
{
	const struct pkcs11_refusal *refusal = module->refusals;

	while (refusal && memcmp(refusal->digest, digest, sizeof(refusal->digest)) != 0)
		refusal = refusal->next;
	return refusal;
}

/* A refused PIN is never sent again, because the token would lock itself. */
static CK_RV pkcs11_send_pin_once(const struct pkcs11_token *token, const CK_TOKEN_INFO *info,
				  struct bytes pin)
{
	struct pkcs11_module *module = token->module;
	struct pkcs11_refusal *refusal = malloc(sizeof(*refusal));
	CK_RV result = CKR_PIN_INCORRECT;

	if (!refusal)
		return CKR_HOST_MEMORY;
	if (!pkcs11_digest_pin(info, pin, refusal->digest)) {
		result = CKR_HOST_MEMORY;
	} else if (!pkcs11_was_refused(module, refusal->digest)) {
		result = module->functions->C_Login(token->session, CKU_USER,
						    (CK_BYTE *)(uintptr_t)pin.data, pin.len);
		if (pkcs11_refuses_pin(result)) {
			refusal->next = module->refusals;
			module->refusals = refusal;
			return result;
		}
	}
	bytes_discard(refusal, sizeof(*refusal));
	return result;
}

static int pkcs11_send_pin(const struct pkcs11_token *token, const CK_TOKEN_INFO *info,
			   const void *pin, size_t len)
{
	CK_RV result = CKR_PIN_LOCKED;

	/* A file that is being overwritten must not cost a try. A PIN pad needs no PIN. */
	if (!len &&
	    (info->flags & (CKF_LOGIN_REQUIRED | CKF_PROTECTED_AUTHENTICATION_PATH)) ==
		    CKF_LOGIN_REQUIRED &&
	    info->ulMinPinLen)
		return keyfile_fail("pin-source is empty; write the PIN into it");
	pthread_mutex_lock(&token->module->login_lock);
	if (!(info->flags & CKF_USER_PIN_LOCKED))
		result = pkcs11_send_pin_once(token, info, (struct bytes){pin, len});
	pthread_mutex_unlock(&token->module->login_lock);
	return result == CKR_OK || result == CKR_USER_ALREADY_LOGGED_IN
		       ? 0
		       : pkcs11_fail("log in", result);
}

static int pkcs11_send_pin_file(const struct pkcs11_token *token, const CK_TOKEN_INFO *info,
				const char *source)
{
	struct keyfile pin;
	int error;

	source += strncmp(source, "file:", 5) ? 0 : 5;
	if (keyfile_read(source, &pin))
		error = keyfile_fail("pin-source %.80s: %s", source, keyfile_fault());
	else
		error = pkcs11_send_pin(token, info, pin.data,
					strcspn((const char *)pin.data, "\r\n"));
	bytes_wipe(&pin, sizeof(pin));
	return error;
}

int pkcs11_token_log_in(const struct pkcs11_token *token, const struct pkcs11_uri *uri)
{
	CK_TOKEN_INFO info;
	CK_RV result = token->module->functions->C_GetTokenInfo(token->slot, &info);

	if (result == CKR_OK && !pkcs11_token_fits(token, &info))
		result = CKR_DEVICE_REMOVED;
	if (result != CKR_OK)
		return pkcs11_fail("be found", result);
	if (uri->pin_value.len)
		return pkcs11_send_pin(token, &info, uri->pin_value.text, uri->pin_value.len);
	if (uri->pin_source.len)
		return pkcs11_send_pin_file(token, &info, uri->pin_source.text);
	return info.flags & CKF_LOGIN_REQUIRED
		       ? keyfile_fail("the token needs a PIN; add ?pin-source=FILE to the URI")
		       : 0;
}
