#include <errno.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "base/bytes.h"
#include "base/file.h"
#include "cli/cli.h"
#include "net/wire/wire.h"

static int request_read_template(struct probe *p)
{
	size_t skip = strlen(TEMPLATE_MAGIC);
	ProtobufCMessage *message;

	if (wire_unpack(&biomatch__v1__template__descriptor, &p->arena,
			(struct bytes){p->data + skip, p->len - skip}, &message))
		return BM_ETEMPLATE;
	p->message.kind_case = BIOMATCH__V1__PROBE__KIND_TEMPLATE;
	p->message.template_ = (Biomatch__V1__Template *)message;
	return 0;
}

int probe_read(const char *path, struct probe *out)
{
	struct probe *p = out;
	size_t magic = strlen(TEMPLATE_MAGIC);
	int error;

	*p = (struct probe){.message = BIOMATCH__V1__PROBE__INIT,
			    .image = BIOMATCH__V1__IMAGE__INIT};
	arena_init(&p->arena, 1 << 20);
	error = file_read(path, CLI_MAX_PICTURE, &p->data, &p->len);
	if (error)
		return error == BM_EINVAL ? errno == EFBIG ? BM_EIMGSIZE : BM_EIO : error;
	if (p->len >= magic && !memcmp(p->data, TEMPLATE_MAGIC, magic)) {
		error = request_read_template(p);
		if (error)
			probe_free(p);
		return error;
	}
	p->image.data = (ProtobufCBinaryData){p->len, p->data};
	p->message.kind_case = BIOMATCH__V1__PROBE__KIND_IMAGE;
	p->message.image = &p->image;
	return 0;
}

void probe_free(struct probe *p)
{
	arena_deinit(&p->arena);
	bytes_discard(p->data, p->len);
	p->data = NULL;
}

void capture_add(struct capture *c)
{
	const struct probe *probe = &c->probes[c->n];
	Biomatch__V1__Frame *frame = &c->frame[c->n];

	biomatch__v1__frame__init(frame);
	if (probe->message.kind_case == BIOMATCH__V1__PROBE__KIND_IMAGE) {
		frame->kind_case = BIOMATCH__V1__FRAME__KIND_IMAGE;
		frame->image = probe->message.image;
	} else {
		frame->kind_case = BIOMATCH__V1__FRAME__KIND_TEMPLATE;
		frame->template_ = probe->message.template_;
	}
	c->list[c->n++] = frame;
	c->message = c->probes[0].message;
	if (c->n == 1)
		return;
	biomatch__v1__frames__init(&c->frames);
	c->frames.n_frames = c->n;
	c->frames.frames = c->list;
	c->message.kind_case = BIOMATCH__V1__PROBE__KIND_FRAMES;
	c->message.frames = &c->frames;
}

int capture_read(const struct options *options, const char *path, struct capture *out)
{
	const struct list *more = &options->images;
	int error = 0;

	out->n = 0;
	for (size_t i = 0; !error && i <= more->n; i++) {
		error = probe_read(i ? more->items[i - 1] : path, &out->probes[i]);
		if (!error)
			capture_add(out);
	}
	if (error)
		capture_free(out);
	return error;
}

/* Whoever reports a file that could not be read needs errno. */
void capture_free(struct capture *c)
{
	int saved = errno;

	for (size_t i = 0; i < c->n; i++)
		probe_free(&c->probes[i]);
	errno = saved;
}

int request_id_random(char out[REQUEST_ID_LEN + 1])
{
	uint8_t random[REQUEST_ID_LEN / 2];

	if (getrandom(random, sizeof(random), 0) != (ssize_t)sizeof(random))
		return BM_EIO;
	bytes_to_hex(random, sizeof(random), out);
	return 0;
}

int cli_request_id(const struct cli *cli, char room[REQUEST_ID_LEN + 1], char **out)
{
	int error = cli->options.request_id ? 0 : request_id_random(room);

	*out = cli->options.request_id ? cli->options.request_id : room;
	return error ? cli_fail_file(cli, "make a request id", error) : EXIT_DONE;
}

int request_id_of(const ProtobufCMessage *request, const char *name, char out[REQUEST_ID_LEN + 1])
{
	uint8_t *packed = NULL, digest[EVP_MAX_MD_SIZE];
	EVP_MD_CTX *hash = EVP_MD_CTX_new();
	size_t len = 0;
	int error = wire_pack(request, &packed, &len);

	if (!error && (!hash || EVP_DigestInit_ex(hash, EVP_sha256(), NULL) != 1 ||
		       EVP_DigestUpdate(hash, packed, len) != 1 ||
		       EVP_DigestUpdate(hash, name, strlen(name)) != 1 ||
		       EVP_DigestFinal_ex(hash, digest, NULL) != 1))
		error = BM_ENOMEM;
	if (!error)
		bytes_to_hex(digest, REQUEST_ID_LEN / 2, out);
	bytes_discard(packed, len);
	EVP_MD_CTX_free(hash);
	return error;
}
