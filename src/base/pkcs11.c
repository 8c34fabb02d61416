#include "pkcs11.h"

#include <dlfcn.h>
#include <openssl/rand.h>
#include <p11-kit-1/p11-kit/pkcs11.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "keyfile.h"

/* p11-kit's library is a module, too: it offers the tokens of all registered ones. */
#define PKCS11_PROXY   "libp11-kit.so.0"
#define PKCS11_MODULES 8
#define PKCS11_SLOTS   256

struct pkcs11_key {
	pthread_mutex_t lock;
	struct pkcs11_uri uri;
	CK_FUNCTION_LIST *module;
	CK_SESSION_HANDLE session; /* CK_INVALID_HANDLE if there is none */
	CK_OBJECT_HANDLE object;
	CK_OBJECT_CLASS class;
	CK_KEY_TYPE type;
	bool pin_is_wrong; /* it is not tried again, because the token would lock itself */
};

static pthread_mutex_t pkcs11_modules_lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
	void *library;
	CK_FUNCTION_LIST *functions;
} pkcs11_modules[PKCS11_MODULES];

static int pkcs11_fail(const char *what, CK_RV result)
{
	const char *next = "see the token's log";

	if (result == CKR_PIN_INCORRECT || result == CKR_PIN_LEN_RANGE)
		return keyfile_fail("the PIN is wrong; correct it before the token locks itself");
	if (result == CKR_PIN_LOCKED)
		next = "the PIN is locked, so ask the token's security officer";
	else if (result == CKR_MECHANISM_INVALID || result == CKR_KEY_FUNCTION_NOT_PERMITTED)
		next = "the token or the key does not allow this operation";
	else if (result == CKR_ENCRYPTED_DATA_INVALID)
		next = "the data is damaged, or belongs to another key";
	return keyfile_fail("the token cannot %s (PKCS#11 error 0x%lx); %s", what, result, next);
}

static int pkcs11_start_module(void *library, CK_FUNCTION_LIST **out)
{
	CK_C_INITIALIZE_ARGS arguments = {.flags = CKF_OS_LOCKING_OK};
	const CK_C_GetFunctionList list = (CK_C_GetFunctionList)dlsym(library, "C_GetFunctionList");
	CK_RV result;

	if (!list || list(out) != CKR_OK)
		return keyfile_fail("module-path is no PKCS#11 module; name the token's library");
	result = (*out)->C_Initialize(&arguments);
	if (result == CKR_OK || result == CKR_CRYPTOKI_ALREADY_INITIALIZED)
		return 0;
	return keyfile_fail("the token's library does not start (PKCS#11 error 0x%lx); check that "
			    "this user may read its configuration",
			    result);
}

static int pkcs11_load_module(const char *path, CK_FUNCTION_LIST **out)
{
	void *library = dlopen(*path ? path : PKCS11_PROXY, RTLD_NOW | RTLD_LOCAL);
	int error = 0;
	size_t i = 0;

	if (!library)
		return keyfile_fail("%.140s; %s", dlerror(),
				    *path ? "correct module-path"
					  : "install p11-kit, or add module-path to the URI");
	pthread_mutex_lock(&pkcs11_modules_lock);
	while (i < PKCS11_MODULES && pkcs11_modules[i].library &&
	       pkcs11_modules[i].library != library)
		i++;
	if (i == PKCS11_MODULES)
		error = keyfile_fail("more than %d PKCS#11 modules are named", PKCS11_MODULES);
	else if (!pkcs11_modules[i].library)
		error = pkcs11_start_module(library, &pkcs11_modules[i].functions);
	if (!error) {
		pkcs11_modules[i].library = library;
		*out = pkcs11_modules[i].functions;
	}
	pthread_mutex_unlock(&pkcs11_modules_lock);
	return error;
}

/* A token pads its texts with spaces. */
static bool pkcs11_fits(const struct pkcs11_value *wanted, const unsigned char *text, size_t len)
{
	while (len && text[len - 1] == ' ')
		len--;
	return !wanted->len || (wanted->len == len && !memcmp(wanted->text, text, len));
}

static bool pkcs11_token_fits(const struct pkcs11_uri *uri, const CK_TOKEN_INFO *t)
{
	return t->flags & CKF_TOKEN_INITIALIZED &&
	       pkcs11_fits(&uri->token, t->label, sizeof(t->label)) &&
	       pkcs11_fits(&uri->manufacturer, t->manufacturerID, sizeof(t->manufacturerID)) &&
	       pkcs11_fits(&uri->model, t->model, sizeof(t->model)) &&
	       pkcs11_fits(&uri->serial, t->serialNumber, sizeof(t->serialNumber));
}

