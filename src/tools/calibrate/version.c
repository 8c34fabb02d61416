/*
 * The version of a pack that `--new` made is a digest of all in its manifest that changes a
 * decision. Every command that writes to the manifest derives it again, so audit entries tell such
 * packs apart.
 */
#include <openssl/evp.h>
#include <string.h>

#include "base/bytes.h"
#include "calibrate.h"

#define VERSION_LEN (sizeof(VERSION_NONE) - 1)

/* Comments, names and texts for people change no decision. */
static bool version_counts(const char *line)
{
	static const char *const idle[] = {
		"#", "\n", "name:", "version:", "licence:", "source:", "id:"};

	line += strspn(line, " -");
	for (size_t i = 0; i < sizeof(idle) / sizeof(idle[0]); i++) {
		if (!strncmp(line, idle[i], strlen(idle[i])))
			return false;
	}
	return true;
}

static int version_derive(const char *text, char out[VERSION_LEN + 1])
{
	EVP_MD_CTX *hash = EVP_MD_CTX_new();
	uint8_t digest[PACK_SHA256_LEN] = {0};
	bool done = hash && EVP_DigestInit_ex(hash, EVP_sha256(), NULL);

	for (size_t len; done && *text; text += len) {
		len = strcspn(text, "\n");
		len += text[len] == '\n';
		done = !version_counts(text) || EVP_DigestUpdate(hash, text, len);
	}
	done = done && EVP_DigestFinal_ex(hash, digest, NULL);
	EVP_MD_CTX_free(hash);
	bytes_to_hex(digest, VERSION_LEN / 2, out);
	return done ? 0 : BM_ENOMEM;
}

int version_renew(char *text)
{
	static const char key[] = "\nversion: \"";
	char *version = strstr(text, key), *id = strstr(text, "\n  id: "), now[VERSION_LEN + 1];
	int error;

	if (strncmp(text, VERSION_HEAD, strlen(VERSION_HEAD)) != 0 || !version)
		return 0;
	version += strlen(key);
	if (strspn(version, "0123456789abcdef") != VERSION_LEN || version[VERSION_LEN] != '"')
		return 0;
	error = version_derive(text, now);
	if (error)
		return error;
	/* An id that ends in the version changes with the version. */
	id = id ? strchrnul(id + 1, '\n') - VERSION_LEN : NULL;
	if (id && id[-1] == '-' && !memcmp(id, version, VERSION_LEN))
		memcpy(id, now, VERSION_LEN);
	memcpy(version, now, VERSION_LEN);
	return 0;
}
