/* The steps of a backup in a valid envelope, read as a whole backup and as the link after it. */
#include <openssl/evp.h>
#include <openssl/pem.h>

#include "fuzz.h"
#include "store/backup/link.h"

static struct fuzz_file file;
static struct envelope_key *key;

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	EVP_PKEY *pair = EVP_PKEY_Q_keygen(NULL, NULL, "X25519");
	FILE *pem;

	(void)argc;
	(void)argv;
	fuzz_file_open(&file);
	pem = fopen(file.path, "we");
	REQUIRE(pair && pem && PEM_write_PrivateKey(pem, pair, NULL, NULL, 0, NULL, NULL) == 1);
	REQUIRE(!fclose(pem) && !envelope_key_open_private(file.path, &key));
	EVP_PKEY_free(pair);
	return 0;
}

static void seal(const uint8_t *data, size_t size)
{
	struct link_head head = {0};
	struct envelope *envelope;

	memcpy(head.magic, LINK_MAGIC, sizeof(head.magic));
	fuzz_file_set(&file, "", 0);
	REQUIRE(lseek(file.fd, 0, SEEK_SET) == 0);
	REQUIRE(!envelope_begin_writing(key, envelope_put_file, &file.fd, &envelope));
	REQUIRE(!envelope_write(envelope, &head, sizeof(head)));
	REQUIRE(!envelope_write(envelope, data, size) && !envelope_end_writing(envelope));
	envelope_free(envelope);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct link *link;

	seal(data, size);
	REQUIRE(!link_reader_open(file.path, key, &link));
	REQUIRE(!link_reader_open(file.path, key, &link->former));
	while (link_reader_next(link))
		REQUIRE(link->key->len <= RECORD_KEY_MAX && link->value.len <= RECORD_VALUE_MAX);
	REQUIRE(link->has_ended == !link->in.error);
	link_reader_close(link);
	return 0;
}