/* Exactly one token has to fit, so that no other token gets the PIN. */
static int pkcs11_find_token(const struct pkcs11_key *key, CK_SLOT_ID *slot, CK_FLAGS *flags)
{
	CK_SLOT_ID slots[PKCS11_SLOTS];
	CK_ULONG n = PKCS11_SLOTS, found = 0;
	const CK_RV result = key->module->C_GetSlotList(CK_TRUE, slots, &n);

	if (result != CKR_OK)
		return pkcs11_fail("be listed", result);
	for (CK_ULONG i = 0; i < n; i++) {
		CK_TOKEN_INFO token;

		if (key->module->C_GetTokenInfo(slots[i], &token) != CKR_OK ||
		    !pkcs11_token_fits(&key->uri, &token))
			continue;
		*slot = slots[i];
		*flags = token.flags;
		found++;
	}
	if (found > 1)
		return keyfile_fail("several tokens fit; add token= or serial= to the URI");
	return found ? 0
		     : keyfile_fail("there is no such token; check token=, module-path= and that "
				    "this user may use the token");
}

static int pkcs11_send_pin(struct pkcs11_key *key, void *pin, size_t len)
{
	const CK_RV result = key->pin_is_wrong
				     ? CKR_PIN_INCORRECT
				     : key->module->C_Login(key->session, CKU_USER, pin, len);

	key->pin_is_wrong = result == CKR_PIN_INCORRECT;
	return result == CKR_OK || result == CKR_USER_ALREADY_LOGGED_IN
		       ? 0
		       : pkcs11_fail("log in", result);
}

static int pkcs11_log_in(struct pkcs11_key *key, CK_FLAGS flags)
{
	const char *source = key->uri.pin_source.text;
	struct keyfile pin;
	int error;

	if (key->uri.pin_value.len)
		return pkcs11_send_pin(key, key->uri.pin_value.text, key->uri.pin_value.len);
	if (!*source)
		return flags & CKF_LOGIN_REQUIRED
			       ? keyfile_fail(
					 "the token needs a PIN; add ?pin-source=FILE to the URI")
			       : 0;
	source += strncmp(source, "file:", 5) ? 0 : 5;
	if (keyfile_read(source, &pin))
		error = keyfile_fail("pin-source %.80s: %s", source, keyfile_fault());
	else
		error = pkcs11_send_pin(key, pin.data, strcspn((const char *)pin.data, "\r\n"));
	bytes_wipe(&pin, sizeof(pin));
	return error;
}

