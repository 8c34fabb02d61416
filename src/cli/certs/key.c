/* key add, wrap, rotate: the generations of the store key, and the galleries under them. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "base/file.h"
#include "base/keysource.h"
#include "cert.h"
#include "cli/command.h"

#define KEY_LEN     32
#define GENERATIONS 16

static int key_grow(const struct keysource *source, struct keyfile *out, size_t *n)
{
	int error = keysource_get_secrets(source, out->data, KEY_LEN, GENERATIONS, n);

	if (error)
		return error;
	if (*n == GENERATIONS)
		return keyfile_fail("it has %d generations, and cannot hold more", GENERATIONS);
	if (getrandom(out->data + *n * KEY_LEN, KEY_LEN, 0) != KEY_LEN)
		return keyfile_fail("the system returns no random numbers");
	out->len = (*n + 1) * KEY_LEN;
	return *source->uri ? keysource_wrap(source->uri, (struct bytes){out->data, out->len}, out)
			    : 0;
}

static int key_replace(const struct cli *cli, const char *path, const struct keyfile *content)
{
	BIO *bio = BIO_new_mem_buf(content->data, (int)content->len);
	const int result =
		bio ? cert_replace(cli, path, bio) : cert_fail_openssl(cli, "write the key");

	BIO_free(bio);
	return result;
}

int run_key_add(struct cli *cli)
{
	const char *path = cli->options.args[0];
	struct keysource source;
	struct keyfile grown;
	size_t n = 0;
	int result, error = keysource_init(&source, path);

	if (!error && (source.file.is_credential || keyfile_has_encrypted(path)))
		error = keyfile_fail(
			"it is a credential; decrypt it to a file of another name with "
			"systemd-creds, add the generation there, and encrypt it again");
	if (!error)
		error = key_grow(&source, &grown, &n);
	result = error ? cert_fail_key(cli, path, error) : key_replace(cli, path, &grown);
	keysource_deinit(&source);
	bytes_wipe(&grown, sizeof(grown));
	if (result)
		return result;
	if (cli->options.json)
		return json_tell(json_pack("{s:I}", "generations", (json_int_t)n + 1));
	printf("%s has %zu generations; keep a copy in a safe place, restart the service\n", path,
	       n + 1);
	return EXIT_DONE;
}

/* The arguments are KEY URI OUT. */
int run_key_wrap(struct cli *cli)
{
	char *const *args = cli->options.args;
	const char *failed = args[0];
	struct keysource source;
	struct keyfile wrapped;
	int error = keysource_init(&source, args[0]);

	if (!error && !source.file.len)
		error = keyfile_fail("it is empty, or in a token already");
	if (!error) {
		failed = args[1];
		error = keysource_wrap(args[1], (struct bytes){source.file.data, source.file.len},
				       &wrapped);
	}
	keysource_deinit(&source);
	if (error)
		return cert_fail_key(cli, failed, error);
	error = file_write_new(args[2], wrapped.data, wrapped.len, 0600);
	if (error)
		return cert_fail_path(cli, "write", args[2], error);
	if (cli->options.json)
		return json_tell(json_pack("{s:i}", "written", 1));
	printf("wrote %s; put it in the key's place, and keep the plain key in a safe\n", args[2]);
	return EXIT_DONE;
}

static void key_print_rotated(const ProtobufCMessage *reply)
{
	const Biomatch__V1__RotateGalleryResponse *r = WIRE_AS(RotateGalleryResponse, reply);

	if (r->gallery) {
		print_fact("key generation", "%" PRIu32, r->gallery->key_generation);
		print_fact("to re-encode", "%" PRIu64, r->gallery->references_to_reencode);
	}
	print_receipt(r->receipt);
}

const struct call key_rotate = {
	.method = {WIRE_RPC(AdminService, RotateGallery), .missing_is_no = true},
	.arguments = {"name"},
	.print = key_print_rotated,
};
