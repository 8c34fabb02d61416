/* key add, rotate: the generations of the store key, and the galleries under them. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "base/bytes.h"
#include "base/file.h"
#include "command.h"

#define KEY_LEN     32
#define GENERATIONS 16

int run_key_add(struct cli *cli)
{
	const char *path = cli->options.args[0];
	uint8_t keys[GENERATIONS * KEY_LEN];
	size_t n = 0;
	int error = file_read_secrets(path, keys, KEY_LEN, GENERATIONS - 1, &n);

	if (!error && getrandom(keys + n * KEY_LEN, KEY_LEN, 0) != KEY_LEN)
		error = BM_EIO;
	if (!error)
		error = file_replace(path, keys, (n + 1) * KEY_LEN, 0600);
	bytes_wipe(keys, sizeof(keys));
	if (error)
		return cli_fail_file(cli, "add a generation to the key file", error);
	if (cli->options.json)
		printf("{\n  \"generations\": %zu\n}\n", n + 1);
	else
		printf("%s has %zu generations; keep a copy in a safe place, restart the service\n",
		       path, n + 1);
	return EXIT_DONE;
}

static void key_print_rotated(const ProtobufCMessage *reply)
{
	const Biomatch__V1__RotateGalleryResponse *r = (const void *)reply;

	if (r->gallery) {
		print_fact("key generation", "%" PRIu32, r->gallery->key_generation);
		print_fact("to re-encode", "%" PRIu64, r->gallery->references_to_reencode);
	}
	print_receipt(r->receipt);
}

const struct call key_rotate = {
	.method = {"/biomatch.v1.AdminService/RotateGallery",
		   &biomatch__v1__rotate_gallery_response__descriptor, true},
	.request = &biomatch__v1__rotate_gallery_request__descriptor,
	.arguments = {"name"},
	.print = key_print_rotated,
};
