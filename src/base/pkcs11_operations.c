/* The operations of pkcs11.h as calls of a token's library. */
#include <openssl/rand.h>

#include "pkcs11_token.h"

CK_RV pkcs11_read(const struct pkcs11_handle *key, CK_OBJECT_HANDLE object, CK_ATTRIBUTE_TYPE type,
		  void *out, CK_ULONG *len)
{
	CK_ATTRIBUTE attribute = {type, out, *len};
	const CK_RV result = key->module->C_GetAttributeValue(key->session, object, &attribute, 1);

	*len = attribute.ulValueLen;
	return result;
}

/* The token's functions take no const pointers. */
static CK_BYTE *pkcs11_input(struct bytes in)
{
	return (CK_BYTE *)(uintptr_t)in.data;
}

static CK_RV pkcs11_sign(const struct pkcs11_handle *key, CK_MECHANISM_TYPE type, struct bytes in,
			 uint8_t *out, CK_ULONG *len)
{
	CK_MECHANISM mechanism = {type, NULL, 0};
	const CK_RV result = key->module->C_SignInit(key->session, &mechanism, key->object);

	return result ? result
		      : key->module->C_Sign(key->session, pkcs11_input(in), in.len, out, len);
}

static CK_RV pkcs11_decrypt(const struct pkcs11_handle *key, CK_MECHANISM mechanism,
			    struct bytes in, uint8_t *out, CK_ULONG *len)
{
	CK_RV result = key->module->C_DecryptInit(key->session, &mechanism, key->object);

	if (result != CKR_OK)
		return result;
	result = key->module->C_Decrypt(key->session, pkcs11_input(in), in.len, out, len);
	/* Some tokens report a wrong tag in this way. */
	return result == CKR_GENERAL_ERROR || result == CKR_FUNCTION_FAILED
		       ? CKR_ENCRYPTED_DATA_INVALID
		       : result;
}

static CK_GCM_PARAMS pkcs11_gcm(uint8_t *nonce)
{
	return (CK_GCM_PARAMS){nonce, PKCS11_NONCE_LEN,    8ul * PKCS11_NONCE_LEN, NULL,
			       0,     8ul * PKCS11_TAG_LEN};
}

static CK_RV pkcs11_encrypt_gcm(const struct pkcs11_handle *key, struct bytes in, uint8_t *out,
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

static CK_RV pkcs11_decrypt_gcm(const struct pkcs11_handle *key, struct bytes in, uint8_t *out,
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
static CK_RV pkcs11_derive(const struct pkcs11_handle *key, struct bytes point, uint8_t *out,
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

CK_RV pkcs11_operate(const struct pkcs11_handle *key, enum pkcs11_operation operation,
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