static int pkcs11_find_object(struct pkcs11_key *key, CK_OBJECT_CLASS class, CK_OBJECT_HANDLE *out)
{
	const char *kind = class == CKO_SECRET_KEY   ? "AES"
			   : class == CKO_PUBLIC_KEY ? "public"
						     : "private";
	CK_ATTRIBUTE wanted[3] = {{CKA_CLASS, &class, sizeof(class)}};
	CK_OBJECT_HANDLE found[2];
	CK_ULONG n_wanted = 1, n = 0;
	CK_RV result;

	if (key->uri.object.len)
		wanted[n_wanted++] =
			(CK_ATTRIBUTE){CKA_LABEL, key->uri.object.text, key->uri.object.len};
	if (key->uri.id.len)
		wanted[n_wanted++] = (CK_ATTRIBUTE){CKA_ID, key->uri.id.text, key->uri.id.len};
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

static CK_RV pkcs11_read(const struct pkcs11_key *key, CK_OBJECT_HANDLE object,
			 CK_ATTRIBUTE_TYPE type, void *out, CK_ULONG *len)
{
	CK_ATTRIBUTE attribute = {type, out, *len};
	const CK_RV result = key->module->C_GetAttributeValue(key->session, object, &attribute, 1);

	*len = attribute.ulValueLen;
	return result;
}

static void pkcs11_disconnect(struct pkcs11_key *key)
{
	if (key->session != CK_INVALID_HANDLE)
		(void)key->module->C_CloseSession(key->session);
	key->session = CK_INVALID_HANDLE;
}

static int pkcs11_connect(struct pkcs11_key *key)
{
	CK_SLOT_ID slot = 0;
	CK_FLAGS flags = 0;
	CK_RV result;
	int error;

	pkcs11_disconnect(key);
	error = pkcs11_find_token(key, &slot, &flags);
	if (error)
		return error;
	result = key->module->C_OpenSession(slot, CKF_SERIAL_SESSION, NULL, NULL, &key->session);
	if (result != CKR_OK) {
		key->session = CK_INVALID_HANDLE;
		return pkcs11_fail("open a session", result);
	}
	error = pkcs11_log_in(key, flags);
	return error ? error : pkcs11_find_object(key, key->class, &key->object);
}

int pkcs11_open(const char *uri, bool is_secret, struct pkcs11_key **out)
{
	struct pkcs11_key *key = calloc(1, sizeof(*key));
	CK_ULONG len = sizeof(key->type);
	int error;

	if (!key)
		return BM_ENOMEM;
	pthread_mutex_init(&key->lock, NULL);
	key->class = is_secret ? CKO_SECRET_KEY : CKO_PRIVATE_KEY;
	error = pkcs11_uri_parse(uri, &key->uri);
	if (!error)
		error = pkcs11_load_module(key->uri.module_path.text, &key->module);
	if (!error)
		error = pkcs11_connect(key);
	if (!error && pkcs11_read(key, key->object, CKA_KEY_TYPE, &key->type, &len) != CKR_OK)
		error = keyfile_fail("the token does not report the key's type");
	if (error)
		pkcs11_close(key);
	else
		*out = key;
	return error;
}

void pkcs11_close(struct pkcs11_key *key)
{
	if (!key)
		return;
	pkcs11_disconnect(key);
	pthread_mutex_destroy(&key->lock);
	bytes_wipe(key, sizeof(*key));
	free(key);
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

/* The token's functions take no const pointers. */
static CK_BYTE *pkcs11_input(struct bytes in)
{
	return (CK_BYTE *)(uintptr_t)in.data;
}

static CK_RV pkcs11_sign(const struct pkcs11_key *key, CK_MECHANISM_TYPE type, struct bytes in,
			 uint8_t *out, CK_ULONG *len)
{
	CK_MECHANISM mechanism = {type, NULL, 0};
	const CK_RV result = key->module->C_SignInit(key->session, &mechanism, key->object);

	return result ? result
		      : key->module->C_Sign(key->session, pkcs11_input(in), in.len, out, len);
}

static CK_RV pkcs11_decrypt(const struct pkcs11_key *key, CK_MECHANISM mechanism, struct bytes in,
			    uint8_t *out, CK_ULONG *len)
{
	const CK_RV result = key->module->C_DecryptInit(key->session, &mechanism, key->object);

	return result ? result
		      : key->module->C_Decrypt(key->session, pkcs11_input(in), in.len, out, len);
}

static CK_GCM_PARAMS pkcs11_gcm(uint8_t *nonce)
{
	return (CK_GCM_PARAMS){nonce, PKCS11_NONCE_LEN,    8ul * PKCS11_NONCE_LEN, NULL,
			       0,     8ul * PKCS11_TAG_LEN};
}

static CK_RV pkcs11_encrypt_gcm(const struct pkcs11_key *key, struct bytes in, uint8_t *out,
				CK_ULONG *len)
{
	CK_GCM_PARAMS parameters = pkcs11_gcm(out);
	CK_MECHANISM mechanism = {CKM_AES_GCM, &parameters, sizeof(parameters)};
	CK_RV result;

	if (*len < PKCS11_NONCE_LEN || RAND_bytes(out, PKCS11_NONCE_LEN) != 1)
		return CKR_GENERAL_ERROR;
	*len -= PKCS11_NONCE_LEN;
	result = key->module->C_EncryptInit(key->session, &mechanism, key->object);
	if (result == CKR_OK)
		result = key->module->C_Encrypt(key->session, pkcs11_input(in), in.len,
						out + PKCS11_NONCE_LEN, len);
	*len += PKCS11_NONCE_LEN;
	return result;
}

static CK_RV pkcs11_decrypt_gcm(const struct pkcs11_key *key, struct bytes in, uint8_t *out,
				CK_ULONG *len)
{
	CK_GCM_PARAMS parameters = pkcs11_gcm(pkcs11_input(in));

	if (in.len < PKCS11_NONCE_LEN + PKCS11_TAG_LEN)
		return CKR_ENCRYPTED_DATA_INVALID;
	return pkcs11_decrypt(key, (CK_MECHANISM){CKM_AES_GCM, &parameters, sizeof(parameters)},
			      (struct bytes){in.data + PKCS11_NONCE_LEN, in.len - PKCS11_NONCE_LEN},
			      out, len);
}

/* The shared secret is a key of the session, which may be read. */
static CK_RV pkcs11_derive(const struct pkcs11_key *key, struct bytes point, uint8_t *out,
			   CK_ULONG *len)
{
	CK_ECDH1_DERIVE_PARAMS parameters = {CKD_NULL, 0, NULL, point.len, pkcs11_input(point)};
	CK_MECHANISM mechanism = {CKM_ECDH1_DERIVE, &parameters, sizeof(parameters)};
	CK_OBJECT_CLASS class = CKO_SECRET_KEY;
	CK_KEY_TYPE type = CKK_GENERIC_SECRET;
	CK_BBOOL yes = CK_TRUE, no = CK_FALSE;
	CK_ATTRIBUTE form[] = {
		{CKA_CLASS, &class, sizeof(class)}, {CKA_KEY_TYPE, &type, sizeof(type)},
		{CKA_TOKEN, &no, sizeof(no)},       {CKA_SENSITIVE, &no, sizeof(no)},
		{CKA_VALUE_LEN, len, sizeof(*len)}, {CKA_EXTRACTABLE, &yes, sizeof(yes)},
	};
	CK_OBJECT_HANDLE secret;
	CK_RV result = key->module->C_DeriveKey(key->session, &mechanism, key->object, form,
						sizeof(form) / sizeof(form[0]), &secret);

	if (result != CKR_OK)
		return result;
	result = pkcs11_read(key, secret, CKA_VALUE, out, len);
	(void)key->module->C_DestroyObject(key->session, secret);
	return result;
}

static CK_RV pkcs11_try(const struct pkcs11_key *key, enum pkcs11_operation operation,
			struct bytes in, uint8_t *out, CK_ULONG *len)
{
	switch (operation) {
	case PKCS11_SIGN_ECDSA:
		return pkcs11_sign(key, CKM_ECDSA, in, out, len);
	case PKCS11_SIGN_ED25519:
		return pkcs11_sign(key, CKM_EDDSA, in, out, len);
	case PKCS11_SIGN_RSA:
		return pkcs11_sign(key, CKM_RSA_PKCS, in, out, len);
	case PKCS11_SIGN_RSA_RAW:
		return pkcs11_sign(key, CKM_RSA_X_509, in, out, len);
	case PKCS11_DECRYPT_RSA_RAW:
		return pkcs11_decrypt(key, (CK_MECHANISM){CKM_RSA_X_509, NULL, 0}, in, out, len);
	case PKCS11_DERIVE_ECDH:
		return pkcs11_derive(key, in, out, len);
	case PKCS11_ENCRYPT_GCM:
		return pkcs11_encrypt_gcm(key, in, out, len);
	default:
		return pkcs11_decrypt_gcm(key, in, out, len);
	}
}

int pkcs11_run(struct pkcs11_key *key, enum pkcs11_operation operation, struct bytes in,
	       uint8_t *out, size_t *len)
{
	CK_ULONG written = *len;
	CK_RV result;
	int error = 0;

	pthread_mutex_lock(&key->lock);
	result = pkcs11_try(key, operation, in, out, &written);
	/* A token that was restarted or plugged in again has forgotten the session. */
	if (result != CKR_OK) {
		written = *len;
		error = pkcs11_connect(key);
		if (!error)
			result = pkcs11_try(key, operation, in, out, &written);
	}
	pthread_mutex_unlock(&key->lock);
	if (!error && result != CKR_OK)
		error = pkcs11_fail("use the key", result);
	if (!error)
		*len = written;
	return error;
}

int pkcs11_read_public(struct pkcs11_key *key, enum pkcs11_part part, uint8_t *out, size_t *len)
{
	static const CK_ATTRIBUTE_TYPE types[] = {[PKCS11_CURVE] = CKA_EC_PARAMS,
						  [PKCS11_POINT] = CKA_EC_POINT,
						  [PKCS11_MODULUS] = CKA_MODULUS,
						  [PKCS11_EXPONENT] = CKA_PUBLIC_EXPONENT};
	CK_OBJECT_HANDLE object;
	CK_ULONG written = *len;
	int error = 0;

	pthread_mutex_lock(&key->lock);
	/* The private key has all other parts. */
	object = key->object;
	if (part == PKCS11_POINT)
		error = pkcs11_find_object(key, CKO_PUBLIC_KEY, &object);
	if (!error && pkcs11_read(key, object, types[part], out, &written) != CKR_OK)
		error = keyfile_fail("the token does not return the public key");
	pthread_mutex_unlock(&key->lock);
	*len = error ? 0 : written;
	return error;
}
