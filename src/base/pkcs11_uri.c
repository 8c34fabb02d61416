#include "pkcs11_uri.h"

#include <string.h>

#include "keyfile.h"
#include "percent.h"

/* Tools print these, too. The other attributes and the key's use identify the key without them. */
static const char *const pkcs11_ignored[] = {
	"type",    "module-name",      "library-description", "library-manufacturer",
	"slot-id", "slot-description", "slot-manufacturer",   "library-version",
};

bool pkcs11_is_uri(const char *name)
{
	return !strncmp(name, PKCS11_SCHEME, strlen(PKCS11_SCHEME));
}

static bool pkcs11_uri_decode(const char *text, const char *end, struct pkcs11_value *out)
{
	out->len = sizeof(out->text);
	return !percent_decode((struct bytes){(const uint8_t *)text, (size_t)(end - text)}, true,
			       out->text, &out->len);
}

static bool pkcs11_uri_names(const char *attribute, const char *name)
{
	return !strncmp(attribute, name, strlen(name)) && attribute[strlen(name)] == '=';
}

static int pkcs11_uri_attribute(const char *text, const char *end, struct pkcs11_uri *out)
{
	const struct {
		const char *name;
		struct pkcs11_value *value;
	} known[] = {
		{"token", &out->token},
		{"manufacturer", &out->manufacturer},
		{"model", &out->model},
		{"serial", &out->serial},
		{"object", &out->object},
		{"id", &out->id},
		{"module-path", &out->module_path},
		{"pin-value", &out->pin_value},
		{"pin-source", &out->pin_source},
	};

	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
		if (!pkcs11_uri_names(text, known[i].name))
			continue;
		if (pkcs11_uri_decode(text + strlen(known[i].name) + 1, end, known[i].value))
			return 0;
		return keyfile_fail("%s is too long, or has a %% without two hexadecimal digits",
				    known[i].name);
	}
	for (size_t i = 0; i < sizeof(pkcs11_ignored) / sizeof(pkcs11_ignored[0]); i++) {
		if (pkcs11_uri_names(text, pkcs11_ignored[i]))
			return 0;
	}
	/* The attribute is not quoted, because it may be a part of the PIN. */
	return keyfile_fail("it has an unknown attribute; write it as "
			    "pkcs11:token=LABEL;object=LABEL?pin-source=FILE");
}

int pkcs11_uri_parse(const char *text, struct pkcs11_uri *out)
{
	int error = 0;

	*out = (struct pkcs11_uri){0};
	for (text += strlen(PKCS11_SCHEME); !error && *text; text += *text != '\0') {
		const char *end = text + strcspn(text, ";?&");

		if (end > text)
			error = pkcs11_uri_attribute(text, end, out);
		text = end;
	}
	return error;
}
